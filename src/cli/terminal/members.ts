import { type Cluster, controlPlanes } from '../../model/cluster.ts';
import type { Lock } from '../../model/lock.ts';
import { PLUGINS } from '../../model/plugin-release.ts';
import { releasesOf } from '../../model/runtime.ts';
import type { Crowd } from '../../report/problem.ts';
import { count } from '../../report/words.ts';

/** `1 control plane`, `3 control planes, 12 workers`. */
export function nodeCounts(cluster: Cluster): string {
  const planes = controlPlanes(cluster).length;
  const workers = cluster.nodes.length - planes;
  return [count(planes, 'control plane'), ...(workers === 0 ? [] : [count(workers, 'worker')])].join(', ');
}

/** The components of a cluster: `Kubernetes 1.36.3`, `CRI-O 1.36.1`, `flannel`. */
export function componentsOf(cluster: Cluster, lock: Lock): readonly string[] {
  const upstream = (version: string): string => version.replace(/-[^-]*$/, '');
  return [
    `Kubernetes ${lock.kubernetes}`,
    ...releasesOf(cluster).map(
      ({ title, packageName }) => `${title} ${upstream(lock.packages[packageName] ?? '')}`,
    ),
    ...networkPart(lock.network),
    ...(cluster.network.kubeProxy === 'replace' ? ['no kube-proxy'] : []),
  ];
}

/** `Calico 3.32.1 (cross-subnet, MTU 1450)` */
function networkPart({ plugin, version, encapsulation, mtu }: Lock['network']): readonly string[] {
  if (plugin === 'none') return [];
  const text = encapsulation === 'none' ? 'no encapsulation' : encapsulation;
  return [`${PLUGINS[plugin].title} ${version} (${text}, MTU ${mtu})`];
}

/** Groups of hosts, for messages like "7 of 12 workers". */
export function hostGroups(cluster: Cluster): readonly Crowd[] {
  const names = (role: string): string[] => cluster.nodes.filter((n) => n.role === role).map((n) => n.name);
  return [
    { noun: 'workers', hosts: names('worker') },
    { noun: 'control planes', hosts: names('control-plane') },
    { noun: 'hosts', hosts: cluster.nodes.map((n) => n.name) },
  ].filter((crowd) => crowd.hosts.length > 0);
}
