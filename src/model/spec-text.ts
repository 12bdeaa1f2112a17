import type { Cluster, Node } from './cluster.ts';
import { scalar } from './yaml-text.ts';

/** A value in a YAML document. */
type Value = null | string | number | boolean | readonly Value[] | Fields;
interface Fields {
  readonly [key: string]: Value | undefined;
}

/** The keys that come first, and the long one that comes last. All others are sorted alphabetically. */
const FIRST = ['apiVersion', 'kind', 'name', 'kubernetes', 'endpoint', 'role', 'address'];
const LAST = 'nodes';

function rank(key: string): number {
  const at = FIRST.indexOf(key);
  return key === LAST ? FIRST.length + 1 : at < 0 ? FIRST.length : at;
}

const byText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

function isFields(value: Value): value is Fields {
  return value !== null && typeof value === 'object' && !Array.isArray(value);
}

/** The value on the same line as its key or dash; undefined if it needs its own lines. */
function inLine(value: Value): string | undefined {
  if (typeof value === 'string') return scalar(value);
  if (value === null || typeof value !== 'object') return String(value);
  return Object.keys(value).length > 0 ? undefined : isFields(value) ? '{}' : '[]';
}

function linesOf(value: Value): readonly string[] {
  const text = inLine(value);
  if (text !== undefined) return [text];
  if (!isFields(value)) {
    return (value as readonly Value[]).flatMap((item) =>
      linesOf(item).map((line, i) => `${i === 0 ? '- ' : '  '}${line}`),
    );
  }
  return Object.entries(value)
    .filter((field): field is [string, Value] => field[1] !== undefined)
    .sort(([a], [b]) => rank(a) - rank(b) || byText(a, b))
    .flatMap(([key, field]) => {
      const short = inLine(field);
      if (short !== undefined) return [`${scalar(key)}: ${short}`];
      return [`${scalar(key)}:`, ...linesOf(field).map((line) => `  ${line}`)];
    });
}

function endpointOf({ host, port, kept, virtual }: Cluster['endpoint']): Fields | undefined {
  const address = kept && port === 6443 ? {} : { address: `${host}:${port}` };
  if (virtual === undefined) return kept && port === 6443 ? undefined : address;
  const { address: virtualIP, ...rest } = virtual;
  return { ...address, virtualIP, ...rest };
}

function inOrder(nodes: readonly Node[]): readonly Omit<Node, 'hostKey'>[] {
  return nodes
    .toSorted((a, b) => byText(a.role, b.role) || byText(a.name, b.name))
    .map(({ hostKey: _hostKey, ...node }) => node);
}

/**
 * A cluster as canonical cluster.yaml: with every default, without comments, and with nodes sorted by role and name. Files with the same
 * meaning have the same text. The SSH access (`ssh`, `hostKey`) is left out, because it is not applied to the cluster, and Landfall itself
 * updates the port. Certificate authorities appear by file name, which contains a part of the fingerprint, and manifests by checksum.
 * The text contains no secrets, like {@link Cluster}.
 */
export function specText(cluster: Cluster): string {
  const { endpoint, ssh: _ssh, finalKubernetes: _final, trust, platform, nodes, ...rest } = cluster;
  const document = {
    apiVersion: 'landfall/v1',
    kind: 'Cluster',
    ...rest,
    endpoint: endpointOf(endpoint),
    trust: trust?.map(({ file }) => file),
    platform: platform && {
      ...platform,
      manifests: platform.manifests && { ...platform.manifests, text: undefined },
    },
    nodes: inOrder(nodes),
  };
  return `${linesOf(document as unknown as Fields).join('\n')}\n`;
}
