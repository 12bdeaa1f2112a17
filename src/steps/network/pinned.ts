import { type Shell, sh } from '../../shell/sh.ts';
import { osFamilyOf } from '../os/families.ts';
import type { Scene } from '../base/phase.ts';
import type { Clue, Step } from '../base/step.ts';
import type { About } from '../kinds/about.ts';
import { draftPath, folder, moveDraft } from '../kinds/file.ts';

/** A file from upstream, identified by its checksum. */
export interface PinnedFile {
  readonly url: string;
  /** SHA-256 in hexadecimal digits. */
  readonly sha256: string;
  readonly path: string;
}

/** Why a download has another checksum than expected. */
export const SUM_CLUES: readonly Clue[] = [
  {
    match: /^the downloaded file has the checksum /,
    means:
      'the downloaded file is not the one in landfall.lock: a proxy returned a page of its own, a mirror has another file, or the file was changed after its release',
    try: 'stop: download the file from another network and compare it with sha256sum. Upstream must never change a released file',
  },
];

/** Prints the SHA-256 of a file, or `absent`. */
export function sumOf(path: string): Shell {
  return sh`{ sha256sum <${path} | cut -c 1-64; } 2>/dev/null | grep . || echo absent`;
}

/** A file that is downloaded and used only if its checksum is the expected one. */
export function pinned(
  { facts }: Pick<Scene, 'facts'>,
  about: About,
  { url, sha256, path }: PinnedFile,
): Step {
  const { download, clues } = osFamilyOf(facts);
  return {
    ...about,
    read: sumOf(path),
    want: sha256,
    make: sh`
      mkdir -p ${folder(path)}
      rm -f ${draftPath(path)}
      ${download(url, draftPath(path))}
      got=$(${sumOf(draftPath(path))})
      if [ "$got" != ${sha256} ]; then
        rm -f ${draftPath(path)}
        echo "the downloaded file has the checksum $got"; exit 1
      fi
      ${moveDraft(path)}`,
    undo: sh`rm -f ${path} ${draftPath(path)}`,
    clues: [...SUM_CLUES, ...clues.download, ...(about.clues ?? [])],
  };
}
