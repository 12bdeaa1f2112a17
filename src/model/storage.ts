import type { Facts } from './facts.ts';

export const STORAGE_ENGINES = ['rook-ceph', 'local'] as const;

/** How much of its machines Ceph gets, from least to most. */
export const CEPH_SIZES = ['small', 'medium', 'large'] as const;

export type CephSize = (typeof CEPH_SIZES)[number];

/** The section `platform.storage`. */
export interface Storage {
  readonly engine: (typeof STORAGE_ENGINES)[number];
  /** The disks for Ceph, by the name of their node. */
  readonly disks?: Readonly<Record<string, readonly string[]>>;
  readonly size?: CephSize;
  readonly folder?: string;
  readonly volumeGroup?: string;
}

/** The part of a cluster that this file needs. */
interface WithStorage {
  readonly platform?: { readonly storage?: Storage };
}

/** Ceph keeps all data on this many nodes. */
export const COPIES = 3;

export const CEPH_NAMESPACE = 'rook-ceph';

/** The folder on each host with the keys of Ceph, and with the data of its monitor. */
export const ROOK_FOLDER = '/var/lib/rook';

export const DEFAULT_VOLUME_FOLDER = '/srv/landfall-volumes';

/** The folder with the names of disks that stay the same after a reboot. */
export const BY_ID = '/dev/disk/by-id/';

export const STORAGE_CLASSES = {
  block: 'ceph-block',
  shared: 'ceph-filesystem',
  folder: 'local',
  volumeGroup: 'local-lvm',
} as const;

/** Whether cluster.yaml has the engine rook-ceph. */
export const usesCeph = ({ platform }: WithStorage): boolean => platform?.storage?.engine === 'rook-ceph';

/** The disks of a node in cluster.yaml. */
export function disksOf({ platform }: WithStorage, node: string): readonly string[] {
  const { disks = {} } = platform?.storage ?? {};
  return Object.hasOwn(disks, node) ? (disks[node] ?? []) : [];
}

/** The folder for local volumes; undefined with any other kind of storage. */
export function volumeFolder(storage: Storage | undefined): string | undefined {
  if (storage?.engine !== 'local' || storage.volumeGroup !== undefined) return undefined;
  return storage.folder ?? DEFAULT_VOLUME_FOLDER;
}

/** The storage classes of a cluster, the default one first. */
export function storageClasses({ platform }: WithStorage): readonly string[] {
  if (platform?.storage === undefined) return [];
  if (platform.storage.engine === 'rook-ceph') return [STORAGE_CLASSES.block, STORAGE_CLASSES.shared];
  return [STORAGE_CLASSES[platform.storage.volumeGroup === undefined ? 'folder' : 'volumeGroup']];
}

/** The UUIDs of the OSDs on a host: those on the disks in cluster.yaml, and those that it no longer names. */
export function osdsOf(
  named: readonly string[],
  { storage = [] }: Pick<Facts, 'storage'>,
): { readonly wanted: readonly string[]; readonly retired: readonly string[] } {
  // A disk that was erased and taken again has several entries. Only the last OSD is still on it.
  const wanted = named.flatMap((disk) => storage.findLast(({ path }) => path === disk)?.osd ?? []);
  return {
    wanted,
    retired: storage.flatMap(({ osd }) => (osd === undefined || wanted.includes(osd) ? [] : [osd])),
  };
}

/** A line for each host that has data of volumes: `worker-0: /dev/disk/by-id/…`. */
export function dataPlaces(hosts: Readonly<Record<string, Pick<Facts, 'storage'>>>): readonly string[] {
  return Object.entries(hosts).flatMap(([name, { storage = [] }]) => {
    const paths = new Set(
      storage.flatMap(({ path, isMissing }) => (path === ROOK_FOLDER || isMissing ? [] : [path])),
    );
    return paths.size === 0 ? [] : [`${name}: ${[...paths].join(', ')}`];
  });
}

/** The state of Ceph, or of the local volumes of one node. */
export interface StorageStatus {
  readonly name: string;
  readonly healthy: boolean;
  /** Bytes, without copies. Both are 0 if they are unknown. */
  readonly used: number;
  readonly total: number;
  /** Why it is not healthy. */
  readonly reasons: readonly string[];
  readonly warnings: readonly string[];
}
