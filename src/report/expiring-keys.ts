import { REPOSITORIES } from '../model/signing-key.ts';
import { expiringKeys } from '../plan/expiring-keys.ts';
import type { Plan } from '../plan/plan.ts';
import type { Look } from './look.ts';

/** A warning for each repository whose signing key expires soon or has expired. */
export function expiringKeyLines(plan: Pick<Plan, 'hosts' | 'at'>, { paint }: Look): readonly string[] {
  return expiringKeys(plan).map(({ repository, expires, isOver }) => {
    const key = `the signing key of the ${REPOSITORIES[repository].title} repository`;
    const day = expires.slice(0, 10);
    const what = isOver
      ? `${key} expired on ${day}, and upstream has not renewed it. Running software is not affected, but the hosts cannot install packages from this repository.`
      : `${key} expires on ${day}. Upstream has not renewed it yet.`;
    return `${paint.differs('Warning:')} ${what} Run landfall apply when a renewed key is available.`;
  });
}
