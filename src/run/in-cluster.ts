import { Problem } from '../model/problem.ts';
import { clusterScene, type Ground, planWork } from '../plan/work.ts';
import { compile } from '../shell/compile.ts';
import { parseRecords } from '../shell/parse.ts';
import { type Shell, sh } from '../shell/sh.ts';
import { API_NOT_ANSWERING } from '../steps/base/node.ts';
import type { Phase, Scene } from '../steps/base/phase.ts';
import { proxyVariablesToUnset } from '../steps/base/proxy.ts';
import type { Step } from '../steps/base/step.ts';
import { runCheckScript } from './heard.ts';
import { withLocks } from './locks.ts';
import type { RunOptions } from './options.ts';
import { outputOf } from './output.ts';
import { byPhase, collectProblems, endRun, type Outcome, runPhases, startRun } from './progress.ts';
import { checkOwnership, ownershipChecks } from './reset.ts';
import { hostOf, readRequiredFacts, type Site, withoutHosts } from './survey.ts';

/** A running cluster, for commands that change objects in it and nothing on its hosts. */
export interface OpenCluster {
  readonly scene: Scene;
  /** What the `read` of a step prints on a control plane. @throws Problem if it prints nothing, or the API server does not answer. */
  readonly read: (step: Step) => Promise<string>;
  /** The standard output of shell on a control plane. @param about what it asks for, in case it hangs. */
  readonly output: (shell: Shell, about: string) => Promise<string>;
  /** Runs phases while the cluster is locked. */
  readonly run: (options: Omit<RunOptions, 'site'>, phases: readonly Phase[]) => Promise<Outcome>;
}

/** Finds a control plane that answers. @throws Problem or Problems if there is none, or if it belongs to another cluster. */
export async function openCluster(whole: Site): Promise<OpenCluster> {
  const { cluster } = whole;
  const { facts, away } = await readRequiredFacts(whole);
  const site = withoutHosts(whole, away);
  const ground: Ground = { cluster, facts, lock: site.resolve(cluster, facts, site.lock) };
  const scene = clusterScene(ground);
  const host = scene.node.name;
  await checkOwnership(site, ownershipChecks(planWork(site.phases, ground, 'always', { nodes: [host] })));
  return {
    scene,
    async read(step) {
      const script = compile([step], {
        mode: 'read',
        title: `${cluster.name} · ${host} · ${step.title}`,
        unset: proxyVariablesToUnset(cluster),
      });
      const records = parseRecords(await runCheckScript(hostOf(site, host), script, [step]));
      if (records.some(({ is }) => is === 'right')) return step.want;
      const { reading = '', note = '' } =
        records.flatMap((record) => (record.is === 'differs' ? [record] : []))[0] ?? {};
      if (reading !== '' && reading !== API_NOT_ANSWERING) return reading;
      throw new Problem({
        code: 'cluster/unread',
        host,
        summary: `the objects of ${cluster.name} could not be read`,
        saw: note.trim() || reading,
        why: 'the API server does not answer, or cluster.yaml has not been applied yet',
        try: 'landfall plan',
      });
    },
    output: (shell, about) =>
      outputOf(hostOf(site, host), sh`unset ${proxyVariablesToUnset(cluster)}; ${shell}`, about),
    run: (given, phases) => {
      const options = { ...given, site };
      return withLocks(options, facts, async (locks) => {
        const works = planWork(phases, ground, 'always');
        const running = startRun(options, works, locks);
        await collectProblems(running, () => runPhases(running, byPhase(works)));
        return endRun(running);
      });
    },
  };
}
