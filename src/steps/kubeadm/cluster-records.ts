import { type Shell, sh } from '../../shell/sh.ts';
import { apiQuery, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Probe } from '../base/step.ts';

/*
 * What kubeadm and Landfall store in the namespace kube-system, under fixed names. One call of kubectl reads all of it: starting kubectl
 * takes longer than the request.
 */

/** The ConfigMap that records what was applied to the cluster, and by whom. */
export const APPLIED_CONFIG_MAP = 'landfall-applied';

/**
 * The annotation with the time at which Landfall last wrote the kubeconfig of kube-proxy. The pods of kube-proxy have it too, with the time
 * of the kubeconfig they loaded. Both are absent if Landfall never wrote it.
 */
export const PROXY_ANNOTATION = 'landfall/kubeconfig-written';

/** The ConfigMap that records with which key all Secrets were written. A snapshot of etcd restores it together with them. */
export const ENCRYPTION_CONFIG_MAP = 'landfall-encryption';

/** The PodDisruptionBudget of CoreDNS. */
export const DNS_BUDGET = 'landfall-coredns';

/** The objects that kubeadm creates in the cluster. It creates the last one last. */
const OBJECTS = [
  'ConfigMap/kubeadm-config',
  'ConfigMap/kubelet-config',
  'ConfigMap/coredns',
  'ConfigMap/kube-proxy',
  'ClusterRoleBinding/kubeadm:cluster-admins',
  'Deployment/coredns',
  'Service/kube-dns',
  'DaemonSet/kube-proxy',
] as const;

/** The objects of kubeadm that this cluster needs: without kube-proxy if the network plugin replaces it. */
export function wantedObjects({ cluster }: Pick<Scene, 'cluster'>): readonly string[] {
  return cluster.network.kubeProxy === 'replace'
    ? OBJECTS.filter((name) => !name.endsWith('/kube-proxy'))
    : OBJECTS;
}

const getObjects = (scene: Scene, names: readonly string[]): Shell =>
  sh`${kubectl(scene)} -n kube-system get --ignore-not-found ${names}`;
const getRecord = (scene: Scene): Shell =>
  sh`${kubectl(scene)} -n kube-system get configmap ${APPLIED_CONFIG_MAP} --ignore-not-found`;
const NAMES = '{range .items[*]}{.kind}/{.metadata.name}{"\\n"}{end}';
const SPEC = '.data.cluster\\.yaml';

/** One field of one of several objects, in jsonpath. */
const fieldOf = (name: string, path: string): string => `{.items[?(@.metadata.name=="${name}")]${path}}`;

const MARK = `.metadata.annotations.${PROXY_ANNOTATION}`;
const PROXIED = `${fieldOf('kube-proxy', '.data.kubeconfig\\.conf')}{"\\n"}written|${fieldOf('kube-proxy', MARK)}|${fieldOf('kube-proxy', `.spec.template${MARK}`)}`;

const OWN_OBJECTS = [`ConfigMap/${ENCRYPTION_CONFIG_MAP}`, `PodDisruptionBudget/${DNS_BUDGET}`];
const CONFIGURED = [
  `key|${fieldOf(ENCRYPTION_CONFIG_MAP, '.data.key')}`,
  `dns|${fieldOf('coredns', '.spec.replicas')}|${fieldOf('coredns', '.spec.template.spec.topologySpreadConstraints[*].topologyKey')}|${fieldOf(DNS_BUDGET, '.spec.maxUnavailable')}`,
  fieldOf('kube-proxy', '.data.config\\.conf'),
].join('{"\\n"}');

/**
 * Everything in one answer: the existing objects, `Kind/name` a line, and `answered`; the settings of kubeadm, then those of the kubelets;
 * `proxied` and what {@link proxyKubeconfigProbe} prints; `configured` and what {@link configuredProbe} prints;
 * `recorded` and who applied what, a line each; `spec` and the text that was applied last.
 */
