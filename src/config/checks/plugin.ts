import {
  type Encapsulation,
  ENCAPSULATIONS,
  NETWORK_PLUGINS,
  type NetworkPlugin,
} from '../../model/cluster.ts';
import { type InstalledPlugin, PLUGINS, releaseFor } from '../../model/plugin-release.ts';
import type { Problem } from '../../model/problem.ts';
import { formatMinor, parseVersion, SUPPORTED_MINORS } from '../../model/version.ts';
import { type Draft, isWritten, textAt, valueAt } from './draft.ts';
import { withLine } from './networks.ts';
import { keyProblem, valueProblem } from '../form/page.ts';
import { NETWORK_DEFAULTS } from '../schema/network-defaults.ts';
import type { Path } from '../text/tree.ts';

const PLUGIN: Path = ['network', 'plugin'];

/** Checks that the network plugin supports its settings and the Kubernetes version. */
export function checkPlugin(draft: Draft): readonly Problem[] {
  const plugin = pluginOf(draft);
  if (plugin === undefined) return [];
  return plugin === 'none'
    ? unusedSettings(draft)
    : [
        ...checkVersion(draft, plugin),
        ...checkEncapsulation(draft, plugin),
        ...checkMtu(draft, plugin),
        ...checkKubeProxy(draft, plugin),
      ];
}

function pluginOf(draft: Draft): NetworkPlugin | undefined {
  const text = isWritten(draft, PLUGIN) ? valueAt(draft, PLUGIN) : NETWORK_DEFAULTS.plugin;
  return NETWORK_PLUGINS.find((plugin) => plugin === text);
}

/** With `none`, the settings of the plugin have no effect. */
function unusedSettings(draft: Draft): readonly Problem[] {
  return ['encapsulation', 'mtu', 'kubeProxy'].flatMap((key) => {
    const path = ['network', key];
    if (!isWritten(draft, path) || valueAt(draft, path) === 'keep') return [];
    const parts = {
      code: `network/${key === 'kubeProxy' ? 'kube-proxy' : key}`,
      summary: `network.${key} has no effect, because Landfall installs no network plugin`,
      why: 'configure it in your own plugin instead',
      try: `remove ${key}, or choose a plugin: ${NETWORK_PLUGINS.filter((one) => one !== 'none').join(', ')}`,
    };
    return [keyProblem(draft.page, path, parts, `plugin: ${withLine(draft, PLUGIN, 'none')}`)];
  });
}

/** Rejects a plugin that has no release for the Kubernetes minor version, and lists the alternatives. */
function checkVersion(draft: Draft, plugin: InstalledPlugin): readonly Problem[] {
  const minor = parseVersion(textAt(draft, ['kubernetes']) ?? '')?.minor;
  if (minor === undefined || releaseFor(plugin, minor) !== undefined) return [];
  const written = formatMinor(minor);
  const { title, releases } = PLUGINS[plugin];
  const tested = releases.map(
    ({ version, minors: of = [] }) => `${title} ${version} with Kubernetes ${of.map(formatMinor).join(', ')}`,
  );
  const others = NETWORK_PLUGINS.filter((one) => one !== 'none' && releaseFor(one, minor) !== undefined);
  const older = SUPPORTED_MINORS.findLast((one) => releaseFor(plugin, one) !== undefined);
  const parts = {
    code: 'network/plugin-version',
    summary: `${title} is not tested with Kubernetes ${written}`,
    why: `its project tests ${tested.join(' and ')}. With ${written}, pods could have no network`,
    try: [
      `plugin: ${others.join(' or ')}`,
      ...(older === undefined ? [] : [`kubernetes: "${formatMinor(older)}"`]),
    ].join(', or '),
  };
  return [
    valueProblem(draft.page, PLUGIN, parts, `with kubernetes: ${withLine(draft, ['kubernetes'], written)}`),
  ];
}

function checkEncapsulation(draft: Draft, plugin: InstalledPlugin): readonly Problem[] {
  const path = ['network', 'encapsulation'];
  const wanted = ENCAPSULATIONS.find((one) => one === valueAt(draft, path));
  const { title, encapsulations } = PLUGINS[plugin];
  const supported: readonly Encapsulation[] = encapsulations;
  if (wanted === undefined || supported.includes(wanted)) return [];
  const parts = {
    code: 'network/encapsulation',
    summary: `${title} does not support encapsulation: ${wanted}`,
    why: `it can send packets ${supported.map((one) => DESCRIPTIONS[one]).join(', or ')}`,
    try: `encapsulation: ${supported.join(' or ')}`,
  };
  return [valueProblem(draft.page, path, parts)];
}

const DESCRIPTIONS: Readonly<Record<Encapsulation, string>> = {
  vxlan: 'always inside UDP',
  'cross-subnet': 'inside UDP only between subnets',
  none: 'without encapsulation in one subnet',
};

/** Without encapsulation, flannel uses the MTU of the network device of each node. This cannot be changed. */
function checkMtu(draft: Draft, plugin: InstalledPlugin): readonly Problem[] {
  const path = ['network', 'mtu'];
  const direct = valueAt(draft, ['network', 'encapsulation']) === 'none';
  if (plugin !== 'flannel' || !direct || valueAt(draft, path) === undefined) return [];
  const parts = {
    code: 'network/mtu',
    summary: 'flannel ignores mtu without encapsulation',
    why: 'pods then get the MTU of the network device of their node',
    try: 'remove mtu, or set encapsulation: vxlan or cross-subnet',
  };
  return [keyProblem(draft.page, path, parts)];
}

function checkKubeProxy(draft: Draft, plugin: InstalledPlugin): readonly Problem[] {
  const path = ['network', 'kubeProxy'];
  const { title, replacesKubeProxy } = PLUGINS[plugin];
  if (valueAt(draft, path) !== 'replace' || replacesKubeProxy) return [];
  const parts = {
    code: 'network/kube-proxy',
    summary: `Landfall cannot replace kube-proxy with ${title}`,
    why: 'without kube-proxy or a replacement, Services do not work',
    try: 'kubeProxy: keep, or plugin: cilium',
  };
  return [valueProblem(draft.page, path, parts)];
}
