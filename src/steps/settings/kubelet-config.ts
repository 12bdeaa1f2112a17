import { mergeFields } from '../../model/merge.ts';
import {
  FIRST_DEFAULTS,
  type KubeletSettings,
  settingsOf,
  type UpstreamFields,
} from '../../model/settings.ts';
import type { Scene } from '../base/phase.ts';

/** The settings of this node's kubelet: those of the cluster, then its own. */
export function kubeletSettings(scene: Scene): KubeletSettings {
  const shared = settingsOf(scene, 'kubelet');
  const own = scene.node.kubelet;
  return { ...shared, ...own, config: mergeFields(shared.config, own?.config ?? {}) };
}

/** Whole GiB count, because the exact size of the memory changes with each kernel. */
function reservations(memory: number): UpstreamFields {
  const gibibytes = Math.round(memory / 1024 ** 3);
  const half = { cpu: '100m', memory: `${Math.min(2048, 128 + 32 * gibibytes)}Mi`, pid: '1000' };
  return {
    systemReserved: half,
    kubeReserved: half,
    // kubelet drops its default for every signal that is not in this list.
    evictionHard: {
      'memory.available': `${Math.min(1024, 100 + 16 * gibibytes)}Mi`,
      'nodefs.available': '10%',
      'nodefs.inodesFree': '5%',
      'imagefs.available': '15%',
      'imagefs.inodesFree': '5%',
    },
  };
}

/** The fields in which this node's kubelet differs from the configuration that kubeadm writes. */
export function kubeletFields(scene: Scene): UpstreamFields {
  const { reserved, podPids, seccomp, shutdownSeconds, parallelPulls, imageCleanupPercent, maxPods, config } =
    kubeletSettings(scene);
  const first = FIRST_DEFAULTS.kubelet;
  const fields = {
    ...(reserved === 'auto' && reservations(scene.facts.memory)),
    ...(podPids !== first.podPids && { podPidsLimit: podPids }),
    ...(seccomp && { seccompDefault: true }),
    ...(shutdownSeconds > 0 && {
      shutdownGracePeriod: `${shutdownSeconds}s`,
      shutdownGracePeriodCriticalPods: `${Math.floor(shutdownSeconds / 3)}s`,
    }),
    ...(parallelPulls > 1 && { serializeImagePulls: false, maxParallelImagePulls: parallelPulls }),
    ...(imageCleanupPercent !== first.imageCleanupPercent && {
      imageGCHighThresholdPercent: imageCleanupPercent,
      imageGCLowThresholdPercent: imageCleanupPercent - 5,
    }),
    ...(maxPods !== first.maxPods && { maxPods }),
  };
  return mergeFields(fields, config);
}
