import { readFileSync } from 'node:fs';
import { subnet } from '../../../src/lab/spec.ts';
import { put } from '../harness.ts';
import { serve } from '../https/outside.ts';
import { awaitText } from '../storage/site.ts';
import type { WebCluster } from '../upgrading.ts';

/** A web server and a mail server, which append what they get to a file. The answer suits Slack, Telegram and PagerDuty. */
const SERVERS = String.raw`
const note = (line) => require('fs').appendFileSync(process.argv[1], line.replace(/\s+/g, ' ') + '\n');
require('http').createServer(async (request, response) => {
  note(request.url + ' ' + (await request.toArray()).join(''));
  const answer = request.url.startsWith('/slack') ? 'ok' : '{"ok":true,"result":{"message_id":1,"chat":{"id":1}}}';
  response.writeHead(request.url.startsWith('/refuse') ? 403 : 200).end(answer);
}).listen(8099);
require('net').createServer((socket) => {
  const answers = ['250-mail\r\n250 AUTH LOGIN', '334 ' + btoa('Username:'), '334 ' + btoa('Password:'), '235 ok', '250 ok', '250 ok', '354 go'];
  let all = '';
  socket.on('error', () => {}).on('data', (text) => {
    all += text;
    if (answers.length > 0) socket.write(answers.shift() + '\r\n');
    else if (all.endsWith('\r\n.\r\n')) note('mail ' + all), socket.write('250 ok\r\n');
    else if (all.endsWith('QUIT\r\n')) socket.end('221 bye\r\n');
  }).write('220 mail\r\n');
}).listen(8025);`;

/** Servers outside the cluster that receive alerts. */
export interface Receivers {
  readonly url: (path: string) => string;
  readonly mailServer: string;
  /** Waits for a request. Returns all of them, one in each line: the path or `mail`, then the body. */
  readonly awaitRequest: (pattern: RegExp) => Promise<string>;
  readonly stop: () => void;
}

/** Starts the receivers beside the depot of a lab. */
export function startReceivers({ lab, place }: WebCluster): Receivers {
  const file = put(place, 'requests', '');
  const child = serve(lab, process.execPath, '-e', SERVERS, file);
  const address = subnet(lab.network).depot;
  return {
    url: (path) => `http://${address}:8099/${path}`,
    mailServer: `${address}:8025`,
    awaitRequest: (pattern) => awaitText(async () => readFileSync(file, 'utf8'), pattern),
    stop: () => void child.kill(),
  };
}
