import { REPOSITORIES } from '../../../model/signing-key.ts';
import { sh } from '../../../shell/sh.ts';
import type { PackageRepository } from '../../base/repository.ts';
import type { Step } from '../../base/step.ts';
import { file, restoreFile } from '../../kinds/file.ts';
import type { NodePackages } from '../os-family.ts';
import { APT_CLUES, keyClues } from './clues.ts';
import { updateIndexes } from './packages.ts';
import { REPOSITORY_FILES } from './places.ts';
import { signingKey } from './signing-keys.ts';

/** The list file of a repository: its path and its content. */
export function listFile({ id, line }: PackageRepository): {
  readonly path: string;
  readonly content: string;
} {
  const { key, list } = REPOSITORY_FILES[id];
  return { path: list, content: `deb [signed-by=${key}] ${line}\n` };
}

/** Adds a repository and its signing key. */
export function addRepository(repository: PackageRepository, pin: string): readonly Step[] {
  const { id, why, keyAddresses, see } = repository;
  const name = REPOSITORIES[id].title;
  return [
    {
      id: `packages/${id}-key`,
      title: `Trust the key of the ${name} repository`,
      why: `apt accepts this repository only if this key has signed it. landfall.lock records the fingerprint of the key, and Landfall refuses any other key. When upstream renews the key, hosts get the new file. With the old file, apt would reject the repository once the key has expired.`,
      see: [see],
      ...signingKey({ repository: id, pin, addresses: keyAddresses }),
      clues: [...keyClues(keyAddresses[0] ?? ''), ...APT_CLUES],
    },
    file(
      { id: `packages/${id}-list`, title: `Add the ${name} repository to apt`, why, see: [see] },
      listFile(repository),
    ),
  ];
}

/** Updates the package indexes while packages are still to be installed. */
export function indexStep({ pinned, repositories, states, haveAndWant }: NodePackages): Step {
  const [kubernetes, runtime] = repositories;
  return {
    id: 'packages/known',
    title: 'Update the package index',
    why: 'apt installs from the index it fetched last. It does not find newer versions or new repositories until the index is updated.',
    see: ['https://kubernetes.io/releases/', 'man 8 apt-get'],
    probes: [states],
    read: sh`
      ${haveAndWant}
      if [ "$have" = "$want" ]; then echo known
      else
        seen=$(apt-cache madison ${pinned.map(({ name }) => name)} 2>/dev/null | awk -F ' *[|] *' '{ gsub(/ /, "", $1); print $1 " " $2 }')
        missing=$(printf '%s\n' "$want" | while read -r name version _; do
          printf '%s\n' "$seen" | grep -qxF "$name $version" || echo "not known: $name $version"
        done)
        echo "$missing" | sed 's/^$/known/'
      fi`,
    want: 'known',
    // One unusable repository stops every apt command, so the list files are restored when the update fails.
    make: sh`
      ( ${updateIndexes} ) || {
        ${restoreFile(REPOSITORY_FILES[kubernetes.id].list)}
        ${restoreFile(REPOSITORY_FILES[runtime.id].list)}
        exit 1
      }`,
    undo: sh`rm -f /var/lib/apt/lists/pkgs.k8s.io_* /var/lib/apt/lists/download.opensuse.org_repositories_isv:_cri-o:* /var/lib/apt/lists/download.docker.com_linux_*`,
    clues: APT_CLUES,
  };
}
