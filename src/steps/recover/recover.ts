import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES, DISK_CLUES } from '../base/clues.ts';
import { apiReadyStep } from '../control-plane/control-plane.ts';
import { container, localEtcdctl, MANIFEST_FOLDER, PARTS } from '../etcd/local.ts';
import { KUBELET_CLUES } from '../control-plane/init-clues.ts';
import { check } from '../kinds/check.ts';
import { apiQuery, kubectl, nodeAddress, nodesProbe, API_NOT_ANSWERING } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { RECOVERY } from '../base/places.ts';
import {
  dataRestored,
  oldDataKept,
  type RecoverySource,
  RECOVERY_DOCS,
  stamp,
  startRecord,
} from '../etcd/restore.ts';
import type { Clue, Step } from '../base/step.ts';

/** Restores etcd on this host as a single member, and starts the control plane with it. */
export function recoverSteps(scene: Scene, recovering: RecoverySource): readonly Step[] {
  return [
    startRecord(),
    stoppedStep(scene),
    oldDataKept(),
    dataRestored(scene, recovering),
    manifests(scene),
    singleMember(scene),
    apiReadyStep(scene, { id: 'recover/api-ready', after: ['recover/etcd'] }),
  ];
}

/** After the cluster answers again and the other hosts are cleared: deletes their nodes, and ends the recovery. */
export function recoverEndSteps(scene: Scene, { others }: RecoverySource): readonly Step[] {
  return [...(others.length === 0 ? [] : [noNodes(scene, others)]), recoveryEnded()];
}

/** Stops the control plane on a host. Its manifests are moved aside unchanged. */
export function stoppedStep({ node }: Scene): Step {
  const { name } = node;
  const running = container(sh`"$part"`, name);
  return {
    id: 'recover/stopped',
    title: 'Stop etcd and the control plane',
    why: 'The data of etcd are complete only after etcd has stopped and written them to disk. The API server and the controllers must stop too, because they still work with the state of the old cluster. Pods keep running.',
    see: ['https://kubernetes.io/docs/tasks/configure-pod-container/static-pod/'],
    disturbs: 'service',
    within: 120,
    awaits: 'etcd and the control plane to stop',
    read: sh`
      ${stamp}
      if [ -n "$stamp" ] && [ -d "$kept" ]; then echo stopped
      elif ! timeout 20 crictl version >/dev/null 2>&1; then echo 'the container runtime does not answer'
      else
        found=$(
          for part in ${PARTS}; do
            if [ -e ${MANIFEST_FOLDER}/"$part".yaml ]; then echo "$part still has its manifest"
            elif [ -n "$(${running})" ]; then echo "$part still runs"; fi
          done
        )
        echo "\${found:-stopped}"
      fi`,
    want: 'stopped',
    make: sh`
      umask 077
      mkdir -p ${RECOVERY.manifests}
      for part in ${PARTS}; do
        if [ -e ${MANIFEST_FOLDER}/"$part".yaml ]; then
          cp -p ${MANIFEST_FOLDER}/"$part".yaml ${RECOVERY.manifests}/."$part"
          sync ${RECOVERY.manifests}/."$part"
          mv -fT ${RECOVERY.manifests}/."$part" ${RECOVERY.manifests}/"$part".yaml
          rm -f ${MANIFEST_FOLDER}/"$part".yaml
        fi
      done
      # kubelet stops them too, but only if it works.
      for part in ${PARTS}; do
        id=$(${running})
        if [ -n "$id" ]; then timeout 60 crictl stop --timeout 30 "$id" || :; fi
      done`,
    clues: [
      {
        match: /^the container runtime does not answer/,
        means: 'without the container runtime, Landfall cannot check that etcd has stopped on this host',
        try: 'restart the container runtime on this host with systemctl, then run landfall recover again',
      },
      ...DISK_CLUES,
    ],
  };
}

/** An etcd with this flag and without data never creates a new cluster: it joins a known one, or does not start. With data it ignores the flag. */
const EXISTING = '--initial-cluster-state=existing';

