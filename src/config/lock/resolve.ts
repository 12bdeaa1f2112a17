import type { Cluster } from '../../model/cluster.ts';
import {
  KUBERNETES_PACKAGES,
  type Lock,
  type PinnedPackage,
  RELEASE_PACKAGES,
  type RuntimePackage,
} from '../../model/lock.ts';
import { listVersions, newestFirst, newestOf, noPackage } from '../../model/newest.ts';
import type { PackageVersion } from '../../model/package-version.ts';
import { Problem } from '../../model/problem.ts';
import { releasesOf } from '../../model/runtime.ts';
import { isFingerprint } from '../../model/signing-key.ts';
import { formatMinor, versionChange, parseVersion, type Version } from '../../model/version.ts';
import { type HeldLock, lockedPackages, meetsVersion, type ResolvedPackages } from './lock.ts';

/** The versions of each package in the repositories. */
type Available = Readonly<Record<string, readonly string[]>>;

/**
 * Chooses the package versions. A lock that matches cluster.yaml is kept, even if there are newer versions. Otherwise
 * kubeadm, kubelet and kubectl get the newest matching version that all three have. cri-tools and kubernetes-cni get
 * the newest version in the repository. Each container runtime chooses its own version. A runtime that is missing in
 * the lock is added to it.
 * @param available the versions of each package in the repositories of the Kubernetes minor version, in any order
 * @param keys the fingerprints of the signing keys as downloaded now, by repository: `kubernetes`, `crio`, `docker`
 * @param held the content of the lock file, if there is one
 * @param isRenewed choose the newest versions although the lock matches cluster.yaml
 * @returns the new lock without its network, or a problem `version/…`: exit code 1, or 5 if the version in the lock
 * cannot be upgraded to the new one
 */
export function resolve(
  cluster: Cluster,
  available: Available,
  keys: Readonly<Record<string, string>>,
  held?: HeldLock,
  isRenewed = false,
): ResolvedPackages | Problem {
  const whole = held && !isRenewed ? lockedPackages(cluster, held) : undefined;
  if (whole !== undefined) return whole;
  const fetched = fetchedKeys(cluster, keys);
  if (fetched instanceof Problem) return fetched;
  const wanted = parseVersion(cluster.kubernetes);
  if (wanted === undefined) throw new Error(`${cluster.kubernetes} was not checked before it was resolved`);
  const same = held !== undefined && !isRenewed && meetsVersion(cluster, held) ? held : undefined;
  const refused = held && same === undefined && checkUpgrade(wanted, cluster.kubernetes, held.kubernetes);
  if (refused instanceof Problem) return refused;
  const chosen = same ?? choose(wanted, cluster.kubernetes, available);
  if (chosen instanceof Problem) return chosen;
  const runtimes = chooseRuntimes(cluster, chosen.kubernetes, available, same?.packages ?? {});
  if (runtimes instanceof Problem) return runtimes;
  const { kubernetes, packages } = chosen;
  return {
    kubernetes,
    packages: { ...packages, ...runtimes },
    // All minor versions use the same keys. Keys that were accepted once stay accepted, and no others are.
    keys: { ...fetched, ...held?.keys },
    images: held?.kubernetes === kubernetes ? held.images : pluginImages(held),
  };
}

/** The digests that another version of Kubernetes does not change: those of the network plugin. */
function pluginImages(held: HeldLock | undefined): Lock['images'] {
  const used = held?.network?.images ?? [];
  return Object.fromEntries(Object.entries(held?.images ?? {}).filter(([name]) => used.includes(name)));
}

/** The fingerprints of the signing keys for this cluster. */
function fetchedKeys(cluster: Cluster, keys: Readonly<Record<string, string>>): Lock['keys'] | Problem {
  const kubernetes = keys['kubernetes'] ?? '';
  if (!isFingerprint(kubernetes)) return noKey('Kubernetes');
  const own = releasesOf(cluster);
  const lacking = own.find(({ source }) => !isFingerprint(keys[source.key] ?? ''));
  if (lacking !== undefined) return noKey(lacking.title);
  return { kubernetes, ...Object.fromEntries(own.map(({ source }) => [source.key, keys[source.key]])) };
}

