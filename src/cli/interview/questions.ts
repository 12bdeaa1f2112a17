import { suggestNodeName } from '../../config/edit/write.ts';
import { NETWORK_PLUGINS, type NetworkPlugin } from '../../model/cluster.ts';
import { DEFAULT_MINOR, END_OF_LIFE, formatMinor, SUPPORTED_MINORS } from '../../model/version.ts';
import { listed } from '../../report/words.ts';
import type { Alias } from '../../ssh/aliases.ts';

/** A question with its default answer. */
export interface Question {
  /** One or two sentences that explain the question. Absent when it is asked again. */
  readonly why?: string;
  /** Lines to choose from, below the explanation. */
  readonly choices?: readonly string[];
  readonly prompt: string;
  /** The answer if the user only presses Enter. Absent if there is no default. */
  readonly proposal?: string;
}

/** The answer that skips the check of a host. It contains a space, so it cannot be the name of a host. */
export const SKIP_CHECK = 'go on';

/** Asks for the name of the cluster. */
export function nameQuestion(suggested: string): Question {
  return {
    why: 'It becomes the name of the kubeconfig context and part of the API server’s default name.',
    prompt: 'Name of the cluster',
    proposal: suggested,
  };
}

/** Asks for the host. A number selects one of the offered hosts. If there is only one, it is the default. */
export function hostQuestion(offered: readonly Alias[]): Question {
  const [only, second] = offered;
  const longest = Math.max(0, ...offered.map(({ name }) => name.length));
  const mine = only === undefined ? 'an alias from your ssh_config' : 'one of these from your ssh_config';
  return {
    why: `The host that becomes the node: its address, USER@ADDRESS, or ${mine}. Landfall checks it now and changes nothing on it.`,
    choices: offered.map(({ name, hostName = '' }, i) =>
      `${i + 1}  ${name.padEnd(longest)}  ${hostName}`.trimEnd(),
    ),
    prompt: 'Host',
    ...(only !== undefined && second === undefined ? { proposal: only.name } : {}),
  };
}

/** Asks for the host again after its check failed. */
export function otherHostQuestion(address: string): Question {
  return {
    why: `${address} could not be checked. Enter it again, or enter another host. With "${SKIP_CHECK}", the file gets the default networks, which may overlap with yours.`,
    prompt: 'Host',
    proposal: SKIP_CHECK,
  };
}

/** Asks for the name of the node. @param hostname the hostname, if it is a valid node name. */
export function nodeQuestion(hostname: string | undefined): Question {
  const own = hostname === undefined ? '' : ' The default is the hostname.';
  return {
    why: `It is in the node’s certificates and cannot be changed later.${own}`,
    prompt: 'Name of the node',
    proposal: hostname ?? suggestNodeName('control-plane', []),
  };
}

/** Asks for the version of Kubernetes. */
export function versionQuestion(): Question {
  const proposal = formatMinor(DEFAULT_MINOR);
  const all = listed(SUPPORTED_MINORS.map(formatMinor));
  return {
    why: `Most add-ons already support ${proposal}, and it gets fixes until ${END_OF_LIFE[DEFAULT_MINOR]}. Landfall supports ${all}. You can also enter an exact version.`,
    prompt: 'Kubernetes',
    proposal,
  };
}

/** Asks for the address that several control planes share. */
export function virtualAddressQuestion(): Question {
  return {
    why: 'Several control planes share one address, so that nodes and kubectl always reach one that is up. Choose an address in their network that no host has and DHCP does not assign.',
    prompt: 'Virtual address of the control planes',
  };
}

/** The network plugin that init proposes. A lab may have no way to download Calico. */
export function proposedPlugin(lab: string | undefined): NetworkPlugin {
  return lab === undefined ? 'calico' : 'flannel';
}

/** Asks for the network plugin. */
export function pluginQuestion(lab: string | undefined): Question {
  return {
    why: 'calico and cilium have NetworkPolicy built in. flannel is the smallest, and needs a second program for it. With none, you install your own. It cannot be changed later.',
    prompt: `Network plugin (${NETWORK_PLUGINS.join(', ')})`,
    proposal: proposedPlugin(lab),
  };
}
