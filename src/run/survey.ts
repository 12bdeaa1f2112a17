import pMap from 'p-map';
import { createHash } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { pinsFor } from '../addons/pins.ts';
import { type Cluster, controlPlanes } from '../model/cluster.ts';
import type { Facts } from '../model/facts.ts';
import type { Lock } from '../model/lock.ts';
import { Problem, Problems } from '../model/problem.ts';
import { appliedOf } from '../plan/applied.ts';
import { compare, markUnknown } from '../plan/compare.ts';
import type { Absence, HostPlan, Plan } from '../plan/plan.ts';
import { type Choice, planWork, type Work } from '../plan/work.ts';
import { compile } from '../shell/compile.ts';
import { parseRecords } from '../shell/parse.ts';
import { Disconnected, type Host } from '../ssh/host.ts';
import { factsScript, parseFacts } from '../steps/preflight/facts.ts';
import type { Phase } from '../steps/base/phase.ts';
import { proxyVariablesToUnset } from '../steps/base/proxy.ts';
import { APPLIED_STEP } from '../steps/control-plane/record-applied.ts';
import { recoveryProblem, markOutdatedNodes } from './epoch.ts';
import { type CheckedItems, runCheckScript, HANGING_CHECK } from './heard.ts';
import { withPins } from './pins.ts';
import { secretsOf } from './secret.ts';
import type { Slot, Step } from '../steps/base/step.ts';
import { withCephSize } from '../model/ceph-size.ts';

/** How many hosts are contacted at the same time. */
export const MAX_PARALLEL = 50;

/**
 * How many hosts are checked at the same time. Lab hosts share the processors of this machine, and a dozen checks at once would starve
 * their API server.
 */
const readAtOnce = ({ lab }: Cluster): number =>
  lab === undefined ? MAX_PARALLEL : 2 * availableParallelism();

/** The facts of the hosts from the last time that all answered, on this machine. They are only used as a guess. */
export interface KnownFacts {
  /** The facts of each node by name; undefined if there are none, and after the first call, because then they are outdated. */
  readonly facts: () => Readonly<Record<string, Facts>> | undefined;
  readonly keep: (facts: Readonly<Record<string, Facts>>) => void;
}

/** What a command works with: cluster.yaml, the hosts, and the phases. */
export interface Site {
  readonly cluster: Cluster;
  /** The text of cluster.yaml, to detect later changes. */
  readonly source: string;
  readonly lock?: Lock;
  /** Connections by node name. */
  readonly hosts: ReadonlyMap<string, Host>;
  /** The operator's own machine, for tests from outside the cluster. */
  readonly operator: Host;
  readonly phases: readonly Phase[];
  /**
   * The operator's secret for a slot; undefined if there is none.
   * @throws Problem if it is not available where cluster.yaml says.
   */
  readonly secret?: (slot: Slot) => string | undefined;
  /** The last known facts of the hosts. Every command checks them again. */
  readonly memory?: KnownFacts;
  /** Chooses exact versions from the repositories, and the network settings from the hosts' facts. Throws a Problem if nothing fits. */
  readonly resolve: (
    cluster: Cluster,
    facts: Readonly<Record<string, Facts>>,
    lock: Lock | undefined,
  ) => Lock;
}

/** The facts of the hosts that answered, and the problems of the others. */
export interface HostFacts {
  readonly facts: Readonly<Record<string, Facts>>;
  /** The problem of each host that did not answer, in the order of cluster.yaml. */
  readonly away: readonly Problem[];
}

/** A plan with the work behind it, which a run then does. */
export interface Survey extends HostFacts {
  readonly plan: Plan;
  readonly works: readonly Work[];
}

/** Runs a read-only script, and repeats it once if the connection breaks. */
async function ask(host: Host, script: string, asked: CheckedItems): Promise<string> {
  try {
    return await runCheckScript(host, script, asked);
  } catch (error) {
    if (!(error instanceof Disconnected)) throw error;
    return await runCheckScript(host, script, asked);
  }
}

/** Returns the values, or throws all problems together. */
function unwrap<T>(outcomes: readonly (T | Problem)[]): readonly T[] {
  const problems = outcomes.filter((o): o is T & Problem => o instanceof Problem);
  if (problems.length === 1 && problems[0] !== undefined) throw problems[0];
  if (problems.length > 0) throw new Problems(problems);
  return outcomes as readonly T[];
}

function caught<T>(work: Promise<T>): Promise<T | Problem> {
  return work.catch((error: unknown) => {
    if (error instanceof Problem) return error;
    if (error instanceof Disconnected) {
      return new Problem({
        code: 'ssh/lost',
        host: error.host,
        summary: error.message,
        try: 'run the command again',
        exit: 4,
      });
    }
    throw error;
  });
}

