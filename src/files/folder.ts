import { existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}

/** Creates one folder. It may exist already: another process can create it at the same moment. */
function makeOne(path: string, mode: number): void {
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    if (!isFolder(path)) throw error;
  }
}

/**
 * Creates a folder and its missing parents. Node's own `recursive` option never returns on file systems that report ENOENT for a new folder
 * in an existing one, such as /proc.
 * @param mode of the new folders, minus the umask.
 * @throws the file system's error, with the folder that could not be created as its path.
 */
export function makeFolder(path: string, mode = 0o777): void {
  const above = dirname(path);
  if (above !== path && !existsSync(above)) makeFolder(above, mode);
  makeOne(path, mode);
}
