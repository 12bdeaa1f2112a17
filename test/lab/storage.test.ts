import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hostDir } from '../../src/lab/host.ts';
import { labHostStart, powerCut } from '../../src/lab/power.ts';
import { labUp } from '../../src/lab/up.ts';
import { cleared, nothingLeft, onHost, said, well, wellOnHost } from './harness.ts';
import { errorOf, setPlatform } from './https/thread.ts';
import { after, live } from './live.ts';
import {
  awaitCopies,
  awaitText,
  byId,
  ceph,
  expectDiary,
  setCeph,
  type Site,
  startDiary,
  storageSite,
  storageStatus,
} from './storage/site.ts';
import { filesOf, nodeVersions } from './upgrading.ts';

/* The life of a Ceph on three hosts, with real monitors, managers and OSDs. The tests run in this order. */

const NAME = 'test-storage';
const FIRST = { 'cp-0': 'cp-0-1', 'worker-0': 'worker-0-1', 'worker-1': 'worker-1-1' };
/** After the host `spare` has replaced worker-0. */
const REPLACED = { ...FIRST, 'worker-0': 'spare-1' };
/** After worker-2 has joined and worker-1 has left. */
const LAST = { 'cp-0': 'cp-0-1', 'worker-0': 'spare-1', 'worker-2': 'worker-2-1' };

let site: Site;
/** The lines that the first pod has synced. */
let synced = '';

beforeAll(async () => {
  site = await storageSite(NAME, Object.keys(FIRST));
});

afterAll(() => cleared(NAME, site.place));

async function run(...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await well(site.place, ...args);
  console.info(stderr.slice(0, 1500), stdout.slice(-1500));
  return stdout + stderr;
}

const apply = (): Promise<string> => run('apply', '--yes', '--no-proof');
const wipe = (node: string, serial: string): readonly string[] => [
  'disks',
  'wipe',
  node,
  byId(serial),
  '--serial',
  serial,
];

async function newHost(name: string): Promise<string> {
  site = { ...site, lab: await labUp({ name: NAME, hosts: [{ name }], dataDisks: 1 }, () => undefined) };
  return site.lab.hosts.find((host) => host.name === name)?.address ?? '';
}

test('apply installs Ceph on the named disks only, and a pod reads on another node what one has written (with a stand-in for the CSI drivers)', async () => {
  setCeph(site, FIRST);
  expect(await run('apply', '--yes')).toMatch(/Read it on another node +same checksum/);
  await awaitCopies(site);
  await nothingLeft(site.place);
  const disks = await run('disks');
  expect([disks.match(/-1 .* in use/g)?.length, disks.match(/-2 .* yes/g)?.length]).toEqual([3, 3]);
  await site.kube(
    '-n rook-ceph wait --for jsonpath={.status.phase}=Ready --all cephblockpools,cephfilesystems',
  );
  expect(await site.kube('get storageclass')).toContain('ceph-block (default)');
  expect(await site.kube('-n rook-ceph get drivers.csi.ceph.io')).toMatch(
    /rook-ceph.cephfs.csi[^]*rook-ceph.rbd.csi/,
  );
});

test('two processors get the size small, whose daemons have no probes', async () => {
  expect(filesOf(site.place)[1]).toContain('cephSize: "small"');
  const daemons = await site.kube(
    '-n rook-ceph get deployments -l "ceph_daemon_type in (mon,mgr,osd,mds)" -o yaml',
  );
  expect(daemons).toContain('rook-ceph-mds');
  expect(daemons).not.toMatch(/^ +(liveness|startup)Probe:/m);
  expect(await run('status', '--only', 'clock')).toMatch(/Ceph is healthy . .* of 16 GiB used/);
});

