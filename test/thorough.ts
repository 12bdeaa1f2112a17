/**
 * Whether to test all cases, and not only those that every change needs. `npm run test:lab` does, and CI for tests without a lab.
 */
export const THOROUGH = process.env['LANDFALL_TEST_THOROUGH'] === '1';

/** Whether to run tests that take several more minutes. CI and `npm run test:lab` do. */
export const DEEPER = THOROUGH || process.env['CI'] === 'true';

/** How many random cases a slow property test gets: all of them in thorough runs, otherwise a quarter. */
export const cases = (all: number): number => (THOROUGH ? all : Math.ceil(all / 4));

/** Flags for a command whose cluster a later command tests. Thorough runs test it both times. */
export const TESTED_LATER: readonly string[] = THOROUGH ? [] : ['--no-proof'];
