import { isFirstControlPlane } from '../../model/cluster.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import { upkeepScript, upkeepService, upkeepTimer } from './maintenance-script.ts';
import { handOverAddress } from '../endpoint/hand-over.ts';
import { allEtcdFlags, hasEncryptionKeys } from '../kubeadm/components.ts';
import { identityStep } from './identity.ts';
import { folder, moveDraft, draftPath } from '../kinds/file.ts';
import { ownFile } from '../kinds/own-file.ts';
import { apiProbe } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { ETCD_FILES, ETCD_MANIFEST } from '../base/places.ts';
import type { Clue, Step, StepId } from '../base/step.ts';

const TIMER = 'landfall-etcd.timer';
const SERVICE = 'landfall-etcd.service';

/** On a running control plane: the settings of etcd, its maintenance and its snapshots. */
export function etcdSteps(scene: Scene): readonly Step[] {
  const { cluster, node } = scene;
  const first = isFirstControlPlane(cluster, node);
  const up = first ? 'control-plane/api-ready' : 'join/api-ready';
  const { snapshots, defragment } = cluster.etcd;
  return [
    settings(scene, up),
    identityStep(scene, up),
    ...(snapshots.every === 'never' && defragment === 'never' ? [noMaintenance()] : maintenanceSteps(scene)),
    ...(snapshots.every === 'never' ? [] : [snapshot(scene, up)]),
  ];
}

const MISSING: readonly Clue[] = [
  {
    match: /^another member of etcd is not healthy/,
    means: 'another member of etcd does not answer; restarting this one as well could stop the whole cluster',
    try: 'start that control plane again, or remove it with landfall node remove; then run landfall apply again',
    diagnosis: 'H65',
  },
  {
    match: /^etcd does not run/,
    means: 'no etcd runs on this control plane: kubelet or the container runtime does not start it',
    try: 'crictl ps -a --name etcd; crictl logs ID of the newest container; journalctl -u kubelet -n 50',
    diagnosis: 'H64',
  },
];

/** Sets `$etcd` to the ID of its container; fails when none runs. */
const container = sh`
  etcd=$(crictl ps -q --state Running --label io.kubernetes.container.name=etcd | head -n 1)
  if [ -z "$etcd" ]; then echo 'etcd does not run'; exit 1; fi`;

/** Waits for up to a minute until all members are healthy: the previous one may just have restarted. */
function waitForHealthyMembers(): Shell {
  const at = '/etc/kubernetes/pki/etcd';
  return sh`
    ${container}
    tries=0
    until timeout 20 crictl exec "$etcd" etcdctl --endpoints=https://127.0.0.1:2379 --cacert=${`${at}/ca.crt`} --cert=${`${at}/healthcheck-client.crt`} --key=${`${at}/healthcheck-client.key`} endpoint health --cluster >/dev/null 2>&1; do
      tries=$((tries + 1))
      if [ "$tries" -ge 30 ]; then echo 'another member of etcd is not healthy, so this one is not restarted'; exit 1; fi
      sleep 2
    done`;
}

function settings(scene: Scene, up: StepId): Step {
  const flags = allEtcdFlags(scene);
  const words = flags.map(({ name, value }) => `--${name}=${value}`).join(' ');
  const names = flags.map(({ name }) => name);
  return {
    id: 'etcd/settings',
    title: "Set etcd's size limit, timeouts and metrics",
    why: 'By default etcd refuses writes when its database has 2 GB, and the cluster becomes read-only. With timeouts that do not suit the network, the members elect new leaders again and again. etcd must restart to change them: one control plane at a time, and only while all members are healthy.',
    see: [
      'https://etcd.io/docs/latest/dev-guide/limit/',
      'https://etcd.io/docs/latest/tuning/#time-parameters',
    ],
    after: [up],
    disturbs: 'service',
    within: 240,
    awaits: 'etcd and the API server to restart',
    probes: [apiProbe(scene)],
    // The flags of the running process count, not those in its manifest.
    read: sh`
      if pid=$(pgrep -xo etcd); then
        tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n ${`s/^--\\(${names.join('\\|')}\\)=/\\1: /p`} | sort
        [ "$(probe api)" = ok ] || echo 'the API server is not ready'
      else echo 'etcd does not run'; fi`,
    want: flags.map(({ name, value }) => `${name}: ${value}`).join('\n'),
    make: sh`
      awk -v words=${words} -v ours=${`^    - --(${names.join('|')})=`} '
        $0 ~ ours { next }
        { print }
        $0 == "    - etcd" { n = split(words, word, " "); for (i = 1; i <= n; i++) print "    - " word[i]; told = 1 }
        END { exit !told }' ${ETCD_MANIFEST} >${draftPath(ETCD_MANIFEST)}
      if cmp -s ${draftPath(ETCD_MANIFEST)} ${ETCD_MANIFEST}; then
        rm -f ${draftPath(ETCD_MANIFEST)}
      else
        ${waitForHealthyMembers()}
        ${handOverAddress(scene)}
        chmod 0600 ${draftPath(ETCD_MANIFEST)}
        ${moveDraft(ETCD_MANIFEST)}
        # kubelet reports the end of the old etcd to its API server before it starts the new one. Without etcd that API server hangs, and would delay this by half a minute.
        crictl ps -q --state Running --label io.kubernetes.container.name=kube-apiserver | xargs -r crictl stop --timeout 2 >/dev/null || :
      fi`,
    clues: [
      ...MISSING,
      {
        match: /^(quota-backend-bytes|heartbeat-interval|election-timeout): /,
        means: 'etcd runs with other settings than its manifest contains: kubelet has not restarted it',
        try: 'systemctl status kubelet; crictl ps -a --name etcd; journalctl -u kubelet -n 50',
      },
      ...DISK_CLUES,
    ],
  };
}

