import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ETCD_DEFAULTS } from '../../src/config/schema/etcd-defaults.ts';
import { CERTIFICATE_DEFAULTS } from '../../src/config/schema/certificate-defaults.ts';
import { HOST_DEFAULTS } from '../../src/config/schema/host-defaults.ts';
import { resolveNetwork } from '../../src/config/lock/network.ts';
import type { Cluster } from '../../src/model/cluster.ts';
import type { Facts } from '../../src/model/facts.ts';
import { compile } from '../../src/shell/compile.ts';
import type { Shell } from '../../src/shell/sh.ts';
import { PHASES } from '../../src/steps/phases.ts';
import type { Scene } from '../../src/steps/base/phase.ts';
import type { Step } from '../../src/steps/base/step.ts';
import { FACTS, LOCK } from '../report/sample.ts';

/** The article's cluster: one node with all roles. */
export const HARBOUR: Cluster = {
  name: 'harbour',
  kubernetes: '1.36',
  endpoint: { host: 'api.harbour.internal', port: 6443, kept: true },
  network: {
    plugin: 'flannel',
    kubeProxy: 'keep',
    pods: '10.244.0.0/16',
    services: '10.96.0.0/16',
    domain: 'cluster.local',
  },
  certificates: CERTIFICATE_DEFAULTS,
  runtime: 'cri-o',
  etcd: ETCD_DEFAULTS,
  ssh: {},
  host: { ...HOST_DEFAULTS, ssh: { port: 22322, rootLogin: 'keys', passwords: false } },
  nodes: [{ name: 'cp-0', role: 'control-plane', address: '10.0.0.11', workloads: true }],
};

/** {@link HARBOUR} with other network settings. */
export function harbourWith(network: Partial<Cluster['network']>): Cluster {
  return { ...HARBOUR, network: { ...HARBOUR.network, ...network } };
}

/** Returns the scene of a cluster's first node. */
export function scene(cluster: Cluster = HARBOUR, facts: Partial<Facts> = {}): Scene {
  const node = cluster.nodes[0];
  if (node === undefined) throw new Error('a cluster without nodes');
  const own = { ...FACTS, ...facts };
  const network = resolveNetwork(cluster, { [node.name]: own }, undefined);
  if ('field' in network) throw new Error(network.summary);
  return { cluster, lock: { ...LOCK, network, defaults: 3 }, node, facts: own, hosts: {} };
}

/** Like {@link scene}, for a cluster that was created with the first defaults. */
export function olderScene(cluster: Cluster = HARBOUR): Scene {
  const { defaults: _, ...lock } = scene(cluster).lock;
  return { ...scene(cluster), lock };
}

export function allSteps(at: Scene = scene()): readonly Step[] {
  return PHASES.flatMap((phase) => phase.steps(at));
}

export function step(id: string, at: Scene = scene()): Step {
  return stepIn(allSteps(at), id);
}

export function stepIn(steps: readonly Step[], id: string): Step {
  const found = steps.find((s) => s.id === id);
  if (found === undefined) throw new Error(`there is no step ${id}`);
  return found;
}

/** Moves the paths in a step's shell code below `root`. */
export function inRoot(root: string, one: Step): Step {
  const move = (shell: Shell): Shell => ({
    ...shell,
    text: shell.text.replaceAll(
      /(?<![\w.])\/(etc|var|opt|run|proc|sys\/class|usr\/lib|lib)\//g,
      `${root}/$1/`,
    ),
  });
  return {
    ...one,
    read: move(one.read),
    ...(one.make === undefined ? {} : { make: move(one.make) }),
    ...(one.undo === undefined ? {} : { undo: move(one.undo) }),
    ...(one.probes === undefined ? {} : { probes: one.probes.map((p) => ({ ...p, run: move(p.run) })) }),
  };
}

/** Writes a file below `root` and creates its folders. */
export function put(root: string, path: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
  chmodSync(join(root, path), mode);
}

/** Writes a shell script that replaces a program. Returns its folder, for the `path` of {@link read}. */
export function standIn(root: string, program: string, script: string): string {
  put(root, `bin/${program}`, `#!/bin/sh\n${script}\n`, 0o755);
  return join(root, 'bin');
}

/** Runs the check of a step in dash and returns its output. @param path a folder of programs that replace this machine's own. */
export function read(one: Step, path?: string): string {
  return runPiece(one, 'read', path).stdout.replace(/\n+$/, '');
}

/** Runs a part of a step in dash like `compile`: with `set -eu` for make and undo. */
export function runPiece(
  one: Step,
  piece: 'read' | 'make' | 'undo',
  path?: string,
  env: Readonly<Record<string, string>> = {},
): { readonly status: number | null; readonly stdout: string; readonly stderr: string } {
  const script = compile([one], { mode: piece, title: 'a test' })
    .replace(/^PATH=.*$/m, (line) => (path === undefined ? line : line.replace('PATH=', `PATH=${path}:`)))
    .replace(/^main$/m, '')
    .replace(/\nsay landfall[\s\S]*?\nsay end/, piece === 'read' ? '\nread_1' : `\n( set -eu; ${piece}_1 )`);
  // In its own session, because a stand-in may kill its whole process group.
  const { status, stdout, stderr } = spawnSync('setsid', ['-w', 'dash', '-s'], {
    input: `${script}\nmain\n`,
    encoding: 'utf8',
    env: { ...process.env, ...env },
  });
  return { status, stdout, stderr };
}
