import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '../../model/cluster.ts';
import type { Shell } from '../../shell/sh.ts';
import { firstReachable } from '../../ssh/any-way.ts';
import type { Host } from '../../ssh/host.ts';
import { openSsh } from '../../ssh/open-ssh.ts';
import { socketFolder } from '../../ssh/socket-folder.ts';
import type { Program } from '../../ssh/spawned.ts';
import type { Target } from '../../ssh/target.ts';
import type { Forward } from '../../ssh/tunnel.ts';
import { pinLine } from '../../ssh/words.ts';

/**
 * The connection to a host. If cluster.yaml moves sshd to another port, the host may answer on the old port, on the new one or, after a
 * reinstallation, on the default port. All are tried.
 */
export function connection(target: Target, { host }: Cluster): Host {
  const newPort = host.ssh?.port;
  const { port, ...elsewhere } = target;
  if (newPort === undefined) return openSsh(target);
  return firstReachable([
    openSsh(target),
    ...(port === newPort ? [] : [openSsh({ ...target, port: newPort })]),
    ...(port === undefined ? [] : [openSsh(elsewhere)]),
  ]);
}

/** Writes the host key from cluster.yaml to a known_hosts file, and returns its path; undefined if the host has no such key. */
function pinnedFile(target: Target): string | undefined {
  if (target.hostKey === undefined) return undefined;
  const path = join(socketFolder(), `${target.name}.pinned`);
  writeFileSync(path, pinLine(target), { mode: 0o600 });
  return path;
}

/** A shell function `ssh` for scripts on the operator's machine. */
export async function sshFunction(all: readonly Target[]): Promise<Shell> {
  const { ownSsh } = await import('../../ssh/own-ssh.ts');
  return ownSsh(all, pinnedFile);
}

/** Forwards a port through a node, whose sshd has the port from cluster.yaml by now. */
export async function tunnelThrough(target: Target, { host }: Cluster, forward: Forward): Promise<Program> {
  const { openTunnel } = await import('../../ssh/tunnel.ts');
  const port = host.ssh?.port;
  return openTunnel(port === undefined ? target : { ...target, port }, forward, pinnedFile(target));
}
