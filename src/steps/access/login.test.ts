import { afterEach, describe, expect, it, test } from 'vitest';
import { type Door, door } from '../../../test/steps/door.ts';

let open: Door[] = [];
afterEach(() => {
  for (const one of open) one.remove();
  open = [];
});

function at(...of: Parameters<typeof door>): Door {
  const one = door(...of);
  open.push(one);
  return one;
}

const BESIDE = 'login/port-beside';
const ALONE = 'login/port';
const WAYS = ['service', 'socket'] as const;

/** Timeout for tests that interrupt a port change before each program it calls, in milliseconds. */
const LONG = 300_000;

function right(one: Door, id: string): boolean {
  return one.run(id, 'read').text === one.step(id).want;
}

/** Changes the port with the steps of apply, in their order. Returns false if one fails. */
function move(one: Door): boolean {
  if (!right(one, BESIDE) && (one.run(BESIDE, 'make').status !== 0 || !right(one, BESIDE))) return false;
  if (right(one, ALONE)) return true;
  if (!one.comeIn('root', 22322)) return false;
  return one.run(ALONE, 'make').status === 0 && right(one, ALONE);
}

/** Restores the old port with the steps of reset, in their order. */
function moveBack(one: Door): boolean {
  const opened = one.run(ALONE, 'undo').status === 0;
  one.comeIn('root', 22);
  return opened && one.run(BESIDE, 'undo').status === 0;
}

