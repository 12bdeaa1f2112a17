import type { Cluster, Node } from '../model/cluster.ts';
import { DISPOSABLE } from '../model/platform.ts';

/** The labels of pods that need not stop an upgrade or a drain. */
export const DISPOSABLE_POD = { [DISPOSABLE]: 'true' } as const;

/** The tolerations of pods that may run on control planes. */
export const ON_CONTROL_PLANES = [
  { key: 'node-role.kubernetes.io/control-plane', operator: 'Exists', effect: 'NoSchedule' },
] as const;

/** Where the pods of add-ons run. */
export interface Placement {
  readonly nodes: readonly Node[];
  readonly tolerations: readonly Readonly<Record<string, string>>[];
}

/** The nodes for workloads. If there are fewer than two, the control planes too, so that one node can fail. */
export function placementOf({ nodes }: Cluster): Placement {
  const untainted = nodes.filter(({ taints = [] }) =>
    taints.every((taint) => taint.endsWith(':PreferNoSchedule')),
  );
  const usual = untainted.filter(({ workloads }) => workloads);
  if (usual.length >= 2) return { nodes: usual, tolerations: [] };
  return {
    nodes: untainted.filter(({ role, workloads }) => workloads || role === 'control-plane'),
    tolerations: ON_CONTROL_PLANES,
  };
}
