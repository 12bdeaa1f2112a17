import { type Shell, sh } from '../../shell/sh.ts';
import { check } from '../kinds/check.ts';
import { timer } from '../kinds/timer.ts';
import { apiPort, kubectl, nodeAddress } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { FILES, OPTIONAL_FILES } from '../base/places.ts';
import type { Clue, Probe, Step } from '../base/step.ts';

const CERTS = 'https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/';

/** The parts of the control plane, in the order in which they restart. */
const PARTS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

const listExpiry = sh`timeout 20 kubeadm certs check-expiration --config ${FILES.kubeadm} -o json 2>/dev/null`;

/** kubeadm's list of all certificates of the control plane, with the time they have left. */
const expiry: Probe = { name: 'certificate_ends', run: listExpiry };

/**
 * A filter for kubeadm's list. It prints the certificates that expire within `days` or are missing, and fails when the list is empty.
 * @param whose the CAs, or the certificates that they have signed.
 */
function expiring(whose: 'leaf' | 'authority', days: Shell): Shell {
  return sh`awk -v days=${days} -v authorities=${whose === 'authority' ? 1 : 0} '
      /"name":/ { split($0, p, "\""); name = p[4] }
      /"residualTime":/ { gsub(/[^0-9-]/, ""); left[name] = int($0 / 86400); seen = 1 }
      /"missing": true/ { gone[name] = 1 } END {
        if (!seen) { print "kubeadm does not say"; exit 1 }
        for (name in left) {
          if ((name ~ /^(ca|etcd-ca|front-proxy-ca)$/) != authorities) continue
          if (name in gone) { if (name != "super-admin.conf") print name ": missing" }
          else if (left[name] < days) print name ": ends within " days " days"
        }
      }' | sort`;
}

/**
 * Renews all certificates, then restarts everything that has loaded the old ones. A marker file exists until all of this is done.
 * It does not wait for the API server.
 */
const renew = sh`
  : >${OPTIONAL_FILES.renewing}
  sync ${OPTIONAL_FILES.renewing}
  kubeadm certs renew all --config ${FILES.kubeadm}
  find /etc/kubernetes -type f -exec sync {} +
  for part in ${PARTS}; do
    for id in $(crictl ps -q --name "^$part\$"); do crictl stop --timeout 30 "$id" >/dev/null || :; done
  done
  rm -f ${OPTIONAL_FILES.renewing}`;

const CLUES: readonly Clue[] = [
  {
    match: /: (ends within \d+ days|missing)$/,
    means: 'certificates of the control plane have expired, expire soon, or are missing',
    try: 'kubeadm certs check-expiration lists them; kubeadm certs renew all --config /etc/kubernetes/landfall/kubeadm.yaml shows why they cannot be renewed',
    diagnosis: 'H67',
  },
];

/** Renews the certificates of the control plane on this node before they expire. */
export function certificateRenewalStep({ cluster }: Scene, about: Pick<Step, 'id' | 'after'>): Step {
  const days = sh`${cluster.certificates.renewBefore}`;
  const none = `none ends within ${cluster.certificates.renewBefore} days`;
  return {
    ...about,
    title: 'Renew certificates that expire soon',
    why: 'All certificates of a control plane expire at the same time, and then the control plane stops. So they are renewed long before, by the same CAs. The control plane restarts to load them, one node at a time.',
    see: [CERTS],
    disturbs: 'service',
    probes: [expiry],
    read: sh`
      if [ -e ${OPTIONAL_FILES.renewing} ]; then echo 'renewed, but not yet loaded by all programs'
      else probe certificate_ends | ${expiring('leaf', days)} | grep . || echo ${none}; fi`,
    want: none,
    make: renew,
    undo: sh`rm -f ${OPTIONAL_FILES.renewing}`,
    clues: CLUES,
  };
}

/** Warns when a CA expires, early enough to plan its replacement. */
export function caExpirySteps({ cluster }: Scene): readonly Step[] {
  const notice = cluster.certificates.authorityNotice;
  if (notice === 0) return [];
  const none = `none ends within ${notice} days`;
  return [
    check(
      {
        id: 'workloads/authorities',
        title: 'Check when the CAs expire',
        why: 'When a CA expires, so does everything that it has signed. No program replaces the CA of a running cluster: every node and every kubeconfig must have the new one before the old one is removed. Plan months for this.',
        see: ['https://kubernetes.io/docs/tasks/tls/manual-rotation-of-ca-certificates/'],
        after: ['control-plane/kubeadm-config', 'control-plane/init'],
        probes: [expiry],
        clues: [
          {
            match: /ca: ends within/,
            means: 'a CA of the cluster expires soon, and with it everything that it has signed',
            try: 'plan its replacement, or a new cluster; then turn this check off with certificates: { authorityNotice: 0 } in cluster.yaml',
          },
        ],
      },
      {
        read: sh`probe certificate_ends | ${expiring('authority', sh`${notice}`)} | grep . || echo ${none}`,
        want: none,
      },
    ),
  ];
}

