import { writeFile } from 'node:fs/promises';
import { endpointChange } from '../../plan/move.ts';
import { isEmpty } from '../../plan/plan.ts';
import { documentText } from '../../report/json.ts';
import { planText } from '../../report/plan.ts';
import { missingDefaultsText } from '../../report/settings.ts';
import { count } from '../../report/words.ts';
import { quorumLost } from '../../run/quorum-lost.ts';
import { survey } from '../../run/survey.ts';
import { type ChoiceFlags, choiceOf } from '../arguments/choice.ts';
import type { Action } from '../arguments/command.ts';
import { nodeCounts } from '../terminal/members.ts';
import { compareWithApplied, printOthers } from '../change/others.ts';
import { moveText } from '../change/move-endpoint.ts';
import { checkWholeUpgrade } from '../change/upgrade-guard.ts';
import { commandPrefix, pathOf } from '../base/folder.ts';
import { lookOf } from '../terminal/look.ts';
import { withSite } from '../hosts/site.ts';
import { load } from '../files/source.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';
import { upgradeOutlook } from '../terminal/upgrade-outlook.ts';

/** The flags of plan. */
export interface PlanFlags extends ChoiceFlags {
  readonly full: boolean;
  readonly out?: string;
  readonly exitCode: boolean;
}

/** Shows what apply would change. Changes nothing. */
export const plan: Action<PlanFlags> = async (context, flags) => {
  const loaded = await load(context, flags);
  const { cluster } = loaded;
  const choice = await choiceOf(flags, cluster);
  return withSite(loaded, async (site) => {
    const found = await withStatusLine(
      context,
      flags,
      `checking ${count(cluster.nodes.length, 'host')}`,
      () => survey(site, choice),
    );
    const lost = quorumLost(cluster, found);
    if (lost !== undefined) throw lost;
    const others = compareWithApplied(context, cluster, found.plan);
    if (others !== undefined) printOthers(context, flags, others);
    const { stdout } = context.process;
    if (flags.out !== undefined) {
      checkWholeUpgrade(choice, found.plan);
      await writeFile(pathOf(context, flags, flags.out), documentText(found.plan), { mode: 0o600 });
    }
    if (flags.json) stdout.write(documentText(found.plan));
    else {
      const called = commandPrefix(flags);
      stdout.write(
        planText(found.plan, lookOf(context, stdout, flags), {
          full: flags.full,
          members: nodeCounts(cluster),
          program: called,
          upgrade: await upgradeOutlook(loaded, found.plan),
        }),
      );
      const missing = missingDefaultsText({ cluster, lock: found.plan.lock }, called);
      if (missing !== undefined) printMessage(context, flags, missing);
      const move = endpointChange(cluster, found.plan);
      if (move !== undefined)
        printMessage(
          context,
          flags,
          `${moveText(move)} To apply it:   ${called} apply --move-endpoint ${move.to}`,
        );
      if (flags.out !== undefined)
        printMessage(
          context,
          flags,
          `Saved the plan. To apply exactly this plan:   ${called} apply ${flags.out}`,
        );
    }
    if (found.away.length > 0) return 4;
    return flags.exitCode && !isEmpty(found.plan) ? 3 : 0;
  });
};
