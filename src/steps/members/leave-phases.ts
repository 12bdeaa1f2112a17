import { controlPlanes } from '../../model/cluster.ts';
import { nodeDeletionSteps, leaveSteps, type NodeRemoval } from './leave.ts';
import type { Phase, Scene } from '../base/phase.ts';
import { usesCeph } from '../../model/storage.ts';
import { cephForgetStep, cephLeaveSteps } from '../storage/leave.ts';

/** The phases before and after everything is undone on the host of a node that is removed. */
export function leavePhases(leaving: NodeRemoval): readonly [before: Phase, after: Phase] {
  const on: Phase['on'] = (cluster) => controlPlanes(cluster).slice(0, 1);
  const { name, drained, despite } = leaving;
  const withCeph = ({ cluster }: Scene): boolean => usesCeph(cluster) && !despite.includes('ceph');
  return [
    {
      id: 'leave',
      title: 'Prepare the removal of the node',
      why: 'Its pods move to other nodes, and etcd stops counting its vote. Without this, the pods would be missing for minutes, and the next failure could stop etcd.',
      stage: 'seat',
      on,
      when: 'always',
      steps: (scene) => [
        ...(withCeph(scene) ? cephLeaveSteps(scene, name, drained) : []),
        ...leaveSteps(scene, leaving),
      ],
    },
    {
      id: 'leave-end',
      title: 'Delete the node from the cluster',
      why: 'Until its node is deleted, the cluster shows the removed host as NotReady.',
      stage: 'seat',
      on,
      when: 'always',
      steps: (scene) => [
        ...nodeDeletionSteps(scene, leaving),
        ...(withCeph(scene) ? [cephForgetStep(scene, name)] : []),
      ],
    },
  ];
}
