import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseDocument } from 'yaml';
import { lost, writers } from '../gameday/load.ts';
import { byHand, makeSite, PLANES, type Site } from '../gameday/site.ts';
import { cleared, landfall, nothingLeft, onHost, put, said, well } from './harness.ts';
import { historyFiles, wellAgain } from './live.ts';
import { isHere, released } from './released.ts';
import { argumentsOf, expectNewDefaults, KUBE, kubeletConfig } from './settings/read-back.ts';
import { filesOf } from './upgrading.ts';

/* Three control planes and a worker of the released version adopt the new defaults, and keep them. The tests run in this order. */

const NAME = 'test-settings';
const WORKER = 'worker-0';
const WORD = 'the-word-in-the-secret';

let site: Site;
/** A snapshot on cp-0 from before the key was replaced. */
let olderSnapshot: string;

/** Sets fields of cluster.yaml: `a.b`. Returns a function that restores the file. */
function set(fields: Readonly<Record<string, unknown>>): () => void {
  const [text = ''] = filesOf(site.place);
  const document = parseDocument(text);
  for (const [path, value] of Object.entries(fields)) document.setIn(path.split('.'), value);
  put(site.place, 'cluster.yaml', document.toString({ lineWidth: 0 }));
  return () => void put(site.place, 'cluster.yaml', text);
}

const newSnapshot = async (host: string): Promise<string> =>
  (
    await byHand(site, host, 'systemctl start landfall-etcd; ls /var/backups/landfall/etcd/2*.db | tail -n 1')
  ).trim();

/** The numbers of the keys in a new snapshot, and the word if it is readable there. */
const inSnapshot = async (host: string): Promise<string> =>
  byHand(site, host, `grep -aoE '${WORD}|secretbox:v1:v[0-9]+' ${await newSnapshot(host)} | sort -u`);

const processIds = (program: string): Promise<string[]> =>
  Promise.all(PLANES.map((host) => byHand(site, host, `pgrep -x ${program}`)));

const pod = (name: string, script: string): Promise<string> =>
  site.kube(
    `run ${name} --image=registry.k8s.io/e2e-test-images/agnhost:2.63.0 --restart=Never --command -- sh -c '${script}'`,
  );

async function expectAllSettings(): Promise<void> {
  for (const host of PLANES) {
    await expectNewDefaults(site.lab, host, host === 'cp-0' ? [WORKER] : []);
    expect(await argumentsOf(site.lab, host, 'kube-apiserver')).toContain('--event-ttl=6h');
    expect(await argumentsOf(site.lab, host, 'kube-scheduler')).toContain('--kube-api-qps=70');
    expect(await byHand(site, host, `${KUBE} get secret old -o 'jsonpath={.data.word}'`)).toBe(btoa(WORD));
    expect(await byHand(site, host, 'curl -sk https://127.0.0.1:6443/version')).toContain('Unauthorized');
    expect(await byHand(site, host, 'curl -s 127.0.0.1:10249/configz')).toMatch(/configSyncPeriod":"20m0s/i);
    expect(await kubeletConfig(site.lab, host)).toMatchObject({ maxPods: 110 });
  }
  expect(await kubeletConfig(site.lab, 'cp-0', WORKER)).toMatchObject({ maxPods: 50, registryPullQPS: 9 });
  await nothingLeft(site.place);
}

