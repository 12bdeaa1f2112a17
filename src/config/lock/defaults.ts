import type { Facts } from '../../model/facts.ts';
import type { Lock } from '../../model/lock.ts';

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
  const hasThem = isNew || [held, ...hosts].some((one) => one?.defaults === 2);
  return hasThem && lock.defaults === undefined ? { ...lock, defaults: 2 } : lock;
}
