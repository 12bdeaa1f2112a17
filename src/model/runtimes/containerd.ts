import { listVersions } from '../newest.ts';
import { Problem } from '../problem.ts';
import type { RuntimeRelease } from './runtime-release.ts';

/** The version of a containerd package, without the distribution: `2.3.5-1`. */
interface ContainerdVersion {
  /** `2.3.5-1`: the same for every distribution. */
  readonly text: string;
  /** `2.3` */
  readonly series: string;
  readonly patch: number;
  readonly revision: number;
}

/** The versions of Docker's packages end with their distribution: `2.3.5-1~debian.12~bookworm`. Pre-releases do not match. */
const PACKAGE = /^(\d{1,3}\.\d{1,3})\.(\d{1,3})-(\d{1,3})(?:~(?:debian|ubuntu)\.[\w.]+~[a-z]+)?$/;

/**
 * The installed series of containerd: the long-term one, which gets fixes until April 2028 and supports every Kubernetes minor that
 * Landfall installs (containerd's RELEASES.md). 1.7, the one before it, no longer gets fixes.
 */
const CONTAINERD_SERIES = '2.3';

/** Parses a package version, with or without its distribution; undefined if it is not a release. */
function parseContainerd(text: string): ContainerdVersion | undefined {
  const [, series, patch, revision] = PACKAGE.exec(text) ?? [];
  if (series === undefined) return undefined;
  return { text: text.replace(/~.*/, ''), series, patch: Number(patch), revision: Number(revision) };
}

function chooseVersion(available: readonly string[]): string | Problem {
  const found = available.flatMap((text) => parseContainerd(text) ?? []);
  const [newest] = found
    .filter(({ series }) => series === CONTAINERD_SERIES)
    .toSorted((a, b) => b.patch - a.patch || b.revision - a.revision);
  if (newest !== undefined) return newest.text;
  return new Problem({
    code: 'version/not-available',
    summary: `the repository of Docker does not contain containerd ${CONTAINERD_SERIES}`,
    saw: listVersions([...new Set(found.map(({ text }) => text))]),
    why: 'Landfall needs this series. A mirror could be incomplete, or a proxy could answer with its own page',
    try: 'open the repository from the first host, or use runtime: cri-o',
  });
}

/** containerd gets the newest version of its long-term series, from the packages of Docker. */
export const CONTAINERD_RELEASE = {
  title: 'containerd',
  packageName: 'containerd.io',
  source: { key: 'docker', title: 'Docker', host: 'download.docker.com' },
  followsKubernetes: false,
  hasRegistryParts: false,
  versionFormat: {
    pattern: /^\d+\.\d+\.\d+-\d+$/,
    wanted: 'a package version without its distribution',
    parts: 'version and revision',
    example: '2.3.5-1',
  },
  sampleVersion: () => `${CONTAINERD_SERIES}.5-1`,
  chooseVersion,
  mismatch: (locked) =>
    parseContainerd(locked)?.series === CONTAINERD_SERIES
      ? undefined
      : {
          why: `Landfall supports only containerd ${CONTAINERD_SERIES} with this Kubernetes version`,
          wanted: CONTAINERD_SERIES,
        },
} as const satisfies RuntimeRelease;
