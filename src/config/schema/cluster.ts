import * as z from 'zod';
import { ENCAPSULATIONS, KUBE_PROXY_MODES, NETWORK_PLUGINS } from '../../model/cluster.ts';
import { MIN_POD_MTU, MAX_POD_MTU } from '../../model/pod-path.ts';
import { DEFAULT_RUNTIME, RUNTIMES } from '../../model/runtime.ts';
import { CIDR, DEVICE, DOMAIN, ENDPOINT, IPV4, NAME, VERSION } from './format.ts';
import { etcd } from './etcd.ts';
import { certificates } from './certificates.ts';
import { firewall } from './firewall.ts';
import { host } from './host.ts';
import { proxy, trust } from './outside.ts';
import { platform } from './platform.ts';
import { upgrade } from './upgrade.ts';
import { registries } from './registries.ts';
import { componentSections } from './components.ts';
import { securitySections } from './security.ts';
import { section } from './section.ts';
import { defaultOf } from './setting.ts';
import { LABEL, node, ssh } from './nodes.ts';

const cidr = { wanted: 'an IPv4 network', format: 'an address and a prefix length: 10.244.0.0/16' };

const endpoint = section(() => ({
  address: z
    .string()
    .regex(ENDPOINT)
    .optional()
    .meta({
      description: 'The name and port of the API server, `host[:port]`.',
      why: 'The certificates of the API servers and every kubeconfig contain it. Choose a name that stays valid when a host is replaced. Your DNS or load balancer must lead it to the control planes. If you leave the field out, Landfall writes the default name into /etc/hosts of every node. You can change the name later: `landfall apply` asks you, then moves the whole cluster. Every user then needs a new kubeconfig.',
      byDefault: '`api.NAME.internal:6443`',
      wanted: 'a name or an IPv4 address, with or without a port',
      format: 'a lower-case DNS name or an IPv4 address; a colon and the port, if it is not 6443',
      examples: ['api.example.com:6443'],
    }),
  virtualIP: z
    .string()
    .regex(IPV4)
    .optional()
    .meta({
      description:
        'A free IPv4 address in the network of the control planes. keepalived assigns it to one of them, and moves it to another within seconds when that host or its API server fails.',
      why: 'Use it for several control planes if you have no load balancer. It helps with a single control plane too: others can join later without new certificates. The address must be outside the range that DHCP assigns. Most clouds block addresses that they did not assign; use a load balancer there.',
      byDefault: 'none',
      wanted: 'an IPv4 address',
      format: 'four decimal numbers: 10.0.0.10',
      examples: ['10.0.0.10'],
    }),
  interface: z
    .string()
    .regex(DEVICE)
    .optional()
    .meta({
      description:
        'The network device that gets the virtual address. It has the same name on every control plane.',
      why: 'Needed when clients reach the hosts through another network than the nodes use among themselves.',
      byDefault: 'on each control plane, the device that has its own address',
      wanted: 'the name of a network device',
      format: 'a name as `ip link` shows it',
      examples: ['eth0', 'bond0'],
    }),
  balance: z
    .boolean()
    .optional()
    .meta({
      description:
        'Whether HAProxy distributes the connections over all API servers. The port of the endpoint is then 8443.',
      why: 'Without it, the API server on the host with the virtual address handles almost every request. That is enough for a few hundred nodes. Decide before you create the cluster: every kubeconfig contains the port, so a later change moves the endpoint.',
      byDefault: '`false`',
      examples: [true],
    }),
  routerId: z
    .int()
    .min(1)
    .max(255)
    .optional()
    .meta({
      description: 'The VRRP virtual router ID, by which keepalived recognizes messages about this address.',
      why: 'Each group of hosts in a network needs its own number. Two groups with the same number disturb each other.',
      byDefault: 'the last number of the virtual address',
      wanted: 'a number',
      format: 'a whole number from 1 to 255',
      examples: [10],
    }),
  names: z
    .array(
      z
        .string()
        .regex(DOMAIN)
        .meta({
          description: 'A name or an IPv4 address.',
          wanted: 'a name or an IPv4 address',
          format: 'a lower-case DNS name, or four decimal numbers: 203.0.113.7',
          examples: ['kubernetes.example.com', '203.0.113.7'],
        }),
    )
    .max(100)
    .optional()
    .meta({
      description:
        'More names and IPv4 addresses that clients use for the API server, such as a public address, a tunnel or a future load balancer. Landfall adds them to the certificate of every control plane, also when you change the list later.',
      why: 'A client rejects the API server if its certificate does not contain the name that the client uses. The endpoint, the virtual address and the addresses of the nodes are always included.',
      byDefault: 'none',
      wanted: 'a list of at most 100 names',
      examples: [['kubernetes.example.com', '203.0.113.7']],
    }),
}));

