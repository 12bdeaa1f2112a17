import { cephSize } from '../../model/ceph-size.ts';
import { managesCeph } from '../../model/platform.ts';
import { CEPH_NAMESPACE } from '../../model/storage.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import { cephChecks } from '../../steps/storage/checks.ts';
import { createdStep } from '../../steps/storage/osds.ts';
import type { Addon } from '../addon.ts';
import { LARGE_IMAGE, ROOK_CHARTS, rookOperator } from './operator.ts';
import { clusterValues } from './values.ts';

const RBAC = 'rbac.authorization.k8s.io';
const metadata = { name: 'landfall-ceph-status', namespace: CEPH_NAMESPACE };

/** Ceph itself, with its pools and storage classes. */
export const cephCluster: Addon = {
  isWanted: rookOperator.isWanted,
  versions: rookOperator.versions,
  release: (cluster, version, lock) => ({
    title: `Ceph in the size ${cephSize(cluster, lock)}`,
    why: 'Ceph keeps each volume on three nodes, so that one of them can fail. The class ceph-block is for one pod, and ceph-filesystem for pods that share a volume.',
    see: ['https://rook.io/docs/rook/latest-release/Helm-Charts/ceph-cluster-chart/'],
    namespace: CEPH_NAMESPACE,
    rewritten: 'ceph.rook.io',
    startsWithin: LARGE_IMAGE,
    source: {
      is: 'chart',
      repository: ROOK_CHARTS,
      chart: 'rook-ceph-cluster',
      version,
      values: clusterValues(cluster, cephSize(cluster, lock)),
    },
    checks: (scene) => [createdStep(scene)],
  }),
  configuration: () => [
    {
      name: 'ceph-status',
      title: 'read access to the health of Ceph',
      why: 'Before a node is drained, it checks that Ceph is healthy. A worker has only the credentials of its kubelet, which do not allow that by default.',
      see: ['https://kubernetes.io/docs/reference/access-authn-authz/node/'],
      namespace: CEPH_NAMESPACE,
      source: {
        is: 'objects',
        text: yamlStream([
          {
            apiVersion: `${RBAC}/v1`,
            kind: 'Role',
            metadata,
            rules: [{ apiGroups: ['ceph.rook.io'], resources: ['cephclusters'], verbs: ['get'] }],
          },
          {
            apiVersion: `${RBAC}/v1`,
            kind: 'RoleBinding',
            metadata,
            roleRef: { apiGroup: RBAC, kind: 'Role', name: metadata.name },
            subjects: [{ apiGroup: RBAC, kind: 'Group', name: 'system:nodes' }],
          },
        ]),
      },
    },
  ],
  preflight: (scene) => (managesCeph(scene.cluster.platform) ? cephChecks(scene) : []),
};
