import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Step } from '../../src/steps/base/step.ts';
import { inRoot, runPiece } from './scene.ts';

/* A model of a host in a folder. Its programs are stand-ins on the PATH, and a step can be killed before each call of one. */

export type Piece = 'read' | 'make' | 'undo';

/** The result of a piece of a step. `calls` counts the stand-ins that it has called, if it was to be killed. */
export interface Ran {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
  readonly calls: number;
}

/** The modeled host. */
export interface Interruptible {
  /** The path of a file of the host. Stand-ins find the folder of the host in `$H`. */
  readonly at: (path: string) => string;
  /** Returns the step with its paths in the folder of the host. */
  readonly moved: (step: Step) => Step;
  /** Runs a piece of a moved step. @param endBefore kills it before this call of a stand-in. */
  readonly run: (step: Step, piece: Piece, endBefore?: number) => Ran;
  readonly shell: (text: string) => void;
  /**
   * Interrupts a step before each call of a stand-in, and lets a test examine what is left. A state that an earlier interruption has
   * left too is not examined again. Returns the number of calls.
   */
  readonly interruptEverywhere: (step: Step, piece: Piece, look: (cut: number) => void) => number;
  /** Saves the state of the host. Returns a function that restores it. */
  readonly keep: () => () => void;
  readonly remove: () => void;
}

// The lock gives each program of a pipeline its own number.
const COUNT = `if [ -n "\${END_BEFORE:-}" ]; then
  exec 8>>"$H/bin/turn"; /usr/bin/flock 8
  read -r n <"$H/bin/calls"; n=$((n + 1)); echo "$n" 1<>"$H/bin/calls"
  [ "$n" != "$END_BEFORE" ] || kill -9 0
  exec 8>&-
fi`;

/** Creates a host. @param programs the shell code of each stand-in. */
export function interruptible(programs: Readonly<Record<string, string>>): Interruptible {
  const top = mkdtempSync(join(tmpdir(), 'landfall-model-'));
  const home = join(top, 'host');
  const at = (path: string): string => join(home, path);
  const bin = at('bin');
  mkdirSync(bin, { recursive: true });
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(bin, name), `#!/bin/sh\nH=${home}\n${COUNT}\n${text}\n`, { mode: 0o755 });

  const run: Interruptible['run'] = (step, piece, endBefore) => {
    writeFileSync(at('bin/calls'), '0\n');
    const ended = runPiece(step, piece, bin, { END_BEFORE: String(endBefore ?? '') });
    return { ...ended, calls: Number(readFileSync(at('bin/calls'), 'utf8')) };
  };
  const state = (): string =>
    JSON.stringify(
      readdirSync(home, { recursive: true, encoding: 'utf8' })
        .filter((path) => !path.startsWith('bin'))
        .toSorted()
        .map((path) => {
          const file = statSync(at(path));
          return [path, file.mode, file.isFile() ? readFileSync(at(path), 'utf8') : ''];
        }),
    );
  const keep = (): (() => void) => {
    const kept = mkdtempSync(join(top, 'kept-'));
    cpSync(home, kept, { recursive: true, preserveTimestamps: true, filter: (path) => path !== bin });
    return () => {
      for (const name of readdirSync(home)) if (name !== 'bin') rmSync(at(name), { recursive: true });
      cpSync(kept, home, { recursive: true, preserveTimestamps: true });
    };
  };
  return {
    at,
    moved: (step) => inRoot(home, step),
    run,
    keep,
    shell: (text) =>
      void spawnSync('dash', ['-c', `PATH=${bin}:$PATH; ${text}`], { env: { ...process.env, H: home } }),
    interruptEverywhere: (step, piece, look) => {
      const restore = keep();
      const seen = new Set<string>();
      for (let cut = 1; ; cut += 1) {
        const { calls } = run(step, piece, cut);
        if (calls < cut) return calls;
        const left = state();
        if (!seen.has(left)) look(cut);
        seen.add(left);
        restore();
      }
    },
    remove: () => rmSync(top, { recursive: true, force: true }),
  };
}
