import type { Lock } from '../../model/lock.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from './phase.ts';
import type { Probe } from './step.ts';

/**
 * The images that this kubeadm needs, a full reference a line. kubeadm knows the version, so it needs no network. The image of kube-proxy is
 * left out if the network plugin replaces it.
 */
export function kubeadmImages({ cluster, lock }: Pick<Scene, 'cluster' | 'lock'>): Probe {
  const all = sh`kubeadm config images list --kubernetes-version ${`v${lock.kubernetes}`} 2>/dev/null`;
  return {
    name: 'kubeadm_images',
    run: cluster.network.kubeProxy === 'replace' ? sh`${all} | grep -v /kube-proxy:` : all,
  };
}

/** Prints the images of the network plugin. */
export function pluginImages({ network }: Lock): Shell {
  return network.images.length === 0 ? sh`:` : sh`printf '%s\n' ${network.images}`;
}
