import { ADDON_NAMES, isHandedOver } from '../../../model/platform.ts';
import { type Shell, sh } from '../../../shell/sh.ts';
import { kubectl } from '../../base/node.ts';
import type { Scene } from '../../base/phase.ts';
import type { Step } from '../../base/step.ts';
import { RELEASE_LABEL } from '../../releases/release.ts';
import { clusterCheck, finalMinor } from './list-check.ts';

/**
 * Add-ons that people install themselves: the end of the image's name, a release, and the newest minor version of Kubernetes that its project
 * tests this release with. Older releases support no more. Nothing is known about newer ones, so they do not block.
 */
const ADD_ONS: readonly (readonly [image: string, release: string, newestMinor: number])[] = [
  ['cert-manager-controller', '1.20', 35],
  ['cert-manager-controller', '1.21', 36],
  ['envoyproxy/gateway', '1.9', 36],
  ['ingress-nginx/controller', '1.15', 35],
  ['rook/ceph', '1.20', 36],
];

/** The same for network plugins. Landfall upgrades those that it has installed. */
const NETWORK_PLUGINS: typeof ADD_ONS = [
  ['calico/node', '3.32', 36],
  ['cilium/cilium', '1.20', 36],
];

/** Flags of kubectl for all workloads, except the add-ons whose version Landfall chooses. */
function selection({ cluster: { platform } }: Scene): Shell {
  if (platform === undefined || isHandedOver(platform)) return sh`-A`;
  const own = ADDON_NAMES.filter((name) => platform.addons?.[name]?.version === undefined);
  // The daemons of Ceph have the image of Rook too, but not the label of its release.
  return sh`-A -l ${`${RELEASE_LABEL} notin (${own.join(',')}),!rook_cluster`}`;
}

/** The known add-ons in the cluster support the new version. */
export function addOns(scene: Scene): Step {
  const minor = finalMinor(scene);
  const tooOld = [...ADD_ONS, ...(scene.cluster.network.plugin === 'none' ? NETWORK_PLUGINS : [])]
    .filter(([, , newest]) => newest < minor)
    .map(([image, release]) => `${image}:${release}`);
  const path =
    '{range .items[*]}{.kind} {.metadata.namespace}/{.metadata.name} {.spec.template.spec.containers[*].image}{"\\n"}{end}';
  return clusterCheck(
    scene,
    {
      id: 'upgrade/add-ons',
      title: 'Check that add-ons support the version',
      why: 'Each release of an add-on is tested with a few versions of Kubernetes. With a newer one, certificates, storage or incoming traffic can stop working.',
      see: ['https://kubernetes.io/docs/concepts/cluster-administration/addons/'],
      none: 'no known add-on is too old',
      clues: [
        {
          match: /^(?<OWNER>\S+ \S+) runs (?<IMAGE>\S+), which is not tested /,
          means: 'the project of IMAGE does not test this release with the new version of Kubernetes',
          try: 'upgrade or replace OWNER first; or, if you have tested it, add add-ons to upgrade.ignore in cluster.yaml',
        },
      ],
    },
    {
      name: 'old_add_ons',
      run: sh`
        list=$(${kubectl(scene)} get deployments,daemonsets ${selection(scene)} -o jsonpath=${path}) || exit 1
        printf '%s\n' "$list" | awk -v old=${tooOld.join(' ')} '
          function number(version,   v) { sub(/^v/, "", version); return split(version, v, ".") < 2 ? 1e9 : v[1] * 1000 + v[2] }
          BEGIN { n = split(old, all, " ") }
          {
            for (f = 3; f <= NF; f++) for (i = 1; i <= n; i++) {
              split(all[i], p, ":"); image = $f; sub(/@.*/, "", image); tag = image; sub(/.*:/, "", tag)
              if (index("/" image, "/" p[1] ":") && number(tag) <= number(p[2])) print $1 " " $2 " runs " image ", which is not tested with Kubernetes 1.${minor}"
            }
          }'`,
    },
  );
}
