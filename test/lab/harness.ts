import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { labDown } from '../../src/lab/down.ts';
import { namespacePath, namesOf } from '../../src/lab/names.ts';
import type { Lab, LabSpec } from '../../src/lab/spec.ts';
import { sshPort } from '../../src/lab/ssh-port.ts';
import { labUp } from '../../src/lab/up.ts';
import type { Finding, Plan } from '../../src/plan/plan.ts';
import type { RunEvent } from '../../src/run/event.ts';
import { historyFolder } from '../../src/run/history.ts';
import { THOROUGH } from '../thorough.ts';

const MAIN = resolve('dist/bin/main.js');

/** The result of a program. */
export interface Ended {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
  /** How long the program ran, in milliseconds. */
  readonly ms: number;
}

/** A test's own working folder, with its cluster.yaml, and its environment. */
export interface Desk {
  readonly dir: string;
  readonly env: NodeJS.ProcessEnv;
  /** The `landfall` that runs there. If absent, the one of this build. */
  readonly main?: string;
}

/** Creates a desk. All tests share the depot, the labs and the caches of the user. */
export function desk(): Desk {
  const dir = mkdtempSync(join(tmpdir(), 'landfall-desk-'));
  mkdirSync(join(dir, 'home'));
  return { dir, env: { ...process.env, NO_COLOR: '1', CI: undefined } };
}

/** Starts the built `landfall` as a user would. */
export function start(
  desk: Desk,
  args: readonly string[],
  input = '',
): { child: ChildProcess; ended: Promise<Ended> } {
  const begun = Date.now();
  const child = spawn(process.execPath, [desk.main ?? MAIN, ...args], {
    cwd: desk.dir,
    env: desk.env,
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  let stdout = '';
  let stderr = '';
  child.stdout?.setEncoding('utf8').on('data', (chunk: string) => (stdout += chunk));
  child.stderr?.setEncoding('utf8').on('data', (chunk: string) => (stderr += chunk));
  child.stdin?.on('error', () => undefined);
  child.stdin?.end(input);
  const ended = new Promise<Ended>((done, fail) => {
    child.on('error', fail);
    child.on('close', (status) => done({ status, stdout, stderr, ms: Date.now() - begun }));
  });
  return { child, ended };
}

/** Runs `landfall` to its end. */
export function landfall(desk: Desk, ...args: readonly string[]): Promise<Ended> {
  return start(desk, args).ended;
}

/** An error shows only this many characters from the end of a long output. The cause is there. */
const TOLD = 4000;

/** Runs `landfall`. @throws with its output if it does not end with 0. */
export async function well(desk: Desk, ...args: readonly string[]): Promise<Ended> {
  const ended = await landfall(desk, ...args);
  if (ended.status !== 0)
    throw new Error(
      `landfall ${args.join(' ')} ended with ${ended.status}\n${ended.stderr}\n${ended.stdout.slice(-TOLD)}`,
    );
  return ended;
}

/** The events of a `--json` run. */
export function events(ended: Ended): readonly RunEvent[] {
  return ended.stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as RunEvent);
}

/** Runs a script on a lab host over plain SSH, without Landfall. */
export async function onHost(lab: Lab, host: string, script: string, user = 'root'): Promise<Ended> {
  const begun = Date.now();
  const port = String(await sshPort(lab, host));
  return await new Promise((done, fail) => {
    const child = spawn(
      'ssh',
      ['-F', lab.sshConfig, '-o', 'LogLevel=ERROR', '-p', port, '-l', user, host, 'exec bash -s'],
      { stdio: ['pipe', 'pipe', 'pipe'] },
    );
    let stdout = '';
    let stderr = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => (stdout += chunk));
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => (stderr += chunk));
    child.on('error', fail);
    child.on('close', (status) => done({ status, stdout, stderr, ms: Date.now() - begun }));
    child.stdin.on('error', () => undefined);
    child.stdin.end(script);
  });
}

