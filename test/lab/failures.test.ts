import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { breakLab } from '../../src/lab/break.ts';
import type { Fault } from '../../src/lab/fault.ts';
import type { Lab } from '../../src/lab/spec.ts';
import type { RunEvent } from '../../src/run/event.ts';
import {
  cleared,
  clusterYaml,
  type Desk,
  desk,
  freshLab,
  landfall,
  put,
  start,
  well,
  wellOnHost,
} from './harness.ts';
import { holds } from './held-lock.ts';
import { live, wellAgain } from './live.ts';
import { during, expectTold, message, type Told } from './told.ts';
import { THOROUGH } from '../thorough.ts';

/*
 * Failures that users meet, caused for real. Each has a message of its own, a remedy and the right exit code, and shows no stack trace.
 * They happen on one host before it has a cluster. Each test repairs the cause afterwards.
 */

const NAME = 'test-failures';
const HOST = 'cp-0';

/** A swap file. A lab host has its own /proc/swaps in place of the machine's. This removes it, because the real one must show the file. */
const SWAP = {
  by: 'umount /proc/swaps 2>/dev/null || :; dd if=/dev/zero of=/swapfile bs=1M count=8 status=none; chmod 600 /swapfile; mkswap -q /swapfile; swapon /swapfile',
  mend: 'swapoff /swapfile; rm -f /swapfile; [ ! -e /run/lab-swaps ] || mount --bind /run/lab-swaps /proc/swaps',
};

let lab: Lab;
let place: Desk;

beforeAll(async () => {
  lab = await freshLab(NAME);
  place = desk();
  put(place, 'cluster.yaml', clusterYaml(lab));
});

afterAll(() => cleared(NAME, place));

const byHand = (script: string): Promise<string> => wellOnHost(lab, HOST, script);
const fault = (one: Fault): Promise<string> => breakLab(NAME, one);

/** Writes a changed copy of the lab's cluster.yaml. */
const variant = (name: string, change: (text: string) => string): string =>
  put(place, name, change(clusterYaml(lab)));

