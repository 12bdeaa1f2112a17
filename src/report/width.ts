/** A color escape from `paint`, the only escape that a measured line can contain. */
const COLOUR = /\u001b\[[0-9;]*m/g;

/** A line of printable ASCII characters, as most lines are. Each takes one column. */
const PLAIN = /^[ -~]*$/;

/** Characters that a terminal shows two columns wide. */
const WIDE =
  /[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]/u;

/** Characters that take no column of their own. */
const NARROW = /[\p{Mn}\p{Me}\u200b-\u200f\ufeff]/u;

/** Every control character that a terminal obeys: C0 except tab and newline, DEL, C1. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: it is what this looks for
const STEERING = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g;

/** Complete escape sequences for colors and cursor movement in the output of other programs. */
const SEQUENCE = /\u001b\[[0-?]*[ -/]*[@-~]|\u001b\][^\u0007\u001b]*(?:\u0007|\u001b\\)|\u001b[@-Z\\^_=>78]/g;

function columnsOf(character: string): number {
  if (NARROW.test(character)) return 0;
  return WIDE.test(character) ? 2 : 1;
}

/** The width of a line in terminal columns, without its color escapes. */
export function width(line: string): number {
  if (PLAIN.test(line)) return line.length;
  let sum = 0;
  for (const character of line.replace(COLOUR, '')) sum += columnsOf(character);
  return sum;
}

/**
 * Makes text from outside (output of a program, a file) safe to show. Colors are removed, other control characters become `·`, and tabs
 * become blanks. Of a line that was overwritten with carriage returns, the last version stays.
 */
export function printable(text: string): string {
  return text
    .split('\n')
    .map((line) => (line.includes('\r') ? lastWritten(line) : line))
    .join('\n')
    .replaceAll('\t', '  ')
    .replace(SEQUENCE, '')
    .replace(STEERING, '\u00b7');
}

/** The last version of a line that a program, such as a progress bar, has overwritten with carriage returns. */
function lastWritten(line: string): string {
  return line.split('\r').findLast((part) => part !== '') ?? '';
}

/** Cuts a line to a number of columns. Colors are kept and closed, and an ellipsis marks the cut. */
export function fit(line: string, columns: number, ellipsis = '…'): string {
  if (width(line) <= columns) return line;
  const room = Math.max(0, columns - width(ellipsis));
  let out = '';
  let used = 0;
  let coloured = false;
  for (const part of line.split(/(\u001b\[[0-9;]*m)/)) {
    if (part.startsWith('\u001b[')) {
      out += part;
      coloured = true;
      continue;
    }
    for (const character of part) {
      const needs = columnsOf(character);
      if (used + needs > room) {
        const end = columns < width(ellipsis) ? '' : ellipsis;
        return coloured ? `${out}${end}\u001b[0m` : `${out}${end}`;
      }
      out += character;
      used += needs;
    }
  }
  return out;
}

/** Adds blanks at the end of a line up to a number of columns. */
export function pad(line: string, columns: number): string {
  return line + ' '.repeat(Math.max(0, columns - width(line)));
}

/** Adds blanks at the start of a line up to a number of columns. */
export function padLeft(line: string, columns: number): string {
  return ' '.repeat(Math.max(0, columns - width(line))) + line;
}

/** Wraps prose at blanks into lines of at most `columns`. A longer word gets its own line. */
export function wrap(text: string, columns: number): string[] {
  const out: string[] = [];
  for (const paragraph of text.split('\n')) {
    let line = '';
    for (const word of paragraph.split(/ +/)) {
      if (line !== '' && width(line) + 1 + width(word) > columns) {
        out.push(line);
        line = word;
      } else {
        line = line === '' ? word : `${line} ${word}`;
      }
    }
    out.push(line);
  }
  return out;
}
