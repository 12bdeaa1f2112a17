import { managesCeph } from '../../model/platform.ts';
import { CEPH_NAMESPACE, disksOf, osdsOf } from '../../model/storage.ts';
import { sh } from '../../shell/sh.ts';
import { answeringNodes } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { installId } from '../releases/release.ts';
import { CEPH_CLUES, emptiedStep, OSD_MANAGEMENT, withOsds } from './ceph.ts';

/** The UUIDs of the OSDs that the hosts have recorded. */
function recorded({ cluster, hosts }: Scene, which: 'wanted' | 'retired'): readonly string[] {
  return Object.entries(hosts).flatMap(([name, facts]) => osdsOf(disksOf(cluster, name), facts)[which]);
}

/** Rook has created an OSD for each disk in cluster.yaml. */
export function createdStep(scene: Scene): Step {
  const wanted = answeringNodes(scene).flatMap(({ name }) => [name, disksOf(scene.cluster, name).length]);
  return {
    id: 'storage/osds',
    title: 'Check that Ceph has all disks',
    why: 'Rook starts the monitors of Ceph, then a manager, then one OSD for each disk. It skips a disk that it cannot use, and reports no error.',
    see: [OSD_MANAGEMENT],
    after: ['control-plane/api-ready', installId('rook-ceph-cluster')],
    read: withOsds(
      scene,
      [],
      sh`
      if printf '%s\n' "$osds" | awk -v wanted=${wanted.join(' ')} -v retired=${recorded(scene, 'retired').join(' ')} '
        NF == 3 && !index(retired, $3) { has[$2]++ }
        END { n = split(wanted, w, " "); for (i = 1; i < n; i += 2) if (has[w[i]] < w[i + 1] + 0) print w[i] ": " has[w[i]] + 0 " of " w[i + 1] " disks" }' | grep .
      then rook get cephclusters -o jsonpath='Rook: {.items[*].status.message}'
      else echo 'an OSD for each disk'; fi`,
    ),
    want: 'an OSD for each disk',
    within: 900,
    awaits: 'Rook to set up Ceph and its disks',
    clues: [
      {
        match: /^(?<NODE>\S+): \d+ of \d+ disks/,
        means: 'Rook has not set up all disks of NODE',
        try: `kubectl -n ${CEPH_NAMESPACE} logs job/rook-ceph-osd-prepare-NODE; if there is no such job: kubectl -n ${CEPH_NAMESPACE} logs deploy/rook-ceph-operator`,
      },
      ...CEPH_CLUES,
    ],
  };
}

function inUseStep(scene: Scene, uuids: readonly string[]): Step {
  const idle = sh`ids_with '$2 == "up" && $3 == "out"'`;
  return {
    id: 'storage/in-use',
    title: 'Let Ceph use all its disks',
    why: 'A disk that was emptied stays empty, even if you add it to cluster.yaml again or cancel the removal of its node.',
    see: [OSD_MANAGEMENT],
    after: ['storage/osds'],
    read: withOsds(scene, uuids, sh`${idle} | sed 's/.*/osd.& is out/' | grep . || echo 'all in use'`),
    want: 'all in use',
    make: withOsds(scene, uuids, sh`for id in $(${idle}); do ceph osd in "$id"; done`),
    within: 120,
    again: 'does not answer',
    awaits: 'an answer from Ceph',
    clues: CEPH_CLUES,
  };
}

/** Ceph no longer has those of these OSDs that are down. Rook would create the others again, until their disks are wiped or pulled. */
export function purgedStep(scene: Scene, uuids: readonly string[]): Step {
  const stopped = sh`stopped=$(for id in $ids; do ids_with '$2 == "up"' | grep -qx "$id" || echo "$id"; done)`;
  return {
    id: 'storage/purged',
    title: 'Remove the OSDs of old disks',
    why: 'The OSD of a disk that is gone fails again and again, and then blocks the drain of other nodes. Ceph first confirms that no data depends on it.',
    see: [OSD_MANAGEMENT],
    after: ['storage/emptied'],
    read: withOsds(
      scene,
      uuids,
      sh`
      ${stopped}
      for id in $stopped; do echo "osd.$id is down"; done | grep . || echo 'none left'`,
    ),
    want: 'none left',
    make: withOsds(
      scene,
      uuids,
      sh`
      ${stopped}
      # Without --force, Ceph refuses while any data needs the OSD.
      for id in $(ids_with '$2 == "down"'); do ceph osd purge "$id"; done
      for id in $stopped; do rook delete deployment "rook-ceph-osd-$id"; done`,
    ),
    within: 600,
    again: 'EAGAIN|EBUSY',
    awaits: 'Ceph to have all its copies',
    clues: CEPH_CLUES,
  };
}

/** The step that empties the OSDs of disks that cluster.yaml no longer names. */
export function retiredStep(scene: Scene, uuids: readonly string[]): Step {
  return emptiedStep(
    scene,
    {
      id: 'storage/emptied',
      title: 'Move the data off old disks',
      why: 'cluster.yaml no longer names these disks. Ceph copies their data to the others, so that you can take them out without losing a copy.',
    },
    uuids,
  );
}

/** Ceph has its data on the disks in cluster.yaml, and on no others. Rook itself only adds disks. */
export function osdSteps(scene: Scene): readonly Step[] {
  if (!managesCeph(scene.cluster.platform)) return [];
  const [wanted, retired] = [recorded(scene, 'wanted'), recorded(scene, 'retired')];
  return [
    ...(wanted.length === 0 ? [] : [inUseStep(scene, wanted)]),
    ...(retired.length === 0 ? [] : [retiredStep(scene, retired), purgedStep(scene, retired)]),
  ];
}
