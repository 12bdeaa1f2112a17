import type { Clue, Step } from '../steps/base/step.ts';
import { splitClues, type Trouble } from '../steps/troubles.ts';
import type { Default } from '../steps/defaults/item.ts';
import { answerText, stepsFor } from './defaults.ts';
import type { Look } from './look.ts';
import { alternatives } from './pattern.ts';
import { shortKubectl } from './shorthand.ts';
import { typedCommands } from './typed.ts';
import { capital, span } from './words.ts';
import { pad, printable, width, wrap } from './width.ts';

/** A step with its phase, its hosts and their state. */
export interface Explained {
  readonly step: Step;
  /** The title of its phase. */
  readonly phase: string;
  /** `every node`, `the first control plane`, `your own machine`. */
  readonly on: string;
  /** Its state on each host at the last check. */
  readonly here: readonly {
    readonly host: string;
    readonly stands: 'right' | 'differs';
    readonly text: string;
  }[];
  /** Show every command in full. */
  readonly full?: boolean;
}

const RISKS = {
  service: 'restarts a service',
  node: 'stops what runs on the node',
  data: 'puts data at risk',
} as const;

/** How many lines of a script or output are shown before it is cut. */
const MOST = 24;

/** The width of the column of labels. */
const LABEL = 8;

function block(label: string, lines: readonly string[], look: Look): string[] {
  return lines.map((line, i) =>
    `${i === 0 ? look.paint.strong(pad(label, LABEL)) : ' '.repeat(LABEL)}${line}`.trimEnd(),
  );
}

/** A script, cut after {@link MOST} lines unless it is shown in full. */
function cut(text: string, step: Step, isFull: boolean, look: Look): string[] {
  const lines = printable(text).split('\n');
  if (isFull || lines.length <= MOST) return lines;
  const rest = lines.length - MOST + 1;
  return [
    ...lines.slice(0, MOST - 1),
    look.paint.faint(`${rest} more lines: landfall explain ${step.id} --full`),
  ];
}

function clueLines(clue: Clue, look: Look, room: number): string[] {
  const id = clue.diagnosis === undefined ? '' : ` (${clue.diagnosis})`;
  return [
    ...wrap(
      alternatives(clue.match)
        .map((a) => `"${a}"`)
        .join(', '),
      room,
    ),
    ...wrap(`${clue.means}${id}`, room - 8).map((line, i) => `  ${i === 0 ? 'means' : '     '} ${line}`),
    ...wrap(clue.try, room - 8).map(
      (line, i) => `  ${i === 0 ? 'try  ' : '     '} ${look.paint.command(line)}`,
    ),
  ];
}

/** The step's known errors: its own in full, and by name those that many steps share. */
function troubleLines(step: Step, look: Look, room: number): string[] {
  const { own, shared } = splitClues(step.clues ?? []);
  return [
    ...own.flatMap((clue, i) => block(i === 0 ? 'Errors' : '', clueLines(clue, look, room), look)),
    ...block(
      own.length === 0 ? 'Errors' : 'Also',
      shared.map(({ id, title }) => `${title}: ${look.paint.command(`landfall explain trouble/${id}`)}`),
      look,
    ),
  ];
}

/** The commands of the step: check, expected output, apply, undo. */
function commandLines(step: Step, isFull: boolean, look: Look, room: number): string[][] {
  const { read, make, undo, want, within = 0, awaits, disturbs, after = [] } = step;
  const texts = [read, make, undo].map((shell) => typedCommands(shell, step));
  const { long, shorten } = shortKubectl(texts);
  const [toCheck = '', toApply = '', toUndo = ''] = texts.map(shorten);
  const script = (label: string, text: string): string[] => block(label, cut(text, step, isFull, look), look);
  const wait = `waits up to ${span(within * 1000)}${awaits === undefined ? '' : ` for ${awaits}`}`;
  return [
    [
      ...script('Check', toCheck),
      ...script('Expect', want === '' ? 'no output' : want),
      ...(within === 0 ? [] : block('', [look.paint.faint(wait)], look)),
    ],
    [
      ...(make === undefined
        ? block('Apply', ['nothing: this is only a check; fix its cause yourself'], look)
        : script('Apply', toApply)),
      ...(disturbs === undefined ? [] : block('Risk', [RISKS[disturbs]], look)),
    ],
    undo === undefined ? [] : script('Undo', toUndo),
    long === undefined
      ? []
      : block('', wrap(`kubectl is short for: ${long}`, room).map(look.paint.faint), look),
    after.length === 0 ? [] : block('Needs', wrap(after.join(', '), room), look),
  ];
}

