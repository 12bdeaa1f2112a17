import { API_CLUES, IMAGE_CLUES } from '../base/clues.ts';
import type { InstalledPlugin } from '../../model/plugin-release.ts';
import { PLUGIN_MARKS } from '../base/plugin.ts';
import type { Clue } from '../base/step.ts';
import { DEFAULT_FAMILY } from '../os/families.ts';

/** How to find out why the plugin does not work. `undefined` stands for a plugin that Landfall does not install. */
function look(plugin: InstalledPlugin | undefined): string {
  if (plugin === undefined)
    return 'install the network plugin; if it is installed, kubectl get pods -A -o wide shows the state of its pods';
  const { namespace, daemonSet } = PLUGIN_MARKS[plugin];
  return `kubectl -n ${namespace} get pods -o wide; kubectl -n ${namespace} logs daemonset/${daemonSet} --all-containers --prefix --tail 20`;
}

/** Error messages of Calico. */
const CALICO_CLUES: readonly Clue[] = [
  {
    match: /ClusterInformation: connection is unauthorized/,
    means:
      'the credentials of Calico on the node are not accepted: they have expired, the clock is wrong, or they are from an earlier cluster',
    try: 'date; then kubectl -n calico-system rollout restart daemonset/calico-node, which writes new credentials',
    diagnosis: 'H45',
  },
  {
    match: /stat \/var\/lib\/calico\/nodename: no such file/,
    means: 'calico-node does not run on that node, or has not finished starting',
    try: 'kubectl -n calico-system get pods -o wide -l k8s-app=calico-node; the logs of the pod show what it waits for',
    diagnosis: 'H46',
    isConsequence: true,
  },
  {
    match: /BIRD is not ready|BGP not established/,
    means:
      'nodes cannot exchange routes over BGP: port 179 is blocked between them, or a node announces a wrong address',
    try: 'allow TCP 179 between the nodes; kubectl get nodes -o yaml | grep projectcalico.org/IPv4Address shows what each node announces',
    diagnosis: 'H47',
  },
];

/** Error messages of Cilium. */
const CILIUM_CLUES: readonly Clue[] = [
  {
    match: /KVStore:.*Failure|Kubernetes:\s+(Failure|Disabled)|Unable to contact k8s api-server/i,
    means: 'Cilium cannot reach the API server: without kube-proxy it uses the address in its own settings',
    try: 'on the node: run getent hosts and curl -k with the host and port of k8sServiceHost in /etc/kubernetes/landfall/cilium-values.yaml',
    diagnosis: 'H34',
  },
  {
    match: /(unable|failed) to (load|attach|compile).*(bpf|program|eBPF)|verifier error|BPF template object/i,
    means:
      'the kernel rejects the programs of Cilium: it is too old, or was built without a feature that they need',
    try: 'uname -r (5.10 or newer); kubectl -n kube-system logs daemonset/cilium -c cilium-agent | grep -i -e bpf -e kernel',
  },
  {
    match:
      /container not found \("cilium-agent"\)|no pods available|not have a host assigned|daemon unreachable/,
    means: 'no Cilium agent runs yet, or it has just stopped',
    try: look('cilium'),
  },
];

