import { type Breaks, refused, standIn, tell } from './hands.ts';
import { SETTINGS_BREAKS } from './settings/breaks.ts';
import { HOST_BREAKS } from './host-breaks.ts';

/*
 * How to break each step on a running host, by hand and without Landfall. The keys are the ids of the steps. The tests fail if a step is
 * missing here, or if a key is not in the list.
 */

const MODULES = '/etc/modules-load.d/landfall.conf';
const SYSCTLS = '/etc/sysctl.d/99-zz-landfall.conf';
const ASIDE = '/etc/systemd/system/apt-.service.d/landfall.conf';
const APT_CONF = '/etc/apt/apt.conf.d';
const NEEDRESTART = '/etc/needrestart/conf.d/zz-landfall.conf';
const COMPLETIONS = '/usr/local/share/bash-completion/completions';
const CRIO = '/etc/crio/crio.conf.d';
const CNI = '/etc/cni/net.d';
const PKI = '/etc/kubernetes/pki';
const FLANNEL = 'kube -n kube-flannel';

const OLD_KERNEL = standIn(
  'uname',
  'if [ "$*" = -r ]; then echo 4.19.0-27-amd64; else exec /usr/bin/uname "$@"; fi',
);
const ONE_CPU = standIn('nproc', 'echo 1');
const OLD_CLOCK = standIn('date', 'exec /usr/bin/date -d 2007-01-01 "$@"');
const OLD_CGROUP = standIn('stat', 'case "$*" in *cgroup*) echo tmpfs ;; *) exec /usr/bin/stat "$@" ;; esac');
const OTHER_KUBEADM = standIn(
  'kubeadm',
  'case "$*" in *validate*) echo \'strict decoding error: unknown field "taints"\' >&2; exit 1 ;; *) exec /usr/bin/kubeadm "$@" ;; esac',
);

const OLD_AUTHORITY = standIn(
  'kubeadm',
  `case "$*" in *check-expiration*) /usr/bin/kubeadm "$@" | sed '/"name": "etcd-ca"/,/residualTime/s/"residualTime": [0-9]*/"residualTime": 8640000/' ;; *) exec /usr/bin/kubeadm "$@" ;; esac`,
);

const LITTLE_MEMORY = tell('/proc/meminfo', 'MemTotal:        1048576 kB\\n');
const NO_MACHINE_ID = tell('/etc/machine-id', 'uninitialized\\n');
const SLOW_ETCD = standIn(
  'bash',
  'case "$*" in *2381*) echo "etcd_disk_wal_fsync_duration_seconds_count 5000" ;; *) exec /usr/bin/bash "$@" ;; esac',
);
/** Shell that prints the device of the default route. */
const LINK = "ip -o -4 route show default | sed 's/.* dev //; s/ .*//'";

/** Gives the API server a wrong status of the node. kubelet is suspended, so it cannot correct the status until it runs again. */
const tellOfNode = (status: string): string =>
  `systemctl kill -s STOP kubelet; kube patch node "$(hostname)" --subresource=status --type=strategic -p '{"status":${status}}'`;
/**
 * Restarts the suspended kubelet instead of resuming it. Without an API server, controllers exit again and again. A resumed kubelet would
 * then wait for minutes before it starts them.
 */
const KUBELET_GOES_ON = 'systemctl restart kubelet';

const SSHD = '/etc/ssh/sshd_config.d';
const LISTENER =
  'use Socket; socket(my $s, PF_INET, SOCK_STREAM, 0); setsockopt($s, SOL_SOCKET, SO_REUSEADDR, 1); bind($s, sockaddr_in(22322, INADDR_ANY)) or die; listen($s, 1); sleep 600';

/** Edits the API server's manifest with sed, and waits until the new API server is ready. */
const apiServerWith = (edit: string): string => `before=$(crictl ps -q --name '^kube-apiserver$')
sed -i '${edit}' /etc/kubernetes/manifests/kube-apiserver.yaml
isAnew() { now=$(crictl ps -q --name '^kube-apiserver$'); [ -n "$now" ] && [ "$now" != "$before" ] && kube get --raw /readyz; }
await isAnew`;

const WHOLE_MANIFEST = 'a step that repairs another flag rewrites the whole manifest, and this flag with it';
const ANEW =
  'etcd or the API server restarts, and a repair of control-plane/init in the same round would rewrite its manifest';
const HANGS = 'everything that calls a hanging service has to wait';

