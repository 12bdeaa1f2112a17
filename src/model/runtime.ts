import type { Cluster, Node } from './cluster.ts';
import { CONTAINERD_RELEASE } from './runtimes/containerd.ts';
import { CRIO_RELEASE } from './runtimes/crio.ts';
import type { RuntimeRelease } from './runtimes/runtime-release.ts';

/** The container runtimes Landfall installs. */
export const RUNTIMES = ['cri-o', 'containerd'] as const;

/** One of {@link RUNTIMES}. */
export type Runtime = (typeof RUNTIMES)[number];

/** The runtime of a cluster.yaml that names none. */
export const DEFAULT_RUNTIME = 'cri-o' satisfies Runtime;

/** The package and the versions of each runtime. */
export const RUNTIME_RELEASES = {
  'cri-o': CRIO_RELEASE,
  containerd: CONTAINERD_RELEASE,
} as const satisfies Readonly<Record<Runtime, RuntimeRelease>>;

/** One of {@link RUNTIME_RELEASES}. */
export type KnownRelease = (typeof RUNTIME_RELEASES)[Runtime];

/** The runtime of a node: its own setting, or the cluster's. */
export function runtimeOf(cluster: Pick<Cluster, 'runtime'>, node: Pick<Node, 'runtime'>): Runtime {
  return node.runtime ?? cluster.runtime;
}

/** The runtimes of all nodes, each once, in the order of {@link RUNTIMES}. */
export function runtimesOf(cluster: Pick<Cluster, 'runtime' | 'nodes'>): readonly Runtime[] {
  const has = new Set(cluster.nodes.map((node) => runtimeOf(cluster, node)));
  return RUNTIMES.filter((runtime) => has.has(runtime));
}

/** The releases of {@link runtimesOf}. */
export function releasesOf(cluster: Pick<Cluster, 'runtime' | 'nodes'>): readonly KnownRelease[] {
  return runtimesOf(cluster).map((runtime) => RUNTIME_RELEASES[runtime]);
}

/** An object with a field for each runtime. */
export function fieldPerRuntime<Name extends string, Value>(
  field: (release: KnownRelease) => readonly [Name, Value],
): Readonly<Record<Name, Value>> {
  return Object.fromEntries(Object.values(RUNTIME_RELEASES).map(field)) as Record<Name, Value>;
}
