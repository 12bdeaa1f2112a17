import type { Cluster } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import type { NetworkLock } from '../../model/lock.ts';
import { nodeNetwork } from '../../model/member.ts';
import {
  filesForUpgrade,
  type InstalledPlugin,
  PLUGINS,
  type PluginRelease,
  releaseFor,
  supportsMinor,
} from '../../model/plugin-release.ts';
import { choosePodPath, type PodPathFault } from '../../model/pod-path.ts';
import { parseVersion } from '../../model/version.ts';

/** The network part of a lock, if it matches cluster.yaml; undefined if it has to be chosen again. */
export function lockedNetwork(cluster: Cluster, held: NetworkLock | undefined): NetworkLock | undefined {
  const { network } = cluster;
  if (held === undefined || held.plugin !== network.plugin) return undefined;
  if (held.plugin !== 'none' && !(isWhole(held) && isKept(held, cluster))) return undefined;
  const { encapsulation = held.encapsulation, mtu = held.mtu } = network;
  return encapsulation === held.encapsulation && mtu === held.mtu ? held : undefined;
}

function isWhole({ version, encapsulation, mtu }: NetworkLock): boolean {
  return version !== undefined && encapsulation !== undefined && mtu !== undefined;
}

/**
 * Whether the plugin release in a lock is kept. It changes only with the Kubernetes minor version, and only if this
 * Landfall knows that the release does not support that version.
 */
function isKept({ plugin, version }: NetworkLock, cluster: Cluster): boolean {
  if (plugin === 'none') return true;
  const known = PLUGINS[plugin].releases.find((release) => release.version === version);
  return known === undefined || supportsMinor(known, minorOf(cluster));
}

function minorOf({ kubernetes }: Cluster): number {
  const minor = parseVersion(kubernetes)?.minor;
  if (minor === undefined) throw new Error(`${kubernetes} was not checked before the network was resolved`);
  return minor;
}

function newRelease(cluster: Cluster, plugin: InstalledPlugin): PluginRelease {
  const release = releaseFor(plugin, minorOf(cluster));
  if (release === undefined)
    throw new Error(`${plugin} was not checked against Kubernetes ${cluster.kubernetes}`);
  return release;
}

/** The release that the hosts have downloaded. A cluster whose landfall.lock was lost must not get the release of a new one. */
function downloadedRelease(
  plugin: InstalledPlugin,
  facts: Readonly<Record<string, Facts>>,
): NetworkLock | undefined {
  const sums = new Set(Object.values(facts).flatMap(({ pluginFiles = [] }) => pluginFiles));
  const downloaded = ({ files }: PluginRelease): PluginRelease['files'] =>
    Object.fromEntries(Object.entries(files).filter(([, sum]) => sums.has(sum)));
  const release = PLUGINS[plugin].releases.findLast((one) => Object.keys(downloaded(one)).length > 0);
  return (
    release && {
      plugin,
      version: release.version,
      images: release.images,
      files: filesForUpgrade(release, downloaded(release)),
    }
  );
}

/**
 * Chooses the plugin release, the encapsulation and the MTU. Values in the lock are kept if they match cluster.yaml:
 * a new node must not change how the other nodes communicate.
 * @param facts the facts of every node, by name
 * @returns the network part of the lock, or why these nodes do not support the settings
 */
export function resolveNetwork(
  cluster: Cluster,
  facts: Readonly<Record<string, Facts>>,
  held: NetworkLock | undefined,
): NetworkLock | PodPathFault {
  const { network, nodes } = cluster;
  const { plugin } = network;
  if (plugin === 'none') return { plugin, files: {}, images: [] };
  const same = held?.plugin === plugin && isWhole(held) ? held : undefined;
  const { encapsulations } = PLUGINS[plugin];
  const members = nodes.flatMap((node) => {
    const own = facts[node.name];
    return own === undefined ? [] : [nodeNetwork(node, own)];
  });
  const encapsulation = network.encapsulation ?? same?.encapsulation;
  const path = choosePodPath(members, encapsulations, {
    ...(encapsulation === undefined ? {} : { encapsulation }),
    ...(network.mtu === undefined ? {} : { mtu: network.mtu }),
  });
  if ('field' in path) return path;
  const present = same ?? downloadedRelease(plugin, facts);
  if (present !== undefined && isKept(present, cluster)) return { ...present, plugin, ...path };
  const release = newRelease(cluster, plugin);
  const { version, images } = release;
  const isRunning = Object.values(facts).some(({ member }) => member === true);
  const files = present !== undefined && isRunning ? filesForUpgrade(release, present.files) : release.files;
  return { plugin, version, ...path, files, images };
}
