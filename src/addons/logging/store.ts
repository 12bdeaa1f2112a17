import type { Cluster } from '../../model/cluster.ts';
import { DEFAULT_RETENTION, usableMebibytes } from '../../model/monitoring.ts';
import { storageClasses } from '../../model/storage.ts';
import type { KubernetesObject } from '../../steps/kinds/manifest.ts';
import { LOGIN, PAGES } from '../pages.ts';
import { placementOf } from '../placement.ts';
import { confined, NAMESPACE, PASSWORD, podLabels, VICTORIA_LOGS_VERSION, workload } from './workload.ts';

const { service: NAME, port: PORT } = PAGES.logs;

/** VictoriaLogs, on a volume of the default class if the cluster has one. */
export function storeObjects(cluster: Cluster): readonly KubernetesObject[] {
  const { keep, size } = { ...DEFAULT_RETENTION, ...cluster.platform?.logging };
  const claims = storageClasses(cluster)
    .slice(0, 1)
    .map((storageClassName) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      // The class of a claim cannot change.
      metadata: { name: `${NAME}-${storageClassName}`, namespace: NAMESPACE },
      spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size } } },
    }));
  const claimName = claims[0]?.metadata.name;
  const data =
    claimName === undefined ? { emptyDir: { sizeLimit: size } } : { persistentVolumeClaim: { claimName } };
  const container = {
    name: NAME,
    image: `docker.io/victoriametrics/victoria-logs:${VICTORIA_LOGS_VERSION}`,
    args: [
      '-storageDataPath=/data',
      `-retentionPeriod=${keep}`,
      `-retention.maxDiskSpaceUsageBytes=${usableMebibytes(size)}MiB`,
      `-httpAuth.username=${LOGIN.user}`,
      `-httpAuth.password=file://${PASSWORD.file}`,
    ],
    readinessProbe: { httpGet: { path: '/health', port: PORT }, timeoutSeconds: 5 },
    livenessProbe: {
      httpGet: { path: '/health', port: PORT },
      initialDelaySeconds: 120,
      periodSeconds: 20,
      timeoutSeconds: 10,
    },
    volumeMounts: [{ name: 'data', mountPath: '/data' }, PASSWORD.mount],
    ...confined('50m', [128, 1024]),
  };
  const pod = {
    automountServiceAccountToken: false,
    securityContext: { runAsUser: 1000, fsGroup: 1000, fsGroupChangePolicy: 'OnRootMismatch' },
    tolerations: placementOf(cluster).tolerations,
    containers: [container],
    volumes: [{ name: 'data', ...data }, PASSWORD.volume],
  };
  return [
    ...claims,
    workload('Deployment', NAME, pod, { replicas: 1, strategy: { type: 'Recreate' } }),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: NAME, namespace: NAMESPACE },
      spec: { selector: podLabels(NAME), ports: [{ port: PORT }] },
    },
  ];
}
