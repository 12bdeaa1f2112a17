import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { TESTED_LATER, THOROUGH } from '../thorough.ts';
import { cleared, landfall, put, said, stillNothingLeft, well } from './harness.ts';
import { type HttpsCluster, httpsCluster, httpsTests } from './https/thread.ts';
import { eventually } from './live.ts';
import { type Receivers, startReceivers } from './monitoring/receivers.ts';
import { installationTest, monitoringTests, shortenAlerts } from './monitoring/thread.ts';
import { expectNewDefaults } from './settings/read-back.ts';
import { BLOCKERS, CONTROL_PLANE_BLOCKERS, plant, plantInControlPlane } from './upgrade-blockers.ts';
import { filesOf, nodeVersions } from './upgrading.ts';
import { visitor, WEB } from './visitor.ts';

/*
 * One control plane and one worker are upgraded by one minor version, while a web server with a pod on each answers. Then they get https,
 * monitoring and logging.
 */

const NAME = 'test-upgrade';

let cluster: HttpsCluster;

beforeAll(async () => {
  cluster = await httpsCluster(NAME);
});

afterAll(() => cluster.acme.stop());
afterAll(() => cleared(NAME, cluster.place));

test('everything that is in the way is listed at once, and nothing is changed', async () => {
  const { place } = cluster;
  const before = [filesOf(place), (await well(place, 'runs', 'list')).stdout];
  const removers = [await plant(cluster), ...(THOROUGH ? [await plantInControlPlane(cluster)] : [])];
  const gate = await landfall(place, 'upgrade', '--to', '1.37', '--gate');
  const refused = await landfall(place, 'upgrade', '--to', '1.37', '--yes');
  for (const remove of removers.toReversed()) await remove();
  console.info(gate.stdout);
  expect([gate.status, gate.stderr, refused.status]).toEqual([1, '', 1]);
  for (const text of [gate.stdout, refused.stderr]) {
    const missing = [...BLOCKERS, ...(THOROUGH ? CONTROL_PLANE_BLOCKERS : [])].filter(
      (line) => !text.replaceAll(/\s+/g, ' ').includes(line),
    );
    expect(missing, text).toEqual([]);
  }
  expect([filesOf(place), (await well(place, 'runs', 'list')).stdout]).toEqual(before);
});

test('upgrade --gate exits with 0 once the blockers are gone', async () => {
  const free = await eventually(
    'the controllers to notice',
    async () => {
      const ended = await landfall(cluster.place, 'upgrade', '--to', '1.37', '--gate');
      return ended.status === 0 ? ended : undefined;
    },
    180_000,
  );
  expect(free.stdout).toContain('Nothing is in the way of an upgrade to Kubernetes 1.37.3.');
});

test('upgrade --to changes the version in cluster.yaml, and upgrades one node after the other without a failed request', async () => {
  const { lab, place } = cluster;
  const stop = visitor(
    lab,
    lab.hosts.map(({ address }) => `${address}:${WEB.port}`),
  );
  // The apply of the add-ons tests the upgraded cluster.
  const ended = await landfall(place, 'upgrade', '--to', '1.37', '--yes', ...TESTED_LATER);
  const { good, failed } = await stop();
  console.info(`upgraded in ${Math.round(ended.ms / 1000)} s; ${good} requests answered`);
  expect(ended.status, said(ended)).toBe(0);
  expect(failed).toEqual([]);
  expect(good).toBeGreaterThan(100);
  expect(await nodeVersions(cluster)).toEqual(['v1.37.3', 'v1.37.3']);
  expect(filesOf(place)[0]).toContain('kubernetes: "1.37" # by the sea');
  await stillNothingLeft(place);
  await expectNewDefaults(lab, 'cp-0', ['worker-0']);
});

test('the only control plane cannot be rolled back once the new version has run', async () => {
  const ended = await landfall(cluster.place, 'upgrade', '--rollback', 'cp-0', '--yes');
  expect([ended.status, ended.stderr]).toEqual([
    5,
    expect.stringContaining('cp-0 can no longer go back to Kubernetes 1.36.3'),
  ]);
});

test('a cluster does not go back to an older version, nor to one without support', async () => {
  const { place } = cluster;
  const before = filesOf(place);
  const back = await landfall(place, 'upgrade', '--to', '1.36', '--yes');
  expect([back.status, back.stderr]).toEqual([5, expect.stringContaining('cannot go back')]);
  const old = await landfall(place, 'upgrade', '--to', '1.33', '--yes');
  expect([old.status, old.stderr]).toEqual([2, expect.stringContaining('end of life')]);
  expect(filesOf(place)).toEqual(before);
  put(place, 'cluster.yaml', before[0]?.replace('"1.37"', '"1.36"') ?? '');
  const ended = await landfall(place, 'apply', '--yes');
  put(place, 'cluster.yaml', before[0] ?? '');
  expect([ended.status, ended.stderr]).toEqual([5, expect.stringContaining('cannot go back')]);
});

describe('https, monitoring and logging', () => {
  let receivers: Receivers;
  const [made, listening] = [() => cluster, () => receivers];
  beforeAll(() => void (receivers = startReceivers(cluster)));
  afterAll(() => receivers.stop());
  installationTest(made, listening);
  httpsTests(made);
  describe('with shorter waits before alerts', () => {
    beforeAll(() => shortenAlerts(cluster));
    monitoringTests(made, listening);
  });
});
