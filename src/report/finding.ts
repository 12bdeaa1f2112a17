import type { Finding, Forecast } from '../plan/plan.ts';
import { isUnanswered } from '../plan/unanswered.ts';
import { NO_DIFF } from '../steps/base/step.ts';
import { differenceLines, summary } from './difference.ts';
import type { Look } from './look.ts';
import { listed } from './words.ts';
import { pad, printable, width, wrap } from './width.ts';

/** How many lines of a difference are shown for one check without --full. */
const DIFF_LINES = 8;

/** An output or expected text with more lines than this is summed up, even if its step is not marked as long. */
const LONG = 40;

/** The greatest width of the column of step names. */
const NAME_COLUMN = 34;

/** The colored sign of a forecast. */
export function sign(forecast: Forecast, look: Look): string {
  const { signs, paint } = look;
  if (forecast === 'right') return paint.right(signs.right);
  if (forecast === 'make') return paint.differs(signs.differs);
  return forecast === 'wrong' ? paint.wrong(signs.wrong) : paint.unknown(signs.unknown);
}

/** The width of the column of step names for these findings. */
export function nameColumn(findings: readonly Finding[]): number {
  return Math.min(NAME_COLUMN, Math.max(0, ...findings.map((f) => width(f.step)))) + 2;
}

function until(finding: Finding): string {
  if (isUnanswered(finding)) return 'unknown: the API server did not answer';
  return finding.until === undefined || finding.until.length === 0
    ? 'known after apply'
    : `known after ${listed(finding.until, 2)}`;
}

function isLong(finding: Finding): boolean {
  if (finding.long === true) return true;
  if (finding.want === NO_DIFF) return false;
  return finding.reading.split('\n').length > LONG || finding.want.split('\n').length > LONG;
}

/** One finding that is not ok: its sign, step and title, and below them the difference. */
export function findingLines(
  finding: Finding,
  look: Look,
  options: { full: boolean; column: number },
): string[] {
  const head = `  ${sign(finding.forecast, look)} ${pad(finding.step, options.column)}`;
  if (finding.forecast === 'unknown') {
    return [`${head} ${options.full ? `${finding.title}: ` : ''}${look.paint.faint(until(finding))}`];
  }
  const title = printable(finding.title);
  if (isLong(finding) && !options.full) {
    const gap = Math.max(2, 46 - width(title));
    return [`${head} ${title}${' '.repeat(gap)}${look.paint.faint(summary(finding.reading, finding.want))}`];
  }
  const most = options.full ? Number.POSITIVE_INFINITY : DIFF_LINES;
  const lines = differenceLines(finding.reading, finding.want, look, most);
  const note = printable(finding.note ?? '').trim();
  const notes =
    note === ''
      ? []
      : note
          .split('\n')
          .slice(-most)
          .map((line) => look.paint.faint(`! ${line}`));
  const room = look.columns - 13;
  const wrapped = (text: string): readonly string[] =>
    text.split('\n').flatMap((line) => wrap(printable(line), room));
  const cause = finding.cause === undefined ? [] : field('cause  ', wrapped(finding.cause));
  const remedy = finding.try === undefined ? [] : field('try    ', wrapped(finding.try));
  return [`${head} ${title}`, ...[...lines, ...notes, ...cause, ...remedy].map((line) => `      ${line}`)];
}

/** Lines after a label; those after the first are indented. */
const field = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, i) => (i === 0 ? label : ' '.repeat(label.length)) + line);

/** The findings of one host. Those known only after apply are combined, phase by phase. */
export function findingsLines(findings: readonly Finding[], look: Look, full: boolean): string[] {
  const open = findings.filter((f) => f.forecast !== 'right');
  const column = nameColumn(open);
  const out: string[] = [];
  for (let i = 0; i < open.length; ) {
    const finding = open[i] as Finding;
    let end = i + 1;
    while (!full && finding.forecast === 'unknown' && alike(finding, open[end])) end += 1;
    const others = end - i - 1;
    if (others > 1) {
      const name = pad(`${finding.step} and ${others} more`, column);
      out.push(`  ${sign('unknown', look)} ${name} ${look.paint.faint(until(finding))}`);
    } else {
      end = i + 1;
      out.push(...findingLines(finding, look, { full, column }));
    }
    i = end;
  }
  return out;
}

/**
 * Whether two unknown findings can share a line. Within a phase, all wait for what the first waits for, except those whose check got
 * no answer from the API server.
 */
function alike(a: Finding, b: Finding | undefined): boolean {
  return (
    b !== undefined && b.forecast === 'unknown' && a.phase === b.phase && isUnanswered(a) === isUnanswered(b)
  );
}
