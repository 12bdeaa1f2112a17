import type { Cluster } from '../../model/cluster.ts';
import { CEPH_NAMESPACE, usesCeph } from '../../model/storage.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import type { KubernetesObject } from '../../steps/kinds/manifest.ts';
import type { Addon } from '../addon.ts';
import { CERT_MANAGER_NAMESPACE } from '../cert-manager/addon.ts';
import { route } from '../https/objects.ts';
import { loginStep, PAGES } from '../pages.ts';
import { receiverSecretSteps } from './receivers.ts';
import { alertRules } from './rules.ts';
import { grafanaHost, stackValues } from './values.ts';

const NAME = 'kube-prometheus-stack';
const { namespace, service } = PAGES.monitoring;
const apiVersion = 'monitoring.coreos.com/v1';

/** Makes Prometheus read the port `http-metrics` of the pods of another add-on. */
function podMonitor(name: string, matchLabels: Readonly<Record<string, string>>): KubernetesObject {
  return {
    apiVersion,
    kind: 'PodMonitor',
    metadata: { name, namespace },
    spec: {
      namespaceSelector: { matchNames: [name] },
      selector: { matchLabels },
      podMetricsEndpoints: [{ port: 'http-metrics', honorLabels: true }],
    },
  };
}

function ownObjects(cluster: Cluster): readonly KubernetesObject[] {
  const host = grafanaHost(cluster);
  const groups = [{ name: 'landfall', rules: alertRules(cluster) }];
  return [
    { apiVersion, kind: 'PrometheusRule', metadata: { name: 'landfall', namespace }, spec: { groups } },
    ...(usesCeph(cluster) ? [podMonitor(CEPH_NAMESPACE, { app: 'rook-ceph-mgr', mgr_role: 'active' })] : []),
    ...(host === undefined
      ? []
      : [
          podMonitor(CERT_MANAGER_NAMESPACE, { 'app.kubernetes.io/name': 'cert-manager' }),
          route({ host, namespace, service, port: 80 }),
        ]),
  ];
}

/** Prometheus with its operator, Alertmanager, Grafana and two exporters. */
export const prometheusStack: Addon = {
  isWanted: ({ monitoring }) => monitoring !== undefined,
  versions: [{ version: '88.5.3', minors: [31, 37] }],
  image: 'prometheus-operator/prometheus-operator',
  release: (cluster, version) => ({
    title: `Prometheus, Alertmanager and Grafana (chart ${version})`,
    why: 'Kubernetes keeps no history of its metrics, and reports no failure to you. Prometheus records them, Alertmanager delivers alerts, and Grafana shows dashboards.',
    see: ['https://prometheus-operator.dev/docs/getting-started/introduction/'],
    namespace,
    podSecurity: 'privileged',
    source: {
      is: 'chart',
      repository: 'https://prometheus-community.github.io/helm-charts',
      chart: NAME,
      version,
      values: stackValues(cluster),
    },
    secrets: (scene) => [loginStep(scene, PAGES.monitoring, NAME), ...receiverSecretSteps(scene, NAME)],
  }),
  configuration: (cluster) => [
    {
      name: 'alert-rules',
      title: 'the alert rules',
      why: 'Without rules, Prometheus only records. Each of these rules says why it matters, and which command helps.',
      see: ['https://prometheus.io/docs/prometheus/latest/configuration/alerting_rules/'],
      namespace,
      source: { is: 'objects', text: yamlStream(ownObjects(cluster)) },
    },
  ],
};
