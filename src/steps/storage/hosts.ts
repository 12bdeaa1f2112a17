import { managesCeph } from '../../model/platform.ts';
import { disksOf, ROOK_FOLDER, volumeFolder } from '../../model/storage.ts';
import { lines, type Shell, sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import type { Scene } from '../base/phase.ts';
import { STATE_FOLDER, STORAGE_NOTE } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { writeOutput } from '../kinds/file.ts';
import { diskClues, PREREQUISITES, refusedDisks } from './checks.ts';
import { LABEL_FUNCTIONS } from './disk-state.ts';

/** Whether the cluster has storage, or has had it on this host. */
const hasStorage = ({ cluster, facts }: Scene): boolean =>
  cluster.platform?.storage !== undefined || facts.storage !== undefined;

/** Adds the lines that a command prints to the note. */
const addToNote = (command: Shell): Shell =>
  lines(
    sh`mkdir -p ${STATE_FOLDER}`,
    writeOutput(sh`{ cat ${STORAGE_NOTE} 2>/dev/null || :; ${command}; } | awk '!seen[$0]++'`, STORAGE_NOTE),
  );

/** Moves the keys and the monitor data of Ceph into a subfolder. They are needed to read its disks again, but would break a new Ceph. */
export const SET_ROOK_ASIDE = sh`
  if grep -qsxF ${ROOK_FOLDER} ${STORAGE_NOTE} && [ -d ${ROOK_FOLDER} ]; then
    kept=${ROOK_FOLDER}/kept-$(date -u +%Y%m%dT%H%M%S)
    mkdir -m 700 "$kept"
    find ${ROOK_FOLDER}/ -mindepth 1 -maxdepth 1 ! -name 'kept-*' ! -name lost+found -exec mv -t "$kept" {} +
    rmdir "$kept" 2>/dev/null || :
  fi`;

/** Records where the volumes of this host are. It comes before the host joins, because Rook takes the disks of a new node at once. */
export function takeStorageSteps(scene: Scene): readonly Step[] {
  if (!hasStorage(scene)) return [];
  const { platform } = scene.cluster;
  const disks = managesCeph(platform) ? disksOf(scene.cluster, scene.node.name) : [];
  const folder = volumeFolder(platform?.storage);
  const group = platform?.storage?.volumeGroup;
  const places = [
    ...(managesCeph(platform) ? [ROOK_FOLDER, ...disks] : []),
    ...(folder === undefined ? [] : [folder]),
    ...(group === undefined ? [] : [`/dev/${group}`]),
  ];
  const checkAgain = sh`
    if {
      ${refusedDisks(disks)}
    } | grep .; then exit 1; fi`;
  return [
    {
      id: 'storage/taken',
      title: 'Reserve the places for volumes',
      why: 'Landfall records each disk while it is still empty. Without this record, it could not tell the data of this cluster from that of another one.',
      see: [PREREQUISITES],
      read: sh`printf '%s\n' ${places} | while read -r place; do grep -sxF "$place" ${STORAGE_NOTE}; done | grep . || echo none`,
      want: places.join('\n') || 'none',
      make: lines(
        ...(disks.length === 0 ? [] : [checkAgain]),
        // Every user may write to a volume, so only root may enter their folder.
        ...(folder === undefined ? [] : [sh`[ -d ${folder} ] || install -d -m 700 ${folder}`]),
        addToNote(sh`printf '%s\n' ${places}`),
      ),
      undo: lines(SET_ROOK_ASIDE, sh`rm -f ${STORAGE_NOTE}`),
      clues: [...diskClues(scene.node.name), ...DISK_CLUES],
    },
  ];
}

/**
 * Stops the pods that have volumes of Ceph, and unmounts these. Once Ceph has stopped, an unmount would never end. Nor would
 * kubelet, which also looks at mounts that no pod uses.
 */
const UNMOUNT_VOLUMES = sh`
  of_ceph() { awk '$3 ~ /^(ceph|fuse[.]ceph-fuse)$/ || $1 ~ /^[/]dev[/]rbd/ { print $2 }' /proc/mounts; }
  mounts() { of_ceph | grep -E '/(kubernetes[.]io[~/]|volume-subpaths/)' | sort -r; }
  if [ -n "$(of_ceph)" ]; then
    systemctl stop kubelet
    mounts | sed -n 's#.*/pods/\([^/]*\)/.*#\1#p' | sort -u | while read -r pod; do
      crictl ps -q --label "io.kubernetes.pod.uid=$pod" | xargs -r crictl stop --timeout 30 || :
    done
    mounts | while read -r mount; do timeout 60 umount "$mount" || umount -l "$mount"; done
  fi`;

/** The id of the phase whose steps are undone on all hosts before anything else. */
export const STORAGE_END = 'storage-end';

/** Records which OSD is on which disk. */
export function recordOsdSteps({ cluster, facts }: Scene): readonly Step[] {
  if (!managesCeph(cluster.platform) && facts.storage?.some(({ path }) => path === ROOK_FOLDER) !== true)
    return [];
  const unrecorded = sh`
    ${LABEL_FUNCTIONS}
    unrecorded() {
      grep -sx '/dev/disk/[^ ]*' ${STORAGE_NOTE} | while read -r disk; do
        osd=$(disk_osd "$disk")
        [ -z "$osd" ] || grep -qxF "$disk $osd" ${STORAGE_NOTE} || echo "$disk $osd"
      done
    }`;
  return [
    {
      id: 'storage/recorded',
      title: 'Record the OSD of each disk',
      why: 'Ceph runs one daemon, an OSD, for each disk. A failed disk cannot be read, so without this record Landfall could not remove its OSD.',
      see: ['https://docs.ceph.com/en/latest/glossary/#term-OSD'],
      after: ['storage/taken'],
      read: lines(unrecorded, sh`unrecorded | grep . || echo 'all recorded'`),
      want: 'all recorded',
      make: lines(unrecorded, addToNote(sh`unrecorded`)),
      undo: UNMOUNT_VOLUMES,
      clues: DISK_CLUES,
    },
  ];
}
