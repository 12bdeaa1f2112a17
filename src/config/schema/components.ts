import * as z from 'zod';
import { kubelet } from './kubelet.ts';
import { section } from './section.ts';
import { defaultOf, upstreamFields, wholeNumber } from './setting.ts';

const argValue = z.union([z.string().regex(/^[ -~]{0,4000}$/), z.number(), z.boolean()]).meta({
  description: 'The value of a flag, as on a command line; several values have commas between them.',
  wanted: 'one line of ASCII text, a number, true or false',
  examples: ['value'],
});
const args = z.record(z.string().regex(/^[a-z][a-z0-9-]{0,99}$/), argValue);

/** The sections for the single components of Kubernetes. */
export const componentSections = {
  apiServer: section(() => ({
    anonymous: z
      .enum(['all', 'health'])
      .optional()
      .meta({
        description:
          'Which requests without a login are passed on to RBAC. `health`: only health checks, and what a joining host needs.',
        why: 'With `all`, every client can read the version, and a careless RBAC rule opens the cluster. Some tools read `/version` without a login.',
        byDefault: defaultOf('apiServer', 'anonymous'),
        examples: ['health', 'all'],
      }),
    failoverSeconds: wholeNumber(10, 86400, {
      description:
        'How long a pod stays on a node that is not ready. Then it is deleted, and its controller creates another one. A change applies to new pods.',
      why: 'Kubernetes first needs 50 seconds to notice a dead node. A pod with emptyDir data or without a controller is lost if a reboot takes longer than both times: give such pods their own tolerations.',
      byDefault: defaultOf('apiServer', 'failoverSeconds'),
      examples: [120],
    }),
    args: args.optional().meta({
      description:
        'Other flags of kube-apiserver, without their dashes. Files that they name must be below `/etc/kubernetes/pki` on each control plane.',
      byDefault: defaultOf('apiServer', 'args'),
      examples: [{ 'event-ttl': '6h' }],
    }),
  }))
    .optional()
    .meta({
      description: 'The API server. It restarts for a change, one control plane at a time.',
      byDefault: 'the defaults of its fields',
    }),
  controllerManager: section(() => ({
    args: args.optional().meta({
      description: 'Other flags of kube-controller-manager, without their dashes.',
      byDefault: defaultOf('controllerManager', 'args'),
      examples: [{ 'terminated-pod-gc-threshold': 1000 }],
    }),
  }))
    .optional()
    .meta({ description: 'The controller manager.', byDefault: 'the defaults of its fields' }),
  scheduler: section(() => ({
    args: args.optional().meta({
      description: 'Other flags of kube-scheduler, without their dashes.',
      byDefault: defaultOf('scheduler', 'args'),
      examples: [{ 'kube-api-qps': 100 }],
    }),
  }))
    .optional()
    .meta({ description: 'The scheduler.', byDefault: 'the defaults of its fields' }),
  kubelet: kubelet.optional().meta({
    description:
      'kubelet on all nodes. It restarts for a change, one node at a time, while pods keep running.',
    byDefault: 'the defaults of its fields',
  }),
  kubeProxy: section(() => ({
    config: upstreamFields.optional().meta({
      description: 'Other fields of the KubeProxyConfiguration.',
      byDefault: defaultOf('kubeProxy', 'config'),
      examples: [{ conntrack: { min: 524288 } }],
    }),
  }))
    .optional()
    .meta({
      description: 'kube-proxy, which always runs in the mode nftables.',
      byDefault: 'the defaults of its fields',
    }),
  coredns: section(() => ({
    spread: z
      .boolean()
      .optional()
      .meta({
        description:
          'Whether the scheduler must put the pods of CoreDNS on different nodes, and a drain may stop only one at a time.',
        why: 'Without it, one reboot can stop DNS in the whole cluster.',
        byDefault: defaultOf('coredns', 'spread'),
        examples: [true],
      }),
    replicas: wholeNumber(1, 100, {
      description: 'The number of pods.',
      byDefault: 'the present number; 2 in a new cluster',
      examples: [3],
    }),
  }))
    .optional()
    .meta({ description: 'CoreDNS, the name server for pods.', byDefault: 'the defaults of its fields' }),
};
