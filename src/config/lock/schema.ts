import * as z from 'zod';
import { ENCAPSULATIONS, NETWORK_PLUGINS } from '../../model/cluster.ts';
import { PACKAGE_VERSION_FORMAT, type VersionFormat } from '../../model/package-version.ts';
import { fieldPerRuntime } from '../../model/runtime.ts';
import { MIN_POD_MTU, MAX_POD_MTU } from '../../model/pod-path.ts';
import { CHART_VERSION } from '../schema/format.ts';
import { CEPH_SIZES } from '../../model/storage.ts';
import { DEFAULTS_NUMBERS } from '../../model/settings.ts';

const versionIn = ({ pattern, wanted, parts, example }: VersionFormat): z.ZodString =>
  z
    .string()
    .regex(pattern)
    .meta({ wanted, format: `${parts}: ${example}`, examples: [example] });
const version = versionIn(PACKAGE_VERSION_FORMAT);
const signingKey = z
  .string()
  .regex(/^([0-9A-F]{40}|[0-9a-f]{64})$/)
  .meta({
    wanted: 'the fingerprint of a signing key',
    format:
      '40 hexadecimal digits in upper case; earlier versions of Landfall wrote the SHA-256 sum of the key file',
  });
const sha256 = z
  .string()
  .regex(/^[0-9a-f]{64}$/)
  .meta({ wanted: 'a SHA-256 sum', format: '64 hexadecimal digits' });

/** A full image reference. */
const REFERENCE = /^[a-z0-9][\w./:@-]{0,511}$/i;

/** The format of landfall.lock. */
export const lockFile = z.strictObject({
  apiVersion: z.literal('landfall/v1').meta({ examples: ['landfall/v1'] }),
  kind: z.literal('Lock').meta({ examples: ['Lock'] }),
  kubernetes: z
    .string()
    .regex(/^1\.(0|[1-9]\d?)\.(0|[1-9]\d{0,2})$/)
    .meta({
      description: 'The exact Kubernetes version.',
      wanted: 'an exact version',
      format: 'major, minor and patch version: 1.36.3',
      examples: ['1.36.3'],
    }),
  defaults: z
    .literal(DEFAULTS_NUMBERS)
    .exactOptional()
    .meta({ description: 'The defaults that the cluster was created with.', examples: [3] }),
  packages: z
    .strictObject({
      kubeadm: version,
      kubelet: version,
      kubectl: version,
      'cri-tools': version,
      'kubernetes-cni': version,
      ...fieldPerRuntime(({ packageName, versionFormat }) => [
        packageName,
        versionIn(versionFormat).exactOptional(),
      ]),
    })
    .meta({ description: 'The version of each pinned package.' }),
  keys: z
    .strictObject({
      kubernetes: signingKey,
      ...fieldPerRuntime(({ source }) => [source.key, signingKey.exactOptional()]),
    })
    .optional()
    .meta({ description: 'The fingerprints of the accepted signing keys of the repositories.' }),
  network: z
    .strictObject({
      plugin: z.enum(NETWORK_PLUGINS),
      version: z
        .string()
        .regex(/^\d+\.\d+\.\d+$/)
        .optional()
        .meta({ wanted: 'a release', format: 'three numbers: 3.32.1' }),
      encapsulation: z.enum(ENCAPSULATIONS).optional(),
      mtu: z.int().min(MIN_POD_MTU).max(MAX_POD_MTU).optional(),
      files: z.record(z.string().regex(/^https:\/\/[\w./:~%+-]{1,500}$/), sha256),
      images: z.array(z.string().regex(REFERENCE)),
    })
    .optional()
    .meta({
      description:
        'The network plugin: its release, its encapsulation, the checksums of its files, and its images.',
    }),
  addons: z
    .record(
      z.string(),
      z.strictObject({
        source: z.string(),
        version: z.string().regex(CHART_VERSION).exactOptional(),
        sha256,
      }),
    )
    .exactOptional()
    .meta({ description: 'The source, the version and the checksum of each add-on.' }),
  cephSize: z
    .enum(CEPH_SIZES)
    .exactOptional()
    .meta({ description: 'The size that fitted the machines when Ceph was installed.' }),
  images: z
    .record(
      z.string().regex(REFERENCE),
      z
        .string()
        .regex(/^sha256:[0-9a-f]{64}$/)
        .meta({ wanted: 'the digest of an image', format: 'sha256: and 64 hexadecimal digits' }),
    )
    .meta({ description: 'The digest of each image.' }),
});
