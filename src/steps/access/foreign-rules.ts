import type { Node } from '../../model/cluster.ts';
import { addressAt, dnsServiceAddress, firstServiceAddress, parseCidr } from '../../model/network.ts';
import { clusterAddress } from '../../model/member.ts';
import { sh } from '../../shell/sh.ts';
import { TABLE } from './firewall-state.ts';
import { METRICS_TABLE, pluginPorts } from './firewall-text.ts';
import { check } from '../kinds/check.ts';
import { apiPort } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { pluginSettings } from '../base/plugin.ts';
import { blocked, type Packet } from './rule-verdict.ts';
import type { Clue, Probe, Step } from '../base/step.ts';

/** Tables of kube-proxy, the network plugins and Landfall. Other steps check them. */
const CLUSTER_TABLES = [
  'ip kube-proxy',
  'ip calico',
  'inet kube-network-policies',
  `inet ${TABLE}`,
  `inet ${METRICS_TABLE}`,
] as const;

/**
 * The host's rules without {@link CLUSTER_TABLES}, as nft prints them. With thousands of Services, nft takes minutes for `list ruleset`, and seconds
 * for `list tables`, which reads everything too; `list flowtables` reads only the names of the tables. nft does not show the rules of
 * iptables-legacy, and some hosts have no nft: in both cases the output of iptables-save is translated.
 */
export const hostRules: Probe = {
  name: 'host_rules',
  run: sh`
    translated() {
      "$1" 2>/dev/null | iptables-restore-translate -f /dev/stdin 2>/dev/null |
        sed -n -e 's/^add chain \(ip [^ ]*\) \([^ ]*\) { \(type.*\) }$/table \1 {\n\tchain \2 {\n\t\t\3\n\t}\n}/p' \
          -e 's/^[a-z]* rule \(ip [^ ]*\) \([^ ]*\) \(.*\)$/table \1 {\n\tchain \2 {\n\t\t\3\n\t}\n}/p'
    }
    if command -v nft >/dev/null 2>&1; then
      tables=$(nft list flowtables 2>/dev/null | sed -n -e 's/^table \(ip [^ ]*\) {.*/\1/p' -e 's/^table \(inet [^ ]*\) {.*/\1/p')
      skip=none
      # In iptables mode, kube-proxy has no table of its own: all Services are in the nat table.
      case $tables in *kube-proxy*) ;; *) if pgrep -x kube-proxy >/dev/null; then skip='ip nat'; fi ;; esac
      printf '%s\n' "$tables" | grep -vxF ${CLUSTER_TABLES.flatMap((one) => ['-e', one])} -e "$skip" |
        while read -r family table; do nft -s list table "$family" "$table" 2>/dev/null; done
    else translated iptables-save; fi
    if [ -s /proc/net/ip_tables_names ]; then translated iptables-legacy-save; fi`,
};

/** The traffic that this node must accept. Rules that only keep pods from the internet are the operator's choice and are not checked. */
export function neededPackets(scene: Scene): readonly Packet[] {
  const { cluster, lock, node, facts, hosts } = scene;
  const own = clusterAddress(node, facts);
  const pods = parseCidr(cluster.network.pods);
  if (own === undefined || typeof pods === 'string') return [];
  const device = facts.addresses.find(({ address }) => address === own)?.device ?? '';
  const plugin = pluginSettings(cluster, lock);
  const bridge = { flannel: 'cni0', calico: 'cali0', cilium: 'lxc0' }[plugin?.plugin ?? 'flannel'];
  const [pod, other] = [addressAt(pods, 5), addressAt(pods, 6)];
  const toHost = (
    what: string,
    source: string,
    from: string,
    port: number,
    protocol: Packet['protocol'] = 'tcp',
  ): Packet => ({
    what: `${what} (${protocol} ${port})`,
    hook: 'input',
    from,
    to: '',
    source,
    destination: own,
    protocol,
    port,
  });
  const peers = cluster.nodes.filter(({ name }) => name !== node.name);
  const addressOf = (one: Node | undefined): string | undefined =>
    one === undefined ? undefined : clusterAddress(one, hosts[one.name]);
  const peer = addressOf(peers[0]);
  const plane = addressOf(peers.find(({ role }) => role === 'control-plane'));
  const isPlane = node.role === 'control-plane';
  return [
    ...(isPlane ? [toHost('pods to the API server', pod, bridge, apiPort(cluster))] : []),
    ...(isPlane && peer !== undefined
      ? [toHost('other nodes to the API server', peer, device, apiPort(cluster))]
      : []),
    ...(plane === undefined
      ? []
      : [
          ...(isPlane ? [toHost('other control planes to etcd', plane, device, 2380)] : []),
          toHost('the API server to kubelet', plane, device, 10250),
        ]),
    ...(peer === undefined
      ? []
      : pluginPorts(cluster, lock)
          .filter(({ protocol }) => protocol === 'udp')
          .map(({ port }) => toHost('traffic between the pods of two nodes', peer, device, port, 'udp'))),
    {
      what: 'traffic between pods',
      hook: 'forward',
      from: bridge,
      to: bridge,
      source: pod,
      destination: other,
      protocol: 'tcp',
      // A port that no rule of the operator is likely to name.
      port: 50000,
      // flannel and Cilium add a rule that accepts pods; it comes before the policy.
      ...(plugin?.plugin === 'calico' ? {} : { beyond: 'ip filter FORWARD' }),
    },
  ];
}

