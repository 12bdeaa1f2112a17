import type { Runtime } from '../../model/runtime.ts';
import { lines, sh } from '../../shell/sh.ts';
import { setLine } from '../kinds/line.ts';
import { osFamilyOf } from '../os/families.ts';
import { removeFolders, removePods } from '../host/leftovers.ts';
import { runtimeRepository } from '../host/packages.ts';
import type { Scene } from '../base/phase.ts';
import { FILES } from '../base/places.ts';
import { runtimeSteps } from '../runtime/runtime.ts';
import { criSocket, CONTAINER_RUNTIMES } from '../runtime/runtimes.ts';
import type { Step } from '../base/step.ts';

/** Steps that both runtimes have. The new runtime needs their results. */
const SHARED: readonly string[] = [
  'runtime/no-stray-networks',
  'runtime/crictl',
  'runtime/kubelet-enabled',
  'proxy/kubelet',
];

/** Removes a runtime that cluster.yaml no longer names, with the undos of its own steps. */
export function oldRuntimeRemoved(scene: Scene, former: Runtime): Step {
  const { title, program, unit, folders } = CONTAINER_RUNTIMES[former];
  const other: Scene = { ...scene, node: { ...scene.node, runtime: former } };
  const undos = [...runtimeRepository(other), ...runtimeSteps(other)]
    .filter(({ id }) => !SHARED.includes(id))
    .toReversed()
    .flatMap(({ undo }) => (undo === undefined ? [] : [undo]));
  const name = CONTAINER_RUNTIMES[former].release.packageName;
  const family = osFamilyOf(scene.facts);
  // Only its pods are stopped: all other containers belong to the new runtime by now.
  const remove = sh`
    ${removePods(CONTAINER_RUNTIMES[former], sh`:`)}
    ${lines(
      ...undos.map(
        (undo) => sh`
          (
            ${undo}
          )`,
      ),
    )}
    ${family.releaseHold([name])} >/dev/null 2>&1 || :
    ${family.remove([name])}
    # The file belongs to the package of a runtime, which deletes it even if it was changed.
    if ! [ -e ${FILES.crictl} ]; then
      ${setLine(FILES.crictl, '^runtime-endpoint:', `runtime-endpoint: ${criSocket(scene)}`)}
    fi
    ${removeFolders(folders)}`;
  return {
    id: 'exchange/former',
    title: `Remove ${title}`,
    why: 'The old runtime would still start at every boot, keep its images on the disk, and need security updates.',
    see: ['https://kubernetes.io/docs/setup/production-environment/container-runtimes/'],
    after: scene.facts.member === true ? ['exchange/open'] : ['runtime/answers'],
    disturbs: 'service',
    read: sh`if [ -e ${program} ] || systemctl -q is-active ${unit}; then echo ${`${title} is still installed`}; else echo gone; fi`,
    want: 'gone',
    make: remove,
    undo: remove,
    clues: family.clues.packages,
  };
}
