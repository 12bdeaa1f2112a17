import { isFirstControlPlane } from '../../model/cluster.ts';
import { lines, type Shell, sh } from '../../shell/sh.ts';
import { API_RETRY } from '../base/api-retry.ts';
import { API_CLUES } from '../base/clues.ts';
import { kubeadmImages } from '../base/kubeadm-images.ts';
import type { StepGroup } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { FILES, STATE_FOLDER, UPGRADE_NOTE } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { apiReadyStep, kubeadmConfigSteps, kubeletStep } from '../control-plane/control-plane.ts';
import { virtualOf } from '../endpoint/virtual-address.ts';
import { installationStep, pinnedPackages } from '../host/packages.ts';
import { drainStep, hasOtherNode } from '../kinds/drain.ts';
import { writeOutput } from '../kinds/file.ts';
import { nodeReadyStep, uncordonStep } from '../kinds/node-ready.ts';
import { settingsProbe } from '../kubeadm/cluster-records.ts';
import { kubeadmConfigStep } from '../kubeadm/config.ts';
import { leadersStep } from '../members/leaders.ts';
import { MANIFEST_FOLDER, PARTS } from '../etcd/local.ts';
import { packagedUnits } from '../runtime/kubelet-unit.ts';
import { runtimeSteps } from '../runtime/runtime.ts';
import { runtimeFor } from '../runtime/runtimes.ts';
import { osFamilyOf } from '../os/families.ts';
import { dnsPatches } from '../settings/coredns.ts';
import { savedStep } from './saved.ts';
import { stopNode, STOPPED } from './stop.ts';
import { answersStep } from './node-proof.ts';

const UPGRADE = 'https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/';

/** The version for which kubeadm has last updated this node. */
export const UPDATED = `${STATE_FOLDER}/upgraded-to`;

/**
 * Upgrades one node: it is drained, all its containers stop, and kubelet, the runtime and the control plane start again together with the new
 * version. kubeadm by itself would restart the parts of a control plane one after the other, which takes four times as long
 * (docs/decisions/0027-upgrades.md).
 */
export function nodeUpgradeSteps(scene: Scene): readonly Step[] {
  const isControlPlane = scene.node.role === 'control-plane';
  return [
    savedStep(scene),
    ...drainSteps(scene, sh`[ -e ${STOPPED} ]`),
    ...(isControlPlane ? newManifests(scene) : []),
    replacedPackages(scene),
    ...restartSteps(scene, [configured(scene)]),
  ];
}

/**
 * Starts a node that has stopped, tests it, and lets it take pods again.
 * @param configure the steps that need the control plane of the node, and come before the last start of kubelet.
 */
export function restartSteps(scene: Scene, configure: readonly Step[]): readonly Step[] {
  const isControlPlane = scene.node.role === 'control-plane';
  return [
    packagedUnits(scene),
    ...runtimeSteps(scene),
    ...runtimeFor(scene).repairs(scene),
    ...(isControlPlane ? controlPlaneStart(scene) : []),
    ...configure,
    kubeletStep({
      id: 'upgrade/kubelet',
      after: ['packages/installed', ...configure.map(({ id }) => id)],
      why: 'kubelet reads its configuration only when it starts. Until it runs again, no pod starts on this node.',
    }),
    ...(isControlPlane ? [leadersStep(scene, { id: 'upgrade/led', after: ['upgrade/kubelet'] })] : []),
    nodeReadyStep(
      scene,
      {
        id: 'upgrade/ready',
        why: 'The next node is drained only when this one runs pods again. Without it, two nodes could be down at the same time.',
        after: ['upgrade/kubelet'],
      },
      {
        note: UPGRADE_NOTE,
        field: '{.status.nodeInfo.kubeletVersion}',
        value: sh`v${scene.lock.kubernetes}`,
        otherwise: 'kubelet has not reported the node ready with its new version',
      },
    ),
    answersStep(scene, { id: 'upgrade/answers', after: ['upgrade/ready'], note: UPGRADE_NOTE }),
    uncordonStep(
      scene,
      {
        id: 'upgrade/open',
        why: 'The node was cordoned for its upgrade. Without this step, no new pods would start on it.',
        after: ['upgrade/answers'],
        note: UPGRADE_NOTE,
      },
      [STOPPED],
    ),
  ];
}

/** Drains the node, if another one can run its pods. */
export function drainSteps(scene: Scene, isOver: Shell): readonly Step[] {
  if (!hasOtherNode(scene)) return [];
  return [
    drainStep(scene, {
      id: 'upgrade/emptied',
      why: 'All containers of the node stop during its upgrade. So pods first move to other nodes, as far as their disruption budgets allow. Pods without a controller, with emptyDir data to keep, or that tolerate a cordoned node stay: kubelet starts them again here, and their data is kept.',
      note: UPGRADE_NOTE,
      isOver,
    }),
  ];
}

/** Installs and holds the packages on a node that has stopped. */
export function installPackages(scene: Scene): Shell {
  return lines(
    installationStep(scene).make ?? sh`:`,
    osFamilyOf(scene.facts).hold(pinnedPackages(scene).map(({ name }) => name)),
    sh`systemctl daemon-reload`,
  );
}

