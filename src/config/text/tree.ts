import { type Document, isAlias, isMap, isScalar, isSeq, type Node, parse, type Scalar } from 'yaml';
import type { Problem } from '../../model/problem.ts';
import { syntaxProblem } from './characters.ts';
import { readSyntax } from './syntax.ts';
import { lineAt, type Span, type Text } from './text.ts';

/** The path of a value: keys, and positions from 0 in lists. */
export type Path = readonly (string | number)[];

/** The content of a YAML document, with the place of each value. Aliases are replaced by their values. */
export type Tree =
  | { readonly is: 'map'; readonly at: Span; readonly entries: ReadonlyMap<string, Entry> }
  | { readonly is: 'list'; readonly at: Span; readonly items: readonly Tree[] }
  | {
      readonly is: 'scalar';
      readonly at: Span;
      readonly value: unknown;
      /** The text as written, if it has no quotes. */
      readonly plain?: string;
      /** What a program for YAML 1.1 would read, if that differs. */
      readonly elsewhere?: string;
    }
  /** A value that could not be read. Its problem is already reported. */
  | { readonly is: 'broken'; readonly at: Span };

/** A key of a map and its value. */
export interface Entry {
  readonly key: Span;
  readonly value: Tree;
}

/**
 * The maximum number of values that come from aliases. Aliases that refer to other aliases could otherwise fill the
 * memory.
 */
const MOST_BY_ALIAS = 1000;

interface Walk {
  readonly text: Text;
  readonly problems: Problem[];
  readonly anchors: Map<string, Node>;
  /** The aliases that are being followed, outermost first. */
  readonly following: Node[];
  byAlias: number;
  readonly reported: Set<string>;
}

/** Parses a text as YAML. Returns the problems, and the tree as far as it is usable. */
export function readTree(text: Text): { readonly tree?: Tree; readonly problems: readonly Problem[] } {
  const { document, problems } = readSyntax(text);
  if (document === undefined) return { problems };
  const walk: Walk = {
    text,
    problems: [...problems],
    anchors: new Map(),
    following: [],
    byAlias: 0,
    reported: new Set(problems.map(idOf)),
  };
  const tree = toTree((document as Document).contents, { start: 0, end: 1 }, walk);
  return { tree, problems: walk.problems };
}

/** The value of a tree, as in JSON. Broken parts are undefined. */
export function toValue(tree: Tree): unknown {
  if (tree.is === 'scalar') return tree.value;
  if (tree.is === 'list') return tree.items.map(toValue);
  if (tree.is === 'broken') return undefined;
  return Object.fromEntries([...tree.entries].map(([key, { value }]) => [key, toValue(value)]));
}

/** The tree at a path; undefined if there is none. */
export function treeAt(tree: Tree, path: Path): Tree | undefined {
  let here: Tree | undefined = tree;
  for (const step of path) {
    if (here?.is === 'map') here = here.entries.get(String(step))?.value;
    else if (here?.is === 'list') here = here.items[Number(step)];
    else return undefined;
  }
  return here;
}

/** The span of the key at a path; undefined for list items, for the whole document, and if there is no such key. */
export function keyAt(tree: Tree, path: Path): Span | undefined {
  const parent = treeAt(tree, path.slice(0, -1));
  return parent?.is === 'map' && path.length > 0 ? parent.entries.get(String(path.at(-1)))?.key : undefined;
}

function toTree(node: unknown, where: Span, walk: Walk): Tree {
  const at = spanOf(node, where);
  if (isAlias(node)) return followAlias(node.source, at, walk);
  if (walk.following.length > 0) walk.byAlias++;
  if (isMap(node) || isSeq(node) || isScalar(node)) {
    if (node.anchor !== undefined) walk.anchors.set(node.anchor, node);
    if (node.tag !== undefined) {
      report(walk, at, {
        code: 'yaml/tag',
        summary: 'YAML tags are not allowed in this file',
        why: 'the type of each value is fixed',
        try: 'remove it',
      });
    }
  }
  if (isSeq(node)) return { is: 'list', at, items: node.items.map((item) => toTree(item, at, walk)) };
  if (isScalar(node)) return toScalar(node, at);
  if (!isMap(node)) return { is: 'scalar', at, value: null, plain: '' };
  const entries = new Map<string, Entry>();
  for (const { key, value } of node.items) {
    const keySpan = spanOf(key, at);
    const name = keyName(key, keySpan, walk);
    const tree = toTree(value, keySpan, walk);
    if (name === undefined) continue;
    const first = entries.get(name);
    if (first === undefined) entries.set(name, { key: keySpan, value: tree });
    else {
      report(walk, keySpan, {
        code: 'yaml/duplicate-key',
        summary: `the key ${name} exists twice`,
        why: `the first one is in line ${lineAt(walk.text, first.key.start)}, and programs do not agree on which one counts`,
        try: 'remove one of them',
      });
    }
  }
  return { is: 'map', at, entries };
}

