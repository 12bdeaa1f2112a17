import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { put, read, runPiece, scene, standIn } from '../../../test/steps/scene.ts';
import { dnsSpread } from './dns-spread.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'landfall-'));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

/** A stand-in for kubectl that answers with these nodes and pods, and records its calls. @param first runs before each answer. */
function kubectl(lines: readonly string[], first = ':'): string {
  const isNode = (line: string): boolean => line.startsWith('node|');
  const text = (some: readonly string[]): string => some.map((line) => `${line}\n`).join('');
  put(root, 'nodes', text(lines.filter(isNode)));
  put(root, 'pods', text(lines.filter((line) => !isNode(line))));
  const answer = `case $* in *readyz) echo ok ;; *'get pods'*) cat pods ;; *'get nodes'*) cat nodes ;; esac`;
  standIn(root, 'timeout', 'shift; exec "$@"');
  return standIn(root, 'kubectl', `${first}\ncd '${root}'\necho "$*" >>calls\n${answer}`);
}
const calls = (): string => readFileSync(join(root, 'calls'), 'utf8');
const spread = dnsSpread(scene());

describe('CoreDNS', () => {
  const CONTROL_PLANE = 'node|cp-0|node-role.kubernetes.io/control-plane';
  const NEW = 'node|worker-0|node.kubernetes.io/not-ready node.cilium.io/agent-not-ready|True';
  const AT_REST = 'spread as far as it can be';

  it.each([
    ['on two nodes', [CONTROL_PLANE, 'node|worker-0|', 'pod|cp-0||True', 'pod|worker-0||True'], AT_REST],
    ['on one of two', [CONTROL_PLANE, 'node|worker-0|', 'pod|cp-0||True', 'pod|cp-0||True'], 'all on cp-0'],
    ['on the only one', [CONTROL_PLANE, 'pod|cp-0||True', 'pod|cp-0||True'], AT_REST],
    [
      'where the other takes no pods',
      [CONTROL_PLANE, 'node|worker-0|node.kubernetes.io/unschedulable', 'pod|cp-0||True', 'pod|cp-0||True'],
      AT_REST,
    ],
    [
      'beside a node that has just become Ready',
      [CONTROL_PLANE, NEW, 'pod|cp-0||True', 'pod|cp-0||True'],
      'all on cp-0',
    ],
    [
      'beside a node that is not Ready',
      [CONTROL_PLANE, NEW.replace('True', 'False'), 'pod|cp-0||True', 'pod|cp-0||True'],
      AT_REST,
    ],
    [
      'beside a new node with a taint of its own',
      [CONTROL_PLANE, NEW.replace('|True', ' dedicated|True'), 'pod|cp-0||True', 'pod|cp-0||True'],
      AT_REST,
    ],
    ['scaled to one pod', [CONTROL_PLANE, 'node|worker-0|', 'pod|cp-0||True'], AT_REST],
    [
      'about to move',
      [
        CONTROL_PLANE,
        'node|worker-0|',
        'pod|cp-0|2026-01-01T00:00:00Z|True',
        'pod|cp-0||True',
        'pod|worker-0||False',
      ],
      '1 of 2 ready',
    ],
    ['about to be placed', [CONTROL_PLANE, 'node|worker-0|', 'pod|cp-0||True', 'pod|||'], '1 of 2 ready'],
  ])('%s', (_, lines, said) => {
    expect(read(spread, kubectl(lines))).toBe(said);
  });

  it('is not checked while the API server does not answer', () => {
    expect(read(spread, kubectl([], 'exit 1'))).toBe('the API server does not answer');
  });

  it('loses only one of its two pods', () => {
    expect(runPiece(spread, 'make', kubectl(['coredns-1'])).status).toBe(0);
    expect(calls().match(/ delete .*/g)).toEqual([' delete pod coredns-1 --wait=false']);
  });

  it('keeps its pods until a new node accepts one', () => {
    const path = kubectl([CONTROL_PLANE, NEW, 'coredns-1']);
    standIn(
      root,
      'sleep',
      `echo slept >>'${root}/calls'\nsed -i 's/|node.kubernetes.*|/||/' '${root}/nodes'`,
    );
    expect(runPiece(spread, 'make', path).status).toBe(0);
    expect(calls().match(/slept|delete/g)).toEqual(['slept', 'delete']);
  });

  it('keeps its pods if the new node never accepts one', () => {
    const path = kubectl([CONTROL_PLANE, NEW, 'coredns-1']);
    standIn(root, 'sleep', ':');
    expect(runPiece(spread, 'make', path).status).toBe(1);
    expect(calls()).not.toContain('delete');
  });
});
