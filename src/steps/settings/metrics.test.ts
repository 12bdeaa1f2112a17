import { expect, it } from 'vitest';
import { freshRoot } from '../../../test/steps/root.ts';
import { HARBOUR, inRoot, read, runPiece, scene, standIn, step } from '../../../test/steps/scene.ts';

const root = freshRoot('');

function guard(addresses: readonly string[], from: readonly string[] = []) {
  const workers = addresses.map((address, i) => ({
    name: `w-${i}`,
    role: 'worker' as const,
    address,
    internalAddress: address,
    workloads: true,
  }));
  return inRoot(
    root.path(),
    step(
      'settings/metrics-guard',
      scene({ ...HARBOUR, nodes: [...HARBOUR.nodes, ...workers], metrics: { from } }),
    ),
  );
}

it('the rules for metrics change for a new node or another source, but not for a removed node (nft is a stand-in)', () => {
  const path = standIn(root.path(), 'nft', 'echo drop');
  root.put('etc/kubernetes/landfall/cluster', '');
  root.put('etc/systemd/system/multi-user.target.wants/landfall-metrics.service', '');
  const from = ['10.9.0.0/24'];
  const both = guard(['10.0.0.21', '10.0.0.22'], from);
  expect(runPiece(both, 'make', path).status).toBe(0);
  const readings = [both, guard(['10.0.0.21'], from), guard(['10.0.0.2'], from), guard(['10.0.0.21'])].map(
    (one) => read(one, path),
  );
  expect(readings).toEqual([both.want, both.want, 'closed to a node', 'open to other addresses']);
});
