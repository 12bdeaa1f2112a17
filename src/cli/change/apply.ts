import type { Loaded } from '../../config/load.ts';
import { writeLock } from '../../config/lock/text.ts';
import { ownVersion } from '../../files/own-version.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ExitCode } from '../../model/problem.ts';
import { endpointChange, type EndpointChange } from '../../plan/move.ts';
import { isEmpty, type Plan } from '../../plan/plan.ts';
import { eventLine } from '../../report/json.ts';
import { planText } from '../../report/plan.ts';
import { printable } from '../../report/width.ts';
import { count } from '../../report/words.ts';
import { apply } from '../../run/apply.ts';
import { EVENT_FORMAT } from '../../run/event.ts';
import { quorumLost } from '../../run/quorum-lost.ts';
import { type Site, survey as surveyHosts, type Survey } from '../../run/survey.ts';
import { isPartial } from '../arguments/choice.ts';
import { keptDataLines } from '../../steps/releases/removal.ts';
import type { Context } from '../base/context.ts';
import type { GlobalFlags } from '../base/flags.ts';
import { commandPrefix } from '../base/folder.ts';
import { trustNewPort, updatePort } from '../hosts/ssh-port.ts';
import { lookOf } from '../terminal/look.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';
import { upgradeOutlook } from '../terminal/upgrade-outlook.ts';
import { APPLY_OLDER, confirmPlan } from './confirm-apply.ts';
import { executeRun } from './execute-run.ts';
import { moveNotConfirmed } from './move-endpoint.ts';
import { compareWithApplied, printOthers, wouldUndoOthers } from './others.ts';
import type { ApplyFlags, ApplyScope } from './request.ts';
import { checkWholeUpgrade, isBlockedUpgrade, reportBlocked } from './upgrade-guard.ts';

type Flags = ApplyFlags & GlobalFlags;

/** What to apply, and where. */
export interface ApplyRequest {
  readonly loaded: Loaded;
  readonly site: Site;
  readonly scope: ApplyScope;
  /** The cluster.yaml before the command changed it. Absent if it did not. */
  readonly basis?: Cluster;
  /** The command that continues the run after a failure. Default: apply. */
  readonly command?: string;
  /** The run follows another upgrade at once. Its checks then wait for pods that are still moving. */
  readonly isContinued?: boolean;
  /** Writes the changed cluster.yaml, once nothing is in the way and the user has agreed. Returns whether it could. */
  readonly writeFile?: () => Promise<boolean>;
  /** Called when changes were applied without an error. */
  readonly onApplied?: () => void;
}

/** Checks all hosts, shows the plan, asks, and applies it. Returns the exit code. */
export async function confirmAndApply(
  context: Context,
  flags: Flags,
  request: ApplyRequest,
): Promise<ExitCode> {
  const { loaded, scope, basis, writeFile = () => Promise.resolve(true) } = request;
  const { cluster } = loaded;
  // A saved plan is applied with the versions that it was made with.
  const site = scope.saved === undefined ? request.site : { ...request.site, lock: scope.saved.lock };
  const survey = await withStatusLine(context, flags, `checking ${count(cluster.nodes.length, 'host')}`, () =>
    surveyHosts(site, scope.choice),
  );
  const lost = quorumLost(cluster, survey);
  if (lost !== undefined) throw lost;
  scope.check?.(survey.plan);
  const others = compareWithApplied(context, basis ?? cluster, survey.plan);
  if (others !== undefined) printOthers(context, flags, others, 'stderr');
  if (isEmpty(survey.plan) && !flags.prove)
    return (await writeFile()) ? reportNoChanges(context, flags, loaded, survey) : 1;
  if (scope.saved === undefined) checkWholeUpgrade(scope.choice, survey.plan);
  if (request.isContinued !== true && isBlockedUpgrade(loaded, survey.plan))
    return reportBlocked(context, flags, loaded, survey.plan);
  const decision = await confirmPlan(context, flags, {
    cluster,
    scope,
    survey,
    upgrade: await upgradeOutlook(loaded, survey.plan),
    ...(others === undefined ? {} : { others }),
  });
  if ('exit' in decision) return decision.exit;
  if (!(await writeFile())) return 1;
  return applyPlan(context, flags, { ...request, site, survey, ...decision });
}

