import type { Cluster } from '../model/cluster.ts';
import { type Disk, diskName } from '../model/disk.ts';
import type { Facts } from '../model/facts.ts';
import { managesCeph } from '../model/platform.ts';
import { Problem } from '../model/problem.ts';
import { disksOf } from '../model/storage.ts';
import type { Phase } from '../steps/base/phase.ts';
import { wipePhases } from '../steps/storage/wipe.ts';

/** The disk with this name or stable path. @throws Problem `wipe/unknown` (exit 2). */
export function findDisk(disks: readonly Disk[], host: string, name: string): Disk {
  const disk = disks.find(({ device, paths }) => device === name || paths.includes(name));
  if (disk !== undefined) return disk;
  throw new Problem({
    code: 'wipe/unknown',
    host,
    summary: `${host} has no disk ${name}`,
    saw: disks.map(diskName).join('\n') || 'no disks',
    why: 'Landfall wipes only whole disks, by their full path',
    try: 'landfall disks',
    exit: 2,
  });
}

/** The phases that wipe a disk. @throws Problem `wipe/in-use` (exit 5) if the host or Ceph still needs the disk. */
export function planWipe(cluster: Cluster, facts: Pick<Facts, 'storage'>, disk: Disk): readonly Phase[] {
  const { host, state, paths, content } = disk;
  const refusal = (why: string, remedy: string): Problem =>
    new Problem({
      code: 'wipe/in-use',
      host,
      summary: `${diskName(disk)} cannot be wiped`,
      why,
      try: remedy,
      exit: 5,
    });
  if (state === 'unusable')
    throw refusal(content, 'check that you have named the right disk: landfall disks');
  if (state !== 'ceph') return wipePhases(disk);
  if (!managesCeph(cluster.platform))
    throw refusal(
      'it belongs to a Ceph that still exists in this cluster',
      'to delete that Ceph: landfall platform purge rook-ceph',
    );
  const named = disksOf(cluster, host);
  const osd = facts.storage?.findLast(({ path }) => paths.includes(path))?.osd;
  if (osd === undefined || paths.some((path) => named.includes(path)))
    throw refusal(
      'Ceph has data of volumes on it',
      'remove it from platform.storage.disks, and run landfall apply, which moves the data to other disks',
    );
  return wipePhases(disk, osd);
}
