import type { Encapsulation, NetworkPlugin } from './cluster.ts';

/** A plugin Landfall installs. */
export type InstalledPlugin = Exclude<NetworkPlugin, 'none'>;

/** What Landfall knows about a network plugin. */
export interface Plugin {
  /** The plugin's name as its own project writes it. */
  readonly title: string;
  /** The encapsulations it supports, its default first. */
  readonly encapsulations: readonly [Encapsulation, ...Encapsulation[]];
  readonly replacesKubeProxy: boolean;
  /** The oldest first. A new cluster gets the newest release that supports its Kubernetes minor. */
  readonly releases: readonly [PluginRelease, ...PluginRelease[]];
}

/** A release of a network plugin that Landfall can install. */
export interface PluginRelease {
  /** Without a leading v. */
  readonly version: string;
  /** The Kubernetes minors that its project tests it with; Landfall installs it only on these. Undefined if its project lists none. */
  readonly minors?: readonly number[];
  /** SHA-256 (hex) of the files from upstream, by URL. */
  readonly files: Readonly<Record<string, string>>;
  /** Its images. */
  readonly images: readonly string[];
}

/** The URL of a Calico manifest, in the git tag of the release. */
export function calicoFile(version: string, name: string): string {
  return `https://raw.githubusercontent.com/projectcalico/calico/v${version}/manifests/${name}`;
}

/** The file that defines the resources of Calico, projectcalico.org/v3, as CRDs. */
export const CALICO_NATIVE_CRDS = 'v3_projectcalico_org.yaml';

/**
 * The files of a release for a cluster that has those of an older one. Calico's native CRDs must not be added to a cluster that was created
 * without them. There, the operator upgrades the existing CRDs itself (docs/decisions/0006-network-plugins.md).
 */
export function filesForUpgrade(
  { files }: PluginRelease,
  before: PluginRelease['files'],
): PluginRelease['files'] {
  const isNative = (url: string): boolean => url.endsWith(`/${CALICO_NATIVE_CRDS}`);
  if (Object.keys(before).some(isNative)) return files;
  return Object.fromEntries(Object.entries(files).filter(([url]) => !isNative(url)));
}

/** The URL of Cilium's chart in the project's chart repository. */
export function ciliumChart(version: string): string {
  return `https://helm.cilium.io/cilium-${version}.tgz`;
}

/** The release of Helm that renders Cilium's chart. */
export const HELM_VERSION = '3.21.3';

/** The URL of the Helm archive. @param architecture the name from dpkg, which is the same in Go for amd64 and arm64. */
export function helmArchive(architecture: string, version: string = HELM_VERSION): string {
  return `https://get.helm.sh/helm-v${version}-linux-${architecture}.tar.gz`;
}

const CALICO_3_32 = '3.32.1';
const CALICO_3_33 = '3.33.0';
const CILIUM = '1.20.2';

/** Whether a release is installed on this Kubernetes minor. */
export function supportsMinor({ minors }: PluginRelease, minor: number): boolean {
  return minors === undefined || minors.includes(minor);
}

/** The release that a new cluster of this Kubernetes minor gets; undefined when the plugin has none for it. */
export function releaseFor(plugin: InstalledPlugin, minor: number): PluginRelease | undefined {
  return PLUGINS[plugin].releases.findLast((release) => supportsMinor(release, minor));
}

/**
 * The plugins and releases that Landfall installs. docs/decisions/0006-network-plugins.md explains the source of the checksums and how to
 * add a release.
 */
export const PLUGINS: Readonly<Record<InstalledPlugin, Plugin>> = {
  flannel: {
    title: 'flannel',
    encapsulations: ['vxlan', 'cross-subnet', 'none'],
    replacesKubeProxy: false,
    releases: [
      {
        version: '0.28.10',
        files: {},
        images: [
          'ghcr.io/flannel-io/flannel:v0.28.10',
          'ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3',
        ],
      },
    ],
  },
  calico: {
    title: 'Calico',
    encapsulations: ['cross-subnet', 'vxlan', 'none'],
    replacesKubeProxy: false,
    releases: [
      {
        version: CALICO_3_32,
        minors: [34, 35, 36],
        files: {
          [calicoFile(CALICO_3_32, 'v1_crd_projectcalico_org.yaml')]:
            '192f8b2d934ef24b62e86b7e1a6e1762d1c8af26a916f78057bc13fa5ed60f71',
          [calicoFile(CALICO_3_32, 'tigera-operator.yaml')]:
            'f18e073794207d372606bc3ea6f8fd73972f86d6828f4ba666dfe0d4aa8ab07f',
        },
        images: [
          'quay.io/tigera/operator:v1.42.3',
          ...['node', 'cni', 'typha', 'kube-controllers', 'apiserver'].map(
            (name) => `quay.io/calico/${name}:v${CALICO_3_32}`,
          ),
        ],
      },
      {
        version: CALICO_3_33,
        // Its project tests it with 1.35 too, but there the API server needs a feature gate for these definitions.
        minors: [36, 37],
        files: {
          [calicoFile(CALICO_3_33, CALICO_NATIVE_CRDS)]:
            '5306c2c6d9fd6762d804f9da51c049b8269c33498a364c5df0eed555aba026bd',
          [calicoFile(CALICO_3_33, 'tigera-operator.yaml')]:
            'aef423b36aef8cf86567f92bbe5eea4b4ca105a6fc7dbf43de599c6fa70388ba',
        },
        images: [
          'quay.io/tigera/operator:v1.44.0',
          ...['node', 'calico', 'third-party-cni-plugins'].map(
            (name) => `quay.io/calico/${name}:v${CALICO_3_33}`,
          ),
        ],
      },
    ],
  },
  cilium: {
    title: 'Cilium',
    encapsulations: ['vxlan', 'none'],
    replacesKubeProxy: true,
    releases: [
      {
        version: CILIUM,
        minors: [33, 34, 35, 36],
        files: {
          [ciliumChart(CILIUM)]: 'b2afd87b7f75f875f92a14559f14f59b7babbb479d968e3fd625a20bf30ec20e',
          [helmArchive('amd64')]: '15e041a93a590dce8100f39385cd98c84a765c9e36aeeb9e2dc6ff9e4769e2e0',
          [helmArchive('arm64')]: '67f58155079ff9ffab98ba5c88daff0ed9b542f3a4732f5dd426dde7dd0f5244',
        },
        images: [
          `quay.io/cilium/cilium:v${CILIUM}`,
          `quay.io/cilium/operator-generic:v${CILIUM}`,
          'quay.io/cilium/cilium-envoy:v1.37.6-1789133542-cbec91f666af0bf742da986d43832932dbb26b82',
        ],
      },
    ],
  },
};
