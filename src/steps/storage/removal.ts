import { BY_ID, CEPH_NAMESPACE, ROOK_FOLDER, STORAGE_CLASSES, storageClasses } from '../../model/storage.ts';
import { lines, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, apiQuery, kubectl } from '../base/node.ts';
import type { Phase, Scene } from '../base/phase.ts';
import { STORAGE_NOTE } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { writeOutput } from '../kinds/file.ts';
import { purgePhase } from '../releases/purge.ts';
import { RELEASE_LABEL } from '../releases/release.ts';
import { SET_ROOK_ASIDE } from './hosts.ts';

const TEARDOWN = 'https://rook.io/docs/rook/latest-release/Getting-Started/ceph-teardown/';

/** No pod has a volume of a storage class that is about to be removed. */
export function unusedSteps(scene: Scene): readonly Step[] {
  if (Object.values(scene.hosts).every(({ storage }) => storage === undefined)) return [];
  const kube = kubectl(scene);
  const wanted = storageClasses(scene.cluster);
  const others = Object.values(STORAGE_CLASSES).filter((name) => !wanted.includes(name));
  const users = sh`
    classes=$(${kube} get storageclasses -l ${`${RELEASE_LABEL} in (rook-ceph-cluster,local-path-provisioner,lvm-class)`} -o name) &&
      if classes=$(echo "$classes" | cut -d / -f 2 | grep -xE ${others.join('|')}); then
        rows=$(${kube} get persistentvolumeclaims,pods -A -o jsonpath=${String.raw`{range .items[*]}{.kind} {.metadata.namespace} {.metadata.name} {.status.phase} {.spec.storageClassName}{.spec.volumes[*].persistentVolumeClaim.claimName}{"\n"}{end}`}) &&
          printf '%s\n' "$classes" "$rows" | awk 'NF == 1 { going[$1] }
            $4 == "Bound" && ($5 in going) { class[$2 "/" $3] = $5 }
            $1 == "Pod" && $4 ~ /Running|Pending/ { for (i = 5; i <= NF; i++) if (($2 "/" $i) in class) print "pod " $2 "/" $3 " uses " $i " (" class[$2 "/" $i] ")" }'
      fi && echo answered`;
  return [
    {
      id: 'storage/unused',
      title: 'Check that removed storage is unused',
      why: 'Without its driver, a volume can be neither mounted nor unmounted. Pods that use it would hang.',
      see: [TEARDOWN],
      after: ['control-plane/api-ready'],
      probes: [apiQuery(scene, 'volume_users', users)],
      read: sh`
        case $(probe volume_users) in
          *answered) probe volume_users | grep '^pod ' || echo unused ;;
          *) echo ${API_NOT_ANSWERING} ;;
        esac`,
      want: 'unused',
      clues: [
        {
          match: /^pod /,
          means: 'cluster.yaml no longer has the storage that these pods use, so no add-on was removed',
          try: 'stop these pods, or restore platform.storage in cluster.yaml',
        },
        ...API_CLUES,
      ],
    },
  ];
}

/** The operators are gone, so nothing else would remove their finalizers. */
const REMOVE_FINALIZERS = sh`
  kinds=$(probe kinds | awk -F '|' '$1 ~ /[.](ceph[.]rook|csi[.]ceph)[.]io$/ { printf ",%s", $1 }')
  for object in $(kube -n ${CEPH_NAMESPACE} get "configmaps,secrets$kinds" -o jsonpath='{range .items[?(@.metadata.finalizers)]}{.kind}/{.metadata.name} {end}'); do
    kube -n ${CEPH_NAMESPACE} patch "$object" --type merge -p '{"metadata":{"finalizers":null}}'
  done`;

const RELEASED: Step = {
  id: 'purge/disks',
  title: 'Release the disks of Ceph',
  why: 'The disks keep their data, but no longer count as those of this cluster. Without this step, they could not be wiped, and a new Ceph would not start.',
  see: [TEARDOWN],
  read: sh`grep -sxE ${`${ROOK_FOLDER}|${BY_ID}[^ ]*`} ${STORAGE_NOTE} || echo none`,
  want: 'none',
  make: lines(
    sh`if pgrep -x 'ceph-(osd|mon)' >/dev/null; then echo 'Ceph still runs'; exit 1; fi`,
    SET_ROOK_ASIDE,
    writeOutput(sh`sed -E ${`\\#^(${ROOK_FOLDER}$|${BY_ID})#d`} ${STORAGE_NOTE}`, STORAGE_NOTE),
  ),
  within: 60,
  again: 'Ceph still runs',
  awaits: 'the daemons of Ceph to stop',
};

/** The phases of `landfall platform purge rook-ceph`. @param confirmed the objects that the user has seen. */
export function cephPurgePhases(confirmed: string): readonly Phase[] {
  return [
    purgePhase('rook-ceph', confirmed, REMOVE_FINALIZERS),
    {
      id: 'purge-end',
      title: 'Release the disks',
      why: 'The Ceph that has used them no longer exists.',
      stage: 'nodes',
      on: ({ nodes }) => nodes,
      when: 'always',
      steps: () => [RELEASED],
    },
  ];
}
