import type { Answer } from './answer.ts';

/** A default of kubeadm, or of a component that kubeadm starts, which is not good enough for production. */
export interface Default {
  /** Its number in docs/defaults.md: `C29`. */
  readonly id: `C${number}`;
  readonly what: string;
  /** What goes wrong with the default, and who is affected. */
  readonly consequence: string;
  /** What Landfall does about it. */
  readonly answer: Answer;
}

export interface Subject {
  readonly title: string;
  readonly defaults: readonly Default[];
}