function storedProbe(scene: Scene): Probe {
  const path = [
    `${NAMES}answered{"\\n"}`,
    `${fieldOf('kubeadm-config', '.data.ClusterConfiguration')}{"\\n"}${fieldOf('kubelet-config', '.data.kubelet')}{"\\n"}proxied{"\\n"}`,
    `${PROXIED}{"\\n"}configured{"\\n"}`,
    `${CONFIGURED}{"\\n"}recorded{"\\n"}`,
    `${fieldOf(APPLIED_CONFIG_MAP, '.data.history')}{"\\n"}spec{"\\n"}`,
    fieldOf(APPLIED_CONFIG_MAP, SPEC),
  ].join('');
  const names = [...wantedObjects(scene), ...OWN_OBJECTS, `ConfigMap/${APPLIED_CONFIG_MAP}`];
  return apiQuery(scene, 'kept_in_cluster', sh`${getObjects(scene, names)} -o jsonpath=${path}`);
}

/** The existing objects, `Kind/name` a line, then `answered` if the API server has answered. */
export function objectsProbe(scene: Scene): Probe {
  return {
    ...apiQuery(
      scene,
      'cluster_objects',
      sh`${getObjects(scene, wantedObjects(scene))} -o jsonpath=${NAMES} && echo answered`,
    ),
    partOf: { probe: storedProbe(scene), filter: sh`sed '/^answered$/q'` },
  };
}

/** The cluster configuration that kubeadm has stored, then the kubelet configuration that it gives to every node. */
export function settingsProbe(scene: Scene): Probe {
  const path = `${fieldOf('kubeadm-config', '.data.ClusterConfiguration')}{"\\n"}${fieldOf('kubelet-config', '.data.kubelet')}`;
  const ask = sh`${kubectl(scene)} -n kube-system get configmap kubeadm-config kubelet-config`;
  return {
    ...apiQuery(scene, 'kubeadm_settings', sh`${ask} -o jsonpath=${path}`),
    partOf: { probe: storedProbe(scene), filter: sh`sed -e '1,/^answered$/d' -e '/^proxied$/,$d'` },
  };
}

/** The kubeconfig of kube-proxy; then `written|`, when Landfall last wrote it, `|`, and the one its pods have loaded. Empty without an answer. */
export function proxyKubeconfigProbe(scene: Scene): Probe {
  const ask = sh`${kubectl(scene)} -n kube-system get configmap/kube-proxy daemonset/kube-proxy`;
  return {
    ...apiQuery(scene, 'kube_proxy', sh`${ask} -o jsonpath=${PROXIED}`),
    partOf: { probe: storedProbe(scene), filter: sh`sed -e '1,/^proxied$/d' -e '/^configured$/,$d'` },
  };
}

/** `key|NAME OF THE KEY FOR SECRETS`, then `dns|REPLICAS|SPREAD BY|BUDGET`, then the configuration of kube-proxy. Empty without an answer. */
export function configuredProbe(scene: Scene): Probe {
  const names = [...OWN_OBJECTS, 'Deployment/coredns', 'ConfigMap/kube-proxy'];
  return {
    ...apiQuery(scene, 'configured', sh`${getObjects(scene, names)} -o jsonpath=${CONFIGURED}`),
    partOf: { probe: storedProbe(scene), filter: sh`sed -e '1,/^configured$/d' -e '/^recorded$/,$d'` },
  };
}

/** The configuration that was applied last; empty when none is recorded. */
export function appliedProbe(scene: Scene): Probe {
  return {
    ...apiQuery(scene, 'applied_spec', sh`${getRecord(scene)} -o jsonpath=${`{${SPEC}}`}`),
    partOf: { probe: storedProbe(scene), filter: sh`sed '1,/^spec$/d'` },
  };
}

/** Who applied what, newest first. Each line has the digest, the time, the run, the version of Landfall and the user. */
export function entriesProbe(scene: Scene): Probe {
  return {
    ...apiQuery(scene, 'applied_entries', sh`${getRecord(scene)} -o jsonpath='{.data.history}'`),
    partOf: { probe: storedProbe(scene), filter: sh`sed -e '1,/^recorded$/d' -e '/^spec$/,$d'` },
  };
}
