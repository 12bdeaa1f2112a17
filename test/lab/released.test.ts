import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Lab } from '../../src/lab/spec.ts';
import { historyFolder } from '../../src/run/history.ts';
import {
  cleared,
  clusterYaml,
  type Desk,
  desk,
  freshLab,
  landfall,
  nothingLeft,
  openSteps,
  put,
  said,
  well,
  wellOnHost,
} from './harness.ts';
import { isHere, released } from './released.ts';
import { LEFT } from './snapshot.ts';

/*
 * This version works with what the first released version has created: its cluster, its landfall.lock, its plans and its history. The tests
 * run in this order.
 */

const NAME = 'test-released';
/**
 * The steps that this version adds to a cluster of the released one. This one makes sure that files are on the disk, not only in memory.
 */
const ADDED: readonly string[] = ['cp-0 disk/written'];

let lab: Lab;
let build: string;
let old: Desk;
let mine: Desk;
let before: string;

describe.runIf(isHere)('a cluster of the released version', () => {
  beforeAll(async () => {
    build = released();
    lab = await freshLab(NAME);
    mine = desk();
    old = { ...mine, main: join(build, 'dist/bin/main.js') };
    rmSync(join(historyFolder(NAME), '..'), { recursive: true, force: true });
    before = await wellOnHost(lab, 'cp-0', LEFT);
    put(mine, 'cluster.yaml', clusterYaml(lab));
    await well(old, 'apply', '--yes', '--no-proof');
  });

  afterAll(async () => {
    rmSync(build, { recursive: true, force: true });
    await cleared(NAME, mine);
  });

  test('plan shows only the steps that this version adds', async () => {
    expect(await openSteps(mine)).toEqual(ADDED);
    expect((await well(mine, 'plan')).stderr).toMatch(/^A new cluster would have .* defaults --adopt$/m);
  });

  test('apply carries out a plan that the released version has saved', async () => {
    await wellOnHost(lab, 'cp-0', 'sysctl -q -w net.ipv4.ip_forward=0');
    await well(old, 'plan', '--out', 'old.plan');
    const ended = await landfall(mine, 'apply', 'old.plan', '--yes', '--no-proof');
    expect(ended.status, said(ended)).toBe(0);
    expect(await wellOnHost(lab, 'cp-0', 'sysctl -n net.ipv4.ip_forward')).toBe('1\n');
  });

  test('runs list and runs report show its runs', async () => {
    const { stdout } = await well(mine, 'runs', 'list', '--json');
    const { runs } = JSON.parse(stdout) as { readonly runs: readonly { run: string; command: string }[] };
    expect(runs.map(({ command }) => command)).toEqual(['apply', 'apply']);
    expect((await well(mine, 'runs', 'report', runs[0]?.run ?? '')).stdout).toContain('kubeadm');
  });

  test('apply makes the new changes, and plan is then empty', async () => {
    const lock = readFileSync(join(mine.dir, 'landfall.lock'), 'utf8');
    await well(mine, 'apply', '--yes', '--no-proof');
    await nothingLeft(mine);
    expect(readFileSync(join(mine.dir, 'landfall.lock'), 'utf8')).toContain(/kubernetes: .*/.exec(lock)?.[0]);
  });

  test('reset restores the host', async () => {
    const ended = await landfall(mine, 'reset', '--cluster', NAME, '--yes');
    expect(ended.status, said(ended)).toBe(0);
    expect(await wellOnHost(lab, 'cp-0', LEFT)).toBe(before);
  });
});
