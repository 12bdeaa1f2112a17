import type { Loaded } from '../../config/load.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type ExitCode, Problem, Problems } from '../../model/problem.ts';
import { type Ballot, hasMajority } from '../../model/quorum.ts';
import { count, listed, span } from '../../report/words.ts';
import { leave, type LeavePlan, planLeave, type RemovalRequest } from '../../run/leave.ts';
import { isSeenAlive, refusals } from '../../run/leave-refusals.ts';
import type { Site } from '../../run/survey.ts';
import { ask, canAsk } from '../terminal/ask.ts';
import { executeRun } from './execute-run.ts';
import type { Context } from '../base/context.ts';
import type { LeavingFlags } from '../arguments/node-flags.ts';
import { compareWithApplied, printOthers, wouldUndoOthers } from './others.ts';
import { lookOf } from '../terminal/look.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';
import { disksOf } from '../../model/storage.ts';
import { keptDataText } from '../../report/storage.ts';
import { hasRoomForCopies } from '../../steps/storage/leave.ts';

/** How long the cluster may take to notice that a host is down, in milliseconds. It usually takes less than a minute. */
const MOST_UNNOTICED = 75_000;

const votes = ({ voting, well, needed }: Ballot): string =>
  `${count(voting, 'voting member')}, ${well} healthy, ${needed} needed for a quorum`;

const PODS_TEXT = {
  member: (pods: number, limit: number) =>
    pods === 0
      ? 'none has to move'
      : `${count(pods, 'pod')} ${pods === 1 ? 'moves' : 'move'} to other nodes, within ${span(limit * 1000)}`,
  stranger: () =>
    'the host is not part of the cluster; its pods start on other nodes after the node is deleted',
  away: () => 'the host does not answer; its pods start on other nodes after the node is deleted',
} as const;

function storageRows({
  node,
  rest,
  facts,
  state,
  reading,
  concerns,
  despite,
}: LeavePlan): readonly (readonly [string, string])[] {
  // The concerns list the local volumes of a node that is drained.
  const lost = concerns.some(({ kind }) => kind === 'volume') ? [] : reading.volumes;
  const rows = lost.map(
    ({ namespace, claim }) => ['volume', `${namespace}/${claim} is only on this host`] as const,
  );
  if (disksOf(rest, node.name).length === 0) return rows;
  if (despite.includes('ceph'))
    return [...rows, ['storage', 'Ceph is not checked, and keeps the OSDs of the node']];
  const copies =
    state === 'member'
      ? 'Ceph first moves its data to the other nodes'
      : 'Ceph restores the third copy on the other nodes';
  return [
    ...rows,
    [
      'storage',
      hasRoomForCopies({ cluster: rest, hosts: facts })
        ? copies
        : 'Ceph has two copies until the new host has joined with empty disks',
    ],
  ];
}

/** The effects of removing a node, for the user to confirm. */
function forecastText(plan: LeavePlan): string {
  const { node, state, pods, limit, concerns, removal, undos, seat, away } = plan;
  const steps = undos.reduce((n, work) => n + work.steps.length, 0);
  const rows: readonly (readonly [string, string])[] = [
    ...(removal === undefined
      ? []
      : [
          ['etcd', votes(removal.before)] as const,
          [
            '',
            removal.leaving.length === 0
              ? `${node.name} is not a member`
              : `without ${node.name}: ${votes(removal.after)}${hasMajority(removal.after) ? '' : ' (too few)'}`,
          ] as const,
        ]),
    ['pods', PODS_TEXT[state](pods.length, limit)],
    ...storageRows(plan),
    ...concerns.map(
      ({ kind, what, owner, by }) =>
        [
          kind,
          [
            what,
            ...(owner === undefined ? [] : [`of ${owner}`]),
            ...(by.length === 0 ? [] : [`(${by.join(', ')})`]),
          ].join(' '),
        ] as const,
    ),
    [
      'host',
      state === 'away'
        ? 'is not changed; do not start it again with its old disk'
        : `${count(steps, 'step')} ${steps === 1 ? 'is' : 'are'} undone, as with reset`,
    ],
    ...away.map(({ host, summary }) => ['skipped', `${host ?? ''}: ${summary}`] as const),
  ];
  return [
    `Removing ${node.name} from the cluster, as seen from ${seat.name}:`,
    ...rows.map(([label, text]) => `  ${label.padEnd(10)}${text}`),
  ].join('\n');
}

