import { mergeFields } from '../../model/merge.ts';
import { settingsOf } from '../../model/settings.ts';
import { type Cluster, endpointOf } from '../../model/cluster.ts';
import { isIPv4 } from '../../model/network.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import { PKI } from '../base/key-files.ts';
import { apiPort, nodeAddress } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { FILES } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { file } from '../kinds/file.ts';
import { criSocket } from '../runtime/runtimes.ts';
import { allEtcdFlags, componentConfig } from './components.ts';

/** Begins the line of the configuration with the number of the defaults, in case landfall.lock gets lost. */
export const DEFAULTS_MARK = '# defaults: ';

/** A DNS name that a certificate can contain. */
const DNS_NAME = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$/;

/** The names and addresses of the endpoint itself. */
const endpointNames = ({ host, virtual }: Cluster['endpoint']): readonly string[] =>
  virtual === undefined ? [host] : [host, virtual.address];

/** The last names in the certificate of every control plane: those added in cluster.yaml, and those for the host itself. */
const addedNames = ({ names = [] }: Cluster['endpoint']): readonly string[] => [
  ...names,
  'localhost',
  '127.0.0.1',
];

/** The names and addresses by which clients reach the API server, besides those that kubeadm adds. */
export function certificateNames({ cluster: { endpoint }, node, facts }: Scene): readonly string[] {
  const own = nodeAddress(node, facts);
  const outside = isIPv4(node.address) || DNS_NAME.test(node.address) ? [node.address] : [];
  return [...new Set([...endpointNames(endpoint), own, ...outside, ...addedNames(endpoint)])];
}

/** The names that every control plane has in its certificate. */
export function sharedNames({ endpoint }: Cluster): readonly string[] {
  return [...new Set([...endpointNames(endpoint), ...addedNames(endpoint)])];
}

/** A number of days, as kubeadm stores it. */
export const days = (count: number): string => `${count * 24}h0m0s`;

/** How long clients may keep watching while an API server stops. kubelet kills it after 30 seconds. */
export const WATCH_GRACE_PERIOD = { name: 'shutdown-watch-termination-grace-period', value: '10s' };

/** The flags of the API server that kubeadm does not set. */
export function apiServerFlags({ certificates }: Cluster): readonly { name: string; value: string }[] {
  const { kubelets, tokenIssuer } = certificates;
  return [
    ...(kubelets === 'signed' ? [{ name: 'kubelet-certificate-authority', value: `${PKI}/ca.crt` }] : []),
    ...(tokenIssuer === undefined ? [] : [{ name: 'service-account-issuer', value: tokenIssuer }]),
    WATCH_GRACE_PERIOD,
  ];
}

/**
 * The kubeadm configuration (v1beta4), with those of kubelet and kube-proxy. It sets every value whose default depends on the day, the
 * host or the network. It contains no secret: kubeadm creates the join token, which expires after 15 minutes.
 */
export function kubeadmConfig(scene: Scene): string {
  const { cluster, lock, node, facts } = scene;
  const address = nodeAddress(node, facts);
  const { certificates } = cluster;
  const replaced = cluster.network.kubeProxy === 'replace';
  const documents = [
    {
      apiVersion: 'kubeadm.k8s.io/v1beta4',
      kind: 'InitConfiguration',
      bootstrapTokens: [{ ttl: '15m0s' }],
      localAPIEndpoint: { advertiseAddress: address, bindPort: apiPort(cluster) },
      nodeRegistration: {
        name: node.name,
        criSocket: criSocket(scene),
        ...(node.workloads ? { taints: [] } : {}),
        kubeletExtraArgs: [{ name: 'node-ip', value: address }],
      },
    },
    {
      apiVersion: 'kubeadm.k8s.io/v1beta4',
      kind: 'ClusterConfiguration',
      clusterName: cluster.name,
      kubernetesVersion: `v${lock.kubernetes}`,
      controlPlaneEndpoint: endpointOf(cluster),
      networking: {
        podSubnet: cluster.network.pods,
        serviceSubnet: cluster.network.services,
        dnsDomain: cluster.network.domain,
      },
      certificateValidityPeriod: days(certificates.validity),
      caCertificateValidityPeriod: days(certificates.authorityValidity),
      apiServer: {
        certSANs: certificateNames(scene),
        ...componentConfig(scene, 'apiServer', apiServerFlags(cluster)),
      },
      controllerManager: componentConfig(scene, 'controllerManager'),
      scheduler: componentConfig(scene, 'scheduler'),
      etcd: { local: { dataDir: '/var/lib/etcd', extraArgs: allEtcdFlags(scene) } },
      ...(replaced ? { proxy: { disabled: true } } : {}),
    },
    {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      cgroupDriver: 'systemd',
      ...(certificates.kubelets === 'signed' ? { serverTLSBootstrap: true } : {}),
      containerLogMaxSize: cluster.host.containerLogs.maxSize,
      containerLogMaxFiles: cluster.host.containerLogs.maxFiles,
    },
    ...(replaced
      ? []
      : [
          mergeFields(
            {
              apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
              kind: 'KubeProxyConfiguration',
              mode: 'nftables',
              conntrack: { maxPerCore: 32768, min: 131072 },
              ...(settingsOf(scene, 'metrics').listen === 'cluster' && {
                metricsBindAddress: '0.0.0.0:10249',
              }),
            },
            settingsOf(scene, 'kubeProxy').config,
          ),
        ]),
  ];
  const head = `# Written by Landfall: what kubeadm is told about ${cluster.name}.\n`;
  return (
    head + (lock.defaults === undefined ? '' : `${DEFAULTS_MARK}${lock.defaults}\n`) + yamlStream(documents)
  );
}

/** The kubeadm configuration on any control plane: a joined one needs it for its certificates and images. */
export function kubeadmConfigStep(scene: Scene): Step {
  return file(
    {
      id: 'control-plane/kubeadm-config',
      title: 'Write the kubeadm configuration',
      why: 'kubeadm chooses every value that its configuration does not set: the newest version on the internet, the address of the default route, networks that may already be in use. This file sets them, and later upgrades use it again.',
      see: ['https://kubernetes.io/docs/reference/config-api/kubeadm-config.v1beta4/'],
      long: true,
    },
    { path: FILES.kubeadm, content: kubeadmConfig(scene), mode: '0600' },
  );
}
