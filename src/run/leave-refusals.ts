import type { Cluster, Node } from '../model/cluster.ts';
import { type BlockingConcern, notAccepted } from '../model/drain.ts';
import { Problem } from '../model/problem.ts';
import type { Removal } from '../model/quorum.ts';
import type { LeavePlan } from './leave.ts';
import { COPIES, disksOf, usesCeph } from '../model/storage.ts';

/**
 * Whether the cluster reports the node as running, although the host that Landfall reaches under its address is another one or does not
 * answer. Such a node must not be removed.
 */
export function isSeenAlive({
  state,
  same,
  reading,
  removal: of,
}: Pick<LeavePlan, 'state' | 'same' | 'reading' | 'removal'>): boolean {
  if (state === 'member' || same) return false;
  return reading.node?.ready === true || of?.leaving.some(({ well }) => well) === true;
}

/**
 * Refuses to leave an even number of control planes, which tolerates no more failures than one less. The error explains how to replace a
 * dead control plane instead.
 * @throws Problem `nodes/count` (exit 2)
 */
export function checkOddStays({ nodes }: Pick<Cluster, 'nodes'>, leaving: readonly Node[]): void {
  const planes = nodes.filter(({ role }) => role === 'control-plane');
  const going = planes.filter((node) => leaving.includes(node));
  const staying = planes.length - going.length;
  const [first] = going;
  if (first === undefined || staying === 0 || staying % 2 === 1) return;
  const one = planes.find((node) => !going.includes(node))?.name ?? '';
  throw new Problem({
    code: 'nodes/count',
    summary: `${staying} control planes would remain; they tolerate no more failures than ${staying - 1}`,
    why: 'etcd needs more than half of its members. An even number adds a member that can fail, but no safety',
    try: `landfall node replace NAME puts a new host in the place of a control plane, even of a dead one; to keep only ${staying - 1}: landfall node remove ${[...going.map(({ name }) => name), one].join(' ')}`,
    exit: 2,
  });
}

/** @throws Problem `storage/too-few` (exit 2) if too few nodes with disks would remain for the copies of Ceph. */
export function checkCopiesStay(cluster: Cluster, leaving: readonly Node[]): void {
  const staying = cluster.nodes.filter(
    (node) => !leaving.includes(node) && disksOf(cluster, node.name).length > 0,
  );
  if (!usesCeph(cluster) || staying.length >= COPIES) return;
  throw new Problem({
    code: 'storage/too-few',
    summary: `Ceph needs disks on ${COPIES} nodes, and only ${staying.length} would remain`,
    why: `it keeps ${COPIES} copies of all data, each on another node`,
    try: 'give Ceph a disk on another node first; or put a new host in its place: landfall node replace NAME',
    exit: 2,
  });
}

/** Why the node cannot be removed now; empty when it can. */
export function refusals(plan: LeavePlan): readonly Problem[] {
  const { node, removal: of } = plan;
  return [
    ...(isSeenAlive(plan) ? [stillAlive(plan)] : []),
    ...(of?.fault === undefined ? [] : [badQuorum(node.name, of)]),
    ...lossOf(plan),
  ];
}

function stillAlive({ node, silence, state }: LeavePlan): Problem {
  return new Problem({
    code: 'leave/alive',
    host: node.name,
    summary:
      state === 'away'
        ? `${node.name} does not answer Landfall, but the cluster reports it as running`
        : `the host of ${node.name} has not joined the cluster, but the cluster has a running node with this name`,
    ...(silence === undefined ? {} : { saw: silence.summary }),
    why: 'a running node would lose its pods and its etcd vote while it works; Landfall removes a node without access to its host only if it is dead',
    try:
      state === 'away'
        ? 'repair the connection to it and run the same command again, which then drains the node first; if the host has just died, wait a minute until the cluster has noticed'
        : 'check the address in cluster.yaml: another machine has this name',
    exit: 5,
  });
}

function badQuorum(name: string, { before, after, fault }: Removal): Problem {
  const why = {
    lost: 'etcd has lost its majority, so no member can be removed',
    last: 'it is the last member of etcd, which stores the whole state of the cluster',
    few: `etcd would stop: ${after.well} of the remaining ${after.voting} voting members would be healthy, and ${after.needed} are needed`,
    unwell: 'another member is not healthy: without this one, the next failure could stop etcd',
  } as const;
  const hints = {
    lost: 'start enough members for a majority: landfall status shows which are down. If they are gone for good: landfall recover',
    last: 'to remove the whole cluster: landfall reset',
    few: 'start the members that are not healthy first',
    unwell:
      'first replace or remove the member that is not healthy: landfall node replace, or landfall node remove',
  } as const;
  return new Problem({
    code: 'leave/quorum',
    summary: `${name} cannot be removed from etcd`,
    saw: `${before.voting} voting, ${before.well} well, ${before.needed} needed`,
    why: why[fault ?? 'lost'],
    try: hints[fault ?? 'lost'],
    exit: 5,
  });
}

const LOSS: Readonly<Record<BlockingConcern, readonly [effect: string, why: string, hint: string]>> = {
  budget: [
    'wait for a PodDisruptionBudget',
    'it does not allow any of its pods to stop now',
    'run one more replica, or wait until the existing ones are ready',
  ],
  unmanaged: [
    'delete pods that nothing creates again',
    'they have no controller',
    'create them with a Deployment, or save their manifests',
  ],
  emptydir: [
    'delete data in emptyDir volumes',
    'an emptyDir volume is deleted with its pod',
    'copy the data, or ask the owner whether it is only a cache',
  ],
  volume: [
    'leave pods without their local volumes',
    'a local volume can be mounted only on its own node',
    'move the data first',
  ],
  ceph: [
    'lose data in Ceph',
    'no other running node has a copy of some data in these pools',
    'start the other nodes of Ceph, or give the pools three copies',
  ],
  nowhere: [
    'leave its pods without a node',
    'no other Ready node accepts ordinary pods',
    'add a worker first: landfall node add; or set workloads: true on a control plane',
  ],
};

function lossOf({ node, concerns, despite }: LeavePlan): readonly Problem[] {
  const open = notAccepted(concerns, despite);
  return Object.entries(LOSS).flatMap(([kind, [effect, why, hint]]) => {
    const those = open.filter((one) => one.kind === kind);
    if (those.length === 0) return [];
    const saw = those
      .filter(({ what }) => what !== '')
      .map(({ what, owner, by }) =>
        [
          what,
          ...(owner === undefined ? [] : [`of ${owner}`]),
          ...(by.length === 0 ? [] : [`(${by.join(', ')})`]),
        ].join(' '),
      );
    return [
      new Problem({
        code: `leave/${kind}`,
        summary: `draining ${node.name} would ${effect}`,
        ...(saw.length === 0 ? {} : { saw: saw.join('\n') }),
        why,
        try: `${hint}; to continue anyway: --despite ${kind}`,
        exit: 5,
      }),
    ];
  });
}
