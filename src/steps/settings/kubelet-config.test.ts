import { expect, it } from 'vitest';
import { HARBOUR, olderScene, scene } from '../../../test/steps/scene.ts';
import { kubeletFields } from './kubelet-config.ts';

it('an older cluster gets no field', () => {
  expect(kubeletFields(olderScene())).toEqual({});
});

it.each([
  [1.9, '192Mi'],
  [15.6, '640Mi'],
  [15.7, '640Mi'],
  [512, '2048Mi'],
])('a node with %d GiB reserves %s twice', (size, memory) => {
  expect(kubeletFields(scene(HARBOUR, { memory: size * 1024 ** 3 }))).toMatchObject({
    systemReserved: { memory },
    kubeReserved: { memory },
  });
});

it('a node replaces single values of the cluster, and these replace single defaults', () => {
  const at = scene({
    ...HARBOUR,
    kubelet: { maxPods: 200, config: { systemReserved: { cpu: '1', memory: '1Gi' } } },
  });
  const node = { ...at.node, kubelet: { podPids: 9000, config: { systemReserved: { cpu: '2' } } } };
  expect(kubeletFields({ ...at, node })).toMatchObject({
    maxPods: 200,
    podPidsLimit: 9000,
    systemReserved: { cpu: '2', memory: '1Gi', pid: '1000' },
  });
});
