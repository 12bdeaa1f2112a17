import { command, done, field, otherwise, step } from './answer.ts';
import type { Subject } from './item.ts';

export const HOSTS: Subject = {
  title: 'Hosts',
  defaults: [
    {
      id: 'C68',
      what: 'Nothing keeps the clocks together',
      consequence: 'Hosts reject new certificates as not yet valid.',
      answer: done`${step('time/running')} runs chrony, and ${step('time/synchronised')} checks the offset (${field('host.time')}).`,
    },
    {
      id: 'C69',
      what: 'Automatic updates restart services',
      consequence: 'All nodes restart their runtime or lose their routes on the same morning.',
      answer: done`${step('updates/settings')} allows only security updates, without reboots (${field('host.unattended')}). ${step('updates/needrestart')} and ${step('devices/networkd')} protect services and routes. ${command('patch')} reboots one node at a time.`,
    },
    {
      id: 'C70',
      what: 'apt upgrade also upgrades kubelet',
      consequence: 'kubelet becomes newer than the API server, which is not supported.',
      answer: done`${step('packages/hold')} holds the packages. Only ${command('upgrade')} changes them.`,
    },
    {
      id: 'C71',
      what: 'The package of CRI-O does not enable its service',
      consequence: 'The node is gone after its first reboot.',
      answer: done`${step('runtime/crio')} and ${step('runtime/kubelet-enabled')} start both services at boot.`,
    },
    {
      id: 'C72',
      what: 'Old files in /etc/cni/net.d stay in use',
      consequence: 'The node is Ready, but its pods get addresses that other nodes cannot reach.',
      answer: done`${step('runtime/no-stray-networks')} removes them, and ${step('proof/addresses')} checks the address of a real pod.`,
    },
    {
      id: 'C73',
      what: 'The runtime and kubeadm use different pause images',
      consequence: 'Without internet access, no pod starts.',
      answer: done`${step('runtime/pause-image')} and ${step('runtime/containerd-config')} set the image of kubeadm.`,
    },
    {
      id: 'C74',
      what: 'kubeadm asks the internet for the newest version',
      consequence: 'Two clusters from the same file differ.',
      answer: done`landfall.lock records the exact version for ${field('kubernetes')}, and ${step('control-plane/kubeadm-config', 'kubernetesVersion')} uses it.`,
    },
    {
      id: 'C75',
      what: 'Settings are in ConfigMaps, in files and in flags',
      consequence: 'Changes by hand are lost at an upgrade, and new nodes differ from old ones.',
      answer: done`All three come from cluster.yaml, with ${field('apiServer.args')} and ${field('kubelet.config')} for your own. ${step('control-plane/kept-settings')} updates the ConfigMaps, and ${step('upgrade/own-flags')} finds flags that were added by hand.`,
    },
    {
      id: 'C76',
      what: 'Images are pulled without a login',
      consequence: 'Registries limit or block the address, and pods show ImagePullBackOff.',
      answer: done`${step('preflight/registries')} tests the access from each host. ${field('registries')} sets mirrors and logins.`,
    },
    {
      id: 'C77',
      what: 'Workers know only one address of the API server',
      consequence: 'When it fails, all nodes become NotReady.',
      answer: otherwise`A proxy on each node would be one more program to maintain. With ${field('endpoint.virtualIP')}, ${step('endpoint/running')} moves the address to a healthy control plane within seconds.`,
    },
    {
      id: 'C78',
      what: 'multipathd claims new disks',
      consequence: 'Volumes fail to mount with "already mounted or busy".',
      answer: done`${step('system/purged')} removes it unless it is in use (${field('host.purge')}).`,
    },
    {
      id: 'C79',
      what: 'On Ubuntu, AppArmor stops an old runtime from sending signals to containers',
      consequence: 'Pods stay Terminating.',
      answer: done`${step('packages/installed')} installs a current runtime, and ${step('proof/cleaned')} checks that pods stop.`,
    },
    {
      id: 'C80',
      what: 'kubeadm upgrade leaves a copy of the data of etcd in /etc/kubernetes/tmp',
      consequence: 'The disk fills up over the years.',
      answer: done`${step('upgrade/manifests')} replaces that part of kubeadm. ${step('upgrade/snapshot')} keeps one snapshot, from the last upgrade.`,
    },
  ],
};
