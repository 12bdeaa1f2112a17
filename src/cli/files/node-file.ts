import { readFile } from 'node:fs/promises';
import { besideLock, filesBeside, type Loaded, ownText, readCluster } from '../../config/load.ts';
import { asText } from '../../config/text/text.ts';
import { replaceFile } from '../../files/replace.ts';
import { Problem } from '../../model/problem.ts';
import type { Context } from '../base/context.ts';
import type { GlobalFlags } from '../base/flags.ts';
import { printMessage } from '../terminal/talk.ts';

/** A changed cluster.yaml that is not written yet. */
export interface EditedCluster {
  readonly loaded: Loaded;
  readonly text: string;
}

/**
 * Changes the text of cluster.yaml and validates the result, without writing it.
 * @param byHand how to make the change by hand, for the error message.
 * @throws Problem `file/form` (exit 2) if Landfall cannot edit a file of this format, Problems if the result is invalid.
 */
export function editCluster(
  loaded: Loaded,
  edit: (text: string) => string | undefined,
  byHand: string,
): EditedCluster {
  const text = loaded.file === '-' ? undefined : edit(ownText(loaded));
  if (text === undefined) {
    throw new Problem({
      code: 'file/form',
      summary:
        loaded.file === '-'
          ? 'Landfall cannot change a cluster.yaml from standard input'
          : `Landfall cannot edit the format of ${loaded.file}`,
      why: 'Landfall changes only the lines that it has to, and this file has them in another form',
      try: byHand,
      exit: 2,
    });
  }
  const { lock: _, ...others } = loaded;
  return {
    loaded: {
      ...others,
      ...besideLock(
        readCluster(asText(loaded.file, text), undefined, ...filesBeside(loaded.file)),
        loaded.held,
      ),
    },
    text,
  };
}

/** Writes the changed cluster.yaml. If the file has changed since it was read, it prints how to make the change by hand. */
export async function writeCluster(
  context: Context,
  flags: GlobalFlags,
  old: Loaded,
  { text }: EditedCluster,
  byHand: string,
): Promise<boolean> {
  const { file } = old;
  const now = await readFile(file, 'utf8').catch(() => '');
  const mark = now.startsWith('\uFEFF') ? '\uFEFF' : '';
  const fault = asText(file, now).content === ownText(old) ? undefined : 'has changed since it was read';
  try {
    if (fault === undefined) replaceFile(file, mark + text);
  } catch (error) {
    printMessage(context, flags, `${file} cannot be written (${(error as Error).message}): ${byHand}.`);
    return false;
  }
  if (fault !== undefined) printMessage(context, flags, `${file} ${fault}: ${byHand}.`);
  return fault === undefined;
}
