import * as z from 'zod';
import type { Path } from '../text/tree.ts';

/** What Landfall knows about a field; see the schema. */
export type FieldNotes = Readonly<z.GlobalMeta>;

/** A field of a schema, with its full name: `nodes[].address`. */
export interface Field {
  readonly name: string;
  readonly schema: z.core.$ZodType;
  readonly notes: FieldNotes;
}

/** All fields of a strict object schema, parents before their children. Lists are written as `name[]`. */
export function fieldsOf(schema: z.core.$ZodType, prefix = ''): readonly Field[] {
  const inner = bare(schema);
  if (inner instanceof z.ZodArray) return fieldsOf(inner.element, `${prefix}[]`);
  if (!(inner instanceof z.ZodObject)) return [];
  return Object.entries(inner.shape as Record<string, z.core.$ZodType>).flatMap(([key, child]) => {
    const name = prefix === '' ? key : `${prefix}.${key}`;
    return [{ name, schema: child, notes: notesOf(child) }, ...fieldsOf(child, name)];
  });
}

/**
 * The schema at a path, without `optional` and `default` around its parents; undefined if the schema has no such
 * field.
 */
export function schemaAt(schema: z.core.$ZodType, path: Path): z.core.$ZodType | undefined {
  let here: z.core.$ZodType | undefined = schema;
  for (const step of path) {
    if (here === undefined) return undefined;
    const inner: z.core.$ZodType = bare(here);
    if (inner instanceof z.ZodArray) here = inner.element;
    else if (inner instanceof z.ZodRecord) here = inner.valueType;
    else if (inner instanceof z.ZodObject && Object.hasOwn(inner.shape, step)) here = inner.shape[step];
    else return undefined;
  }
  return here;
}

/** The notes on the field at a path; empty if there is no such field. */
export function notesAt(schema: z.core.$ZodType, path: Path): FieldNotes {
  const field = schemaAt(schema, path);
  return field === undefined ? {} : notesOf(field);
}

/** What a field is for, as the reason in a problem: the first sentence of its description. Undefined without a description. */
export function reasonAt(schema: z.core.$ZodType, path: Path): string | undefined {
  const { description } = notesAt(schema, path);
  if (description === undefined) return undefined;
  const [first = ''] = description.split(/\.(?:\s|$)/);
  const lower = first.charAt(0).toLowerCase() + first.slice(1);
  return /^(whether|what|how|when|which|who|after|for) /.test(lower) ? `it sets ${lower}` : lower;
}

/** The keys that the map at a path can have; none if there is no map. */
export function keysAt(schema: z.core.$ZodType, path: Path): readonly string[] {
  const field = schemaAt(schema, path);
  const inner = field && bare(field);
  return inner instanceof z.ZodObject ? Object.keys(inner.shape) : [];
}

/** A schema without `optional` and `default` around it. Of a choice between a section and a word, the section. */
export function bare(schema: z.core.$ZodType): z.core.$ZodType {
  let here = schema;
  while (
    here instanceof z.ZodOptional ||
    here instanceof z.ZodExactOptional ||
    here instanceof z.ZodDefault ||
    here instanceof z.ZodPrefault
  ) {
    here = here.def.innerType;
  }
  return (here instanceof z.ZodUnion && here.options.find((one) => one instanceof z.ZodObject)) || here;
}

/** The values of a section whose fields are all left out. For a single use, compiling the schema would only cost time. */
export function defaultsOf<S extends z.ZodType>(section: S): z.output<S> {
  return section.parse({}, { jitless: true });
}

/** A path as text: `nodes[0].address`. The path of the whole document is `the file`. */
export function pathName(path: Path): string {
  if (path.length === 0) return 'the file';
  return path
    .map((step, i) => (typeof step === 'number' ? `[${step}]` : i === 0 ? step : `.${step}`))
    .join('');
}

/** The name of the field that a path leads to: `nodes[].address`. */
export function fieldName(path: Path): string {
  return pathName(path).replace(/\[\d+\]/g, '[]');
}

function notesOf(schema: z.core.$ZodType): FieldNotes {
  return (
    z.globalRegistry.get(schema) ??
    (bare(schema) === schema ? {} : (z.globalRegistry.get(bare(schema)) ?? {}))
  );
}
