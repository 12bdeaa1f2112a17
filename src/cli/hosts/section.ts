import type { Page } from '../../addons/pages.ts';
import type { Cluster } from '../../model/cluster.ts';
import { Problem } from '../../model/problem.ts';

/** @throws Problem (exit code 2) unless cluster.yaml has the section that installs a page. */
export function requireSection({ name, platform }: Cluster, { namespace, title }: Page): void {
  if (platform?.[namespace] !== undefined) return;
  throw new Problem({
    code: 'page/no-section',
    summary: `${name} has no platform.${namespace}`,
    why: `this command needs ${title}, which that section installs`,
    try: `add platform: { ${namespace}: {} } to cluster.yaml, then run landfall apply`,
    exit: 2,
  });
}
