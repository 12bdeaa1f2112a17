import * as z from 'zod';
import { ADDON_NAMES, type AddonName, MANAGERS } from '../../model/platform.ts';
import { CHART_VERSION, DOMAIN, IPV4, NAME, PATH } from './format.ts';
import { logging, monitoring } from './monitoring.ts';
import { LABEL } from './nodes.ts';
import { storage } from './storage.ts';
import { section } from './section.ts';

const VERSION = { wanted: 'an exact version', format: 'three numbers: 6.9.2', examples: ['6.9.2'] };
const SERVER = /^https:\/\/[\w.:-]{1,260}(\/[\w./~%+-]{0,300})?$/;
const DIRECTORY = {
  wanted: 'a URL',
  format: 'https:// and a host, without a password',
  examples: ['https://ca.example.com/acme/directory'],
};

const values = z.record(z.string(), z.unknown()).exactOptional();

const loadBalancer = z.union([
  section(() => ({
    addresses: z
      .array(
        z
          .string()
          .regex(/^[\d./-]{7,31}$/)
          .meta({
            description: 'A range of IPv4 addresses, a network, or one address.',
            wanted: 'a range of IPv4 addresses',
            format: '10.0.0.240-10.0.0.250, 10.0.0.240/28 or 10.0.0.240',
            examples: ['10.0.0.240-10.0.0.250'],
          }),
      )
      .min(1)
      .max(64)
      .meta({
        description:
          'Free addresses in the network of the nodes, which DHCP does not assign. Traefik gets the first one.',
        wanted: 'a list of 1 to 64 ranges',
        examples: [['10.0.0.240-10.0.0.250']],
      }),
  })),
  z.literal('hostNetwork'),
]);

