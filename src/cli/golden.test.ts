import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { kept } from '../../test/report/golden.ts';
import { prose } from '../report/markup.ts';
import { stepListText } from '../report/step-list.ts';
import { resolveNetwork } from '../config/lock/network.ts';
import type { Cluster, Node } from '../model/cluster.ts';
import type { Facts } from '../model/facts.ts';
import type { Lock } from '../model/lock.ts';
import { type Ground, planWork } from '../plan/work.ts';
import { compile } from '../shell/compile.ts';
import { API_CLUES } from '../steps/base/clues.ts';
import type { Phase } from '../steps/base/phase.ts';
import { PHASES } from '../steps/phases.ts';
import {
  sampleSteps,
  additionalSteps,
  type ListedStep,
  placeOf,
  sampleFacts,
  SAMPLE_CLUSTER,
} from './arguments/steps.ts';
import { runbookOf } from './commands/runbook.ts';

/*
 * The folder golden/harbour has the runbook and the scripts of a cluster with one node, exactly as the host receives them. Reviewers see
 * there how a change of a step changes its script. The other folders are variants, for example with workers or another network plugin.
 * They have only the steps that differ from those of golden/harbour.
 * To update: npm run generate
 */

interface Model {
  readonly network?: Partial<Cluster['network']>;
  readonly nodes?: Cluster['nodes'];
  readonly endpoint?: Cluster['endpoint'];
  readonly runtime?: Cluster['runtime'];
  readonly outside?: Pick<Cluster, 'registries' | 'trust' | 'proxy' | 'firewall'>;
}

const worker = (n: number): Node => ({
  name: `worker-${n}`,
  role: 'worker',
  address: `10.0.0.${21 + n}`,
  workloads: true,
});

const MODELS: Readonly<Record<string, Model>> = {
  harbour: {},
  'harbour-workers': {
    nodes: [...SAMPLE_CLUSTER.nodes.map((node) => ({ ...node, workloads: false })), worker(0), worker(1)],
  },
  'harbour-three': {
    nodes: [
      ...[0, 1, 2].map(
        (n): Node => ({
          name: `cp-${n}`,
          role: 'control-plane',
          address: `10.0.0.${11 + n}`,
          workloads: false,
        }),
      ),
      worker(0),
    ],
    endpoint: { ...SAMPLE_CLUSTER.endpoint, virtual: { address: '10.0.0.10', routerId: 10 } },
    outside: {
      firewall: {
        mode: 'enforce',
        admins: ['192.0.2.0/24'],
        allow: [{ port: 9100, protocol: 'tcp', from: ['nodes'] }],
      },
    },
  },
  'harbour-calico': { network: { plugin: 'calico' } },
  'harbour-cilium': { network: { plugin: 'cilium', kubeProxy: 'replace', mtu: 8950 } },
  'harbour-containerd': { runtime: 'containerd' },
  'harbour-outside': {
    endpoint: { host: 'api.example.com', port: 6443, kept: false },
    outside: {
      registries: {
        mirrors: [{ of: 'registry.k8s.io', at: 'mirror.example.com/k8s', insecure: false }],
        logins: [{ at: 'mirror.example.com', user: 'puller', passwordFile: '~/.secrets/mirror' }],
      },
      trust: [{ file: 'corporate-root-1a2b3c4d.crt', pem: 'the certificate\n', sha256: 'c'.repeat(64) }],
      proxy: {
        http: 'http://proxy.example.com:3128',
        https: 'http://proxy.example.com:3128',
        noProxy: ['mirror.example.com'],
      },
    },
  },
};

/** The network device of a host with jumbo frames. */
const JUMBO_LINKS: Facts['links'] = [{ device: 'eth0', mac: '', mtu: 9000 }];

