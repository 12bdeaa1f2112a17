import { distance } from './nearest.ts';

/*
 * cluster.yaml should contain no secrets. If a user writes one into it anyway, messages must not print it: they end
 * up in terminals, CI logs and issue trackers.
 */

/** A part of the text that messages must not show. */
interface Hidden {
  readonly start: number;
  readonly end: number;
}

const NAMES = ['password', 'passwort', 'passphrase', 'passwd', 'secret', 'token', 'credential'];
const PARTS = /passw|passphrase|pwd|secret|credential|token|apikey|privatekey|accesskey/;

/** Endings of keys that contain one of these names but no secret: they name a place or an issuer. */
const HARMLESS = /(file|path|variable|issuer|login)$/;

/** A valid value for `passwordFile` or `passwordVariable`. Any other value could be the password itself. */
const PLACE = /^["']?[\w.~/-]+["']?\s*(#|[,}\]]|$)/;

/**
 * Whether the value of a key is probably a secret. The key can be misspelled: `password`, `pasword`, `api_key`,
 * `TOKEN`.
 */
export function namesSecret(key: string): boolean {
  const word = key.toLowerCase().replace(/[-_]/g, '');
  if (HARMLESS.test(word)) return false;
  if (PARTS.test(word) || ['pass', 'pw', 'psk'].includes(word)) return true;
  return NAMES.some(
    (name) =>
      Math.abs(name.length - word.length) <= 2 &&
      distance(word, name) <= Math.max(1, Math.floor(name.length / 4)),
  );
}

/** Secrets that are recognized by their format, without their key. The part to hide comes after the first group. */
const FORMS: readonly RegExp[] = [
  /()-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[^]*?-----END [A-Z ]*PRIVATE KEY-----|[^]*)/g,
  // The user and password before the @ of an address: scheme://user:password@host, user:password@host.
  /(:\/\/)[^\s/@]+(?=@)/g,
  /([\w.+-]:)(?!\/\/)[^\s@/:]+(?=@)/g,
  /()\b(?:gh[opsu]_\w{20,}|github_pat_\w{20,}|glpat-[\w-]{16,}|eyJ[\w-]{8,}\.[\w-]+\.[\w-]*|AKIA[A-Z\d]{16})/g,
  // A receiver of alerts with its secret in the place of a reference.
  /(\b(?:slack|pagerduty)["']?:[ \t]*["']?)[^\s,{}"']+/g,
  // Join tokens of kubeadm.
  /()\b[a-z\d]{6}\.(?=[a-z]*\d)[a-z\d]{16}\b/g,
];

/**
 * The value of a key. It ends at the next key in the same line, or at the end of the line. A value that begins in the
 * next line includes all its lines.
 */
function valueAfter(content: string, from: number): Hidden | undefined {
  const lineEnd = content.indexOf('\n', from) < 0 ? content.length : content.indexOf('\n', from);
  const rest = content.slice(from, lineEnd);
  const lineStart = content.lastIndexOf('\n', from - 1) + 1;
  // Without a colon, it is a value only if the line contains nothing but a key and a word.
  const separator =
    /^["']?[ \t]*[:=][ \t]*/.exec(rest) ??
    (/^[\s-]*[\w-]+$/.test(content.slice(lineStart, from)) ? /^[ \t]+(?=\S+\s*$)/.exec(rest) : null);
  if (separator === null) return undefined;
  const start = from + (separator?.[0].length ?? 0);
  const line = content.slice(start, lineEnd);
  if (/^(true|false|null|~)?\s*([,}\]#]|$)/.test(line) && line.trim() !== '') return undefined;
  const quote = /^["']/.exec(line)?.[0];
  if (quote !== undefined) {
    const close = content.indexOf(quote, start + 1);
    if (close > lineEnd) return { start, end: close + 1 };
  }
  if (line.trim() !== '' && !/^([|>][-+\d]*|[&!]\S*)\s*$/.test(line)) {
    const next = /,\s*["']?[\w-]+["']?\s*:(\s|$)/.exec(line);
    const value = line.slice(0, next?.index ?? line.length).replace(/[\s}\]]+$/, '');
    return { start, end: start + value.length };
  }
  const indent = /^[ \t]*/.exec(content.slice(lineStart))?.[0].length ?? 0;
  const deeper = new RegExp(
    `^(?:[ \\t]{${indent + 1},}\\S.*(?:\\n|$)|[ \\t]{${indent}}-.*(?:\\n|$)|[ \\t]*\\n)*`,
  );
  const below = deeper.exec(content.slice(lineEnd + 1))?.[0].trimEnd() ?? '';
  return below === '' ? undefined : { start: lineEnd + 1, end: lineEnd + 1 + below.length };
}

const known = new WeakMap<object, readonly Hidden[]>();

/**
 * The secrets in a text, in order. They are searched for only once, when the first message about the text is written.
 */
export function secretsOf(text: { readonly content: string }): readonly Hidden[] {
  const found = known.get(text) ?? findSecrets(text.content);
  known.set(text, found);
  return found;
}

/** Whether the section `secrets` contains nothing but its own fields, which are no secrets. */
const hasOnlySettings = (section: string): boolean =>
  section.replace(/(encryption|keyVersion|fileModes): *[a-z\d-]{0,10}| #.*|[\s{,]/g, '') === '';

function findSecrets(content: string): readonly Hidden[] {
  const judged = new Map<string, boolean>();
  const behindKeys = [...content.matchAll(/[A-Za-z][\w-]*/g)].flatMap(({ 0: word, index }) => {
    const names = judged.get(word) ?? namesSecret(word);
    judged.set(word, names);
    const isPlace = !names && /^password(file|variable)$/i.test(word);
    const value = names || isPlace ? valueAfter(content, index + word.length) : undefined;
    if (value === undefined || (isPlace && PLACE.test(content.slice(value.start, value.end)))) return [];
    return word === 'secrets' && hasOnlySettings(content.slice(value.start, value.end)) ? [] : [value];
  });
  const byForm = FORMS.flatMap((form) =>
    [...content.matchAll(form)].map(({ 0: all, 1: before = '', index }) => ({
      start: index + before.length,
      end: index + all.length,
    })),
  );
  return merged([...behindKeys, ...byForm]);
}

function merged(found: readonly Hidden[]): readonly Hidden[] {
  const apart: Hidden[] = [];
  for (const one of found.toSorted((a, b) => a.start - b.start)) {
    const last = apart.at(-1);
    if (last === undefined || one.start >= last.end) apart.push(one);
    else apart[apart.length - 1] = { start: last.start, end: Math.max(last.end, one.end) };
  }
  return apart;
}

const MARK = '•';

/**
 * A line of the text without secrets. The part before `column` keeps its length, so that the underline stays in
 * place. After it, a secret is always three dots, which hides its length too.
 */
export function lineWithout(
  text: { readonly content: string },
  line: string,
  start: number,
  column: number,
): string {
  const hidden = secretsOf(text);
  let shown = line;
  for (const one of hidden.toReversed()) {
    const from = Math.max(0, one.start - start);
    const to = Math.min(line.length, one.end - start);
    if (to <= from) continue;
    const dots = from >= column ? MARK.repeat(3) : MARK.repeat(to - from);
    shown = shown.slice(0, from) + dots + shown.slice(to);
  }
  return wordsWithout(text, shown, (word) => MARK.repeat(word.length));
}

/** A message about a text, without any word of a secret in that text. */
export function wordsWithout(
  text: { readonly content: string },
  message: string,
  mark: (word: string) => string = () => MARK.repeat(3),
): string {
  const { content } = text;
  const hidden = secretsOf(text);
  if (hidden.length === 0) return message;
  const words = new Set(
    hidden.flatMap(({ start, end }) => {
      const value = content.slice(start, end).replace(/^["'*&!]+|["']$/g, '');
      const isComment = /(^|\s)#/.test(content.slice(content.lastIndexOf('\n', start - 1) + 1, start));
      return isComment ? [value] : [value, ...value.split(/[\s,{}[\]"']+/)];
    }),
  );
  return [...words]
    .filter((word) => word.length > 2 && message.includes(word))
    .toSorted((a, b) => b.length - a.length)
    .reduce((shown, word) => {
      const whole = new RegExp(`(?<!\\w)${word.replace(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)}(?!\\w)`, 'g');
      return shown.replace(whole, mark(word));
    }, message);
}