const https = section(() => ({
  domain: z
    .string()
    .regex(DOMAIN)
    .meta({
      description: 'Each name below this domain gets a certificate when an HTTPRoute or an Ingress uses it.',
      wanted: 'a domain',
      format: 'lowercase letters, digits, hyphens and dots, without `*.`',
      examples: ['apps.example.com'],
    }),
  email: z
    .string()
    .regex(/^[\w.%+'-]{1,64}@[A-Za-z0-9.-]{3,253}$/)
    .exactOptional()
    .meta({
      description:
        "The address of your account at Let's Encrypt. By setting it, you accept their terms of service.",
      byDefault: 'none: a CA of the cluster signs the certificates, and no public DNS is needed',
      wanted: 'an e-mail address',
      format: 'a name, @ and a domain',
      examples: ['ops@example.com'],
    }),
  acme: z
    .strictObject({
      server: z
        .string()
        .regex(SERVER)
        .meta({ description: 'The directory of the server.', ...DIRECTORY }),
      staging: z
        .string()
        .regex(SERVER)
        .exactOptional()
        .meta({
          description: 'The directory of a test server, which is asked first.',
          byDefault: 'none',
          ...DIRECTORY,
        }),
    })
    .exactOptional()
    .meta({
      description:
        'Another ACME server. If its CA is private, add that to `trust`. After a change, certificates stay until their renewal.',
      byDefault: "Let's Encrypt",
    }),
  publicAddresses: z
    .array(
      z
        .string()
        .regex(IPV4)
        .meta({
          description: 'An IPv4 address.',
          wanted: 'an IPv4 address',
          format: 'four numbers with dots',
          examples: ['203.0.113.7'],
        }),
    )
    .max(64)
    .exactOptional()
    .meta({
      description:
        'The addresses in DNS, if a router or a proxy forwards ports 80 and 443 from there to Traefik.',
      byDefault: 'none: DNS must lead to Traefik itself',
      wanted: 'a list of at most 64 addresses',
      examples: [['203.0.113.7']],
    }),
}));

const addon = section(() => ({
  install: z
    .boolean()
    .exactOptional()
    .meta({
      description: 'With `false`, Landfall uses the installation that you have made.',
      byDefault: '`true`',
      examples: [false],
    }),
  version: z
    .string()
    .regex(CHART_VERSION)
    .exactOptional()
    .meta({
      description: 'The version of the chart or the manifest.',
      byDefault: 'the one in landfall.lock, while it supports the Kubernetes version',
      ...VERSION,
    }),
  values: values.meta({
    description: "Values for the chart, merged into Landfall's.",
    byDefault: 'none',
    examples: [{ priorityClassName: 'platform' }],
  }),
}));

const addons = section(
  () =>
    Object.fromEntries(
      ADDON_NAMES.map((name) => [
        name,
        addon.exactOptional().meta({ description: `Your changes to ${name}.`, byDefault: 'none' }),
      ]),
    ) as Record<AddonName, z.ZodExactOptional<typeof addon>>,
);

const chart = section(() => ({
  name: z
    .string()
    .regex(NAME)
    .meta({ description: 'The name of the release.', ...LABEL, examples: ['podinfo'] }),
  repository: z
    .string()
    .regex(/^(https|oci):\/\/[\w.:-]{1,260}(\/[\w./~%+-]{0,300})?$/)
    .meta({
      description:
        'The chart repository or the registry, without the name of the chart. It must need no login.',
      wanted: 'a URL',
      format: 'https:// or oci:// and a host, without a password',
      examples: ['oci://ghcr.io/stefanprodan/charts'],
    }),
  chart: z
    .string()
    .regex(NAME)
    .exactOptional()
    .meta({
      description: 'The name of the chart in the repository.',
      byDefault: 'the name of the release',
      ...LABEL,
      examples: ['podinfo'],
    }),
  version: z
    .string()
    .regex(CHART_VERSION)
    .meta({ description: 'The version of the chart.', ...VERSION }),
  namespace: z
    .string()
    .regex(NAME)
    .exactOptional()
    .meta({
      description: 'The namespace of the release. Landfall creates it if necessary.',
      byDefault: 'the name of the release',
      ...LABEL,
      examples: ['shop'],
    }),
  values: values.meta({
    description:
      'Values for the chart. Plans and the history show them, so refer to an existing Secret for passwords.',
    byDefault: 'none',
    examples: [{ replicaCount: 2 }],
  }),
})).meta({ description: 'A Helm chart.' });

/** The section `platform`. */
export const platform = section(() => ({
  managedBy: z
    .enum(MANAGERS)
    .exactOptional()
    .meta({
      description: 'Who changes the add-ons. With another tool, Landfall only checks that they work.',
      byDefault: '`landfall`',
      examples: ['flux'],
    }),
  loadBalancer: loadBalancer.exactOptional().meta({
    description:
      'How requests reach the cluster. With `addresses`, MetalLB gives them to Services of the type LoadBalancer. With `hostNetwork`, Traefik listens on ports 80 and 443 of the nodes.',
    why: 'Many hosting providers deliver only packets for the addresses of the machines themselves.',
    byDefault: 'none',
    wanted: '`hostNetwork`, or a section with `addresses`',
    examples: [{ addresses: ['10.0.0.240-10.0.0.250'] }, 'hostNetwork'],
  }),
  https: https
    .exactOptional()
    .meta({ description: 'Installs the Gateway API, Traefik and cert-manager.', byDefault: 'none' }),
  storage: storage.exactOptional().meta({
    description: 'Installs a default storage class, so that PersistentVolumeClaims get volumes.',
    byDefault: 'none',
  }),
  monitoring: monitoring.exactOptional().meta({
    description: 'Installs Prometheus, Alertmanager and Grafana, with a short list of alerts.',
    byDefault: 'none',
  }),
  logging: logging
    .exactOptional()
    .meta({ description: 'Installs VictoriaLogs, and a collector on each node.', byDefault: 'none' }),
  addons: addons
    .exactOptional()
    .meta({ description: 'Your changes to the add-ons that the sections above install.', byDefault: 'none' }),
  charts: z
    .array(chart)
    .max(100)
    .exactOptional()
    .meta({
      description: 'Your own Helm charts. They are installed in this order, after the add-ons.',
      byDefault: 'none',
      wanted: 'a list of at most 100 charts',
      examples: [[{ name: 'podinfo', repository: 'oci://ghcr.io/stefanprodan/charts', version: '6.9.2' }]],
    }),
  manifests: z
    .array(
      z
        .string()
        .regex(PATH)
        .meta({
          description: 'A file, or a folder with YAML and JSON files. The path is relative to cluster.yaml.',
          wanted: 'a path',
          format: 'no quotation marks, $, % or backslashes',
          examples: ['apps'],
        }),
    )
    .max(1000)
    .exactOptional()
    .meta({
      description: 'Your own objects, up to 16 MiB in all. They are applied after the charts.',
      byDefault: 'none',
      wanted: 'a list of at most 1000 paths',
      examples: [['apps']],
    }),
}));
