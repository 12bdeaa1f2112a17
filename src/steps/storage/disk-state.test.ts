import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { WITH_CEPH } from '../../../test/steps/ceph.ts';
import { inRoot, put, runPiece, scene, standIn } from '../../../test/steps/scene.ts';
import { type Disk, proposeStorage } from '../../model/disk.ts';
import { planWipe } from '../../run/wipe.ts';
import { parseDisks } from './disk-state.ts';

/* What a lab cannot have, such as a running RAID. A file stands in for the disk, and scripts for lsblk, wipefs and dd. */

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'landfall-'));
  return () => rmSync(root, { recursive: true });
});

const LINE = 'disk\t/dev/sdb\t/dev/disk/by-id/nvme-eui.1 /dev/disk/by-id/test-1\t9\tssd\tZA1\t';
const disk = (said: string, host = 'cp-0') => parseDisks(host, LINE + said)[0] as Disk;

function run(piece: 'read' | 'make', tree: string, wipefs = ':', dd = ':') {
  put(root, 'disk', '\0'.repeat(2 ** 20));
  standIn(root, 'wipefs', `case $1 in --all) echo wiped >"$2"; exit 1 ;; esac; ${wipefs}`);
  standIn(root, 'dd', dd);
  const path = standIn(root, 'lsblk', `case $2 in SERIAL) echo ZA1 ;; *) printf '%s\\n' '${tree}' ;; esac`);
  const [step] = planWipe(
    WITH_CEPH,
    {},
    { ...disk('data: a signature of xfs'), paths: [join(root, 'disk')] },
  ).flatMap((phase) => phase.steps(scene()));
  const shell = step?.[piece];
  if (step === undefined || shell === undefined) throw new Error('no step');
  return runPiece(
    inRoot(root, { ...step, [piece]: { ...shell, text: shell.text.replace('[ -b ', '[ -f ') } }),
    piece,
    path,
  ).stdout.trim();
}

const WHOLE = 'disk sdb 8000000000 0 ';

it.each([
  [WHOLE, 'empty: nothing'],
  [`${WHOLE}/data`, 'unusable: it is mounted on /data'],
  ['part sdb1 8000000000 0 ', 'unusable: it is a partition'],
  [`${WHOLE}\nraid1 md0 1 0 `, 'unusable: it belongs to raid1 md0'],
  [`${WHOLE}\nmpath mpatha 1 0 `, 'unusable: it belongs to mpath mpatha'],
  [`${WHOLE}\npart sdb1 1 0 \nlvm root 1 0 /home\\x0a/`, 'unusable: the system is on it'],
  [`${WHOLE}\npart sdb1 1 0 [SWAP]`, 'unusable: it is used for swap'],
  ['disk sdb 8000000000 1 ', 'unusable: it is read-only'],
  ['disk sdb 900000000 0 ', 'unusable: it has less than 5 GiB'],
])('a stand-in disk with %j is %s', (tree, said) => {
  expect(run('read', tree)).toBe(said);
});

it('a stand-in disk is not empty if wipefs fails, or if a copy of the label of Ceph is left', () => {
  expect(run('read', WHOLE, 'exit 1')).toBe('unusable: it cannot be read');
  expect(run('read', WHOLE, ':', '[ "$3" = skip=262144 ] && echo bluestore block device 1')).toBe(
    'data: Ceph of another cluster',
  );
});

it('wipes a stand-in disk only with the content that was confirmed', () => {
  expect(run('make', WHOLE, 'echo ext4')).toBe('the disk has changed');
  run('make', WHOLE, 'echo xfs');
  expect(readFileSync(join(root, 'disk'), 'utf8')).toBe('wiped\n');
});

it.each(['ceph: ours', 'unusable: mounted', ''])('refuses to wipe a named disk that is %j', (said) => {
  const storage = [{ path: '/dev/disk/by-id/test-1', osd: 'u' }];
  expect(() => planWipe(WITH_CEPH, { storage }, disk(said))).toThrow('cannot be wiped');
});

it('proposes Ceph only for empty disks on three hosts, by their readable names', () => {
  const two = [disk('empty: nothing', 'a'), disk('empty: nothing', 'b')];
  expect(proposeStorage([...two, disk('data: xfs', 'c')]).at(-1)).toContain('local');
  expect(proposeStorage([...two, disk('empty: nothing', 'c')]).at(-1)).toContain('/test-1');
});