describe.runIf(isHere)('the settings of a running cluster', () => {
  beforeAll(async () => {
    const build = released();
    site = await makeSite(NAME, '', '1.36', {
      nodes: [...PLANES, WORKER],
      main: join(build, 'dist/bin/main.js'),
    });
    rmSync(build, { recursive: true, force: true });
    await site.kube(`create secret generic old --from-literal=word=${WORD}`);
  });

  afterAll(() => cleared(NAME, site.place));

  test('apply brings the adopted defaults and settings of the user, while API requests go on', async () => {
    expect(await inSnapshot('cp-0')).toBe(`${WORD}\n`);
    await well(site.place, 'defaults', '--adopt');
    // Lab hosts see all memory of the machine. The pods of the worker get about 1 GiB of it.
    const kibibytes = Number(await byHand(site, WORKER, "awk '/MemTotal/ { print $2 }' /proc/meminfo"));
    const reserved = {
      systemReserved: { memory: `${kibibytes - 1536 * 1024}Ki` },
      kubeReserved: { memory: '256Mi' },
    };
    set({
      'apiServer.anonymous': 'health',
      'apiServer.args.event-ttl': '6h',
      'scheduler.args.kube-api-qps': 70,
      'kubeProxy.config.configSyncPeriod': '20m',
      'nodes.3.kubelet': { maxPods: 50, config: { registryPullQPS: 9, ...reserved } },
    });
    const load = await writers(site);
    const ended = await landfall(site.place, 'apply', '--yes');
    await Promise.all(load.map((one) => one.stop()));
    const tallies = load.map((one) => one.tally());
    for (const { by, tried, acknowledged, longest } of tallies)
      console.info(
        `${by}: ${tried - acknowledged.length} of ${tried} failed, gap ${longest} ms, in ${ended.ms} ms`,
      );
    expect(ended.status, said(ended)).toBe(0);
    expect(tallies[0]?.longest).toBeLessThan(15_000);
    expect(await lost(site, tallies)).toEqual([]);
  });

  test('the components run with them', expectAllSettings);

  test('an existing namespace still accepts a privileged pod', async () => {
    expect(await site.kube('run root --image=none --privileged --dry-run=server')).toContain('created');
  });

  test('no snapshot shows a Secret from before the encryption, and each has its keys beside it', async () => {
    for (const host of PLANES) expect(await inSnapshot(host)).toBe('secretbox:v1:v1\n');
    olderSnapshot = await newSnapshot('cp-0');
    expect(
      await byHand(site, 'cp-0', `stat -c %a ${olderSnapshot}.keys; grep -c v1- ${olderSnapshot}.keys`),
    ).toBe('600\n1\n');
  });

  test('secrets rotate replaces the key without a restart, and shows it nowhere', async () => {
    const before = await processIds('kube-apiserver');
    const ended = await well(site.place, 'secrets', 'rotate', '--yes', '--verbose');
    expect(await processIds('kube-apiserver')).toEqual(before);
    for (const host of PLANES) expect(await inSnapshot(host)).toBe('secretbox:v1:v2\n');
    const file = await byHand(site, 'cp-1', 'cat /etc/kubernetes/landfall/apiserver/encryption.yaml');
    const keys = file.match(/[\w+/]{43}=/g) ?? [];
    const shown = [
      said(ended),
      ...filesOf(site.place),
      ...historyFiles(site.place, NAME).map(({ text }) => text),
    ].join();
    expect(keys.map((key) => shown.includes(key))).toEqual([false, false]);
  });

  test('misspelled settings are refused before any change', async () => {
    const restore = set({ 'scheduler.args.no-such-flag': 1, 'kubelet.config.maxPod': 1 });
    const ended = await landfall(site.place, 'apply', '--yes');
    restore();
    expect(said(ended)).toMatch(/^1\n(?=.*unknown flag: --no-such-flag)(?=.*unknown field \S*maxPod)/s);
    expect(ended.stderr).toContain('Nothing was changed.');
  });

  test.each([
    ['kubelet', { 'kubelet.config.kubeReserved.memory': '9Ti' }, /greater than capacity|reservation/],
    ['kube-apiserver', { 'apiServer.args.max-requests-inflight': -1 }, /negative/],
    ['kube-proxy', { 'kubeProxy.config.nodePortAddresses': ['nonsense'] }, /nonsense/],
  ])(
    'a setting that stops %s is taken back, after it has reached one node',
    async (program, fields, reason) => {
      const before = await processIds(program);
      const restore = set(fields);
      const ended = await landfall(site.place, 'apply', '--yes');
      restore();
      console.info(ended.stderr);
      expect(said(ended)).toMatch(new RegExp(`^1\n.*${program} does not work with the new`, 's'));
      expect(ended.stderr).toMatch(reason);
      const restarted = (await processIds(program)).filter((id) => !before.includes(id));
      expect(restarted.length).toBeLessThanOrEqual(1);
    },
  );

  test('pods that take too many processes and too much memory leave kubelet and sshd answering', async () => {
    const kubelet = await byHand(site, WORKER, 'pgrep -x kubelet');
    // Both stop by themselves a little above the limits, so that a missing limit fails the test and not the machine.
    await pod('forks', '(for i in $(seq 6000); do sleep 60 & done; echo no limit); exec sleep 60');
    await wellAgain(site.lab, 'cp-0', `${KUBE} logs forks | grep -i 'cannot fork'`, 120_000);
    expect(await byHand(site, WORKER, 'curl -s -m 5 127.0.0.1:10248/healthz')).toBe('ok');
    await site.kube('delete pod forks --now');
    await pod('memory', 'head -c 3G /dev/zero | tail >/dev/null');
    await wellAgain(
      site.lab,
      'cp-0',
      `${KUBE} get pod memory -o yaml | grep -E 'exitCode: 137|Evicted'`,
      120_000,
    );
    expect(await byHand(site, WORKER, 'curl -s -m 5 127.0.0.1:10248/healthz; pgrep -x kubelet')).toBe(
      `ok${kubelet}`,
    );
    await site.kube('delete pod memory --now');
  });

  test('kubelet stops its pods before a reboot', async () => {
    const spec = '{"spec":{"nodeName":"cp-2"}}';
    await site.kube(`run web --image=docker.io/library/nginx:1.28.0 --overrides='${spec}'`);
    await wellAgain(site.lab, 'cp-0', `${KUBE} wait pod/web --for=condition=Ready`);
    await onHost(site.lab, 'cp-2', 'touch /run/before; systemctl reboot');
    await wellAgain(site.lab, 'cp-2', `! [ -e /run/before ] && ${KUBE} get --raw /readyz`, 240_000);
    expect(await site.kube('get pod web -o yaml')).toContain('imminent node shutdown');
    await site.kube('delete pod web --now');
    await well(site.place, 'apply', '--yes', '--no-proof');
  });

  test('all settings survive node replace', async () => {
    await well(site.place, 'node', 'replace', 'cp-1', '--yes', 'cp-1');
    await expectAllSettings();
  });

  test('all settings survive recover, from a snapshot with the old key', async () => {
    for (const host of ['cp-1', 'cp-2'])
      await byHand(site, host, 'systemctl stop kubelet; crictl stop "$(crictl ps -q --name "^etcd$")"');
    await wellAgain(site.lab, 'cp-0', `! ${KUBE} get --raw /readyz`);
    await well(
      site.place,
      'recover',
      '--from',
      'cp-0',
      '--snapshot',
      olderSnapshot,
      '--despite',
      'majority',
      '--cluster',
      NAME,
      '--yes',
    );
    await expectAllSettings();
    expect(await inSnapshot('cp-1')).toBe('secretbox:v1:v2\n');
  });

  test('all settings survive an upgrade', async () => {
    await well(site.place, 'upgrade', '--to', '1.37', '--yes');
    await expectAllSettings();
  });
});
