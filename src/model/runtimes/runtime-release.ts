import type { VersionFormat } from '../package-version.ts';
import type { Problem } from '../problem.ts';
import type { Version } from '../version.ts';

/**
 * What cluster.yaml and landfall.lock need to know of a container runtime. Its object in `src/steps/runtime` adds what happens on
 * the hosts.
 */
export interface RuntimeRelease {
  /** Its name in texts. */
  readonly title: string;
  readonly packageName: string;
  /** Its package repository: the field in `keys` of a lock, its name in texts, and its host name. */
  readonly source: { readonly key: string; readonly title: string; readonly host: string };
  /** Whether it has a release for each minor version of Kubernetes, and must be upgraded with it. */
  readonly followsKubernetes: boolean;
  /** Whether a mirror or a login can be for a part of a registry, such as `ghcr.io/team`. */
  readonly hasRegistryParts: boolean;

  /** How landfall.lock writes its version. */
  readonly versionFormat: VersionFormat;
  /** A version that fits a minor version of Kubernetes, for examples. */
  readonly sampleVersion: (kubernetes: Version) => string;
  /** Chooses the version for landfall.lock from those in the repository. */
  readonly chooseVersion: (available: readonly string[], kubernetes: Version) => string | Problem;
  /** Why a version from landfall.lock does not fit Kubernetes, and which one would; undefined if it fits. */
  readonly mismatch: (locked: string, kubernetes: Version) => { why: string; wanted: string } | undefined;
}
