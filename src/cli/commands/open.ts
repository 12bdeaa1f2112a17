import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { LOGIN, type Page, PAGES, printPassword } from '../../addons/pages.ts';
import { type ExitCode, Problem } from '../../model/problem.ts';
import { listed } from '../../report/words.ts';
import { openCluster } from '../../run/in-cluster.ts';
import { openPage } from '../../run/page.ts';
import type { Program } from '../../ssh/spawned.ts';
import type { Action } from '../arguments/command.ts';
import type { Context } from '../base/context.ts';
import { load } from '../files/source.ts';
import { tunnelThrough } from '../hosts/connection.ts';
import { requireSection } from '../hosts/section.ts';
import { targetOf, targets, withSite } from '../hosts/site.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';

/** The flags of open. */
export interface OpenFlags {
  readonly port?: number;
  readonly password: boolean;
}

function pageNamed(name: string, needsLogin: boolean): Page {
  const possible = Object.entries<Page>(PAGES).filter(([, { hasLogin }]) => hasLogin || !needsLogin);
  const page = possible.find(([one]) => one === name)?.[1];
  if (page !== undefined) return page;
  throw new Problem({
    code: 'page/unknown',
    summary: `there is no page ${JSON.stringify(name)}${needsLogin ? ' with a password' : ''}`,
    try: `the pages are ${listed(possible.map(([one]) => one))}`,
    exit: 2,
  });
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** The address is printed too, so it does not matter if there is no browser. */
function startBrowser(url: string): void {
  spawn(process.platform === 'darwin' ? 'open' : 'xdg-open', [url], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref();
}

/** Waits for Ctrl-C. @throws Problem if the connection ends before that. */
async function keepOpen({ process }: Context, tunnel: Program, host: string): Promise<void> {
  const stopped = new Promise<boolean>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
      process.onSignal(signal, () => resolve(true));
  });
  const isStopped = await Promise.race([stopped, tunnel.ended.then(() => false)]);
  tunnel.kill();
  if (!isStopped)
    throw new Problem({
      code: 'ssh/tunnel',
      host,
      summary: `the connection to ${host} has ended`,
      try: 'run the same command again',
      exit: 4,
    });
}

/** Forwards a port of this machine to a page in the cluster, or prints the password of the page. */
export const open: Action<OpenFlags> = async (context, flags, [name = '']) => {
  const page = pageNamed(name, flags.password);
  const loaded = await load(context, flags);
  requireSection(loaded.cluster, page);
  const { stdout } = context.process;
  return withSite(loaded, async (site): Promise<ExitCode> => {
    const cluster = await withStatusLine(context, flags, 'checking the cluster', () => openCluster(site));
    const { address } = await openPage(cluster, page);
    if (flags.password) {
      const password = await cluster.output(printPassword(cluster.scene, page), 'the password');
      stdout.write(`${flags.json ? JSON.stringify({ user: LOGIN.user, password }) : password}\n`);
      return 0;
    }
    const local = flags.port ?? (await freePort());
    const host = cluster.scene.node.name;
    const target =
      (await targets(loaded)).find((one) => one.name === host) ?? targetOf(cluster.scene.node, loaded);
    const tunnel = await tunnelThrough(target, loaded.cluster, { local, address, port: page.port });
    const url = `http://127.0.0.1:${local}${page.path}`;
    stdout.write(`${flags.json ? JSON.stringify({ url }) : url}\n`);
    const login = page.hasLogin
      ? `Log in as ${LOGIN.user}. landfall open ${name} --password prints the password.\n`
      : '';
    printMessage(
      context,
      flags,
      `${login}${page.title} is forwarded through ${host} until you press Ctrl-C.`,
    );
    if (stdout.isTTY === true && !flags.json) startBrowser(url);
    await keepOpen(context, tunnel, host);
    return 0;
  });
};
