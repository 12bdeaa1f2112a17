import { defaultsChapter } from './defaults.ts';
import type { Phase } from '../steps/base/phase.ts';
import type { Probe, Step } from '../steps/base/step.ts';
import { cell, code, prose } from './markup.ts';
import { anchor, type Page, placeName, stepSection } from './runbook-step.ts';
import { type HostSteps, type Kind, type Variant, variantsOf } from './runbook-variant.ts';
import { longKubectl } from './shorthand.ts';
import { commonTroubles, hasCommon, troubles } from './trouble.ts';
import { asFunction, typedCommands } from './typed.ts';
import { listed } from './words.ts';

/** One phase with the steps of each of its hosts. */
export interface RunbookPhase {
  readonly phase: Pick<Phase, 'id' | 'title' | 'why' | 'stage' | 'when'>;
  readonly hosts: readonly HostSteps[];
  /** Hosts of the phase that are not in `hosts`, with those they are like. */
  readonly kinds?: readonly Kind[];
}

/** A node as the table of nodes shows it. */
export interface RunbookNode {
  readonly name: string;
  readonly role: string;
  readonly address: string;
  /** The address inside the cluster, if it differs. */
  readonly internalAddress?: string;
}

/** The contents of a runbook. */
export interface RunbookInput {
  readonly cluster: string;
  /** `Kubernetes 1.36.3`, `CRI-O 1.36.1`, `flannel`. */
  readonly parts: readonly string[];
  readonly nodes: readonly RunbookNode[];
  readonly phases: readonly RunbookPhase[];
}

interface Part {
  readonly number: number;
  readonly variants: readonly Variant[];
  readonly step: Step;
}

interface Chapter {
  readonly phase: RunbookPhase;
  readonly parts: readonly Part[];
}

function numbered({ phases, nodes }: RunbookInput): readonly Chapter[] {
  const addresses = new Map(nodes.map((node) => [node.name, node.internalAddress ?? node.address]));
  let number = 0;
  return phases.map((phase) => ({
    phase,
    parts: variantsOf(phase.hosts, phase.kinds ?? [], addresses).map((variants) => {
      number += 1;
      return { number, variants, step: (variants[0] as Variant).step };
    }),
  }));
}

/** Every host of a phase, including those whose steps were not computed. */
function hostsOf({ hosts, kinds = [] }: RunbookPhase): readonly string[] {
  return [...hosts.map(({ host }) => host), ...kinds.flatMap(({ others }) => others)];
}

/** Names hosts. All workers or all control planes are counted if there are too many to name. */
function placesOf(nodes: RunbookInput['nodes']): Page['places'] {
  const crowds = [
    { noun: 'workers', role: 'worker' },
    { noun: 'control planes', role: 'control-plane' },
  ].map(({ noun, role }) => ({
    noun,
    names: new Set(nodes.filter((node) => node.role === role).map(({ name }) => name)),
  }));
  return (hosts, most) => {
    const crowd = crowds.find(({ names }) => names.size === hosts.length && hosts.every((h) => names.has(h)));
    return hosts.length > most && crowd !== undefined
      ? `all ${hosts.length} ${crowd.noun}`
      : listed(hosts.map(placeName), most);
  };
}

function stageText(chapter: RunbookPhase, places: Page['places']): string {
  const { phase } = chapter;
  const when =
    phase.when === 'changed' ? ' Run this after changes. It removes everything that it creates.' : '';
  if (phase.stage === 'operator') return `On your own machine.${when}`;
  return `On ${places(hostsOf(chapter), 6)}, as root.${when}`;
}

/** A probe that several steps use becomes a function if its command is longer than this. */
const LONG_CALL = 100;

/** The long commands that several steps of a chapter use unchanged. */
function sharedProbes({ parts }: Chapter): readonly Probe[] {
  const steps = parts.flatMap((part) => part.variants.map((variant) => variant.step));
  const uses = new Map<string, { probe: Probe; texts: Set<string>; steps: number }>();
  for (const step of steps) {
    for (const probe of step.probes ?? []) {
      const known = uses.get(probe.name) ?? { probe, texts: new Set<string>(), steps: 0 };
      known.texts.add(probe.run.text);
      known.steps += 1;
      uses.set(probe.name, known);
    }
  }
  return [...uses.values()]
    .filter(({ probe, texts, steps: n }) => n > 1 && texts.size === 1 && probe.run.text.length > LONG_CALL)
    .map(({ probe }) => probe);
}

