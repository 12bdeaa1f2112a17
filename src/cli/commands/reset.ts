import type { ExitCode } from '../../model/problem.ts';
import { OPERATOR, type Work } from '../../plan/work.ts';
import { count, listed, span } from '../../report/words.ts';
import { planReset, reset as resetAll } from '../../run/reset.ts';
import { executeRun } from '../change/execute-run.ts';
import { choiceOf } from '../arguments/choice.ts';
import type { Action } from '../arguments/command.ts';
import { checkConfirmFlags, isConfirmed, RESET } from '../change/confirm.ts';
import { commandPrefix } from '../base/folder.ts';
import { lookOf } from '../terminal/look.ts';
import { withSite } from '../hosts/site.ts';
import { restorePort } from '../hosts/ssh-port.ts';
import { load } from '../files/source.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';
import { keptDataText } from '../../report/storage.ts';

/** The flags of reset. */
export interface ResetFlags {
  readonly node: readonly string[];
  readonly cluster?: string;
  readonly yes: boolean;
  readonly patience?: number;
}

function hostsOf(works: readonly Work[]): readonly string[] {
  return [...new Set(works.map((work) => work.host).filter((host) => host !== OPERATOR))];
}

function announcement(cluster: string, works: readonly Work[], kept: string): string {
  const steps = works.reduce((n, work) => n + work.steps.length, 0);
  const hosts = listed(hostsOf(works), 6);
  return `This destroys the cluster ${cluster} and all ${kept === '' ? 'data' : 'objects'} in it. It undoes ${count(steps, 'step')} on ${hosts}.\n${kept}`.trimEnd();
}

/** Deletes the cluster and restores the hosts. */
export const reset: Action<ResetFlags> = async (context, flags) => {
  const loaded = await load(context, flags);
  const { cluster } = loaded;
  const { nodes = [] } = await choiceOf({ only: [], node: flags.node }, cluster);
  checkConfirmFlags(context, flags, cluster.name, RESET);
  return withSite(loaded, async (site): Promise<ExitCode> => {
    const all = await withStatusLine(context, flags, `checking ${count(cluster.nodes.length, 'host')}`, () =>
      planReset({ site }),
    );
    const meant = ({ host }: Work): boolean =>
      nodes.length === 0 || nodes.includes(host) || host === OPERATOR;
    const plan = { ...all, works: all.works.filter(meant), guards: all.guards.filter(meant) };
    const { works } = plan;
    const kept = keptDataText(
      Object.fromEntries(
        Object.entries(plan.facts).filter(([host]) => nodes.length === 0 || nodes.includes(host)),
      ),
    );
    printMessage(context, flags, announcement(cluster.name, works, kept));
    if (!(await isConfirmed(context, flags, cluster.name, RESET))) {
      printMessage(context, flags, 'Nothing was changed.');
      return 2;
    }
    const lock = loaded.lock ?? undefined;
    return executeRun(context, flags, {
      command: 'reset',
      loaded,
      ...(lock === undefined ? {} : { lock }),
      partial: nodes.length > 0,
      ...(flags.patience === undefined ? {} : { patience: flags.patience }),
      run: (options, say) =>
        resetAll(
          {
            ...options,
            site,
            onWayBack: () => restorePort(loaded, Object.values(plan.facts), say),
          },
          plan,
        ),
      farewell: (state) => {
        const look = lookOf(context, context.process.stdout, flags);
        const took = span(state.end?.ms ?? 0);
        return look.spell(
          `${cluster.name} was deleted from ${listed(hostsOf(works), 6)}: ${count(state.end?.made ?? 0, 'step')} undone in ${took}.\n${kept}Create it again:   ${look.paint.command(`${commandPrefix(flags)} apply`)}\n`,
        );
      },
    });
  });
};
