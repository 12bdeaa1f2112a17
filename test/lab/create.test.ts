import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { sampleSteps } from '../../src/cli/arguments/steps.ts';
import { fromOutside } from '../../src/lab/host.ts';
import { reboot } from '../../src/lab/power.ts';
import type { Lab } from '../../src/lab/spec.ts';
import type { Finding, Plan } from '../../src/plan/plan.ts';
import { eventSchema, planSchema, statusSchema } from '../../src/report/schema.ts';
import type { RunEvent } from '../../src/run/event.ts';
import { historyFolder } from '../../src/run/history.ts';
import {
  cleared,
  clusterYaml,
  type Desk,
  desk,
  type Ended,
  events,
  freshLab,
  landfall,
  put,
  well,
  wellOnHost,
} from './harness.ts';
import { DEEPER, THOROUGH } from '../thorough.ts';
import { type Origin, originOf, resetTests, takesAway } from './create/reset.ts';
import { expectNewDefaults } from './settings/read-back.ts';
import { differences, snapshot, stamps } from './snapshot.ts';

/*
 * One cluster, created from nothing and removed at the end. Each test between checks another side of it. The tests run in this order.
 */

const NAME = 'test-create';
const HOST = 'cp-0';

let lab: Lab;
let place: Desk;
let created: Ended;
let origin: Origin;

beforeAll(async () => {
  lab = await freshLab(NAME);
  place = desk();
  put(place, 'cluster.yaml', clusterYaml(lab));
  origin = await originOf(lab, place);
});

afterAll(() => cleared(NAME, place));

const planned = async (...words: readonly string[]): Promise<Plan> =>
  JSON.parse((await well(place, 'plan', '--json', ...words)).stdout) as Plan;

const findings = (plan: Plan): readonly Finding[] => plan.hosts.flatMap((host) => host.findings);

const forecast = (plan: Plan, ...words: readonly Finding['forecast'][]): readonly string[] =>
  findings(plan)
    .filter((f) => words.includes(f.forecast))
    .map((f) => f.step);

/** The steps that are in every plan of this cluster. */
const ALWAYS = sampleSteps()
  .filter(({ phase }) => phase.when === 'always')
  // The sample list also has the steps that change sshd. login.test.ts tests them.
  .filter(({ phase, step }) => !phase.id.startsWith('login') && !step.id.startsWith('preflight/ssh-port'))
  .map(({ step }) => step.id as string);

const made = (told: readonly RunEvent[]): readonly string[] =>
  told.flatMap((e) => (e.is === 'step' && e.state === 'made' && ALWAYS.includes(e.step) ? [e.step] : []));

/** The events of a run. Each must match the published schema without a field left over. */
function checkedEvents(ended: Ended): readonly RunEvent[] {
  const told = events(ended);
  for (const event of told) expect(eventSchema.parse(event)).toEqual(event);
  return told;
}

const onHost = (script: string): Promise<string> => wellOnHost(lab, HOST, script);

test.runIf(DEEPER)('reset changes nothing on a host that never had a cluster', () => takesAway(origin));

test('apply creates a cluster from nothing, and changes exactly what plan announced', async () => {
  // The history of this cluster begins here.
  rmSync(join(historyFolder(NAME), '..'), { recursive: true, force: true });
  expect((await landfall(place, 'plan', '--exit-code')).status).toBe(3);
  const before = await planned();
  expect(findings(before).map((f) => f.step)).toEqual(ALWAYS);
  expect(forecast(before, 'wrong')).toEqual([]);
  // plan announces all that it can know. Only steps that depend on packages or on the cluster itself stay unknown.
  expect(forecast(before, 'make')).toEqual(
    expect.arrayContaining([
      'kernel/ip-forward',
      'packages/installed',
      'packages/hold',
      'control-plane/init',
    ]),
  );

  created = await landfall(place, 'apply', '--yes', '--json');
  expect([created.status, created.stderr]).toEqual([0, '']);
  const told = checkedEvents(created);
  expect(told.at(-1)).toMatchObject({ is: 'end', exit: 0 });
  expect(forecast(before, 'make').filter((step) => !made(told).includes(step))).toEqual([]);
  const promised = forecast(before, 'make', 'unknown');
  expect(made(told).filter((step) => !promised.includes(step))).toEqual([]);
  expect(new Set(made(told)).size).toBe(made(told).length);

  const after = await planned();
  expect(forecast(after, 'right')).toEqual(ALWAYS);
  // apply has used the versions that plan had chosen. Only the digests of the images are new.
  expect({ ...after.lock, images: {} }).toEqual({ ...before.lock, images: {} });
  expect(existsSync(join(place.dir, 'landfall.lock'))).toBe(true);
});

