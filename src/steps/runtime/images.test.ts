import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runPiece, standIn, step } from '../../../test/steps/scene.ts';

test('a failed pull shows the answer of the registry, even if a stand-in for the runtime refuses the last attempt', () => {
  const root = mkdtempSync(join(tmpdir(), 'landfall-images-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  standIn(root, 'kubeadm', 'echo registry.k8s.io/pause:3.10');
  standIn(root, 'sync', ':');
  const refusing = `if [ -e ${root}/asked ]; then echo 'validate service connection'; else echo 'manifest unknown'; fi`;
  const path = standIn(root, 'crictl', `${refusing}; : >${root}/asked; exit 1`);
  const { status, stdout } = runPiece(step('control-plane/images'), 'make', path);
  expect([status, stdout]).toEqual([1, 'registry.k8s.io/pause:3.10: manifest unknown\n']);
});
