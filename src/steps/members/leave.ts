import { DISPOSABLE } from '../../model/platform.ts';
import type { BlockingConcern } from '../../model/drain.ts';
import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { etcdctl, etcdMembersProbe } from '../etcd/members.ts';
import { apiQuery, kubectl, API_NOT_ANSWERING } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { TOLERATES_CORDON, TOLERATIONS } from '../kinds/tolerations.ts';
import type { Clue, Step } from '../base/step.ts';
import { CEPH_NAMESPACE, usesCeph } from '../../model/storage.ts';

/** How a node is removed. */
export interface NodeRemoval {
  readonly name: string;
  /** The address that other members use for its etcd; absent for a worker. */
  readonly peer?: string;
  /** Whether its pods are moved first. They cannot be when its kubelet does not answer. */
  readonly drained: boolean;
  /** What the drain may delete or interrupt. */
  readonly despite: readonly BlockingConcern[];
  /** Seconds the drain may take. */
  readonly limit: number;
}

const DRAIN = 'https://kubernetes.io/docs/tasks/administer-cluster/safely-drain-node/';

const DRAIN_CLUES: readonly Clue[] = [
  {
    match: /violate the pod's disruption budget|disruption budget .* needs/,
    means: 'a PodDisruptionBudget does not allow any of its pods to stop now',
    try: 'run one more replica, or wait until the existing ones are ready; --despite budget stops the pods anyway',
    diagnosis: 'H103',
  },
  {
    match: /local storage|emptyDir/i,
    means: 'a pod has data in an emptyDir volume, which is deleted with the pod',
    try: 'if the data is not needed: --despite emptydir',
  },
  {
    match: /declare no controller|unmanaged/,
    means: 'a pod without a controller runs on this node: after the drain nothing creates it again',
    try: 'if the pod may be deleted: --despite unmanaged; create it again on another node afterwards',
  },
  {
    match: /timed out waiting|global timeout reached|context deadline exceeded/,
    means: 'some pods did not stop in the time that the drain was given',
    try: 'run the same command again to continue; --drain-limit gives it more time; kubectl uncordon allows new pods on the node again',
  },
  ...API_CLUES,
];

/** Runs before everything on the host is undone: the pods move to other nodes, and etcd removes the member. */
export function leaveSteps(scene: Scene, leaving: NodeRemoval): readonly Step[] {
  return [
    ...(leaving.drained ? [cordoned(scene, leaving), drained(scene, leaving)] : []),
    ...(leaving.peer === undefined ? [] : [memberRemoved(scene, leaving, leaving.peer)]),
  ];
}

function cordoned(scene: Scene, { name }: NodeRemoval): Step {
  const kube = kubectl(scene);
  const path = '{.metadata.name} {.spec.unschedulable}';
  const ask = sh`${kube} get node ${name} --ignore-not-found -o jsonpath=${path}`;
  return {
    id: 'leave/cordoned',
    title: `Cordon ${name}`,
    why: 'Otherwise pods that have just moved away could be scheduled on this node again.',
    see: [DRAIN],
    probes: [apiQuery(scene, 'leave_cordon', sh`${ask} && echo && echo answered`)],
    read: sh`
      case $(probe leave_cordon) in
        *answered) probe leave_cordon | awk -v name=${name} '$1 == name && $2 != "true" { open = 1 } END { print open ? "takes new pods" : "takes no new pods" }' ;;
        *) echo ${API_NOT_ANSWERING} ;;
      esac`,
    want: 'takes no new pods',
    make: sh`${kube} cordon ${name}`,
    undo: sh`${kube} uncordon ${name} || :`,
    clues: API_CLUES,
  };
}

