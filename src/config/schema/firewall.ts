import * as z from 'zod';
import { FIREWALL_MODES } from '../../model/firewall.ts';
import { SOURCE, SUBNET } from './format.ts';
import { section } from './section.ts';

const PORT = { wanted: 'a whole number from 1 to 65535' };

const allowance = section(() => ({
  port: z
    .int()
    .min(1)
    .max(65535)
    .meta({ description: 'The port, or the first port of a range.', ...PORT, examples: [9100] }),
  through: z
    .int()
    .min(1)
    .max(65535)
    .optional()
    .meta({
      description: 'The last port of a range.',
      byDefault: 'only `port`',
      ...PORT,
      examples: [7300],
    }),
  protocol: z
    .enum(['tcp', 'udp'])
    .default('tcp')
    .meta({ description: 'The protocol.', examples: ['tcp'] }),
  from: z
    .array(
      z
        .string()
        .regex(SOURCE)
        .meta({
          description: '`nodes`, `pods`, an IPv4 address or an IPv4 network.',
          wanted: 'nodes, pods, an address or a network',
          format: '`nodes`, `pods`, `10.0.0.1` or `10.0.0.0/8`',
          examples: ['nodes', '10.0.0.0/8'],
        }),
    )
    .min(1)
    .max(100)
    .optional()
    .meta({
      description: 'Who can connect to the port.',
      byDefault: 'everyone',
      wanted: 'a list of 1 to 100 entries',
      examples: [['nodes']],
    }),
}));

/** The section `firewall`. */
export const firewall = section(() => ({
  mode: z
    .enum(FIREWALL_MODES)
    .default('none')
    .meta({
      description:
        'What the firewall does. `none`: there is no firewall. `audit`: it records what it would drop, and `landfall status` shows it. `enforce`: it drops everything that is not allowed.',
      why: 'On a public address, everyone can connect to kubelet, etcd and all other services of the host. A missing rule blocks clients that you need. Start with `audit`, look at the result after a few days, then change to `enforce`.',
      examples: ['audit', 'enforce'],
    }),
  admins: z
    .array(
      z
        .string()
        .regex(SUBNET)
        .meta({
          description: 'An IPv4 address or network.',
          wanted: 'an address or a network',
          format: '`192.0.2.7` or `192.0.2.0/24`',
          examples: ['192.0.2.0/24'],
        }),
    )
    .min(1)
    .max(100)
    .optional()
    .meta({
      description:
        'The addresses that can connect to sshd and to the API server. Nodes and pods can always connect to the API server. If a load balancer is in front of it, include its address.',
      why: 'Other machines then cannot even try to log in. If the list locks you out, the host restores the old rules after three minutes.',
      byDefault: 'everyone',
      wanted: 'a list of 1 to 100 entries',
      examples: [['192.0.2.0/24']],
    }),
  allow: z
    .array(allowance)
    .max(200)
    .default([])
    .meta({
      description:
        'Other ports that are open on the hosts. NodePorts are always open, and so is what the control plane, the network plugin and keepalived need.',
      why: 'Pods that use the network of their host, such as an ingress controller or node-exporter, listen on ports that Landfall does not know. The firewall does not filter connections to Services, NodePorts and other pods. Use NetworkPolicies for them.',
      byDefault: 'none',
      wanted: 'a list of at most 200 entries',
      examples: [[{ port: 9100, from: ['nodes'] }]],
    }),
}));