test('the history records a run exactly as it was printed, and only its owner can read it', async () => {
  const history = historyFolder(NAME, place.env);
  const { runs } = JSON.parse((await well(place, 'runs', 'list', '--json')).stdout) as {
    runs: { run: string; exit: number; made: number }[];
  };
  expect(runs.length).toBe(1);
  const run = runs[0]?.run ?? '';
  expect(runs[0]?.exit).toBe(0);
  const folder = join(history, run);
  const told = readFileSync(join(folder, 'events.jsonl'), 'utf8');
  expect(told).toBe(created.stdout);
  expect((await well(place, 'runs', 'show', run, '--json')).stdout).toBe(told);
  expect(planSchema.safeParse(JSON.parse(readFileSync(join(folder, 'plan.json'), 'utf8'))).success).toBe(
    true,
  );
  for (const [path, mode] of [
    [folder, 0o700],
    [join(folder, 'events.jsonl'), 0o600],
    [join(folder, 'plan.json'), 0o600],
  ] as const)
    expect([path, statSync(path).mode & 0o777]).toEqual([path, mode]);

  expect((await well(place, 'runs')).stdout.trim().split('\n').length).toBe(1);
  expect((await well(place, 'runs', 'show')).stdout).toContain('Initialize the control plane');
  const report = (await well(place, 'runs', 'report', run)).stdout;
  expect(report).toMatch(/^# /);
  expect(report).toContain('control-plane/init');
});

test('only root can read the files with secrets on the host', async () => {
  const modes = await onHost(
    'stat -c "%a %U %n" /etc/kubernetes/landfall/kubeadm.yaml /etc/kubernetes/admin.conf /var/lib/landfall',
  );
  expect(modes).toBe(
    '600 root /etc/kubernetes/landfall/kubeadm.yaml\n600 root /etc/kubernetes/admin.conf\n700 root /var/lib/landfall\n',
  );
});

test('a second apply changes nothing', async () => {
  const before = await snapshot(lab, HOST);
  const stamped = await stamps(lab, HOST);
  const again = await well(place, 'apply', '--yes');
  expect(again.stdout).toMatch(/^No changes\. test-create matches cluster\.yaml \(.*\)\.\n$/);
  expect(differences(before, await snapshot(lab, HOST))).toEqual([]);
  expect(differences(stamped, await stamps(lab, HOST))).toEqual([]);
});

test.runIf(DEEPER)('commands that only read change nothing, and their JSON matches its schema', async () => {
  const before = await snapshot(lab, HOST);
  const stamped = await stamps(lab, HOST);
  const json = checkedEvents(await well(place, 'apply', '--yes', '--json'));
  expect(json.at(-1)).toMatchObject({ is: 'end', exit: 0, made: 0 });
  const plan = await well(place, 'plan', '--exit-code');
  expect(plan.stdout.trimEnd().split('\n').length).toBe(1);
  const whole = await planned();
  expect(planSchema.parse(whole)).toEqual(whole);
  const status: unknown = JSON.parse((await well(place, 'status', '--json')).stdout);
  expect(statusSchema.parse(status)).toEqual(status);
  expect(status).toMatchObject({ asWanted: true });
  await well(place, 'status');
  await well(place, 'validate');
  await well(place, 'explain', 'kernel/ip-forward');
  expect((await well(place, 'runbook')).stdout).toContain(lab.hosts[0]?.address);
  expect(differences(before, await snapshot(lab, HOST))).toEqual([]);
  expect(differences(stamped, await stamps(lab, HOST))).toEqual([]);
});

test.runIf(DEEPER)(
  'apply carries out a saved plan, and refuses it when anything has changed since',
  async () => {
    await onHost('sysctl -qw net.ipv4.ip_forward=0');
    const file = join(place.dir, 'saved.plan');
    await well(place, 'plan', '--out', 'saved.plan');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(forecast(JSON.parse(readFileSync(file, 'utf8')) as Plan, 'make')).toEqual(['kernel/ip-forward']);

    await onHost('chmod 0666 /etc/apt/sources.list.d/cri-o.list');
    const stale = await landfall(place, 'apply', 'saved.plan');
    expect(stale.status).toBe(5);
    expect(stale.stderr).toMatch(/error\[plan\/stale\][^]*cp-0: packages\/crio-list/);
    expect(stale.stderr).not.toContain('kernel/ip-forward');
    expect(await onHost('sysctl -n net.ipv4.ip_forward')).toBe('0\n');
    await onHost('chmod 0644 /etc/apt/sources.list.d/cri-o.list');

    const yaml = clusterYaml(lab);
    put(place, 'cluster.yaml', `${yaml}# changed\n`);
    const other = await landfall(place, 'apply', 'saved.plan');
    expect([other.status, other.stderr]).toEqual([5, expect.stringContaining('cluster.yaml has changed')]);
    put(place, 'cluster.yaml', yaml);

    const torn = await landfall(place, 'apply', 'cluster.yaml');
    expect([torn.status, torn.stderr]).toEqual([2, expect.stringContaining('is not a plan')]);

    const ended = await landfall(place, 'apply', 'saved.plan', '--json', '--no-proof');
    expect([ended.status, ended.stderr]).toEqual([0, '']);
    expect(made(checkedEvents(ended))).toEqual(['kernel/ip-forward']);
    expect((await landfall(place, 'apply', 'saved.plan')).status).toBe(5);
  },
);

test.runIf(DEEPER)('--only and --node limit what plan and apply touch', async () => {
  await onHost('sysctl -qw net.ipv4.ip_forward=0; chmod 0600 /etc/apt/sources.list.d/cri-o.list');
  const part = await planned('--only', 'kernel');
  expect(new Set(findings(part).map((f) => f.step.split('/')[0]))).toEqual(new Set(['kernel']));
  const ended = await well(place, 'apply', '--yes', '--json', '--only', 'kernel', '--node', HOST);
  expect(made(checkedEvents(ended))).toEqual(['kernel/ip-forward']);
  expect(forecast(await planned(), 'make', 'wrong')).toEqual(['packages/crio-list']);
  expect(made(events(await well(place, 'apply', '--yes', '--json', '--no-proof')))).toEqual([
    'packages/crio-list',
  ]);
  for (const words of [
    ['--only', 'kernl'],
    ['--node', 'cp-1'],
  ])
    expect((await landfall(place, 'plan', ...words)).status).toBe(2);
});

test('the components run with the defaults of a new cluster', () => expectNewDefaults(lab, HOST));

test('the kubeconfig works from an ordinary shell, and merges into an existing one', async () => {
  const kubectl = join(place.dir, 'kubectl');
  execFileSync('sh', [
    '-c',
    'ssh -F "$1" "$2" cat /usr/bin/kubectl >"$3"',
    'sh',
    lab.sshConfig,
    HOST,
    kubectl,
  ]);
  chmodSync(kubectl, 0o700);
  const run = ([program = '', ...args]: readonly string[]): string =>
    execFileSync(program, args, {
      encoding: 'utf8',
      stdio: 'pipe',
      env: { ...process.env, HOME: place.dir },
    });
  const ask = (file: string, ...words: readonly string[]): string =>
    run([kubectl, `--kubeconfig=${file}`, ...words]);
  const nodes = ['get', 'nodes', '-o', 'jsonpath={.items[*].metadata.name}'];
  const own = put(place, 'admin.conf', (await well(place, 'kubeconfig')).stdout);
  expect(ask(own, ...nodes)).toBe(HOST);
  // kubectl compares the certificate with the endpoint's name, not with the address. It must refuse another name.
  const strange = readFileSync(own, 'utf8').replace(
    /tls-server-name: .*/,
    'tls-server-name: api.other.internal',
  );
  expect(() => ask(put(place, 'strange.conf', strange), ...nodes)).toThrow(/certificate is valid for/);
  // Clients inside the lab's network can use the address of the host.
  const inside = await well(place, 'kubeconfig', '--address', lab.hosts[0]?.address ?? '');
  const direct = put(place, 'direct.conf', inside.stdout);
  expect(run(fromOutside(lab, [kubectl, `--kubeconfig=${direct}`, ...nodes]))).toBe(HOST);

  const theirs = put(
    place,
    'config',
    `# mine\napiVersion: v1\nkind: Config\nclusters:\n- {name: old, cluster: {server: 'https://10.9.9.9:6443'}}\nusers:\n- {name: me, user: {}}\ncontexts:\n- {name: old, context: {cluster: old, user: me}}\ncurrent-context: old\n`,
  );
  const merging: Desk = { ...place, env: { ...place.env, KUBECONFIG: theirs } };
  await well(merging, 'kubeconfig', '--merge');
  await well(merging, 'kubeconfig', '--merge');
  expect(statSync(theirs).mode & 0o777).toBe(0o600);
  expect(readFileSync(theirs, 'utf8')).toContain('# mine');
  expect(readFileSync(`${theirs}.before-landfall`, 'utf8')).toContain('current-context: old');
  expect(ask(theirs, 'config', 'get-contexts', '-o', 'name').trim().split('\n').sort()).toEqual(
    ['old', NAME].sort(),
  );
  expect(ask(theirs, 'config', 'current-context').trim()).toBe(NAME);
  expect(ask(theirs, ...nodes)).toBe(HOST);

  const elsewhere = join(place.dir, 'new', 'folder', 'config');
  await well({ ...place, env: { ...place.env, KUBECONFIG: elsewhere } }, 'kubeconfig', '--merge');
  expect(statSync(elsewhere).mode & 0o777).toBe(0o600);
  expect(ask(elsewhere, ...nodes)).toBe(HOST);
});

test.runIf(DEEPER)('status --prove tests the cluster, and leaves nothing behind', async () => {
  const before = await snapshot(lab, HOST);
  const shown = await well(place, 'status', '--prove');
  for (const { step } of sampleSteps().filter(({ phase }) => phase.when === 'changed'))
    expect(shown.stdout).toContain(step.title);
  expect(shown.stdout).toContain('200 OK, Welcome to nginx!');
  expect(differences(before, await snapshot(lab, HOST))).toEqual([]);
});

test.runIf(THOROUGH)('the cluster comes back after a reboot, and plan is empty', async () => {
  const uptime = await onHost('cat /proc/sys/kernel/random/boot_id');
  await reboot(NAME, HOST);
  expect(await onHost('cat /proc/sys/kernel/random/boot_id')).not.toBe(uptime);
  // While pods restart, the API server can still say that they are ready. So the first good answer is not yet the last.
  const limit = Date.now() + 5 * 60_000;
  let proven: Ended;
  do proven = await landfall(place, 'status', '--prove', '--json');
  while (proven.status !== 0 && Date.now() < limit);
  expect([proven.status, proven.stderr]).toEqual([0, '']);
  const status: unknown = JSON.parse(proven.stdout);
  expect(statusSchema.parse(status)).toEqual(status);
  expect(status).toMatchObject({ asWanted: true });
  expect((status as { proof: { holds: boolean }[] }).proof.map((p) => p.holds)).not.toContain(false);
  expect((await landfall(place, 'plan', '--exit-code')).status).toBe(0);
});

describe('reset', () => resetTests(() => origin));
