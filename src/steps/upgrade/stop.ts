import { lines, type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { STATE_FOLDER, UPGRADE_NOTE } from '../base/places.ts';
import { leaveAddress } from '../endpoint/hand-over.ts';
import { virtualOf } from '../endpoint/virtual-address.ts';
import { writeOutput } from '../kinds/file.ts';
import { testedNote } from '../kinds/node-ready.ts';
import { runtimeFor } from '../runtime/runtimes.ts';

/** Exists once the node was drained and has stopped for its upgrade. */
export const STOPPED = `${STATE_FOLDER}/upgrade-stopped`;

const crictlOf = (scene: Scene): Shell =>
  sh`timeout 60 crictl --runtime-endpoint ${`unix://${runtimeFor(scene).socket}`} --timeout 60s`;

/** Stops kubelet, the API server and etcd. Clients first get another control plane. */
export function stopServing(scene: Scene): Shell {
  const virtual = virtualOf(scene);
  const crictl = crictlOf(scene);
  return lines(
    sh`systemctl stop kubelet`,
    ...(virtual === undefined ? [] : [leaveAddress(virtual.address)]),
    sh`
      # The API server completes its requests while etcd still runs. etcd gives its leadership away when it is asked to stop.
      for part in kube-apiserver etcd; do
        ${crictl} ps -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name="$part" 2>/dev/null |
          xargs -r ${crictl} stop --timeout 20 >/dev/null || :
      done`,
  );
}

/** Stops everything on a node that its upgrade replaces. Pods that have stayed get 30 seconds, the default of Kubernetes. */
export function stopNode(scene: Scene): Shell {
  const crictl = crictlOf(scene);
  return sh`
    if ! [ -e ${UPGRADE_NOTE} ]; then
      ${writeOutput(sh`echo 'closed before'`, UPGRADE_NOTE)}
    fi
    : >${STOPPED}
    rm -f ${testedNote(UPGRADE_NOTE)}
    sync -f ${STOPPED}
    ${stopServing(scene)}
    ${crictl} ps -q 2>/dev/null | xargs -r -n 1 -P 16 ${crictl} stop --timeout 30 >/dev/null 2>&1 || :
    ${crictl} pods -q 2>/dev/null | xargs -r -n 1 -P 16 ${crictl} rmp --force >/dev/null 2>&1 || :
    systemctl stop ${runtimeFor(scene).unit}`;
}
