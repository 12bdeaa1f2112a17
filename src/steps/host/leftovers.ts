import { type Shell, sh } from '../../shell/sh.ts';
import { KUBECONFIGS } from '../base/key-files.ts';
import { restoreFile } from '../kinds/file.ts';
import { ORIGINALS, CILIUM_SETTINGS, NOTES } from '../base/places.ts';
import type { ContainerRuntime } from '../runtime/container-runtime.ts';

/** Ends all processes of pods: they run in this slice, with either runtime. */
const ALL_PODS = sh`systemctl stop kubepods.slice 2>/dev/null || :`;

/**
 * Removes the pods that kubeadm reset did not stop. A runtime that does not answer or was uninstalled still lists them, and their network
 * namespaces still exist. A new installation would continue with them, so this removes them without the runtime.
 * @param rest ends the remaining processes of pods.
 */
export function removePods({ socket, unit, removeRemains }: ContainerRuntime, rest: Shell = ALL_PODS): Shell {
  return sh`
  if [ -S ${socket} ] && timeout 120 crictl --runtime-endpoint ${`unix://${socket}`} --timeout 60s rmp --force --all >/dev/null 2>&1; then
    ${rest}
  else
    systemctl stop ${unit} 2>/dev/null || :
    ${rest}
    ${removeRemains}
  fi`;
}

/**
 * Removes what kubeadm reset removes besides the pods, for when kubeadm is not installed or fails.
 * While anything is still mounted below kubelet's folder, nothing is removed: the mount may be a volume with user data.
 * @param more further files, such as the configuration of the network plugin.
 */
export function removeClusterFiles(more: readonly string[]): Shell {
  const files = [...KUBECONFIGS, 'bootstrap-kubelet.conf'].map((name) => `/etc/kubernetes/${name}`);
  return sh`
    # The folder may be a symbolic link to a larger disk: /proc/mounts lists the real paths.
    kubelet=$(readlink -f /var/lib/kubelet || echo /var/lib/kubelet)
    mounts() { cut -d ' ' -f 2 /proc/mounts | grep "^$kubelet/" | sort -r; }
    mounts | while read -r mount; do umount "$mount" 2>/dev/null || umount -l "$mount" || :; done
    left=$(mounts)
    if [ -n "$left" ]; then printf '%s\n' "$left" 'still mounted: the files of kubelet and etcd were not removed'; exit 1; fi
    for path in /etc/kubernetes/manifests /etc/kubernetes/pki /etc/kubernetes/tmp /var/lib/etcd /var/lib/kubelet; do
      if [ -d "$path" ]; then find "$path/" -xdev -mindepth 1 -delete; fi
    done
    rm -f ${[...files, ...more]}`;
}

/** Removes the network devices of all network plugins. `tunl0` belongs to the kernel and can only be set down. */
export const removeNetworkDevices = sh`
  ip -o link show | awk '{ sub(/[:@].*/, "", $2); print $2 }' |
    grep -E '^(cni0|flannel\.1|vxlan\.calico|vxlan-v6\.calico|wireguard\.cali|wg-v6\.cali|cali[0-9a-f]{11}|cilium_[a-z0-9]+|lxc[0-9a-f]{12}|lxc_health|tunl0)$' | while read -r link; do
    if [ "$link" = tunl0 ]; then ip addr flush dev tunl0 && ip link set tunl0 down
    # Deleting one end of a veth pair also deletes the other.
    else ip link delete "$link" 2>/dev/null || ! ip link show "$link" >/dev/null 2>&1; fi
  done`;

/**
 * Removes the routes to the pod network that are left when its devices are gone, and the routing rules of Cilium. Cilium moves the first
 * rule of the kernel behind its own, so that rule is restored first.
 */
export function removeRoutes(pods: string): Shell {
  return sh`
    ip -4 route show root ${pods} 2>/dev/null | awk '{ print $1 ~ /^[0-9]/ ? $1 : $1 " " $2 }' | while read -r route; do
      ip -4 route delete $route 2>/dev/null || :
    done
    for family in -4 -6; do
      if ip $family rule show 2>/dev/null | grep -q '^100:.*lookup local'; then
        ip $family rule show | grep -q '^0:.*lookup local' || ip $family rule add pref 0 lookup local
        ip $family rule delete pref 100 lookup local
      fi
      for table in 2004 2005; do
        while ip $family rule show 2>/dev/null | grep -q "lookup $table"; do ip $family rule delete lookup "$table" || break; done
        ip $family route flush table "$table" 2>/dev/null || :
      done
    done`;
}

/**
 * Removes the eBPF programs of Cilium and Calico. They are attached to the devices of the host and to its root cgroup, and stay loaded as
 * long as they are pinned in /sys/fs/bpf.
 */
export const removeBpfPrograms = sh`
  for at in /sys/fs/bpf/cilium /sys/fs/bpf/calico /sys/fs/bpf/tc/globals/cilium_* /sys/fs/bpf/tc/globals/cali_*; do
    if [ -e "$at" ]; then rm -rf "$at"; fi
  done
  if command -v tc >/dev/null 2>&1; then
    ip -o link show | awk '{ sub(/[:@].*/, "", $2); print $2 }' | while read -r link; do
      for way in ingress egress; do
        tc filter show dev "$link" "$way" 2>/dev/null | grep -o -e 'pref [0-9]* bpf.*cil_' -e 'pref [0-9]* bpf.*calico_' | cut -d ' ' -f 2 | sort -u |
          while read -r pref; do tc filter delete dev "$link" "$way" pref "$pref"; done
      done
    done
  fi
  for mount in /run/cilium/cgroupv2 /run/calico/cgroup; do
    if grep -q " $mount " /proc/mounts; then umount "$mount" || umount -l "$mount"; fi
  done`;

/**
 * Removes the firewall rules of kube-proxy, kubelet, the network plugin and the port mapper, and no others. A table with no other rules is
 * deleted. Sets come last: they can be deleted only when no rule uses them.
 */
export const removeFirewallRules = sh`
  if command -v nft >/dev/null 2>&1; then
    nft delete table arp calico-arp 2>/dev/null || :
    nft delete table inet kube-network-policies 2>/dev/null || :
    for family in ip ip6; do
      for table in kube-proxy calico; do nft delete table "$family" "$table" 2>/dev/null || :; done
      case $family in ip) tool=iptables-nft ;; *) tool=ip6tables-nft ;; esac
      command -v "$tool-save" >/dev/null 2>&1 || continue
      for table in filter nat mangle raw; do
        nft list table "$family" "$table" >/dev/null 2>&1 || continue
        kept=$("$tool-save" -t "$table" 2>/dev/null | grep -v -e KUBE- -e FLANNEL- -e CNI- -e flanneld -e cali- -e cali: -e CILIUM_) || :
        if printf '%s\n' "$kept" | grep -q -e '^-A' -e '^:[A-Z]* DROP'; then printf '%s\n' "$kept" | "$tool-restore"
        else nft delete table "$family" "$table"; fi
      done
    done
  fi
  if command -v ipset >/dev/null 2>&1; then
    ipset list -n 2>/dev/null | grep -e '^cali[46]0' -e '^cilium_' | while read -r set; do ipset destroy "$set" 2>/dev/null || :; done
  fi`;

/** Restores the recorded values of kernel settings that the cluster has changed. */
export const restoreKernelSettings = sh`
  ${restoreFile(CILIUM_SETTINGS)}
  if [ -e ${NOTES.sysctls} ]; then
    while read -r line; do sysctl -q -e -w "$(echo "$line" | sed 's/ = /=/')" 2>/dev/null || :; done <${NOTES.sysctls}
  fi`;

/** Removes folders that did not exist before the cluster, and empties those that were empty. Unmounts what is mounted in them. */
export function removeFolders(folders: readonly string[]): Shell {
  return sh`
  if [ -e ${NOTES.folders} ]; then
    if [ -e ${NOTES.links} ]; then
      while read -r path to; do
        if ! [ -e "$path" ] && ! [ -L "$path" ]; then ln -s "$to" "$path"; fi
      done <${NOTES.links}
    fi
    for path in ${folders}; do
      if grep -qxF "$path" ${NOTES.folders}; then
        if ! [ -d "$path" ] || ! grep -qsxF "$path" ${NOTES.empty}; then continue; fi
        # Usually the mount point of a separate disk: it is emptied, not removed.
        real=$(readlink -f "$path")
        cut -d ' ' -f 2 /proc/mounts | grep "^$real/" | sort -r | while read -r mount; do
          umount "$mount" 2>/dev/null || umount -l "$mount"
        done
        find "$real/" -xdev -mindepth 1 ! -path "$real/lost+found" ! -path "$real/lost+found/*" -delete || echo "not everything in $path could be removed"
        continue
      fi
      cut -d ' ' -f 2 /proc/mounts | grep -e "^$path\$" -e "^$path/" | sort -r | while read -r mount; do
        umount "$mount" 2>/dev/null || umount -l "$mount"
      done
      rm -rf --one-file-system "$path"
    done
  else
    echo ${`${ORIGINALS} has no record of the folders that existed before; no folder is removed`}
  fi`;
}
