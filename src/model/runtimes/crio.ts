import { listVersions, newestFirst, newestOf, noPackage } from '../newest.ts';
import { PACKAGE_VERSION_FORMAT, upstreamVersion } from '../package-version.ts';
import { Problem } from '../problem.ts';
import { formatMinor, type Version } from '../version.ts';
import type { RuntimeRelease } from './runtime-release.ts';

const PACKAGE_NAME = 'cri-o';

function chooseVersion(available: readonly string[], { minor }: Version): string | Problem {
  const newest = newestOf(available, { minor });
  if (newest !== undefined) return newest.text;
  const others = newestFirst(available).map(({ text }) => text);
  if (others.length === 0) return noPackage(PACKAGE_NAME, { minor });
  return new Problem({
    code: 'version/not-available',
    summary: `the CRI-O repository does not contain version ${formatMinor(minor)}`,
    saw: `newest first: ${listVersions(others)}`,
    why: 'a new CRI-O minor version appears some days after that of Kubernetes, and both must be the same',
    try: `kubernetes: "${formatMinor(minor - 1)}"   or wait`,
  });
}

/** CRI-O gets the newest version with the same minor as Kubernetes. */
export const CRIO_RELEASE = {
  title: 'CRI-O',
  packageName: PACKAGE_NAME,
  source: { key: 'crio', title: 'CRI-O', host: 'download.opensuse.org' },
  followsKubernetes: true,
  hasRegistryParts: true,
  versionFormat: PACKAGE_VERSION_FORMAT,
  sampleVersion: ({ minor }) => `${formatMinor(minor)}.0-1.1`,
  chooseVersion,
  mismatch: (locked, { minor }) =>
    upstreamVersion(locked)?.minor === minor
      ? undefined
      : {
          why: 'CRI-O and kubelet are tested together only with the same minor version',
          wanted: formatMinor(minor),
        },
} as const satisfies RuntimeRelease;
