import { basename, resolve } from 'node:path';
import type { Role, SshOptions } from '../../model/cluster.ts';
import { DEFAULT_MINOR, formatMinor } from '../../model/version.ts';
import { endpointName } from '../schema/defaults.ts';
import { NAME } from '../schema/format.ts';
import { scalar } from '../../model/yaml-text.ts';
import { NETWORK_DEFAULTS } from '../schema/network-defaults.ts';

/** The data for a new cluster.yaml. */
export interface Initial {
  readonly name: string;
  readonly nodes: readonly {
    readonly name: string;
    readonly address: string;
    readonly role: Role;
    readonly internalAddress?: string;
    readonly hostKey?: string;
  }[];
  /** A minor or exact version; the default is {@link DEFAULT_MINOR}. */
  readonly kubernetes?: string;
  /** `host[:port]`; the default is the name that Landfall manages. */
  readonly endpoint?: string;
  readonly network?: { readonly plugin?: string; readonly pods?: string; readonly services?: string };
  readonly ssh?: SshOptions;
  readonly lab?: string;
  /** Comments for these parts of the file, as sentences. They can contain any character. */
  readonly remarks?: {
    readonly pods?: readonly string[];
    readonly services?: readonly string[];
    readonly nodes?: readonly string[];
  };
  /** The place of the JSON Schema for editors: a path relative to the file, or a URL. */
  readonly schema?: string;
}

/** The schema of an installed Landfall, from a project that depends on it. */
const SCHEMA = './node_modules/landfall/schema/cluster.json';

/**
 * The text of a new cluster.yaml. It contains the known values, and each default as a comment with its reason. In the
 * line of a default, `#` is not followed by a single space. Without the `#`, the file means the same. `readCluster`
 * checks the values.
 */
export function initialText(initial: Initial): string {
  const { network = {}, ssh = {}, remarks = {} } = initial;
  const line = (written: string | number | undefined, key: string, fallback: string | number) =>
    written === undefined ? `#  ${key}: ${fallback}` : `  ${key}: ${value(written)}`;
  const head = (key: string, written: boolean) => (written ? `${key}:` : `#${key}:`);
  const hasNetwork = Object.values(network).some((one) => one !== undefined);
  return `# yaml-language-server: $schema=${initial.schema ?? SCHEMA}
# This file describes the cluster. Keep it in git, together with landfall.lock. Do not write passwords or keys into it.
# A line such as "#runtime: cri-o" shows a default. To change it, remove the # and edit the value.

apiVersion: landfall/v1
kind: Cluster
name: ${value(initial.name)}

# A minor version: landfall.lock records the exact one. You can also write an exact version: "1.36.3".
# Most add-ons support the second newest minor version. Keep the quotes: without them, 1.30 would be the number 1.3.
kubernetes: ${JSON.stringify(initial.kubernetes ?? formatMinor(DEFAULT_MINOR))}

# The name of the API server in certificates and kubeconfigs. It must stay valid when a host is replaced. Landfall
# writes the default name into /etc/hosts of the nodes. For a team, use a name in your own DNS or a load balancer.
# Without a load balancer, several control planes can share a free address: write virtualIP instead of address.
${head('endpoint', initial.endpoint !== undefined)}
${line(initial.endpoint, 'address', `${endpointName(initial.name)}:6443`)}

# You cannot change these settings later. pods and services must not contain addresses that the nodes connect to.
${head('network', hasNetwork)}
# calico, cilium, flannel (the smallest), or none to install your own. NetworkPolicies work with all three.
${line(network.plugin, 'plugin', NETWORK_DEFAULTS.plugin)}
# You can also set encapsulation (vxlan, cross-subnet, none), mtu, and with cilium kubeProxy: replace. By default,
# Landfall chooses encapsulation and mtu for your hosts, and records them in landfall.lock.
${comment([...(remarks.pods ?? []), roomForPods(network.pods ?? NETWORK_DEFAULTS.pods)])}
${line(network.pods, 'pods', NETWORK_DEFAULTS.pods)}
${comment([...(remarks.services ?? []), roomForServices(network.services ?? NETWORK_DEFAULTS.services)])}
${line(network.services, 'services', NETWORK_DEFAULTS.services)}
# Many charts expect this name.
#  domain: ${NETWORK_DEFAULTS.domain}

# cri-o is made for Kubernetes and has a release for each minor version. Most clusters use containerd.
#runtime: cri-o

# A new cluster has an audit log, encrypted Secrets, Pod Security and more. landfall defaults lists their fields.

# Landfall uses your ssh_config and ssh-agent. Settings in this section have priority.
${sshText(ssh)}
${initial.lab === undefined ? '' : `\n# The lab that the hosts belong to. Landfall connects through its network.\nlab: ${value(initial.lab)}\n`}
# address is what ssh connects to: an IP address, a name, or an alias in your ssh_config. If the other nodes need
# another address, add internalAddress. hostKey is the key of the host: landfall hosts trust prints it.
# The only node takes workloads too.
${remarks.nodes === undefined ? '' : `${comment(remarks.nodes)}\n`}nodes:
${initial.nodes.map(nodeText).join('\n')}
`;
}

/** The maximum length of a comment line. */
const COLUMNS = 116;

/**
 * Sentences as comment lines. They can contain text from a host, so special characters are replaced and no text can
 * leave the comment.
 */
function comment(sentences: readonly string[]): string {
  return sentences
    .flatMap((sentence) => {
      const lines: string[] = [];
      for (const word of sentence.replace(/[^\u0020-\u007e]/g, '?').split(/ +/)) {
        const last = lines.at(-1);
        if (last !== undefined && last.length + 1 + word.length <= COLUMNS)
          lines[lines.length - 1] = `${last} ${word}`;
        else lines.push(word);
      }
      return lines;
    })
    .map((line) => `# ${line}`)
    .join('\n');
}

