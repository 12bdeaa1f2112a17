import { acceptedKeys, type RepositoryName } from '../../../model/signing-key.ts';
import { type Shell, sh } from '../../../shell/sh.ts';
import { download } from './download.ts';
import { draftPath, folder, moveDraft, restoreFile } from '../../kinds/file.ts';
import { REPOSITORY_FILES } from './places.ts';
import type { Probe, Step } from '../../base/step.ts';

/** From this many days before a key expires, Landfall looks for a renewed one. */
const DAYS_BEFORE = 31;

/**
 * An awk program: takes the bytes of an OpenPGP certificate as decimal numbers and prints its fingerprint and when it expires (seconds
 * since 1970, 0 for never). It prints nothing unless the bytes are one key of version 4, possibly in several copies. Fresh hosts have no gpg,
 * and gpgv does not show when a key expires. The formats are in RFC 9580, sections 4.2 and 5.2.3.
 */
const CERTIFICATE = String.raw`
function num(at, n,   v) { v = 0; while (n-- > 0) v = v * 256 + b[at++]; return v }
function hex(at, n,   s) { s = ""; while (n-- > 0) s = s sprintf("%02X", b[at++]); return s }
# The fingerprint is the SHA-1 of 0x99, two bytes of length, and the packet of the primary key.
function fingerprint(at, n,   bytes, command, line) {
  bytes = sprintf("\\0231\\0%03o\\0%03o", int(n / 256), n % 256)
  while (n-- > 0) bytes = bytes sprintf("\\0%03o", b[at++])
  command = "printf %b '" bytes "' | sha1sum"; command | getline line; close(command)
  return toupper(substr(line, 1, 40))
}
# Subpackets of a signature: 2 when it was made, 9 how long the key lasts, 27 what the key is for, 16 and 33 who signed.
function subpackets(at, n,   end, len, type) {
  for (end = at + n; at < end; at += len) {
    len = b[at++]
    if (len == 255) { len = num(at, 4); at += 4 } else if (len >= 192) len = (len - 192) * 256 + b[at++] + 192
    type = b[at] % 128
    if (type == 2) made = num(at + 1, 4)
    if (type == 9) life = num(at + 1, 4)
    if (type == 27) signs = int(b[at + 1] / 2) % 2
    if (type == 16) issuer = hex(at + 1, 8)
    if (type == 33) issuer = hex(at + len - 8, 8)
  }
}
{ for (i = 1; i <= NF; i++) b[++size] = $i }
END {
  for (at = 1; at <= size; at = body + len) {
    head = b[at++]
    if (head >= 192) {
      tag = head - 192; len = b[at++]
      if (len == 255) { len = num(at, 4); at += 4 } else if (len >= 192) len = (len - 192) * 256 + b[at++] + 192
      if (len >= 8384) exit
    } else { tag = int(head / 4) - 32; n = 2 ^ (head % 4); len = num(at, n); at += n }
    body = at
    if (body + len - 1 > size || (key == "" && tag != 6) || (tag != 2 && tag != 6 && tag != 13 && tag != 14 && tag != 17)) exit
    if (tag == 6) { one = fingerprint(body, len); if (b[body] != 4 || (key != "" && one != key)) exit; key = one }
    if (tag == 6 || tag == 14) { nth = tag == 6 ? 0 : nth + 1; born[nth] = num(body + 1, 4) }
    if (tag != 2 || b[body] != 4) continue
    kind = b[body + 1]; hashed = num(body + 4, 2); made = life = signs = 0; issuer = ""
    subpackets(body + 6, hashed); subpackets(body + 8 + hashed, num(body + 6 + hashed, 2))
    # Only the latest self-signature counts: types 16 to 19 and 31 on the primary key, 24 on a subkey.
    if (issuer != substr(key, 25) || made < latest[nth] || (nth == 0 ? (kind < 16 || kind > 19) && kind != 31 : kind != 24)) continue
    latest[nth] = made; ends[nth] = life == 0 ? 0 : born[nth] + life; signing[nth] = signs
  }
  if (key == "") exit
  # If subkeys sign, the one that expires last counts.
  for (i = 1; i <= nth; i++) if (signing[i]) { end = ends[i] == 0 ? 2 ^ 32 : ends[i]; if (end > longest) longest = end }
  until = ends[0] + 0
  if (longest > 0 && longest < 2 ^ 32 && (until == 0 || longest < until)) until = longest
  print key, until
}`;

/** Prints the binary content of an armored file. */
const bytes = (path: Shell): Shell => sh`sed -e '1,/^$/d' -e '/^[=-]/,$d' ${path} | base64 -d`;

/**
 * Prints `PATH FINGERPRINT EXPIRES SHA-256` for each key file on the host, or for the files in the arguments. A file that does not contain
 * exactly one armored key has the fingerprint `none`.
 */
export const signingKeys: Probe = {
  name: 'signing_keys',
  run: sh`
    [ $# -gt 0 ] || set -- ${Object.values(REPOSITORY_FILES).map(({ key }) => key)}
    for path; do
      [ -e "$path" ] || continue
      key=
      if [ "$(grep -o -e '-----BEGIN' "$path" | wc -l)" = 1 ]; then
        key=$(${bytes(sh`"$path"`)} 2>/dev/null | od -An -v -tu1 | awk ${CERTIFICATE})
      fi
      echo "$path \${key:-none 0} $(sha256sum <"$path" | cut -c 1-64)"
    done`,
};

