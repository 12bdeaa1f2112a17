import {
  imagePrefix,
  type KnownLogin,
  mirroredRegistries,
  type Mirror,
  type Registries,
  registryServer,
} from '../../../model/registries.ts';
import { heredoc, lines, type Shell, sh } from '../../../shell/sh.ts';
import { DISK_CLUES } from '../../base/clues.ts';
import { draftPath, folder, moveDraft } from '../../kinds/file.ts';
import type { Scene } from '../../base/phase.ts';
import type { Step } from '../../base/step.ts';
import { type LoginsFile, loginsStep } from '../logins.ts';

/** A folder with a subfolder for each registry. containerd reads it at each pull. */
export const CERTS_FOLDER = '/etc/containerd/certs.d';

const SEE = {
  hosts: 'https://github.com/containerd/containerd/blob/main/docs/hosts.md',
  registry: 'https://github.com/containerd/containerd/blob/main/docs/cri/registry.md',
};

const HEAD = '# Written by Landfall: where images are pulled from.';

/**
 * The mirrors and logins with which containerd pulls images. It reads the mirrors at each pull, but the logins only when it starts, so
 * these steps come before its restart.
 */
export function containerdRegistrySteps({ cluster }: Scene): readonly Step[] {
  const { registries } = cluster;
  if (registries === undefined) return [];
  return [
    ...(registries.mirrors.length === 0 ? [] : [mirrors(registries)]),
    ...(registries.logins.length === 0 ? [] : [logins(registries)]),
  ];
}

/** The file hosts.toml with the mirrors of one registry. */
export function hostsText(of: string, all: readonly Mirror[]): string {
  const tables = all
    .filter((mirror) => imagePrefix(mirror.of) === of)
    .flatMap(({ at, insecure }) => {
      const [host = '', ...path] = at.split('/');
      const where = [`${host}/v2`, ...path].join('/');
      // An insecure mirror is tried with TLS first, without a check of its certificate.
      return insecure
        ? [table(`https://${where}`, ['skip_verify = true']), table(`http://${where}`, [])]
        : [table(`https://${where}`, [])];
    });
  return [`${HEAD}\nserver = ${text(`https://${registryServer(of)}`)}`, ...tables].join('\n\n').concat('\n');
}

function table(address: string, more: readonly string[]): string {
  return [
    `[host.${text(address)}]`,
    'capabilities = ["pull", "resolve"]',
    'override_path = true',
    ...more,
  ].join('\n');
}

/** A string in TOML. */
function text(value: string): string {
  return JSON.stringify(value);
}

function mirrors(registries: Registries): Step {
  const dir = CERTS_FOLDER;
  const files = mirroredRegistries(registries)
    .map((of) => ({ path: `${dir}/${of}/hosts.toml`, content: hostsText(of, registries.mirrors) }))
    .toSorted((a, b) => (a.path < b.path ? -1 : 1));
  const paths = files.map(({ path }) => path);
  const ours = sh`grep -lsxF ${HEAD} ${`${dir}/`}*/hosts.toml`;
  const write = files.map(
    ({ path, content }) => sh`
      mkdir -p ${folder(path)}
      cat >${draftPath(path)} ${heredoc(content)}
      chmod 0644 ${draftPath(path)}
      chown root:root ${draftPath(path)}
      ${moveDraft(path)}`,
  );
  const remove = sh`while read -r path; do rm -f "$path"; rmdir "\${path%/*}" 2>/dev/null || :; done`;
  return {
    id: 'runtime/mirrors',
    title: 'Pull images through the mirrors',
    why: 'Each node pulls its own images. A mirror helps when a registry is slow, limits the number of downloads or blocks this network. Image names stay the same. containerd has a folder for each registry and reads it at each pull.',
    see: [SEE.hosts],
    read: sh`
      { ${ours}; ls ${paths} 2>/dev/null; } | sort -u | while read -r path; do
        stat -c '%n %04a %U:%G' "$path"
        cat "$path"
      done | grep . || echo absent`,
    want: files
      .flatMap(({ path, content }) => [
        `${path} 0644 root:root`,
        ...content.split('\n').filter((line) => line !== ''),
      ])
      .join('\n'),
    make: lines(
      sh`
        # Remove the files of registries that no longer have a mirror.
        ${ours} | grep -vxF ${paths.flatMap((path) => ['-e', path])} | ${remove}`,
      ...write,
    ),
    undo: sh`
      rm -f ${paths.map(draftPath)}
      ${ours} | ${remove}
      rmdir ${dir} 2>/dev/null || :`,
    clues: DISK_CLUES,
  };
}

/**
 * The logins by the host that containerd connects to. Each host appears only once, because containerd does not start otherwise: a login for
 * exactly this host is preferred, then the first one that leads to it.
 */
function loginsByServer(logins: readonly KnownLogin[]): readonly KnownLogin[] {
  const written = new Set(logins.map(({ at }) => at));
  const servers = logins.map(({ at }) => registryServer(at));
  return logins.map((login, i) => {
    const server = servers[i] ?? login.at;
    return written.has(server) || servers.indexOf(server) !== i ? login : { ...login, at: server };
  });
}

/** The file with the logins for registries. */
export const CONTAINERD_LOGINS: LoginsFile = {
  why: 'Private registries refuse a pull without a login. containerd reads the passwords from this file when it starts, and only root can read it. Landfall never shows the passwords, only whether the file contains the ones you gave. containerd finds a login by the host that it connects to: for docker.io, that is registry-1.docker.io.',
  see: SEE.registry,
  path: '/etc/containerd/conf.d/30-landfall-logins.toml',
  text: {
    slot: 'containerd-logins',
    is: 'the text of that file with your passwords: a table for each registry',
  },
  digest: 'containerd-logins-digest',
  format: (logins) => {
    const tables = loginsByServer(logins).map(({ at, user, password }) => {
      const table = `plugins."io.containerd.cri.v1.images".registry.configs.${JSON.stringify(at)}.auth`;
      return `\n[${table}]\nusername = ${JSON.stringify(user)}\npassword = ${JSON.stringify(password)}\n`;
    });
    return `# Written by Landfall: who pulls images.\nversion = 3\n${tables.join('')}`;
  },
};

function logins(registries: Registries): Step {
  const step = loginsStep(registries, CONTAINERD_LOGINS);
  return {
    ...step,
    undo: sh`
      ${step.undo as Shell}
      rmdir ${folder(CONTAINERD_LOGINS.path)} 2>/dev/null || :`,
  };
}
