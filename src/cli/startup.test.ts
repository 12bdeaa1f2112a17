import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { runLocal } from '../ssh/spawned.ts';

const MAIN = new URL('./main.ts', import.meta.url);
const BUILT = fileURLToPath(new URL('../../dist/bin/main.js', import.meta.url));

/** All files and packages that these files import, directly or indirectly. Dynamic imports do not count. */
function loadedAtOnce(...roots: readonly URL[]): {
  readonly files: readonly string[];
  readonly packages: readonly string[];
} {
  const files = new Set<string>();
  const packages = new Set<string>();
  const visit = (file: URL): void => {
    if (files.has(file.href)) return;
    files.add(file.href);
    const text = readFileSync(file, 'utf8');
    for (const [, clause = '', from = ''] of text.matchAll(
      /^(?:import|export) (?:([^;]*?)\s*from )?'([^']+)';/gms,
    )) {
      const names = /^\{([^}]*)\}$/s.exec(clause)?.[1];
      const onlyTypes =
        clause.startsWith('type ') ||
        (names !== undefined &&
          names
            .split(',')
            .filter((name) => name.trim() !== '')
            .every((name) => name.trim().startsWith('type ')));
      if (onlyTypes) continue;
      if (from.startsWith('.')) visit(new URL(from, file));
      else packages.add(from);
    }
  };
  for (const root of roots) visit(root);
  return { files: [...files], packages: [...packages] };
}

/** Runs a shell script in which `"$@"` is landfall, to redirect its streams. */
function inShell(script: string, env: Readonly<Record<string, string | undefined>> = {}) {
  return runLocal(['sh', '-c', script, 'sh', process.execPath, BUILT], {
    env,
    signal: AbortSignal.timeout(50_000),
  });
}

describe('closed or broken streams', () => {
  test.each<[string, string, string]>([
    ['standard input', '"$@" explain kernel/ip-forward <&-', '0'],
    ['standard output', '"$@" explain kernel/ip-forward >&-', '0'],
    ['standard error', '"$@" -f /no/such.yaml validate 2>&-', '2'],
    ['all of them', '"$@" -f /no/such.yaml validate <&- >&- 2>&-', '2'],
    ['standard error on a full disk', '"$@" -f /no/such.yaml validate 2>/dev/full', '2'],
  ])('%s: the exit code is the same', async (_, command, status) => {
    const ended = await inShell(`{ ${command}; echo "ended with $?" >&3; } 3>&1 >/dev/null`);
    expect([ended.stdout, ended.stderr]).toEqual([`ended with ${status}\n`, '']);
  });

  test('a reader of standard error may exit early', async () => {
    const ended = await inShell(
      '{ "$@" -f /no/such.yaml validate 2>&1 >/dev/null; echo "ended with $?" >&2; } | exit 0',
    );
    expect(ended.stderr).toBe('ended with 2\n');
  });

  test('incomplete output because of a full disk is an error', async () => {
    const ended = await inShell('"$@" explain >/dev/full');
    expect(ended.stderr).toMatch(/^error\[file\/output\]: [^]*ENOSPC[^]*is full[^]*\n {2}try +\S.*\n$/);
    expect(ended.stderr).not.toMatch(/\n\s+at /);
    expect(ended.status).toBe(1);
  });
});

describe('starting up', () => {
  test('does not load the code of the commands', () => {
    const { files, packages } = loadedAtOnce(MAIN);
    expect(packages.filter((name) => !name.startsWith('node:'))).toEqual(['@stricli/core']);
    expect(files.filter((file) => !/\/src\/(cli|report)\/|\/own-version\.ts$/.test(file))).toEqual([]);
    expect(files.filter((file) => !file.includes('/definitions/')).length).toBeLessThan(15);
  });

  test('loads little code before connecting to hosts', () => {
    const roots = [
      './main.ts',
      './commands/apply.ts',
      './files/source.ts',
      '../config/load.ts',
      './hosts/site.ts',
    ];
    const { files, packages } = loadedAtOnce(...roots.map((root) => new URL(root, import.meta.url)));
    expect(packages.toSorted()).toEqual([
      '@stricli/core',
      'node:child_process',
      'node:fs',
      'node:os',
      'node:path',
      'yaml',
      'zod',
    ]);
    expect(files.filter((file) => /\/src\/(steps|plan|lab)\//.test(file))).toEqual([]);
  });

  test('a reader of standard output may exit early', async () => {
    const child = spawn(process.execPath, [BUILT, 'explain', '--json'], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let err = '';
    child.stderr.on('data', (chunk) => {
      err += String(chunk);
    });
    child.stdout.once('data', () => child.stdout.destroy());
    const status = await new Promise((resolve) => child.on('close', resolve));
    expect([status, err]).toEqual([0, '']);
  }, 60_000);
});
