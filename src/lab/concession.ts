import type { Machine } from './machine.ts';
import type { HostKind } from './kind.ts';
import { UBUNTU } from './ubuntu.ts';

/** A difference between a lab host and a real server, with the files that implement it in the image. */
export interface Concession {
  /** Stable name, as `/etc/landfall-lab` on the host shows it. */
  readonly id: string;
  /** The difference, in one line. */
  readonly text: string;
  readonly files: readonly ImageFile[];
  /** Package files that are installed under another name, so that one of `files` can replace them. */
  readonly diversions?: readonly { readonly from: string; readonly to: string }[];
  /** Commands that run in the image after all files are in place, each in its own shell. */
  readonly commands?: readonly string[];
}

/** A file in the host's image. */
export interface ImageFile {
  readonly path: string;
  readonly text: string;
  readonly mode?: number;
}

/** The properties of the machine that the concessions depend on. */
export type ConcessionFacts = Pick<Machine, 'cgroup' | 'missingCapabilities'>;

/** Capabilities that hosts never get, because they affect the whole machine. */
export const REMOVED_CAPABILITIES = ['CAP_SYS_TIME'] as const;

/** Dozens of Go programs share the processors of one machine. These settings reduce their garbage collections and thread switches. */
export const GO_SETTINGS = ['GOGC=300', 'GOMAXPROCS=1'] as const;

/**
 * The concessions for this machine and this kind of host. With cgroup v2 and all capabilities, only those remain that are due to the shared
 * machine: its identity, clock, swap, disk and processors.
 */
export function concessions(machine: ConcessionFacts, kind: HostKind): readonly Concession[] {
  return [
    {
      id: 'identity',
      text: 'product_uuid, product_serial, uptime and the kernel’s log are the machine’s, the same on every host',
      files: [],
    },
    {
      id: 'clock',
      text: 'no CAP_SYS_TIME, the clock is the machine’s; chronyd runs with -x',
      files: [{ path: '/etc/systemd/system/chrony.service.d/99-lab.conf', text: CHRONY }],
    },
    {
      id: 'swap',
      text: 'the machine’s swap is hidden: /proc/swaps is an empty list of the host’s own, until it is unmounted',
      files: [],
    },
    {
      id: 'disk',
      text: 'the disk is a file on the machine’s, shared by all hosts; how fast it writes is judged mildly',
      files: [],
    },
    {
      id: 'go-runtime',
      text: `Go programs run with ${GO_SETTINGS.join(' ')}: they need more memory and less processor time`,
      files: [
        { path: '/etc/environment', text: `${GO_SETTINGS.join('\n')}\n` },
        {
          path: '/etc/systemd/system.conf.d/10-lab.conf',
          text: `[Manager]\nDefaultEnvironment=${GO_SETTINGS.join(' ')}\n`,
        },
      ],
    },
    runtimeConcession(machine.missingCapabilities),
    ...(machine.cgroup === 'v1' ? CGROUP_V1 : []),
    ...(kind.like === 'ubuntu' ? UBUNTU : []),
  ];
}

/** The text of `/etc/landfall-lab`: one concession per line. */
export function markerFile(list: readonly Concession[]): string {
  return list.map(({ id, text }) => `${id}: ${text}\n`).join('');
}

// Without the empty ConditionCapability= systemd skips the unit, and `systemctl start` still succeeds.
const CHRONY = `[Unit]
ConditionCapability=
[Service]
ExecStart=
ExecStart=!/usr/sbin/chronyd $DAEMON_OPTS -x
`;

const CGROUP_V1: readonly Concession[] = [
  {
    id: 'cgroup-v1',
    text: 'kubelet runs with --fail-cgroupv1=false',
    files: [
      {
        path: '/etc/systemd/system/kubelet.service.d/99-lab.conf',
        text: `[Service]
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS --fail-cgroupv1=false
`,
      },
    ],
  },
  {
    id: 'cgroup-v1',
    text: 'kubeadm init, join and upgrade run with --ignore-preflight-errors=SystemVerification',
    diversions: [{ from: '/usr/bin/kubeadm', to: '/usr/bin/kubeadm.real' }],
    files: [{ path: '/usr/bin/kubeadm', mode: 0o755, text: kubeadmShim() }],
  },
  {
    id: 'cgroup-v1',
    text: 'scopes get 5 s to stop: systemd is never told that a container’s scope is empty',
    files: [{ path: '/etc/systemd/system/scope.d/10-lab.conf', text: '[Scope]\nTimeoutStopSec=5s\n' }],
  },
  {
    id: 'cgroup-v1',
    text: 'user@.service is masked: the end of a user manager is never noticed, and the next login would wait 2 min for it',
    files: [{ path: '/etc/systemd/system/user@.service', text: '' }],
  },
];

// Only complete commands and their preflight phase support --ignore-preflight-errors; `kubeadm init phase certs` does not.
function kubeadmShim(): string {
  return `#!/bin/sh
# A lab's stand-in for kubeadm: this machine has cgroup v1, which kubeadm's SystemVerification refuses since 1.35.
real=/usr/bin/kubeadm.real
if ! [ -x "$real" ]; then echo "kubeadm: not installed" >&2; exit 127; fi
case "$1 $2 $3" in
  "init phase preflight" | "join phase preflight") ;;
  "init phase "* | "join phase "*) exec "$real" "$@" ;;
  "upgrade apply phase" | "upgrade node phase") [ "$4" = preflight ] || exec "$real" "$@" ;;
  "init "* | "join "* | "upgrade apply "* | "upgrade node "* | "upgrade plan "*) ;;
  *) exec "$real" "$@" ;;
esac
exec "$real" "$@" --ignore-preflight-errors=SystemVerification
`;
}

/** A wrapper for crun. It removes settings from a container's configuration that no process on this machine can have. */
function runtimeConcession(missing: readonly string[]): Concession {
  const lacks = missing.includes('CAP_SYS_RESOURCE');
  const names = [...new Set([...REMOVED_CAPABILITIES, ...missing])]
    .map((name) => name.replace(/^CAP_/, ''))
    .join('|');
  const score = 's/"oomScoreAdj": *-[0-9]+/"oomScoreAdj":0/g; ';
  return {
    id: lacks ? 'oom-score' : 'capabilities',
    text: lacks
      ? 'crun is wrapped: no negative oom_score_adj, and no capability the host lacks for privileged pods'
      : 'crun is wrapped: no capability the host lacks for privileged pods',
    diversions: [{ from: '/usr/libexec/crio/crun', to: '/usr/libexec/crio/crun.real' }],
    files: [
      {
        path: '/usr/libexec/crio/crun',
        mode: 0o755,
        text: `#!/bin/sh
# A lab's stand-in for crun: asks for nothing that processes on this machine cannot be given.
real=/usr/libexec/crio/crun.real
fix() { sed -i -E '${lacks ? score : ''}s/"CAP_(${names})"/"CAP_CHOWN"/g' "$1"; }
before=
for word in "$@"; do
  case $before in
    --bundle | -b) fix "$word/config.json" ;;
    --process | -p) fix "$word" ;;
  esac
  case $word in --bundle=*) fix "\${word#--bundle=}/config.json" ;; --process=*) fix "\${word#--process=}" ;; esac
  before=$word
done
exec "$real" "$@"
`,
      },
      ...(lacks
        ? [
            {
              path: '/etc/containerd/conf.d/99-lab.toml',
              text: 'version = 3\n\n[plugins."io.containerd.cri.v1.runtime"]\n  restrict_oom_score_adj = true\n',
            },
          ]
        : []),
    ],
  };
}
