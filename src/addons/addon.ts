import type { Cluster } from '../model/cluster.ts';
import type { Lock } from '../model/lock.ts';
import type { Platform } from '../model/platform.ts';
import type { Scene } from '../steps/base/phase.ts';
import type { Step } from '../steps/base/step.ts';
import type { Release } from '../steps/releases/release.ts';

/** A version of an add-on, and the first and the last minor version of Kubernetes that Landfall installs it on. */
export interface AddonVersion {
  readonly version: string;
  readonly minors: readonly [first: number, last: number];
}

/** A release, with the steps that must pass before the next one is installed. */
export interface AddonRelease extends Release {
  /** Steps that create the Secrets for its pods. They run before the pods are checked. */
  readonly secrets?: (scene: Scene) => readonly Step[];
  readonly checks?: (scene: Scene) => readonly Step[];
}

/** Software from upstream that a section of `platform` installs. */
export interface Addon {
  readonly isWanted: (platform: Platform) => boolean;
  /** The newest first. */
  readonly versions: readonly [AddonVersion, ...AddonVersion[]];
  /** The end of the name of its main image. It shows that someone else has installed the add-on, under any name. */
  readonly image?: string;
  /** Upstream's chart or manifest. The user's values are merged into it. */
  readonly release: (
    cluster: Cluster,
    version: string,
    lock: Pick<Lock, 'cephSize'>,
  ) => Omit<AddonRelease, 'name'>;
  /** Objects that configure the add-on. They are applied when it runs, also to an installation of the user. */
  readonly configuration?: (cluster: Cluster) => readonly AddonRelease[];
  /** Checks on each node, before anything is changed. */
  readonly preflight?: (scene: Scene) => readonly Step[];
}
