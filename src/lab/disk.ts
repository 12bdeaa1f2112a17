import { existsSync } from 'node:fs';
import { rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolder } from '../files/folder.ts';
import { Problem } from '../model/problem.ts';
import { attempt, exec } from './exec.ts';
import { hostDir, initPid } from './host.ts';
import type { Lab } from './spec.ts';

/** The file on a host that fills its disk. */
const FILLER = 'var/landfall-lab-filler';

/** The root folder of a running host, as a path on this machine. Throws `lab/host-down`. */
async function treeOf(lab: Lab, host: string): Promise<string> {
  const init = await initPid(lab, host);
  if (init !== undefined) return `/proc/${init}/root`;
  throw new Problem({
    code: 'lab/host-down',
    summary: `${host} is not up`,
    host,
    try: `landfall lab break start ${host}`,
  });
}

/**
 * Fills a running host's disk until no block is free, so that the next write fails with a real ENOSPC. The blocks are allocated, not
 * written, so the file behind the disk hardly grows. Returns the number of bytes.
 */
export async function fillDisk(lab: Lab, host: string): Promise<number> {
  const tree = await treeOf(lab, host);
  const file = join(tree, FILLER);
  const before = (await statfs(tree)).bavail;
  let offset = 0;
  // A failed allocation keeps the blocks that it got. So each attempt uses the space that was free before, minus the filler's own extent
  // tree.
  for (let divisor = 1; divisor <= 2 ** 24; ) {
    const { bavail, bsize } = await statfs(tree);
    if (bavail === 0) return before * bsize;
    const size = Math.max(1, Math.floor(bavail / divisor)) * bsize;
    if ((await attempt(['fallocate', '-o', String(offset), '-l', String(size), file])).code !== 0)
      divisor *= 2;
    offset += size;
  }
  const { bavail, bsize } = await statfs(tree);
  return (before - bavail) * bsize;
}

/** Removes the file of {@link fillDisk}. */
export async function freeDisk(lab: Lab, host: string): Promise<void> {
  await rm(join(await treeOf(lab, host), FILLER), { force: true });
}

/** Whether a running host's disk was filled. */
export async function diskIsFull(lab: Lab, host: string): Promise<boolean> {
  const init = await initPid(lab, host);
  return init !== undefined && existsSync(join(`/proc/${init}/root`, FILLER));
}

/** Creates the missing data disks of a host, as sparse files. The host sees them as `/dev/disk/by-id/lab-HOST-1` and so on. */
export async function makeDataDisks(lab: Lab, host: string, count: number, gib: number): Promise<void> {
  const folder = join(hostDir(lab, host), 'disks');
  for (let number = 1; number <= count; number++) {
    makeFolder(folder);
    await exec(['truncate', '-s', `>${gib}G`, join(folder, `${host}-${number}.img`)]);
  }
}
