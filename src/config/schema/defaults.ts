import type { Certificates } from '../../model/certificates.ts';
import type { Cluster, Host, Node } from '../../model/cluster.ts';
import { isIPv4 } from '../../model/network.ts';
import type { Authority } from '../../model/outside.ts';
import type { UserManifests } from '../../model/platform.ts';
import type { Firewall } from '../../model/firewall.ts';
import type { Registries } from '../../model/registries.ts';
import { SETTING_SECTIONS } from '../../model/settings.ts';
import type { ClusterFile } from './cluster.ts';

/** The port of the API server; the default of kubeadm. */
export const API_PORT = 6443;

/** The port of HAProxy. It runs on the same hosts as the API servers, so it cannot use their port. */
export const BALANCED_PORT = 8443;

/** The default name of the API server. Landfall writes it into /etc/hosts. */
export function endpointName(cluster: string): string {
  return `api.${cluster}.internal`;
}

/** Splits a valid `host` or `host:port`. */
export function splitEndpoint(address: string): { readonly host: string; readonly port: number } {
  const [host = '', port] = address.split(':');
  return { host, port: port === undefined ? API_PORT : Number(port) };
}

/** Adds the defaults that depend on other fields. The file must have passed every check. */
export function complete(
  file: ClusterFile,
  authorities: readonly Authority[] = [],
  manifests?: UserManifests,
): Cluster {
  const { user, port, config, identityFile } = file.ssh;
  return {
    name: file.name,
    kubernetes: file.kubernetes,
    endpoint: completeEndpoint(file),
    certificates: completeCertificates(file.certificates),
    network: present(file.network),
    runtime: file.runtime,
    etcd: file.etcd,
    ...Object.fromEntries(
      SETTING_SECTIONS.flatMap((name) => (file[name] === undefined ? [] : [[name, file[name]]])),
    ),
    ...(file.registries === undefined ? {} : { registries: completeRegistries(file.registries) }),
    ...(file.trust === undefined ? {} : { trust: authorities }),
    ...(file.proxy === undefined ? {} : { proxy: present(file.proxy) }),
    ...(file.firewall === undefined ? {} : { firewall: completeFirewall(file.firewall) }),
    ...(file.upgrade === undefined ? {} : { upgrade: present(file.upgrade) }),
    ...(file.platform === undefined ? {} : { platform: present({ ...file.platform, manifests }) }),
    ssh: {
      ...(user === undefined ? {} : { user }),
      ...(port === undefined ? {} : { port }),
      ...(config === undefined ? {} : { config }),
      ...(identityFile === undefined ? {} : { identityFile }),
    },
    host: completeHost(file.host),
    ...(file.lab === undefined ? {} : { lab: file.lab }),
    nodes: file.nodes.map((node) => completeNode(node, file.nodes.length === 1)),
  };
}

/** With a virtual address, nodes still use the name, so certificates and kubeconfigs contain only the name. */
function completeEndpoint({ name, endpoint = {} }: ClusterFile): Cluster['endpoint'] {
  const {
    address = endpointName(name),
    virtualIP,
    interface: device,
    routerId,
    names = [],
    balance = false,
  } = endpoint;
  const { host, port } = splitEndpoint(address);
  const kept = {
    host,
    port: balance ? BALANCED_PORT : port,
    kept: host === endpointName(name),
    ...(names.length === 0 ? {} : { names }),
  };
  if (virtualIP === undefined) return kept;
  return {
    ...kept,
    virtual: {
      address: virtualIP,
      ...(device === undefined ? {} : { interface: device }),
      routerId: routerId ?? routerIdOf(virtualIP),
      ...(balance ? { balance } : {}),
    },
  };
}

/** The last number of the address, which differs between groups of hosts in one network. 0 is not a valid router ID. */
function routerIdOf(address: string): number {
  const last = Number(address.split('.').at(-1));
  return last === 0 ? 255 : last;
}

function completeNode(node: ClusterFile['nodes'][number], only: boolean): Node {
  const internal = node.internalAddress ?? (isIPv4(node.address) ? node.address : undefined);
  return {
    name: node.name,
    role: node.role,
    address: node.address,
    ...(internal === undefined ? {} : { internalAddress: internal }),
    workloads: node.workloads ?? (only || node.role === 'worker'),
    ...(node.labels === undefined ? {} : { labels: node.labels }),
    ...(node.taints === undefined ? {} : { taints: node.taints }),
    ...(node.runtime === undefined ? {} : { runtime: node.runtime }),
    ...(node.kubelet === undefined ? {} : { kubelet: present(node.kubelet) }),
    ...(node.slowDisk === true ? { slowDisk: true } : {}),
    ...(node.hostKey === undefined ? {} : { hostKey: node.hostKey }),
  };
}

function completeRegistries({ mirrors, logins }: Exclude<ClusterFile['registries'], undefined>): Registries {
  return { mirrors, logins: logins.map(present) };
}

function completeFirewall({ mode, admins, allow }: Exclude<ClusterFile['firewall'], undefined>): Firewall {
  return { mode, ...(admins === undefined ? {} : { admins }), allow: allow.map(present) };
}

/** The section `host` without the optional fields that are not set. */
export function completeHost(host: ClusterFile['host']): Host {
  const { ssh, journal, ...settings } = host;
  return { ...settings, journal: present(journal), ...(ssh === undefined ? {} : { ssh: present(ssh) }) };
}

/** The section `certificates` without the optional fields that are not set. */
export function completeCertificates(section: ClusterFile['certificates']): Certificates {
  return present(section);
}

/** The same object without undefined values. */
function present<T extends object>(fields: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  const held = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(held) as { [K in keyof T]: Exclude<T[K], undefined> };
}