function replacedPackages(scene: Scene): Step {
  return {
    ...installationStep(scene),
    title: 'Replace the packages of the node',
    why: 'kubelet and the container runtime belong to one version of Kubernetes. All containers of the node stop, so that everything starts again together, with the new version.',
    see: [UPGRADE],
    after: ['upgrade/packages', ...(hasOtherNode(scene) ? (['upgrade/emptied'] as const) : [])],
    disturbs: 'node',
    make: sh`
      ${stopNode(scene)}
      ${installPackages(scene)}`,
  };
}

/**
 * The manifests change before the packages. If the power fails between the two, the old kubelet starts the new API server, which is supported;
 * a new kubelet with an old API server is not.
 */
function newManifests(scene: Scene): readonly Step[] {
  return [
    kubeadmConfigStep(scene),
    ...kubeadmConfigSteps(scene)
      .filter(({ id }) => id !== 'control-plane/images')
      .map((step) => ({ ...step, after: ['control-plane/kubeadm-config', 'upgrade/kubeadm'] as const })),
    manifests(scene),
  ];
}

/** Starts a control plane with the new version, and waits until it serves. */
function controlPlaneStart(scene: Scene): readonly Step[] {
  const at: StepGroup = isFirstControlPlane(scene.cluster, scene.node) ? 'control-plane' : 'join';
  const virtual = virtualOf(scene);
  return [
    kubeletStep({
      id: `${at}/kubelet`,
      after: ['packages/installed'],
      why: 'kubelet starts the control plane from its manifests, and all other pods of the node.',
    }),
    apiReadyStep(scene, { id: `${at}/api-ready`, after: [`${at}/kubelet`] }),
    ...(virtual === undefined
      ? []
      : [
          {
            id: 'upgrade/endpoint' as const,
            title: `Let the node take ${virtual.address} again`,
            why: 'keepalived was stopped for the upgrade. Without it, this control plane cannot take the virtual address when another one fails.',
            after: [`${at}/api-ready` as const],
            read: sh`systemctl is-active keepalived || :`,
            want: 'active',
            make: sh`systemctl start keepalived`,
          },
        ]),
  ];
}

/** The manifests of the control plane, from which kubelet starts it. */
function manifests(scene: Scene): Step {
  const version = scene.lock.kubernetes;
  return {
    id: 'upgrade/manifests',
    title: `Write the manifests of Kubernetes ${version}`,
    why: 'kubelet starts etcd, the API server, the controller manager and the scheduler from these files. kubeadm writes them with the images and flags of the new version.',
    see: ['https://kubernetes.io/docs/reference/setup-tools/kubeadm/implementation-details/'],
    after: ['control-plane/config-valid', ...(hasOtherNode(scene) ? (['upgrade/emptied'] as const) : [])],
    disturbs: 'node',
    probes: [kubeadmImages(scene)],
    read: sh`
      for part in ${PARTS}; do
        image=$(sed -n 's/^ *image: //p' ${`${MANIFEST_FOLDER}/`}"$part.yaml" 2>/dev/null | head -n 1)
        probe kubeadm_images | grep -qxF -e "\${image:-none}" || echo "$part: \${image:-no manifest}"
      done | grep . || echo ${`all of ${version}`}`,
    want: `all of ${version}`,
    make: sh`
      ${stopNode(scene)}
      kubeadm init phase control-plane all --config ${FILES.kubeadm}
      kubeadm init phase etcd local --config ${FILES.kubeadm}
      sync -f ${MANIFEST_FOLDER}`,
  };
}

/**
 * What kubeadm changes besides the control plane: its own configuration in the cluster, that of kubelet, and, once all control planes have the
 * new version, kube-proxy and CoreDNS.
 */
function configured(scene: Scene): Step {
  const version = scene.lock.kubernetes;
  const isControlPlane = scene.node.role === 'control-plane';
  const flags = sh`--skip-phases=preflight,control-plane --patches "$patches"`;
  const node = sh`kubeadm upgrade node ${flags}`;
  const cluster = sh`
    if probe kubeadm_settings | grep -qxF ${`kubernetesVersion: v${version}`}; then ${node}
    else kubeadm upgrade apply ${`v${version}`} --yes ${flags}; fi`;
  return {
    id: 'upgrade/node',
    title: 'Update the configuration of the node',
    why: 'A new version can need another configuration of kubelet. On the last control plane, kubeadm also upgrades kube-proxy and CoreDNS.',
    see: ['https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-upgrade/'],
    after: ['packages/installed', ...(isControlPlane ? (['upgrade/manifests'] as const) : [])],
    ...(isControlPlane ? { probes: [settingsProbe(scene)] } : {}),
    read: sh`cat ${UPDATED} 2>/dev/null || echo 'not updated yet'`,
    want: version,
    ...API_RETRY,
    make: sh`
      ${dnsPatches(scene)}
      ${isControlPlane ? cluster : node}
      sync -f /var/lib/kubelet
      ${writeOutput(sh`echo ${version}`, UPDATED)}`,
    clues: API_CLUES,
  };
}
