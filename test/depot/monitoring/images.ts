import { join } from 'node:path';
import { GO_SETTINGS } from '../../../src/lab/concession.ts';
import { layerOf, program, staticBase } from '../base.ts';
import { imageCode, putImage } from '../image.ts';
import type { Recipe } from '../recipe.ts';
import {
  ALERTMANAGER,
  monitoringPrograms,
  NODE_EXPORTER,
  OPERATOR,
  PROMETHEUS,
  STATE_METRICS,
} from './programs.ts';

/** Upstream's name of each image, by its program. */
const NAMES = {
  operator: `quay.io/prometheus-operator/prometheus-operator:v${OPERATOR.version}`,
  'prometheus-config-reloader': `quay.io/prometheus-operator/prometheus-config-reloader:v${OPERATOR.version}`,
  prometheus: `quay.io/prometheus/prometheus:v${PROMETHEUS.release}-distroless`,
  alertmanager: `quay.io/prometheus/alertmanager:v${ALERTMANAGER.version}`,
  node_exporter: `quay.io/prometheus/node-exporter:v${NODE_EXPORTER.version}-distroless`,
  'kube-state-metrics': `registry.k8s.io/kube-state-metrics/kube-state-metrics:v${STATE_METRICS.version}`,
};

/** Returns the recipe for the images of Prometheus and its companions. */
export function monitoringImages(debian: Recipe): Recipe {
  const programs = monitoringPrograms();
  return {
    id: 'images-monitoring',
    title: 'images for monitoring',
    inputs: { code: imageCode('monitoring/images.ts'), settings: GO_SETTINGS.join() },
    needs: [debian, programs],
    seconds: 10,
    tools: [],
    async build({ out, scratch, of }) {
      const base = await staticBase(of(debian), scratch);
      for (const [file, name] of Object.entries(NAMES))
        await putImage(out, {
          name,
          layers: [base, layerOf([await program(`bin/${file}`, join(of(programs), file))])],
          config: { Entrypoint: [`/bin/${file}`], Env: GO_SETTINGS },
          from: programs.title,
        });
    },
  };
}
