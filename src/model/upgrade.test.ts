import { expect, it } from 'vitest';
import type { Facts } from './facts.ts';
import { HARBOUR, scene } from '../../test/steps/scene.ts';
import { PLUGINS, releaseFor, supportsMinor } from './plugin-release.ts';
import { removalsUpTo } from './removals.ts';
import { DEFAULT_UPGRADE_POLICY } from './upgrade-policy.ts';
import { isToUpgrade, lockBefore, upgradeHops, workerBatches } from './upgrade.ts';
import { formatVersion, parseVersion, SUPPORTED_MINORS, type Version } from './version.ts';

const version = (text: string): Version => parseVersion(text) as Version;

it.each([
  ['1.35.4', '1.37', '1.36 1.37'],
  ['1.35.4', '1.37.3', '1.36 1.37.3'],
  ['1.36.3', '1.37', '1.37'],
  ['1.36.3', '1.36.8', '1.36.8'],
  ['1.36.3', '1.36', ''],
  ['1.36.3', '1.36.3', ''],
  ['1.36.3', '1.36.2', ''],
  ['1.36.3', '1.35', ''],
])('from %s to %s: %s', (from, to, hops) =>
  expect(upgradeHops(version(from), version(to)).map(formatVersion).join(' ')).toBe(hops),
);

it.each([
  [{ kubelet: '1.36.3' }, true],
  [{ kubelet: '1.37.3' }, false],
  [{ kubelet: '1.37.3', apiServer: '1.36.3' }, true],
  [{ kubelet: '1.37.3', apiServer: '1.37.3' }, false],
  [{ kubelet: '1.37.3', apiServer: '1.37.3', unfinished: true as const }, true],
  [{ kubelet: '1.38.0' }, false],
  [{}, false],
])('a node with %j is to be upgraded to 1.37.3: %s', (kubernetes, is) => {
  expect(isToUpgrade({ member: true, kubernetes } as unknown as Facts, { kubernetes: '1.37.3' })).toBe(is);
  expect(isToUpgrade({ kubernetes } as unknown as Facts, { kubernetes: '1.37.3' })).toBe(false);
});

it.each([
  [0, undefined, []],
  [3, undefined, [1, 1, 1]],
  [10, undefined, [1, 2, 2, 2, 2, 1]],
  [7, 3, [1, 3, 3]],
  [4, 50, [1, 2, 1]],
])('%i workers with workersAtOnce %s are upgraded in batches of %j', (length, workersAtOnce, sizes) => {
  const nodes = Array.from({ length }, (_, i) => ({
    name: `w-${i}`,
    role: 'worker' as const,
    address: '',
    workloads: true,
  }));
  const upgrade = { ...DEFAULT_UPGRADE_POLICY, ...(workersAtOnce && { workersAtOnce }) };
  const batches = workerBatches({ ...HARBOUR, nodes, upgrade }, nodes);
  expect(batches.map((batch) => batch.length)).toEqual(sizes);
  expect(batches.flat()).toEqual(nodes);
});

it('a node goes back only from the upgrade that landfall.lock names', () => {
  const { facts, lock } = scene();
  const saved = (upgradeTo: string) =>
    lockBefore(
      { ...facts, kubernetes: { before: { upgradeTo, packages: { kubelet: '1.35.2-1.1' } } } },
      lock,
    );
  expect(saved(lock.kubernetes)).toMatchObject({ kubernetes: '1.35.2', packages: { kubeadm: '1.35.2-1.1' } });
  expect(saved('1.35.4')).toBeUndefined();
  expect(lockBefore(facts, lock)).toBeUndefined();
});

it.each(SUPPORTED_MINORS.slice(1))(
  'the upgrade to 1.%i has its removals, and network plugins that can be installed before it',
  (minor) => {
    expect(removalsUpTo(minor).at(-1)?.minor).toBe(minor);
    for (const plugin of Object.keys(PLUGINS) as (keyof typeof PLUGINS)[]) {
      const release = releaseFor(plugin, minor);
      // A cluster keeps its release as long as that supports the new minor.
      const isKept = PLUGINS[plugin].releases.every(
        (one) => !supportsMinor(one, minor - 1) || supportsMinor(one, minor),
      );
      expect(isKept || release === undefined || supportsMinor(release, minor - 1), plugin).toBe(true);
    }
  },
);
