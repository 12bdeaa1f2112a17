import type { Encapsulation, NetworkPlugin } from './cluster.ts';
import { type KnownRelease, RUNTIME_RELEASES } from './runtime.ts';
import type { CephSize } from './storage.ts';
import type { DefaultsNumber } from './settings.ts';

/** These packages always have the version of Kubernetes. */
export const RELEASE_PACKAGES = ['kubeadm', 'kubelet', 'kubectl'] as const;

/** The packages of the Kubernetes repository that every node has. */
export const KUBERNETES_PACKAGES = [...RELEASE_PACKAGES, 'cri-tools', 'kubernetes-cni'] as const;

/** The Debian packages whose versions Landfall pins. A lock contains only those runtimes that the nodes use. */
export const PINNED_PACKAGES = [
  ...KUBERNETES_PACKAGES,
  ...Object.values(RUNTIME_RELEASES).map(({ packageName }) => packageName),
] as const;

/** One of {@link PINNED_PACKAGES}. */
export type PinnedPackage = (typeof PINNED_PACKAGES)[number];

/** One of {@link KUBERNETES_PACKAGES}. */
export type KubernetesPackage = (typeof KUBERNETES_PACKAGES)[number];

/** The package of a container runtime. */
export type RuntimePackage = KnownRelease['packageName'];

/** The exact version and settings of the network plugin. */
export interface NetworkLock {
  readonly plugin: NetworkPlugin;
  /** The release, without a leading v; absent for `none`, as are the fields below. */
  readonly version?: string;
  readonly encapsulation?: Encapsulation;
  /** The MTU of pods in bytes. */
  readonly mtu?: number;
  /** SHA-256 (hex) of the files from upstream, by URL. */
  readonly files: Readonly<Record<string, string>>;
  /** The images of the plugin: full references. */
  readonly images: readonly string[];
}

/** A chart, a manifest or a program, with the checksum of its first download. */
export interface Pin {
  /** A URL, or the paths of the user's files. */
  readonly source: string;
  readonly version?: string;
  readonly sha256: string;
}

/** The contents of landfall.lock: the exact versions that were chosen for cluster.yaml. It is kept in git beside that file. */
export interface Lock {
  /** The exact Kubernetes version, without a leading v: `1.36.3`. */
  readonly kubernetes: string;
  /** The defaults that the cluster was created with; absent for the first ones. */
  readonly defaults?: DefaultsNumber;
  /** Debian package versions with revision: `1.36.3-1.1`. A runtime can have a format of its own. */
  readonly packages: Readonly<Record<KubernetesPackage, string> & Partial<Record<RuntimePackage, string>>>;
  /**
   * Fingerprints of the accepted signing keys, by repository; for runtimes only those in use. A lock from an earlier version contains
   * SHA-256 sums of the key files instead, which `withFingerprints` replaces.
   */
  readonly keys: Readonly<{ kubernetes: string } & Partial<Record<KnownRelease['source']['key'], string>>>;
  readonly network: NetworkLock;
  /** What the section `platform` installs, by name; absent without that section. */
  readonly addons?: Readonly<Record<string, Pin>>;
  /** The size that fitted the machines when Ceph was installed. */
  readonly cephSize?: CephSize;
  /** Image digests (`sha256:…`) by full reference, from the first pull; empty until then. */
  readonly images: Readonly<Record<string, string>>;
}
