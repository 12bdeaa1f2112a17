import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { apiQuery, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';

/**
 * Both pods of CoreDNS start while the cluster has one node, and the scheduler never moves a running pod. Nodes that accept no pods at the
 * moment, or not those of CoreDNS, do not count.
 */
export function dnsSpread(scene: Scene): Step {
  const kube = kubectl(scene);
  const nodes = '{range .items[*]}node|{.metadata.name}|{.spec.taints[*].key}{"\\n"}{end}';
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
      probe dns_places | awk -F '|' '
        $1 == "node" && ($3 == "" || $3 == "node-role.kubernetes.io/control-plane") { nodes++ }
        $1 == "pod" && $3 == "" { pods++; ready += $4 == "True"; if ($2 != "" && !($2 in seen)) { seen[$2] = 1; places++; last = $2 } }
        $1 == "answered" { whole = 1 }
        END {
          if (!whole) print "the API server does not answer"
          else if (ready < pods) print ready + 0 " of " pods " ready"
          else if (pods > 1 && nodes > 1 && places < 2) print "all on " last
          else print "spread as far as it can be"
        }'`,
    want: 'spread as far as it can be',
    make: sh`
      one=$(${ask} get pods -l k8s-app=kube-dns --field-selector status.phase=Running -o ${'jsonpath={.items[0].metadata.name}'})
      ${ask} delete pod "$one" --wait=false`,
    clues: API_CLUES,
  };
}
