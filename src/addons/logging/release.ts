import type { Cluster } from '../../model/cluster.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import { sh } from '../../shell/sh.ts';
import { answeringNodes } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import type { AddonRelease } from '../addon.ts';
import { loginStep, PAGES, printPod, sendRequest } from '../pages.ts';
import { collectorObjects, eventObjects } from './collector.ts';
import { FIELDS, logRequest } from './query.ts';
import { storeObjects } from './store.ts';
import { NAMESPACE, VICTORIA_LOGS_VERSION } from './workload.ts';

const NAME = 'logging';

/** The log store and its collectors; empty without `platform.logging`. */
export function loggingReleases(cluster: Cluster): readonly AddonRelease[] {
  if (cluster.platform?.logging === undefined) return [];
  return [
    {
      name: NAME,
      title: `VictoriaLogs ${VICTORIA_LOGS_VERSION} and its collectors`,
      why: 'The log of a pod is deleted with the pod, and events after an hour. A collector on each node sends them to one store, and keeps them while that store is away.',
      see: ['https://docs.victoriametrics.com/victorialogs/'],
      namespace: NAMESPACE,
      podSecurity: 'privileged',
      source: {
        is: 'objects',
        text: yamlStream([...storeObjects(cluster), ...collectorObjects(), ...eventObjects(cluster)]),
      },
      secrets: (scene) => [loginStep(scene, PAGES.logs, NAME)],
    },
  ];
}

/** The part of the cluster test that finds recent lines of every node in the store. */
export function logTestSteps(scene: Scene): readonly Step[] {
  if (scene.cluster.platform?.logging === undefined) return [];
  const nodes = answeringNodes(scene).map(({ name }) => name);
  return [
    {
      id: 'proof/log-store',
      title: 'Find logs of every node',
      why: 'A collector that cannot reach the store is still ready. You would notice the gap only when you need the lines.',
      see: ['https://docs.victoriametrics.com/victorialogs/vlagent/'],
      read: sh`
        pod=$(${printPod(scene, PAGES.logs)})
        found=$(
          ${sendRequest(scene, PAGES.logs, logRequest(`_time:1d | uniq by (${FIELDS.node})`, 10_000))}
        )
        printf '%s\n' ${nodes} | while read -r node; do
          case $found in *":\"$node\"}"*) ;; *) echo "no lines of $node" ;; esac
        done | grep . || echo 'lines of all nodes'`,
      want: 'lines of all nodes',
      within: 180,
      awaits: 'the collectors to send their first lines',
      clues: [
        {
          match: /^no lines of /,
          means: 'the log store does not answer, or a collector cannot reach it',
          try: `kubectl -n ${NAMESPACE} logs -l app.kubernetes.io/name=collector -c vlagent --prefix`,
        },
      ],
    },
  ];
}
