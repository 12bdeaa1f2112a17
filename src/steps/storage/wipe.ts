import { controlPlanes } from '../../model/cluster.ts';
import { type Disk, diskName } from '../../model/disk.ts';
import { sh } from '../../shell/sh.ts';
import type { Phase, Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { CEPH_CLUES, OSD_MANAGEMENT, withOsds } from './ceph.ts';
import { DISK_FUNCTIONS, LABEL_PLACES } from './disk-state.ts';
import { purgedStep, retiredStep } from './osds.ts';

/** The disk is empty. It is erased only while it has the serial number and the content that the user has confirmed. */
function wipedStep(disk: Disk): Step {
  const path = diskName(disk);
  return {
    id: 'wipe/erased',
    title: `Wipe ${path}`,
    why: 'Landfall erases the signatures, the partition table and the labels of Ceph. The rest of the disk is not overwritten, so this is no secure erase.',
    see: ['man 8 wipefs'],
    disturbs: 'data',
    read: sh`
      ${DISK_FUNCTIONS}
      disk_state ${path}`,
    want: 'empty: nothing',
    make: sh`
      ${DISK_FUNCTIONS}
      disk=$(readlink -f ${path})
      if [ "$(disk_serial "$disk") $(disk_state "$disk")" != ${`${disk.serial} ${disk.state}: ${disk.content}`} ]; then echo 'the disk has changed'; exit 1; fi
      # wipefs fails if the kernel or a program has claimed the disk or one of its partitions.
      wipefs --all "$disk"
      last=$(($(blockdev --getsize64 "$disk") / 1048576 - 16))
      for place in ${LABEL_PLACES} "$last"; do
        [ "$place" -gt "$last" ] || dd if=/dev/zero of="$disk" bs=1M seek="$place" count=16 conv=fsync,nocreat status=none
      done
      partx --delete "$disk" 2>/dev/null || :
      udevadm settle --timeout 20 || :`,
    clues: [
      {
        match: /^the disk has changed/,
        means: 'the disk is not in the state that you have confirmed, so it was not wiped',
        try: 'landfall disks',
      },
      {
        match: /resource busy/,
        means: 'the disk is in use, for example by ZFS, Btrfs or Ceph, so it was not wiped',
        try: 'stop what uses it, and run the same command again',
      },
    ],
  };
}

function stoppedStep(scene: Scene, osd: string): Step {
  return {
    id: 'wipe/stopped',
    title: 'Stop the OSD of the disk',
    why: 'An OSD keeps its disk open, even when it is empty.',
    see: [OSD_MANAGEMENT],
    after: ['storage/emptied'],
    read: withOsds(
      scene,
      [osd],
      sh`
      {
        ids_with '$2 == "up"' | sed 's/.*/osd.& is up/'
        for id in $ids; do rook get pods -l "ceph-osd-id=$id" -o name || echo 'no answer'; done
      } | grep . || echo stopped`,
    ),
    want: 'stopped',
    make: withOsds(
      scene,
      [osd],
      sh`
      for id in $ids; do
        rook label --overwrite deployment "rook-ceph-osd-$id" ceph.rook.io/do-not-reconcile=true
        rook scale --replicas 0 deployment "rook-ceph-osd-$id"
      done`,
    ),
    within: 120,
    awaits: 'the OSD to stop',
    clues: CEPH_CLUES,
  };
}

/** The phases of `landfall disks wipe`. @param osd the UUID of the OSD, if the disk still belongs to Ceph. */
export function wipePhases(disk: Disk, osd?: string): readonly Phase[] {
  const wipe: Phase = {
    id: 'wipe',
    title: 'Wipe the disk',
    why: 'You have seen what is on it, and typed its serial number.',
    stage: 'nodes',
    on: ({ nodes }) => nodes.filter(({ name }) => name === disk.host),
    when: 'always',
    steps: () => [wipedStep(disk)],
  };
  if (osd === undefined) return [wipe];
  const inCluster = { stage: 'seat', on: controlPlanes, when: 'always' } as const;
  return [
    {
      ...inCluster,
      id: 'wipe-prepare',
      title: 'Take the disk out of Ceph',
      why: 'Ceph must confirm that no data depends on the disk.',
      steps: (scene) => [retiredStep(scene, [osd]), stoppedStep(scene, osd)],
    },
    wipe,
    {
      ...inCluster,
      id: 'wipe-end',
      title: 'Remove its OSD',
      why: 'Before the wipe, Rook would have created the OSD again.',
      steps: (scene) => [purgedStep(scene, [osd])],
    },
  ];
}
