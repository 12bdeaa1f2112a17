import type { Cluster } from '../../model/cluster.ts';
import type { RepositoryName } from '../../model/signing-key.ts';
import type { Shell } from '../../shell/sh.ts';
import type { DiskUse } from '../base/disk-use.ts';
import type { Scene } from '../base/phase.ts';
import type { PackageRepository, RepositoryIndex } from '../base/repository.ts';
import type { Clue, Probe, Step } from '../base/step.ts';
import type { About } from '../kinds/about.ts';

/** A package, in a given version or in any version of the distribution. */
export interface WantedPackage {
  readonly name: string;
  readonly version?: string;
}

/** The packages that a node needs, and where they come from. */
export interface NodePackages {
  /** The packages whose versions landfall.lock records. */
  readonly pinned: readonly Required<WantedPackage>[];
  /** Packages of the distribution, at any version. */
  readonly others: readonly string[];
  readonly repositories: readonly [kubernetes: PackageRepository, runtime: PackageRepository];
  /** The state of all these packages, from {@link OsFamily.packageStates}. */
  readonly states: Probe;
  /** Sets `$have` and `$want`. They are equal when the pinned packages are installed. */
  readonly haveAndWant: Shell;
}

/** All that differs between families of operating systems. Each family is one such object, in a folder of its own. */
export interface OsFamily {
  /** The distributions that belong to it, by their ID in /etc/os-release. */
  readonly distributions: readonly string[];
  /** Prints the architecture of the host by the name that packages use. */
  readonly architecture: Shell;

  /** Installs packages with one command, and syncs them to the disk. If needed, it changes held packages and downgrades. */
  readonly install: (packages: readonly WantedPackage[]) => Shell;
  /** Downloads what {@link install} then installs. */
  readonly downloadPackages: (packages: readonly WantedPackage[]) => Shell;
  /** Prints which of these packages {@link install} would have to download. */
  readonly listDownloads: (packages: readonly WantedPackage[]) => Shell;
  /** Installs a package of the distribution. Updates the package indexes first if they do not contain it. */
  readonly installFromDistribution: (name: string) => Shell;
  /** Installs packages that Landfall has removed. @param names their names, as shell words. */
  readonly reinstall: (names: Shell) => Shell;
  /** Removes packages and their dependencies, except those that were installed before Landfall or that other packages need. */
  readonly remove: (names: readonly string[]) => Shell;
  /** Excludes packages from upgrades. */
  readonly hold: (names: readonly string[]) => Shell;
  readonly releaseHold: (names: readonly string[]) => Shell;
  /** The step for a package of the distribution. The undo removes it unless it was installed before. */
  readonly packageStep: (about: About, name: string) => Step;

  /** `NAME VERSION WANT STATUS`, a line for each of these packages that the host knows: `kubelet 1.36.3-1.1 hold installed`. */
  readonly packageStates: (names: readonly string[]) => Probe;
  /** A command that prints the names of all packages on the host. With names after it, it prints only those of them that are there. */
  readonly listPackages: Shell;
  /** Prints which of these packages are installed. */
  readonly listInstalled: (names: readonly string[]) => Shell;
  /** A command that succeeds if a configuration file is as its package installed it. */
  readonly isPackagedFile: (path: string) => Shell;

  /** The files that {@link addRepository} writes. */
  readonly repositoryFiles: Readonly<Record<RepositoryName, { readonly key: string; readonly list: string }>>;
  /** The steps that add a repository and its signing key. @param pin the accepted key, from landfall.lock. */
  readonly addRepository: (repository: PackageRepository, pin: string) => readonly Step[];
  /** The step that updates the package indexes while packages are still to be installed. */
  readonly updateIndexes: (packages: NodePackages) => Step;
  /**
   * `PATH FINGERPRINT EXPIRES SHA-256`, a line for each signing key on the host, or for the files in the arguments. A file that does not
   * contain exactly one key has the fingerprint `none`.
   */
  readonly signingKeys: Probe;
  /**
   * Prints `key` with the output of {@link signingKeys} for the key of a repository, then `NAME VERSION` for each package. If it fails, it
   * prints the error of {@link download}. It needs the shell function `ask_signing_keys`.
   */
  readonly readRepository: (index: RepositoryIndex, cluster: Cluster | undefined) => Shell;

  /**
   * Downloads a file over HTTPS, with the proxy and the certificates of the package manager. Its errors begin with `E: Failed to fetch`.
   * @param path where to save the file, in a folder that belongs to root.
   * @param options from {@link downloadOptions}.
   */
  readonly download: (url: string | Shell, path: string | Shell, options?: Shell) => Shell;
  /**
   * Options for {@link download}, with the proxy and the CAs of cluster.yaml, for hosts that are not configured yet.
   * @param dir a temporary folder of the script, as one shell word.
   * @param downloadHosts hosts to download from that may be in a domain of `noProxy`.
   */
  readonly downloadOptions: (
    cluster: Cluster,
    dir: Shell,
    downloadHosts?: readonly string[],
  ) => { readonly before: readonly Shell[]; readonly options: Shell };

  /** The commands that hints name. The names of packages follow them. */
  readonly byHand: { readonly install: string; readonly reinstall: string; readonly remove: string };
  /** The manual pages that steps refer to. */
  readonly manuals: { readonly install: string; readonly hold: string };
  /** Why packages cannot be installed, and why a file cannot be downloaded. */
  readonly clues: { readonly packages: readonly Clue[]; readonly download: readonly Clue[] };
  /** The folders of the package manager: downloaded packages, and its database below /var/lib. */
  readonly diskUse: { readonly downloads: DiskUse; readonly database: DiskUse };
  /** The files with settings for updates that Landfall writes. */
  readonly updateFiles: readonly string[];
  /** Prints the reasons for a reboot, one a line. */
  readonly rebootReasons: Shell;

  /** Checks for the programs that the steps call. */
  readonly toolsCheck: () => Step;
  /** Checks that the kernel is one of the distribution. */
  readonly kernelCheck: () => Step;
  /** Checks the configured repositories while packages are still to be installed. */
  readonly sourcesCheck: (scene: Scene, packages: NodePackages) => Step;
  /** Completes installations that were interrupted. */
  readonly finishInstallations: () => Step;
  /** Configures the proxy for the package manager. */
  readonly proxySteps: (scene: Scene) => readonly Step[];
  /** Upgrades the host: its packages, its kernel, and the settings for later updates. */
  readonly upgradeSteps: (scene: Scene) => readonly Step[];
  /** Replaces programs of these packages that a power cut has damaged. */
  readonly repairPrograms: (names: readonly string[]) => Step;
  /** Installs security updates automatically. */
  readonly securityUpdates: (scene: Scene) => readonly Step[];
}
