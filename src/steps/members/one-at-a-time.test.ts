import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HARBOUR, put, runPiece, scene, standIn } from '../../../test/steps/scene.ts';
import { expectCleanShell } from '../../../test/steps/shellcheck.ts';
import type { Cluster, Node } from '../../model/cluster.ts';
import { compile } from '../../shell/compile.ts';
import { sh } from '../../shell/sh.ts';
import { FACTS } from '../../../test/report/sample.ts';
import { PHASES } from '../phases.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { whenOthersAreReady } from './one-at-a-time.ts';

let root = '';
beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'landfall-turn-'))));
afterEach(() => rmSync(root, { recursive: true, force: true }));

const nodes: readonly Node[] = [
  ...[0, 1, 2].map(
    (n): Node => ({ name: `cp-${n}`, role: 'control-plane', address: `10.0.0.${11 + n}`, workloads: true }),
  ),
  { name: 'w-0', role: 'worker', address: '10.0.0.21', workloads: true },
];
/** A cluster.yaml with all settings whose steps can interrupt a control plane. */
const LOUD: Cluster = {
  ...HARBOUR,
  nodes,
  endpoint: { ...HARBOUR.endpoint, virtual: { address: '10.0.0.10', routerId: 10, balance: true } },
  firewall: { mode: 'enforce', allow: [] },
  host: { ...HARBOUR.host, reboot: 'when-needed', upgrade: '30d', ipv6: 'disabled' },
};
const member = { ...FACTS, member: true as const };
function at(
  name: string,
  hosts: Scene['hosts'] = Object.fromEntries(nodes.map((n) => [n.name, member])),
): Scene {
  const node = nodes.find((one) => one.name === name);
  if (node === undefined) throw new Error(`there is no ${name}`);
  const facts = hosts[name] ?? member;
  return { ...scene(LOUD, { member: true }), node, facts, hosts };
}
const LOUD_STEP: Step = {
  id: 'a/loud',
  title: 't',
  why: 'w',
  read: sh`echo no`,
  want: 'yes',
  make: sh`echo made`,
  disturbs: 'service',
};

describe('a step that interrupts a control plane', () => {
  it('waits for other control planes if there are any, and is unchanged otherwise', () => {
    const alone = { 'cp-0': member, 'cp-1': FACTS, 'w-0': member };
    expect(whenOthersAreReady(at('cp-0'), LOUD_STEP)).not.toBe(LOUD_STEP);
    expect(whenOthersAreReady(at('cp-0', alone), LOUD_STEP)).toBe(LOUD_STEP);
    expect(whenOthersAreReady(at('w-0'), LOUD_STEP)).toBe(LOUD_STEP);
    expect(whenOthersAreReady(at('cp-0', { 'cp-0': FACTS, 'cp-1': member }), LOUD_STEP)).toBe(LOUD_STEP);
    const { disturbs: _, ...quiet } = LOUD_STEP;
    expect(whenOthersAreReady(at('cp-0'), quiet)).toBe(quiet);
  });

  /** Commands that can interrupt a program or a connection that the cluster needs. */
  const INTERRUPTS =
    /systemctl (-q )?(restart|stop|reboot|reload-or-restart|disable --now) |networkctl reload|crictl .*(stop|stopp|rmp?) |nft -f|ip link delete/;
  /**
   * sshd, the clock, the journal, timers, metrics, and files that only contain such a command: other control planes do not need them. Rules that
   * are only removed disconnect nothing, and systemd-networkd is not restarted on a node of the cluster.
   */
  const HARMLESS =
    /^(login\/|journal\/|time\/|settings\/metrics-guard|swap\/units|prepare\/old-rules|devices\/networkd|firewall\/(unit|settled)|etcd\/upkeep-timer|(control-plane|join)\/(approver|renewal))/;

  it('is recognized, whatever cluster.yaml says: every step that restarts, stops or reloads something waits', () => {
    const steps = PHASES.filter(({ stage }) => stage === 'nodes').flatMap((phase) => phase.steps(at('cp-1')));
    const unmarked = steps.filter(
      ({ id, make, disturbs }) =>
        make !== undefined && disturbs === undefined && INTERRUPTS.test(make.text) && !HARMLESS.test(id),
    );
    expect(unmarked.map(({ id }) => id)).toEqual([]);
    const marked = steps.filter(({ disturbs, make }) => disturbs !== undefined && make !== undefined);
    expect(marked.length).toBeGreaterThan(10);
    expect(
      marked.filter(({ make }) => make?.text.includes('another control plane is not ready') !== true),
    ).toEqual([]);
  });

  const ALL = ['10.0.0.11', '10.0.0.12', '10.0.0.13'];

  /**
   * Runs the step while these API servers are ready and these members of etcd are healthy. The clock advances ten seconds each time it is
   * read.
   */
  function made(ready: readonly string[], healthy = ready, members = ALL): string {
    put(root, 'now', '100');
    standIn(
      root,
      'kubectl',
      `case "$*" in ${ready.map((one) => `*${one}:*readyz*) echo ok ;;`).join(' ')} *) exit 1 ;; esac`,
    );
    standIn(root, 'pgrep', 'echo 1');
    const list = members.map(
      (one, i) => `8e9e05c5216469${i}d, started, cp-${i}, https://${one}:2380, https://${one}:2379, false`,
    );
    const health = healthy.map((one) => `https://${one}:2379 is healthy: successfully committed proposal`);
    standIn(
      root,
      'nsenter',
      `case "$*" in *' member list') echo '${list.join('\n')}' ;; *) echo '${health.join('\n')}' ;; esac`,
    );
    standIn(root, 'timeout', 'shift; exec "$@"');
    standIn(root, 'sleep', ':');
    standIn(root, 'cut', `n=$(cat '${root}/now'); echo $((n + 10)) | tee '${root}/now'`);
    const { stdout, status } = runPiece(whenOthersAreReady(at('cp-0'), LOUD_STEP), 'make', join(root, 'bin'));
    return `${stdout}${status}`;
  }

  it('runs at once while all others are ready', () => expect(made(ALL)).toBe('made\n0'));

  it('does not run while another one is down, and says which', () =>
    expect(made(ALL.slice(0, 2), ALL)).toBe('waiting for cp-2\nanother control plane is not ready: cp-2\n1'));

  it('does not run while etcd needs this member for its majority', () =>
    expect(made(ALL, ALL.slice(0, 2))).toContain(
      'another control plane is not ready: etcd (1 of 3 members would be left)\n1',
    ));

  it('counts members of etcd that are not in cluster.yaml', () => {
    const five = [...ALL, '10.0.0.14', '10.0.0.15'];
    expect(made(ALL, ALL, five)).toContain('etcd (2 of 5 members would be left)\n1');
    expect(made(ALL, five, five)).toBe('made\n0');
  });

  it('does not run while etcd does not answer', () =>
    expect(made(ALL, [], [])).toContain('etcd (0 of 0 members would be left)\n1'));

  it('runs when this host has not been ready for a minute, because it may be the one to repair', () =>
    expect(made(ALL.slice(1, 2))).toMatch(
      /this host is not ready either, so the step interrupts nothing\nmade\n0$/,
    ));

  it('is POSIX, and satisfies shellcheck', () => {
    const input = compile([whenOthersAreReady(at('cp-0'), LOUD_STEP)], {
      mode: 'make',
      title: 'all',
      holds: sh`pgrep -x etcd`,
    });
    expectCleanShell(input);
  });
});
