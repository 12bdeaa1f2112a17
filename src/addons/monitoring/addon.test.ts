import { expect, it } from 'vitest';
import { WITH_CEPH } from '../../../test/steps/ceph.ts';
import { HARBOUR } from '../../../test/steps/scene.ts';
import type { Cluster } from '../../model/cluster.ts';
import { settingsOf } from '../../model/settings.ts';
import { metricsPorts } from '../../steps/access/firewall-text.ts';
import { deliveries, lastError } from './delivery.ts';
import { alertRules } from './rules.ts';
import { stackValues } from './values.ts';

const watched = (cluster: Cluster): Cluster => ({
  ...cluster,
  platform: { ...cluster.platform, monitoring: { size: '5Gi' } },
});

it('gives each alert a reason and a command of Landfall', () => {
  const rules = alertRules(watched(WITH_CEPH)).slice(0, -1);
  expect(rules.length).toBeLessThan(25);
  for (const rule of rules)
    expect(rule).toMatchObject({
      annotations: { why: expect.stringMatching(/\.$/), try: expect.stringContaining('landfall ') },
    });
});

it('has no alert for what a cluster does not have', () => {
  const etcd = { ...HARBOUR.etcd, snapshots: { ...HARBOUR.etcd.snapshots, every: 'never' as const } };
  const bare = { ...HARBOUR, etcd, network: { ...HARBOUR.network, kubeProxy: 'replace' as const } };
  expect(JSON.stringify(alertRules(bare))).not.toMatch(/ceph_|snapshot_|certmanager|kube-proxy/);
});

it('runs one Prometheus on a single node, and two on volumes in a cluster with storage', () => {
  const spec = (prometheusSpec: object) => ({ prometheus: { prometheusSpec } });
  expect(stackValues(watched(HARBOUR))).toMatchObject(
    spec({ replicas: 1, retentionSize: '4096MiB', storageSpec: { emptyDir: { sizeLimit: '5Gi' } } }),
  );
  expect(stackValues(watched(WITH_CEPH))).toMatchObject(
    spec({ replicas: 2, storageSpec: { volumeClaimTemplate: { spec: { storageClassName: 'ceph-block' } } } }),
  );
});

it('opens the metrics ports of an older cluster, and guards that of node-exporter too', () => {
  const listen = (cluster: Cluster) => settingsOf({ cluster, lock: {} }, 'metrics');
  expect([listen(HARBOUR), listen(watched(HARBOUR))]).toMatchObject([
    { listen: 'localhost' },
    { listen: 'cluster', profiling: true },
  ]);
  expect([HARBOUR, watched(HARBOUR)].map((cluster) => metricsPorts(cluster).includes(9100))).toEqual([
    false,
    true,
  ]);
});

it('counts neither a failed request nor a real alert as the delivery of a test', () => {
  const metrics = `alertmanager_notification_requests_total{integration="slack",receiver_name="operators"} 7
alertmanager_notification_requests_total{integration="slack",receiver_name="test"} 2
alertmanager_notification_requests_failed_total{integration="slack",receiver_name="test"} 2`;
  expect(deliveries(metrics, 'slack')).toEqual({ accepted: 0, failed: 2 });
});

it('shows no token of a URL in the error of a receiver', () => {
  const errors = String.raw`slack "403"
telegram "telebot: Post \"https://api.telegram.org/bot123:sesame/sendMessage\": i/o timeout"`;
  expect(lastError(errors, 'telegram')).toBe('telebot: Post "https://api.telegram.org": i/o timeout');
});
