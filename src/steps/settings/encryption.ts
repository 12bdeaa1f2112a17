import { controlPlanes, isFirstControlPlane } from '../../model/cluster.ts';
import { clusterAddress } from '../../model/member.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, apiPort, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { RECOVERY } from '../base/places.ts';
import type { Clue, Step } from '../base/step.ts';
import { localEtcdctl } from '../etcd/local.ts';
import { configuredProbe, ENCRYPTION_CONFIG_MAP } from '../kubeadm/cluster-records.ts';
import { hasEncryptionKeys } from '../kubeadm/components.ts';
import { keyFileFunction, keyLines, keyNames, PURGED, wantedKey, writeKeyFile } from './key-file.ts';
import { ENCRYPTION_DOCS } from './keys.ts';

/* After all control planes have a key: they write with it, all Secrets are written again, and etcd forgets their older versions. */

/** Sets `$active` to the name of the key that this host writes with. */
const readActive = sh`active=$(${keyNames} | head -n 1)`;

/**
 * Waits until every API server has loaded the keys of this host, also those that are not part of this run. An API server reads its file once a
 * minute, and reports its checksum.
 * @param firsts the names of the keys with which they may write.
 */
function allHaveLoaded(scene: Scene, firsts: Shell): Shell {
  const { cluster, hosts } = scene;
  const servers = controlPlanes(cluster).map(
    (node) =>
      `${node.name}=https://${clusterAddress(node, hosts[node.name]) ?? node.address}:${apiPort(cluster)}`,
  );
  return sh`
    keys=$(${keyLines})
    ${keyFileFunction}
    sums=$(for first in ${firsts}; do key_file "$first" | sha256sum | cut -c 1-64; done)
    for server in ${servers}; do
      tries=0
      until ${kubectl(scene)} --server="\${server#*=}" get --raw /metrics 2>/dev/null | grep '^apiserver_encryption_config_controller_last_config_info' | grep -qF -e "$sums"; do
        if [ "$tries" -eq 0 ]; then echo "waiting up to a minute until the API server of \${server%%=*} reads its keys"; fi
        tries=$((tries + 1))
        if [ "$tries" -ge 50 ]; then echo "the API server of \${server%%=*} has not loaded the keys"; exit 1; fi
        sleep 3
      done
    done`;
}

const NOT_LOADED: Clue = {
  match: /^the API server of (?<NODE>\S+) has not loaded the keys/,
  means:
    'NODE is down, or has not received the new key. Landfall has stopped, so that every API server can still read all Secrets',
  try: 'start NODE, or take it out with landfall node replace; then run landfall apply for the whole cluster',
};

/** On all control planes at the same time. */
export function encryptionSteps(scene: Scene): readonly Step[] {
  if (!hasEncryptionKeys(scene)) return [];
  return [activeKey(scene), ...(isFirstControlPlane(scene.cluster, scene.node) ? [rewritten(scene)] : [])];
}

function activeKey(scene: Scene): Step {
  const wanted = wantedKey(scene);
  return {
    id: 'secrets/active',
    title: wanted === 'identity' ? 'Stop encrypting Secrets' : 'Encrypt Secrets with the key',
    why: 'An API server writes Secrets with the first key in its file. The order changes only when all API servers can read with that key. Otherwise requests for Secrets would fail on some of them.',
    see: [ENCRYPTION_DOCS],
    after: ['secrets/key', 'settings/kube-apiserver'],
    read: sh`${keyNames} | head -n 1 | sed 's/-.*//' | grep . || echo 'no key'`,
    want: wanted.replace('-', ''),
    make: sh`
      names=$(${keyNames})
      ${allHaveLoaded(scene, sh`$names`)}
      active=${wanted}
      rm -f ${PURGED}
      ${writeKeyFile}`,
    clues: [NOT_LOADED],
  };
}

function rewritten(scene: Scene): Step {
  const kube = sh`${kubectl(scene, 3600)} --request-timeout=60s`;
  const record = sh`${kube} -n kube-system`;
  return {
    id: 'secrets/rewritten',
    title: 'Write all Secrets again',
    why: 'A Secret stays in etcd as it was last written: in plain text, or with an old key. An empty patch stores it with the present key, and does not change its content.',
    see: [ENCRYPTION_DOCS],
    after: ['secrets/active', 'control-plane/api-ready'],
    probes: [configuredProbe(scene)],
    read: sh`
      ${readActive}
      case $(probe configured | head -n 1) in
        '') echo ${API_NOT_ANSWERING} ;;
        "key|$active"*) echo 'all written with the present key' ;;
        *) echo 'some may be older than the key' ;;
      esac`,
    want: 'all written with the present key',
    make: sh`
      ${readActive}
      ${allHaveLoaded(scene, sh`$active`)}
      ${record} delete configmap ${ENCRYPTION_CONFIG_MAP} --ignore-not-found
      all=$(${kube} get secrets -A --no-headers --ignore-not-found)
      if [ -n "$all" ]; then
        echo "writing $(echo "$all" | wc -l) Secrets"
        said=$(echo "$all" | awk '{ printf "---\napiVersion: v1\nkind: Secret\nmetadata: {namespace: \"%s\", name: \"%s\"}\n", $1, $2 }' |
          ${kube} patch -f - --type=merge -p '{}' 2>&1 >/dev/null) || {
          # A Secret may have been deleted meanwhile.
          if printf '%s\n' "$said" | grep -v -e '(NotFound)' -e '^Warning: '; then exit 1; fi
        }
      fi
      # Unless the cluster has had this key from its start, etcd now has older versions. A new value tells secrets/purged.
      if [ -e ${RECOVERY.done} ] || ! grep -qsxF "$active" ${PURGED}; then active=$active@$(date -u +%FT%TZ); fi
      ${record} create configmap ${ENCRYPTION_CONFIG_MAP} --from-literal=key="$active"`,
    clues: [NOT_LOADED, ...API_CLUES],
  };
}

/** On one control plane at a time. */
export function purgeSteps(scene: Scene): readonly Step[] {
  if (wantedKey(scene) === 'identity') return [];
  const recorded = sh`probe configured | sed -n '1s/^key|//p'`;
  const etcdctl = localEtcdctl(scene.node.name, 300);
  return [
    {
      id: 'secrets/purged',
      title: 'Remove old versions of Secrets from etcd',
      why: 'The database file keeps old versions until their space is used again. So new snapshots would still contain Secrets in plain text, or with the old key. etcd pauses while it writes the file again.',
      see: ['https://etcd.io/docs/latest/op-guide/maintenance/'],
      after: ['secrets/rewritten', 'settings/kube-apiserver'],
      disturbs: 'service',
      probes: [configuredProbe(scene)],
      read: sh`
        if [ -z "$(${recorded})" ]; then echo 'no key is recorded in the cluster'
        elif grep -qsxF "$(${recorded})" ${PURGED}; then echo removed
        else echo 'not removed'; fi`,
      want: 'removed',
      make: sh`
        ask() { ${etcdctl} "$@"; }
        revision=$(ask endpoint status -w fields | sed -n 's/^"Revision" : //p')
        said=$(ask compaction --physical "$revision" 2>&1) || case $said in *'has been compacted'*) ;; *) echo "$said"; exit 1 ;; esac
        ask defrag
        ${recorded} >${PURGED}`,
    },
  ];
}
