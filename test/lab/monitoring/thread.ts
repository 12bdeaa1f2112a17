import { once } from 'node:events';
import { expect, test } from 'vitest';
import { fillDisk, freeDisk } from '../../../src/lab/disk.ts';
import { put, start, well, wellOnHost } from '../harness.ts';
import { addressIn, domainOf, getPage, runAt } from '../https/outside.ts';
import { errorOf, expectHttps, type HttpsCluster, setPlatform, withAcme } from '../https/thread.ts';
import { awaitText } from '../storage/site.ts';
import type { WebCluster } from '../upgrading.ts';
import type { Receivers } from './receivers.ts';

/** A text that only files with secrets have. */
export const TOKEN = 'hidden-token-4711';

/** Returns what `landfall logs` prints. */
export const logs = async ({ place }: WebCluster, ...words: readonly string[]): Promise<string> =>
  (await well(place, 'logs', ...words)).stdout;

/** Starts a pod on worker-0 that writes one line. */
export const writeLine = ({ kube }: WebCluster, pod: string, text: string): Promise<string> =>
  kube(
    `run ${pod} --image=docker.io/library/busybox:1.37.0 --restart=Never --overrides='{"spec":{"nodeName":"worker-0"}}' -- sh -c 'echo "$0"; exec sleep 20' '${text}'`,
  );

/** Runs `landfall open` while a test uses the address that it has printed. */
async function whileOpen(
  { place }: WebCluster,
  page: string,
  use: (url: string) => Promise<void>,
): Promise<void> {
  const { child, ended } = start(place, ['open', page]);
  const url = String(await once(child.stdout ?? child, 'data')).trim();
  await use(url).finally(() => child.kill('SIGINT'));
  expect((await ended).status).toBe(0);
  await expect(fetch(url)).rejects.toThrow();
}

function logTests(made: () => WebCluster): void {
  test('a line that a pod wrote while the log store was away is found after the pod is gone', async () => {
    const { kube, place } = made();
    await kube('-n logging scale deploy/victoria-logs --replicas=0');
    await kube('-n logging wait --for=delete pods -l app.kubernetes.io/name=victoria-logs --timeout=180s');
    expect(await errorOf(place, 'logs')).toContain('VictoriaLogs has no ready pod');
    await writeLine(made(), 'diary', 'Connection "refused" (a+b) | über');
    await kube('wait --for=jsonpath={.status.phase}=Succeeded pod/diary --timeout=180s');
    await kube('delete pod diary');
    await kube('-n logging scale deploy/victoria-logs --replicas=1');
    const search = ['--source', 'pods', 'connection "REFUSED" (a+b) | Über'];
    await awaitText(
      () => logs(made(), '--node', 'worker-0', ...search),
      /worker-0 {2}default\/diary {2}Connection "refused" \(a\+b\) \| über\n$/,
    );
    expect(await logs(made(), '--node', 'cp-0', ...search)).toBe('');
  });

  test.each([
    ['kubelet', 'diary', /worker-0 {2}kubelet /],
    ['runtime', 'diary', /worker-0 {2}runtime /],
    ['events', 'diary', /events {2}Started Pod\/default\/diary: /],
    ['audit', 'diary', /cp-0 {2}audit {2}kubernetes-admin delete \S+\/default\/pods\/diary 200/],
    ['control-plane', 'kube', /cp-0 {2}kube-system\/\S+-cp-0 /],
  ])('logs finds lines of the source %s', async (source, text, line) => {
    expect(await awaitText(() => logs(made(), '--source', source, text), line)).toMatch(line);
  });

  test('open logs forwards a port to the page, which asks for the password', async () => {
    const password = (await well(made().place, 'open', 'logs', '--password')).stdout.trim();
    await whileOpen(made(), 'logs', async (url) => {
      const status = async (secret: string): Promise<number> =>
        (await fetch(url, { headers: { authorization: `Basic ${btoa(`admin:${secret}`)}` } })).status;
      expect([await status('wrong'), await status(password)]).toEqual([401, 200]);
    });
  });
}

