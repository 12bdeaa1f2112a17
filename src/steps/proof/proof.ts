import { isIPv4 } from '../../model/network.ts';
import { sh } from '../../shell/sh.ts';
import {
  answeringNodes,
  apiQuery,
  kubectl,
  namespacesProbe,
  nodeAddress,
  API_NOT_ANSWERING,
} from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { NODE_PORT, page, PROOF_NAMESPACE, SERVICES, WELCOME } from './probe-pods.ts';
import { nameSteps, podSteps, serviceSteps } from './cluster-checks.ts';
import type { Clue, Step } from '../base/step.ts';

/** The checks from inside the cluster: from a node and from a pod. */
export function insideTestSteps(scene: Scene): readonly Step[] {
  const kube = kubectl(scene);
  return [...podSteps(scene, kube), ...serviceSteps(kube), ...nameSteps(scene, kube)];
}

/** The checks from this machine, outside the cluster. */
export function outsideTestSteps(scene: Scene): readonly Step[] {
  const { node, facts, hosts } = scene;
  const addresses = answeringNodes(scene).map((one) => {
    const known = one.name === node.name ? facts : hosts[one.name];
    return isIPv4(one.address) || known === undefined ? one.address : nodeAddress(one, known);
  });
  return [
    {
      id: 'proof/from-outside',
      title: `Reach the NodePort${addresses.length > 1 ? ' of every node' : ''} from this machine`,
      why: 'Users take this path: over the network to a node, through its firewall and the rules of the Service, to the pod and back. It can fail although everything works inside the cluster.',
      see: [SERVICES],
      read: sh`
        bad=
        for node in ${addresses}; do
          said=$(${page(sh`"$node"`, sh`"$(slot ${NODE_PORT})"`)})
          if [ "$said" != ${WELCOME} ]; then echo "$node: $said"; bad=1; fi
        done
        [ -n "$bad" ] || echo ${WELCOME}`,
      want: WELCOME,
      within: 30,
      awaits: 'an answer from outside',
      takes: [NODE_PORT],
      clues: [
        {
          match: /timed out|No route|refused|no answer/i,
          means:
            'the node answers inside the cluster, but not from here: a firewall in between or on the node blocks ports 30000 to 32767',
          diagnosis: 'H43',
          try: 'open these ports on the way to the address shown; if they are blocked on purpose, this check cannot pass',
        },
      ],
    },
  ];
}

/** Why a deleted pod is still there. Kubernetes sets its deletion timestamp to the end of the grace period. */
const SLOW_TO_END: readonly Clue[] = [
  {
    match: /, asked to end, has until /,
    means:
      'the main process of the pod was asked to stop (SIGTERM) but still runs: kubelet kills it after the terminationGracePeriodSeconds of the pod, by default 30 seconds',
    try: 'nothing is wrong with the cluster: wait, or change the program so that it stops on SIGTERM; a shell as the first process does not pass the signal on unless it starts the program with exec',
    diagnosis: 'H41',
  },
  {
    match: /, should have ended by /,
    means:
      'the grace period of the pod is over, but nothing has killed it: its node is down, or its kubelet or runtime hangs',
    try: `kubectl get nodes; kubectl -n ${PROOF_NAMESPACE} describe pods; on the node: systemctl status kubelet; crictl ps`,
    diagnosis: 'H94',
  },
];

/**
 * Deletes the namespace of the cluster test with everything in it, and waits until its pods have stopped. The API server keeps the name of
 * a deleted namespace for some more seconds; the step does not wait for that.
 */
export function testDeleted(
  scene: Scene,
  about: Pick<Step, 'id' | 'title' | 'why'> & Partial<Pick<Step, 'after' | 'see'>>,
): Step {
  const kube = kubectl(scene);
  const pod = 'pod/{.metadata.name} {.metadata.deletionTimestamp}{"\\n"}';
  const pods = sh`${kube} -n ${PROOF_NAMESPACE} get pods -o ${`jsonpath={range .items[*]}${pod}{end}`} && echo answered`;
  return {
    ...about,
    probes: [namespacesProbe(scene), apiQuery(scene, 'proof_pods', pods)],
    read: sh`
      said=$(probe namespaces | awk -F '|' -v name=${PROOF_NAMESPACE} '
        $1 == name { left = "left " $2 } END { if (NR) print left == "" ? "gone" : left }')
      since=\${said#left }
      pods() {
        probe proof_pods | awk -v now="$(date -u +%Y-%m-%dT%H:%M:%SZ)" '
          $0 == "answered" { next }
          { print $1 (NF < 2 ? "" : now < $2 ? ", asked to end, has until " $2 : ", should have ended by " $2); left = 1 }
          END { if (!left) print NR ? "gone" : "the API server does not answer" }'
      }
      case $said in
        gone) echo gone ;;
        'left '*)
          if [ -n "$since" ] && [ $(($(date +%s) - $(date -d "$since" +%s))) -lt 60 ]; then pods
          else echo ${`namespace ${PROOF_NAMESPACE}`} "$since"; if [ -n "$since" ]; then pods | grep '^pod/' || :; fi; fi ;;
        *) echo ${API_NOT_ANSWERING} ;;
      esac`,
    want: 'gone',
    make: sh`
      ${kube} delete namespace ${PROOF_NAMESPACE} --ignore-not-found --wait=false
      ${kube} -n ${PROOF_NAMESPACE} delete pods --all --request-timeout=60s || :`,
    within: 120,
    awaits: 'the test pods to stop',
    clues: SLOW_TO_END,
  };
}

/** Removes everything that the cluster test has created. */
export function testCleanupSteps(scene: Scene): readonly Step[] {
  return [
    testDeleted(scene, {
      id: 'proof/cleaned',
      title: 'Delete the test pods',
      why: 'The test pods and their open port are deleted with their namespace. Note how long this takes: every update of a workload also waits for its old pods to stop.',
      see: ['https://kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle/#pod-termination'],
    }),
  ];
}
