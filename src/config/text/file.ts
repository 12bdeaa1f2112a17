import { closeSync, fstatSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { home } from '../../files/places.ts';
import { Problem, type ProblemParts } from '../../model/problem.ts';
import { asText, placeOf, showable, type Text } from './text.ts';

/** The name of standard input in messages. */
const STANDARD_INPUT = 'standard input';

/**
 * In bytes. A file with 5,000 nodes, the most that Kubernetes supports, takes less than half of this, even with
 * labels and host keys.
 */
const LARGEST = 4 * 1024 * 1024;

/**
 * Reads a file as text; `-` is standard input.
 * @throws Problem `file/…` (exit code 2) if it cannot be read, is a directory, is too large, or is not UTF-8.
 */
export function readText(file: string): Text {
  return decode(file === '-' ? STANDARD_INPUT : file, readBytes(file));
}

/**
 * Decodes the bytes of a file. @throws Problem `file/not-utf8`, with the encoding or the place of the first invalid
 * byte.
 */
export function decode(file: string, bytes: Buffer): Text {
  const wide = wideEncoding(bytes);
  if (wide !== undefined) {
    throw invalid({
      code: 'file/not-utf8',
      summary: `${showable(file)} is encoded in ${wide}, not in UTF-8`,
      why: 'some editors on Windows save files this way, and so does `>` in PowerShell 5',
      try: convert(file, wide),
    });
  }
  const content = bytes.toString('utf8');
  if (Buffer.from(content).equals(bytes)) return asText(file, content);
  const start = firstBroken(content, bytes);
  // Each byte is one character here, so offsets match those in the file.
  const windows = bytes
    .toString('latin1')
    .replace(/[\u0080-\u009f]/g, (one) => WINDOWS_1252.charAt(one.charCodeAt(0) - 0x80));
  const quotes = /[\u201a\u201c-\u201e\u2018\u2019\u00ab\u00bb]/.test(windows.charAt(start));
  throw invalid({
    code: 'file/not-utf8',
    where: placeOf(asText(file, windows), { start, end: start + 1 }, 'not UTF-8'),
    summary: quotes
      ? `${showable(file)} contains a curly quotation mark here and is not encoded in UTF-8`
      : `${showable(file)} is not encoded in UTF-8`,
    why: quotes
      ? 'YAML accepts only straight quotation marks: " or \''
      : 'YAML files use UTF-8. With another encoding, letters such as é or ö are read incorrectly',
    try: quotes
      ? 'replace all curly quotation marks with straight ones, and save the file as UTF-8'
      : convert(file, 'WINDOWS-1252'),
  });
}

/**
 * The characters 0x80 to 0x9F of Windows-1252. All others are the same as in Latin-1. The decoder of Node does not
 * know them.
 */
const WINDOWS_1252 = '€\uFFFD‚ƒ„…†‡ˆ‰Š‹Œ\uFFFDŽ\uFFFD\uFFFD‘’“”•–—˜™š›œ\uFFFDžŸ';

/** UTF-16 or UTF-32, as iconv names it. It is recognized by the byte order mark, or by zero bytes. */
function wideEncoding(bytes: Buffer): string | undefined {
  const head = bytes.toString('latin1', 0, 4);
  if (/^(\xff\xfe\0\0|\0\0\xfe\xff)/.test(head)) return 'UTF-32';
  if (/^(\xff\xfe|\xfe\xff)/.test(head)) return 'UTF-16';
  // A cluster.yaml begins with an ASCII character: a letter or #.
  if (/^[^\0]\0\0\0$/.test(head)) return 'UTF-32LE';
  if (/^\0\0\0[^\0]$/.test(head)) return 'UTF-32BE';
  if (/^[^\0]\0[^\0]\0$/.test(head)) return 'UTF-16LE';
  return /^\0[^\0]\0[^\0]$/.test(head) ? 'UTF-16BE' : undefined;
}

/** The command that converts a file. iconv cannot write to the file that it reads. */
function convert(file: string, encoding: string): string {
  if (file === STANDARD_INPUT) return `convert it first: iconv -f ${encoding} -t UTF-8 FILE | landfall …`;
  const name = quoted(file);
  return `iconv -f ${encoding} -t UTF-8 ${name} >${quoted(`${file}.utf8`)} && mv ${quoted(`${file}.utf8`)} ${name}`;
}

/** A path, quoted for a shell command. */
function quoted(path: string): string {
  const word = path.startsWith('-') ? `./${path}` : path;
  return /^[\w./~+:@%-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/**
 * The full path for a path in cluster.yaml. Paths are relative to that file; `~/` is the home of the user who runs
 * Landfall.
 */
export function pathFrom(clusterFile: string, path: string): string {
  if (path === '~' || path.startsWith('~/')) return join(home(process.env), path.slice(1));
  return isAbsolute(path) ? path : resolve(clusterFile === '-' ? '.' : dirname(clusterFile), path);
}

/**
 * The YAML and JSON files in a folder and below it, sorted, without hidden ones. For anything but a folder, the path itself.
 * @throws Problem `file/…` (exit code 2) if a folder cannot be read.
 */
export function documentsAt(clusterFile: string, path: string): readonly string[] {
  const below = (folder: string): readonly string[] =>
    readdirSync(pathFrom(clusterFile, folder), { withFileTypes: true }).flatMap((entry) => {
      if (entry.name.startsWith('.')) return [];
      const found = join(folder, entry.name);
      return entry.isDirectory() ? below(found) : /\.(ya?ml|json)$/i.test(found) ? [found] : [];
    });
  try {
    return statSync(pathFrom(clusterFile, path)).isDirectory() ? below(path).toSorted() : [path];
  } catch (error) {
    throw unreadable(path, error as NodeJS.ErrnoException);
  }
}

/** The lock file for a cluster file: landfall.lock for cluster.yaml, `x.landfall.lock` for `x.yaml`. */
export function lockPath(clusterFile: string): string {
  if (clusterFile === '-') return 'landfall.lock';
  const name = basename(clusterFile).replace(/\.ya?ml$/, '');
  return join(dirname(clusterFile), name === 'cluster' ? 'landfall.lock' : `${name}.landfall.lock`);
}

function readBytes(file: string): Buffer {
  try {
    const descriptor = file === '-' ? 0 : openSync(file, 'r');
    try {
      if (fstatSync(descriptor).isDirectory()) throw Object.assign(new Error(), { code: 'EISDIR' });
      return readUpTo(descriptor, file);
    } finally {
      if (file !== '-') closeSync(descriptor);
    }
  } catch (error) {
    throw error instanceof Problem ? error : unreadable(file, error as NodeJS.ErrnoException);
  }
}

/** Reads in pieces, because a pipe has no size and a device has no end. */
function readUpTo(descriptor: number, file: string): Buffer {
  const pieces: Buffer[] = [];
  for (let total = 0; total <= LARGEST; ) {
    const piece = Buffer.allocUnsafe(64 * 1024);
    const count = readSync(descriptor, piece);
    if (count === 0) return Buffer.concat(pieces);
    pieces.push(piece.subarray(0, count));
    total += count;
  }
  throw invalid({
    code: 'file/too-large',
    summary: `${showable(file)} is larger than ${LARGEST / 1024 / 1024} MiB, the maximum size`,
    why: 'a cluster file is much smaller, even with 5,000 nodes. This is probably the wrong file',
    try: 'use --file to name the cluster file',
  });
}

/** The index in the decoded text of the first invalid byte. The decoder puts U+FFFD there. */
function firstBroken(content: string, bytes: Buffer): number {
  let at = 0;
  for (let i = content.indexOf('\uFFFD'); i !== -1; i = content.indexOf('\uFFFD', i + 1)) {
    const offset = Buffer.byteLength(content.slice(0, i));
    if (bytes.toString('latin1', offset, offset + 3) !== '\u00ef\u00bf\u00bd') return i;
    at = i;
  }
  return at;
}

function unreadable(file: string, error: NodeJS.ErrnoException): Problem {
  const name = showable(file);
  switch (error.code) {
    case 'ENOENT':
    case 'ENOTDIR':
      return invalid({
        code: 'file/missing',
        summary: `the file ${name} does not exist`,
        why: 'Landfall needs a file that describes the cluster',
        try: 'landfall init   writes a new one; -f FILE or -C DIR uses another one',
      });
    case 'EISDIR':
      return invalid({
        code: 'file/directory',
        summary: `${name} is a directory`,
        try: `use the file in it: ${join(file, 'cluster.yaml')}`,
      });
    case 'EACCES':
    case 'EPERM':
      return invalid({
        code: 'file/refused',
        summary: `you have no permission to read ${name}`,
        try: `check its owner and mode: ls -l ${file}`,
      });
    default:
      return invalid({
        code: 'file/unreadable',
        summary: `${name} cannot be read`,
        saw: error.message,
        try: 'check the disk or network share that contains it',
      });
  }
}

function invalid(parts: ProblemParts): Problem {
  return new Problem({ exit: 2, ...parts });
}