/**
 * Reads the facts of every host, in one round trip each. A host that does not answer is left out if the others can do without it: a worker,
 * or a control plane while another one with a running cluster answers.
 * @throws Problem or Problems if a necessary host does not answer.
 */
export async function readRequiredFacts(site: Site): Promise<HostFacts> {
  const met = await readAvailableFacts(site);
  const { cluster } = site;
  const between = recoveryProblem(met.facts);
  if (between !== undefined) throw between;
  const isWorker = ({ host }: Problem): boolean =>
    cluster.nodes.some(({ name, role }) => name === host && role === 'worker');
  const hasMember = controlPlanes(cluster).some(({ name }) => met.facts[name]?.member === true);
  if (!hasMember && !met.away.every(isWorker)) unwrap(met.away);
  return met;
}

/** Reads the facts of every host. @throws Problem or Problems if one does not answer. */
export async function readFacts(site: Site): Promise<Readonly<Record<string, Facts>>> {
  const { facts, away } = await readAvailableFacts(site);
  unwrap(away);
  return facts;
}

/** Reads the facts of the hosts that answer, whichever they are. Hosts without a connection are left out. */
export async function readAvailableFacts(site: Site): Promise<HostFacts> {
  const wish = {
    ...(site.lock === undefined ? { available: site.cluster.kubernetes, cluster: site.cluster } : {}),
    doors: (site.cluster.firewall?.mode ?? 'none') !== 'none',
  };
  const nodes = site.cluster.nodes.filter(({ name }) => site.hosts.has(name));
  const read = await pMap(
    nodes,
    (node) =>
      caught(
        ask(hostOf(site, node.name), factsScript(wish), 'the facts of the host').then(
          (text) => [node.name, parseFacts(text)] as const,
        ),
      ),
    { concurrency: MAX_PARALLEL },
  );
  const away = read.filter((one): one is Problem & typeof one => one instanceof Problem);
  const facts = Object.fromEntries(read.flatMap((one) => (one instanceof Problem ? [] : [one])));
  return { facts: markOutdatedNodes(site.cluster, facts), away };
}

/** The site without the hosts that do not answer, so that nothing waits for them. */
export function withoutHosts(site: Site, away: readonly Problem[]): Site {
  const gone = new Set(away.map(({ host }) => host));
  return { ...site, hosts: new Map([...site.hosts].filter(([name]) => !gone.has(name))) };
}

/** The connection of a node. */
export function hostOf(site: Site, name: string): Host {
  const host = site.hosts.get(name);
  if (host === undefined) throw new Error(`no connection was made for ${name}`);
  return host;
}

/** The exact versions for cluster.yaml. What landfall.lock lacks comes from the facts. */
const versionsFor = (site: Site, facts: HostFacts['facts']): Lock =>
  withCephSize(site.resolve(site.cluster, facts, site.lock), site.cluster, facts);

/** The exact versions for cluster.yaml, with the checksums of its add-ons. @throws Problem or Problems if nothing fits or a download fails. */
export function resolveLock(site: Site, facts: HostFacts['facts']): Promise<Lock> {
  return withPins({ cluster: site.cluster, lock: versionsFor(site, facts), facts }, async (node, script) =>
    unwrap([await caught(ask(hostOf(site, node), script, 'the downloads of the add-ons'))]).join(''),
  );
}

/** The work of each host, computed from its facts. */
interface Layout {
  readonly works: readonly Work[];
  /** Whether only some of the steps were selected. */
  readonly isPart: boolean;
  /** The work of each host by name, including steps that are checked but were not selected. */
  readonly worksOf: ReadonlyMap<string, readonly Work[]>;
}

function layOutAll(
  { cluster, phases }: Site,
  ground: Pick<Plan, 'lock'> & Pick<HostFacts, 'facts'>,
  choice: Choice,
): Layout {
  const known = { cluster, ...ground };
  const works = planWork(phases, known, 'always', choice);
  const isPart = !works.some(({ steps }) => steps.some(({ id }) => id === APPLIED_STEP));
  // The record of the last apply is always checked, so that a partial run also detects changes by others.
  const besides = isPart ? planWork(phases, known, 'always', { only: [APPLIED_STEP] }) : [];
  const worksOf = new Map<string, Work[]>();
  for (const work of [...works, ...besides])
    worksOf.set(work.host, [...(worksOf.get(work.host) ?? []), work]);
  return { works, isPart, worksOf };
}

const stepsOf = (works: readonly Work[]): readonly Step[] => works.flatMap(({ steps }) => steps);

