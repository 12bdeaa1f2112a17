import * as z from 'zod';
import { CEPH_SIZES, DEFAULT_VOLUME_FOLDER, STORAGE_ENGINES } from '../../model/storage.ts';
import { section } from './section.ts';

const DISK = '/dev/disk/by-id/nvme-EXAMPLE_S4EWNX0R1234';

const disks = z
  .array(
    z
      .string()
      .regex(/^[\w./:+=@#-]{1,280}$/)
      .meta({
        description: 'A whole, empty disk, by its name in /dev/disk/by-id.',
        wanted: 'the path of a disk',
        format: 'as landfall disks shows it, without spaces or wildcards',
        examples: [DISK],
      }),
  )
  .min(1)
  .max(128)
  .meta({ description: 'The disks of one node.', wanted: 'a list of 1 to 128 disks', examples: [[DISK]] });

/** The section `platform.storage`. */
export const storage = section(() => ({
  engine: z.enum(STORAGE_ENGINES).meta({
    description:
      'With `rook-ceph`, three nodes have a copy of each volume. With `local`, a volume is on one node, and is lost with it.',
    examples: ['local'],
  }),
  disks: z
    .record(z.string(), disks)
    .exactOptional()
    .meta({
      description:
        'For `rook-ceph`: the disks of at least three nodes, by the name of the node. `landfall disks` lists them.',
      byDefault: 'none',
      examples: [{ 'worker-0': [DISK] }],
    }),
  size: z
    .enum(CEPH_SIZES)
    .exactOptional()
    .meta({
      description: 'For `rook-ceph`: how much memory and CPU its daemons get, and how often they are probed.',
      byDefault: 'the largest size that leaves half of each node free, as recorded in landfall.lock',
      examples: ['medium'],
    }),
  folder: z
    .string()
    .max(200)
    .regex(/^(\/\w[\w.-]*)+$/)
    .exactOptional()
    .meta({
      description:
        'For `local`: the folder for the volumes on each node. After a change, existing volumes stay in the old one.',
      byDefault: `\`${DEFAULT_VOLUME_FOLDER}\``,
      wanted: 'an absolute path',
      format: 'letters, digits, dots, hyphens and underscores, without a slash at the end',
      examples: ['/data/volumes'],
    }),
  volumeGroup: z
    .string()
    .regex(/^\w[\w.-]{0,100}$/)
    .exactOptional()
    .meta({
      description: 'For `local`, instead of a folder: an LVM volume group that every node for workloads has.',
      why: 'A logical volume cannot grow beyond its size. A volume in a folder can fill the whole disk.',
      byDefault: 'none',
      wanted: 'the name of a volume group',
      format: 'letters, digits, dots, hyphens and underscores',
      examples: ['vg0'],
    }),
}));
