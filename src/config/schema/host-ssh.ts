import * as z from 'zod';
import { section } from './section.ts';

/** Settings of sshd on every host. */
export const hostSsh = section(() => ({
  port: z
    .int()
    .min(1)
    .max(65535)
    .optional()
    .meta({
      description:
        'The port that sshd listens on. Landfall opens it, tests it from your machine, and only then closes the old port. It also updates `ssh.port`.',
      why: 'Another port keeps most scanners out of the log. It does not replace keys.',
      byDefault: 'unchanged',
      wanted: 'a whole number from 1 to 65535',
      examples: [22322],
    }),
  rootLogin: z
    .enum(['keys', 'never'])
    .optional()
    .meta({
      description:
        'How root can log in over SSH: with `keys`, or `never`. For `never`, first set `ssh.user` to a user whose sudo needs no password.',
      why: 'Attackers try the name root first. With keys only, they cannot guess a password. With a separate user for each person, the log also shows who logged in.',
      byDefault: 'as the host has it',
      examples: ['keys'],
    }),
  passwords: z
    .literal(false)
    .optional()
    .meta({
      description: 'Whether sshd accepts passwords. Landfall never uses one.',
      why: 'Passwords can be guessed, and on a public address someone always tries.',
      byDefault: 'as the host has it',
      examples: [false],
    }),
}));
