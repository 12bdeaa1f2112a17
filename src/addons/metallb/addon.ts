import { addressPool } from '../../model/platform.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import type { Addon } from '../addon.ts';
import { DISPOSABLE_POD, placementOf } from '../placement.ts';
import { POOL, poolAddresses } from './pool.ts';
import { poolChecks } from './pool-checks.ts';

const resources = { requests: { cpu: '10m', memory: '48Mi' } };

/** MetalLB in layer 2 mode. */
export const metallb: Addon = {
  isWanted: (platform) => addressPool(platform).length > 0,
  versions: [{ version: '0.16.2', minors: [32, 37] }],
  image: 'metallb/controller',
  release: (cluster, version) => ({
    title: `MetalLB ${version}`,
    why: 'Without a cloud, a Service of the type LoadBalancer never gets an address. MetalLB assigns one, and one node answers for it in your network. If that node fails, another one takes over.',
    see: ['https://metallb.io/concepts/layer2/'],
    namespace: POOL.namespace,
    podSecurity: 'privileged',
    source: {
      is: 'chart',
      repository: 'https://metallb.github.io/metallb',
      chart: 'metallb',
      version,
      values: {
        // FRR is only for BGP.
        frrk8s: { enabled: false },
        controller: {
          resources,
          labels: DISPOSABLE_POD,
          tolerations: placementOf(cluster).tolerations,
          priorityClassName: 'system-cluster-critical',
        },
        speaker: {
          resources,
          priorityClassName: 'system-node-critical',
          // kubeadm excludes control planes from load balancers.
          ignoreExcludeLB: placementOf(cluster).nodes.some(({ role }) => role === 'control-plane'),
        },
      },
    },
  }),
  configuration: (cluster) => [
    {
      name: 'metallb-pool',
      title: 'the address pool',
      why: 'MetalLB assigns only addresses from a pool, and answers for them only if an L2Advertisement names that pool.',
      see: ['https://metallb.io/configuration/'],
      namespace: POOL.namespace,
      source: {
        is: 'objects',
        text: yamlStream([
          {
            apiVersion: 'metallb.io/v1beta1',
            kind: 'IPAddressPool',
            metadata: POOL,
            spec: { addresses: poolAddresses(cluster) },
          },
          {
            apiVersion: 'metallb.io/v1beta1',
            kind: 'L2Advertisement',
            metadata: POOL,
            spec: { ipAddressPools: [POOL.name] },
          },
        ]),
      },
    },
  ],
  preflight: poolChecks,
};
