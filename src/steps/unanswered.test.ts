import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HARBOUR, harbourWith, scene, standIn } from '../../test/steps/scene.ts';
import { additionalSteps, stepsForCluster } from '../cli/arguments/steps.ts';
import type { Cluster, Node } from '../model/cluster.ts';
import { compile } from '../shell/compile.ts';
import type { Step, StepId } from './base/step.ts';

const node = (name: string, n: number, role: Node['role']): Node => ({
  name,
  role,
  address: `10.0.0.${n}`,
  workloads: role === 'worker',
});
const THREE: Cluster = {
  ...HARBOUR,
  nodes: [
    node('cp-0', 11, 'control-plane'),
    node('cp-1', 12, 'control-plane'),
    node('cp-2', 13, 'control-plane'),
    node('worker-0', 21, 'worker'),
  ],
};
const CALICO = harbourWith({ plugin: 'calico' });
const CILIUM = harbourWith({ plugin: 'cilium', kubeProxy: 'replace' });

const listed = [THREE, HARBOUR, CALICO, CILIUM].flatMap((cluster) =>
  stepsForCluster(cluster, scene(cluster).lock).map(({ step }) => step),
);
const others = additionalSteps().flatMap(({ steps }) => steps.map(({ step }) => step));
/** Steps that pass without an answer, and why. */
const MEANT: Readonly<Partial<Record<StepId, string>>> = {
  'preflight/same-data':
    'it looks for an API server of another cluster, and one that does not answer is none',
  'preflight/firewall': 'a host without firewall rules prints none',
  'preflight/address-pool': 'without an answer it asks the network, which only a lab test may do',
  'prepare/old-rules': 'the same',
  'system/rebooted': 'a host that needs no reboot prints no reason',
  'preflight/apt-sources':
    'it runs only while packages are missing, and another check reports that apt does not answer',
  'settings/existing-namespaces': 'it asks only where an API server runs without Pod Security',
  'runtime/whole-images': 'if kubeadm lists no images, the step that pulls them fails',
};
const asking = [...new Map([...listed, ...others].map((step) => [step.id, step])).values()].filter(
  ({ id, probes = [] }) => probes.length > 0 && MEANT[id] === undefined,
);

let root = '';
let path = '';
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'landfall-'));
  for (const program of ['kubectl', 'kubeadm', 'crictl', 'etcdctl', 'systemctl', 'apt-cache', 'dpkg-query'])
    path = standIn(root, program, 'exit 1');
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** The result of a check when none of its commands gets an answer. */
function read(step: Step): string {
  const text = compile([step], { mode: 'read', title: 'unanswered' })
    .replace(/\nprobe\(\) \{\n[^]*?\n\}/, '\nprobe() { :; }')
    .replace('PATH=', `PATH=${path}:`);
  expect(text).toContain('probe() { :; }');
  return spawnSync('dash', ['-s'], { input: text, encoding: 'utf8', timeout: 20_000 }).stdout;
}

describe('a check whose commands get no answer', () => {
  it.each(asking.map((step) => [step.id, step] as const))('does not pass: %s', (_id, step) => {
    expect(read(step)).not.toMatch(/^\u001e1 right$/m);
  });
});