/** Explains one step: its reason, its commands, its known errors and its state on each host. */
export function explainText({ step, phase, on, here, full = false }: Explained, look: Look): string {
  const { paint, signs } = look;
  const room = look.columns - LABEL;
  const belongs = paint.faint(`${step.make === undefined ? 'check' : 'step'} of "${phase}", on ${on}`);
  const title = paint.strong(printable(step.title));
  const gap = Math.max(3, look.columns - width(title) - width(belongs));
  const stands = here.map(({ host, stands: how, text }) => {
    const sign = how === 'right' ? paint.right(signs.right) : paint.differs(signs.differs);
    return `${host} ${sign} ${printable(text)}`;
  });
  const parts = [
    [`${title}${' '.repeat(gap)}${belongs}`, paint.faint(step.id)],
    block('Why', wrap(printable(step.why), room), look),
    ...commandLines(step, full, look, room),
    troubleLines(step, look, room),
    block('State', stands, look),
    block('Docs', step.see ?? [], look),
  ].filter((part) => part.length > 0);
  return look.spell(`${parts.map((part) => part.join('\n')).join('\n\n')}\n`);
}

/** An error that many steps share: each possible message, its meaning and its remedy. */
export function sharedTroubleText({ title, clues }: Trouble, look: Look): string {
  const blocks = clues.map((clue) => clueLines(clue, look, look.columns).join('\n'));
  return look.spell(`${look.paint.strong(capital(title))}\n\n${blocks.join('\n\n')}\n`);
}

/** A diagnosis: its messages, its meaning, its remedy, and the steps that can report it. */
export function diagnosisText(
  id: string,
  found: readonly { readonly step: Step; readonly phase: string; readonly clue: Clue }[],
  look: Look,
): string {
  const room = look.columns - LABEL;
  const same = (a: Clue, b: Clue): boolean => a.means === b.means && a.try === b.try;
  const clues = found
    .map(({ clue }) => clue)
    .filter((clue, i, all) => all.findIndex((other) => same(other, clue)) === i);
  const blocks = clues.map((clue) => {
    const those = found.filter((f) => same(f.clue, clue));
    const seen = [...new Set(those.flatMap((f) => alternatives(f.clue.match)))];
    return [
      ...block('Seen', seen, look),
      ...block('Means', wrap(printable(clue.means), room), look),
      ...block('Try', wrap(printable(clue.try), room), look),
      ...block(
        'Step',
        those.map(({ step, phase }) => `${step.id}: ${step.title}, of "${phase}"`),
        look,
      ),
    ].join('\n');
  });
  return look.spell(`${look.paint.strong(id)}\n\n${blocks.join('\n\n')}\n`);
}

/** A questionable default, its symptom, and what Landfall does. */
export function defaultText(one: Default, look: Look): string {
  const room = look.columns - LABEL;
  const blocks = [
    block('Effect', wrap(one.consequence, room), look),
    block('Answer', wrap(answerText(one.answer), room), look),
    block(
      'More',
      stepsFor(one).map((id) => `landfall explain ${id}`),
      look,
    ),
  ];
  const title = wrap(`${one.id}: ${one.what}`, look.columns).join('\n');
  return look.spell(`${look.paint.strong(title)}\n\n${blocks.flat().join('\n')}\n`);
}
