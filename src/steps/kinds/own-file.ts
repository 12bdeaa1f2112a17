import { sh } from '../../shell/sh.ts';
import type { Step } from '../base/step.ts';
import type { About } from './about.ts';
import { draftPath, file, folder, type WantedFile } from './file.ts';

/** A file whose name only Landfall uses. It did not exist before, so there is no original to copy or restore. */
export function ownFile(about: About, wanted: WantedFile): Step {
  const { writes: _, ...step } = file(about, wanted);
  const dir = folder(wanted.path);
  const remove = sh`rm -f ${draftPath(wanted.path)} ${wanted.path}`;
  // These folders exist only for drop-ins of a unit, and for programs of Landfall.
  const undo =
    dir.endsWith('.service.d') || dir === '/usr/local/lib/landfall'
      ? sh`${remove}; rmdir ${dir} 2>/dev/null || :`
      : remove;
  return { ...step, undo };
}
