/** Landfall's own folder on a host. It contains what Landfall needs to revert its changes. */
export const STATE_FOLDER = '/var/lib/landfall';

/** Exists while Kubernetes is upgraded on this node. Its text says whether Landfall has cordoned the node. */
export const UPGRADE_NOTE = `${STATE_FOLDER}/upgrading`;

/** What a node had before its last upgrade: copies of files at their full paths, and the file `versions`. */
export const BEFORE_UPGRADE = `${STATE_FOLDER}/before-upgrade`;

/** The ports that sshd used before Landfall changed them, in one line. */
export const SSH_NOTE = `${STATE_FOLDER}/ssh-ports`;

/** A line `PATH` for each disk or folder that the cluster has taken for volumes, and a line `PATH UUID` for each OSD on a disk. */
export const STORAGE_NOTE = `${STATE_FOLDER}/storage`;

/**
 * State while sshd moves to another port. All users can read it, because any user may be the one who logs in. A reboot removes it.
 */
export const SSH_STATE = '/run/landfall-ssh';

/** State of the firewall until new rules are confirmed. A reboot removes it, and the new rules too. */
export const FIREWALL_STATE = '/run/landfall-firewall';

/** Copies and notes of the original state of the host. */
export const ORIGINALS = `${STATE_FOLDER}/before`;

/** Files of the network plugin that were downloaded from upstream. */
export const UPSTREAM = `${STATE_FOLDER}/upstream`;

/**
 * The files that Landfall writes on a host, besides those of the package manager. All of them are copied to {@link ORIGINALS} before the first
 * one is written.
 */
export const FILES = {
  hosts: '/etc/hosts',
  hostname: '/etc/hostname',
  fstab: '/etc/fstab',
  /** Sorts after the files of the system, so its values apply. */
  cloudInit: '/etc/cloud/cloud.cfg.d/99-zz-landfall.cfg',
  cloudNetwork: '/etc/cloud/cloud.cfg.d/99-zz-landfall-network.cfg',
  /** Read after /etc/default/grub and the files of cloud images. */
  grub: '/etc/default/grub.d/99-zz-landfall.cfg',
  chrony: '/etc/chrony/chrony.conf',
  chronySources: '/etc/chrony/sources.d/landfall.sources',
  journal: '/etc/systemd/journald.conf.d/99-zz-landfall.conf',
  bashrc: '/etc/bash.bashrc',
  kubectlCompletion: '/usr/local/share/bash-completion/completions/kubectl',
  kubeadmCompletion: '/usr/local/share/bash-completion/completions/kubeadm',
  crictlCompletion: '/usr/local/share/bash-completion/completions/crictl',
  /** sshd uses the first value that it reads for each setting, so these files sort before all others. */
  sshPort: '/etc/ssh/sshd_config.d/00-landfall-port.conf',
  sshRoot: '/etc/ssh/sshd_config.d/00-landfall-root.conf',
  sshPasswords: '/etc/ssh/sshd_config.d/00-landfall-passwords.conf',
  /** Sorts after `addresses.conf`, which is written by a generator of Ubuntu, so its values apply. */
  sshSocket: '/etc/systemd/system/ssh.socket.d/zz-landfall-port.conf',
  modules: '/etc/modules-load.d/landfall.conf',
  /** Sorts after `99-sysctl.conf`, the link to /etc/sysctl.conf, so its values apply at boot. */
  sysctls: '/etc/sysctl.d/99-zz-landfall.conf',
  crictl: '/etc/crictl.yaml',
  /** The cluster that this host belongs to. */
  owner: '/etc/kubernetes/landfall/cluster',
  kubeadm: '/etc/kubernetes/landfall/kubeadm.yaml',
  /** The values for Cilium's Helm chart, where Cilium is the network plugin. */
  ciliumValues: '/etc/kubernetes/landfall/cilium-values.yaml',
  /** The UID of the namespace kube-system. It identifies the cluster whose data etcd has on this host. */
  clusterUid: '/etc/kubernetes/landfall/kube-system-uid',
  /** Written when kubeadm init has finished; used only while the API server does not answer. */
  initialised: '/etc/kubernetes/landfall/initialised',
} as const;

