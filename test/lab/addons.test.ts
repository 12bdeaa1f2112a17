import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cacheDir, depotDir } from '../../src/lab/place.ts';
import { cleared, nothingLeft, put, well, wellOnHost } from './harness.ts';
import { addressIn, awaitPage } from './https/outside.ts';
import { errorOf, setPlatform } from './https/thread.ts';
import { filesOf, type WebCluster, webCluster } from './upgrading.ts';

/* The life of add-ons, charts and manifests on 1 + 1 hosts, with the cluster's own CA. The tests run in this order. */

const NAME = 'test-addons';
const REPOSITORY = 'github.com/shop';
const https = { domain: 'apps.example.test' };

let cluster: WebCluster;
let depot: string;
const pool = () => ({ addresses: [`${addressIn(cluster.lab, 240)}-${addressIn(cluster.lab, 245)}`] });
const applyAddons = () => well(cluster.place, 'apply', '--yes', '--only', 'addons');
const failedApply = () => errorOf(cluster.place, 'apply', '--yes', '--only', 'addons');
const plan = async () => (await well(cluster.place, 'plan', '--full', '--only', 'addons')).stdout;
const names = async (words: string) =>
  (await cluster.kube(`get ${words} --ignore-not-found -o 'custom-columns=:metadata.name'`))
    .split(/\s+/)
    .filter(Boolean);

beforeAll(async () => {
  // A copy of the depot, to which the tests add their chart.
  depot = mkdtempSync(join(cacheDir(), 'depot-addons-'));
  execFileSync('cp', ['-al', `${depotDir()}/.`, depot]);
  process.env['LANDFALL_DEPOT'] = depot;
  cluster = await webCluster(NAME, 1, '1.36', 'firewall: { mode: enforce }\n');
});
afterAll(() => rmSync(depot, { recursive: true, force: true }));
afterAll(() => cleared(NAME, cluster.place));

function publish(version: string, template: string): void {
  const chart = mkdtempSync(join(cluster.place.dir, 'chart-'));
  const repository = join(depot, 'www', REPOSITORY);
  for (const folder of [join(chart, 'shop/templates'), repository]) mkdirSync(folder, { recursive: true });
  const about = { apiVersion: 'v2', name: 'shop', version };
  writeFileSync(join(chart, 'shop/Chart.yaml'), JSON.stringify(about));
  writeFileSync(join(chart, 'shop/templates/all.yaml'), template);
  execFileSync('tar', ['-czf', join(repository, 'shop.tgz'), '-C', chart, 'shop']);
  writeFileSync(
    join(repository, 'index.yaml'),
    JSON.stringify({ apiVersion: 'v1', entries: { shop: [{ ...about, urls: ['shop.tgz'] }] } }),
  );
}

const configMap = (name: string, word: string, more = '') =>
  `---\napiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}${more} }\ndata:\n  word: ${word}\n`;
const CLAIM =
  '---\napiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: { name: orders }\nspec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }\n';
const HOOK = `---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, annotations: { helm.sh/hook: pre-install } }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: it, image: 'registry.k8s.io/pause:3.10.2', args: [-v] }] } } }
`;

