import { isHandedOver } from '../../model/platform.ts';
import { sh } from '../../shell/sh.ts';
import { API_NOT_ANSWERING, apiQuery, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Probe, Step } from '../base/step.ts';
import { hindrancesProbe } from '../network/rollout.ts';
import { installId, RELEASE_LABEL, type Release } from './release.ts';

const COLUMNS = [
  '{.kind}|{.metadata.namespace}|{.metadata.name}',
  `{.metadata.labels.${RELEASE_LABEL}}`,
  String.raw`{.metadata.annotations.meta\.helm\.sh/release-name}`,
  '{.metadata.generation}|{.status.observedGeneration}',
  '{.status.desiredNumberScheduled}{.spec.replicas}',
  '{.status.updatedNumberScheduled}{.status.updatedReplicas}',
  '{.status.numberReady}{.status.readyReplicas}',
  '{.status.replicas}|{.spec.updateStrategy.type}|{.spec.template.spec.containers[*].image}',
  '{.status.conditions[?(@.type=="ReplicaFailure")].message}',
];

/**
 * A line for each workload, then `answered`:
 * `kind|namespace|name|release|Helm release|generation|observed|wanted|updated|ready|present|strategy|images|why pods cannot be created`.
 */
export function workloadsProbe(scene: Scene): Probe {
  const path = `{range .items[*]}${COLUMNS.join('|')}{"\\n"}{end}answered`;
  return apiQuery(
    scene,
    'release_workloads',
    sh`${kubectl(scene)} get deployments,daemonsets,statefulsets -A -o jsonpath=${path}`,
  );
}

/** All pods of a release are up to date and ready. Pods on nodes that are down count as ready, while one other is. */
export function readyStep(scene: Scene, { name, namespace, podSecurity, startsWithin = 300 }: Release): Step {
  // Another tool may have removed the label.
  const isByNamespace = isHandedOver(scene.cluster.platform) && podSecurity !== undefined;
  return {
    id: `addon-pods/${name}`,
    title: `Check the pods of ${name}`,
    why: 'The API server accepts objects whose pods can never start. Later steps would then fail for a reason that is harder to see.',
    see: ['https://kubernetes.io/docs/tasks/debug/debug-application/debug-pods/'],
    after: ['control-plane/api-ready', installId(name)],
    probes: [workloadsProbe(scene), hindrancesProbe(scene)],
    read: sh`
      said=$(probe release_workloads | awk -F '|' -v release=${name} -v place=${isByNamespace ? namespace : ''} -v away=${scene.away?.length ?? 0} -v silent=${API_NOT_ANSWERING} '
        $0 == "answered" { answered = 1; next }
        $4 != release && $5 != release && $2 != place { next }
        { found = 1; missing = $10 > 0 ? away : 0 }
        $6 != $7 || $10 + missing < $8 + 0 || $11 + 0 > $8 + 0 || $12 != "OnDelete" && $9 + missing < $8 + 0 {
          print $1 " " $2 "/" $3 ": " $10 + 0 " of " $8 + 0 " ready, " $9 + 0 " up to date" ($14 == "" ? "" : "\n" $14) }
        END { if (!answered) print silent; else if (!found && place != "") print "not installed" }')
      printf '%s\n' "\${said:-all ready}"
      printf '%s\n' "$said" | sed -n 's#^[A-Za-z]* \([a-z0-9-]*\)/.* up to date$#\1#p' | sort -u |
        while read -r namespace; do probe hindrances | sed -n "s#^$namespace/[^|]*|##p"; done`,
    want: 'all ready',
    within: startsWithin,
    awaits: `the pods of ${name} to be ready`,
    clues: [
      {
        match: /^not installed/,
        means: `the tool in platform.managedBy has not installed ${name} in the namespace ${namespace}`,
        try: 'landfall platform export writes the files for that tool',
      },
      {
        match: /violates PodSecurity/,
        means: 'Pod Security does not allow these pods in their namespace',
        try: 'change their securityContext, or add the namespace to admission.exempt in cluster.yaml',
      },
      {
        match: /ErrImagePull|ImagePullBackOff/,
        means: 'a node cannot download an image',
        try: 'check the name of the image, and that the nodes can reach its registry',
      },
      {
        match: /nodes are available/,
        means: 'no node can run a pod',
        try: 'kubectl get nodes shows whether one is cordoned or down; the message above names other reasons',
      },
      {
        match: /^\w+ (?<NAMESPACE>\S+)\/\S+: \d+ of /,
        means: 'pods have not become ready',
        try: 'kubectl -n NAMESPACE describe pods',
      },
    ],
  };
}
