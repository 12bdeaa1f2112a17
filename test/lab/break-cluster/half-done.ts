import { beforeAll, describe, expect, test } from 'vitest';
import { breakLab } from '../../../src/lab/break.ts';
import type { Lab } from '../../../src/lab/spec.ts';
import type { Finding, Plan } from '../../../src/plan/plan.ts';
import { THOROUGH } from '../../thorough.ts';
import { type Desk, type Ended, landfall, said, start, well, wellOnHost } from '../harness.ts';
import { eventually } from '../live.ts';
import { differences, snapshot } from '../snapshot.ts';

/*
 * kubeadm init is killed in each of its phases, one after the other on the same host. Each attempt finds what the one before has left, and
 * gets one phase further. Nothing is reset, so the cluster must end with the CAs that were created first.
 */

const HOST = 'cp-0';
const PKI = '/etc/kubernetes/pki';

let lab: Lab;
let place: Desk;

const onIt = (script: string): Promise<string> => wellOnHost(lab, HOST, script);

/** The steps that do not match, with their findings. */
async function open(...only: readonly string[]): Promise<ReadonlyMap<string, Finding>> {
  const ended = await landfall(place, 'plan', '--json', '--exit-code', ...only.flatMap((o) => ['--only', o]));
  const plan = JSON.parse(ended.stdout) as Plan;
  const findings = plan.hosts.flatMap((h) => h.findings).filter((f) => f.forecast !== 'right');
  expect(ended.status, said(ended)).toBe(findings.length === 0 ? 0 : 3);
  return new Map(findings.map((f) => [f.step, f]));
}

/** Waits until the host is prepared. After a power cut, chrony first has to ask its servers. */
async function prepared(): Promise<void> {
  await eventually('the host to be prepared', async () =>
    (await open('prepare')).size === 0 ? true : undefined,
  );
}

/** The checksums of complete CAs and service account keys. Landfall must never create these again. */
async function authorities(): Promise<ReadonlyMap<string, string>> {
  const text = await onIt(
    `cd ${PKI} 2>/dev/null || exit 0
    whole() { [ -e "$1" ] && tail -n 1 "$1" | grep -q -e '-----END'; }
    for pair in ca.key,ca.crt front-proxy-ca.key,front-proxy-ca.crt etcd/ca.key,etcd/ca.crt sa.key,sa.pub; do
      if whole "\${pair%,*}" && whole "\${pair#*,}"; then sha256sum "\${pair%,*}" "\${pair#*,}"; fi
    done`,
  );
  const lines = text.split('\n').filter((line) => line !== '');
  return new Map(lines.map((line) => [line.split(/\s+/)[1] ?? '', line.split(/\s+/)[0] ?? '']));
}

/** What is killed. `kubeadm`: only kubeadm. `everything`: also landfall and all its work on the host. `power`: the host loses power. */
type Way = 'kubeadm' | 'everything' | 'power';

/** A phase of kubeadm, the line of its output at which it is killed, and how. */
type Death = readonly [phase: string, line: string, way: Way];

/** CI skips these interruptions. Each leaves the host in a state similar to that of another one. */
const similar = (...deaths: readonly Death[]): readonly Death[] => (THOROUGH ? deaths : []);

const FIRST: readonly Death[] = [
  ['preflight', '[preflight] Running pre-flight checks', 'kubeadm'],
  ['certs', '[certs] Generating "apiserver" certificate', 'everything'],
  ...similar(['certs', '[certs] Generating "etcd/ca" certificate', 'kubeadm']),
  ['certs', '[certs] Generating "sa" key', 'power'],
  ['kubeconfig', '[kubeconfig] Writing "super-admin.conf"', 'kubeadm'],
];
const TORN: Death = ['etcd', '[etcd] Creating static Pod manifest', 'everything'];
const LATER: readonly Death[] = [
  ...similar(
    [
      'control-plane',
      '[control-plane] Creating static Pod manifest for "kube-controller-manager"',
      'kubeadm',
    ],
    ['kubelet-start', '[kubelet-start] Writing kubelet configuration', 'everything'],
  ),
  ['wait-control-plane', '[control-plane-check] Checking kube-', 'kubeadm'],
  ...similar(
    ['upload-config', '[upload-config] Storing the configuration', 'everything'],
    ['mark-control-plane', '[mark-control-plane] Marking the node', 'kubeadm'],
    ['bootstrap-token', '[bootstrap-token] Configuring', 'everything'],
    ['kubelet-finalize', '[kubelet-finalize] Updating', 'kubeadm'],
  ),
  ['addon', '[addons] Applied essential addon: CoreDNS', 'everything'],
];

