import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { Firewall } from '../../src/model/firewall.ts';
import type { Step } from '../../src/steps/base/step.ts';
import { interruptible, type Piece } from './interruptible.ts';
import { allSteps, HARBOUR, scene, stepIn } from './scene.ts';

/*
 * A model of a host's firewall: the files on its disk, the rules in its kernel, and a timer. nft and systemd are stand-ins on the
 * PATH. Everything else is this machine's own.
 */

const PROGRAMS: Readonly<Record<string, string>> = {
  nft: `
    case "$*" in
      '-f '*) if grep -q 198.51.100.99 "$2"; then echo "$2:1:1-2: Error: nonsense"; exit 1; fi; /bin/cp "$2" "$H/kernel" ;;
      *'list table'*) /bin/cat "$H/kernel" 2>/dev/null ;;
      'delete table'*) /bin/rm "$H/kernel" ;;
    esac`,
  unshare: 'shift 4; /bin/cat "$1"',
  systemctl: `
    case "$*" in
      'stop landfall-firewall-back.timer') /bin/rm -f "$H/timer" ;;
      *'enable --now landfall-firewall.service') : >"$H/enabled"; [ -e "$H/active" ] || "$H/bin/nft" -f "$H/etc/landfall/firewall.nft"; : >"$H/active" ;;
      *'disable --now landfall-firewall.service') /bin/rm -f "$H/enabled" "$H/active" ;;
      'show -p ActiveState,UnitFileState'*)
        if [ -e "$H/active" ]; then echo ActiveState=active; else echo ActiveState=inactive; fi
        if [ -e "$H/enabled" ]; then echo UnitFileState=enabled; else echo UnitFileState=disabled; fi ;;
    esac`,
  'systemd-run': 'echo armed >"$H/timer"',
};

/** Programs that only change files. They are counted too, so that a test can interrupt a step before each of them. */
const OWN = ['mv', 'rm', 'cp', 'cat', 'chmod', 'sync'];

/** The modeled host. */
export interface Gate {
  readonly run: (id: string, piece: Piece) => { readonly status: number | null; readonly text: string };
  /** Interrupts the change of a step before each program that it calls. Returns the number of calls. */
  readonly interruptEverywhere: (id: string, look: (cut: number) => void) => number;
  readonly right: (id: string) => boolean;
  /** Returns the rules in the kernel; empty if there are none. */
  readonly kernel: () => string;
  readonly setKernel: (text: string) => void;
  readonly reboot: () => void;
  /** Logs in from outside, which leaves a mark on the host. */
  readonly comeIn: () => void;
  /** Lets the timer expire. */
  readonly timeIsUp: () => void;
  readonly isArmed: () => boolean;
  readonly has: (path: string) => boolean;
  /** Changes the firewall settings in cluster.yaml. */
  readonly wish: (firewall: Firewall) => void;
  /** Saves the state of the host. Returns a function that restores it. */
  readonly keep: () => () => void;
  readonly remove: () => void;
}

/** Creates a host without firewall rules. */
export function gate(first: Firewall): Gate {
  const host = interruptible({
    ...PROGRAMS,
    ...Object.fromEntries(OWN.map((name) => [name, `exec /bin/${name} "$@"`])),
  });
  const { at, shell } = host;
  for (const folder of ['etc/systemd/system', 'run', 'var/lib']) mkdirSync(at(folder), { recursive: true });
  const stepsFor = (firewall: Firewall): readonly Step[] => allSteps(scene({ ...HARBOUR, firewall }));
  let steps = stepsFor(first);
  const found = (id: string): Step => host.moved(stepIn(steps, id));
  const run: Gate['run'] = (id, piece) => {
    const { status, stdout, stderr } = host.run(found(id), piece);
    return { status, text: `${piece === 'read' ? stdout : stdout + stderr}`.trim() };
  };
  return {
    run,
    interruptEverywhere: (id, look) => host.interruptEverywhere(found(id), 'make', look),
    right: (id) => run(id, 'read').text === found(id).want,
    kernel: () => (existsSync(at('kernel')) ? readFileSync(at('kernel'), 'utf8') : ''),
    setKernel: (text) => writeFileSync(at('kernel'), text),
    reboot: () => {
      for (const gone of ['run', 'timer', 'kernel', 'active'])
        rmSync(at(gone), { recursive: true, force: true });
      mkdirSync(at('run'));
      if (existsSync(at('enabled'))) shell('systemctl enable --now landfall-firewall.service');
    },
    comeIn: () => writeFileSync(at('run/landfall-firewall/proven'), ''),
    timeIsUp: () => {
      if (!existsSync(at('timer'))) return;
      rmSync(at('timer'));
      shell(`sh ${at('run/landfall-firewall/back')}`);
    },
    isArmed: () => existsSync(at('timer')),
    has: (path) => existsSync(at(path)),
    wish: (other) => {
      steps = stepsFor(other);
    },
    keep: host.keep,
    remove: host.remove,
  };
}
