import type { Clue } from '../base/step.ts';

/*
 * kubeadm runs checks of its own, and each has a name: `[ERROR Swap]: …`. An earlier step of Landfall has already made sure of the same;
 * these clues name that step.
 */

/** Why a check of kubeadm fails. */
export const PREFLIGHT_ERRORS: readonly Clue[] = [
  {
    match: /found multiple CRI endpoints/,
    means: 'two container runtimes run on this host, and the kubeadm configuration does not name one',
    try: 'landfall apply --only preflight/other-runtime shows them; remove the one that is not needed',
    diagnosis: 'H12',
  },
  {
    match: /unknown service runtime\.v1/,
    means: 'the program on the runtime socket does not support the version of CRI that kubelet uses',
    try: 'landfall apply --only runtime; on the host: crictl version',
    diagnosis: 'H13',
  },
  {
    match: /\[ERROR CRI\]|container runtime is not running|could not connect to the container runtime/,
    means: 'kubeadm cannot connect to the container runtime',
    try: 'landfall apply --only runtime; on the host: crictl version',
    diagnosis: 'H11',
    isConsequence: true,
  },
  {
    match: /\[ERROR IsPrivilegedUser\]/,
    means: 'kubeadm does not run as root',
    try: 'landfall apply --only preflight/root',
  },
  {
    match: /\[ERROR FileContent--proc-sys-net-bridge-bridge-nf-call-/,
    means:
      'bridged packets bypass the firewall: the kernel module br_netfilter is not loaded, or its setting is off',
    try: 'landfall apply --only kernel',
    diagnosis: 'H17',
  },
  {
    match: /\[ERROR FileContent--proc-sys-net-ipv4-ip_forward\]/,
    means: 'IP forwarding is off: another program has turned it off again',
    try: 'landfall apply --only kernel/ip-forward; grep -r ip_forward /etc/sysctl.d /etc/sysctl.conf /etc/ufw 2>/dev/null',
    diagnosis: 'H18',
  },
  {
    match: /\[ERROR FileContent--proc-sys-net-ipv6-/,
    means: 'the kubeadm configuration contains IPv6 networks, but this host does not forward IPv6',
    try: 'landfall apply --only control-plane/kubeadm-config writes a configuration with IPv4 networks only',
    diagnosis: 'H18',
  },
  {
    match: /\[ERROR Swap\]|running with swap on is not supported/,
    means: 'swap is on',
    try: 'swapoff -a, and remove its line from /etc/fstab',
    diagnosis: 'H19',
  },
  {
    match: /\[ERROR (NumCPU|Mem)\]/,
    means: 'the host is too small for a control plane',
    try: 'give it at least 2 CPUs and 2 GiB of memory; landfall apply --only preflight shows what it has',
    diagnosis: 'H20',
  },
  {
    match: /\[ERROR DirAvailable--var-lib-etcd\]/,
    means: 'the data folder of etcd contains files that neither etcd nor Landfall created',
    try: 'ls -A /var/lib/etcd shows them; if nothing needs them, move them away and run landfall apply again',
    diagnosis: 'H21',
  },
  {
    match: /\[ERROR (Port-\d+|FileAvailable--|DirAvailable--)/,
    means: 'another cluster or another program already uses this port, file or folder',
    try: 'landfall apply --only preflight shows which one',
    diagnosis: 'H21',
  },
  {
    match: /\[ERROR SystemVerification\]|configured to not run on a host using cgroup v1/,
    means:
      'the host uses cgroup v1, which kubelet refuses, or its kernel lacks a feature that containers need',
    try: 'landfall apply --only preflight/cgroup; remove systemd.unified_cgroup_hierarchy=0 from the kernel command line and reboot',
    diagnosis: 'H22',
  },
  {
    match: /\[ERROR ImagePull\]/,
    means: 'an image of the control plane cannot be pulled',
    try: 'landfall apply --only control-plane/images shows why',
    diagnosis: 'H25',
    isConsequence: true,
  },
  {
    match: /\[ERROR (Service-|KubeletVersion\]|KubernetesVersion\])/,
    means: 'the versions of kubeadm, kubelet and Kubernetes do not fit together',
    try: 'landfall apply --only packages',
    diagnosis: 'H30',
  },
  {
    match: /\[ERROR FileExisting-/,
    means: 'a program that kubeadm needs is missing',
    try: 'landfall apply --only preflight/tools shows which one; landfall apply --only packages installs crictl',
  },
  {
    match: /\[ERROR HTTPProxy(CIDR)?\]/,
    means: 'kubeadm would connect to its own API server through a proxy',
    try: 'add the addresses of the nodes and both networks of the cluster to NO_PROXY in /etc/environment',
  },
  {
    match: /\[ERROR ExternalEtcdVersion\]/,
    means: 'the kubeadm configuration names an external etcd; with Landfall, etcd runs on the control planes',
    try: 'landfall apply --only control-plane/kubeadm-config',
  },
  {
    match: /\[ERROR (Hostname)\]/,
    means: 'the name of the host is not a valid node name',
    try: 'landfall apply --only names/hostname',
    diagnosis: 'H97',
  },
];

/** Warnings of kubeadm. They are named as the cause only when no other clue matches. */
export const PREFLIGHT_WARNINGS: readonly Clue[] = [
  {
    match: /sandbox image .* inconsistent/,
    means: 'the runtime starts pods with another pause image than kubeadm expects',
    try: 'landfall apply --only runtime; look for another configuration file of the runtime that overrides the one of Landfall',
    diagnosis: 'H28',
    isConsequence: true,
  },
  {
    match: /\[WARNING ContainerRuntimeVersion\]|update your container runtime to a version that supports/,
    means: 'the runtime is too old to report its cgroup driver to kubelet',
    try: 'landfall apply --only packages installs a version that fits this Kubernetes',
    diagnosis: 'H29',
    isConsequence: true,
  },
  {
    match: /\[WARNING Firewalld\]|firewalld is active/,
    means:
      'firewalld is active: it blocks the ports of Kubernetes, and deletes the rules of other programs when it reloads',
    try: 'systemctl disable --now firewalld, or open the ports of the cluster in it',
    diagnosis: 'H24',
    isConsequence: true,
  },
  {
    match: /\[WARNING HTTPProxy(CIDR)?\]/,
    means: 'kubeadm connects to its own API server, or to the networks of the cluster, through a proxy',
    try: 'add the addresses of the nodes and both networks of the cluster to NO_PROXY in /etc/environment',
    isConsequence: true,
  },
  {
    match: /\[WARNING Hostname\]/,
    means: 'the name of the node has no address: neither DNS nor /etc/hosts contains it',
    try: 'add a line to /etc/hosts with the address and the name of the node; the address must not be 127.0.1.1',
    diagnosis: 'H23',
    isConsequence: true,
  },
];
