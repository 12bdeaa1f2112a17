import type * as z from 'zod';
import type { Problem } from '../../model/problem.ts';
import { ambiguities } from './ambiguity.ts';
import { exampleLine, takes, textLine, withVersion } from './example.ts';
import { fieldName, keysAt, notesAt, pathName, reasonAt } from '../schema/fields.ts';
import { formatHint } from './hints.ts';
import { fieldCalled, remediesFor, type Remedy } from './misplaced.ts';
import { nearest } from '../text/nearest.ts';
import { ownValue, ownWord } from './other-words.ts';
import { keyProblem, type Page, valueProblem, type Wrong, wrongPaths } from './page.ts';
import { type Path, toValue, treeAt } from '../text/tree.ts';
import { wrongSize, wrongType } from './wrong-type.ts';

/** The result of a format check: the data if there are no problems, the problems, and their paths. */
export interface Shaped<T> {
  readonly data?: T;
  readonly problems: readonly Problem[];
  readonly wrong: Wrong;
}

/** Checks the format of a file. Each unknown, missing or invalid field is a separate problem. */
export function checkShape<S extends z.ZodType>(page: Page & { readonly schema: S }): Shaped<z.output<S>> {
  // Each file is checked only once. Compiling the schema first would take longer.
  const parsed = page.schema.safeParse(toValue(page.tree), { jitless: true });
  const issues = parsed.success ? [] : parsed.error.issues.flatMap((issue) => ofChosenForm(page, issue));
  const guesses = unknownKeys(page, issues);
  const misplaced = guesses.flatMap(({ path, elsewhere }) =>
    elsewhere === undefined ? [] : [{ path, field: elsewhere }],
  );
  const remedies = remediesFor(page, misplaced);
  const unknown = guesses.map((one) => unknownKey(page, one, remedies.get(one.elsewhere ?? '')));
  // A field with a misspelled name is not reported as missing too.
  const meant = new Set(
    guesses.flatMap(({ path, here }) => (here === undefined ? [] : [pathName([...path.slice(0, -1), here])])),
  );
  const others = issues
    .filter((issue) => issue.code !== 'unrecognized_keys')
    .map((issue) => ({ issue, path: issue.path as (string | number)[] }));
  const wrong = wrongPaths(others.map(({ path }) => path));
  const problems = [
    ...unknown,
    ...others.flatMap(({ issue, path }) => invalidField(page, path, issue, meant)),
    ...ambiguities(page, page.tree, [], wrong),
  ];
  return parsed.success && problems.length === 0
    ? { data: parsed.data, problems, wrong }
    : { problems, wrong };
}

/** For a field that is either a section or a word: the issues of the form that the user has written. */
function ofChosenForm(page: Page, issue: z.core.$ZodIssue): readonly z.core.$ZodIssue[] {
  const path = issue.path as Path;
  if (issue.code !== 'invalid_union' || keysAt(page.schema, path).length === 0) return [issue];
  const [ofSection = [], ofWord = []] = issue.errors;
  return (treeAt(page.tree, path)?.is === 'scalar' ? ofWord : ofSection).map((one) => ({
    ...one,
    path: [...path, ...one.path],
  }));
}

/** An unknown key, and the field that was probably meant, in the same section (`here`) or in another one. */
interface Unknown {
  readonly path: Path;
  readonly here?: string;
  readonly elsewhere?: string;
}

/** Finds the field for each unknown key. The same key in a thousand nodes is looked up only once. */
function unknownKeys(page: Page, issues: readonly z.core.$ZodIssue[]): readonly Unknown[] {
  const guesses = new Map<string, Omit<Unknown, 'path'>>();
  return issues.flatMap((issue) => {
    if (issue.code !== 'unrecognized_keys') return [];
    const parent = issue.path as Path;
    return issue.keys.map((key) => {
      const id = `${fieldName(parent)} ${key}`;
      const found = guesses.get(id) ?? guess(page, parent, key);
      guesses.set(id, found);
      return { ...found, path: [...parent, key] };
    });
  });
}

function guess(page: Page, path: Path, key: string): Omit<Unknown, 'path'> {
  const known = keysAt(page.schema, path);
  const word = ownWord(key);
  const here = known.find((name) => name === word) ?? nearest(key, known);
  if (here !== undefined) return { here };
  const elsewhere = fieldCalled(page, word ?? key);
  return elsewhere === undefined ? {} : { elsewhere };
}

