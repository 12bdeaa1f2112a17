import { exposeObjects, exposePhases } from '../../addons/https/expose.ts';
import { purgePhase } from '../../steps/releases/purge.ts';
import { ETCD_DEFAULTS } from '../../config/schema/etcd-defaults.ts';
import { CERTIFICATE_DEFAULTS } from '../../config/schema/certificate-defaults.ts';
import { HOST_DEFAULTS } from '../../config/schema/host-defaults.ts';
import { DEFAULT_RUNTIME, fieldPerRuntime } from '../../model/runtime.ts';
import { resolveNetwork } from '../../config/lock/network.ts';
import { type Cluster, controlPlanes, type Node, workers } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import type { Lock, NetworkLock } from '../../model/lock.ts';
import { NEWEST_DEFAULTS } from '../../model/settings.ts';
import { leavePhases } from '../../steps/members/leave-phases.ts';
import { recoverPhases } from '../../steps/recover/phases.ts';
import { rollbackPhases } from '../../steps/upgrade/rollback.ts';
import { PHASES } from '../../steps/phases.ts';
import { FILES } from '../../steps/base/places.ts';
import { rejoinPhase } from '../../steps/preflight/rejoin-checks.ts';
import type { Phase } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { cephPurgePhases } from '../../steps/storage/removal.ts';
import { wipePhases } from '../../steps/storage/wipe.ts';

/** A sample host, for explanations and for runbooks that are created offline. */
export function sampleFacts(node: Node): Facts {
  const address = node.internalAddress ?? (/^\d+(\.\d+){3}$/.test(node.address) ? node.address : '10.0.0.11');
  return {
    os: 'debian',
    osVersion: '12',
    codename: 'bookworm',
    osName: 'Debian GNU/Linux 12 (bookworm)',
    architecture: 'amd64',
    kernel: '6.1.0-28-amd64',
    hostname: node.name,
    cpus: 4,
    memory: 8 * 1024 ** 3,
    cgroup: 2,
    bootId: '',
    machineId: '',
    addresses: [{ device: 'eth0', address, prefix: 24 }],
    links: [{ device: 'eth0', mac: '', mtu: 1500 }],
    virtualization: 'none',
    routes: [{ to: 'default', device: 'eth0' }],
    defaultAddress: address,
    ssh: { by: 'service', login: 'root' },
  };
}

/** Sample versions, for when there is no landfall.lock. */
export function sampleLock(cluster: Cluster): Lock {
  const exact = /^\d+\.\d+\.\d+$/.test(cluster.kubernetes) ? cluster.kubernetes : `${cluster.kubernetes}.0`;
  const minor = exact.split('.').slice(0, 2).join('.');
  return {
    kubernetes: exact,
    defaults: NEWEST_DEFAULTS,
    packages: {
      kubeadm: `${exact}-1.1`,
      kubelet: `${exact}-1.1`,
      kubectl: `${exact}-1.1`,
      'cri-tools': `${minor}.0-1.1`,
      'kubernetes-cni': '1.9.0-1.1',
      ...fieldPerRuntime(({ packageName, sampleVersion }) => [
        packageName,
        sampleVersion({ minor: Number(exact.split('.')[1]) }),
      ]),
    },
    keys: { kubernetes: '0'.repeat(40), ...fieldPerRuntime(({ source }) => [source.key, '0'.repeat(40)]) },
    network: sampleNetwork(cluster),
    images: {},
  };
}

/** The network part of {@link sampleLock}, for sample hosts. */
function sampleNetwork(cluster: Cluster): NetworkLock {
  const facts = Object.fromEntries(cluster.nodes.map((node) => [node.name, sampleFacts(node)]));
  const { encapsulation: _, mtu: __, ...network } = cluster.network;
  const asked = resolveNetwork(cluster, facts, undefined);
  const found = 'field' in asked ? resolveNetwork({ ...cluster, network }, facts, undefined) : asked;
  if ('field' in found) throw new Error(found.summary);
  return found;
}

/** The sample cluster with one node, for when there is no cluster.yaml. */
export const SAMPLE_CLUSTER: Cluster = {
  name: 'harbour',
  kubernetes: '1.36',
  endpoint: { host: 'api.harbour.internal', port: 6443, kept: true },
  network: {
    plugin: 'flannel',
    kubeProxy: 'keep',
    pods: '10.244.0.0/16',
    services: '10.96.0.0/16',
    domain: 'cluster.local',
  },
  certificates: CERTIFICATE_DEFAULTS,
  runtime: DEFAULT_RUNTIME,
  etcd: ETCD_DEFAULTS,
  ssh: {},
  host: { ...HOST_DEFAULTS, ssh: { port: 22322, rootLogin: 'keys', passwords: false } },
  nodes: [{ name: 'cp-0', role: 'control-plane', address: '10.0.0.11', workloads: true }],
};

