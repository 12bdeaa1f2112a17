import { nearest } from '../../config/text/nearest.ts';
import { Problem } from '../../model/problem.ts';
import { answerText, stepsFor } from '../../report/defaults.ts';
import { DEFAULTS } from '../../steps/defaults/defaults.ts';
import { defaultText, diagnosisText, explainText, sharedTroubleText } from '../../report/explain.ts';
import { documentText } from '../../report/json.ts';
import type { Look } from '../../report/look.ts';
import { moment } from '../../report/words.ts';
import type { StepState } from '../../run/event.ts';
import { listRuns, readEvents } from '../../run/history.ts';
import { splitClues, type Trouble, TROUBLES } from '../../steps/troubles.ts';
import type { Action } from '../arguments/command.ts';
import type { Context } from '../base/context.ts';
import type { GlobalFlags } from '../base/flags.ts';
import {
  sampleSteps,
  stepsOfAllSettings,
  type ListedStep,
  stepsForCluster,
  placeOf,
} from '../arguments/steps.ts';
import { lookOf } from '../terminal/look.ts';
import { clusterName, load } from '../files/source.ts';

/** The flags of explain. */
export interface ExplainFlags {
  readonly full: boolean;
}

/** The steps for the user's cluster.yaml. Without a valid one, the steps for the sample cluster, or all steps if needed. */
async function stepsToExplain(
  context: Context,
  flags: GlobalFlags,
  word: string | undefined,
): Promise<readonly ListedStep[]> {
  if (flags.directory !== undefined || flags.file !== undefined) {
    const { cluster, lock } = await load(context, flags);
    return stepsForCluster(cluster, lock);
  }
  const loaded = await load(context, flags).catch(() => undefined);
  if (loaded !== undefined) return stepsForCluster(loaded.cluster, loaded.lock);
  const usual = sampleSteps();
  return usual.some(({ step }) => step.id === word) ? usual : stepsOfAllSettings();
}

/** The states of a step in which a run can end. */
const RESULTS: Readonly<Partial<Record<StepState, string>>> = {
  right: 'ok',
  made: 'changed',
  failed: 'failed',
  unproven: 'changed, but the check still fails',
  wrong: 'check failed',
  skipped: 'skipped',
};

/** The last result of a step on each host, from the records of earlier runs. */
async function lastResults(context: Context, flags: GlobalFlags, step: string, look: Look) {
  const env = { ...context.process.env };
  const cluster = await clusterName(context, flags).catch(() => undefined);
  if (cluster === undefined) return [];
  const found = new Map<string, { host: string; stands: 'right' | 'differs'; text: string }>();
  for (const { run, command } of (await listRuns(cluster, env)).toReversed()) {
    for (const event of readEvents(cluster, run, env).toReversed()) {
      if (event.is !== 'step' || event.step !== step || found.has(event.host)) continue;
      const result = RESULTS[event.state];
      if (command === 'reset' || result === undefined) continue;
      const isRight = event.state === 'right' || event.state === 'made';
      const when = moment(event.at, look.offset, look.now);
      const text = `${result}, ${when}`;
      found.set(event.host, { host: event.host, stands: isRight ? 'right' : 'differs', text });
    }
  }
  return [...found.values()].toSorted((a, b) => (a.host < b.host ? -1 : 1));
}

/** The lines below the list of all steps. */
function footerText(look: Look): string {
  const names = [...new Set(TROUBLES.map(({ id }) => `trouble/${id}`))].join(', ');
  return look.spell(
    `\nExplain a step:       ${look.paint.command('landfall explain STEP')}\nExplain a diagnosis:  ${look.paint.command('landfall explain H14')}\nExplain a default:    ${look.paint.command('landfall explain C19')}\nCommon problems:      ${names}\n`,
  );
}

function listText(list: readonly ListedStep[], look: Look): string {
  const column = Math.max(...list.map(({ step }) => step.id.length));
  const phases = [...new Set(list.map(({ phase }) => phase))];
  return look.spell(
    `${phases
      .map((phase) =>
        [
          look.paint.strong(phase.title),
          ...list
            .filter((l) => l.phase === phase)
            .map(({ step }) => `  ${step.id.padEnd(column)}   ${step.title}`),
        ].join('\n'),
      )
      .join('\n\n')}\n`,
  );
}

