import * as z from 'zod';
import { RUNTIMES } from '../../model/runtime.ts';
import { kubelet } from './kubelet.ts';
import { ADDRESS, HOST_KEY, IPV4, LABEL_KEY, LABEL_VALUE, NAME, PATH, TAINT, USER } from './format.ts';

declare module 'zod' {
  /** What Landfall knows about a field, in addition to its description and examples. */
  interface GlobalMeta {
    /** Why the field exists, or why its default is what it is. */
    why?: string;
    /** The default, in words or as written in the file, when the field is optional. */
    byDefault?: string;
    /** What the value must be, in a few words that follow "is not". */
    wanted?: string;
    /** The format in words, when `wanted` does not describe it. */
    format?: string;
  }
}

/** What messages say about an invalid name. */
export const LABEL = {
  wanted: 'a valid Kubernetes name',
  format: 'at most 63 lower-case letters, digits and hyphens, with a letter or digit at both ends',
};
/** What messages say about an invalid path. */
export const PATH_WORDS = {
  wanted: 'the path of a file',
  format: 'one line that does not begin with a hyphen and does not contain " $ % \\ ` or control characters',
};

/** The section `ssh`. */
export const ssh = z.strictObject({
  user: z
    .string()
    .regex(USER)
    .optional()
    .meta({
      description: 'The user to log in as: root, or a user whose sudo needs no password.',
      byDefault: 'the user in your ssh_config',
      wanted: 'a user name',
      format: 'at most 32 letters, digits, `_`, `.` and `-`, not beginning with a hyphen',
      examples: ['root', 'ops'],
    }),
  port: z
    .int()
    .min(1)
    .max(65535)
    .optional()
    .meta({
      description:
        'The port that ssh connects to. To move sshd to another port, change `host.ssh.port`; Landfall then updates this field.',
      byDefault: 'the port in your ssh_config, otherwise 22',
      wanted: 'a whole number from 1 to 65535',
      examples: [22],
    }),
  config: z
    .string()
    .regex(PATH)
    .optional()
    .meta({
      description: 'The ssh_config file to use instead of your own. The path is relative to cluster.yaml.',
      why: 'Useful for a team that keeps its jump hosts and aliases in git, next to cluster.yaml.',
      byDefault: '`~/.ssh/config`',
      ...PATH_WORDS,
      examples: ['./ssh_config'],
    }),
  identityFile: z
    .string()
    .regex(PATH)
    .optional()
    .meta({
      description: 'The private key to log in with. The path is relative to cluster.yaml.',
      why: 'cluster.yaml contains only the path, never the key.',
      byDefault: 'the keys in your ssh_config and ssh-agent',
      ...PATH_WORDS,
      examples: ['~/.ssh/id_ed25519'],
    }),
});

/** One entry of `nodes`. */
export const node = z.strictObject({
  name: z
    .string()
    .regex(NAME)
    .meta({
      description: 'The name of the node in Kubernetes.',
      why: 'The certificates of the node contain it. To change it, remove the node and join it again.',
      ...LABEL,
      examples: ['cp-0'],
    }),
  role: z.enum(['control-plane', 'worker']).meta({
    description:
      '`control-plane` runs the API server, the scheduler, the controllers and etcd; `worker` runs only workloads.',
    examples: ['control-plane'],
  }),
  address: z
    .string()
    .regex(ADDRESS)
    .meta({
      description:
        'The address that ssh connects to: an IPv4 address, a DNS name, or an alias in your ssh_config.',
      wanted: 'an IPv4 address, a DNS name or an ssh alias',
      format: 'letters, digits, `.`, `_` and `-`, not beginning with a hyphen or dot',
      examples: ['10.0.0.11', 'cp-0.example.com'],
    }),
  internalAddress: z
    .string()
    .regex(IPV4)
    .optional()
    .meta({
      description: 'The IPv4 address that the other nodes use for this host.',
      why: 'Needed when a host has several addresses, or when ssh connects to another one.',
      byDefault: '`address` if it is an IPv4 address, otherwise the source address of the default route',
      wanted: 'an IPv4 address',
      format: 'four decimal numbers from 0 to 255, with dots between them',
      examples: ['10.0.0.11'],
    }),
  workloads: z
    .boolean()
    .optional()
    .meta({
      description: 'Whether ordinary workloads can run on a control-plane node.',
      why: 'Workloads compete with etcd for disk and memory. If there is no other node, they must run here.',
      byDefault: '`true` on workers and on the only node, otherwise `false`',
      examples: [true],
    }),
  labels: z
    .record(
      z.string().regex(LABEL_KEY),
      z
        .string()
        .regex(LABEL_VALUE)
        .meta({
          description: 'The value of a label.',
          wanted: 'the value of a label, in quotes if it looks like a number or like true or false',
          format:
            'at most 63 letters, digits, `-`, `_` and `.`, with a letter or digit at both ends; or empty',
          examples: ['nvme'],
        }),
    )
    .optional()
    .meta({
      description:
        'Labels of the node, each a key with a value. Landfall does not change other labels. A label that you delete here stays on the node until you remove it with kubectl.',
      why: 'Workloads use labels to choose nodes, and to spread over zones and racks.',
      byDefault: 'none',
      examples: [{ disk: 'nvme', 'topology.kubernetes.io/zone': 'hall-2' }],
    }),
  taints: z
    .array(
      z
        .string()
        .regex(TAINT)
        .meta({
          description: 'A taint, written as for `kubectl taint`.',
          wanted: 'a taint',
          format:
            '`KEY=VALUE:EFFECT` or `KEY:EFFECT`; the effect is `NoSchedule`, `PreferNoSchedule` or `NoExecute`',
          examples: ['dedicated=database:NoSchedule'],
        }),
    )
    .optional()
    .meta({
      description:
        'Taints of the node. They keep pods away unless the pods tolerate them. A new node has them as soon as it joins. A taint that you delete here stays on the node until you remove it with kubectl.',
      why: 'Without a taint, a node with rare hardware fills up with pods that could run anywhere.',
      byDefault: 'none',
      examples: [['dedicated=database:NoSchedule']],
    }),
  runtime: z
    .enum(RUNTIMES)
    .optional()
    .meta({
      description: 'The container runtime of this node, if it differs from the other nodes.',
      why: 'Use it to test another runtime on a few nodes, or for tools that need a certain one.',
      byDefault: 'the `runtime` of the cluster',
      examples: ['containerd'],
    }),
  kubelet: kubelet.optional().meta({
    description: 'The settings of kubelet in which this node differs from the others.',
    byDefault: 'the section `kubelet`',
  }),
  slowDisk: z
    .boolean()
    .optional()
    .meta({
      description: 'Whether etcd on this control-plane node may use a slow disk.',
      why: 'Every change in the cluster waits until etcd has written it to the disk. Before it creates a cluster, Landfall measures the disk and stops if writes take more than 10 ms. With `true`, it accepts up to 100 ms.',
      byDefault: '`false`',
      examples: [true],
    }),
  hostKey: z
    .string()
    .regex(HOST_KEY)
    .optional()
    .meta({
      description: 'The public host key of this host, as `ssh-keyscan` prints it, but without the host.',
      why: 'Landfall then refuses a host with another key, for every user of this file and from the first connection on.',
      byDefault: 'your known_hosts file decides',
      wanted: 'a public host key',
      format: 'the type and the key in base64, as in known_hosts but without the host: `ssh-ed25519 AAAA…`',
      examples: ['ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGFuIGV4YW1wbGUsIG5vdCBhbnlib2R5J3Mgb3duIGtl'],
    }),
});
