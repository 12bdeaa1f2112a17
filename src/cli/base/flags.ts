import type { TypedFlagParameter } from '@stricli/core';
import type { ColorMode } from '../../report/colour.ts';
import type { Context } from './context.ts';

/** The global flags. */
export interface GlobalFlags {
  readonly directory?: string;
  readonly file?: string;
  readonly json: boolean;
  readonly color: ColorMode;
  readonly verbose: boolean;
  readonly quiet: boolean;
  readonly noInput: boolean;
}

/** The description of --older-file. */
export const OLDER_FILE_TEXT = 'Apply even if someone else has applied a newer cluster.yaml';

type Flag<T> = TypedFlagParameter<T, Context>;

/** Parses a text. @throws Error if it is empty. */
export function parseText(input: string): string {
  if (input.trim() === '') throw new Error('must not be empty');
  return input;
}

/** Parses a whole number above zero. @throws Error if it is none. */
export function parseCount(input: string): number {
  if (!/^[1-9]\d{0,8}$/.test(input)) throw new Error('must be a whole number above 0');
  return Number(input);
}

/** A flag with a text as value. */
export function textFlag(brief: string, placeholder: string): Flag<string | undefined> {
  return { kind: 'parsed', parse: parseText, optional: true, brief, placeholder };
}

/** A flag with a whole number above zero as value. */
export function countFlag(brief: string, placeholder: string): Flag<number | undefined> {
  return { kind: 'parsed', parse: parseCount, optional: true, brief, placeholder };
}

/** A flag without a value. */
export function booleanFlag(brief: string): Flag<boolean> {
  return { kind: 'boolean', default: false, withNegated: false, brief };
}

/** A flag that can be repeated. */
export function repeatableFlag(
  brief: string,
  placeholder: string,
  propose?: (context: Context) => Promise<readonly string[]>,
): Flag<readonly string[]> {
  return {
    kind: 'parsed',
    parse: parseText,
    variadic: true,
    default: [],
    brief,
    placeholder,
    ...(propose === undefined
      ? {}
      : {
          proposeCompletions(this: Context) {
            return propose(this);
          },
        }),
  };
}

/** The definitions of {@link GlobalFlags}. */
export const GLOBAL_FLAGS: { readonly [K in keyof GlobalFlags]-?: Flag<GlobalFlags[K]> } = {
  directory: textFlag('Run as if started in this folder', 'DIR'),
  file: textFlag('Cluster file, or - for standard input (default: ./cluster.yaml)', 'FILE'),
  json: booleanFlag('Print JSON: one document, or one event per line'),
  color: {
    kind: 'enum',
    values: ['auto', 'always', 'never'],
    default: 'auto',
    brief: 'Color output; overrides FORCE_COLOR, NO_COLOR and TERM=dumb (default: auto)',
  },
  verbose: booleanFlag('Also show the output of the programs that steps run, and stack traces'),
  quiet: booleanFlag('Print errors only'),
  noInput: booleanFlag('Never ask; fail if an answer is needed'),
};

/** The one-letter names of {@link GlobalFlags}. */
export const GLOBAL_ALIASES = { C: 'directory', f: 'file', v: 'verbose', q: 'quiet' } as const;

const LEADING_VALUES = new Set(['-C', '--directory', '-f', '--file', '--color']);
const HELP = new Set(['-h', '--help']);
const LEADING = new Set(['--json', '-v', '--verbose', '-q', '--quiet', '--no-input', '--no-color']);

/** Separates the flags before the command from the rest. */
function splitLeadingFlags(inputs: readonly string[]): {
  readonly leading: readonly string[];
  readonly rest: readonly string[];
} {
  const rest = [...inputs];
  const leading: string[] = [];
  for (;;) {
    const first = rest[0];
    if (first === undefined) break;
    if (LEADING_VALUES.has(first)) leading.push(...rest.splice(0, 2));
    // --help goes first. Otherwise Stricli reads the first flag as the name of a command.
    else if (HELP.has(first)) leading.unshift(...rest.splice(0, 1));
    else if (LEADING.has(first) || /^--(directory|file|color)=/.test(first))
      leading.push(...rest.splice(0, 1));
    else break;
  }
  return { leading, rest };
}

/** The words without the flags before the command. */
export function withoutLeadingFlags(inputs: readonly string[]): readonly string[] {
  return splitLeadingFlags(inputs).rest;
}

/** Moves --help behind the name of the command: `lab --help up` is `lab up --help`. */
function helpLast(words: readonly string[]): readonly string[] {
  const end = words.findIndex((word) => word.startsWith('-') && !HELP.has(word));
  const [first, rest] = end < 0 ? [words, []] : [words.slice(0, end), words.slice(end)];
  return [...first.filter((word) => !HELP.has(word)), ...first.filter((word) => HELP.has(word)), ...rest];
}

/**
 * Moves flags before the command behind it, because Stricli expects them there: `landfall -C infra plan` is
 * `landfall plan -C infra`. Also replaces `--no-color` by `--color=never`, and `help plan` by `plan --help`.
 */
export function normalizeArguments(inputs: readonly string[]): readonly string[] {
  const { leading, rest } = splitLeadingFlags(inputs);
  const asked = helpLast(rest[0] === 'help' ? [...rest.slice(1), '--help'] : rest);
  const end = asked.indexOf('--');
  const [own, behind] = end < 0 ? [asked, []] : [asked.slice(0, end), asked.slice(end)];
  return [
    ...[...own, ...leading].map((input) => (input === '--no-color' ? '--color=never' : input)),
    ...behind,
  ];
}

/** The flag `--patience` of the commands that change hosts. */
export const patience: Flag<number | undefined> = countFlag(
  'How long to wait for a host that stops answering (default: 600)',
  'SECONDS',
);
