import { type Disk, DISK_STATES, diskName } from '../../model/disk.ts';
import { BY_ID } from '../../model/storage.ts';
import { sh } from '../../shell/sh.ts';
import { STORAGE_NOTE } from '../base/places.ts';

/** Where Ceph writes its label, in MiB. From version 19 on it has copies, which are still found after the first one was erased. */
export const LABEL_PLACES = ['0', '1024', '10240', '102400', '1024000'] as const;

/** Defines `disk_label DISK MIB`, which prints the words of a block, and `disk_osd DISK`, which prints the UUID of the OSD on a disk. */
export const LABEL_FUNCTIONS = sh`
  disk_label() { timeout 20 dd if="$1" bs=4096 skip=$(($2 * 256)) count=1 iflag=direct 2>/dev/null | tr -cs 'a-z0-9_-' ' '; }
  disk_osd() { disk_label "$1" 0 | awk '/^bluestore block device / { print $4 }'; }`;

/**
 * Defines `disk_serial DISK`, and `disk_state DISK`, which prints `STATE: CONTENT` as in {@link Disk}. This is the only place that decides
 * whether a disk may be taken or wiped. A disk is empty only if every question about it was answered.
 */
export const DISK_FUNCTIONS = sh`
  ${LABEL_FUNCTIONS}
  disk_serial() { { lsblk -dno SERIAL "$1"; lsblk -dno WWN "$1"; readlink -f "$1"; } | tr -cd '!-~\n' | grep -m 1 .; }
  disk_state() (
    is() { printf '%s\n' "$1: $2"; exit 0; }
    [ -b "$1" ] || is unusable 'it does not exist'
    device=$(readlink -f "$1")
    tree=$(lsblk -bnro TYPE,NAME,SIZE,RO,MOUNTPOINTS "$device") || is unusable 'it cannot be read'
    rows() { printf '%s\n' "$tree" | awk "$1" | sort -u | paste -sd ' '; }
    case $tree in 'disk '* | 'loop '*) ;; 'part '*) is unusable 'it is a partition' ;; *) is unusable 'it is not a disk' ;; esac
    mounts=$(rows '$5 != "" { gsub(/\\x0a/, "\n", $5); print $5 }')
    case " $mounts " in
      *' / '* | *' /boot '* | *' /boot/efi '* | *' /usr '* | *' /var '*) is unusable 'the system is on it' ;;
      *' [SWAP] '*) is unusable 'it is used for swap' ;;
      ' /'*) is unusable "it is mounted on \${mounts%% *}" ;;
    esac
    taken=$(cut -d ' ' -f 1 ${STORAGE_NOTE} 2>/dev/null | xargs -r readlink -f | grep -xF "$device") || :
    users=$(rows 'NR > 1 && $1 != "part" { print $1, $2 }')
    if [ -n "$taken" ]; then
      case $users in *'lvm ceph--'*) is ceph 'Ceph of this cluster' ;; esac
      [ -z "$(disk_osd "$device")" ] || is ceph 'Ceph of this cluster'
    fi
    [ -z "$users" ] || is unusable "it belongs to $users"
    [ -z "$(rows 'NR == 1 && $4 != 0')" ] || is unusable 'it is read-only'
    [ -z "$(rows 'NR == 1 && $3 < 5 * 2 ^ 30')" ] || is unusable 'it has less than 5 GiB'
    signatures=$(timeout 20 wipefs --no-act -i -O TYPE "$device") || is unusable 'it cannot be read'
    signatures=$(printf '%s\n' "$signatures" | grep -v ceph_bluestore | sort -u | paste -sd ' ')
    case $signatures in
      *raid_member*) is data 'a member of a RAID' ;;
      *gpt* | *dos*) is data "a partition table$(rows '$1 == "part" { print $2 }' | sed '/./s/^/ with /')" ;;
      ?*) is data "a signature of $signatures" ;;
    esac
    for place in ${LABEL_PLACES}; do
      label=$(disk_label "$device" "$place")
      case $label in 'bluestore block device '*)
        is data "Ceph of another cluster$(echo "$label" | sed -n 's/.*ceph_fsid \([0-9a-f-]\{36\}\).*/ (\1)/p')" ;;
      esac
    done
    [ -z "$(rows 'NR > 1')" ] || is data partitions
    timeout 20 cmp -s -n 1048576 "$device" /dev/zero || is data 'data of an unknown kind'
    is empty nothing
  )`;

/** Prints a line for each disk of a host. A loop device counts only if it has a stable name, as in a lab. */
export const LIST_DISKS = sh`
  ${DISK_FUNCTIONS}
  lsblk -bdnro NAME,SIZE,ROTA,TRAN | while read -r name size rotates bus; do
    [ -b "/dev/$name" ] && [ "$size" != 0 ] || continue
    paths=$(find ${BY_ID} -lname "*/$name" ! -name 'lvm-pv-*' 2>/dev/null | sort | paste -sd ' ')
    case $name in fd* | nbd* | ram* | rbd* | sr* | zd* | zram*) continue ;; loop*) [ -n "$paths" ] || continue ;; esac
    case $bus$rotates in usb? | nvme?) type=$bus ;; *1) type=hdd ;; *) type=ssd ;; esac
    printf 'disk\t%s\t%s\t%s\t%s\t%s\t%s\n' "/dev/$name" "$paths" "$size" "$type" "$(disk_serial "/dev/$name")" "$(disk_state "/dev/$name")"
  done`;

/** Names with the model and the serial number come before names that are only a number. */
const rank = (path: string): number => Number(/\/(wwn-|nvme-eui\.|nvme-nvme\.)/.test(path));

/** Reads what {@link LIST_DISKS} has printed. */
export function parseDisks(host: string, text: string): readonly Disk[] {
  const disks = text.split('\n').flatMap((line): readonly Disk[] => {
    const [word, device = '', paths = '', size, type = '', serial = '', said = ''] = line.split('\t');
    if (word !== 'disk') return [];
    return [
      {
        host,
        device,
        paths: paths
          .split(' ')
          .filter((path) => /^[\w./:+=@#-]+$/.test(path))
          .toSorted((a, b) => rank(a) - rank(b)),
        bytes: Number(size),
        type,
        serial,
        state: DISK_STATES.find((state) => said.startsWith(`${state}: `)) ?? 'unusable',
        content: said.replace(/^\w+: /, ''),
      },
    ];
  });
  return disks.toSorted((a, b) => (diskName(a) < diskName(b) ? -1 : 1));
}
