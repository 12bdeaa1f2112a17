import { command } from '../arguments/command.ts';
import type { Context } from '../base/context.ts';
import { booleanFlag, patience, parseText, textFlag } from '../base/flags.ts';
import { nodeNames } from '../arguments/proposals.ts';
import type { RecoverConcern, RecoverFlags } from '../commands/recover.ts';

const CONCERNS = ['majority'] as const satisfies readonly RecoverConcern[];

/** @throws Error that lists the valid values. */
function concern(input: string): RecoverConcern {
  const found = CONCERNS.find((one) => one === input);
  if (found === undefined) throw new Error(`must be one of ${CONCERNS.join(', ')}`);
  return found;
}

export const recover = command<RecoverFlags>({
  brief: 'Restore etcd when most control planes are lost for good',
  more:
    'First shows which control plane has the newest data, what would be lost, and what will be done. Then Landfall starts\n' +
    'a new etcd from the data of one control plane or from a snapshot, and the other control planes join it. All objects\n' +
    'keep their UIDs, and the old data stays on that host. Refused while etcd has a quorum or enough members to get one\n' +
    'back. Asks you to type the name of the cluster. Without a terminal, --cluster NAME and --yes are both required.\n' +
    'If recover is interrupted, run the same command again to continue.',
  examples: [
    ['recover', 'show the data that is left, then ask for the name'],
    ['recover --from cp-1 --cluster harbour --yes', 'use the data of cp-1; no questions'],
    ['recover --from cp-1 --snapshot /root/etcd.db', 'use a snapshot that is on cp-1'],
  ],
  flags: {
    from: {
      kind: 'parsed',
      parse: parseText,
      optional: true,
      brief: 'Control plane whose data or snapshot is used (default: the one with the newest data)',
      placeholder: 'NODE',
      proposeCompletions(this: Context) {
        return nodeNames(this);
      },
    },
    snapshot: textFlag('Use this snapshot instead: a file on that control plane', 'PATH'),
    despite: {
      kind: 'parsed',
      parse: concern,
      variadic: true,
      default: [],
      brief: `Accept this risk: ${CONCERNS.join(', ')}`,
      placeholder: 'RISK',
    },
    cluster: textFlag('Name of the cluster, as confirmation', 'NAME'),
    yes: booleanFlag('Do not ask for confirmation'),
    patience,
  },
  ends: {
    0: 'the cluster works again, and every host that answers is a node of it',
    1: 'a step failed; run the same command again to continue from there',
    2: 'the name does not match the cluster; nothing was changed',
    4: 'no control plane that has data can be reached',
    5: 'refused: etcd has a quorum or can get one back, or another operator is working on a host',
  },
  load: async () => (await import('../commands/recover.ts')).recover,
});
