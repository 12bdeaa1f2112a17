import { type Shell, sh } from '../../shell/sh.ts';
import { API_TIMEOUT_PATTERN } from '../base/api-retry.ts';
import { API_CLUES } from '../base/clues.ts';
import type { Scene } from '../base/phase.ts';
import { ADDON_FILES } from '../base/places.ts';
import { NO_DIFF, type Step } from '../base/step.ts';
import { SERVER_SIDE } from '../kinds/manifest.ts';
import { installClues } from './clues.ts';
import { DOWNLOAD_CLUES } from './download.ts';
import { HOOK_FUNCTION } from './hooks.ts';
import {
  DELETE_ALL_BUT_DATA,
  PRINT_NAME,
  RECORD_LABEL,
  releaseFunctions,
  releaseProbes,
  ROW_FUNCTIONS,
  SHOW_DELETIONS,
} from './objects.ts';
import { installId, RELEASE_LABEL, type Release } from './release.ts';
import { AS_JSON, renderRows } from './render.ts';

/** The release of a namespace that was only created for a chart. Any release may take it over. */
const SHARED = 'shared';

/** A diff is cut off after this many lines for each object. A new version of a definition changes thousands. */
const DIFF_LINES = 200;

/**
 * What checking and changing have in common. Writes rows into `$dir`: `wanted`, `live` for those that exist, and `stale` for objects that the
 * release no longer has. Ends the shell if a wanted object belongs to someone else.
 */
function compare(scene: Scene, release: Release): Shell {
  const { name } = release;
  return sh`
    ${releaseFunctions(scene)}
    mkdir -p ${ADDON_FILES} && dir=$(mktemp -d -p ${ADDON_FILES}) || exit 1
    trap 'rm -rf "$dir"' EXIT
    ${renderRows(scene, release)}
    table() { program=$1; shift; awk -F '|' -v release=${name} '${ROW_FUNCTIONS}'"$program" "$@"; }
    owned ${name} >"$dir/owned" || exit 1
    # Looks for the other objects in the preferred version of their kind, because the API server may not know a new one yet.
    probe kinds | table 'FILENAME == "-" { version[$1] = $3; next } FILENAME ~ /owned$/ { owned[id($3)]; next }
      (kind() in version) && !(id($3) in owned) { $1 = version[kind()]
      ${PRINT_NAME} }' - "$dir/owned" "$dir/wanted" >"$dir/named"
    { cat "$dir/owned"; [ ! -s "$dir/named" ] || live -f "$dir/named"; } >"$dir/live" || exit 1
    if table '$4 == "" { next } { split($9, manager, " ") }
      $6 != "" { print "! " shown() " belongs to the Helm release " $6; next }
      $7 $8 != "" { print "! " shown() " belongs to " ($7 != "" ? "Flux" : "Argo CD"); next }
      $5 == "" { print "! " shown() " belongs to someone who created it" ($9 == "" ? "" : " with " manager[1]); next }
      $5 != release && $5 != "${SHARED}" { print "! " shown() " belongs to " $5 " in cluster.yaml" }' "$dir/live" | grep .; then exit 1; fi
    table 'FILENAME ~ /wanted$/ { wanted[id($3)]; wanted[id("")]; next } !(id($3) in wanted)' "$dir/wanted" "$dir/owned" >"$dir/stale"
    record=$(probe records | sed -n ${`/^${name}|/p`})`;
}

/** Prints what applying would change. The API server computes the diff of the objects that exist. */
const SHOW_CHANGES = sh`
  : >"$dir/existing"
  table 'FILENAME ~ /live$/ { live[id($3)]; next }
    $5 != "" { next }
    (id($3) in live) || (id("") in live) { print >existing; next }
    { print "+ " shown() }' existing="$dir/existing" "$dir/live" "$dir/wanted"
  if [ -s "$dir/existing" ]; then
    ${AS_JSON} "$dir/existing" | KUBECTL_EXTERNAL_DIFF='diff -N -U1' kube diff --concurrency=4 ${SERVER_SIDE} -f - >"$dir/diff" ||
      [ $? = 1 ] || echo '! the API server has not accepted all objects'
    awk '/^diff / { sub(/.*\//, ""); sub(/^[^A-Z]*/, ""); sub(/[.]/, " "); sub(/[.]/, "/"); sub(/ \//, " "); print "~ " $0; n = 0; next }
      /^(--- |[+][+][+] |@@|.  (generation|creationTimestamp): )/ { next }
      ++n <= ${DIFF_LINES} { print substr($0, 1, 1) "   " substr($0, 2, 300) }
      n == ${DIFF_LINES} { print "    ..." }' "$dir/diff"
    case $record in *'|') ;; *) echo '~ the installation is not recorded as finished' ;; esac
  fi
  ${SHOW_DELETIONS} "$dir/stale"`;

