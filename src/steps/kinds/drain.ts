import { DISPOSABLE } from '../../model/platform.ts';
import { upgradePolicy } from '../../model/upgrade.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { draftPath, moveDraft } from './file.ts';
import { apiQuery, kubectl, API_NOT_ANSWERING } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { OWNER_FIELD, OWNER_OF } from './pod-owner.ts';
import { TOLERATES_CORDON, TOLERATIONS } from './tolerations.ts';
import type { Probe, Step } from '../base/step.ts';
import { CEPH_NAMESPACE, usesCeph } from '../../model/storage.ts';

/** Whether another node accepts ordinary pods. */
export function hasOtherNode({ cluster, node, away = [] }: Scene): boolean {
  return cluster.nodes.some(({ name, workloads }) => workloads && name !== node.name && !away.includes(name));
}

/**
 * One line `NAMESPACE NAME OWNER` for each pod that has a controller, which starts it again on another node, and that has no data to keep on
 * this node.
 */
function movable(scene: Scene): Shell {
  const owner = '{.metadata.ownerReferences[?(@.controller==true)].kind}';
  const fields = [
    '{.metadata.namespace} {.metadata.name}',
    '{.status.phase}',
    owner,
    '{.metadata.annotations.kubernetes\\.io/config\\.mirror}',
    upgradePolicy(scene.cluster).emptyDir === 'keep'
      ? `{.metadata.labels.${DISPOSABLE}}:{.spec.volumes[?(@.emptyDir)].name}`
      : '',
    OWNER_FIELD,
    TOLERATIONS,
  ];
  const path = `{range .items[*]}${fields.join('|')}{"\\n"}{end}`;
  const list = sh`${kubectl(scene)} get pods -A --field-selector ${`spec.nodeName=${scene.node.name}`} -o jsonpath=${path}`;
  // Not all charts of Rook can label their pods as disposable.
  const hasNoData = sh`($5 ~ /^$|^true:|:$/${usesCeph(scene.cluster) ? sh` || /^${CEPH_NAMESPACE} /` : sh``})`;
  // Fails when the API server does not answer: a missing answer does not mean that the node has no pods.
  return sh`
    list=$(${list}) && printf '%s\n' "$list" |
      awk -F '|' '${OWNER_OF}
        $2 != "Succeeded" && $2 != "Failed" && $3 != "" && $3 != "DaemonSet" && $4 == "" && ${hasNoData} && !(${TOLERATES_CORDON}) { print $1, owner($6) }'`;
}

const LONGER = 'or raise upgrade.drainTimeout in cluster.yaml';

/**
 * Evicts pods until none is left or the time is over. `$left` then has a line for each pod that is left, with the reason. A worker may not
 * read budgets. The API server names the budget in its refusal, which kubectl prints only with -v=8.
 */
function evictAll(scene: Scene): Shell {
  return sh`
    evict() {
      if said=$(printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s","namespace":"%s"}}' "$2" "$1" |
        ${kubectl(scene)} create -v=8 --raw "/api/v1/namespaces/$1/pods/$2/eviction" -f - 2>&1)
      then echo 'is still stopping'
      else
        printf '%s\n' "$said" | sed -n 's#.*The disruption budget \([^ ]*\) \([^"\\]*\).*#is kept by the budget '"$1"'/\1, which \2#p' | grep -m 1 . ||
          printf 'cannot be evicted: %s\n' "$(printf '%s\n' "$said" | tail -n 1)"
      fi
    }
    deadline=$(($(cut -d . -f 1 /proc/uptime) + ${upgradePolicy(scene.cluster).drainTimeout})) told=
    while :; do
      if pods=$(
        ${movable(scene)}
      ); then
        left=$(printf '%s\n' "$pods" | while read -r namespace pod owner; do
          [ -z "$pod" ] || printf '%s\n' "$pod of $owner $(evict "$namespace" "$pod")"
        done)
      else left=${API_NOT_ANSWERING}; fi
      if [ -z "$left" ] || [ "$(cut -d . -f 1 /proc/uptime)" -ge "$deadline" ]; then break; fi
      if [ "$left" != "$told" ]; then printf '%s\n' "$left" | sed 's/^/waiting: /'; told=$left; fi
      sleep 1
    done`;
}

/** Why a node is drained, and until when. */
export interface DrainRequest extends Pick<Step, 'id' | 'why'> {
  /** A file that exists once draining has begun. It records whether Landfall closed the node to new pods. */
  readonly note: string;
  /** Succeeds when the node does not have to be drained (any more). */
  readonly isOver: Shell;
  /** The probes that `isOver` uses. */
  readonly probes?: readonly Probe[];
}

/** The node accepts no new pods, and all pods that can move have moved to other nodes. */
export function drainStep(scene: Scene, { note, isOver, probes = [], ...about }: DrainRequest): Step {
  const { name } = scene.node;
  const kube = kubectl(scene);
  const inTime = `within ${upgradePolicy(scene.cluster).drainTimeout} seconds`;
  const cordoned = sh`${kube} get node ${name} -o jsonpath=${'{.spec.unschedulable}'}`;
  return {
    ...about,
    title: `Move the pods of ${name} elsewhere`,
    see: ['https://kubernetes.io/docs/tasks/administer-cluster/safely-drain-node/'],
    disturbs: 'node',
    probes: [
      ...probes,
      apiQuery(
        scene,
        'movable',
        sh`
          { ${movable(scene)}; } && echo answered`,
      ),
    ],
    read: sh`
      if ${isOver}
      then echo 'nothing to move'
      else
        case $(probe movable) in
          *answered)
            if ! [ -e ${note} ]; then echo 'takes new pods'
            else probe movable | grep -v '^answered$' | sort | grep . || echo 'nothing to move'; fi ;;
          *) echo ${API_NOT_ANSWERING} ;;
        esac
      fi`,
    want: 'nothing to move',
    make: sh`
      if ! [ -e ${note} ]; then
        was=$(${cordoned})
        if [ "$was" != true ]; then echo closed >${draftPath(note)}; else echo 'closed before' >${draftPath(note)}; fi
        ${moveDraft(note)}
      fi
      ${kube} cordon ${name}
      ${evictAll(scene)}
      if [ -n "$left" ]; then
        printf '%s\n' "$left"
        if [ "$(cat ${note})" = closed ]; then ${kube} uncordon ${name}; fi
        rm -f ${note}
        exit 1
      fi`,
    undo: sh`rm -f ${draftPath(note)} ${note}`,
    clues: [
      {
        match: /^\S+ of (?<OWNER>\S+ \S+) is kept by the budget (?<BUDGET>[^ ,]+)/,
        means: `the PodDisruptionBudget BUDGET did not allow a pod of OWNER to leave ${inTime}. The node runs on as before`,
        try: `add a replica to OWNER, repair its other pods, or change BUDGET; ${LONGER}`,
        diagnosis: 'H103',
        isForEachLine: true,
      },
      {
        match: /^(?<POD>\S+) of (?<OWNER>\S+ \S+) (is still stopping|cannot be evicted)/,
        means: `the pod POD of OWNER did not leave ${inTime}. The node runs on as before`,
        try: `kubectl describe pod shows what POD waits for; ${LONGER}`,
        isForEachLine: true,
      },
      ...API_CLUES,
    ],
  };
}
