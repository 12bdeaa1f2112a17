import { isFirstControlPlane } from '../../model/cluster.ts';
import { lines, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { EXTRA_PACKAGES, pinnedPackages, repositoryAndIndexSteps } from '../host/packages.ts';
import { osFamilyOf } from '../os/families.ts';
import type { WantedPackage } from '../os/os-family.ts';
import { imageSteps, pulledImages } from '../runtime/images.ts';
import { snapshotStep } from './etcd.ts';

/** Downloads all that an upgrade needs, before any node is disturbed. The node runs on with its present version. */
export function upgradePreparationSteps(scene: Scene): readonly Step[] {
  const packages = [...repositoryAndIndexSteps(scene), kubeadmPackage(scene), downloaded(scene)];
  // In the middle of its upgrade, the runtime and etcd of the node may be stopped.
  if (scene.facts.kubernetes?.unfinished === true) return packages;
  return [
    ...packages,
    ...images(scene),
    ...(isFirstControlPlane(scene.cluster, scene.node) ? [snapshotStep(scene)] : []),
  ];
}

/** kubeadm alone changes nothing on a node. Only the new one knows which images its version needs. */
export function kubeadmPackage(scene: Scene): Step {
  const { install, hold, packageStates, clues } = osFamilyOf(scene.facts);
  const kubeadm = pinnedPackages(scene).filter(({ name }) => name === 'kubeadm');
  const version = kubeadm[0]?.version ?? '';
  return {
    id: 'upgrade/kubeadm',
    title: `Install kubeadm ${scene.lock.kubernetes}`,
    why: 'kubeadm upgrades a cluster to its own version, so it comes first. It does nothing until it is called, and also works with the version before.',
    see: ['https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-upgrade/'],
    after: ['packages/known'],
    read: sh`${packageStates(['kubeadm']).run} | cut -d ' ' -f 2`,
    want: version,
    make: lines(install(kubeadm), hold(['kubeadm'])),
    clues: clues.packages,
  };
}

/** The packages of the node are on its disk, ready to be installed. */
export function downloaded(scene: Scene): Step {
  const { downloadPackages, listDownloads, clues } = osFamilyOf(scene.facts);
  const packages: readonly WantedPackage[] = [
    ...pinnedPackages(scene),
    ...EXTRA_PACKAGES.map((name) => ({ name })),
  ];
  return {
    id: 'upgrade/packages',
    title: `Download the packages of ${scene.lock.kubernetes}`,
    why: 'A node is out of service while its packages are replaced. With all packages already there, this takes seconds, and a repository that does not answer cannot stop the upgrade halfway.',
    see: [osFamilyOf(scene.facts).manuals.install],
    after: ['packages/known'],
    read: sh`{ ${listDownloads(packages)}; } | grep . || echo 'all packages are there'`,
    want: 'all packages are there',
    make: downloadPackages(packages),
    clues: clues.packages,
  };
}

function images(scene: Scene): readonly Step[] {
  if (scene.node.role === 'control-plane')
    return imageSteps(scene).map((step) => ({ ...step, after: ['upgrade/kubeadm'] }));
  return [
    pulledImages(
      scene,
      {
        id: 'upgrade/images',
        title: 'Pull the new images',
        why: 'After the control planes, kube-proxy and CoreDNS are replaced on all nodes. With their images already there, this takes seconds.',
        after: ['upgrade/kubeadm'],
      },
      sh`grep -e /kube-proxy: -e /coredns: -e /pause:`,
    ),
  ];
}