/**
 * Files that exist only on a control plane with a virtual address. Preflight refuses a host that already has one, so there are no originals
 * to copy.
 */
export const ENDPOINT_FILES = {
  keepalived: '/etc/keepalived/keepalived.conf',
  apiReady: '/etc/keepalived/landfall-api-ready',
  unit: '/etc/systemd/system/keepalived.service.d/landfall.conf',
  haproxy: '/etc/haproxy/haproxy.cfg',
  haproxyUnit: '/etc/systemd/system/haproxy.service.d/landfall.conf',
} as const;

/** A folder with the configuration files of the API server, which its container can read. */
export const API_FOLDER = '/etc/kubernetes/landfall/apiserver';

/** The keys that encrypt Secrets. */
export const ENCRYPTION_FILE = `${API_FOLDER}/encryption.yaml`;

/** A folder with the audit log. */
export const AUDIT_FOLDER = '/var/log/kubernetes-audit';

/** The static pod manifest of the API server. kubeadm writes it. */
export const API_MANIFEST = '/etc/kubernetes/manifests/kube-apiserver.yaml';

/** The static pod manifest of etcd. kubeadm writes it. */
export const ETCD_MANIFEST = '/etc/kubernetes/manifests/etcd.yaml';

/** Kernel settings that a container of Cilium writes on every node and does not remove. */
export const CILIUM_SETTINGS = '/etc/sysctl.d/99-zzz-override_cilium.conf';

/** Files for the maintenance of etcd on a control plane. No other program uses these names. */
export const ETCD_FILES = {
  upkeep: '/usr/local/lib/landfall/etcd-upkeep',
  service: '/etc/systemd/system/landfall-etcd.service',
  timer: '/etc/systemd/system/landfall-etcd.timer',
  /** A folder with the snapshots of etcd. */
  snapshots: '/var/backups/landfall/etcd',
} as const;

/**
 * Files that only some settings in cluster.yaml need. No other program uses these names, so there are no originals to copy into
 * {@link ORIGINALS}.
 */
export const OPTIONAL_FILES = {
  /** A folder below the one that update-ca-certificates reads. */
  authorities: '/usr/local/share/ca-certificates/landfall',
  /** Later files override earlier ones, but this one only adds to a list. */
  networkManager: '/etc/NetworkManager/conf.d/99-landfall.conf',
  networkd: '/etc/systemd/networkd.conf.d/99-zz-landfall.conf',
  kubeletProxy: '/etc/systemd/system/kubelet.service.d/landfall-proxy.conf',
  /** The rules that are loaded at boot. They are saved only after a login under these rules has succeeded. */
  firewall: '/etc/landfall/firewall.nft',
  firewallUnit: '/etc/systemd/system/landfall-firewall.service',
  /** Exists while certificates are renewed, until everything that uses them has restarted. */
  renewing: '/etc/kubernetes/landfall/renewing',
  renew: '/usr/local/sbin/landfall-renew',
  approve: '/usr/local/sbin/landfall-approve',
} as const;

/** Files that a recovery of etcd writes on the hosts where it runs. */
export const RECOVERY = {
  /** What the recovery needs to continue after an interruption; removed when it has finished. */
  folder: `${STATE_FOLDER}/recovery`,
  /** The start time, in the form used in file names: `20261126T094206Z`. */
  begun: `${STATE_FOLDER}/recovery/begun`,
  /** The control plane's manifests while they are moved out of the way. */
  manifests: `${STATE_FOLDER}/recovery/manifests`,
  /**
   * When the cluster was restored from the data of this host, as written by `date -u +%FT%TZ`. Nodes that joined earlier belong to the old
   * cluster.
   */
  done: '/etc/kubernetes/landfall/recovered',
} as const;

