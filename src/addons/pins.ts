import { type Cluster, controlPlanes } from '../model/cluster.ts';
import type { Facts } from '../model/facts.ts';
import type { Lock, Pin } from '../model/lock.ts';
import { isHandedOver } from '../model/platform.ts';
import { type Download, helmDownload } from '../steps/releases/download.ts';
import { MANIFESTS, releasesOf } from './catalog.ts';

/** What landfall.lock says about a download, besides its checksum. */
export function originOf({ source }: Download): Omit<Pin, 'sha256'> {
  return {
    source: source.is === 'file' ? source.url : `${source.repository}/${source.chart}`,
    version: source.version,
  };
}

/** The pins for cluster.yaml that are known without a download, and the downloads for the others. */
export function pinsFor(
  cluster: Cluster,
  lock: Lock,
  facts: Readonly<Record<string, Facts>>,
): { readonly known: Readonly<Record<string, Pin>>; readonly missing: readonly Download[] } {
  const { addons: held = {} } = lock;
  if (isHandedOver(cluster.platform)) return { known: held, missing: [] };
  const releases = releasesOf(cluster, lock).flatMap(({ name, source }) =>
    source.is === 'objects' ? [] : [{ name, source }],
  );
  const architectures = new Set(
    controlPlanes(cluster).flatMap(({ name }) => facts[name]?.architecture ?? []),
  );
  const helm = releases.length === 0 ? [] : [...architectures].map((one) => helmDownload(lock, one));
  const known: Record<string, Pin> = {};
  const missing: Download[] = [];
  for (const download of [...helm, ...releases]) {
    const pin = held[download.name];
    const { source, version } = originOf(download);
    if (pin?.source === source && pin.version === version) known[download.name] = pin;
    else missing.push(download);
  }
  const manifests = cluster.platform?.manifests;
  if (manifests !== undefined)
    known[MANIFESTS] = { source: manifests.paths.join(', '), sha256: manifests.sha256 };
  return { known, missing };
}
