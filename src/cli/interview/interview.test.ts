import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cases } from '../../../test/thorough.ts';
import { kept } from '../../../test/report/golden.ts';
import { FACTS } from '../../../test/report/sample.ts';
import { readCluster } from '../../config/load.ts';
import { asText } from '../../config/text/text.ts';
import { initialText } from '../../config/edit/write.ts';
import type { Cluster } from '../../model/cluster.ts';
import { networkOf } from '../../model/network.ts';
import { Problem, Problems } from '../../model/problem.ts';
import { parseRoute } from '../../ssh/resolve.ts';
import { parseHost } from '../arguments/host.ts';
import { interview, type InterviewIO, type InterviewResult, type KnownValues } from './interview.ts';
import type { HostCheck } from './meet.ts';
import type { Question } from './questions.ts';

const GIVEN: KnownValues = { file: 'cluster.yaml', today: '2026-11-26', suggested: 'harbour', hosts: [] };

const seen = (address: string, prefix: number, what: string) => ({
  network: networkOf(address, prefix),
  what,
});
const READ: HostCheck = {
  is: 'read',
  facts: { ...FACTS, hostname: 'web-1.example.com' },
  around: [seen('10.0.0.0', 24, 'eth0'), seen('10.244.7.0', 24, 'wg0')],
  way: parseRoute('hostname 10.0.0.11\nport 22\n'),
  hostKey: 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFMTqiZEGpFs7xOUL4bIIBrGr1f09C1qIbQba8GGn3km',
};
const UNREAD: HostCheck = {
  is: 'unread',
  problem: new Problem({ code: 'ssh/unreachable', summary: 'gate does not answer', exit: 4 }),
};

/** A user who types these lines, and the results of the checks of hosts, in order. */
function typing(lines: readonly string[], meetings: readonly HostCheck[] = [READ]) {
  const left = [...lines];
  const questions: Question[] = [];
  const refused: string[] = [];
  const checked: string[] = [];
  const io: InterviewIO = {
    asks: true,
    ask: (question) => {
      questions.push(question);
      const line = left.shift();
      return line === undefined ? Promise.reject(new Error('the end')) : Promise.resolve(line);
    },
    refuse: ({ summary }) => void refused.push(summary),
    aliases: () => Promise.resolve([{ name: 'cp-0', hostName: '10.0.0.11' }, { name: 'web' }]),
    check: (host) => {
      checked.push(host.address);
      const one = meetings[Math.min(checked.length, meetings.length) - 1];
      return one === undefined ? Promise.reject(new Error('nobody')) : Promise.resolve(one);
    },
  };
  return { io, questions, refused, checked, left };
}

/** No user: any question is an error. */
function nobody(checked: HostCheck = READ): InterviewIO {
  const never = (): never => {
    throw new Error('there is no user to ask');
  };
  return { asks: false, ask: never, refuse: never, aliases: never, check: () => Promise.resolve(checked) };
}

function clusterOf({ initial }: InterviewResult): Cluster {
  return readCluster(asText('cluster.yaml', initialText(initial))).cluster;
}

