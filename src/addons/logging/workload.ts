import type { UpstreamFields } from '../../model/settings.ts';
import type { KubernetesObject } from '../../steps/kinds/manifest.ts';
import { LOGIN, PAGES } from '../pages.ts';
import { DISPOSABLE_POD } from '../placement.ts';

export const NAMESPACE = PAGES.logs.namespace;

export const VICTORIA_LOGS_VERSION = 'v1.52.2';

/** The volume with the password of the store, where a container finds it, and the file in it. */
export const PASSWORD = {
  volume: { name: 'login', secret: { secretName: LOGIN.secret } },
  mount: { name: 'login', mountPath: '/login', readOnly: true },
  file: '/login/password',
} as const;

/** The labels by which the pods of a workload are found. */
export const podLabels = (name: string): Readonly<Record<string, string>> => ({
  'app.kubernetes.io/name': name,
});

/** A workload in the namespace for logging. @param more fields of its spec. */
export function workload(
  kind: 'Deployment' | 'DaemonSet',
  name: string,
  pod: UpstreamFields,
  more: UpstreamFields = {},
): KubernetesObject {
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, namespace: NAMESPACE },
    spec: {
      ...more,
      selector: { matchLabels: podLabels(name) },
      template: { metadata: { labels: { ...podLabels(name), ...DISPOSABLE_POD } }, spec: pod },
    },
  };
}

/** The fields of a container without privileges. @param memory its request and its limit, in MiB. */
export function confined(cpu: string, [request, limit]: readonly [number, number]): UpstreamFields {
  return {
    resources: { requests: { cpu, memory: `${request}Mi` }, limits: { memory: `${limit}Mi` } },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
  };
}
