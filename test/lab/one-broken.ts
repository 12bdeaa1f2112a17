import { afterAll, beforeAll, describe, test } from 'vitest';
import { sampleSteps, type ListedStep } from '../../src/cli/arguments/steps.ts';
import { reboot } from '../../src/lab/power.ts';
import type { Lab } from '../../src/lab/spec.ts';
import { PHASES } from '../../src/steps/phases.ts';
import { DEEPER } from '../thorough.ts';
import { breaking, type Way } from './breaking.ts';
import { BREAKS } from './breaks.ts';
import { cleared, clusterYaml, type Desk, desk, freshLab, put } from './harness.ts';

/** The host of {@link oneBroken}. */
export const HOST = 'cp-0';

/** The steps of a one-node cluster that every plan contains. */
export const LIST: readonly ListedStep[] = sampleSteps().filter(({ phase }) => phase.when === 'always');

const order = PHASES.map(({ id }) => id);
const begins = order.indexOf('runtime');

/** Phases that change only the host, although they come after the packages. */
const LATE = ['clock', 'updates'];

/**
 * Whether a step belongs only to the host. Steps of the runtime do not: a node without a runtime is soon not ready, and only the breaks of
 * other rounds hide that.
 */
export const isOfHost = ({ phase }: ListedStep): boolean =>
  order.indexOf(phase.id) < begins || LATE.includes(phase.id);

/**
 * Breaks every step of a part of the list by hand, on a running one-node cluster. plan finds exactly what was broken, apply repairs it or
 * says what to do, and then plan is empty. Breaks that do not affect each other share a round: one plan, one apply.
 * @param name the name of the lab.
 */
export function oneBroken(name: string, part: (one: ListedStep) => boolean) {
  let lab: Lab;
  let place: Desk;

  beforeAll(async () => {
    lab = await freshLab(name);
    place = desk();
    put(
      place,
      'cluster.yaml',
      clusterYaml(lab, 'host:\n  ssh: { port: 22322, rootLogin: keys, passwords: false }\n'),
    );
  });

  afterAll(() => cleared(name, place));

  const bench = breaking({
    host: HOST,
    list: LIST,
    breaks: BREAKS,
    part,
    lab: () => lab,
    place: () => place,
  });

  /** Defines the tests for a running cluster: all breaks of these ways, and a reboot at the end. */
  function living(...ways: readonly Way[]): void {
    describe('a running cluster', () => {
      bench.mending(...ways);

      test.runIf(DEEPER)('needs no change after a reboot', async () => {
        await reboot(name, HOST);
        await bench.settled();
      });
    });
  }

  return { ...bench, living, lab: () => lab, place: () => place };
}
