import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { THOROUGH } from '../../thorough.ts';
import { type Desk, landfall, nothingLeft, put, said, well } from '../harness.ts';
import { eventually } from '../live.ts';
import { filesOf, type WebCluster, webCluster } from '../upgrading.ts';
import { type AcmeServers, addressIn, awaitPage, domainOf, getPage, runAt, startAcme } from './outside.ts';

/** A cluster with the servers around it. */
export interface HttpsCluster extends WebCluster {
  readonly acme: AcmeServers;
}

/** Creates a cluster of 1 + 1 hosts with the host firewall, which trusts the CAs of its ACME servers. */
export async function httpsCluster(name: string): Promise<HttpsCluster> {
  let acme!: AcmeServers;
  const more = 'host: { unattended: nothing }\nfirewall: { mode: enforce }\ntrust: [lab.crt, root.crt]\n';
  const cluster = await webCluster(name, 1, '1.36', more, async (made) => (acme = await startAcme(made)));
  return { ...cluster, acme };
}

/** Sets or removes the section `platform`. */
export function setPlatform(place: Desk, platform?: object): void {
  const rest = readFileSync(join(place.dir, 'cluster.yaml'), 'utf8').replace(/^platform:[^]*/m, '');
  put(
    place,
    'cluster.yaml',
    `${rest}${platform === undefined ? '' : `platform: ${JSON.stringify(platform)}\n`}`,
  );
}

/** The section `platform` with certificates from pebble. */
export function withAcme({ lab, acme: { server, staging } }: HttpsCluster, more: object = {}): object {
  return {
    loadBalancer: { addresses: [`${addressIn(lab, 240)}-${addressIn(lab, 245)}`] },
    https: {
      domain: domainOf(addressIn(lab, 240)),
      email: 'ops@example.test',
      acme: { server, staging },
      ...more,
    },
  };
}

/** Runs a command that must fail, and returns its error as one line. */
export async function errorOf(place: Desk, ...args: readonly string[]): Promise<string> {
  const ended = await landfall(place, ...args);
  expect(ended.status, said(ended)).not.toBe(0);
  console.info(ended.stderr);
  return ended.stderr.replaceAll(/\s+/g, ' ');
}

/** Checks the result of the apply that has installed https. @param printed the output of that apply. */
export async function expectHttps({ lab, place, kube }: HttpsCluster, printed: string): Promise<void> {
  expect(printed).toContain(`Open https://landfall.${domainOf(addressIn(lab, 240))}`);
  expect(filesOf(place)[1]).toMatch(/metallb:\n.*\n +version: "0\.16\.2"\n +sha256: "\w{64}"/);
  const nodes = await kube(
    `-n traefik get pods -l app.kubernetes.io/name=traefik -o 'jsonpath={.items[*].spec.nodeName}'`,
  );
  expect(nodes.split(' ').toSorted()).toEqual(['cp-0', 'worker-0']);
}

/** Pages with certificates, and their renewal, on a cluster with https. */
export function httpsTests(made: () => HttpsCluster): void {
  const address = (): string => addressIn(made().lab, 240);
  const nameOf = (word: string): string => `${word}.${domainOf(address())}`;

  test('expose, a plain HTTPRoute and a plain Ingress each get a certificate; http leads to https', async () => {
    const { lab, place, kube } = made();
    const spec = {
      parentRefs: [{ name: 'public', namespace: 'traefik' }],
      hostnames: [nameOf('route')],
      rules: [{ backendRefs: [{ name: 'web', port: 80 }] }],
    };
    await kube(
      `create -f - <<<'${JSON.stringify({ apiVersion: 'gateway.networking.k8s.io/v1', kind: 'HTTPRoute', metadata: { name: 'plain' }, spec })}'`,
    );
    await kube(`create ingress plain '--rule=${nameOf('ingress')}/*=web:80'`);
    const { stdout } = await well(place, 'expose', 'web', '-n', 'default', '--host', nameOf('shop'), '--yes');
    expect(stdout).toContain(`https://${nameOf('shop')} answers with a valid certificate.`);
    for (const word of ['shop', 'route', 'ingress']) await awaitPage(made(), nameOf(word), address());
    const plain = [
      'curl',
      '-sSI',
      '-m',
      '10',
      '--noproxy',
      '*',
      '-H',
      `Host: ${nameOf('route')}`,
      `http://${address()}/`,
    ];
    expect(await runAt(lab, 'operator', ...plain)).toContain(`Location: https://${nameOf('route')}/`);
  });

  test('a certificate that is due is renewed, and Traefik shows the new one', async () => {
    const { place, kube } = made();
    const serial = (): Promise<string | undefined> =>
      getPage(made(), nameOf('shop'), address(), '-w', '%{certs}').then(
        (text) => /Serial Number:(.+)/.exec(text)?.[1],
        () => undefined,
      );
    const before = await eventually('the certificate', serial, 60_000);
    // pebble issues for 90 days, so the renewal is due half a minute after that.
    const due = (value: string | null): Promise<string> =>
      kube(
        `-n traefik patch certificate ${nameOf('shop')} --type merge -p '${JSON.stringify({ spec: { renewBefore: value } })}'`,
      );
    await due('2159h59m30s');
    await eventually(
      'a new certificate',
      async () => (((await serial()) ?? before) === before ? undefined : true),
      240_000,
    );
    await due(null);
    if (THOROUGH) await nothingLeft(place);
  });
}