/** The script with all checks of a host. */
function readings(site: Site, name: string, works: readonly Work[]): string {
  const steps = stepsOf(works);
  return compile(steps, {
    mode: 'read',
    title: `${site.cluster.name} · ${name} · readings`,
    slots: secretsOf(site, steps, 'read'),
    unset: proxyVariablesToUnset(site.cluster),
  });
}

/** The checks that a host received based on its last known facts. */
interface Guess {
  readonly script: string;
  /** Undefined if the host did not answer: then the checks are repeated, which shows the error. A problem if repeating is pointless. */
  readonly answer: Promise<string | Problem | undefined>;
}

/**
 * Starts the checks with the last known facts while the current facts are still being read. A result only counts if the current facts lead
 * to exactly the same script.
 */
function guess(site: Site, choice: Choice): ReadonlyMap<string, Guess> {
  const facts = site.lock === undefined ? undefined : site.memory?.facts();
  if (facts === undefined || site.hosts.size > Math.min(GUESSED, readAtOnce(site.cluster))) return new Map();
  try {
    const lock = versionsFor(site, facts);
    if (pinsFor(site.cluster, lock, facts).missing.length > 0) return new Map();
    const { worksOf } = layOutAll(site, { lock, facts }, choice);
    return new Map(
      [...worksOf].flatMap(([name, works]): readonly (readonly [string, Guess])[] => {
        const host = site.hosts.get(name);
        if (host === undefined) return [];
        const script = readings(site, name, works);
        return [[name, { script, answer: ask(host, script, stepsOf(works)).catch(unlessSilent) }]];
      }),
    );
  } catch {
    // Another version may have saved the facts in another format: then there is no guess.
    return new Map();
  }
}

/** A check that has hung for minutes is not repeated. */
function unlessSilent(error: unknown): Problem | undefined {
  return error instanceof Problem && error.code === HANGING_CHECK ? error : undefined;
}

/** With more hosts than this there is no guess. Their scripts would all be compiled twice, and the slowest host decides the time anyway. */
const GUESSED = 20;

/**
 * Checks every host and creates a plan. It takes two round trips per host, or the time of one if the facts have not changed. Nothing is
 * changed anywhere.
 * @throws Problem or Problems if hosts cannot be reached or no version fits.
 */
export async function survey(site: Site, choice: Choice = {}): Promise<Survey> {
  const begun = Date.now();
  const tripsBefore = totalTrips(site);
  // This takes longest, so it starts first.
  const guessed = guess(site, choice);
  const { facts, away } = await readRequiredFacts(site);
  const lock = await resolveLock(site, facts);
  const { works, isPart, worksOf } = layOutAll(site, { lock, facts }, choice);
  const nodes = site.cluster.nodes.filter(({ name }) => worksOf.has(name));
  const read = unwrap(
    await pMap(
      nodes,
      ({ name }) => {
        const own = worksOf.get(name) ?? [];
        const script = readings(site, name, own);
        const asked = guessed.get(name);
        const answer = async (): Promise<string> => {
          const said = asked?.script === script ? await asked.answer : undefined;
          if (said instanceof Problem) throw said;
          return said ?? ask(hostOf(site, name), script, stepsOf(own));
        };
        return caught(
          answer().then((text) => {
            const records = parseRecords(text);
            return { findings: compare(own, records), applied: appliedOf(own, records) };
          }),
        );
      },
      { concurrency: readAtOnce(site.cluster) },
    ),
  );
  if (away.length === 0) site.memory?.keep(facts);
  const hosts = markUnknown(read.map(({ findings }) => findings)).flatMap((all, i): readonly HostPlan[] => {
    const { name = '', address = '' } = nodes[i] ?? {};
    const findings = isPart ? all.filter(({ step }) => step !== APPLIED_STEP) : all;
    return findings.length === 0 ? [] : [{ host: name, address, facts: facts[name] as Facts, findings }];
  });
  const applied = read.flatMap((one) => one.applied ?? [])[0];
  const plan: Plan = {
    format: '1.0',
    cluster: site.cluster.name,
    lock,
    source: createHash('sha256').update(site.source).digest('hex'),
    hosts,
    ...(away.length === 0 ? {} : { away: away.map((problem) => absenceOf(site, problem)) }),
    ...(applied === undefined ? {} : { applied }),
    at: new Date(begun).toISOString(),
    ms: Date.now() - begun,
    trips: totalTrips(site) - tripsBefore,
  };
  return { plan, works, facts, away };
}

function absenceOf({ cluster }: Site, { host = '', code, summary }: Problem): Absence {
  const address = cluster.nodes.find(({ name }) => name === host)?.address ?? '';
  return { host, address, code, summary };
}

function totalTrips(site: Site): number {
  return [...site.hosts.values()].reduce((sum, host) => sum + host.trips(), 0);
}
