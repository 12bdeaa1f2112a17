import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { authority, serverCertificate } from '../../../src/lab/depot/authority.ts';
import { namespacePath, namesOf } from '../../../src/lab/names.ts';
import { depotDir } from '../../../src/lab/place.ts';
import { type Lab, subnet } from '../../../src/lab/spec.ts';
import { put } from '../harness.ts';
import { eventually } from '../live.ts';
import type { WebCluster } from '../upgrading.ts';

/* The world around a lab's cluster. Servers run at the address of the depot, clients at that of the operator. */

type Side = 'depot' | 'operator';

const entering = (lab: Lab, side: Side): string => `--net=${namespacePath(namesOf(lab.name)[side])}`;

/** Runs a program in the lab's network, and returns its output. */
export async function runAt(lab: Lab, side: Side, ...argv: readonly string[]): Promise<string> {
  return (await promisify(execFile)('nsenter', [entering(lab, side), ...argv])).stdout;
}

/** Starts a server in the lab's network. It ends after an hour at the latest. */
export function serve(lab: Lab, ...argv: readonly string[]): ChildProcess {
  return spawn('nsenter', [entering(lab, 'depot'), 'timeout', '3600', ...argv], { stdio: 'ignore' });
}

/** An address in the lab's network, by its last number. */
export const addressIn = (lab: Lab, last: number): string =>
  subnet(lab.network).cidr.replace('0/24', String(last));

/** The domain whose names the lab's name server answers with an address. */
export const domainOf = (address: string): string => `${address.replaceAll('.', '-')}.test`;

/** Gets a page from the operator's side, and verifies its certificate with `root.crt` on the desk. */
export function getPage(
  { lab, place }: WebCluster,
  host: string,
  address: string,
  ...more: readonly string[]
): Promise<string> {
  const options = [
    '-fsS',
    '-m',
    '2',
    '--noproxy',
    '*',
    '--cacert',
    join(place.dir, 'root.crt'),
    '--resolve',
    `${host}:443:${address}`,
  ];
  return runAt(lab, 'operator', 'curl', ...options, ...more, `https://${host}/`);
}

/** Waits for the page of nginx. */
export function awaitPage(cluster: WebCluster, host: string, address: string): Promise<string> {
  return eventually(
    `https://${host}`,
    () =>
      getPage(cluster, host, address).then(
        (page) => (page.includes('nginx') ? page : undefined),
        () => undefined,
      ),
    240_000,
  );
}

/** A stand-in, because pebble has no rate limits: it creates accounts, and answers every order as Let's Encrypt does above a limit. */
const LIMITED = `
const [cert, key] = process.argv.slice(1).map((file) => require('fs').readFileSync(file));
require('https').createServer({ cert, key }, ({ url, headers }, response) => {
  const at = (path) => 'https://' + headers.host + path;
  const [status, body] = {
    '/dir': [200, { newNonce: at('/nonce'), newAccount: at('/account'), newOrder: at('/order') }],
    '/order': [429, { type: 'urn:ietf:params:acme:error:rateLimited', detail: 'too many certificates (50) already issued, retry after 2030-01-01 00:00:00 UTC' }],
  }[url] ?? [200, { status: 'valid', contact: ['mailto:ops@example.test'] }];
  response.writeHead(status, { 'Replay-Nonce': String(Date.now()), Location: at('/account'), 'Retry-After': '86400' }).end(JSON.stringify(body));
}).listen(14002);`;

/** The URLs of ACME servers. */
export interface AcmeServers {
  readonly server: string;
  readonly staging: string;
  readonly limited: string;
  readonly stop: () => void;
}

/** Starts two pebbles, which check challenges for real. Writes the CA of their own address to `lab.crt`, and the one that issues to `root.crt`. */
export async function startAcme({ lab, place }: Pick<WebCluster, 'lab' | 'place'>): Promise<AcmeServers> {
  const { depot } = subnet(lab.network);
  const ca = await authority();
  const { certificate, key } = await serverCertificate(place.dir, ca, [], [depot]);
  const resolver = put(place, 'resolv.conf', `nameserver ${depot}\n`);
  const pebble = (port: number): ChildProcess => {
    const settings = {
      listenAddress: `${depot}:${port}`,
      managementListenAddress: `${depot}:${port + 1000}`,
      certificate,
      privateKey: key,
      httpPort: 80,
      tlsPort: 443,
      keyAlgorithm: 'ecdsa',
    };
    const script =
      'mount --bind "$0" /etc/resolv.conf && exec env -i PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 "$1" -config "$2"';
    const program = join(depotDir(), 'www/github.com/letsencrypt/pebble/pebble');
    return serve(
      lab,
      'unshare',
      '--mount',
      'sh',
      '-c',
      script,
      resolver,
      program,
      put(place, `pebble-${port}.json`, JSON.stringify({ pebble: settings })),
    );
  };
  const servers = [
    pebble(14000),
    pebble(14001),
    serve(lab, process.execPath, '-e', LIMITED, certificate, key),
  ];
  const root = [
    'curl',
    '-fsS',
    '--noproxy',
    '*',
    '--retry',
    '20',
    '--retry-delay',
    '1',
    '--retry-connrefused',
    '--cacert',
    ca.certificate,
    `https://${depot}:15000/roots/0`,
  ];
  put(place, 'root.crt', await runAt(lab, 'operator', ...root));
  put(place, 'lab.crt', readFileSync(ca.certificate, 'utf8'));
  const url = (port: number): string => `https://${depot}:${port}/dir`;
  return {
    server: url(14000),
    staging: url(14001),
    limited: url(14002),
    stop: () => servers.forEach((one) => one.kill()),
  };
}
