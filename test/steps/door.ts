import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Facts } from '../../src/model/facts.ts';
import type { Step } from '../../src/steps/base/step.ts';
import { interruptible, type Piece } from './interruptible.ts';
import { allSteps, HARBOUR, scene, stepIn } from './scene.ts';

/*
 * A model of a host's SSH access: the files on its disk, the ports that its sshd (or systemd for it) listens on, and a timer. The
 * programs that the steps call are stand-ins on the PATH. Everything else is this machine's own.
 */

/** The stand-ins for the programs that the login steps call. */
const PROGRAMS: Readonly<Record<string, string>> = {
  ss: `
    { sed 's/.*/& sshd/' "$H/listening"; cat "$H/others" 2>/dev/null; } | while read -r port who; do
      case "$*" in *sport*) case "$*" in *":$port") ;; *) continue ;; esac ;; esac
      [ "$who" = sshd ] && [ -e "$H/socket" ] && who=systemd
      echo "LISTEN 0 128 0.0.0.0:$port 0.0.0.0:* users:((\\"$who\\",pid=1,fd=3))"
    done`,
  sshd: `
    [ -d "$H/run/sshd" ] || { echo 'Missing privilege separation directory: /run/sshd'; exit 255; }
    case $1 in
      -t) [ ! -e "$H/broken" ] || { echo '/etc/ssh/sshd_config line 7: Bad configuration option: nonsense'; exit 255; } ;;
      -T) on_disk | sed 's/^/listenaddress 0.0.0.0:/' ;;
    esac`,
  systemctl: `
    case "$*" in
      'reload-or-restart ssh.service') [ -e "$H/deaf" ] || on_disk | free_of_others >"$H/listening" ;;
      'restart ssh.socket') socket_on_disk | free_of_others >"$H/listening" ;;
      'show -p Listen --value ssh.socket') socket_on_disk | sed 's/.*/[::]:& (Stream)/' ;;
      'show -p NeedDaemonReload'*) echo no ;;
      'stop landfall-ssh-back.timer') rm -f "$H/timer" ;;
      # With a socket the connection a step came by has started it.
      *'is-active ssh.service') true ;;
      *'is-active ssh.socket') [ -e "$H/socket" ] ;;
      'stop ssh.service') rm -r "$H/run/sshd" ;;
    esac`,
  'systemd-run': 'echo armed >"$H/timer"',
};

const COMMON = `
on_disk() { { sed -n 's/^Port //p' "$H"/etc/ssh/sshd_config.d/*.conf "$H/etc/ssh/sshd_config"; } 2>/dev/null | sort -nu | grep . || echo 22; }
socket_on_disk() { sed -n 's/^ListenStream=\\(..*\\)/\\1/p' "$H"/etc/systemd/system/ssh.socket.d/*.conf 2>/dev/null | grep . || echo 22; }
free_of_others() { grep -vxFf "$H/other-ports"; }
`;

/** Programs that only change files. They are counted too, so that a test can interrupt a step before each of them. */
const OWN = ['mv', 'rm', 'cp'];

/** The modeled host. */
export interface Door {
  readonly step: (id: string) => Step;
  readonly run: (id: string, piece: Piece) => { readonly status: number | null; readonly text: string };
  /** Interrupts a step before each program that it calls. Returns the number of calls. */
  readonly interruptEverywhere: (id: string, piece: Piece, look: (cut: number) => void) => number;
  readonly listening: () => readonly number[];
  /** Reboots the host. Afterwards it listens on the ports in its configuration. */
  readonly reboot: () => void;
  /** Logs in from outside, which leaves a mark on the host. Returns whether the port answers. */
  readonly comeIn: (user: string, port: number) => boolean;
  /** Lets the timer expire. */
  readonly timeIsUp: () => void;
  readonly isArmed: () => boolean;
  readonly put: (path: string, text: string) => void;
  readonly has: (path: string) => boolean;
  readonly remove: () => void;
}

/** Creates a host with SSH on port 22. @param firewall ports that do not answer from outside. */
export function door(
  by: 'service' | 'socket' = 'service',
  firewall: readonly number[] = [],
  wish: number = 22322,
): Door {
  const host = interruptible({
    ...Object.fromEntries(Object.entries(PROGRAMS).map(([name, text]) => [name, `${COMMON}${text}`])),
    ...Object.fromEntries(OWN.map((name) => [name, `exec /usr/bin/${name} "$@"`])),
  });
  const { at, shell } = host;
  const put = (path: string, text: string): void => {
    mkdirSync(join(at(path), '..'), { recursive: true });
    writeFileSync(at(path), text);
  };
  for (const folder of ['etc/ssh/sshd_config.d', 'run/sshd', 'var/lib'])
    mkdirSync(at(folder), { recursive: true });
  put('etc/ssh/sshd_config', 'Include /etc/ssh/sshd_config.d/*.conf\n');
  put('listening', '22\n');
  put('other-ports', 'none\n');
  if (by === 'socket') put('socket', '');
  // Nothing changes here during a wait, so `sleep` returns immediately.
  writeFileSync(at('bin/sleep'), '#!/bin/sh\n', { mode: 0o755 });
  const facts: Partial<Facts> = { ssh: { by, login: 'root' } };
  const cluster = { ...HARBOUR, host: { ...HARBOUR.host, ssh: { port: wish } } };
  const steps = allSteps(scene(cluster, facts));
  const found = (id: string): Step => host.moved(stepIn(steps, id));
  const ports = (): readonly number[] =>
    readFileSync(at('listening'), 'utf8')
      .split('\n')
      .filter((line) => line !== '')
      .map(Number);
  return {
    step: found,
    run: (id, piece) => {
      const { status, stdout, stderr } = host.run(found(id), piece);
      return { status, text: `${stdout}${stderr}`.trim() };
    },
    interruptEverywhere: (id, piece, look) => host.interruptEverywhere(found(id), piece, look),
    listening: ports,
    reboot: () => {
      for (const gone of ['run', 'timer']) rmSync(at(gone), { recursive: true, force: true });
      mkdirSync(at('run'));
      shell(by === 'socket' ? 'systemctl restart ssh.socket' : 'systemctl reload-or-restart ssh.service');
      mkdirSync(at('run/sshd'), { recursive: true });
    },
    comeIn: (user, port) => {
      if (!ports().includes(port) || firewall.includes(port)) return false;
      put('run/landfall-ssh/proven', `${user} ${port}\n`);
      return true;
    },
    timeIsUp: () => {
      if (!existsSync(at('timer'))) return;
      rmSync(at('timer'));
      shell(`sh ${at('run/landfall-ssh/back')}`);
    },
    isArmed: () => existsSync(at('timer')),
    put,
    has: (path) => existsSync(at(path)),
    remove: host.remove,
  };
}
