import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { THOROUGH } from '../../thorough.ts';
import { namespacePath, namesOf } from '../../../src/lab/names.ts';
import { PLANES, type Site } from '../../gameday/site.ts';
import { events, nothingLeft, openSteps, well, wellOnHost } from '../harness.ts';

/**
 * Asks every API server and the virtual IP from outside, once a second. The returned function stops this, and returns who did not answer in
 * each second.
 */
function watch({ address, addressOf, lab }: Site): () => Promise<readonly string[]> {
  const asked = [...PLANES.map((host) => `${host}=${addressOf(host)}`), `shared=${address}`].join(' ');
  const script = `while :; do
    for one in ${asked}; do
      { curl -fsk -m 2 -o /dev/null "https://\${one#*=}:6443/readyz" || printf '%s ' "\${one%%=*}"; } &
    done; wait; echo; sleep 1
  done`;
  const child = spawn(
    'nsenter',
    [`--net=${namespacePath(namesOf(lab.name).operator)}`, 'bash', '-c', script],
    {
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    },
  );
  let said = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (said += text));
  return async () => {
    process.kill(-(child.pid ?? 0), 'SIGKILL');
    await once(child, 'close');
    return said
      .split('\n')
      .slice(0, -1)
      .map((line) => line.trim().split(' ').sort().join(' '));
  };
}

/** All control planes need a change with downtime. They change one at a time, and the cluster answers meanwhile. */
export function turnsTests(site: () => Site): void {
  const lab = () => site().lab;
  const place = () => site().place;

  test.runIf(THOROUGH)(
    'all control planes need a reboot: apply drains, reboots and uncordons one at a time',
    async () => {
      for (const host of PLANES)
        await wellOnHost(
          lab(),
          host,
          'echo landfall-test >/run/reboot-required.pkgs; : >/run/reboot-required',
        );
      const boots = (): Promise<readonly string[]> =>
        Promise.all(PLANES.map((host) => wellOnHost(lab(), host, 'cat /proc/sys/kernel/random/boot_id')));
      const before = await boots();
      expect(await openSteps(place())).toEqual(
        PLANES.flatMap((host) => [`${host} system/emptied`, `${host} system/rebooted`]),
      );

      const stop = watch(site());
      const ended = await well(place(), 'apply', '--yes', '--no-proof', '--json');
      const silent = await stop();

      const after = await boots();
      expect(after.filter((boot, i) => boot !== before[i])).toHaveLength(3);
      // Only one control plane is silent at a time, except for the moment in which etcd elects another leader. The virtual IP also needs a
      // moment to move.
      const planes = silent.map((line) => line.split(' ').filter((one) => one.startsWith('cp-')));
      const together = planes.map((down) => (down.length > 1 ? 'x' : ' ')).join('');
      expect(Math.max(...together.split(' ').map((looks) => looks.length)), silent.join('\n')).toBeLessThan(
        5,
      );
      expect(new Set(planes.flat())).toEqual(new Set(PLANES));
      expect(silent.filter((line) => line.includes('shared')).length).toBeLessThan(silent.length / 5);
      const rebooted = events(ended).flatMap((one) =>
        one.is === 'step' && one.state === 'made' && one.step === 'system/rebooted' ? [one.host] : [],
      );
      expect(rebooted).toEqual(PLANES);
      expect(
        await wellOnHost(
          lab(),
          'cp-0',
          `kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes -o 'jsonpath={.items[*].spec.unschedulable}'`,
        ),
      ).toBe('');
      await nothingLeft(place());
    },
  );

  test('all control planes need a restart of a service: apply restarts none while another control plane is down', async () => {
    await wellOnHost(lab(), 'cp-2', 'mv /etc/kubernetes/manifests/kube-apiserver.yaml /root/');
    for (const host of PLANES.slice(0, 2))
      await wellOnHost(lab(), host, 'echo "# changed" >>/etc/crio/crio.conf.d/10-crio.conf');
    const started = (host: string): Promise<string> =>
      wellOnHost(lab(), host, 'systemctl show -p ExecMainStartTimestamp --value crio');
    const before = await Promise.all(PLANES.map(started));
    // apply waits for cp-2, which comes back meanwhile. Only then does it restart the service on cp-0.
    const back = wellOnHost(
      lab(),
      'cp-2',
      'sleep 30; date +%s; mv /root/kube-apiserver.yaml /etc/kubernetes/manifests/',
    );
    await well(place(), 'apply', '--yes', '--no-proof', '--only', 'runtime');
    const returned = Number(await back);
    const after = await Promise.all(PLANES.map(started));
    expect(after[2]).toBe(before[2]);
    for (const i of [0, 1]) expect(Date.parse(after[i] ?? '') / 1000).toBeGreaterThan(returned);
    await nothingLeft(place());
  });
}
