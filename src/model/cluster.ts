import type { EtcdSettings } from './etcd.ts';
import type { Certificates } from './certificates.ts';
import type { Firewall } from './firewall.ts';
import type { PackageSettings } from './host-packages.ts';
import type { HostSettings } from './host-settings.ts';
import type { HostSsh } from './host-ssh.ts';
import type { Authority, Proxy } from './outside.ts';
import type { Registries } from './registries.ts';
import type { Runtime } from './runtime.ts';
import type { KubeletSettings, Settings, SettingSections, SomeOf } from './settings.ts';
import type { Platform } from './platform.ts';
import type { UpgradePolicy } from './upgrade-policy.ts';

/** What a node does: run the control plane, or only workloads. */
export type Role = 'control-plane' | 'worker';

/** The network plugins Landfall installs, and `none`. */
export const NETWORK_PLUGINS = ['flannel', 'calico', 'cilium', 'none'] as const;

/** One of {@link NETWORK_PLUGINS}. */
export type NetworkPlugin = (typeof NETWORK_PLUGINS)[number];

/**
 * How pod packets reach other nodes: always inside UDP (`vxlan`), inside UDP only to nodes in another subnet (`cross-subnet`), or without
 * encapsulation (`none`).
 */
export const ENCAPSULATIONS = ['vxlan', 'cross-subnet', 'none'] as const;

/** One of {@link ENCAPSULATIONS}. */
export type Encapsulation = (typeof ENCAPSULATIONS)[number];

/** Whether kube-proxy implements Services, or the network plugin replaces it. */
export const KUBE_PROXY_MODES = ['keep', 'replace'] as const;

/** One of {@link KUBE_PROXY_MODES}. */
export type KubeProxyMode = (typeof KUBE_PROXY_MODES)[number];

/** A node of the cluster, as in cluster.yaml. */
export interface Node {
  /** The Kubernetes node name: a lower-case RFC 1123 label. */
  readonly name: string;
  readonly role: Role;
  /** An IP address, a DNS name, or an alias of the user's ssh_config. */
  readonly address: string;
  /** The address for traffic between nodes, if `address` is not an IP address or is another one. */
  readonly internalAddress?: string;
  /** Whether a control plane also runs normal workloads. Always true for a worker. */
  readonly workloads: boolean;
  /** Labels of the node. Other labels are kept. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Taints of the node, in the format of kubectl: `dedicated=db:NoSchedule`. Other taints are kept. */
  readonly taints?: readonly string[];
  /** The container runtime of this node, if it differs from the cluster's. */
  readonly runtime?: Runtime;
  /** The settings of kubelet that differ from the cluster's. */
  readonly kubelet?: Partial<KubeletSettings>;
  /** Whether etcd's disk on this node may be slower than etcd recommends. */
  readonly slowDisk?: boolean;
  /** A pinned host key as in known_hosts without the host: `ssh-ed25519 AAAA…`. */
  readonly hostKey?: string;
}

/** How Landfall connects to the hosts. Missing settings come from the user's ssh_config. */
export interface SshOptions {
  readonly user?: string;
  readonly port?: number;
  /** An ssh_config file to use instead of the user's own; a path relative to cluster.yaml. */
  readonly config?: string;
  readonly identityFile?: string;
}

/** The settings of the hosts. */
export type Host = HostSettings &
  PackageSettings & {
    /** The settings of sshd. Missing ones are not changed. */
    readonly ssh?: HostSsh;
  };

/** A virtual IP address. One control plane at a time has it. */
export interface VirtualAddress {
  readonly address: string;
  /** The network device for it on every control plane. Default: the device with the node's address. */
  readonly interface?: string;
  /** The VRRP router id, which separates it from other virtual addresses in the network: 1 to 255. */
  readonly routerId: number;
  /** Whether HAProxy on the current control plane forwards to all API servers. Otherwise its own API server answers. */
  readonly balance?: boolean;
}

