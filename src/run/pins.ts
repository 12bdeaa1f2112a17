import { isDeepStrictEqual } from 'node:util';
import { originOf, pinsFor } from '../addons/pins.ts';
import type { Lock, Pin } from '../model/lock.ts';
import { Problem, Problems } from '../model/problem.ts';
import { clusterScene, type Ground } from '../plan/work.ts';
import { causeOf } from '../steps/base/cause.ts';
import type { Scene } from '../steps/base/phase.ts';
import { checksumScript, type Download, DOWNLOAD_CLUES } from '../steps/releases/download.ts';

/** Runs a read-only script on a node, and returns its output. */
type Ask = (node: string, script: string) => Promise<string>;

/**
 * The lock with a checksum for everything that the section `platform` installs, and for nothing else. A control plane downloads what is new.
 * @returns the same object if nothing has changed.
 * @throws Problems `addon/download` for all downloads that fail.
 */
export async function withPins(ground: Ground, ask: Ask): Promise<Lock> {
  const { known, missing } = pinsFor(ground.cluster, ground.lock, ground.facts);
  const addons = { ...known, ...(missing.length === 0 ? {} : await pin(clusterScene(ground), missing, ask)) };
  const { addons: held = {}, ...rest } = ground.lock;
  if (isDeepStrictEqual(addons, held)) return ground.lock;
  return Object.keys(addons).length === 0 ? rest : { ...rest, addons };
}

async function pin(
  scene: Scene,
  downloads: readonly Download[],
  ask: Ask,
): Promise<Readonly<Record<string, Pin>>> {
  const said = await ask(scene.node.name, `${checksumScript(scene, downloads).text}\nexit 0\n`);
  const sums = new Map(
    [...said.matchAll(/^sum (\S+) ([0-9a-f]{64})$/gm)].map(([, name, sum]) => [name, sum]),
  );
  const errors = new Map<string, readonly string[]>();
  for (const [, name = '', line = ''] of said.matchAll(/^failed (\S+) (.*)$/gm))
    errors.set(name, [...(errors.get(name) ?? []), line]);
  const silent = downloads.find(({ name }) => !sums.has(name));
  if (errors.size === 0 && silent !== undefined) errors.set(silent.name, ['no answer']);
  if (errors.size > 0)
    throw new Problems([...errors].map(([name, lines]) => notDownloaded(scene, name, lines)));
  return Object.fromEntries(
    downloads.map((one) => [one.name, { ...originOf(one), sha256: sums.get(one.name) ?? '' }]),
  );
}

function notDownloaded(scene: Scene, name: string, lines: readonly string[]): Problem {
  const clue = causeOf(DOWNLOAD_CLUES, lines);
  return new Problem({
    code: 'addon/download',
    host: scene.node.name,
    summary: `${name} could not be downloaded`,
    saw: lines.slice(-4).join('\n'),
    why: clue?.means ?? 'Landfall downloads it once to record its checksum in landfall.lock',
    try: clue?.try ?? 'check that the host can open its URL, and has free space in /opt',
  });
}
