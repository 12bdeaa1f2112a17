import type { Https } from '../../model/platform.ts';
import { API_CLUES } from '../../steps/base/clues.ts';
import { apiProbe, kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { manifest } from '../../steps/kinds/manifest.ts';
import { PROOF_NAMESPACE } from '../../steps/proof/probe-pods.ts';
import { type Exposure, route, testName } from './objects.ts';
import { acceptedStep, pageStep } from './page.ts';

const testPage = (https: Https): Exposure => ({
  host: testName(https),
  namespace: PROOF_NAMESPACE,
  service: 'web',
  port: 80,
});

/** Routes a name to the web server of the cluster test. */
export function httpsRouteSteps(scene: Scene): readonly Step[] {
  const https = scene.cluster.platform?.https;
  if (https === undefined) return [];
  const about = {
    id: 'proof/route',
    title: 'Create a route to the test page',
    why: 'The test uses the same Gateway as your applications. Its route is deleted with the other test objects.',
    see: ['https://gateway-api.sigs.k8s.io/api-types/httproute/'],
    clues: API_CLUES,
  } as const;
  return [
    manifest(about, { ask: kubectl(scene), ready: apiProbe(scene) }, [route(testPage(https))]),
    acceptedStep(scene, 'proof/route-accepted', https, testPage(https)),
  ];
}

/** Gets the test page over https. */
export function httpsPageSteps(scene: Scene): readonly Step[] {
  const https = scene.cluster.platform?.https;
  return https === undefined ? [] : [pageStep(scene, 'proof/https', https, testPage(https), '200')];
}
