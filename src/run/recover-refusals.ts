import type { Node } from '../model/cluster.ts';
import { Problem } from '../model/problem.ts';
import { hasMajority } from '../model/quorum.ts';
import type { EtcdFound, Loss } from '../model/recovery.ts';
import { ETCD_FILES, ETCD_MANIFEST } from '../steps/base/places.ts';

/** What the user asks for. */
export interface RecoverRequest {
  /** The control plane whose data, or whose host, is used; absent: the one with the newest data. */
  readonly from?: string;
  /** A snapshot on that host, used instead of the data there. */
  readonly snapshot?: string;
  /** Recover even if a majority could still come back. */
  readonly despiteMajority: boolean;
}

/** What the choice of the control plane depends on. */
export interface RecoverState {
  readonly request: RecoverRequest;
  readonly planes: readonly Node[];
  readonly found: readonly EtcdFound[];
  readonly loss: Loss;
  readonly away: readonly Problem[];
}

/**
 * Chooses the control plane from which etcd is restored.
 * @throws Problem when there is no such control plane (`recover/unknown`, exit 2), when it does not answer (`recover/silent`, exit 4), when it
 * lacks its files or its data (`recover/no-plane` and `recover/no-data`, exit 5), when another recovery is in progress (`recover/begun`,
 * exit 5), and when nothing is lost (`recover/healthy`, exit 5) or a majority could come back (`recover/majority`, exit 5).
 */
export function chooseSurvivor(state: RecoverState): Node {
  const { request, planes, found, loss } = state;
  const again = found.find(({ begun }) => begun !== undefined);
  if (again !== undefined && request.from !== undefined && request.from !== again.name)
    throw underWay(again, request.from);
  const name = again?.name ?? request.from ?? newest(state);
  const node = planes.find((one) => one.name === name);
  if (node === undefined) throw unknown(name, planes);
  const chosen = found.find((one) => one.name === name);
  if (chosen === undefined) throw silent(name, state.away);
  if (again !== undefined) return node;
  const well = found.find((one) => one.well);
  if (well !== undefined) throw healthy(well.name);
  if (hasMajority(loss.ballot) && !request.despiteMajority) throw majority(loss);
  if (!chosen.plane) throw noPlane(name);
  if (!chosen.data && request.snapshot === undefined) throw noData(chosen, loss);
  return node;
}

/** The control plane with the newest data. For a snapshot, any control plane that answers and still has its files. */
function newest({ found, loss, request, away }: RecoverState): string {
  const first =
    loss.survivors[0] ??
    (request.snapshot === undefined ? undefined : (found.find(({ plane }) => plane) ?? found[0]));
  if (first !== undefined) return first.name;
  const anew = found.find((one) => one.anew);
  if (anew !== undefined) throw noData(anew, loss);
  throw new Problem({
    code: 'recover/no-survivor',
    summary: 'no control plane with data of etcd answers',
    ...(away.length === 0 ? {} : { saw: away.map(({ summary }) => summary).join('\n') }),
    why: 'all objects of the cluster are in these data, or in a snapshot of them',
    try: 'start one of the old control planes with its disk; or, on a host that has the keys of the cluster: landfall recover --from NODE --snapshot FILE',
    exit: away.length === 0 ? 5 : 4,
  });
}

function unknown(name: string, planes: readonly Node[]): Problem {
  return new Problem({
    code: 'recover/unknown',
    summary: `there is no control plane called ${name}`,
    try: `use one of these with --from: ${planes.map((one) => one.name).join(', ')}`,
    exit: 2,
  });
}

function silent(name: string, away: readonly Problem[]): Problem {
  const own = away.find(({ host }) => host === name);
  return new Problem({
    code: 'recover/silent',
    host: name,
    summary: `${name} does not answer, so its data cannot be used`,
    ...(own === undefined ? {} : { saw: own.summary }),
    try: own?.try ?? 'use another control plane: landfall recover --from NODE',
    exit: 4,
  });
}

function noPlane(name: string): Problem {
  return new Problem({
    code: 'recover/no-plane',
    host: name,
    summary: `${name} is not a control plane of this cluster, or has lost more than the data of etcd`,
    saw: `${ETCD_MANIFEST} is missing, and no recovery has moved it aside`,
    why: 'a snapshot contains the objects of the cluster, but not its keys and manifests: these are files on each control plane',
    try: 'use another control plane that has them: landfall recover --from NODE; or restore /etc/kubernetes from a backup of a control plane, and install kubelet and the runtime with landfall apply --only packages --only runtime; without either, create a new cluster with landfall apply, and deploy your workloads again',
    exit: 5,
  });
}

function noData({ name, anew }: EtcdFound, { survivors }: Loss): Problem {
  return new Problem({
    code: 'recover/no-data',
    host: name,
    summary: anew
      ? `etcd on ${name} has started a new, empty cluster: the old data are missing`
      : `${name} has no data of etcd`,
    why: 'a cluster can only be restored from the data of one of its etcd members, or from a snapshot',
    try:
      survivors.length === 0
        ? `landfall recover --snapshot FILE, with a snapshot on that host: ls ${ETCD_FILES.snapshots}`
        : `landfall recover --from ${survivors[0]?.name}`,
    exit: 5,
  });
}

function underWay({ name, begun }: EtcdFound, from: string): Problem {
  return new Problem({
    code: 'recover/begun',
    host: name,
    summary: `a recovery from ${name} is in progress, but --from says ${from}`,
    saw: `started ${begun}`,
    why: 'restoring two hosts would create two clusters with the same name',
    try: 'landfall recover, without --from, continues the recovery',
    exit: 5,
  });
}

function healthy(name: string): Problem {
  return new Problem({
    code: 'recover/healthy',
    host: name,
    summary: 'etcd works: there is nothing to recover',
    saw: `etcd on ${name} is healthy: more than half of its members agree`,
    why: 'a recovery deletes the data of the other members. While most members work, you can replace a lost one without losing data',
    try: 'landfall node replace NODE replaces a lost control plane; landfall status shows other problems',
    exit: 5,
  });
}

function majority({ ballot, survivors }: Loss): Problem {
  const stopped = survivors.filter(({ runs }) => !runs).map(({ name }) => name);
  return new Problem({
    code: 'recover/majority',
    summary: 'enough members of etcd are left for a majority',
    saw: [
      `${ballot.voting} voting, ${ballot.needed} needed, ${ballot.well} on hosts that answer and have their data`,
      ...(stopped.length === 0 ? [] : [`etcd does not run on ${stopped.join(', ')}`]),
    ].join('\n'),
    why: 'when these members run and reach each other, no data are lost; a recovery keeps only the data of one of them',
    try: 'on these hosts, start the container runtime and kubelet, and allow TCP 2379 and 2380 between them; then landfall apply. If their data are damaged: landfall recover --despite majority',
    exit: 5,
  });
}
