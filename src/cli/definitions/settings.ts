import { command } from '../arguments/command.ts';
import { booleanFlag, patience, OLDER_FILE_TEXT } from '../base/flags.ts';
import type { DefaultsFlags } from '../commands/defaults.ts';
import type { RotateFlags } from '../commands/secrets-rotate.ts';

/* The commands that change settings in cluster.yaml, in the form that cluster.ts describes. */

export const defaults = command<DefaultsFlags>({
  brief: 'Compare the settings of the cluster with those of a new one',
  more: 'A cluster keeps the defaults that it was created with. This command changes no host.',
  examples: [
    ['defaults', 'the settings, and what can stop working with each new one'],
    ['defaults --adopt', 'write the new ones into cluster.yaml; landfall apply then applies them'],
  ],
  flags: { adopt: booleanFlag('Write the missing settings into cluster.yaml') },
  ends: { 1: 'cluster.yaml could not be written' },
  load: async () => (await import('../commands/defaults.ts')).defaults,
});

export const secretsRotate = command<RotateFlags>({
  brief: 'Encrypt all Secrets with a new key',
  more: 'Raises secrets.keyVersion in cluster.yaml and applies it. No API server restarts.',
  examples: [
    ['secrets rotate', 'show the plan and ask'],
    ['secrets rotate --yes', 'for scripts'],
  ],
  flags: {
    yes: booleanFlag('Do not ask for confirmation'),
    olderFile: booleanFlag(OLDER_FILE_TEXT),
    patience,
  },
  aliases: { y: 'yes' },
  ends: {
    0: 'all Secrets have the new key; or you answered no, and nothing was changed',
    1: 'a step failed; run landfall apply to continue from there',
    5: 'another operator is working, or someone else has applied a newer cluster.yaml',
  },
  load: async () => (await import('../commands/secrets-rotate.ts')).secretsRotate,
});
