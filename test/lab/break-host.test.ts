import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { writeLock } from '../../src/config/lock/text.ts';
import { BREAKS } from './breaks.ts';
import { nothingLeft, well } from './harness.ts';
import { isOfHost, oneBroken } from './one-broken.ts';

/* Breaks of host steps. Cluster steps are broken in break-cluster.test.ts. */

const { planned, forecasts, byHand, apply, sound, living, place } = oneBroken('test-break-host', isOfHost);

test('every break of a host step can be repaired', () => sound());

describe('before the cluster exists', () => {
  // landfall.lock already exists, as for a new host of a known cluster. So Landfall does not choose versions again.
  beforeAll(async () => writeLock(join(place().dir, 'landfall.lock'), (await planned()).lock));

  for (const [step, entry] of Object.entries(BREAKS)) {
    if (!('cannot' in entry)) continue;
    for (const one of entry.fresh ?? [])
      test(`${step}: ${one.how}`, async () => {
        const before = await forecasts();
        await byHand(one.by);
        try {
          expect(await forecasts()).toEqual({ ...before, [step]: 'wrong' });
          const { status, problems, made } = await apply();
          expect([status, made, problems.map((p) => p.code)]).toEqual([1, [], [step]]);
          expect(Object.values(problems[0] ?? {}).join('\n')).toMatch(one.ends.says);
        } finally {
          // A break that stays would fail all later tests.
          await byHand(one.ends.mend);
        }
        expect(await forecasts()).toEqual(before);
      });
  }
});

test('apply creates the cluster', async () => {
  await well(place(), 'apply', '--yes', '--no-proof');
  await nothingLeft(place());
});

living('together', 'alone', 'left');