function prefixOf(network: string): number {
  return Number(network.split('/')[1] ?? Number.NaN);
}

function roomForPods(network: string): string {
  const nodes = 2 ** (24 - prefixOf(network));
  if (!Number.isInteger(nodes)) return 'Each node gets a /24 of it.';
  return `Each node gets a /24 of it: room for ${nodes === 1 ? 'one node' : `${nodes} nodes`}.`;
}

function roomForServices(network: string): string {
  const prefix = prefixOf(network);
  const addresses = 2 ** (32 - prefix) - 2;
  if (!Number.isInteger(addresses)) return 'Each Service gets one address of it.';
  const wide = prefix === 16 ? ' The default of kubeadm, a /12, uses 16 times as many addresses.' : '';
  return `Room for ${addresses.toLocaleString('en-US')} Services.${wide}`;
}

/** A cluster name from the name of the folder; `harbour` if that is not possible. */
export function suggestName(folder: string): string {
  const name = basename(resolve(folder))
    .normalize('NFKD')
    .toLowerCase()
    .replace(/\p{M}/gu, '')
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, 40)
    .replace(/-+$/, '');
  return NAME.test(name) && !['tmp', 'root', 'home', 'src', 'work', 'main', 'git', 'repo'].includes(name)
    ? name
    : 'harbour';
}

/** A name for the next node of a role, with the first free number: `cp-0`, `worker-2`. */
export function suggestNodeName(role: Role, taken: readonly string[]): string {
  const prefix = role === 'control-plane' ? 'cp' : 'worker';
  for (let number = 0; ; number++) {
    const name = `${prefix}-${number}`;
    if (!taken.includes(name)) return name;
  }
}

function sshText(ssh: SshOptions): string {
  const { user, port, config, identityFile } = ssh;
  const written = Object.values(ssh).some((one) => one !== undefined);
  if (!written) return '#ssh: {}';
  return [
    'ssh:',
    ...Object.entries({ user, port, config, identityFile }).flatMap(([key, one]) =>
      one === undefined ? [] : [`  ${key}: ${value(one)}`],
    ),
  ].join('\n');
}

function nodeText({ name, role, address, internalAddress, hostKey }: Initial['nodes'][number]): string {
  return [
    `  - name: ${value(name)}`,
    `    role: ${role}`,
    `    address: ${value(address)}`,
    ...(internalAddress === undefined ? [] : [`    internalAddress: ${value(internalAddress)}`]),
    ...(hostKey === undefined ? [] : [`    hostKey: ${value(hostKey)}`]),
  ].join('\n');
}

function value(written: string | number): string {
  return typeof written === 'number' ? `${written}` : scalar(written);
}
