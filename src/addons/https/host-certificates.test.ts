import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { HARBOUR, scene } from '../../../test/steps/scene.ts';
import { hostCertificatesStep } from './host-certificates.ts';

const { want } = hostCertificatesStep(
  scene({ ...HARBOUR, platform: { https: { domain: 'a.example', email: 'ops@a.example' } } }),
);
const program = want.slice(want.indexOf('#!'), want.indexOf('0644 root'));

/** What the program does when a stand-in for kubectl lists these rows. */
function actions(rows: string, status = 0): string {
  const kubectl = `timeout() { case $* in *' get '*) echo "$ROWS"; return ${status} ;; *' delete '*) shift 10; echo "delete $1" ;; *) sed -n 's/.*dnsNames":."\\([^"]*\\).*/create \\1/p' ;; esac; }\n`;
  const env = { ...process.env, ROWS: `${rows}\nGateway|traefik|public|7` };
  return spawnSync('dash', ['-c', kubectl + program], { encoding: 'utf8', env }).stdout.trim();
}

const route = (names: string, gateway = 'public') => `HTTPRoute|shop|r|||${gateway}|${names}|`;
const ours = (name: string, issuer = 'acme') =>
  ['Certificate', 'Ingress'].map((kind) => `${kind}|traefik|${name}||${issuer}|||\n`).join('');

it.each([
  ['a new name', route('x.a.example'), 'create x.a.example'],
  ['the domain itself', route('a.example'), 'create a.example'],
  [
    'other domains, a wildcard and the test',
    route('xa.example b.example *.a.example landfall.a.example'),
    '',
  ],
  ['another Gateway', route('x.a.example', 'inner'), ''],
  [
    'an Ingress with a certificate for one of its names',
    'Ingress|shop|i|||traefik|x.a.example y.a.example|y.a.example',
    'create x.a.example',
  ],
  ['a name with its certificate', ours('x.a.example') + route('x.a.example'), ''],
  ['another issuer', ours('b.example', 'cluster-ca') + route('b.example'), 'create b.example'],
  ['a name without a route', ours('x.a.example'), 'delete x.a.example'],
  ['a Certificate of the user', `Certificate|traefik|x.a.example\n${route('x.a.example')}`, ''],
])('%s', (_, rows, expected) => expect(actions(rows)).toBe(expected));

it('deletes nothing when the list is incomplete', () => expect(actions(ours('x.a.example'), 1)).toBe(''));
