import { type Cluster, workers } from '../model/cluster.ts';
import type { Facts } from '../model/facts.ts';
import { Problem, Problems } from '../model/problem.ts';
import { planWork, OPERATOR, type Work } from '../plan/work.ts';
import { compile } from '../shell/compile.ts';
import { parseRecords } from '../shell/parse.ts';
import type { Phase } from '../steps/base/phase.ts';
import {
  startRun,
  byPhase,
  runPhases,
  endRun,
  type Outcome,
  type Running,
  collectProblems,
} from './progress.ts';
import { runCheckScript } from './heard.ts';
import { hostOf, readFacts, type Site } from './survey.ts';
import { withLocks } from './locks.ts';
import type { RunOptions } from './options.ts';
import { STORAGE_END } from '../steps/storage/hosts.ts';

/** The phases of a reset, in order. The second one tests from the operator's machine the SSH access that will remain. */
const PARTS = [
  {
    id: 'reset',
    title: 'Undo all steps',
    why: 'The undo commands run in reverse order. They restore the host to its state before the first apply.',
  },
  {
    id: 'reset-proof',
    title: 'Test the old SSH access',
    why: 'sshd now listens on both the old and the new port. If the old port does not work from this machine, closing the new one would lock you out.',
  },
  {
    id: 'reset-end',
    title: 'Undo the remaining steps',
    why: 'The new SSH access is closed last, together with the steps that came before it.',
  },
] as const;

/** Comes first if there are workers, because they can only leave while a control plane runs. */
const WORKERS_FIRST = {
  id: 'reset-workers',
  title: 'Undo all steps on the workers',
  why: 'Workers leave the cluster while its control plane still runs.',
} as const;

/** Comes before all others, if the cluster has Ceph. */
const VOLUMES_FIRST: Phase = {
  id: 'reset-volumes',
  title: 'Unmount the volumes of Ceph',
  why: 'Once Ceph has stopped on some hosts, the others could no longer write and unmount their volumes.',
  stage: 'nodes',
  on: ({ nodes }) => nodes,
  when: 'always',
  steps: () => [],
};

/** All undo steps in reverse order. They are split into three phases if the SSH access must be tested in between. */
export function undoWork(
  cluster: Cluster,
  phases: readonly Phase[],
  works: readonly Work[],
): readonly Work[] {
  const volumes = works
    .filter(({ phase }) => phase.id === STORAGE_END)
    .map((work) => ({ ...work, phase: VOLUMES_FIRST }));
  const ordered = phases
    .filter(({ id }) => id !== STORAGE_END)
    .flatMap((phase) => works.filter((w) => w.phase === phase))
    .toReversed();
  const undos = ordered.map((w) => ({
    ...w,
    steps: w.steps.filter((s) => s.undo !== undefined).toReversed(),
  }));
  const middle = undos.findIndex((w) => w.host === OPERATOR && w.steps.length > 0);
  const parts =
    middle < 0 ? [undos] : [undos.slice(0, middle), undos.slice(middle, middle + 1), undos.slice(middle + 1)];
  const others = parts.flatMap((part, i): readonly Work[] => {
    const about = PARTS[i];
    if (about === undefined) return [];
    const phase = (of: Pick<Phase, 'id' | 'title' | 'why'>): Phase => ({
      ...of,
      stage: i === 1 ? 'operator' : 'nodes',
      on: () => cluster.nodes,
      when: 'always',
      steps: () => [],
    });
    const hosts = [...new Set(works.map((w) => w.host))];
    const joined = new Set(i === 0 ? workers(cluster).map(({ name }) => name) : []);
    const on = (some: readonly string[], of: Phase): readonly Work[] =>
      some
        .map((host) => ({
          phase: of,
          host,
          steps: part.filter((w) => w.host === host).flatMap((w) => w.steps),
        }))
        .filter((w) => w.steps.length > 0);
    return [
      ...on(
        hosts.filter((host) => joined.has(host)),
        phase(WORKERS_FIRST),
      ),
      ...on(
        hosts.filter((host) => !joined.has(host)),
        phase(about),
      ),
    ];
  });
  return [...volumes, ...others];
}

