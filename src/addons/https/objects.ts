import type { Cluster } from '../../model/cluster.ts';
import type { Https } from '../../model/platform.ts';
import type { KubernetesObject } from '../../steps/kinds/manifest.ts';
import { CERT_MANAGER_NAMESPACE } from '../cert-manager/addon.ts';
import { entryPorts, TRAEFIK_NAMESPACE } from '../traefik/addon.ts';

const CERT_MANAGER = 'cert-manager.io/v1';
const GATEWAY_API = 'gateway.networking.k8s.io/v1';

/** The Gateway that HTTPRoutes name as their parent. */
export const GATEWAY = { name: 'public', namespace: TRAEFIK_NAMESPACE } as const;

/** The Certificate and the Secret of the Gateway itself. */
export const GATEWAY_CERTIFICATE = 'gateway';

/** The ClusterIssuer of the cluster's own CA, and its Secret in the namespace of cert-manager. */
export const CLUSTER_CA = 'cluster-ca';

export const STAGING_ISSUER = 'acme-staging';

const LETS_ENCRYPT = {
  server: 'https://acme-v02.api.letsencrypt.org/directory',
  staging: 'https://acme-staging-v02.api.letsencrypt.org/directory',
} as const;

/** The ACME servers; undefined with the cluster's own CA. */
export const acmeOf = ({ email, acme }: Https): Https['acme'] =>
  email === undefined ? undefined : (acme ?? LETS_ENCRYPT);

/** The name of the ClusterIssuer for certificates that users see. */
export const issuerOf = (https: Https): string => (acmeOf(https) === undefined ? CLUSTER_CA : 'acme');

/** The name that Landfall uses for its own tests. */
export const testName = ({ domain }: Https): string => `landfall.${domain}`;

const clusterIssuer = (name: string, spec: object): KubernetesObject => ({
  apiVersion: CERT_MANAGER,
  kind: 'ClusterIssuer',
  metadata: { name },
  spec,
});

function clusterCa({ name }: Cluster): readonly KubernetesObject[] {
  return [
    clusterIssuer('self-signed', { selfSigned: {} }),
    {
      apiVersion: CERT_MANAGER,
      kind: 'Certificate',
      metadata: { name: CLUSTER_CA, namespace: CERT_MANAGER_NAMESPACE },
      spec: {
        isCA: true,
        commonName: `${name.slice(0, 50)} https CA`,
        secretName: CLUSTER_CA,
        duration: '87600h',
        // Browsers that trust the CA know this key.
        privateKey: { algorithm: 'ECDSA', rotationPolicy: 'Never' },
        issuerRef: { kind: 'ClusterIssuer', name: 'self-signed' },
      },
    },
    clusterIssuer(CLUSTER_CA, { ca: { secretName: CLUSTER_CA } }),
  ];
}

/** The issuers, with what they need. */
export function issuers(cluster: Cluster, https: Https): readonly KubernetesObject[] {
  const servers = acmeOf(https);
  if (servers === undefined) return clusterCa(cluster);
  const trusted = https.acme === undefined ? '' : (cluster.trust ?? []).map(({ pem }) => pem).join('');
  const acme = (name: string, server: string): KubernetesObject =>
    clusterIssuer(name, {
      acme: {
        server,
        email: https.email,
        ...(trusted === '' ? {} : { caBundle: btoa(trusted) }),
        privateKeySecretRef: { name: `${name}-account` },
        solvers: [
          {
            http01: {
              gatewayHTTPRoute: { parentRefs: [{ kind: 'Gateway', ...GATEWAY, sectionName: 'http' }] },
            },
          },
        ],
      },
    });
  return [
    acme(issuerOf(https), servers.server),
    ...(servers.staging === undefined ? [] : [acme(STAGING_ISSUER, servers.staging)]),
  ];
}

/** The Gateway for all names and all namespaces. */
export function gateway(cluster: Cluster): KubernetesObject {
  const ports = entryPorts(cluster);
  const allowedRoutes = { namespaces: { from: 'All' } };
  return {
    apiVersion: GATEWAY_API,
    kind: 'Gateway',
    metadata: GATEWAY,
    spec: {
      gatewayClassName: 'traefik',
      listeners: [
        { name: 'http', protocol: 'HTTP', port: ports.http, allowedRoutes },
        {
          name: 'https',
          protocol: 'HTTPS',
          port: ports.https,
          allowedRoutes,
          tls: { certificateRefs: [{ name: GATEWAY_CERTIFICATE }] },
        },
      ],
    },
  };
}

/** A Certificate beside the Gateway, with a Secret of the same name. */
export function certificate(name: string, host: string, issuer: string): KubernetesObject {
  return {
    apiVersion: CERT_MANAGER,
    kind: 'Certificate',
    metadata: { name, namespace: GATEWAY.namespace },
    spec: {
      dnsNames: [host],
      secretName: name,
      privateKey: { algorithm: 'ECDSA' },
      issuerRef: { kind: 'ClusterIssuer', name: issuer },
    },
  };
}

/** The label of the objects of {@link hostCertificate}. Its value is the issuer. */
export const HOST_LABEL = 'landfall/issuer';

/**
 * The Certificate for one name, and an Ingress without paths, which makes Traefik use it. A listener for each name would limit the Gateway
 * to 64 names. Kubernetes deletes both together with the Gateway.
 */
export function hostCertificate(https: Https, host: string, gatewayUid: string): readonly KubernetesObject[] {
  const metadata = {
    name: host,
    namespace: GATEWAY.namespace,
    labels: { [HOST_LABEL]: issuerOf(https) },
    ownerReferences: [{ apiVersion: GATEWAY_API, kind: 'Gateway', name: GATEWAY.name, uid: gatewayUid }],
  };
  const spec = { ingressClassName: 'traefik', rules: [{ host }], tls: [{ hosts: [host], secretName: host }] };
  return [
    { ...certificate(host, host, issuerOf(https)), metadata },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec },
  ];
}

/** A port of a Service, and the name under which it is reached. */
export interface Exposure {
  readonly host: string;
  readonly namespace: string;
  readonly service: string;
  readonly port: number;
}

/** The HTTPRoute that sends all requests for a name to a Service. */
export function route({ host, namespace, service, port }: Exposure): KubernetesObject {
  return {
    apiVersion: GATEWAY_API,
    kind: 'HTTPRoute',
    metadata: { name: host, namespace },
    spec: {
      parentRefs: [{ ...GATEWAY, sectionName: 'https' }],
      hostnames: [host],
      rules: [{ backendRefs: [{ name: service, port }] }],
    },
  };
}