const network = z.strictObject({
  plugin: z
    .enum(NETWORK_PLUGINS)
    .default('flannel')
    .meta({
      description: 'The network plugin: `flannel`, `calico`, `cilium`, or `none` to install your own.',
      why: '`landfall init` writes `calico`, except for a lab. flannel is the smallest, and needs a second program for NetworkPolicies. With `none`, the nodes stay NotReady until you install a plugin. Choose before you create the cluster: Landfall does not replace the plugin of a running cluster.',
      examples: ['flannel', 'calico', 'cilium', 'none'],
    }),
  encapsulation: z
    .enum(ENCAPSULATIONS)
    .optional()
    .meta({
      description:
        'How packets of pods travel between nodes. `vxlan`: always inside UDP. `cross-subnet`: inside UDP only between subnets; not with Cilium. `none`: without encapsulation; all nodes must be in one subnet.',
      why: 'Packets inside UDP pass through every network that connects the nodes. Packets without encapsulation are faster and can be larger, but many networks, mainly those of virtual machines, drop them.',
      byDefault:
        '`vxlan`, or `cross-subnet` with Calico if every node is a physical machine. landfall.lock records the choice',
      examples: ['vxlan', 'cross-subnet', 'none'],
    }),
  mtu: z
    .int()
    .min(MIN_POD_MTU)
    .max(MAX_POD_MTU)
    .optional()
    .meta({
      description: 'The size of the largest packet that a pod can send, in bytes.',
      why: 'If it is too large for the network between the nodes, small packets arrive and large ones are lost. Connections then open, but hang.',
      byDefault:
        'the smallest MTU of all nodes, minus 50 bytes for encapsulation. landfall.lock records the choice',
      wanted: 'a number of bytes',
      format: `a whole number from ${MIN_POD_MTU} to ${MAX_POD_MTU}`,
      examples: [1450, 8950],
    }),
  kubeProxy: z
    .enum(KUBE_PROXY_MODES)
    .default('keep')
    .meta({
      description: 'Whether kube-proxy handles Services on each node (`keep`), or Cilium does (`replace`).',
      why: 'kube-proxy is part of Kubernetes and works with every plugin. Cilium uses eBPF, which stays fast with many Services. Landfall can replace kube-proxy only with Cilium.',
      examples: ['keep', 'replace'],
    }),
  policies: z
    .enum(['enforce', 'ignore'])
    .optional()
    .meta({
      description:
        'Whether NetworkPolicies have an effect with flannel. `enforce` runs kube-network-policies on every node. Calico and Cilium always enforce them.',
      why: 'flannel alone accepts a NetworkPolicy without an error, and blocks nothing.',
      byDefault: defaultOf('network', 'policies'),
      examples: ['enforce', 'ignore'],
    }),
  pods: z
    .string()
    .regex(CIDR)
    .default('10.244.0.0/16')
    .meta({
      description: 'The network from which pods get their IP addresses. Each node gets a /24 of it.',
      why: 'You cannot change it later. It must not contain any address that the nodes connect to. A /16 is enough for 256 nodes. Avoid 192.168.0.0/16, the default of Calico: homes, offices and VPNs use it.',
      ...cidr,
      examples: ['10.244.0.0/16'],
    }),
  services: z
    .string()
    .regex(CIDR)
    .default('10.96.0.0/16')
    .meta({
      description: 'The network from which Services get their IP addresses.',
      why: 'You cannot change it later. A /16 is enough for 65,534 Services. The default of kubeadm is a /12: the nodes could then not reach other hosts from 10.97.0.0 to 10.111.255.255.',
      ...cidr,
      examples: ['10.96.0.0/16'],
    }),
  domain: z
    .string()
    .regex(DOMAIN)
    .default('cluster.local')
    .meta({
      description: 'The DNS domain of the cluster. Services have names such as `NAME.NAMESPACE.svc.DOMAIN`.',
      why: 'Many charts and manifests expect cluster.local.',
      wanted: 'a DNS name',
      format: 'lower-case letters, digits and hyphens, in parts separated by dots',
      examples: ['cluster.local'],
    }),
});