/** Restores the fields with default values that an operator has dropped. Otherwise the next plan would show them as changes. */
function applyAgain(group: string): Shell {
  return sh`
    grep ${`^${group}/`} "$dir/rest" | ${AS_JSON} >"$dir/again"
    kube wait --for 'jsonpath={.metadata.finalizers[0]}' --timeout=120s -f "$dir/again" >/dev/null
    put <"$dir/again"`;
}

/** Applies the objects. Their kinds are recorded first, so that an interrupted installation can be removed too. */
function applyChanges({ name, namespace, podSecurity, source, rewritten }: Release): Shell {
  const metadata = {
    name: `landfall-release-${name}`,
    namespace: 'kube-system',
    labels: { [RECORD_LABEL]: name },
  };
  const record = JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata,
    data: { kinds: '%s', unfinished: '%s' },
  });
  const shared = JSON.stringify({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: namespace, labels: { [RELEASE_LABEL]: SHARED } },
  });
  const ifChart = (shell: Shell): Shell => (source.is === 'chart' ? shell : sh``);
  return sh`
    ${ifChart(sh`render | cmp -s - "$dir/rendered" || { echo 'the chart has another result each time'; exit 1; }`)}
    put() { kube apply ${SERVER_SIDE} -f - >/dev/null; }
    event=\${record##*|}
    [ -n "$event" ] || if grep -qvE '[|](Namespace|CustomResourceDefinition|PersistentVolumeClaim|Secret)[|]' "$dir/live"; then event=upgrade; else event=install; fi
    recorded=$({ table '{ print kind() }' "$dir/wanted"; echo "$record" | cut -d '|' -f 2 | tr , '\n'; } | grep . | sort -u | paste -sd ,)
    printf ${record} "$recorded" "$event" | put
    ${podSecurity === undefined ? ifChart(sh`kube get namespace ${namespace} >/dev/null 2>&1 || echo ${shared} | kube create -f -`) : sh``}
    table '$2 == "Namespace" || $2 == "CustomResourceDefinition" { print >first; next } $5 == ""' first="$dir/first" "$dir/wanted" >"$dir/rest"
    [ ! -s "$dir/first" ] || ${AS_JSON} "$dir/first" | put
    table '$2 == "CustomResourceDefinition"' "$dir/wanted" | ${AS_JSON} >"$dir/definitions"
    [ ! -s "$dir/definitions" ] || kube wait --for condition=Established --timeout=60s -f "$dir/definitions" >/dev/null
    ${ifChart(sh`
      ${HOOK_FUNCTION}
      hooks "pre-$event"`)}
    [ ! -s "$dir/rest" ] || ${AS_JSON} "$dir/rest" | put
    ${rewritten === undefined ? sh`` : applyAgain(rewritten)}
    ${ifChart(sh`hooks "post-$event"`)}
    rows=$(cat "$dir/stale")
    ${DELETE_ALL_BUT_DATA}
    printf ${record} "$recorded" '' | put`;
}

/** The objects of a release are in the cluster, and those that it no longer has are not. */
export function installStep(scene: Scene, release: Release): Step {
  const { name, title, why, see } = release;
  const compared = compare(scene, release);
  return {
    id: installId(name),
    title: `Install ${title}`,
    why,
    ...(see === undefined ? {} : { see }),
    after: ['control-plane/api-ready'],
    probes: releaseProbes(scene),
    read: sh`
      (
        ${compared}
        {
          ${SHOW_CHANGES}
        } | grep . || echo ${NO_DIFF}
      )`,
    want: NO_DIFF,
    make: sh`
      (
        ${compared}
        ${applyChanges(release)}
      )`,
    within: 180,
    awaits: 'the API server and its webhooks',
    again: `${API_TIMEOUT_PATTERN}|failed calling webhook|accessor error`,
    clues: [...installClues(name), ...DOWNLOAD_CLUES, ...API_CLUES],
  };
}
