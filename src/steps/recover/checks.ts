import { sh } from '../../shell/sh.ts';
import { findEtcdutl } from '../etcd/local.ts';
import { check } from '../kinds/check.ts';
import { DATA, RECOVERY_DOCS, stamp } from '../etcd/restore.ts';
import { ENCRYPTION_FILE } from '../base/places.ts';
import { keyNames } from '../settings/key-file.ts';
import type { Step } from '../base/step.ts';

/** The checks before any change. @param snapshot a file on the host, used instead of the data of its etcd. */
export function recoverChecks(snapshot: string | undefined): readonly Step[] {
  return [
    toolCheck(),
    ...(snapshot === undefined ? [] : [snapshotCheck(snapshot), keysCheck(snapshot)]),
    spaceCheck(snapshot),
  ];
}

function toolCheck(): Step {
  return check(
    {
      id: 'recover/tool',
      title: 'Find etcdutl',
      why: 'etcdutl restores the old data as a new etcd cluster with its own ID, so that old members cannot join it. Its minor version must be that of etcd, whose image contains it.',
      see: [RECOVERY_DOCS],
      clues: [
        {
          match: /^no etcdutl of /,
          means: 'the image of etcd contains no etcdutl, or is no longer on this host',
          try: 'download etcdutl of that version from https://github.com/etcd-io/etcd/releases to /usr/local/bin/etcdutl on this host, then run landfall recover again',
        },
        {
          match: /^no manifest of etcd/,
          means:
            'this host has lost the manifest from which kubelet starts etcd, so the version of etcd is unknown',
          try: 'restore /etc/kubernetes/manifests/etcd.yaml from a backup, or use another control plane: landfall recover --from NODE',
        },
      ],
    },
    {
      read: sh`
        ${findEtcdutl}
        if [ -z "$minor" ]; then echo 'no manifest of etcd'
        elif [ -z "$etcdutl" ]; then echo "no etcdutl of $minor"
        else echo found; fi`,
      want: 'found',
    },
  );
}

/** A snapshot ends with a checksum of its data. */
function snapshotCheck(snapshot: string): Step {
  return check(
    {
      id: 'recover/snapshot',
      title: 'Check that the snapshot is complete',
      why: 'An incomplete or damaged snapshot cannot be restored. Its checksum shows this now, before anything is changed.',
      see: [RECOVERY_DOCS],
      clues: [
        {
          match: /^(there is no|not complete)/,
          means: 'the file is not on this host, or it is not a complete snapshot from etcdctl snapshot save',
          try: 'copy it to the host again and compare its sha256sum; a copy of member/snap/db has no checksum and cannot be used',
        },
      ],
    },
    {
      read: sh`
        ${findEtcdutl}
        if ! [ -s ${snapshot} ]; then echo ${`there is no ${snapshot}`}
        elif [ "$(head -c -32 ${snapshot} | sha256sum | cut -c 1-64)" != "$(tail -c 32 ${snapshot} | od -An -v -tx1 | tr -d ' \n')" ]; then echo 'not complete: its checksum differs'
        elif ! timeout 120 "\${etcdutl:-etcdutl}" snapshot status ${snapshot} >/dev/null 2>&1; then echo 'not complete: etcdutl cannot read it'
        else echo complete; fi`,
      want: 'complete',
    },
  );
}

function keysCheck(snapshot: string): Step {
  return check(
    {
      id: 'recover/keys',
      title: "Check the keys for the snapshot's Secrets",
      why: 'Each encrypted Secret names its key. If this host lacks one, the restored API server cannot list Secrets and never becomes ready.',
      see: [RECOVERY_DOCS],
      clues: [
        {
          match: /^missing: (?<NAME>\S+)/,
          means: 'Secrets in the snapshot are encrypted with the key NAME, which this host does not have',
          try: `copy the file that was saved beside the snapshot, whose name ends with .keys, to ${ENCRYPTION_FILE}`,
        },
      ],
    },
    {
      read: sh`
        grep -saoE 'k8s:enc:secretbox:v1:v[0-9]+-[0-9a-f]{8}:' ${snapshot} | cut -d : -f 5 | sort -u |
          grep -vxF "$(${keyNames})" | sed 's/^/missing: /' | grep . || echo 'none is missing'`,
      want: 'none is missing',
    },
  );
}

function spaceCheck(snapshot: string | undefined): Step {
  const source = snapshot === undefined ? sh`"$db"` : sh`${snapshot}`;
  return check(
    {
      id: 'recover/room',
      title: 'Check the disk space for etcd',
      why: 'The old data stay on the disk, and the restored data are a second copy. If the disk becomes full, the recovery fails halfway.',
      see: ['https://etcd.io/docs/latest/op-guide/hardware/'],
      clues: [
        {
          match: /^not enough space/,
          means: 'the disk with /var/lib/etcd has no space for a second copy of the data',
          try: 'df -h /var/lib/etcd; remove what is not needed (old kept-* folders there, images, logs), or enlarge the disk',
          diagnosis: 'H89',
        },
      ],
    },
    {
      read: sh`
        ${stamp}
        db=$(ls -d "$kept"/member/snap/db ${DATA}/member/snap/db 2>/dev/null | head -n 1)
        size=$(stat -c %s ${source} 2>/dev/null || echo 0)
        free=$(df -PB1 ${DATA} | awk 'NR == 2 { print $4 }')
        if [ -n "$stamp" ] && [ -d "$kept" ] && [ -d ${DATA}/member ]; then echo enough
        elif [ "$free" -gt $((size + size / 4 + 134217728)) ]; then echo enough
        else echo "not enough space: $((free / 1048576)) MiB free, $(((size + size / 4) / 1048576 + 128)) MiB needed"; fi`,
      want: 'enough',
    },
  );
}
