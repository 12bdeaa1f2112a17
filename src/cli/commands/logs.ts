import {
  describeLine,
  type LogLine,
  logQuery,
  logRequest,
  type LogSource,
  parseLogs,
} from '../../addons/logging/query.ts';
import { PAGES } from '../../addons/pages.ts';
import { printable } from '../../report/width.ts';
import { count, moment } from '../../report/words.ts';
import { openCluster } from '../../run/in-cluster.ts';
import { openPage } from '../../run/page.ts';
import type { Action } from '../arguments/command.ts';
import { load } from '../files/source.ts';
import { requireSection } from '../hosts/section.ts';
import { withSite } from '../hosts/site.ts';
import { lookOf } from '../terminal/look.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';

/** The flags of logs. */
export interface LogsFlags {
  readonly since?: string;
  readonly node?: string;
  readonly namespace?: string;
  readonly pod?: string;
  readonly source?: LogSource;
  readonly limit?: number;
}

/** Searches the log store, and prints the newest lines in the order in which they were written. */
export const logs: Action<LogsFlags> = async (context, flags, [text]) => {
  const loaded = await load(context, flags);
  requireSection(loaded.cluster, PAGES.logs);
  const { since = '1h', limit = 200 } = flags;
  const body = await withSite(loaded, (site) =>
    withStatusLine(context, flags, 'searching the logs', async () => {
      const store = await openPage(await openCluster(site), PAGES.logs);
      return store.ask(logRequest(logQuery({ ...flags, since, text }), limit));
    }),
  );
  const found = parseLogs(body);
  const { stdout, offset, now } = context.process;
  const { faint } = lookOf(context, stdout, flags).paint;
  const shown = (line: LogLine): string => {
    const { _time: time = '' } = line;
    const [node, writer, message] = describeLine(line).map(printable);
    return `${faint(`${moment(time, offset, now())}${time.slice(16, 19)}  ${node}  ${writer}`)}  ${message}`;
  };
  stdout.write(found.map((line) => `${flags.json ? JSON.stringify(line) : shown(line)}\n`).join(''));
  if (found.length === 0)
    printMessage(context, flags, `No line of the last ${since} matches. --since searches further back.`);
  else if (!body.endsWith('\n'))
    printMessage(context, flags, 'The answer was too long, so some lines are missing. Narrow the search.');
  else if (found.length === limit)
    printMessage(context, flags, `These are the newest ${count(limit, 'line')}. --limit shows more.`);
  return 0;
};
