import pMap from 'p-map';
import type { Disk } from '../model/disk.ts';
import { Problem } from '../model/problem.ts';
import type { StorageStatus } from '../model/storage.ts';
import { clusterScene } from '../plan/work.ts';
import { sh } from '../shell/sh.ts';
import type { Host } from '../ssh/host.ts';
import { proxyVariablesToUnset } from '../steps/base/proxy.ts';
import { LIST_DISKS, parseDisks } from '../steps/storage/disk-state.ts';
import { statusQueries } from '../steps/storage/status.ts';
import { outputOf } from './output.ts';
import { hostOf, MAX_PARALLEL, type Site, type Survey } from './survey.ts';

/** The disks of these hosts, and why the others could not be read. */
export async function readDisks(
  hosts: readonly Host[],
): Promise<{ readonly disks: readonly Disk[]; readonly away: readonly Problem[] }> {
  const read = async (host: Host): Promise<readonly Disk[] | Problem> => {
    try {
      return parseDisks(host.name, await outputOf(host, LIST_DISKS, 'its disks'));
    } catch (error) {
      if (error instanceof Problem) return error;
      throw error;
    }
  };
  const found = await pMap(hosts, read, { concurrency: MAX_PARALLEL });
  return {
    disks: found.flatMap((one) => (one instanceof Problem ? [] : one)),
    away: found.filter((one) => one instanceof Problem),
  };
}

/** The capacity and the health of `platform.storage`; empty without that section. */
export async function readStorageStatus(
  site: Site,
  { plan, facts }: Survey,
): Promise<readonly StorageStatus[]> {
  const { cluster } = site;
  if (cluster.platform?.storage === undefined) return [];
  return await pMap(
    statusQueries(clusterScene({ cluster, lock: plan.lock, facts })),
    async ({ host, ask, parse }) => {
      const direct = sh`unset ${proxyVariablesToUnset(cluster)}; ${ask}`;
      return parse(await outputOf(hostOf(site, host), direct, 'the storage').catch(() => ''));
    },
    { concurrency: MAX_PARALLEL },
  );
}
