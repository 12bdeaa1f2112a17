import { DISPOSABLE } from '../../../model/platform.ts';
import { upgradePolicy } from '../../../model/upgrade.ts';
import { sh } from '../../../shell/sh.ts';
import { kubectl } from '../../base/node.ts';
import type { Scene } from '../../base/phase.ts';
import type { Step } from '../../base/step.ts';
import { OWNER_FIELD, OWNER_OF } from '../../kinds/pod-owner.ts';
import { PROOF_NAMESPACE } from '../../proof/probe-pods.ts';
import { clusterCheck, SETTLING } from './list-check.ts';
import { CEPH_NAMESPACE, usesCeph } from '../../../model/storage.ts';

/** The selector of a budget as kubectl takes it, with a final comma. A Go template. */
const SELECTOR = [
  '{{range $key, $value := .spec.selector.matchLabels}}{{$key}}={{$value}},{{end}}',
  '{{range .spec.selector.matchExpressions}}{{if eq .operator "DoesNotExist"}}!{{end}}{{.key}}',
  '{{if .values}} {{if eq .operator "NotIn"}}not{{end}}in ({{range $i, $value := .values}}{{if $i}},{{end}}{{$value}}{{end}}){{end}},{{end}}',
].join('');

/** Every PodDisruptionBudget allows a pod to leave. */
export function budgets(scene: Scene): Step {
  const kube = kubectl(scene);
  const template = [
    '{{range .items}}{{if and (eq .status.disruptionsAllowed 0) (gt .status.expectedPods 0)}}',
    '{{.metadata.namespace}} {{.metadata.name}} {{.status.currentHealthy}} {{.status.desiredHealthy}} ',
    SELECTOR,
    '{{"\\n"}}{{end}}{{end}}',
  ].join('');
  const owner = `{range .items[*]}${OWNER_FIELD}{"\\n"}{end}`;
  return clusterCheck(
    scene,
    {
      id: 'upgrade/budgets',
      title: 'Check the disruption budgets',
      why: 'A node is drained before its upgrade. A pod whose PodDisruptionBudget allows no interruption does not leave, and the upgrade would wait for it halfway.',
      see: ['https://kubernetes.io/docs/tasks/run-application/configure-pdb/'],
      within: SETTLING,
      none: 'all budgets allow an interruption',
      clues: [
        {
          match: /^the budget (?<BUDGET>\S+) allows no interruption of (?<OWNER>.+): (?<COUNT>.+)$/,
          means: 'the budget BUDGET does not allow any pod of OWNER to stop now (COUNT)',
          try: 'add a replica to OWNER, or repair the ones that are not ready; or change BUDGET, for example to maxUnavailable: 1',
          diagnosis: 'H103',
        },
      ],
    },
    {
      name: 'tight_budgets',
      run: sh`
        list=$(${kube} get poddisruptionbudgets -A -o go-template=${template}) || exit 1
        printf '%s\n' "$list" | grep . | while read -r namespace name healthy needed labels; do
          owner=$(${kube} -n "$namespace" get pods -l "\${labels%,}" -o jsonpath=${owner} | awk '${OWNER_OF} { print owner($0) }' | sort -u | paste -sd , -)
          echo "the budget $namespace/$name allows no interruption of \${owner:-its pods}: $healthy ready, $needed needed"
        done`,
    },
  );
}

/** What Landfall installs itself. The pod network keeps working while these pods restart. */
const OWN = [
  `${PROOF_NAMESPACE}/*`,
  'tigera-operator/*',
  'calico-system/*',
  'calico-apiserver/*',
  'kube-system/cilium-operator',
];

