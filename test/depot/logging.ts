import { join } from 'node:path';
import { GO_SETTINGS } from '../../src/lab/concession.ts';
import { layerOf, program, staticBase } from './base.ts';
import { goRecipe } from './go.ts';
import { imageCode, putImage } from './image.ts';
import type { GoModule } from './module.ts';
import type { Recipe } from './recipe.ts';

const PATH = 'github.com/VictoriaMetrics/VictoriaLogs';
const VERSION = 'v1.52.2';
const PROGRAMS = Object.fromEntries(
  ['victoria-logs', 'vlagent'].map((name) => [name, `${PATH}/app/${name}`]),
);

export const logsModule: GoModule = {
  name: 'victoria-logs',
  go: '1.26.5',
  require: { [PATH]: VERSION },
  packages: Object.values(PROGRAMS),
};

/** Returns the recipe for the images of VictoriaLogs and its collector. */
export function loggingImages(debian: Recipe): Recipe {
  const programs = goRecipe({
    title: `VictoriaLogs ${VERSION}`,
    module: logsModule,
    programs: PROGRAMS,
    seconds: 30,
    packages: 200,
  });
  return {
    id: 'images-logging',
    title: 'images for logging',
    inputs: { code: imageCode('logging.ts'), settings: GO_SETTINGS.join() },
    needs: [debian, programs],
    seconds: 5,
    tools: [],
    async build({ out, scratch, of }) {
      const base = await staticBase(of(debian), scratch);
      for (const file of Object.keys(PROGRAMS))
        await putImage(out, {
          name: `docker.io/victoriametrics/${file}:${VERSION}`,
          layers: [base, layerOf([await program(file, join(of(programs), file))])],
          config: { Entrypoint: [`/${file}`], Env: GO_SETTINGS },
          from: programs.title,
        });
    },
  };
}
