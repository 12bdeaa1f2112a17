import { settingsOf, type SettingSources } from '../../model/settings.ts';
import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, kubectl, rolloutsProbe } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { PLUGIN_MARKS } from '../base/plugin.ts';
import type { Clue, Step } from '../base/step.ts';
import type { KubernetesObject } from '../kinds/manifest.ts';
import { rolledOut } from './rollout.ts';

/* NetworkPolicy for flannel. kube-network-policies decides about the first packet of each connection of a pod that a policy selects. */

const NAME = 'kube-network-policies';
const IMAGE = `registry.k8s.io/networking/${NAME}:v0.8.0`;
const DOCS = 'https://github.com/kubernetes-sigs/kube-network-policies';
const { namespace } = PLUGIN_MARKS.flannel;
const RBAC = 'rbac.authorization.k8s.io';
/** Another name than upstream's, whose own installation may exist. */
const ROLE = `landfall:${NAME}`;

/** Whether NetworkPolicies must work in this cluster. With the user's own plugin, Landfall does not know. */
export function enforcesPolicies(sources: SettingSources): boolean {
  const { plugin } = sources.cluster.network;
  return plugin === 'flannel' ? settingsOf(sources, 'network').policies === 'enforce' : plugin !== 'none';
}

const container = {
  name: NAME,
  image: IMAGE,
  command: ['/bin/netpol'],
  // With NRI it would learn the address of a new pod a moment sooner, but could change every container of the node.
  args: [
    '--hostname-override=$(NODE_NAME)',
    '--nfqueue-id=98',
    '--disable-nri',
    '--metrics-bind-address=127.0.0.1:9080',
  ],
  env: [{ name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
  resources: { requests: { cpu: '50m', memory: '50Mi' } },
  securityContext: { capabilities: { add: ['NET_ADMIN'] } },
};

/** The objects of kube-network-policies, which are installed together with flannel. */
export const POLICY_OBJECTS: readonly KubernetesObject[] = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: NAME, namespace } },
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRole',
    metadata: { name: ROLE },
    rules: [
      { apiGroups: [''], resources: ['pods', 'namespaces'], verbs: ['list', 'watch'] },
      { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs: ['list', 'watch'] },
    ],
  },
  {
    apiVersion: `${RBAC}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: ROLE },
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: ROLE },
    subjects: [{ kind: 'ServiceAccount', name: NAME, namespace }],
  },
  {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: NAME, namespace },
    spec: {
      selector: { matchLabels: { app: NAME } },
      template: {
        metadata: { labels: { app: NAME } },
        spec: {
          nodeSelector: { 'kubernetes.io/os': 'linux' },
          hostNetwork: true,
          priorityClassName: 'system-node-critical',
          tolerations: [{ operator: 'Exists' }],
          serviceAccountName: NAME,
          containers: [container],
        },
      },
    },
  },
];

/** Checks that kube-network-policies runs, or removes it if cluster.yaml says so. */
export function policySteps(scene: Scene, clues: readonly Clue[]): readonly Step[] {
  const what = `${namespace}/DaemonSet/${NAME}` as const;
  if (enforcesPolicies(scene)) {
    return [
      rolledOut(scene, {
        id: 'network/policies',
        title: 'Enforce NetworkPolicies on every node',
        why: 'flannel ignores NetworkPolicies. On a node without kube-network-policies, every pod accepts connections from all other pods, whatever its policy says.',
        see: [DOCS],
        after: ['network/flannel-runs'],
        what,
        label: `app=${NAME}`,
        clues,
      }),
    ];
  }
  if (scene.cluster.network.policies === undefined) return [];
  return [
    {
      id: 'network/no-policies',
      title: 'Remove kube-network-policies',
      why: 'cluster.yaml says that NetworkPolicies are ignored. kube-network-policies would go on blocking connections.',
      see: [DOCS],
      after: ['control-plane/api-ready'],
      probes: [rolloutsProbe(scene)],
      read: sh`
        case $(probe rollouts) in
          '') echo ${API_NOT_ANSWERING} ;;
          *${`${what}|`}*) echo installed ;;
          *) echo 'not installed' ;;
        esac`,
      want: 'not installed',
      make: sh`${kubectl(scene)} -n ${namespace} delete --ignore-not-found ${POLICY_OBJECTS.map(({ kind, metadata }) => `${kind}/${metadata.name}`)}`,
      clues: API_CLUES,
    },
  ];
}