function functionsText(probes: readonly Probe[], shorten: Page['shorten']): string[] {
  if (probes.length === 0) return [];
  const functions = probes.map((probe) => shorten(asFunction(probe))).join('\n');
  return ['Several steps of this chapter use these functions. Define them first:', code(functions, 'sh')];
}

function contents(chapters: readonly Chapter[], hasTroubles: boolean): string {
  const lists = chapters.map(({ phase, parts }) => {
    const head = `**[${prose(phase.phase.title)}](#${anchor(`phase/${phase.phase.id}`)})**`;
    return [
      head,
      parts.map((p) => `${p.number}. [${prose(p.step.title)}](#${anchor(p.step.id)})`).join('\n'),
    ];
  });
  return [
    ...lists.flat(),
    ...(hasTroubles ? ['**[Common errors](#troubles)**'] : []),
    '**[Questionable defaults](#defaults)**',
  ].join('\n\n');
}

function nodeTable(nodes: RunbookInput['nodes']): string {
  const rows = nodes.map((n) => `| ${[n.name, n.role, n.address].map(cell).join(' | ')} |`);
  return ['| node | role | address |', '|---|---|---|', ...rows].join('\n');
}

function kubectlText(long: string | undefined): string[] {
  if (long === undefined) return [];
  return [
    'In this runbook, `kubectl` stands for a longer command that uses the node’s own credentials and a timeout. Define it once on each node, as root:',
    code(`kubectl() { ${long} "$@"; }`, 'sh'),
  ];
}

/** The runbook: every step with its reason, its commands, the expected output and the known errors. */
export function runbookText(input: RunbookInput): string {
  const chapters = numbered(input);
  const parts = chapters.flatMap((chapter) => chapter.parts);
  const steps = parts.flatMap((p) => p.variants.map((v) => v.step));
  const long = longKubectl(
    steps.flatMap((step) => [step.read, step.make].map((shell) => typedCommands(shell, step))),
  );
  const page = {
    places: placesOf(input.nodes),
    troubles: troubles(steps),
    shorten: (text: string) => (long === undefined ? text : text.replaceAll(long, 'kubectl')),
    giver: (slot: string) => parts.find((p) => p.step.gives?.includes(slot) === true)?.number,
  };
  const head = [
    `# ${input.cluster}: create the cluster by hand`,
    `This runbook lists everything that \`landfall apply\` does to create ${input.cluster} with ${listed(input.parts)}. Use it to understand or check the cluster, or to create it by hand.`,
    'Each step has a reason, a check that changes nothing, and the expected output of this check. If the output differs, run the commands below it, then repeat the check. If the output matches, go on to the next step. Known error messages are listed with their meaning and remedy.',
    'Landfall takes two precautions that are left out here. It writes each file under a temporary name and then renames it, so that a power cut leaves no partial file. It also waits up to two minutes while another program installs packages. `landfall explain STEP` shows how to undo a step.',
    nodeTable(input.nodes),
    ...kubectlText(long),
    '## Contents',
    contents(chapters, hasCommon(page.troubles)),
  ];
  const body = chapters.flatMap((chapter) => {
    const { phase, parts: own } = chapter;
    const probes = sharedProbes(chapter);
    const said = new Set(probes.map(({ name }) => name));
    const hosts = hostsOf(phase);
    return [
      `<a id="${anchor(`phase/${phase.phase.id}`)}"></a>`,
      `## ${prose(phase.phase.title)}`,
      prose(phase.phase.why),
      `*${stageText(phase, page.places)}*`,
      ...functionsText(probes, page.shorten),
      ...own.map((p) => stepSection(p.variants, p.number, hosts, { ...page, said })),
    ];
  });
  return `${[...head, ...body, ...commonTroubles(page.troubles), ...defaultsChapter()].join('\n\n')}\n`;
}
