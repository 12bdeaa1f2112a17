import { fieldAnchor } from '../../src/config/schema/published.ts';
import { cell, inline } from '../../src/report/markup.ts';
import { anchor } from '../../src/report/runbook-step.ts';
import type { Answer, Pointer } from '../../src/steps/defaults/answer.ts';

/** Returns the command of a call: its first word, or its first two words if the first one is a group. */
const commandOf = (call: string): string =>
  /^(?:(?:hosts|lab|node|runs|secrets) )?[a-z]+/.exec(call)?.[0] ?? call;

function link(pointer: Pointer): string {
  switch (pointer.is) {
    case 'step': {
      const shown = pointer.has === undefined ? '' : ` (${inline(pointer.has).replaceAll('|', '\\|')})`;
      return `[\`${pointer.id}\`](steps.md#${anchor(pointer.id)})${shown}`;
    }
    case 'field':
      return `[\`${pointer.name}\`](cluster-yaml.md#${fieldAnchor(pointer.name)})`;
    case 'command':
      return `[\`landfall ${pointer.words}\`](cli.md#landfall-${commandOf(pointer.words).replace(' ', '-')})`;
    case 'problem':
      return `\`error[${pointer.code}]\``;
  }
}

/** Formats an answer as a table cell in docs/. */
export function answerCell({ standing, parts }: Answer): string {
  const text = parts.map((part) => (typeof part === 'string' ? cell(part) : link(part))).join('');
  return standing === 'otherwise' ? `*Kept.* ${text}` : text;
}
