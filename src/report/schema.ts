import * as z from 'zod';
import { ENCAPSULATIONS, NETWORK_PLUGINS } from '../model/cluster.ts';
import { fieldPerRuntime, RUNTIMES } from '../model/runtime.ts';
import type { Facts } from '../model/facts.ts';
import { KUBERNETES_PACKAGES, type KubernetesPackage, type Lock } from '../model/lock.ts';
import type { ProblemParts } from '../model/problem.ts';
import type { Finding, Plan } from '../plan/plan.ts';
import type { RunEvent } from '../run/event.ts';
import type { StatusDocument } from './status.ts';
import { CEPH_SIZES } from '../model/storage.ts';
import { DEFAULTS_NUMBERS } from '../model/settings.ts';

/*
 * The schemas of all --json output and of the files that Landfall keeps. They are published as schema/*.json. A minor version only adds
 * fields, so readers must ignore unknown ones. `satisfies` keeps each schema equal to its type.
 */

const text = z.string();
const whole = z.int().min(0);
const at = z.iso.datetime({ offset: true }).meta({ description: 'UTC, ISO 8601' });
const ms = z.number().min(0).meta({ description: 'milliseconds' });
const stepId = z.templateLiteral([z.string(), '/', z.string()]).meta({ description: 'subject/what; stable' });
const sha256 = z.string().regex(/^[0-9a-f]{64}$/);

const place = z
  .object({
    file: text,
    line: whole.meta({ description: 'from 1' }),
    column: whole.meta({ description: 'from 1' }),
    length: whole.exactOptional(),
    text: text.exactOptional().meta({ description: 'the whole line' }),
    label: text.exactOptional(),
  })
  .meta({ description: 'a place in a file' });

const problem = z
  .object({
    code: text.meta({ description: 'area/what; stable' }),
    summary: text.meta({ description: 'what happened, one sentence without a full stop' }),
    where: place.exactOptional(),
    host: text.exactOptional(),
    saw: text.exactOptional().meta({ description: 'the output that shows the problem, unchanged' }),
    why: text.exactOptional(),
    try: text.exactOptional().meta({ description: 'what to do about it' }),
    more: text.exactOptional(),
    exit: z.literal([0, 1, 2, 3, 4, 5, 70, 130, 143]).exactOptional(),
  })
  .meta({ description: 'a problem' }) satisfies z.ZodType<ProblemParts>;

const facts = z.object({
  os: text,
  osVersion: text,
  codename: text,
  osName: text,
  architecture: text,
  kernel: text,
  hostname: text,
  cpus: whole,
  memory: whole.meta({ description: 'bytes' }),
  cgroup: z.literal([1, 2]),
  bootId: text,
  machineId: text,
  productUuid: text.exactOptional().meta({ description: 'the UUID of the machine, from its firmware' }),
  member: z
    .literal(true)
    .exactOptional()
    .meta({ description: 'the host is a node of a cluster, and has joined completely' }),
  remains: z
    .array(z.enum(['etcd', 'kubelet']))
    .exactOptional()
    .meta({ description: 'what an incomplete join has left on the host' }),
  servers: z
    .record(text, text)
    .exactOptional()
    .meta({ description: 'the API server in each of its kubeconfigs' }),
  epoch: text
    .exactOptional()
    .meta({ description: 'when it joined the cluster, or when the cluster was recovered' }),
  recovered: text
    .exactOptional()
    .meta({ description: 'when the cluster was recovered from the data of this host' }),
  recovering: z
    .literal(true)
    .exactOptional()
    .meta({ description: 'a recovery on this host has not finished' }),
  leftBehind: z
    .literal(true)
    .exactOptional()
    .meta({ description: 'its etcd data are from before the recovery' }),
  addresses: z.array(z.object({ device: text, address: text, prefix: whole })),
  links: z.array(z.object({ device: text, mac: text, mtu: whole.meta({ description: 'bytes' }) })),
  virtualization: text.meta({ description: '`none` on physical hardware' }),
  routes: z.array(z.object({ to: text, device: text })),
  defaultAddress: text.exactOptional(),
  ssh: z
    .object({
      by: z
        .literal(['service', 'socket'])
        .meta({ description: 'what listens on the port: sshd, or a systemd socket' }),
      login: text.meta({ description: 'the user that Landfall logs in as' }),
      before: z
        .array(whole)
        .exactOptional()
        .meta({ description: 'the ports of sshd before Landfall changed them' }),
      ports: z.array(whole).exactOptional().meta({ description: 'the current ports of sshd' }),
    })
    .exactOptional(),
  kubernetes: z
    .object({
      kubelet: text.exactOptional(),
      apiServer: text.exactOptional(),
      unfinished: z
        .literal(true)
        .exactOptional()
        .meta({ description: 'an upgrade of the node has not finished' }),
      runtime: text.exactOptional(),
      before: z
        .object({ upgradeTo: text, packages: z.record(text, text) })
        .exactOptional()
        .meta({ description: 'the packages before the last upgrade of the node' }),
    })
    .exactOptional()
    .meta({ description: 'the versions of Kubernetes on a node of the cluster' }),
  runtimes: z
    .array(z.enum(RUNTIMES))
    .exactOptional()
    .meta({ description: 'the container runtimes that Landfall has installed' }),
  firewall: z.literal(true).exactOptional().meta({ description: 'the host has a firewall from Landfall' }),
  defaults: z
    .literal(DEFAULTS_NUMBERS)
    .exactOptional()
    .meta({ description: 'the defaults that the cluster was created with' }),
  encryptionKeys: z
    .array(text)
    .exactOptional()
    .meta({ description: 'the names of the keys for Secrets, the active one first' }),
  addons: z.literal(true).exactOptional().meta({ description: 'the host has the folder for add-ons' }),
  storage: z
    .array(z.object({ path: text, osd: text.exactOptional(), isMissing: z.literal(true).exactOptional() }))
    .exactOptional()
    .meta({ description: 'the disks and folders that the cluster has taken for volumes' }),
  pluginFiles: z
    .array(text)
    .exactOptional()
    .meta({ description: 'checksums of the downloaded manifests of the network plugin' }),
  keepalived: z.literal(true).exactOptional().meta({ description: 'keepalived is configured on the host' }),
  lab: z.array(text).exactOptional().meta({ description: 'exceptions that apply to a lab host' }),
  available: z.record(text, z.array(text)).exactOptional(),
  keys: z.record(text, text).exactOptional(),
  signingKeys: z
    .record(
      text,
      z.object({
        fingerprint: text,
        sha256: text.meta({ description: 'of the file' }),
        expires: at.exactOptional(),
      }),
    )
    .exactOptional()
    .meta({ description: 'the signing keys of the package repositories, by repository' }),
} satisfies Readonly<Record<keyof Facts, z.ZodType>>) satisfies z.ZodType<Facts>;

