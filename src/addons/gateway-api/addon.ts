import type { Addon } from '../addon.ts';

/** The definitions of the Gateway API, from its standard channel. */
export const gatewayApi: Addon = {
  isWanted: ({ https }) => https !== undefined,
  versions: [{ version: '1.6.3', minors: [32, 37] }],
  release: (_, version) => ({
    title: `the Gateway API ${version}`,
    why: 'Kubernetes does not know Gateways and HTTPRoutes by itself. Their definitions come first, because cert-manager and Traefik look for them when they start.',
    see: ['https://gateway-api.sigs.k8s.io/'],
    namespace: 'default',
    source: {
      is: 'file',
      version,
      url: `https://github.com/kubernetes-sigs/gateway-api/releases/download/v${version.replace(/^v/, '')}/standard-install.yaml`,
    },
  }),
};