/** A Kubernetes version and its packages. */
type Chosen = Pick<ResolvedPackages, 'kubernetes' | 'packages'>;

function choose(wanted: Version, text: string, available: Available): Chosen | Problem {
  const of = (name: PinnedPackage) => available[name] ?? [];
  const empty = KUBERNETES_PACKAGES.find((name) => newestFirst(of(name)).length === 0);
  if (empty !== undefined) return noPackage(empty, wanted);
  const [kubeadm, ...others] = RELEASE_PACKAGES.map((name) => newestFirst(of(name)));
  const upstream = (kubeadm ?? [])
    .map((version) => version.upstream)
    .find(
      (one) => meets(one, wanted) && others.every((list) => list.some((version) => version.upstream === one)),
    );
  const exact = upstream === undefined ? undefined : parseVersion(upstream);
  if (upstream === undefined || exact === undefined) return noVersion(text, kubeadm ?? [], others);
  const own = (name: PinnedPackage) => newestOf(of(name), exact)?.text ?? '';
  const newest = (name: PinnedPackage) => newestFirst(of(name))[0]?.text ?? '';
  return {
    kubernetes: upstream,
    packages: {
      kubeadm: own('kubeadm'),
      kubelet: own('kubelet'),
      kubectl: own('kubectl'),
      'cri-tools': newest('cri-tools'),
      'kubernetes-cni': newest('kubernetes-cni'),
    },
  };
}

/** The packages of all container runtimes in the cluster. Versions that are already known are kept. */
function chooseRuntimes(
  cluster: Cluster,
  kubernetes: string,
  available: Available,
  known: Partial<Lock['packages']>,
): Partial<Record<RuntimePackage, string>> | Problem {
  const minor = parseVersion(kubernetes)?.minor ?? 0;
  const chosen: Partial<Record<RuntimePackage, string>> = {};
  for (const { packageName, chooseVersion } of releasesOf(cluster)) {
    const version = known[packageName] ?? chooseVersion(available[packageName] ?? [], { minor });
    if (version instanceof Problem) return version;
    chosen[packageName] = version;
  }
  return chosen;
}

function meets(upstream: string, wanted: Version): boolean {
  return newestOf([`${upstream}-0.0`], wanted) !== undefined;
}

function checkUpgrade(wanted: Version, text: string, from: string): Problem | undefined {
  const has = parseVersion(from);
  const direction = has === undefined ? 'same' : versionChange(has, wanted);
  if (direction !== 'down' && direction !== 'far') return undefined;
  return new Problem({
    code: 'version/skew',
    exit: 5,
    summary: `Kubernetes cannot be changed from ${from} to ${text}`,
    why:
      direction === 'down'
        ? 'a cluster cannot go back to an older version: older API servers cannot read objects that a newer one has stored'
        : 'control planes can be upgraded by only one minor version at a time',
    try:
      direction === 'down'
        ? `kubernetes: "${from}"`
        : `kubernetes: "${formatMinor((has?.minor ?? 0) + 1)}"   first`,
  });
}

function noKey(repository: string): Problem {
  return new Problem({
    code: 'repository/key',
    summary: `the signing key of the ${repository} repository could not be downloaded`,
    why: 'hosts accept packages only with this key, and landfall.lock records its fingerprint',
    try: 'check that the first host can connect to the repository, and that no proxy answers with its own page',
  });
}

function noVersion(
  text: string,
  kubeadm: readonly PackageVersion[],
  others: readonly (readonly PackageVersion[])[],
): Problem {
  const whole = [...new Set(kubeadm.map((version) => version.upstream))].filter((upstream) =>
    others.every((list) => list.some((version) => version.upstream === upstream)),
  );
  const [newest] = whole;
  return new Problem({
    code: 'version/not-available',
    summary: `Kubernetes ${text} is not in the package repository`,
    saw: `newest first: ${listVersions(whole)}`,
    why: 'packages appear hours or days after a release, and later on mirrors',
    try:
      newest === undefined
        ? 'wait, and run the command again'
        : `kubernetes: "${newest}"   or wait for ${text}`,
  });
}
