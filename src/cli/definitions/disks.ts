import { command } from '../arguments/command.ts';
import { textFlag } from '../base/flags.ts';
import type { WipeFlags } from '../commands/disks-wipe.ts';

/* The `disks` commands, in the form that cluster.ts describes. */

export const disksList = command<object>({
  brief: 'List the disks of all hosts, and whether Ceph can use them',
  examples: [
    ['disks list', 'size, type and content of each disk'],
    ['disks list --json', 'also serial numbers and all stable names'],
  ],
  flags: {},
  ends: { 4: 'a host cannot be reached; the disks of the others are listed' },
  load: async () => (await import('../commands/disks-list.ts')).disksList,
});

export const disksWipe = command<WipeFlags>({
  brief: 'Erase a disk, so that Ceph can use it',
  more: 'Shows what is on the disk, and asks for its serial number. A disk that is in use is never wiped.',
  examples: [
    ['disks wipe worker-0 /dev/disk/by-id/ata-EXAMPLE_ZA1234', 'show its content, then ask'],
    ['disks wipe worker-0 /dev/sdb --serial ZA1234', 'for scripts'],
  ],
  flags: { serial: textFlag('Serial number of the disk; then Landfall does not ask', 'SERIAL') },
  args: [
    { placeholder: 'NODE', brief: 'The name of the node' },
    { placeholder: 'DISK', brief: 'The path of the disk' },
  ],
  ends: { 5: 'the disk is in use, or another operator is working' },
  load: async () => (await import('../commands/disks-wipe.ts')).disksWipe,
});
