import { imagePrefix, mirroredRegistries, type Registries } from '../../../model/registries.ts';
import { sh } from '../../../shell/sh.ts';
import { check } from '../../kinds/check.ts';
import { folder } from '../../kinds/file.ts';
import { ownFile } from '../../kinds/own-file.ts';
import type { Scene } from '../../base/phase.ts';
import type { Step } from '../../base/step.ts';
import { type LoginsFile, loginsStep } from '../logins.ts';

const PATHS = {
  /** If several files configure the same registry, the one that sorts last applies. */
  mirrors: '/etc/containers/registries.conf.d/99-landfall.conf',
  /** Not in /etc/crio: CRI-O reads it at each pull and does not have to restart when it changes. */
  logins: '/etc/kubernetes/landfall/registry-logins.json',
  loginsNamed: '/etc/crio/crio.conf.d/30-landfall-logins.conf',
} as const;

const SEE = {
  registries: 'https://github.com/containers/image/blob/main/docs/containers-registries.conf.5.md',
  auth: 'https://github.com/containers/image/blob/main/docs/containers-auth.json.5.md',
  crio: 'https://github.com/cri-o/cri-o/blob/main/docs/crio.conf.5.md',
};

/**
 * The registries, mirrors and logins from which CRI-O pulls images, for kubeadm and for every pod. CRI-O reads the file of mirrors and the
 * path of the login file when it starts, so these steps come before its restart. It reads the logins themselves at each pull.
 */
export function registrySteps({ cluster }: Scene): readonly Step[] {
  const { registries } = cluster;
  if (registries === undefined) return [];
  return [
    ...(registries.mirrors.length === 0 ? [] : [mirrors(registries), noOverride(registries)]),
    ...(registries.logins.length === 0 ? [] : [loginsStep(registries, CRIO_LOGINS), loginsNamed()]),
  ];
}

function mirrors(registries: Registries): Step {
  return ownFile(
    {
      id: 'runtime/mirrors',
      title: 'Pull images through the mirrors',
      why: 'Each node pulls its own images. A mirror helps when a registry is slow, limits the number of downloads or blocks this network. Image names stay the same.',
      see: [SEE.registries],
    },
    { path: PATHS.mirrors, content: mirrorsText(registries) },
  );
}

/** The file of mirrors, in the format of containers-registries.conf(5). */
export function mirrorsText(registries: Registries): string {
  const tables = mirroredRegistries(registries).flatMap((of) => [
    ['[[registry]]', `prefix = ${text(of)}`, `location = ${text(of)}`],
    ...registries.mirrors
      .filter((mirror) => imagePrefix(mirror.of) === of)
      .map(({ at, insecure }) => [
        '[[registry.mirror]]',
        `location = ${text(at)}`,
        ...(insecure ? ['insecure = true'] : []),
      ]),
  ]);
  return ['# Written by Landfall: where images are pulled from.', ...tables.map((t) => t.join('\n'))]
    .join('\n\n')
    .concat('\n');
}

/** A string in TOML. */
function text(value: string): string {
  return JSON.stringify(value);
}

function noOverride(registries: Registries): Step {
  const dir = folder(PATHS.mirrors);
  const lines = mirroredRegistries(registries).flatMap((of) => [
    `prefix=${text(of)}`,
    `location=${text(of)}`,
  ]);
  return check(
    {
      id: 'runtime/mirrors-last-word',
      title: 'Check that no file overrides the mirrors',
      why: 'If two files configure the same registry, CRI-O uses only the one whose name sorts last. It ignores the mirrors in the other file without a warning.',
      see: [SEE.registries],
      after: ['runtime/mirrors'],
      clues: [
        {
          match: /^\/etc\/containers\//,
          means:
            'a file that is read later configures the same registry, so CRI-O ignores the mirrors in cluster.yaml',
          try: 'copy the mirrors that you need from this file to registries.mirrors in cluster.yaml, then remove the file',
        },
      ],
    },
    {
      read: sh`
        after=
        for path in ${`${dir}/`}*.conf; do
          if [ "$path" = ${PATHS.mirrors} ]; then after=yes
          elif [ -n "$after" ] && tr -d ' \t' <"$path" | grep -qxF ${lines.flatMap((line) => ['-e', line])}; then echo "$path"; fi
        done 2>/dev/null | grep . || echo none`,
      want: 'none',
    },
  );
}

const base64 = (text: string): string => btoa(String.fromCharCode(...new TextEncoder().encode(text)));

/** The file with the logins for registries. */
export const CRIO_LOGINS: LoginsFile = {
  why: 'Private registries refuse a pull without a login. CRI-O reads the passwords from this file at each pull, and only root can read it. Landfall never shows the passwords, only whether the file contains the ones you gave.',
  see: SEE.auth,
  path: PATHS.logins,
  text: {
    slot: 'registry-logins',
    is: 'the text of that file with your passwords, in the format of containers-auth.json(5)',
  },
  digest: 'registry-logins-digest',
  format: (logins) => {
    const auths = logins.map(({ at, user, password }) => [at, { auth: base64(`${user}:${password}`) }]);
    return `${JSON.stringify({ auths: Object.fromEntries(auths) })}\n`;
  },
};

function loginsNamed(): Step {
  const line = `"${PATHS.logins}"`;
  return ownFile(
    {
      id: 'runtime/logins-named',
      title: 'Configure the login file for CRI-O',
      why: 'Without this setting, CRI-O ignores the login file, and private registries refuse its pulls. kubeadm and kubelet pull images through CRI-O, so the setting applies to the control plane and to every pod.',
      see: [SEE.crio],
    },
    {
      path: PATHS.loginsNamed,
      content: `# Written by Landfall: where the logins of registries are.\n[crio.image]\nglobal_auth_file = ${line}\npause_image_auth_file = ${line}\n`,
    },
  );
}
