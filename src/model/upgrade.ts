import { type Cluster, workers } from './cluster.ts';
import type { Facts } from './facts.ts';
import type { Lock } from './lock.ts';
import { DEFAULT_UPGRADE_POLICY, type UpgradePolicy } from './upgrade-policy.ts';
import { parseVersion, type Version, versionChange } from './version.ts';
import { usesCeph } from './storage.ts';

/**
 * The versions that a cluster reaches one after the other on its way from one version to another: control planes can be upgraded by only one
 * minor version at a time. Empty if the cluster already has the version, or would have to go back.
 */
export function upgradeHops(from: Version, to: Version): readonly Version[] {
  const change = versionChange(from, to);
  if (change === 'same' || change === 'down') return [];
  const between = Array.from({ length: Math.max(0, to.minor - from.minor - 1) }, (_, i) => ({
    minor: from.minor + 1 + i,
  }));
  return [...between, to];
}

function isOlder(text: string | undefined, wanted: Version): boolean {
  const has = text === undefined ? undefined : parseVersion(text);
  return has !== undefined && upgradeHops(has, wanted).length > 0;
}

/** Whether a node of the cluster has an older version than landfall.lock, or its upgrade has not finished. */
export function isToUpgrade({ member, kubernetes }: Facts, lock: Pick<Lock, 'kubernetes'>): boolean {
  const wanted = parseVersion(lock.kubernetes);
  if (member !== true || kubernetes === undefined || wanted === undefined) return false;
  const { kubelet, apiServer, runtime, unfinished } = kubernetes;
  return (
    unfinished === true ||
    isOlder(kubelet, wanted) ||
    isOlder(apiServer, wanted) ||
    isOlder(runtime, { minor: wanted.minor })
  );
}

/** Whether some node is to be upgraded, and no node is in the middle of its upgrade. Such a node is completed before anything else. */
export function isBetweenNodes(
  hosts: Readonly<Record<string, Facts>>,
  lock: Pick<Lock, 'kubernetes'>,
): boolean {
  const all = Object.values(hosts);
  return (
    all.some((facts) => isToUpgrade(facts, lock)) && !all.some(({ kubernetes }) => kubernetes?.unfinished)
  );
}

/** The policy of a cluster, with its defaults. */
export const upgradePolicy = ({ upgrade }: Cluster): UpgradePolicy => upgrade ?? DEFAULT_UPGRADE_POLICY;

/** How many nodes run ordinary pods. */
export const workloadNodes = ({ nodes }: Cluster): number =>
  nodes.filter(({ workloads }) => workloads).length;

/**
 * Divides workers into the groups that are upgraded together. The first one is alone, so a fault of the new version stops only one node. At
 * least half of the nodes that run workloads stay in service.
 */
export function workerBatches<T>(cluster: Cluster, due: readonly T[]): readonly (readonly T[])[] {
  const { workersAtOnce = workers(cluster).length / 5 } = upgradePolicy(cluster);
  // Any two nodes can have two of the three copies of some data, or two of the three monitors.
  const size = usesCeph(cluster)
    ? 1
    : Math.max(1, Math.floor(Math.min(workersAtOnce, workloadNodes(cluster) / 2)));
  const batches = due.length === 0 ? [] : [due.slice(0, 1)];
  for (let at = 1; at < due.length; at += size) batches.push(due.slice(at, at + size));
  return batches;
}

/** The lock that a node had before its upgrade to this lock; undefined if the node has no record of it. */
export function lockBefore({ kubernetes }: Facts, lock: Lock): Lock | undefined {
  const kubelet = kubernetes?.before?.packages['kubelet'];
  if (kubelet === undefined || kubernetes?.before?.upgradeTo !== lock.kubernetes) return undefined;
  const version = kubelet.replace(/-.*/, '');
  if (version === lock.kubernetes) return undefined;
  // The new kubeadm is installed before the record is written.
  const packages = { ...lock.packages, ...kubernetes.before.packages, kubeadm: kubelet };
  return { ...lock, kubernetes: version, packages };
}
