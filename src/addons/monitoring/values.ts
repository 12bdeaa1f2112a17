import type { Cluster } from '../../model/cluster.ts';
import { alertSecrets, DEFAULT_RETENTION, usableMebibytes } from '../../model/monitoring.ts';
import type { UpstreamFields } from '../../model/settings.ts';
import { storageClasses } from '../../model/storage.ts';
import { noProxyEntries } from '../../steps/base/proxy.ts';
import { LOGIN, PAGES } from '../pages.ts';
import { DISPOSABLE_POD, placementOf } from '../placement.ts';
import { HOST_METRICS } from './host-metrics.ts';
import { alertmanagerConfig, RECEIVERS_SECRET } from './receivers.ts';

/** Upstream's groups with alerts: more than a hundred. Its other groups compute what the dashboards show. */
const UPSTREAM_ALERTS =
  'alertmanager configReloaders etcd general kubeApiserverSlos kubeControllerManager kubeProxy kubeSchedulerAlerting kubeStateMetrics kubernetesApps kubernetesResources kubernetesStorage kubernetesSystem network nodeExporterAlerting prometheus prometheusOperator'.split(
    ' ',
  );

/** By default, Prometheus ignores the monitors and rules of other charts. */
const ALL_SELECTED = Object.fromEntries(
  ['rule', 'serviceMonitor', 'podMonitor', 'probe', 'scrapeConfig'].map((kind) => [
    `${kind}SelectorNilUsesHelmValues`,
    false,
  ]),
);

const requests = (cpu: string, memory: string): UpstreamFields => ({
  resources: { requests: { cpu, memory } },
});

/** The name under which Grafana is published; undefined without https. */
export const grafanaHost = ({ platform }: Cluster): string | undefined =>
  platform?.https && `monitoring.${platform.https.domain}`;

function prometheusStorage(cluster: Cluster): UpstreamFields {
  const { keep, size } = { ...DEFAULT_RETENTION, ...cluster.platform?.monitoring };
  const [storageClassName] = storageClasses(cluster);
  const claim = {
    // The class of a claim cannot change.
    metadata: { name: storageClassName },
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size } } },
  };
  return {
    retention: keep,
    retentionSize: `${usableMebibytes(size)}MiB`,
    storageSpec:
      storageClassName === undefined ? { emptyDir: { sizeLimit: size } } : { volumeClaimTemplate: claim },
  };
}

function grafana(cluster: Cluster): UpstreamFields {
  const host = grafanaHost(cluster);
  return {
    fullnameOverride: PAGES.monitoring.service,
    admin: { existingSecret: LOGIN.secret, userKey: 'username', passwordKey: 'password' },
    'grafana.ini': {
      analytics: { reporting_enabled: false, check_for_updates: false },
      ...(host && { server: { root_url: `https://${host}` } }),
    },
    podLabels: DISPOSABLE_POD,
    tolerations: placementOf(cluster).tolerations,
    ...requests('20m', '192Mi'),
  };
}

/** The values for the chart kube-prometheus-stack. */
export function stackValues(cluster: Cluster): UpstreamFields {
  const { alerts = {} } = cluster.platform?.monitoring ?? {};
  const { nodes, tolerations } = placementOf(cluster);
  // kubelet does not evict critical pods from a node with a full disk.
  const placed = { tolerations, priorityClassName: 'system-cluster-critical' };
  const single = { ...placed, podLabels: DISPOSABLE_POD, ...requests('10m', '48Mi') };
  // Kubernetes does not replace the pod of a StatefulSet on a dead node. With one pod, the loss of that node would raise no alert.
  const pair = {
    ...placed,
    replicas: Math.min(2, nodes.length),
    podAntiAffinity: 'hard',
    podMetadata: { labels: DISPOSABLE_POD },
  };
  const proxy = cluster.proxy?.https ?? cluster.proxy?.http;
  const http =
    proxy === undefined ? {} : { proxy_url: proxy, no_proxy: noProxyEntries(cluster, {}).join(',') };
  return {
    fullnameOverride: 'monitoring',
    defaultRules: { rules: Object.fromEntries(UPSTREAM_ALERTS.map((group) => [group, false])) },
    // Its webhook only checks the syntax of rules, and would need a certificate and two Jobs.
    prometheusOperator: { ...single, admissionWebhooks: { enabled: false }, tls: { enabled: false } },
    prometheus: {
      service: { sessionAffinity: 'ClientIP' },
      prometheusSpec: {
        ...pair,
        ...ALL_SELECTED,
        ...prometheusStorage(cluster),
        ...requests('100m', '512Mi'),
        externalLabels: { cluster: cluster.name },
      },
    },
    alertmanager: {
      config: alertmanagerConfig(alerts, http),
      enableFeatures: ['receiver-name-in-metrics'],
      alertmanagerSpec: {
        ...pair,
        ...requests('10m', '48Mi'),
        secrets: alertSecrets(alerts).length === 0 ? [] : [RECEIVERS_SECRET],
      },
    },
    grafana: grafana(cluster),
    kubelet: { serviceMonitor: { insecureSkipVerify: false, cAdvisorInterval: '30s' } },
    kubeProxy: { enabled: cluster.network.kubeProxy === 'keep' },
    nodeExporter: { operatingSystems: { aix: { enabled: false }, darwin: { enabled: false } } },
    'kube-state-metrics': single,
    'prometheus-node-exporter': {
      ...requests('10m', '24Mi'),
      priorityClassName: 'system-node-critical',
      tolerations: [{ operator: 'Exists' }],
      extraArgs: [
        `--collector.textfile.directory=/host/root${HOST_METRICS}`,
        '--collector.filesystem.mount-points-exclude=^/(dev|proc|sys|run|var/lib/(containers|kubelet)/.+)($|/)',
      ],
      prometheus: {
        monitor: {
          relabelings: [
            { action: 'replace', sourceLabels: ['__meta_kubernetes_pod_node_name'], targetLabel: 'node' },
          ],
        },
      },
    },
  };
}
