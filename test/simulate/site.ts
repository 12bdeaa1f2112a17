import { HOST_DEFAULTS } from '../../src/config/schema/host-defaults.ts';
import type { Cluster, Node } from '../../src/model/cluster.ts';
import type { Lock } from '../../src/model/lock.ts';
import { type Shell, sh } from '../../src/shell/sh.ts';
import type { Host } from '../../src/ssh/host.ts';
import type { Site } from '../../src/run/survey.ts';
import type { Phase, Scene } from '../../src/steps/base/phase.ts';
import { PHASES } from '../../src/steps/phases.ts';
import type { Step } from '../../src/steps/base/step.ts';
import { LOCK } from '../report/sample.ts';
import { HARBOUR } from '../steps/scene.ts';
import { CHECK, DISTURBS, GATE } from './asked.ts';
import { type Operator, operatorsOwn, simulatedHost } from './host.ts';
import { READ_CLOSELY } from './truth.ts';
import { VERSIONS } from './upgrade.ts';
import type { World } from './world.ts';

/** Bugs that can be planted in the engine. */
export const BUGS = [
  'drain skipped',
  'quorum off by one',
  'lock ignored',
  'turns skipped',
  'others not waited for',
] as const;

export type Bug = (typeof BUGS)[number];

/** The landfall.lock of a simulated cluster.yaml. */
const lockOf = ({ kubernetes }: Cluster): Lock => ({
  ...LOCK,
  kubernetes,
  packages: { ...LOCK.packages, kubelet: `${kubernetes}-1.1` },
  images: { [`registry.k8s.io/kube-apiserver:v${kubernetes}`]: `sha256:${'a'.repeat(64)}` },
});

/** A node of the simulated cluster. */
export function nodeOf(name: string): Node {
  const [kind = '', n = '0'] = name.split('-');
  const isPlane = kind === 'cp';
  const last = (isPlane ? 11 : 101) + Number(n);
  return {
    name,
    role: isPlane ? 'control-plane' : 'worker',
    address: `10.0.${last >> 8}.${last & 255}`,
    workloads: true,
  };
}

/** The simulated cluster.yaml. */
export function clusterOf(names: readonly string[], kubernetes: string = VERSIONS[0]): Cluster {
  return {
    ...HARBOUR,
    kubernetes,
    host: { ...HOST_DEFAULTS, reboot: 'when-needed' },
    endpoint: { ...HARBOUR.endpoint, virtual: { address: '10.0.0.10', routerId: 10 } },
    nodes: names.map(nodeOf),
  };
}

const NOTHING = sh`:`;

/**
 * Reduces the shell code of a change to what is modeled: whether it disturbs the host, and whether it first waits for the other
 * control planes.
 */
function slimMake({ disturbs }: Step, make: Shell): Shell {
  if (disturbs === undefined) return NOTHING;
  return { ...NOTHING, text: [...(make.text.includes(GATE) ? [`: ${GATE}`] : []), DISTURBS].join('\n') };
}

/**
 * Removes the shell code of a step if the simulation only models whether it was applied. Scripts are compiled thousands of times.
 */
function slim(step: Step): Step {
  if (READ_CLOSELY.has(step.id)) return step;
  const { probes: _probes, ...rest } = step;
  return {
    ...rest,
    why: step.title,
    // A script in `read` mode does not show whether a step is only a check. The marker for checks does.
    read: step.make === undefined ? CHECK : NOTHING,
    ...(step.make === undefined ? {} : { make: slimMake(step, step.make) }),
    ...(step.undo === undefined ? {} : { undo: NOTHING }),
  };
}

type Cache = Map<string, readonly Step[]>;

const CACHES = new Map<string, Cache>();
let last: { readonly scene: Scene; readonly cache: Cache } | undefined;

/** The cache for a state of the cluster. Steps depend only on the nodes, on which of them have joined, and on which hosts are away. */
function cacheFor(scene: Scene): Cache {
  const { cluster, hosts, away } = scene;
  // The key is as long as the cluster is large, and all scenes of a survey have the same one.
  if (last?.scene.cluster === cluster && last.scene.hosts === hosts && last.scene.away === away)
    return last.cache;
  const members = Object.entries(hosts).map(([name, { member, remains, kubernetes }]) => [
    name,
    member,
    remains,
    kubernetes,
  ]);
  const key = JSON.stringify([cluster.kubernetes, cluster.nodes.map(({ name }) => name), members, away]);
  const cache: Cache = CACHES.get(key) ?? new Map();
  CACHES.set(key, cache);
  last = { scene, cache };
  return cache;
}

/** Caches the steps of a phase. */
function kept(phase: Phase): Phase {
  return {
    ...phase,
    steps: (scene: Scene) => {
      const [cache, key] = [cacheFor(scene), `${phase.id} ${scene.node.name}`];
      const steps = cache.get(key) ?? phase.steps(scene).map(slim);
      cache.set(key, steps);
      return steps;
    },
  };
}

const KEPT_PHASES = PHASES.map(kept);

/** Adds the planted bugs to the scripts for a host. */
function warped(host: Host, bugs: ReadonlySet<Bug>): Host {
  if (bugs.size === 0) return host;
  return {
    ...host,
    run: (script, options) => {
      let text = script;
      if (bugs.has('quorum off by one'))
        text = text.replace('needed = int(voting / 2) + 1\n', 'needed = int(voting / 2)\n');
      if (bugs.has('turns skipped')) text = text.replaceAll(/^(step .*) hold$/gm, '$1');
      if (bugs.has('others not waited for')) text = text.replaceAll(GATE, '');
      if (bugs.has('lock ignored')) text = text.replace('until flock -n 9; do', 'until true; do');
      return host.run(text, options);
    },
  };
}

/** The site that an operator works on. */
export function siteOf(world: World, operator: Operator, cluster: Cluster, bugs: ReadonlySet<Bug>): Site {
  return {
    cluster,
    source: '',
    lock: lockOf(cluster),
    hosts: new Map(
      cluster.nodes.map(({ name }) => [name, warped(simulatedHost(world, operator, name), bugs)]),
    ),
    operator: operatorsOwn(),
    phases: KEPT_PHASES,
    resolve: lockOf,
  };
}
