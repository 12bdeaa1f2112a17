import type { NetworkPlugin } from '../../model/cluster.ts';
import type { ApplyFlags } from '../change/request.ts';
import { type Argument, command } from '../arguments/command.ts';
import type { ExplainFlags } from '../commands/explain.ts';
import { booleanFlag, patience, OLDER_FILE_TEXT, repeatableFlag, textFlag } from '../base/flags.ts';
import type { HostsTrustFlags } from '../commands/hosts-trust.ts';
import type { InitFlags } from '../commands/init.ts';
import type { KubeconfigFlags } from '../commands/kubeconfig.ts';
import { nodeNames, partNames, sshHostNames, stepNames } from '../arguments/proposals.ts';
import type { PatchFlags } from '../commands/patch.ts';
import type { PlanFlags } from '../commands/plan.ts';
import type { ResetFlags } from '../commands/reset.ts';
import type { RunbookFlags } from '../commands/runbook.ts';
import type { StatusFlags } from '../commands/status.ts';
import type { UpgradeFlags } from '../commands/upgrade.ts';

/*
 * The arguments, flags and help texts of the commands. The code of a command is in its own file, which `load` imports when the
 * command runs. This keeps startup fast.
 */

/** A copy of the list in the model, which is not loaded at startup. */
const PLUGINS = ['flannel', 'calico', 'cilium', 'none'] as const satisfies readonly NetworkPlugin[];

const only = repeatableFlag('Only this phase, step, or group of steps', 'PHASE|STEP', partNames);
const node = repeatableFlag('Only this node', 'NAME', nodeNames);

export const init = command<InitFlags>({
  brief: 'Create a cluster.yaml',
  more:
    'Asks for missing values, checks the first host, and proposes networks that do not overlap with those around it.\n' +
    'If this machine does not know the host yet, init shows its SSH key fingerprints and saves the key that you accept.\n' +
    'With --yes, or without a terminal, init uses the defaults and does not connect to unknown hosts. No host is changed.',
  examples: [
    ['init', 'asks a few questions; Enter accepts the default'],
    ['init ops@10.0.0.11', 'a one-node cluster on the host with this address'],
    ['init cp-0=10.0.0.11 --name harbour --yes', 'no questions, for scripts'],
    ['init cp-0=10.0.0.11 worker-0=10.0.0.21', 'several hosts; names that begin with cp- are control planes'],
    ['init --name harbour --lab lab', 'a cluster on all hosts of a lab'],
  ],
  flags: {
    name: textFlag('Name of the cluster (default: name of the folder)', 'NAME'),
    address: textFlag('Same as HOST', 'ADDRESS'),
    node: textFlag('Name of the node (default: the hostname, or cp-0)', 'NAME'),
    user: textFlag('SSH user (default: from your ssh_config)', 'NAME'),
    sshConfig: textFlag('ssh_config to use instead of your own', 'FILE'),
    kubernetes: textFlag('Minor or exact version (default: 1.36)', 'VERSION'),
    plugin: {
      kind: 'enum',
      values: PLUGINS,
      optional: true,
      brief: 'Network plugin (default: calico; in a lab, flannel)',
    },
    virtualIp: textFlag('Free address that several control planes share', 'ADDRESS'),
    lab: textFlag('Use the hosts of this lab', 'NAME'),
    offline: booleanFlag('Do not connect to any host'),
    yes: booleanFlag('Do not ask; use the defaults'),
    force: booleanFlag('Replace an existing file'),
  },
  aliases: { y: 'yes' },
  rest: {
    placeholder: 'HOST',
    brief: '[NAME=][USER@]ADDRESS[:PORT]: an IPv4 address, a DNS name, or an alias from your ssh_config',
    optional: true,
    propose: sshHostNames,
  },
  load: async () => (await import('../commands/init.ts')).init,
});

export const validate = command<object>({
  brief: 'Check cluster.yaml and landfall.lock without connecting to hosts',
  examples: [
    ['validate', 'all problems at once, each with its line'],
    ['validate -f staging.yaml --json', 'the same as JSON'],
  ],
  flags: {},
  ends: {
    2: 'the file has errors',
    5: 'the version in cluster.yaml is lower than in landfall.lock',
  },
  load: async () => (await import('../commands/validate.ts')).validate,
});

export const plan = command<PlanFlags>({
  brief: 'Show what apply would change on each host; changes nothing',
  examples: [
    ['plan', 'what differs from cluster.yaml, in short'],
    ['plan --out harbour.plan', 'also save the plan, for landfall apply harbour.plan'],
    ['plan --exit-code', 'exits with 3 if there are changes'],
  ],
  flags: {
    only,
    node,
    full: booleanFlag('Show every difference in full'),
    out: textFlag('Also save the plan to this file', 'FILE'),
    exitCode: booleanFlag('Exit with 3 if there are changes'),
  },
  ends: {
    0: 'the plan was created, with or without changes',
    3: 'there are changes, and --exit-code was given',
  },
  load: async () => (await import('../commands/plan.ts')).plan,
});

