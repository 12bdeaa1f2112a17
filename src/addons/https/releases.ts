import type { Cluster } from '../../model/cluster.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import { installId } from '../../steps/releases/release.ts';
import type { AddonRelease } from '../addon.ts';
import { addressSteps, dnsSteps } from './address.ts';
import { issuedStep } from './issued.ts';
import {
  acmeOf,
  certificate,
  GATEWAY,
  gateway,
  GATEWAY_CERTIFICATE,
  issuerOf,
  issuers,
  STAGING_ISSUER,
  testName,
} from './objects.ts';

const STAGING = {
  id: 'https/staging',
  title: 'Get a certificate from the staging server',
  why: "Let's Encrypt allows five failed attempts an hour for a name. Its staging server allows many more, so mistakes in DNS or in a firewall are found there.",
  after: [installId('https'), 'https/dns'],
} as const;

const PRODUCTION = {
  id: 'https/issued',
  title: 'Get the certificate of the Gateway',
  why: 'Traefik serves no HTTPRoute over https until the Secret of this certificate exists.',
  after: [installId('https'), installId('https-certificate')],
} as const;

/** The objects that connect Traefik and cert-manager. The real certificate is requested only after the staging server has issued one. */
export function httpsReleases(cluster: Cluster): readonly AddonRelease[] {
  const https = cluster.platform?.https;
  if (https === undefined) return [];
  const acme = acmeOf(https);
  const host = acme === undefined ? `*.${https.domain}` : testName(https);
  const staging = acme?.staging === undefined ? [] : [certificate('staging', host, STAGING_ISSUER)];
  return [
    {
      name: 'https',
      title: 'the Gateway and the issuers',
      why: 'HTTPRoutes need a Gateway to attach to, and Certificates need an issuer. An ACME server checks each name with a request to port 80 of this Gateway.',
      see: ['https://cert-manager.io/docs/configuration/acme/http01/'],
      namespace: GATEWAY.namespace,
      source: { is: 'objects', text: yamlStream([gateway(cluster), ...issuers(cluster, https), ...staging]) },
      checks: (scene) => [
        ...addressSteps(scene),
        ...dnsSteps(scene, 'https/dns', https, host),
        ...staging.map(({ metadata }) =>
          issuedStep(scene, STAGING, { name: metadata.name, issuer: STAGING_ISSUER }),
        ),
      ],
    },
    {
      name: 'https-certificate',
      title: 'the Certificate of the Gateway',
      why: "A listener for https needs a certificate. With the cluster's own CA it is valid for all names of the domain. An ACME server issues one for each name.",
      see: ['https://cert-manager.io/docs/usage/certificate/'],
      namespace: GATEWAY.namespace,
      source: { is: 'objects', text: yamlStream([certificate(GATEWAY_CERTIFICATE, host, issuerOf(https))]) },
      checks: (scene) => [
        issuedStep(scene, PRODUCTION, { name: GATEWAY_CERTIFICATE, issuer: issuerOf(https) }),
      ],
    },
  ];
}
