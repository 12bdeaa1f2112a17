import * as z from 'zod';
import { defaultOf, upstreamFields, wholeNumber } from './setting.ts';
import { section } from './section.ts';

/** The section `kubelet`, of the cluster or of a node. */
export const kubelet = section(() => ({
  reserved: z
    .enum(['auto', 'none'])
    .optional()
    .meta({
      description:
        'Whether pods must leave resources to the system and to kubelet. `auto`: 0.2 CPUs, 2,000 processes, and 256 MiB plus a sixteenth of the memory, at most 4 GiB. `systemReserved`, `kubeReserved` and `evictionHard` in `config` replace single values.',
      why: 'Without it, pods can take all memory. sshd and kubelet then stop answering.',
      byDefault: defaultOf('kubelet', 'reserved'),
      examples: ['auto', 'none'],
    }),
  podPids: wholeNumber(-1, 4194304, {
    description: 'How many processes and threads a pod can have; -1 for no limit.',
    why: 'Without a limit, one pod can stop the whole host from starting processes.',
    byDefault: defaultOf('kubelet', 'podPids'),
    examples: [8192],
  }),
  seccomp: z
    .boolean()
    .optional()
    .meta({
      description: 'Whether containers without a seccomp profile get the default profile of the runtime.',
      why: 'It blocks system calls that ordinary programs do not need, and that attacks on the kernel use.',
      byDefault: defaultOf('kubelet', 'seccomp'),
      examples: [true],
    }),
  shutdownSeconds: wholeNumber(0, 3600, {
    description:
      'How long the host waits for its pods when it shuts down; 0 for not at all. The last third is for critical pods.',
    why: 'Without it, pods get requests until they are killed, and their preStop hooks do not run. With it, pods without a controller do not start again after the reboot.',
    byDefault: defaultOf('kubelet', 'shutdownSeconds'),
    examples: [90],
  }),
  parallelPulls: wholeNumber(1, 50, {
    description: 'How many images a node pulls at the same time.',
    why: 'With 1, a large image delays all other new pods. With more, the pulls compete with etcd for the disk.',
    byDefault: defaultOf('kubelet', 'parallelPulls'),
    examples: [3],
  }),
  imageCleanupPercent: wholeNumber(10, 100, {
    description: 'How full the disk may get before kubelet deletes unused images.',
    why: 'kubelet also begins to evict pods at 85 percent. With a lower number, it deletes images first.',
    byDefault: defaultOf('kubelet', 'imageCleanupPercent'),
    examples: [75],
  }),
  maxPods: wholeNumber(10, 250, {
    description: 'How many pods a node can run.',
    why: 'Each node has 254 addresses for pods.',
    byDefault: defaultOf('kubelet', 'maxPods'),
    examples: [200],
  }),
  config: upstreamFields.optional().meta({
    description: 'Other fields of the KubeletConfiguration. kubelet checks them before it restarts.',
    byDefault: defaultOf('kubelet', 'config'),
    examples: [{ registryPullQPS: 10 }],
  }),
}));
