import { controlPlanes } from '../../model/cluster.ts';
import { parseVersion } from '../../model/version.ts';
import { heredoc, sh } from '../../shell/sh.ts';
import { DISK_CLUES, IMAGE_CLUES } from '../base/clues.ts';
import { apiProbe } from '../base/node.ts';
import { hasEncryptionKeys } from '../kubeadm/components.ts';
import type { Scene } from '../base/phase.ts';
import { ETCD_FILES, ETCD_MANIFEST, STATE_FOLDER } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { virtualOf } from '../endpoint/virtual-address.ts';
import { findEtcdutl } from '../etcd/local.ts';
import { upkeepScript } from '../etcd/maintenance-script.ts';
import { draftPath, moveDraft, writeOutput } from '../kinds/file.ts';
import { runtimeFor } from '../runtime/runtimes.ts';
import { stopServing } from './stop.ts';

/** The version of Kubernetes for which the last snapshot was taken. */
const SAVED = `${STATE_FOLDER}/upgrade-snapshot`;

/** The snapshot that the first control plane takes before the upgrade to a version. */
export const snapshotBefore = (version: string): string => `${ETCD_FILES.snapshots}/before-${version}.db`;

/** On the first control plane: a snapshot from which etcd was restored for a test. */
export function snapshotStep(scene: Scene): Step {
  const { cluster, node, lock } = scene;
  const { snapshots } = cluster.etcd;
  const script = upkeepScript(
    node.name,
    {
      ...cluster.etcd,
      snapshots: { ...snapshots, every: 'daily' },
      defragment: 'never',
    },
    hasEncryptionKeys(scene),
  );
  const kept = snapshotBefore(lock.kubernetes);
  const trial = '/var/lib/etcd/landfall-trial';
  return {
    id: 'upgrade/snapshot',
    title: 'Take a snapshot of etcd, and restore it for a test',
    why: 'A cluster cannot go back to its old version. If everything else fails, this snapshot brings back the state from before the upgrade.',
    see: ['https://etcd.io/docs/latest/op-guide/recovery/'],
    read: sh`
      if [ -n "$(find ${SAVED} -mmin -60 2>/dev/null)" ]; then cat ${SAVED}; else echo 'no snapshot for this upgrade'; fi`,
    want: lock.kubernetes,
    make: sh`
      sh -s ${heredoc(script)}
      snapshot=$(find ${ETCD_FILES.snapshots} -maxdepth 1 -name '[0-9]*.db' | sort | tail -n 1)
      ${findEtcdutl}
      if [ -z "$etcdutl" ]; then echo "no etcdutl of $minor"; exit 1; fi
      rm -rf ${trial}
      "$etcdutl" snapshot restore "$snapshot" --data-dir ${trial} 2>&1 | tail -n 3
      [ -s ${`${trial}/member/snap/db`} ]
      rm -rf ${trial}
      # Under this name, the snapshot stays until the next upgrade.
      rm -f ${ETCD_FILES.snapshots}/before-*.db
      ln "$snapshot" ${kept} 2>/dev/null || cp -p "$snapshot" ${kept}
      if [ -e "$snapshot.keys" ]; then cp -p "$snapshot.keys" ${kept}.keys; fi
      echo ${kept} can be restored
      ${writeOutput(sh`echo ${lock.kubernetes}`, SAVED)}`,
    clues: DISK_CLUES,
  };
}

/** The oldest etcd that can work together with 3.7, and the image that upstream has published of it. */
const BEFORE_37 = { version: '3.6.11', tag: '3.6.11-0' } as const;

/**
 * Before the first member of etcd 3.7, all others must have a version that knows how to work with it. kubeadm 1.36 installs an older one. A
 * single member never works with another version.
 */
export function etcdBefore37Steps(scene: Scene): readonly Step[] {
  const minor = parseVersion(scene.lock.kubernetes)?.minor ?? 0;
  if (minor < 37 || controlPlanes(scene.cluster).length < 2) return [];
  // Its etcd is stopped, or already has the new version.
  if (scene.facts.kubernetes?.unfinished === true) return [];
  const { version, tag } = BEFORE_37;
  return [
    {
      id: 'upgrade/etcd',
      title: `Upgrade etcd to ${version} first`,
      why: `Kubernetes 1.37 comes with etcd 3.7. While the control planes are upgraded, etcd runs with both versions, and the old one must be ${version} or newer. With an older one, members can lose their place in the cluster.`,
      see: ['https://etcd.io/docs/v3.7/upgrades/upgrade_3_7/'],
      disturbs: 'service',
      within: 240,
      awaits: 'etcd and the API server to restart',
      probes: [apiProbe(scene)],
      read: sh`
        has=$(if pid=$(pgrep -xo etcd); then "/proc/$pid/exe" --version | sed -n 's/^etcd Version: //p'; fi)
        if [ -z "$has" ]; then echo 'etcd does not run'
        elif [ "$(printf '%s\n' "$has" ${version} | sort -V | head -n 1)" != ${version} ]; then echo "etcd $has"
        elif [ "$(probe api)" != ok ]; then echo 'the API server is not ready'
        else echo ${`etcd ${version} or newer`}; fi`,
      want: `etcd ${version} or newer`,
      make: sh`
        has=$(sed -n 's/^ *image: .*[/]etcd:v*\([0-9.]*\).*/\1/p' ${ETCD_MANIFEST})
        if [ "$(printf '%s\n' "$has" ${version} | sort -V | head -n 1)" = ${version} ]; then exit; fi
        image=$(sed -n 's/^ *image: \(.*[/]etcd\):.*/\1/p' ${ETCD_MANIFEST}):${tag}
        crictl pull "$image"
        sync -f ${runtimeFor(scene).store}
        sed "s#^\( *image: \).*[/]etcd:.*#\1$image#" ${ETCD_MANIFEST} >${draftPath(ETCD_MANIFEST)}
        start() { systemctl start ${['kubelet', ...(virtualOf(scene) === undefined ? [] : ['keepalived'])]}; }
        trap start EXIT
        trap 'exit 143' TERM
        # kubelet by itself needs half a minute to replace a static pod.
        ${stopServing(scene)}
        chmod 0600 ${draftPath(ETCD_MANIFEST)}
        ${moveDraft(ETCD_MANIFEST)}
        for part in kube-apiserver etcd; do
          crictl pods -q --namespace '^kube-system$' --label component="$part" | xargs -r crictl rmp --force >/dev/null || :
        done`,
      clues: [...IMAGE_CLUES, ...DISK_CLUES],
    },
  ];
}
