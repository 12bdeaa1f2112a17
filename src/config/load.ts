import type { Cluster } from '../model/cluster.ts';
import type { Lock } from '../model/lock.ts';
import { type Place, Problem, Problems } from '../model/problem.ts';
import { upgradeHops } from '../model/upgrade.ts';
import { formatVersion, parseVersion } from '../model/version.ts';
import { checkCertificates } from './checks/certificates.ts';
import { checkEndpoint } from './checks/endpoint.ts';
import { checkEtcd } from './checks/etcd.ts';
import { complete } from './schema/defaults.ts';
import { type ListFiles, readManifests } from './checks/manifests.ts';
import { checkPlatform } from './checks/platform.ts';
import { documentsAt, lockPath, pathFrom, readText } from './text/file.ts';
import { checkFirewall } from './checks/firewall.ts';
import { foreign } from './form/foreign.ts';
import { type HeldLock, lockedFor, readLock } from './lock/lock.ts';
import { checkHostSsh } from './checks/host-ssh.ts';
import { checkMembers } from './checks/nodes.ts';
import { checkNetworks } from './checks/networks.ts';
import { withOddCharacters } from './text/odd-characters.ts';
import { type Page, placeAt } from './form/page.ts';
import { clusterFile } from './schema/cluster.ts';
import { checkShape } from './form/shape.ts';
import { checkPurge } from './checks/purge.ts';
import { checkProxy } from './checks/proxy.ts';
import { checkRegistries } from './checks/registries.ts';
import { checkRuntime } from './checks/runtime.ts';
import type { Text } from './text/text.ts';
import { checkPlugin } from './checks/plugin.ts';
import { checkSettings } from './checks/settings.ts';
import { checkTaints } from './checks/taints.ts';
import { checkTime } from './checks/time.ts';
import { type Path, readTree } from './text/tree.ts';
import { type ReadFile, readTrust } from './checks/trust.ts';
import { checkVersion, type LockedVersion } from './checks/versions.ts';
import { checkVirtualIP } from './checks/virtual-ip.ts';

/** A valid cluster.yaml, with the places of its values. */
export interface Reading {
  readonly cluster: Cluster;
  /** The text of the file without a byte order mark, followed by what identifies the files that it refers to. */
  readonly source: string;
  /** The place of a value, or of its nearest parent, for problems that are found later: `['nodes', 0, 'address']`. */
  readonly place: (path: Path, label?: string) => Place;
}

/** A cluster.yaml and its lock file. */
export interface Loaded extends Reading {
  readonly file: string;
  readonly lockFile: string;
  /** The content of the lock file; undefined if there is none. */
  readonly held?: HeldLock;
  /** The lock, if it is complete and matches cluster.yaml. Then no versions have to be chosen. */
  readonly lock?: Lock;
  /**
   * The versions of Kubernetes that follow after the one in `cluster`, if cluster.yaml names a version that cannot be reached in one step:
   * `1.37`.
   */
  readonly laterVersions: readonly string[];
  /** Choose the newest versions that match cluster.yaml, although the lock matches it too. */
  readonly isRenewed?: true;
}

/**
 * Loads cluster.yaml, and landfall.lock if it exists.
 * @param file a path, or `-` for standard input; the lock file is then expected in the working directory.
 * @throws Problems all problems of both files, in the order of their lines; exit code 2, or 5 for version skew
 */
export function loadCluster(file: string): Loaded {
  const problems: Problem[] = [];
  const lockFile = lockPath(file);
  const text = collect(problems, () => readText(file));
  const read = text === undefined ? undefined : collect(problems, () => readLock(lockFile));
  const held: LockedVersion | undefined = read && {
    kubernetes: read.lock.kubernetes,
    place: `${lockFile}:${read.line}`,
  };
  const reading = text && collect(problems, () => readCluster(text, held, ...filesBeside(file)));
  if (reading === undefined || problems.length > 0) throw new Problems(sorted(problems));
  return {
    ...besideLock(reading, read?.lock),
    file,
    lockFile,
    ...(read === undefined ? {} : { held: read.lock }),
  };
}

/** A cluster.yaml as the next run applies it: with the version that can be reached first, and the lock if it matches. */
export function besideLock(
  reading: Reading,
  held: HeldLock | undefined,
): Reading & Pick<Loaded, 'lock' | 'laterVersions'> {
  const [kubernetes = reading.cluster.kubernetes, ...laterVersions] = hopsTo(reading.cluster, held);
  const final = laterVersions.length === 0 ? {} : { finalKubernetes: reading.cluster.kubernetes };
  const cluster = { ...reading.cluster, kubernetes, ...final };
  const lock = held && lockedFor(cluster, held);
  return { ...reading, cluster, laterVersions, ...(lock === undefined ? {} : { lock }) };
}

