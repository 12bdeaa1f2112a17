import { random } from '../lab/live.ts';
import { TROUBLES, type Trouble } from './faults.ts';
import { lost, type Tally, writers } from './load.ts';
import { mended, open, PLANES, type Site, voters } from './site.ts';

/** The result of a game day. */
export interface Day {
  readonly troubles: readonly { readonly title: string; readonly applies: number }[];
  readonly tallies: readonly Tally[];
  /** Everything that went wrong; empty if the cluster passed. */
  readonly amiss: readonly string[];
}

/** Yields all faults in random order, again and again. No fault comes twice before all have come once. */
function* shuffled(chance: () => number): Generator<Trouble> {
  for (;;) {
    const left = [...TROUBLES];
    while (left.length > 0) yield* left.splice(Math.floor(chance() * left.length), 1);
  }
}

/**
 * Causes random faults in a cluster that receives writes all the time. Repairs each fault with `landfall apply`.
 * @param wish `milliseconds`: no fault starts after this time. `faults`: how many faults at most.
 */
export async function gameDay(
  site: Site,
  wish: { readonly seed: number; readonly milliseconds: number; readonly faults?: number },
  say: (line: string) => void,
): Promise<Day> {
  const chance = random(wish.seed);
  const until = Date.now() + wish.milliseconds;
  const load = await writers(site);
  const troubles: { title: string; applies: number }[] = [];
  const amiss: string[] = [];
  try {
    for (const trouble of shuffled(chance)) {
      if (Date.now() >= until || troubles.length === wish.faults) break;
      say(`${trouble.title} …`);
      const begun = Date.now();
      const what = await trouble.strike(site, chance);
      const applies = await mended(site);
      const vote = await voters(site);
      if (vote.join(' ') !== PLANES.join(' '))
        amiss.push(`after “${trouble.title}” (${what}), the voting members of etcd are ${vote.join(' ')}`);
      troubles.push({ title: trouble.title, applies });
      const counts = load.map((one) => one.tally().acknowledged.length).join(' + ');
      say(
        `  ${what}: repaired by ${applies} ${applies === 1 ? 'run' : 'runs'} of apply in ${Math.round((Date.now() - begun) / 1000)} s; ${counts} writes acknowledged`,
      );
    }
  } catch (e) {
    amiss.push(e instanceof Error ? e.message : String(e));
  } finally {
    await Promise.all(load.map((one) => one.stop()));
  }
  const tallies = load.map((one) => one.tally());
  amiss.push(...(await lost(site, tallies)).map((name) => `${name} was acknowledged but is lost`));
  amiss.push(
    ...tallies
      .flatMap(({ forgotten }) => forgotten)
      .map((name) => `${name} was acknowledged, but the next read did not find it`),
  );
  amiss.push(...(await open(site)).map((step) => `the plan is not empty at the end: ${step}`));
  return { troubles, tallies, amiss };
}
