import type { Cluster } from '../../model/cluster.ts';
import type { UpstreamFields } from '../../model/settings.ts';
import { noProxyEntries } from '../../steps/base/proxy.ts';
import type { Addon } from '../addon.ts';
import { DISPOSABLE_POD, placementOf } from '../placement.ts';

/** Where cert-manager runs, and where it looks for the Secrets of a ClusterIssuer. */
export const CERT_MANAGER_NAMESPACE = 'cert-manager';

function values(cluster: Cluster): UpstreamFields {
  const pod = {
    podLabels: DISPOSABLE_POD,
    tolerations: placementOf(cluster).tolerations,
    resources: { requests: { cpu: '10m', memory: '48Mi' } },
  };
  const proxy = cluster.proxy?.https ?? cluster.proxy?.http;
  return {
    crds: { enabled: true },
    config: {
      apiVersion: 'controller.config.cert-manager.io/v1alpha1',
      kind: 'ControllerConfiguration',
      gatewayAPI: { enabled: true },
    },
    ...pod,
    webhook: pod,
    cainjector: pod,
    // The step that creates the issuers waits for the webhook.
    startupapicheck: { enabled: false },
    ...(proxy === undefined ? {} : { https_proxy: proxy, no_proxy: noProxyEntries(cluster, {}).join(',') }),
  };
}

/** cert-manager, with support for the Gateway API. */
export const certManager: Addon = {
  isWanted: ({ https }) => https !== undefined,
  // Upstream has tested 1.21 up to Kubernetes 1.36. test/lab/upgrade.test.ts runs it on 1.37.
  versions: [{ version: 'v1.21.3', minors: [33, 37] }],
  image: 'cert-manager-controller',
  release: (cluster, version) => ({
    title: `cert-manager ${version}`,
    why: 'Certificates expire after a few weeks. cert-manager requests them, stores them in Secrets, and renews them after two thirds of their time.',
    see: ['https://cert-manager.io/docs/'],
    namespace: CERT_MANAGER_NAMESPACE,
    podSecurity: 'restricted',
    source: {
      is: 'chart',
      repository: 'https://charts.jetstack.io',
      chart: 'cert-manager',
      version,
      values: values(cluster),
    },
  }),
};
