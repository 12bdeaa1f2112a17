import { controlPlanes } from '../../model/cluster.ts';
import type { Https } from '../../model/platform.ts';
import { sh } from '../../shell/sh.ts';
import { API_RETRY } from '../../steps/base/api-retry.ts';
import { API_CLUES } from '../../steps/base/clues.ts';
import { apiProbe, kubectl } from '../../steps/base/node.ts';
import type { Phase, Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { type KubernetesObject, manifest } from '../../steps/kinds/manifest.ts';
import { WEBHOOK_CLUE } from '../../steps/releases/clues.ts';
import { dnsSteps } from './address.ts';
import { issuedStep } from './issued.ts';
import { type Exposure, hostCertificate, issuerOf, route } from './objects.ts';
import { acceptedStep, pageStep } from './page.ts';

/** The objects that `expose` creates. The route is first, because a certificate without a route is deleted. */
export function exposeObjects(
  https: Https,
  exposure: Exposure,
  gatewayUid: string,
): readonly KubernetesObject[] {
  return [route(exposure), ...hostCertificate(https, exposure.host, gatewayUid)];
}

function hasPods(scene: Scene, { namespace, service }: Exposure): Step {
  return {
    id: 'expose/pods',
    title: `Check that ${service} has a ready pod`,
    why: 'Without one, Traefik answers every request with an error.',
    read: sh`
      ${kubectl(scene)} -n ${namespace} get endpointslices -l ${`kubernetes.io/service-name=${service}`} -o jsonpath='{.items[*].endpoints[*].conditions.ready}' |
        grep -q true && echo ready || echo 'no ready pod'`,
    want: 'ready',
    within: 60,
    awaits: `a pod of ${service}`,
    clues: [
      ...API_CLUES,
      {
        match: /^no ready pod/,
        means: `the Service ${service} selects no pod that is ready`,
        try: `compare its selector with kubectl -n ${namespace} get pods --show-labels`,
      },
    ],
  };
}

/** The way from DNS to the page, one phase for each part that can fail. */
export function exposePhases(
  https: Https,
  exposure: Exposure,
  objects: readonly KubernetesObject[],
): readonly Phase[] {
  const { host } = exposure;
  const common = { stage: 'seat', on: controlPlanes, when: 'always' } as const;
  const create = {
    id: 'expose/objects',
    title: 'Create the HTTPRoute and the Certificate',
    why: 'The route sends requests for the name to the Service. The Ingress has no paths: it only makes Traefik use the certificate.',
    clues: [WEBHOOK_CLUE, ...API_CLUES],
  } as const;
  const issued = {
    id: 'expose/issued',
    title: `Get the certificate for ${host}`,
    why: 'Without it, browsers show a warning.',
  } as const;
  return [
    {
      ...common,
      id: 'expose-check',
      title: 'Check the name and the Service',
      why: 'A failed attempt counts against the rate limit of the ACME server. So nothing is created before these checks pass.',
      steps: (scene) => [...dnsSteps(scene, 'expose/dns', https, host), hasPods(scene, exposure)],
    },
    {
      ...common,
      id: 'expose-route',
      title: 'Create the route',
      why: 'Traefik passes a request on only if a route has its name.',
      steps: (scene) => [
        { ...manifest(create, { ask: kubectl(scene), ready: apiProbe(scene) }, objects), ...API_RETRY },
        acceptedStep(scene, 'expose/accepted', https, exposure),
      ],
    },
    {
      ...common,
      id: 'expose-certificate',
      title: 'Get the certificate',
      why: 'cert-manager requests it, and answers the challenge of an ACME server.',
      steps: (scene) => [issuedStep(scene, issued, { name: host, issuer: issuerOf(https) })],
    },
    {
      ...common,
      id: 'expose-page',
      title: 'Open the page from this machine',
      why: 'Only a request from outside shows that the whole way works.',
      stage: 'operator',
      // An application may ask for a login, or have no page at /.
      steps: (scene) => [pageStep(scene, 'expose/page', https, exposure, '[234]..')],
    },
  ];
}