const packages = {
  ...(Object.fromEntries(KUBERNETES_PACKAGES.map((name) => [name, text])) as {
    [name in KubernetesPackage]: typeof text;
  }),
  ...fieldPerRuntime(({ packageName }) => [packageName, text.exactOptional()]),
};

const lock = z
  .object({
    kubernetes: text,
    packages: z.object(packages),
    keys: z.object({
      kubernetes: text,
      ...fieldPerRuntime(({ source }) => [source.key, text.exactOptional()]),
    }),
    network: z
      .object({
        plugin: z.enum(NETWORK_PLUGINS),
        version: text.exactOptional(),
        encapsulation: z.enum(ENCAPSULATIONS).exactOptional(),
        mtu: whole.exactOptional(),
        files: z.record(text, text).meta({ description: 'checksums by URL' }),
        images: z.array(text),
      })
      .meta({ description: 'the network plugin' }),
    images: z.record(text, text),
    addons: z
      .record(text, z.object({ source: text, version: text.exactOptional(), sha256: text }))
      .exactOptional()
      .meta({ description: 'what the section platform installs, by name' }),
    cephSize: z.enum(CEPH_SIZES).exactOptional().meta({ description: 'how much of its machines Ceph gets' }),
    defaults: z
      .literal(DEFAULTS_NUMBERS)
      .exactOptional()
      .meta({ description: 'the defaults that the cluster was created with' }),
  })
  .meta({ description: 'the exact versions that were chosen for cluster.yaml' }) satisfies z.ZodType<Lock>;

const finding = z
  .object({
    phase: text,
    step: stepId,
    title: text,
    forecast: z.enum(['right', 'make', 'wrong', 'unknown']),
    reading: text.meta({ description: 'the output of the check' }),
    want: text.meta({ description: 'the expected output' }),
    note: text.exactOptional().meta({ description: 'the error output of the check' }),
    cause: text.exactOptional().meta({ description: 'why the check fails' }),
    try: text.exactOptional().meta({ description: 'what to do about it' }),
    until: z
      .array(stepId)
      .exactOptional()
      .meta({ description: 'the steps that must be ok before this check is valid' }),
    disturbs: z.enum(['service', 'node', 'data']).exactOptional(),
    long: z.boolean().exactOptional(),
  })
  .meta({ description: 'the result of one check on one host' }) satisfies z.ZodType<Finding>;

const away = z
  .array(z.object({ host: text, address: text, code: text, summary: text }))
  .exactOptional()
  .meta({ description: 'hosts that Landfall could not reach and left out' });

const entry = z.object({
  digest: sha256,
  at: text,
  run: text,
  landfall: text.meta({ description: 'the version of Landfall' }),
  by: text.meta({ description: 'user@machine' }),
});

const applied = z
  .object({
    last: entry,
    text: text.meta({
      description: 'the last applied cluster.yaml, without comments and with every default',
    }),
    earlier: z.array(entry).meta({ description: 'newest first' }),
  })
  .exactOptional()
  .meta({ description: 'the record of applied configurations, from the cluster' });

/** `plan --json`, and the file `plan --out` writes and `apply FILE` takes. */
export const planSchema = z
  .object({
    format: z.literal('1.0'),
    cluster: text,
    lock,
    source: sha256.meta({ description: 'of the cluster.yaml file' }),
    hosts: z.array(z.object({ host: text, address: text, facts, findings: z.array(finding) })),
    away,
    applied,
    at,
    ms,
    trips: whole,
  })
  .meta({
    title: 'A plan of Landfall',
    description: 'the result of every check on every host',
  }) satisfies z.ZodType<Plan>;

