import { CEPH_NAMESPACE } from '../../model/storage.ts';
import type { Addon } from '../addon.ts';
import { cephTolerations, rookOperator } from './operator.ts';

/** The CSI drivers for block devices and for the shared file system. */
export const cephDrivers: Addon = {
  isWanted: rookOperator.isWanted,
  versions: [{ version: '1.0.4', minors: [31, 37] }],
  release: (cluster, version) => {
    const driver = (kind: string): Readonly<Record<string, unknown>> => ({
      // The storage classes of Rook's chart expect this name.
      name: `${CEPH_NAMESPACE}.${kind}.csi.ceph.com`,
      // The cluster has no snapshot controller.
      snapshotPolicy: 'none',
      nodePlugin: { priorityClassName: 'system-node-critical', tolerations: [{ operator: 'Exists' }] },
      controllerPlugin: {
        priorityClassName: 'system-cluster-critical',
        replicas: 2,
        tolerations: cephTolerations(cluster),
      },
    });
    return {
      title: `the CSI drivers of Ceph ${version}`,
      why: 'The drivers create a volume in Ceph for each claim, and mount it on the node of its pod. Without them, claims stay Pending.',
      see: ['https://rook.io/docs/rook/latest-release/Helm-Charts/csi-drivers-chart/'],
      namespace: CEPH_NAMESPACE,
      source: {
        is: 'chart',
        repository: 'https://ceph.github.io/ceph-csi-operator',
        chart: 'ceph-csi-drivers',
        version,
        values: {
          operatorConfig: {
            namespace: CEPH_NAMESPACE,
            driverSpecDefaults: { imageSet: { name: 'rook-csi-operator-image-set-configmap' } },
          },
          drivers: {
            rbd: driver('rbd'),
            cephfs: driver('cephfs'),
            nfs: { enabled: false },
            nvmeof: { enabled: false },
          },
        },
      },
    };
  },
};
