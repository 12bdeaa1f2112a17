import type { Cluster } from '../../model/cluster.ts';
import type { Facts, HostAddress, HostLink } from '../../model/facts.ts';
import { KUBERNETES_PACKAGES } from '../../model/lock.ts';
import { Problem } from '../../model/problem.ts';
import { DEFAULT_RUNTIME, RUNTIME_RELEASES, RUNTIMES, runtimesOf } from '../../model/runtime.ts';
import { isFingerprint, REPOSITORIES, type SigningKey } from '../../model/signing-key.ts';
import { DEFAULTS_NUMBERS } from '../../model/settings.ts';
import { RECORD_FUNCTIONS } from '../../shell/compile.ts';
import { parseRecords } from '../../shell/parse.ts';
import { lines, type Shell, sh } from '../../shell/sh.ts';
import { minorOf } from '../base/node.ts';
import type { Clue } from '../base/step.ts';
import { kubernetesRepository } from '../host/packages.ts';
import {
  BEFORE_UPGRADE,
  ADDON_FILES,
  ENDPOINT_FILES,
  FILES,
  FIREWALL_STATE,
  OPTIONAL_FILES,
  RECOVERY,
  SSH_NOTE,
  STORAGE_NOTE,
  UPGRADE_NOTE,
  UPSTREAM,
} from '../base/places.ts';
import { flatIndex, type RepositoryIndex } from '../base/repository.ts';
import { CONTAINER_RUNTIMES } from '../runtime/runtimes.ts';
import { DEFAULT_FAMILY, osFamilyOf } from '../os/families.ts';
import type { OsFamily } from '../os/os-family.ts';
import { DEFAULTS_MARK } from '../kubeadm/config.ts';
import { keyNames } from '../settings/key-file.ts';
import { listening } from '../access/sshd.ts';

/** What else the host is asked for, besides its facts. */
export interface FactsRequest {
  /** A Kubernetes version or minor: also read the packages in the repositories of this minor, and their signing keys. */
  readonly available?: string;
  /** The cluster whose proxy settings are used to reach the repositories: the host may not have them yet. */
  readonly cluster?: Cluster;
  /** Also read the ports of sshd. The firewall needs them; finding them means looking at every process. */
  readonly doors?: boolean;
}

/** Shell condition: the host has fully joined a cluster. */
export const HAS_JOINED = sh`[ -s /etc/kubernetes/kubelet.conf ] && [ -e ${FILES.initialised} ]`;

/** The runtimes that are upgraded together with Kubernetes. */
const FOLLOWERS = RUNTIMES.filter((id) => RUNTIME_RELEASES[id].followsKubernetes);

