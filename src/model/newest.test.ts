import fc from 'fast-check';
import compare from 'semver/functions/compare.js';
import { expect, test } from 'vitest';
import { newestFirst } from './newest.ts';

test('upstream versions are ordered as the package semver orders them', () => {
  const number = fc.nat(12);
  const version = fc.tuple(number, number, number).map((numbers) => numbers.join('.'));
  const property = fc.property(fc.uniqueArray(version), (versions) => {
    const ours = newestFirst(versions.map((text) => `${text}-1.1`)).map(({ upstream }) => upstream);
    expect(ours).toEqual(versions.toSorted((a, b) => compare(b, a)));
  });
  fc.assert(property, { seed: 1 });
});

test('the revision comes before the build', () => {
  const sorted = newestFirst(['1.36.3-1.10', '1.36.3-2.1', '1.36.3-1.9']).map(({ text }) => text);
  expect(sorted).toEqual(['1.36.3-2.1', '1.36.3-1.10', '1.36.3-1.9']);
});
