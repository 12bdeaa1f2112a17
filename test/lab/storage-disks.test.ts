import { afterAll, beforeAll, expect, test } from 'vitest';
import { cleared, landfall, well, wellOnHost } from './harness.ts';
import { errorOf, setPlatform } from './https/thread.ts';
import { byId, setCeph, type Site, storageSite } from './storage/site.ts';

/* Tries to give Ceph disks that it must not get. No cluster is needed for that. storage.test.ts has the disk of another Ceph. */

const HOST = 'worker-0';
const SERIAL = 'worker-0-2';
const DISK = byId(SERIAL);

/** A lab host has device files only for its data disks. This creates one for another of its own devices, with a stable name. */
const expose = (name: string, serial: string): string =>
  `mknod "/dev/${name}" b $(tr : ' ' <"/sys/class/block/${name}/dev"); ln -s "../../${name}" ${byId(serial)}`;

const PARTITION = `
  perl -e 'print "\\0" x 450, pack("Cx3VV", 0x83, 2048, 204800), "\\0" x 48, "\\x55\\xaa"' | dd of=${DISK} conv=fsync status=none
  sleep 1; udevadm settle; partx --update ${DISK}
  name=$(basename "$(readlink ${DISK})")p1; rm -f "/dev/$name" ${byId('slice')}; ${expose('$name', 'slice')}`;

/** Not every kernel has RAID, so the superblock of version 1.2 is written directly. */
const RAID = `perl -e 'print "\\0" x 4096, pack("VVx136Q<x64Vx3876", 0xa92b4efc, 1, 8, 0xa92b4f05)' | dd of=${DISK} conv=fsync status=none`;

const NAME = 'test-storage-disks';

let site: Site;

beforeAll(async () => {
  site = await storageSite(NAME, ['cp-0', 'worker-0', 'worker-1']);
});

afterAll(() => cleared(NAME, site.place));

const on = (script: string): Promise<string> => wellOnHost(site.lab, HOST, script);
const sum = (): Promise<string> => on(`head -c 4M ${DISK} | sha256sum`);
const wipe = ['disks', 'wipe', HOST, DISK, '--serial', SERIAL];
const refusal = (serial = SERIAL, only = 'preflight/disks'): Promise<string> => {
  setCeph(site, { 'cp-0': 'cp-0-1', [HOST]: serial, 'worker-1': 'worker-1-1' });
  return errorOf(site.place, 'apply', '--yes', '--only', only);
};

test('disks lists the disks of all hosts, and init proposes the empty ones as a comment', async () => {
  const { place, lab } = site;
  await on(`mkswap -q ${DISK}`);
  const { stdout, stderr } = await well(place, 'disks');
  console.info(stdout, stderr);
  expect(stdout.match(/16 GiB +\w+ +yes +nothing/g)).toHaveLength(5);
  const file = (await well(place, 'init', '--lab', lab.name, '-f', '-')).stdout;
  expect(file).toContain(`#      worker-0:\n#        - ${byId('worker-0-1')}\n#      worker-1:`);
});

test.each([
  ['a signature', `mkswap -q ${DISK}`, 'a signature of swap'],
  ['a RAID member', RAID, 'a member of a RAID'],
  ['partitions', PARTITION, 'a partition table with loop'],
  [
    'data without a signature',
    `echo treasure | dd of=${DISK} seek=100 conv=fsync status=none`,
    'data of an unknown kind',
  ],
])('%s: refused until the disk is wiped with its serial number', async (_, prepare, content) => {
  const { place } = site;
  await on(prepare);
  const before = await sum();
  expect(await refusal()).toMatch(
    new RegExp(`is not empty: ${content}.*landfall disks wipe ${HOST} ${DISK}`),
  );
  expect((await landfall(place, ...wipe.slice(0, -2))).status).toBe(2);
  expect((await landfall(place, ...wipe.slice(0, -1), 'worker-0-1')).status).toBe(2);
  expect(await sum()).toBe(before);
  await well(place, ...wipe);
  await well(place, 'plan', '--exit-code', '--only', 'preflight/disks');
});

test('a partition is refused under any name', async () => {
  await on(PARTITION);
  expect(await refusal(`${SERIAL}-part1`)).toContain('is a partition');
  expect(await refusal('slice')).toContain('cannot be used: it is a partition');
  await well(site.place, ...wipe);
});

test('a mounted disk is neither taken nor wiped, even without preflight checks or if only another program sees the mount', async () => {
  const { place } = site;
  await on(`mkfs.ext4 -qF ${DISK} 64M; mount ${DISK} /media; echo treasure >/media/file`);
  expect(await refusal()).toContain('it is mounted on /media');
  expect(await refusal(SERIAL, 'storage/taken')).toContain('it is mounted on /media');
  expect(await errorOf(place, ...wipe)).toContain('cannot be wiped');
  await on('systemd-run -q -u holder -p Type=exec -p WorkingDirectory=/media sleep 300; umount -l /media');
  expect(await errorOf(place, ...wipe)).toContain('the disk is in use');
  expect(await on(`systemctl stop holder; mount ${DISK} /media; cat /media/file; umount /media`)).toBe(
    'treasure\n',
  );
  await well(place, ...wipe);
});

test('the disk of the system is neither taken nor wiped', async () => {
  const device = (await on('findmnt -no SOURCE /')).trim();
  await on(expose(device.slice('/dev/'.length), 'system'));
  expect(await refusal('system')).toContain('the system is on it');
  expect(await errorOf(site.place, 'disks', 'wipe', HOST, device, '--serial', device)).toContain(
    'the system is on it',
  );
  await on(`rm ${device} ${byId('system')} ${byId('slice')} /dev/loop*p1`);
});

test('a disk that does not exist is refused, and so is an unstable name of one that does', async () => {
  expect(await refusal('typo')).toContain('it does not exist');
  const disks = {
    'cp-0': [byId('cp-0-1')],
    [HOST]: [(await on(`readlink -f ${DISK}`)).trim()],
    'worker-1': [byId('worker-1-1')],
  };
  setPlatform(site.place, { storage: { engine: 'rook-ceph', disks } });
  expect(await errorOf(site.place, 'apply', '--yes')).toContain('is not a stable name');
});
