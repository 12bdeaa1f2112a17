/** What a drain does with pods that have an emptyDir volume. */
export const EMPTY_DIR_POLICIES = ['keep', 'delete'] as const;

/** The checks before an upgrade whose findings an operator can know to be harmless. Each is the step `upgrade/NAME`. */
export const IGNORABLE_CHECKS = ['add-ons', 'own-flags', 'removed-apis', 'storage', 'webhooks'] as const;

/** How nodes are drained and upgraded: the section `upgrade` of cluster.yaml. */
export interface UpgradePolicy {
  /** Absent for a fifth of the workers. */
  readonly workersAtOnce?: number;
  /** Seconds. */
  readonly drainTimeout: number;
  readonly emptyDir: (typeof EMPTY_DIR_POLICIES)[number];
  /** `NAMESPACE/NAME`, `NAMESPACE/*` or `*`. */
  readonly mayInterrupt: readonly string[];
  readonly ignore: readonly (typeof IGNORABLE_CHECKS)[number][];
}

/** The policy of a cluster.yaml without this section. */
export const DEFAULT_UPGRADE_POLICY: UpgradePolicy = {
  drainTimeout: 300,
  emptyDir: 'keep',
  mayInterrupt: [],
  ignore: [],
};
