import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FACTS, LOCK } from '../../test/report/sample.ts';
import { HARBOUR } from '../../test/steps/scene.ts';
import type { Facts } from '../model/facts.ts';
import { Problem } from '../model/problem.ts';
import { isEmpty } from '../plan/plan.ts';
import { RECORD } from '../shell/compile.ts';
import { sh } from '../shell/sh.ts';
import type { Host } from '../ssh/host.ts';
import type { Phase } from '../steps/base/phase.ts';
import { knownFactsFile, knownFacts } from './memory.ts';
import { type Site, survey } from './survey.ts';

/** The answer of a real host; the word is `kernel` in base64. */
const RECORDED = readFileSync(new URL('../../test/steps/facts.txt', import.meta.url), 'utf8');

let env: NodeJS.ProcessEnv;
beforeEach(() => (env = { XDG_CACHE_HOME: mkdtempSync(join(tmpdir(), 'landfall-memory-')) }));
afterEach(() => rmSync(env['XDG_CACHE_HOME'] ?? '', { recursive: true, force: true }));

const facts = (more: Partial<Facts> = {}): Readonly<Record<string, Facts>> => ({
  'cp-0': { ...FACTS, ...more },
});

describe('the last known facts of hosts', () => {
  it('are returned once, and only the owner can read them', () => {
    expect(knownFacts('harbour', env).facts()).toBeUndefined();
    knownFacts('harbour', env).keep(facts());
    const memory = knownFacts('harbour', env);
    expect([memory.facts(), memory.facts()]).toEqual([facts(), undefined]);
    const file = knownFactsFile('harbour', env);
    expect([file, dirname(file)].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o700]);
    expect(knownFacts('another', env).facts()).toBeUndefined();
  });
  it('are ignored if they cannot be read or written', () => {
    knownFacts('harbour', env).keep(facts());
    for (const text of ['', '{', 'null', '7']) {
      writeFileSync(knownFactsFile('harbour', env), text);
      expect([text, knownFacts('harbour', env).facts()]).toEqual([text, undefined]);
    }
    expect(() => knownFacts('harbour', { XDG_CACHE_HOME: '/proc/nothing' }).keep(facts())).not.toThrow();
  });
});

describe('a survey with last known facts', () => {
  /** A host with this kernel, which records its scripts. On request, its facts arrive only after the results of its checks. */
  function hostWith(
    kernel: string,
    { fails = 0, inTurn = true, failure = new Error('the first one fails') } = {},
  ) {
    const asked: string[] = [];
    let left = fails;
    let read: () => void = () => undefined;
    const isRead = new Promise<void>((done) => (read = done));
    const host: Host = {
      name: 'cp-0',
      address: '10.0.0.11',
      trips: () => asked.length,
      close: () => Promise.resolve(),
      run: async (script) => {
        if (script.includes('# The facts of a host')) {
          asked.push('facts');
          if (!inTurn) await isRead;
          return {
            stdout: RECORDED.replace(/(a2VybmVs \S+) .*/, `$1 ${btoa(kernel)}`),
            stderr: '',
            status: 0,
          };
        }
        asked.push(/kernel is (\S+)/.exec(script)?.[1] ?? '');
        read();
        left -= 1;
        if (left >= 0) throw failure;
        return { stdout: `${RECORD}1 right\n`, stderr: '', status: 0 };
      },
    };
    return { host, asked };
  }
  const phase: Phase = {
    id: 'one',
    title: 'One',
    why: 'A test needs it.',
    stage: 'nodes',
    on: (cluster) => cluster.nodes,
    when: 'always',
    steps: ({ facts: { kernel }, lock }) => [
      { id: 'a/a', title: lock.kubernetes, why: `kernel is ${kernel}`, read: sh`uname -r`, want: kernel },
    ],
  };
  const site = (host: Host): Site => ({
    cluster: HARBOUR,
    source: '',
    lock: LOCK,
    hosts: new Map([['cp-0', host]]),
    operator: host,
    phases: [phase],
    memory: knownFacts('harbour', env),
    resolve: () => LOCK,
  });
  const asksOf = async (host: ReturnType<typeof hostWith>): Promise<readonly string[]> => {
    const { plan } = await survey(site(host.host));
    expect(isEmpty(plan)).toBe(true);
    return host.asked;
  };

  it('runs the checks together with the facts, and uses the results if the guess was right', async () => {
    expect(await asksOf(hostWith('6.1.0'))).toEqual(['facts', '6.1.0']);
    expect(await asksOf(hostWith('6.1.0', { inTurn: false }))).toEqual(['6.1.0', 'facts']);
  });
  it('also guesses right when the lock is completed from the facts, like that of an older Landfall', async () => {
    await asksOf(hostWith('6.1.0'));
    const { host, asked } = hostWith('6.1.0');
    await survey({ ...site(host), lock: { ...LOCK, kubernetes: 'incomplete' } });
    expect(asked).toEqual(['6.1.0', 'facts']);
  });
  it('drops the results if the facts have changed', async () => {
    await asksOf(hostWith('6.1.0'));
    expect(await asksOf(hostWith('6.12.0'))).toEqual(['6.1.0', 'facts', '6.12.0']);
    expect(await asksOf(hostWith('6.12.0'))).toEqual(['6.12.0', 'facts']);
  });
  it('repeats the checks if the first attempt failed', async () => {
    await asksOf(hostWith('6.1.0'));
    expect(await asksOf(hostWith('6.1.0', { fails: 1 }))).toEqual(['6.1.0', 'facts', '6.1.0']);
  });
  it('does not repeat a check that has hung for minutes', async () => {
    await asksOf(hostWith('6.1.0'));
    const failure = new Problem({ code: 'host/silent', summary: 'cp-0 has said nothing', exit: 4 });
    const { host, asked } = hostWith('6.1.0', { fails: 1, failure });
    await expect(survey(site(host))).rejects.toBe(failure);
    expect(asked).toEqual(['6.1.0', 'facts']);
  });
  it('ignores a file with other content', async () => {
    await asksOf(hostWith('6.1.0'));
    writeFileSync(knownFactsFile('harbour', env), '{"cp-0":null}');
    expect(await asksOf(hostWith('6.1.0'))).toEqual(['facts', '6.1.0']);
    expect(readFileSync(knownFactsFile('harbour', env), 'utf8')).toContain('"kernel":"6.1.0"');
  });
});