/** The versions on the way from the one in the lock to the one in cluster.yaml. */
function hopsTo({ kubernetes }: Cluster, held: HeldLock | undefined): readonly string[] {
  const [from, to] = [held?.kubernetes, kubernetes].map((text) => parseVersion(text ?? ''));
  return from === undefined || to === undefined ? [] : upgradeHops(from, to).map(formatVersion);
}

/**
 * Reads the text of a cluster.yaml, without side effects.
 * @param held the version that the cluster has, if it is known
 * @param readFile reads the files that cluster.yaml refers to. Without it, as in an editor, each of them is a problem.
 * @throws Problems all problems with their places, in the order of their lines
 */
export function readCluster(
  text: Text,
  held?: LockedVersion,
  readFile: ReadFile = noFiles,
  listFiles: ListFiles = (path) => [path],
): Reading {
  const { tree, problems } = readTree(text);
  if (tree === undefined) throw new Problems(toReport(text, problems));
  const page: Page & { readonly schema: typeof clusterFile } = { text, tree, schema: clusterFile };
  const other = foreign(page, 'Cluster');
  if (other !== undefined) throw new Problems(toReport(text, [...problems, other]));
  const { data, problems: ofShape, wrong } = checkShape(page);
  const draft = { page, wrong };
  const trusted = readTrust(draft, readFile, new Date());
  const own = readManifests(draft, readFile, listFiles);
  const found = [
    ...problems,
    ...ofShape,
    ...checkVersion(draft, held),
    ...checkEndpoint(draft),
    ...checkVirtualIP(draft),
    ...checkCertificates(draft),
    ...checkNetworks(draft),
    ...checkEtcd(draft),
    ...checkPlugin(draft),
    ...checkMembers(draft),
    ...checkTaints(draft),
    ...checkHostSsh(draft),
    ...checkPurge(draft),
    ...checkTime(draft),
    ...checkRegistries(draft),
    ...checkRuntime(draft),
    ...trusted.problems,
    ...checkProxy(draft),
    ...checkFirewall(draft),
    ...checkSettings(draft),
    ...checkPlatform(draft),
    ...own.problems,
  ];
  if (found.length > 0) throw new Problems(toReport(text, found));
  if (data === undefined) throw new Error('a cluster.yaml without problems gave no cluster');
  const cluster = complete(data, trusted.authorities, own.manifests);
  return {
    cluster,
    source: text.content + referredText(cluster),
    place: (path, label) => placeAt(page, path, label),
  };
}

/** Reads and lists the files that a cluster.yaml refers to. */
export function filesBeside(file: string): readonly [ReadFile, ListFiles] {
  return [(path) => readText(pathFrom(file, path)).content, (path) => documentsAt(file, path)];
}

/** A text that changes when a file changes that cluster.yaml refers to. */
function referredText({ trust = [], platform }: Cluster): string {
  return [...trust.map(({ pem }) => pem), platform?.manifests?.sha256 ?? ''].join('');
}

/** The text of cluster.yaml alone, without what follows it in `source`. */
export function ownText({ source, cluster }: Reading): string {
  return source.slice(0, source.length - referredText(cluster).length);
}

const noFiles: ReadFile = () => {
  throw new Problem({ code: 'file/missing', summary: 'other files cannot be read here' });
};

/** The problems to report for a text, in the order of its lines. */
function toReport(text: Text, found: readonly Problem[]): readonly Problem[] {
  return sorted(withOddCharacters(text, found));
}

/** Sorts problems by file, line and column. */
function sorted(problems: readonly Problem[]): readonly Problem[] {
  const files = [...new Set(problems.map(({ where }) => where?.file))];
  const rank = ({ where }: Problem) => files.indexOf(where?.file);
  return problems.toSorted(
    (a, b) =>
      rank(a) - rank(b) ||
      (a.where?.line ?? 0) - (b.where?.line ?? 0) ||
      (a.where?.column ?? 0) - (b.where?.column ?? 0),
  );
}

function collect<T>(problems: Problem[], work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof Problems) problems.push(...error.problems);
    else if (error instanceof Problem) problems.push(error);
    else throw error;
    return undefined;
  }
}
