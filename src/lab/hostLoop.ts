/**
 * The program that runs a lab host and boots it again after a reboot. It is a shell script because one runs for every host, longer than the
 * command that started it, and needs 1 MB instead of 50.
 *
 * Its configuration is in environment variables: HOST_DIR (contains disk.img, disks/SERIAL.img, seed/ and flag files), HOST_NAME, MACHINE (a container name
 * that is unique on this machine), NETNS, BRIDGE_NETNS, PORT, MAC, ADDRESS (with prefix length), GATEWAY, CGROUP (path below each
 * hierarchy's root), DROP (removed capabilities). `sh host.sh loop DIR` runs the host; `enter` and `inside` are later stages of the same
 * script.
 */
export const HOST_LOOP = String.raw`#!/bin/sh
# Keeps one lab host running, from boot to boot. Made by landfall; see its environment for what it is told.
set -u
say() { echo "landfall $(date -u +%FT%TZ) $*"; }

# The mount points of the cgroup v1 hierarchies, one a line; none on a machine with cgroup v2.
hierarchies() {
  while read -r _ mount type _; do
    if [ "$type" = cgroup ]; then echo "$mount"; fi
  done </proc/self/mounts
}

# A fresh network namespace for every boot: no address, link or rule of the last one remains in it.
plug() {
  unplug
  ip netns add "$NETNS" &&
    ip -n "$BRIDGE_NETNS" link add "$PORT" type veth peer name eth0 address "$MAC" netns "$NETNS" &&
    ip -n "$BRIDGE_NETNS" link set "$PORT" master br0 &&
    ip -n "$NETNS" link set lo up &&
    ip -n "$NETNS" addr add "$ADDRESS" dev eth0 &&
    ip -n "$NETNS" link set eth0 up &&
    ip -n "$NETNS" route add default via "$GATEWAY" || return 1
  [ -e "$HOST_DIR/link-down" ] || ip -n "$BRIDGE_NETNS" link set "$PORT" up
}
unplug() {
  ip -n "$BRIDGE_NETNS" link del "$PORT" 2>/dev/null
  ip netns del "$NETNS" 2>/dev/null
  true
}

# Its own subtree in every hierarchy: kubelets that shared one would delete each other's pods' cgroups.
# All labs together get as much of the processors as four programs outside. With the share of one, a build beside them starves
# their clusters; with much more, they starve the landfall that works on them.
# Among themselves, labs share by the number of their hosts.
hosts() { find "$1" -mindepth 1 -maxdepth 1 -type d | wc -l; }
grow() {
  if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    path=/sys/fs/cgroup
    for part in "" $(echo "$CGROUP" | tr / ' '); do
      path=$path$part/
      mkdir -p "$path"
      [ "$path" = "/sys/fs/cgroup/$CGROUP/" ] && break
      for controller in cpuset cpu io memory hugetlb pids; do
        echo "+$controller" 2>/dev/null >"$path/cgroup.subtree_control"
      done
    done
    echo 400 2>/dev/null >"/sys/fs/cgroup/$(echo "$CGROUP" | cut -d / -f 1)/cpu.weight"
    lab=/sys/fs/cgroup/$(dirname "$CGROUP")
    echo $((100 * $(hosts "$lab"))) 2>/dev/null >"$lab/cpu.weight"
    return 0
  fi
  hierarchies | while read -r mount; do
    path=$mount
    for part in $(echo "$CGROUP" | tr / ' '); do
      above=$path path=$path/$part
      mkdir -p "$path"
      [ -e "$path/cpuset.cpus" ] || continue
      cat "$above/cpuset.cpus" >"$path/cpuset.cpus"
      cat "$above/cpuset.mems" >"$path/cpuset.mems"
    done
    shares=$mount/$(echo "$CGROUP" | cut -d / -f 1)/cpu.shares
    [ -e "$shares" ] || continue
    echo 4096 >"$shares"
    lab=$mount/$(dirname "$CGROUP")
    echo $((1024 * $(hosts "$lab"))) >"$lab/cpu.shares"
  done
}
wither() {
  for top in $(hierarchies) /sys/fs/cgroup; do
    [ -d "$top/$CGROUP" ] || continue
    find "$top/$CGROUP" -depth -type d -exec rmdir {} + 2>/dev/null
  done
  true
}

# The disk is mounted in a mount namespace that ends with the host's last process, and its loop device goes with it.
settle() {
  tries=0
  while [ -n "$(losetup -j "$HOST_DIR/disk.img")" ] && [ $tries -lt 100 ]; do
    tries=$((tries + 1))
    sleep 0.1
  done
  # nspawn leaves this behind where /run is on a disk.
  rmdir "/run/systemd/nspawn/propagate/$MACHINE" 2>/dev/null
  wither
}

case $1 in
  loop)
    echo $$ >"$HOST_DIR/loop.pid"
    boots=0
    while :; do
      boots=$((boots + 1))
      say "boot $boots"
      wither
      if ! plug; then say "its network cannot be made"; break; fi
      grow
      sh "$0" enter "$HOST_DIR" </dev/null &
      pid=$!
      echo $pid >"$HOST_DIR/nspawn.pid"
      echo $boots >"$HOST_DIR/boots"
      wait $pid
      status=$?
      rm -f "$HOST_DIR/nspawn.pid"
      say "ended with status $status"
      unplug
      settle
      # 133: the host asked for a reboot; 0: for power-off; anything else: the power was cut, or it never came up.
      [ $status = 133 ] || break
    done
    echo $status >"$HOST_DIR/ended"
    rm -f "$HOST_DIR/loop.pid"
    ;;
  enter)
    # Each data disk gets a new loop device at every boot. The kernel removes it when tail closes it, at the end of this process.
    export LAB_DISKS=
    for file in "$HOST_DIR"/disks/*.img; do
      [ -e "$file" ] || continue
      device=$(losetup --find --show --partscan "$file") || exit 92
      (losetup -d "$device"; tail -s 0.5 --pid=$$ -f /dev/null &) 3<"$device"
      LAB_DISKS="$LAB_DISKS $(basename "$device"):$(basename "$file" .img)"
    done
    # Only the v1 hierarchies: with the unified one too, systemd fails with "Failed to move process: Not a directory".
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
      echo $$ >"/sys/fs/cgroup/$CGROUP/cgroup.procs"
      own=
    else
      hierarchies | while read -r mount; do echo $$ >"$mount/$CGROUP/cgroup.procs"; done
      own=--cgroup
    fi
    exec unshare $own --mount --propagation slave sh "$0" inside "$2"
    ;;
  inside)
    root=$HOST_DIR/root
    # nobarrier: an fsync on the host ends in the page cache of this machine, which a power cut of the host does not affect.
    mount -o loop,nobarrier "$HOST_DIR/disk.img" "$root" || exit 90
    # What makes this clone itself: its name, its machine-id, its host key. Laid down once, at the first boot.
    if [ -d "$HOST_DIR/seed" ]; then cp -a "$HOST_DIR/seed/." "$root/" && sync -f "$root" && rm -rf "$HOST_DIR/seed" || exit 91; fi
    if ! [ -e /sys/fs/cgroup/cgroup.controllers ]; then
      export SYSTEMD_NSPAWN_USE_CGNS=1 SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=0
    fi
    export SYSTEMD_NSPAWN_API_VFS_WRITABLE=1
    modules=/lib/modules/$(uname -r)
    set -- --quiet --directory="$root" --machine="$MACHINE" --hostname="$HOST_NAME" --register=no --keep-unit --console=pipe
    set -- "$@" --network-namespace-path="/run/netns/$NETNS" --kill-signal=SIGRTMIN+3
    set -- "$@" --capability=all --drop-capability="$DROP" --system-call-filter='@known bpf perf_event_open'
    set -- "$@" --bind=/dev/kmsg --bind=/dev/fuse --resolv-conf=off --timezone=off --link-journal=no --setenv=LAB_DISKS="$LAB_DISKS"
    if [ -d "$modules" ]; then set -- "$@" --bind-ro="$modules"; fi
    exec systemd-nspawn "$@" /usr/local/sbin/lab-init
    ;;
esac
`;