test('Ceph keeps its disks and its third node, and the forecast names a pool with a single copy', async () => {
  const { place } = site;
  expect(await errorOf(place, ...wipe('worker-0', 'worker-0-1'))).toContain('Ceph has data of volumes on it');
  expect(await errorOf(place, 'node', 'remove', 'worker-0', '--yes', 'worker-0')).toContain(
    'only 2 would remain',
  );
  await ceph(site, 'osd pool create lonely 16');
  await ceph(site, 'osd pool set lonely size 1 --yes-i-really-mean-it');
  await awaitCopies(site);
  expect(await errorOf(place, 'node', 'replace', 'worker-0', '--yes', 'worker-0')).toMatch(
    /would lose data in Ceph .*pool lonely/,
  );
  await ceph(site, 'osd pool rm lonely lonely --yes-i-really-really-mean-it');
});

test('a host loses power while a pod writes: the pod goes on elsewhere, with every synced line', async () => {
  const { kube, lab } = site;
  await startDiary(site);
  const pods = (): Promise<string> => kube('get pods -l app=diary -o wide');
  expect(await pods()).toContain('worker-0');
  const log = onHost(
    lab,
    'cp-0',
    'timeout 15 kubectl --kubeconfig /etc/kubernetes/admin.conf logs -f deploy/diary',
  );
  await after(5000);
  const cut = Date.now();
  await powerCut(NAME, 'worker-0', true);
  synced = (await log).stdout;
  expect(synced).toContain(' 15\n');
  const running = /^(\S+) .*Running.*(cp-0|worker-1)/m;
  const next = running.exec(await awaitText(pods, running))?.[1];
  await awaitText(() => kube(`logs ${next}`), / 1\n/);
  console.info(`lost power; ${synced.split('\n').length - 1} lines; next write after ${Date.now() - cut} ms`);
  await expectDiary(site, synced);
  await awaitText(async () => JSON.stringify(await storageStatus(site)), /"healthy":false.*1 osds down/);
});

test('a reboot of another host waits for Ceph, and continues when the first host is back by itself', async () => {
  const { lab, place, kube } = site;
  await wellOnHost(lab, 'worker-1', 'echo landfall-test >/run/reboot-required.pkgs; : >/run/reboot-required');
  const running = live(place, NAME, 'apply', '--yes', '--no-proof', '--only', 'system');
  expect(
    await running.first((event) => JSON.stringify(event).includes('waiting for Ceph: 1 osds down')),
  ).toBeDefined();
  await after(35_000);
  expect(await kube('get node worker-1')).not.toContain('SchedulingDisabled');
  await labHostStart(NAME, 'worker-0');
  const ended = await running.ended;
  expect((await onHost(lab, 'worker-1', 'test -e /run/reboot-required')).status, said(ended)).toBe(1);
  await awaitCopies(site);
  await expectDiary(site, synced);
});

test('a working disk is replaced: apply moves its data, and then it can be wiped', async () => {
  setCeph(site, { ...FIRST, 'worker-1': 'worker-1-2' });
  await apply();
  await run(...wipe('worker-1', 'worker-1-1'));
  await awaitCopies(site);
  await nothingLeft(site.place);
});

test('a failed disk is replaced: status names it, and apply restores the copies', async () => {
  await powerCut(NAME, 'worker-1');
  rmSync(join(hostDir(site.lab, 'worker-1'), 'disks/worker-1-2.img'));
  await labHostStart(NAME, 'worker-1');
  expect((await storageStatus(site))?.reasons).toContain(`worker-1 no longer has ${byId('worker-1-2')}`);
  await well(site.place, 'plan', '--exit-code', '--only', 'preflight/disks');
  setCeph(site, FIRST);
  await apply();
  await awaitCopies(site);
  await expectDiary(site, synced);
});

test('a lost host is replaced for good, and all data has its copies again', async () => {
  await powerCut(NAME, 'worker-0', true);
  const address = await newHost('spare');
  setCeph(site, REPLACED);
  expect(await run('node', 'replace', 'worker-0', '--address', address, '--yes', 'worker-0')).toContain(
    'all data has its copies',
  );
  await awaitCopies(site);
  await expectDiary(site, synced);
});