describe('your own charts and manifests', () => {
  const WORD = `it's "$(id)" | \\n 100% é`;
  const shop = (version: string, word = WORD) => ({
    charts: [{ name: 'shop', repository: `https://${REPOSITORY}`, version, values: { word } }],
    manifests: ['apps'],
  });
  const settings = configMap('settings', '{{ quote .Values.word }}');

  test('are pinned, shown and applied; hooks for an installation run, those for a deletion do not', async () => {
    const { place, kube } = cluster;
    publish(
      '1.0.0',
      settings +
        configMap('old', 'x') +
        CLAIM +
        HOOK +
        configMap('farewell', 'x', ', annotations: { helm.sh/hook: pre-delete }'),
    );
    mkdirSync(join(place.dir, 'apps'), { recursive: true });
    put(place, 'apps/one.yaml', `\uFEFF${configMap('one', 'x').replaceAll('\n', '\r\n')}`);
    put(
      place,
      'apps/two.json',
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'two' } }, null, '\t'),
    );
    setPlatform(place, shop('9.9.9'));
    expect(await errorOf(place, 'plan')).toContain('the repository does not have this chart in this version');
    setPlatform(place, shop('1.0.0'));
    expect(await plan()).toContain('+ ConfigMap shop/settings');
    await applyAddons();
    expect(filesOf(place)[1]).toMatch(
      /manifests:\n +source: "apps"\n +sha256[^]*version: "1\.0\.0"\n +sha256/,
    );
    expect(await kube(`-n shop get configmap settings -o 'jsonpath={.data.word}'`)).toBe(WORD);
    expect(await kube(`-n shop get job migrate -o 'jsonpath={.status.succeeded}'`)).toBe('1');
    expect(await names('-n shop configmaps')).toEqual(['kube-root-ca.crt', 'old', 'settings']);
    expect(await names('configmaps one two')).toEqual(['one', 'two']);
  });

  test('a chart that was changed after its release is refused', async () => {
    publish('1.0.0', settings);
    await wellOnHost(cluster.lab, 'cp-0', 'find /opt/landfall-addons -type f -size -100k -delete');
    expect(await failedApply()).toContain('the downloaded file is not the one in landfall.lock');
  });

  test('a chart that generates a password is refused', async () => {
    publish('1.0.1', configMap('settings', '{{ randAlpha 12 }}'));
    setPlatform(cluster.place, shop('1.0.1'));
    expect(await failedApply()).toContain('each apply would replace it');
  });

  test('a new version is shown as a diff; what it drops is deleted, except data and a copy with the same label', async () => {
    await cluster.kube(
      `-n shop create -f - <<'END'\n${configMap('copy', 'x', ', labels: { landfall/release: shop }')}END`,
    );
    publish('2.0.0', settings);
    setPlatform(cluster.place, shop('2.0.0', 'new'));
    const shown = await plan();
    console.info(shown);
    expect(shown).toMatch(
      /~ ConfigMap shop\/settings[^]*\+ +word: new[^]*- ConfigMap shop\/old[^]*PersistentVolumeClaim shop\/orders stays/,
    );
    await applyAddons();
    expect(await names('-n shop configmaps,pvc,jobs')).toEqual([
      'copy',
      'kube-root-ca.crt',
      'settings',
      'orders',
    ]);
  });

  test('an object that someone has created by hand is named, and not overwritten', async () => {
    await cluster.kube('create configmap mine --from-literal=word=mine');
    put(cluster.place, 'apps/mine.yaml', configMap('mine', 'theirs'));
    expect(await failedApply()).toContain('ConfigMap default/mine exists, and Landfall does not overwrite');
    expect(await cluster.kube(`get configmap mine -o 'jsonpath={.data.word}'`)).toBe('mine');
  });

  test('removing the section takes them back; the data goes only with the name typed', async () => {
    const { place } = cluster;
    expect(await errorOf(place, 'platform', 'purge', 'shop', '--yes', 'shop')).toContain(
      'still installs shop',
    );
    setPlatform(place);
    await applyAddons();
    expect(await names('configmaps one two mine')).toEqual(['mine']);
    await errorOf(place, 'platform', 'purge', 'shop');
    await errorOf(place, 'platform', 'purge', 'shop', '--yes', 'shoe');
    expect(await names('-n shop configmaps,pvc')).toEqual(['copy', 'kube-root-ca.crt', 'orders']);
    await well(place, 'platform', 'purge', 'shop', '--yes', 'shop');
    expect(await names('-n shop configmaps,pvc')).toEqual(['copy', 'kube-root-ca.crt']);
  });
});

