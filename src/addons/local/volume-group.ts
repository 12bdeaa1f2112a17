import { STORAGE_CLASSES } from '../../model/storage.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import { sh } from '../../shell/sh.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import type { Addon } from '../addon.ts';
import { DISPOSABLE_POD, placementOf } from '../placement.ts';

const NAMESPACE = 'openebs';
const DOCS = 'https://github.com/openebs/lvm-localpv';

function groupChecks({ cluster, node }: Scene): readonly Step[] {
  const group = cluster.platform?.storage?.volumeGroup;
  if (group === undefined || !node.workloads) return [];
  return [
    {
      id: 'preflight/volume-group',
      title: `Check the volume group ${group}`,
      why: 'Volumes are created in its free space. Without it, claims stay Pending.',
      see: ['man 8 vgcreate'],
      read: sh`if vgs --readonly ${group} >/dev/null; then echo present; else echo missing; fi`,
      want: 'present',
      clues: [
        {
          match: /^missing/,
          means: `the host has no volume group ${group}`,
          try: `on the host: install lvm2, then vgcreate ${group} DISK; landfall disks shows the empty disks`,
        },
      ],
    },
  ];
}

/** Volumes as logical volumes of LVM on the node of their pod. */
export const localVolumeGroup: Addon = {
  isWanted: ({ storage }) => storage?.volumeGroup !== undefined,
  versions: [{ version: '1.9.1', minors: [32, 37] }],
  image: 'openebs/lvm-driver',
  release: (cluster, version) => ({
    title: `OpenEBS LocalPV LVM ${version}`,
    why: 'It creates a logical volume for each claim, on the node of its pod. The volume has no copy, and its pod cannot move to another node.',
    see: [DOCS],
    namespace: NAMESPACE,
    podSecurity: 'privileged',
    source: {
      is: 'chart',
      repository: 'https://openebs.github.io/lvm-localpv',
      chart: 'lvm-localpv',
      version,
      values: {
        analytics: { enabled: false },
        lvmController: { podLabels: DISPOSABLE_POD, tolerations: placementOf(cluster).tolerations },
        lvmNode: { tolerations: [{ operator: 'Exists' }] },
      },
    },
  }),
  configuration: ({ platform }) => [
    {
      name: 'lvm-class',
      title: 'the storage class',
      why: 'The class names the volume group. It is the default, so a claim needs no storageClassName.',
      see: [DOCS],
      namespace: NAMESPACE,
      source: {
        is: 'objects',
        text: yamlStream([
          {
            apiVersion: 'storage.k8s.io/v1',
            kind: 'StorageClass',
            metadata: {
              name: STORAGE_CLASSES.volumeGroup,
              annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
            },
            provisioner: 'local.csi.openebs.io',
            parameters: { storage: 'lvm', volgroup: platform?.storage?.volumeGroup },
            volumeBindingMode: 'WaitForFirstConsumer',
            allowVolumeExpansion: true,
          },
        ]),
      },
    },
  ],
  preflight: groupChecks,
};
