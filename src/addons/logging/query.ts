import { PAGES, type PageRequest } from '../pages.ts';

/** The fields in which vlagent records where a line comes from. */
export const FIELDS = {
  node: 'kubernetes.pod_node_name',
  namespace: 'kubernetes.pod_namespace',
  pod: 'kubernetes.pod_name',
  container: 'kubernetes.container_name',
} as const;

/** The sources that are no pods. Their lines have the namespace of the collector, and their name as the container. */
const RELAYED = ['kubelet', 'runtime', 'audit', 'events'] as const;

export type LogSource = 'pods' | 'control-plane' | (typeof RELAYED)[number];

/** Which lines to find. All conditions must hold. */
export interface LogSearch {
  /** A duration such as `1h`. */
  readonly since: string;
  /** Part of any field, in any case. */
  readonly text?: string | undefined;
  readonly source?: LogSource | undefined;
  readonly node?: string | undefined;
  readonly namespace?: string | undefined;
  /** The beginning of its name. */
  readonly pod?: string | undefined;
}

/** A string in LogsQL has the escapes of JSON. */
const quoted = (text: string): string => JSON.stringify(text);

const relayed = (sources: readonly string[]): string =>
  `(${FIELDS.namespace}:=${PAGES.logs.namespace} ${FIELDS.container}:in(${sources.map(quoted).join(',')}))`;

const OF_PODS = `!${relayed(RELAYED)}`;

function sourceFilter(source: LogSource): string {
  if (source === 'pods') return OF_PODS;
  return source === 'control-plane' ? 'kubernetes.pod_labels.tier:="control-plane"' : relayed([source]);
}

/** The search in LogsQL. An event or an entry of the audit log counts for the object that it is about. */
export function logQuery({ since, text, source, node, namespace, pod }: LogSearch): string {
  const about = (own: string, others: readonly string[], filter: string): string =>
    `(${[`${own}:${filter}`, ...others.map((field) => `${field}:${filter}`)].join(' OR ')})`;
  return [
    `_time:${since}`,
    source && sourceFilter(source),
    node && about(`!${relayed(['events'])} ${FIELDS.node}`, ['object.source.host'], `=${quoted(node)}`),
    namespace &&
      about(
        `${OF_PODS} ${FIELDS.namespace}`,
        ['object.involvedObject.namespace', 'objectRef.namespace'],
        `=${quoted(namespace)}`,
      ),
    pod &&
      about(`${OF_PODS} ${FIELDS.pod}`, ['object.involvedObject.name', 'objectRef.name'], `=${quoted(pod)}*`),
    text && `*:~${quoted(`(?i)${text.replaceAll(/[\\^$.*+?()[\]{}|]/g, String.raw`\$&`)}`)}`,
  ]
    .filter(Boolean)
    .join(' ');
}

/** Asks for the newest lines that match a query. */
export const logRequest = (query: string, limit: number): PageRequest => ({
  path: '/select/logsql/query',
  body: new URLSearchParams({ query, limit: String(limit) }),
});

/** A line of a log, with all its fields. */
export type LogLine = Readonly<Record<string, string>>;

/** Reads the answer of VictoriaLogs, the oldest line first. A last line that was cut off is left out. */
export function parseLogs(body: string): readonly LogLine[] {
  const instant = ({ _time = '' }: LogLine): string =>
    _time.replace(/(?:\.(\d+))?Z$/, (_, part: string = '') => `.${part.padEnd(9, '0')}`);
  return body
    .split('\n')
    .slice(0, -1)
    .map((text) => JSON.parse(text) as LogLine)
    .map((line) => ({ line, at: instant(line) }))
    .toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at))
    .map(({ line }) => line);
}

/** A line for people: its node, what has written it, and its text. */
export function describeLine(line: LogLine): readonly [node: string, writer: string, text: string] {
  const field = (name: string): string => line[name] ?? '';
  const [node, container] = [field(FIELDS.node), field(FIELDS.container)];
  // VictoriaLogs has a placeholder for JSON without a message.
  const message = field('_msg').replace(/^missing _msg field.*/, '');
  if (field(FIELDS.namespace) === PAGES.logs.namespace) {
    if (container === 'audit')
      return [
        node,
        container,
        `${field('user.username')} ${field('verb')} ${message} ${field('responseStatus.code')}`,
      ];
    if (container === 'events') {
      const object = ['kind', 'namespace', 'name']
        .flatMap((part) => line[`object.involvedObject.${part}`] ?? [])
        .join('/');
      return [
        line['object.source.host'] ?? '-',
        container,
        `${field('object.reason')} ${object}: ${message}`,
      ];
    }
    if (container === 'kubelet' || container === 'runtime') return [node, container, message];
  }
  const details = Object.entries(line).flatMap(([name, value]) =>
    /^(_(msg|time|stream|stream_id)$|kubernetes\.|thread_id$|source_line$)/.test(name)
      ? []
      : [`${name}=${/\s/.test(value) ? quoted(value) : value}`],
  );
  return [node, `${field(FIELDS.namespace)}/${field(FIELDS.pod)}`, [message, ...details].join(' ').trim()];
}
