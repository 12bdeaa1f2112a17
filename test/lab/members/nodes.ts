import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { THOROUGH } from '../../thorough.ts';
import { breakLab } from '../../../src/lab/break.ts';
import { PLANES, SPARE, type Site } from '../../gameday/site.ts';
import { ETCDCTL } from '../etcd.ts';
import {
  landfall,
  nothingLeft,
  onHost,
  openSteps,
  put,
  said,
  stillNothingLeft,
  well,
  wellOnHost,
} from '../harness.ts';
import { LEFT } from '../snapshot.ts';

const MEMBERS = `${ETCDCTL} member list | awk -F ', ' '{ print $3, $2, $6, $4 }' | sort`;

/**
 * Nodes that leave and join. The first control plane is lost and replaced, and the other two leave. The tests of the worker follow on that
 * small cluster, where they are faster.
 */
export function nodesTests(site: () => Site): void {
  const lab = () => site().lab;
  const place = () => site().place;
  const addressOf = (host: string): string => site().addressOf(host);
  const kube = (words: string, host = 'cp-0'): Promise<string> =>
    wellOnHost(lab(), host, `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
  const file = (): string => readFileSync(join(place().dir, 'cluster.yaml'), 'utf8');
  /** Fails unless the host is like one that never had a cluster. */
  const expectClean = async (host: string): Promise<void> =>
    expect(await wellOnHost(lab(), host, LEFT)).toBe(await wellOnHost(lab(), SPARE, LEFT));

  describe('control planes', () => {
    test('node remove refuses to leave an even number of them, and says why', async () => {
      const ended = await landfall(place(), 'node', 'remove', 'cp-2', '--yes', 'cp-2');
      expect(ended.status, said(ended)).toBe(2);
      expect(ended.stderr).toContain('2 control planes would remain');
    });

    test('node replace puts a new machine in the place of the lost first one, under the same name', async () => {
      const authority = await wellOnHost(lab(), 'cp-1', 'sha256sum </etc/kubernetes/pki/ca.crt');
      await breakLab(lab().name, { is: 'power-loss', host: 'cp-0' });

      // plan continues with the other hosts, and names the one that is away.
      const plan = await landfall(place(), 'plan', '--node', 'cp-1', '--only', 'preflight');
      expect(plan.status, said(plan)).toBe(4);
      expect(plan.stdout + plan.stderr).toContain('cp-0');
      // One of three control planes is lost, so no other may leave.
      const second = await landfall(
        place(),
        'node',
        'remove',
        'cp-1',
        'cp-2',
        '--yes',
        'cp-1',
        '--yes',
        'cp-2',
      );
      expect(second.status, said(second)).toBe(5);
      expect(second.stderr).toContain('leave/quorum');

      await breakLab(lab().name, { is: 'new-machine', host: 'cp-0' });
      expect((await onHost(lab(), 'cp-0', 'ls /etc/kubernetes')).status).not.toBe(0);

      const ended = await landfall(place(), 'node', 'replace', 'cp-0', '--yes', 'cp-0');
      expect(ended.status, said(ended)).toBe(0);
      expect(ended.stderr).toContain('3 voting members, 2 healthy, 2 needed for a quorum');
      expect(await wellOnHost(lab(), 'cp-0', 'sha256sum </etc/kubernetes/pki/ca.crt')).toBe(authority);
      expect(await wellOnHost(lab(), 'cp-1', MEMBERS)).toBe(
        PLANES.map((host) => `${host} started false https://${addressOf(host)}:2380\n`).join(''),
      );
      expect(await kube('get nodes --no-headers | awk "{ print \\$1, \\$2 }"')).toBe(
        'cp-0 Ready\ncp-1 Ready\ncp-2 Ready\nworker-0 Ready\n',
      );
      expect(await kube('get configmap kept -o "jsonpath={.data.word}"')).toBe('kept');
      const settings = await kube('-n kube-system get configmap kubeadm-config -o "jsonpath={.data}"');
      expect(settings).toContain(`controlPlaneEndpoint: api.${lab().name}.internal:6443`);
      expect(settings).not.toContain('apiEndpoints');
      await stillNothingLeft(place());
    });

    test.runIf(THOROUGH)(
      'node replace works for a running one: it leaves with its data, and joins again',
      async () => {
        const peer = (await wellOnHost(lab(), 'cp-1', MEMBERS))
          .split('\n')
          .filter((line) => line.startsWith('cp-2'));
        const authority = await wellOnHost(lab(), 'cp-1', 'sha256sum </etc/kubernetes/pki/ca.crt');
        const key = 'sha256sum </etc/kubernetes/pki/etcd/peer.key';
        const old = await wellOnHost(lab(), 'cp-2', key);
        const ended = await landfall(place(), 'node', 'replace', 'cp-2', '--yes', 'cp-2');
        expect(ended.status, said(ended)).toBe(0);
        expect(ended.stderr).toContain('without cp-2: 2 voting members, 2 healthy, 2 needed for a quorum');
        expect(await wellOnHost(lab(), 'cp-1', MEMBERS)).toContain(peer[0]);
        expect(await wellOnHost(lab(), 'cp-2', 'sha256sum </etc/kubernetes/pki/ca.crt')).toBe(authority);
        expect(await wellOnHost(lab(), 'cp-2', key)).not.toBe(old);
        await nothingLeft(place());
      },
    );

    test('node remove turns three control planes into one', async () => {
      const words = ['node', 'remove', 'cp-1', 'cp-2', '--yes', 'cp-1', '--yes', 'cp-2'];
      const ended = await landfall(place(), ...words);
      expect(ended.status, said(ended)).toBe(0);
      expect(await wellOnHost(lab(), 'cp-0', MEMBERS)).toBe(
        `cp-0 started false https://${addressOf('cp-0')}:2380\n`,
      );
      expect(await kube('get nodes -o name')).toBe('node/cp-0\nnode/worker-0\n');
      expect(file()).not.toMatch(/cp-1|cp-2/);
      for (const host of ['cp-1', 'cp-2']) await expectClean(host);
      expect(await kube('get configmap kept -o "jsonpath={.data.word}"')).toBe('kept');
      // Only keepalived still names the old control planes.
      expect(await openSteps(place())).toContain('cp-0 endpoint/settings');
      put(place(), 'cluster.yaml', file().replace('name: cp-0,', 'name: cp-0, workloads: true,'));
      await well(place(), 'apply', '--yes', '--no-proof');
      await stillNothingLeft(place());
    });
  });

  describe('a worker', () => {
    test('node remove does not drain it while data would be lost or pods cannot move, unless --despite allows it', async () => {
      await wellOnHost(
        lab(),
        'cp-0',
        `kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f - <<'END'
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: { kubernetes.io/hostname: worker-0 }
      containers: [{ name: web, image: "docker.io/library/nginx:1.28.0", volumeMounts: [{ name: cache, mountPath: /cache }] }]
      volumes: [{ name: cache, emptyDir: {} }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 1, selector: { matchLabels: { app: web } } }
END
kubectl --kubeconfig /etc/kubernetes/admin.conf rollout status deployment web --timeout=120s`,
      );
      await kube('cordon cp-0');
      const ended = await landfall(place(), 'node', 'remove', 'worker-0', '--yes', 'worker-0');
      await kube('uncordon cp-0');
      expect(ended.status, said(ended)).toBe(5);
      for (const words of [
        'leave/budget',
        'leave/emptydir',
        'leave/nowhere',
        'Deployment default/web',
        '(default/web)',
      ])
        expect(ended.stderr).toContain(words);
      expect(await kube('get node worker-0 -o "jsonpath={.spec.unschedulable}"')).toBe('');
      const unsure = await landfall(place(), 'node', 'remove', 'worker-0');
      expect(unsure.status, said(unsure)).toBe(2);
    });

    test('node remove drains it, cleans its host, and deletes it from the cluster and from cluster.yaml', async () => {
      const was = file();
      const flags = ['budget', 'emptydir', 'nowhere'].flatMap((kind) => ['--despite', kind]);
      const ended = await landfall(place(), 'node', 'remove', 'worker-0', '--yes', 'worker-0', ...flags);
      expect(ended.status, said(ended)).toBe(0);
      expect(await kube('get nodes -o name')).toBe('node/cp-0\n');
      await expectClean('worker-0');
      expect(file()).toBe(
        was
          .split('\n')
          .filter((line) => !line.includes('worker-0'))
          .join('\n'),
      );
      await nothingLeft(place());
    });

    test('node add brings it back', async () => {
      const ended = await landfall(
        place(),
        'node',
        'add',
        'worker-0',
        '--address',
        addressOf('worker-0'),
        '--yes',
      );
      expect(ended.status, said(ended)).toBe(0);
      await kube('wait --for=condition=Ready node/worker-0 --timeout=10s');
      await stillNothingLeft(place());
    });
  });

  describe('a worker that is down', () => {
    test('plan, apply and status name it, leave it out, and continue with the other hosts', async () => {
      await breakLab(lab().name, { is: 'power-loss', host: 'worker-0' });
      await wellOnHost(lab(), 'cp-0', 'sysctl -q -w net.ipv4.ip_forward=0');
      const ended = await landfall(place(), 'apply', '--yes', '--no-proof');
      expect(ended.status, said(ended)).toBe(4);
      expect(ended.stderr).toContain('worker-0');
      expect(await wellOnHost(lab(), 'cp-0', 'sysctl -n net.ipv4.ip_forward')).toBe('1\n');
      for (const command of ['status', 'plan']) {
        const told = await landfall(place(), command);
        expect(told.status, said(told)).toBe(4);
        expect(told.stdout).toMatch(/Left out: 1 host[^]*worker-0/);
      }
      // Wait until the cluster has noticed that kubelet is silent. This must not block apply.
      await kube('wait --for=condition=Ready=Unknown node/worker-0 --timeout=90s');
      const later = await landfall(place(), 'apply', '--yes', '--no-proof');
      expect(later.status, said(later)).toBe(4);
      expect(later.stdout).toContain('matches cluster.yaml');
    });

    test('node remove deletes it without its host', async () => {
      const ended = await landfall(place(), 'node', 'remove', 'worker-0', '--yes', 'worker-0');
      expect(ended.status, said(ended)).toBe(0);
      expect(await kube('get nodes -o name')).toBe('node/cp-0\n');
      expect(file()).not.toContain('worker-0');
    });
  });
}
