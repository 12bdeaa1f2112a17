import type * as z from 'zod';
import type { Cluster } from '../../model/cluster.ts';
import { type Lock, type NetworkLock, RELEASE_PACKAGES } from '../../model/lock.ts';
import { Problem, Problems } from '../../model/problem.ts';
import { upstreamVersion } from '../../model/package-version.ts';
import { releasesOf, RUNTIME_RELEASES } from '../../model/runtime.ts';
import { matchesVersion, parseVersion } from '../../model/version.ts';
import { readText } from '../text/file.ts';
import { foreign } from '../form/foreign.ts';
import { lockFile } from './schema.ts';
import { lockedNetwork } from './network.ts';
import { lineOf, type Page, valueProblem } from '../form/page.ts';
import { checkShape } from '../form/shape.ts';
import type { Text } from '../text/text.ts';
import { readTree } from '../text/tree.ts';

/** The chosen package versions and signing keys: a lock without its network. */
export type ResolvedPackages = Omit<Lock, 'network'>;

/** The content of a lock file. A user can delete `keys:` or `network:` so that Landfall chooses them again. */
export interface HeldLock extends Omit<Lock, 'keys' | 'network'> {
  readonly keys?: Lock['keys'];
  readonly network?: NetworkLock;
}

const ADVICE = 'Landfall writes this file. To restore it: git checkout landfall.lock';

/**
 * Reads a lock file; undefined if there is none.
 * @throws Problem if it cannot be read
 * @throws Problems all problems in the file, with their places
 */
export function readLock(file: string): { readonly lock: HeldLock; readonly line: number } | undefined {
  let text: Text;
  try {
    text = readText(file);
  } catch (error) {
    if (error instanceof Problem && error.code === 'file/missing') return undefined;
    throw error;
  }
  return parseLock(text);
}

/**
 * Reads the text of a lock file. `line` is the line of the Kubernetes version. @throws Problems as {@link readLock}
 * does.
 */
export function parseLock(text: Text): { readonly lock: HeldLock; readonly line: number } {
  const { tree, problems } = readTree(text);
  if (tree === undefined) throw withAdvice(problems);
  const page: Page & { readonly schema: typeof lockFile } = { text, tree, schema: lockFile };
  const other = foreign(page, 'Lock');
  if (other !== undefined) throw withAdvice([...problems, other]);
  const { data, problems: ofShape } = checkShape(page);
  const found = [...problems, ...ofShape, ...(data === undefined ? [] : contradictions(page, data))];
  if (found.length > 0 || data === undefined) throw withAdvice(found);
  const { apiVersion: _, kind: __, keys, network, ...rest } = data;
  const lock = {
    ...rest,
    ...(keys === undefined ? {} : { keys }),
    ...(network === undefined ? {} : { network: networkOfFile(network) }),
  };
  return { lock, line: lineOf(page, ['kubernetes']) ?? 1 };
}

function networkOfFile(written: NonNullable<z.output<typeof lockFile>['network']>): NetworkLock {
  const { version, encapsulation, mtu, ...rest } = written;
  return {
    ...rest,
    ...(version === undefined ? {} : { version }),
    ...(encapsulation === undefined ? {} : { encapsulation }),
    ...(mtu === undefined ? {} : { mtu }),
  };
}

/** The lock if it is complete and matches cluster.yaml; undefined if versions have to be chosen. */
export function lockedFor(cluster: Cluster, held: HeldLock): Lock | undefined {
  const packages = lockedPackages(cluster, held);
  const network = lockedNetwork(cluster, held.network);
  return packages === undefined || network === undefined ? undefined : { ...packages, network };
}

/** The lock without its network, if that part is complete and matches cluster.yaml. */
export function lockedPackages(cluster: Cluster, held: HeldLock): ResolvedPackages | undefined {
  const { network: _, ...rest } = held;
  const { packages, keys } = rest;
  if (keys === undefined || !meetsVersion(cluster, held)) return undefined;
  const lacks = releasesOf(cluster).some(
    ({ packageName, source }) => packages[packageName] === undefined || keys[source.key] === undefined,
  );
  return lacks ? undefined : { ...rest, keys };
}

/** Whether the Kubernetes version of a lock matches cluster.yaml. */
export function meetsVersion({ kubernetes }: Cluster, held: HeldLock): boolean {
  const wanted = parseVersion(kubernetes);
  const has = parseVersion(held.kubernetes);
  return wanted !== undefined && has !== undefined && matchesVersion(wanted, has);
}

function contradictions(page: Page, { kubernetes, packages }: z.output<typeof lockFile>): readonly Problem[] {
  const version = parseVersion(kubernetes);
  if (version === undefined) return [];
  const contradiction = (name: string, why: string, wanted: string): Problem => {
    const summary = `packages.${name} does not match Kubernetes ${kubernetes}`;
    const parts = { code: 'lock/contradiction', summary, why, try: 'restore the file from git' };
    return valueProblem(page, ['packages', name], parts, `not ${wanted}`);
  };
  const ofKubernetes = RELEASE_PACKAGES.flatMap((name) => {
    const found = upstreamVersion(packages[name]);
    if (found !== undefined && matchesVersion(version, found)) return [];
    return contradiction(name, 'kubeadm, kubelet and kubectl must have the same version', kubernetes);
  });
  const ofRuntimes = Object.values(RUNTIME_RELEASES).flatMap(({ packageName, mismatch }) => {
    const locked = packages[packageName];
    const wrong = locked === undefined ? undefined : mismatch(locked, version);
    return wrong === undefined ? [] : contradiction(packageName, wrong.why, wrong.wanted);
  });
  return [...ofKubernetes, ...ofRuntimes];
}

function withAdvice(problems: readonly Problem[]): Problems {
  return new Problems(
    problems.map((problem) => new Problem({ ...problem, summary: problem.summary, more: ADVICE })),
  );
}
