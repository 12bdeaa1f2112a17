import { withoutDisks } from '../../config/edit/edit.ts';
import { withoutNode } from '../../config/edit/nodes.ts';
import type { Loaded } from '../../config/load.ts';
import type { Node } from '../../model/cluster.ts';
import type { ExitCode } from '../../model/problem.ts';
import { listed } from '../../report/words.ts';
import { checkCopiesStay, checkOddStays } from '../../run/leave-refusals.ts';
import { choiceOf } from '../arguments/choice.ts';
import type { Action } from '../arguments/command.ts';
import { checkYesFlags, confirmAndRemove } from '../change/leave.ts';
import { editCluster, writeCluster } from '../files/node-file.ts';
import { DRAIN_LIMIT, type LeaveFlags } from '../arguments/node-flags.ts';
import { withSite } from '../hosts/site.ts';
import { load } from '../files/source.ts';
import { printMessage } from '../terminal/talk.ts';

/** The nodes with these names. @throws Problem `node/unknown` (exit 2) for an unknown name. */
export async function nodesOf(loaded: Loaded, names: readonly string[]): Promise<readonly Node[]> {
  await choiceOf({ only: [], node: names }, loaded.cluster);
  return loaded.cluster.nodes.filter(({ name }) => names.includes(name));
}

/** Removes nodes from the cluster, one after the other, then from cluster.yaml. */
export const nodeRemove: Action<LeaveFlags> = async (context, flags, names) => {
  const loaded = await load(context, flags);
  const nodes = await nodesOf(loaded, names);
  checkYesFlags(context, flags, names, 'node remove');
  const byHand = `remove ${listed(names, 6)} from nodes: by hand`;
  const without = (text: string, gone: readonly Node[]): string | undefined =>
    gone.reduce<string | undefined>(
      (now, { name }) => now && withoutNode(withoutDisks(now, name), name),
      text,
    );
  checkOddStays(loaded.cluster, nodes);
  checkCopiesStay(loaded.cluster, nodes);
  // Validates the final cluster.yaml before any node is removed.
  const next = editCluster(loaded, (text) => without(text, nodes), byHand);
  const exit = await withSite(loaded, async (site): Promise<ExitCode | undefined> => {
    for (const [i, node] of nodes.entries()) {
      const gone = nodes.slice(0, i + 1);
      const cluster = {
        ...loaded.cluster,
        nodes: loaded.cluster.nodes.filter((one) => !nodes.slice(0, i).includes(one)),
      };
      const rest = { ...cluster, nodes: cluster.nodes.filter((one) => !gone.includes(one)) };
      const record = gone.length === nodes.length ? next.loaded.cluster : rest;
      const wish = { node, rest, record, despite: flags.despite, limit: flags.drainLimit ?? DRAIN_LIMIT };
      const ended = await confirmAndRemove(context, flags, 'node remove', {
        loaded,
        site: { ...site, cluster },
        wish,
        ...(i === 0 ? { basis: loaded.cluster } : {}),
      });
      if (ended !== undefined) return ended;
    }
    return undefined;
  });
  if (exit !== undefined) return exit;
  if (await writeCluster(context, flags, loaded, next, byHand))
    printMessage(
      context,
      flags,
      `Removed ${listed(names, 6)} from ${loaded.file}. Show the changes for the other nodes:   landfall plan`,
    );
  return 0;
};
