import type { Cluster } from '../../model/cluster.ts';
import { CEPH_NAMESPACE, disksOf, usesCeph } from '../../model/storage.ts';
import type { Addon } from '../addon.ts';
import type { Placement } from '../placement.ts';

export const ROOK_CHARTS = 'https://charts.rook.io/release';

/** Seconds for a node to download an image of Ceph, which has more than a gigabyte. */
export const LARGE_IMAGE = 900;

/** Tolerations for the taints of the nodes with disks. */
export function cephTolerations(cluster: Cluster): Placement['tolerations'] {
  const keys = cluster.nodes
    .filter(({ name }) => disksOf(cluster, name).length > 0)
    .flatMap(({ role, taints = [] }) => [
      ...(role === 'control-plane' ? ['node-role.kubernetes.io/control-plane'] : []),
      ...taints.map((taint) => taint.replace(/[=:].*/, '')),
    ]);
  return [...new Set(keys)].toSorted().map((key) => ({ key, operator: 'Exists' }));
}

/** The operators of Rook and of its CSI drivers. */
export const rookOperator: Addon = {
  isWanted: (platform) => usesCeph({ platform }),
  versions: [{ version: 'v1.20.6', minors: [31, 37] }],
  image: 'rook/ceph',
  release: (cluster, version) => {
    const placed = { tolerations: cephTolerations(cluster), priorityClassName: 'system-cluster-critical' };
    return {
      title: `Rook ${version}`,
      why: 'Ceph consists of many daemons with keys and an order of starts. Rook is an operator that runs them as pods, and replaces a monitor that has failed.',
      see: ['https://rook.io/docs/rook/latest-release/Helm-Charts/operator-chart/'],
      namespace: CEPH_NAMESPACE,
      podSecurity: 'privileged',
      startsWithin: LARGE_IMAGE,
      source: {
        is: 'chart',
        repository: ROOK_CHARTS,
        chart: 'rook-ceph',
        version,
        values: {
          ...placed,
          resources: { requests: { cpu: '50m' } },
          allowLoopDevices: cluster.lab !== undefined,
          'ceph-csi-operator': { controllerManager: placed },
        },
      },
    };
  },
};
