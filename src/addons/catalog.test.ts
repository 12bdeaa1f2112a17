import { expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { HARBOUR, scene } from '../../test/steps/scene.ts';
import { readCluster } from '../config/load.ts';
import { parseLock } from '../config/lock/lock.ts';
import { lockText } from '../config/lock/text.ts';
import { asText } from '../config/text/text.ts';
import type { Platform } from '../model/platform.ts';
import { withPins } from '../run/pins.ts';
import { releasesOf, versionFor } from './catalog.ts';
import { argoFiles, fluxFiles, helmFiles } from './export.ts';
import { addonChecks, addonHostSteps, addonSteps } from './steps.ts';

const cluster = (more: Platform = {}) => ({
  ...HARBOUR,
  platform: {
    loadBalancer: { addresses: ['10.0.1.0/24'] },
    https: { domain: 'a.example', email: 'ops@a.example' },
    ...more,
  },
});
const { lock, node } = scene();
const facts = { [node.name]: scene().facts };

it('gives a cluster without the section no steps', () => {
  expect([addonChecks, addonSteps, addonHostSteps].flatMap((steps) => steps(scene()))).toEqual([]);
});

it('asks the staging server before the real one', () => {
  const ids = addonSteps(scene(cluster())).map(({ id }) => id);
  expect(ids.slice(-4)).toEqual(['https/dns', 'https/staging', 'addon/https-certificate', 'https/issued']);
});

it('changes only its own records after a hand-over', () => {
  const changing = addonSteps(scene(cluster({ managedBy: 'flux' }))).filter(({ make }) => make !== undefined);
  expect(changing.map(({ id }) => id)).toEqual(['addons/handed-over']);
});

it('configures an installation of the user, and does not install it', () => {
  const names = releasesOf(cluster({ addons: { metallb: { install: false } } }), lock).map(
    ({ name }) => name,
  );
  expect(names.filter((name) => name.startsWith('metallb'))).toEqual(['metallb-pool']);
});

it.each(releasesOf(cluster(), lock).map(({ name }) => name))(
  'no chart of the user may be called %s',
  (name) => {
    const nodes = [{ name: 'a', role: 'control-plane', address: '10.0.0.11' }];
    const file = (chart: string) =>
      asText(
        'cluster.yaml',
        JSON.stringify({
          apiVersion: 'landfall/v1',
          kind: 'Cluster',
          name: 'a',
          kubernetes: '1.36',
          nodes,
          platform: { charts: [{ name: chart, repository: 'https://a.example', version: '1.0.0' }] },
        }),
      );
    expect(() => readCluster(file(`my-${name}`))).not.toThrow();
    expect(() => readCluster(file(name))).toThrow();
  },
);

it.each([
  ['1.35.1', undefined, '1.0.0'],
  ['1.36.1', undefined, '2.0.0'],
  ['1.36.1', '1.0.0', '1.0.0'],
  ['1.37.1', '1.0.0', '2.0.0'],
  ['1.37.1', '3.0.0', '3.0.0'],
])('on Kubernetes %s with %s in the lock, chooses %s', (kubernetes, locked, chosen) => {
  expect(
    versionFor(
      [
        { version: '2.0.0', minors: [36, 37] },
        { version: '1.0.0', minors: [34, 36] },
      ],
      kubernetes,
      locked,
    ),
  ).toBe(chosen);
});

it('pins each download once, keeps the pins in the lock, and drops them with the section', async () => {
  const host = (digit: string) => (_: string, script: string) =>
    Promise.resolve(
      [...script.matchAll(/echo (sum \S+)/g)].map(([, line]) => `${line} ${digit.repeat(64)}\n`).join(''),
    );
  const first = await withPins({ cluster: cluster(), lock, facts }, host('1'));
  expect(parseLock(asText('landfall.lock', lockText(first))).lock.addons).toEqual(first.addons);
  expect(await withPins({ cluster: cluster(), lock: first, facts }, host('2'))).toBe(first);
  const newer = await withPins(
    { cluster: cluster({ addons: { traefik: { version: '42.0.0' } } }), lock: first, facts },
    host('2'),
  );
  expect(
    Object.entries(newer.addons ?? {}).flatMap(([name, { sha256 }]) =>
      sha256.startsWith('2') ? [name] : [],
    ),
  ).toEqual(['traefik']);
  expect(await withPins({ cluster: HARBOUR, lock: first, facts }, host('2'))).toEqual(lock);
  await expect(withPins({ cluster: cluster(), lock, facts }, () => Promise.resolve(''))).rejects.toThrow();
});

it('exports the same merged values for all three tools', () => {
  const releases = releasesOf(
    cluster({ addons: { traefik: { values: { deployment: { replicas: 3 } } } } }),
    lock,
  );
  const documents = (text = '') => parseAllDocuments(text).map((one) => one.toJS());
  const values = parse(helmFiles(releases)['traefik/values.yaml'] ?? '');
  expect(values).toMatchObject({
    deployment: { kind: 'Deployment', replicas: 3 },
    service: { annotations: { 'metallb.io/loadBalancerIPs': '10.0.1.1' } },
  });
  expect(documents(fluxFiles(releases, 'p')['traefik/release.yaml']).at(-1).spec.values).toEqual(values);
  const applications = documents(argoFiles(releases, 'p', 'git')['argo.yaml']);
  expect(
    applications.find(({ metadata }) => metadata.name === 'traefik').spec.source.helm.valuesObject,
  ).toEqual(values);
});