/** A timer that maintains etcd. */
function maintenanceSteps(scene: Scene): readonly Step[] {
  const { cluster, node } = scene;
  const manual = 'man 5 systemd.timer';
  return [
    ownFile(
      {
        id: 'etcd/upkeep',
        title: 'Install the etcd maintenance script',
        why: 'Without snapshots, the cluster is lost when the data of etcd are lost. Without defragmentation, the space of deleted objects stays in the database file, which grows until it reaches its size limit.',
        see: ['https://etcd.io/docs/latest/op-guide/maintenance/'],
      },
      {
        path: ETCD_FILES.upkeep,
        content: upkeepScript(node.name, cluster.etcd, hasEncryptionKeys(scene)),
        mode: '0755',
      },
    ),
    ownFile(
      {
        id: 'etcd/upkeep-service',
        title: 'Create the etcd maintenance service',
        why: 'As a systemd service, the maintenance has its own log in the journal, never runs twice at the same time, and leaves disk and CPU to other programs first.',
        see: ['man 5 systemd.service'],
      },
      { path: ETCD_FILES.service, content: upkeepService },
    ),
    ownFile(
      {
        id: 'etcd/upkeep-times',
        title: 'Schedule the etcd maintenance',
        why: 'A member of etcd answers slowly while it takes a snapshot or defragments its database. Each host has its own time for this, always the same, so that the members are not all slow at once.',
        see: [manual],
      },
      { path: ETCD_FILES.timer, content: upkeepTimer(cluster.etcd) },
    ),
    {
      id: 'etcd/upkeep-timer',
      title: 'Start the etcd maintenance timer',
      why: 'systemd runs a timer only after it was started, and starts it after a reboot only if it is enabled.',
      see: [manual],
      after: ['etcd/upkeep', 'etcd/upkeep-service', 'etcd/upkeep-times'],
      read: sh`{ systemctl show -p ActiveState,UnitFileState ${TIMER}; systemctl show -p NeedDaemonReload ${TIMER} ${SERVICE}; } | grep . | sort -u`,
      want: 'ActiveState=active\nNeedDaemonReload=no\nUnitFileState=enabled',
      make: sh`
        systemctl enable ${TIMER}
        systemctl restart ${TIMER}`,
      undo: stopMaintenance,
    },
  ];
}

const stopMaintenance = sh`
  if systemctl cat ${TIMER} >/dev/null 2>&1; then systemctl disable --now ${TIMER}; fi
  systemctl stop ${SERVICE} 2>/dev/null || :
  systemctl reset-failed ${SERVICE} ${TIMER} 2>/dev/null || :`;

/** Removes the maintenance of an earlier cluster.yaml. */
function noMaintenance(): Step {
  const { upkeep, service, timer } = ETCD_FILES;
  return {
    id: 'etcd/no-upkeep',
    title: 'Remove the etcd maintenance',
    why: 'cluster.yaml turns off both snapshots and defragmentation. A timer from an earlier setting would continue with them.',
    see: ['https://etcd.io/docs/latest/op-guide/maintenance/'],
    read: sh`ls ${upkeep} ${service} ${timer} 2>/dev/null | grep . || echo none`,
    want: 'none',
    make: sh`
      ${stopMaintenance}
      rm -f ${upkeep} ${service} ${timer}
      systemctl daemon-reload`,
  };
}

/** How old the newest snapshot may be, in minutes: two intervals and a little more, because the host may have been off. */
const OLDEST = { hourly: 125, daily: 2 * 24 * 60 + 5 } as const;

function snapshot({ cluster }: Scene, up: StepId): Step {
  const { every } = cluster.etcd.snapshots;
  const at = ETCD_FILES.snapshots;
  return {
    id: 'etcd/snapshot',
    title: 'Have a recent etcd snapshot',
    why: 'If the timer fails, you would notice it only when you need a snapshot to restore the cluster. Each snapshot is compared with the checksum that etcd sends.',
    see: ['https://etcd.io/docs/latest/op-guide/recovery/'],
    after: [up, 'etcd/upkeep-timer'],
    read: sh`
      if [ -n "$(find ${at} -maxdepth 1 -name '[0-9]*.db' -mmin ${`-${OLDEST[every === 'daily' ? 'daily' : 'hourly']}`} 2>/dev/null | head -n 1)" ]; then echo recent
      else
        last=$(find ${at} -maxdepth 1 -name '[0-9]*.db' 2>/dev/null | sort | tail -n 1)
        echo "newest snapshot: \${last:-none}"
      fi`,
    want: 'recent',
    make: sh`systemctl start ${SERVICE} || { journalctl -u ${SERVICE} -n 5 -o cat --no-pager; exit 1; }`,
    undo: sh`
      rm -rf ${at}
      rmdir ${folder(at)} 2>/dev/null || :`,
    clues: [
      ...MISSING,
      {
        match: /the snapshot on the disk is not what etcd has sent/,
        means: 'the snapshot on the disk differs from what etcd has sent: the disk or the memory is faulty',
        try: 'dmesg | grep -i -e error -e ecc; smartctl -a on the disk; systemctl start landfall-etcd takes a new snapshot',
      },
      ...DISK_CLUES,
    ],
  };
}
