import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cleared, landfall, nothingLeft, onHost, put, well } from './harness.ts';
import { type HttpsCluster, httpsCluster, setPlatform } from './https/thread.ts';
import { type Receivers, startReceivers } from './monitoring/receivers.ts';
import { installationTest, logs, monitoringTests, TOKEN, writeLine } from './monitoring/thread.ts';
import { awaitText } from './storage/site.ts';

/* Metrics, alerts and logs on 1 + 1 hosts. The tests run in this order. In CI, upgrade.test.ts runs the first group. */

const NAME = 'test-monitoring';

let cluster: HttpsCluster;
let receivers: Receivers;

beforeAll(async () => {
  cluster = await httpsCluster(NAME);
  receivers = startReceivers(cluster);
});

afterAll(() => {
  receivers.stop();
  return cluster.acme.stop();
});
afterAll(() => cleared(NAME, cluster.place));

describe('a new installation', () => {
  const [made, listening] = [() => cluster, () => receivers];
  installationTest(made, listening);
  test('plan is empty', () => nothingLeft(cluster.place));
  monitoringTests(made, listening);
});

describe('changes', () => {
  const storage = { engine: 'local' };

  test('apply repairs the node and adds volumes; alerts test reaches stand-ins for PagerDuty, Telegram and mail, and names a receiver that refuses', async () => {
    const { place, kube } = cluster;
    const { url, mailServer, awaitRequest } = receivers;
    put(place, 'slack', url(`refuse/${TOKEN}`));
    put(place, 'token', TOKEN);
    const token = { file: 'token' };
    const email = {
      to: 'ops@example.test',
      from: 'alerts@example.test',
      server: mailServer,
      password: token,
    };
    const alerts = { slack: { file: 'slack' }, pagerduty: token, telegram: { chat: -100, token }, email };
    const global = { pagerduty_url: url('duty'), telegram_api_url: url('telegram'), smtp_require_tls: false };
    const addons = { 'kube-prometheus-stack': { values: { alertmanager: { config: { global } } } } };
    setPlatform(place, { monitoring: { alerts }, logging: {}, storage, addons });
    await well(place, 'apply', '--yes', '--no-proof');
    expect((await kube('get pvc -A')).match(/Bound .* local /g)).toHaveLength(3);
    const said = await awaitText(async () => {
      const { stdout, stderr } = await landfall(place, 'alerts', 'test');
      return stdout + stderr;
    }, /^Delivered to pagerduty.*\nDelivered to telegram.*\nDelivered to email[^]*not delivered to slack[^]*403/);
    console.info(said);
    expect(said).not.toContain(TOKEN);
    const got = await awaitRequest(/^mail /m);
    expect(got).toMatch(new RegExp(`^/duty .*"routing_key":"${TOKEN}".*LandfallTest`, 'm'));
    expect(got).toMatch(new RegExp(`^/telegram/bot${TOKEN}/sendMessage .*This is a test`, 'm'));
    expect(got).toMatch(
      new RegExp(`^mail .* ${btoa(TOKEN)} .*RCPT TO:<ops@example.test>.*LandfallTest`, 'm'),
    );
  });

  test('the node that had a full disk sends lines again; on a volume, they outlast the pod of the log store', async () => {
    await writeLine(cluster, 'letter', 'kept on a volume');
    await awaitText(() => logs(cluster, '--pod', 'lett', '-n', 'default'), /kept on a volume/);
    await cluster.kube('-n logging delete pods -l app.kubernetes.io/name=victoria-logs');
    expect(await awaitText(() => logs(cluster, '--pod', 'letter'), /./)).toContain('kept on a volume');
  });

  test('without the sections, apply removes their pods and the timer, and keeps the volumes', async () => {
    const { place, lab, kube } = cluster;
    setPlatform(place, { storage });
    await well(place, 'apply', '--yes', '--no-proof');
    await nothingLeft(place);
    await awaitText(() => kube('get pods -A'), /^(?![^]*\n(monitoring|logging) )/);
    expect((await kube('get pvc -A')).match(/Bound/g)).toHaveLength(3);
    const left = 'ls -d /usr/local/sbin/landfall-host-metrics /run/landfall-host-metrics';
    expect((await onHost(lab, 'worker-0', left)).stdout).toBe('');
  });
});

describe('metrics-server', () => {
  function setServer(isOn: boolean): void {
    const text = readFileSync(join(cluster.place.dir, 'cluster.yaml'), 'utf8');
    put(
      cluster.place,
      'cluster.yaml',
      text.replace(/^(metrics: .*\n)?nodes:/m, `metrics: { server: ${isOn} }\nnodes:`),
    );
  }

  test('an autoscaler removes pods that are idle', async () => {
    const { kube } = cluster;
    await kube('create deployment idle --image=docker.io/library/nginx:1.28.0 --replicas=2');
    const spec = {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'idle' },
      maxReplicas: 2,
      metrics: [
        {
          type: 'Resource',
          resource: { name: 'memory', target: { type: 'AverageValue', averageValue: '1Gi' } },
        },
      ],
      behavior: { scaleDown: { stabilizationWindowSeconds: 0 } },
    };
    const autoscaler = {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'idle' },
      spec,
    };
    await kube(`create -f - <<<'${JSON.stringify(autoscaler)}'`);
    expect(await awaitText(() => kube('get deploy idle -o jsonpath={.spec.replicas}'), /^1$/)).toBe('1');
  });

  test('metrics.server: false removes it, and an installation of the user is left as it is', async () => {
    const { kube, place } = cluster;
    setServer(false);
    await well(place, 'apply', '--yes', '--no-proof');
    const all = 'get -A -o name apiservices,deployments,services,secrets,clusterroles,clusterrolebindings';
    expect(await kube(all)).not.toContain('metrics-');
    const spec = {
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
    };
    const theirs = {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: 'v1beta1.metrics.k8s.io' },
      spec,
    };
    await kube(`create -f - <<<'${JSON.stringify(theirs)}'`);
    await nothingLeft(place);
    setServer(true);
    await well(place, 'apply', '--yes', '--no-proof');
    expect(await kube(all)).not.toContain('metrics-');
  });
});
