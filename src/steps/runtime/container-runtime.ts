import type { Facts } from '../../model/facts.ts';
import type { KnownRelease, Runtime } from '../../model/runtime.ts';
import type { Shell } from '../../shell/sh.ts';
import type { DiskUse } from '../base/disk-use.ts';
import type { Scene } from '../base/phase.ts';
import type { PackageRepository, RepositoryIndex } from '../base/repository.ts';
import type { Clue, Step } from '../base/step.ts';
import type { OsFamily } from '../os/os-family.ts';
import type { LoginsFile } from './logins.ts';

/** All that differs between container runtimes. Each runtime is one such object, in a folder of its own. */
export interface ContainerRuntime {
  readonly id: Runtime;
  /** Its name in texts. */
  readonly title: string;
  /** Its package and its versions. */
  readonly release: KnownRelease;
  /** Its systemd unit. */
  readonly unit: string;
  readonly program: string;
  /** The path of the socket that kubelet uses. */
  readonly socket: string;

  /** The repository of its package. */
  readonly repository: (scene: Pick<Scene, 'lock' | 'facts'>) => PackageRepository;
  /** Where a host reads the versions in that repository. */
  readonly index: (minor: string, family: OsFamily) => RepositoryIndex;
  /** The version of its package on a host, from the one in landfall.lock. */
  readonly packageVersion: (locked: string, facts: Facts) => string;

  /** The file with Landfall's settings. */
  readonly settingsFile: string;
  /** The steps that configure it, before it starts. */
  readonly settings: (scene: Scene) => readonly Step[];
  /** The steps for mirrors and logins, before it starts. */
  readonly registries: (scene: Scene) => readonly Step[];
  readonly logins: LoginsFile;
  /** The step that starts it with its current files. */
  readonly service: (scene: Scene) => Step;
  /** The steps that repair its images, once it answers. */
  readonly repairs: (scene: Scene) => readonly Step[];
  /** The systemd drop-in with its proxy settings. */
  readonly proxyFile: string;

  /** Why it does not answer. */
  readonly clues: readonly Clue[];
  /** Why something answers on its socket, but not with the interface that kubelet uses. */
  readonly noCri: Pick<Clue, 'means' | 'try'>;

  /** Where it stores images. */
  readonly store: string;
  /** A pattern for the folders with the unpacked layers of its images. */
  readonly layers: Shell;
  readonly diskUse: readonly DiskUse[];
  /** The folders that only it uses. Reset removes those that did not exist before. */
  readonly folders: readonly string[];
  /** Packages of others that listen on the same socket, as regular expressions; absent if there are none. */
  readonly othersPackages?: readonly string[];
  /** Succeeds on a host where Landfall has installed it. */
  readonly isInstalled: (family: OsFamily) => Shell;
  /** Removes what is left of its pods when it was stopped before them. */
  readonly removeRemains: Shell;
}
