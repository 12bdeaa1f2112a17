import { command, done, field, otherwise, step } from './answer.ts';
import type { Subject } from './item.ts';

export const NETWORK: Subject = {
  title: 'DNS and network',
  defaults: [
    {
      id: 'C55',
      what: 'Both pods of CoreDNS start on the first node',
      consequence: 'One reboot stops DNS in the whole cluster.',
      answer: done`${step('network/dns-spread')} moves one pod. ${step('settings/coredns')} keeps new pods apart, and lets a drain stop only one at a time (${field('coredns.spread')}, ${field('coredns.replicas')}).`,
    },
    {
      id: 'C56',
      what: 'An upgrade replaces the Deployment of CoreDNS',
      consequence: 'Its pods can land on one node again.',
      answer: done`${step('upgrade/node', 'corednsdeployment')} passes ${field('coredns.spread')} to kubeadm as a patch. Changes of your own to this Deployment are still lost.`,
    },
    {
      id: 'C57',
      what: 'CoreDNS forwards to the name servers of its host',
      consequence: 'If that is 127.0.0.1, CoreDNS asks itself and crashes.',
      answer: done`${step('preflight/resolver')} checks the name servers that pods will get, and ${step('proof/dns-outside')} resolves a name through them.`,
    },
    {
      id: 'C58',
      what: 'Pods get only the first three name servers of the host',
      consequence: 'Names that only the fourth server knows are not found.',
      answer: otherwise`The C library of the host has the same limit. To give pods another list, set resolvConf in ${field('kubelet.config')}.`,
    },
    {
      id: 'C59',
      what: 'A pod tries each external name in the search domains first, and nodes have no DNS cache',
      consequence: 'Each lookup takes several requests.',
      answer: otherwise`Short names of Services need the search domains, and NodeLocal DNSCache writes only iptables rules. Set ndots in the dnsConfig of a busy workload, or raise ${field('coredns.replicas')}.`,
    },
    {
      id: 'C60',
      what: 'The usual networks for pods and Services overlap with those of offices and VPNs',
      consequence: 'Nodes cannot reach hosts in these ranges, and you cannot change them later.',
      answer: done`${command('init')} proposes free ones for ${field('network.pods')} and ${field('network.services')}. ${step('preflight/networks')} compares them with the routes of every host.`,
    },
    {
      id: 'C61',
      what: 'kubeadm checks IP forwarding only once',
      consequence: 'After a reboot, pods cannot reach each other.',
      answer: done`${step('kernel/ip-forward')} and ${step('kernel/br-netfilter')} make the settings permanent.`,
    },
    {
      id: 'C62',
      what: 'The distribution decides about reverse path filtering',
      consequence:
        'With strict filtering, a host with several networks drops answers that arrive on another device.',
      answer: otherwise`The right value depends on your routes, and Cilium sets its own. ${step('preflight/pairs')} and ${step('proof/pod-to-pod')} find lost packets.`,
    },
    {
      id: 'C63',
      what: 'The table of connections has 32,768 entries for each CPU',
      consequence: 'A busy node drops new connections, and the kernel logs "table full".',
      answer: otherwise`That is enough for most nodes, and each entry takes memory. Raise conntrack in ${field('kubeProxy.config')}.`,
    },
    {
      id: 'C64',
      what: 'A user can have 128 inotify instances',
      consequence: 'kubectl logs -f and log collectors fail with "too many open files".',
      answer: done`${step('kernel/inotify-instances')}, ${step('kernel/inotify-watches')} and ${step('kernel/map-count')} raise the limits (${field('host.limits')}).`,
    },
    {
      id: 'C65',
      what: 'Some images come with an active firewall',
      consequence: 'Nodes join, but their pods cannot reach each other.',
      answer: done`${step('preflight/firewall')} names the rule that would block the cluster, and ${step('preflight/pairs')} tests the ports between the hosts.`,
    },
    {
      id: 'C66',
      what: 'Each node guesses the MTU of its pods',
      consequence: 'Connections open, and then hang at the first large packet.',
      answer: done`All nodes get the smallest MTU, or ${field('network.mtu')}. ${step('preflight/pod-mtu')} checks that it fits.`,
    },
    {
      id: 'C67',
      what: 'kubeadm installs no load balancer, storage, ingress or metrics',
      consequence: 'Services of type LoadBalancer and volume claims stay Pending.',
      answer: otherwise`${field('platform')} installs a load balancer, an ingress controller, storage and monitoring. ${step('metrics-server/installed')} makes kubectl top work (${field('metrics.server')}). The usual add-ons that need the host are in ${field('admission.exempt')}.`,
    },
  ],
};