/** When a node checks its certificates, in half hours after midnight. Names with consecutive numbers get consecutive times. */
function slotOf(name: string): number {
  return [...name].reduce((sum, letter) => sum + (letter.codePointAt(0) ?? 0), 0) % 48;
}

/** Certificates are renewed even if nobody runs Landfall for a year. */
export function renewalTimerStep(scene: Scene, about: Pick<Step, 'id' | 'after'>): Step {
  const { cluster, node } = scene;
  const { renewal: renewedBy } = cluster.certificates;
  const slot = slotOf(node.name);
  const at = `${String(Math.floor(slot / 2)).padStart(2, '0')}:${slot % 2 === 0 ? '00' : '30'}`;
  return timer(
    {
      ...about,
      title:
        renewedBy === 'timer'
          ? 'Renew certificates automatically'
          : 'Renew certificates only with landfall apply',
      why:
        renewedBy === 'timer'
          ? 'If nobody runs landfall apply for a year, all certificates expire and the cluster stops. So each control plane checks its certificates once a day, and renews those that expire soon. While another control plane is not ready, it waits for the next day, unless less than a week is left.'
          : 'cluster.yaml turns the timer for certificates off. Run landfall apply before they expire, or the control plane stops.',
      see: [CERTS, 'man 5 systemd.timer'],
    },
    {
      unit: 'landfall-renew',
      does: 'Renew the certificates of the control plane before they end',
      program: {
        path: OPTIONAL_FILES.renew,
        content: renewalText(scene),
      },
      ...(renewedBy === 'timer'
        ? { when: [`OnCalendar=*-*-* ${at}:00`, 'RandomizedDelaySec=25min', 'FixedRandomDelay=true'] }
        : {}),
    },
  );
}

/** The script that renews the certificates. */
export function renewalText(scene: Scene): string {
  return `${PROGRAM_HEAD}# Renews this control plane's certificates when one of them ends soon, and has everything read what is new.
${program(scene).text}
`;
}

/** The first lines of every script that Landfall installs on a host. */
export const PROGRAM_HEAD = `#!/bin/sh
# Written by Landfall.
set -eu
LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
umask 022
cd /

`;

function program(scene: Scene): Shell {
  const { renewBefore } = scene.cluster.certificates;
  const own = nodeAddress(scene.node, scene.facts);
  const port = apiPort(scene.cluster);
  const ready = sh`curl -fs -o /dev/null -m 5 --noproxy '*' --cacert /etc/kubernetes/pki/ca.crt`;
  const path = '{range .items[*]}{.status.addresses[?(@.type=="InternalIP")].address}{"\\n"}{end}';
  return sh`
    soon() { ${listExpiry} | ${expiring('leaf', sh`"$1"`)}; }

    ending=$(soon ${renewBefore})
    if [ ! -e ${OPTIONAL_FILES.renewing} ]; then
      case $ending in
        '') exit ;;
        'kubeadm does not say') echo "$ending"; exit 1 ;;
      esac
    fi
    printf '%s\n' "$ending"
    if [ -e /run/landfall/lock ] && ! flock -n /run/landfall/lock true; then echo 'Landfall is at work here: another day'; exit; fi
    if [ -z "$(soon 7)" ]; then
      # What is started anew here must not be missed: not by etcd, which counts its votes.
      for other in $(${kubectl(scene)} get nodes -l node-role.kubernetes.io/control-plane -o jsonpath=${path}); do
        [ "$other" = ${own} ] || ${ready} "https://$other:"${port}/readyz || { echo "the control plane at $other is not ready: another day"; exit; }
      done
    fi
    ${renew}
    tries=0
    until ${ready} ${`https://${own}:${port}/readyz`}; do
      tries=$((tries + 1))
      if [ "$tries" -ge 240 ]; then echo 'renewed, and the API server is not back after four minutes'; exit 1; fi
      sleep 1
    done
    echo renewed`;
}
