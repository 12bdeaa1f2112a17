/**
 * Runs the checks and tests one after another. The last line is "N passed, N failed". docs/decisions/0024 says which tests run where.
 * `npm test -- unit` runs only the stages whose names begin with one of the words.
 * `npm run test:lab -- undone` runs only the lab tests whose file names contain one of the words.
 */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { ensureTools, readMachine } from '../src/lab/machine.ts';

interface Tally {
  readonly passed: number;
  readonly failed: number;
  /** The failures, which are shown again at the end. */
  readonly failures?: readonly string[];
}

interface Stage {
  readonly name: string;
  readonly what: string;
  /** Why it cannot run on this machine; undefined if it can. */
  readonly hindrance?: () => string | undefined;
  /** Runs together with the stage before it, because it uses little of the processors. */
  readonly isBeside?: boolean;
  readonly run: () => Promise<Tally>;
}

const inCi = process.env['CI'] === 'true';
/** What `npm run test:lab` was given: names of lab tests, or none for all; undefined for `npm test`. */
const labFiles = process.argv[2] === '--lab' ? process.argv.slice(3) : undefined;
const words = labFiles === undefined ? process.argv.slice(2) : ['build', 'depot', 'lab'];
const bin = (name: string): string => join('node_modules', '.bin', name);

function spawned(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...process.env, ...env },
    });
    child.on('error', reject);
    child.on('close', (status) => resolve(status ?? 1));
  });
}

