import { chmod, mkdir, readdir, rm, statfs } from 'node:fs/promises';
import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { makeFolder } from '../../src/files/folder.ts';
import { Problem } from '../../src/model/problem.ts';
import { type Contents, contentsFor, partsOf } from './contents.ts';
import { make } from './artefacts.ts';
import { assemble, type DepotIndex, findDepot } from './depot.ts';
import { stopPrograms } from './exec.ts';
import { takeLock } from './lock.ts';
import { type Place, place as placeOf } from './place.ts';
import { prune } from './prune.ts';
import { withNeeds } from './recipe.ts';
import { checkPresent, type Listener, makeAll, missing } from './schedule.ts';
import { ensureTools } from './tools.ts';

/** The default Kubernetes versions of a depot. */
export const defaultVersions: readonly string[] = ['1.36.3'];

export interface FillOptions {
  /** Exact versions from `releases`. */
  readonly kubernetes?: readonly string[];
  /** Whether to include containerd, in addition to CRI-O. */
  readonly containerd?: boolean;
  /** Whether to include the add-ons. */
  readonly addons?: boolean;
  /** Whether to include Rook, Ceph and local-path-provisioner, and with them the add-ons. */
  readonly storage?: boolean;
  /** Whether to include Prometheus, its companions and VictoriaLogs, and with them the add-ons. */
  readonly monitoring?: boolean;
  readonly place?: Place;
  /** Whether to compare all existing files with their checksums first. */
  readonly verify?: boolean;
  /** Whether to remove unused artifacts and depots afterwards. */
  readonly prune?: boolean;
}

export interface Filled {
  readonly folder: string;
  readonly index: DepotIndex;
  /** How many artifacts were built; 0 if the depot was already complete. */
  readonly made: number;
}

function contentsOf({
  kubernetes = defaultVersions,
  containerd = false,
  addons = false,
  monitoring = false,
  storage = false,
}: FillOptions): Contents {
  return contentsFor(kubernetes, {
    containerd,
    addons: addons || storage || monitoring,
    storage,
    monitoring,
  });
}

/** Whether a depot with these versions exists. Reads a few small files and starts no programs. */
export async function depotIsFilled(options: FillOptions = {}): Promise<boolean> {
  const contents = contentsOf(options);
  return (await findDepot(options.place ?? placeOf(), contents)) !== undefined;
}

/** Returns how many artifacts a fill would build, and the estimated seconds on two cores. Starts no programs. */
export async function fillingTakes(
  options: FillOptions = {},
): Promise<{ readonly things: number; readonly seconds: number }> {
  if (await depotIsFilled(options)) return { things: 0, seconds: 0 };
  const contents = contentsOf(options);
  const order = await missing(options.place ?? placeOf(), partsOf(contents));
  return { things: order.length, seconds: order.reduce((sum, { seconds }) => sum + seconds, 5) };
}

/**
 * Fills the depot: builds what is missing, assembles the depot, and links it as `current`. It can be killed at any time and run
 * again. A second run at the same time waits for the first.
 *
 * @throws Problem if a requirement is missing or a build fails
 */
export async function fillDepot(options: FillOptions, on: Listener): Promise<Filled> {
  const place = options.place ?? placeOf();
  const contents = contentsOf(options);
  const present = await findDepot(place, contents);
  const look = options.verify === true || options.prune === true;
  if (present !== undefined && !look) return { ...present, made: 0 };
  makeFolder(place.cache);
  const lock = await takeLock(place.lock, 'filling the depot', (holder) =>
    on({
      type: 'note',
      text: `waiting: ${holder === undefined ? 'somebody' : `process ${holder.pid}`} is ${holder?.what ?? 'at the depot'} since ${holder?.since ?? 'just now'}`,
    }),
  );
  try {
    await sweep(place);
    const filled = await fillLocked(place, contents, options.verify === true, on);
    if (options.prune === true) {
      const removed = await prune(place);
      on({ type: 'note', text: `removed ${removed.length} things that are no longer used` });
    }
    return filled;
  } finally {
    await lock.release();
  }
}

/** Builds what is missing and assembles the depot. The caller must hold the lock. */
async function fillLocked(place: Place, contents: Contents, verify: boolean, on: Listener): Promise<Filled> {
  const present = await findDepot(place, contents);
  if (present !== undefined && !verify) return { ...present, made: 0 };
  const parts = partsOf(contents);
  await checkPresent(place, withNeeds(parts), on);
  const order = await missing(place, parts);
  on({ type: 'planned', missing: order, present: withNeeds(parts).length - order.length });
  if (order.length === 0 && present !== undefined) return { ...present, made: 0 };
  await ensureTools([...signingTools, ...order.flatMap(({ tools }) => tools)], on);
  if (order.length > 0) {
    await ensureRoom(place, order.length);
    await makeAll(place, order, lanes(), on, make, stopPrograms);
  }
  on({ type: 'note', text: 'putting the depot together' });
  await assemble(place, contents);
  const done = await findDepot(place, contents);
  if (done === undefined) throw new Error('the depot just put together is not what was asked for');
  return { ...done, made: order.length };
}

/** Debian packages with the programs that sign the repositories. */
const signingTools = ['gpg', 'gpg-agent', 'gpgconf'];

/**
 * How many artifacts are built at a time. Two builds keep two cores busy while one of them links or downloads. They need enough
 * memory for both.
 */
function lanes(): number {
  return availableParallelism() > 1 && totalmem() > 6 * 2 ** 30 ? 2 : 1;
}

/** Removes what a killed run left behind. The caller must hold the lock. */
async function sweep(place: Place): Promise<void> {
  for (const name of await readdir(place.scratch).catch(() => [])) {
    await rm(join(place.scratch, name), { recursive: true, force: true });
  }
  await mkdir(place.scratch, { recursive: true });
  await chmod(place.scratch, 0o755);
}

/** Fails early if the disk is too small. Go's caches take most of the space. */
async function ensureRoom(place: Place, count: number): Promise<void> {
  const { bavail, bsize } = await statfs(place.cache);
  const free = (bavail * bsize) / 2 ** 30;
  const needed = count > 12 ? 14 : 4;
  if (free >= needed) return;
  throw new Problem({
    code: 'depot/room',
    summary: `building the depot needs about ${needed} GiB of disk, and ${place.cache} has ${free.toFixed(1)} GiB`,
    why: 'the Go compiler keeps what it has compiled, so that the next build takes minutes less',
    try: 'make room, or set XDG_CACHE_HOME and GOCACHE to a larger disk',
  });
}
