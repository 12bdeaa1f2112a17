import { controlPlanes } from '../../model/cluster.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import type { Phase, Scene } from '../base/phase.ts';
import { NO_DIFF, type Step } from '../base/step.ts';
import { DELETION_CLUES } from './clues.ts';
import { deleteRows, RECORD_LABEL, releaseFunctions, releaseProbes, ROW_FUNCTIONS } from './objects.ts';

/** Prints what is left of a release, and below each namespace and definition the objects that would be deleted with it. */
function leftovers(name: string): Shell {
  const names = sh`-o jsonpath='{range .items[*]}-   {.kind} {.metadata.namespace}/{.metadata.name}{"\n"}{end}'`;
  return sh`
    rows=$(owned ${name}) || exit 1
    left=$(printf '%s\n' "$rows" | awk -F '|' '${ROW_FUNCTIONS}
      $4 != "" { print shown() }' | while read -r kind object; do
      echo "- $kind $object"
      case $kind in
        Namespace) kube -n "$object" get "$(kube api-resources --namespaced --verbs=list,delete -o name | grep -vE '^(events|endpoints)' | paste -sd ,)" ${names} || exit 1 ;;
        CustomResourceDefinition) kube get "$object" -A ${names} || exit 1 ;;
      esac
    done) || exit 1`;
}

/**
 * Nothing is left of a release.
 * @param confirmed what `read` printed when the user was asked. Nothing else is deleted.
 * @param prepare runs right before the deletion.
 */
export function purgeStep(scene: Scene, name: string, confirmed: string, prepare: Shell = sh``): Step {
  const found = sh`
    ${releaseFunctions(scene)}
    ${leftovers(name)}`;
  return {
    id: 'purge/data',
    title: `Delete the data of ${name}`,
    why: 'apply never deletes what can hold data: namespaces, definitions, Secrets, volumes and custom resources.',
    disturbs: 'data',
    probes: releaseProbes(scene),
    read: sh`
      (
        ${found}
        printf '%s\n' "$left" | grep . || echo ${NO_DIFF}
      )`,
    want: NO_DIFF,
    make: sh`
      (
        ${found}
        if printf '%s\n' ${confirmed} now "$left" | awk '$0 == "now" { now = 1; next } !now { seen[$0] } !($0 in seen)' | grep .; then
          echo 'these objects are new'; exit 1
        fi
        ${prepare}
        ${deleteRows(sh`1`)}
        kube -n kube-system delete configmaps -l ${`${RECORD_LABEL}=${name}`}
      )`,
    clues: [
      {
        match: /^these objects are new/,
        means: 'objects were created after you saw the list, so nothing was deleted',
        try: `landfall platform purge ${name}`,
      },
      ...DELETION_CLUES,
    ],
  };
}

/** The phase of `landfall platform purge`. */
export function purgePhase(name: string, confirmed: string, prepare?: Shell): Phase {
  return {
    id: 'purge',
    title: `Delete the data of ${name}`,
    why: 'You have seen what is left of it, and typed its name.',
    stage: 'seat',
    on: controlPlanes,
    when: 'always',
    steps: (scene) => [purgeStep(scene, name, confirmed, prepare)],
  };
}