describe.each(WAYS)('the SSH port of a host with an ssh %s', (by) => {
  it('changes, survives a reboot, and can be restored', () => {
    const one = at(by);
    expect(move(one)).toBe(true);
    expect([one.listening(), one.isArmed()]).toEqual([[22322], false]);
    // The next steps run sshd -T over the same connection, and sshd needs this folder.
    expect(one.has('run/sshd')).toBe(true);
    one.reboot();
    expect([one.listening(), right(one, BESIDE), right(one, ALONE)]).toEqual([[22322], true, true]);
    expect(moveBack(one)).toBe(true);
    expect(one.listening()).toEqual([22]);
    one.reboot();
    expect(one.listening()).toEqual([22]);
    expect(one.has('etc/ssh/sshd_config.d/00-landfall-port.conf')).toBe(false);
    expect(one.has('var/lib/landfall/ssh-ports')).toBe(false);
    for (const id of [BESIDE, ALONE]) expect(one.run(id, 'undo').status).toBe(0);
    expect(one.listening()).toEqual([22]);
  });

  it('keeps the old port open without a login through the new one', () => {
    const one = at(by, [22322]);
    expect(move(one)).toBe(false);
    expect([one.listening(), one.isArmed()]).toEqual([[22, 22322], true]);
    const made = one.run(ALONE, 'make');
    expect([made.status, one.listening()]).toEqual([1, [22, 22322]]);
    expect(made.text).toContain('no recent login from outside');
    one.timeIsUp();
    expect([one.listening(), one.has('run/landfall-ssh/armed')]).toEqual([[22], false]);
    expect(one.has('etc/ssh/sshd_config.d/00-landfall-port.conf')).toBe(false);
  });

  it('is not closed after a login through a different port', () => {
    const one = at(by);
    expect(one.run(BESIDE, 'make').status).toBe(0);
    expect(one.comeIn('root', 22)).toBe(true);
    const made = one.run(ALONE, 'make');
    expect([made.status, one.listening()]).toEqual([1, [22, 22322]]);
    expect(made.text).toContain('login used port 22, not 22322');
  });

  it('stays open on both ports if reset cannot log in through the old one', () => {
    const one = at(by);
    expect(move(one)).toBe(true);
    expect(one.run(ALONE, 'undo').status).toBe(0);
    expect(one.listening()).toEqual([22, 22322]);
    // Port 22 accepts no login, so the recorded login used the new port.
    one.comeIn('root', 22322);
    const undone = one.run(BESIDE, 'undo');
    expect([undone.status, one.listening()]).toEqual([1, [22, 22322]]);
    expect(undone.text).toContain('the new port stays open too');
    expect(one.has('var/lib/landfall/ssh-ports')).toBe(true);
  });

  it('does not change to a port that another program uses', () => {
    const one = at(by);
    one.put('others', '22322 nginx\n');
    const made = one.run(BESIDE, 'make');
    expect([made.status, made.text, one.listening()]).toEqual([1, 'port 22322 is used by nginx', [22]]);
    expect(one.isArmed()).toBe(false);
  });

  it('is restored immediately if sshd does not listen on the new port', () => {
    const one = at(by);
    // Another program takes the port right after the check.
    one.put('other-ports', '22322\n');
    const made = one.run(BESIDE, 'make');
    expect([made.status, one.listening(), one.isArmed()]).toEqual([1, [22], false]);
    expect(made.text).toContain('sshd listens on 22, not on 22 22322');
    expect(one.has('etc/ssh/sshd_config.d/00-landfall-port.conf')).toBe(false);
  });

  /** Interrupts a step before each program it calls and checks the state after that. */
  function cutEverywhere(
    before: (one: Door) => void,
    id: string,
    piece: 'make' | 'undo',
    look: (one: Door, cut: number) => void,
  ): number {
    const one = at(by);
    before(one);
    return one.interruptEverywhere(id, piece, (cut) => look(one, cut));
  }

  /** One of the two ports in cluster.yaml is open, now and after the timeout. */
  function letsIn(one: Door, cut: number): void {
    const known = [22, 22322];
    const now = one.listening();
    expect([cut, now.some((port) => known.includes(port))]).toEqual([cut, true]);
    one.timeIsUp();
    expect([cut, one.listening().some((port) => known.includes(port))]).toEqual([cut, true]);
  }

  it(
    'keeps the old port open, wherever opening the new one is interrupted; the next apply completes it',
    () => {
      const cuts = cutEverywhere(
        () => undefined,
        BESIDE,
        'make',
        (one, cut) => {
          expect([cut, one.listening()]).toEqual([cut, expect.arrayContaining([22])]);
          one.timeIsUp();
          expect([cut, one.listening()]).toEqual([cut, expect.arrayContaining([22])]);
          one.reboot();
          expect([cut, one.listening()]).toEqual([cut, expect.arrayContaining([22])]);
          expect([cut, move(one), one.listening()]).toEqual([cut, true, [22322]]);
        },
      );
      expect(cuts).toBeGreaterThan(10);
    },
    LONG,
  );

  it(
    'keeps one of the two ports open, wherever closing the old one is interrupted; the next apply completes it',
    () => {
      const begun = (one: Door): void => {
        expect(one.run(BESIDE, 'make').status).toBe(0);
        expect(one.comeIn('root', 22322)).toBe(true);
      };
      const cuts = cutEverywhere(begun, ALONE, 'make', (one, cut) => {
        letsIn(one, cut);
        one.reboot();
        letsIn(one, cut);
        expect([cut, move(one), one.listening(), one.isArmed()]).toEqual([cut, true, [22322], false]);
      });
      expect(cuts).toBeGreaterThan(10);
      // The same with a reboot, after which no timer runs.
      cutEverywhere(begun, ALONE, 'make', (one, cut) => {
        one.reboot();
        letsIn(one, cut);
        expect([cut, move(one), one.listening(), one.isArmed()]).toEqual([cut, true, [22322], false]);
      });
    },
    LONG,
  );

  it(
    'keeps a port open, wherever restoring the old one is interrupted; the next reset completes it',
    () => {
      const moved = (one: Door): void => expect(move(one)).toBe(true);
      const cutOpening = cutEverywhere(moved, ALONE, 'undo', (one, cut) => {
        expect([cut, one.listening()]).toEqual([cut, expect.arrayContaining([22322])]);
        one.reboot();
        expect([cut, one.listening()]).toEqual([cut, expect.arrayContaining([22322])]);
        expect([cut, moveBack(one), one.listening()]).toEqual([cut, true, [22]]);
      });
      const opened = (one: Door): void => {
        moved(one);
        expect(one.run(ALONE, 'undo').status).toBe(0);
        expect(one.comeIn('root', 22)).toBe(true);
      };
      const cutClosing = cutEverywhere(opened, BESIDE, 'undo', (one, cut) => {
        // The login through the old port succeeded, so cluster.yaml already contains port 22.
        expect([cut, one.listening()]).toEqual([cut, expect.arrayContaining([22])]);
        one.reboot();
        expect([cut, one.listening()]).toEqual([cut, expect.arrayContaining([22])]);
        expect([cut, moveBack(one), one.listening()]).toEqual([cut, true, [22]]);
      });
      expect(Math.min(cutOpening, cutClosing)).toBeGreaterThan(5);
    },
    LONG,
  );
});

test('the port is not changed if another file sets one, and the file is shown', () => {
  const one = at('service');
  one.put('etc/ssh/sshd_config', 'Include /etc/ssh/sshd_config.d/*.conf\nPort 22\n');
  expect(one.run('preflight/ssh-port-lines', 'read').text, 'in the preflight check').toMatch(
    /sshd_config:2:Port 22$/,
  );
  const made = one.run(BESIDE, 'make');
  expect([made.status, one.listening(), one.isArmed()]).toEqual([1, [22], false]);
  expect(made.text).toMatch(/sshd_config:2:Port 22$/);
  const clues = one.step(BESIDE).clues ?? [];
  expect(clues.find(({ match }) => match.test(made.text))?.means).toContain('another file sets a port');
});

test('sshd is left unchanged if its configuration is already invalid', () => {
  const one = at('service');
  one.put('broken', '');
  const made = one.run(BESIDE, 'make');
  expect([made.status === 0, one.listening(), one.isArmed()]).toEqual([false, [22], false]);
  expect(made.text).toContain('line 7: Bad configuration option');
});

test('the old port stays open if sshd ignores its configuration', () => {
  const one = at('service');
  one.put('deaf', '');
  expect(one.run(BESIDE, 'make').status).toBe(1);
  expect([one.listening(), one.isArmed()]).toEqual([[22], false]);
});