function unknown(word: string, list: readonly ListedStep[]): Problem {
  const near = nearest(
    word,
    list.map(({ step }) => step.id),
  );
  return new Problem({
    code: 'explain/unknown',
    summary: `there is no step, group or diagnosis called ${JSON.stringify(word)}`,
    try: near === undefined ? 'landfall explain lists all steps' : `did you mean ${near}?`,
    exit: 2,
  });
}

/** The common problem with this name. If it has variants, the one for the network plugin of these steps. */
function troubleOf(word: string, list: readonly ListedStep[]): Trouble {
  const named = TROUBLES.filter(({ id }) => `trouble/${id}` === word);
  const met = named.find((trouble) =>
    list.some(({ step }) => splitClues(step.clues ?? []).shared.includes(trouble)),
  );
  const found = met ?? named[0];
  if (found !== undefined) return found;
  throw new Problem({
    code: 'explain/unknown',
    summary: `there is no ${word}`,
    try: `one of: ${[...new Set(TROUBLES.map(({ id }) => `trouble/${id}`))].join(', ')}`,
    exit: 2,
  });
}

function explainDefault(word: string, isJson: boolean, look: Look): string {
  const found = DEFAULTS[Number(word.slice(1)) - 1];
  if (found === undefined)
    throw new Problem({
      code: 'explain/unknown',
      summary: `there is no default called ${word}`,
      try: `a number from C01 to C${DEFAULTS.length}`,
      exit: 2,
    });
  return isJson
    ? documentText({ ...found, answer: answerText(found.answer), steps: stepsFor(found) })
    : defaultText(found, look);
}

/** Explains a step, a diagnosis or a default, or lists a group of steps. */
export const explain: Action<ExplainFlags> = async (context, flags, [word]) => {
  const list = await stepsToExplain(context, flags, word);
  const { stdout } = context.process;
  const look = lookOf(context, stdout, flags);
  if (word !== undefined && /^H\d+$/i.test(word)) {
    const id = word.toUpperCase();
    const found = list.flatMap(({ step, phase }) =>
      (step.clues ?? [])
        .filter((clue) => clue.diagnosis === id)
        .map((clue) => ({ step, phase: phase.title, clue })),
    );
    if (found.length === 0) throw unknown(word, list);
    stdout.write(diagnosisText(id, found, look));
    return 0;
  }
  if (word !== undefined && /^C\d+$/i.test(word)) {
    stdout.write(explainDefault(word, flags.json, look));
    return 0;
  }
  if (word?.startsWith('trouble/') === true) {
    stdout.write(sharedTroubleText(troubleOf(word, list), look));
    return 0;
  }
  const isAsked = ({ step }: ListedStep): boolean => step.id === word;
  // A default can name a step that this cluster does not have.
  const exact =
    list.find(isAsked) ??
    (DEFAULTS.flatMap(stepsFor).includes(word ?? '') ? stepsOfAllSettings().find(isAsked) : undefined);
  if (exact !== undefined) {
    const { step, phase } = exact;
    const here = await lastResults(context, flags, step.id, look);
    if (flags.json) stdout.write(documentText(document(exact)));
    else
      stdout.write(
        explainText({ step, phase: phase.title, on: placeOf(phase), here, full: flags.full }, look),
      );
    return 0;
  }
  const part =
    word === undefined
      ? list
      : list.filter(({ step, phase }) => step.id.startsWith(`${word}/`) || phase.id === word);
  if (part.length === 0) throw unknown(word ?? '', list);
  if (flags.json) stdout.write(documentText(part.map(document)));
  else stdout.write(`${listText(part, look)}${word === undefined ? footerText(look) : ''}`);
  return 0;
};

/** A step for --json, with scripts and patterns as text. */
function document({ step, phase }: ListedStep): unknown {
  const { id, title, why, see, want, read, make, undo, after, disturbs, within, awaits, clues } = step;
  return {
    id,
    title,
    phase: phase.id,
    why,
    see,
    read: read.text,
    want,
    make: make?.text,
    undo: undo?.text,
    after,
    disturbs,
    within,
    awaits,
    clues: clues?.map((clue) => ({ ...clue, match: clue.match.source })),
  };
}
