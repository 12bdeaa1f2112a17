import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { WITH_CEPH } from '../../../test/steps/ceph.ts';
import { allSteps, inRoot, put, runPiece, scene, standIn } from '../../../test/steps/scene.ts';
import { sh } from '../../shell/sh.ts';
import { whenCephIsHealthy } from './wait-for-ceph.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'landfall-'));
  return () => rmSync(root, { recursive: true });
});

/** Whether a step that stops the node begins. The stand-in for sleep ends a step that waits. */
function begins(report: string, age = 'now') {
  standIn(root, 'pgrep', ':');
  standIn(root, 'sleep', 'exit 1');
  const path = standIn(root, 'kubectl', `echo "at $(date -u -d '${age}' +%FT%TZ)"; echo '${report}'`);
  const step = whenCephIsHealthy(scene(WITH_CEPH), {
    id: 'a/b',
    title: '',
    why: '',
    read: sh``,
    want: '',
    make: sh`echo begun`,
    disturbs: 'node',
  });
  return runPiece(inRoot(root, step), 'make', path).stdout.includes('begun');
}

it.each([
  'OSD_DOWN',
  'MON_DOWN',
  'PG_DEGRADED',
  'POOL_NO_REDUNDANCY',
  'PG_DAMAGED HEALTH_ERR',
  'error Urgent',
])('waits while Rook (stand-in) reports %s', (name) => {
  expect(begins(`check ${name} HEALTH_WARN`)).toBe(false);
});

it('waits for a report (stand-in) from after its own start, and ignores an earlier crash', () => {
  expect([begins('', '5 seconds ago'), begins('check RECENT_CRASH HEALTH_WARN text')]).toEqual([false, true]);
});

it('does not wait for the own OSD (stand-in) of a node that was drained', () => {
  put(root, 'var/lib/landfall/upgrading', 'closed\n');
  expect(begins('check OSD_DOWN HEALTH_WARN text')).toBe(true);
});

it('guards the drain and the stop of a node, for reboots and upgrades', () => {
  const steps = allSteps(scene(WITH_CEPH, { member: true, kubernetes: { kubelet: '1.35.4' } }));
  expect(steps.filter(({ make }) => make?.text.includes('waiting for Ceph')).map(({ id }) => id)).toEqual(
    expect.arrayContaining([
      'system/emptied',
      'system/rebooted',
      'upgrade/emptied',
      'upgrade/manifests',
      'packages/installed',
    ]),
  );
});
