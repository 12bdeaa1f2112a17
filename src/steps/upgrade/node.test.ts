import { describe, expect, it } from 'vitest';
import { harbourWith, HARBOUR, scene } from '../../../test/steps/scene.ts';
import { expectCleanShell } from '../../../test/steps/shellcheck.ts';
import type { Cluster, Node } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import { compile } from '../../shell/compile.ts';
import { resolveNetwork } from '../../config/lock/network.ts';
import { PHASES } from '../phases.ts';

const cp = (n: number): Node => ({
  name: `cp-${n}`,
  role: 'control-plane',
  address: `10.0.0.${11 + n}`,
  workloads: true,
});
const worker: Node = { name: 'w-0', role: 'worker', address: '10.0.0.21', workloads: true };
const cluster = (...nodes: readonly Node[]): Cluster => ({ ...HARBOUR, nodes });
const OLD: Partial<Facts> = { member: true, kubernetes: { kubelet: '1.35.4', apiServer: '1.35.4' } };

const stepsOf = (of: Cluster, facts: Partial<Facts> = OLD) =>
  PHASES.flatMap((phase) => {
    const own = scene(of, facts);
    const one = { ...own, hosts: { [own.node.name]: own.facts } };
    if (phase.when !== 'always' || !phase.on(of).includes(one.node)) return [];
    return phase.steps(one).map((step) => ({ phase: phase.id, step }));
  });

describe('the upgrade of a node', () => {
  it('has steps only on nodes with an older version', () => {
    const upgrades = (facts: Partial<Facts>) =>
      stepsOf(cluster(cp(0), worker), facts).filter(({ phase }) => phase.startsWith('upgrade'));
    const { kubernetes } = scene().lock;
    expect(upgrades(OLD)).not.toEqual([]);
    expect(upgrades({ member: true, kubernetes: { kubelet: kubernetes, unfinished: true } })).not.toEqual([]);
    expect(upgrades({ member: true, kubernetes: { kubelet: kubernetes, apiServer: kubernetes } })).toEqual(
      [],
    );
    expect(upgrades({ member: true, kubernetes: { kubelet: '1.37.0' } })).toEqual([]);
    expect(upgrades({ member: true })).toEqual([]);
    expect(upgrades({})).toEqual([]);
  });

  it('contains each step once, whatever later phases contain', () => {
    for (const of of [
      cluster(cp(0)),
      cluster(cp(0), cp(1), cp(2)),
      cluster(worker, cp(0)),
      {
        ...cluster(cp(0), cp(1), cp(2)),
        endpoint: { ...HARBOUR.endpoint, virtual: { address: '10.0.0.10', routerId: 10 } },
      },
      harbourWith({ plugin: 'calico' }),
    ]) {
      const ids = stepsOf(of).map(({ step }) => step.id);
      expect(ids.filter((id, i) => ids.indexOf(id) !== i)).toEqual([]);
    }
  });

  it('needs neither the runtime nor etcd to continue on a node that has stopped', () => {
    const ids = stepsOf(cluster(cp(0), cp(1), cp(2)), { ...OLD, kubernetes: { unfinished: true } })
      .filter(({ phase }) => phase.startsWith('upgrade-'))
      .map(({ step }) => step.id);
    expect(ids.filter((id) => !id.startsWith('packages/'))).toEqual(['upgrade/kubeadm', 'upgrade/packages']);
  });

  it('does not keep a replaced control plane from joining', () => {
    const ids = (of: Cluster) => stepsOf(of).map(({ step }) => step.id);
    expect(ids(cluster(cp(0)))).toContain('control-plane/node');
    expect(ids(cluster(cp(0), cp(1), cp(2)))).not.toContain('control-plane/node');
  });

  it('comes after the upgrade of Calico, which keeps its kind of CRDs', () => {
    const old = scene({ ...harbourWith({ plugin: 'calico' }), kubernetes: '1.35' }, OLD);
    const hosts = { 'cp-0': old.facts };
    const next = { ...old.cluster, kubernetes: '1.37' };
    const network = resolveNetwork(next, hosts, old.lock.network);
    if ('field' in network) throw new Error(network.summary);
    expect(Object.keys(network.files)).toEqual([
      expect.stringMatching(/v3.33.0\/manifests\/tigera-operator.yaml$/),
    ]);
    const ids = PHASES.filter((phase) => phase.on(next).length > 0)
      .flatMap((phase) =>
        phase.steps({ ...old, cluster: next, hosts, lock: { ...old.lock, kubernetes: '1.37.3', network } }),
      )
      .map(({ id }) => id);
    expect(ids.filter((id) => /calico|upgrade\/manifests/.test(id))).toEqual([
      'network/calico-operator-file',
      'network/calico-operator',
      'network/calico',
      'upgrade/calico',
      'network/calico-runs',
      'network/calico-available',
      'upgrade/manifests',
    ]);
  });

  it('is POSIX, and satisfies shellcheck', () => {
    for (const of of [cluster(cp(0), cp(1), cp(2)), cluster(worker, cp(0))])
      for (const mode of ['read', 'make'] as const) {
        const steps = stepsOf(of).flatMap(({ phase, step }) => (phase.startsWith('upgrade') ? [step] : []));
        expectCleanShell(compile(steps, { mode, title: 'all' }));
      }
  });
});
