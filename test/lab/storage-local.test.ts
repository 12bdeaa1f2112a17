import { afterAll, beforeAll, expect, test } from 'vitest';
import { reboot } from '../../src/lab/power.ts';
import { cleared, nothingLeft, well, wellOnHost } from './harness.ts';
import { errorOf, setPlatform } from './https/thread.ts';
import { byId, expectDiary, type Site, startDiary, storageSite, storageStatus } from './storage/site.ts';

/* The engine local on one host. */

const NAME = 'test-storage-local';

let site: Site;
let synced = '';

beforeAll(async () => {
  site = await storageSite(NAME, ['cp-0']);
});

afterAll(() => cleared(NAME, site.place));

test('a claim without a class gets a folder, whose data outlasts a reboot', async () => {
  setPlatform(site.place, { storage: { engine: 'local' } });
  expect((await well(site.place, 'apply', '--yes')).stdout).toMatch(/Read it in another pod +same checksum/);
  await nothingLeft(site.place);
  expect(await storageStatus(site)).toMatchObject({ name: '/srv/landfall-volumes on cp-0', healthy: true });
  synced = await startDiary(site);
  await reboot(NAME, 'cp-0');
  await expectDiary(site, synced);
});

test('a volume group must exist, and the API server accepts its driver, which a lab cannot run', async () => {
  const { lab, place, kube } = site;
  const values = { lvmController: { replicas: 0 }, lvmNode: { nodeSelector: { never: 'here' } } };
  setPlatform(place, {
    storage: { engine: 'local', volumeGroup: 'data' },
    addons: { 'lvm-localpv': { values } },
  });
  expect(await errorOf(place, 'apply', '--yes')).toContain('the host has no volume group data');
  await wellOnHost(
    lab,
    'cp-0',
    `apt-get -qqy install --no-install-recommends lvm2; vgcreate --driverloaded n data ${byId('cp-0-1')}`,
  );
  expect(await errorOf(place, 'apply', '--yes')).toContain('uses diary (local)');
  await kube('delete deploy/diary --cascade=foreground');
  await well(place, 'apply', '--yes', '--no-proof');
  expect(await kube('get storageclass --no-headers')).toMatch(/^local-lvm \(default\).*\n$/);
  expect((await storageStatus(site))?.total).toBeGreaterThan(15 * 2 ** 30);
});

test('reset keeps the data of a mounted volume, and says where', async () => {
  await startDiary(site);
  const { stdout } = await well(site.place, 'reset', '--yes', '--cluster', NAME);
  expect(stdout).toContain('cp-0: /srv/landfall-volumes');
  expect(
    await wellOnHost(site.lab, 'cp-0', 'cat /srv/landfall-volumes/*_default_diary/pages/diary'),
  ).toContain(synced);
});
