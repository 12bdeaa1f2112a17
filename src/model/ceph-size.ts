import type { Cluster } from './cluster.ts';
import type { Facts } from './facts.ts';
import type { Lock } from './lock.ts';
import { CEPH_SIZES, type CephSize, disksOf, usesCeph } from './storage.ts';

/** What a daemon requests: thousandths of a processor, and MiB. */
export type Request = readonly [cpu: number, memory: number];

/** The requests of Ceph's daemons. `large` has the values of upstream's chart. Ceph sizes its caches by them. */
export const CEPH_REQUESTS: Readonly<
  Record<CephSize, Readonly<Record<'osd' | 'mon' | 'mgr' | 'mds', Request>>>
> = {
  small: { osd: [100, 1024], mon: [50, 512], mgr: [50, 512], mds: [50, 512] },
  medium: { osd: [500, 2048], mon: [250, 1024], mgr: [250, 512], mds: [250, 2048] },
  large: { osd: [1000, 4096], mon: [1000, 1024], mgr: [500, 512], mds: [1000, 4096] },
};

/** The most that Ceph requests on a node with this many disks. */
export function cephRequest(size: CephSize, disks: number): Request {
  const { osd, mon, mgr, mds } = CEPH_REQUESTS[size];
  const sum = (i: 0 | 1): number => disks * osd[i] + mon[i] + mgr[i] + mds[i];
  return [sum(0), sum(1)];
}

/** The largest size that leaves half of each node with disks to your applications; `small` if none does. */
function cephSizeFor(
  cluster: Cluster,
  hosts: Readonly<Record<string, Pick<Facts, 'cpus' | 'memory'>>>,
): CephSize {
  const found = Object.entries(hosts).filter(([name]) => disksOf(cluster, name).length > 0);
  const fits = (size: CephSize): boolean =>
    found.length > 0 &&
    found.every(([name, host]) => {
      const [cpu, memory] = cephRequest(size, disksOf(cluster, name).length);
      return 2 * cpu <= host.cpus * 1000 && 2 * memory * 2 ** 20 <= host.memory;
    });
  return CEPH_SIZES.findLast(fits) ?? 'small';
}

/** The size in cluster.yaml, else the one that landfall.lock has recorded for the machines. */
export function cephSize({ platform }: Cluster, lock: Pick<Lock, 'cephSize'>): CephSize {
  return platform?.storage?.size ?? lock.cephSize ?? 'small';
}

/** The lock with a size for Ceph. It is chosen only once, because a change restarts all daemons. */
export function withCephSize(lock: Lock, cluster: Cluster, hosts: Readonly<Record<string, Facts>>): Lock {
  return !usesCeph(cluster) || lock.cephSize !== undefined
    ? lock
    : { ...lock, cephSize: cephSizeFor(cluster, hosts) };
}
