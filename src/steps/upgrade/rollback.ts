import { controlPlanes } from '../../model/cluster.ts';
import { lockBefore } from '../../model/upgrade.ts';
import { lines, type Shell, sh } from '../../shell/sh.ts';
import { withApiRetry } from '../base/api-retry.ts';
import { API_CLUES } from '../base/clues.ts';
import { minorOf } from '../base/node.ts';
import type { Phase, Scene } from '../base/phase.ts';
import { BEFORE_UPGRADE, FILES } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { MANIFEST_FOLDER } from '../etcd/local.ts';
import { repositoryAndIndexSteps } from '../host/packages.ts';
import { check } from '../kinds/check.ts';
import { settingsProbe } from '../kubeadm/cluster-records.ts';
import { whenOthersAreReady } from '../members/one-at-a-time.ts';
import { osFamilyOf } from '../os/families.ts';
import { testCleanupSteps } from '../proof/proof.ts';
import { snapshotBefore } from './etcd.ts';
import { testServiceStep } from './node-proof.ts';
import { drainSteps, installPackages, restartSteps, UPDATED } from './node.ts';
import { downloaded, kubeadmPackage } from './prepare.ts';
import { packageVersions, SAVED_VERSIONS, UPGRADED_FILES } from './saved.ts';
import { stopNode, STOPPED } from './stop.ts';
import { whenCephIsHealthy } from '../members/wait-for-ceph.ts';

/** The check that says whether a control plane can still go back. */
export const ROLLBACK_POSSIBLE = 'rollback/possible';

/** The phases that bring one node back to the version before its upgrade. Most steps are those of an upgrade, with the lock from before. */
export function rollbackPhases(name: string): readonly Phase[] {
  const on: Phase['on'] = ({ nodes }) => nodes.filter((node) => node.name === name);
  return [
    {
      id: 'rollback-service',
      title: 'Prepare the test of the node',
      why: 'After its rollback, a worker must show that its pods can be reached.',
      stage: 'seat',
      on,
      when: 'always',
      steps: (scene) =>
        on(scene.cluster)[0]?.role === 'worker' && scene.hosts[name]?.kubernetes?.before !== undefined
          ? [withApiRetry(testServiceStep(scene))]
          : [],
    },
    {
      id: 'rollback',
      title: 'Roll back the node',
      why: 'The node runs pods again with its old version, while you look for the cause of the failure.',
      stage: 'nodes',
      on,
      when: 'always',
      steps: (scene) =>
        rollbackSteps(scene).map((step) =>
          whenCephIsHealthy(scene, whenOthersAreReady(scene, withApiRetry(step))),
        ),
    },
    {
      id: 'rollback-end',
      title: 'Clean up the test',
      why: 'The Service of the test is no longer needed.',
      stage: 'seat',
      on,
      when: 'always',
      steps: (scene) => testCleanupSteps(scene).map(withApiRetry),
    },
  ];
}

function rollbackSteps(present: Scene): readonly Step[] {
  const lock = lockBefore(present.facts, present.lock);
  if (lock === undefined) return [];
  const scene = { ...present, lock };
  const isControlPlane = scene.node.role === 'control-plane';
  const isLast = isControlPlane && otherApiServers(scene).every((version) => version === lock.kubernetes);
  return [
    ...(isControlPlane ? [possible(scene, present.lock.kubernetes)] : []),
    ...repositoryAndIndexSteps(scene),
    afterInterruptedInstallation(scene, downloaded(scene)),
    ...drainSteps(scene, sh`[ -e ${STOPPED} ] || [ -z "$(${changes(scene)})" ]`),
    afterInterruptedInstallation(scene, restored(scene)),
    kubeadmPackage(scene),
    ...restartSteps(scene, isLast ? [clusterVersion(scene)] : []).map(
      (step): Step => ({ ...step, after: ['rollback/restored', ...(step.after ?? [])] }),
    ),
    {
      id: 'rollback/done',
      title: 'Delete the saved files',
      why: 'The next upgrade saves the files of the node again, with all changes that are made until then.',
      read: sh`if [ -e ${BEFORE_UPGRADE} ]; then echo kept; else echo deleted; fi`,
      want: 'deleted',
      make: sh`rm -rf ${SAVED_VERSIONS} ${BEFORE_UPGRADE}`,
    },
  ];
}

