import { settingsOf, type SettingSources } from '../../model/settings.ts';
import { heredoc, type Shell, sh } from '../../shell/sh.ts';
import { API_FOLDER, ENCRYPTION_FILE, STATE_FOLDER } from '../base/places.ts';
import { writeOutput } from '../kinds/file.ts';

/*
 * The EncryptionConfiguration has one line for each key, and one for `identity`, which means no encryption. The API server writes with the
 * first one and reads with all. A key is called `v2-1a2b3c4d`: its number in cluster.yaml, and a random part.
 */

const HEAD = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
`;

/** The line for Secrets that are not encrypted. */
export const IDENTITY_LINE = '      - identity: {}';

/** Prints the line of a new key. */
export function newKeyLine(version: number): Shell {
  return sh`printf '      - secretbox: {keys: [{name: v%s-%s, secret: "%s"}]}\n' ${version} "$(od -An -N4 -tx1 /dev/urandom | tr -d ' ')" "$(head -c 32 /dev/urandom | base64)"`;
}

/** Prints the lines with the keys of this host. They are secret. */
export const keyLines = sh`grep -s '^      - ' ${ENCRYPTION_FILE}`;

/** Filters lines with keys: only their names remain. */
export const onlyNames = sh`sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p'`;

/** Prints the names of the keys of this host, the active one first. */
export const keyNames = sh`${onlyNames} ${ENCRYPTION_FILE} 2>/dev/null`;

/** How the name begins of the key that cluster.yaml asks for. */
export function wantedKey(sources: SettingSources): string {
  const { encryption, keyVersion } = settingsOf(sources, 'secrets');
  return encryption === 'none' ? 'identity' : `v${keyVersion}-`;
}

/** Defines `key_file NAME`, which prints the file for the lines in `$keys` with this key first. All hosts get the same bytes from it. */
export const keyFileFunction = sh`
  key_file() {
    cat ${heredoc(HEAD)}
    printf '%s\n' "$keys" | grep -F -e " $1"
    printf '%s\n' "$keys" | grep -vF -e " $1" | sort
  }`;

/** Writes the lines in `$keys` into the file, with the key `$active` first. */
export const writeKeyFile = sh`
  ${keyFileFunction}
  umask 077
  mkdir -p ${API_FOLDER}
  ${writeOutput(sh`key_file "$active"`, ENCRYPTION_FILE)}
  sync ${API_FOLDER}`;

/** Contains the key that the cluster has recorded, once etcd on this host has no older versions of Secrets. */
export const PURGED = `${STATE_FOLDER}/secrets-purged`;