/** The shell that prints each fact, by name. */
const FACT_SCRIPTS: Readonly<Record<string, Shell>> = {
  os: sh`cat /etc/os-release`,
  architecture: sh`${DEFAULT_FAMILY.architecture} 2>/dev/null || uname -m`,
  kernel: sh`uname -r`,
  hostname: sh`hostname`,
  cpus: sh`nproc`,
  memory: sh`awk '$1 == "MemTotal:" { printf "%.0f\n", $2 * 1024 }' /proc/meminfo`,
  cgroup: sh`if [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ]; then echo 2; else echo 1; fi`,
  boot: sh`cat /proc/sys/kernel/random/boot_id`,
  machine: sh`cat /etc/machine-id`,
  product: sh`tr A-F a-f </sys/class/dmi/id/product_uuid`,
  addresses: sh`ip -o addr show scope global | awk '{ print $2, $4 }'`,
  // From the kernel, not from /sys: in a container, /sys shows the devices of the machine outside.
  links: sh`
    for device in $(ip -o addr show scope global | awk '{ print $2 }' | sort -u); do
      ip -o link show dev "$device" | awk -v device="$device" '{ for (i = 1; i < NF; i++) { if ($i == "mtu") mtu = $(i + 1); if ($i ~ /^link[/]/) mac = $(i + 1) } print device, mtu, mac }'
    done`,
  virtualization: sh`systemd-detect-virt || :`,
  routes: sh`ip -4 -o route show | awk '{ for (i = 2; i < NF; i++) if ($i == "dev") print $1, $(i + 1) }'`,
  source: sh`ip -4 -o route get 192.0.2.1 | awk '{ for (i = 1; i < NF; i++) if ($i == "src") print $(i + 1) }'`,
  lab: sh`cat /etc/landfall-lab`,
  member: sh`
    if ${HAS_JOINED}; then echo yes; exit; fi
    if [ -d /var/lib/etcd/member ]; then echo etcd; fi
    if [ -s /etc/kubernetes/kubelet.conf ]; then echo kubelet; fi`,
  servers: sh`for path in /etc/kubernetes/*.conf; do sed -n "s#^ *server: #\${path##*/} #p" "$path"; done 2>/dev/null`,
  // After a recovery, nodes that joined earlier belong to the old cluster. The later time is when this host joined its present cluster.
  epoch: sh`cat ${[FILES.initialised, RECOVERY.done]} 2>/dev/null | sort | tail -n 1`,
  recovered: sh`cat ${RECOVERY.done}`,
  recovering: sh`if [ -s ${RECOVERY.begun} ] || [ -n "$(ls ${RECOVERY.manifests})" ]; then echo yes; fi`,
  versions: sh`
    if ${HAS_JOINED}; then
      ${DEFAULT_FAMILY.packageStates(['kubelet', ...FOLLOWERS.map((id) => RUNTIME_RELEASES[id].packageName)]).run} | sed -n 's/^\([^ ]* [0-9.]*\)-.*/\1/p'
      sed -n 's/^ *image: .*[/]kube-apiserver:v/apiServer /p' /etc/kubernetes/manifests/kube-apiserver.yaml
      if [ -e ${UPGRADE_NOTE} ]; then echo 'unfinished yes'; fi
      if [ -e ${BEFORE_UPGRADE}/versions ]; then sed 's/^/before:/' ${BEFORE_UPGRADE}/versions; fi
    fi`,
  runtimes: lines(
    ...Object.values(CONTAINER_RUNTIMES).map(
      ({ id, isInstalled }) => sh`if ${isInstalled(DEFAULT_FAMILY)}; then echo ${id}; fi`,
    ),
  ),
  signing_keys: DEFAULT_FAMILY.signingKeys.run,
  settings: sh`
    sed -n ${`s/^${DEFAULTS_MARK}/defaults /p`} ${FILES.kubeadm}
    ${keyNames} | sed 's/^/key /'`,
  plugin_files: sh`sha256sum ${UPSTREAM}/*.yaml`,
  addons: sh`if [ -d ${ADDON_FILES} ]; then echo yes; fi`,
  storage: sh`while read -r path osd; do if [ -e "$path" ]; then echo "there $path $osd"; else echo "missing $path $osd"; fi; done <${STORAGE_NOTE}`,
  keepalived: sh`if [ -e ${ENDPOINT_FILES.keepalived} ]; then echo yes; fi`,
  firewall: sh`for path in ${OPTIONAL_FILES.firewall} ${`${FIREWALL_STATE}/armed`}; do if [ -e "$path" ]; then echo yes; break; fi; done`,
  ssh: sh`
    if systemctl -q is-active ssh.socket; then echo by socket; else echo by service; fi
    echo "login \${SUDO_USER:-root}"
    sed 's/^/before /' ${SSH_NOTE}`,
};

/** The shell that reads each repository ({@link OsFamily.readRepository}), by the name of its key in landfall.lock. */
export function repositories(
  version: string,
  cluster: Cluster | undefined,
  family: OsFamily = DEFAULT_FAMILY,
): Readonly<Record<string, Shell>> {
  const minor = minorOf(version);
  const runtimes = cluster === undefined ? ([DEFAULT_RUNTIME] as const) : runtimesOf(cluster);
  const all: Readonly<Record<string, RepositoryIndex>> = {
    kubernetes: flatIndex(kubernetesRepository(minor), KUBERNETES_PACKAGES),
    ...Object.fromEntries(
      runtimes.map((id) => [RUNTIME_RELEASES[id].source.key, CONTAINER_RUNTIMES[id].index(minor, family)]),
    ),
  };
  return Object.fromEntries(
    Object.entries(all).map(([name, one]) => [name, family.readRepository(one, cluster)]),
  );
}

