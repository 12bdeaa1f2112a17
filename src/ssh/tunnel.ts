import { Problem } from '../model/problem.ts';
import { type Program, start } from './spawned.ts';
import { checkTarget, type Target } from './target.ts';
import { oneLoginOptions } from './words.ts';

/** A port of this machine's loopback, and where a host forwards it to. */
export interface Forward {
  readonly local: number;
  readonly address: string;
  readonly port: number;
}

const READY = 'landfall-tunnel';

/**
 * Starts an ssh that forwards a port, and waits for its login. It ends with this process, because its input is closed then.
 * @param pinned the known_hosts file with the pinned key of the host.
 * @throws Problem `ssh/tunnel` (exit 4) if ssh ends before that.
 */
export async function openTunnel(
  target: Target,
  { local, address, port }: Forward,
  pinned?: string,
): Promise<Program> {
  checkTarget(target);
  let [stdout, stderr] = ['', ''];
  let onReady: (isReady: boolean) => void = () => undefined;
  const ready = new Promise<boolean>((resolve) => (onReady = resolve));
  // ssh uses the first value of each setting.
  const settings = [
    'ClearAllForwardings=no',
    'ExitOnForwardFailure=yes',
    'ConnectTimeout=10',
    'ServerAliveInterval=15',
  ];
  const ssh = start(
    [
      'ssh',
      ...settings.flatMap((one) => ['-o', one]),
      ...oneLoginOptions(target, pinned),
      '-L',
      `127.0.0.1:${local}:${address}:${port}`,
      '--',
      target.address,
      `echo ${READY}; exec cat`,
    ],
    {
      onStdout: (chunk) => (stdout += chunk).includes(READY) && onReady(true),
      onStderr: (chunk) => (stderr = (stderr + chunk).slice(-1000)),
    },
  );
  if (await Promise.race([ready, ssh.ended.then(() => false)])) return ssh;
  throw new Problem({
    code: 'ssh/tunnel',
    host: target.name,
    summary: `ssh could not forward port ${local} through ${target.name}`,
    saw: stderr.trim(),
    why: 'another program has this port, or the login has failed',
    try: 'choose another port with --port',
    exit: 4,
  });
}
