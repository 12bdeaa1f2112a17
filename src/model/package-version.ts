import { parseVersion, type Version } from './version.ts';

/** A Debian package version of the Kubernetes and CRI-O repositories: `1.36.3-1.1` is upstream 1.36.3, revision 1, build 1. */
export interface PackageVersion {
  /** The format of apt. */
  readonly text: string;
  /** `1.36.3` */
  readonly upstream: string;
  readonly revision: number;
  readonly build: number;
}

/** The build service of these packages always adds a revision and a build. Pre-releases do not match. */
const PACKAGE = /^(\d+\.\d+\.\d+)-(\d+)\.(\d+)$/;

/** Parses a Debian version; undefined if it does not have the form `X.Y.Z-R.B`. */
export function parsePackageVersion(text: string): PackageVersion | undefined {
  const [, upstream, revision, build] = PACKAGE.exec(text) ?? [];
  if (upstream === undefined || /(^|\.)0\d|\d{10}/.test(upstream)) return undefined;
  return { text, upstream, revision: Number(revision), build: Number(build) };
}

/** The Kubernetes version in a Debian version such as `1.36.3-1.1`; undefined if there is none. */
export function upstreamVersion(text: string): Version | undefined {
  const parsed = parsePackageVersion(text);
  return parsed && parseVersion(parsed.upstream);
}

/** How landfall.lock writes the version of a package, with the words for an error. */
export interface VersionFormat {
  readonly pattern: RegExp;
  readonly wanted: string;
  readonly parts: string;
  readonly example: string;
}

/** The format of a {@link PackageVersion}. */
export const PACKAGE_VERSION_FORMAT: VersionFormat = {
  pattern: /^\d+\.\d+\.\d+-\d+\.\d+$/,
  wanted: 'a package version',
  parts: 'version, revision and build',
  example: '1.36.3-1.1',
};
