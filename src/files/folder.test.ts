import { mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { runLocal } from '../ssh/spawned.ts';
import { makeFolder } from './folder.ts';

const dir = mkdtempSync(join(tmpdir(), 'landfall-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

test('creates missing folders with the mode, and keeps existing ones', () => {
  const path = join(dir, 'a', 'b', 'c');
  makeFolder(path, 0o700);
  expect([modeOf(path), modeOf(join(dir, 'a'))]).toEqual(['700', '700']);
  makeFolder(path, 0o755);
  expect(modeOf(path)).toBe('700');
  symlinkSync(join(dir, 'a'), join(dir, 'link'));
  makeFolder(join(dir, 'link'));
});

test('reports which folder cannot be created, and why', () => {
  writeFileSync(join(dir, 'file'), '');
  symlinkSync(join(dir, 'nowhere'), join(dir, 'dangling'));
  const refused = (path: string, code: string): void =>
    expect(() => makeFolder(path), path).toThrow(expect.objectContaining({ code, syscall: 'mkdir' }));
  refused(join(dir, 'file'), 'EEXIST');
  refused(join(dir, 'file', 'x'), 'ENOTDIR');
  refused(join(dir, 'dangling', 'x'), 'EEXIST');
});

test.runIf(process.platform === 'linux')('returns for a path where no folder can exist', async () => {
  const source = `
    import { makeFolder } from ${JSON.stringify(new URL('./folder.ts', import.meta.url).href)};
    try { makeFolder('/proc/landfall/x/y'); } catch (error) { console.log(error.code, error.path); }
  `;
  const ended = await runLocal([process.execPath, '--import', 'tsx', '--input-type=module', '-e', source], {
    signal: AbortSignal.timeout(20_000),
  });
  expect(ended).toMatchObject({ status: 0, stdout: 'ENOENT /proc/landfall\n', stderr: '' });
});

test('two processes can create the same parents at the same moment', async () => {
  // Both use a new parent in each millisecond.
  const source = `
    import { makeFolder } from ${JSON.stringify(new URL('./folder.ts', import.meta.url).href)};
    const end = Date.now() + 700;
    for (let last = 0, now = 0; now < end; now = Date.now())
      if (now > last) makeFolder(process.argv[1] + '/' + (last = now) + '/a/b/' + process.pid);
  `;
  const create = () =>
    runLocal([process.execPath, '--import', 'tsx', '--input-type=module', '-e', source, dir]);
  for (const ended of await Promise.all([create(), create()]))
    expect(ended).toMatchObject({ status: 0, stderr: '' });
});