/** Reports `$text` and its exit status. Status 0, the usual one, is already encoded: this saves thirty calls of base64. */
const FACT = String.raw`fact() { if [ "$2" = 0 ]; then set -- "$1" MA==; else set -- "$1" "$(b64 "$2")"; fi; say fact "$1" "$2" "$(b64 "$text")"; }`;

/** The script that collects the facts of a host in one round trip. It changes nothing. */
export function factsScript(request: FactsRequest = {}): string {
  const questions = {
    ...FACT_SCRIPTS,
    ...(request.doors === true ? { doors: listening } : {}),
    ...(request.available === undefined ? {} : repositories(request.available, request.cluster)),
  };
  return [
    '# The facts of a host.',
    RECORD_FUNCTIONS.trim(),
    FACT,
    ...Object.entries(questions).map(([name, ask]) => `ask_${name}() { (\n${ask.text}\n) }`),
    'main() {',
    'LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; export LC_ALL PATH',
    'cd /',
    'say landfall 1 0',
    ...Object.keys(questions).map(
      (name) => `text=$(ask_${name} 2>/dev/null </dev/null); fact ${btoa(name)} "$?"`,
    ),
    'say end',
    '}',
    'main',
    '',
  ].join('\n');
}

function pairs(text: string): readonly (readonly [string, string])[] {
  return text.split('\n').flatMap((line) => {
    const at = line.indexOf(' ');
    return at < 0 ? [] : [[line.slice(0, at), line.slice(at + 1)] as const];
  });
}

function addresses(text: string): readonly HostAddress[] {
  return pairs(text).map(([device, cidr]) => {
    const [address = '', prefix = '32'] = cidr.split('/');
    return { device, address, prefix: Number(prefix) };
  });
}

function links(text: string): readonly HostLink[] {
  return pairs(text).map(([device, rest]) => {
    const [mtu = '', mac = ''] = rest.split(' ');
    return { device, mac, mtu: Number(mtu) };
  });
}

function runtimes(text: string): Pick<Facts, 'runtimes'> {
  const there = RUNTIMES.filter((runtime) => text.split('\n').includes(runtime));
  return there.length === 0 ? {} : { runtimes: there };
}

/** The SSH settings of a host. Facts that an older version recorded have none. */
function login(text: string, doors: string): Pick<Facts, 'ssh'> {
  const said = new Map(pairs(text));
  const user = said.get('login');
  if (user === undefined) return {};
  const numbers = (words: string): readonly number[] =>
    words
      .split(' ')
      .filter((port) => /^\d+$/.test(port))
      .map(Number);
  const before = numbers(said.get('before') ?? '');
  const ports = numbers(doors);
  return {
    ssh: {
      by: said.get('by') === 'socket' ? 'socket' : 'service',
      login: user,
      ...(before.length === 0 ? {} : { before }),
      ...(ports.length === 0 ? {} : { ports }),
    },
  };
}

function kubernetesVersions(text: string, installed: Facts['runtimes'] = []): Pick<Facts, 'kubernetes'> {
  if (text === '') return {};
  const said = Object.fromEntries(pairs(text));
  const { kubelet, apiServer, unfinished } = said;
  // With two runtimes, one of them is being replaced.
  const follower = installed.length === 1 ? FOLLOWERS.find((id) => id === installed[0]) : undefined;
  const runtime = follower && said[RUNTIME_RELEASES[follower].packageName];
  const { upgradeTo, ...packages } = Object.fromEntries(
    pairs(text).flatMap(([name, value]) =>
      name.startsWith('before:') ? [[name.slice('before:'.length), value] as const] : [],
    ),
  );
  return {
    kubernetes: {
      ...(kubelet === undefined ? {} : { kubelet }),
      ...(apiServer === undefined ? {} : { apiServer }),
      ...(unfinished === undefined ? {} : { unfinished: true }),
      ...(runtime === undefined ? {} : { runtime }),
      ...(upgradeTo === undefined ? {} : { before: { upgradeTo, packages } }),
    },
  };
}

