import { CEPH_REQUESTS, type Request } from '../../model/ceph-size.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { UpstreamFields } from '../../model/settings.ts';
import { CEPH_NAMESPACE, type CephSize, COPIES, ROOK_FOLDER, STORAGE_CLASSES } from '../../model/storage.ts';
import { cephTolerations } from './operator.ts';

/** The limit is higher than the request, because a daemon needs more memory while Ceph recovers. */
function resources([cpu, memory]: Request): UpstreamFields {
  return { requests: { cpu: `${cpu}m`, memory: `${memory}Mi` }, limits: { memory: `${2 * memory}Mi` } };
}

/** Each probe starts Python in its daemon. At upstream's rate, they take so much of a small machine that its control plane fails. */
const PROBES: Readonly<
  Record<CephSize, { readonly livenessProbe: UpstreamFields; readonly startupProbe: UpstreamFields }>
> = {
  small: { livenessProbe: { disabled: true }, startupProbe: { disabled: true } },
  medium: {
    livenessProbe: { disabled: false, probe: { periodSeconds: 60, timeoutSeconds: 30 } },
    startupProbe: { disabled: false, probe: { periodSeconds: 20, timeoutSeconds: 15 } },
  },
  large: { livenessProbe: { disabled: false }, startupProbe: { disabled: false } },
};

const SECRETS = {
  provisioner: 'provisioner',
  'controller-expand': 'provisioner',
  'controller-publish': 'provisioner',
  'node-stage': 'node',
};

/** Upstream's file system with other resources and probes. Helm replaces a list as a whole, so the rest is repeated here. */
function fileSystem(cluster: Cluster, size: CephSize): UpstreamFields {
  const pool = { failureDomain: 'host', replicated: { size: COPIES } };
  const apart = {
    labelSelector: { matchLabels: { app: 'rook-ceph-mds' } },
    topologyKey: 'kubernetes.io/hostname',
  };
  const secrets = Object.entries(SECRETS).flatMap(([use, user]) => [
    [`csi.storage.k8s.io/${use}-secret-name`, `rook-csi-cephfs-${user}`],
    [`csi.storage.k8s.io/${use}-secret-namespace`, CEPH_NAMESPACE],
  ]);
  return {
    name: STORAGE_CLASSES.shared,
    spec: {
      metadataPool: pool,
      dataPools: [{ name: 'data0', ...pool }],
      preserveFilesystemOnDelete: true,
      metadataServer: {
        activeCount: 1,
        activeStandby: true,
        resources: resources(CEPH_REQUESTS[size].mds),
        priorityClassName: 'system-cluster-critical',
        placement: {
          tolerations: cephTolerations(cluster),
          podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] },
        },
        ...PROBES[size],
      },
    },
    storageClass: { enabled: true, name: STORAGE_CLASSES.shared, parameters: Object.fromEntries(secrets) },
  };
}

/** The values for the chart rook-ceph-cluster. Its block pool and the default storage class stay as upstream has them. */
export function clusterValues(cluster: Cluster, size: CephSize): UpstreamFields {
  const tolerations = cephTolerations(cluster);
  const { mon, mgr, osd } = CEPH_REQUESTS[size];
  const forEachDaemon = (probe: UpstreamFields): UpstreamFields => ({ mon: probe, mgr: probe, osd: probe });
  const little = { requests: { cpu: '10m' } };
  const nodes = Object.entries(cluster.platform?.storage?.disks ?? {}).map(([name, disks]) => ({
    name,
    devices: disks.map((disk) => ({ name: disk })),
  }));
  return {
    toolbox: { enabled: true, tolerations, resources: little },
    cephClusterSpec: {
      dataDirHostPath: ROOK_FOLDER,
      // By default, the chart takes every empty disk of every node.
      storage: { useAllNodes: false, useAllDevices: false, nodes },
      placement: { all: { tolerations } },
      dashboard: { enabled: false },
      crashCollector: { disable: size === 'small' },
      logCollector: { enabled: false },
      resources: {
        mon: resources(mon),
        mgr: resources(mgr),
        osd: resources(osd),
        ...Object.fromEntries(
          ['prepareosd', 'cmd-reporter', 'mgr-sidecar', 'crashcollector', 'exporter'].map((name) => [
            name,
            little,
          ]),
        ),
      },
      healthCheck: {
        // Each drain waits for the next report.
        daemonHealth: { status: { interval: '30s' } },
        livenessProbe: forEachDaemon(PROBES[size].livenessProbe),
        startupProbe: forEachDaemon(PROBES[size].startupProbe),
      },
    },
    cephFileSystems: [fileSystem(cluster, size)],
    cephObjectStores: [],
  };
}
