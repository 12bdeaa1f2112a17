import { command } from '../arguments/command.ts';
import { booleanFlag, countFlag, repeatableFlag, textFlag } from '../base/flags.ts';
import type { LabDownFlags, LabNameFlags, LabUpFlags } from '../commands/lab.ts';
import { labHostNames } from '../arguments/proposals.ts';

const name = textFlag('Name of the lab (default: lab)', 'NAME');
const host = { placeholder: 'HOST', brief: 'A host of the lab', propose: labHostNames };

export const labUp = command<LabUpFlags>({
  brief: 'Boot test hosts on this machine, to create clusters on',
  more:
    'Each host has its own init, sshd, disk and network, and no internet access. Packages and images come from a local\n' +
    'depot. The depot is filled beforehand or forwards requests to upstream.',
  examples: [
    ['lab up', 'one Debian 12 host, cp-0'],
    ['lab up --host cp-0 --host worker-0 --name trial', 'two hosts, in a lab named trial'],
    ['lab up --host worker-1 --release trixie --name trial', 'one more host, with Debian 13'],
    ['lab up --like ubuntu', 'one host, set up like Ubuntu’s installer does it'],
  ],
  flags: {
    name,
    host: repeatableFlag('Name of a host', 'NAME'),
    release: {
      kind: 'enum',
      values: ['bookworm', 'trixie'],
      optional: true,
      brief: 'Debian release of the new hosts (default: bookworm, Debian 12)',
    },
    sshd: {
      kind: 'enum',
      values: ['service', 'socket'],
      optional: true,
      brief: 'systemd unit that starts sshd (default: service)',
    },
    like: {
      kind: 'enum',
      values: ['debian', 'ubuntu'],
      optional: true,
      brief: 'Installer whose setup the new hosts have (default: debian)',
    },
    disk: countFlag('Size of each disk; uses only the space that is written (default: 16)', 'GIB'),
    dataDisks: countFlag('Empty disks for each host, to try storage (default: none)', 'COUNT'),
    installTools: booleanFlag('Install the tools that the lab needs, with apt'),
  },
  load: async () => (await import('../commands/lab.ts')).labUp,
});

export const labDown = command<LabDownFlags>({
  brief: 'Delete a lab',
  examples: [
    ['lab down', 'delete hosts, disks, network and settings'],
    ['lab down --keep', 'keep the disks; lab up boots the same hosts again'],
  ],
  flags: { name, keep: booleanFlag('Keep the disks') },
  load: async () => (await import('../commands/lab.ts')).labDown,
});

export const labStatus = command<LabNameFlags>({
  brief: 'Show the labs, their hosts and faults',
  examples: [
    ['lab status', 'all labs'],
    ['lab status --name trial --json', 'one lab, as JSON'],
  ],
  flags: { name },
  load: async () => (await import('../commands/lab.ts')).labStatus,
});

export const labSsh = command<LabNameFlags>({
  brief: 'Log in to a lab host, or run a command on it',
  examples: [
    ['lab ssh', 'a shell on the first host, as root'],
    ['lab ssh cp-0 -- crictl ps', 'one command'],
  ],
  flags: { name },
  rest: { ...host, optional: true, brief: 'A host, then -- and a command' },
  ends: { 0: 'the shell or command exited with 0; any other exit code is passed on' },
  load: async () => (await import('../commands/lab.ts')).labSsh,
});

export const labBreak = command<LabNameFlags>({
  brief: 'Cause a fault in a lab, on purpose',
  examples: [
    ['lab break power-cut cp-0', 'turn the host off without a shutdown'],
    ['lab break heal', 'end all faults and boot hosts that are off'],
    ['lab break', 'list all faults and what they do'],
  ],
  flags: { name },
  rest: { placeholder: 'FAULT', brief: 'A fault, and what it affects', optional: true },
  load: async () => (await import('../commands/lab.ts')).labBreak,
});

export const labLogs = command<LabNameFlags>({
  brief: 'Print the console of a host, or the log of the depot',
  examples: [
    ['lab logs cp-0', 'the output of its init'],
    ['lab logs depot', 'requests to the depot, and its responses'],
  ],
  flags: { name },
  rest: { ...host, optional: true, brief: 'A host, or depot' },
  load: async () => (await import('../commands/lab.ts')).labLogs,
});
