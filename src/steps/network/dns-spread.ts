import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { apiQuery, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';

/** A node that has just become Ready keeps these taints for some seconds. */
const PASSING_TAINTS = 'node[.]kubernetes[.]io/(not-ready|unreachable)|node[.]cilium[.]io/agent-not-ready';

/** An awk rule that counts the nodes that accept CoreDNS `now`, and those that will `soon`. */
const COUNT_NODES = sh`
  $1 == "node" {
      taints = $3; gsub("node-role[.]kubernetes[.]io/control-plane", "", taints)
      if (taints !~ /[^ ]/) now++
      else { gsub(passing, "", taints); if ($4 == "True" && taints !~ /[^ ]/) soon++ } }`;

/**
 * Both pods of CoreDNS start while the cluster has one node, and the scheduler never moves a running pod. Nodes that accept no pods at the
 * moment, or not those of CoreDNS, do not count. A new node counts as soon as it is Ready: otherwise this step would find nothing to do,
 * and the last check of the same run would.
 */
export function dnsSpread(scene: Scene): Step {
  const kube = kubectl(scene);
  const nodes =
    '{range .items[*]}node|{.metadata.name}|{.spec.taints[*].key}|{.status.conditions[?(@.type=="Ready")].status}{"\\n"}{end}';
  const awk = sh`awk -F '|' -v passing=${PASSING_TAINTS}`;
  const pods =
    '{range .items[*]}pod|{.spec.nodeName}|{.metadata.deletionTimestamp}|{.status.conditions[?(@.type=="Ready")].status}{"\\n"}{end}';
  const ask = sh`${kube} -n kube-system`;
  return {
    id: 'network/dns-spread',
    title: 'Spread CoreDNS over several nodes',
    why: 'Both pods of CoreDNS started on the first node, when there was no other. If that node fails, no pod can resolve names. Kubernetes never moves a running pod, so Landfall deletes one, and its replacement starts on another node.',
    see: ['https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/high-availability/'],
    after: ['network/dns'],
    within: 120,
    awaits: 'a new pod of CoreDNS on another node',
    probes: [
      apiQuery(
        scene,
        'dns_places',
        sh`${kube} get nodes -o jsonpath=${nodes} && ${ask} get pods -l k8s-app=kube-dns --field-selector 'status.phase!=Succeeded,status.phase!=Failed' -o jsonpath=${pods} && echo answered`,
      ),
    ],
    read: sh`
      probe dns_places | ${awk} '
        ${COUNT_NODES}
        $1 == "pod" && $3 == "" { pods++; ready += $4 == "True"; if ($2 != "" && !($2 in seen)) { seen[$2] = 1; places++; last = $2 } }
        $1 == "answered" { whole = 1 }
        END {
          if (!whole) print "the API server does not answer"
          else if (ready < pods) print ready + 0 " of " pods " ready"
          else if (pods > 1 && now + soon > 1 && places < 2) print "all on " last
          else print "spread as far as it can be"
        }'`,
    want: 'spread as far as it can be',
    make: sh`
      # The new pod must find another node at once, or it starts on the same one.
      tries=0
      while ${kube} get nodes -o jsonpath=${nodes} | ${awk} '
        ${COUNT_NODES}
        END { exit !(now < 2 && soon) }'
      do
        tries=$((tries + 1))
        if [ "$tries" -gt 60 ]; then echo 'the new node is Ready, but its taints still keep pods away' >&2; exit 1; fi
        sleep 1
      done
      one=$(${ask} get pods -l k8s-app=kube-dns --field-selector status.phase=Running -o ${'jsonpath={.items[0].metadata.name}'})
      ${ask} delete pod "$one" --wait=false`,
    clues: API_CLUES,
  };
}