/**
 * A stand-in for kubeadm on the host. It kills the real kubeadm at the line in /run/kill-at, and writes the output so far to /run/killed.
 * Unless only kubeadm is to be killed, it then waits until the test kills it too.
 */
const GUARD = String.raw`#!/usr/bin/perl
exec '/usr/bin/kubeadm.guarded', @ARGV if $ARGV[0] ne 'init' || !open(my $f, '<', '/run/kill-at');
my ($line, $way) = map { chomp; $_ } <$f>;
unlink '/run/kill-at';
$| = 1;
my $pid = open(my $said, '-|', '/usr/bin/kubeadm.guarded', @ARGV) or die $!;
my ($all, @real) = ('');
while (<$said>) {
  $all .= $_;
  # On a lab host kubeadm is a child of a script that gives it a flag more.
  if (!@real) { open(my $c, '<', "/proc/$pid/task/$pid/children"); @real = split ' ', <$c> // ''; @real = (0) if !@real; }
  if (index($_, $line) >= 0) {
    kill 'KILL', grep({ $_ } @real), $pid;
    print;
    open(my $out, '>', '/run/killed.new'); print $out $all; close $out;
    rename '/run/killed.new', '/run/killed';
    sleep 600 if $way ne 'kubeadm';
    exit 137;
  }
  print;
}
close $said;
exit $? >> 8;
`;

/** Runs apply until kubeadm prints a line, and then kills what `way` says. Returns what kubeadm had printed. */
async function killAt(line: string, way: Way): Promise<{ printed: string; ended: Ended }> {
  await onIt(`rm -f /run/killed; printf '%s\\n' '${line}' '${way}' >/run/kill-at`);
  const { child, ended } = start(place, ['apply', '--yes', '--json', '--only', 'control-plane']);
  if (way === 'kubeadm') return { ended: await ended, printed: await onIt('cat /run/killed') };
  const printed = await onIt(
    'timeout 300 sh -c "until [ -e /run/killed ]; do sleep 0.1; done"; cat /run/killed',
  );
  child.kill('SIGKILL');
  if (way === 'everything') await onIt("systemctl kill --kill-whom=all --signal=KILL 'landfall-*'");
  else for (const is of ['power-loss', 'start'] as const) await breakLab(lab.name, { is, host: HOST });
  return { ended: await ended, printed };
}