function toScalar(node: Scalar, at: Span): Tree {
  if (node.type !== 'PLAIN') return { is: 'scalar', at, value: node.value };
  const plain = node.source ?? '';
  const elsewhere = node.tag === undefined ? readAsYaml11(plain, node.value) : undefined;
  return { is: 'scalar', at, value: node.value, plain, ...(elsewhere === undefined ? {} : { elsewhere }) };
}

/**
 * How YAML 1.1, which many programs still use, reads a word without quotes, if it differs from 1.2: `no` is false,
 * `022` is 18, `22:22` is 1342, `2026-11-22` is a date.
 */
function readAsYaml11(plain: string, value: unknown): string | undefined {
  if (!/^([-+.]?\d|(y|n|yes|no|on|off)$)/i.test(plain)) return undefined;
  // Both versions agree on ordinary whole numbers and on IP addresses. A file has many of them, and each parse takes time.
  if (/^([1-9]\d*|\d+(\.\d+){3}(\/\d+)?)$/.test(plain)) return undefined;
  const other: unknown = parse(plain, { version: '1.1', logLevel: 'silent' });
  if (Object.is(other, value)) return undefined;
  if (other instanceof Date) return 'a date';
  return typeof other === 'number' ? `the number ${other}` : `${other}`;
}

function keyName(key: unknown, at: Span, walk: Walk): string | undefined {
  if (isScalar(key)) {
    if (key.source !== '<<' || key.type !== 'PLAIN')
      return key.type === 'PLAIN' ? (key.source ?? '') : `${key.value}`;
    report(walk, at, {
      code: 'yaml/merge',
      summary: 'merge keys (<<) are not supported',
      why: 'they are not part of YAML 1.2, so programs would read different clusters from this file',
      try: 'write the keys themselves',
    });
    return undefined;
  }
  report(walk, at, {
    code: 'yaml/key',
    summary: 'a key must be a single word, not a list, a map or an alias',
    try: 'if this is a value, put it in quotes',
  });
  return undefined;
}

function followAlias(name: string, at: Span, walk: Walk): Tree {
  const target = walk.anchors.get(name);
  const broken = (summary: string, hint: string): Tree => {
    report(walk, at, { code: 'yaml/alias', summary, try: hint });
    return { is: 'broken', at };
  };
  if (target === undefined) {
    return broken(
      `there is no anchor &${name} above this line`,
      `add &${name} to the value that you want to repeat, or put the text in quotes`,
    );
  }
  if (walk.following.includes(target))
    return broken(`*${name} refers to a value that contains it`, 'write the value itself');
  walk.byAlias++;
  if (walk.byAlias > MOST_BY_ALIAS) {
    if (walk.byAlias > MOST_BY_ALIAS * 2) return { is: 'broken', at };
    walk.byAlias = Number.POSITIVE_INFINITY;
    return broken(
      `the aliases in this file repeat more than ${MOST_BY_ALIAS} values`,
      'write the values themselves',
    );
  }
  walk.following.push(target);
  const tree = toTree(target, at, walk);
  walk.following.pop();
  return tree;
}

/**
 * Reports a problem only once for each place, because values behind an alias are visited several times. A tag is
 * reported once per line.
 */
function report(walk: Walk, at: Span, words: Parameters<typeof syntaxProblem>[2]): void {
  const problem = syntaxProblem(walk.text, at, words);
  const id = idOf(problem);
  if (!walk.reported.has(id)) walk.problems.push(problem);
  walk.reported.add(id);
}

function idOf({ code, where }: Problem): string {
  return `${code} ${where?.line} ${code === 'yaml/tag' ? '' : where?.column}`;
}

function spanOf(node: unknown, otherwise: Span): Span {
  const range = (node as { readonly range?: readonly [number, number, number] | null } | null)?.range;
  if (!range) return otherwise;
  return { start: range[0], end: Math.max(range[1], range[0]) };
}
