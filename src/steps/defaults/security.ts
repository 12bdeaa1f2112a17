import { command, done, field, otherwise, step } from './answer.ts';
import type { Subject } from './item.ts';

export const SECURITY: Subject = {
  title: 'Security',
  defaults: [
    {
      id: 'C19',
      what: 'Secrets are stored in etcd as plain text',
      consequence: 'Every snapshot of etcd contains all passwords of the cluster.',
      answer: done`${step('secrets/key')} creates a key, ${step('secrets/active')} uses it, and ${step('secrets/rewritten')} encrypts existing Secrets. ${step('etcd/upkeep')} saves the keys beside each snapshot. ${command('secrets rotate')} replaces the key, and ${field('secrets.encryption')} turns encryption off.`,
    },
    {
      id: 'C20',
      what: 'Every namespace can run privileged pods',
      consequence: 'The right to create a pod gives root access to the nodes.',
      answer: done`${step('settings/pod-security', 'enforce: baseline')} refuses such pods in namespaces without a label. ${field('admission.podSecurity')} sets the level, and ${field('admission.exempt')} the exceptions. In a running cluster, ${step('settings/existing-namespaces')} first labels the existing namespaces.`,
    },
    {
      id: 'C21',
      what: 'The API server accepts requests without a login',
      consequence: 'Every client can read the version, and one careless RBAC rule opens the cluster.',
      answer: otherwise`Health checks and joining hosts need such requests, and some tools read the version in this way. With ${field('apiServer.anonymous')}, ${step('settings/anonymous')} allows only the first two.`,
    },
    {
      id: 'C22',
      what: 'kubeadm adds only the admission plugin NodeRestriction',
      consequence: 'A pod can run the private image of another tenant if its node has already pulled it.',
      answer: otherwise`With AlwaysPullImages, no pod starts while the registry is down. ${field('admission.plugins')} adds it, and others.`,
    },
    {
      id: 'C23',
      what: 'Containers run without seccomp',
      consequence: 'A container can use every system call to attack the kernel.',
      answer: done`${step('settings/kubelet', 'seccompDefault: true')} gives containers the default profile of the runtime. A pod can ask for Unconfined in a privileged namespace. ${field('kubelet.seccomp')} turns it off.`,
    },
    {
      id: 'C24',
      what: 'A pod can have any number of processes',
      consequence: 'After a fork bomb, sshd and kubelet cannot start a process.',
      answer: done`${step('settings/kubelet', 'podPidsLimit: 4096')} limits each pod. ${field('kubelet.podPids')} sets the number.`,
    },
    {
      id: 'C25',
      what: 'The runtime accepts images without a signature',
      consequence: 'A registry or a mirror can replace an image unnoticed.',
      answer: otherwise`Most public images have no signature, and only you know which keys to trust. ${step('control-plane/images')} compares the images of the control plane with their digests in landfall.lock.`,
    },
    {
      id: 'C26',
      what: 'The API server, kubelet and etcd can be reached from every network',
      consequence: 'On a public address, scanners try every new attack on them.',
      answer: otherwise`All three require a login. A firewall would also block the other services of your hosts, so you must ask for it: with ${field('firewall.mode')} and ${field('firewall.admins')}, ${step('firewall/rules')} closes the ports.`,
    },
    {
      id: 'C27',
      what: 'The components accept TLS 1.2 with the default ciphers of Go',
      consequence: 'An audit may demand a fixed list.',
      answer: otherwise`Each release of Go removes weak ciphers, while a fixed list stays old. Set tls-min-version or tls-cipher-suites in ${field('apiServer.args')}, and tlsMinVersion in ${field('kubelet.config')}.`,
    },
    {
      id: 'C28',
      what: 'Nothing checks the modes of keys and kubeconfigs',
      consequence: 'After a copy by hand, every user of the host can act as an administrator.',
      answer: done`${step('settings/file-modes')} makes them readable only by root. ${field('secrets.fileModes')} turns this off.`,
    },
  ],
};