/** @param remedy what is said of a key that belongs elsewhere. */
function unknownKey(page: Page, { path, here, elsewhere }: Unknown, remedy: Remedy | undefined): Problem {
  const parent = path.slice(0, -1);
  const advice = remedy ?? {
    why: `its fields are ${keysAt(page.schema, parent).join(', ')}`,
    try: here === undefined ? 'remove it' : `write ${here}`,
  };
  const parts = {
    code: 'config/unknown-key',
    summary: `${parent.length === 0 ? page.text.file : pathName(parent)} has no field ${String(path.at(-1)).slice(0, 60)}`,
    ...advice,
  };
  const meant = here ?? elsewhere;
  return keyProblem(page, path, parts, meant === undefined ? 'unknown' : `did you mean ${meant}?`);
}

function invalidField(
  page: Page,
  path: Path,
  issue: z.core.$ZodIssue,
  meant: ReadonlySet<string>,
): readonly Problem[] {
  const tree = treeAt(page.tree, path);
  if (tree?.is === 'broken') return [];
  if (tree === undefined) return meant.has(pathName(path)) ? [] : [missing(page, path)];
  if (issue.code === 'invalid_key') {
    const undashed = /^--?([a-z][a-z0-9-]*)$/.exec(String(path.at(-1)))?.[1];
    const parts = {
      code: 'config/key',
      summary: `${pathName(path.slice(0, -1))} has an invalid key`,
      why: reasonAt(page.schema, path.slice(0, -1)) ?? 'its keys have a certain format',
      try: undashed === undefined ? 'remove it' : `write ${undashed}`,
    };
    return [keyProblem(page, path, parts)];
  }
  if (tree.is === 'scalar' && tree.value === null) return [empty(page, path)];
  if (issue.code === 'too_small' || issue.code === 'too_big') return [wrongSize(page, path, tree)];
  if (tree.is === 'scalar' && typeof tree.value === 'string') {
    if (issue.code === 'invalid_value') return [invalidValue(page, path, tree.value, issue.values)];
    if (issue.code === 'invalid_format') return [invalidFormat(page, path, tree.value)];
  }
  return [wrongType(page, path, tree, 'expected' in issue ? String(issue.expected) : '')];
}

function missing(page: Page, path: Path): Problem {
  const parent = path.slice(0, -1);
  const why = reasonAt(page.schema, path);
  return valueProblem(page, path, {
    code: 'config/missing',
    summary: `${parent.length === 0 ? page.text.file : pathName(parent)} has no ${path.at(-1)}`,
    ...(why === undefined ? {} : { why }),
    try: `add   ${exampleLine(page, path)}`,
  });
}

function empty(page: Page, path: Path): Problem {
  if (path.length === 0) {
    return valueProblem(page, path, {
      code: 'file/empty',
      summary: `${page.text.file} is empty`,
      why: 'it contains no fields',
      try: 'landfall init   writes a new one',
    });
  }
  const { byDefault } = notesAt(page.schema, path);
  const why = reasonAt(page.schema, path);
  const otherwise = byDefault === undefined ? '' : `   or remove the line to use the default: ${byDefault}`;
  return valueProblem(page, path, {
    code: 'config/empty',
    summary: `${pathName(path)} is empty`,
    ...(why === undefined ? {} : { why }),
    try: `${exampleLine(page, path)}${otherwise}`,
  });
}

function invalidValue(page: Page, path: Path, value: string, values: readonly unknown[]): Problem {
  const known = values.map(String);
  const meant = ownValue(fieldName(path), value) ?? nearest(value, known);
  const only = meant ?? (known.length === 1 ? known[0] : undefined);
  const parts = {
    code: 'config/value',
    summary: `${pathName(path)} is not ${known.join(' or ')}`,
    why: reasonAt(page.schema, path) ?? 'other values are not possible',
    try: only === undefined ? known.map((one) => textLine(path, one)).join('   or   ') : textLine(path, only),
  };
  return valueProblem(page, path, parts, meant === undefined ? undefined : `did you mean ${meant}?`);
}

function invalidFormat(page: Page, path: Path, value: string): Problem {
  const { wanted = 'in the right format', format } = notesAt(page.schema, path);
  const { why: reason = format, ...hint } = formatHint(fieldName(path), value);
  const why = withVersion(path, reason, hint.value);
  const better =
    hint.value !== undefined && takes(page, path, hint.value) ? textLine(path, hint.value) : undefined;
  return valueProblem(page, path, {
    code: 'config/format',
    summary: `${pathName(path)} is not ${wanted}`,
    ...(why === undefined ? {} : { why }),
    try: better ?? hint.try ?? exampleLine(page, path),
  });
}