/** A step with its phase. */
export interface ListedStep {
  readonly phase: Phase;
  readonly step: Step;
}

/** The sample cluster with a worker, to see which nodes a phase is for. */
const WITH_WORKER: Cluster = {
  ...SAMPLE_CLUSTER,
  nodes: [
    ...SAMPLE_CLUSTER.nodes,
    { name: 'worker-0', role: 'worker', address: '10.0.0.21', workloads: true },
  ],
};

/** The sample cluster with three control planes behind a load balancer. */
const THREE_CONTROL_PLANES: Cluster = {
  ...SAMPLE_CLUSTER,
  endpoint: { host: 'api.example.com', port: 6443, kept: false },
  nodes: [0, 1, 2].map((n) => ({
    name: `cp-${n}`,
    role: 'control-plane',
    address: `10.0.0.${11 + n}`,
    workloads: false,
  })),
};

/** The same with a virtual IP address instead of a load balancer. */
const WITH_VIRTUAL_IP: Cluster = {
  ...THREE_CONTROL_PLANES,
  endpoint: { ...SAMPLE_CLUSTER.endpoint, virtual: { address: '10.0.0.10', routerId: 10 } },
};

const HTTPS = { domain: 'apps.example.com', email: 'ops@example.com' };
const SHOP = { host: 'shop.apps.example.com', namespace: 'default', service: 'shop', port: 80 };

/** The sample cluster with a load balancer and https. */
const WITH_PLATFORM: Cluster = {
  ...SAMPLE_CLUSTER,
  platform: { loadBalancer: { addresses: ['10.0.0.240-10.0.0.250'] }, https: HTTPS },
};

const DISK = '/dev/disk/by-id/nvme-EXAMPLE_S4EW0001';

/** Three control planes with a disk each. */
const WITH_CEPH: Cluster = {
  ...THREE_CONTROL_PLANES,
  nodes: THREE_CONTROL_PLANES.nodes.map((node) => ({ ...node, workloads: true })),
  platform: { storage: { engine: 'rook-ceph', disks: { 'cp-0': [DISK], 'cp-1': [DISK], 'cp-2': [DISK] } } },
};

/** Where a phase runs, in words: `every node`. */
export function placeOf(phase: Phase): string {
  if (phase.stage === 'operator') return 'your own machine';
  if (phase.stage === 'seat') return 'a control plane';
  const isFor = (cluster: Cluster): readonly boolean[] =>
    cluster.nodes.map((node) => phase.on(cluster).includes(node));
  const [first, worker] = isFor(WITH_WORKER);
  const [, second] = isFor(THREE_CONTROL_PLANES);
  if (first) return worker ? 'every node' : 'the first control plane';
  if (second) return worker ? 'every node but the first' : 'every control plane but the first';
  return 'every worker';
}

/**
 * All steps for a cluster, in order, with sample hosts. Each step is listed once, as it is for the first control plane, else the second
 * one, else the first worker.
 */
export function stepsForCluster(cluster: Cluster, lock: Lock = sampleLock(cluster)): readonly ListedStep[] {
  const hosts = Object.fromEntries(cluster.nodes.map((node) => [node.name, sampleFacts(node)]));
  const heads = [...controlPlanes(cluster).slice(0, 2), ...workers(cluster).slice(0, 1)];
  const seen = new Set<string>();
  return PHASES.flatMap((phase) => {
    const nodes =
      phase.stage === 'nodes' ? phase.on(cluster).filter((n) => heads.includes(n)) : heads.slice(0, 1);
    const steps = nodes.flatMap((node) =>
      phase.steps({ cluster, lock, node, facts: sampleFacts(node), hosts }),
    );
    return steps.filter(({ id }) => !seen.has(id) && seen.add(id)).map((step) => ({ phase, step }));
  });
}

/** Computes a value at the first call and keeps it. */
function once<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined;
  return () => (made ??= { value: make() }).value;
}

/** All steps for the sample cluster. */
export const sampleSteps: () => readonly ListedStep[] = once(() => stepsForCluster(SAMPLE_CLUSTER));

