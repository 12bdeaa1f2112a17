import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { labHostStart, powerCut } from '../../src/lab/power.ts';
import { cleared, nothingLeft, well, wellOnHost } from './harness.ts';
import { addressIn, awaitPage, domainOf, getPage, runAt, serve } from './https/outside.ts';
import {
  errorOf,
  expectHttps,
  type HttpsCluster,
  httpsCluster,
  httpsTests,
  setPlatform,
  withAcme,
} from './https/thread.ts';
import { eventually } from './live.ts';
import { nodeVersions } from './upgrading.ts';

/* https with an ACME server on 1 + 1 hosts: what can go wrong on the way there, and afterwards. The tests run in this order. */

const NAME = 'test-https';

let cluster: HttpsCluster;
const address = () => addressIn(cluster.lab, 240);
const shop = () => `shop.${domainOf(address())}`;
const failedApply = (only: string) =>
  errorOf(cluster.place, 'apply', '--yes', ...only.split(' ').flatMap((one) => ['--only', one]));

beforeAll(async () => {
  cluster = await httpsCluster(NAME);
});
afterAll(() => cleared(NAME, cluster.place));
afterAll(() => cluster.acme.stop());

describe('each fault has its own message', () => {
  test('the pool overlaps the range of a DHCP server, and the address of another machine', async () => {
    const { lab, place } = cluster;
    const range = `--dhcp-range=${addressIn(lab, 150)},${addressIn(lab, 241)}`;
    const dhcp = serve(
      lab,
      'dnsmasq',
      '--no-daemon',
      '--conf-file=/dev/null',
      '--port=0',
      '--leasefile-ro',
      range,
    );
    const other = (verb: string) =>
      runAt(lab, 'operator', 'ip', 'address', verb, `${addressIn(lab, 244)}/24`, 'dev', 'eth0');
    await other('add');
    setPlatform(place, withAcme(cluster));
    const error = await failedApply('preflight').finally(() => dhcp.kill());
    await other('del');
    await wellOnHost(lab, 'cp-0', 'ip neigh flush dev eth0');
    expect(error).toContain('overlaps the range of the DHCP server');
    expect(error).toContain(`another machine has ${addressIn(lab, 244)}`);
  });

  test('DNS leads to another machine, or nowhere', async () => {
    const { lab, place } = cluster;
    setPlatform(place, withAcme(cluster, { domain: domainOf(addressIn(lab, 99)) }));
    expect(await failedApply('https/dns')).toContain(
      `leads to ${addressIn(lab, 99)}, which is not an address of Traefik`,
    );
    setPlatform(place, withAcme(cluster, { domain: 'nowhere.test' }));
    expect(await failedApply('https/dns')).toContain(`add the record *.nowhere.test A ${address()}`);
  });

  test('port 80 is closed: only the staging server is asked', async () => {
    const { lab, place, kube } = cluster;
    await runAt(
      lab,
      'depot',
      'nft',
      `table ip closed { chain out { type filter hook output priority 0; ip daddr ${address()} tcp dport 80 drop; }; }`,
    );
    setPlatform(place, withAcme(cluster));
    const error = await errorOf(place, 'apply', '--yes');
    await runAt(lab, 'depot', 'nft', 'delete table ip closed');
    expect(error).toContain('port 80 answers inside the cluster, but is closed for the ACME server');
    expect(await kube('-n traefik get certificates -o name')).toBe('certificate.cert-manager.io/staging\n');
  });

  test('the ACME server (a stand-in) refuses because of a rate limit', async () => {
    const { limited, staging } = cluster.acme;
    setPlatform(cluster.place, withAcme(cluster, { acme: { server: limited, staging } }));
    const error = await failedApply('addon/https https/staging addon/https-certificate https/issued');
    expect(error).toContain('because of a rate limit');
    expect(error).toContain('2030-01-01');
  });

  test('the webhook of cert-manager does not answer', async () => {
    await cluster.kube('-n cert-manager scale deployment cert-manager-webhook --replicas=0');
    setPlatform(cluster.place, withAcme(cluster));
    expect(await failedApply('addon/https')).toContain(
      'the webhook webhook.cert-manager.io does not answer yet',
    );
  });
});

describe('after all these faults', () => {
  test('apply installs MetalLB, cert-manager and Traefik (from a stand-in for its chart), and gets a page with a certificate from pebble', async () => {
    setPlatform(cluster.place, withAcme(cluster));
    await expectHttps(cluster, (await well(cluster.place, 'apply', '--yes')).stdout);
  });

  httpsTests(() => cluster);
});

