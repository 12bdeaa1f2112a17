import { settingsOf, type SettingSources } from '../../model/settings.ts';
import { yamlText } from '../../model/yaml-text.ts';
import { API_FOLDER } from '../base/places.ts';

/**
 * A configuration file of the API server. Its name contains a checksum of its text. So a new text changes a flag, which restarts the API
 * server, and the old manifest still finds its old file.
 */
export interface ApiFile {
  /** The flag that names the file. */
  readonly flag: string;
  readonly path: string;
  readonly content: string;
}

/** Eight hexadecimal digits that change with a text (FNV-1a). */
export function checksum(text: string): string {
  const sum = new TextEncoder()
    .encode(text)
    .reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5);
  return (sum >>> 0).toString(16).padStart(8, '0');
}

function apiFile(flag: string, name: string, document: object): ApiFile {
  return {
    flag,
    path: `${API_FOLDER}/${name}-${checksum(JSON.stringify(document))}.yaml`,
    content: yamlText(document),
  };
}

const core = (...resources: readonly string[]): object => ({ group: '', resources });
const READS = ['get', 'list', 'watch'];
const PROGRAMS = ['system:nodes', 'system:serviceaccounts'];
const CONTROL_PLANE = ['system:apiserver', 'system:kube-controller-manager', 'system:kube-scheduler'];

/** The first rule that matches a request decides. Only RBAC objects are logged with their content, so the log contains no secret. */
const AUDIT_RULES = [
  {
    level: 'None',
    nonResourceURLs: ['/healthz*', '/livez*', '/readyz*', '/version', '/metrics', '/api*', '/openapi*'],
  },
  { level: 'None', users: CONTROL_PLANE, verbs: READS },
  {
    level: 'Metadata',
    resources: [core('secrets', 'pods/exec', 'pods/attach', 'pods/portforward', 'nodes/proxy')],
  },
  { level: 'None', userGroups: PROGRAMS, verbs: READS },
  { level: 'None', userGroups: ['system:nodes'], resources: [core('nodes/status', 'pods/status')] },
  {
    level: 'None',
    verbs: ['get', 'create', 'update', 'patch'],
    resources: [
      core('events'),
      { group: 'events.k8s.io' },
      { group: 'coordination.k8s.io' },
      { group: 'authentication.k8s.io', resources: ['tokenreviews'] },
      { group: 'authorization.k8s.io', resources: ['subjectaccessreviews'] },
    ],
  },
  {
    level: 'Request',
    verbs: ['create', 'update', 'patch'],
    resources: [{ group: 'rbac.authorization.k8s.io' }],
  },
  { level: 'Metadata' },
];

/** What the audit log contains; undefined if there is none. */
export function auditPolicy(sources: SettingSources): ApiFile | undefined {
  const { enabled, rules } = settingsOf(sources, 'audit');
  if (!enabled) return undefined;
  return apiFile('audit-policy-file', 'audit', {
    apiVersion: 'audit.k8s.io/v1',
    kind: 'Policy',
    omitStages: ['RequestReceived'],
    omitManagedFields: true,
    rules: [...rules, ...AUDIT_RULES],
  });
}

/** The Pod Security Standard of namespaces without a label; undefined if they allow everything. */
export function admissionConfig(sources: SettingSources): ApiFile | undefined {
  const { podSecurity, exempt } = settingsOf(sources, 'admission');
  if (podSecurity === 'privileged') return undefined;
  const configuration = {
    apiVersion: 'pod-security.admission.config.k8s.io/v1',
    kind: 'PodSecurityConfiguration',
    // Only pods are refused. Without the warning, a Deployment would be accepted silently, and never get a pod.
    defaults: { enforce: podSecurity, warn: podSecurity },
    exemptions: { namespaces: [...new Set(['kube-system', ...exempt])] },
  };
  return apiFile('admission-control-config-file', 'admission', {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AdmissionConfiguration',
    plugins: [{ name: 'PodSecurity', configuration }],
  });
}

/** The paths that need no login; undefined if RBAC decides about all of them. */
export function authenticationConfig(sources: SettingSources): ApiFile | undefined {
  if (settingsOf(sources, 'apiServer').anonymous === 'all') return undefined;
  const paths = ['/healthz', '/livez', '/readyz', '/api/v1/namespaces/kube-public/configmaps/cluster-info'];
  return apiFile('authentication-config', 'authentication', {
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AuthenticationConfiguration',
    anonymous: { enabled: true, conditions: paths.map((path) => ({ path })) },
  });
}
