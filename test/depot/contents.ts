import { Problem } from '../../src/model/problem.ts';
import { addonDownloads } from './addons/downloads.ts';
import { addonImages } from './addons/images.ts';
import { controllers } from './addons/programs.ts';
import { busyboxImage } from './busyboxImage.ts';
import { crun } from './crun.ts';
import { debian, debianForHosts } from './debian.ts';
import { etcdImage } from './etcdImage.ts';
import type { ImageParts } from './image.ts';
import { loggingImages } from './logging.ts';
import { metricsServerImage } from './metricsServer.ts';
import { monitoringChart } from './monitoring/chart.ts';
import { monitoringImages } from './monitoring/images.ts';
import { networkPoliciesImage } from './networkPolicies.ts';
import { agnhostImage, flannelImages, pauseImages } from './images.ts';
import { kubernetesImages } from './kubernetesImages.ts';
import { nginxImage } from './nginxImage.ts';
import { kubernetes } from './kubernetes.ts';
import { containerdPackage } from './containerdPackage.ts';
import { crioPackage } from './crioPackage.ts';
import { kubernetesPackages } from './packages.ts';
import {
  cniPluginsOf,
  containerd,
  coreDns,
  crictl,
  crio,
  etcd,
  flannel,
  pause,
  pinns,
  runc,
} from './programs.ts';
import type { Recipe } from './recipe.ts';
import { common, crioVersion, type Release, releases } from './release.ts';
import { localPathChart, storageCharts } from './storage/charts.ts';
import { storageImages } from './storage/images.ts';

/** The etcd image that comes before 3.7 in an upgrade. */
function etcdBefore37(debian: Recipe, one: (recipe: Recipe) => Recipe): Recipe {
  const { tag, version } = common.etcdBefore37;
  return etcdImage(tag, version, { debian, etcd: one(etcd(version)) });
}

/** The finished artifacts of a depot, by their place in it. */
export interface Contents {
  readonly releases: readonly Release[];
  /** Code name of a Debian release → the recipes for its packages. */
  readonly suites: Readonly<Record<string, readonly Recipe[]>>;
  /** Kubernetes' packages, in the order of `releases`. */
  readonly kubernetes: readonly Recipe[];
  /** CRI-O's packages, in the order of `releases`. */
  readonly crio: readonly Recipe[];
  /** containerd's package for all supported releases; empty unless requested. */
  readonly containerd: readonly Recipe[];
  /** Folders with OCI layouts, which are merged into the registry. */
  readonly images: readonly Recipe[];
  readonly flannel: Recipe;
  /** Folders with files by host and path. */
  readonly downloads: readonly Recipe[];
}

/** Returns all recipes whose files are in the depot. */
export function partsOf(contents: Contents): readonly Recipe[] {
  const { suites, kubernetes, crio, containerd, images, flannel, downloads } = contents;
  return [
    ...Object.values(suites).flat(),
    ...kubernetes,
    ...crio,
    ...containerd,
    ...images,
    flannel,
    ...downloads,
  ];
}

/**
 * Returns the contents of a depot for some Kubernetes versions.
 *
 * @param more optional contents, such as containerd in addition to CRI-O
 * @throws Problem if one of the versions cannot be built
 */
export function contentsFor(
  versions: readonly string[],
  more: { readonly [Part in 'containerd' | 'addons' | 'storage' | 'monitoring']?: boolean } = {},
): Contents {
  const unknown = versions.find((version) => !releases.some(({ kubernetes }) => kubernetes === version));
  if (unknown !== undefined)
    throw new Problem({
      code: 'depot/version',
      summary: `Kubernetes ${unknown} cannot be built here`,
      why: 'each version needs its modules pinned and companions chosen (test/depot/release.ts)',
      try: `one of ${releases.map(({ kubernetes }) => kubernetes).join(', ')}`,
      exit: 2,
    });
  const chosen = releases.filter(({ kubernetes }) => versions.includes(kubernetes)); // newest first, without duplicates
  const [newest] = releases as readonly [Release, ...Release[]];
  const recipes = new Map<string, Recipe>();
  /** Returns the same object for recipes with the same ID. */
  const one = (recipe: Recipe): Recipe => {
    const known = recipes.get(recipe.id);
    if (known === undefined) recipes.set(recipe.id, recipe);
    return known ?? recipe;
  };
  const shared = {
    debian: one(debian('bookworm')),
    flannel: one(flannel(common.flannel)),
    pause: one(pause(common.pause, newest.kubernetes)),
  };
  const parts = (release: Release): ImageParts => ({
    ...shared,
    kubernetes: one(kubernetes(release.kubernetes)),
    etcd: one(etcd(release.etcd)),
    coredns: one(coreDns(release.coredns)),
  });
  const tools = { crictl: one(crictl(common.crictl)), cniPlugins: one(cniPluginsOf(common.cniPlugins)) };
  const runtimes = { crun: one(crun(common.crun.version, common.crun.sum)), runc: one(runc(common.runc)) };
  const first = parts(chosen[0] ?? newest);
  return {
    releases: chosen,
    suites: {
      bookworm: [shared.debian, debianForHosts('bookworm')],
      trixie: [debian('trixie'), debianForHosts('trixie')],
    },
    flannel: shared.flannel,
    kubernetes: chosen.map((release) =>
      kubernetesPackages(release, common.cniPlugins, { ...tools, kubernetes: parts(release).kubernetes }),
    ),
    crio: chosen.map((release) =>
      one(
        crioPackage(release.crio, crioVersion(release), {
          ...runtimes,
          debian: shared.debian,
          crio: one(crio(release.crio)),
          pinns: one(pinns(release.crio)),
        }),
      ),
    ),
    containerd:
      more.containerd === true
        ? [
            containerdPackage(common.containerd, {
              containerd: one(containerd(common.containerd)),
              runc: runtimes.runc,
            }),
          ]
        : [],
    downloads: [
      ...(more.addons === true ? [addonDownloads(one(controllers()))] : []),
      ...(more.storage === true ? [storageCharts] : []),
      ...(more.monitoring === true ? [monitoringChart] : []),
    ],
    images: [
      ...(more.monitoring === true ? [monitoringImages(shared.debian), loggingImages(shared.debian)] : []),
      ...(more.storage === true || more.monitoring === true ? [busyboxImage(shared.debian)] : []),
      ...(more.storage === true ? [storageImages(shared.debian), localPathChart] : []),
      ...(more.addons === true ? [addonImages(shared.debian, one(controllers()))] : []),
      ...chosen.map((release) => kubernetesImages(release, parts(release))),
      pauseImages(common.pause, first),
      agnhostImage(common.agnhost, first),
      flannelImages(`v${common.flannel}`, `v${common.flannelPlugin}`, first),
      networkPoliciesImage(shared.debian),
      metricsServerImage(shared.debian),
      nginxImage(common.nginx, first),
      ...(chosen.some(({ etcd }) => etcd.startsWith('3.7.')) ? [etcdBefore37(shared.debian, one)] : []),
    ],
  };
}
