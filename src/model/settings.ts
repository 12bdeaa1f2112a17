/* The settings of the components of Kubernetes: what cluster.yaml can say about them, and their defaults. */

/** The Pod Security Standards, from the weakest to the strictest. */
export const POD_SECURITY_LEVELS = ['privileged', 'baseline', 'restricted'] as const;

/** Flags of a component by name, without the dashes. */
export type Args = Readonly<Record<string, string | number | boolean>>;

/** Fields of a configuration file of Kubernetes, which Landfall passes on. */
export type UpstreamFields = Readonly<Record<string, unknown>>;

/** The settings of a kubelet. A node can have its own. */
export interface KubeletSettings {
  readonly reserved: 'auto' | 'none';
  /** -1 for no limit. */
  readonly podPids: number;
  readonly seccomp: boolean;
  readonly shutdownSeconds: number;
  readonly parallelPulls: number;
  readonly imageCleanupPercent: number;
  readonly maxPods: number;
  readonly config: UpstreamFields;
}

/** The sections of cluster.yaml with these settings. `config/schema/components.ts` and `security.ts` describe each field. */
export interface SettingSections {
  readonly audit: {
    readonly enabled: boolean;
    readonly days: number;
    readonly files: number;
    readonly megabytes: number;
    readonly rules: readonly UpstreamFields[];
  };
  readonly secrets: {
    readonly encryption: 'secretbox' | 'none';
    readonly keyVersion: number;
    readonly fileModes: 'strict' | 'keep';
  };
  readonly admission: {
    readonly podSecurity: (typeof POD_SECURITY_LEVELS)[number];
    readonly exempt: readonly string[];
    readonly plugins: readonly string[];
  };
  readonly metrics: {
    readonly listen: 'cluster' | 'localhost';
    readonly from: readonly string[];
    readonly profiling: boolean;
    readonly server: boolean;
  };
  readonly apiServer: {
    readonly anonymous: 'all' | 'health';
    readonly failoverSeconds: number;
    readonly args: Args;
  };
  readonly controllerManager: { readonly args: Args };
  readonly scheduler: { readonly args: Args };
  readonly kubelet: KubeletSettings;
  readonly kubeProxy: { readonly config: UpstreamFields };
  readonly coredns: { readonly spread: boolean; readonly replicas?: number };
}

/** All settings, each with a value. */
export interface Settings extends SettingSections {
  readonly network: { readonly policies: 'enforce' | 'ignore' };
}

/** Some fields of some sections. */
export type SomeOf<Sections> = { readonly [Name in keyof Sections]?: Partial<Sections[Name]> };

/** The numbers for the sets of defaults after the first one. Each set has all changes of those before it. */
export const DEFAULTS_NUMBERS = [2, 3] as const;

export type DefaultsNumber = (typeof DEFAULTS_NUMBERS)[number];

/** The defaults of a new cluster. */
export const NEWEST_DEFAULTS: DefaultsNumber = 3;

/** What decides the settings of a cluster: its cluster.yaml, and the defaults that it was created with. */
export interface SettingSources {
  readonly cluster: SomeOf<Settings> & {
    readonly network: { readonly plugin: string };
    readonly platform?: { readonly monitoring?: object };
  };
  readonly lock: { readonly defaults?: DefaultsNumber };
}

/** The defaults of a cluster whose landfall.lock has no `defaults`. With them, every component behaves as kubeadm sets it up. */
export const FIRST_DEFAULTS: Settings = {
  audit: { enabled: false, days: 30, files: 10, megabytes: 100, rules: [] },
  secrets: { encryption: 'none', keyVersion: 1, fileModes: 'keep' },
  admission: {
    podSecurity: 'privileged',
    exempt: ['longhorn-system', 'metallb-system', 'openebs', 'rook-ceph'],
    plugins: [],
  },
  metrics: { listen: 'localhost', from: [], profiling: true, server: false },
  apiServer: { anonymous: 'all', failoverSeconds: 300, args: {} },
  controllerManager: { args: {} },
  scheduler: { args: {} },
  kubelet: {
    reserved: 'none',
    podPids: -1,
    seccomp: false,
    shutdownSeconds: 0,
    parallelPulls: 1,
    imageCleanupPercent: 85,
    maxPods: 110,
    config: {},
  },
  kubeProxy: { config: {} },
  coredns: { spread: false },
  network: { policies: 'ignore' },
};

