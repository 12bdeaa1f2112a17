import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { NO_DIFF, type Step } from '../base/step.ts';
import { DELETION_CLUES } from './clues.ts';
import {
  DELETE_ALL_BUT_DATA,
  RECORD_LABEL,
  releaseFunctions,
  releaseProbes,
  SHOW_DELETIONS,
} from './objects.ts';
import { dataPlaces } from '../../model/storage.ts';

const DATA_STAYS = 'the data of volumes stays on';

/** The lines of a plan that say where the data of removed storage stays. */
export function keptDataLines(
  findings: readonly { readonly step: string; readonly reading: string }[],
): readonly string[] {
  const reading = findings.find(({ step }) => step === 'addons/removed')?.reading ?? '';
  return reading.split('\n').flatMap((line) => (line.startsWith(`  ${DATA_STAYS} `) ? [line.trim()] : []));
}

/** Releases that are not in cluster.yaml have no objects left, except those that can hold data. */
export function removalStep(scene: Scene, wanted: readonly string[]): Step {
  const found = sh`
    ${releaseFunctions(scene)}
    removed=$(probe records | awk -F '|' -v wanted=${` ${wanted.join(' ')} `} 'NF > 1 && !index(wanted, " " $1 " ") { print $1 }')
    rows=$(for name in $removed; do owned "$name" || exit 1; done) || exit 1`;
  const kept = dataPlaces(scene.hosts);
  return {
    id: 'addons/removed',
    title: 'Remove add-ons that cluster.yaml no longer has',
    why: 'Otherwise they keep running without updates. Their namespaces, definitions, Secrets and volumes stay until you run landfall platform purge.',
    after: ['control-plane/api-ready'],
    probes: releaseProbes(scene),
    read: sh`
      (
        ${found}
        printf '%s\n' "$rows" | ${SHOW_DELETIONS} | grep . || echo ${NO_DIFF}
        ${kept.length === 0 ? sh`` : sh`case $rows in *'|StorageClass|'*) printf ${`  ${DATA_STAYS} %s\\n`} ${kept} ;; esac`}
      )`,
    want: NO_DIFF,
    make: sh`
      (
        ${found}
        ${DELETE_ALL_BUT_DATA}
        for name in $removed; do
          left=$(owned "$name")
          [ -n "$left" ] || kube -n kube-system delete configmaps -l ${RECORD_LABEL}="$name"
        done
      )`,
    clues: DELETION_CLUES,
  };
}

/** Landfall has no record of releases, so it cannot delete their objects. */
export function handOverStep(scene: Scene): Step {
  return {
    id: 'addons/handed-over',
    title: 'Hand the add-ons over',
    why: 'Landfall deletes its own records of the add-ons, and nothing else. With these records, it would delete what the other tool manages when you remove it from cluster.yaml.',
    after: ['control-plane/api-ready'],
    probes: releaseProbes(scene),
    read: sh`probe records | awk -F '|' 'NF > 1 { print "recorded: " $1 } $0 == "answered" && NR == 1 { print "no records" }' | grep . || echo ${API_NOT_ANSWERING}`,
    want: 'no records',
    make: sh`${kubectl(scene)} -n kube-system delete configmaps -l ${RECORD_LABEL}`,
    clues: API_CLUES,
  };
}
