import { command, done, field, otherwise, step } from './answer.ts';
import type { Subject } from './item.ts';

export const NODES: Subject = {
  title: 'kubelet and nodes',
  defaults: [
    {
      id: 'C36',
      what: 'Pods may use all memory and CPU of a node',
      consequence: 'sshd and kubelet stop answering, and the node becomes NotReady.',
      answer: done`${step('settings/kubelet', 'systemReserved')} reserves a part that grows with the memory of the node (${field('kubelet.reserved')}).`,
    },
    {
      id: 'C37',
      what: 'kubelet evicts pods when 100 MiB of memory are left',
      consequence: 'On a large node, the kernel kills processes before kubelet notices.',
      answer: done`${step('settings/kubelet', 'memory.available')} adds 16 MiB for each GiB, up to 1 GiB, and keeps the limits for disks (${field('kubelet.reserved')}).`,
    },
    {
      id: 'C38',
      what: 'kubelet deletes unused images and evicts pods at the same 85 percent of the disk',
      consequence: 'Pods are evicted although old images take the space.',
      answer: otherwise`With a lower limit, kubelet can delete the images that Landfall has just pulled for an upgrade. If your disks have room for both, set ${field('kubelet.imageCleanupPercent')}.`,
    },
    {
      id: 'C39',
      what: 'The mode of kube-proxy is not recorded',
      consequence:
        'An upgrade can change the mode, and old rules then send connections to pods that are gone.',
      answer: done`${step('control-plane/kubeadm-config', 'mode: nftables')} records it, and ${step('network/service-rules')} checks its rules. ${field('kubeProxy.config')} refuses another mode.`,
    },
    {
      id: 'C40',
      what: 'A node runs at most 110 pods, and has a /24 for them',
      consequence: 'On a large node, pods stay Pending while memory is free.',
      answer: otherwise`Kubernetes is tested with 110. ${field('kubelet.maxPods')} allows up to 250, which fit into the /24.`,
    },
    {
      id: 'C41',
      what: 'A node pulls one image at a time',
      consequence: 'One large image delays all other new pods.',
      answer: otherwise`Parallel pulls compete with etcd and your databases for the disk. ${field('kubelet.parallelPulls')} allows them, also for single nodes.`,
    },
    {
      id: 'C42',
      what: 'The log of a container is rotated at 10 MiB',
      consequence: 'kubectl logs shows only the last minutes of a busy pod.',
      answer: done`${step('control-plane/kubeadm-config', 'containerLogMaxSize: 50Mi')} raises the size (${field('host.containerLogs')}).`,
    },
    {
      id: 'C43',
      what: 'kubelet does not stop pods when the host shuts down',
      consequence: 'Pods get requests until they are killed, and their preStop hooks do not run.',
      answer: done`${step('settings/kubelet', 'shutdownGracePeriod: 30s')} delays the shutdown. ${field('kubelet.shutdownSeconds')} sets the time, also above the 30 seconds that unattended-upgrades allows.`,
    },
    {
      id: 'C44',
      what: 'Pods stay on a dead node for five minutes',
      consequence: 'A workload with one pod is down for about six minutes.',
      answer: done`${step('settings/kube-apiserver', '--default-unreachable-toleration-seconds=60')} shortens that to about two (${field('apiServer.failoverSeconds')}). Pods of a StatefulSet move only after ${command('node remove worker-2')}.`,
    },
    {
      id: 'C45',
      what: 'kubelet does not start while swap is on',
      consequence: 'The node is gone after its first reboot.',
      answer: done`${step('swap/off')} disables swap, and ${step('swap/fstab')} and ${step('swap/units')} keep it off (${field('host.swap')}).`,
    },
    {
      id: 'C46',
      what: 'kubelet and containerd use different cgroup drivers',
      consequence: 'Pods restart every few minutes.',
      answer: done`${step('control-plane/kubeadm-config', 'cgroupDriver: systemd')} and ${step('runtime/containerd-config')} set the same driver. CRI-O already uses it.`,
    },
    {
      id: 'C47',
      what: 'Some hosts still boot with cgroup v1',
      consequence: 'kubelet does not start.',
      answer: done`${step('preflight/cgroup')} reports it before anything is installed.`,
    },
    {
      id: 'C48',
      what: 'A node uses the address of its default route',
      consequence: 'etcd and pods send their traffic over the public network.',
      answer: done`${step('control-plane/kubeadm-config', 'node-ip')} sets the address from ${field('nodes[].internalAddress')}, and ${step('preflight/address')} checks that the host has it.`,
    },
    {
      id: 'C49',
      what: 'The hostname is the name of the node',
      consequence: 'After cloud-init has renamed the host, the API server rejects its kubelet.',
      answer: done`The node has the name in ${field('nodes[].name')}. ${step('names/hostname')} and ${step('names/cloud-init')} keep the hostname the same.`,
    },
    {
      id: 'C50',
      what: 'Cloned machines have the same machine ID',
      consequence: 'They get the same address from DHCP, and network plugins confuse them.',
      answer: done`${step('preflight/identity')} compares the identifiers of all hosts.`,
    },
    {
      id: 'C51',
      what: 'Control planes accept no workloads, and load balancers leave them out',
      consequence: 'In a small cluster pods stay Pending, and MetalLB announces no address.',
      answer: done`With ${field('nodes[].workloads')}, ${step('workloads/taint')} removes the taint and ${step('workloads/load-balancers')} the label.`,
    },
    {
      id: 'C52',
      what: 'Up to 12,500 finished pods are kept',
      consequence: 'Lists of pods become slow.',
      answer: otherwise`A deleted pod loses its log, which may be the only trace of a failed Job. Set terminated-pod-gc-threshold in ${field('controllerManager.args')}.`,
    },
    {
      id: 'C53',
      what: 'kubelet changes six kernel settings when it starts',
      consequence: 'The host reboots after a kernel error, although your own settings say otherwise.',
      answer: otherwise`A node that reboots is better than one that hangs. With protectKernelDefaults in ${field('kubelet.config')}, ${step('settings/kubelet')} sets the same values at boot, and kubelet only checks them.`,
    },
    {
      id: 'C54',
      what: 'Clients stay with one API server for ever',
      consequence: 'After a restart of the others, one API server has all the load.',
      answer: otherwise`With a virtual address, one API server has all clients anyway. Behind a load balancer, set goaway-chance: 0.001 in ${field('apiServer.args')}.`,
    },
  ],
};