describe('the command line, without a host', () => {
  test.each<[string, readonly string[], Told]>([
    ['an unknown flag', ['plan', '--frobnicate'], { exit: 2, code: 'usage', says: /no flag --frobnicate/ }],
    ['an unknown command', ['aplly'], { exit: 2, code: 'usage', says: /did you mean apply/ }],
    [
      'a flag without its value',
      ['plan', '--only'],
      { exit: 2, code: 'usage', says: /--only needs a value/ },
    ],
    [
      'a word too many',
      ['plan', 'a', 'b'],
      { exit: 2, code: 'usage', says: /"a" is an unexpected argument/ },
    ],
    [
      'no cluster file',
      ['plan', '-f', 'nope.yaml'],
      { exit: 2, code: 'file/missing', says: /landfall init/ },
    ],
    [
      'a folder as cluster file',
      ['plan', '-f', '/'],
      { exit: 2, code: 'file/directory', says: /is a directory/ },
    ],
    ['an empty cluster file', ['plan', '-f', '/dev/null'], { exit: 2, code: 'file/empty', says: /is empty/ }],
    [
      'a saved plan that is not there',
      ['apply', 'no.plan'],
      { exit: 2, code: 'plan/file', says: /plan --out/ },
    ],
    ['a yes nobody can give', ['apply'], { exit: 2, code: 'ask/nobody', says: /apply --yes/ }],
    [
      'a part nothing has, before anything is asked',
      ['apply', '--only', 'nonsense'],
      { exit: 2, code: 'only/unknown', says: /landfall explain lists them all/ },
    ],
    [
      'a node nothing has',
      ['apply', '--node', 'nonsense'],
      { exit: 2, code: 'node/unknown', says: /one of: cp-0/ },
    ],
    [
      'a name nobody can type',
      ['reset'],
      { exit: 2, code: 'reset/unsure', says: /--cluster test-failures --yes/ },
    ],
  ])('%s', async (_, args, told) => {
    expectTold(await landfall(place, ...args), told);
  });

  test('a cluster.yaml that is not YAML, and one that is not UTF-8', async () => {
    put(place, 'torn.yaml', 'a: [');
    expectTold(await landfall(place, 'plan', '-f', 'torn.yaml'), {
      exit: 2,
      code: 'yaml/syntax',
      says: /torn\.yaml:1:4/,
    });
    writeFileSync(join(place.dir, 'latin.yaml'), Buffer.from('name: caf\xe9\n', 'latin1'));
    expectTold(await landfall(place, 'plan', '-f', 'latin.yaml'), {
      exit: 2,
      code: 'file/not-utf8',
      says: /iconv/,
    });
  });

  test('XDG folders in which Landfall cannot create folders', async () => {
    // Landfall can put its sockets elsewhere, but not its history. Without a history it does not start.
    const sockets = { ...place, env: { ...place.env, XDG_RUNTIME_DIR: '/proc' } };
    expect((await landfall(sockets, 'plan', '--only', 'preflight/root', '--exit-code')).status).toBe(0);
    const state = { ...place, env: { ...place.env, XDG_STATE_HOME: '/proc' } };
    const told = { exit: 1, code: 'file/system', says: /\/proc\/landfall .*folders cannot be created there/ };
    expectTold(await landfall(state, 'lab', 'up', '--name', 'test-failures-proc'), told);
    const file = variant('away.yaml', (text) =>
      text.replace(/^lab: .*$/m, `ssh: { config: ${lab.sshConfig} }`),
    );
    expectTold(await landfall(state, 'apply', '--yes', '-f', file, '--only', 'prepare'), told);
    expect((await byHand('ls -d /var/lib/landfall 2>/dev/null || :')).trim()).toBe('');
  });

  test('an output file that Landfall cannot write', async () => {
    expectTold(await landfall(place, 'runbook', '--out', '/dev/null/book.md'), {
      exit: 1,
      code: 'file/system',
      says: /\/dev\/null\/book\.md .*a file, not a folder/,
    });
  });

  test('landfall ends with 0 when the reader of its output has closed the pipe', async () => {
    const main = resolve('dist/bin/main.js');
    const child = spawn(
      'sh',
      ['-c', `{ "$1" "$2" runbook; echo "ended with $?" >&2; } | head -n 1`, 'sh', process.execPath, main],
      {
        cwd: place.dir,
        env: place.env,
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    let said = '';
    let read = '';
    child.stdout.on('data', (chunk) => (read += chunk));
    child.stderr.on('data', (chunk) => (said += chunk));
    await new Promise((done) => child.on('close', done));
    expect(read.split('\n')).toHaveLength(2);
    expect(said).toBe('ended with 0\n');
  });

  test('no HOME, a narrow terminal, and a locale without Unicode', async () => {
    const { HOME: _, ...homeless } = place.env;
    expect((await landfall({ ...place, env: homeless }, 'validate')).status).toBe(0);
    const narrow = { ...place, env: { ...place.env, COLUMNS: '40', LC_ALL: 'C' } };
    const ended = await landfall(narrow, 'plan', '-f', 'nope.yaml');
    expectTold(ended, { exit: 2, code: 'file/missing', says: /nope\.yaml/ });
    expect(ended.stderr).not.toMatch(/[^\n\x20-\x7e]/);
  });
});

describe('the connection to the host', () => {
  test.each<[string, (text: string) => string, Told]>([
    [
      'nothing listens on the port',
      (text) => `${text}ssh: { port: 2222 }\n`,
      { exit: 4, code: 'ssh/unreachable', says: /refuses the connection.*ssh\.port in cluster\.yaml/ },
    ],
    [
      'nobody has the name',
      (text) => text.replace(/address: [\d.]+/, 'address: no-such-host.invalid'),
      { exit: 4, code: 'ssh/unreachable', says: /its name cannot be resolved/ },
    ],
    [
      'nobody has the address',
      (text) => text.replace(/address: ([\d.]+)\.\d+/, 'address: $1.99'),
      { exit: 4, code: 'ssh/unreachable', says: /\.99/ },
    ],
    [
      'the key is refused',
      (text) => `${text}ssh: { user: backup }\n`,
      { exit: 4, code: 'ssh/key-refused', says: /offered: .*SHA256:.*authorized_keys/ },
    ],
    [
      'sudo wants a password',
      (text) => `${text}ssh: { user: deploy }\n`,
      { exit: 4, code: 'ssh/sudo-password', says: /requires a password from deploy.*NOPASSWD/ },
    ],
  ])('%s', async (what, change, told) => {
    const file = variant(`${what.replaceAll(' ', '-')}.yaml`, change);
    expectTold(await landfall(place, 'plan', '-f', file), told);
  });

  test('a user without sudo rights, and a host without sudo', async () => {
    const file = variant('plain.yaml', (text) => `${text}ssh: { user: plain }\n`);
    await byHand(
      'useradd -m -s /bin/bash plain; install -d -m 700 -o plain -g plain ~plain/.ssh; install -m 600 -o plain -g plain /root/.ssh/authorized_keys ~plain/.ssh/authorized_keys',
    );
    await during(
      async () => undefined,
      () =>
        byHand(
          '[ ! -e /usr/bin/sudo.away ] || mv /usr/bin/sudo.away /usr/bin/sudo; userdel -r plain 2>/dev/null',
        ),
      async () => {
        expectTold(await landfall(place, 'plan', '-f', file), {
          exit: 4,
          code: 'ssh/sudo-password',
          says: /plain is in none of the usual groups/,
        });
        await byHand('mv /usr/bin/sudo /usr/bin/sudo.away');
        expectTold(await landfall(place, 'plan', '-f', file), {
          exit: 4,
          code: 'ssh/no-sudo',
          says: /sudo is not installed.*apt-get install sudo/,
        });
      },
    );
  });

  test('an unknown host key, and a changed host key', async () => {
    const folder = join(place.dir, 'keys');
    mkdirSync(folder);
    const config = readFileSync(lab.sshConfig, 'utf8');
    const known = /UserKnownHostsFile "?([^"\n]+)"?/.exec(config)?.[1] ?? '';
    const mine = join(folder, 'known_hosts');
    writeFileSync(join(folder, 'config'), config.replaceAll(known, mine));
    const file = variant('keys.yaml', (text) => `${text}ssh: { config: ${join(folder, 'config')} }\n`);
    writeFileSync(mine, '');
    expectTold(await landfall(place, 'plan', '-f', file), {
      exit: 4,
      code: 'ssh/host-key-unknown',
      says: /landfall hosts trust/,
    });
    const other = readFileSync(known, 'utf8').replaceAll(/(ssh-ed25519 \S{30})\S{4}/g, '$1AAAA');
    writeFileSync(mine, other);
    expectTold(await landfall(place, 'plan', '-f', file), {
      exit: 4,
      code: 'ssh/host-key-changed',
      says: /known_hosts/,
    });
  });

  test('the host is off', async () => {
    await during(
      () => fault({ is: 'power-cut', host: HOST }),
      () => fault({ is: 'start', host: HOST }),
      async () =>
        expectTold(await landfall(place, 'plan'), {
          exit: 4,
          code: 'ssh/unreachable',
          says: /cannot be reached: (there is no route to it|no answer).*through: nsenter/,
        }),
    );
  });

  // Landfall gives up after a minute. transport/loss.test.ts tests lost connections faster.
  test.runIf(THOROUGH)('the network link fails during a plan', async () => {
    // A stand-in for dpkg-query that hangs, so that plan still runs when the link fails. It deletes itself first, so that it hangs only
    // once.
    const slow = '/usr/local/sbin/dpkg-query';
    await byHand(
      `printf '%s\\n' '#!/bin/sh' 'rm "$0"; echo $$ >/run/in-a-plan' 'exec sleep 300' >${slow}; chmod +x ${slow}`,
    );
    await during(
      async () => undefined,
      async () => {
        await fault({ is: 'link-up', host: HOST });
        // The host needs a moment until its neighbors find it again.
        await wellAgain(lab, HOST);
        await byHand(`kill "$(cat /run/in-a-plan)" || :; rm -f ${slow} /run/in-a-plan`);
      },
      async () => {
        const { ended } = start(place, ['plan', '--only', 'packages']);
        await wellAgain(lab, HOST, '[ -s /run/in-a-plan ]');
        await fault({ is: 'link-down', host: HOST });
        expectTold(await ended, {
          exit: 4,
          code: 'ssh/unreachable',
          says: /cannot be reached: (there is no route to it|no answer)/,
        });
      },
    );
    expect((await well(place, 'plan', '--only', 'preflight/root', '--exit-code')).status).toBe(0);
  });
});

