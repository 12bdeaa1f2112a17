import type { Budget, Controller, DrainReading, LocalVolume, Pod } from '../../model/drain.ts';
import { Problem } from '../../model/problem.ts';
import type { EtcdMember } from '../../model/quorum.ts';
import type { Selector } from '../../model/selector.ts';
import { parseRecords } from '../../shell/parse.ts';
import { lines, type Shell, sh } from '../../shell/sh.ts';
import { etcdMembersProbe } from '../etcd/members.ts';
import { kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { usesCeph } from '../../model/storage.ts';
import { cephRisks, poolsAtRisk } from '../storage/leave.ts';

/** What the cluster reports before a node is removed. */
export interface LeaveReading extends DrainReading {
  readonly members: readonly EtcdMember[];
  /** Absent when the cluster has no node of this name. */
  readonly node?: { readonly ready: boolean; readonly address: string };
}

/** A jsonpath that prints one line for each item, with tabs between the fields. */
function table(...fields: readonly string[]): string {
  return `{range .items[*]}${fields.map((field) => `{${field}}`).join('{"\\t"}')}{"\\n"}{end}`;
}

const OWNER = '.metadata.ownerReferences[?(@.controller==true)]';
const PODS = table(
  '.metadata.namespace',
  '.metadata.name',
  '.status.phase',
  String.raw`.metadata.annotations.kubernetes\.io/config\.mirror`,
  `${OWNER}.kind`,
  `${OWNER}.name`,
  '.spec.volumes[?(@.emptyDir)].name',
  '.metadata.labels',
);
const CONTROLLERS = table(
  '.kind',
  '.metadata.namespace',
  '.metadata.name',
  '.spec.replicas',
  `${OWNER}.kind`,
  `${OWNER}.name`,
);
const BUDGETS = table(
  '.metadata.namespace',
  '.metadata.name',
  '.status.disruptionsAllowed',
  '.spec.selector',
);
const VOLUMES = table(
  '.metadata.name',
  '.spec.claimRef.namespace',
  '.spec.claimRef.name',
  '.spec.local.path',
  '.spec.nodeAffinity.required.nodeSelectorTerms[*].matchExpressions[*].values[*]',
  '.spec.csi.driver',
  '.spec.csi.volumeAttributes.pool',
);
const NODES = table(
  '.metadata.name',
  '.status.conditions[?(@.type=="Ready")].status',
  '.spec.unschedulable',
  '.spec.taints[*].effect',
  '.status.addresses[?(@.type=="InternalIP")].address',
);

/**
 * Asks the cluster for everything that matters before a node is removed. Read-only, for `plainScript`.
 * @param name of the node that is removed.
 */
export function leaveScript(scene: Scene, name: string): Shell {
  const kube = kubectl(scene);
  const there = `spec.nodeName=${name}`;
  const questions: Readonly<Record<string, Shell>> = {
    api: sh`${kube} get --raw /readyz`,
    nodes: sh`${kube} get nodes -o jsonpath=${NODES}`,
    pods: sh`${kube} get pods -A --field-selector ${there} -o jsonpath=${PODS}`,
    controllers: sh`${kube} get replicasets,statefulsets,replicationcontrollers -A -o jsonpath=${CONTROLLERS}`,
    budgets: sh`${kube} get poddisruptionbudgets -A -o jsonpath=${BUDGETS}`,
    volumes: sh`${kube} get persistentvolumes -o jsonpath=${VOLUMES}`,
    members: etcdMembersProbe(scene).run,
    // If Ceph does not answer, the step leave/copies waits for it.
    ...(usesCeph(scene.cluster) && { ceph: sh`${cephRisks(scene, name)} || :` }),
  };
  // Each command has its own subshell: when one fails, the others still run.
  return lines(
    ...Object.entries(questions).map(
      ([word, ask]) => sh`
        text=$( {
          ${ask}
        } </dev/null 2>&1); status=$?
        say answer "$(b64 ${word})" "$(b64 "$status")" "$(b64 "$text")"`,
    ),
  );
}

/**
 * Reads what {@link leaveScript} printed.
 * @throws Problem `leave/silent` when the API server or etcd did not answer all of it.
 */
export function parseLeave(output: string, host: string, name: string): LeaveReading {
  const answers = new Map<string, { readonly status: string; readonly text: string }>();
  for (const r of parseRecords(output))
    if (r.is === 'said' && r.word === 'answer')
      answers.set(r.texts[0] ?? '', { status: r.texts[1] ?? '', text: r.texts[2] ?? '' });
  const failed = [...answers].find(([, { status }]) => status !== '0');
  const voters = etcdMembers(answers.get('members')?.text ?? '');
  if (answers.size === 0 || failed !== undefined || voters.length === 0) {
    throw new Problem({
      code: 'leave/silent',
      host,
      summary: `cannot check on ${host} whether ${name} can be removed`,
      saw: (failed?.[1].text ?? output).trim().split('\n').slice(-6).join('\n'),
      why: 'removing a node changes the cluster, which needs its API server and a majority of etcd',
      try: 'landfall status shows what is down; start enough control planes for a majority of etcd. If they are gone for good: landfall recover',
      exit: 5,
    });
  }
  const rows = (word: string): readonly (readonly string[])[] =>
    (answers.get(word)?.text ?? '')
      .split('\n')
      .filter((line) => line.includes('\t'))
      .map((line) => line.split('\t'));
  const nodes = rows('nodes');
  const own = nodes.find(([node]) => node === name);
  const ceph = answers.get('ceph');
  const claimsIn = (pool: string): readonly string[] =>
    rows('volumes').flatMap(([, namespace, claim, , , , own]) =>
      own === pool ? [`${namespace}/${claim}`] : [],
    );
  return {
    ...(ceph && { pools: poolsAtRisk(ceph.text).map((pool) => ({ name: pool, claims: claimsIn(pool) })) }),
    members: voters,
    ...(own === undefined ? {} : { node: { ready: own[1] === 'True', address: own[4] ?? '' } }),
    room: nodes.some(
      ([node, ready, closed, effects = '']) =>
        node !== name && ready === 'True' && closed !== 'true' && !/No(Schedule|Execute)/.test(effects),
    ),
    pods: rows('pods').map(pod),
    controllers: rows('controllers').map(controller),
    budgets: rows('budgets').map(budget),
    volumes: rows('volumes')
      .filter(
        ([, , , path = '', values = '', driver]) =>
          (path !== '' || driver === 'local.csi.openebs.io') && values.split(' ').includes(name),
      )
      .map(([volume = '', namespace = '', claim = '']): LocalVolume => ({ name: volume, namespace, claim })),
  };
}

const words = (text: string | undefined): readonly string[] =>
  (text ?? '').split(' ').filter((word) => word !== '');

/** Parses an object that kubectl's jsonpath has printed; undefined for a missing field. */
function json(text: string | undefined): unknown {
  return text === undefined || text === '' ? undefined : JSON.parse(text);
}

function ownerOf(kind: string | undefined, name: string | undefined): Pick<Pod, 'owner'> {
  return kind === undefined || kind === '' ? {} : { owner: { kind, name: name ?? '' } };
}

function pod([
  namespace = '',
  name = '',
  phase = '',
  mirror,
  kind,
  owner,
  dirs,
  labels,
]: readonly string[]): Pod {
  return {
    namespace,
    name,
    phase,
    labels: (json(labels) ?? {}) as Pod['labels'],
    mirror: mirror !== undefined && mirror !== '',
    ...ownerOf(kind, owner),
    emptyDirs: words(dirs),
  };
}

function controller([
  kind = '',
  namespace = '',
  name = '',
  replicas,
  ownerKind,
  owner,
]: readonly string[]): Controller {
  return { kind, namespace, name, replicas: Number(replicas), ...ownerOf(ownerKind, owner) };
}

function budget([namespace = '', name = '', allowed, selector]: readonly string[]): Budget {
  const read = json(selector) as Selector | undefined;
  return { namespace, name, allowed: Number(allowed), ...(read === undefined ? {} : { selector: read }) };
}

/** Parses the output of {@link etcdMembersProbe}: `ID, started, NAME, PEER, CLIENT, LEARNER` for each member, then which are healthy. */
function etcdMembers(text: string): readonly EtcdMember[] {
  const lines = text.split('\n');
  const well = new Set(
    lines.flatMap((line) => {
      const at = line.indexOf(' is healthy: ');
      return at < 0 ? [] : [line.slice(0, at)];
    }),
  );
  return lines.flatMap((line): readonly EtcdMember[] => {
    const [id = '', state, name = '', peer = '', client = '', learner] = line.split(', ');
    if (state !== 'started' && state !== 'unstarted') return [];
    return [{ id, name, peer, learner: learner === 'true', well: state === 'started' && well.has(client) }];
  });
}
