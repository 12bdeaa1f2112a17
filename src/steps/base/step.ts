import type { Slot } from '../../model/slot.ts';
import type { Shell } from '../../shell/sh.ts';

/** `subject/what`: stable; used by --only, the docs, the history and `explain`. */
export type StepId = `${string}/${string}`;

/** What applying a step interrupts or puts at risk: a service that restarts, the whole node, or data. */
export type Disturbs = 'service' | 'node' | 'data';

export type { Slot } from '../../model/slot.ts';

/** A secret that the operator provides. */
export interface Secret {
  readonly slot: Slot;
  /** What it is, for people who do the step by hand: a phrase that fits after "is". */
  readonly is: string;
}

/** A text in a failed step's output, what it means, and what to do. */
export interface Clue {
  /**
   * Matched against each line of the step's output and of what `read` prints. In `means` and `try`, the name of a named group is replaced
   * by the text it matched: `(?<FILE>\S+)`.
   */
  readonly match: RegExp;
  /** What it means, in one sentence. */
  readonly means: string;
  /** What to do: a command, or what to change. */
  readonly try: string;
  /** The diagnosis it belongs to: `H14`. */
  readonly diagnosis?: string;
  /** The text describes a consequence, and the cause is elsewhere. The clue is used only when no other clue matches. */
  readonly isConsequence?: true;
  /** Each line that matches is a problem of its own. Without it, the first match explains the failure. */
  readonly isForEachLine?: true;
}

/**
 * A query that is too expensive to repeat (kubectl, crictl, a search in package indexes). It runs at most once per script, however many steps use it with
 * `$(probe NAME)`. After a step was applied, it runs again.
 */
export interface Probe {
  /** A shell name: letters, digits, underscores. */
  readonly name: string;
  readonly run: Shell;
  /** The other probe must have printed `said`. Otherwise this probe does not run and prints nothing. */
  readonly needs?: { readonly probe: Probe; readonly said: string };
  /**
   * Another probe that fetches more at once, and the filter that extracts from it what `run` prints. Scripts use these instead of `run`.
   */
  readonly partOf?: { readonly probe: Probe; readonly filter: Shell };
}

/** One thing that must be true of a host: why, how to check it, what the check must print, and how to change the host. */
export interface Step {
  readonly id: StepId;
  /** An imperative: 'Disable swap'. */
  readonly title: string;
  /** What breaks without it, in one or two sentences. */
  readonly why: string;
  /** Further reading: addresses, or man pages. */
  readonly see?: readonly string[];
  /** Read-only; prints the current state as text. Trailing newlines are ignored. */
  readonly read: Shell;
  /** What `read` prints when the state is ok, without the trailing newline. */
  readonly want: string;
  /**
   * Changes the host so that `read` prints `want`. Safe to run twice, and after an interruption at any point. A step without it is a check.
   */
  readonly make?: Shell;
  /** Reverts `make`, for reset and for the removal of a node; safe to run twice. */
  readonly undo?: Shell;
  /** The result of `read` is meaningful only when these steps are ok. Until then, the plan shows the step as known after apply. */
  readonly after?: readonly StepId[];
  readonly disturbs?: Disturbs;
  /** Seconds that the state may take to become ok after `make` (or, for a check, at all); 0 when absent. */
  readonly within?: number;
  /** What Landfall waits for, shown during `within`: 'the API server'. */
  readonly awaits?: string;
  /**
   * An extended regular expression for what `make` prints when it fails only because a server was too busy to answer. `make` is then
   * repeated, for up to `within` seconds.
   */
  readonly again?: string;
  /** The probes `read` uses as `$(probe NAME)`. */
  readonly probes?: readonly Probe[];
  /**
   * A probe whose output is returned with the result of `read` when steps are only checked: useful information, whether the step is ok or
   * not.
   */
  readonly tells?: Probe;
  /** Late values that `make` or `read` pass on with `give NAME VALUE`. */
  readonly gives?: readonly Slot[];
  /** Late values of earlier steps that `read` or `make` use as `$(slot NAME)`. */
  readonly takes?: readonly Slot[];
  /** Values that only the operator can provide, used by `read` or `make` as `$(slot NAME)`: secrets, and who the operator is. */
  readonly secrets?: readonly Secret[];
  /** The files `make` writes. They are copied before the first change, so that `undo` can restore them. */
  readonly writes?: readonly string[];
  /** The text contains no secrets but is long: it is shown as "new, 74 lines" unless the full text is requested. */
  readonly long?: boolean;
  readonly clues?: readonly Clue[];
}

/** The `want` of a step whose `read` prints a diff itself. Each line of that diff begins with `+`, `-`, `~`, `!` or a space. */
export const NO_DIFF = 'no changes';