interface RepositoryKey {
  readonly repository: RepositoryName;
  /** The value in landfall.lock: the fingerprint, or the SHA-256 of the file in a lock from an earlier version. */
  readonly pin: string;
  /** The URLs of the key. The next one is used only if the key from the one before is missing or expires soon. */
  readonly addresses: readonly string[];
}

/** The start of a `case` that matches if landfall.lock accepts the key with the fingerprint `$2` or the SHA-256 `$4`. */
const ifAccepted = ({ repository, pin }: RepositoryKey): Shell =>
  sh`case ${` ${acceptedKeys(repository, pin).join(' ')} `} in *" $2 "* | *" $4 "*)`;

const day = (seconds: Shell): Shell => sh`$(date -u -d "@"${seconds} +%F)`;

/**
 * Downloads the key and prints `accepted FINGERPRINT EXPIRES` or `other FINGERPRINT`. Upstream renews the key only in the folders of supported
 * minors, so the copies can differ. They are saved in a folder in `$tmp`, each under the time at which it expires.
 */
function upstreamKey(key: RepositoryKey): Probe {
  const name = `served_${key.repository}_key`;
  return {
    name,
    run: sh`
      last=0 said='' file="$tmp/"${name}.new
      mkdir -p "$tmp/"${name}
      for url in ${key.addresses}; do
        if ! ${download(sh`"$url"`, sh`"$file"`)} >"$file.log" 2>&1; then cat "$file.log" >&2
        else
          set -- $(probe_signing_keys "$file")
          end=$3; [ "$end" != 0 ] || end=4294967296
          ${ifAccepted(key)}
              mv "$file" "$tmp/"${name}/"$end"
              [ "$end" -le "$last" ] || last=$end said="accepted $2 $3" ;;
            *) said=\${said:-other $2}; break ;;
          esac
        fi
        [ "$last" -lt $(($(date +%s) + ${DAYS_BEFORE} * 86400)) ] || break
      done
      echo "$said"`,
  };
}

/**
 * The part of the step for a signing key that is the same for all repositories.
 *
 * A renewed key has a new self-signature. sqv (apt 3) needs the self-signature that was valid when the repository was signed, which may be long
 * ago. gpgv (apt 2) reads only the first copy of a key. So the file contains the new copy first, then the old one.
 */
export function signingKey(
  key: RepositoryKey,
): Pick<Step, 'read' | 'want' | 'make' | 'undo' | 'writes' | 'probes'> {
  const path = REPOSITORY_FILES[key.repository].key;
  const upstream = upstreamKey(key);
  return {
    probes: [upstream, signingKeys],
    read: sh`
      if [ -e ${path} ]; then
        stat -c '%04a %U:%G' ${path}
        set -- $(probe signing_keys | grep -F ${`${path} `})
        ${ifAccepted(key)}
            echo ${key.pin}
            if [ "$3" != 0 ] && [ "$3" -lt $(($(date +%s) + ${DAYS_BEFORE} * 86400)) ]; then
              end=$3; set -- $(probe ${upstream.name})
              if [ "\${1-}" = accepted ] && { [ "$3" = 0 ] || [ "$3" -gt "$end" ]; }; then echo "expires on ${day(sh`"$end"`)}, upstream has renewed it"; fi
            fi ;;
          *) echo "another key: $2" ;;
        esac
      else echo absent; fi`,
    want: `0644 root:root\n${key.pin}`,
    make: sh`
      set -- $(probe ${upstream.name})
      case "\${1-}" in
        accepted) ;;
        other) echo "the key fetched has the fingerprint $2, landfall.lock has "${key.pin}; exit 1 ;;
        *) exit 1 ;;
      esac
      if [ "$3" != 0 ] && [ "$3" -le "$(date +%s)" ] && ! [ -x /usr/bin/sqv ]; then echo "the signing key expired on ${day(sh`"$3"`)}, and upstream serves no renewed one"; exit 1; fi
      mkdir -p ${folder(path)}
      cd "$tmp/"${upstream.name}
      set -- $(probe signing_keys | grep -F ${`${path} `})
      if [ $# = 4 ]; then
        ${ifAccepted(key)} [ "$3" != 0 ] || set -- "$1" "$2" 4294967296; cp ${path} "$3" ;;
        esac
      fi
      set -- $(ls -r)
      if [ $# = 1 ]; then cp "$1" ${draftPath(path)}
      else
        {
          echo '-----BEGIN PGP PUBLIC KEY BLOCK-----'; echo
          for copy; do ${bytes(sh`"$copy"`)}; done | base64
          echo '-----END PGP PUBLIC KEY BLOCK-----'
        } >${draftPath(path)}
      fi
      cd /
      chmod 0644 ${draftPath(path)}
      ${moveDraft(path)}`,
    undo: restoreFile(path),
    writes: [path],
  };
}
