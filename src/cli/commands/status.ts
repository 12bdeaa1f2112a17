import type { Loaded } from '../../config/load.ts';
import type { ExitCode } from '../../model/problem.ts';
import { isEmpty } from '../../plan/plan.ts';
import { type ClusterTestResult, clusterTestsText } from '../../report/done.ts';
import { documentText } from '../../report/json.ts';
import { type LastRun, statusDocument, statusText } from '../../report/status.ts';
import { count } from '../../report/words.ts';
import { controlPlanes } from '../../model/cluster.ts';
import { testAllConnections } from '../../run/pairs.ts';
import { apply as applyTo } from '../../run/apply.ts';
import { listRuns } from '../../run/history.ts';
import { readBlockedSources } from '../../run/strangers.ts';
import { type Site, survey, type Survey } from '../../run/survey.ts';
import { PHASES } from '../../steps/phases.ts';
import { executeRun, testResults } from '../change/execute-run.ts';
import { type ChoiceFlags, choiceOf } from '../arguments/choice.ts';
import type { Action } from '../arguments/command.ts';
import type { Context } from '../base/context.ts';
import type { GlobalFlags } from '../base/flags.ts';
import { nodeCounts } from '../terminal/members.ts';
import { commandPrefix } from '../base/folder.ts';
import { lookOf } from '../terminal/look.ts';
import { withSite } from '../hosts/site.ts';
import { load } from '../files/source.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';
import { upgradeOutlook } from '../terminal/upgrade-outlook.ts';
import { readStorageStatus } from '../../run/storage.ts';

/** The flags of status. */
export interface StatusFlags extends ChoiceFlags {
  readonly full: boolean;
  readonly prove: boolean;
  readonly pairs: boolean;
}

/** Tests the cluster. Called only when nothing differs, so it changes nothing else. */
async function testCluster(
  context: Context,
  flags: GlobalFlags,
  loaded: Loaded,
  site: Site,
  found: Survey,
): Promise<{ exit: ExitCode; proof: readonly ClusterTestResult[] }> {
  let proof: readonly ClusterTestResult[] = [];
  const exit = await executeRun(context, flags, {
    command: 'status --prove',
    loaded,
    lock: found.plan.lock,
    partial: true,
    isSilent: flags.json,
    run: (options) => applyTo({ ...options, site, survey: found, choice: {}, proof: 'always' }),
    farewell: (state) => {
      proof = testResults(state, loaded, found.plan.lock);
      return flags.json
        ? ''
        : clusterTestsText(proof, lookOf(context, context.process.stdout, flags)).join('\n');
    },
  });
  return { exit, proof };
}

/** Shows the state of the hosts. */
export const status: Action<StatusFlags> = async (context, flags) => {
  const loaded = await load(context, flags);
  const { cluster } = loaded;
  const choice = await choiceOf(flags, cluster);
  return withSite(loaded, async (site): Promise<ExitCode> => {
    const found = await withStatusLine(
      context,
      flags,
      `checking ${count(cluster.nodes.length, 'host')}`,
      () => survey(site, choice),
    );
    const runs = await listRuns(cluster.name, { ...context.process.env });
    const last: LastRun | undefined = runs.at(-1);
    const { stdout } = context.process;
    const mode = cluster.firewall?.mode ?? 'none';
    const met =
      mode === 'none'
        ? undefined
        : await readBlockedSources(
            site,
            found.plan.hosts.map(({ host }) => host),
          );
    const answers = flags.pairs
      ? await withStatusLine(context, flags, 'testing the network between the nodes', () =>
          testAllConnections(site, found),
        )
      : undefined;
    const storage = await readStorageStatus(site, found);
    const planes = controlPlanes(cluster).map(({ name }) => name);
    if (!flags.json) {
      stdout.write(
        statusText(found.plan, lookOf(context, stdout, flags), {
          phases: PHASES,
          members: nodeCounts(cluster),
          full: flags.full,
          program: commandPrefix(flags),
          upgrade: await upgradeOutlook(loaded, found.plan),
          ...(met === undefined ? {} : { firewall: { mode, strangers: met } }),
          ...(answers === undefined ? {} : { pairs: { answers, planes } }),
          ...(storage.length === 0 ? {} : { storage }),
          ...(last === undefined ? {} : { last }),
        }),
      );
    }
    const isProvable = flags.prove && isEmpty(found.plan);
    const proven = isProvable ? await testCluster(context, flags, loaded, site, found) : undefined;
    if (flags.json) {
      stdout.write(
        documentText(
          statusDocument(found.plan, {
            ...(last === undefined ? {} : { lastRun: last }),
            ...(met === undefined ? {} : { strangers: met }),
            ...(answers === undefined ? {} : { pairs: answers }),
            ...(storage.length === 0 ? {} : { storage }),
            ...(proven === undefined ? {} : { proof: proven.proof }),
          }),
        ),
      );
    } else if (flags.prove && !isProvable) {
      printMessage(
        context,
        flags,
        'The cluster was not tested, because some steps differ. Run landfall apply first.',
      );
    }
    if (flags.prove && !isProvable) return 1;
    return found.away.length > 0 ? 4 : (proven?.exit ?? 0);
  });
};