export const BREAKS: Readonly<Record<string, Breaks>> = {
  ...HOST_BREAKS,
  ...SETTINGS_BREAKS,
  'preflight/ssh-port': {
    cannot: 'on a running cluster, sshd itself uses this port',
    fresh: [
      {
        how: 'another program listens on the port',
        by: `setsid perl -e '${LISTENER}' >/dev/null 2>&1 & echo $! >/run/hand-listener; await listens 22322`,
        ends: refused(/another program listens on port 22322/, 'kill "$(cat /run/hand-listener)"'),
      },
    ],
  },
  'preflight/ssh-port-lines': [
    {
      how: 'another file sets a port',
      by: `echo 'Port 2222' >${SSHD}/50-mine.conf`,
      also: { 'login/port': 'sshd would listen on that port after its next start' },
      ends: refused(/50-mine\.conf:1:Port 2222/, `rm ${SSHD}/50-mine.conf`),
    },
  ],
  'login/port-beside': [
    {
      how: 'sshd uses its old port again',
      by: `rm ${SSHD}/00-landfall-port.conf; sshdAnew`,
      also: { 'login/port': 'sshd listens only on the old port' },
      alone: 'the SSH port of the host changes',
    },
  ],
  'login/answers': {
    cannot: 'it runs on this machine, only before apply closes old SSH access, and is in no plan',
  },
  'login/port': [
    {
      how: 'the old port is open again',
      by: `echo 'Port 22' >>${SSHD}/00-landfall-port.conf; sshdAnew`,
      alone: 'sshd restarts',
    },
  ],
  'login/passwords': [
    {
      how: 'sshd accepts passwords again',
      by: `rm ${SSHD}/00-landfall-passwords.conf; sshdAnew`,
      alone: 'sshd restarts',
    },
    {
      how: 'an earlier file allows passwords',
      by: `echo 'PasswordAuthentication yes' >${SSHD}/00-hand.conf; sshdAnew`,
      ends: refused(/before the file of Landfall/, `rm ${SSHD}/00-hand.conf; sshdAnew`),
    },
  ],
  'login/root': [
    {
      how: 'root can log in with a password',
      by: `echo 'PermitRootLogin yes' >${SSHD}/00-landfall-root.conf; sshdAnew`,
      alone: 'sshd restarts',
    },
  ],
  'preflight/root': {
    cannot: 'Landfall rejects a login without root access before it checks any step',
  },
  'preflight/system': [
    {
      how: 'os-release names another version',
      by: `keep /usr/lib/os-release; sed -i 's/^VERSION_ID=.*/VERSION_ID="10"/' /usr/lib/os-release`,
      ends: refused(/not tested on this distribution/, 'back /usr/lib/os-release'),
    },
  ],
  'preflight/tools': [
    {
      how: 'a program is missing',
      by: 'mv /usr/sbin/modprobe /usr/sbin/modprobe.away',
      ends: refused(/missing: modprobe/, 'mv /usr/sbin/modprobe.away /usr/sbin/modprobe'),
    },
  ],
  'preflight/systemd': {
    cannot: 'a running host cannot change its init system, and Landfall needs systemd to run its scripts',
  },
  'preflight/cgroup': [
    {
      how: 'cgroup v1, without the exception for lab hosts',
      by: `keep /etc/landfall-lab; sed -i /^cgroup-v1/d /etc/landfall-lab; ${OLD_CGROUP.by}`,
      ends: refused(/unified_cgroup_hierarchy/, `back /etc/landfall-lab; ${OLD_CGROUP.mend}`),
    },
  ],
  'preflight/kernel': [
    {
      how: 'an old kernel, with the same modules',
      by: `ln -s "$(uname -r)" /lib/modules/4.19.0-27-amd64; ${OLD_KERNEL.by}`,
      ends: refused(/is older than 5\.13/, `${OLD_KERNEL.mend}; rm /lib/modules/4.19.0-27-amd64`),
    },
  ],
  'preflight/mainline-kernel': [
    {
      how: 'the headers of a mainline kernel',
      by: 'emptyPackage linux-headers-6.5.3-060503-generic 6.5.3-060503.1; dpkg -i /tmp/linux-headers-6.5.3-060503-generic.deb',
      ends: refused(
        /mainline: linux-headers-6\.5\.3-060503-generic[^]*apt-get purge/,
        'dpkg --purge linux-headers-6.5.3-060503-generic',
      ),
    },
  ],
  'preflight/cpus': [{ how: 'one CPU', by: ONE_CPU.by, ends: refused(/has one CPU/, ONE_CPU.mend) }],
  'preflight/memory': [
    {
      how: '1 GiB of memory',
      by: LITTLE_MEMORY.by,
      ends: refused(/1024 MiB[^]*too little memory/, LITTLE_MEMORY.mend),
    },
  ],
  'preflight/disk': [
    {
      how: 'little disk space is free',
      by: `fallocate -l "$(df -PB1 /var/lib | awk 'NR == 2 { printf "%.0f", $4 - $2 * 0.13 }')" /var/lib/filler`,
      ends: refused(/MiB free of/, 'rm /var/lib/filler'),
      alone: 'with so little disk space, kubelet deletes images whose containers other breaks have stopped',
    },
  ],
  'preflight/mounts': [
    {
      how: '/opt is mounted noexec',
      by: 'mount --bind /opt /opt; mount -o remount,bind,noexec /opt',
      ends: refused(/\/opt is mounted noexec[^]*remount,exec/, 'umount /opt'),
      alone: 'no pod starts without the programs of the network plugin, and other breaks need new pods',
    },
  ],
  'preflight/clock': [
    { how: 'the clock is years behind', by: OLD_CLOCK.by, ends: refused(/2007-01-01/, OLD_CLOCK.mend) },
  ],
  'preflight/etcd-disk': [
    {
      how: 'etcd reports that all its writes are slow',
      by: SLOW_ETCD.by,
      ends: refused(/etcd's writes took longer[^]*iostat -x 1/, SLOW_ETCD.mend),
    },
  ],
  'preflight/address': [
    {
      how: 'the address has only link scope',
      by: `readdress 'scope link'`,
      ends: refused(/not on this host/, `readdress 'scope global'`),
    },
  ],
  'preflight/networks': [
    {
      how: 'a route overlaps the Service network',
      by: `ip route add 10.96.77.0/24 via "$(ip route show default | cut -d ' ' -f 3)"`,
      ends: refused(/route 10\.96\.77\.0\/24 overlaps/, 'ip route del 10.96.77.0/24'),
    },
  ],
  'preflight/ports': [
    {
      how: 'another program uses the port of the scheduler',
      by: `keep /etc/kubernetes/manifests/kube-scheduler.yaml; rm /etc/kubernetes/manifests/kube-scheduler.yaml
isFree() { ! ss -Hltn sport = :10259 | grep -q .; }
await isFree
systemd-run -q --unit=hand-port perl -MSocket -e 'socket(S, PF_INET, SOCK_STREAM, 0); setsockopt(S, SOL_SOCKET, SO_REUSEADDR, 1); bind(S, sockaddr_in(10259, INADDR_ANY)) or die; listen(S, 1); sleep 3600'
isTaken() { ss -Hltn sport = :10259 | grep -q .; }
await isTaken`,
      also: {
        'control-plane/init':
          'the manifest of the scheduler is removed, or kubelet would start the scheduler first',
      },
      ends: refused(
        /port 10259: perl/,
        'systemctl stop hand-port; back /etc/kubernetes/manifests/kube-scheduler.yaml',
      ),
    },
  ],
  'preflight/identity': [
    {
      how: 'the machine-id is not initialized',
      by: NO_MACHINE_ID.by,
      ends: refused(/no machine-id[^]*systemd-machine-id-setup/, NO_MACHINE_ID.mend),
    },
  ],
  'preflight/mtu': [
    {
      how: 'the MTU is too small for packets of pods',
      by: `link=$(${LINK}); ip link set "$link" mtu 1200`,
      also: { 'preflight/pod-mtu': 'it checks the MTU of the same network device' },
      ends: refused(/has MTU 1200[^]*set the MTU/, `link=$(${LINK}); ip link set "$link" mtu 1500`),
    },
  ],
  'preflight/other-cluster': [
    {
      how: 'a folder of k3s',
      by: 'mkdir -p /etc/rancher/k3s',
      ends: refused(/\/etc\/rancher\/k3s/, 'rm -r /etc/rancher'),
    },
    {
      how: 'the host is marked as part of another cluster',
      by: 'keep /etc/kubernetes/landfall/cluster; echo elsewhere >/etc/kubernetes/landfall/cluster',
      also: {
        'prepare/owner': 'it checks the same file',
        'control-plane/init': 'it only continues the setup of its own cluster',
      },
      ends: refused(/the cluster elsewhere/, 'back /etc/kubernetes/landfall/cluster'),
    },
  ],
  'preflight/same-data': [
    {
      how: 'the cluster ID on the host differs from that in etcd',
      by: 'keep /etc/kubernetes/landfall/kube-system-uid; cat /proc/sys/kernel/random/uuid >/etc/kubernetes/landfall/kube-system-uid',
      also: { 'etcd/identity': 'it checks the same file' },
      ends: refused(/etcd has started a new, empty cluster/, 'back /etc/kubernetes/landfall/kube-system-uid'),
    },
  ],
  'preflight/version': [
    {
      how: 'the cluster was created with another version',
      by: `keep /etc/kubernetes/landfall/kubeadm.yaml; sed -i 's/^kubernetesVersion: .*/kubernetesVersion: v1.35.0/' /etc/kubernetes/landfall/kubeadm.yaml`,
      also: { 'control-plane/kubeadm-config': 'it checks the file that contains the version' },
      ends: refused(/the cluster runs 1\.35\.0/, 'back /etc/kubernetes/landfall/kubeadm.yaml'),
    },
  ],
  'preflight/network-plugin': [
    {
      how: 'the configuration of another plugin exists',
      by: `cp ${CNI}/10-flannel.conflist ${CNI}/10-calico.conflist`,
      also: {
        'runtime/no-stray-networks': 'the file is also a leftover network configuration',
        'network/conflist': 'the file sorts before that of flannel',
      },
      ends: refused(/the cluster has calico/, `rm ${CNI}/10-calico.conflist`),
    },
  ],
  'preflight/pod-mtu': [
    {
      how: 'the network device has a smaller MTU',
      by: `ip link set "$(${LINK})" mtu 1400`,
      ends: refused(/carries 1400 bytes/, `ip link set "$(${LINK})" mtu 1500`),
      alone: 'another break changes the MTU of the same device',
    },
  ],
  'preflight/other-runtime': [
    {
      how: 'a socket of containerd',
      by: `mkdir -p /run/containerd; perl -MSocket -e 'socket(S, PF_UNIX, SOCK_STREAM, 0); bind(S, sockaddr_un("/run/containerd/containerd.sock")) or die'`,
      ends: refused(/containerd\.sock/, 'rm -r /run/containerd'),
    },
  ],
  'preflight/firewall': [
    {
      how: 'a firewall table drops all forwarded packets',
      by: "nft 'add table inet hand; add chain inet hand forward { type filter hook forward priority 0; policy drop; }'",
      ends: refused(
        /nftables drops traffic between pods: table inet hand, chain forward, policy drop[^]*nft insert rule/,
        'nft delete table inet hand',
      ),
    },
  ],
  'preflight/default-route': [
    {
      how: 'the default route is missing',
      by: 'ip route show default >/run/hand-default; ip route delete default',
      ends: refused(/no default route[^]*ip route add default/, 'ip route add $(cat /run/hand-default)'),
      alone: 'without a default route, no Service can be reached',
    },
  ],
  'preflight/kubelet-flags': [
    {
      how: 'a flag of an old kubelet',
      by: "echo 'KUBELET_EXTRA_ARGS=--network-plugin=cni' >/etc/default/kubelet",
      also: { 'control-plane/kubelet': 'the file changed after the start of kubelet' },
      ends: refused(/remove --network-plugin/, 'rm /etc/default/kubelet'),
    },
  ],
  'preflight/resolver': [
    {
      how: 'the only name server is a loopback address',
      by: "keep /etc/resolv.conf; echo 'nameserver 127.0.0.53' >/etc/resolv.conf",
      ends: refused(/nameserver 127\.0\.0\.53 in \S*resolv\.conf[^]*own servers/, 'back /etc/resolv.conf'),
    },
  ],
  'preflight/apt-sources': {
    cannot: 'apt is not needed while the packages are installed',
    fresh: [
      {
        how: 'another file lists the repository with another key',
        by: "echo 'deb [signed-by=/root/k8s.asc] https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /' >/etc/apt/sources.list.d/k8s.list",
        ends: refused(/k8s\.list[^]*another key[^]*remove the file/, 'rm /etc/apt/sources.list.d/k8s.list'),
      },
    ],
  },
  'preflight/reachable': {
    cannot: 'the repositories are not needed while the packages are installed',
    fresh: [
      {
        how: 'the name resolves to a wrong address',
        by: `keep /etc/hosts; sed -i 's/^[0-9.]* pkgs[.]k8s[.]io/127.0.0.1 pkgs.k8s.io/' /etc/hosts`,
        ends: refused(/cannot reach the repository[^]*allow HTTPS/, 'back /etc/hosts'),
      },
    ],
  },
  'preflight/registries': {
    cannot: 'the registries are not checked once the cluster exists',
    fresh: [
      {
        how: 'the name resolves to a wrong address',
        by: `keep /etc/hosts; sed -i 's/^[0-9.]* ghcr[.]io/127.0.0.1 ghcr.io/' /etc/hosts`,
        ends: refused(/ghcr\.io\/v2\/[^]*cannot reach the registry[^]*open https/, 'back /etc/hosts'),
      },
    ],
  },

  'prepare/note': [
    {
      how: 'the record is gone',
      by: 'mv /var/lib/landfall/before /root/kept-before',
      tidy: 'rm -r /var/lib/landfall/before; mv /root/kept-before /var/lib/landfall/before',
    },
  ],
  'prepare/owner': [
    { how: 'only root can read the file', by: 'chmod 0600 /etc/kubernetes/landfall/cluster' },
    { how: 'the file is gone', by: 'rm /etc/kubernetes/landfall/cluster' },
  ],
  'prepare/dpkg': [
    {
      how: 'an installation was interrupted',
      by: 'emptyPackage by-hand 1; dpkg --unpack /tmp/by-hand.deb',
      tidy: 'dpkg --purge by-hand',
    },
  ],
  'updates/aside': [
    { how: 'the file is gone', by: `rm ${ASIDE}` },
    { how: 'the condition is gone', by: `sed -i /^ExecCondition/d ${ASIDE}; systemctl daemon-reload` },
  ],
  'system/purged': [
    {
      how: 'an unneeded package is installed',
      by: 'emptyPackage multipath-tools 1; dpkg -i /tmp/multipath-tools.deb',
    },
  ],
  'system/upgraded': [
    { how: 'the time of the upgrade is not recorded', by: 'rm /var/lib/landfall/upgraded' },
    {
      how: 'the file with the time of the upgrade is empty',
      by: ': >/var/lib/landfall/upgraded',
      alone: 'apt installs nothing while other packages have unmet dependencies',
    },
  ],
  'updates/package': [{ how: 'the package is gone', by: 'apt-get -qq -y purge unattended-upgrades' }],
  'updates/settings': [
    { how: 'the file is gone', by: `rm ${APT_CONF}/zz-landfall` },
    {
      how: 'automatic reboots are allowed',
      by: `sed -i '/Automatic-Reboot/s/false/true/' ${APT_CONF}/zz-landfall`,
    },
    {
      how: 'a later file turns the updates off',
      by: `echo 'APT::Periodic::Unattended-Upgrade "0";' >${APT_CONF}/zzz-mine`,
      tidy: `rm ${APT_CONF}/zzz-mine`,
    },
  ],
  'updates/timers': [
    { how: 'a timer is stopped and disabled', by: 'systemctl disable -q --now apt-daily.timer' },
    { how: 'a timer is masked', by: 'systemctl mask -q --now apt-daily-upgrade.timer' },
  ],
  'updates/needrestart': [
    { how: 'the file is gone', by: `rm ${NEEDRESTART}` },
    { how: 'needrestart restarts all services', by: `sed -i "s/'l'/'a'/" ${NEEDRESTART}` },
  ],
  'completion/package': [{ how: 'the package is gone', by: 'apt-get -qq -y purge bash-completion' }],
  'completion/enabled': [
    { how: 'the line is gone', by: "sed -i '/ # kept by Landfall$/d' /etc/bash.bashrc" },
    {
      how: 'the file returns before the line',
      by: 'keep /etc/bash.bashrc; sed -i 1ireturn /etc/bash.bashrc',
      ends: refused(/a command in \/etc\/bash\.bashrc ends the file early/, 'back /etc/bash.bashrc'),
    },
  ],
  'completion/kubectl': [{ how: 'the file is gone', by: `rm ${COMPLETIONS}/kubectl` }],
  'completion/kubeadm': [{ how: 'the file has other content', by: `echo : >${COMPLETIONS}/kubeadm` }],
  'completion/crictl': [{ how: 'only root can read the file', by: `chmod 0600 ${COMPLETIONS}/crictl` }],
  'system/rebooted': {
    cannot: 'a node reboots only if cluster.yaml allows it: system.test.ts tests this',
  },

  'prepare/endpoint-name': [
    { how: 'the line is gone', by: "sed -i '/ # kept by Landfall$/d' /etc/hosts" },
    {
      how: 'the line has another address',
      by: "sed -i '/ # kept by Landfall$/s/^[0-9.]*/10.9.9.9/' /etc/hosts",
    },
    {
      how: 'a line that Landfall did not write has another address',
      by: `sed -i 's/^[0-9.]* \\(.*\\) # kept by Landfall$/10.9.9.9 \\1\\n&/' /etc/hosts`,
    },
  ],

  'kernel/overlay': [
    { how: 'not loaded at boot', by: `sed -i /^overlay$/d ${MODULES}` },
    {
      how: 'the file is gone',
      by: `rm ${MODULES}`,
      also: { 'kernel/br-netfilter': 'one file lists both modules' },
    },
    {
      how: 'a hardening rule blocks it',
      by: "echo 'install overlay /bin/false' >/etc/modprobe.d/hardening.conf",
      tidy: 'rm /etc/modprobe.d/hardening.conf',
    },
  ],
  'kernel/br-netfilter': [{ how: 'not loaded at boot', by: `sed -i /^br_netfilter$/d ${MODULES}` }],
  'kernel/bridge-iptables': [
    { how: 'off now', by: 'sysctl -qw net.bridge.bridge-nf-call-iptables=0' },
    { how: 'not set at boot', by: `sed -i /-call-iptables/d ${SYSCTLS}` },
  ],
  'kernel/bridge-ip6tables': [
    { how: 'off now', by: 'sysctl -qw net.bridge.bridge-nf-call-ip6tables=0' },
    { how: 'not set at boot', by: `sed -i /-call-ip6tables/d ${SYSCTLS}` },
  ],
  'kernel/ip-forward': [
    { how: 'off now', by: 'sysctl -qw net.ipv4.ip_forward=0' },
    { how: 'off at boot', by: `sed -i '/ip_forward/s/1$/0/' ${SYSCTLS}` },
    {
      how: 'a later file turns it off at boot',
      by: "echo 'net.ipv4.ip_forward = 0' >/etc/sysctl.d/99-zzz-hardening.conf",
      tidy: 'rm /etc/sysctl.d/99-zzz-hardening.conf',
    },
  ],

  'kernel/forwarding': [
    { how: 'off for the pod bridge', by: 'echo 0 >/proc/sys/net/ipv4/conf/cni0/forwarding' },
  ],
  'prepare/old-rules': [
    {
      how: 'saved rules of an earlier cluster',
      by: `mkdir -p /etc/iptables; printf '%s\\n' '*nat' ':KUBE-SERVICES - [0:0]' '-A PREROUTING -j KUBE-SERVICES' COMMIT >/etc/iptables/rules.v4`,
      tidy: 'rm -r /etc/iptables /var/lib/landfall/boot-rules',
    },
    {
      how: 'rules of an earlier cluster',
      by: "nft 'add chain ip nat KUBE-SERVICES; add rule ip nat KUBE-SERVICES ip daddr 10.96.0.1 tcp dport 443 dnat to 10.77.3.200:6443'",
    },
  ],
  'packages/kubernetes-key': [
    { how: 'another key', by: 'echo other >>/etc/apt/keyrings/kubernetes.asc' },
    {
      how: 'only root can read the key, but apt reads it as another user',
      by: 'chmod 0600 /etc/apt/keyrings/kubernetes.asc',
    },
  ],
  'packages/kubernetes-list': [
    { how: 'the file is gone', by: 'rm /etc/apt/sources.list.d/kubernetes.list' },
    { how: 'only root can read the file', by: 'chmod 0600 /etc/apt/sources.list.d/kubernetes.list' },
    {
      how: 'another minor version',
      by: 's=/etc/apt/sources.list.d/kubernetes.list; sed -i s/v1[.][0-9]*/v1.20/ $s',
    },
  ],
  'packages/crio-key': [{ how: 'the key is gone', by: 'rm /etc/apt/keyrings/cri-o.asc' }],
  'packages/crio-list': [
    { how: 'every user can change the file', by: 'chmod 0666 /etc/apt/sources.list.d/cri-o.list' },
    { how: 'another user owns the file', by: 'chown 65534:65534 /etc/apt/sources.list.d/cri-o.list' },
    { how: 'the line is commented out', by: "sed -i 's/^/# /' /etc/apt/sources.list.d/cri-o.list" },
  ],
  'packages/known': [
    {
      how: 'the package indexes and a package are gone',
      by: 'rm -f /var/lib/apt/lists/*_*; dpkg --force-depends,hold --remove cri-tools',
      also: {
        'packages/installed': 'the indexes are needed only while a package is missing',
        'packages/hold': 'a missing package is not held',
      },
      alone: 'many checks need crictl',
    },
  ],
  'packages/installed': [
    { how: 'a required package is gone', by: 'apt-get -qq -y purge nftables' },
    {
      how: 'another version is installed and held',
      by: 'emptyPackage kubernetes-cni 0.1-1.1; dpkg -i --force-downgrade /tmp/kubernetes-cni.deb; apt-mark hold kubernetes-cni',
    },
  ],
  'packages/whole': [
    {
      how: 'a program is truncated, as after a power cut',
      by: 'head -c 4096 /usr/bin/crictl >/usr/bin/crictl.cut; chmod 0755 /usr/bin/crictl.cut; mv /usr/bin/crictl.cut /usr/bin/crictl',
      alone: 'without crictl, no step can query the runtime',
    },
  ],
  'packages/hold': [
    { how: 'a package is not held', by: 'apt-mark unhold kubectl' },
    {
      how: 'no package is held',
      by: 'apt-mark unhold kubeadm kubelet kubectl cri-tools kubernetes-cni cri-o',
    },
  ],

  'runtime/packaged-units': [
    {
      how: 'the drop-in of an old package',
      by: `printf '[Service]\\nExecStart=\\nExecStart=/usr/bin/kubelet $KUBELET_EXTRA_ARGS\\n' >/etc/systemd/system/kubelet.service.d/10-kubeadm.conf`,
      also: { 'control-plane/kubelet': 'the drop-in changed after the start of kubelet' },
    },
  ],
  'runtime/free-addresses': [
    {
      how: 'deleted pods still have addresses',
      by: 'for n in $(seq 100 254); do echo "gone-$n" >/var/lib/cni/networks/cbr0/10.244.0.$n; done',
      alone: 'only a working runtime can list the pods',
    },
  ],
  'runtime/no-stray-networks': [
    { how: 'the bridge configuration of an old package', by: `echo '{}' >${CNI}/100-crio-bridge.conflist` },
    {
      how: 'a network of somebody else, before ours',
      by: `echo '{}' >${CNI}/05-mine.conflist`,
      also: { 'network/conflist': 'the runtime uses the first file, which is now another one' },
      ends: refused(/that Landfall does not know/, `rm ${CNI}/05-mine.conflist`),
    },
  ],
  'runtime/programs': [
    {
      how: 'the drop-in of an old package',
      by: `printf '[crio.runtime.runtimes.runc]\\nruntime_path = "/usr/lib/cri-o-runc/sbin/runc"\\n' >${CRIO}/01-crio-runc.conf`,
    },
    {
      how: "somebody's own drop-in",
      by: `printf '[crio.runtime.runtimes.mine]\\nruntime_path = "/opt/mine/run"\\n' >${CRIO}/50-mine.conf`,
      ends: refused(/\/opt\/mine\/run is not there/, `rm ${CRIO}/50-mine.conf`),
    },
  ],
  'runtime/state-folder': [{ how: 'the folder is gone', by: 'rm -r /var/lib/crio' }],
  'runtime/pause-image': [
    { how: 'another image', by: `sed -i 's/pause:[0-9.]*/pause:3.1/' ${CRIO}/20-landfall.conf` },
    { how: 'the file is gone', by: `rm ${CRIO}/20-landfall.conf` },
  ],
  'runtime/crictl': [
    { how: 'the file is gone', by: 'rm /etc/crictl.yaml' },
    {
      how: 'another socket',
      by: "sed -i 's#^runtime-endpoint:.*#runtime-endpoint: unix:///run/nobody.sock#' /etc/crictl.yaml",
    },
  ],
  'runtime/crio': [
    { how: 'stopped and disabled', by: 'systemctl disable -q --now crio' },
    { how: 'a configuration file changed after the start', by: `touch ${CRIO}/10-crio.conf` },
    { how: 'the socket is gone', by: 'rm /run/crio/crio.sock' },
  ],
  'runtime/answers': [
    {
      how: 'it runs but hangs',
      by: 'systemctl kill -s STOP crio',
      ends: { letGo: 'systemctl kill -s CONT crio' },
      alone: HANGS,
    },
  ],
  'runtime/kubelet-enabled': [{ how: 'not started at boot', by: 'systemctl disable -q kubelet' }],

  'runtime/whole-images': [
    {
      how: 'a program in an image is truncated, as after a power cut',
      by: `for file in /var/lib/containers/storage/overlay/*/diff/usr/local/bin/kube-controller-manager; do
  head -c 4096 "$file" >"$file.cut"; chmod 0755 "$file.cut"; mv "$file.cut" "$file"
done`,
    },
  ],

  'control-plane/kubeadm-config': [
    { how: 'every user can read the file', by: 'chmod 0644 /etc/kubernetes/landfall/kubeadm.yaml' },
    {
      how: 'a value changed by hand',
      by: "sed -i 's/nftables/iptables/' /etc/kubernetes/landfall/kubeadm.yaml",
    },
    { how: 'the file is gone', by: 'rm /etc/kubernetes/landfall/kubeadm.yaml' },
  ],
  'control-plane/config-valid': [
    {
      how: 'a kubeadm of another version, earlier on the PATH',
      by: OTHER_KUBEADM.by,
      ends: refused(/another version of kubeadm/, OTHER_KUBEADM.mend),
    },
  ],
  'control-plane/images': [
    {
      how: 'the image and the container of the scheduler are gone',
      by: `image=$(sed -n 's/^ *image: //p' /etc/kubernetes/manifests/kube-scheduler.yaml)
rm /etc/kubernetes/manifests/kube-scheduler.yaml
isGone() { crictl ps -aq --name kube-scheduler | xargs -r crictl rm -f; crictl rmi "$image"; }
await isGone`,
      also: { 'control-plane/init': 'an image in use cannot be removed, so the manifest is removed first' },
    },
  ],
  'control-plane/no-torn-files': [
    { how: 'a key is truncated', by: `truncate -s 100 ${PKI}/apiserver-kubelet-client.key` },
    {
      how: 'a kubeconfig is empty',
      by: ': >/etc/kubernetes/super-admin.conf',
      also: { 'control-plane/super-admin': 'this file must not exist' },
    },
    {
      how: 'the CA key of a running cluster is truncated',
      by: `keep ${PKI}/ca.key; truncate -s 100 ${PKI}/ca.key`,
      ends: refused(/restore \/etc\/kubernetes\/pki from a backup/, `back ${PKI}/ca.key`),
    },
  ],
  'control-plane/init': [
    {
      how: 'the ConfigMap kubelet-config is gone',
      by: 'kube -n kube-system delete configmap kubelet-config',
    },
    { how: 'the DaemonSet of kube-proxy is gone', by: 'kube -n kube-system delete daemonset kube-proxy' },
    { how: 'a kubeconfig is gone', by: 'rm /etc/kubernetes/controller-manager.conf' },
  ],
  'control-plane/kubelet': [
    { how: 'stopped', by: 'systemctl stop kubelet' },
    { how: 'the settings changed after the start', by: 'touch /var/lib/kubelet/config.yaml' },
  ],
  'control-plane/api-ready': [
    {
      how: 'its port rejects connections for a while',
      by: `nft add table inet hand; nft add chain inet hand in '{ type filter hook input priority -10; }'; nft add rule inet hand in iif lo tcp dport 6443 reject with tcp reset`,
      ends: { letGo: 'nft delete table inet hand' },
    },
  ],
  'control-plane/node': [
    {
      how: 'its status has another version while its kubelet hangs',
      by: tellOfNode('{"nodeInfo":{"kubeletVersion":"v1.20.0"}}'),
      ends: { letGo: KUBELET_GOES_ON },
    },
  ],
  'control-plane/settings': [
    {
      how: 'the DNS domain of the cluster differs from cluster.yaml',
      by: `kube -n kube-system get configmap kubeadm-config -o yaml | sed 's/dnsDomain: .*/dnsDomain: example.net/' | kube replace -f -`,
      ends: refused(
        /created with another value than cluster\.yaml/,
        `kube -n kube-system get configmap kubeadm-config -o yaml | sed 's/dnsDomain: .*/dnsDomain: cluster.local/' | kube replace -f -`,
      ),
    },
  ],
  'control-plane/certificates': [
    {
      how: 'a certificate expires in ten days',
      by: `cd ${PKI}; printf 'keyUsage=critical,digitalSignature,keyEncipherment\\nextendedKeyUsage=clientAuth\\n' >/run/hand.cnf
openssl req -new -key front-proxy-client.key -subj /CN=front-proxy-client |
  openssl x509 -req -CA front-proxy-ca.crt -CAkey front-proxy-ca.key -set_serial 77 -days 10 -extfile /run/hand.cnf -out front-proxy-client.crt`,
      alone: 'the whole control plane restarts',
    },
    {
      how: 'a renewal was interrupted before all components loaded the new certificates',
      by: ': >/etc/kubernetes/landfall/renewing',
      alone: 'the whole control plane restarts',
    },
  ],
  'control-plane/api-names': [
    {
      how: 'the certificate was replaced by one for another name',
      by: `mkdir -m 0700 /run/hand-api; ln -s ${PKI}/ca.crt ${PKI}/ca.key /run/hand-api/
kubeadm init phase certs apiserver --kubernetes-version "$(kubeadm version -o short)" --cert-dir /run/hand-api --apiserver-cert-extra-sans other.example.com
cp /run/hand-api/apiserver.key /run/hand-api/apiserver.crt ${PKI}/; rm -r /run/hand-api`,
      alone: 'kubelet does not trust the API server until the certificate is repaired',
    },
  ],
  'endpoint/kept': [
    {
      how: 'the endpoint of the cluster differs from cluster.yaml',
      by: `kube -n kube-system get configmap kubeadm-config -o yaml | sed 's/controlPlaneEndpoint: .*/controlPlaneEndpoint: 192.0.2.7:6443/' | kube replace -f -`,
      alone: 'together with another endpoint in a kubeconfig, this would be a move, which needs confirmation',
    },
    {
      how: 'the cluster has no endpoint',
      by: `kube -n kube-system get configmap kubeadm-config -o yaml | sed '/controlPlaneEndpoint: /d' | kube replace -f -`,
      alone: 'together with another endpoint in a kubeconfig, this would be a move, which needs confirmation',
    },
  ],
  'endpoint/answers': {
    cannot: 'it runs only if a kubeconfig names another endpoint: endpoint.test.ts tests this',
  },
  'endpoint/kubelet': [
    {
      how: 'its kubeconfig names the endpoint, as with older versions of kubeadm',
      by: 'sed -i "s#server: .*#server: https://$(sed -n \'s/^controlPlaneEndpoint: //p\' /etc/kubernetes/landfall/kubeadm.yaml)#" /etc/kubernetes/kubelet.conf',
    },
    {
      how: 'apply was interrupted before kubelet read its new kubeconfig',
      by: 'mkdir -p /run/landfall/unread; : >/run/landfall/unread/kubelet',
    },
  ],
  'endpoint/kubeconfigs': [
    {
      how: 'admin.conf has the address of the host',
      alone: 'together with a cluster without an endpoint, this would be a move, which needs confirmation',
      by: 'sed -i "s#server: .*#$(grep -o \'server: .*\' /etc/kubernetes/kubelet.conf)#" /etc/kubernetes/admin.conf',
    },
    {
      how: 'the scheduler uses the endpoint',
      by: 'sed -i "s#server: .*#server: https://$(sed -n \'s/^controlPlaneEndpoint: //p\' /etc/kubernetes/landfall/kubeadm.yaml)#" /etc/kubernetes/scheduler.conf',
    },
  ],
  'endpoint/cluster-info': [
    {
      how: 'the ConfigMap has another address',
      by: `kube -n kube-public get configmap cluster-info -o yaml | sed 's#server: .*#server: https://192.0.2.7:6443#' | kube replace -f -`,
    },
    { how: 'the ConfigMap is gone', by: 'kube -n kube-public delete configmap cluster-info' },
  ],
  'endpoint/kube-proxy': [
    {
      how: 'its ConfigMap has another endpoint',
      by: `kube -n kube-system get configmap kube-proxy -o yaml | sed 's#server: .*#server: https://192.0.2.7:6443#' | kube replace -f -`,
    },
    {
      how: 'apply was interrupted before the pods read the new ConfigMap',
      by: 'kube -n kube-system annotate configmap kube-proxy --overwrite landfall/kubeconfig-written=before',
    },
  ],
  'endpoint/in-pods': [
    {
      how: 'kube-proxy started when the endpoint name had another address',
      by: `sed -i "s#.* \\(api\\.[^ ]*\\).*#192.0.2.7 \\1#" /var/lib/kubelet/pods/*/etc-hosts`,
    },
  ],
  'control-plane/token-issuer': {
    cannot: 'another issuer would permanently invalidate every token in the cluster',
  },
  'control-plane/kept-settings': [
    {
      how: 'kubelets of new nodes would sign their own certificates',
      by: `kube -n kube-system get configmap kubelet-config -o yaml | sed '/serverTLSBootstrap/d' | kube replace -f -`,
    },
  ],
  'control-plane/serving-settings': [
    {
      how: 'kubelet would sign its own certificate',
      by: "sed -i '/serverTLSBootstrap/d' /var/lib/kubelet/config.yaml",
      also: { 'control-plane/kubelet': 'the settings changed after the start of kubelet' },
    },
  ],
  'control-plane/approver': [
    { how: 'the timer is stopped', by: 'systemctl stop landfall-approve.timer' },
    {
      how: 'it approves every request',
      by: "sed -i 's/return 1/return 0/' /usr/local/sbin/landfall-approve",
    },
  ],
  'control-plane/serving-address': [
    {
      how: 'the label is gone',
      by: 'kube label nodes --all node-restriction.kubernetes.io/landfall-address-',
    },
    {
      how: 'the label has another address',
      by: 'kube label nodes --all --overwrite node-restriction.kubernetes.io/landfall-address=10.9.9.9',
    },
  ],
  'control-plane/serving': [
    {
      how: 'the certificate is gone, and kubelet has restarted',
      by: `systemctl stop landfall-approve.timer
rm /var/lib/kubelet/pki/kubelet-server-current.pem; systemctl restart kubelet`,
      also: { 'control-plane/approver': 'its timer is stopped, or it would repair the certificate first' },
    },
  ],
  'control-plane/super-admin': [
    {
      how: 'the file exists again',
      by: 'kubeadm init phase kubeconfig super-admin --config /etc/kubernetes/landfall/kubeadm.yaml',
    },
  ],
  'control-plane/renewal': [
    { how: 'the timer does not start at boot', by: 'systemctl disable -q landfall-renew.timer' },
    { how: 'the program is gone', by: 'rm /usr/local/sbin/landfall-renew' },
  ],
  'serving/insisted': [
    {
      how: 'the API server accepts every kubelet certificate',
      by: apiServerWith('/--kubelet-certificate-authority=/d'),
      alone: ANEW,
    },
  ],
  'control-plane/api-ends': [
    {
      how: 'another grace period for watches',
      by: apiServerWith('s/\\(--shutdown-watch-termination-grace-period=\\).*/\\11s/'),
      alone: WHOLE_MANIFEST,
    },
    {
      how: 'no grace period for watches',
      by: apiServerWith('/--shutdown-watch-termination-grace-period=/d'),
      alone: WHOLE_MANIFEST,
    },
  ],

  'etcd/settings': [
    {
      how: 'etcd runs with a smaller quota',
      by: `sed -i 's/^    - --quota-backend-bytes=.*/    - --quota-backend-bytes=2147483648/' /etc/kubernetes/manifests/etcd.yaml
crictl ps -q --name '^kube-apiserver$' | xargs crictl stop --timeout 2
isOther() { tr '\\0' '\\n' <"/proc/$(pgrep -xo etcd)/cmdline" | grep -q =2147483648 && kube get --raw /readyz; }
await isOther`,
      alone: ANEW,
    },
  ],
  'etcd/upkeep': [
    { how: 'the program is gone', by: 'rm /usr/local/lib/landfall/etcd-upkeep' },
    {
      how: 'a line was changed by hand',
      by: 'sed -i s/sha256sum/sha1sum/ /usr/local/lib/landfall/etcd-upkeep',
    },
  ],
  'etcd/upkeep-service': [
    {
      how: 'its service is gone',
      by: 'rm /etc/systemd/system/landfall-etcd.service',
      also: { 'etcd/upkeep-timer': 'systemd has not reloaded its units' },
    },
  ],
  'etcd/upkeep-times': [
    {
      how: 'yearly instead of hourly',
      by: 'sed -i s/=hourly/=yearly/ /etc/systemd/system/landfall-etcd.timer',
      also: { 'etcd/upkeep-timer': 'systemd has not reloaded its units' },
    },
  ],
  'etcd/upkeep-timer': [
    { how: 'stopped', by: 'systemctl stop landfall-etcd.timer' },
    { how: 'not started at boot', by: 'systemctl disable -q landfall-etcd.timer' },
  ],
  'etcd/identity': [{ how: 'the file is gone', by: 'rm /etc/kubernetes/landfall/kube-system-uid' }],
  'etcd/snapshot': [{ how: 'all snapshots are gone', by: 'rm /var/backups/landfall/etcd/*.db' }],

  'network/one-plugin': [
    {
      how: 'the cluster has another plugin',
      by: `kube -n kube-system create -f - <<'END'
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: weave-net }
spec:
  selector: { matchLabels: { by: hand } }
  template:
    metadata: { labels: { by: hand } }
    spec:
      nodeSelector: { by: hand }
      containers: [{ name: weave, image: docker.io/library/nginx:1.28.0 }]
END`,
      ends: refused(/the cluster has weave/, 'kube -n kube-system delete daemonset weave-net'),
    },
  ],
  'network/flannel': [
    {
      how: 'the settings were changed by hand',
      by: `${FLANNEL} patch configmap kube-flannel-cfg -p '{"data":{"net-conf.json":"{}"}}'`,
    },
    {
      how: 'another image',
      by: `${FLANNEL} set image daemonset/kube-flannel-ds kube-flannel=ghcr.io/flannel-io/flannel:v0.1.0`,
    },
    {
      how: 'the DaemonSet and its permissions are gone',
      by: `${FLANNEL} delete daemonset kube-flannel-ds; kube delete clusterrolebinding flannel`,
    },
  ],
  'network/conflist': [
    { how: 'the file is gone', by: `rm ${CNI}/10-flannel.conflist` },
    {
      how: 'changed by hand',
      by: `sed -i 's/"hairpinMode": true/"hairpinMode": false/' ${CNI}/10-flannel.conflist`,
    },
  ],
  'network/loaded': {
    cannot: 'the node becomes NotReady, which affects all pods: preflight.test.ts tests this',
  },
  'network/bridge': [
    { how: 'the bridge is deleted', by: 'ip link delete cni0' },
    { how: 'the bridge is down', by: 'ip link set cni0 down' },
    {
      how: 'the bridge has another address',
      by: 'ip address flush dev cni0; ip address add 10.244.77.1/24 dev cni0',
    },
  ],
  'network/service-rules': {
    // kube-proxy writes all rules again as soon as a Service or its pods change, and other breaks cause that.
    cannot: 'node-truth.test.ts tests this on a node without other breaks',
  },
  'network/kube-proxy': [
    {
      how: 'its DaemonSet selects no node for a while',
      by: `kube -n kube-system patch daemonset kube-proxy -p '{"spec":{"template":{"spec":{"nodeSelector":{"by":"hand"}}}}}'
isGone() { [ "$(kube -n kube-system get daemonset kube-proxy -o 'jsonpath={.status.desiredNumberScheduled}')" = 0 ]; }
await isGone`,
      ends: {
        letGo: `kube -n kube-system patch daemonset kube-proxy --type=json -p '[{"op":"remove","path":"/spec/template/spec/nodeSelector/by"}]'`,
      },
    },
  ],
  'network/nodes-ready': [
    {
      how: 'marked as not ready while its kubelet hangs',
      by: tellOfNode(
        '{"conditions":[{"type":"Ready","status":"False","reason":"ByHand","message":"by hand"}]}',
      ),
      // Within seconds, the pods of this node are marked as not ready too. apply may then wait at kube-proxy first.
      ends: { letGo: KUBELET_GOES_ON, orAt: 'network/kube-proxy' },
      alone: HANGS,
    },
  ],
  'network/dns': [
    {
      how: 'scaled to zero for a while',
      by: 'kube -n kube-system scale deployment coredns --replicas=0',
      ends: { letGo: 'kube -n kube-system scale deployment coredns --replicas=2' },
    },
  ],
  'network/dns-answers': [
    {
      how: 'DNS requests are dropped for a while',
      by: "nft 'add table inet hand-dns; add chain inet hand-dns output { type filter hook output priority 0; }; add rule inet hand-dns output udp dport 53 drop'",
      ends: { letGo: 'nft delete table inet hand-dns' },
    },
  ],
  'network/flannel-runs': [
    {
      how: 'a pod outside the DaemonSet uses its port',
      by: `pod=$(${FLANNEL} get pods -l app=flannel -o name); ${FLANNEL} label "$pod" app- by=hand
isWaiting() { [ "$(${FLANNEL} get daemonset kube-flannel-ds -o 'jsonpath={.status.numberReady}')" = 0 ]; }
await isWaiting`,
      ends: { letGo: `${FLANNEL} delete pod -l by=hand --wait=false` },
    },
  ],

  'workloads/taint': [
    {
      how: 'the control plane has its taint again',
      by: 'kube taint node --all node-role.kubernetes.io/control-plane:NoSchedule',
    },
  ],
  'workloads/load-balancers': [
    {
      how: 'excluded from load balancers',
      by: 'kube label node --all node.kubernetes.io/exclude-from-external-load-balancers=',
    },
  ],
  'workloads/authorities': [
    {
      how: 'kubeadm reports a CA that expires in 100 days',
      by: OLD_AUTHORITY.by,
      ends: refused(/plan its replacement/, OLD_AUTHORITY.mend),
    },
  ],
  'workloads/no-proof': [
    { how: 'a cluster test was interrupted', by: 'kube create namespace landfall-proof' },
  ],
  'metrics-server/certificate': {
    cannot: 'a new certificate also changes the APIService; every creation of a cluster does both',
  },
  'metrics-server/installed': [
    { how: 'a role is gone', by: 'kube delete clusterrole system:aggregated-metrics-reader' },
  ],
  'metrics-server/ready': { cannot: 'it waits only before the first registration' },
  'metrics-server/registered': [{ how: 'it is gone', by: 'kube delete apiservice v1beta1.metrics.k8s.io' }],
  'disk/written': [
    {
      how: 'the host looks as if it had just joined',
      by: 'touch /etc/kubernetes/kubelet.conf',
    },
  ],
  'record/applied': [
    { how: 'the record is gone', by: 'kube -n kube-system delete configmap landfall-applied' },
  ],
};
