import { KUBERNETES_PACKAGES, type PinnedPackage } from '../../model/lock.ts';
import { sh } from '../../shell/sh.ts';
import { needsNft } from '../access/firewall.ts';
import { osFamilyOf } from '../os/families.ts';
import type { NodePackages, WantedPackage } from '../os/os-family.ts';
import { minorOf } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { flatRepository, oldOrMissing, type PackageRepository } from '../base/repository.ts';
import { runtimeFor } from '../runtime/runtimes.ts';
import type { Probe, Step } from '../base/step.ts';

/** The address of the upstream repository for a Kubernetes minor, with a final slash. */
export function kubernetesRepository(minor: string): string {
  return `https://pkgs.k8s.io/core:/stable:/v${minor}/deb/`;
}

/** What determines the packages of a node. */
type PackageScene = Pick<Scene, 'cluster' | 'lock' | 'node' | 'facts'>;

/** The packages of a node with their versions from landfall.lock, in the order in which the host lists them. */
export function pinnedPackages(scene: PackageScene): readonly Required<WantedPackage>[] {
  const runtime = runtimeFor(scene);
  const versionOf = (name: PinnedPackage): string => {
    const version = scene.lock.packages[name];
    if (version === undefined) throw new Error(`the lock was resolved without ${name}`);
    return name === runtime.release.packageName ? runtime.packageVersion(version, scene.facts) : version;
  };
  const names = [...KUBERNETES_PACKAGES, runtime.release.packageName].sort();
  return names.map((name) => ({ name, version: versionOf(name) }));
}

/** Packages of the distribution, at any version. `nft` shows and removes the rules of kube-proxy. */
export const EXTRA_PACKAGES = ['nftables'] as const;

/** The state of these packages on the host. */
export function packageStates(scene: PackageScene): Probe {
  const names = [...pinnedPackages(scene).map(({ name }) => name), ...EXTRA_PACKAGES];
  return osFamilyOf(scene.facts).packageStates(names);
}

/** `NAME VERSION installed` for every pinned package: what {@link packageStates} prints, shortened, when all are installed. */
function installedLines(scene: PackageScene): string {
  return pinnedPackages(scene)
    .map(({ name, version }) => `${name} ${version} installed`)
    .join('\n');
}

/** Sets `$have` to the shortened lines of {@link packageStates}, and `$want` to the lines that are expected. */
export function haveAndWant(scene: PackageScene) {
  return sh`
    have=$(probe packages | awk ${`${EXTRA_PACKAGES.map((c) => `$1 == "${c}" { next }`).join(' ')} { print $1, $2, $4 }`})
    want=${installedLines(scene)}`;
}

/** The repository of Kubernetes. */
function kubernetesPackages({ lock }: PackageScene): PackageRepository {
  return {
    id: 'kubernetes',
    why: oldOrMissing('Kubernetes'),
    ...flatRepository(kubernetesRepository, minorOf(lock.kubernetes)),
    see: 'https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/install-kubeadm/',
  };
}

function nodePackages(scene: PackageScene): NodePackages {
  return {
    pinned: pinnedPackages(scene),
    others: EXTRA_PACKAGES,
    repositories: [kubernetesPackages(scene), runtimeFor(scene).repository(scene)],
    states: packageStates(scene),
    haveAndWant: haveAndWant(scene),
  };
}

function repositorySteps({ lock, facts }: PackageScene, repository: PackageRepository): readonly Step[] {
  return osFamilyOf(facts).addRepository(repository, lock.keys[repository.id] ?? '');
}

/** The steps for the repository of the node's container runtime. */
export function runtimeRepository(scene: PackageScene): readonly Step[] {
  return repositorySteps(scene, runtimeFor(scene).repository(scene));
}

/** Checks the configured repositories while packages are still to be installed. */
export function packageSourcesCheck(scene: Scene): Step {
  return osFamilyOf(scene.facts).sourcesCheck(scene, nodePackages(scene));
}

/** Adds the repositories and updates the package indexes. */
export function repositoryAndIndexSteps(scene: Scene): readonly Step[] {
  const packages = nodePackages(scene);
  return [
    ...packages.repositories.flatMap((repository) => repositorySteps(scene, repository)),
    osFamilyOf(scene.facts).updateIndexes(packages),
  ];
}

/** Installs the packages. */
export function installationStep(scene: Scene): Step {
  const { install, remove, clues } = osFamilyOf(scene.facts);
  const { pinned, states } = nodePackages(scene);
  const names = pinned.map(({ name }) => name);
  return {
    id: 'packages/installed',
    title: 'Install the packages at exact versions',
    why: 'kubelet must not be newer than the API server, and all nodes should run the same versions. landfall.lock records the exact versions, so a node that is added later gets the same packages. nft is installed too: it shows the rules that kube-proxy writes.',
    see: ['https://kubernetes.io/releases/version-skew-policy/'],
    disturbs: 'service',
    probes: [states],
    read: sh`probe packages | awk ${`${EXTRA_PACKAGES.map((c) => `$1 == "${c}" { print $1, $4; next }`).join(' ')} { print $1, $2, $4 }`}`,
    want: [installedLines(scene), ...EXTRA_PACKAGES.map((name) => `${name} installed`)].sort().join('\n'),
    make: install([...pinned, ...EXTRA_PACKAGES.map((name) => ({ name }))]),
    // The firewall is removed after this step, and that needs nft.
    undo: remove(needsNft(scene) ? names : [...names, ...EXTRA_PACKAGES]),
    clues: clues.packages,
  };
}

/** Adds the repositories, and installs and holds the packages. */
export function packageSteps(scene: Scene): readonly Step[] {
  const { hold, releaseHold, repairPrograms } = osFamilyOf(scene.facts);
  const { pinned, states } = nodePackages(scene);
  const names = pinned.map(({ name }) => name);
  return [
    ...repositoryAndIndexSteps(scene),
    installationStep(scene),
    {
      id: 'packages/hold',
      title: 'Hold the Kubernetes packages',
      why: 'Without a hold, an ordinary upgrade of the host’s packages could make kubelet newer than the API server, or restart the container runtime under running pods.',
      see: [osFamilyOf(scene.facts).manuals.hold],
      probes: [states],
      read: sh`probe packages | awk '$3 == "hold" { print $1 }'`,
      want: names.join('\n'),
      make: hold(names),
      undo: sh`${releaseHold(names)} || :`,
    },
    repairPrograms(names),
  ];
}