function groundOf({
  network = {},
  nodes = SAMPLE_CLUSTER.nodes,
  endpoint = SAMPLE_CLUSTER.endpoint,
  runtime = SAMPLE_CLUSTER.runtime,
  outside = {},
}: Model): Ground {
  const cluster: Cluster = {
    ...SAMPLE_CLUSTER,
    network: { ...SAMPLE_CLUSTER.network, ...network },
    nodes,
    endpoint,
    runtime,
    ...outside,
  };
  const facts: Readonly<Record<string, Facts>> = Object.fromEntries(
    cluster.nodes.map((node) => {
      const own = sampleFacts(node);
      return [node.name, network.mtu === undefined ? own : { ...own, links: JUMBO_LINKS }];
    }),
  );
  const resolved = resolveNetwork(cluster, facts, undefined);
  if ('field' in resolved) throw new Error(resolved.summary);
  const lock: Lock = {
    defaults: 3,
    kubernetes: '1.36.3',
    packages: {
      kubeadm: '1.36.3-1.1',
      kubelet: '1.36.3-1.1',
      kubectl: '1.36.3-1.1',
      'cri-tools': '1.36.0-1.1',
      'kubernetes-cni': '1.9.0-1.1',
      'cri-o': '1.36.1-1.1',
      'containerd.io': '2.3.5-1',
    },
    keys: { kubernetes: 'A'.repeat(40), crio: 'B'.repeat(40), docker: 'D'.repeat(40) },
    network: resolved,
    images: {},
  };
  return { cluster, lock, facts };
}

function scriptsOf(ground: Ground): readonly { readonly name: string; readonly text: string }[] {
  return PHASES.flatMap((phase) =>
    planWork([phase], ground, phase.when)
      .slice(0, 1)
      .map((work) => {
        const taken = work.steps.flatMap((step) => [
          ...(step.takes ?? []),
          ...(step.secrets ?? []).map(({ slot }) => slot),
        ]);
        const folder = `/run/landfall/runs/RUN/${phase.id}`;
        return {
          name: `${phase.id}.sh`,
          text: compile(work.steps, {
            mode: 'make',
            title: `${SAMPLE_CLUSTER.name} · ${work.host} · ${phase.title}`,
            slots: Object.fromEntries(taken.map((slot) => [slot, `the value of ${slot}`])),
            given: `${folder}/given`,
            stopFile: `${folder}/stop`,
          }),
        };
      }),
  );
}

