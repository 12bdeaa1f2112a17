import { controlPlanes, type Cluster } from '../../model/cluster.ts';
import type { Allowance, Firewall } from '../../model/firewall.ts';
import type { Lock } from '../../model/lock.ts';
import { NODE_EXPORTER_PORT } from '../../model/monitoring.ts';
import { parseCidr } from '../../model/network.ts';
import { addressPool } from '../../model/platform.ts';
import { settingsOf } from '../../model/settings.ts';
import { TABLE } from './firewall-state.ts';
import { apiPort, nodeAddress } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { pluginSettings } from '../base/plugin.ts';

/** The ports with the metrics of etcd, kube-proxy, the controller manager and the scheduler, and of node-exporter if it runs. */
export function metricsPorts({ platform }: Cluster): readonly number[] {
  return [2381, ...(platform?.monitoring === undefined ? [] : [NODE_EXPORTER_PORT]), 10249, 10257, 10259];
}

/** The table that limits who reaches {@link metricsPorts}. */
export const METRICS_TABLE = 'landfall-metrics';

/** A port that nodes use between each other, and its purpose. */
interface PeerPort {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  readonly what: string;
}

/** The ports that the network plugin uses between nodes. It also needs ping. */
export function pluginPorts(cluster: Cluster, lock: Lock): readonly PeerPort[] {
  const plugin = pluginSettings(cluster, lock);
  if (plugin === undefined) return [];
  const direct = plugin.encapsulation === 'none';
  const vxlan = (port: number): readonly PeerPort[] =>
    direct ? [] : [{ protocol: 'udp', port, what: `packets of pods, ${plugin.title}` }];
  switch (plugin.plugin) {
    case 'flannel':
      return vxlan(8472);
    case 'calico':
      return [
        ...vxlan(4789),
        ...(direct ? [{ protocol: 'tcp', port: 179, what: 'routes of pods, Calico' } as const] : []),
        { protocol: 'tcp', port: 5473, what: 'Typha, of Calico' },
      ];
    case 'cilium':
      return [...vxlan(8472), { protocol: 'tcp', port: 4240, what: 'health of nodes, Cilium' }];
  }
}

/** The SSH ports to keep open, sorted: the present ones, the one in cluster.yaml, and those from before Landfall changed the port. */
export function sshPorts({ cluster, facts: { ssh } }: Scene): readonly number[] {
  const newPort = cluster.host.ssh?.port;
  const present = ssh?.ports ?? [cluster.ssh.port ?? 22];
  return [...new Set([...(newPort === undefined ? [] : [newPort]), ...present, ...(ssh?.before ?? [])])].sort(
    (a, b) => a - b,
  );
}

/** Removes networks that are inside another one, because a set of nftables cannot contain both. Sorts the rest by address. */
export function withoutNested(sources: readonly string[]): readonly string[] {
  const networks = sources.flatMap((text) => {
    const found = parseCidr(text.includes('/') ? text : `${text}/32`);
    return typeof found === 'string' ? [] : [found];
  });
  const kept = networks
    .filter(
      (one, i) =>
        !networks.some(
          (other, j) =>
            other.first <= one.first &&
            one.last <= other.last &&
            (other.prefix < one.prefix || (other.prefix === one.prefix && j < i)),
        ),
    )
    .toSorted((a, b) => a.first - b.first);
  return kept.map(({ text, prefix }) => (prefix === 32 ? text.slice(0, -3) : text));
}

const list = (items: readonly (string | number)[]): string => `{ ${items.join(', ')} }`;

/** The matches that limit a rule to its sources, one for each kind of source. One empty match if every source is allowed. */
function sourceMatches(from: readonly string[] | undefined, pods: string): readonly string[] {
  if (from === undefined) return [''];
  const networks = withoutNested(from.filter((one) => one !== 'nodes' && one !== 'pods'));
  return [
    ...(from.includes('nodes') ? ['ip saddr @nodes '] : []),
    ...(from.includes('pods') ? [`ip saddr ${pods} `] : []),
    ...(networks.length === 0 ? [] : [`ip saddr ${list(networks)} `]),
  ];
}

const rule = (match: string, why: string): string => `${match} accept comment "${why}"`;

function allowanceRules({ port, through, protocol, from }: Allowance, pods: string): readonly string[] {
  const ports = through === undefined ? `${port}` : `${port}-${through}`;
  return sourceMatches(from, pods).map((origin) =>
    rule(`${origin}${protocol} dport ${ports}`, 'allowed in cluster.yaml'),
  );
}

function metricsRules(scene: Scene): readonly string[] {
  const { listen, from } = settingsOf(scene, 'metrics');
  if (listen === 'localhost') return [];
  return sourceMatches(['nodes', 'pods', ...from], scene.cluster.network.pods).map((origin) =>
    rule(`${origin}tcp dport ${list(metricsPorts(scene.cluster))}`, 'metrics'),
  );
}

