import { isFirstControlPlane } from '../../../model/cluster.ts';
import { sh } from '../../../shell/sh.ts';
import { PKI } from '../../base/key-files.ts';
import type { Scene } from '../../base/phase.ts';
import { ETCD_FILES, FILES } from '../../base/places.ts';
import type { Step } from '../../base/step.ts';
import { MANIFEST_FOLDER, PARTS } from '../../etcd/local.ts';
import { osFamilyOf } from '../../os/families.ts';
import { runtimeFor } from '../../runtime/runtimes.ts';
import { hostCheck } from './list-check.ts';

/** Each file system has room for what the upgrade adds to it. */
export function diskSpace(scene: Scene): Step {
  const { cluster, node, facts } = scene;
  const snapshot = sh`
    size=$(du -m /var/lib/etcd/member/snap/db | cut -f 1)
    need ${ETCD_FILES.snapshots} $((size + 16)) 'the snapshot of etcd'
    need /var/lib/etcd $((size + 128)) 'the test of the snapshot'`;
  return hostCheck(
    {
      id: 'upgrade/disk',
      title: 'Check disk space for the upgrade',
      why: 'For a while, a node has the images and packages of both versions. When less than 15 % of the disk is free, kubelet deletes unused images, also the new ones.',
      see: ['https://kubernetes.io/docs/concepts/scheduling-eviction/node-pressure-eviction/'],
      none: 'enough',
      clues: [
        {
          match: /^(?<MOUNT>.+) has \d+ MiB free, /,
          means: 'the file system MOUNT is too full for the upgrade',
          try: 'du -xh -d 2 MOUNT | sort -h | tail shows the largest folders; crictl rmi --prune deletes unused images',
          diagnosis: 'H89',
        },
      ],
    },
    sh`
      # need FOLDER MIB PURPOSE [PERCENT THAT MUST STAY FREE]
      need() {
        at=$1
        until [ -e "$at" ]; do at=$(dirname "$at"); done
        df -BM --output=size,avail,target "$at" | sed -n "2s/^ *\([0-9]*\)M *\([0-9]*\)M */$2|$3|\${4:-0}|\1|\2|/p"
      }
      {
        need ${runtimeFor(scene).store} ${node.role === 'worker' ? 256 : 640} images 15
        need ${osFamilyOf(facts).diskUse.downloads.path} 160 packages
        need /usr/bin 160 programs
        ${isFirstControlPlane(cluster, node) ? snapshot : sh`:`}
      } | awk -F '|' '
        { need[$6] += $1 + int($4 * $3 / 100); free[$6] = $5 + 0; what[$6] = what[$6] ", " $2 }
        END { for (m in need) if (free[m] < need[m]) print m " has " free[m] " MiB free, and needs " need[m] " for " substr(what[m], 3) }'`,
  );
}

/** No certificate of the node expires while an upgrade may still be under way. */
export function certificates({ cluster }: Scene): Step {
  const days = Math.min(7, cluster.certificates.renewBefore);
  return hostCheck(
    {
      id: 'upgrade/certificates',
      title: 'Check the certificates of the node',
      why: 'Open connections keep working after a certificate has expired. An upgrade restarts every component, and with an expired certificate it cannot connect again.',
      see: ['https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/'],
      none: `all are valid for ${days} more days`,
      clues: [
        {
          match: /kubelet-client-current\.pem expires /,
          means: 'kubelet has not renewed its certificate',
          try: 'journalctl -u kubelet | grep -i certificate shows why; landfall node replace gives the node a new one',
        },
        {
          match: /\.crt expires /,
          means: 'a certificate of the control plane has expired, or expires soon',
          try: 'landfall apply --only control-plane/certificates renews those of the first control plane, and --only join/certificates those of the others',
          diagnosis: 'H67',
        },
      ],
    },
    sh`
      for file in ${PKI}/*.crt ${PKI}/etcd/*.crt /var/lib/kubelet/pki/kubelet-client-current.pem; do
        if [ -e "$file" ] && ! openssl x509 -noout -checkend ${days * 86_400} -in "$file" >/dev/null; then
          echo "$file expires $(openssl x509 -noout -enddate -in "$file" | cut -d = -f 2)"
        fi
      done`,
  );
}

/** The manifests of the control plane have no flags that the upgrade would drop. */
export function ownFlags(): Step {
  return hostCheck(
    {
      id: 'upgrade/own-flags',
      title: 'Check for flags added by hand',
      why: 'The upgrade writes the manifests of the control plane again, from cluster.yaml. A flag that was added by hand is lost: without it, users may not be able to log in, or Secrets may not be readable.',
      see: ['https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-reconfigure/'],
      none: 'none',
      clues: [
        {
          match: /^(?<FILE>\S+) has --\S+, which the upgrade would drop$/,
          means: 'FILE was changed by hand',
          try: 'add the flags to apiServer.args, controllerManager.args or scheduler.args in cluster.yaml, and apply that before the upgrade; if the cluster works without them, add own-flags to upgrade.ignore',
        },
      ],
    },
    sh`
      at=$(mktemp -d "\${tmp:-/run}/manifests.XXXXXX")
      write() { KUBEADM_INIT_DRYRUN_DIR=$at timeout 30 kubeadm init phase "$@" --dry-run --config ${FILES.kubeadm} >"$at/log" 2>&1; }
      flags() { sed -n 's/^ *- "*\(--[a-z0-9-]*\).*/\1/p' "$1"; }
      if write control-plane all && write etcd local; then
        for part in ${PARTS}; do
          file=${MANIFEST_FOLDER}/$part.yaml
          # Only a member that has joined etcd has this flag, and it needs it only for its first start.
          { flags "$at/$part.yaml"; echo --initial-cluster-state; } >"$at/flags"
          flags "$file" | grep -vxFf "$at/flags" | sed "s#.*#$file has &, which the upgrade would drop#"
        done
      else echo "kubeadm cannot write the manifests: $(head -n 1 "$at/log")"; fi
      rm -rf "$at"`,
  );
}
