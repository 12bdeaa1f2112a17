import type { Cluster, Node } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import type { Lock } from '../../model/lock.ts';
import type { Step } from './step.ts';

/** A phase's stable name, for --only and the history. */
export type PhaseId = string;

/**
 * Where the steps of a phase run: on nodes, on the seat (a control-plane node that is up), or on the operator's machine. Steps on the
 * operator's machine are not part of a plan: they are checked when a run reaches them.
 */
export type Stage = 'nodes' | 'seat' | 'operator';

/** Everything a step may depend on: cluster.yaml, the exact versions for it, the node, and the current facts of the hosts. */
export interface Scene {
  readonly cluster: Cluster;
  readonly lock: Lock;
  readonly node: Node;
  /** Facts of the node's own host. */
  readonly facts: Facts;
  /** Facts of every host that was checked, by node name. Some conflicts show only when hosts are compared. */
  readonly hosts: Readonly<Record<string, Facts>>;
  /** The nodes that are left out because their hosts do not answer; absent when all hosts answer. */
  readonly away?: readonly string[];
}

/** A part of the work with one purpose, done in one round trip per host. */
export interface Phase {
  readonly id: PhaseId;
  /** Shown as a line of the progress view: 'Prepare the hosts'. */
  readonly title: string;
  readonly why: string;
  readonly stage: Stage;
  /** Which nodes, when the stage is `nodes`. */
  readonly on: (cluster: Cluster) => readonly Node[];
  /** `changed`: only when this run has changed something, as for the test of the cluster. Such a phase is not part of a plan. */
  readonly when: 'always' | 'changed';
  /** How many hosts at a time; all of them at once when absent. */
  readonly pace?: 'one by one';
  /** Which of the nodes that wait for their turn are disturbed together; one at a time when absent. */
  readonly batches?: <T>(cluster: Cluster, waiting: readonly T[]) => readonly (readonly T[])[];
  /** The phase that this one cleans up after. Once a run has begun that phase, this one runs too, whatever fails in between. */
  readonly closes?: PhaseId;
  /** The phases that do not work without this one. `--only` with one of them selects this one too. */
  readonly neededBy?: readonly PhaseId[];
  readonly steps: (scene: Scene) => readonly Step[];
}
