import { join } from 'node:path';
import { GO_SETTINGS } from '../../src/lab/concession.ts';
import { layerOf, program, staticBase } from './base.ts';
import { goRecipe } from './go.ts';
import { imageCode, putImage } from './image.ts';
import type { GoModule } from './module.ts';
import type { Recipe } from './recipe.ts';

const PATH = 'sigs.k8s.io/metrics-server';
const VERSION = 'v0.8.1';
const PACKAGE = `${PATH}/cmd/metrics-server`;

/** It has a module of its own, because it panics at its start if it is built with the libraries of a newer Kubernetes. */
export const metricsServerModule: GoModule = {
  name: 'metrics-server',
  go: '1.26.0',
  require: { [PATH]: VERSION },
  packages: [PACKAGE],
};

/** Returns the recipe for the image of metrics-server. */
export function metricsServerImage(debian: Recipe): Recipe {
  const programs = goRecipe({
    title: `metrics-server ${VERSION}`,
    module: metricsServerModule,
    programs: { 'metrics-server': PACKAGE },
    seconds: 130,
    packages: 1200,
  });
  return {
    id: 'images-metrics-server',
    title: 'metrics-server image',
    inputs: { code: imageCode('metricsServer.ts'), settings: GO_SETTINGS.join() },
    needs: [debian, programs],
    seconds: 3,
    tools: [],
    async build({ out, scratch, of }) {
      const own = layerOf([await program('metrics-server', join(of(programs), 'metrics-server'))]);
      await putImage(out, {
        name: `registry.k8s.io/metrics-server/metrics-server:${VERSION}`,
        layers: [await staticBase(of(debian), scratch), own],
        config: { Entrypoint: ['/metrics-server'], User: '65534', Env: GO_SETTINGS },
        from: programs.title,
      });
    },
  };
}
