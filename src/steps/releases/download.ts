import type { Lock } from '../../model/lock.ts';
import { helmArchive } from '../../model/plugin-release.ts';
import { lines, type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { ADDON_FILES } from '../base/places.ts';
import { noProxyEntries } from '../base/proxy.ts';
import type { Clue } from '../base/step.ts';
import { SUM_CLUES } from '../network/pinned.ts';
import { osFamilyOf } from '../os/families.ts';
import { type Chart, chartWords, type UpstreamFile } from './release.ts';

/* The shell in this file works in the temporary folder `$dir`. Charts need the path of Helm in `$helm`. */

/** Something to download, by its name in landfall.lock. */
export interface Download {
  readonly name: string;
  readonly source: Chart | UpstreamFile;
}

const HELM_VERSION = '4.2.0';

/** Helm for one architecture. A cluster keeps its version, because another one could render the charts differently. */
export function helmDownload(lock: Lock, architecture: string): Download {
  const name = `helm/${architecture}`;
  const version = lock.addons?.[name]?.version ?? HELM_VERSION;
  return {
    name,
    source: { is: 'file', version, url: helmArchive(architecture, version) },
  };
}

/** Why a download can fail. */
export const DOWNLOAD_CLUES: readonly Clue[] = [
  ...SUM_CLUES,
  {
    match: /^Error: .*(not found in .* repository|: not found$)/,
    means: 'the repository does not have this chart in this version',
    try: 'check the name and the version of the chart in cluster.yaml',
  },
  {
    match: /^Error: .*(not a valid chart repository|unauthorized|denied|dial tcp)/,
    means: 'the control plane cannot read the repository of the chart',
    try: 'check its URL in cluster.yaml, and that the host can open it without a login',
  },
  {
    match: /^not downloaded: (?<FILE>\S+)/,
    means: 'the control plane cannot download FILE',
    try: 'check that the file exists, and that the host can open it; behind a proxy, set proxy and trust in cluster.yaml',
  },
];

/** Downloads into `$dir/file`, with the proxy and the CAs of cluster.yaml, which the host may not have yet. */
function download({ cluster, facts, hosts }: Scene, { source }: Download): Shell {
  const os = osFamilyOf(facts);
  const { before, options } = os.downloadOptions(cluster, sh`"$dir"`);
  if (source.is === 'file')
    return lines(
      sh`rm -f "$dir/file"`,
      ...before,
      sh`${os.download(source.url, sh`"$dir/file"`, options)} >"$dir/log" 2>&1 || { tail -n 3 "$dir/log"; echo not downloaded: ${source.url}; exit 1; } >&2`,
    );
  const proxy = cluster.proxy?.https ?? cluster.proxy?.http;
  const through =
    proxy === undefined
      ? sh``
      : sh`HTTPS_PROXY=${proxy} NO_PROXY=${noProxyEntries(cluster, hosts).join(',')} `;
  const trusting = before.length === 0 ? sh`` : sh`SSL_CERT_FILE="$dir/authorities" `;
  return lines(
    ...before,
    sh`
      ${through}${trusting}HOME=$dir timeout 120 "$helm" pull ${chartWords(source)} --destination "$dir" >&2 || exit 1
      mv "$dir"/*.tgz "$dir/file"`,
  );
}

/** Sets `$file` to a copy of a download that has the checksum in landfall.lock. Only the first use downloads it. */
export function verified(scene: Scene, what: Download): Shell {
  const sum = scene.lock.addons?.[what.name]?.sha256 ?? '0'.repeat(64);
  return sh`
    file=${`${ADDON_FILES}/${sum}`}
    if [ ! -e "$file" ]; then
      ${download(scene, what)}
      got=$(sha256sum <"$dir/file" | cut -c 1-64)
      [ "$got" = "\${file##*/}" ] || { echo "the downloaded file has the checksum $got" >&2; exit 1; }
      sync "$dir/file" && mv "$dir/file" "$file" || exit 1
    fi`;
}

const unpackHelm = ({ facts }: Scene, archive: Shell): Shell =>
  sh`tar -xzf ${archive} -C "$dir" --no-same-owner --strip-components=1 ${`linux-${facts.architecture}/helm`}`;

/** Sets `$helm`. */
export function verifiedHelm(scene: Scene): Shell {
  return sh`
    ${verified(scene, helmDownload(scene.lock, scene.facts.architecture))}
    helm=$file.helm
    [ -e "$helm" ] || { ${unpackHelm(scene, sh`"$file"`)} && sync "$dir/helm" && mv "$dir/helm" "$helm"; } || exit 1`;
}

/**
 * A script that prints `sum NAME SHA256` for each download, and `failed NAME TEXT` for each line of an error. It leaves nothing on the host.
 */
export function checksumScript(scene: Scene, downloads: readonly Download[]): Shell {
  const helm = helmDownload(scene.lock, scene.facts.architecture);
  const pinned = scene.lock.addons?.[helm.name]?.sha256;
  const one = (what: Download, next: Shell): Shell => sh`
    (
      ${download(scene, what)}
      got=$(sha256sum <"$dir/file" | cut -c 1-64)
      ${next}
      echo sum ${what.name} "$got"
    ) 2>"$dir/error" </dev/null || { sed ${`s|^|failed ${what.name} |`} "$dir/error"; [ -e "$helm" ] || exit; }`;
  const check =
    pinned === undefined
      ? []
      : [sh`[ "$got" = ${pinned} ] || { echo "the downloaded file has the checksum $got" >&2; exit 1; }`];
  return lines(
    sh`
      dir=$(mktemp -d ${`${ADDON_FILES}.XXXXXX`}) || exit 1
      trap 'rm -rf "$dir"' EXIT
      trap exit HUP INT TERM PIPE
      helm=$dir/helm`,
    one(helm, lines(...check, sh`${unpackHelm(scene, sh`"$dir/file"`)} || exit 1`)),
    ...downloads.filter(({ name }) => name !== helm.name).map((what) => one(what, sh``)),
  );
}