/** Notes of the original state of the host, besides the copies of its files. */
export const NOTES = {
  /** `key = value`, one line for each kernel setting that Landfall or Kubernetes changes. */
  sysctls: `${ORIGINALS}/sysctls`,
  /** The names of the kernel modules that were loaded. */
  modules: `${ORIGINALS}/modules`,
  /** The names of the packages that were installed, or removed but not purged. */
  packages: `${ORIGINALS}/packages`,
  /** The folders of a cluster that existed before Landfall. */
  folders: `${ORIGINALS}/folders`,
  /**
   * Folders that were symbolic links, each with its target after a space. The package manager removes such a link
   * together with the package that owns its path.
   */
  links: `${ORIGINALS}/links`,
  /** Folders that existed and were empty, except for lost+found, as on a separate disk. */
  empty: `${ORIGINALS}/empty`,
  /** The original hostname of the kernel. */
  hostname: `${ORIGINALS}/hostname`,
  /** The devices and files used for swap, noted before swap is turned off. */
  swap: `${STATE_FOLDER}/swap`,
  /** `unit state active`, one line for each unit that Landfall enables or disables. */
  units: `${STATE_FOLDER}/units`,
  /** A folder with the files that hid the systemd units of packages, at their full original paths. */
  hidingUnits: `${STATE_FOLDER}/hiding-units`,
  /** A folder with the address reservations of pods of an earlier cluster. */
  podAddresses: `${STATE_FOLDER}/pod-addresses`,
  /** The package that set the clock before Landfall installed another one. */
  timeService: `${STATE_FOLDER}/time-service`,
} as const;

/** Records of what Landfall did on a host and no check can find out later. */
export const ACTION_NOTES = {
  /** Seconds since 1970 at which all packages were last upgraded. */
  upgraded: `${STATE_FOLDER}/upgraded`,
  /** The packages that were purged, so that they can be installed again. */
  purged: `${STATE_FOLDER}/purged`,
  /** The last reboot: its start (seconds since 1970), the boot ID before it, and the reason; one line each. */
  rebooted: `${STATE_FOLDER}/rebooted`,
  /** The state of the timers for updates before Landfall started them: `UNIT STATE`, one line each. */
  timers: `${STATE_FOLDER}/timers`,
} as const;

/** Folders (and a lock file) that appear while a cluster runs, besides those of the container runtimes. Reset removes those that did not exist before. */
export const FOLDERS = [
  '/etc/cni',
  '/etc/kubernetes',
  '/opt/cni',
  '/root/.kube',
  '/run/calico',
  '/run/cilium',
  '/run/flannel',
  '/run/landfall-kubectl',
  '/run/nodeagent',
  '/run/nri',
  '/run/runc',
  '/run/xtables.lock',
  '/usr/libexec/kubernetes',
  '/var/lib/calico',
  '/var/lib/cilium',
  '/var/lib/cni',
  '/var/lib/etcd',
  '/var/lib/kubelet',
  '/var/log/calico',
  '/var/log/containers',
  '/var/log/pods',
  '/var/run/kubernetes',
] as const;

/**
 * Kernel settings that Landfall, kubelet, kube-proxy or a network plugin change for the whole host, and whose original values are noted.
 * These notes are written once; a step that changes another setting notes its value itself.
 */
export const SETTINGS = [
  'net.ipv4.ip_forward',
  'net.bridge.bridge-nf-call-iptables',
  'net.bridge.bridge-nf-call-ip6tables',
  'net.ipv6.conf.all.disable_ipv6',
  'net.ipv6.conf.default.disable_ipv6',
  'fs.inotify.max_user_instances',
  'fs.inotify.max_user_watches',
  'vm.max_map_count',
  'vm.overcommit_memory',
  'vm.panic_on_oom',
  'kernel.panic',
  'kernel.panic_on_oops',
  'kernel.keys.root_maxkeys',
  'kernel.keys.root_maxbytes',
  'net.netfilter.nf_conntrack_max',
  'net.netfilter.nf_conntrack_tcp_timeout_close_wait',
  'net.netfilter.nf_conntrack_tcp_timeout_established',
  // Calico's Felix.
  'net.netfilter.nf_conntrack_acct',
  // Cilium's agent. It also disables eBPF for ordinary users; that cannot be reverted before the next reboot.
  'net.core.bpf_jit_enable',
  'net.ipv4.conf.all.rp_filter',
  'net.ipv4.fib_multipath_use_neigh',
  'kernel.timer_migration',
] as const;

/** The downloads of the add-ons on a control plane, each named by its checksum. */
export const ADDON_FILES = '/opt/landfall-addons';
