import { STORAGE_CLASSES, volumeFolder } from '../../model/storage.ts';
import type { Addon } from '../addon.ts';
import { DISPOSABLE_POD, placementOf } from '../placement.ts';

/** Volumes as folders on the node of their pod. */
export const localFolder: Addon = {
  isWanted: ({ storage }) => volumeFolder(storage) !== undefined,
  versions: [{ version: '0.0.37', minors: [32, 37] }],
  image: 'rancher/local-path-provisioner',
  release: (cluster, version) => ({
    title: `local-path-provisioner ${version}`,
    why: 'It creates a folder for each claim, on the node of its pod. The volume has no copy and no size limit, and its pod cannot move to another node.',
    see: ['https://github.com/rancher/local-path-provisioner'],
    namespace: 'local-path-storage',
    podSecurity: 'privileged',
    source: {
      is: 'chart',
      repository: 'oci://ghcr.io/rancher/local-path-provisioner/charts',
      chart: 'local-path-provisioner',
      version,
      values: {
        // Unlike hostPath, a volume of the type local is not created again, empty, when its disk is not mounted.
        storageClass: { name: STORAGE_CLASSES.folder, defaultClass: true, defaultVolumeType: 'local' },
        nodePathMap: [
          { node: 'DEFAULT_PATH_FOR_NON_LISTED_NODES', paths: [volumeFolder(cluster.platform?.storage)] },
        ],
        helperImage: { tag: '1.37.0' },
        configmap: { helperPod: { tolerations: [{ operator: 'Exists' }] } },
        commonLabels: DISPOSABLE_POD,
        tolerations: placementOf(cluster).tolerations,
        resources: { requests: { cpu: '10m', memory: '32Mi' } },
      },
    },
  }),
};