/** Gets the effects. Repeats this while the host is down but the cluster has not noticed it yet. */
async function forecast(
  context: Context,
  flags: LeavingFlags,
  site: Site,
  wish: RemovalRequest,
): Promise<LeavePlan> {
  const end = Date.now() + MOST_UNNOTICED;
  const name = wish.node.name;
  return withStatusLine(context, flags, `checking the effects of removing ${name}`, async () => {
    for (;;) {
      const plan = await planLeave(site, wish);
      if (!isSeenAlive(plan) || Date.now() > end) return plan;
    }
  });
}

/**
 * Checks --yes before Landfall connects to hosts.
 * @throws Problem (exit 2) if it names other nodes, or if it is missing and Landfall cannot ask.
 */
export function checkYesFlags(
  context: Context,
  flags: LeavingFlags,
  names: readonly string[],
  command: string,
): void {
  const { yes } = flags;
  const isSame = yes.length === names.length && names.every((name) => yes.includes(name));
  if (isSame || (yes.length === 0 && canAsk(context, flags))) return;
  throw new Problem({
    code: 'leave/unsure',
    summary:
      yes.length === 0
        ? `this removes ${listed(names, 4)} from the cluster and needs the name as confirmation, but Landfall cannot ask here`
        : `the command is for ${listed(names, 4)}, but --yes names ${listed(yes, 4)}`,
    why: 'its pods move and its host is reset; the name is required so that you do not remove the wrong node',
    try: `landfall ${command} ${names.join(' ')} ${names.map((name) => `--yes ${name}`).join(' ')}`,
    exit: 2,
  });
}

/** The node to remove, and everything needed for it. */
interface RemoveRequest {
  readonly loaded: Loaded;
  readonly site: Site;
  readonly wish: RemovalRequest;
  /** The cluster.yaml to compare with the one that was applied last. Absent if it was compared before. */
  readonly basis?: Cluster;
  /** Problems that would prevent the node from joining again. Absent if it is removed for good. */
  readonly blockers?: readonly Problem[];
}

/**
 * Shows the effects of removing a node, asks for its name, and removes it. Returns undefined on success, else the exit code.
 * @throws Problem or Problems (exit 5) if the node cannot be removed now.
 */
export async function confirmAndRemove(
  context: Context,
  flags: LeavingFlags,
  command: string,
  { loaded, site, wish, basis, blockers = [] }: RemoveRequest,
): Promise<ExitCode | undefined> {
  const plan = await forecast(context, flags, site, wish);
  const applied = basis === undefined ? undefined : compareWithApplied(context, basis, plan);
  if (applied !== undefined) printOthers(context, flags, applied, 'stderr');
  printMessage(context, flags, forecastText(plan));
  const [first, ...others] = [...refusals(plan), ...blockers];
  if (first !== undefined) throw others.length === 0 ? first : new Problems([first, ...others]);
  const { name } = wish.node;
  if (applied?.isUnknown === true && !flags.olderFile && flags.yes.includes(name))
    throw wouldUndoOthers(context, applied, `landfall ${command} ${name} --older-file --yes ${name}`);
  if (
    !flags.yes.includes(name) &&
    (await ask(context, flags, 'Type the name of the node to continue: ')) !== name
  ) {
    printMessage(context, flags, 'Nothing was changed.');
    return 2;
  }
  const lock = loaded.lock ?? undefined;
  const exit = await executeRun(context, flags, {
    command: `${command} ${name}`,
    loaded,
    ...(lock === undefined ? {} : { lock }),
    partial: true,
    ...(flags.patience === undefined ? {} : { patience: flags.patience }),
    run: (options) => leave({ ...options, site }, plan),
    farewell: (state) =>
      lookOf(context, context.process.stdout, flags).spell(
        `Removed ${name} from ${loaded.cluster.name}: ${count(state.end?.made ?? 0, 'step')} in ${span(state.end?.ms ?? 0)}.\n${keptDataText({ [name]: plan })}`,
      ),
  });
  return exit === 0 ? undefined : exit;
}
