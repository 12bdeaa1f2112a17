import type { Answer, Pointer } from '../steps/defaults/answer.ts';
import { DEFAULTS } from '../steps/defaults/defaults.ts';
import type { Default } from '../steps/defaults/item.ts';
import { cell } from './markup.ts';

function nameOf(pointer: Pointer): string {
  switch (pointer.is) {
    case 'step':
      return pointer.id;
    case 'field':
      return pointer.name;
    case 'command':
      return `landfall ${pointer.words}`;
    case 'problem':
      return `error[${pointer.code}]`;
  }
}

/** What Landfall does about a default, as plain text. */
export function answerText({ standing, parts }: Answer): string {
  const text = parts.map((part) => (typeof part === 'string' ? part : nameOf(part))).join('');
  return standing === 'otherwise' ? `Landfall keeps this default. ${text}` : text;
}

/** The steps that deal with a default. */
export function stepsFor({ answer }: Default): readonly string[] {
  return answer.parts.flatMap((part) => (typeof part !== 'string' && part.is === 'step' ? [part.id] : []));
}

/** The last chapter of a runbook. */
export function defaultsChapter(): readonly string[] {
  const rows = DEFAULTS.map(
    ({ id, what, consequence, answer }) =>
      `| ${[id, what, consequence, answerText(answer)].map((text) => cell(text)).join(' | ')} |`,
  );
  return [
    '<a id="defaults"></a>',
    '## Questionable defaults',
    'Many steps change a default of kubeadm or of the host. This table shows what each default would lead to, and what Landfall does in a new cluster. `landfall defaults` shows where this cluster differs.',
    ['| | default | symptom | Landfall |', '|---|---|---|---|', ...rows].join('\n'),
  ];
}