/** The sections of a runbook that describe a step, without their numbers. */
function sectionsOf(ground: Ground): readonly string[] {
  return runbookOf(ground)
    .split(/^(?=<a id="[^"]+"><\/a>\n|#{2} )/m)
    .filter((section) => section.startsWith('<a id=') && !section.startsWith('<a id="phase-'))
    .map((section) =>
      section
        .replace(/^### \d+\. /m, '### ')
        .replaceAll(/#trouble-\d+/g, '#trouble')
        .trimEnd(),
    );
}

/** The shell of each step, compiled on its own, for the first host of its phase. */
function chaptersOf(ground: Ground): readonly string[] {
  const steps = PHASES.flatMap((phase) => planWork([phase], ground, phase.when).slice(0, 1)).flatMap(
    (work) => work.steps,
  );
  return steps.map((step) => {
    const text = compile([step], { mode: 'make', title: '' });
    const chapter = text.slice(text.indexOf('\n# ── 1 ') + 1, text.indexOf('\nmain() {'));
    return chapter.replace('# ── 1 ', '# ── ').trimEnd();
  });
}

/** What of the variant is not the same in golden/harbour. */
const different = (variant: readonly string[], base: ReadonlySet<string>): string =>
  `${variant.filter((text) => !base.has(text)).join('\n\n')}\n`;

const HARBOUR = groundOf({});
const harbourSections = new Set(sectionsOf(HARBOUR));
const harbourChapters = new Set(chaptersOf(HARBOUR));

describe.each(Object.entries(MODELS))('golden/%s', (model, choices) => {
  const folder = new URL(`../../golden/${model}/`, import.meta.url);
  const ground = groundOf(choices);
  const files =
    model === 'harbour'
      ? [{ name: 'runbook.md', text: runbookOf(ground) }, ...scriptsOf(ground)]
      : [
          {
            name: 'runbook.md',
            text: `# ${model}: the steps that differ from [harbour](../harbour/runbook.md)\n\n${different(sectionsOf(ground), harbourSections)}`,
          },
          { name: 'steps.sh', text: different(chaptersOf(ground), harbourChapters) },
        ];

  test('the runbook lists every known problem, and common ones only once', () => {
    const text = runbookOf(ground);
    // Clues that differ only in the name of the node are listed for the first node.
    const clues = PHASES.flatMap((phase) => planWork([phase], ground, phase.when).slice(0, 1))
      .flatMap(({ steps }) => steps)
      .flatMap((step) => step.clues ?? []);
    expect(clues.length).toBeGreaterThan(100);
    const missing = clues.filter(
      ({ means, try: what }) => !text.includes(prose(means)) || !text.includes(prose(what)),
    );
    expect(missing).toEqual([]);
    const [first] = API_CLUES;
    expect(text.split(prose(first?.try ?? '')).length - 1).toBe(1);
  });

  for (const { name, text } of files) {
    test(`has the current ${name}`, () => {
      expect(text).toBe(kept(new URL(name, folder), text));
    });
  }

  test('has no other files', () => {
    const wanted = files.map(({ name }) => name);
    const there = readdirSync(folder);
    if (process.env['UPDATE_GOLDEN'] === '1') {
      for (const name of there.filter((n) => !wanted.includes(n))) rmSync(new URL(name, folder));
    }
    expect(readdirSync(folder).toSorted()).toEqual(wanted.toSorted());
  });
});

/** For each setting, the folder whose runbook has its steps. */
const RUNBOOKS: Readonly<Record<string, keyof typeof MODELS>> = {
  'nodes[].role: worker': 'harbour-workers',
  'endpoint.address': 'harbour-outside',
  'three control planes': 'harbour-three',
  'endpoint.virtualIP': 'harbour-three',
  'network.plugin: calico': 'harbour-calico',
  'network.plugin: cilium': 'harbour-cilium',
  'runtime: containerd': 'harbour-containerd',
  'firewall.mode: enforce': 'harbour-three',
  registries: 'harbour-outside',
  trust: 'harbour-outside',
  proxy: 'harbour-outside',
};

/** The chapters of docs/steps.md: the phases with their steps, then the additional steps of other settings. */
function stepList(): Parameters<typeof stepListText>[0] {
  const chapter = (phase: Phase, list: readonly ListedStep[], choice?: string) => {
    const model = choice === undefined ? 'harbour' : RUNBOOKS[choice];
    return {
      phase: choice === undefined ? phase : { ...phase, title: `${phase.title}, with ${choice}` },
      on: placeOf(phase),
      ...(model === undefined ? {} : { runbook: `../golden/${model}/runbook.md` }),
      steps: list.filter((l) => l.phase === phase).map(({ step }) => step),
    };
  };
  const list = sampleSteps();
  const others = additionalSteps().flatMap(({ choice, steps }) =>
    [...new Set(steps.map(({ phase }) => phase))].map((phase) => chapter(phase, steps, choice)),
  );
  return [...PHASES.map((phase) => chapter(phase, list)), ...others].filter(({ steps }) => steps.length > 0);
}

describe('docs/steps.md', () => {
  test('is up to date', () => {
    const text = stepListText(stepList());
    const page = new URL('../../docs/steps.md', import.meta.url);
    expect(text).toBe(kept(page, text));
    for (const [, file = '', id = ''] of text.matchAll(/\]\(([^)#]+)#([^)]+)\)/g))
      expect(readFileSync(new URL(file, page), 'utf8')).toContain(`<a id="${id}"></a>`);
  });
});
