import { once } from 'node:events';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { cleared, nothingLeft, start, well } from './harness.ts';
import { errorOf, setPlatform } from './https/thread.ts';
import { awaitText } from './storage/site.ts';
import { type WebCluster, webCluster } from './upgrading.ts';

/* Logging on 1 + 1 hosts with the host firewall. The tests run in this order. */

const NAME = 'test-logging';

let cluster: WebCluster;

beforeAll(async () => {
  cluster = await webCluster(NAME, 1, '1.36', 'firewall: { mode: enforce }\n');
});

afterAll(() => cleared(NAME, cluster.place));

const logs = async (...words: string[]): Promise<string> =>
  (await well(cluster.place, 'logs', ...words)).stdout;

test('apply installs the store, every node sends logs, and the password is not shown', async () => {
  const { place } = cluster;
  setPlatform(place, { logging: { keep: '14d' } });
  const { stdout, stderr } = await well(place, 'apply', '--yes', '--verbose');
  expect(stdout).toMatch(/Find logs of every node +lines of all nodes/);
  await nothingLeft(place);
  const password = (await well(place, 'open', 'logs', '--password')).stdout.trim();
  expect(password).toMatch(/^[0-9a-f]{32}$/);
  expect(stdout + stderr + (await logs(password))).not.toContain(password);
});

const say = (pod: string, text: string): Promise<string> =>
  cluster.kube(
    `run ${pod} --image=docker.io/library/busybox:1.37.0 --restart=Never --overrides='{"spec":{"nodeName":"worker-0"}}' -- sh -c 'echo "$0"; exec sleep 20' '${text}'`,
  );

test('a line that a pod wrote while the store was away is found after the pod is gone', async () => {
  const { kube } = cluster;
  await kube('-n logging scale deploy/victoria-logs --replicas=0');
  await kube('-n logging wait --for=delete pods -l app.kubernetes.io/name=victoria-logs --timeout=90s');
  expect(await errorOf(cluster.place, 'logs')).toContain('VictoriaLogs has no ready pod');
  await say('diary', 'Connection "refused" (a+b) | über');
  await kube('wait --for=jsonpath={.status.phase}=Succeeded pod/diary --timeout=120s');
  await kube('delete pod diary');
  await kube('-n logging scale deploy/victoria-logs --replicas=1');
  const search = ['--source', 'pods', 'connection "REFUSED" (a+b) | Über'];
  await awaitText(
    () => logs('--node', 'worker-0', ...search),
    /worker-0 {2}default\/diary {2}Connection "refused" \(a\+b\) \| über\n$/,
  );
  expect(await logs('--node', 'cp-0', ...search)).toBe('');
});

test.each([
  ['kubelet', 'diary', /worker-0 {2}kubelet /],
  ['runtime', 'diary', /worker-0 {2}runtime /],
  ['events', 'diary', /events {2}Started Pod\/default\/diary: /],
  [
    'audit',
    'diary',
    /cp-0 {2}audit {2}kubernetes-admin delete \/api\/v1\/namespaces\/default\/pods\/diary 200/,
  ],
  ['control-plane', 'kube', /cp-0 {2}kube-system\/\S+-cp-0 /],
])('the source %s', async (source, text, line) => {
  console.info((await awaitText(() => logs('--source', source, text), line)).slice(-600));
});

test('open forwards a port to the page, which asks for the password', async () => {
  const password = (await well(cluster.place, 'open', 'logs', '--password')).stdout.trim();
  const { child, ended } = start(cluster.place, ['open', 'logs']);
  const url = String(await once(child.stdout ?? child, 'data')).trim();
  const status = async (secret: string): Promise<number> =>
    (await fetch(url, { headers: { authorization: `Basic ${btoa(`admin:${secret}`)}` } })).status;
  expect([await status('wrong'), await status(password)]).toEqual([401, 200]);
  child.kill('SIGINT');
  expect((await ended).status).toBe(0);
  await expect(status(password)).rejects.toThrow();
});

test('with a storage class, lines outlast the pod of the store; without the section, only the volume stays', async () => {
  const { place, kube } = cluster;
  const storage = { engine: 'local' };
  setPlatform(place, { logging: {}, storage });
  await well(place, 'apply', '--yes', '--no-proof');
  await say('letter', 'kept on a volume');
  await awaitText(() => logs('--pod', 'lett', '-n', 'default'), /kept on a volume/);
  await kube('-n logging delete pods -l app.kubernetes.io/name=victoria-logs');
  await awaitText(() => logs('--pod', 'letter'), /kept on a volume/);
  setPlatform(place, { storage });
  await well(place, 'apply', '--yes', '--no-proof');
  await nothingLeft(place);
  expect(await kube('-n logging get pods,pvc -o name')).toBe('persistentvolumeclaim/victoria-logs-local\n');
});
