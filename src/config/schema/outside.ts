import * as z from 'zod';
import { NO_PROXY, PATH, PROXY } from './format.ts';
import { PATH_WORDS } from './nodes.ts';
import { section } from './section.ts';

/** The section `trust`: CAs in addition to those of the distribution. */
export const trust = z
  .array(
    z
      .string()
      .regex(PATH)
      .meta({
        description: 'A PEM file with one or more CA certificates. The path is relative to cluster.yaml.',
        ...PATH_WORDS,
        examples: ['./corporate-ca.pem'],
      }),
  )
  .max(20)
  .optional()
  .meta({
    description:
      'Files with certificate authorities (CAs) that every host trusts, in addition to those of its distribution. When you take one off the list, Landfall removes it from the hosts.',
    why: 'Your own mirror or proxy often has a certificate from your own CA. Without this CA, the hosts refuse to download anything from there.',
    byDefault: 'only the CAs of the distribution',
    wanted: 'a list of at most 20 files',
    examples: [['./corporate-ca.pem']],
  });

const url = {
  wanted: 'the address of a proxy',
  format: '`http://` or `https://`, a name or IPv4 address, and a port: http://proxy.example.com:3128',
};

/** The section `proxy`. */
export const proxy = section(() => ({
  http: z
    .string()
    .regex(PROXY)
    .optional()
    .meta({
      description: 'The proxy for HTTP.',
      byDefault: 'none',
      ...url,
      examples: ['http://proxy.example.com:3128'],
    }),
  https: z
    .string()
    .regex(PROXY)
    .optional()
    .meta({
      description: 'The proxy for HTTPS, usually the same one.',
      why: 'Registries and the package repositories of Kubernetes and CRI-O use only HTTPS.',
      byDefault: 'none',
      ...url,
      examples: ['http://proxy.example.com:3128'],
    }),
  noProxy: z
    .array(
      z
        .string()
        .regex(NO_PROXY)
        .meta({
          description: 'A name, a domain that begins with a dot, an IPv4 address or an IPv4 network.',
          wanted: 'a name, a domain, an address or a network',
          format: 'lower case: `mirror.example.com`, `.example.com`, `10.0.0.1` or `10.0.0.0/8`',
          examples: ['.example.com', '10.0.0.0/8'],
        }),
    )
    .max(100)
    .default([])
    .meta({
      description:
        'What the hosts connect to without the proxy. The pod network, the Service network, the nodes, the endpoint, `.svc` and the domain of the cluster are always included.',
      why: 'Use it for registries and mirrors in your own network. apt uses only the names and addresses of this list, not domains and networks.',
      byDefault: 'none',
      wanted: 'a list of at most 100 entries',
      examples: [['.example.com', '10.0.0.0/8']],
    }),
}));