/** A field for which new clusters have another default than {@link FIRST_DEFAULTS}. */
export type NewDefault = {
  [Name in keyof Settings]: {
    readonly section: Name;
    readonly field: keyof Settings[Name];
    readonly value: string | number | boolean;
    /** The first set of defaults that has it; 2 if absent. */
    readonly since?: DefaultsNumber;
    /** What the cluster gains, as a noun. */
    readonly gain: string;
    /** What can stop working when a running cluster gets the value. */
    readonly caution?: string;
  };
}[keyof Settings];

/** What `defaults` in landfall.lock stands for, the most important first. A change of a value needs a new number. */
export const NEW_DEFAULTS: readonly NewDefault[] = [
  {
    section: 'audit',
    field: 'enabled',
    value: true,
    gain: 'an audit log',
    caution: 'takes up to 1.1 GB on each control plane',
  },
  {
    section: 'secrets',
    field: 'encryption',
    value: 'secretbox',
    gain: 'encrypted Secrets',
    caution: 'your own etcd backups need the key file from now on',
  },
  { section: 'secrets', field: 'fileModes', value: 'strict', gain: 'keys that only root can read' },
  {
    section: 'admission',
    field: 'podSecurity',
    value: 'baseline',
    gain: 'Pod Security',
    caution: 'new namespaces refuse privileged pods; existing ones do not',
  },
  {
    section: 'network',
    field: 'policies',
    value: 'enforce',
    gain: 'NetworkPolicies that work',
    caution: 'NetworkPolicies that already exist begin to block connections',
  },
  {
    section: 'kubelet',
    field: 'reserved',
    value: 'auto',
    gain: 'memory and CPU for the system',
    caution: 'on a full node, kubelet stops the pods that no longer fit',
  },
  {
    section: 'kubelet',
    field: 'podPids',
    value: 4096,
    gain: 'a limit of processes in a pod',
    caution: 'threads count too',
  },
  {
    section: 'kubelet',
    field: 'seccomp',
    value: true,
    gain: 'seccomp for all pods',
    caution: 'new containers cannot use rare system calls',
  },
  {
    section: 'kubelet',
    field: 'shutdownSeconds',
    value: 30,
    gain: 'time for pods at a shutdown',
    caution: 'pods without a controller do not start again after your own reboots',
  },
  {
    section: 'apiServer',
    field: 'failoverSeconds',
    value: 60,
    gain: 'faster failover',
    caution: 'new pods are deleted when their node is down for about two minutes',
  },
  { section: 'coredns', field: 'spread', value: true, gain: 'CoreDNS on different nodes' },
  { section: 'metrics', field: 'listen', value: 'cluster', gain: 'metrics for monitoring' },
  { section: 'metrics', field: 'profiling', value: false, gain: 'no profiling endpoints' },
  { section: 'metrics', field: 'server', value: true, since: 3, gain: 'kubectl top and autoscaling' },
];

/** The names of the {@link SettingSections}. */
export const SETTING_SECTIONS = Object.keys(FIRST_DEFAULTS).filter(
  (name) => name !== 'network',
) as readonly (keyof SettingSections)[];

/** The fields of a section for which Landfall has a value: from cluster.yaml, or because the cluster has the new defaults. */
export function chosenSettings<Name extends keyof Settings>(
  { cluster, lock }: SettingSources,
  name: Name,
): Partial<Settings[Name]> {
  // Prometheus needs the metrics ports, also in an older cluster.
  const applies = ({ field, since = 2 }: NewDefault): boolean =>
    (lock.defaults ?? 1) >= since || (field === 'listen' && cluster.platform?.monitoring !== undefined);
  const defaults = NEW_DEFAULTS.filter((one) => one.section === name && applies(one));
  const written: SomeOf<Settings> = cluster;
  return {
    ...Object.fromEntries(defaults.map(({ field, value }) => [field, value])),
    ...written[name],
  } as Partial<Settings[Name]>;
}

/** All fields of a section, as they apply to a cluster. */
export function settingsOf<Name extends keyof Settings>(sources: SettingSources, name: Name): Settings[Name] {
  return { ...FIRST_DEFAULTS[name], ...chosenSettings(sources, name) };
}

/** The new defaults that a cluster does not have, and about which its cluster.yaml says nothing. */
export function missingDefaults(sources: SettingSources): readonly NewDefault[] {
  return NEW_DEFAULTS.filter(
    ({ section, field }) =>
      !(field in chosenSettings(sources, section)) &&
      (section !== 'network' || sources.cluster.network.plugin === 'flannel'),
  );
}
