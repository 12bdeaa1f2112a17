import type { Runtime } from './runtime.ts';
import type { SigningKey } from './signing-key.ts';
import type { DefaultsNumber } from './settings.ts';

/** An address of a host, from `ip -o addr`. */
export interface HostAddress {
  readonly device: string;
  readonly address: string;
  /** Prefix length in bits. */
  readonly prefix: number;
}

/** A network device with an address. */
export interface HostLink {
  readonly device: string;
  readonly mac: string;
  /** Bytes. */
  readonly mtu: number;
}

/** How to log in to a host. */
export interface SshFacts {
  /** What listens on the port: sshd, or systemd for it (`ssh.socket`, as on Ubuntu; then sshd ignores its own `Port`). */
  readonly by: 'service' | 'socket';
  /** The user that Landfall logs in as, before it becomes root. */
  readonly login: string;
  /** The ports of sshd before Landfall changed them; absent if it has not. */
  readonly before?: readonly number[];
  /** The current ports of sshd, if requested. */
  readonly ports?: readonly number[];
}

/** The facts of a host, read in one round trip. They decide what differs between releases and machines. */
export interface Facts {
  /** `ID` of os-release: debian, ubuntu. */
  readonly os: string;
  /** `VERSION_ID`: 12, 24.04. */
  readonly osVersion: string;
  /** `VERSION_CODENAME`: bookworm, noble. */
  readonly codename: string;
  /** `PRETTY_NAME`, for people. */
  readonly osName: string;
  /** The architecture as dpkg calls it: amd64, arm64. */
  readonly architecture: string;
  readonly kernel: string;
  readonly hostname: string;
  readonly cpus: number;
  /** Bytes of memory. */
  readonly memory: number;
  readonly cgroup: 1 | 2;
  readonly bootId: string;
  readonly machineId: string;
  /** The UUID of the machine from its firmware, in lower case; absent if there is none. */
  readonly productUuid?: string;
  readonly addresses: readonly HostAddress[];
  /** The devices of {@link addresses}. */
  readonly links: readonly HostLink[];
  /** The output of `systemd-detect-virt`: `none` on physical hardware; kvm, vmware, …; empty if unknown. */
  readonly virtualization: string;
  /** Destinations in `ip -4 route` with their devices, `default` included. */
  readonly routes: readonly { readonly to: string; readonly device: string }[];
  /** The source address of the default route, which is the default address of a node. */
  readonly defaultAddress?: string;
  readonly ssh?: SshFacts;
  /** Whether the host has a firewall from Landfall; absent if not. */
  readonly firewall?: true;
  /** The defaults that the kubeadm configuration of the host names; absent for the first ones. */
  readonly defaults?: DefaultsNumber;
  /** The names of the keys for Secrets, and `identity` for no encryption. The API server writes with the first one. */
  readonly encryptionKeys?: readonly string[];
  /** SHA-256 of the manifests of the network plugin that this host has downloaded. */
  readonly pluginFiles?: readonly string[];
  /** Whether the host has the folder for add-ons; absent if not. */
  readonly addons?: true;
  /** The disks and folders that the cluster has taken for volumes, oldest entry first. `osd` is the UUID of the Ceph daemon for a disk. */
  readonly storage?: readonly { readonly path: string; readonly osd?: string; readonly isMissing?: true }[];
  /** Whether keepalived is configured here; absent if not. */
  readonly keepalived?: true;
  /** Whether the host has completely joined a cluster; absent if not. */
  readonly member?: true;
  /** What an incomplete join has left on the host: etcd data, or kubelet credentials. Absent if there is nothing. */
  readonly remains?: readonly ('etcd' | 'kubelet')[];
  /** The API server in each of kubeadm's kubeconfigs, by file name in /etc/kubernetes; absent if there are none. */
  readonly servers?: Readonly<Record<string, string>>;
  /** When the host joined its cluster, or when the cluster was recovered (UTC, `2026-11-26T09:42:06Z`). */
  readonly epoch?: string;
  /** When the cluster was recovered from the data of this host, if it was. */
  readonly recovered?: string;
  /** Whether an unfinished recovery was started here. */
  readonly recovering?: true;
  /** Whether the host is a control plane with data from before the cluster was recovered. */
  readonly leftBehind?: true;
  /** The versions of Kubernetes on a node of the cluster. They differ while it is upgraded. */
  readonly kubernetes?: {
    /** The version of the kubelet package. */
    readonly kubelet?: string;
    /** The version in the manifest of the API server. */
    readonly apiServer?: string;
    /** Whether an upgrade of this node has begun and not finished. */
    readonly unfinished?: true;
    /** The version of the container runtime, if it has a release for each minor version of Kubernetes. */
    readonly runtime?: string;
    /** The versions of the packages before the last upgrade of this node, and the version that this upgrade led to. */
    readonly before?: { readonly upgradeTo: string; readonly packages: Readonly<Record<string, string>> };
  };
  /** The container runtimes that Landfall has installed; absent if there are none. */
  readonly runtimes?: readonly Runtime[];
  /** The lines of /etc/landfall-lab: how a lab host differs from a real server. Absent on every other host. */
  readonly lab?: readonly string[];
  /** The versions in upstream's repositories by package, newest first, if requested. */
  readonly available?: Readonly<Record<string, readonly string[]>>;
  /** Fingerprints of the signing keys that upstream's repositories provide, by repository, if requested. */
  readonly keys?: Readonly<Record<string, string>>;
  /** The signing keys of apt on the host, by repository. If it has none, the key from the repository, if requested. */
  readonly signingKeys?: Readonly<Record<string, SigningKey>>;
}