/** Shell that starts a service which listens on a port or a socket. */
const listens = (unit: string, what: string): string =>
  `systemd-run -q --unit=${unit} --collect perl -MIO::Socket::INET -MIO::Socket::UNIX -e 'my $s = ${what} or die; sleep 1000'`;

describe('the repositories, before Landfall chooses versions', () => {
  test.each<[string, Fault, RegExp]>([
    ['all are down', { is: 'depot-down' }, /Connection refused/],
    ['one has no such folder', { is: 'depot-missing', pattern: 'pkgs.k8s.io' }, /404 .*releases/],
    [
      'one is out of order',
      { is: 'depot-unavailable', pattern: 'download.opensuse.org' },
      /503 .*overloaded or has failed/,
    ],
  ])('%s', async (_, wrong, says) => {
    await during(
      () => fault(wrong),
      () => fault({ is: 'heal' }),
      async () => expectTold(await landfall(place, 'plan'), { exit: 4, code: 'facts/repository', says }),
    );
    // plan has not written a landfall.lock.
    expect((await landfall(place, 'apply', 'landfall.lock')).status).toBe(2);
  });
});

describe('the host, before any change', () => {
  /** Problems that exist at the same time: the step that reports each, how to cause it, how to repair it, and its message. */
  const WRONG: readonly [string, string, string, RegExp][] = [
    [
      'preflight/ports',
      listens('squatter', 'IO::Socket::INET->new(LocalPort => 6443, Listen => 1)'),
      'systemctl stop squatter',
      /port 6443: perl.*ss -ltnp/,
    ],
    [
      'preflight/other-cluster',
      'mkdir -p /etc/kubernetes/pki; echo other >/etc/kubernetes/pki/ca.crt',
      'rm -rf /etc/kubernetes',
      /did not create: \/etc\/kubernetes\/pki\/ca\.crt.*kubeadm reset/,
    ],
    [
      'preflight/other-runtime',
      `mkdir -p /run/containerd; ${listens('other-runtime', 'IO::Socket::UNIX->new(Local => "/run/containerd/containerd.sock", Listen => 1)')}`,
      'systemctl stop other-runtime; rm -rf /run/containerd',
      /containerd\.sock.*apt-get purge/,
    ],
    [
      'preflight/cgroup',
      'cp -a /etc/landfall-lab /root/kept-lab; sed -i /^cgroup-v1/d /etc/landfall-lab',
      'mv /root/kept-lab /etc/landfall-lab',
      /unified_cgroup_hierarchy/,
    ],
    ['preflight/disk', '', '', /MiB free of.*du -xh/],
  ];

  test('apply reports all problems at once, each with its remedy, and changes nothing', async () => {
    const hasV1 = (await byHand('grep -c ^cgroup-v1 /etc/landfall-lab || :')).trim() !== '0';
    const wrong = WRONG.filter(([code]) => code !== 'preflight/cgroup' || hasV1);
    await during(
      async () => {
        await byHand(wrong.map(([, by]) => by).join('\n'));
        await fault({ is: 'disk-full', host: HOST });
      },
      async () => {
        await fault({ is: 'disk-free', host: HOST });
        await byHand(wrong.map(([, , mend]) => mend).join('\n'));
      },
      async () => {
        const ended = await landfall(place, 'apply', '--yes');
        for (const [code, , , says] of wrong) expectTold(ended, { exit: 1, code, says });
        expect(ended.stderr.match(/^error\[/gm)).toHaveLength(wrong.length);
        expect(ended.stderr).toContain('Nothing was changed');
        expect((await byHand('ls -d /var/lib/landfall 2>/dev/null || :')).trim()).toBe('');
      },
    );
    expect((await well(place, 'plan', '--only', 'preflight')).status).toBe(0);
  });

  test.each<[string, string, string, RegExp]>([
    ['preflight/swap', SWAP.by, SWAP.mend, /swap on .*swapoff -a.*fstab/],
    ['names/hostname', 'hostname localhost', `hostname ${HOST}`, /hostnamectl hostname cp-0/],
  ])(
    'apply stops at a wrong setting that cluster.yaml leaves to the administrator: %s',
    async (code, by, mend, says) => {
      await during(
        async () => {
          put(place, 'cluster.yaml', clusterYaml(lab, 'host: { swap: refuse, hostname: keep }\n'));
          await byHand(by);
        },
        async () => {
          put(place, 'cluster.yaml', clusterYaml(lab));
          await byHand(mend);
        },
        async () =>
          expectTold(await landfall(place, 'apply', '--yes', '--only', code), { exit: 1, code, says }),
      );
    },
  );
});

describe('during apply', () => {
  const packages = ['apply', '--yes', '--only', 'prepare', '--only', 'packages'] as const;

  test.each<[string, Fault, Told]>([
    [
      'a repository is out of order',
      { is: 'depot-unavailable', pattern: 'pkgs.k8s.io' },
      { exit: 1, code: 'packages/kubernetes-key', says: /503 .*overloaded or has failed/ },
    ],
    [
      'a signature is bad',
      { is: 'depot-unsigned', pattern: 'pkgs.k8s.io' },
      { exit: 1, code: 'packages/known', says: /BADSIG.*may change what is downloaded/ },
    ],
    [
      'a package has the wrong checksum',
      { is: 'depot-corrupt', pattern: 'pkgs.k8s.io/*kubelet*' },
      { exit: 1, code: 'packages/installed', says: /Hash Sum mismatch.*mirror/ },
    ],
    [
      'a package is not there',
      { is: 'depot-missing', pattern: 'pkgs.k8s.io/*kubelet*' },
      { exit: 1, code: 'packages/installed', says: /404 .*apt-get update/ },
    ],
  ])('%s', async (_, wrong, told) => {
    await during(
      () => fault(wrong),
      () => fault({ is: 'heal' }),
      async () => expectTold(await landfall(place, ...packages), told),
    );
  });

  test('the disk fills up during an installation: apply continues when there is room again', async () => {
    const run = live(place, NAME, ...packages);
    await during(
      async () => {
        await run.first((e) => e.is === 'step' && e.step === 'packages/installed' && e.state === 'making');
        await fault({ is: 'disk-full', host: HOST });
      },
      () => fault({ is: 'disk-free', host: HOST }),
      async () =>
        expectTold(await run.ended, { exit: 1, code: 'packages/installed', says: /the disk is full.*df -h/ }),
    );
    await well(place, ...packages);
  });

  test('another program installs packages: apply names it, waits for it, and continues', async () => {
    const waiting = (step: string, lock: string) => (e: RunEvent) =>
      e.is === 'output' &&
      e.step === step &&
      /^waiting for process \d+ \(unattended-upgr\), which holds /.test(e.text) &&
      e.text.endsWith(lock);
    await during(
      () =>
        byHand(
          `apt-get -q -y --allow-change-held-packages purge kubectl >/dev/null; rm -f /var/lib/apt/lists/pkgs.k8s.io_*
          ${holds('lists-lock', '/var/lib/apt/lists/lock')}; ${holds('dpkg-lock', '/var/lib/dpkg/lock-frontend')}`,
        ),
      () => byHand('systemctl stop lists-lock dpkg-lock 2>/dev/null || :'),
      async () => {
        const run = live(place, NAME, ...packages);
        expect(await run.first(waiting('packages/known', '/var/lib/apt/lists/lock'))).toBeDefined();
        await byHand('systemctl stop lists-lock');
        expect(await run.first(waiting('packages/installed', '/var/lib/dpkg/lock-frontend'))).toBeDefined();
        await byHand('systemctl stop dpkg-lock');
        const ended = await run.ended;
        expect([ended.status, message(ended.stderr, 'packages/installed')]).toEqual([0, '']);
      },
    );
  });

  test.each<[string, string, string, string, RegExp]>([
    [
      'may not be changed by anybody (chattr +i)',
      'prepare/endpoint-name',
      'sed -i "/kept by Landfall/d" /etc/hosts; chattr +i /etc/hosts',
      'chattr -i /etc/hosts',
      /\/etc\/hosts.*Operation not permitted.*chattr \+i.*lsattr/,
    ],
    [
      'is a mount of its own',
      'prepare/endpoint-name',
      'sed -i "/kept by Landfall/d" /etc/hosts; cp /etc/hosts /run/hosts; mount --bind -o ro /run/hosts /etc/hosts',
      'umount /etc/hosts; rm -f /run/hosts',
      /\/etc\/hosts.*Device or resource busy.*is a mount point.*findmnt/,
    ],
    [
      'is in a folder that is mounted read-only',
      'packages/kubernetes-list',
      'rm -f /etc/apt/sources.list.d/kubernetes.list; mount --bind /etc/apt/sources.list.d /etc/apt/sources.list.d; mount -o remount,bind,ro /etc/apt/sources.list.d',
      'umount /etc/apt/sources.list.d',
      /Read-only file system.*findmnt -T/,
    ],
  ])('a file that Landfall writes %s', async (_, code, wrong, right, says) => {
    await during(
      () => byHand(wrong),
      () => byHand(right),
      async () =>
        expectTold(await landfall(place, 'apply', '--yes', '--only', code), { exit: 1, code, says }),
    );
    await well(place, 'apply', '--yes', '--only', code);
  });

  test('the registry does not have an image', async () => {
    await during(
      () => fault({ is: 'depot-missing', pattern: 'registry.k8s.io/coredns' }),
      () => fault({ is: 'heal' }),
      async () =>
        expectTold(await landfall(place, 'apply', '--yes'), {
          exit: 1,
          code: 'control-plane/images',
          says: /coredns.*does not have this image/,
        }),
    );
    await well(place, 'apply', '--yes', '--only', 'control-plane/images');
  });

  test.runIf(THOROUGH)('apply creates the cluster after all these failures', async () => {
    await well(place, 'apply', '--yes', '--no-proof');
    expect((await well(place, 'plan', '--exit-code')).status).toBe(0);
  });
});
