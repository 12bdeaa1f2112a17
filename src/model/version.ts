/** A Kubernetes version: only a minor (`1.36`) or an exact one (`1.36.3`). The major is always 1. */
export interface Version {
  readonly minor: number;
  /** Absent for any patch of the minor. */
  readonly patch?: number;
}

/**
 * The minors that Landfall installs, oldest first: those that upstream supports (kubernetes.io/releases) and whose kubeadm supports
 * v1beta4.
 */
export const SUPPORTED_MINORS = [35, 36, 37] as const;

/**
 * The default for a new cluster: the second newest minor. Network plugins, storage and certificate managers support a minor only some
 * months after its release, so many add-ons do not work with the newest one yet.
 */
export const DEFAULT_MINOR = 36;

/** The end-of-life date of each minor, ISO 8601; from endoflife.date and the release pages. */
export const END_OF_LIFE: Readonly<Record<number, string>> = {
  27: '2024-06-28',
  30: '2025-07-15',
  31: '2025-11-11',
  32: '2026-02-28',
  33: '2026-06-28',
  34: '2026-10-27',
  35: '2027-02-28',
  36: '2027-06-28',
  37: '2027-10-28',
};

const VERSION = /^1\.(0|[1-9]\d?)(?:\.(0|[1-9]\d{0,2}))?$/;

/** Parses `1.36` or `1.36.3`, without a leading v; undefined for anything else, including pre-releases. */
export function parseVersion(text: string): Version | undefined {
  const [, minor, patch] = VERSION.exec(text) ?? [];
  if (minor === undefined) return undefined;
  return patch === undefined ? { minor: Number(minor) } : { minor: Number(minor), patch: Number(patch) };
}

/** `1.36` or `1.36.3`. */
export function formatVersion(version: Version): string {
  return version.patch === undefined ? formatMinor(version.minor) : `1.${version.minor}.${version.patch}`;
}

/** 36 → `1.36`. */
export function formatMinor(minor: number): string {
  return `1.${minor}`;
}

/** Whether an exact version matches the setting: any patch of a minor, or exactly this version. */
export function matchesVersion(wish: Version, exact: Version): boolean {
  return wish.minor === exact.minor && (wish.patch === undefined || wish.patch === exact.patch);
}

/** The kind of change from one version to another; `far` is more than one minor up. */
export type VersionChange = 'same' | 'patch' | 'minor' | 'down' | 'far';

/** The kind of change from an exact version to the one that is set. If only a minor is set, any of its patches counts as `same`. */
export function versionChange(from: Version, wish: Version): VersionChange {
  if (matchesVersion(wish, from)) return 'same';
  if (wish.minor === from.minor) return (wish.patch ?? 0) > (from.patch ?? 0) ? 'patch' : 'down';
  if (wish.minor < from.minor) return 'down';
  return wish.minor === from.minor + 1 ? 'minor' : 'far';
}

/** How many minors a kubelet can be older than its API server (kubernetes.io/releases/version-skew-policy). */
export const KUBELET_MINORS_BEHIND = 3;

/** Whether a kubelet supports an API server: never newer, and at most three minors older. Patches do not matter. */
export function kubeletFits(apiServer: Version, kubelet: Version): boolean {
  const behind = apiServer.minor - kubelet.minor;
  return behind >= 0 && behind <= KUBELET_MINORS_BEHIND;
}

/** Whether a kubeadm supports a cluster of this version: its own minor or the one before. */
export function kubeadmFits(kubeadm: Version, cluster: Version): boolean {
  const behind = kubeadm.minor - cluster.minor;
  return behind === 0 || behind === 1;
}

/** Why Landfall does not install this minor or exact version; undefined if it does, and for other texts. */
export function whyUnsupported(text: string): string | undefined {
  const wish = parseVersion(text);
  const minors: readonly number[] = SUPPORTED_MINORS;
  if (wish === undefined || minors.includes(wish.minor)) return undefined;
  const title = `Kubernetes ${formatMinor(wish.minor)}`;
  return wish.minor < Math.max(...minors)
    ? `${title} has reached its end of life`
    : `${title} is too new for this version of Landfall`;
}