export const apply = command<ApplyFlags>({
  brief: 'Apply cluster.yaml to the hosts, then test the cluster',
  more:
    'Shows the plan, asks for confirmation, and applies the changes in order. Each step is checked right before and after.\n' +
    'If the connection is lost, the work on the host continues. Run apply again to follow it and to do the rest.',
  examples: [
    ['apply', 'show the plan, ask, then apply it'],
    ['apply --yes', 'apply it without asking'],
    ['apply harbour.plan', 'apply this saved plan; refused if a host has changed since'],
    ['apply --move-endpoint api.example.com:6443', 'when cluster.yaml has a new endpoint'],
  ],
  flags: {
    only,
    node,
    yes: booleanFlag('Do not ask for confirmation'),
    prove: booleanFlag('Test the cluster even if nothing was changed'),
    noProof: booleanFlag('Do not test the cluster'),
    olderFile: booleanFlag(OLDER_FILE_TEXT),
    moveEndpoint: textFlag('The new endpoint, to confirm that the cluster moves to it', 'HOST:PORT'),
    patience,
  },
  aliases: { y: 'yes' },
  args: [{ placeholder: 'PLANFILE', brief: 'A plan saved with plan --out', optional: true }],
  ends: {
    0: 'everything matches cluster.yaml; or you answered no, and nothing was changed',
    1: 'a step or the cluster test failed; run apply again to continue from there',
    2: 'the plan moves the endpoint, and the new one was not confirmed; nothing was changed',
    5: 'another operator is working on a host or the cluster, the saved plan is out of date, or someone else has applied a newer cluster.yaml',
  },
  load: async () => (await import('../commands/apply.ts')).apply,
});

export const upgrade = command<UpgradeFlags>({
  brief: 'Upgrade Kubernetes, one node at a time, while the cluster keeps running',
  more:
    'Sets the version in cluster.yaml and applies it. Without --to, installs the newest patch of the present version.\n' +
    'Several minor versions are done one after the other. If an upgrade stops, landfall apply continues it.',
  examples: [
    ['upgrade --to 1.37', 'the newest patch of this minor version'],
    ['upgrade', 'only the newest patch of the present minor version'],
    ['upgrade --to 1.37 --gate', 'only check what would be in the way; changes nothing'],
    ['upgrade --rollback worker-1', 'bring this node back to its old version'],
  ],
  flags: {
    to: textFlag('Minor or exact version', 'VERSION'),
    rollback: textFlag('Bring a node back to the version before its upgrade', 'NODE'),
    gate: booleanFlag('Only check whether the cluster can be upgraded'),
    yes: booleanFlag('Do not ask for confirmation'),
    noProof: booleanFlag('Do not test the cluster'),
    olderFile: booleanFlag(OLDER_FILE_TEXT),
    patience,
  },
  aliases: { y: 'yes' },
  ends: {
    0: 'the cluster has the version; or you answered no, and no host was changed',
    1: 'a step or the cluster test failed, and landfall apply continues from there; or something is in the way, and nothing was changed',
    5: 'the version is older than that of the cluster, the node cannot go back, or another operator is working',
  },
  load: async () => (await import('../commands/upgrade.ts')).upgrade,
});

export const patch = command<PatchFlags>({
  brief: 'Upgrade the operating system of the hosts, one at a time, with a reboot where it is needed',
  more:
    'Upgrades all packages except those of Kubernetes and the container runtime. A node that needs a reboot is drained first, and the\n' +
    'next one follows when it works again. If cluster.yaml says host.reboot: never, no host is rebooted.',
  examples: [
    ['patch', 'show what will be done, ask, then do it'],
    ['patch --node worker-1 --yes', 'only this node, without asking'],
  ],
  flags: {
    node,
    yes: booleanFlag('Do not ask for confirmation'),
    noProof: booleanFlag('Do not test the cluster'),
    patience,
  },
  aliases: { y: 'yes' },
  load: async () => (await import('../commands/patch.ts')).patch,
});

export const status = command<StatusFlags>({
  brief: 'Show the state of the hosts, phase by phase',
  examples: [
    ['status', 'one line per phase, and what differs'],
    ['status --prove', 'also run a test pod, reach it from this machine, and clean up'],
    ['status --pairs', 'also test ports, packet size and response time between the nodes'],
  ],
  flags: {
    only,
    node,
    full: booleanFlag('Show every difference in full'),
    prove: booleanFlag('Also test that the cluster works'),
    pairs: booleanFlag('Also test the network between the nodes'),
  },
  ends: {
    0: 'the hosts were checked, with or without differences',
    1: 'with --prove: the cluster test failed, or did not run because something differs',
  },
  load: async () => (await import('../commands/status.ts')).status,
});