/** Steps that exist only with a certain setting in cluster.yaml, or for a certain command. */
export interface AdditionalSteps {
  /** The setting or command: `host.ipv6: absent`. */
  readonly choice: string;
  readonly steps: readonly ListedStep[];
}

const network = (change: Partial<Cluster['network']>): Cluster => ({
  ...SAMPLE_CLUSTER,
  network: { ...SAMPLE_CLUSTER.network, ...change },
});
const host = (change: Partial<Cluster['host']>): Cluster => ({
  ...SAMPLE_CLUSTER,
  host: { ...SAMPLE_CLUSTER.host, ...change },
});

/** Every setting that adds steps. Cilium is without kube-proxy, because this adds the most steps. */
const SETTINGS: readonly (readonly [choice: string, cluster: Cluster])[] = [
  ['nodes[].role: worker', WITH_WORKER],
  ['endpoint.address', { ...SAMPLE_CLUSTER, endpoint: THREE_CONTROL_PLANES.endpoint }],
  ['three control planes', THREE_CONTROL_PLANES],
  ['endpoint.virtualIP', WITH_VIRTUAL_IP],
  [
    'endpoint.balance',
    {
      ...WITH_VIRTUAL_IP,
      endpoint: {
        ...WITH_VIRTUAL_IP.endpoint,
        port: 8443,
        virtual: { address: '10.0.0.10', routerId: 10, balance: true },
      },
    },
  ],
  [
    'nodes[].labels and taints',
    {
      ...SAMPLE_CLUSTER,
      nodes: SAMPLE_CLUSTER.nodes.map((node) => ({
        ...node,
        labels: { disk: 'nvme' },
        taints: ['dedicated=database:NoSchedule'],
      })),
    },
  ],
  ['platform', WITH_PLATFORM],
  [
    'platform.loadBalancer: hostNetwork',
    { ...SAMPLE_CLUSTER, platform: { loadBalancer: 'hostNetwork', https: { domain: 'apps.example.com' } } },
  ],
  ['platform.storage.engine: rook-ceph', WITH_CEPH],
  ['platform.storage.engine: local', { ...SAMPLE_CLUSTER, platform: { storage: { engine: 'local' } } }],
  [
    'platform.storage.volumeGroup',
    { ...SAMPLE_CLUSTER, platform: { storage: { engine: 'local', volumeGroup: 'vg0' } } },
  ],
  [
    'platform.monitoring',
    { ...SAMPLE_CLUSTER, platform: { monitoring: { alerts: { slack: { variable: 'SLACK_URL' } } } } },
  ],
  ['platform.logging', { ...SAMPLE_CLUSTER, platform: { logging: {} } }],
  ['platform.managedBy', { ...SAMPLE_CLUSTER, platform: { managedBy: 'flux' } }],
  ['network.plugin: calico', network({ plugin: 'calico' })],
  ['network.plugin: cilium', network({ plugin: 'cilium', kubeProxy: 'replace' })],
  [
    'registries',
    {
      ...SAMPLE_CLUSTER,
      registries: {
        mirrors: [
          { of: 'registry.k8s.io', at: 'mirror.example.com/k8s', insecure: false },
          { of: 'ghcr.io', at: 'mirror.example.com/ghcr', insecure: false },
        ],
        logins: [{ at: 'mirror.example.com', user: 'puller', passwordFile: '~/.secrets/mirror' }],
      },
    },
  ],
  [
    'trust',
    {
      ...SAMPLE_CLUSTER,
      trust: [{ file: 'corporate-root-1a2b3c4d.crt', pem: 'the certificate', sha256: '0'.repeat(64) }],
    },
  ],
  [
    'proxy',
    {
      ...SAMPLE_CLUSTER,
      proxy: {
        http: 'http://proxy.example.com:3128',
        https: 'http://proxy.example.com:3128',
        noProxy: ['mirror.example.com'],
      },
    },
  ],
  [
    'etcd without snapshots and defragmentation',
    {
      ...SAMPLE_CLUSTER,
      etcd: {
        ...ETCD_DEFAULTS,
        defragment: 'never',
        snapshots: { ...ETCD_DEFAULTS.snapshots, every: 'never' },
      },
    },
  ],
  [
    'apiServer.anonymous, apiServer.args and kubelet.config',
    {
      ...SAMPLE_CLUSTER,
      apiServer: { anonymous: 'health', args: { 'event-ttl': '6h' } },
      kubelet: { config: { registryPullQPS: 10 } },
    },
  ],
  ['network.policies: ignore', network({ policies: 'ignore' })],
  ['runtime: containerd', { ...SAMPLE_CLUSTER, runtime: 'containerd' }],
  ['firewall.mode: enforce', { ...SAMPLE_CLUSTER, firewall: { mode: 'enforce', allow: [] } }],
  ['firewall.mode: none', { ...SAMPLE_CLUSTER, firewall: { mode: 'none', allow: [] } }],
  ['host.kernel: newer', host({ kernel: 'newer' })],
  ['host.swap: refuse', host({ swap: 'refuse' })],
  ['host.ipv6: absent', host({ ipv6: 'absent' })],
  ['host.ipv6: disabled', host({ ipv6: 'disabled' })],
  ['host.time.service: keep', host({ time: { ...SAMPLE_CLUSTER.host.time, service: 'keep' } })],
  ['host.ssh.rootLogin: never', host({ ssh: { ...SAMPLE_CLUSTER.host.ssh, rootLogin: 'never' } })],
];