const phaseHead = { id: text, title: text, hosts: z.array(text) };
const stepState = z.enum(['right', 'making', 'made', 'waiting', 'failed', 'unproven', 'wrong', 'skipped']);

/** One line of events.jsonl and of `apply --json`. */
export const eventSchema = z
  .discriminatedUnion('is', [
    z.object({ is: z.literal('version'), format: text, landfall: text }),
    z.object({
      is: z.literal('run'),
      at,
      run: text,
      command: text,
      cluster: text,
      phases: z.array(z.object(phaseHead)),
    }),
    z.object({ is: z.literal('phase'), at, phase: text, title: text, hosts: z.array(text) }),
    z.object({
      is: z.literal('step'),
      at,
      phase: text,
      host: text,
      step: stepId,
      title: text,
      state: stepState,
      ms: ms.exactOptional(),
      reading: text.exactOptional(),
      want: text.exactOptional(),
      awaits: text.exactOptional(),
      within: z.number().exactOptional().meta({ description: 'seconds' }),
      status: z.int().exactOptional().meta({ description: 'exit status of a failed change' }),
    }),
    z.object({ is: z.literal('output'), at, phase: text, host: text, step: stepId, text }),
    z.object({
      is: z.literal('phase-end'),
      at,
      phase: text,
      made: whole,
      right: whole,
      failed: whole,
      left: whole.meta({ description: 'steps that were skipped or interrupted' }),
      ms,
    }),
    z.object({ is: z.literal('notice'), at, code: text, host: text.exactOptional(), text }),
    z.object({ is: z.literal('problem'), at, problem }),
    z.object({ is: z.literal('end'), at, exit: whole, made: whole, ms }),
  ])
  .meta({
    title: 'An event of a run of Landfall',
    description: 'one line of events.jsonl',
  }) satisfies z.ZodType<RunEvent>;

/** `status --json`. */
export const statusSchema = z
  .object({
    format: z.literal('1.0'),
    cluster: text,
    kubernetes: text,
    at,
    asWanted: z.boolean(),
    hosts: z.array(
      z.object({
        host: text,
        address: text,
        os: text,
        asWanted: z.boolean(),
        right: whole,
        all: whole,
        differs: z.array(finding),
      }),
    ),
    away,
    applied: entry.exactOptional().meta({ description: 'the last applied configuration and its author' }),
    lastRun: z
      .object({
        run: text,
        command: text,
        at,
        exit: whole.exactOptional(),
        made: whole.exactOptional(),
        ms: ms.exactOptional(),
      })
      .exactOptional(),
    strangers: z
      .array(z.object({ host: text, from: text, protocol: text, port: whole, packets: whole }))
      .exactOptional()
      .meta({ description: 'packets that the firewall blocked, or would block, within a day' }),
    storage: z
      .array(
        z.object({
          name: text.meta({ description: 'Ceph, or a node with its folder or volume group' }),
          healthy: z.boolean(),
          used: whole.meta({ description: 'bytes, without copies' }),
          total: whole.meta({ description: 'bytes, without copies; 0 if unknown' }),
          reasons: z.array(text).meta({ description: 'why it is not healthy' }),
          warnings: z.array(text),
        }),
      )
      .exactOptional()
      .meta({ description: 'the state of platform.storage' }),
    pairs: z
      .array(
        z.object({
          from: text,
          to: text,
          kind: z.enum(['tcp', 'udp', 'size', 'vrrp', 'adverts', 'rtt', 'clock']),
          what: whole.meta({ description: 'a port, a protocol, or a number of bytes' }),
          is: text.meta({
            description:
              'open, refused, silent, unreachable, passes, lost, untold (no result), or milliseconds; for a clock, how far it is ahead',
          }),
        }),
      )
      .exactOptional()
      .meta({ description: 'the results of the connection tests between nodes' }),
    proof: z.array(z.object({ title: text, holds: z.boolean(), seen: text })).exactOptional(),
  })
  .meta({
    title: 'The status of a cluster',
    description: 'the current state of every host',
  }) satisfies z.ZodType<StatusDocument>;

/** `validate --json`, and what every command prints with --json when it cannot do what was asked. */
export const problemsSchema = z
  .object({ format: z.literal('1.0'), exit: whole, problems: z.array(problem) })
  .meta({ title: 'Problems', description: 'the problems; empty if there are none' });

const PUBLISHED = { plan: planSchema, events: eventSchema, status: statusSchema, problems: problemsSchema };

/** The names of the published schemas. Each is the file `schema/NAME.json`. */
export const SCHEMAS = ['plan', 'events', 'status', 'problems'] as const;

/** The text of a published schema, in draft 7 of JSON Schema, which editors support best. */
export function schemaText(name: (typeof SCHEMAS)[number]): string {
  return `${JSON.stringify(z.toJSONSchema(PUBLISHED[name], { target: 'draft-7', io: 'input' }), null, 2)}\n`;
}
