import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolder } from '../files/folder.ts';
import { replaceFile } from '../files/replace.ts';
import { quote } from '../shell/sh.ts';
import { exec } from './exec.ts';
import { namespacePath, namesOf } from './names.ts';
import { RELAY } from './relay.ts';
import type { LabHost } from './spec.ts';

/** The accounts on every lab host that accept the lab's key: root, one with sudo without a password, and one with sudo and a password. */
export const ACCOUNTS = ['root', 'ops', 'deploy'] as const;

/**
 * The text of a lab's ssh_config. Each connection enters the operator's network namespace first, so that the lab can be reached from a
 * normal shell. The real host keys are always checked.
 */
export function sshConfigText(lab: string, dir: string, hosts: readonly LabHost[]): string {
  const inConfig = (path: string) => `"${path.replaceAll('%', '%%')}"`;
  const relay = quote(join(dir, 'relay.pl')).replaceAll('%', '%%');
  const alias = hosts.map(({ name, address }) => `Host ${name}\n  HostName ${address}\n`);
  return `# Landfall's lab "${lab}". Try: ssh -F ${quote(join(dir, 'ssh_config'))} ${hosts[0]?.name ?? 'HOST'}
${alias.join('')}
Host ${hosts.flatMap(({ name, address }) => [name, address]).join(' ')}
  User root
  IdentityFile ${inConfig(join(dir, 'id_ed25519'))}
  IdentitiesOnly yes
  UserKnownHostsFile ${inConfig(join(dir, 'known_hosts'))}
  GlobalKnownHostsFile /dev/null
  StrictHostKeyChecking yes
  # The default exchange takes most of the processor time of a login.
  KexAlgorithms ^curve25519-sha256
  ProxyCommand nsenter --net=${namespacePath(namesOf(lab).operator)} perl ${relay} %h %p
`;
}

/** The known_hosts lines of hosts. `keys` contains their public keys (`ssh-ed25519 AAAA… comment`) by host name. */
export function knownHostsText(hosts: readonly LabHost[], keys: ReadonlyMap<string, string>): string {
  return hosts
    .flatMap(({ name, address }) => {
      const key = keys.get(name)?.trim().split(' ').slice(0, 2).join(' ');
      return key === undefined ? [] : [`${address},${name} ${key}\n`];
    })
    .join('');
}

/** Creates the lab's key pair if it does not exist, and returns the public key. */
export async function operatorKey(lab: string, dir: string): Promise<string> {
  const file = join(dir, 'id_ed25519');
  await keyPair(file, `landfall lab ${lab}`);
  return readFile(`${file}.pub`, 'utf8');
}

/** Creates an ed25519 key pair in FILE and FILE.pub if it does not exist. RSA would take seconds. */
export async function keyPair(file: string, comment: string): Promise<void> {
  if (existsSync(file)) return;
  await exec(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', comment, '-f', file]);
}

/** Writes ssh_config, known_hosts and the relay to the lab's folder. Returns the path of the ssh_config. */
export async function writeAccess(lab: string, dir: string, hosts: readonly LabHost[]): Promise<string> {
  makeFolder(dir);
  const keys = new Map<string, string>();
  for (const { name } of hosts)
    keys.set(name, await readFile(join(dir, 'hosts', name, 'host_key.pub'), 'utf8').catch(() => ''));
  const config = join(dir, 'ssh_config');
  // These files are replaced in one step, because other commands may use them while a host is added.
  replaceFile(join(dir, 'relay.pl'), RELAY);
  replaceFile(join(dir, 'known_hosts'), knownHostsText(hosts, keys));
  replaceFile(config, sshConfigText(lab, dir, hosts));
  return config;
}
