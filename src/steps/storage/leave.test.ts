import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { WITH_CEPH } from '../../../test/steps/ceph.ts';
import { put, read, runPiece, scene, standIn } from '../../../test/steps/scene.ts';
import { cephForgetStep, cephLeaveSteps, poolsAtRisk } from './leave.ts';
import { purgedStep, retiredStep } from './osds.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'landfall-'));
  return () => rmSync(root, { recursive: true });
});

const at = scene(WITH_CEPH);

/** A stand-in for kubectl, with a Ceph of one placement group. osd.1 is on worker-0. Commands that change something are printed. */
function ceph(osds: string, group: string, uuid = 'u1') {
  const lines = osds
    .split(', ')
    .map((state, id) => `osd.${id} ${state} weight 1 exists ${id === 1 ? uuid : `u${id}`}\n`);
  put(root, 'dump', `pool 2 'shop' replicated size 3\n${lines.join('')}`);
  const [state, acting] = group.split(' ');
  standIn(root, 'sleep', ':');
  return standIn(
    root,
    'kubectl',
    `case "$*" in
      *'get deployments'*) printf '0 cp-0 u0\\n1 worker-0 u1\\n2 worker-1 u2\\n' ;;
      *'osd dump') cat ${root}/dump ;;
      *pgs_brief) [ -n '${group}' ] && echo '2.1f ${state} [0,1,2] 0 ${acting} 0' ;;
      *safe-to-destroy*) exit 16 ;;
      *) echo "$*" ;;
    esac`,
  );
}

it.each([
  ['up in, up in, up in', 'active+clean [0,1,2]', 'two copies on other nodes'],
  ['up in, down in, up in', 'active+undersized+degraded [0,2]', 'two copies on other nodes'],
  ['up in, up in, up in', 'active+clean [0,1]', 'pool shop does not have two other copies yet'],
  ['up in, up in, up in', 'active+recovering [0,1,2]', 'pool shop does not have two other copies yet'],
  ['up in, up in, up in', 'unknown []', 'pool shop does not have two other copies yet'],
  ['up in, up in, up in, down in', 'active+clean [0,1,2]', 'osd.3 on another node is down'],
  ['up in, up in, up in', '', 'Ceph does not answer'],
])('a node leaves Ceph (stand-in) with the OSDs %s and %s: %s', (osds, group, said) => {
  expect(cephLeaveSteps(at, 'worker-0', true).map((step) => read(step, ceph(osds, group)))).toEqual([said]);
});

it.each(['stale+active+clean [1]', 'down [0,2]', 'active+recovery_unfound [0,2]'])(
  'a dead node keeps its OSDs in Ceph (stand-in) while a group is %s',
  (group) => {
    const { status, stdout } = runPiece(
      cephForgetStep(at, 'worker-0'),
      'make',
      ceph('up in, down in, up in', group),
    );
    expect([status, poolsAtRisk(stdout), stdout.includes('purge')]).toEqual([1, ['shop'], false]);
  },
);

it('purges from Ceph (stand-in) only the OSD of the node: not while it runs, and not another one with its id', () => {
  const purged = (osds: string, uuid?: string) =>
    runPiece(cephForgetStep(at, 'worker-0'), 'make', ceph(osds, 'active [0,2]', uuid)).stdout.match(
      /purge \d/g,
    );
  expect(purged('up in, down in, up in, down in')).toEqual(['purge 1']);
  expect(purged('up in, up in, up in')).toBeNull();
  expect(purged('up in, down in, up in', 'newer')).toBeNull();
});

it('an old disk is empty only when Ceph (stand-in) says so, and is never purged by force', () => {
  const path = ceph('up in, down out, up in', 'active [0,2]');
  expect(read(retiredStep(at, ['u1']), path)).toContain('osd.1 is not empty yet');
  expect(runPiece(purgedStep(at, ['u1']), 'make', path).stdout).toContain('osd purge 1\n');
});
