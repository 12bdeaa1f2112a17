import { controlPlanes } from '../../model/cluster.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { virtualOf } from './virtual-address.ts';

/**
 * Without keepalived, another control plane takes the virtual address at once. The host keeps it on its loopback device for some seconds, so
 * that the API server can still close its connections. Otherwise clients such as kube-proxy would wait half a minute on a dead watch.
 * keepalived announces the new holder again after five seconds.
 */
export function leaveAddress(address: string): Shell {
  return sh`
    if [ -n "$(ip -o addr show to ${address}/32)" ]; then ip addr replace ${address}/32 dev lo scope host valid_lft 3 preferred_lft 0; fi
    systemctl stop keepalived`;
}

/** Before the API server of this host restarts: gives the virtual address to another control plane, which then keeps it. */
export function handOverAddress(scene: Scene): Shell {
  const virtual = virtualOf(scene);
  if (virtual === undefined || controlPlanes(scene.cluster).length < 2) return sh`:`;
  return sh`
    if [ -n "$(ip -o addr show to ${virtual.address}/32)" ]; then
      ${leaveAddress(virtual.address)}
      systemctl start keepalived
    fi`;
}