/** The contents of cluster.yaml with its defaults, except those that `settingsOf` adds. It contains no secrets. */
export interface Cluster extends SomeOf<SettingSections> {
  readonly name: string;
  /** A minor (`1.36`) or an exact version (`1.36.3`). The {@link Lock} records the exact version. */
  readonly kubernetes: string;
  /** The version in cluster.yaml, if it takes several upgrades to reach. {@link kubernetes} is then the next one. */
  readonly finalKubernetes?: string;
  /** Absent if not set. */
  readonly upgrade?: UpgradePolicy;
  readonly platform?: Platform;
  /** The controlPlaneEndpoint of kubeadm: a name and a port that do not depend on a single node. */
  readonly endpoint: {
    readonly host: string;
    readonly port: number;
    /** True if Landfall adds the name to /etc/hosts on each node, because no DNS server has it. */
    readonly kept: boolean;
    /**
     * The virtual address of the name, so that it does not depend on the first control plane. Default: the address of that control plane.
     */
    readonly virtual?: VirtualAddress;
    /** More names and IPv4 addresses of the API server. */
    readonly names?: readonly string[];
  };
  readonly certificates: Certificates;
  readonly network: {
    readonly plugin: NetworkPlugin;
    /** The user's choice. By default Landfall chooses it once from the facts and records it in the {@link Lock}. */
    readonly encapsulation?: Encapsulation;
    /**
     * The MTU of pods in bytes, if the user has set it. By default Landfall chooses it from the facts and records it in the {@link Lock}.
     */
    readonly mtu?: number;
    readonly kubeProxy: KubeProxyMode;
    readonly policies?: Settings['network']['policies'];
    /** The CIDR for pod addresses. */
    readonly pods: string;
    /** The CIDR for Service addresses. */
    readonly services: string;
    readonly domain: string;
  };
  /** The container runtime of every node without its own setting. */
  readonly runtime: Runtime;
  readonly etcd: EtcdSettings;
  /** Mirrors and logins for images; absent if not set. */
  readonly registries?: Registries;
  /** Certificate authorities trusted in addition to the distribution's; absent if not set. */
  readonly trust?: readonly Authority[];
  /** Absent if the hosts need no proxy. */
  readonly proxy?: Proxy;
  /** Absent if not set. */
  readonly firewall?: Firewall;
  readonly ssh: SshOptions;
  /** The settings of the hosts. */
  readonly host: Host;
  /** The lab of the hosts, if they are lab hosts. */
  readonly lab?: string;
  readonly nodes: readonly Node[];
}

/** The endpoint in the format of kubeadm: `api.harbour.internal:6443`. */
export function endpointOf({ endpoint }: Pick<Cluster, 'endpoint'>): string {
  return `${endpoint.host}:${endpoint.port}`;
}

/** The endpoint in the format of a kubeconfig: `https://api.harbour.internal:6443`. */
export function endpointServer(cluster: Pick<Cluster, 'endpoint'>): string {
  return `https://${endpointOf(cluster)}`;
}

/** The kubeconfig of a node that contains the endpoint. The others on a control plane use the local API server. */
export function endpointKubeconfig({ role }: Pick<Node, 'role'>): 'admin.conf' | 'kubelet.conf' {
  return role === 'worker' ? 'kubelet.conf' : 'admin.conf';
}

/** Whether the cluster is initialized on this node. All other nodes join it. */
export function isFirstControlPlane(cluster: Cluster, { name }: Pick<Node, 'name'>): boolean {
  return controlPlanes(cluster)[0]?.name === name;
}

/** The control planes that join the first one, in the order of cluster.yaml. */
export function joiningControlPlanes(cluster: Cluster): readonly Node[] {
  return controlPlanes(cluster).slice(1);
}

/** The nodes that only run workloads, in the order of cluster.yaml. */
export function workers(cluster: Cluster): readonly Node[] {
  return cluster.nodes.filter((node) => node.role === 'worker');
}

/** The nodes that run the control plane, in the order of cluster.yaml. */
export function controlPlanes(cluster: Cluster): readonly Node[] {
  return cluster.nodes.filter((node) => node.role === 'control-plane');
}
