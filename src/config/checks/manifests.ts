import { isMap, isSeq, parseAllDocuments } from 'yaml';
import type { UserManifests } from '../../model/platform.ts';
import { Problem, type ProblemParts } from '../../model/problem.ts';
import { valueProblem } from '../form/page.ts';
import { asText, placeOf, type Text } from '../text/text.ts';
import { type Draft, listPaths, textAt } from './draft.ts';
import type { ReadFile } from './trust.ts';

/** The YAML and JSON files in a folder and below it, sorted. For anything but a folder, the path itself. */
export type ListFiles = (path: string) => readonly string[];

/** In characters, for all files together. Every plan sends them to a control plane. */
const LARGEST = 16 * 1024 * 1024;

type Fault = Pick<ProblemParts, 'code' | 'summary' | 'why' | 'try'>;

/** Reads and checks the files of `platform.manifests`. `manifests` is absent if they contain no object. */
export function readManifests(
  draft: Draft,
  readFile: ReadFile,
  listFiles: ListFiles,
): { readonly manifests?: UserManifests; readonly problems: readonly Problem[] } {
  const problems: Problem[] = [];
  const paths: string[] = [];
  const seen = new Map<string, string>();
  let text = '';
  for (const item of listPaths(draft, ['platform', 'manifests'])) {
    const path = textAt(draft, item);
    if (path === undefined) continue;
    paths.push(path);
    try {
      for (const file of listFiles(path)) {
        const content = readFile(file).replaceAll(/\r\n?/g, '\n');
        text += `---\n${content}${content.endsWith('\n') ? '' : '\n'}`;
        if (text.length > LARGEST)
          return { problems: [...problems, valueProblem(draft.page, item, TOO_LARGE)] };
        problems.push(...checkFile(asText(file, content), seen));
      }
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      const fault = {
        code: 'manifests/file',
        summary: error.summary,
        try: 'name a file of up to 4 MiB or a folder, relative to cluster.yaml',
      };
      problems.push(error.code === 'file/not-utf8' ? error : valueProblem(draft.page, item, fault));
    }
  }
  if (seen.size === 0) return { problems };
  const sha256 = process.getBuiltinModule('node:crypto').createHash('sha256').update(text).digest('hex');
  return { manifests: { paths, text, sha256 }, problems };
}

const TOO_LARGE: Fault = {
  code: 'manifests/too-large',
  summary: `the manifests are larger than ${LARGEST / 1024 / 1024} MiB, the maximum size`,
  why: 'every plan sends all of them to a control plane',
  try: 'install large applications with platform.charts',
};

/** Without the text of the line, which could be a part of a Secret. */
function lineAndColumn(text: Text, start: number): { readonly line: number; readonly column: number } {
  const { line, column } = placeOf(text, { start, end: start + 1 });
  return { line, column };
}

/** @param seen the file of each object so far. The objects of this file are added. */
function checkFile(text: Text, seen: Map<string, string>): readonly Problem[] {
  const at = (start: number, fault: Fault): Problem =>
    new Problem({ ...fault, exit: 2, where: { file: text.file, ...lineAndColumn(text, start) } });
  const syntax = (start: number, why: string): Problem =>
    at(start, {
      code: 'manifests/syntax',
      summary: `${text.file} is not valid YAML`,
      why,
      try: 'correct the file at this place',
    });
  if (text.content.includes('\0')) return [syntax(text.content.indexOf('\0'), 'it contains a zero byte')];
  return parseAllDocuments(text.content, { prettyErrors: false, uniqueKeys: false }).flatMap(
    ({ errors: [error], contents }) => {
      if (error !== undefined) return [syntax(error.pos[0], error.message)];
      if (contents === null || contents.range[0] === contents.range[1]) return [];
      const items: unknown =
        isMap(contents) && String(contents.get('kind')).endsWith('List') && contents.get('items');
      return (isSeq(items) ? items.items : [contents]).flatMap((object) => {
        const fault = checkObject(object, text.file, seen);
        return fault === undefined ? [] : [at(contents.range[0], fault)];
      });
    },
  );
}

function checkObject(object: unknown, file: string, seen: Map<string, string>): Fault | undefined {
  const field = (...path: string[]): unknown => (isMap(object) ? object.getIn(path) : undefined);
  const [version, kind, name] = [field('apiVersion'), field('kind'), field('metadata', 'name')];
  if (version === undefined || kind === undefined || name === undefined)
    return {
      code: 'manifests/no-object',
      summary: 'this is not a Kubernetes object',
      why: 'an object has apiVersion, kind and metadata.name. Landfall does not run kustomize',
      try: 'add the missing fields, or move the file out of platform.manifests',
    };
  if (
    kind === 'Secret' &&
    [field('data'), field('stringData')].some((data) => isMap(data) && data.items.length > 0)
  )
    return {
      code: 'manifests/secret',
      summary: `the Secret ${name} contains its values`,
      why: 'manifests are part of the scripts that explain and runbook print',
      try: 'create it with kubectl create secret, or use a SealedSecret or an ExternalSecret',
    };
  const key = [version, kind, field('metadata', 'namespace') ?? 'default', name].join(' ');
  const earlier = seen.get(key);
  seen.set(key, file);
  if (earlier === undefined) return undefined;
  return {
    code: 'manifests/twice',
    summary: `${kind} ${name} is also defined in ${earlier}`,
    why: 'each apply would replace one definition with the other',
    try: 'remove one of them',
  };
}
