import type { StepId } from '../base/step.ts';

/** A part of Landfall that an answer points to. A test checks that it exists. */
export type Pointer =
  /** A step; `has` is a part of its shell code. */
  | { readonly is: 'step'; readonly id: StepId; readonly has?: string }
  /** A field of cluster.yaml: `host.ssh.port`. */
  | { readonly is: 'field'; readonly name: string }
  /** A command as it is typed after `landfall`. */
  | { readonly is: 'command'; readonly words: string }
  /** An error by its code: `nodes/count`. */
  | { readonly is: 'problem'; readonly code: string };

/** Whether Landfall changes a default, or keeps it for the reason given. */
export type Standing = 'done' | 'otherwise';

/** What Landfall does about a default: text with pointers. */
export interface Answer {
  readonly standing: Standing;
  readonly parts: readonly (string | Pointer)[];
}

type Tag = (texts: TemplateStringsArray, ...pointers: readonly Pointer[]) => Answer;

function tag(standing: Standing): Tag {
  return (texts, ...pointers) => ({
    standing,
    parts: texts.flatMap((text, i) => [text, pointers[i] ?? '']).filter((part) => part !== ''),
  });
}

/** Landfall changes the default. */
export const done = tag('done');

/** Landfall keeps the default, or does something else. */
export const otherwise = tag('otherwise');

/** @param has a part of the step's shell code that the answer shows. */
export function step(id: StepId, has?: string): Pointer {
  return { is: 'step', id, ...(has === undefined ? {} : { has }) };
}

export function field(name: string): Pointer {
  return { is: 'field', name };
}

export function command(words: string): Pointer {
  return { is: 'command', words };
}

export function problem(code: string): Pointer {
  return { is: 'problem', code };
}