/** Messages of kubelet, the runtime and CNI programs when pods get no network. */
const NETWORK_CLUES: readonly Clue[] = [
  {
    match: /failed to initialize top level QOS containers|cgroup driver.*(different|mismatch)/,
    means: 'kubelet and the container runtime use different cgroup drivers',
    try: 'grep cgroupDriver /var/lib/kubelet/config.yaml must say systemd; landfall apply --only runtime checks the runtime',
    diagnosis: 'H50',
  },
  {
    match: /CIDRNotAvailable|pod cidr not assigned/,
    means: 'the pod network has no free subnet for this node',
    try: 'a /16 has room for 256 nodes with a /24 each; a larger network.pods must be chosen before the cluster is created',
    diagnosis: 'H49',
  },
  {
    match: /no IP addresses available in range set/,
    means:
      'all pod addresses of the node are taken. Addresses of pods that no longer exist are freed only when the runtime removes such a pod properly',
    try: 'on the node: ls /var/lib/cni/networks/* shows the addresses, crictl pods the pods; landfall apply --only runtime/free-addresses frees the others',
  },
  {
    match: /"(?<BRIDGE>\S+)" already has an IP address different from/,
    means: 'the bridge BRIDGE has the address of an earlier cluster',
    try: 'on the node: ip link delete BRIDGE; the network plugin creates it again for the next pod',
    diagnosis: 'H21',
  },
  {
    match: /(unable to find|no) default route/i,
    means: 'the node has no default route, which the network plugin needs to find the network card',
    try: 'on the node: ip route; add a default route to the network configuration of the host, even one without a working gateway',
  },
  {
    match: /failed to find plugin "([^"]+)" in path/,
    means: 'the network configuration names a program that is not in /opt/cni/bin',
    try: `ls -l /opt/cni/bin; ${DEFAULT_FAMILY.byHand.reinstall} kubernetes-cni restores the common programs, a restart of the plugin’s pod its own`,
    diagnosis: 'H37',
  },
  {
    match: /\/opt\/cni\/bin\/\S+: permission denied/,
    means: 'the node cannot run programs in /opt/cni/bin: the file system is mounted with noexec',
    try: 'findmnt -T /opt/cni/bin shows the mount options; remove noexec in /etc/fstab, then mount -o remount,exec MOUNT',
  },
  {
    match: /exec format error/,
    means: 'the program was built for another processor architecture than the node has',
    try: 'uname -m; use an image for this architecture',
  },
  {
    match: /https:\/\/[\d.]+:443\/api.*(i\/o timeout|no route to host|connection refused|deadline exceeded)/,
    means:
      'a pod cannot reach the API server by its Service address: kube-proxy does not run on the node, or other firewall rules come first',
    try: 'on the node: crictl ps -a --name kube-proxy; nft list ruleset | grep -B 3 -e drop -e reject -e KUBE-SEP',
    diagnosis: 'H52',
  },
  {
    match: /plugin\/loop: Loop/,
    means:
      "CoreDNS forwards to itself: the host's resolv.conf names a resolver on the host's own loopback address",
    try: 'let resolvConf of the kubelet configuration name a file with real name servers (/run/systemd/resolve/resolv.conf)',
    diagnosis: 'H51',
  },
  {
    match: /plugin\/forward: no nameservers found/,
    means: "CoreDNS has no name server to forward to: the host's resolv.conf names none",
    try: 'add a line nameserver ADDRESS to /etc/resolv.conf of the host, then: kubectl -n kube-system rollout restart deployment/coredns',
    diagnosis: 'H51',
  },
  {
    match: /bridge-nf-call-iptables: no such file/,
    means: 'the kernel module br_netfilter is not loaded, which flannel needs',
    try: 'landfall apply --only kernel',
    diagnosis: 'H17',
  },
];

/** Messages that appear when the plugin does not run. The cause is elsewhere. */
function consequences(plugin: InstalledPlugin | undefined): readonly Clue[] {
  const clues: readonly Clue[] = [
    {
      match: /No CNI configuration file in|NetworkPluginNotReady|cni plugin not initialized/,
      means: 'no network plugin has written its configuration on the node yet',
      try: `${look(plugin)}${plugin === undefined ? '' : '; its init containers write the file: look at them first'}`,
      diagnosis: 'H37',
    },
    {
      match: /open \/run\/flannel\/subnet\.env: no such file/,
      means: 'flannel does not run on the node, or has not finished starting',
      try: look(plugin),
      diagnosis: 'H40',
    },
    {
      match: /untolerated taint.*node\.kubernetes\.io\/not-ready/,
      means: 'the node is not ready, so the scheduler puts no pod there',
      try: 'kubectl describe node shows why the node is not ready',
      diagnosis: 'H38',
    },
    {
      match: /untolerated taint.*node-role\.kubernetes\.io\/control-plane/,
      means: 'no node accepts ordinary workloads: control planes have a taint that keeps them away',
      try: 'set workloads: true on the node in cluster.yaml, or add a worker',
      diagnosis: 'H39',
    },
    {
      match: /failed to pull container image|ErrImagePull|ImagePullBackOff/,
      means: 'a node cannot pull an image of the plugin',
      try: `${look(plugin)}; kubectl describe on the pod shows the answer of the registry; on the node: crictl pull IMAGE`,
    },
    {
      match: /failed to create pod network sandbox|FailedCreatePodSandBox|plugin type="[^"]+" failed \(add\)/,
      means:
        'the plugin gives pods no network on that node. Pods that use the network of the host run, such as the control plane; all others wait',
      try: look(plugin),
      diagnosis: 'H40',
    },
    {
      match: /[Bb]ack-off (?:\S+ )?restarting failed container[ =](?<CONTAINER>[\w-]+)/,
      means: 'the container CONTAINER stops again after each start',
      try: 'kubectl logs --previous on its pod shows why',
    },
  ];
  return clues.map((clue) => ({ ...clue, isConsequence: true }));
}

/** Why a node is not ready, or its pods have no network. */
export function pluginClues(plugin: InstalledPlugin | undefined): readonly Clue[] {
  return [
    ...NETWORK_CLUES,
    ...(plugin === 'calico' ? CALICO_CLUES : []),
    ...(plugin === 'cilium' ? CILIUM_CLUES : []),
    ...IMAGE_CLUES,
    ...API_CLUES,
    ...consequences(plugin),
  ];
}
