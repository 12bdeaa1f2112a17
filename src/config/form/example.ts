import * as z from 'zod';
import { bare, notesAt, schemaAt } from '../schema/fields.ts';
import type { Page } from './page.ts';
import { scalar } from '../../model/yaml-text.ts';
import type { Path } from '../text/tree.ts';
import { whyUnsupported } from '../../model/version.ts';

/** The line to write for a field. A section is written in one line: `endpoint: { address: api.example.com }`. */
export function exampleLine(page: Page, path: Path): string {
  return lineWith(path, exampleValue(page, path));
}

/** The line to write for a field with this text as its value. */
export function textLine(path: Path, value: string): string {
  return lineWith(path, scalar(value));
}

/** Whether a value is valid for a field. A Kubernetes version must also be one that Landfall supports. */
export function takes(page: Page, path: Path, value: unknown): boolean {
  if (isVersion(path) && typeof value === 'string' && whyUnsupported(value) !== undefined) return false;
  const schema = schemaAt(page.schema, path) as z.ZodType | undefined;
  return schema?.safeParse(value).success ?? false;
}

function isVersion(path: Path): boolean {
  return path.length === 1 && path[0] === 'kubernetes';
}

/**
 * Adds to a reason why Landfall does not support the version that was meant. Otherwise this would be the next error.
 */
export function withVersion(
  path: Path,
  why: string | undefined,
  value: string | undefined,
): string | undefined {
  const other = isVersion(path) && value !== undefined ? whyUnsupported(value) : undefined;
  return other === undefined || why === undefined ? (why ?? other) : `${why}; and ${other}`;
}

function lineWith(path: Path, value: string): string {
  const key = path.at(-1);
  return typeof key === 'number' ? `- ${value}` : `${key}: ${value}`;
}

function inOneLine(value: unknown): string {
  if (typeof value === 'string') return scalar(value);
  if (Array.isArray(value)) return `[${value.map(inOneLine).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  return `{ ${Object.entries(value)
    .map(([key, one]) => lineWith([key], inOneLine(one)))
    .join(', ')} }`;
}

function exampleValue(page: Page, path: Path): string {
  const [first] = (notesAt(page.schema, path).examples ?? []) as readonly unknown[];
  if (first !== undefined) return inOneLine(first);
  const schema = schemaAt(page.schema, path);
  const inner = schema && bare(schema);
  if (inner instanceof z.ZodArray) return `[${exampleValue(page, [...path, 0])}]`;
  if (!(inner instanceof z.ZodObject)) return '…';
  const children = Object.keys(inner.shape);
  const required = children.filter((key) => !takes(page, [...path, key], undefined));
  const shown = required.length > 0 ? required : children.slice(0, 1);
  return `{ ${shown.map((key) => lineWith([key], exampleValue(page, [...path, key]))).join(', ')} }`;
}
