import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { loadCluster } from '../../config/load.ts';
import { mirroredRegistries, type Registries } from '../../model/registries.ts';
import { secretsOf } from './secrets.ts';

const [LOGINS, CONTAINERD_LOGINS] = ['registry-logins', 'containerd-logins'];

const HEAD = `apiVersion: landfall/v1
kind: Cluster
name: harbour
kubernetes: "1.36"
runtime: containerd
nodes: [{ name: cp-0, role: control-plane, address: 10.0.0.11 }]
registries:
  logins:
`;

let dir = '';
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'landfall-'));
  vi.stubEnv('WORD', 'sesame');
  vi.stubEnv('OTHER', 'open');
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(dir, { recursive: true, force: true });
});

function secret(slot: string, ...logins: readonly string[]): string {
  const file = join(dir, 'cluster.yaml');
  writeFileSync(file, HEAD + logins.map((login) => `    - { ${login} }\n`).join(''));
  return secretsOf(loadCluster(file))(slot) ?? '';
}

/** The logins in containerd's file: host, user and password. */
const loginsIn = (text: string): readonly string[] =>
  [...text.matchAll(/configs\."(.+)"\.auth\]\nusername = "(.+)"\npassword = "(.+)"/g)].map(([, ...all]) =>
    all.join(' '),
  );

describe('containerd finds the login of the host it connects to', () => {
  // containerd, core/remotes/docker/config/hosts.go: images of docker.io are pulled from registry-1.docker.io.
  it.each([
    ['docker.io', 'registry-1.docker.io'],
    ['index.docker.io', 'registry-1.docker.io'],
    ['registry-1.docker.io', 'registry-1.docker.io'],
    ['ghcr.io', 'ghcr.io'],
    ['mirror.example.com:5000', 'mirror.example.com:5000'],
  ])('%s', (at, host) => {
    const text = secret(CONTAINERD_LOGINS, `at: "${at}", user: me, passwordVariable: WORD`);
    expect(loginsIn(text)).toEqual([`${host} me sesame`]);
  });

  it.each([
    [['docker.io', 'index.docker.io'], 'registry-1.docker.io me sesame'],
    [['docker.io', 'registry-1.docker.io', 'index.docker.io'], 'registry-1.docker.io you open'],
  ])('%j are one host, which is listed only once', (at, login) => {
    const users = ['user: me, passwordVariable: WORD', 'user: you, passwordVariable: OTHER'];
    const text = secret(CONTAINERD_LOGINS, ...at.map((one, i) => `at: ${one}, ${users[i] ?? users[0]}`));
    const found = loginsIn(text);
    expect(found.filter((one) => one.startsWith('registry-1.docker.io'))).toEqual([login]);
    expect(found).toHaveLength(at.length);
  });
});

it('containerd gets valid TOML, with any characters in a password', () => {
  vi.stubEnv('WORD', 'a"b\\c');
  expect(
    secret(CONTAINERD_LOGINS, 'at: a.example, user: me, passwordVariable: WORD'),
  ).toBe(`# Written by Landfall: who pulls images.
version = 3

[plugins."io.containerd.cri.v1.images".registry.configs."a.example".auth]
username = "me"
password = "a\\"b\\\\c"
`);
});

it('CRI-O finds the login by the registry in the name of the image, with the password in UTF-8', () => {
  vi.stubEnv('WORD', 'über€');
  expect(JSON.parse(secret(LOGINS, 'at: docker.io, user: me, passwordVariable: WORD'))).toEqual({
    auths: { 'docker.io': { auth: Buffer.from('me:über€').toString('base64') } },
  });
});

it('a mirror of index.docker.io is also one of docker.io, because both runtimes rename its images', () => {
  const of = (name: string): Registries['mirrors'][number] => ({
    of: name,
    at: 'a.example',
    insecure: false,
  });
  const mirrors = ['index.docker.io', 'docker.io', 'index.docker.io/library', 'ghcr.io'].map(of);
  expect(mirroredRegistries({ mirrors, logins: [] })).toEqual(['docker.io', 'docker.io/library', 'ghcr.io']);
});
