import { Problem } from '../model/problem.ts';
import { OPERATOR } from '../plan/work.ts';
import { causeOf } from '../steps/base/cause.ts';
import type { Clue, Step } from '../steps/base/step.ts';
import type { StepState } from './event.ts';

/** A failed step and its output. */
export interface Failure {
  readonly host: string;
  readonly step: Step;
  readonly state: Extract<StepState, 'failed' | 'unproven' | 'wrong'>;
  readonly reading: string;
  /** The error output of the check. */
  readonly note: string;
  /** The step's own output, its last lines. */
  readonly output: readonly string[];
  readonly status?: number;
  readonly run: string;
}

/** The clue that matches the failure: the output of the step, the errors of the check, or its unexpected lines. */
export function clueOf({ step, output, note, reading }: Failure): Clue | undefined {
  const wanted = new Set(step.want.split('\n'));
  const amiss = reading.split('\n').filter((line) => !wanted.has(line));
  const lines = [...output, ...note.split('\n'), ...amiss];
  return causeOf(step.clues ?? [], lines);
}

const SHOWN_LINES = 8;

/** How many lines before the matching one are shown. Programs often print the cause before the final error. */
const BEFORE = 2;

function saw(failure: Failure, clue: Clue | undefined): string {
  const output = failure.output.filter((line) => line.trim() !== '');
  const first = clue === undefined ? -1 : output.findIndex((line) => clue.match.test(line));
  const matching = output.filter(
    (line, i) => first >= 0 && i >= first - BEFORE && (i < first || clue?.match.test(line)),
  );
  const lines = matching.length > 0 ? matching : failure.state === 'failed' ? output : [];
  if (lines.length > 0) return [...new Set(lines)].slice(-SHOWN_LINES).join('\n');
  const reading = failure.reading === '' ? '(no output)' : failure.reading;
  return [reading, failure.note.trim()]
    .filter((text) => text !== '')
    .join('\n')
    .split('\n')
    .slice(-SHOWN_LINES)
    .join('\n');
}

function summary({ step, state, host: name, status }: Failure): string {
  const host = name === OPERATOR ? 'this machine' : name;
  const title = step.title.charAt(0).toLowerCase() + step.title.slice(1);
  if (state === 'wrong') return `this check fails on ${host}: ${title}`;
  if (state === 'failed') return `this step failed on ${host} (exit status ${status ?? '?'}): ${title}`;
  const time = step.within === undefined ? '' : ` after ${step.within} s`;
  return `this step was applied on ${host}, but its check still fails${time}: ${title}`;
}

/** The meaning of a clue, with its number for `landfall explain`. */
function meaningOf({ means, diagnosis }: Clue): string {
  return diagnosis === undefined ? means : `${means} (${diagnosis})`;
}

/** Turns a failure into a problem: what happened, its output, its meaning and its remedy. */
export function problemOf(failure: Failure): Problem {
  const { step, host, state, run } = failure;
  const clue = clueOf(failure);
  const wanted = state === 'failed' ? '' : `\nexpected: ${step.want === '' ? '(no output)' : step.want}`;
  return new Problem({
    code: step.id,
    host,
    summary: summary(failure),
    saw: `${saw(failure, clue)}${wanted}`,
    why: clue === undefined ? step.why : meaningOf(clue),
    try:
      clue?.try ?? `landfall explain ${step.id} shows how to do this by hand; then run landfall apply again`,
    more: `landfall explain ${step.id} · the run: landfall runs show ${run}`,
    exit: 1,
  });
}