describe('an interview', () => {
  it('uses the default for an empty answer', async () => {
    const it = typing(['', '1', '', '', '']);
    const outcome = await interview(GIVEN, it.io);
    expect(it.questions.map(({ prompt, proposal }) => `${prompt} [${proposal}]`)).toEqual([
      'Name of the cluster [harbour]',
      'Host [undefined]',
      'Name of the node [web-1]',
      'Kubernetes [1.36]',
      'Network plugin (flannel, calico, cilium, none) [calico]',
    ]);
    expect(it.questions.every(({ why }) => why?.endsWith('.'))).toBe(true);
    expect(it.questions[1]?.choices).toEqual(['1  cp-0  10.0.0.11', '2  web']);
    expect(clusterOf(outcome)).toMatchObject({
      name: 'harbour',
      kubernetes: '1.36',
      network: { plugin: 'calico', pods: '10.200.0.0/16', services: '10.96.0.0/16' },
      nodes: [{ name: 'web-1', address: 'cp-0', hostKey: READ.hostKey }],
    });
    const text = initialText(outcome.initial);
    expect(text).toBe(kept(new URL('../__golden__/init.yaml', import.meta.url), text));
  });

  it('uses the answers of the user', async () => {
    const it = typing(['port', 'ops@gate:2222', 'one', '1.35', 'calico']);
    expect(clusterOf(await interview(GIVEN, it.io))).toMatchObject({
      name: 'port',
      kubernetes: '1.35',
      network: { plugin: 'calico' },
      ssh: { user: 'ops', port: 2222 },
      nodes: [{ name: 'one', address: 'gate' }],
    });
  });

  it('asks again, with the reason, after an invalid answer', async () => {
    const it = typing([
      'Harbour!',
      'harbour',
      '',
      '-oProxyCommand=x',
      'a b',
      '17',
      'gate',
      'localhost',
      'one',
      '1.20',
      '',
      'weave',
      '',
    ]);
    const outcome = await interview(GIVEN, it.io);
    expect(it.left).toEqual([]);
    expect(it.refused).toEqual([
      'name is not a valid Kubernetes name',
      expect.stringContaining('this needs an answer'),
      'name is not a valid Kubernetes name',
      'address is not an IPv4 address, a DNS name or an ssh alias',
      'the address of node cp-0 is not a valid IPv4 address',
      'the name of a node cannot be localhost',
      'Kubernetes 1.20 has reached its end of life',
      'plugin is not flannel or calico or cilium or none',
    ]);
    expect(clusterOf(outcome).nodes).toMatchObject([{ name: 'one', address: 'gate' }]);
  });

  it('checks the plugin against the chosen version of Kubernetes', async () => {
    const it = typing(['', 'web', '', '1.37', 'cilium', 'flannel']);
    await interview(GIVEN, it.io);
    expect(it.refused).toEqual([expect.stringContaining('is not tested with Kubernetes 1.37')]);
  });

  it('does not ask for given values', async () => {
    const it = typing(['', '']);
    const given: KnownValues = {
      ...GIVEN,
      name: 'port',
      hosts: [parseHost('one=10.0.0.11')],
      kubernetes: '1.36',
    };
    await interview(given, typing(['']).io);
    await interview(given, it.io);
    expect(it.questions.map(({ prompt }) => prompt)).toEqual([expect.stringContaining('Network plugin')]);
    const all = typing([]);
    expect(clusterOf(await interview({ ...given, plugin: 'none' }, all.io)).nodes[0]?.name).toBe('one');
  });

  it('rejects invalid given values before it asks or connects', async () => {
    const wrong: readonly Partial<KnownValues>[] = [
      { name: 'Harbour!' },
      { kubernetes: '1.20' },
      { plugin: 'weave' },
      { hosts: [parseHost('fd00::1')] },
      { hosts: [parseHost('a@b@c')] },
      { hosts: [parseHost('gate:99999')] },
      { hosts: [parseHost('=gate')] },
      { hosts: [parseHost('one=gate'), parseHost('gate-2')] },
    ];
    for (const one of wrong) {
      const it = typing(['x']);
      await expect(interview({ ...GIVEN, ...one }, it.io)).rejects.toThrow(Problems);
      expect([it.questions, it.checked]).toEqual([[], []]);
    }
    await expect(
      interview({ ...GIVEN, hosts: [parseHost('one=gate'), parseHost('gate-2')] }, nobody()),
    ).rejects.toThrow('2 control planes tolerate no more failures than 1');
  });

  it('asks for another host if one cannot be checked, or continues without it', async () => {
    const other = typing(['', 'gate', 'web', '', '', ''], [UNREAD, READ]);
    expect(clusterOf(await interview(GIVEN, other.io)).nodes[0]?.address).toBe('web');
    expect(other.checked).toEqual(['gate', 'web']);
    const without = typing(['', 'gate', '', '', '', ''], [UNREAD]);
    const outcome = await interview(GIVEN, without.io);
    expect(clusterOf(outcome)).toMatchObject({
      network: { pods: '10.244.0.0/16' },
      nodes: [{ name: 'cp-0', address: 'gate' }],
    });
    const text = initialText(outcome.initial);
    expect(text).toContain('# cp-0 could not be checked (gate does not answer): these are default values.');
    expect(text).toContain('#  pods: 10.244.0.0/16');
  });

  it('saves the accepted host key even if the check fails', async () => {
    const hostKey = READ.hostKey ?? '';
    const outcome = await interview({ ...GIVEN, hosts: [parseHost('gate')] }, nobody({ ...UNREAD, hostKey }));
    expect(clusterOf(outcome).nodes[0]?.hostKey).toBe(hostKey);
  });

  it('uses all defaults without a user', async () => {
    const hosts = [parseHost('10.0.0.11')];
    const outcome = await interview({ ...GIVEN, hosts }, nobody());
    expect(clusterOf(outcome)).toMatchObject({
      name: 'harbour',
      network: { plugin: 'calico', pods: '10.200.0.0/16' },
      nodes: [{ name: 'web-1', address: '10.0.0.11' }],
    });
    expect(initialText(outcome.initial)).toContain('\n  plugin: calico');
    const inLab = await interview({ ...GIVEN, hosts, lab: 'trial' }, nobody());
    expect(clusterOf(inLab).network.plugin).toBe('flannel');
    const unasked = await interview({ ...GIVEN, hosts }, nobody({ is: 'unasked' }));
    expect(initialText(unasked.initial)).toContain('# cp-0 was not checked: these are default values.');
  });

  it('fails at the end of input', async () => {
    for (let lines = 0; lines < 5; lines++)
      await expect(interview(GIVEN, typing(['', '1', '', '', ''].slice(0, lines)).io)).rejects.toThrow(
        'the end',
      );
  });

  it('gives a valid file for any answers and any facts of the host', async () => {
    const text = fc.oneof(fc.string(), fc.constantFrom('', 'a\nlab: x', 'x: [', '"', '# '));
    const facts = fc
      .record({ hostname: text, osName: text, architecture: text, defaultAddress: text, device: text })
      .map(({ device, ...rest }) => ({
        ...FACTS,
        ...rest,
        addresses: [{ device, address: '10.0.0.11', prefix: 24 }],
      }));
    await fc.assert(
      fc.asyncProperty(fc.array(text, { maxLength: 12 }), facts, text, async (lines, said, device) => {
        const checked: HostCheck = { ...READ, facts: said, around: [seen('10.244.0.0', 24, device)] };
        const it = typing(lines, [checked]);
        const outcome = await interview(GIVEN, it.io).catch((error: unknown) => {
          expect(error).toMatchObject({ message: 'the end' });
        });
        if (outcome !== undefined) expect(clusterOf(outcome).network.pods).toBe('10.200.0.0/16');
      }),
      { numRuns: cases(60) },
    );
  });
});
