import { COPIES } from './storage.ts';
import { scalar } from './yaml-text.ts';

/** `ceph`: this cluster uses the disk. `data`: it can be used after a wipe. `unusable`: Landfall neither takes nor wipes it. */
export const DISK_STATES = ['empty', 'ceph', 'data', 'unusable'] as const;

/** A whole disk of a host. */
export interface Disk {
  readonly host: string;
  /** The name until the next reboot: `/dev/sdb`. */
  readonly device: string;
  /** Its stable names, the most readable one first. */
  readonly paths: readonly string[];
  readonly bytes: number;
  /** `hdd`, `ssd`, `nvme` or `usb`. */
  readonly type: string;
  /** The serial number; the name of the device if it has none. */
  readonly serial: string;
  readonly state: (typeof DISK_STATES)[number];
  /** What is on it, or why it is unusable. */
  readonly content: string;
}

/** The stable name of a disk, if it has one. */
export const diskName = ({ paths, device }: Disk): string => paths[0] ?? device;

/** The lines of a section `storage` for these disks: Ceph if enough hosts have an empty one, else local volumes. */
export function proposeStorage(disks: readonly Disk[]): readonly string[] {
  const free = disks.filter(
    ({ state, paths, type }) => (state === 'empty' || state === 'ceph') && paths.length > 0 && type !== 'usb',
  );
  const hosts = [...new Set(free.map(({ host }) => host))];
  if (hosts.length < COPIES) return ['platform:', '  storage:', '    engine: local'];
  return [
    'platform:',
    '  storage:',
    '    engine: rook-ceph',
    '    disks:',
    ...hosts.flatMap((host) => [
      `      ${scalar(host)}:`,
      ...free.filter((disk) => disk.host === host).map((disk) => `        - ${scalar(diskName(disk))}`),
    ]),
  ];
}