/** The steps of a reset, and the checks that must pass before it. */
export interface ResetPlan {
  readonly works: readonly Work[];
  /** The check on each host that it has no other cluster. */
  readonly guards: readonly Work[];
  readonly facts: Readonly<Record<string, Facts>>;
}

/** The check that protects hosts of another cluster from apply and reset. */
const GUARD = 'preflight/other-cluster';

/**
 * Prepares a reset, to show it before it starts.
 * @throws Problem or Problems if a host cannot be reached, or belongs to another cluster (`reset/not-ours`, exit 5).
 */
export async function planReset({ site }: Pick<RunOptions, 'site'>): Promise<ResetPlan> {
  const facts = await readFacts(site);
  const lock = site.resolve(site.cluster, facts, site.lock);
  const all = planWork(site.phases, { cluster: site.cluster, lock, facts }, 'always');
  const guards = ownershipChecks(all);
  await checkOwnership(site, guards);
  return { works: undoWork(site.cluster, site.phases, all), guards, facts };
}

/** The checks that each host belongs to this cluster. */
export function ownershipChecks(works: readonly Work[]): readonly Work[] {
  return works
    .map((work) => ({ ...work, steps: work.steps.filter((s) => s.id === GUARD) }))
    .filter((work) => work.steps.length > 0);
}

/** @throws Problem or Problems `reset/not-ours` (exit 5) naming each host with another cluster on it. */
export async function checkOwnership(site: Site, guards: readonly Work[]): Promise<void> {
  const problems: Problem[] = [];
  for (const work of guards) {
    const script = compile(work.steps, {
      mode: 'read',
      title: `${site.cluster.name} · ${work.host} · is it ours`,
    });
    const records = parseRecords(await runCheckScript(hostOf(site, work.host), script, work.steps));
    const differs = records.flatMap((r) => (r.is === 'differs' ? [r] : []))[0];
    if (differs === undefined && records.some((r) => r.is === 'right')) continue;
    problems.push(
      new Problem({
        code: 'reset/not-ours',
        host: work.host,
        summary: `${work.host} does not belong to ${site.cluster.name}; nothing on it was changed`,
        ...(differs === undefined ? {} : { saw: differs.reading }),
        why: 'a reset deletes data, so it only runs on hosts of its own cluster',
        try: 'check -f and the addresses in cluster.yaml; to reset another cluster, use its own cluster.yaml',
        exit: 5,
      }),
    );
  }
  if (problems.length > 1) throw new Problems(problems);
  if (problems[0] !== undefined) throw problems[0];
}

/**
 * Removes a cluster from its hosts with the undo commands of all steps, in reverse order. After a failure the other steps are still undone,
 * and the outcome contains the problem.
 * @throws Problem `run/held` or `reset/not-ours` (exit 5) before the first change.
 */
export async function reset(
  options: RunOptions & {
    /** Called when the old SSH access works and the new one is about to be closed. */
    readonly onWayBack?: () => Promise<void>;
  },
  { works, guards, facts }: ResetPlan,
): Promise<Outcome> {
  return withLocks(options, facts, async ({ hosts, cluster, hasFollowed }) => {
    // The Lease disappears with the cluster. Otherwise it would be renewed on hosts that are being reset.
    await cluster?.leave();
    await checkOwnership(options.site, guards);
    const running = startRun(options, works, { hosts, hasFollowed });
    for (const part of byPhase(works)) {
      const own: Running = { ...running, problems: [] };
      const isThrough = await collectProblems(own, () => runPhases(own, [part], 'undo').then(() => true));
      running.interrupted ||= own.interrupted;
      running.problems.push(...own.problems);
      // After a failed step the other steps are still undone, but not after a lost host.
      if (isThrough !== true) break;
      if (part[0]?.host === OPERATOR && own.problems.length === 0 && !own.interrupted)
        await options.onWayBack?.();
    }
    return endRun(running);
  });
}
