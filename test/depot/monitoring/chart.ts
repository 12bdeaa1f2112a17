import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { prebuilt } from '../addons/programs.ts';
import { code } from '../code.ts';
import { pinnedFolder } from '../module.ts';
import type { Recipe } from '../recipe.ts';
import { helm } from '../storage/charts.ts';
import { monitoringModule, OPERATOR } from './programs.ts';

const STAND_IN = ['Chart.yaml', 'templates/servers.yaml', 'templates/targets.yaml'];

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
    await cp(join(examples, 'prometheus-operator-crd'), join(chart, 'crds'), { recursive: true });
    await cp(
      join(examples, 'rbac/prometheus-operator/prometheus-operator-cluster-role.yaml'),
      join(chart, 'templates/role.yaml'),
    );
    await helm(work, 'package', chart, '--destination', repository);
    await helm(work, 'repo', 'index', repository);
  },
};
