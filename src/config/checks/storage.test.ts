import { expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Problems } from '../../model/problem.ts';
import { withoutDisks } from '../edit/edit.ts';
import { readCluster } from '../load.ts';
import { asText } from '../text/text.ts';

const DISK = '/dev/disk/by-id/ata-X_1';
const nodes = ['a', 'b', 'c'].map((name, i) => ({
  name,
  role: i === 0 ? 'control-plane' : 'worker',
  address: `10.0.0.1${i}`,
}));
const file = (storage: object) => ({
  apiVersion: 'landfall/v1',
  kind: 'Cluster',
  name: 'a',
  kubernetes: '1.36',
  platform: { storage },
  nodes,
});
const ceph = (more: object) => ({ engine: 'rook-ceph', disks: { a: [DISK], b: [DISK], c: [DISK], ...more } });

function summaries(storage: object) {
  try {
    readCluster(asText('cluster.yaml', JSON.stringify(file(storage))));
    return [];
  } catch (error) {
    return (error as Problems).problems.map(({ summary }) => summary);
  }
}

it.each([ceph({}), { engine: 'local' }, { engine: 'local', folder: '/var/lib/landfall-data' }])(
  'accepts %j',
  (storage) => {
    expect(summaries(storage)).toEqual([]);
  },
);

it.each<readonly [object, string]>([
  ...[
    '/dev/sdb',
    'all',
    '/dev/disk/by-path/pci-0:1',
    '/dev/disk/by-id/../../sda',
    '/dev/disk/by-id/lvm-pv-uuid-1',
  ].map((disk) => [ceph({ c: [disk] }), 'not a stable name'] as const),
  [ceph({ c: [`${DISK}-part1`] }), 'is a partition'],
  [ceph({ c: [DISK, DISK] }), 'listed twice'],
  [ceph({ c: ['/dev/disk/by-id/$(id)*'] }), 'the path of a disk'],
  [ceph({ d: [DISK] }), 'there is no node d'],
  [ceph({ c: undefined }), 'not on 2'],
  [{ engine: 'rook-ceph' }, 'not on 0'],
  [{ ...ceph({}), engine: 'local' }, 'takes no disks'],
  [{ engine: 'local', folder: '/var/lib/kubelet/data' }, 'not a safe place'],
  [{ engine: 'local', folder: '/srv/../tmp' }, 'an absolute path'],
  [{ engine: 'local', folder: '/srv', volumeGroup: 'a' }, 'both set'],
])('refuses %j: %s', (storage, summary) => {
  expect(summaries(storage)).toEqual([expect.stringContaining(summary)]);
});

it.each(['a', 'b', 'c', 'other'])('removes the disks of %s from a file of any style', (name) => {
  const whole = file(ceph({}));
  const block = stringify(whole);
  const texts = [
    block,
    block.replaceAll('\n', ' # note\r\n'),
    stringify(whole, { indentSeq: false }),
    stringify(whole, { collectionStyle: 'flow' }),
  ];
  for (const text of texts)
    expect(parse(withoutDisks(text, name))).toEqual(file(ceph({ [name]: undefined })));
  expect(JSON.parse(withoutDisks(JSON.stringify(whole, null, 2), name))).toEqual(
    file(ceph({ [name]: undefined })),
  );
});