/** Requests of pods to the two Services that every cluster needs: the API server and DNS. */
function servicePackets({ cluster: { network } }: Scene): readonly Packet[] {
  const pods = parseCidr(network.pods);
  if (typeof pods === 'string' || typeof parseCidr(network.services) === 'string') return [];
  const request = (
    what: string,
    destination: string,
    protocol: Packet['protocol'],
    port: number,
  ): Packet => ({
    what,
    hook: 'prerouting',
    from: 'cni0',
    to: '',
    source: addressAt(pods, 5),
    destination,
    protocol,
    port,
  });
  return [
    request('requests of pods to the API server', firstServiceAddress(network.services), 'tcp', 443),
    request('DNS requests of pods', dnsServiceAddress(network.services), 'udp', 53),
  ];
}

/** Prints what loads firewall rules at boot, so that the operator can change them there. */
const bootLoaders = sh`
  for unit in netfilter-persistent nftables ufw firewalld iptables; do
    systemctl -q is-enabled "$unit" 2>/dev/null || continue
    case $unit in
      netfilter-persistent) echo 'loaded at boot from /etc/iptables/rules.v4 (netfilter-persistent.service)' ;;
      nftables) echo 'loaded at boot from /etc/nftables.conf (nftables.service)' ;;
      *) echo "loaded at boot by $unit.service" ;;
    esac
  done
  grep -lsE '(^|[^a-z])(iptables|iptables-restore|nft)( |$)' /etc/rc.local /etc/network/interfaces /etc/network/interfaces.d/* /etc/network/if-*.d/* \
    /etc/networkd-dispatcher/*/* /etc/systemd/system/*.service /etc/cron.d/* /var/spool/cron/crontabs/* | grep -v landfall | sed 's/^/loaded at boot from /'`;

const NOTHING = 'nothing is blocked';

/** Clues with the exact commands for each kind of firewall. */
function clues(scene: Scene): readonly Clue[] {
  const { cluster, hosts } = scene;
  const { pods } = cluster.network;
  const nodes = cluster.nodes.flatMap((node) => clusterAddress(node, hosts[node.name]) ?? []);
  const sources = [pods, ...(nodes.length > 1 ? nodes : [])];
  const list = sources.join(',');
  return [
    {
      match: /^ufw (drops|rejects) /,
      means: 'ufw blocks traffic of the cluster on this host',
      try: `on the host: ${sources.map((one) => `ufw allow from ${one}`).join('; ')}; ufw route allow from ${pods}; ufw route allow to ${pods}`,
      diagnosis: 'H44',
    },
    {
      match: /^firewalld (drops|rejects) /,
      means: 'firewalld blocks traffic of the cluster on this host',
      try: `on the host: ${sources.map((one) => `firewall-cmd --permanent --zone=trusted --add-source=${one}`).join('; ')}; firewall-cmd --reload`,
      diagnosis: 'H44',
    },
    {
      match: /^iptables (drops|rejects) /,
      means:
        'an iptables rule that is not part of the cluster blocks its traffic. Images of some providers bring such rules',
      try: `on the host: iptables -I INPUT -s ${list} -j ACCEPT; iptables -I FORWARD -s ${pods} -j ACCEPT; iptables -I FORWARD -d ${pods} -j ACCEPT. Add the same rules to the file that loads them at boot, above the one shown`,
      diagnosis: 'H44',
    },
    {
      match: /^nftables (drops|rejects) /,
      means: 'an nftables rule that is not part of the cluster blocks its traffic',
      try: `on the host, for the table and the chain shown: nft insert rule TABLE CHAIN ip saddr '{ ${sources.join(', ')} }' accept; for a forward chain also: nft insert rule TABLE CHAIN ip daddr ${pods} accept. Add the same rules to the file that loads them at boot`,
      diagnosis: 'H44',
    },
    {
      match: /^(\w+) redirects /,
      means: 'a firewall rule of the host redirects requests for a Service before kube-proxy handles them',
      try: `exclude the addresses of Services, ${cluster.network.services}, from the rule: add ! -d ${cluster.network.services} (iptables) or ip daddr != ${cluster.network.services} (nftables)`,
    },
  ];
}

/** Checks that no firewall rule of the host itself blocks traffic of the cluster. */
export function firewallCheck(scene: Scene): Step {
  return check(
    {
      id: 'preflight/firewall',
      title: "Check the host's own firewall rules",
      why: 'Traffic of the cluster passes every table of the firewall, not only the tables of the cluster. If one rule rejects it, pods cannot reach DNS or the API server, and their errors name neither the rule nor the host.',
      see: [
        'https://kubernetes.io/docs/reference/networking/ports-and-protocols/',
        'https://wiki.nftables.org/wiki-nftables/index.php/Main_Page',
      ],
      probes: [hostRules],
      clues: clues(scene),
    },
    {
      read: sh`
        found=$(probe host_rules | ${blocked([...neededPackets(scene), ...servicePackets(scene)])} | grep -v ', chain KUBE-')
        if [ -z "$found" ]; then echo ${NOTHING}
        else
          printf '%s\n' "$found"
          ${bootLoaders}
        fi`,
      want: NOTHING,
    },
  );
}