/** Installs https, monitoring and logging with one apply, on a control plane and a worker. */
export function installationTest(made: () => HttpsCluster, receivers: () => Receivers): void {
  test('apply installs https, monitoring (from stand-ins for the charts of Traefik and Prometheus) and logging: all targets are up, and no secret is shown', async () => {
    const { place, lab } = made();
    const { url } = receivers();
    put(place, 'slack', `${url(`slack/${TOKEN}`)}\r\n`);
    const alerts = { webhook: url('alerts'), heartbeat: url('heartbeat'), slack: { file: 'slack' } };
    setPlatform(place, { ...withAcme(made()), monitoring: { alerts }, logging: { keep: '14d' } });
    const { stdout, stderr } = await well(place, 'apply', '--yes', '--verbose');
    expect(stdout).toMatch(/metrics of all nodes[^]*all targets up[^]*lines of all nodes/);
    await expectHttps(made(), stdout);
    const shown = stdout + stderr + (await well(place, 'runs', 'show', '--json')).stdout;
    for (const secret of [TOKEN, btoa(url(`slack/${TOKEN}`)).slice(0, 48)])
      expect(shown).not.toContain(secret);
    for (const page of ['monitoring', 'logs']) {
      const password = (await well(place, 'open', page, '--password')).stdout.trim();
      expect(password).toMatch(/^[0-9a-f]{32}$/);
      expect(shown + (await logs(made(), password))).not.toContain(password);
    }
    const exporter = `${lab.hosts[1]?.address}:9100/metrics`;
    await expect(runAt(lab, 'operator', 'curl', '-sm', '3', '--noproxy', '*', exporter)).rejects.toThrow();
  });
}

/** Lets two alerts fire after half a minute. As installed, they wait for minutes. Prometheus needs a minute to load this. */
export async function shortenAlerts({ kube }: WebCluster): Promise<void> {
  const rule = '-n monitoring prometheusrule landfall';
  const names = (await kube(`get ${rule} -o 'jsonpath={.spec.groups[0].rules[*].alert}'`)).split(' ');
  const patch = ['NodeDown', 'DiskFull'].map((name) => ({
    op: 'replace',
    path: `/spec/groups/0/rules/${names.indexOf(name)}/for`,
    value: '30s',
  }));
  await kube(`patch ${rule} --type json -p '${JSON.stringify(patch)}'`);
}

/** Alerts and logs. At the end, the kubelet of the worker is stopped. */
export function monitoringTests(made: () => HttpsCluster, receivers: () => Receivers): void {
  test('alerts test reaches the webhook and a stand-in for Slack, and the dead-man switch gets its heartbeat', async () => {
    const { stdout } = await well(made().place, 'alerts', 'test');
    expect(stdout).toMatch(/^Delivered to webhook after \d+ s.\nDelivered to slack/);
    const got = await receivers().awaitRequest(/^\/heartbeat .*"Heartbeat"/m);
    expect(got).toMatch(/^\/alerts .*LandfallTest/m);
    expect(got).toMatch(new RegExp(`^/slack/${TOKEN} .*This is a test of the alerts`, 'm'));
  });

  test('a stand-in for Grafana answers on https, and through open monitoring', async () => {
    const address = addressIn(made().lab, 240);
    await awaitText(() => getPage(made(), `monitoring.${domainOf(address)}`, address), /<html/);
    await whileOpen(made(), 'monitoring', async (url) => expect((await fetch(url)).status).toBe(200));
  });

  test('open prometheus forwards a port: no target is down but the stand-in for cert-manager, and no rule has an error', () =>
    whileOpen(made(), 'prometheus', async (url) => {
      const read = async (path: string): Promise<string> => (await fetch(`${url}api/v1/${path}`)).text();
      // The cert-manager of the depot serves no metrics.
      const down = new URLSearchParams({ query: 'up{namespace!="cert-manager"} == 0' });
      await awaitText(() => read(`query?${down.toString()}`), /"result":\[\]/);
      expect(await read('rules')).toMatch(/^(?!.*"health":"err").*HttpsCertificateExpiring/);
    }));

  logTests(made);

  test('a full disk, a stopped kubelet and a certificate near its end each raise their alert, and nothing else is critical', async () => {
    const { lab } = made();
    const { awaitRequest } = receivers();
    await wellOnHost(
      lab,
      'cp-0',
      `cd /etc/kubernetes/pki
      openssl req -new -key front-proxy-client.key -subj /CN=front-proxy-client -addext extendedKeyUsage=clientAuth |
        openssl x509 -req -copy_extensions copy -CA front-proxy-ca.crt -CAkey front-proxy-ca.key -days 5 -out short
      mv short front-proxy-client.crt
      systemctl start landfall-host-metrics`,
    );
    await wellOnHost(lab, 'worker-0', 'systemctl stop kubelet');
    await fillDisk(lab, 'worker-0');
    await awaitRequest(/^\/alerts .*front-proxy-client.crt on cp-0 expires within 30 days/m);
    await awaitRequest(/^\/alerts .*Less than 15% of \S+ on worker-0 is free/m);
    const got = await awaitRequest(/^\/alerts .*worker-0 is not Ready.*landfall apply/m);
    const critical = got
      .split('\n')
      .flatMap((line) => (line.includes('"critical"') ? (/"alertname":"(\w+)"/.exec(line)?.[1] ?? []) : []));
    expect(new Set(critical)).toEqual(new Set(['CertificateExpiring', 'DiskFull', 'NodeDown']));
    await freeDisk(lab, 'worker-0');
  });
}
