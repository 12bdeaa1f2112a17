import { describe, expect, test } from 'vitest';
import { THOROUGH } from '../thorough.ts';
import { apiServerTests } from './break-cluster/api-server.ts';
import { halfDoneTests } from './break-cluster/half-done.ts';
import { BREAKS } from './breaks.ts';
import { isOfHost, oneBroken } from './one-broken.ts';

/*
 * One host: its cluster is created with many interruptions, its API server fails, and its steps are broken. CI has the breaks that share rounds and that
 * apply repairs. The others need more time.
 */

const { order, sound, living, lab, place } = oneBroken('test-break-cluster', (one) => !isOfHost(one));

test('every step of the list can be broken, or has a reason why not', () => {
  expect(Object.keys(BREAKS).filter((id) => !order.includes(id))).toEqual([]);
  expect(order.filter((id) => BREAKS[id] === undefined)).toEqual([]);
});

test('every break of a cluster step can be repaired', () => sound());

describe('a new cluster', () => halfDoneTests(lab, place));

describe('the API server', () => apiServerTests(lab, place));

living('together', ...(THOROUGH ? (['alone', 'left'] as const) : []));
