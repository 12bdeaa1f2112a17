import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const RELEASED = 'd0e37ca';
/** A shallow clone does not contain the released version. */
export const isHere = spawnSync('git', ['cat-file', '-e', `${RELEASED}^{commit}`]).status === 0;

/** Builds the released version from the history of this repository, with today's packages. It needs `semver` too. */
export function released(): string {
  const folder = mkdtempSync(join(tmpdir(), 'landfall-released-'));
  const archive = execFileSync('git', ['archive', RELEASED], { maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  execFileSync(join(folder, 'scripts/build.sh'), { stdio: 'pipe' });
  return folder;
}
