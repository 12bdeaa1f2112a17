import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { scene } from '../../../test/steps/scene.ts';
import { compile } from '../../shell/compile.ts';
import { parseRecords, type ScriptRecord } from '../../shell/parse.ts';
import { PHASES } from '../phases.ts';
import type { Probe, Step } from './step.ts';

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'landfall-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

/** A probe and the probes that it depends on. */
const withDependencies = (probe: Probe): readonly Probe[] => [
  probe,
  ...[probe.needs?.probe, probe.partOf?.probe].flatMap((other) =>
    other === undefined ? [] : withDependencies(other),
  ),
];

/** Every step of a plan that may query the API server. */
const STEPS: readonly Step[] = PHASES.filter((phase) => phase.when === 'always')
  .flatMap((phase) => phase.steps(scene()))
  .filter(({ read, probes = [] }) =>
    [read, ...probes.flatMap(withDependencies).map((p) => p.run)].some(({ text }) =>
      text.includes('kubectl --kubeconfig='),
    ),
  );

/** Checks them all in one script, as a plan does, with an API server for which `kubectl` prints this. */
function look(kubectl: string): {
  readonly calls: readonly string[];
  readonly records: readonly ScriptRecord[];
} {
  const calls = join(dir, 'calls');
  writeFileSync(calls, '');
  writeFileSync(join(dir, 'timeout'), '#!/bin/sh\nshift\nexec "$@"\n');
  writeFileSync(join(dir, 'kubectl'), `#!/bin/sh\nprintf '%s\\n' "$*" >>'${calls}'\n${kubectl}\n`);
  // The machine that runs the tests may also run labs with their own etcd.
  writeFileSync(join(dir, 'pgrep'), '#!/bin/sh\nexit 1\n');
  for (const name of ['timeout', 'kubectl', 'pgrep']) chmodSync(join(dir, name), 0o755);
  const script = compile(STEPS, { mode: 'read', title: 'a test' }).replace(/^PATH=/m, `PATH=${dir}:`);
  const { stdout } = spawnSync('dash', ['-s'], { input: script, encoding: 'utf8' });
  return { calls: readFileSync(calls, 'utf8').trimEnd().split('\n'), records: parseRecords(stdout) };
}

const isReady = (call: string): boolean => call.endsWith('get --raw /readyz');
const SILENT = 'Unable to connect to the server: context deadline exceeded';

describe('an API server', () => {
  it('is asked only once whether it is ready, and then queried by every step', () => {
    const { calls } = look('case $* in *readyz) echo ok ;; esac');
    expect(calls.filter(isReady)).toHaveLength(1);
    for (const what of [
      'get nodes,daemonsets,deployments,namespaces',
      'ConfigMap/kubeadm-config',
      // This one is in another namespace.
      'configmap cluster-info',
      'get apiservice/',
    ])
      expect(
        calls.filter((call) => call.includes(what)),
        what,
      ).toHaveLength(1);
    expect(calls).toHaveLength(7);
    expect(STEPS).toHaveLength(36);
  });

  it.each([
    ['hangs', `echo '${SILENT}' >&2; exit 1`, SILENT],
    ['is not ready', `echo 'Error from server (InternalError): etcd failed' >&2; exit 1`, 'etcd failed'],
  ])('that %s is waited for once per script, and every step reports it', (_, kubectl, says) => {
    const { calls, records } = look(kubectl);
    expect(calls.map(isReady)).toEqual([true]);
    // These check files and processes first, which here show that there is no cluster.
    const other = [
      'preflight/same-data',
      'preflight/resolver',
      'control-plane/init',
      'endpoint/answers',
      'serving/insisted',
      'control-plane/api-ends',
      'etcd/settings',
      'settings/existing-namespaces',
    ];
    const expected = STEPS.filter((s) => !other.includes(s.id));
    const told = records.flatMap((r) =>
      r.is === 'differs' && r.note.includes(says) ? [STEPS[r.step - 1]?.id] : [],
    );
    expect(told).toEqual(expected.map(({ id }) => id));
  });
});