/** Like {@link onHost}. @throws with the output if the script does not end with 0. */
export async function wellOnHost(lab: Lab, host: string, script: string): Promise<string> {
  const ended = await onHost(lab, host, `set -e\n${script}`);
  if (ended.status !== 0)
    throw new Error(`on ${host}: ended with ${ended.status}\n${script}\n${ended.stdout}\n${ended.stderr}`);
  return ended.stdout;
}

/** The exit code and all output, to show when an expectation fails. */
export const said = ({ status, stdout, stderr }: Ended): string => `${status}\n${stdout}\n${stderr}`;

/** The findings of `plan --json`, each with its host. */
const findings = ({ stdout }: Ended): readonly (Finding & { readonly host: string })[] =>
  (JSON.parse(stdout) as Plan).hosts.flatMap((one) => one.findings.map((f) => ({ ...f, host: one.host })));

/** The steps that do not match, as `HOST STEP`. */
export async function openSteps(desk: Desk): Promise<readonly string[]> {
  return findings(await well(desk, 'plan', '--json'))
    .filter(({ forecast }) => forecast !== 'right')
    .map(({ host, step }) => `${host} ${step}`);
}

/** How long the cluster may take to settle without apply, in milliseconds. Many nodes share few processors. */
const PATIENCE = 60_000;

/**
 * Fails unless plan is empty. A step that apply would change fails at once. Other steps get a minute: an API server may be waiting for
 * etcd, for example.
 */
export async function nothingLeft(desk: Desk): Promise<void> {
  const until = Date.now() + PATIENCE;
  for (;;) {
    const plan = await landfall(desk, 'plan', '--exit-code', '--json');
    if (plan.status === 0) return;
    const isMade = plan.stdout !== '' && findings(plan).some(({ forecast }) => forecast === 'make');
    if (plan.status !== 3 || isMade || Date.now() > until)
      throw new Error(`something is left: ${said(plan)}`);
  }
}

/** {@link nothingLeft} after a whole apply that has ended well. apply has just checked the same, so only thorough runs repeat it. */
export async function stillNothingLeft(desk: Desk): Promise<void> {
  if (THOROUGH) await nothingLeft(desk);
}

/** Creates a lab with this name and these hosts. Removes an earlier one first. */
export async function freshLab(
  name: string,
  hosts: readonly string[] = ['cp-0'],
  more: Pick<LabSpec, 'disk' | 'dataDisks'> = {},
): Promise<Lab> {
  await labDown(name, () => undefined).catch(() => undefined);
  return labUp({ ...more, name, hosts: hosts.map((host) => ({ name: host })) }, () => undefined);
}

/** Removes a test's lab, its desk, and the history of its cluster. The cluster must have the name of the lab. */
export async function cleared(name: string, { dir }: Desk): Promise<void> {
  await labDown(name, () => undefined);
  for (const path of [dir, join(historyFolder(name), '..')]) rmSync(path, { recursive: true, force: true });
}

/** cluster.yaml of a one-node cluster on a lab's host. */
export function clusterYaml(lab: Lab, more = ''): string {
  const host = lab.hosts[0];
  if (host === undefined) throw new Error('the lab has no host');
  return `apiVersion: landfall/v1
kind: Cluster
name: ${lab.name}
kubernetes: "1.36"
lab: ${lab.name}
nodes:
  - { name: ${host.name}, role: control-plane, address: ${host.address}, workloads: true }
${more}`;
}

/** Writes a file to the desk. Returns its path. */
export function put(desk: Desk, name: string, text: string): string {
  const path = join(desk.dir, name);
  writeFileSync(path, text);
  return path;
}

/** All firewall rules in the kernel of a lab host. Read from outside, because the host has no nft after a reset. */
export async function rulesOf(lab: string, host: string): Promise<string> {
  const asked = [`--net=${namespacePath(namesOf(lab).host(host))}`, 'nft', 'list', 'ruleset'];
  return (await promisify(execFile)('nsenter', asked)).stdout;
}