/** A program whose exit status is the test. */
async function program(command: string, args: readonly string[]): Promise<Tally> {
  return (await spawned(command, args)) === 0 ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

/** The part of vitest's JSON report that is read here. */
interface Report {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    /** Milliseconds since 1970. */
    readonly startTime: number;
    readonly endTime: number;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

/** How many lines of a failure are repeated at the end. */
const TOLD_AGAIN = 25;

/** Returns the first failure of each file, to repeat it at the end. In a long run, the original report is far above by then. */
function firstFailures(report: Report): readonly string[] {
  return report.testResults.flatMap((file) => {
    const broken = file.assertionResults.filter(({ status }) => status === 'failed');
    const [first] = broken;
    const text = first === undefined ? file.message : (first.failureMessages[0] ?? '');
    if (text === '') return [];
    const more = broken.length > 1 ? `, and ${broken.length - 1} more` : '';
    const title = `${relative('.', file.name)}: ${first?.fullName ?? 'could not be run'}${more}`;
    const told = text.split('\n').filter((line) => !/^ +at .*node_modules/.test(line));
    return [[title, ...told.slice(0, TOLD_AGAIN)].join('\n  ')];
  });
}

/** Lists the slowest test files, in seconds. Shorten these first if a run takes too long. */
function longest(report: Report): string {
  const files = report.testResults.map(({ name, startTime, endTime }) => ({
    name: basename(name, '.test.ts'),
    seconds: Math.round((endTime - startTime) / 1000),
  }));
  return files
    .toSorted((a, b) => b.seconds - a.seconds)
    .slice(0, 12)
    .map(({ name, seconds }) => `${name} ${seconds}`)
    .join(', ');
}

/**
 * Runs Vitest projects and counts their tests. A file that cannot be loaded counts as one failure.
 * @param atOnce how many files run at the same time.
 * @param isThorough whether to test all cases instead of one of each kind: every way to break a step, every moment to interrupt a
 * change.
 * @param files runs only the files whose names contain one of these words; all files if empty.
 */
async function vitest(
  projects: readonly string[],
  atOnce: number,
  isThorough: boolean,
  files: readonly string[] = [],
): Promise<Tally> {
  const dir = mkdtempSync(join(tmpdir(), 'landfall-test-'));
  const file = join(dir, 'result.json');
  try {
    const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${file}`];
    const chosen = projects.map((name) => `--project=${name}`);
    const status = await spawned(
      bin('vitest'),
      ['run', ...chosen, `--maxWorkers=${atOnce}`, ...reporters, ...files],
      isThorough ? { LANDFALL_TEST_THOROUGH: '1' } : { LANDFALL_TEST_QUICK: '1' },
    );
    if (!existsSync(file)) return { passed: 0, failed: 1 };
    const report = JSON.parse(readFileSync(file, 'utf8')) as Report;
    console.log(`── the longest, in seconds: ${longest(report)}`);
    const failed = status !== 0 && report.numFailedTests === 0 ? 1 : report.numFailedTests;
    return { passed: report.numPassedTests, failed, failures: firstFailures(report) };
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Why this machine cannot run a lab; undefined if it can. */
function noLab(): string | undefined {
  if (process.platform !== 'linux') return 'the lab needs Linux';
  if (!readMachine().root) return 'the lab needs root: it makes network namespaces, mounts and hosts';
  if (spawnSync('apt-get', ['--version']).status !== 0)
    return 'the lab builds its hosts with apt, which is not here';
  return undefined;
}

/**
 * How many lab test files run at the same time, each with its own lab. A cluster needs processor time even while nobody works on it.
 * So more files at once make each cluster live longer, and the whole run slower.
 */
const LABS_AT_ONCE = 2;

/** What the depot needs for the lab tests of this run: upgrades need several versions. */
function depotContents(): readonly string[] {
  if (labFiles !== undefined)
    return ['--containerd', '--storage', '--monitoring', '--kubernetes', '1.37.3,1.36.3,1.36.1,1.35.4'];
  return inCi ? ['--monitoring', '--kubernetes', '1.37.3,1.36.3'] : [];
}

const STAGES: readonly Stage[] = [
  { name: 'format', what: 'formatting', run: () => program(bin('biome'), ['format', '.']) },
  { name: 'types', what: 'types', run: () => program(bin('tsc'), ['-p', '.']) },
  {
    name: 'lint',
    what: 'lint, and who may import whom',
    isBeside: true,
    run: () =>
      program(bin('oxlint'), [
        '-c',
        'oxlint.config.js',
        '--type-aware',
        '--import-plugin',
        '--deny-warnings',
      ]),
  },
  { name: 'unused', what: 'unused code and dependencies', run: () => program(bin('knip'), []) },
  {
    name: 'build',
    what: 'the build',
    isBeside: true,
    run: () => program('scripts/build.sh', []),
  },
  {
    name: 'depot',
    what: 'filling the depot (long the first time)',
    hindrance: noLab,
    run: () => program(bin('tsx'), ['test/depot/fill.ts', ...depotContents()]),
  },
  {
    name: 'unit',
    what: 'unit, property and golden tests',
    run: () => vitest(['unit'], availableParallelism(), inCi),
  },
  {
    name: 'transport',
    what: 'a real sshd',
    hindrance: () =>
      readMachine().root ? undefined : 'the transport tests start an sshd of their own, as root',
    // These tests mostly wait for connections without an answer, so more files run than there are processors.
    isBeside: true,
    run: () => vitest(['transport'], 2 * availableParallelism(), inCi),
  },
  {
    name: 'lab',
    what: 'real hosts and real clusters',
    // A single cluster leaves the processors idle for much of its time.
    isBeside: !inCi && words.length === 0,
    hindrance: noLab,
    run: () =>
      labFiles === undefined
        ? vitest(['lab', ...(inCi ? ['ci'] : [])], LABS_AT_ONCE, false)
        : vitest(['lab', 'ci', 'far'], LABS_AT_ONCE, true, labFiles),
  },
];

/** Programs that tests call, and the Debian package of each program. */
const PROGRAMS = {
  dash: 'dash',
  shellcheck: 'shellcheck',
  sshd: 'openssh-server',
  gpg: 'gnupg',
  'dpkg-deb': 'dpkg',
  perl: 'perl',
  curl: 'curl',
  ...(labFiles === undefined
    ? {}
    : { chromium: 'chromium', certutil: 'libnss3-tools', dnsmasq: 'dnsmasq-base' }),
} as const;

/** Installs the missing programs that tests call. If apt cannot install them, the tests themselves report it. */
function ensurePrograms(): void {
  const missing = Object.entries(PROGRAMS).filter(
    ([program]) => spawnSync('sh', ['-c', 'PATH=$PATH:/usr/sbin command -v "$0"', program]).status !== 0,
  );
  if (missing.length === 0) return;
  const packages = [...new Set(missing.map(([, name]) => name))];
  console.log(`Installing what tests call: ${packages.join(' ')}`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  spawnSync('apt-get', ['-qq', 'update'], { stdio: 'inherit', env });
  spawnSync('apt-get', ['-qqy', 'install', '--no-install-recommends', ...packages], {
    stdio: 'inherit',
    env,
  });
}

async function main(): Promise<number> {
  const stages = STAGES.filter((s) => words.length === 0 || words.some((word) => s.name.startsWith(word)));
  const left: string[] = [];
  const failures: string[] = [];
  let passed = 0;
  let failed = 0;
  if (noLab() === undefined) {
    ensurePrograms();
    await ensureTools(true);
  }
  const carryOut = async (stage: Stage): Promise<void> => {
    const begun = Date.now();
    console.log(`\n── ${stages.indexOf(stage) + 1} of ${stages.length} · ${stage.name}: ${stage.what}`);
    const tally = await stage.run();
    passed += tally.passed;
    failed += tally.failed;
    failures.push(...(tally.failures ?? []));
    console.log(
      `── ${stage.name}: ${tally.passed} passed, ${tally.failed} failed, ${((Date.now() - begun) / 1000).toFixed(0)} s`,
    );
  };
  const able = stages.filter((stage) => {
    const why = stage.hindrance?.();
    if (why !== undefined) left.push(`${stage.name} (${stage.what}): ${why}`);
    return why === undefined;
  });
  for (const [i, stage] of able.entries()) {
    if (stage.isBeside === true && i > 0) continue;
    const end = able.findIndex((later, k) => k > i && later.isBeside !== true);
    await Promise.all(able.slice(i, end === -1 ? undefined : end).map(carryOut));
  }
  if (left.length > 0) {
    console.log(
      `\nNOT RUN on this machine${inCi ? ', and that is a failure in CI' : ''}:\n${left.map((l) => `  ${l}`).join('\n')}`,
    );
    if (inCi) failed += left.length;
  }
  if (labFiles === undefined && stages.some(({ name }) => name === 'lab'))
    console.log(
      `\nNot among these: ${inCi ? '' : 'the slowest unit tests, the simulator, failures, broken steps, two operators, a cluster of the released version, an upgrade, https, monitoring, and control planes that fail and are replaced, all of which CI runs; '}steps of the host broken by hand, hosts that others have used before, add-ons, creates cut short at any moment, other releases, joins, more hosts, and more ways to break each step. npm run test:lab runs all of it.`,
    );
  if (failures.length > 0) console.log(`\nFirst failure of each file:\n\n${failures.join('\n\n')}`);
  console.log(`\n${passed} passed, ${failed} failed`);
  return failed === 0 && passed > 0 ? 0 : 1;
}

process.exitCode = await main();