function drained(scene: Scene, { name, despite, limit }: NodeRemoval): Step {
  const kube = kubectl(scene);
  const line = `{.metadata.namespace}/{.metadata.name}|{.status.phase}|{.metadata.ownerReferences[?(@.controller==true)].kind}|{.metadata.annotations.kubernetes\\.io/config\\.mirror}|${TOLERATIONS}`;
  const path = `{range .items[*]}${line}{"\\n"}{end}`;
  const flags = [
    ...(despite.includes('emptydir') ? ['--delete-emptydir-data'] : []),
    ...(despite.includes('unmanaged') ? ['--force'] : []),
    ...(despite.includes('budget') ? ['--disable-eviction'] : []),
  ];
  const drain = sh`${kubectl(scene, limit + 30)} drain ${name} --ignore-daemonsets --timeout=${`${limit}s`} --skip-wait-for-delete-timeout=60 ${flags}`;
  return {
    id: 'leave/drained',
    title: `Move the pods of ${name} to other nodes`,
    why: 'Each pod is evicted and starts on another node, as fast as its PodDisruptionBudget allows. Without a drain, the cluster replaces the pods only minutes after the node has disappeared.',
    see: [DRAIN],
    after: ['leave/cordoned'],
    disturbs: 'node',
    within: 60,
    awaits: 'the last pods to stop',
    probes: [
      apiQuery(
        scene,
        'leave_pods',
        sh`${kube} get pods -A --field-selector ${`spec.nodeName=${name}`} -o jsonpath=${path} && echo answered`,
      ),
    ],
    read: sh`
      case $(probe leave_pods) in
        *answered) probe leave_pods | awk -F '|' '/\// && $2 != "Succeeded" && $2 != "Failed" && $3 != "DaemonSet" && $4 == "" && !(${TOLERATES_CORDON}) { print $1 }' | sort | grep . || echo 'no pods to move' ;;
        *) echo ${API_NOT_ANSWERING} ;;
      esac`,
    want: 'no pods to move',
    make: sh`
      ${usesCeph(scene.cluster) ? sh`${kube} -n ${CEPH_NAMESPACE} label --overwrite pods --field-selector ${`spec.nodeName=${name}`} ${`${DISPOSABLE}=true`}` : sh``}
      ${drain} --pod-selector ${`${DISPOSABLE}=true`} --delete-emptydir-data
      ${drain}`,
    clues: DRAIN_CLUES,
  };
}

/** Removes the member only if a majority of the remaining members is healthy, which is checked right before. */
function memberRemoved(scene: Scene, { name }: NodeRemoval, peer: string): Step {
  const mine = sh`
    awk -F ', ' -v name=${name} -v peer=${peer} '
      ($2 == "started" && $3 == name) || ($2 == "unstarted" && $4 == peer) { print $1 }'`;
  const stay = sh`
    awk -F ', ' -v name=${name} -v peer=${peer} '
      ($2 == "started" && $3 == name) || ($2 == "unstarted" && $4 == peer) { next }
      $6 == "false" { voting++; if ($2 == "started") client[$5] = 1 }
      / is healthy: / { split($0, p, " is healthy: "); if (p[1] in client) well++ }
      END {
        needed = int(voting / 2) + 1
        print (voting > 0 && well >= needed ? "enough" : "too few") ": " voting + 0 " voting, " well + 0 " well, " needed " needed"
      }'`;
  return {
    id: 'leave/etcd-member',
    title: `Remove ${name} from etcd`,
    why: 'etcd needs a majority of all its members, also of those that no longer exist. If this one stayed on the list, the next failure could stop the cluster.',
    see: ['https://etcd.io/docs/latest/op-guide/runtime-configuration/'],
    disturbs: 'data',
    within: 60,
    awaits: 'etcd to remove the member',
    probes: [etcdMembersProbe(scene)],
    read: sh`
      case $(probe etcd_members) in
        *healthy:*) probe etcd_members | ${mine} | sed 's/^/member /' | grep . || echo 'no member' ;;
        *) echo 'etcd does not answer' ;;
      esac`,
    want: 'no member',
    make: sh`
      votes=$(probe etcd_members | ${stay})
      echo "without it: $votes"
      case $votes in enough*) ;; *) exit 1 ;; esac
      for id in $(probe etcd_members | ${mine}); do ${etcdctl(scene)} --endpoints=https://127.0.0.1:2379 member remove "$id"; done`,
    clues: [
      {
        match: /^without it: too few/,
        means: 'etcd would stop: fewer of the remaining members are healthy than a majority needs',
        try: 'start the other members first: landfall status shows which are down',
        diagnosis: 'H65',
      },
      ...API_CLUES,
    ],
  };
}

/** Deletes the node, after everything on its host was undone. */
export function nodeDeletionSteps(scene: Scene, { name }: Pick<NodeRemoval, 'name'>): readonly Step[] {
  const kube = kubectl(scene);
  return [
    {
      id: 'leave/no-node',
      title: `Remove node ${name} from the cluster`,
      why: 'The cluster keeps a node until it is deleted, and shows it as NotReady. A new host with the same name would inherit its labels and taints. Deleting the node also frees its pod addresses, and its remaining pods start on other nodes.',
      see: ['https://kubernetes.io/docs/concepts/architecture/nodes/'],
      within: 60,
      awaits: 'the node to be deleted',
      probes: [
        apiQuery(
          scene,
          'leave_node',
          sh`${kube} get node ${name} --ignore-not-found -o name && echo answered`,
        ),
      ],
      read: sh`
        case $(probe leave_node) in
          answered) echo none ;;
          *answered) echo ${`node ${name}`} ;;
          *) echo ${API_NOT_ANSWERING} ;;
        esac`,
      want: 'none',
      make: sh`${kube} delete node ${name} --ignore-not-found --wait=false`,
      clues: API_CLUES,
    },
  ];
}
