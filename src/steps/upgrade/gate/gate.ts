import { isBetweenNodes, isToUpgrade, upgradePolicy, workloadNodes } from '../../../model/upgrade.ts';
import type { Scene } from '../../base/phase.ts';
import type { Step } from '../../base/step.ts';
import { addOns } from './add-ons.ts';
import { etcdHealth, nodesReady, planesAnswer, sameNetworks, versionSkew } from './health.ts';
import { certificates, diskSpace, ownFlags } from './host.ts';
import { removedApis } from './removed-apis.ts';
import { removedOnHost, removedInCluster } from './removed-settings.ts';
import { budgets, interruptions, webhooks } from './workloads.ts';
import { usesCeph } from '../../../model/storage.ts';
import { healthyStep } from '../../storage/health.ts';

/** Checks the cluster before an upgrade disturbs any node, and finds all that would stop it halfway. */
export function clusterGateSteps(scene: Scene): readonly Step[] {
  if (!isBetweenNodes(scene.hosts, scene.lock)) return [];
  return withoutIgnored(scene, [
    ...planesAnswer(scene),
    nodesReady(scene),
    versionSkew(scene),
    etcdHealth(scene),
    sameNetworks(scene),
    ...cephHealth(scene),
    // With one node for workloads, all of them stop, whatever their replicas and budgets are. The plan says so.
    ...(workloadNodes(scene.cluster) > 1 ? [budgets(scene), interruptions(scene)] : []),
    webhooks(scene),
    removedApis(scene),
    removedInCluster(scene),
    addOns(scene),
  ]);
}

function cephHealth(scene: Scene): readonly Step[] {
  const isInstalled = Object.values(scene.hosts).some(({ storage }) =>
    storage?.some(({ osd }) => osd !== undefined),
  );
  const why =
    'Each node stops during its upgrade. If another copy is missing at that time, volumes stop too.';
  return usesCeph(scene.cluster) && isInstalled ? [healthyStep(scene, { id: 'upgrade/storage', why })] : [];
}

/** The same for the files of each host. */
export function hostGateSteps(scene: Scene): readonly Step[] {
  if (!isToUpgrade(scene.facts, scene.lock) || !isBetweenNodes(scene.hosts, scene.lock)) return [];
  return withoutIgnored(scene, [
    diskSpace(scene),
    certificates(scene),
    removedOnHost(scene),
    ...(scene.node.role === 'control-plane' ? [ownFlags()] : []),
  ]);
}

function withoutIgnored({ cluster }: Scene, steps: readonly Step[]): readonly Step[] {
  const ignored = upgradePolicy(cluster).ignore.map((name) => `upgrade/${name}`);
  return steps.filter(({ id }) => !ignored.includes(id));
}
