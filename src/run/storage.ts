import pMap from 'p-map';
import type { Disk } from '../model/disk.ts';
import { Problem } from '../model/problem.ts';
import type { StorageStatus } from '../model/storage.ts';
import { clusterScene } from '../plan/work.ts';
import { parseRecords } from '../shell/parse.ts';
import { type Shell, sh } from '../shell/sh.ts';
import type { Host } from '../ssh/host.ts';
import { proxyVariablesToUnset } from '../steps/base/proxy.ts';
import { LIST_DISKS, parseDisks } from '../steps/storage/disk-state.ts';
import { statusQueries } from '../steps/storage/status.ts';
import { runCheckScript } from './heard.ts';
import { plainScript } from './script.ts';
import { hostOf, MAX_PARALLEL, type Site, type Survey } from './survey.ts';

async function outputOf(host: Host, shell: Shell, about: string): Promise<string> {
  const script = plainScript(sh`
    ask() {
      ${shell}
    }
    say output "$(ask </dev/null 2>/dev/null | base64 -w0)"`);
  const records = parseRecords(await runCheckScript(host, script, about));
  return records
    .flatMap((record) => (record.is === 'said' && record.word === 'output' ? record.texts : []))
    .join('');
}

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
