import { spawnSync } from 'node:child_process';
import { expect } from 'vitest';
import { THOROUGH } from '../thorough.ts';

/** The shellcheck warnings that are disabled, and why. */
const EXCLUDED = {
  SC1091: '/etc/os-release is read on the host',
  SC2012: 'ls of files whose names are ours, or that are only shown',
  SC2015: 'A && B || C where B cannot fail',
  SC2016: 'jsonpath and awk programs are meant to stay as they are',
  SC2034: 'want_N is read by eval',
  SC2041: 'a list that happens to hold one text of two words',
  SC2043: 'a list that happens to hold one word',
  SC2046: 'the words that a command prints are meant to fall apart',
  SC2086: 'lists of package names are meant to fall into words',
  SC2116: 'echo makes one line of a list',
  SC2140: 'quoted and unquoted pieces side by side are how values are put in',
  SC2154: 'assigned by eval, or by the piece before',
  SC2194: 'a value that is put in is constant',
  SC2209: 'stopped=make is a word, not a command',
  SC2317: 'the functions of the steps are called by their numbers',
  SC3012: 'POSIX has the comparison of texts since 2024, and dash had it before',
  SC3013: 'the same is true of -nt',
};

/** shellcheck needs a minute for all steps, so only thorough runs use it. Without it, only dash checks the scripts. */
const isUsed = THOROUGH && spawnSync('shellcheck', ['--version']).status === 0;

/** Expects a script to be POSIX and without shellcheck warnings. */
export function expectCleanShell(input: string): void {
  expect(spawnSync('dash', ['-n'], { input, encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
  if (!isUsed) return;
  const args = ['-s', 'sh', '-f', 'gcc', '-e', Object.keys(EXCLUDED).join(','), '-'];
  expect(spawnSync('shellcheck', args, { input, encoding: 'utf8' }).stdout).toBe('');
}
