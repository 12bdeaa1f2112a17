import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HARBOUR, put, read, runPiece, scene } from '../../../test/steps/scene.ts';
import type { Cluster } from '../../model/cluster.ts';
import { labelAndTaintSteps, parseTaint } from './labels-and-taints.ts';
import type { Step } from '../base/step.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'landfall-'));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

/** A kubectl that answers every question with these lines, and records its calls. */
function kubectl(...said: readonly string[]): string {
  put(root, 'bin/timeout', '#!/bin/sh\nshift\nexec "$@"\n', 0o755);
  const print = (some: readonly string[]): string =>
    some.length === 0 ? ':' : `printf '%s\\n' ${some.map((line) => `'${line}'`).join(' ')}`;
  const answer = `case $* in *readyz) echo ok ;; *) ${print(said)} ;; esac`;
  put(root, 'bin/kubectl', `#!/bin/sh\necho "$*" >>'${root}/calls'\n${answer}\n`, 0o755);
  return join(root, 'bin');
}
const silent = (): string => {
  const path = kubectl();
  put(root, 'bin/kubectl', '#!/bin/sh\nexit 1\n', 0o755);
  return path;
};
const calls = (): string => readFileSync(join(root, 'calls'), 'utf8');

const marked: Cluster = {
  ...HARBOUR,
  nodes: [
    ...HARBOUR.nodes,
    {
      name: 'worker-0',
      role: 'worker',
      address: '10.0.0.21',
      workloads: true,
      labels: { disk: 'nvme', 'example.com/rack': '' },
      taints: ['dedicated=db:NoSchedule', 'slow:NoExecute'],
    },
  ],
};
const step = (id: string): Step => labelAndTaintSteps(scene(marked)).find((one) => one.id === id) as Step;

describe('labels and taints', () => {
  it('need no steps when cluster.yaml has none', () => {
    expect(labelAndTaintSteps(scene())).toEqual([]);
  });

  it.each([
    ['workloads/labels', ['worker-0|disk=nvme', 'worker-0|example.com/rack='], 'disk=nvme'],
    [
      'workloads/node-taints',
      ['worker-0|dedicated=db:NoSchedule', 'worker-0|slow:NoExecute'],
      'dedicated=db:NoSchedule',
    ],
  ])('%s is ok when all are set, whatever else a node has', (id, there, lost) => {
    expect(read(step(id), kubectl(...there, 'cp-0|kubernetes.io/os=linux'))).toBe('all set');
    expect(read(step(id), kubectl(...there.slice(1), `cp-0|${lost}`))).toBe(`worker-0: ${lost} is missing`);
    expect(read(step(id), silent())).toBe('the API server does not answer');
  });

  it('are set with one call for each node that has some', () => {
    const path = kubectl();
    expect(runPiece(step('workloads/labels'), 'make', path).status).toBe(0);
    expect(runPiece(step('workloads/node-taints'), 'make', path).status).toBe(0);
    expect(calls()).toMatch(/label node worker-0 disk=nvme example\.com\/rack= --overwrite\n/);
    expect(calls()).toMatch(/taint node worker-0 dedicated=db:NoSchedule slow:NoExecute --overwrite\n/);
    expect(calls()).not.toMatch(/node cp-0/);
  });

  it('are split as kubeadm needs them', () => {
    expect(parseTaint('dedicated=db:NoSchedule')).toEqual({
      key: 'dedicated',
      value: 'db',
      effect: 'NoSchedule',
    });
    expect(parseTaint('example.com/slow:NoExecute')).toEqual({
      key: 'example.com/slow',
      value: '',
      effect: 'NoExecute',
    });
  });
});
