import { CEPH_NAMESPACE } from '../../model/storage.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Clue, Step } from '../base/step.ts';
import { HEALTH_DETAIL } from './health.ts';

export const OSD_MANAGEMENT =
  'https://rook.io/docs/rook/latest-release/Storage-Configuration/Advanced/ceph-osd-mgmt/';

export const CEPH_SILENT = 'Ceph does not answer';

export const CEPH_CLUES: readonly Clue[] = [
  {
    match: /^Ceph does not answer/,
    means: 'the pod rook-ceph-tools does not run, or most monitors of Ceph are down',
    try: `kubectl -n ${CEPH_NAMESPACE} get pods -o wide`,
  },
  ...API_CLUES,
];

const OSD = String.raw`{range .items[*]}{.metadata.labels.ceph-osd-id} {.spec.template.spec.nodeSelector.kubernetes\.io/hostname} {.spec.template.spec.containers[0].env[?(@.name=="ROOK_OSD_UUID")].value}{"\n"}{end}`;

/**
 * Runs shell on a control plane, with the functions `rook` (kubectl in its namespace) and `ceph`. `$osds` has a line `ID NODE UUID` for each
 * OSD, and `$ids` the ids of the selected ones. `ids_with` prints those of them whose line in `ceph osd dump` meets an awk condition.
 * @param selected names of nodes, or UUIDs of OSDs.
 */
export function withOsds(scene: Scene, selected: readonly string[], body: Shell): Shell {
  return sh`
    (
      rook() { ${kubectl(scene, 120)} --request-timeout=100s -n ${CEPH_NAMESPACE} "$@"; }
      ceph() { rook exec deploy/rook-ceph-tools -- timeout 30 ceph "$@"; }
      silent() { echo ${CEPH_SILENT}; exit 1; }
      osds=$(rook --request-timeout=10s get deployments -l app=rook-ceph-osd -o jsonpath=${OSD}) || { echo ${API_NOT_ANSWERING}; exit 1; }
      ids=$(printf '%s\n' "$osds" | awk -v selected=${` ${selected.join(' ')} `} 'NF == 3 && (index(selected, " " $2 " ") || index(selected, " " $3 " ")) { printf "%s ", $1 }')
      dump=
      [ -z "$ids" ] || dump=$(ceph osd dump) || silent
      # Ceph gives the id of a removed OSD to the next one, so the UUID must be the same too.
      ids_with() {
        printf '%s\n' "$osds" "$dump" | awk -v ids=" $ids" 'NF == 3 && index(ids, " " $1 " ") { uuid["osd." $1] = $3 }
          ($1 in uuid) && $NF == uuid[$1] && ('"$1"') { print substr($1, 5) }'
      }
      ${body}
    )`;
}

/** Ceph has moved all data from these OSDs to others. */
export function emptiedStep(
  scene: Scene,
  about: Pick<Step, 'id' | 'title' | 'why' | 'after'>,
  selected: readonly string[],
): Step {
  return {
    ...about,
    see: [OSD_MANAGEMENT],
    read: withOsds(
      scene,
      selected,
      sh`
      ids_with '$3 == "in"' | sed 's/.*/osd.& is in use/' | grep . && exit
      for id in $(ids_with 1); do
        ceph osd safe-to-destroy "$id" >/dev/null 2>&1 && continue
        echo "osd.$id is not empty yet: $(ceph pg stat)"
        sleep 5 # Each call of ceph starts Python.
        exit
      done
      echo empty`,
    ),
    want: 'empty',
    make: withOsds(scene, selected, sh`for id in $(ids_with '$3 == "in"'); do ceph osd out "$id"; done`),
    within: 3600,
    awaits: 'Ceph to copy the data to other disks',
    clues: [
      {
        match: /toofull/,
        means: 'the other disks have no room for the data',
        try: 'add a disk to platform.storage.disks, and run landfall apply',
      },
      {
        match: /is not empty yet/,
        means: 'Ceph is still copying the data, and continues without Landfall',
        try: `run the same command again later; if the numbers do not change: ${HEALTH_DETAIL}`,
        isConsequence: true,
      },
      ...CEPH_CLUES,
    ],
  };
}
