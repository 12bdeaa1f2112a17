import { KUBERNETES_PACKAGES } from '../../model/lock.ts';
import type { Problem } from '../../model/problem.ts';
import { type Draft, listPaths, textAt, valueAt } from './draft.ts';
import { draftReleases } from './runtime.ts';
import { valueProblem } from '../form/page.ts';

/** Packages that every host needs, and the reason. */
const NEEDED: readonly (readonly [names: RegExp, why: string])[] = [
  [/^(openssh-(server|sftp-server|client)|ssh)$/, 'you and Landfall reach the host over SSH'],
  [/^(libpam-(modules|modules-bin|runtime|systemd)|login|passwd)$/, 'without it, you cannot log in'],
  [
    /^(apt|dpkg|gpgv|sqv|ca-certificates|(debian-archive|ubuntu)-keyring)$/,
    'without it, apt cannot install packages',
  ],
  [/^(systemd|systemd-sysv|init|dbus|udev|libc6|libc-bin)$/, 'without it, the host does not boot'],
  [
    /^(base-files|bash|coreutils|dash|findutils|grep|gzip|hostname|iproute2|kmod|mawk|mount|perl-base|procps|sed|tar|util-linux)$/,
    'Landfall needs its programs on the host',
  ],
];

/**
 * Rejects packages that SSH, the host or Landfall needs. Without them, you could lose access to the host, or a later
 * step would fail.
 */
export function checkPurge(draft: Draft): readonly Problem[] {
  return listPaths(draft, ['host', 'purge']).flatMap((path) => {
    const name = textAt(draft, path);
    const why = name === undefined ? undefined : whyNeeded(draft, name);
    if (name === undefined || why === undefined) return [];
    const parts = {
      code: 'host/purge',
      summary: `host.purge contains ${name}, which the host needs`,
      why,
      try: `remove ${name} from the list`,
    };
    return [valueProblem(draft.page, path, parts)];
  });
}

function whyNeeded(draft: Draft, name: string): string | undefined {
  const needed = NEEDED.find(([names]) => names.test(name));
  if (needed !== undefined) return needed[1];
  if (name === 'sudo' && textAt(draft, ['ssh', 'user']) !== 'root')
    return 'Landfall uses it to become root, unless ssh.user is root';
  return installed(draft).includes(name) ? 'Landfall installs it for this cluster' : undefined;
}

/** The packages that Landfall installs for this cluster. */
function installed(draft: Draft): readonly string[] {
  const unlessSetTo = (name: string, path: readonly string[], value: unknown): readonly string[] =>
    valueAt(draft, path) === value ? [] : [name];
  return [
    ...KUBERNETES_PACKAGES,
    ...draftReleases(draft).map(({ packageName }) => packageName),
    'nftables',
    'logrotate',
    ...unlessSetTo('chrony', ['host', 'time', 'service'], 'keep'),
    ...unlessSetTo('unattended-upgrades', ['host', 'unattended'], 'nothing'),
    ...unlessSetTo('bash-completion', ['host', 'completion'], false),
    ...unlessSetTo('keepalived', ['endpoint', 'virtualIP'], undefined),
    ...(valueAt(draft, ['endpoint', 'balance']) === true ? ['haproxy'] : []),
  ];
}