/** The format of cluster.yaml. The JSON Schema, the reference page and all checks of the format use it. */
export const clusterFile = z.strictObject({
  apiVersion: z.literal('landfall/v1').meta({
    description: 'The version of the file format.',
    why: 'It tells a later version of Landfall how to read the file.',
    examples: ['landfall/v1'],
  }),
  kind: z.literal('Cluster').meta({ description: 'The type of the file.', examples: ['Cluster'] }),
  name: z
    .string()
    .regex(NAME)
    .meta({
      description: 'The name of the cluster.',
      why: 'The kubeconfig context and the default endpoint contain it.',
      ...LABEL,
      examples: ['harbour'],
    }),
  kubernetes: z
    .string()
    .regex(VERSION)
    .meta({
      description:
        'The Kubernetes version, in quotes: a minor version (`"1.36"`) or an exact version (`"1.36.3"`). For a minor version, landfall.lock records the exact one.',
      why: 'There is no default, so that a new version of Landfall never upgrades your cluster. `landfall init` writes the second newest minor version, because add-ons already support it.',
      wanted: 'a Kubernetes version',
      format: 'a minor version such as "1.36", or an exact version such as "1.36.3"',
      examples: ['1.36', '1.36.3'],
    }),
  endpoint: endpoint.optional().meta({ description: 'How clients and nodes reach the API server.' }),
  certificates: certificates.prefault({}).meta({
    description: 'How certificates are created, renewed and approved.',
  }),
  network: network.prefault({}).meta({ description: 'The network plugin and the networks of the cluster.' }),
  runtime: z
    .enum(RUNTIMES)
    .default(DEFAULT_RUNTIME)
    .meta({
      description:
        'The container runtime: `cri-o`, or `containerd` from the packages of Docker. A single node can have another one (`nodes[].runtime`).',
      why: 'CRI-O is made for Kubernetes only, and each minor version of Kubernetes has its own release. Most clusters use containerd, and many tools are tested with it.',
      examples: [...RUNTIMES],
    }),
  etcd: etcd.prefault({}).meta({
    description: 'etcd, the database of the cluster. It runs on every control plane.',
  }),
  ...securitySections,
  ...componentSections,
  registries: registries.optional().meta({
    description: 'Mirrors and logins for container images.',
    byDefault: 'no mirrors and no logins',
  }),
  trust,
  proxy: proxy.optional().meta({
    description: 'The proxies that apt, the container runtime and kubelet use.',
    byDefault: 'no proxy',
  }),
  firewall: firewall.optional().meta({
    description: 'The firewall on the hosts. `landfall reset` removes it.',
    byDefault: 'no firewall',
  }),
  platform: platform.optional().meta({
    description:
      'What runs in the cluster besides Kubernetes: a load balancer, https, and your own charts and manifests.',
    byDefault: 'none',
  }),
  upgrade: upgrade.optional().meta({
    description:
      'How nodes are drained and upgraded. The settings for drains also apply to reboots, and to a change of the runtime.',
    byDefault: 'the defaults of its fields',
  }),
  ssh: ssh.prefault({}).meta({
    description:
      'How Landfall connects to the hosts. Your ssh_config decides about fields that you leave out.',
  }),
  host: host.prefault({}).meta({
    description:
      'Settings of the hosts. `landfall reset` restores the old ones, but does not undo package upgrades.',
  }),
  lab: z
    .string()
    .regex(NAME)
    .optional()
    .meta({
      description: 'The lab that the hosts belong to. `landfall lab up` writes this field.',
      why: 'Landfall then connects through the network of the lab.',
      byDefault: 'none',
      ...LABEL,
      examples: ['harbour'],
    }),
  nodes: z.array(node).min(1).meta({
    description:
      'The hosts of the cluster: 1, 3, 5 or 7 control planes, and any number of workers. This section is required. `landfall apply` joins the nodes that you add here. A node that you delete here stays in the cluster: use `landfall node remove`.',
    wanted: 'a list of at least one node',
  }),
});

/** A cluster.yaml with a valid format, with the defaults that do not depend on other fields. */
export type ClusterFile = z.output<typeof clusterFile>;
