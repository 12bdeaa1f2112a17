import { COPIES, disksOf, type StorageStatus, usesCeph, volumeFolder } from '../../model/storage.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { cephReport } from './health.ts';

/** What to ask a host about storage, and how to read its answer. */
interface StatusQuery {
  readonly host: string;
  readonly ask: Shell;
  readonly parse: (said: string) => StorageStatus;
}

/** Reads lines as {@link cephReport} prints them. @param known problems that the facts of the hosts show. */
function parseStatus(
  name: string,
  said: string,
  copies: number,
  known: readonly string[] = [],
): StorageStatus {
  const after = (word: string): readonly string[] =>
    said.split('\n').flatMap((line) => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []));
  const [used = 0, total = 0] = (after('bytes')[0] ?? '')
    .split(' ')
    .map((n) => Math.round(Number(n) / copies) || 0);
  const reasons = [...known, ...after('problem'), ...(said.trim() === '' ? ['it could not be read'] : [])];
  return { name, healthy: reasons.length === 0, used, total, reasons, warnings: after('warning') };
}

function missingDisks({ cluster, hosts }: Scene): readonly string[] {
  return Object.entries(hosts).flatMap(([name, { storage = [] }]) =>
    disksOf(cluster, name)
      .filter((disk) => storage.some(({ path, isMissing }) => path === disk && isMissing))
      .map((disk) => `${name} no longer has ${disk}`),
  );
}

/** The queries for the state of `platform.storage`: one for Ceph, or one for each node with local volumes. */
export function statusQueries(scene: Scene): readonly StatusQuery[] {
  const storage = scene.cluster.platform?.storage;
  if (usesCeph(scene.cluster))
    return [
      {
        host: scene.node.name,
        ask: cephReport(scene),
        parse: (said) => parseStatus('Ceph', said, COPIES, missingDisks(scene)),
      },
    ];
  const folder = volumeFolder(storage);
  const place = folder ?? storage?.volumeGroup;
  if (place === undefined) return [];
  const sizes =
    folder === undefined
      ? sh`vgs --readonly --noheadings --units b --nosuffix -o vg_size,vg_free ${place}`
      : sh`df -B1 --output=size,avail ${place} | sed 1d`;
  const ask = sh`${sizes} | awk '{ printf "bytes %.0f %.0f\n", $1 - $2, $1 } $2 < $1 / 10 { print "problem less than a tenth is free" }'`;
  return scene.cluster.nodes
    .filter(({ name, workloads }) => workloads && name in scene.hosts)
    .map(({ name }) => ({ host: name, ask, parse: (said) => parseStatus(`${place} on ${name}`, said, 1) }));
}
