import { expect } from 'vitest';
import type { Ended } from './harness.ts';

/** How Landfall must report a failure. */
export interface Told {
  readonly exit: number;
  readonly code: string;
  /** A text that only this failure has. */
  readonly says: RegExp;
}

const STACK = /^\s+at .*(:\d+:\d+\)?|node:internal)/m;

/** The message with this code, on one line. Empty if there is none. */
export function message(text: string, code: string): string {
  const all = text.split(/^(?=error\[)/m).find((one) => one.startsWith(`error[${code}]`)) ?? '';
  return all.replace(/\s+/g, ' ');
}

/** Checks the message, its remedy and the exit code, and that there is no stack trace. */
export function expectTold(ended: Ended, { exit, code, says }: Told): void {
  const text = `${ended.stderr}\n${ended.stdout}`;
  expect(text).not.toMatch(STACK);
  const said = message(ended.stderr, code);
  expect(said, text).not.toBe('');
  expect(said).toMatch(says);
  expect(said).toMatch(/ try:? +\S/);
  expect(ended.status).toBe(exit);
}

/** Causes a problem, runs `look`, and always repairs the problem afterwards. */
export async function during(
  wrong: () => Promise<unknown>,
  right: () => Promise<unknown>,
  look: () => Promise<void>,
) {
  try {
    await wrong();
    await look();
  } finally {
    await right();
  }
}
