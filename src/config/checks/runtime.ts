import type { Problem } from '../../model/problem.ts';
import { registryHost } from '../../model/registries.ts';
import { DEFAULT_RUNTIME, RUNTIME_RELEASES, RUNTIMES } from '../../model/runtime.ts';
import type { RuntimeRelease } from '../../model/runtimes/runtime-release.ts';
import { type Draft, listPaths, nodePaths, textAt } from './draft.ts';
import { valueProblem } from '../form/page.ts';

/** The releases of the nodes' runtimes. An unknown runtime is left out: the schema reports it. */
export function draftReleases(draft: Draft): readonly RuntimeRelease[] {
  const ofCluster = textAt(draft, ['runtime']) ?? DEFAULT_RUNTIME;
  const names = new Set(nodePaths(draft).map((node) => textAt(draft, [...node, 'runtime']) ?? ofCluster));
  return RUNTIMES.filter((name) => names.has(name)).map((name) => RUNTIME_RELEASES[name]);
}

/** Rejects mirrors and logins for a part of a registry, if the runtime of a node does not support them. */
export function checkRuntime(draft: Draft): readonly Problem[] {
  const limited = draftReleases(draft).find(({ hasRegistryParts }) => !hasRegistryParts);
  if (limited === undefined) return [];
  const places = [
    ...listPaths(draft, ['registries', 'mirrors']).map((path) => [...path, 'of']),
    ...listPaths(draft, ['registries', 'logins']).map((path) => [...path, 'at']),
  ];
  return places.flatMap((path) => {
    const place = textAt(draft, path);
    if (place === undefined || !place.includes('/')) return [];
    const parts = {
      code: 'registries/part',
      summary: `${limited.title} supports only whole registries, not a part such as ${place}`,
      why: 'it finds mirrors and logins by the host name of the registry',
      try: `${String(path.at(-1))}: ${registryHost(place)}   or runtime: ${DEFAULT_RUNTIME}`,
    };
    return [valueProblem(draft.page, path, parts)];
  });
}