describe('add-ons, with a stand-in for the chart of Traefik', () => {
  test('an installation by hand under another name stops apply before it installs an add-on', async () => {
    await cluster.kube('create deployment edge --image=traefik:v3 --replicas=0');
    setPlatform(cluster.place, { loadBalancer: pool(), https });
    expect(await errorOf(cluster.place, 'apply', '--yes')).toContain(
      'traefik is already installed by hand (Deployment default/edge)',
    );
    expect(await names('-n metallb-system deployments')).toEqual([]);
    await cluster.kube('delete deployment edge');
  });

  test("hostNetwork and the cluster's own CA: every node serves the page", async () => {
    const { lab, place, kube } = cluster;
    setPlatform(place, { loadBalancer: 'hostNetwork', https });
    await well(place, 'apply', '--yes');
    await well(place, 'expose', 'web', '-n', 'default', '--yes');
    put(
      place,
      'root.crt',
      await kube(String.raw`-n cert-manager get secret cluster-ca -o 'jsonpath={.data.ca\.crt}' | base64 -d`),
    );
    for (const { address } of lab.hosts) await awaitPage(cluster, `web.${https.domain}`, address);
  });

  test('removing https leaves the routes of users; purge lists what it deletes', async () => {
    const { lab, place } = cluster;
    setPlatform(place);
    await well(place, 'apply', '--yes', '--no-proof');
    expect(await names('-A deployments,daemonsets,gateways,clusterissuers -l landfall/release')).toEqual([]);
    expect(await names('httproutes')).toEqual([`web.${https.domain}`]);
    expect(await wellOnHost(lab, 'cp-0', 'ls /opt /usr/local/sbin')).not.toMatch(
      /landfall-(addons|host-cert)/,
    );
    expect((await well(place, 'platform', 'purge', 'traefik', '--yes', 'traefik')).stderr).toContain(
      'Secret traefik/gateway',
    );
    expect(await names('namespace traefik')).toEqual([]);
  });

  test('after an export, Helm takes the releases over without a new pod, and Landfall only checks', async () => {
    const { lab, place } = cluster;
    const platform = {
      loadBalancer: pool(),
      https,
      addons: { traefik: { values: { log: { level: 'WARN' } } } },
    };
    setPlatform(place, platform);
    await well(place, 'apply', '--yes', '--no-proof');
    expect(await cluster.kube('-n traefik get deployment traefik -o yaml')).toContain('--log.level=WARN');
    const pods = await names('-A pods');
    await well(place, 'platform', 'export', '--helm');
    setPlatform(place, { ...platform, managedBy: 'helm' });
    await well(place, 'apply', '--yes', '--no-proof');
    const archive = execFileSync('tar', ['-cz', '-C', place.dir, 'platform']).toString('base64');
    await wellOnHost(
      lab,
      'cp-0',
      `echo ${archive} | base64 -d | tar -xz; ln -sf /opt/landfall-addons/*.helm /usr/local/bin/helm; KUBECONFIG=/etc/kubernetes/admin.conf sh platform/install.sh`,
    );
    expect(await names('-A pods')).toEqual(pods);
    await awaitPage(cluster, `web.${https.domain}`, addressIn(lab, 240));
    await nothingLeft(place);
    setPlatform(place, platform);
    expect(await errorOf(place, 'apply', '--yes')).toContain(
      'already installed as the Helm release cert-manager',
    );
    expect(await errorOf(place, 'apply', '--yes', '--only', 'addon/traefik')).toContain(
      'belongs to the Helm release traefik',
    );
    setPlatform(place);
    await applyAddons();
    expect(await names('-n traefik deployments,gateways')).toEqual(['traefik', 'public']);
  });

  test('the emptyDir volume of Traefik does not stop node remove', async () => {
    await well(cluster.place, 'node', 'remove', 'worker-0', '--yes', 'worker-0');
    await awaitPage(cluster, `web.${https.domain}`, addressIn(cluster.lab, 240));
  });

  test('reset removes the timer and the downloads', async () => {
    await well(cluster.place, 'reset', '--cluster', cluster.lab.name, '--yes');
    expect(
      await wellOnHost(cluster.lab, 'cp-0', 'ls /opt /usr/local/sbin /etc/systemd/system'),
    ).not.toContain('landfall');
  });
});
