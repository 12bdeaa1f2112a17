import * as z from 'zod';
import { DEFAULT_UPGRADE_POLICY, EMPTY_DIR_POLICIES, IGNORABLE_CHECKS } from '../../model/upgrade-policy.ts';
import { section } from './section.ts';

const workload = z
  .string()
  .regex(/^(\*|[a-z0-9-]{1,63}\/(\*|[a-z0-9.-]{1,253}))$/)
  .meta({
    description: 'A workload, or a pod without a controller.',
    wanted: 'a namespace and a name',
    format: '`shop/cache`, `shop/*` for a whole namespace, or `"*"` for everything',
    examples: ['shop/cache'],
  });

/** The section `upgrade`. */
export const upgrade = section(() => ({
  workersAtOnce: z
    .int()
    .min(1)
    .max(50)
    .optional()
    .meta({
      description:
        'How many workers are upgraded at the same time. The first worker is always upgraded alone, and half of the nodes that run workloads stay in service.',
      why: 'Larger batches finish sooner, but the other nodes need room for their pods. PodDisruptionBudgets hold in any case.',
      byDefault: 'a fifth of the workers, at least 1',
      wanted: 'a whole number from 1 to 50',
      examples: [3],
    }),
  drainTimeout: z
    .int()
    .min(10)
    .max(86_400)
    .default(DEFAULT_UPGRADE_POLICY.drainTimeout)
    .meta({
      description:
        'Seconds that the pods of a node may take to leave. After that, Landfall uncordons the node and stops.',
      why: 'A pod stays as long as its PodDisruptionBudget allows no eviction. Landfall never deletes it by force.',
      wanted: 'a whole number from 10 to 86400',
      examples: [900],
    }),
  emptyDir: z
    .enum(EMPTY_DIR_POLICIES)
    .default(DEFAULT_UPGRADE_POLICY.emptyDir)
    .meta({
      description:
        'What a drain does with pods that have an emptyDir volume. `keep`: they stay, and stop together with the node. `delete`: they move like other pods, and lose the data in that volume.',
      why: 'Most of these volumes contain only temporary files, but Landfall cannot know that.',
      examples: ['keep', 'delete'],
    }),
  mayInterrupt: z
    .array(workload)
    .max(200)
    .default([])
    .meta({
      description: 'The workloads that may be down while their node is upgraded.',
      why: 'An upgrade interrupts single replicas, pods without a controller, and pods that stay for their emptyDir data. It does not begin until they are listed here.',
      byDefault: 'none',
      wanted: 'a list of at most 200 entries',
      examples: [['shop/cache', 'staging/*']],
    }),
  ignore: z
    .array(
      z
        .enum(IGNORABLE_CHECKS)
        .meta({ description: 'The name of a check, without `upgrade/`.', examples: ['add-ons'] }),
    )
    .default([])
    .meta({
      description:
        'The checks that do not block an upgrade: `add-ons`, `own-flags`, `removed-apis`, `storage`, `webhooks`. With `storage`, reboots do not wait for Ceph either.',
      why: 'You may know more than a check does, for example that an add-on works with the new version.',
      byDefault: 'none',
      examples: [['add-ons']],
    }),
}));
