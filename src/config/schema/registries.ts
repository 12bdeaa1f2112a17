import * as z from 'zod';
import { PATH, REGISTRY, REGISTRY_USER, VARIABLE } from './format.ts';
import { PATH_WORDS } from './nodes.ts';
import { section } from './section.ts';

const place = {
  wanted: 'a registry',
  format: 'a lower-case name or an address, with an optional port and path; no https:// and no tag',
};

const mirror = section(() => ({
  of: z
    .string()
    .regex(REGISTRY)
    .meta({
      description: 'The registry that is mirrored, or a part of it, as in the names of its images.',
      ...place,
      examples: ['registry.k8s.io', 'ghcr.io/flannel-io'],
    }),
  at: z
    .string()
    .regex(REGISTRY)
    .meta({
      description: 'The mirror. It must have the same images, with the same names and digests.',
      ...place,
      examples: ['mirror.example.com:5000/k8s'],
    }),
  insecure: z
    .boolean()
    .default(false)
    .meta({
      description: 'Whether to accept a mirror without TLS, or with a certificate that cannot be verified.',
      why: 'Anyone between the host and the mirror could then replace images, and containers run as root. If your own CA signed the certificate, add the CA to `trust` instead.',
      examples: [false],
    }),
}));

const login = section(() => ({
  at: z
    .string()
    .regex(REGISTRY)
    .meta({
      description: 'The registry that needs a login, or a part of it. For a mirror, its own address.',
      ...place,
      examples: ['mirror.example.com:5000'],
    }),
  user: z
    .string()
    .regex(REGISTRY_USER)
    .meta({
      description: 'The user name. Use one that can only pull images.',
      wanted: 'the user name for a registry',
      format: 'letters, digits and `_ . @ $ + / = -`, not beginning with a hyphen',
      examples: ['puller'],
    }),
  passwordFile: z
    .string()
    .regex(PATH)
    .optional()
    .meta({
      description:
        'The file on your own machine that contains the password. The path is relative to cluster.yaml. Use either this or `passwordVariable`.',
      why: 'cluster.yaml belongs in git, so it must not contain the password itself.',
      ...PATH_WORDS,
      examples: ['~/.secrets/mirror'],
    }),
  passwordVariable: z
    .string()
    .regex(VARIABLE)
    .optional()
    .meta({
      description: 'The environment variable that contains the password. Use either this or `passwordFile`.',
      why: 'CI systems provide secrets this way.',
      wanted: 'the name of an environment variable',
      format: 'letters, digits and `_`, not beginning with a digit',
      examples: ['MIRROR_PASSWORD'],
    }),
}));

/** The section `registries`: mirrors and logins for container images. */
export const registries = section(() => ({
  mirrors: z
    .array(mirror)
    .max(100)
    .default([])
    .meta({
      description:
        'Mirrors of registries. The mirrors of a registry are tried in this order, then the registry itself.',
      why: 'Image names stay the same in kubeadm and in every chart. landfall.lock records the digests of the images that the cluster itself needs, and Landfall accepts no others from a mirror.',
      byDefault: 'none',
      wanted: 'a list of at most 100 mirrors',
      examples: [[{ of: 'registry.k8s.io', at: 'mirror.example.com/k8s' }]],
    }),
  logins: z
    .array(login)
    .max(100)
    .default([])
    .meta({
      description: 'Logins for registries and mirrors.',
      why: 'The container runtime uses them for every pod in every namespace. For a single team, use an imagePullSecret.',
      byDefault: 'none',
      wanted: 'a list of at most 100 logins',
      examples: [[{ at: 'mirror.example.com', user: 'puller', passwordFile: '~/.secrets/mirror' }]],
    }),
}));
