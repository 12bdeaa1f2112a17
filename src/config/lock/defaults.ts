import type { Facts } from '../../model/facts.ts';
import type { Lock } from '../../model/lock.ts';
import { NEWEST_DEFAULTS } from '../../model/settings.ts';

/**
 * Records in a lock which defaults the cluster has. A cluster keeps those that it was created with, also when landfall.lock was lost.
 * @param held the lock file, if there is one.
 */
export function withDefaults(
  lock: Lock,
  held: Pick<Lock, 'defaults'> | undefined,
  facts: Readonly<Record<string, Facts>>,
): Lock {
  const hosts = Object.values(facts);
  const isNew =
    held === undefined && hosts.every(({ member, remains }) => member === undefined && remains === undefined);
  const defaults = isNew ? NEWEST_DEFAULTS : [held, ...hosts].find((one) => one?.defaults)?.defaults;
  return defaults !== undefined && lock.defaults === undefined ? { ...lock, defaults } : lock;
}
