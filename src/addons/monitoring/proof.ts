import { sh } from '../../shell/sh.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { PAGES, printPod, sendRequest } from '../pages.ts';
import { requiredJobs } from './rules.ts';

/** The part of the cluster test that asks Prometheus about its targets. While a host is down, one target of each job is enough. */
export function targetTestSteps(scene: Scene): readonly Step[] {
  const { platform } = scene.cluster;
  if (platform?.monitoring === undefined || platform.addons?.['kube-prometheus-stack']?.install === false)
    return [];
  const query = `${scene.away === undefined ? 'min' : 'max'} by (job) (up)`;
  return [
    {
      id: 'proof/targets',
      title: 'Check the targets of Prometheus',
      why: 'Prometheus is ready even if it can reach nothing. The alerts for a component without metrics never fire.',
      see: ['https://prometheus.io/docs/concepts/jobs_instances/'],
      read: sh`
        pod=$(${printPod(scene, PAGES.prometheus)})
        found=$(
          ${sendRequest(scene, PAGES.prometheus, { path: '/api/v1/query', body: new URLSearchParams({ query }) })}
        )
        for job in ${requiredJobs(scene.cluster)}; do
          printf '%s\n' "$found" | grep -q "\"$job\"},\"value\":[^,]*,\"1\"" || echo "$job is not up"
        done | grep . || echo 'all targets up'`,
      want: 'all targets up',
      within: 420,
      awaits: 'Prometheus to read its targets',
      clues: [
        {
          match: / is not up$/,
          means: 'Prometheus does not run, or cannot read the metrics of these components',
          try: 'landfall open prometheus shows the error under Status, Target health',
        },
      ],
    },
  ];
}
