import { isHandedOver } from '../model/platform.ts';
import { sh } from '../shell/sh.ts';
import { DISK_CLUES } from '../steps/base/clues.ts';
import { API_NOT_ANSWERING } from '../steps/base/node.ts';
import type { Scene } from '../steps/base/phase.ts';
import { ADDON_FILES } from '../steps/base/places.ts';
import type { Step } from '../steps/base/step.ts';
import { installStep } from '../steps/releases/install.ts';
import { readyStep, workloadsProbe } from '../steps/releases/ready.ts';
import { handOverStep, removalStep } from '../steps/releases/removal.ts';
import { unusedSteps } from '../steps/storage/removal.ts';
import { ADDONS, MANIFESTS, releasesOf, wantedAddons } from './catalog.ts';
import { hostMetricsStep } from './monitoring/host-metrics.ts';
import { hostCertificatesStep } from './https/host-certificates.ts';

/** Whether the cluster has add-ons, or had them until now. Other clusters get none of these steps. */
const hasAddons = ({ cluster, hosts }: Scene): boolean =>
  cluster.platform !== undefined || Object.values(hosts).some(({ addons }) => addons === true);

/** Finds installations under other names, whose objects would not collide with Landfall's. Rook's own daemons have its image too. */
function noOtherInstallations(scene: Scene): readonly Step[] {
  const { platform } = scene.cluster;
  const images = wantedAddons(platform).flatMap((name) => {
    const { image } = ADDONS[name];
    return image === undefined || platform?.addons?.[name]?.install === false ? [] : [name, image];
  });
  if (images.length === 0) return [];
  return [
    {
      id: 'addons/no-others',
      title: 'Check for other installations of the add-ons',
      why: 'Two installations would work on the same objects, and undo the changes of each other.',
      after: ['control-plane/api-ready'],
      probes: [workloadsProbe(scene)],
      read: sh`
        probe release_workloads | grep -qx answered || echo ${API_NOT_ANSWERING}
        probe release_workloads | awk -F '|' -v images=${images.join(' ')} '$3 !~ /^rook-ceph-(mgr|osd)-|^rook-discover$/ {
          for (i = split(images, word, " "); i > 0; i -= 2)
            if ($13 ~ "(^|[ /])" word[i] "([:@ ]|$)" && ($4 != word[i - 1] || $5 != ""))
              print word[i - 1] ": " $1 " " $2 "/" $3 ", installed " ($5 == "" ? "by hand" : "as the Helm release " $5)
        }' | grep . || echo none`,
      want: 'none',
      clues: [
        {
          match: /^(?<NAME>\S+): (?<OBJECT>\S+ \S+), installed (?<HOW>.+)/,
          means: 'NAME is already installed HOW (OBJECT)',
          try: 'uninstall NAME; to keep it, set platform.addons.NAME.install: false or platform.managedBy',
          isForEachLine: true,
        },
      ],
    },
  ];
}

/** What must be true before add-ons are installed. */
export function addonChecks(scene: Scene): readonly Step[] {
  const { platform } = scene.cluster;
  if (isHandedOver(platform)) return [];
  return wantedAddons(platform).flatMap((name) => ADDONS[name].preflight?.(scene) ?? []);
}

/** Removes, installs and checks the releases. After a hand-over, only the checks are left. */
export function addonSteps(scene: Scene): readonly Step[] {
  if (!hasAddons(scene)) return [];
  const releases = releasesOf(scene.cluster, scene.lock);
  const isOurs = !isHandedOver(scene.cluster.platform);
  return [
    ...(isOurs ? unusedSteps(scene) : []),
    isOurs
      ? removalStep(
          scene,
          releases.map(({ name }) => name),
        )
      : handOverStep(scene),
    ...(isOurs ? noOtherInstallations(scene) : []),
    ...releases.flatMap((release) => [
      ...(isOurs ? [installStep(scene, release)] : []),
      ...(release.secrets?.(scene) ?? []),
      ...(release.source.is === 'chart' || release.name === MANIFESTS || release.podSecurity !== undefined
        ? [readyStep(scene, release)]
        : []),
      ...(release.checks?.(scene) ?? []),
    ]),
  ];
}

function folderStep({ cluster }: Scene): Step {
  const isWanted = cluster.platform !== undefined;
  const remove = sh`rm -rf ${ADDON_FILES}`;
  return {
    id: 'addons/folder',
    title: `${isWanted ? 'Create' : 'Delete'} the folder for add-ons`,
    why: 'It has the downloaded charts. It also tells Landfall to look for add-ons after you have removed the section platform.',
    read: sh`if [ -d ${ADDON_FILES} ]; then echo present; else echo absent; fi`,
    want: isWanted ? 'present' : 'absent',
    make: isWanted ? sh`mkdir -p ${ADDON_FILES}` : remove,
    undo: remove,
    clues: DISK_CLUES,
  };
}

/** What add-ons need on each node. */
export function addonNodeSteps(scene: Scene): readonly Step[] {
  return hasAddons(scene) ? [hostMetricsStep(scene)] : [];
}

/** What add-ons need on each control plane. */
export function addonHostSteps(scene: Scene): readonly Step[] {
  return hasAddons(scene) ? [hostCertificatesStep(scene), folderStep(scene)] : [];
}
