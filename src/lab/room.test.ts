import { expect, it } from 'vitest';
import { requireRoom } from './room.ts';

it('refuses new hosts that would fill the disk of the machine, but starts existing ones', () => {
  expect(() => requireRoom('/labs', 5 * 2 ** 30, 2)).toThrow(
    'need about 6 GiB of disk, and /labs has 5.0 GiB',
  );
  expect(() => requireRoom('/labs', 5 * 2 ** 30, 1)).not.toThrow();
  expect(() => requireRoom('/labs', 0, 0)).not.toThrow();
});