test('with a fourth node, node remove moves the data first, and says what stays on the host', async () => {
  await run('node', 'add', 'worker-2', '--address', await newHost('worker-2'), '--yes');
  setCeph(site, { ...REPLACED, ...LAST });
  await apply();
  const text = await run('node', 'remove', 'worker-1', '--yes', 'worker-1');
  expect(text).toContain('Ceph first moves its data');
  expect(text).toContain(`worker-1: ${byId('worker-1-1')}\n`);
  expect(filesOf(site.place)[0]).not.toContain('worker-1');
  await powerCut(NAME, 'worker-1');
  await apply();
  // Rook 1.20 replaces the monitor of a deleted node at once. The older one of the lab would wait for twenty minutes.
  const failOverAfter = (timeout: string | null): Promise<string> =>
    site.kube(
      `-n rook-ceph patch cephcluster rook-ceph --type merge -p '${JSON.stringify({ spec: { healthCheck: { daemonHealth: { mon: { timeout } } } } })}'`,
    );
  await failOverAfter('30s');
  await awaitCopies(site);
  await failOverAfter(null);
  await expectDiary(site, synced);
});

test('upgrade waits for Ceph before each node', async () => {
  // Rook's report and its disruption budgets follow the new monitor with a delay.
  await awaitText(
    async () => (await well(site.place, 'upgrade', '--to', '1.37', '--gate')).stdout,
    /Nothing is in the way/,
  );
  const running = live(site.place, NAME, 'upgrade', '--to', '1.37', '--yes');
  const ended = await running.ended;
  expect(ended.status, said(ended)).toBe(0);
  const waited = running
    .events()
    .flatMap((event) =>
      'host' in event && JSON.stringify(event).includes('waiting for Ceph') ? [event.host] : [],
    );
  expect(new Set(waited)).toEqual(new Set(Object.keys(LAST)));
  expect(await nodeVersions(site)).toEqual(['v1.37.3', 'v1.37.3', 'v1.37.3']);
  await expectDiary(site, synced);
});

test('a removal is refused while a pod has a volume; afterwards the data stays, and is there when Ceph is added again', async () => {
  const { place, kube } = site;
  setPlatform(place);
  expect(await errorOf(place, 'apply', '--yes')).toContain('uses diary (ceph-block)');
  await kube('delete deploy/diary --cascade=foreground');
  expect(await apply()).toContain(`the data of volumes stays on cp-0: ${byId('cp-0-1')}`);
  setCeph(site, LAST);
  await apply();
  await startDiary(site);
  await expectDiary(site, synced);
});

test('after a purge, the disks have the Ceph of another cluster: a new Ceph gets them only after a wipe', async () => {
  const { place, kube } = site;
  const fsid = (await ceph(site, 'fsid')).trim();
  await kube('delete deploy/diary pvc/diary');
  setPlatform(place);
  await apply();
  await run('platform', 'purge', 'rook-ceph', '--yes', 'rook-ceph');
  setCeph(site, LAST);
  expect(await errorOf(place, 'apply', '--yes')).toContain(`is not empty: Ceph of another cluster (${fsid})`);
  for (const [node, serial] of Object.entries(LAST)) await run(...wipe(node, serial));
  await apply();
  await awaitCopies(site);
});

test('reset with a mounted volume keeps the disks and the keys, and says where', async () => {
  await startDiary(site);
  expect(await run('reset', '--yes', '--cluster', NAME)).toContain(`worker-2: ${byId('worker-2-1')}`);
  expect((await run('disks')).match(/after a wipe +Ceph of another cluster/g)).toHaveLength(3);
  await wellOnHost(site.lab, 'cp-0', 'ls /var/lib/rook/kept-*/mon-*/data/store.db');
});
