import type { KnownLogin, Registries } from '../../model/registries.ts';
import { sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import type { Secret, Slot, Step } from '../base/step.ts';
import { draftPath, folder, moveDraft } from '../kinds/file.ts';

/** The login file of a container runtime. */
export interface LoginsFile {
  readonly why: string;
  readonly see: string;
  readonly path: string;
  /** Its full text. */
  readonly text: Secret;
  /** The slot with its SHA-256, which is compared instead of the text. It is secret too, because a short password could be guessed from it. */
  readonly digest: Slot;
  /** Returns its full text. */
  readonly format: (logins: readonly KnownLogin[]) => string;
}

/** Writes the registry logins to a file in the format of one runtime. */
export function loginsStep({ logins: all }: Registries, { why, see, path, text, digest }: LoginsFile): Step {
  const names = all.map(({ at, user }) => `${user} at ${at}`).join('\n');
  return {
    id: 'runtime/logins',
    title: 'Set the registry logins',
    why,
    see: [see],
    secrets: [text, { slot: digest, is: 'the SHA-256 of that file, with its final newline' }],
    read: sh`
      if [ -e ${path} ]; then
        stat -c '%04a %U:%G' ${path}
        if [ "$(sha256sum <${path} | cut -c 1-64)" = "$(slot ${digest})" ]; then printf '%s\n' ${names}
        else echo 'the logins or passwords differ'; fi
      else echo absent; fi`,
    want: `0600 root:root\n${names}`,
    make: sh`
      mkdir -p ${folder(path)}
      umask 077
      printf '%s\n' "$(slot ${text.slot})" >${draftPath(path)}
      chmod 0600 ${draftPath(path)}
      chown root:root ${draftPath(path)}
      ${moveDraft(path)}`,
    undo: sh`rm -f ${draftPath(path)} ${path}`,
    clues: DISK_CLUES,
  };
}