function manifests({ node, facts }: Scene): Step {
  const flag = `--initial-cluster=${node.name}=https://${nodeAddress(node, facts)}:2380`;
  const aside = RECOVERY.manifests;
  return {
    id: 'recover/manifests',
    title: 'Start etcd and the control plane again',
    why: 'The manifest of etcd must list only this member. It also gets a flag that the cluster exists: if the data are missing one day, etcd then stops instead of creating an empty cluster. kubelet restarts too: after the earlier failures it could wait for minutes before it starts the pods.',
    see: ['https://kubernetes.io/docs/tasks/configure-pod-container/static-pod/'],
    disturbs: 'service',
    read: sh`
      cd ${MANIFEST_FOLDER} 2>/dev/null || cd /
      sed -n 's/^ *- \(--initial-cluster\(-state\)\{0,1\}=.*\)$/\1/p' etcd.yaml 2>/dev/null
      for part in ${PARTS}; do if ! [ -e "$part".yaml ]; then echo "$part has no manifest"; fi; done
      systemctl show -p ActiveState kubelet`,
    want: `${flag}\n${EXISTING}\nActiveState=active`,
    make: sh`
      systemctl stop kubelet
      for part in ${PARTS}; do
        if [ -e ${aside}/"$part".yaml ]; then cp -p ${aside}/"$part".yaml ${MANIFEST_FOLDER}/."$part"; fi
      done
      if [ -e ${MANIFEST_FOLDER}/.etcd ]; then
        sed -e '/^ *- --initial-cluster-state=/d' -e ${`s#^\\( *- \\)--initial-cluster=.*#\\1${flag}\\n\\1${EXISTING}#`} ${aside}/etcd.yaml >${MANIFEST_FOLDER}/.etcd
      fi
      for part in ${PARTS}; do
        if [ -e ${MANIFEST_FOLDER}/."$part" ]; then
          sync ${MANIFEST_FOLDER}/."$part"
          mv -fT ${MANIFEST_FOLDER}/."$part" ${MANIFEST_FOLDER}/"$part".yaml
        fi
      done
      systemctl start kubelet`,
    clues: [...KUBELET_CLUES, ...DISK_CLUES],
  };
}

function singleMember({ node }: Scene): Step {
  return check(
    {
      id: 'recover/etcd',
      title: 'Wait for the restored etcd',
      why: 'etcd lists its members only when it has a majority. The restored etcd must have exactly one member, and that member must vote.',
      see: [RECOVERY_DOCS],
      after: ['recover/manifests'],
      within: 180,
      awaits: 'etcd',
      clues: ETCD_CLUES,
    },
    {
      read: sh`
        ${localEtcdctl(node.name)} member list 2>/dev/null | awk -F ', ' '{ print $3, $2, ($6 == "false" ? "votes" : "learns") }' | sort | grep . || echo 'etcd does not answer'`,
      want: `${node.name} started votes`,
    },
  );
}

const ETCD_CLUES: readonly Clue[] = [
  {
    match: /^etcd does not answer/,
    means: 'etcd does not start on the new data, or stops again',
    try: 'crictl logs "$(crictl ps -aq --name etcd | head -n 1)" on this host shows why; then run landfall recover again, which continues here',
  },
  ...KUBELET_CLUES,
];

function noNodes(scene: Scene, others: readonly string[]): Step {
  const kube = kubectl(scene);
  const known: Shell = sh`probe nodes | cut -d '|' -f 1 | grep -xF ${others.flatMap((name) => ['-e', name])}`;
  return {
    id: 'recover/no-nodes',
    title: 'Delete the nodes of lost hosts',
    why: 'The restored data still contain these nodes. Their pods start elsewhere only when the nodes are deleted. A new host of the same name would also get their labels and taints.',
    see: ['https://kubernetes.io/docs/concepts/architecture/nodes/'],
    after: ['recover/api-ready'],
    within: 60,
    awaits: 'the nodes to be deleted',
    probes: [nodesProbe(scene), apiQuery(scene, 'recover_answers', sh`echo answered`)],
    read: sh`
      if [ "$(probe recover_answers)" != answered ]; then echo ${API_NOT_ANSWERING}
      else ${known} || echo none; fi`,
    want: 'none',
    make: sh`${kube} delete node ${others} --ignore-not-found --wait=false`,
    clues: API_CLUES,
  };
}

function recoveryEnded(): Step {
  return {
    id: 'recover/closed',
    title: 'Record the end of the recovery',
    why: 'While a recovery is in progress, landfall recover continues it instead of checking whether a new one is needed, and other commands refuse to change the cluster.',
    see: [RECOVERY_DOCS],
    after: ['recover/api-ready'],
    read: sh`if [ -e ${RECOVERY.folder} ]; then echo 'in progress'; else echo finished; fi`,
    want: 'finished',
    make: sh`rm -rf ${RECOVERY.folder}`,
  };
}