/** Rules for the ports that only a control plane has. */
function controlPlaneRules({ cluster, node }: Scene, { admins }: Firewall): readonly string[] {
  if (node.role !== 'control-plane') return [];
  // HAProxy, if used, runs on the control planes too.
  const balanced = cluster.endpoint.virtual?.balance === true ? [cluster.endpoint.port] : [];
  const api = `tcp dport ${balanced.length === 0 ? apiPort(cluster) : list([apiPort(cluster), ...balanced])}`;
  return [
    ...sourceMatches(admins, cluster.network.pods).map((origin) => rule(`${origin}${api}`, 'API server')),
    ...(admins === undefined ? [] : [rule(`ip saddr @nodes ${api}`, 'API server, from nodes')]),
    rule('ip saddr @planes tcp dport 2379-2380', 'etcd, from control planes'),
    // Pods may use every other port of the host, but not those of etcd.
    'tcp dport 2379-2381 goto rest',
    ...(cluster.endpoint.virtual === undefined
      ? []
      : [
          rule('ip saddr @planes meta l4proto 112', 'VRRP, between control planes'),
          'meta l4proto 112 goto rest',
        ]),
  ];
}

/** Rules for add-ons in the network of the host. Requests to an address of MetalLB are forwarded, so they need none. */
function platformRules({ platform }: Cluster): readonly string[] {
  if (addressPool(platform).length > 0)
    return [rule('ip saddr @nodes meta l4proto { tcp, udp } th dport 7946', 'MetalLB, from nodes')];
  return platform?.https === undefined ? [] : [rule('tcp dport { 80, 443 }', 'Traefik')];
}

/** The rules of the input chain. The first one that matches a packet decides. */
function inputRules(scene: Scene, firewall: Firewall): readonly string[] {
  const { cluster, lock } = scene;
  const { pods } = cluster.network;
  return [
    'ct state established,related accept',
    'iif "lo" accept',
    rule('meta l4proto { icmp, ipv6-icmp }', 'errors, sizes of packets, neighbours, pings'),
    rule('udp sport 67 udp dport 68', 'DHCP'),
    rule('udp sport 547 udp dport 546', 'DHCPv6'),
    ...sourceMatches(firewall.admins, pods).map((origin) =>
      rule(`${origin}tcp dport ${list(sshPorts(scene))}`, 'sshd'),
    ),
    ...firewall.allow.flatMap((one) => allowanceRules(one, pods)),
    ...metricsRules(scene),
    ...controlPlaneRules(scene, firewall),
    rule(`ip saddr ${pods}`, 'pods'),
    rule('ip saddr @nodes tcp dport 10250', 'kubelet, from nodes'),
    ...pluginPorts(cluster, lock).map(({ protocol, port, what }) =>
      rule(`ip saddr @nodes ${protocol} dport ${port}`, `${what}, from nodes`),
    ),
    ...platformRules(cluster),
    rule('meta l4proto { tcp, udp } th dport 30000-32767', 'NodePorts'),
    'jump rest',
  ];
}

/** Rules for all other packets: their senders are recorded, and mode `enforce` drops them. */
function otherRules({ mode }: Firewall): readonly string[] {
  const end = mode === 'enforce' ? ' drop' : ' accept';
  return [
    // Broadcasts are not addressed to this host, so their senders are not recorded.
    `meta pkttype { broadcast, multicast }${end}`,
    'meta l4proto { tcp, udp } update @seen4 { ip saddr . meta l4proto . th dport counter }',
    'meta l4proto { tcp, udp } update @seen6 { ip6 saddr . meta l4proto . th dport counter }',
    `counter${end}`,
  ];
}

function set(name: string, type: string, lines: readonly string[]): string {
  return `\tset ${name} {\n\t\ttype ${type}\n${lines.map((line) => `\t\t${line}\n`).join('')}\t}\n`;
}

/** How many refused clients are recorded, and for how long. */
const RECORD_LIMITS = ['size 4096', 'flags dynamic,timeout', 'timeout 1d'];

/**
 * The firewall rules of one host, as a file for nft. Loading it replaces Landfall's own table in one step and changes no other table. Two sets
 * contain the addresses of the nodes and of the control planes.
 */
export function firewallText(scene: Scene, firewall: Firewall): string {
  const { cluster, hosts } = scene;
  const addresses = (nodes: Cluster['nodes']): string =>
    `elements = ${list(withoutNested(nodes.map((node) => nodeAddress(node, hosts[node.name]))))}`;
  const chain = (name: string, lines: readonly string[]): string =>
    `\tchain ${name} {\n${lines.map((line) => `\t\t${line}\n`).join('')}\t}\n`;
  return `# Written by Landfall: who may reach this host (firewall: ${firewall.mode} in cluster.yaml).
table inet ${TABLE}
delete table inet ${TABLE}
table inet ${TABLE} {
${set('nodes', 'ipv4_addr', [addresses(cluster.nodes)])}${set('planes', 'ipv4_addr', [addresses(controlPlanes(cluster))])}${set('seen4', 'ipv4_addr . inet_proto . inet_service', RECORD_LIMITS)}${set('seen6', 'ipv6_addr . inet_proto . inet_service', RECORD_LIMITS)}${chain('input', ['type filter hook input priority filter; policy accept;', ...inputRules(scene, firewall)])}${chain('rest', otherRules(firewall))}}
`;
}
