import { writeFile } from 'node:fs/promises';
import type { Loaded } from '../../config/load.ts';
import { type Cluster, controlPlanes } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import { withLeadFirst } from '../../model/lead.ts';
import type { Lock } from '../../model/lock.ts';
import { clusterAddress } from '../../model/member.ts';
import { planWork } from '../../plan/work.ts';
import { type RunbookPhase, runbookText } from '../../report/runbook.ts';
import type { Kind } from '../../report/runbook-variant.ts';
import { resolveLock, readFacts } from '../../run/survey.ts';
import type { Phase } from '../../steps/base/phase.ts';
import { PHASES } from '../../steps/phases.ts';
import { choiceOf } from '../arguments/choice.ts';
import type { Action } from '../arguments/command.ts';
import type { Context } from '../base/context.ts';
import type { GlobalFlags } from '../base/flags.ts';
import { sampleFacts, sampleLock } from '../arguments/steps.ts';
import { componentsOf } from '../terminal/members.ts';
import { nodeKinds } from './node-kinds.ts';
import { pathOf } from '../base/folder.ts';
import { load } from '../files/source.ts';
import { withSite } from '../hosts/site.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';

/** The flags of runbook. */
export interface RunbookFlags {
  readonly out?: string;
  readonly offline: boolean;
  readonly node: readonly string[];
}

/** The data for a runbook. */
export interface RunbookGround {
  readonly cluster: Loaded['cluster'];
  readonly lock: Lock;
  readonly facts: Readonly<Record<string, Facts>>;
}

/** The kinds of nodes in a phase that have nodes whose steps are not computed. */
function kindsOn(phase: Phase, cluster: Cluster, kinds: readonly Kind[]): readonly Kind[] {
  if (phase.stage !== 'nodes') return [];
  const on = new Set(phase.on(cluster).map(({ name }) => name));
  return kinds.flatMap(({ shown, others }) => {
    const there = others.filter((name) => on.has(name));
    return there.length === 0 ? [] : [{ shown, others: there }];
  });
}

/**
 * The text of a runbook.
 * @param only the nodes to include. By default all nodes, with nodes of one kind described together.
 */
export function runbookOf(ground: RunbookGround, only: readonly string[] = []): string {
  const { cluster, lock, facts } = ground;
  const order = withLeadFirst(cluster, facts);
  // The first control plane has steps that no other node has.
  const [lead] = controlPlanes(order);
  const others = order.nodes.filter((node) => node !== lead && facts[node.name] !== undefined);
  const kinds = only.length > 0 ? [] : nodeKinds(others.map((node) => ({ node, facts: facts[node.name] })));
  const nodes = only.length > 0 ? only : [lead?.name ?? '', ...kinds.flatMap(({ shown }) => shown)];
  const phases = PHASES.flatMap((phase): readonly RunbookPhase[] => {
    const works = planWork([phase], ground, phase.when, { nodes });
    const hosts = works.map(({ host, steps }) => ({ host, steps }));
    return hosts.length === 0 ? [] : [{ phase, hosts, kinds: kindsOn(phase, order, kinds) }];
  });
  return runbookText({
    cluster: cluster.name,
    parts: componentsOf(cluster, lock),
    nodes: cluster.nodes.map((node) => {
      const internalAddress = clusterAddress(node, facts[node.name]);
      return internalAddress === undefined ? node : { ...node, internalAddress };
    }),
    phases,
  });
}

function realData(context: Context, flags: GlobalFlags, loaded: Loaded): Promise<RunbookGround> {
  return withSite(loaded, (site) =>
    withStatusLine(context, flags, 'checking the hosts', async () => {
      const facts = await readFacts(site);
      const lock = await resolveLock(site, facts);
      return { cluster: loaded.cluster, lock, facts };
    }),
  );
}

function sampleData({ cluster, lock }: Loaded): RunbookGround {
  const facts = Object.fromEntries(cluster.nodes.map((node) => [node.name, sampleFacts(node)]));
  return { cluster, lock: lock ?? sampleLock(cluster), facts };
}

/** Prints all steps as a text for people. */
export const runbook: Action<RunbookFlags> = async (context, flags) => {
  const loaded = await load(context, flags);
  // Rejects unknown names before connecting to hosts.
  await choiceOf({ only: [], node: flags.node }, loaded.cluster);
  const ground = flags.offline ? sampleData(loaded) : await realData(context, flags, loaded);
  const text = runbookOf(ground, flags.node);
  if (flags.out === undefined) context.process.stdout.write(text);
  else {
    await writeFile(pathOf(context, flags, flags.out), text);
    printMessage(context, flags, `Wrote ${flags.out}.`);
  }
  return 0;
};
