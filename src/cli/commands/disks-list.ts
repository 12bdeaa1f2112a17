import { proposeStorage } from '../../model/disk.ts';
import { Problems } from '../../model/problem.ts';
import { documentText } from '../../report/json.ts';
import { disksTable } from '../../report/storage.ts';
import { count } from '../../report/words.ts';
import { readDisks } from '../../run/storage.ts';
import type { Action } from '../arguments/command.ts';
import { load } from '../files/source.ts';
import { withSite } from '../hosts/site.ts';
import { lookOf } from '../terminal/look.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';

/** Lists the disks of all hosts. */
export const disksList: Action<object> = async (context, flags) => {
  const loaded = await load(context, flags);
  const { name, nodes, platform } = loaded.cluster;
  const { disks, away } = await withSite(loaded, (site) =>
    withStatusLine(context, flags, `reading the disks of ${count(nodes.length, 'host')}`, () =>
      readDisks([...site.hosts.values()]),
    ),
  );
  const { stdout } = context.process;
  const look = lookOf(context, stdout, flags);
  if (flags.json) {
    const unread = away.map(({ host, code, summary }) => ({ host, code, summary }));
    stdout.write(documentText({ format: '1.0', cluster: name, disks, away: unread }));
    return away.length === 0 ? 0 : 4;
  }
  if (away.length < nodes.length) stdout.write(look.spell(`${disksTable(disks, look).join('\n')}\n`));
  if (away.length > 0) throw new Problems(away);
  if (platform?.storage === undefined)
    printMessage(
      context,
      flags,
      [
        '',
        'Ceph needs an empty disk on three nodes. For these hosts, add to cluster.yaml:',
        '',
        ...proposeStorage(disks),
      ].join('\n'),
    );
  return 0;
};
