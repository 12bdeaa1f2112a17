import { asText } from '../text/text.ts';
import { keyAt, readTree, type Tree, treeAt } from '../text/tree.ts';

/** The line that `landfall init` writes if there are no SSH settings. */
const NONE_YET = /^#ssh: \{\}$/m;

/** Replaces a part of a text. */
function splice(text: string, start: number, end: number, put: string): string {
  return text.slice(0, start) + put + text.slice(end);
}

function lineStart(text: string, at: number): number {
  return text.lastIndexOf('\n', at - 1) + 1;
}

function lineEnd(text: string, at: number): number {
  const end = text.indexOf('\n', at);
  return end < 0 ? text.length : end + 1;
}

function intoMap(text: string, map: Tree & { readonly is: 'map' }, line: string, eol: string): string {
  const { start } = map.at;
  if (text[start] === '{') {
    const rest = /^\{\s*/.exec(text.slice(start))?.[0].length ?? 1;
    return splice(text, start, start + rest, map.entries.size === 0 ? `{ ${line} ` : `{ ${line}, `);
  }
  const at = lineStart(text, start);
  return splice(text, at, at, `${text.slice(at, start)}${line}${eol}`);
}

/**
 * Sets `ssh.port` in a cluster.yaml. Everything else stays the same: comments, order and quotes. The caller must read
 * the result before it replaces the file, because an unusual file could get another meaning.
 */
export function withSshPort(text: string, port: number): string {
  const { content } = asText('cluster.yaml', text);
  const mark = text.slice(0, text.length - content.length);
  const { tree } = readTree(asText('cluster.yaml', content));
  if (tree === undefined) return text;
  return mark + edited(content, tree, `port: ${port}`);
}

/**
 * Sets the Kubernetes version in a cluster.yaml, and changes nothing else. Undefined if the file does not name a version.
 * @param version a minor or exact version.
 */
export function withKubernetes(text: string, version: string): string | undefined {
  const { tree } = readTree(asText('cluster.yaml', text));
  const written = tree && treeAt(tree, ['kubernetes']);
  // Without quotes, 1.30 would be the number 1.3.
  return written === undefined ? undefined : splice(text, written.at.start, written.at.end, `"${version}"`);
}

/** Removes the disks of a node from a cluster.yaml, and changes nothing else. */
export function withoutDisks(text: string, node: string): string {
  const { tree } = readTree(asText('cluster.yaml', text));
  const disks = tree && treeAt(tree, ['platform', 'storage', 'disks']);
  const entry = disks?.is === 'map' ? disks.entries.get(node) : undefined;
  if (disks === undefined || entry === undefined) return text;
  const { start } = entry.key;
  const end = text.slice(0, Math.max(entry.key.end, entry.value.at.end)).trimEnd().length;
  if (text[disks.at.start] !== '{') return splice(text, lineStart(text, start), lineEnd(text, end), '');
  const comma = /^\s*,\s*/.exec(text.slice(end))?.[0].length;
  if (comma !== undefined) return splice(text, start, end + comma, '');
  const before = text.slice(0, start).trimEnd();
  return splice(text, before.endsWith(',') ? before.length - 1 : start, end, '');
}

function edited(text: string, tree: Tree, line: string): string {
  const eol = text.includes('\r\n') ? '\r\n' : '\n';
  const written = treeAt(tree, ['ssh', 'port']);
  if (written !== undefined && keyAt(tree, ['ssh', 'port']) !== undefined)
    return splice(text, written.at.start, written.at.end, line.slice('port: '.length));
  const ssh = treeAt(tree, ['ssh']);
  if (ssh?.is === 'map') return intoMap(text, ssh, line, eol);
  const key = keyAt(tree, ['ssh']);
  if (key !== undefined) {
    const at = lineEnd(text, key.end);
    const gap = text[at - 1] === '\n' ? '' : eol;
    return splice(text, at, at, `${gap}  ${line}${eol}`);
  }
  if (NONE_YET.test(text)) return text.replace(NONE_YET, `ssh:${eol}  ${line}`);
  const gap = text === '' || text.endsWith('\n') ? '' : eol;
  return `${text}${gap}ssh:${eol}  ${line}${eol}`;
}

/**
 * Sets a field of a top-level section in a valid cluster.yaml, and changes nothing else. A new section comes before `nodes` and its comments.
 * @param value a number, a boolean or a word.
 */
export function withField(
  text: string,
  section: string,
  field: string,
  value: string | number | boolean,
): string {
  const { tree } = readTree(asText('cluster.yaml', text));
  if (tree?.is !== 'map') return text;
  const eol = text.includes('\r\n') ? '\r\n' : '\n';
  const isJson = text[tree.at.start] === '{';
  const word = (one: string | number | boolean): string => (isJson ? JSON.stringify(one) : String(one));
  const written = treeAt(tree, [section, field]);
  if (written !== undefined) return splice(text, written.at.start, written.at.end, word(value));
  const line = `${word(field)}: ${word(value)}`;
  const map = treeAt(tree, [section]);
  if (map?.is === 'map') return intoMap(text, map, line, eol);
  if (isJson) return intoMap(text, tree, `${word(section)}: { ${line} }`, eol);
  const nodes = keyAt(tree, ['nodes'])?.start ?? tree.at.start;
  let at = lineStart(text, nodes);
  const indent = text.slice(at, nodes);
  while (at > tree.at.start && text.startsWith(`${indent}#`, lineStart(text, at - 1)))
    at = lineStart(text, at - 1);
  return splice(text, at, at, `${indent}${section}:${eol}${indent}  ${line}${eol}${eol}`);
}
