import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cases } from '../../test/thorough.ts';
import { BREAKS } from '../../test/lab/breaks.ts';
import { allSteps, HARBOUR, harbourWith, scene } from '../../test/steps/scene.ts';
import { expectCleanShell } from '../../test/steps/shellcheck.ts';
import { additionalSteps, stepsForCluster } from '../cli/arguments/steps.ts';
import { type Cluster, NETWORK_PLUGINS, type Node } from '../model/cluster.ts';
import { compile, type ScriptMode } from '../shell/compile.ts';
import { PHASES } from './phases.ts';
import { ORIGINALS, ENDPOINT_FILES } from './base/places.ts';
import { originalFiles } from './host/prepare.ts';
import type { Step } from './base/step.ts';

/** Example clusters: each plugin, with and without kube-proxy, and one whose control plane accepts no workloads. */
const CALICO = harbourWith({ plugin: 'calico' });
const CILIUM = harbourWith({ plugin: 'cilium', kubeProxy: 'replace' });
const worker = (n: number): Node => ({
  name: `worker-${n}`,
  role: 'worker',
  address: `10.0.0.${21 + n}`,
  workloads: true,
});
const WORKERS = { ...HARBOUR, nodes: [...HARBOUR.nodes, worker(0), worker(1)] };
const control = (n: number): Node => ({
  name: `cp-${n}`,
  role: 'control-plane',
  address: `10.0.0.${11 + n}`,
  workloads: false,
});
const THREE = { ...HARBOUR, nodes: [control(0), control(1), control(2), worker(0)] };
const VIRTUAL = {
  ...THREE,
  endpoint: { ...HARBOUR.endpoint, virtual: { address: '10.0.0.10', routerId: 10 } },
};
const GUARDED: Cluster = {
  ...VIRTUAL,
  firewall: {
    mode: 'enforce',
    admins: ['192.0.2.0/24'],
    allow: [{ port: 9100, protocol: 'tcp', from: ['nodes', 'pods', '198.51.100.7'] }],
  },
};
const UNGUARDED: Cluster = { ...HARBOUR, firewall: { mode: 'none', allow: [] } };
const WITH_ADDONS: Cluster = {
  ...HARBOUR,
  platform: {
    loadBalancer: { addresses: ['10.0.0.240/29'] },
    https: { domain: 'apps.example.com', email: 'ops@example.com' },
    monitoring: { alerts: { slack: { variable: 'SLACK_URL' } } },
    logging: {},
  },
};
const LISTS = [
  ...[HARBOUR, CALICO, CILIUM, UNGUARDED].map((cluster) => allSteps(scene(cluster))),
  ...[WITH_ADDONS, WORKERS, THREE, VIRTUAL, GUARDED].map((cluster) =>
    stepsForCluster(cluster, scene(cluster).lock).map((listed) => listed.step),
  ),
];
/** The steps of landfall recover. */
const RECOVERY = additionalSteps()
  .filter(({ choice }) => choice === 'landfall recover')
  .flatMap(({ steps: of }) => of.map((listed) => listed.step));
const plugins = fc.constantFrom(...NETWORK_PLUGINS);

/** Every step of all lists, once. */
const steps = [...new Map(LISTS.flat().map((s) => [s.id, s])).values()];
const ids = allSteps().map((s) => s.id);
const closed: Cluster = {
  ...HARBOUR,
  network: { ...HARBOUR.network, plugin: 'none' },
  nodes: HARBOUR.nodes.map((n) => ({ ...n, workloads: false })),
};

function script(list: readonly Step[], mode: ScriptMode): string {
  const chosen = mode === 'undo' ? list.filter((s) => s.undo !== undefined) : list;
  return compile(chosen, { mode, title: 'all', slots: { 'proof-node-port': '30080' } });
}

/** How many steps shellcheck gets at once. */
const CHUNK = 12;