/** A package of the new version may be half installed. If it cannot be completed, the old one still replaces it. */
function afterInterruptedInstallation({ facts }: Scene, step: Step): Step {
  const finish = osFamilyOf(facts).finishInstallations().make ?? sh`:`;
  return { ...step, make: lines(sh`( ${finish} ) || :`, step.make ?? sh`:`) };
}

/** The version of each other control plane; empty for one that does not answer. */
function otherApiServers({ cluster, node, hosts }: Scene): readonly string[] {
  return controlPlanes(cluster)
    .filter(({ name }) => name !== node.name)
    .map(({ name }) => hosts[name]?.kubernetes?.apiServer ?? '');
}

/** The manifests are written while etcd is stopped. So a file of etcd that is newer shows that the new version has run. */
function possible(scene: Scene, failed: string): Step {
  const old = minorOf(scene.lock.kubernetes);
  const manifest = `${MANIFEST_FOLDER}/kube-apiserver.yaml`;
  const isOld = (path: string): Shell => sh`grep -qF ${`/kube-apiserver:v${old}.`} ${path}`;
  const isMixed = otherApiServers(scene).some((version) => minorOf(version) === old);
  const hasRun = sh`! ${isOld(manifest)} && [ -n "$(find /var/lib/etcd/member -type f -newer ${manifest})" ]`;
  return check(
    {
      id: ROLLBACK_POSSIBLE,
      title: 'Check that the node can go back',
      why: 'Kubernetes and etcd keep their data readable for the old minor version while one control plane still runs it. After the last one, the old version may not start, or may lose data.',
      see: ['https://kubernetes.io/releases/version-skew-policy/'],
      clues: [
        {
          match: /^the saved manifests/,
          means:
            'the upgrade of this control plane was begun without Landfall, which has no copy of the old manifests',
          try: 'complete the upgrade: landfall apply',
        },
        {
          match: /^no control plane/,
          means: 'the new version has written to etcd, and the old one may not be able to read that',
          try: `repair the node and run landfall apply, or replace it: landfall node replace ${scene.node.name}. If data is damaged: landfall recover --snapshot ${snapshotBefore(failed)}`,
        },
      ],
    },
    {
      read: sh`
        if ! ${isOld(BEFORE_UPGRADE + manifest)}; then echo ${`the saved manifests are not those of ${old}`}
        elif ${isMixed ? sh`false` : hasRun}; then echo ${`no control plane that answers still runs ${old}`}
        else echo possible; fi`,
      want: 'possible',
    },
  );
}

/** Prints the files and packages that differ from the saved ones. */
function changes(scene: Scene): Shell {
  return sh`
    for file in ${UPGRADED_FILES}; do
      if [ -e ${BEFORE_UPGRADE}"$file" ] && ! cmp -s ${BEFORE_UPGRADE}"$file" "$file"; then echo "$file has changed"; fi
    done
    sed 1d ${SAVED_VERSIONS} | grep -vxF -e "$(${packageVersions(scene)})" | sed 's/$/ is not installed/'`;
}

/** The files come first: after a power cut, the new control plane must not start. */
function restored(scene: Scene): Step {
  return {
    id: 'rollback/restored',
    title: `Restore Kubernetes ${scene.lock.kubernetes}`,
    why: 'The manifests, the configuration of kubelet and the packages belong to one version. All containers of the node stop, and start again with the old one.',
    disturbs: 'node',
    read: sh`{ ${changes(scene)}; } | grep . || echo 'as before the upgrade'`,
    want: 'as before the upgrade',
    make: sh`
      ${stopNode(scene)}
      rm -f ${UPDATED}
      for file in ${UPGRADED_FILES}; do
        if [ -e ${BEFORE_UPGRADE}"$file" ]; then cp ${BEFORE_UPGRADE}"$file" "$file"; sync "$file"; fi
      done
      ${installPackages(scene)}`,
    clues: osFamilyOf(scene.facts).clues.packages,
  };
}

/** On the last control plane that goes back. */
function clusterVersion(scene: Scene): Step {
  return {
    id: 'rollback/cluster-version',
    title: 'Record the old version in the cluster',
    why: 'kubeadm has recorded the new version with the first control plane. Without this step, a control plane that joins would get that version.',
    probes: [settingsProbe(scene)],
    read: sh`probe kubeadm_settings | sed -n 's/^kubernetesVersion: v//p'`,
    want: scene.lock.kubernetes,
    make: sh`kubeadm init phase upload-config all --config ${FILES.kubeadm}`,
    clues: API_CLUES,
  };
}
