import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { cases } from '../../../test/thorough.ts';
import { HARBOUR, inRoot, read, runPiece, scene, step } from '../../../test/steps/scene.ts';
import { nodeLines } from './names.ts';
import { endpointLine } from './prepare.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'landfall-'));
  mkdirSync(join(root, 'etc'));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function put(path: string, text: string): string {
  const file = join(root, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return file;
}

const NODES = [
  { name: 'cp-0', address: '10.0.0.11' },
  { name: 'worker-0', address: '10.0.0.21' },
];

describe('the names of the nodes', () => {
  const hosts = (): string => join(root, 'etc/hosts');
  const one = () => nodeLines(NODES, 'cp-0', hosts());
  const endpoint = (address = '10.0.0.11') => endpointLine('api.harbour.internal', address, hosts());

  it('are added where they are missing', () => {
    put('etc/hosts', '127.0.0.1 localhost\n');
    expect(read(one())).toBe('cp-0 is missing\nworker-0 is missing');
    expect(runPiece(one(), 'make').status).toBe(0);
    expect(read(one())).toBe(one().want);
    expect(readFileSync(hosts(), 'utf8')).toBe(
      '127.0.0.1 localhost\n10.0.0.11 cp-0 # node kept by Landfall\n10.0.0.21 worker-0 # node kept by Landfall\n',
    );
  });

  it('replace the line of an installer, and longer names get the same address', () => {
    put('etc/hosts', '127.0.0.1\tlocalhost\n127.0.1.1\tcp-0.example.net cp-0\n10.0.0.21 worker-0\n');
    expect(read(one())).toBe('cp-0 resolves to 127.0.1.1\nworker-0 10.0.0.21');
    expect(runPiece(one(), 'make').status).toBe(0);
    expect(read(one())).toBe(one().want);
    expect(readFileSync(hosts(), 'utf8').split('\n')).toEqual([
      '127.0.0.1\tlocalhost',
      '# 127.0.1.1\tcp-0.example.net cp-0 # set aside by Landfall',
      '10.0.0.21 worker-0',
      '10.0.0.11 cp-0.example.net cp-0 # node kept by Landfall',
      '',
    ]);
  });

  it('do not change localhost when a line has both names', () => {
    put('etc/hosts', '127.0.0.1 localhost cp-0 # mine\n::1 cp-0\n');
    expect(runPiece(one(), 'make').status).toBe(0);
    expect(read(one())).toBe(one().want);
    expect(readFileSync(hosts(), 'utf8')).toMatch(/^127\.0\.0\.1 localhost # node kept by Landfall$/m);
  });

  it.each([
    ['the old address of a replaced host', '10.9.9.9 cp-0', ''],
    ['a longer name on the same line', '10.9.9.9 cp-0.example.net cp-0', ''],
    ['other names of that machine', '10.9.9.9 build cp-0 shop', '10.9.9.9 build shop'],
    ['an IPv6 address', '2001:db8::9 cp-0', ''],
    ['a correct name and a wrong one on one line', '10.0.0.11 cp-0 worker-0', '10.0.0.11 cp-0'],
    ['a correct line and a wrong one', '10.0.0.11 cp-0\n10.9.9.9 cp-0 # mine', ''],
  ])('replace a line of the administrator, and reset restores it: %s', (_, line, stays) => {
    const text = `127.0.0.1 localhost\n${line}\n`;
    put('etc/hosts', text);
    expect(read(one())).toContain(' resolves to ');
    expect(runPiece(one(), 'make').status).toBe(0);
    expect(read(one())).toBe(one().want);
    const made = readFileSync(hosts(), 'utf8');
    if (stays !== '') expect(made).toContain(`\n${stays} # node kept by Landfall\n`);
    if (line.includes('example')) expect(made).toContain('10.0.0.11 cp-0.example.net cp-0 ');
    expect(runPiece(one(), 'undo').status).toBe(0);
    expect(readFileSync(hosts(), 'utf8')).toBe(text);
  });

  it('leave the endpoint its new address when both were on a line of the administrator', () => {
    put('etc/hosts', '10.0.0.11 worker-0 api.harbour.internal\n');
    for (const each of [endpoint(), one(), endpoint('10.0.0.21'), one()])
      expect(runPiece(each, 'make').status).toBe(0);
    for (const each of [endpoint('10.0.0.21'), one()]) expect(read(each)).toBe(each.want);
  });

  it('do not change on a second apply, and reset restores any file exactly', {
    timeout: 120_000,
  }, () => {
    const name = fc.constantFrom(
      'localhost',
      'cp-0',
      'cp-0.example.net',
      'other',
      'worker-0',
      'ip6-localhost',
      'api.harbour.internal',
    );
    const line = fc.oneof(
      fc
        .tuple(
          fc.constantFrom('127.0.0.1', '127.0.1.1', '::1', '10.0.0.11', '192.0.2.1'),
          fc.constantFrom(' ', '\t', '  '),
          fc.array(name, { minLength: 1, maxLength: 3 }),
          fc.constantFrom('', ' # a note', ' '),
        )
        .map(([address, gap, names, end]) => address + gap + names.join(gap) + end),
      fc.constantFrom('', '# 10.0.0.11 cp-0', '#127.0.1.1 cp-0'),
    );
    fc.assert(
      fc.property(fc.array(line, { maxLength: 5 }), (lines) => {
        const text = lines.map((l) => `${l}\n`).join('');
        put('etc/hosts', text);
        // Both steps change this file, so they run in the order of the phases.
        for (const each of [endpoint(), one()]) expect(runPiece(each, 'make').status).toBe(0);
        for (const each of [endpoint(), one()]) expect(read(each)).toBe(each.want);
        const made = readFileSync(hosts(), 'utf8');
        expect(runPiece(one(), 'make').status).toBe(0);
        expect(readFileSync(hosts(), 'utf8')).toBe(made);
        // The endpoint gets another address, and both steps are still ok after apply.
        for (const each of [endpoint('10.0.0.21'), one()]) expect(runPiece(each, 'make').status).toBe(0);
        for (const each of [endpoint('10.0.0.21'), one()]) expect(read(each)).toBe(each.want);
        // localhost stays where it was.
        for (const l of lines.filter((l) => /^127\.0\.0\.1\s+localhost\b/.test(l)))
          expect([l, made]).toEqual([l, expect.stringMatching(/^127\.0\.0\.1\s+localhost\b/m)]);
        for (const each of [one(), endpoint()]) expect(runPiece(each, 'undo').status).toBe(0);
        expect(readFileSync(hosts(), 'utf8')).toBe(text);
      }),
      { numRuns: cases(15), seed: 15 },
    );
  });

  it('keep the mode of the file', () => {
    const file = put('etc/hosts', '127.0.1.1 cp-0\n');
    runPiece(one(), 'make');
    expect(statSync(file).mode & 0o777).toBe(0o644);
  });

  it('contain only nodes whose address is known', () => {
    const more = [
      { name: 'cp-1', role: 'control-plane', address: 'cp-1.example.net', workloads: false },
      {
        name: 'cp-2',
        role: 'control-plane',
        address: 'alias',
        internalAddress: '10.0.0.13',
        workloads: false,
      },
    ] as const;
    const at = scene({ ...HARBOUR, nodes: [...HARBOUR.nodes, ...more] });
    expect(step('names/hosts', at).want).toBe('cp-0 10.0.0.11\ncp-2 10.0.0.13');
  });
});

describe('cloud-init', () => {
  const one = () => inRoot(root, step('names/cloud-init'));
  const CONFIG = 'etc/cloud/cloud.cfg';

  it('is ok when it is missing, configured correctly or disabled', () => {
    expect(read(one())).toBe('changes no names');
    put(CONFIG, 'preserve_hostname: true\n');
    expect(read(one())).toBe('changes no names');
    put(CONFIG, 'users: [default]\n');
    put('etc/cloud/cloud-init.disabled', '');
    expect(read(one())).toBe('changes no names');
  });

  it('is configured by a file that it reads last', () => {
    put(CONFIG, 'preserve_hostname: false\nmanage_etc_hosts: "localhost"\n');
    put('etc/cloud/cloud.cfg.d/90-provider.cfg', 'manage_etc_hosts: true\n');
    expect(read(one()).split('\n')).toEqual([
      `sets the hostname at each boot, set in ${root}/etc/cloud/cloud.cfg`,
      `writes ${root}/etc/hosts at each boot, set in ${root}/etc/cloud/cloud.cfg.d/90-provider.cfg`,
    ]);
    for (let i = 0; i < 2; i++) expect(runPiece(one(), 'make').status).toBe(0);
    expect(read(one())).toBe('changes no names');
    for (let i = 0; i < 2; i++) expect(runPiece(one(), 'undo').status).toBe(0);
    expect(read(one())).not.toBe('changes no names');
  });

  it('prefers the data of the machine to all files', () => {
    put(CONFIG, '');
    put('var/lib/cloud/instance/vendor-cloud-config.txt', 'manage_etc_hosts: true\n');
    runPiece(one(), 'make');
    expect(read(one())).toMatch(/^writes .*set in .*\/vendor-cloud-config\.txt$/);
    put('var/lib/cloud/instance/cloud-config.txt', 'manage_etc_hosts: false\n');
    expect(read(one())).toBe('changes no names');
  });

  it('may set the hostname when cluster.yaml keeps it', () => {
    put(CONFIG, 'preserve_hostname: false\n');
    const host = { ...HARBOUR.host, hostname: 'keep' } as const;
    expect(read(inRoot(root, step('names/cloud-init', scene({ ...HARBOUR, host }))))).toBe(
      'changes no names',
    );
  });
});

describe('the hostname', () => {
  it('is checked without its domain, now and at boot', () => {
    chmodSync(put('bin/hostname', '#!/bin/sh\necho cp-0.example.net\n'), 0o755);
    put('etc/hostname', '# a comment\n\n  cp-1.example.net\n');
    const one = inRoot(root, step('names/hostname'));
    expect(read(one, join(root, 'bin'))).toBe('now: cp-0\nat boot: cp-1');
    put('etc/hostname', 'cp-0.example.net\n');
    expect(read(one, join(root, 'bin'))).toBe(one.want);
  });

  it('must be a valid name when Landfall does not set it', () => {
    const host = { ...HARBOUR.host, hostname: 'keep' } as const;
    const one = step('names/hostname', scene({ ...HARBOUR, host }));
    expect(one.make).toBeUndefined();
    expect(one.want).toBe('usable');
  });
});
