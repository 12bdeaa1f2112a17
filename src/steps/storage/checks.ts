import { cephRequest, cephSize } from '../../model/ceph-size.ts';
import { disksOf, ROOK_FOLDER } from '../../model/storage.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { STORAGE_NOTE } from '../base/places.ts';
import type { Clue, Step } from '../base/step.ts';
import { DISK_FUNCTIONS } from './disk-state.ts';

export const PREREQUISITES =
  'https://rook.io/docs/rook/latest-release/Getting-Started/Prerequisites/prerequisites/';

/** Prints a line for each of these disks that Ceph must not get. A disk that has failed in Ceph is none: that must not stop every apply. */
export function refusedDisks(disks: readonly string[]): Shell {
  return sh`
    ${DISK_FUNCTIONS}
    seen=
    for disk in ${disks}; do
      if grep -qsF "$disk " ${STORAGE_NOTE} && [ -z "$(disk_label "$disk" 0)" ]; then continue; fi
      state=$(disk_state "$disk") real=$(readlink -m "$disk")
      case "$seen " in *" $real "*) state='unusable: it is listed under another name too' ;; esac
      seen="$seen $real"
      case $state in
        empty:*) ;;
        ceph:*) grep -qxF "$disk" ${STORAGE_NOTE} || echo "$disk cannot be used: Ceph has it under another name" ;;
        data:*) printf '%s\n' "$disk is not empty:\${state#*:}" ;;
        *) printf '%s\n' "$disk cannot be used:\${state#*:}" ;;
      esac
    done`;
}

/** What the lines of {@link refusedDisks} mean. */
export function diskClues(node: string): readonly Clue[] {
  return [
    {
      match: /^(?<DISK>\S+) is not empty: /,
      means: 'Landfall takes only empty disks, so that a wrong name cannot destroy data',
      try: `if you no longer need its data: landfall disks wipe ${node} DISK`,
      isForEachLine: true,
    },
    {
      match: /^\S+ cannot be used: /,
      means: 'Ceph needs a whole disk that nothing else uses',
      try: 'correct platform.storage.disks in cluster.yaml; landfall disks shows which disks can be used',
      isForEachLine: true,
    },
  ];
}

function disksCheck({ node }: Scene, disks: readonly string[]): Step {
  const want = 'empty, or in use by this cluster';
  return {
    id: 'preflight/disks',
    title: 'Check the disks for Ceph',
    why: 'Ceph overwrites a disk that it takes. So Landfall gives it only whole, empty disks that cluster.yaml names.',
    see: [PREREQUISITES, 'man 8 wipefs'],
    read: sh`
      {
        ${refusedDisks(disks)}
      } | grep . || echo ${want}`,
    want,
    clues: diskClues(node.name),
  };
}

/** MiB for the system, kubelet and the drivers. */
const SPARE_MEMORY = 1024;

function hostCheck({ cluster, lock, facts }: Scene, disks: number): Step {
  const needed = disks === 0 ? 0 : cephRequest(cephSize(cluster, lock), disks)[1] + SPARE_MEMORY;
  // Lab hosts cannot load modules.
  const modules = facts.lab === undefined ? ['rbd', 'ceph'] : [];
  return {
    id: 'preflight/ceph',
    title: 'Check that the host can run Ceph',
    why: 'Without enough memory, the daemons of Ceph stay Pending. With the files of another installation they do not start, and without kernel modules no volume can be mounted.',
    see: [PREREQUISITES],
    read: sh`
      {
        awk -v needed=${needed} '$1 == "MemTotal:" && $2 < needed * 1024 { print int($2 / 1024) " MiB of memory, " needed " needed" }' /proc/meminfo
        for module in ${modules}; do modprobe -nq "$module" || echo "no kernel module $module"; done
        grep -qsxF ${ROOK_FOLDER} ${STORAGE_NOTE} || find ${ROOK_FOLDER}/ -mindepth 1 -maxdepth 1 ! -name 'kept-*' ! -name lost+found -printf 'files of another Rook: %p\n' -quit 2>/dev/null
      } | grep . || echo ready`,
    want: 'ready',
    clues: [
      {
        match: /MiB of memory/,
        means: 'the daemons of Ceph do not fit on this host',
        try: 'add memory, name fewer disks, or lower platform.storage.size',
        isForEachLine: true,
      },
      {
        match: /^no kernel module/,
        means: 'this kernel cannot mount volumes of Ceph',
        try: 'install the generic kernel of the distribution, and reboot',
        isForEachLine: true,
      },
      {
        match: /^files of another Rook/,
        means: 'Rook was installed on this host before, and its keys would not fit the new Ceph',
        try: `if that Ceph is no longer in use, move ${ROOK_FOLDER} to another place`,
        isForEachLine: true,
      },
    ],
  };
}

/** What must be true of a node before Ceph is installed. */
export function cephChecks(scene: Scene): readonly Step[] {
  const disks = disksOf(scene.cluster, scene.node.name);
  return [hostCheck(scene, disks.length), ...(disks.length === 0 ? [] : [disksCheck(scene, disks)])];
}
