import { heredoc, sh } from '../../shell/sh.ts';
import { CALICO_NATIVE_CRDS, calicoFile } from '../../model/plugin-release.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import { API_CLUES } from '../base/clues.ts';
import { check } from '../kinds/check.ts';
import { type KubernetesObject, manifest } from '../kinds/manifest.ts';
import { pinned } from './pinned.ts';
import { apiProbe, apiQuery, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { UPSTREAM } from '../base/places.ts';
import { type PluginSettings, podTrafficText } from '../base/plugin.ts';
import type { Clue, Step } from '../base/step.ts';

const CRDS = `${UPSTREAM}/calico-crds.yaml`;
const OPERATOR = `${UPSTREAM}/tigera-operator.yaml`;

/** Defines only how Calico stores its resources. The operator then installs Calico's own API server, which serves them. */
const AGGREGATED = 'v1_crd_projectcalico_org.yaml';

const ENCAPSULATION = { vxlan: 'VXLAN', 'cross-subnet': 'VXLANCrossSubnet', none: 'None' } as const;

/** The maximum number of replicas of components that do not run on every node. */
const MAX_REPLICAS = 2;

/**
 * The configuration for the operator: one IP pool for the pod network, nftables rules as kube-proxy writes them, and the address that
 * kubelet has registered. BGP is on only without encapsulation, because nodes then use it to exchange their routes. The CSI driver and the
 * flexvolume are only for a service mesh.
 */
export function calicoObjects(
  { cluster }: Scene,
  { encapsulation, mtu }: PluginSettings,
): readonly KubernetesObject[] {
  return [
    {
      apiVersion: 'operator.tigera.io/v1',
      kind: 'Installation',
      metadata: { name: 'default' },
      spec: {
        variant: 'Calico',
        controlPlaneReplicas: Math.min(MAX_REPLICAS, cluster.nodes.length),
        kubeletVolumePluginPath: 'None',
        flexVolumePath: 'None',
        calicoNetwork: {
          bgp: encapsulation === 'none' ? 'Enabled' : 'Disabled',
          linuxDataplane: 'Nftables',
          mtu,
          hostPorts: 'Enabled',
          nodeAddressAutodetectionV4: { kubernetes: 'NodeInternalIP' },
          ipPools: [
            {
              name: 'default-ipv4-ippool',
              cidr: cluster.network.pods,
              blockSize: 26,
              encapsulation: ENCAPSULATION[encapsulation],
              natOutgoing: 'Enabled',
              nodeSelector: 'all()',
              // Server-side apply treats this list as one field, and the operator adds these values when they are missing.
              allowedUses: ['Workload', 'Tunnel'],
              assignmentMode: 'Automatic',
              disableBGPExport: false,
              disableNewAllocations: false,
            },
          ],
        },
      },
    },
    {
      apiVersion: 'operator.tigera.io/v1',
      kind: 'APIServer',
      metadata: { name: 'default' },
      spec: {},
    },
  ];
}

const OPERATOR_CLUES: readonly Clue[] = [
  {
    match: /not within the platform's configured pod network CIDR|Could not resolve CalicoNetwork IPPool/,
    means: "Calico's IP pool is not in the pod network that the cluster was created with",
    try: 'set network.pods in cluster.yaml back to the value of the cluster: kubectl -n kube-system get configmap kubeadm-config -o yaml | grep podSubnet',
    diagnosis: 'H48',
  },
  {
    match: /no matches for kind "(Installation|APIServer)"/,
    means:
      'the API server does not know the resource types of the operator yet: their CRDs are missing or not established',
    try: 'run landfall apply again; kubectl get crd installations.operator.tigera.io -o yaml shows what is wrong',
  },
];

/** Installs Calico with its operator, from the files of the Calico release. */
export function calicoSteps(scene: Scene, release: PluginSettings): readonly Step[] {
  const api = { ask: kubectl(scene), ready: apiProbe(scene) };
  const { version } = release;
  const objects = calicoObjects(scene, release);
  const { files } = scene.lock.network;
  const operator = calicoFile(version, 'tigera-operator.yaml');
  const crds = [CALICO_NATIVE_CRDS, AGGREGATED]
    .map((name) => calicoFile(version, name))
    .filter((url) => url in files);
  return [
    ...crds.map((url) =>
      pinned(
        scene,
        {
          id: 'network/calico-crds-file',
          title: `Download the CRDs of Calico ${version}`,
          why: 'Calico stores its settings in the cluster, as its own resource types. This file from the Calico release defines them. Its checksum must match landfall.lock, so that every apply installs the same file.',
          see: [
            'https://docs.tigera.io/calico/latest/getting-started/kubernetes/self-managed-onprem/onpremises',
          ],
        },
        { url, sha256: files[url] ?? '', path: CRDS },
      ),
    ),
    pinned(
      scene,
      {
        id: 'network/calico-operator-file',
        title: `Download the operator of Calico ${version}`,
        why: 'The operator is a program in the cluster that installs and upgrades Calico. Its manifest gives it wide permissions, so read the manifest before you apply it.',
        see: [operator],
      },
      { url: operator, sha256: files[operator] ?? '', path: OPERATOR },
    ),
    ...crds.map(() => definitions(scene)),
    manifest(
      {
        id: 'network/calico-operator',
        title: 'Install the operator of Calico',
        why: 'The operator installs the pod network. It uses the network of its node, so it can start before there is a pod network.',
        see: ['https://kubernetes.io/docs/concepts/extend-kubernetes/operator/'],
        after: [
          'network/calico-operator-file',
          crds.length === 0 ? 'control-plane/api-ready' : 'network/calico-crds',
        ],
        long: true,
        clues: API_CLUES,
      },
      api,
      { file: OPERATOR },
    ),
    installation(scene, release, objects),
  ];
}

/** The operator replaces these objects with its own copies, which can differ. So Landfall only checks that they exist. */
function definitions(scene: Scene): Step {
  const ask = kubectl(scene);
  const step = manifest(
    {
      id: 'network/calico-crds',
      title: 'Install the CRDs of Calico',
      why: 'The API server rejects objects of types that it does not know. These definitions need server-side apply: they are too long for the annotation that kubectl apply otherwise adds.',
      see: ['https://kubernetes.io/docs/concepts/extend-kubernetes/api-extension/custom-resources/'],
      after: ['network/calico-crds-file', 'control-plane/api-ready'],
      long: true,
      clues: API_CLUES,
    },
    { ask, ready: apiProbe(scene) },
    { file: CRDS },
  );
  return {
    ...step,
    read: sh`
      if [ "$(probe api)" = ok ] && ${ask} get -f ${CRDS} -o name >/dev/null; then echo installed
      else echo 'missing, or the API server does not answer'; fi`,
    want: 'installed',
  };
}

function installation(scene: Scene, release: PluginSettings, objects: readonly KubernetesObject[]): Step {
  const ask = kubectl(scene);
  const step = manifest(
    {
      id: 'network/calico',
      title: 'Configure Calico',
      why: `Calico gives each node blocks of ${scene.cluster.network.pods} for its pods, connects the pods of all nodes, and enforces NetworkPolicy. ${podTrafficText(release)}. Without a network plugin no node becomes Ready.`,
      see: ['https://docs.tigera.io/calico/latest/reference/installation/api'],
      after: ['network/calico-operator'],
      clues: [...OPERATOR_CLUES, ...API_CLUES],
    },
    { ask, ready: apiProbe(scene) },
    objects,
  );
  return {
    ...step,
    make: sh`
      ${ask} wait --for=condition=Established --timeout=25s ${['installations', 'apiservers'].map((kind) => `crd/${kind}.operator.tigera.io`)}
      ${ask} apply --server-side --field-manager=landfall --force-conflicts -f - ${heredoc(yamlStream(objects))}`,
  };
}

/** Checks the status that the operator reports for each part of Calico. */
export function calicoHealth(scene: Scene, clues: readonly Clue[]): Step {
  const line = [
    '{.metadata.name}',
    '{.status.conditions[?(@.type=="Available")].status}',
    '{.status.conditions[?(@.type=="Degraded")].status}',
    '{.status.conditions[?(@.type=="Degraded")].message}',
  ].join('|');
  const statuses = apiQuery(
    scene,
    'calico_statuses',
    sh`${kubectl(scene)} get tigerastatuses.operator.tigera.io -o jsonpath=${`{range .items[*]}${line}{"\\n"}{end}`} 2>/dev/null`,
  );
  return check(
    {
      id: 'network/calico-available',
      title: 'Check the health of Calico',
      why: 'A running pod does not prove that the network works. The operator reports which parts of Calico are available, which are degraded, and why.',
      see: ['https://docs.tigera.io/calico/latest/reference/installation/api'],
      after: ['network/calico'],
      within: 300,
      awaits: 'every part of Calico to be available',
      probes: [statuses],
      clues: [...OPERATOR_CLUES, ...clues],
    },
    {
      read: sh`
        probe ${statuses.name} | awk -F '|' '
          $1 == "calico" { seen = 1 }
          $2 != "True" || $3 == "True" { print $1 ": " ($4 == "" ? "not available yet" : $4); bad = 1 }
          END { if (!seen) print "no status from the operator yet"; else if (!bad) print "all available" }'`,
      want: 'all available',
    },
  );
}

/** Waits until the operator has replaced Calico on all nodes. */
export function calicoVersion(scene: Scene, { version }: PluginSettings): Step {
  return check(
    {
      id: 'upgrade/calico',
      title: `Wait until Calico ${version} runs`,
      why: 'The operator replaces Calico one node at a time. Until it has begun, the old release still reports that it is healthy.',
      see: ['https://docs.tigera.io/calico/latest/reference/installation/api'],
      after: ['network/calico'],
      within: 300 + 60 * scene.cluster.nodes.length,
      awaits: 'the operator to upgrade Calico',
      clues: [
        {
          match: /^v\d/,
          means: 'the operator has not replaced Calico on all nodes',
          try: 'kubectl describe tigerastatus calico shows what it waits for',
        },
        ...API_CLUES,
      ],
    },
    {
      read: sh`${kubectl(scene)} get installations.operator.tigera.io default -o 'jsonpath={.status.calicoVersion}'`,
      want: `v${version}`,
    },
  );
}
