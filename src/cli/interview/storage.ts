import type { Loaded } from '../../config/load.ts';
import { proposeStorage } from '../../model/disk.ts';
import { readDisks } from '../../run/storage.ts';
import { openSsh } from '../../ssh/open-ssh.ts';
import { hasKnownKey } from '../../ssh/trust.ts';
import { targets } from '../hosts/site.ts';

/** A section `platform.storage` for the disks of the hosts, as comment lines: only the user gives a disk to Ceph. */
export async function storageProposal(loaded: Pick<Loaded, 'cluster' | 'file'>): Promise<string> {
  const all = await targets(loaded);
  const known = await Promise.all(
    all.map(async (target) => target.hostKey !== undefined || (await hasKnownKey(target))),
  );
  const hosts = known.every(Boolean) ? all.map((target) => openSsh(target)) : [];
  try {
    const { disks, away } = await readDisks(hosts);
    if (hosts.length === 0 || away.length > 0)
      return '\n# For volumes, add the section that landfall disks proposes. Not all hosts could be read yet.\n';
    return `
# Storage for PersistentVolumeClaims, proposed for the empty disks of these hosts. To use it, remove the # signs below.
# rook-ceph needs disks on three nodes. With local, a volume has no copy. landfall disks lists all disks.
${proposeStorage(disks)
  .map((line) => `#${line}\n`)
  .join('')}`;
  } finally {
    await Promise.all(hosts.map((host) => host.close()));
  }
}