/** The steps of a command that works on a cluster with add-ons. */
function platformSteps(phases: readonly Phase[]): readonly ListedStep[] {
  return WITH_PLATFORM.nodes.flatMap((node) => {
    const scene = {
      cluster: WITH_PLATFORM,
      lock: sampleLock(WITH_PLATFORM),
      node,
      facts: sampleFacts(node),
      hosts: {},
    };
    return phases.flatMap((phase) => phase.steps(scene).map((step) => ({ phase, step })));
  });
}

/** The steps that exist only when Ceph runs: for an old disk, an upgrade, the removal of a node, a wipe and a purge. */
function cephSteps(): readonly ListedStep[] {
  const [node] = WITH_CEPH.nodes;
  if (node === undefined) return [];
  const storage = ['OLD-UUID', 'UUID'].map((osd) => ({ path: DISK, osd }));
  const facts: Facts = { ...sampleFacts(node), member: true, storage, kubernetes: { kubelet: '1.35.0' } };
  const hosts = Object.fromEntries(WITH_CEPH.nodes.map(({ name }) => [name, facts]));
  const scene = { cluster: WITH_CEPH, lock: sampleLock(WITH_CEPH), node, facts, hosts };
  return [
    ...PHASES.filter(({ id }) => ['upgrade-check', 'addons', 'storage'].includes(id)),
    ...leavePhases({ name: 'worker-0', drained: true, despite: [], limit: 600 }),
    ...wipePhases(
      {
        host: node.name,
        device: '/dev/nvme1n1',
        paths: [DISK],
        bytes: 0,
        type: 'nvme',
        serial: 'S4EW0001',
        state: 'ceph',
        content: 'Ceph of this cluster',
      },
      'OLD-UUID',
    ),
    ...cephPurgePhases('- Namespace rook-ceph'),
  ].flatMap((phase) => phase.steps(scene).map((step) => ({ phase, step })));
}

/** The steps of `node remove`, for a control plane because it has the most steps. */
function removeSteps(): readonly ListedStep[] {
  const [node, other] = THREE_CONTROL_PLANES.nodes;
  if (node === undefined || other === undefined) return [];
  const facts = sampleFacts(node);
  const scene = {
    cluster: THREE_CONTROL_PLANES,
    lock: sampleLock(THREE_CONTROL_PLANES),
    node,
    facts,
    hosts: {},
  };
  const peer = `https://${other.address}:2380`;
  return leavePhases({ name: other.name, peer, drained: true, despite: [], limit: 600 }).flatMap((phase) =>
    phase.steps(scene).map((step) => ({ phase, step })),
  );
}

/** The checks of `node replace`, before it removes the old node. */
function replaceSteps(): readonly ListedStep[] {
  const [, node] = THREE_CONTROL_PLANES.nodes;
  if (node === undefined) return [];
  const scene = {
    cluster: THREE_CONTROL_PLANES,
    lock: sampleLock(THREE_CONTROL_PLANES),
    node,
    facts: sampleFacts(node),
    hosts: {},
  };
  const phase = rejoinPhase({ files: [FILES.hosts, FILES.kubeadm], joins: true });
  return phase.steps(scene).map((step) => ({ phase, step }));
}

/** The steps of `recover`, from a snapshot because this has the most steps. */
function recoverSteps(): readonly ListedStep[] {
  const [node, ...others] = THREE_CONTROL_PLANES.nodes;
  if (node === undefined) return [];
  const scene = {
    cluster: THREE_CONTROL_PLANES,
    lock: sampleLock(THREE_CONTROL_PLANES),
    node,
    facts: sampleFacts(node),
    hosts: {},
  };
  const names = others.map(({ name }) => name);
  const seen = new Set<string>();
  return recoverPhases({ snapshot: '/root/etcd.db', known: 0, others: names }).flatMap((phase) =>
    phase
      .steps(scene)
      .filter(({ id }) => !seen.has(id) && seen.add(id))
      .map((step) => ({ phase, step })),
  );
}

