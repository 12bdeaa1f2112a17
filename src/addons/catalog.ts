import type { Cluster } from '../model/cluster.ts';
import type { Lock } from '../model/lock.ts';
import { mergeFields } from '../model/merge.ts';
import { ADDON_NAMES, type AddonName, type Platform } from '../model/platform.ts';
import { parseVersion } from '../model/version.ts';
import type { Release } from '../steps/releases/release.ts';
import type { Addon, AddonRelease, AddonVersion } from './addon.ts';
import { certManager } from './cert-manager/addon.ts';
import { gatewayApi } from './gateway-api/addon.ts';
import { httpsReleases } from './https/releases.ts';
import { localFolder } from './local/folder.ts';
import { localVolumeGroup } from './local/volume-group.ts';
import { loggingReleases } from './logging/release.ts';
import { prometheusStack } from './monitoring/addon.ts';
import { metallb } from './metallb/addon.ts';
import { cephCluster } from './rook/cluster.ts';
import { cephDrivers } from './rook/drivers.ts';
import { rookOperator } from './rook/operator.ts';
import { traefik } from './traefik/addon.ts';

export const ADDONS: Readonly<Record<AddonName, Addon>> = {
  'gateway-api': gatewayApi,
  metallb,
  'cert-manager': certManager,
  traefik,
  'rook-ceph': rookOperator,
  'ceph-csi-drivers': cephDrivers,
  'rook-ceph-cluster': cephCluster,
  'local-path-provisioner': localFolder,
  'lvm-localpv': localVolumeGroup,
  'kube-prometheus-stack': prometheusStack,
};

/** The add-ons that cluster.yaml needs, in order. */
export function wantedAddons(platform: Platform = {}): readonly AddonName[] {
  return ADDON_NAMES.filter((name) => ADDONS[name].isWanted(platform));
}

/** The version in landfall.lock, unless it is known not to support this Kubernetes. Otherwise the newest one that does. */
export function versionFor(
  versions: Addon['versions'],
  kubernetes: string,
  locked: string | undefined,
): string {
  const minor = parseVersion(kubernetes)?.minor ?? 0;
  const fits = ({ minors: [first, last] }: AddonVersion): boolean => first <= minor && minor <= last;
  if (locked !== undefined && versions.every((one) => one.version !== locked || fits(one))) return locked;
  return (versions.find(fits) ?? versions[0]).version;
}

type Versions = Pick<Lock, 'kubernetes' | 'addons' | 'cephSize'>;

function upstreamRelease(cluster: Cluster, lock: Versions, name: AddonName): readonly AddonRelease[] {
  const { install = true, version, values = {} } = cluster.platform?.addons?.[name] ?? {};
  if (!install) return [];
  const addon = ADDONS[name];
  const { source, ...release } = addon.release(
    cluster,
    version ?? versionFor(addon.versions, lock.kubernetes, lock.addons?.[name]?.version),
    lock,
  );
  return [
    {
      ...release,
      name,
      source: source.is === 'chart' ? { ...source, values: mergeFields(source.values, values) } : source,
    },
  ];
}

/** The name of the release with the files of `platform.manifests`. */
export const MANIFESTS = 'manifests';

function userReleases({ charts = [], manifests }: Platform = {}): readonly Release[] {
  const ofCharts = charts.map(
    ({ name, repository, chart = name, version, namespace = name, values = {} }): Release => ({
      name,
      title: `${name} ${version}`,
      why: 'platform.charts in cluster.yaml lists this chart. Helm renders it on a control plane, and Landfall applies the objects.',
      namespace,
      source: { is: 'chart', repository: repository.replace(/\/+$/, ''), chart, version, values },
    }),
  );
  if (manifests === undefined) return ofCharts;
  const why =
    'platform.manifests in cluster.yaml lists these files. An object that you remove from them is deleted, unless it can hold data.';
  return [
    ...ofCharts,
    {
      name: MANIFESTS,
      title: 'your manifests',
      why,
      namespace: 'default',
      source: { is: 'objects', text: manifests.text },
    },
  ];
}

/** Everything that the section `platform` installs, in order. Steps, landfall.lock and the export all follow from this list. */
export function releasesOf(cluster: Cluster, lock: Versions): readonly AddonRelease[] {
  return [
    ...wantedAddons(cluster.platform).flatMap((name) => [
      ...upstreamRelease(cluster, lock, name),
      ...(ADDONS[name].configuration?.(cluster) ?? []),
    ]),
    ...httpsReleases(cluster),
    ...loggingReleases(cluster),
    ...userReleases(cluster.platform),
  ];
}
