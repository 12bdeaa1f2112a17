import { expect, it } from 'vitest';
import { FACTS, LOCK } from '../../../test/report/sample.ts';
import { withDefaults } from './defaults.ts';

it.each([
  ['a new cluster', undefined, {}, 3],
  ['an older cluster', {}, { member: true }, undefined],
  ['an older cluster whose lock was lost', undefined, { member: true }, undefined],
  ['half of an older cluster without a lock', undefined, { remains: ['etcd'] }, undefined],
  ['a newer cluster whose lock was lost', undefined, { member: true, defaults: 2 }, 2],
  ['a newer cluster whose kubeadm configuration was lost', { defaults: 2 }, { member: true }, 2],
] as const)('the defaults of %s', (_, held, facts, defaults) => {
  expect(withDefaults(LOCK, held, { 'cp-0': { ...FACTS, ...facts }, 'worker-0': FACTS }).defaults).toBe(
    defaults,
  );
});
