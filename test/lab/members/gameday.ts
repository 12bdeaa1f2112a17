import { expect, test } from 'vitest';
import { gameDay } from '../../gameday/day.ts';
import type { Site } from '../../gameday/site.ts';
import { THOROUGH } from '../../thorough.ts';

/** With this seed, the first fault is a power loss. */
const SEED = 7;
const FAULTS = THOROUGH ? 2 : 1;

/** A short game day: faults hit the cluster while clients write to it. `npm run gameday` runs long ones. */
export function gameDayTests(site: () => Site): void {
  test('no acknowledged write is lost, and apply after each fault leads to an empty plan', async () => {
    const day = await gameDay(
      site(),
      { seed: SEED, milliseconds: 10 * 60_000, faults: FAULTS },
      console.info,
    );
    for (const { by, tried, acknowledged, longest } of day.tallies)
      console.info(
        `through ${by}: ${tried} tried, ${acknowledged.length} acknowledged, longest gap ${longest} ms`,
      );
    expect(day.amiss).toEqual([]);
    expect(day.troubles).toHaveLength(FAULTS);
    expect(Math.min(...day.tallies.map(({ acknowledged }) => acknowledged.length))).toBeGreaterThan(50);
  });
}
