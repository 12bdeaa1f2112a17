import { Problem } from '../model/problem.ts';

/** GiB that the sparse disk of a host takes once it is a node. */
const FOR_A_HOST = 3;

/**
 * When the machine's disk is full, the file systems of all hosts become read-only, and their errors do not show why.
 * @param free the free bytes in `folder`.
 * @throws Problem `lab/room` if the new hosts would not fit.
 */
export function requireRoom(folder: string, free: number, newHosts: number): void {
  const [has, needs] = [free / 2 ** 30, newHosts * FOR_A_HOST];
  if (has >= needs) return;
  throw new Problem({
    code: 'lab/room',
    summary: `the new hosts need about ${needs} GiB of disk, and ${folder} has ${has.toFixed(1)} GiB`,
    why: 'the disk of a host is a file that grows; without room, the host fails in the middle of its work',
    try: 'remove other labs with landfall lab down, or set XDG_STATE_HOME to a larger disk',
  });
}
