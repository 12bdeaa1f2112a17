import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freshRoot } from '../../../test/steps/root.ts';
import { HARBOUR, runPiece, scene, standIn } from '../../../test/steps/scene.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { metricsApiSteps, metricsServerSteps, metricsTestSteps } from './steps.ts';

const root = freshRoot('');

const stepsOf = (one: Scene): readonly Step[] => [...metricsServerSteps(one), ...metricsApiSteps(one)];
const namesOf = (one: Scene): string =>
  stepsOf(one)
    .map(({ id }) => id.split('/')[1])
    .join(' ');

/** Runs a part of a step with a stand-in for kubectl, which prints `said` for every query and saves what is applied. */
function run(step: Step | undefined, part: 'read' | 'make', said = ''): string {
  const kubectl = `case $* in
    *readyz*) echo ok ;;
    *' apply '*) cat >${root.path()}/applied ;;
    *' diff '*) exit 1 ;;
    *) printf '%s\\n' "$SAID" ;;
  esac`;
  return runPiece(step as Step, part, standIn(root.path(), 'kubectl', kubectl), { SAID: said }).stdout.trim();
}

it('is installed in a new cluster, and in an older one only on request', () => {
  const older = (cluster = HARBOUR): Scene => ({ ...scene(cluster), lock: { ...scene().lock, defaults: 2 } });
  const all = 'certificate installed ready registered';
  expect([scene(), older(), older({ ...HARBOUR, metrics: { server: true } })].map(namesOf)).toEqual([
    all,
    '',
    all,
  ]);
  expect(JSON.stringify(stepsOf(scene()).map(({ make }) => make))).not.toMatch(/insecure/i);
});

it('makes room for a metrics-server among the charts of the user', () => {
  const charts = [
    { name: 'top', chart: 'metrics-server', repository: 'https://example.com', version: '1.0.0' },
  ];
  expect(namesOf(scene({ ...HARBOUR, platform: { charts } }))).toBe('removed');
});

it.each(['APIService|Helm|', 'APIService||'])(
  'neither changes nor removes another installation: %s',
  (row) => {
    const steps = [...stepsOf(scene()), ...stepsOf(scene({ ...HARBOUR, metrics: { server: false } }))];
    expect(steps.map((step) => run(step, 'read', row))).toEqual(steps.map(({ want }) => want));
    expect(steps.slice(0, 4).filter((step) => run(step, 'read') === step.want)).toEqual([]);
  },
);

it('creates a certificate for the name that the API server asks for, and then accepts it', () => {
  const [step] = stepsOf(scene());
  expect(run(step, 'make')).toBe('');
  const { data } = JSON.parse(readFileSync(join(root.path(), 'applied'), 'utf8'));
  expect(
    new X509Certificate(atob(data['tls.crt'])).checkHost('metrics-server.kube-system.svc'),
  ).toBeDefined();
  expect(atob(data['tls.crt'])).not.toContain('PRIVATE');
  expect(run(step, 'read', `Secret|landfall|${data['tls.crt']}`)).toBe(step?.want);
});

it('names a node without metrics', () => {
  const [step] = metricsTestSteps(scene());
  expect(['', 'cp-0 <unknown> <unknown>', 'cp-0   81m   4%'].map((said) => run(step, 'read', said))).toEqual([
    'no metrics of cp-0',
    'no metrics of cp-0',
    'metrics of all nodes',
  ]);
});
