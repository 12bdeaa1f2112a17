import { clusterAddress } from '../../model/member.ts';
import { chosenSettings, settingsOf } from '../../model/settings.ts';
import { heredoc, sh } from '../../shell/sh.ts';
import { METRICS_TABLE, metricsPorts, withoutNested } from '../access/firewall-text.ts';
import { DISK_CLUES } from '../base/clues.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { draftPath, moveDraft } from '../kinds/file.ts';

const RULES = '/etc/kubernetes/landfall/metrics.nft';
const UNIT = 'landfall-metrics.service';
const UNIT_FILE = `/etc/systemd/system/${UNIT}`;

const UNIT_TEXT = `[Unit]
Description=Landfall: who may read the metrics of this host
# nftables.service empties all tables when it starts.
After=nftables.service
PartOf=nftables.service
Before=kubelet.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/nft -f ${RULES}
[Install]
WantedBy=multi-user.target
`;

/** A connection from a pod to another host has the address of the pod's node. */
const nodeAddresses = ({ cluster, hosts }: Scene): readonly string[] =>
  cluster.nodes.flatMap((node) => clusterAddress(node, hosts[node.name]) ?? []).toSorted();

function rulesText(scene: Scene): string {
  const sources = withoutNested([scene.cluster.network.pods, ...settingsOf(scene, 'metrics').from]);
  return `table inet ${METRICS_TABLE}
delete table inet ${METRICS_TABLE}
table inet ${METRICS_TABLE} {
  chain input {
    type filter hook input priority filter; policy accept;
    iif "lo" accept
    ip saddr { ${nodeAddresses(scene).join(', ')} } accept # nodes
    ip saddr { ${sources.join(', ')} } accept
    tcp dport { ${metricsPorts(scene.cluster).join(', ')} } ct direction original drop
  }
}
`;
}

/** On each node, before a component listens for monitoring. It does not depend on the section `firewall`. */
export function metricsGuardSteps(scene: Scene): readonly Step[] {
  if (chosenSettings(scene, 'metrics').listen === undefined) return [];
  const rules = rulesText(scene);
  const otherRules = rules.replace(/.*# nodes\n/, '');
  return [
    {
      id: 'settings/metrics-guard',
      title: 'Close the metrics ports to other networks',
      why: 'Monitoring needs the metrics of etcd, kube-proxy, the controller manager and the scheduler. The first two answer without a login. Without this rule, every machine that reaches the host could read them.',
      see: ['https://kubernetes.io/docs/concepts/cluster-administration/system-metrics/', 'man 8 nft'],
      // An address too many is no difference: its host may only be down, and node remove changes no other host.
      read: sh`
        if ! nft list chain inet ${METRICS_TABLE} input 2>/dev/null | grep -q drop; then echo open
        elif ! [ -e ${`/etc/systemd/system/multi-user.target.wants/${UNIT}`} ]; then echo 'open after a reboot'
        elif printf '%s\n' ${nodeAddresses(scene)} | grep -qvxF "$(grep '# nodes$' ${RULES} | tr -s ', ' '\n')"; then echo 'closed to a node'
        elif [ "$(grep -v '# nodes$' ${RULES})" = ${otherRules.trimEnd()} ]
        then echo 'open only to pods, nodes and metrics.from'
        else echo 'open to other addresses'; fi`,
      want: 'open only to pods, nodes and metrics.from',
      make: sh`
        cat >${draftPath(RULES)} ${heredoc(rules)}
        nft -f ${draftPath(RULES)}
        ${moveDraft(RULES)}
        cat >${draftPath(UNIT_FILE)} ${heredoc(UNIT_TEXT)}
        ${moveDraft(UNIT_FILE)}
        systemctl -q enable --now ${UNIT}`,
      undo: sh`
        systemctl -q disable --now ${UNIT} 2>/dev/null || :
        nft delete table inet ${METRICS_TABLE} 2>/dev/null || :
        rm -f ${[RULES, UNIT_FILE].flatMap((path) => [path, draftPath(path)])}`,
      clues: DISK_CLUES,
    },
  ];
}
