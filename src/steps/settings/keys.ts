import type { Node } from '../../model/cluster.ts';
import { settingsOf } from '../../model/settings.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import { answeringNodes } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { API_FOLDER, API_MANIFEST, ENCRYPTION_FILE, ETCD_FILES } from '../base/places.ts';
import type { Clue, Step } from '../base/step.ts';
import { hasEncryptionKeys } from '../kubeadm/components.ts';
import {
  IDENTITY_LINE,
  keyLines,
  keyNames,
  newKeyLine,
  onlyNames,
  PURGED,
  wantedKey,
  writeKeyFile,
} from './key-file.ts';

/* One control plane creates a key for Secrets, and the others copy it. In a running cluster, no API server writes with it yet. */

export const ENCRYPTION_DOCS = 'https://kubernetes.io/docs/tasks/administer-cluster/encrypt-data/';

const SLOT = 'encryption-keys';

const keysOf = ({ hosts }: Scene, { name }: Node): readonly string[] => hosts[name]?.encryptionKeys ?? [];

const answeringPlanes = (scene: Scene): readonly Node[] =>
  answeringNodes(scene).filter(({ role }) => role === 'control-plane');

/** The control plane whose keys the others copy: the member of the cluster with the most keys. */
function keySource(scene: Scene): Node {
  const isMember = ({ name }: Node): number => Number(scene.hosts[name]?.member ?? false);
  const ranked = answeringPlanes(scene).toSorted(
    (a, b) => isMember(b) - isMember(a) || keysOf(scene, b).length - keysOf(scene, a).length,
  );
  return ranked[0] ?? scene.node;
}

/** How the names begin of the keys that every control plane needs. */
const neededKeys = (scene: Scene): readonly string[] => [
  wantedKey(scene),
  ...keysOf(scene, keySource(scene)).toSorted(),
];

const hasKey = (name: Shell): Shell => sh`${keyNames} | grep -q "^"${name}`;

const CLUES: readonly Clue[] = [
  {
    match: /^the API server has had keys, but their file is missing/,
    means: 'Secrets are encrypted with keys that Landfall does not find; a new key could not read them',
    try: `copy the newest ${ETCD_FILES.snapshots}/*.keys to ${ENCRYPTION_FILE}. If you have set up encryption by hand, set secrets.encryption: none in cluster.yaml`,
  },
  {
    match: /^this run has not received the keys/,
    means: 'the control plane that has the keys was not part of this run',
    try: 'landfall apply for the whole cluster',
  },
  {
    match: /^this host encrypts with (?<NAME>\S+), /,
    means: 'the control planes have different keys, and Secrets that were written with NAME would be lost',
    try: `add the line with NAME to ${ENCRYPTION_FILE} on the other control planes, as the last line`,
  },
  ...DISK_CLUES,
];

const shared = { see: [ENCRYPTION_DOCS], undo: sh`rm -rf ${API_FOLDER}`, clues: CLUES };

/** On one control plane: creates the key that cluster.yaml asks for, and passes all keys on if another control plane lacks one. */
export function keySteps(scene: Scene): readonly Step[] {
  if (!hasEncryptionKeys(scene) || keySource(scene).name !== scene.node.name) return [];
  const wanted = wantedKey(scene);
  const isAwaited = answeringPlanes(scene).some(
    (node) =>
      node.name !== scene.node.name &&
      neededKeys(scene).some((needed) => !keysOf(scene, node).some((name) => name.startsWith(needed))),
  );
  return [
    {
      ...shared,
      id: 'secrets/key',
      title: 'Create the key for Secrets',
      why: 'By default, Secrets are in etcd and in each of its snapshots as plain text. The API server encrypts them with this key. Earlier keys stay in the file, so that older snapshots can be restored.',
      ...(isAwaited && { gives: [SLOT] }),
      read: sh`
        if ! ${hasKey(sh`${wanted}`)}; then echo 'not created'
        elif ${isAwaited ? sh`gave ${SLOT}` : sh`true`}; then echo created
        else echo 'another control plane needs it'; fi`,
      want: 'created',
      make: sh`
        if ! ${hasKey(sh`${wanted}`)}; then
          active=$(${keyNames} | head -n 1)
          if [ -z "$active" ] && grep -qs -e --encryption-provider-config= ${API_MANIFEST}; then
            echo 'the API server has had keys, but their file is missing'; exit 1
          fi
          keys=$(${keyLines} || echo ${IDENTITY_LINE}; ${newKeyLine(settingsOf(scene, 'secrets').keyVersion)})
          if [ -e ${API_MANIFEST} ] || [ -d /var/lib/etcd/member ]; then active=\${active:-identity}
          else active=${wanted}; printf '%s\n' "$keys" | ${onlyNames} | grep "^$active" >${PURGED}; fi
          ${writeKeyFile}
        fi
        ${isAwaited ? sh`give ${SLOT} "$(${keyLines})"` : sh`:`}`,
    },
  ];
}

/** On the other control planes: copies the keys. A host keeps its active key; a new one takes that of the source. */
export function keyCopySteps(scene: Scene): readonly Step[] {
  if (!hasEncryptionKeys(scene) || keySource(scene).name === scene.node.name) return [];
  return [
    {
      ...shared,
      id: 'secrets/key-copy',
      title: 'Copy the keys for Secrets',
      why: 'Each API server must be able to read the Secrets that the others write. kubeadm does not copy these keys when a control plane joins.',
      takes: [SLOT],
      read: sh`for key in ${neededKeys(scene)}; do ${hasKey(sh`"$key"`)} || echo 'a key is missing'; done | uniq | grep . || echo copied`,
      want: 'copied',
      make: sh`
        keys=$(slot ${SLOT})
        if [ -z "$keys" ]; then echo 'this run has not received the keys'; exit 1; fi
        names=$(printf '%s\n' "$keys" | ${onlyNames})
        active=$({ if [ -e ${API_MANIFEST} ]; then ${keyNames} || :; fi; echo "$names"; } | head -n 1)
        if ! echo "$names" | grep -qxF "$active"; then echo "this host encrypts with $active, which the others do not have"; exit 1; fi
        ${writeKeyFile}
        if ! [ -d /var/lib/etcd/member ]; then echo "$active" >${PURGED}; fi`,
    },
  ];
}