/** Ends an apply that has nothing to change. */
async function reportNoChanges(
  context: Context,
  flags: Flags,
  loaded: Loaded,
  { plan, away }: Survey,
): Promise<ExitCode> {
  const { stdout } = context.process;
  // An unchanged lock need not be written.
  if (plan.lock !== loaded.lock) writeLock(loaded.lockFile, plan.lock);
  if (flags.json) stdout.write(emptyRun(loaded.cluster.name, plan));
  else if (!flags.quiet) stdout.write(planText(plan, lookOf(context, stdout, flags)));
  if (away.length > 0) return 4;
  await updatePort(loaded, plan, (text) => printMessage(context, flags, text));
  return 0;
}

/** The events of a run without changes, for --json. */
function emptyRun(cluster: string, { at, ms }: Plan): string {
  return [
    { is: 'version' as const, format: EVENT_FORMAT, landfall: ownVersion() },
    { is: 'run' as const, at, run: '', command: 'apply', cluster, phases: [] },
    { is: 'end' as const, at, exit: 0, made: 0, ms },
  ]
    .map(eventLine)
    .join('');
}

/** A request that the user has confirmed, with what the user has seen. */
interface ConfirmedRequest extends ApplyRequest {
  readonly survey: Survey;
  readonly move?: EndpointChange;
}

/** Applies a confirmed plan, and keeps landfall.lock and cluster.yaml up to date. */
async function applyPlan(context: Context, flags: Flags, confirmed: ConfirmedRequest): Promise<ExitCode> {
  const { loaded, site, scope, survey, move } = confirmed;
  const exit = await executeRun(context, flags, {
    command: confirmed.command ?? 'apply',
    loaded,
    lock: survey.plan.lock,
    plan: survey.plan,
    partial: scope.saved === undefined && isPartial(scope.choice),
    ...(flags.patience === undefined ? {} : { patience: flags.patience }),
    run: async (options, say) => {
      await trustNewPort(loaded);
      const applied = await apply({
        ...options,
        site,
        survey,
        choice: scope.choice,
        proof: testMode(flags, scope),
        onBegin: (current) => {
          checkStillConfirmed(context, flags, confirmed, current.plan);
          writeLock(loaded.lockFile, current.plan.lock);
        },
      });
      const { after, images } = applied;
      if (after !== undefined && images !== undefined)
        writeLock(loaded.lockFile, { ...after.plan.lock, images });
      if (after !== undefined) await updatePort(loaded, after.plan, say);
      return applied;
    },
  });
  if (exit === 0) confirmed.onApplied?.();
  // With --yes, the user has not seen the plan that says so.
  const kept = exit === 0 ? keptDataLines(survey.plan.hosts.flatMap(({ findings }) => findings)) : [];
  if (kept.length > 0)
    printMessage(context, flags, printable(['Storage was removed:', ...kept].join('\n  ')));
  if (exit === 0 && move !== undefined)
    printMessage(
      context,
      flags,
      `The endpoint is now ${move.to}. Update kubeconfig files that use ${move.from}:   ${commandPrefix(flags)} kubeconfig --merge`,
    );
  return exit;
}

/**
 * Checks the plan again once the hosts are locked: another operator may have applied changes since the user has seen it.
 * @throws Problem (exit 2, 5) if it now needs a confirmation that the user has not given.
 */
function checkStillConfirmed(
  context: Context,
  flags: Flags,
  { loaded, scope, basis, survey, move }: ConfirmedRequest,
  plan: Plan,
): void {
  scope.check?.(plan);
  const others = compareWithApplied(context, basis ?? loaded.cluster, plan);
  const isNew = others?.applied.last.digest !== survey.plan.applied?.last.digest;
  if (others?.isUnknown === true && isNew) throw wouldUndoOthers(context, others, APPLY_OLDER);
  const newMove = endpointChange(loaded.cluster, plan);
  if (newMove !== undefined && move === undefined && flags.moveEndpoint !== newMove.to)
    throw moveNotConfirmed(newMove);
}

function testMode(flags: Flags, scope: ApplyScope): 'changed' | 'always' | 'never' {
  if (flags.prove) return 'always';
  const isPart = scope.saved === undefined && isPartial(scope.choice);
  return flags.noProof || isPart ? 'never' : 'changed';
}