const step: Argument = {
  placeholder: 'STEP',
  brief: 'A step (kernel/ip-forward), a group of steps (kernel), or a diagnosis (H14)',
  optional: true,
  propose: stepNames,
};

export const explain = command<ExplainFlags>({
  brief: 'Explain a step: why it is needed, and how to check, apply and undo it',
  examples: [
    ['explain kernel/ip-forward', 'one step, and the result of its last check'],
    ['explain', 'the list of all steps'],
    ['explain H14', 'a diagnosis, and the steps where it can occur'],
    ['explain C19', 'a questionable default of kubeadm, and what Landfall does about it'],
    ['explain trouble/api', 'problems of many steps: disk, packages, images, api, kubelet, network'],
  ],
  flags: { full: booleanFlag('Show every command in full') },
  args: [step],
  ends: { 2: 'there is no such step, group, diagnosis or default' },
  load: async () => (await import('../commands/explain.ts')).explain,
});

export const runbook = command<RunbookFlags>({
  brief: 'Print all steps as Markdown, to do them by hand',
  examples: [
    ['runbook | less', 'every step with its reason, commands, expected output and fixes'],
    ['runbook --out runbook.md', 'save it to a file'],
    ['runbook --node worker-7', 'only the steps for this node, with its name and address'],
  ],
  flags: {
    node,
    out: textFlag('Write to this file', 'FILE'),
    offline: booleanFlag('Do not connect to hosts; assume Debian 12 on amd64'),
  },
  load: async () => (await import('../commands/runbook.ts')).runbook,
});

export const reset = command<ResetFlags>({
  brief: 'Delete the cluster and restore the hosts',
  more:
    'Destroys the cluster and all data in it, and undoes the changes on its hosts. Asks you to type the name of the\n' +
    'cluster. Without a terminal, --cluster NAME and --yes are both required.',
  examples: [
    ['reset', 'asks for the name of the cluster first'],
    ['reset --cluster harbour --yes', 'for scripts'],
  ],
  flags: {
    node,
    cluster: textFlag('Name of the cluster, as confirmation', 'NAME'),
    yes: booleanFlag('Do not ask for confirmation'),
    patience,
  },
  ends: {
    1: 'a step could not be undone; run reset again to continue from there',
    2: 'the name does not match the cluster; nothing was changed',
    5: 'another operator is working on a host, or the host belongs to another cluster',
  },
  load: async () => (await import('../commands/reset.ts')).reset,
});

export const kubeconfig = command<KubeconfigFlags>({
  brief: 'Print the administrator’s kubeconfig, or merge it into yours',
  examples: [
    ['kubeconfig --merge && kubectl get nodes', 'into ~/.kube/config, with a backup'],
    ['kubeconfig >admin.conf', 'to a file; it contains a private key'],
  ],
  flags: {
    merge: booleanFlag('Merge it into $KUBECONFIG or ~/.kube/config'),
    yes: booleanFlag('With --merge: also replace other entries with the same name'),
    address: textFlag(
      'Address of the API server from this machine (default: the node’s; 127.0.0.1 for a lab)',
      'ADDRESS',
    ),
  },
  aliases: { y: 'yes' },
  ends: {
    0: 'it was printed or merged; or you answered no, and nothing was changed',
    2: 'your kubeconfig cannot be changed, or has other entries with the same name and Landfall could not ask',
    5: 'another program is changing your kubeconfig',
  },
  load: async () => (await import('../commands/kubeconfig.ts')).kubeconfig,
});

export const hostsTrust = command<HostsTrustFlags>({
  brief: 'Show the SSH host keys and save those you trust',
  examples: [
    ['hosts trust', 'fingerprints of every node, to compare on its console'],
    ['hosts trust cp-0 --yes', 'save a new key without asking; a changed key is still refused'],
  ],
  flags: { yes: booleanFlag('Save new keys without asking') },
  rest: { placeholder: 'NODE', brief: 'Only these nodes', optional: true, propose: nodeNames },
  ends: { 4: 'a host is not trusted', 5: 'the key of a known host has changed; the new key was not saved' },
  load: async () => (await import('../commands/hosts-trust.ts')).hostsTrust,
});

export const completion = command<object>({
  brief: 'Print the completion script of a shell',
  examples: [
    ['completion bash >/etc/bash_completion.d/landfall', 'for all users'],
    ['completion zsh >"${fpath[1]}/_landfall"', 'for zsh; fish: ~/.config/fish/completions/landfall.fish'],
  ],
  flags: {},
  args: [
    {
      placeholder: 'SHELL',
      brief: 'bash, zsh or fish',
      propose: () => Promise.resolve(['bash', 'zsh', 'fish']),
    },
  ],
  load: async () => (await import('../commands/completion.ts')).completion,
});
