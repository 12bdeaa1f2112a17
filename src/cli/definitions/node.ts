import type { BlockingConcern } from '../../model/drain.ts';
import { command } from '../arguments/command.ts';
import {
  booleanFlag,
  countFlag,
  patience,
  OLDER_FILE_TEXT,
  parseText,
  repeatableFlag,
  textFlag,
} from '../base/flags.ts';
import { nodeNames } from '../arguments/proposals.ts';
import type { NodeAddFlags } from '../commands/node-add.ts';
import type { LeaveFlags } from '../arguments/node-flags.ts';
import type { NodeReplaceFlags } from '../commands/node-replace.ts';

/*
 * The `node` commands, in the form that cluster.ts describes.
 */

/** A copy of the list in the model, which is not loaded at startup. */
const CONCERNS = [
  'budget',
  'unmanaged',
  'emptydir',
  'volume',
  'nowhere',
  'ceph',
] as const satisfies readonly BlockingConcern[];

/** @throws Error that lists the valid values. */
function concern(input: string): BlockingConcern {
  const found = CONCERNS.find((one) => one === input);
  if (found === undefined) throw new Error(`must be one of ${CONCERNS.join(', ')}`);
  return found;
}

const leaveFlags = {
  yes: repeatableFlag('Name of the node, as confirmation', 'NAME', nodeNames),
  despite: {
    kind: 'parsed',
    parse: concern,
    variadic: true,
    default: [],
    brief: `Accept this risk: ${CONCERNS.join(', ')}`,
    placeholder: 'RISK',
  },
  drainLimit: countFlag('How long the pods may take to move (default: 600)', 'SECONDS'),
  olderFile: booleanFlag(OLDER_FILE_TEXT),
  patience,
} as const;

const ends = {
  1: 'a step failed; run the same command again to continue from there',
  2: 'the name does not match the node, or cluster.yaml would be invalid without the node; nothing was changed',
  4: 'no other control plane can be reached',
  5: 'refused: etcd would lose its quorum, a risk was not accepted with --despite, another operator is working on a host or the cluster, or someone else has applied a newer cluster.yaml',
} as const;

export const nodeRemove = command<LeaveFlags>({
  brief: 'Remove nodes from the cluster and cluster.yaml, and restore their hosts',
  more:
    'First shows the effects: the quorum of etcd, the pods that move, the disruption budgets that block them, and possible\n' +
    'data loss. Then Landfall drains the node, removes its etcd member, undoes the changes on its host, and deletes the\n' +
    'node. A host that does not answer stays unchanged; its node is removed only when the cluster also reports it as down.',
  examples: [
    ['node remove worker-2', 'show the effects, then ask for the name'],
    ['node remove worker-2 --yes worker-2 --despite emptydir', 'for scripts'],
    ['node remove cp-1 cp-2', 'two control planes, one after the other'],
  ],
  flags: leaveFlags,
  args: [{ placeholder: 'NODE', brief: 'The node to remove', propose: nodeNames }],
  rest: { placeholder: 'NODE', brief: 'More nodes, removed one after the other', propose: nodeNames },
  ends,
  load: async () => (await import('../commands/node-remove.ts')).nodeRemove,
});

export const nodeReplace = command<NodeReplaceFlags>({
  brief: 'Replace the host of a node, even if the old host is dead',
  more:
    'First removes the node, as node remove does. Then the new host joins under the same name. This works for every node,\n' +
    'including the first control plane. The new host must already answer, at the old address or at --address.',
  examples: [
    ['node replace cp-0', 'the new host has the address of the old one'],
    ['node replace cp-0 --address 10.0.0.19 --yes cp-0', 'the new host has another address; no questions'],
  ],
  flags: {
    ...leaveFlags,
    address: textFlag('Address of the new host (default: the old address)', 'ADDRESS'),
  },
  args: [{ placeholder: 'NODE', brief: 'The node whose host is replaced', propose: nodeNames }],
  ends: { ...ends, 4: 'the new host, or every other control plane, cannot be reached' },
  load: async () => (await import('../commands/node-replace.ts')).nodeReplace,
});

export const nodeAdd = command<NodeAddFlags>({
  brief: 'Add a node to cluster.yaml and join it to the cluster',
  more: 'Adds the node to cluster.yaml, then shows the plan and asks for confirmation, like apply.',
  examples: [
    ['node add worker-3 --address 10.0.0.24', 'add a worker'],
    ['node add worker-4 --address 10.0.0.25 --label disk=nvme --yes', 'with a label, without asking'],
  ],
  flags: {
    address: {
      kind: 'parsed',
      parse: parseText,
      brief: 'Address for ssh: an IPv4 address, a DNS name, or an alias from your ssh_config',
      placeholder: 'ADDRESS',
    },
    role: {
      kind: 'enum',
      values: ['worker', 'control-plane'],
      default: 'worker',
      brief: 'Role of the node (default: worker)',
    },
    internalAddress: textFlag('IPv4 address that the other nodes use (default: ADDRESS)', 'ADDRESS'),
    label: repeatableFlag('Label of the node', 'KEY=VALUE'),
    taint: repeatableFlag('Taint of the node', 'KEY=VALUE:EFFECT'),
    yes: booleanFlag('Do not ask for confirmation'),
    olderFile: booleanFlag(OLDER_FILE_TEXT),
    patience,
  },
  aliases: { y: 'yes' },
  args: [{ placeholder: 'NODE', brief: 'Name of the new node' }],
  ends: {
    0: 'the node has joined; or you answered no, and only cluster.yaml was changed',
    1: 'a step failed; run landfall apply to continue from there',
    2: 'cluster.yaml would be invalid with this node; nothing was changed',
    5: 'another operator is working on a host or the cluster, or someone else has applied a newer cluster.yaml; only cluster.yaml was changed',
  },
  load: async () => (await import('../commands/node-add.ts')).nodeAdd,
});
