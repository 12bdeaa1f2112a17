import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse, stringify } from 'yaml';
import { prebuilt } from '../addons/programs.ts';
import { code } from '../code.ts';
import { pinnedFolder } from '../module.ts';
import type { Recipe } from '../recipe.ts';
import { helm } from '../storage/charts.ts';
import { monitoringModule, OPERATOR } from './programs.ts';

const STAND_IN = ['Chart.yaml', 'templates/servers.yaml', 'templates/targets.yaml'];

/** The definitions that the stand-in needs, besides that of Prometheus. */
const DEFINITIONS = [
  'alertmanagerconfigs',
  'alertmanagers',
  'podmonitors',
  'probes',
  'prometheusrules',
  'servicemonitors',
];

/**
 * Copies the definitions without their descriptions: every check compares them, and the descriptions are most of that work. The largest one
 * stays whole, because only a server-side apply accepts its size.
 */
async function copyDefinitions(from: string, to: string): Promise<void> {
  const file = (name: string): string => `monitoring.coreos.com_${name}.yaml`;
  await mkdir(to);
  await cp(join(from, file('prometheuses')), join(to, file('prometheuses')));
  for (const name of DEFINITIONS) {
    const definition: unknown = parse(await readFile(join(from, file(name)), 'utf8'), (key, value) =>
      key === 'description' && typeof value === 'string' ? undefined : value,
    );
    await writeFile(join(to, file(name)), stringify(definition, { version: '1.1' }));
  }
}

/** The recipe for the stand-in for kube-prometheus-stack. The definitions and the rights of the operator come from its Go module. */
export const monitoringChart: Recipe = {
  id: 'downloads-monitoring',
  title: 'chart for monitoring',
  inputs: {
    code: code('monitoring/chart.ts', ...STAND_IN.map((file) => `monitoring/chart/${file}`)),
    version: OPERATOR.version,
  },
  needs: [prebuilt],
  seconds: 5,
  tools: ['go'],
  async build(work) {
    const examples = join(
      await pinnedFolder(monitoringModule.name, `${OPERATOR.path}@v${OPERATOR.version}`),
      'example',
    );
    const chart = join(work.scratch, 'chart');
    const repository = join(work.out, 'prometheus-community.github.io/helm-charts');
    await cp(fileURLToPath(new URL('chart', import.meta.url)), chart, { recursive: true });
    await copyDefinitions(join(examples, 'prometheus-operator-crd'), join(chart, 'crds'));
    await cp(
      join(examples, 'rbac/prometheus-operator/prometheus-operator-cluster-role.yaml'),
      join(chart, 'templates/role.yaml'),
    );
    await helm(work, 'package', chart, '--destination', repository);
    await helm(work, 'repo', 'index', repository);
  },
};
