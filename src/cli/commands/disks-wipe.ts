import { diskName } from '../../model/disk.ts';
import { type ExitCode, Problem } from '../../model/problem.ts';
import { printable } from '../../report/width.ts';
import { bytes } from '../../report/words.ts';
import { openCluster } from '../../run/in-cluster.ts';
import { readDisks } from '../../run/storage.ts';
import { hostOf } from '../../run/survey.ts';
import { findDisk, planWipe } from '../../run/wipe.ts';
import { choiceOf } from '../arguments/choice.ts';
import type { Action } from '../arguments/command.ts';
import { executeRun } from '../change/execute-run.ts';
import { load } from '../files/source.ts';
import { withSite } from '../hosts/site.ts';
import { ask, requireCanAsk } from '../terminal/ask.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';

/** The flags of disks wipe. */
export interface WipeFlags {
  /** The serial number of the disk, as confirmation. */
  readonly serial?: string;
}

/** Erases a disk, so that Ceph can take it. */
export const disksWipe: Action<WipeFlags> = async (context, flags, [node = '', name = '']) => {
  const loaded = await load(context, flags);
  await choiceOf({ only: [], node: [node] }, loaded.cluster);
  if (flags.serial === undefined)
    requireCanAsk(context, flags, `landfall disks wipe ${node} ${name} --serial SERIAL`);
  return withSite(loaded, async (site): Promise<ExitCode> => {
    const [cluster, { disks, away }] = await withStatusLine(
      context,
      flags,
      `reading the disks of ${node}`,
      () => Promise.all([openCluster(site), readDisks([hostOf(site, node)])]),
    );
    if (away[0] !== undefined) throw away[0];
    const disk = findDisk(disks, node, name);
    const phases = planWipe(loaded.cluster, cluster.scene.hosts[node] ?? {}, disk);
    const shown = `${diskName(disk)} on ${node}`;
    if (disk.state === 'empty') {
      printMessage(context, flags, `${shown} is already empty.`);
      return 0;
    }
    if (flags.serial === undefined || !flags.quiet)
      context.process.stderr.write(
        printable(
          `This destroys the data of ${shown}:\n  size      ${bytes(disk.bytes)}, ${disk.type}\n  content   ${disk.content}\n  serial    ${disk.serial}\n`,
        ),
      );
    const typed = flags.serial ?? (await ask(context, flags, 'Type the serial number to continue: '));
    if (typed === '' || typed !== disk.serial)
      throw new Problem({
        code: 'wipe/serial',
        summary: `that is not the serial number of ${shown}; nothing was changed`,
        why: 'the serial number is required so that you do not wipe the wrong disk',
        try: 'check the name of the disk: landfall disks',
        exit: 2,
      });
    return executeRun(context, flags, {
      command: 'disks wipe',
      loaded,
      partial: true,
      run: (options) => cluster.run(options, phases),
      farewell: () => `${shown} is empty.\n`,
    });
  });
};
