import { yamlStream, yamlText } from '../../model/yaml-text.ts';
import { heredoc, lines, type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { verified, verifiedHelm } from './download.ts';
import { IDENTITY, ROW_FUNCTIONS } from './objects.ts';
import { ownNamespace, RELEASE_LABEL, type Release } from './release.ts';

/** A wanted object. 5: the events of Helm for which it is a hook; 6: its weight among them; then the object as JSON. */
const WANTED = String.raw`${IDENTITY}|{.metadata.annotations.helm\.sh/hook}|{.metadata.annotations.helm\.sh/hook-weight}|{@}{"\n"}`;

/** Turns wanted rows into input for kubectl. */
export const AS_JSON = sh`cut -d '|' -f 7-`;

/** Defines the function `render`, which prints the documents of a release. */
function renderFunction(scene: Scene, { name, namespace, source }: Release): Shell {
  if (source.is === 'objects')
    return sh`
      render() {
        cat ${heredoc(source.text)}
      }`;
  if (source.is === 'file') return lines(verified(scene, { name, source }), sh`render() { cat "$file"; }`);
  return sh`
    ${verifiedHelm(scene)}
    ${verified(scene, { name, source })}
    apis=$(probe kinds | awk -F '|' '{ print $3; print $3 "/" $4 }' | sort -u | paste -sd ,)
    render() {
      HOME=$dir "$helm" template ${name} "$file" --namespace ${namespace} --kube-version ${scene.lock.kubernetes} --api-versions "$apis" \
        --include-crds --skip-tests --values - ${heredoc(yamlText(source.values))}
    }`;
}

/**
 * Writes the documents of a release to `$dir/rendered`, and their rows to `$dir/wanted`. Each object gets the label of the release, and a
 * namespace if it has none. Hooks for a deletion or a rollback are left out.
 */
export function renderRows(scene: Scene, release: Release): Shell {
  const namespace = ownNamespace(release)
    .map((object) => `---\n${yamlStream([object])}---\n`)
    .join('');
  return sh`
    ${renderFunction(scene, release)}
    render >"$dir/rendered" || exit 1
    row=${WANTED}
    printf %s ${namespace} | cat - "$dir/rendered" |
      kubectl label --local --overwrite -f - ${`${RELEASE_LABEL}=${release.name}`} -o jsonpath="$row" >"$dir/rows" || exit 1
    : >"$dir/placeless"
    probe kinds | awk -F '|' -v placeless="$dir/placeless" '${ROW_FUNCTIONS}
      FILENAME == "-" { namespaced[$1] = $2; next }
      $5 != "" && $5 !~ /install|upgrade/ { next }
      $3 == "" && namespaced[kind()] != "false" { print >placeless; next }
      { print }' - "$dir/rows" >"$dir/wanted" || exit 1
    [ ! -s "$dir/placeless" ] || ${AS_JSON} "$dir/placeless" |
      kubectl patch --local -f - --type merge -p ${JSON.stringify({ metadata: { namespace: release.namespace } })} -o jsonpath="$row" >>"$dir/wanted" || exit 1`;
}
