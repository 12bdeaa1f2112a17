import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { loadCluster } from '../../src/config/load.ts';
import type { Lab } from '../../src/lab/spec.ts';
import type { Plan } from '../../src/plan/plan.ts';
import { planWork } from '../../src/plan/work.ts';
import { compile } from '../../src/shell/compile.ts';
import { factsScript, parseFacts } from '../../src/steps/preflight/facts.ts';
import { PHASES } from '../../src/steps/phases.ts';
import type { Step } from '../../src/steps/base/step.ts';
import { cleared, clusterYaml, type Desk, desk, freshLab, onHost, put, well, wellOnHost } from './harness.ts';
import { differences, type Snapshot, snapshot } from './snapshot.ts';

/*
 * Undoes random steps in random order, like a careless person or an old script. One apply restores the same state, checked with plan and
 * without Landfall. To test for longer, or with the same seed again:
 * UNDONE_ROUNDS=100 UNDONE_SEED=7 npx vitest run --project far test/lab/undone.test.ts
 */

const NAME = 'test-undone';
const HOST = 'cp-0';
const ROUNDS = Number(process.env['UNDONE_ROUNDS'] ?? 3);
const SEED = Number(process.env['UNDONE_SEED'] ?? Date.now() % 100_000);

/** Steps that are never undone. Landfall does not touch a host without the mark of its cluster, and cannot restore deleted keys. */
const KEPT = ['prepare/note', 'prepare/owner', 'secrets/key', 'settings/no-trial'];

let lab: Lab;
let place: Desk;
let steps: readonly Step[];
let before: Snapshot;

/** Random numbers from 0 to 1. The same seed gives the same numbers (mulberry32). */
function chance(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4_294_967_296;
  };
}

const planned = async (): Promise<Plan> => JSON.parse((await well(place, 'plan', '--json')).stdout) as Plan;

async function open(): Promise<readonly string[]> {
  const findings = (await planned()).hosts.flatMap((host) => host.findings);
  return findings.filter((f) => f.forecast !== 'right').map((f) => `${f.step}: ${f.forecast}`);
}

/** Files that differ in each new cluster. The lines of the files in `LINES` may come in any order. */
const ANEW = /^file\t\/etc\/kubernetes\/(pki\/|[a-z-]+\.conf\t|landfall\/(initialised|kube-system-uid)\t)/;
const LINES = ['/etc/sysctl.d/99-zz-landfall.conf', '/etc/modules-load.d/landfall.conf'];

/** The files, packages, units and settings of the host, read without Landfall. */
async function seen(): Promise<Snapshot> {
  const isLoose = (line: string): boolean =>
    ANEW.test(line) || LINES.some((path) => line.startsWith(`file\t${path}\t`));
  const whole = await snapshot(lab, HOST, false);
  const lines = await wellOnHost(lab, HOST, `sort ${LINES.join(' ')}`);
  return [
    // kubeadm reset also deletes this empty file of the kubelet package.
    ...whole
      .filter((line) => !line.includes('/manifests/.kubelet-keep\t'))
      .map((line) => (isLoose(line) ? line.replace(/\t\d+\.\d+$/, '') : line)),
    ...lines.split('\n'),
  ];
}

beforeAll(async () => {
  lab = await freshLab(NAME);
  place = desk();
  put(place, 'cluster.yaml', clusterYaml(lab));
  await well(place, 'apply', '--yes', '--no-proof');
  before = await seen();
  const { cluster, lock } = loadCluster(join(place.dir, 'cluster.yaml'));
  if (lock === undefined) throw new Error('apply left no landfall.lock');
  const facts = { [HOST]: parseFacts((await onHost(lab, HOST, factsScript())).stdout) };
  steps = planWork(PHASES, { cluster, lock, facts }, 'always').flatMap((work) => work.steps);
});

afterAll(() => cleared(NAME, place));

test.each(Array.from({ length: ROUNDS }, (_, i) => SEED + i))(
  'one apply restores steps that were undone at random (seed %i)',
  async (seed) => {
    const next = chance(seed);
    const share = next();
    const undone = steps
      .filter(({ id, undo }) => undo !== undefined && !KEPT.includes(id) && next() < share)
      .map((step) => ({ step, at: next() }))
      .toSorted((a, b) => a.at - b.at)
      .map(({ step }) => step);
    const told = undone.map(({ id }) => id).join(' ');
    // A step may fail here if another one that it needs is already undone. The script continues.
    const script = compile(undone, { mode: 'undo', title: `undone: ${told}` });
    await onHost(lab, HOST, script);
    await well(place, 'apply', '--yes');
    expect([told, await open()]).toEqual([told, []]);
    expect([told, differences(before, await seen())]).toEqual([told, []]);
  },
);