/** No workload is interrupted unless cluster.yaml allows it. DaemonSets and static pods belong to their node, and Jobs start again. */
export function interruptions(scene: Scene): Step {
  const { mayInterrupt, emptyDir } = upgradePolicy(scene.cluster);
  const path = `{range .items[*]}${OWNER_FIELD}|{.metadata.deletionTimestamp}|{.spec.volumes[?(@.emptyDir)].name}{"\\n"}{end}`;
  const accept = 'or add NAME to upgrade.mayInterrupt in cluster.yaml';
  return clusterCheck(
    scene,
    {
      id: 'upgrade/interruptions',
      title: 'Check for workloads that would be down',
      why: 'A single replica is down until it has started on another node. A pod that cannot move is down while its node is upgraded, whatever its budget says.',
      see: ['https://kubernetes.io/docs/concepts/workloads/pods/disruptions/'],
      none: 'no workload would be down',
      clues: [
        {
          match: /^\S+ (?<NAME>\S+) has a single replica$/,
          means: 'NAME is down while its only pod moves',
          try: `run two replicas of NAME; ${accept}`,
        },
        {
          match: /^Pod (?<NAME>\S+) has no controller$/,
          means: 'no controller would start NAME on another node',
          try: `delete the pod NAME; ${accept}`,
        },
        {
          match: /^\S+ (?<NAME>\S+) cannot move without losing its emptyDir data$/,
          means: 'the pods of NAME stay on their nodes, and stop with them',
          try: `if the data is temporary, set upgrade.emptyDir: delete; ${accept}`,
        },
      ],
    },
    {
      name: 'interrupted',
      run: sh`
        list=$(${kubectl(scene, 120)} get pods -A -l ${`${DISPOSABLE}!=true`} --field-selector 'status.phase!=Succeeded,status.phase!=Failed' -o jsonpath=${path}) || exit 1
        printf '%s\n' "$list" | awk -F '|' -v allowed=${[...OWN, ...(usesCeph(scene.cluster) ? [`${CEPH_NAMESPACE}/*`] : []), ...mayInterrupt].join(' ')} -v emptyDir=${emptyDir} '${OWNER_OF}
          BEGIN { n = split(allowed, each, " "); for (i = 1; i <= n; i++) may[each[i]] = 1 }
          NF < 3 || $2 != "" { next }
          { who = owner($1); split(who, w, "[ /]") }
          w[1] ~ /^(DaemonSet|Node|Job)$/ || ("*" in may) || ((w[2] "/*") in may) || ((w[2] "/" w[3]) in may) { next }
          w[1] == "Pod" { print who " has no controller"; next }
          { pods[who]++ }
          $3 != "" && emptyDir == "keep" { print who " cannot move without losing its emptyDir data" }
          END { for (who in pods) if (pods[who] == 1) print who " has a single replica" }'`,
    },
  );
}

/** Every webhook that the API server must ask has a pod that can answer. */
export function webhooks(scene: Scene): Step {
  const kube = kubectl(scene);
  const template =
    '{{range .items}}{{$name := .metadata.name}}{{range .webhooks}}{{if and (eq .failurePolicy "Fail") .clientConfig.service}}{{$name}} {{.clientConfig.service.namespace}} {{.clientConfig.service.name}}{{"\\n"}}{{end}}{{end}}{{end}}';
  return clusterCheck(
    scene,
    {
      id: 'upgrade/webhooks',
      title: 'Check the admission webhooks',
      why: 'The API server asks a webhook before it creates an object. If nothing answers, it refuses: no pod starts again after its node was drained.',
      see: ['https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/'],
      within: SETTLING,
      none: 'all webhooks can answer',
      clues: [
        {
          match: /^the webhook (?<NAME>\S+) needs (?<SERVICE>\S+), /,
          means: 'the webhook NAME must answer, but its Service SERVICE has no ready pod',
          try: 'repair the pods behind SERVICE; if the program was removed: kubectl delete validatingwebhookconfiguration,mutatingwebhookconfiguration NAME --ignore-not-found',
          diagnosis: 'H83',
        },
      ],
    },
    {
      name: 'dead_webhooks',
      run: sh`
        list=$(${kube} get validatingwebhookconfigurations,mutatingwebhookconfigurations -o go-template=${template}) || exit 1
        printf '%s\n' "$list" | grep . | sort -u | while read -r name namespace service; do
          ready=$(${kube} -n "$namespace" get endpointslices -l "kubernetes.io/service-name=$service" -o jsonpath='{.items[*].endpoints[?(@.conditions.ready==true)].addresses[0]}')
          [ -n "$ready" ] || echo "the webhook $name needs $namespace/$service, which has no ready pod"
        done`,
    },
  );
}
