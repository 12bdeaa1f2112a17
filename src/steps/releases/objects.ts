import { type Shell, sh } from '../../shell/sh.ts';
import { API_NOT_ANSWERING, apiQuery, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Probe } from '../base/step.ts';
import { RELEASE_LABEL } from './release.ts';

/*
 * Hosts have no jq, so objects are handled as rows: one line each, with `|` between the columns. The first four columns are always
 * apiVersion, kind, namespace and name.
 */

/** jsonpath of the first four columns. */
export const IDENTITY = '{.apiVersion}|{.kind}|{.metadata.namespace}|{.metadata.name}';

/** An object in the cluster. 5: its release; 6 to 8: its owner in Helm, Flux or Argo CD; 9: its field managers; 10: marks of data. */
const LIVE = [
  IDENTITY,
  `{.metadata.labels.${RELEASE_LABEL}}`,
  String.raw`{.metadata.annotations.meta\.helm\.sh/release-name}`,
  String.raw`{.metadata.labels.kustomize\.toolkit\.fluxcd\.io/name}`,
  String.raw`{.metadata.annotations.argocd\.argoproj\.io/tracking-id}`,
  '{.metadata.managedFields[*].manager}',
  String.raw`{.metadata.annotations.helm\.sh/resource-policy}{.spec.persistentVolumeClaimRetentionPolicy.whenDeleted}`,
].join('|');

/** awk functions for rows. `kind` is what kubectl takes: `Deployment.apps`. `shown` is for people: `Deployment shop/cart`. */
export const ROW_FUNCTIONS = sh`
  function kind(   p) { return split($1, p, "/") == 2 ? $2 "." p[1] : $2 }
  function id(namespace) { return kind() "|" namespace "|" $4 }
  function shown() { return $2 " " ($3 == "" ? "" : $3 "/") $4 }`;

/** An awk statement that names the object of a row for `kubectl -f`. */
export const PRINT_NAME = sh`printf "{\"apiVersion\":\"%s\",\"kind\":\"%s\",\"metadata\":{\"namespace\":\"%s\",\"name\":\"%s\"}}\n", $1, $2, $3, $4`;

/** The label of the ConfigMaps in kube-system that record which kinds of objects each release has. */
export const RECORD_LABEL = 'landfall/record-of';

/**
 * `kinds`: a line `Deployment.apps|true|apps/v1|Deployment` for each kind that the API server knows: whether it has a namespace, and its preferred version.
 * `records`: a line `NAME|KINDS|install or upgrade, while it is unfinished` for each release, then `answered`.
 */
export function releaseProbes(scene: Scene): readonly Probe[] {
  const path = `{range .items[*]}{.metadata.labels.${RECORD_LABEL}}|{.data.kinds}|{.data.unfinished}{"\\n"}{end}answered`;
  return [
    apiQuery(
      scene,
      'kinds',
      sh`${kubectl(scene)} api-resources --no-headers | awk '{ print (split($(NF - 2), p, "/") == 2 ? $NF "." p[1] : $NF) "|" $(NF - 1) "|" $(NF - 2) "|" $NF }'`,
    ),
    apiQuery(
      scene,
      'records',
      sh`${kubectl(scene)} -n kube-system get configmaps -l ${RECORD_LABEL} -o jsonpath=${path}`,
    ),
  ];
}

/**
 * Ends the shell if the API server does not answer, and defines three functions. `kube` is kubectl, with time for slow webhooks. `live` prints
 * the rows of the objects that its arguments select. `owned NAME` prints the rows of a release, without objects that another tool has taken
 * over, and without copies that only have its label.
 */
export function releaseFunctions(scene: Scene): Shell {
  return sh`
    probe records | grep -qx answered && probe kinds | grep -q '^Namespace|' || { echo ${API_NOT_ANSWERING}; exit 1; }
    kube() { ${kubectl(scene, 280)} --request-timeout=40s "$@"; }
    live() {
      row=${`${LIVE}{"\\n"}`}
      rows=$(kube get "$@" --ignore-not-found -o jsonpath="{range .items[*]}$row{end}$row") || return 1
      printf '%s\n' "$rows" | awk -F '|' '$4 != ""'
    }
    owned() {
      kinds=$(probe kinds | awk -F '|' -v recorded=",$(probe records | grep "^$1|" | cut -d '|' -f 2)," 'index(recorded, "," $1 ",") { print $1 }' | paste -sd ,)
      [ -n "$kinds" ] || return 0
      rows=$(live "$kinds" -A -l ${RELEASE_LABEL}="$1") || return 1
      printf '%s\n' "$rows" | awk -F '|' '$6 $7 $8 == "" && $9 ~ /(^| )landfall( |$)/'
    }`;
}

/**
 * An awk condition: deleting the object could delete data. That is true of every custom resource that Landfall does not know, because its
 * operator may delete a database with it.
 */
const HOLDS_DATA = sh`($2 ~ /^(Namespace|CustomResourceDefinition|PersistentVolume(Claim)?|Secret)$/ || $10 ~ /keep|Delete/ ||
  $1 ~ /[.]/ && $1 !~ /^((admissionregistration|apiregistration|(gateway[.])?networking|node|rbac[.]authorization|scheduling|storage)[.]k8s|cert-manager|metallb|traefik)[.]io\// && $1 !~ /^monitoring[.]coreos[.]com\//)`;

/** Turns rows of objects that are no longer wanted into lines of a diff. Prints nothing if all of them stay. */
export const SHOW_DELETIONS = sh`
  awk -F '|' '${ROW_FUNCTIONS}
    $4 == "" { next }
    ${HOLDS_DATA} { kept = kept "  " shown() " stays: it can hold data\n"; next }
    { print "- " shown(); any = 1 }
    END { if (any) printf "%s", kept }'`;

/** Deletes the objects of the rows in `$rows` for which an awk condition is true. */
export function deleteRows(condition: Shell): Shell {
  return sh`
    named=$(printf '%s\n' "$rows" | awk -F '|' '$4 != "" && ${condition} {
      ${PRINT_NAME} }')
    [ -z "$named" ] || printf '%s\n' "$named" | kube delete --ignore-not-found --cascade=foreground --timeout=180s -f -`;
}

/** Deletes the objects in `$rows` that hold no data. Custom resources go first, because their controllers must still run for that. */
export const DELETE_ALL_BUT_DATA = sh`
  for custom in 1 0; do
    export custom
    ${deleteRows(sh`($1 ~ /^(gateway|cert-manager|metallb|monitoring|traefik)[.]/) == ENVIRON["custom"] + 0 && !${HOLDS_DATA}`)}
  done`;