function osRelease(text: string): (key: string) => string {
  const values = new Map(
    text.split('\n').map((line) => [line.split('=')[0] ?? '', line.slice(line.indexOf('=') + 1)]),
  );
  return (key) => (values.get(key) ?? '').replace(/^(["'])(.*)\1$/, '$2');
}

/** Parses the output of {@link OsFamily.signingKeys}: the keys by the paths of their files. */
function keyFiles(text: string): ReadonlyMap<string, SigningKey> {
  return new Map(
    text.split('\n').flatMap((line) => {
      const [path = '', fingerprint = '', end = '', sha256 = ''] = line.split(' ');
      if (!isFingerprint(fingerprint)) return [];
      const expires = end === '0' ? {} : { expires: new Date(Number(end) * 1000).toISOString() };
      return [[path, { fingerprint, sha256, ...expires }] as const];
    }),
  );
}

/** Parses the package versions and the key of a repository. */
function parseRepository(text: string): {
  readonly available: Record<string, string[]>;
  readonly key: SigningKey | undefined;
} {
  const available: Record<string, string[]> = {};
  let key: SigningKey | undefined;
  for (const [name, value] of pairs(text)) {
    if (name === 'key') key = [...keyFiles(value).values()][0];
    else (available[name] ??= []).push(value);
  }
  return { available, key };
}

/**
 * Parses the output of {@link factsScript}.
 * @throws Problem `facts/incomplete` if the script did not run to its end on the host; `facts/repository` (exit 4) if the host could not
 * read a repository.
 */
export function parseFacts(output: string): Facts {
  const records = parseRecords(output);
  const facts = new Map<string, { status: string; text: string }>();
  for (const r of records) {
    if (r.is === 'said' && r.word === 'fact')
      facts.set(r.texts[0] ?? '', { status: r.texts[1] ?? '', text: (r.texts[2] ?? '').trim() });
  }
  if (!records.some((r) => r.is === 'end')) {
    throw new Problem({
      code: 'facts/incomplete',
      summary: 'the host reported only a part of its facts',
      saw: output.slice(-400),
      why: 'the script that collects them ended early: the host has no POSIX shell or no base64, or the session was closed',
      try: 'log in to the host and run: sh -c "uname -a; printf x | base64 -w0"',
      exit: 4,
    });
  }
  const text = (name: string): string => facts.get(name)?.text ?? '';
  const os = osRelease(text('os'));
  const lab = facts.get('lab');
  return {
    os: os('ID'),
    osVersion: os('VERSION_ID'),
    codename: os('VERSION_CODENAME'),
    osName: os('PRETTY_NAME'),
    architecture: text('architecture'),
    kernel: text('kernel'),
    hostname: text('hostname'),
    cpus: Number(text('cpus')),
    memory: Number(text('memory')),
    cgroup: text('cgroup') === '2' ? 2 : 1,
    bootId: text('boot'),
    machineId: text('machine'),
    ...(text('product') === '' ? {} : { productUuid: text('product') }),
    addresses: addresses(text('addresses')),
    links: links(text('links')),
    virtualization: text('virtualization'),
    routes: pairs(text('routes')).map(([to, device]) => ({ to, device })),
    ...(text('source') === '' ? {} : { defaultAddress: text('source') }),
    ...(lab === undefined || lab.status !== '0'
      ? {}
      : { lab: lab.text.split('\n').filter((line) => line !== '') }),
    ...login(text('ssh'), text('doors')),
    ...membership(text('member')),
    ...servers(text('servers')),
    ...(text('epoch') === '' ? {} : { epoch: text('epoch') }),
    ...(text('recovering') === '' ? {} : { recovering: true as const }),
    ...(text('recovered') === '' ? {} : { recovered: text('recovered') }),
    ...kubernetesVersions(text('versions'), runtimes(text('runtimes')).runtimes),
    ...runtimes(text('runtimes')),
    ...(text('plugin_files') === '' ? {} : { pluginFiles: pairs(text('plugin_files')).map(([sum]) => sum) }),
    ...settings(text('settings')),
    ...(text('addons') === 'yes' ? { addons: true as const } : {}),
    ...storage(text('storage')),
    ...(text('keepalived') === 'yes' ? { keepalived: true as const } : {}),
    ...(text('firewall') === 'yes' ? { firewall: true as const } : {}),
    ...availability(facts, osFamilyOf({ os: os('ID') })),
  };
}

function storage(text: string): Pick<Facts, 'storage'> {
  const entries = pairs(text).map(([state, rest]) => {
    const [path = '', osd = ''] = rest.split(' ');
    return { path, ...(osd !== '' && { osd }), ...(state === 'missing' && { isMissing: true as const }) };
  });
  return entries.length === 0 ? {} : { storage: entries };
}

function settings(text: string): Pick<Facts, 'defaults' | 'encryptionKeys'> {
  const encryptionKeys = pairs(text).flatMap(([word, name]) => (word === 'key' ? [name] : []));
  const defaults = DEFAULTS_NUMBERS.find((number) => text.startsWith(`defaults ${number}`));
  return {
    ...(defaults && { defaults }),
    ...(encryptionKeys.length > 0 && { encryptionKeys }),
  };
}

function servers(text: string): Pick<Facts, 'servers'> {
  const found = pairs(text);
  return found.length === 0 ? {} : { servers: Object.fromEntries(found) };
}

function membership(text: string): Pick<Facts, 'member' | 'remains'> {
  if (text === 'yes') return { member: true };
  const remains = (['etcd', 'kubelet'] as const).filter((one) => text.split('\n').includes(one));
  return remains.length === 0 ? {} : { remains };
}

function availability(
  facts: ReadonlyMap<string, { status: string; text: string }>,
  { repositoryFiles, clues }: OsFamily,
): Pick<Facts, 'available' | 'keys' | 'signingKeys'> {
  const available: Record<string, readonly string[]> = {};
  const keys: Record<string, string> = {};
  const files = keyFiles(facts.get('signing_keys')?.text ?? '');
  const signingKeys: Record<string, SigningKey> = {};
  for (const { key: name, host } of Object.values(REPOSITORIES)) {
    const file = files.get(repositoryFiles[name].key);
    if (file !== undefined) signingKeys[name] = file;
    const fact = facts.get(name);
    if (fact === undefined) continue;
    const { status, text } = fact;
    if (status !== '0') throw repositoryProblem(host, text, clues.download);
    const said = parseRepository(text);
    Object.assign(available, said.available);
    keys[name] = said.key?.fingerprint ?? '';
    if (said.key !== undefined) signingKeys[name] ??= said.key;
  }
  return {
    ...(Object.keys(keys).length === 0 ? {} : { available, keys }),
    ...(Object.keys(signingKeys).length === 0 ? {} : { signingKeys }),
  };
}

function repositoryProblem(host: string, text: string, clues: readonly Clue[]): Problem {
  const clue = clues.find(({ match }) => text.split('\n').some((line) => match.test(line)));
  return new Problem({
    code: 'facts/repository',
    summary: `the host cannot read the package versions on ${host}`,
    saw: text,
    why: `${clue === undefined ? '' : `${clue.means}. `}Landfall chooses exact versions from this repository and records them in landfall.lock; later runs do not need it`,
    try:
      clue?.try ??
      `on the host: curl -fsSI https://${host}/   tests name resolution, firewall, proxy and certificates`,
    exit: 4,
  });
}
