import type { Cluster, Node } from '../model/cluster.ts';
import { controlPlanes } from '../model/cluster.ts';
import type { Facts } from '../model/facts.ts';
import { withLeadFirst } from '../model/lead.ts';
import type { Lock } from '../model/lock.ts';
import type { Phase, Scene, Stage } from '../steps/base/phase.ts';
import type { Step } from '../steps/base/step.ts';

/** The name of the operator's own machine among the hosts. */
export const OPERATOR = 'here';

/** One phase on one host: the unit of a round trip. */
export interface Work {
  readonly phase: Phase;
  /** The node's name, or {@link OPERATOR}. */
  readonly host: string;
  readonly steps: readonly Step[];
  /** Whether the host is a node of the running cluster. Disruptive steps run on one such node at a time. */
  readonly isMember?: true;
  /** Whether the node is in the middle of its upgrade, and so already out of service. */
  readonly isUnfinished?: true;
}

/** The selected steps: `--only` (phases, steps, or the part of a step's id before the slash) and `--node`. */
export interface Choice {
  readonly only?: readonly string[];
  readonly nodes?: readonly string[];
}

/** The input for computing the work. */
export interface Ground {
  readonly cluster: Cluster;
  readonly lock: Lock;
  /** Facts by node name. Nodes without facts are left out. */
  readonly facts: Readonly<Record<string, Facts>>;
}

/** The control plane whose API server Landfall uses: the leading one, or else the first whose facts are known. */
export function clusterNode(ground: Pick<Ground, 'cluster' | 'facts'>): Node | undefined {
  return controlPlanes(withLeadFirst(ground.cluster, ground.facts)).find(
    (node) => ground.facts[node.name] !== undefined,
  );
}

/** The scene of {@link clusterNode}. The facts of a control plane must be known. */
export function clusterScene(ground: Ground): Scene {
  const node = clusterNode(ground);
  const facts = node && ground.facts[node.name];
  if (node === undefined || facts === undefined) throw new Error('no control plane has answered');
  return { ...ground, node, facts, hosts: ground.facts };
}

function stands(stage: Stage, phase: Phase, ground: Ground): readonly { host: string; node: Node }[] {
  const chair = clusterNode(ground);
  if (stage === 'nodes') {
    return phase
      .on(ground.cluster)
      .filter((node) => ground.facts[node.name] !== undefined)
      .map((node) => ({ host: node.name, node }));
  }
  if (chair === undefined) return [];
  return [{ host: stage === 'seat' ? chair.name : OPERATOR, node: chair }];
}

/** Whether a step is selected. */
export function isSelected(choice: Choice, phase: string, step: string): boolean {
  if (choice.only === undefined || choice.only.length === 0) return true;
  return choice.only.some((word) => word === phase || word === step || step.startsWith(`${word}/`));
}

/**
 * Computes the work of all phases, in order.
 * @param when `always`: the phases of a plan; `changed`: the tests after changes.
 */
export function planWork(
  phases: readonly Phase[],
  known: Ground,
  when: Phase['when'],
  choice: Choice = {},
): readonly Work[] {
  const ground = { ...known, cluster: withLeadFirst(known.cluster, known.facts) };
  const away = known.cluster.nodes.flatMap(({ name }) => (known.facts[name] === undefined ? [name] : []));
  const left = away.length === 0 ? {} : { away };
  return phases
    .filter((phase) => phase.when === when)
    .flatMap((phase) =>
      stands(phase.stage, phase, ground)
        .filter(
          ({ host, node }) =>
            choice.nodes === undefined ||
            choice.nodes.length === 0 ||
            choice.nodes.includes(node.name) ||
            host === OPERATOR,
        )
        .map(({ host, node }) => {
          const facts = ground.facts[node.name] as Facts;
          const { cluster, lock, facts: hosts } = ground;
          const steps = phase.steps({ cluster, lock, node, facts, hosts, ...left });
          const isMember = phase.stage === 'nodes' && facts.member === true;
          return {
            phase,
            host,
            steps: steps.filter((step) =>
              [phase.id, ...(phase.neededBy ?? [])].some((id) => isSelected(choice, id, step.id)),
            ),
            ...(isMember ? { isMember } : {}),
            ...(facts.kubernetes?.unfinished === true ? { isUnfinished: true as const } : {}),
          };
        }),
    )
    .filter((work) => work.steps.length > 0);
}
