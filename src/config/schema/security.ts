import * as z from 'zod';
import { POD_SECURITY_LEVELS } from '../../model/settings.ts';
import { CIDR, NAME } from './format.ts';
import { LABEL } from './nodes.ts';
import { section } from './section.ts';
import { defaultOf, upstreamFields, wholeNumber } from './setting.ts';

const rule = upstreamFields.meta({
  description: 'A rule of an audit policy.',
  wanted: 'a rule',
  examples: [{ level: 'None', users: ['prober'] }],
});
const namespace = z
  .string()
  .regex(NAME)
  .meta({ description: 'The name of a namespace.', ...LABEL, examples: ['monitoring'] });
const plugin = z
  .string()
  .regex(/^[A-Z][A-Za-z]{1,63}$/)
  .meta({
    description: 'The name of an admission plugin.',
    wanted: 'the name of an admission plugin',
    format: 'letters, beginning with a capital one',
    examples: ['AlwaysPullImages'],
  });
const source = z
  .string()
  .regex(CIDR)
  .meta({
    description: 'An IPv4 network.',
    wanted: 'an IPv4 network',
    format: 'an address and a prefix length: 10.0.5.7/32',
    examples: ['10.0.5.7/32'],
  });

/** The sections `audit`, `secrets`, `admission` and `metrics`. */
export const securitySections = {
  audit: section(() => ({
    enabled: z
      .boolean()
      .optional()
      .meta({
        description:
          'Whether each API server writes `/var/log/kubernetes-audit/audit.log`. It lists changes, all requests of people, and reads of Secrets, but never the content of a Secret.',
        why: 'Without it, you cannot find out who deleted an object or read a Secret.',
        byDefault: defaultOf('audit', 'enabled'),
        examples: [true],
      }),
    days: wholeNumber(1, 3650, {
      description: 'After how many days a full log file is deleted.',
      byDefault: defaultOf('audit', 'days'),
      examples: [90],
    }),
    files: wholeNumber(1, 1000, {
      description: 'How many full log files are kept.',
      byDefault: defaultOf('audit', 'files'),
      examples: [20],
    }),
    megabytes: wholeNumber(1, 10000, {
      description: 'The size at which a log file is full.',
      byDefault: defaultOf('audit', 'megabytes'),
      examples: [200],
    }),
    rules: z
      .array(rule)
      .max(200)
      .optional()
      .meta({
        description:
          "Your own rules of the audit policy, in the format of Kubernetes. They come before Landfall's rules, and the first rule that matches decides.",
        byDefault: defaultOf('audit', 'rules'),
        wanted: 'a list of at most 200 rules',
        examples: [[{ level: 'None', users: ['prober'] }]],
      }),
  }))
    .optional()
    .meta({ description: 'The audit log of the API server.', byDefault: 'the defaults of its fields' }),
  secrets: section(() => ({
    encryption: z
      .enum(['secretbox', 'none'])
      .optional()
      .meta({
        description:
          'How Secrets are encrypted in etcd. The key is created on a control plane. After a change, Landfall writes all Secrets again.',
        why: 'Without encryption, every snapshot of etcd contains all passwords of the cluster in plain text.',
        byDefault: defaultOf('secrets', 'encryption'),
        examples: ['secretbox', 'none'],
      }),
    keyVersion: wholeNumber(1, 1000, {
      description:
        'The number of the key that encrypts Secrets. `landfall secrets rotate` raises it, and Landfall then creates a new key.',
      why: 'Earlier keys stay on the control planes, so that older snapshots can still be restored.',
      byDefault: defaultOf('secrets', 'keyVersion'),
      examples: [2],
    }),
    fileModes: z
      .enum(['strict', 'keep'])
      .optional()
      .meta({
        description:
          'Whether Landfall makes keys, kubeconfigs, manifests and the configuration of kubelet readable only by root (`strict`).',
        why: 'A copy of such a file often has looser permissions, so every user of the host can read it.',
        byDefault: defaultOf('secrets', 'fileModes'),
        examples: ['strict', 'keep'],
      }),
  }))
    .optional()
    .meta({
      description: 'How Secrets and keys are protected on the hosts.',
      byDefault: 'the defaults of its fields',
    }),
  admission: section(() => ({
    podSecurity: z
      .enum(POD_SECURITY_LEVELS)
      .optional()
      .meta({
        description:
          'The Pod Security Standard for namespaces without the label `pod-security.kubernetes.io/enforce`. When a running cluster first gets one, Landfall labels its existing namespaces `privileged`.',
        why: 'With `privileged`, the right to create a pod in any namespace gives root access to the nodes.',
        byDefault: defaultOf('admission', 'podSecurity'),
        examples: ['baseline', 'restricted', 'privileged'],
      }),
    exempt: z
      .array(namespace)
      .max(200)
      .optional()
      .meta({
        description:
          'The namespaces in which Pod Security checks nothing. kube-system is always exempt, and the network plugins label their own namespaces.',
        why: 'Add-ons for storage, load balancing and monitoring need access to the host.',
        byDefault: defaultOf('admission', 'exempt'),
        wanted: 'a list of at most 200 namespaces',
        examples: [['monitoring']],
      }),
    plugins: z
      .array(plugin)
      .max(50)
      .optional()
      .meta({
        description: 'More admission plugins, besides NodeRestriction and those that Kubernetes enables.',
        why: 'In a cluster with several tenants, AlwaysPullImages stops a pod from using the private image of another tenant.',
        byDefault: defaultOf('admission', 'plugins'),
        wanted: 'a list of at most 50 names',
        examples: [['AlwaysPullImages']],
      }),
  }))
    .optional()
    .meta({ description: 'Which objects the API server accepts.', byDefault: 'the defaults of its fields' }),
  metrics: section(() => ({
    listen: z
      .enum(['cluster', 'localhost'])
      .optional()
      .meta({
        description:
          'Who can connect to the metrics ports. `cluster`: pods, nodes and the networks in `metrics.from`; each host drops other connections. `localhost`: only the host itself.',
        why: 'With `localhost`, Prometheus reports these components as down. The controller manager and the scheduler also require a login; etcd and kube-proxy do not.',
        byDefault: defaultOf('metrics', 'listen'),
        examples: ['cluster', 'localhost'],
      }),
    from: z
      .array(source)
      .max(200)
      .optional()
      .meta({
        description: 'The networks of monitoring systems outside the cluster.',
        byDefault: defaultOf('metrics', 'from'),
        wanted: 'a list of at most 200 networks',
        examples: [['10.0.5.7/32']],
      }),
    profiling: z
      .boolean()
      .optional()
      .meta({
        description: 'Whether the API server, the controller manager and the scheduler serve `/debug/pprof`.',
        why: 'Profiles show internal details, and taking one slows the component down.',
        byDefault: defaultOf('metrics', 'profiling'),
        examples: [false],
      }),
    server: z
      .boolean()
      .optional()
      .meta({
        description:
          'Whether Landfall installs metrics-server. It leaves an installation of your own as it is.',
        why: 'kubectl top and autoscaling need it.',
        byDefault: defaultOf('metrics', 'server'),
        examples: [false],
      }),
  }))
    .optional()
    .meta({
      description: 'The metrics of etcd, the controller manager, the scheduler and kube-proxy.',
      byDefault: 'the defaults of its fields',
    }),
};
