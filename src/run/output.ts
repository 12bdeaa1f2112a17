import { parseRecords } from '../shell/parse.ts';
import { type Shell, sh } from '../shell/sh.ts';
import type { Host } from '../ssh/host.ts';
import { runCheckScript } from './heard.ts';
import { plainScript } from './script.ts';

/** Runs shell on a host, and returns its standard output. @param about what it asks for, in case it hangs. */
export async function outputOf(host: Host, shell: Shell, about: string): Promise<string> {
  const script = plainScript(sh`
    ask() {
      ${shell}
    }
    say output "$(ask </dev/null 2>/dev/null | base64 -w0)"`);
  const records = parseRecords(await runCheckScript(host, script, about));
  return records
    .flatMap((record) => (record.is === 'said' && record.word === 'output' ? record.texts : []))
    .join('');
}
