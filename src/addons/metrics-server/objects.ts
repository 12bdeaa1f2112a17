import type { KubernetesObject } from '../../steps/kinds/manifest.ts';
import { DISPOSABLE_POD, ON_CONTROL_PLANES } from '../placement.ts';

/* Upstream's objects, with two differences: two pods, and a certificate that the API server verifies. */

export const NAME = 'metrics-server';
export const VERSION = 'v0.8.1';
export const NAMESPACE = 'kube-system';
export const TLS_SECRET = `${NAME}-tls`;
export const API_SERVICE = 'v1beta1.metrics.k8s.io';

/** Objects without these labels belong to another installation. */
export const LABELS = { 'k8s-app': NAME, 'app.kubernetes.io/managed-by': 'landfall' } as const;

const RBAC = 'rbac.authorization.k8s.io';
const READ = ['get', 'list', 'watch'];
const selector = { 'k8s-app': NAME };

/** The metadata of one of these objects in their namespace. */
export const metadataOf = (name: string): KubernetesObject['metadata'] => ({
  name,
  namespace: NAMESPACE,
  labels: LABELS,
});

const binding = (name: string, kind: 'Role' | 'ClusterRole', role: string): KubernetesObject => ({
  apiVersion: `${RBAC}/v1`,
  kind: `${kind}Binding`,
  metadata: kind === 'Role' ? metadataOf(name) : { name, labels: LABELS },
  roleRef: { apiGroup: RBAC, kind, name: role },
  subjects: [{ kind: 'ServiceAccount', name: NAME, namespace: NAMESPACE }],
});

const probe = (path: string): object => ({ httpGet: { path, port: 'https', scheme: 'HTTPS' } });

const pod = {
  serviceAccountName: NAME,
  priorityClassName: 'system-cluster-critical',
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: ON_CONTROL_PLANES,
  affinity: {
    podAntiAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        {
          weight: 100,
          podAffinityTerm: {
            topologyKey: 'kubernetes.io/hostname',
            labelSelector: { matchLabels: selector },
          },
        },
      ],
    },
  },
  containers: [
    {
      name: NAME,
      image: `registry.k8s.io/metrics-server/metrics-server:${VERSION}`,
      args: [
        '--secure-port=10250',
        '--tls-cert-file=/tls/tls.crt',
        '--tls-private-key-file=/tls/tls.key',
        '--kubelet-preferred-address-types=InternalIP',
        '--kubelet-use-node-status-port',
        '--metric-resolution=15s',
      ],
      ports: [{ name: 'https', containerPort: 10250, protocol: 'TCP' }],
      readinessProbe: { ...probe('/readyz'), periodSeconds: 5, timeoutSeconds: 5 },
      livenessProbe: { ...probe('/livez'), periodSeconds: 30, timeoutSeconds: 5 },
      resources: { requests: { cpu: '25m', memory: '64Mi' } },
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 1000,
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        seccompProfile: { type: 'RuntimeDefault' },
        capabilities: { drop: ['ALL'] },
      },
      volumeMounts: [{ name: 'tls', mountPath: '/tls', readOnly: true }],
    },
  ],
  volumes: [{ name: 'tls', secret: { secretName: TLS_SECRET } }],
};

/** Everything but the Secret and the APIService. */
export const SERVER_OBJECTS: readonly KubernetesObject[] = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: metadataOf(NAME) },
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRole',
    metadata: {
      name: 'system:aggregated-metrics-reader',
      labels: { ...LABELS, [`${RBAC}/aggregate-to-view`]: 'true' },
    },
    rules: [{ apiGroups: ['metrics.k8s.io'], resources: ['pods', 'nodes'], verbs: READ }],
  },
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRole',
    metadata: { name: `system:${NAME}`, labels: LABELS },
    rules: [
      { apiGroups: [''], resources: ['nodes/metrics'], verbs: ['get'] },
      { apiGroups: [''], resources: ['pods', 'nodes'], verbs: READ },
    ],
  },
  binding(`system:${NAME}`, 'ClusterRole', `system:${NAME}`),
  binding(`${NAME}:system:auth-delegator`, 'ClusterRole', 'system:auth-delegator'),
  binding(`${NAME}-auth-reader`, 'Role', 'extension-apiserver-authentication-reader'),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(NAME),
    spec: { selector, ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort: 'https' }] },
  },
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(NAME),
    spec: {
      replicas: 2,
      selector: { matchLabels: selector },
      template: { metadata: { labels: { ...selector, ...DISPOSABLE_POD } }, spec: pod },
    },
  },
];

/** Makes the API server pass requests for metrics on. @param caBundle the certificate of metrics-server, in base64. */
export function apiService(caBundle: string): KubernetesObject {
  return {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: API_SERVICE, labels: LABELS },
    spec: {
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      service: { name: NAME, namespace: NAMESPACE },
      caBundle,
      groupPriorityMinimum: 100,
      versionPriority: 100,
    },
  };
}