/** Returns a filter that lets each step pass only once. Hosts and clusters have most of their steps in common. */
function unseenSteps(): (list: readonly Step[]) => readonly Step[] {
  const seen = new Set<string>();
  return (list) =>
    list.filter(({ id, title, why, want, read, make, undo, probes }) => {
      const text = JSON.stringify([
        id,
        title,
        why,
        want,
        read.text,
        make?.text,
        undo?.text,
        probes?.map((p) => p.run.text),
      ]);
      return !seen.has(text) && seen.add(text);
    });
}

describe('the list of steps', () => {
  it.each(LISTS)('gives each step a unique id', (...list) => {
    const own = list.map((s) => s.id);
    expect(own.filter((id, i) => own.indexOf(id) !== i)).toEqual([]);
    for (const id of own) expect(id).toMatch(/^[a-z][a-z0-9-]*\/[a-z0-9][a-z0-9-]*$/);
  });

  it.each(steps.map((s) => [s.id, s] as const))(
    '%s has a title, a reason, a check and an expected result',
    (_id, s) => {
      expect(s.title).toMatch(/^[A-Z].*[^.!]$/);
      expect(s.title.length).toBeLessThan(90);
      expect(s.why).toMatch(/^[A-Za-z].*\.$/s);
      expect(s.why.length).toBeGreaterThan(60);
      expect(s.read.text.trim()).not.toBe('');
      expect(s.want).not.toMatch(/\n$/);
      for (const text of [s.read.text, s.make?.text, s.undo?.text, s.want]) {
        expect(text ?? '').not.toMatch(/\bundefined\b|\[object /);
        // A template expression that was escaped by mistake.
        expect(text ?? '').not.toContain('\\${');
      }
      expect((s.within ?? 0) > 0 && s.awaits === undefined).toBe(false);
    },
  );

  it('links to documentation for every step that is not only about Landfall', () => {
    const own = ['preflight/tools', 'prepare/note', 'prepare/owner', 'workloads/no-proof', 'record/applied'];
    expect(
      steps.filter((s) => (s.see ?? []).length === 0 && !s.id.startsWith('addons/')).map((s) => s.id),
    ).toEqual(own);
    for (const { see = [] } of steps)
      for (const at of see) expect(at).toMatch(/^(https:\/\/[^ ]+|man [1-8] [a-z][\w.-]*)$/);
  });

  it.each(LISTS)('lets steps depend only on earlier steps', (...list) => {
    const own = list.map((s) => s.id);
    for (const { id, after = [] } of list) {
      for (const other of after) {
        expect(own).toContain(other);
        expect([id, own.indexOf(other) < own.indexOf(id)]).toEqual([id, true]);
      }
    }
  });

  it.each(steps.map((s) => [s.id, s] as const))('%s declares the probes it uses', (_id, s) => {
    const text = `${s.read.text}\n${s.make?.text ?? ''}`;
    const used = [...text.matchAll(/\bprobe ([a-z_]+)/g)].map((m) => m[1] as string);
    expect([...new Set(used)].sort()).toEqual((s.probes ?? []).map((p) => p.name).sort());
  });

  it.each(steps.map((s) => [s.id, s] as const))('%s has complete clues', (_id, s) => {
    for (const clue of s.clues ?? []) {
      expect(clue.match.global).toBe(false);
      expect(clue.means).toMatch(/\S.*[^.]$/);
      expect(clue.try).not.toBe('');
      expect(clue.diagnosis ?? 'H00').toMatch(/^H\d{2,3}$/);
    }
  });

  it('uses each probe name for one command only', () => {
    const hosts = [WORKERS, THREE, VIRTUAL, GUARDED].flatMap((cluster) =>
      cluster.nodes.map((node) => allSteps({ ...scene(cluster), node })),
    );
    for (const list of [...LISTS.slice(0, 3), ...hosts]) {
      const texts = new Map<string, Set<string>>();
      for (const probe of list.flatMap((s) => s.probes ?? []))
        texts.set(probe.name, (texts.get(probe.name) ?? new Set()).add(probe.run.text));
      for (const [name, variants] of texts) expect([name, variants.size]).toEqual([name, 1]);
    }
  });

  it('records every file before it is written', () => {
    const noted = new Set(originalFiles(scene()));
    const writable = [...noted, ...Object.values(ENDPOINT_FILES)];
    for (const path of steps.flatMap((s) => s.writes ?? [])) expect(writable).toContain(path);
    const note = ids.indexOf('prepare/note');
    const first = allSteps().findIndex((s) => s.make !== undefined);
    expect(note).toBe(first);
    for (const path of noted) expect(steps[note]?.make?.text).toContain(path);
    expect(steps[note]?.want).toBe('noted');
    expect(ORIGINALS).toMatch(/^\/var\/lib\//);
  });

  it('changes nothing in the first phase', () => {
    expect(PHASES[0]?.steps(scene()).filter((s) => s.make !== undefined)).toEqual([]);
  });

  it('runs nothing in a pod before the first kubelet has its certificate', () => {
    const asks = ({ read, make, probes = [] }: Step): boolean =>
      [read, ...(make === undefined ? [] : [make]), ...probes.map(({ run }) => run)].some(({ text }) =>
        / exec '?etcd-/.test(text),
      );
    let found = 0;
    for (const list of LISTS) {
      const served = list.findIndex(({ id }) => id === 'control-plane/serving');
      if (served === -1) continue;
      expect(list.slice(0, served).filter(asks)).toEqual([]);
      found += list.slice(served).filter(asks).length;
    }
    expect(found).toBeGreaterThan(3);
  });

  it('prints no secrets and no tokens', () => {
    // A value that is only stored in a variable is not printed.
    const kept = /^ *said=\$\(kubeadm (token create|init phase upload-certs) .*\) \|\| return$/gm;
    const text = script(steps, 'make').replaceAll(kept, '');
    expect(text).toContain('--skip-token-print');
    expect(text).not.toMatch(/token create|upload-certs|kubeadm certs certificate-key|--print-join-command/);
    expect(text).not.toMatch(/\bcat [^\n|;&]*\/etc\/kubernetes\/(pki|[a-z-]+\.conf)/);
  });

  it('can break each step in the lab, or says why not', () => {
    const kept = PHASES.filter((p) => p.when === 'always').flatMap((p) => p.steps(scene()));
    expect(Object.keys(BREAKS).sort()).toEqual(kept.map((s) => s.id as string).sort());
  });

  it('takes only late values that a step gives', () => {
    const given = new Set(steps.flatMap((s) => s.gives ?? []));
    for (const slot of steps.flatMap((s) => s.takes ?? [])) expect(given).toContain(slot);
  });
});

describe('the shell of the steps', () => {
  const modes: readonly ScriptMode[] = ['read', 'make', 'undo'];

  // A script that changes a host contains the checks too. So a part of the steps is enough here.
  it('is POSIX, and satisfies shellcheck (read)', () =>
    expectCleanShell(
      script(
        steps.filter((s, i) => i < 50 || s.tells !== undefined),
        'read',
      ),
    ));

  it.each(['make', 'undo'] as const)('is POSIX, and satisfies shellcheck (%s)', (mode) => {
    const unseen = unseenSteps();
    for (const list of [...LISTS, allSteps(scene(closed)), RECOVERY]) {
      const fresh = unseen(list).filter((s) => mode === 'make' || s.undo !== undefined);
      // The time of shellcheck grows faster than the length of a script.
      for (let i = 0; i < fresh.length; i += CHUNK) expectCleanShell(script(fresh.slice(i, i + CHUNK), mode));
    }
  });

  it('quotes hostile values', () => {
    const nasty = fc
      .array(
        fc.constantFrom(
          "'",
          '"',
          '$(HOSTILE)',
          '`HOSTILE`',
          '\n',
          ';',
          '|',
          '&',
          '\\',
          '-o',
          '*',
          '#',
          ' ',
          '{',
          '$x',
          '<<E',
        ),
        { minLength: 1, maxLength: 6 },
      )
      .map((parts) => `x${parts.join('')}$(HOSTILE)`);
    fc.assert(
      fc.property(
        nasty,
        nasty,
        nasty,
        nasty,
        nasty,
        fc.boolean(),
        plugins,
        (name, host, domain, cidr, node, kept, plugin) => {
          const cluster: Cluster = {
            ...HARBOUR,
            name,
            endpoint: {
              host,
              port: 6443,
              kept,
              ...(kept ? { virtual: { address: node, interface: domain, routerId: 10 } } : {}),
            },
            network: {
              plugin,
              kubeProxy: plugin === 'cilium' ? 'replace' : 'keep',
              pods: cidr,
              services: cidr,
              domain,
            },
            firewall: { mode: 'enforce', admins: [cidr], allow: [] },
            nodes: [
              { name: node, role: 'control-plane', address: node, internalAddress: host, workloads: true },
              { name: host, role: 'worker', address: host, internalAddress: node, workloads: true },
              { name: cidr, role: 'control-plane', address: host, internalAddress: node, workloads: false },
            ],
          };
          const at = {
            ...scene(cluster),
            lock: {
              ...scene(harbourWith({ plugin })).lock,
              kubernetes: cidr,
              images: { [name]: host },
            },
          };
          const list = unseenSteps()(cluster.nodes.flatMap((own) => allSteps({ ...at, node: own })));
          for (const mode of modes) {
            const text = script(list, mode);
            const { status } = spawnSync('dash', ['-n'], { input: text, encoding: 'utf8' });
            expect(status).toBe(0);
            expect(outsideQuotes(text)).not.toContain('HOSTILE');
          }
        },
      ),
      { numRuns: cases(40) },
    );
  });

  it('would detect a value without quotes', () => {
    expect(outsideQuotes("echo 'x$(HOSTILE)'\n")).not.toContain('HOSTILE');
    expect(outsideQuotes("cat <<'END'\n$(HOSTILE) '\nEND\n")).not.toContain('HOSTILE');
    expect(outsideQuotes('echo x$(HOSTILE)\n')).toContain('HOSTILE');
    expect(outsideQuotes('echo "x$(HOSTILE)"\n')).toContain('HOSTILE');
    expect(outsideQuotes(`echo 'a'"'"'$(HOSTILE)'\n`)).not.toContain('HOSTILE');
    expect(outsideQuotes(`echo 'a'\\''$(HOSTILE)'\n`)).not.toContain('HOSTILE');
  });
});

/** A script without comments, quoted here-documents and single-quoted words: the part that the shell interprets. */
function outsideQuotes(text: string): string {
  let out = '';
  let i = 0;
  // One entry for each level of nesting: whether it is inside double quotes.
  const double: boolean[] = [false];
  let ends: string[] = [];
  while (i < text.length) {
    const c = text[i] as string;
    const inside = double.at(-1) === true;
    if (c === '\\') {
      out += text.slice(i, i + 2);
      i += 2;
    } else if (!inside && c === "'") {
      i = text.indexOf("'", i + 1) + 1;
    } else if (c === '"') {
      double[double.length - 1] = !inside;
      i += 1;
    } else if (c === '$' && text[i + 1] === '(') {
      double.push(false);
      out += '$(';
      i += 2;
    } else if (!inside && c === '(') {
      double.push(false);
      out += c;
      i += 1;
    } else if (!inside && c === ')') {
      // A pattern of `case` has a closing parenthesis without an opening one.
      if (double.length > 1) double.pop();
      out += c;
      i += 1;
    } else if (!inside && c === '#' && /[\s;]/.test(text[i - 1] ?? ' ')) {
      i = text.indexOf('\n', i);
    } else if (!inside && text.startsWith("<<'", i)) {
      const end = text.indexOf("'", i + 3);
      ends = [...ends, text.slice(i + 3, end)];
      i = end + 1;
    } else if (c === '\n' && ends.length > 0) {
      const end = ends.shift() as string;
      i = text.indexOf(`\n${end}`, i) + end.length + 1;
      out += '\n';
    } else {
      out += c;
      i += 1;
    }
  }
  return out;
}
