import { NO_DIFF } from '../steps/base/step.ts';
import { diffLines } from 'diff';
import type { Look } from './look.ts';
import { printable } from './width.ts';

/** A line of a difference: `-` is present but should not be, `+` is missing, and a blank is context. */
export interface DiffLine {
  readonly sign: '-' | '+' | ' ';
  readonly text: string;
}

/** With more edits than this, both texts are shown in full, because finding the shortest difference takes quadratic time. */
const MOST_EDITS = 2000;

function linesOf(text: string): string[] {
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}

/** Compares the output of a check with the expected text, and returns every line of both. */
export function difference(reading: string, want: string): DiffLine[] {
  const end = (text: string): string => (text === '' || text.endsWith('\n') ? text : `${text}\n`);
  const changes = diffLines(end(reading), end(want), { maxEditLength: MOST_EDITS });
  if (changes === undefined) {
    return [
      ...linesOf(reading).map((text) => ({ sign: '-' as const, text })),
      ...linesOf(want).map((text) => ({ sign: '+' as const, text })),
    ];
  }
  return changes.flatMap((change) => {
    const sign = change.added ? '+' : change.removed ? '-' : ' ';
    return linesOf(change.value).map((text) => ({ sign, text }) as const);
  });
}

/** The lines that differ, with `around` lines before and after each. `undefined` marks a gap. */
export function hunks(lines: readonly DiffLine[], around: number): (DiffLine | undefined)[] {
  const keep = new Set<number>();
  for (const [i, line] of lines.entries()) {
    if (line.sign === ' ') continue;
    for (let j = i - around; j <= i + around; j += 1) keep.add(j);
  }
  const out: (DiffLine | undefined)[] = [];
  let last = -1;
  for (const [i, line] of lines.entries()) {
    if (!keep.has(i)) continue;
    if (last >= 0 && i > last + 1) out.push(undefined);
    out.push(line);
    last = i;
  }
  return out;
}

/** Sums up a long difference: `new, 74 lines`, `3 of 74 lines differ`. */
export function summary(reading: string, want: string): string {
  // The check of a file first prints its mode and owner, which are not part of the file.
  const wanted = linesOf(want).filter((line, i) => i > 0 || !/^\d{4} \S+:\S+$/.test(line)).length;
  if (reading === '' || reading === 'absent') return `new, ${wanted} lines`;
  const lines = difference(reading, want);
  const changed = Math.max(
    lines.filter((l) => l.sign === '+').length,
    lines.filter((l) => l.sign === '-').length,
  );
  if (changed > Math.max(wanted, 1)) return `${changed} lines differ`;
  return `${changed} of ${Math.max(wanted, 1)} lines ${changed === 1 ? 'differs' : 'differ'}`;
}

/** The lines of a step that prints its own diff. Each line names or shows an object, so three times as many are shown. */
function ownDiffLines(reading: string, { paint, signs }: Look, most: number): string[] {
  const paints: Readonly<Record<string, (text: string) => string>> = {
    '+': paint.right,
    '~': paint.differs,
    ' ': paint.faint,
  };
  const all = linesOf(printable(reading));
  const shown = all.slice(0, 3 * most).map((line) => (paints[line.charAt(0)] ?? paint.wrong)(line));
  const rest = all.length - shown.length;
  return rest === 0
    ? shown
    : [...shown, paint.faint(`  ${rest} more ${signs.ellipsis} (plan --full shows all)`)];
}

/**
 * A difference for people, with a sign before each line.
 * @param most how many lines are shown before `4 more …`; `Infinity` shows all.
 */
export function differenceLines(reading: string, want: string, look: Look, most: number): string[] {
  if (want === NO_DIFF) return ownDiffLines(reading, look, most);
  const { paint, signs } = look;
  const whole = hunks(
    difference(printable(reading), printable(want)),
    most === Number.POSITIVE_INFINITY ? 3 : 1,
  );
  const cut = whole.length > most ? whole.slice(0, most - 1) : whole;
  const rest = whole.slice(cut.length).filter((line) => line !== undefined && line.sign !== ' ').length;
  const out = cut.map((line) => {
    if (line === undefined) return paint.faint(`  ${signs.ellipsis}`);
    if (line.sign === ' ') return paint.faint(`  ${line.text}`);
    const text = `${line.sign} ${line.text}`.trimEnd();
    return line.sign === '+' ? paint.right(text) : paint.wrong(text);
  });
  return rest === 0 ? out : [...out, paint.faint(`  ${rest} more ${signs.ellipsis}`)];
}