/** The steps that replace the container runtime, for one of several control planes because it has the most steps. */
function runtimeChangeSteps(): readonly ListedStep[] {
  const [node] = THREE_CONTROL_PLANES.nodes;
  const phase = PHASES.find(({ id }) => id === 'exchange');
  if (node === undefined || phase === undefined) return [];
  const cluster: Cluster = {
    ...THREE_CONTROL_PLANES,
    runtime: 'containerd',
    nodes: THREE_CONTROL_PLANES.nodes.map((one) => ({ ...one, workloads: true })),
  };
  const facts: Facts = { ...sampleFacts(node), member: true, runtimes: ['cri-o', 'containerd'] };
  const scene = { cluster, lock: sampleLock(cluster), node, facts, hosts: {} };
  return phase.steps(scene).map((step) => ({ phase, step }));
}

/** The steps of these phases while a cluster is upgraded, on a control plane with a virtual address and on a worker. */
function upgradeSteps(phases: readonly Phase[], away: readonly string[] = []): readonly ListedStep[] {
  const worker: Node = { name: 'worker-0', role: 'worker', address: '10.0.0.21', workloads: true };
  const nodes = [...WITH_VIRTUAL_IP.nodes, worker].map((node) => ({ ...node, workloads: true }));
  const cluster: Cluster = {
    ...WITH_VIRTUAL_IP,
    kubernetes: '1.37',
    network: network({ plugin: 'calico' }).network,
    nodes,
  };
  const lock = sampleLock(cluster);
  const before = { upgradeTo: lock.kubernetes, packages: sampleLock(SAMPLE_CLUSTER).packages };
  const factsOf = (node: Node): Facts => ({
    ...sampleFacts(node),
    member: true,
    kubernetes: { kubelet: '1.36.0', apiServer: '1.36.0', before },
  });
  const hosts = Object.fromEntries(nodes.map((node) => [node.name, factsOf(node)]));
  return phases.flatMap((phase) =>
    phase
      .on(cluster)
      .flatMap((node) => phase.steps({ cluster, lock, node, facts: factsOf(node), hosts, away }))
      .map((step) => ({ phase, step })),
  );
}

/** The steps that {@link sampleSteps} does not contain, each listed once, under the first setting that adds it. */
export const additionalSteps: () => readonly AdditionalSteps[] = once(() => {
  const seen = new Set(sampleSteps().map(({ step }) => step.id));
  const chosen = SETTINGS.map(([choice, cluster]) => {
    const steps = stepsForCluster(cluster).filter(({ step }) => !seen.has(step.id));
    for (const { step } of steps) seen.add(step.id);
    return { choice, steps };
  });
  const isNew = ({ step }: ListedStep): boolean => !seen.has(step.id) && Boolean(seen.add(step.id));
  return [
    ...chosen,
    { choice: 'a changed runtime', steps: runtimeChangeSteps() },
    {
      choice: 'a newer version of Kubernetes',
      steps: upgradeSteps(
        PHASES.filter(({ id }) => id.startsWith('upgrade')),
        ['cp-2'],
      ).filter(isNew),
    },
    { choice: 'landfall upgrade --rollback', steps: upgradeSteps(rollbackPhases('cp-0')).filter(isNew) },
    { choice: 'landfall node remove', steps: removeSteps().filter(isNew) },
    { choice: 'landfall node replace', steps: replaceSteps() },
    { choice: 'landfall recover', steps: recoverSteps() },
    {
      choice: 'landfall expose',
      steps: platformSteps(exposePhases(HTTPS, SHOP, exposeObjects(HTTPS, SHOP, 'UID'))),
    },
    {
      choice: 'landfall platform purge',
      steps: platformSteps([purgePhase('cert-manager', '- Namespace cert-manager')]).filter(isNew),
    },
    { choice: 'changes to a running Ceph', steps: cephSteps().filter(isNew) },
  ];
});

/** All steps of all settings, for explanations without a cluster.yaml. */
export function stepsOfAllSettings(): readonly ListedStep[] {
  return [...sampleSteps(), ...additionalSteps().flatMap(({ steps }) => steps)];
}