/** Creates the cluster of a new host, with an interruption at each stage. */
export function halfDoneTests(madeLab: () => Lab, madePlace: () => Desk): void {
  beforeAll(() => {
    [lab, place] = [madeLab(), madePlace()];
  });

  describe('a power cut soon after the first changes', () => {
    test('empties neither the saved original files nor the mark with the name of the cluster', async () => {
      await onIt('cp /etc/hosts /root/hosts; sync /root/hosts');
      await well(place, 'apply', '--yes', '--only', 'prepare');
      const noted = (): Promise<string> =>
        onIt(`
        cd /var/lib/landfall/before
        cmp etc/hosts /root/hosts
        sha256sum etc/hosts folders packages sysctls /etc/kubernetes/landfall/cluster`);
      // Write a later file that does reach the disk, as the data of etcd do.
      const before = await onIt('dd if=/dev/zero of=/root/later count=1 conv=fsync status=none').then(noted);
      for (const is of ['power-loss', 'start'] as const) await breakLab(lab.name, { is, host: HOST });
      expect(await noted()).toBe(before);
      await prepared();
    });
  });

  describe('an incomplete cluster that Landfall did not create', () => {
    const parts = [
      'preflight',
      'prepare',
      'packages',
      'runtime',
      'control-plane/kubeadm-config',
      'control-plane/images',
    ];

    beforeAll(async () => {
      await well(place, 'apply', '--yes', ...parts.flatMap((part) => ['--only', part]));
    });

    test('is refused by apply, which explains why and changes nothing', async () => {
      const ours = '/etc/kubernetes/landfall';
      await onIt(`
      cp -a ${ours} /root/landfall.kept
      sed 's/clusterName: .*/clusterName: theirs/' ${ours}/kubeadm.yaml >/root/theirs.yaml
      rm -r ${ours}
      for part in 'certs all' 'kubeconfig all' 'etcd local'; do kubeadm init phase $part --config /root/theirs.yaml >/dev/null 2>&1; done`);
      try {
        const before = await snapshot(lab, HOST, false);
        const found = await open();
        expect(found.get('preflight/other-cluster')?.reading).toMatch(
          /^a cluster Landfall did not create: .*admin\.conf/,
        );
        const apply = await landfall(place, 'apply', '--yes');
        expect(apply.status, said(apply)).toBe(1);
        expect(apply.stderr.replaceAll(/\s+/g, ' ')).toContain('installed here without Landfall');
        expect(apply.stderr).toContain('kubeadm reset');
        const init = await landfall(place, 'apply', '--yes', '--only', 'control-plane/init');
        expect(init.status, said(init)).toBe(1);
        expect(init.stderr.replaceAll(/\s+/g, ' ')).toContain(
          'this host has a control plane that Landfall did not create',
        );
        expect(differences(before, await snapshot(lab, HOST, false))).toEqual([]);
      } finally {
        await onIt(
          `cd /etc/kubernetes; rm -rf pki manifests/* ./*.conf; mv /root/landfall.kept ${ours}; rm /root/theirs.yaml`,
        );
      }
      expect((await open('preflight', 'prepare')).size).toBe(0);
    });
  });

  describe('kubeadm init', () => {
    let whole: ReadonlyMap<string, string> = new Map();

    beforeAll(async () => {
      await onIt(`
      mv /usr/bin/kubeadm /usr/bin/kubeadm.guarded
      cat >/usr/bin/kubeadm <<'END'
${GUARD}END
      chmod 0755 /usr/bin/kubeadm; sync`);
    });

    /** Kills kubeadm. plan must then recognize the incomplete control plane, and no CA may have changed. */
    async function dies(...[phase, line, way]: Death): Promise<void> {
      const { ended, printed } = await killAt(line, way);
      expect(ended.status, said(ended)).toBe(way === 'kubeadm' ? 1 : null);
      expect(printed.trimEnd().split('\n').at(-1)).toContain(line);
      if (way === 'power') await prepared();
      const found = await open('preflight', 'prepare', 'control-plane');
      // Later steps, such as those of the endpoint, are still unknown.
      const others = [...found].filter(
        ([step, f]) => !step.startsWith('control-plane/') && f.forecast !== 'unknown',
      );
      expect(others.map(([step]) => step)).toEqual([]);
      const init = found.get('control-plane/init');
      if (found.has('control-plane/no-torn-files')) expect(init?.forecast).toBe('unknown');
      else expect(init?.reading).toMatch(phase === 'preflight' ? /^no cluster$/ : /^incomplete, missing: \S/);
      const now = await authorities();
      // After a power loss, Landfall may create files again that had not reached the disk. Nothing has used them yet.
      if (way !== 'power')
        for (const [path, sum] of whole) expect([path, now.get(path)]).toEqual([path, sum]);
      whole = now;
      console.log(`${phase}, ${way}: ${found.get('control-plane/no-torn-files')?.reading ?? init?.reading}`);
    }

    test.each(FIRST)('killed in its phase %s at %s (%s)', dies);

    test('killed in its phase etcd after files were truncated: apply creates only these again', async () => {
      await onIt(
        `cd /etc/kubernetes; truncate -s 100 pki/apiserver.key; : >pki/etcd/peer.crt; truncate -s 300 admin.conf`,
      );
      const others = (): Promise<string> =>
        onIt(
          `cd ${PKI}; find . -type f ! -path './apiserver.*' ! -path './etcd/peer.*' -exec sha256sum {} + | sort`,
        );
      const [before, found] = [await others(), await open('control-plane')];
      expect(found.get('control-plane/no-torn-files')?.reading.split(/\s+/).sort()).toEqual([
        'admin.conf',
        'apiserver',
        'etcd/peer',
      ]);
      await dies(...TORN);
      expect(await others()).toBe(before);
      expect((await open('control-plane')).has('control-plane/no-torn-files')).toBe(false);
    });

    test.each(LATER)('killed in its phase %s at %s (%s)', dies);

    test('killed again and again: apply completes the cluster with the CAs that were created first', async () => {
      await onIt('mv /usr/bin/kubeadm.guarded /usr/bin/kubeadm');
      await well(place, 'apply', '--yes', '--no-proof');
      expect((await open()).size).toBe(0);
      expect(await authorities()).toEqual(whole);
      expect(whole.size).toBe(8);
    });
  });
}
