import { KUBERNETES_PACKAGES } from '../../model/lock.ts';
import { RUNTIME_RELEASES, runtimeOf } from '../../model/runtime.ts';
import { acceptedKeys } from '../../model/signing-key.ts';
import { lines, sh } from '../../shell/sh.ts';
import { osFamilyOf } from '../os/families.ts';
import { DISK_CLUES } from '../base/clues.ts';
import { repositories } from './facts.ts';
import { check } from '../kinds/check.ts';
import { pinnedPackages } from '../host/packages.ts';
import type { Phase, Scene } from '../base/phase.ts';
import { registriesReached } from './outbound.ts';
import type { Step } from '../base/step.ts';

/** What is checked on a host before a node is replaced. */
export interface Rejoining {
  /** The files that apply will write on this host. */
  readonly files: readonly string[];
  /** Whether this host will join: then it needs the packages and images of a new node. */
  readonly joins: boolean;
}

/** Checks of `node replace` and `recover`, in addition to the preflight checks. They run before any node is removed. */
export function rejoinPhase({ files, joins }: Rejoining): Phase {
  return {
    id: 'rejoin',
    title: 'Check that the new node can join',
    why: 'If the join fails after the old node was removed, the cluster has one control plane less. So everything that can stop the join is checked first.',
    stage: 'nodes',
    on: (cluster) => cluster.nodes,
    when: 'always',
    steps: (scene) => [
      ...(files.length === 0 ? [] : [writable(files)]),
      ...(joins ? [lockedPackages(scene), registriesReached(scene, 'rejoin/registries')] : []),
    ],
  };
}

const WRITABLE = 'all can be changed';

function writable(files: readonly string[]): Step {
  return check(
    {
      id: 'rejoin/files',
      title: 'Check that files can be changed',
      why: 'Apply writes these files on the host. It fails if a file is marked immutable or is on a read-only file system.',
      see: ['man 1 chattr', 'man 8 findmnt'],
      clues: DISK_CLUES,
    },
    {
      read: sh`
        for path in ${files}; do
          at=$path
          while ! [ -e "$at" ]; do at=\${at%/*}; at=\${at:-/}; done
          folder=\${at%/*}
          if [ "$at" = "$path" ] && awk -v path="$path" '$5 == path { found = 1 } END { exit !found }' /proc/self/mountinfo; then
            echo "cannot move $path: Device or resource busy"
          elif [ -w "$at" ] && [ -w "\${folder:-/}" ]; then :
          elif findmnt -n -o OPTIONS -T "$at" | grep -qE '^ro(,|$)'; then echo "cannot change $path: Read-only file system"
          else echo "cannot move $path: Operation not permitted"; fi
        done | grep . || echo ${WRITABLE}`,
      want: WRITABLE,
    },
  );
}

const OFFERED = 'all there, signed with the accepted keys';

function lockedPackages(scene: Scene): Step {
  const { cluster, lock, node } = scene;
  const family = osFamilyOf(scene.facts);
  const all = repositories(lock.kubernetes, cluster, family);
  const asked = (['kubernetes', RUNTIME_RELEASES[runtimeOf(cluster, node)].source.key] as const).flatMap(
    (name) => {
      const ask = all[name];
      const wanted = pinnedPackages(scene).filter(
        (one) => KUBERNETES_PACKAGES.some((known) => known === one.name) === (name === 'kubernetes'),
      );
      return ask === undefined
        ? []
        : [
            sh`
            if said=$( (
            ${ask}
            ) 2>/dev/null ); then
              for package in ${wanted.map((one) => `${one.name} ${one.version}`)}; do
                printf '%s\n' "$said" | grep -qxF -e "$package" ||
                  echo "not offered: $package; offered: $(printf '%s\n' "$said" | sed -n "s/^\${package%% *} //p" | sort -V | tail -n 3 | tr '\n' ' ')"
              done
              set -- $(printf '%s\n' "$said" | grep '^key ')
              case ${` ${acceptedKeys(name, lock.keys[name] ?? '').join(' ')} `} in
                *" $3 "* | *" $5 "*) ;;
                *) echo "the key fetched has the fingerprint $3, accepted was "${lock.keys[name] ?? ''} ;;
              esac
            else printf '%s\n' "$said"; fi`,
          ];
    },
  );
  return check(
    {
      id: 'rejoin/packages',
      title: 'Check that the locked versions are available',
      why: 'A new node installs the exact versions of landfall.lock. A repository may have removed them since the cluster was created, or may be signed with another key.',
      see: ['https://kubernetes.io/releases/version-skew-policy/'],
      probes: [family.signingKeys],
      clues: [
        {
          match: /^not offered: /,
          means: 'the repository no longer has the version that landfall.lock names',
          try: 'in landfall.lock, set a version that the repository offers; kubelet must not be newer than the API servers',
          diagnosis: 'H06',
        },
        {
          match: /^the key fetched has the fingerprint/,
          means: 'the repository now has another signing key than the one in landfall.lock',
          try: 'download the key from another network and compare. If the change is official, remove keys: from landfall.lock',
          diagnosis: 'H07',
        },
        ...family.clues.download,
        ...family.clues.packages,
      ],
    },
    {
      read: sh`
        ask_signing_keys() { probe_signing_keys "$@"; }
        {
          ${lines(...asked)}
        } | grep . || echo ${OFFERED}`,
      want: OFFERED,
    },
  );
}
