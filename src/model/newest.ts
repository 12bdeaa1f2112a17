import { type PackageVersion, parsePackageVersion } from './package-version.ts';
import { Problem } from './problem.ts';
import { formatMinor, matchesVersion, parseVersion, type Version } from './version.ts';

const numbersOf = ({ text }: PackageVersion): readonly number[] => text.split(/[.-]/).map(Number);

/** Compares by upstream version, then revision, then build. Negative if `a` is older. */
export function comparePackageVersions(a: PackageVersion, b: PackageVersion): number {
  const others = numbersOf(b);
  return numbersOf(a).reduce((order, number, i) => order || number - (others[i] ?? 0), 0);
}

/** Sorts the versions of a package, newest first, without duplicates and unknown formats. */
export function newestFirst(available: readonly string[]): readonly PackageVersion[] {
  return [...new Set(available)]
    .map(parsePackageVersion)
    .filter((version) => version !== undefined)
    .toSorted((a, b) => comparePackageVersions(b, a));
}

/**
 * Returns the newest version of a package for a setting (`1.36`: any patch; `1.36.3`: exactly this), with its highest revision; undefined
 * if there is none.
 */
export function newestOf(available: readonly string[], wish: Version): PackageVersion | undefined {
  return newestFirst(available).find(({ upstream }) => {
    const version = parseVersion(upstream);
    return version !== undefined && matchesVersion(wish, version);
  });
}

/** The maximum number of versions in a message. */
const LISTED = 8;

/** Lists versions for a message. */
export function listVersions(versions: readonly string[]): string {
  if (versions.length === 0) return 'none';
  const more = versions.length - LISTED;
  return versions.slice(0, LISTED).join(', ') + (more > 0 ? ` and ${more} older` : '');
}

/** The problem of a repository without any version of a package. */
export function noPackage(name: string, wanted: Version): Problem {
  return new Problem({
    code: 'version/no-package',
    summary: `the repository for Kubernetes ${formatMinor(wanted.minor)} does not contain ${name}`,
    why: 'a mirror could be incomplete, or a proxy could answer with its own page',
    try: 'open the repository from the first host, then run the command again',
  });
}
