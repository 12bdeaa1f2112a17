import { expect, it } from 'vitest';
import { DISK, WITH_CEPH } from '../../test/steps/ceph.ts';
import { scene } from '../../test/steps/scene.ts';
import { clusterValues } from '../addons/rook/values.ts';
import { withCephSize } from './ceph-size.ts';
import { osdsOf } from './storage.ts';
import { workerBatches } from './upgrade.ts';

const { lock, facts } = scene();

it.each([
  [2, 64, 'small'],
  [16, 8, 'small'],
  [4, 16, 'medium'],
  [8, 32, 'large'],
])('the smallest node has %i processors and %i GiB: Ceph is %s, and stays so', (cpus, gib, size) => {
  const chosen = withCephSize(lock, WITH_CEPH, {
    'cp-0': { ...facts, cpus: 64, memory: 2 ** 40 },
    'worker-0': { ...facts, cpus, memory: gib * 2 ** 30 },
  });
  expect(chosen.cephSize).toBe(size);
  expect(withCephSize(chosen, WITH_CEPH, {})).toBe(chosen);
});

it('gives Rook only the named disks', () => {
  const nodes = WITH_CEPH.nodes.map(({ name }) => ({ name, devices: [{ name: DISK }] }));
  expect(clusterValues(WITH_CEPH, 'small')).toMatchObject({
    cephClusterSpec: { storage: { useAllNodes: false, useAllDevices: false, nodes } },
  });
});

it('retires the OSDs of removed and erased disks, but not that of a missing one', () => {
  const storage = [
    { path: 'a' },
    { path: 'a', osd: '1' },
    { path: 'b', osd: '2' },
    { path: 'a', osd: '3', isMissing: true as const },
  ];
  expect(osdsOf(['a', 'new'], { storage })).toEqual({ wanted: ['3'], retired: ['1', '2'] });
});

it('upgrades one worker at a time', () => {
  const nodes = Array.from({ length: 10 }, () => WITH_CEPH.nodes).flat();
  expect(workerBatches({ ...WITH_CEPH, nodes }, [1, 2, 3])).toEqual([[1], [2], [3]]);
});