test('Chromium opens the page once it trusts the CA, and not before', async () => {
  const home = join(cluster.place.dir, 'browser');
  const store = join(home, '.pki/nssdb');
  mkdirSync(store, { recursive: true });
  execFileSync('certutil', ['-d', `sql:${store}`, '-N', '--empty-password']);
  const flags =
    '--headless --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync --no-proxy-server --dump-dom';
  const open = () =>
    runAt(
      cluster.lab,
      'operator',
      'env',
      `HOME=${home}`,
      'timeout',
      '90',
      'chromium',
      ...flags.split(' '),
      `--host-resolver-rules=MAP ${shop()} ${address()}, MAP * ~NOTFOUND`,
      `https://${shop()}/`,
    );
  expect(await open()).not.toContain('Welcome to nginx!');
  execFileSync('certutil', [
    '-d',
    `sql:${store}`,
    '-A',
    '-t',
    'C,,',
    '-n',
    'pebble',
    '-i',
    join(cluster.place.dir, 'root.crt'),
  ]);
  expect(await open()).toContain('Welcome to nginx!');
});

test('Pod Security, NetworkPolicies and the host firewall still work', async () => {
  const { lab, place, kube } = cluster;
  await expect(kube('-n traefik run root --image=x --privileged --dry-run=server')).rejects.toThrow(
    'violates PodSecurity',
  );
  await expect(
    runAt(lab, 'operator', 'curl', '-sS', '-m', '2', '--noproxy', '*', `${lab.hosts[1]?.address}:7946`),
  ).rejects.toThrow('(28)');
  const admit = (namespace: string) => {
    const spec = {
      podSelector: {},
      ingress: [
        { from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } } }] },
      ],
    };
    return kube(
      `apply -f - <<<'${JSON.stringify({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'web' }, spec })}'`,
    );
  };
  await admit('nobody');
  // A policy does not end the connections that Traefik keeps open.
  await kube('delete pods -l app=web');
  expect(await errorOf(place, 'expose', 'web', '--host', 'shop', '--yes')).toContain(
    'NetworkPolicies in default admit the namespace traefik',
  );
  await admit('traefik');
  await awaitPage(cluster, shop(), address());
  await kube('delete networkpolicy web');
});

test('expose leaves the route of someone else alone, and a deleted route takes its Certificate along', async () => {
  const { place, kube } = cluster;
  expect(await errorOf(place, 'expose', 'web', '--host', 'route', '--yes')).toContain(
    'HTTPRoute default/plain already uses',
  );
  await kube('delete httproute plain');
  await kube(`-n traefik wait --for=delete --timeout=90s certificate/route.${domainOf(address())}`);
});

test('the add-ons do not stop an upgrade of Kubernetes', async () => {
  await well(cluster.place, 'upgrade', '--to', '1.37', '--yes');
  expect(await nodeVersions(cluster)).toEqual(['v1.37.3', 'v1.37.3']);
  await awaitPage(cluster, shop(), address());
});

test('the node that announces the address loses power: the page answers again', async () => {
  const { lab, place, kube } = cluster;
  const announcing = await kube(
    `-n metallb-system get servicel2statuses -o 'jsonpath={.items[*].status.node}'`,
  );
  const other = announcing === 'cp-0' ? 'worker-0' : 'cp-0';
  // The page is served from the other node, so that only the move of the address is measured.
  const spec = { template: { spec: { nodeName: other } } };
  await kube(`patch deployment web -p '${JSON.stringify({ spec })}'`);
  await kube('rollout status deployment/web --timeout=180s');
  await wellOnHost(lab, announcing, 'sync; sleep 5');
  await awaitPage(cluster, shop(), address());
  const cut = Date.now();
  await powerCut(lab.name, announcing);
  await eventually(
    'the page',
    () => getPage(cluster, shop(), address(), '--connect-timeout', '0.5').catch(() => undefined),
    60_000,
  );
  console.info(`${announcing} lost power; the page answered after ${(Date.now() - cut) / 1000} s`);
  for (let i = 0; i < 10; i++) expect(await getPage(cluster, shop(), address())).toContain('nginx');
  await labHostStart(lab.name, announcing);
  await eventually(
    'an empty plan',
    () =>
      nothingLeft(place).then(
        () => true,
        () => undefined,
      ),
    300_000,
  );
});
