import { goRecipe } from '../go.ts';
import type { GoModule } from '../module.ts';
import type { Recipe } from '../recipe.ts';

/* The versions of kube-prometheus-stack 88.5.3. */
export const OPERATOR = {
  path: 'github.com/prometheus-operator/prometheus-operator',
  version: '0.93.1',
} as const;
export const PROMETHEUS = {
  path: 'github.com/prometheus/prometheus',
  version: '0.314.0',
  release: '3.14.0',
} as const;
export const ALERTMANAGER = { path: 'github.com/prometheus/alertmanager', version: '0.34.0' } as const;
export const NODE_EXPORTER = { path: 'github.com/prometheus/node_exporter', version: '1.12.1' } as const;
export const STATE_METRICS = { path: 'k8s.io/kube-state-metrics/v2', version: '2.20.0' } as const;

const OWN_PATH = 'landfall.invalid/depot/monitoring';

const PROGRAMS = {
  operator: `${OPERATOR.path}/cmd/operator`,
  'prometheus-config-reloader': `${OPERATOR.path}/cmd/prometheus-config-reloader`,
  prometheus: `${PROMETHEUS.path}/cmd/prometheus`,
  alertmanager: './alertmanager',
  node_exporter: NODE_EXPORTER.path,
  'kube-state-metrics': STATE_METRICS.path,
};

/** One module for all programs, so that client-go is compiled only once. */
export const monitoringModule: GoModule = {
  name: 'monitoring',
  go: '1.26.0',
  require: Object.fromEntries(
    [OPERATOR, PROMETHEUS, ALERTMANAGER, NODE_EXPORTER, STATE_METRICS].map(({ path, version }) => [
      path,
      `v${version}`,
    ]),
  ),
  packages: Object.values(PROGRAMS),
  // The published module lacks the built web page of Alertmanager, so the lines that serve it are left out.
  sources: Object.entries({ 'cmd/alertmanager': 'alertmanager', app: 'app' }).map(([folder, into]) => ({
    module: `${ALERTMANAGER.path}@v${ALERTMANAGER.version}`,
    sum: 'h1:z75n0NoypggESmt3HD4JlTXOaOZj1EBz1ACHO4Z6EUk=',
    folder,
    into,
    without: ['alertmanager/ui"', 'ui.Register('],
    instead: { [`${ALERTMANAGER.path}/app"`]: `${OWN_PATH}/app"` },
  })),
};

/** Returns the recipe for Prometheus, its operator, Alertmanager and two exporters. */
export function monitoringPrograms(): Recipe {
  return goRecipe({
    title: 'Prometheus and its companions',
    module: monitoringModule,
    programs: PROGRAMS,
    tags: ['remove_all_sd', 'enable_kubernetes_sd'],
    seconds: 240,
    packages: 1500,
  });
}
