import type { Cluster } from '../../src/model/cluster.ts';
import { HARBOUR } from './scene.ts';

export const DISK = '/dev/disk/by-id/test-1';

const NAMES = ['cp-0', 'worker-0', 'worker-1'];

/** A cluster of three nodes with a disk each. */
export const WITH_CEPH: Cluster = {
  ...HARBOUR,
  host: { ...HARBOUR.host, reboot: 'when-needed' },
  nodes: NAMES.map((name, i) => ({
    name,
    role: i === 0 ? 'control-plane' : 'worker',
    address: `10.0.0.${11 + i}`,
    workloads: true,
  })),
  platform: {
    storage: { engine: 'rook-ceph', disks: Object.fromEntries(NAMES.map((name) => [name, [DISK]])) },
  },
};
