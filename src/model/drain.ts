import { DISPOSABLE } from './platform.ts';
import { matches, type Selector } from './selector.ts';
import { CEPH_NAMESPACE } from './storage.ts';

/** The parts of a pod that matter for a drain. */
export interface Pod {
  readonly namespace: string;
  readonly name: string;
  readonly phase: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Whether it is a static pod, which kubelet starts from a file on the node. It stops with the node. */
  readonly mirror: boolean;
  /** The controller that would create it again. */
  readonly owner?: { readonly kind: string; readonly name: string };
  /** The names of its emptyDir volumes, which are deleted with the pod. */
  readonly emptyDirs: readonly string[];
}

/** A controller of pods. */
export interface Controller {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly replicas: number;
  /** Its own controller: the Deployment of a ReplicaSet. */
  readonly owner?: { readonly kind: string; readonly name: string };
}

/** A PodDisruptionBudget. */
export interface Budget {
  readonly namespace: string;
  readonly name: string;
  readonly selector?: Selector;
  /** How many of its pods may stop now. */
  readonly allowed: number;
}

/** A volume that exists on one node only, and the claim it is bound to. */
export interface LocalVolume {
  readonly name: string;
  readonly namespace: string;
  readonly claim: string;
}

/** What Landfall reads from the cluster before a drain. */
export interface DrainReading {
  /** The pods on the node. */
  readonly pods: readonly Pod[];
  readonly controllers: readonly Controller[];
  readonly budgets: readonly Budget[];
  /** The local volumes of the node. */
  readonly volumes: readonly LocalVolume[];
  /** The pools of Ceph that would lose data, with the claims of their volumes. Absent without Ceph. */
  readonly pools?: readonly { readonly name: string; readonly claims: readonly string[] }[];
  /** Whether another node is Ready and accepts ordinary pods. */
  readonly room: boolean;
}

/**
 * A reason not to drain a node. `budget`: the drain would wait for a PodDisruptionBudget. `unmanaged`: nothing creates the pod again.
 * `emptydir` and `volume`: data exists on this node only. `nowhere`: no other node accepts the pods. `single`: the only replica is missing
 * while it starts on another node. `ceph`: a pool has data that no other node has.
 */
export type ConcernKind = 'budget' | 'unmanaged' | 'emptydir' | 'volume' | 'nowhere' | 'ceph' | 'single';

/** Landfall refuses a drain with one of these concerns unless the user accepts it with a flag. A short absence of a pod is none. */
export const BLOCKING_CONCERNS = ['budget', 'unmanaged', 'emptydir', 'volume', 'nowhere', 'ceph'] as const;

/** One of {@link BLOCKING_CONCERNS}. */
export type BlockingConcern = (typeof BLOCKING_CONCERNS)[number];

/** A reason not to drain the node. */
export interface Concern {
  readonly kind: ConcernKind;
  /** `namespace/name` of the pod or volume; empty when the concern is about the node. */
  readonly what: string;
  /** The controller of the pod: `Deployment default/web`. */
  readonly owner?: string;
  /** The names of the budgets or volumes. */
  readonly by: readonly string[];
}

/** The pods that a drain moves: not those of DaemonSets, static pods, or pods that have finished. */
export function podsToMove({ pods }: Pick<DrainReading, 'pods'>): readonly Pod[] {
  return pods.filter(
    ({ phase, mirror, owner }) =>
      !mirror && owner?.kind !== 'DaemonSet' && phase !== 'Succeeded' && phase !== 'Failed',
  );
}

/** Lists all reasons not to drain a node. */
export function forecastDrain(reading: DrainReading): readonly Concern[] {
  // Whether the pods of Ceph may stop depends on its pools.
  const pods = podsToMove(reading).filter(
    ({ namespace }) => reading.pools === undefined || namespace !== CEPH_NAMESPACE,
  );
  const nowhere = pods.length > 0 && !reading.room ? [{ kind: 'nowhere' as const, what: '', by: [] }] : [];
  const concerns = pods.flatMap((pod) => concernsOf(pod, reading));
  const volumes = reading.volumes.map(({ name, namespace, claim }) => ({
    kind: 'volume' as const,
    what: `${namespace}/${claim}`,
    by: [name],
  }));
  return [...nowhere, ...concerns, ...volumes];
}

/** What Ceph would lose without the node, whether that still runs or not. */
export function forecastCeph({ pools = [] }: Pick<DrainReading, 'pools'>): readonly Concern[] {
  return pools.map(({ name, claims }) => ({ kind: 'ceph', what: `pool ${name}`, by: claims }));
}

function concernsOf(pod: Pod, reading: DrainReading): readonly Concern[] {
  const what = `${pod.namespace}/${pod.name}`;
  const controller = controllerOf(pod, reading.controllers);
  const owner = ownerText(pod, controller);
  const base = { what, ...(owner === undefined ? {} : { owner }) };
  const over = reading.budgets.filter(
    ({ namespace, selector }) =>
      namespace === pod.namespace && selector !== undefined && matches(selector, pod.labels),
  );
  // The API server does not evict a pod that matches two budgets.
  const blocking = over.length > 1 ? over : over.filter(({ allowed }) => allowed < 1);
  return [
    ...(blocking.length === 0
      ? []
      : [{ kind: 'budget' as const, ...base, by: blocking.map((b) => `${b.namespace}/${b.name}`) }]),
    ...(pod.owner === undefined ? [{ kind: 'unmanaged' as const, ...base, by: [] }] : []),
    ...(pod.emptyDirs.length === 0 || pod.labels[DISPOSABLE] === 'true'
      ? []
      : [{ kind: 'emptydir' as const, ...base, by: pod.emptyDirs }]),
    ...(controller?.replicas === 1 ? [{ kind: 'single' as const, ...base, by: [] }] : []),
  ];
}

function controllerOf(pod: Pod, controllers: readonly Controller[]): Controller | undefined {
  return controllers.find(
    ({ kind, namespace, name }) =>
      kind === pod.owner?.kind && namespace === pod.namespace && name === pod.owner.name,
  );
}

function ownerText(pod: Pod, controller: Controller | undefined): string | undefined {
  const owner = controller?.owner ?? pod.owner;
  return owner === undefined ? undefined : `${owner.kind} ${pod.namespace}/${owner.name}`;
}

/** The blocking concerns that the user has not accepted. */
export function notAccepted(
  concerns: readonly Concern[],
  accepted: readonly BlockingConcern[],
): readonly Concern[] {
  return concerns.filter(({ kind }) => kind !== 'single' && !accepted.includes(kind));
}
