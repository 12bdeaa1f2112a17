#!/bin/sh
# harbour · cp-0 · Run preflight checks

# A record: the byte 036 octal, the step's number, a word, and texts in base64. All else on the stream is output.
say() { printf '\036%s\n' "$*"; }
b64() { [ -z "$1" ] || printf '%s' "$1" | base64 -w0; }

# A probe is run once, however many readings ask for it, until a step is made. What it complains about, it tells each of them; and when
# timeout has ended it, which says nothing, that.
probe() {
  [ -e "$tmp/probes/$1.over" ] || {
    "probe_$1" >"$tmp/probes/$1" 2>"$tmp/probes/$1.note" || [ $? -ne 124 ] || echo 'no answer in time' >>"$tmp/probes/$1.note"
    : >"$tmp/probes/$1.over"
  }
  [ ! -s "$tmp/probes/$1.note" ] || cat "$tmp/probes/$1.note" >&2
  cat "$tmp/probes/$1"
}

half=
# What the reading of step $1 prints now, in $reading; what it complains about, in $tmp/note.
look() { reading=$("read_$1" 2>"$tmp/note$half" </dev/null); }
note() { tail -c 2000 "$tmp/note$half" | base64 -w0; }

slot() { cat "$tmp/slots/$1"; }
gave() { [ -e "$given/$1" ]; }
give() { ( umask 077; mkdir -p "$given"; printf '%s' "$2" >"$given/.$1"; mv "$given/.$1" "$given/$1" ); }

stopped=
# The steps that did not come right or were not tried: a check that needs one of them can only repeat the news, or wait in vain.
lost=' '
missed() { lost="$lost$1 "; }
# Seconds that no setting of the clock moves, where the system has them.
clock() { if [ -r /proc/uptime ]; then IFS='. ' read -r t _ </proc/uptime; else t=$(date +%s); fi; }
# Makes step $1, and leaves in $status how it ended. What may be made again is, when it has failed with the words of that, for up to $2
# seconds.
bring() {
  eval "again=\${again_$1-}"
  if [ -z "$again" ]; then ( set -eu; "make_$1" ) </dev/null 2>&1; status=$?; return; fi
  clock; begun=$t
  while :; do
    { ( set -eu; "make_$1" ) </dev/null 2>&1; echo "$?" >"$tmp/status"; } | tee "$tmp/said"
    status=$(cat "$tmp/status"); clock
    if [ "$status" -eq 0 ] || [ -e "$stop" ] || [ $((t - begun)) -ge "$2" ] || ! grep -qE -e "$again" "$tmp/said"; then break; fi
    echo 'no answer in time: trying again'; sleep 1
  done
  rm -f "$tmp/said"
}
# step NUMBER make|check SECONDS: look; when it is not as wanted, make it; look again until it is or the time is over, soon at
# first and then every second.
step() {
  n=$1; kind=$2; within=$3
  if [ -e "$stop" ]; then say "$n" skipped stop; return; fi
  if [ "$stopped" = held ]; then return; fi
  if [ "$stopped" = make ]; then missed "$n"; say "$n" skipped; return; fi
  eval "needs=\${after_$n-}"
  for need in $needs; do case $lost in *" $need "*) missed "$n"; say "$n" skipped; return ;; esac; done
  look "$n"; eval "want=\$want_$n"
  if [ "$reading" = "$want" ]; then say "$n" right; return; fi
  # After a check that failed nothing is changed, but what is right already is no reason to leave out the checks that need it.
  if [ -n "$stopped" ] && [ "$kind" = make ]; then missed "$n"; say "$n" skipped; return; fi
  if [ "$4" = hold ]; then
    if serves >/dev/null 2>&1; then say "$n" held serving; else say "$n" held idle; fi
    stopped=held; return
  fi
  if [ "$kind" = make ]; then
    say "$n" differs "$(b64 "$reading")" "$(note)"
    bring "$n" "$within"
    rm -f "$tmp"/probes/*
    look "$n"
    if [ "$status" -ne 0 ]; then say "$n" failed "$status" "$(b64 "$reading")" "$(note)"; stopped=make; return; fi
  fi
  clock; begun=$t; waited=0; told=-10; last=; pause=0.2
  while [ "$reading" != "$want" ] && [ "$waited" -lt "$within" ]; do
    if [ "$reading" != "$last" ] || [ $((waited - told)) -ge 10 ]; then
      say "$n" waiting "$waited" "$(b64 "$reading")" "$(note)"; last=$reading; told=$waited
    fi
    if [ -e "$stop" ]; then break; fi
    sleep "$pause"; rm -f "$tmp"/probes/*; look "$n"
    case $pause in 0.2) pause=0.4 ;; 0.4) pause=0.7 ;; *) pause=1 ;; esac
    clock; waited=$((t - begun))
  done
  if [ "$reading" = "$want" ]; then if [ "$kind" = make ]; then say "$n" made; else say "$n" right; fi
  elif [ "$kind" = make ]; then say "$n" unproven "$(b64 "$reading")" "$(note)"; stopped=make
  else missed "$n"; say "$n" wrong "$(b64 "$reading")" "$(note)"; if [ -z "$stopped" ]; then stopped=check; fi; fi
}

probe_volumes() {
set --; asked=
for path in /var/lib/containers/storage/overlay /var/tmp /var/lib/kubelet/pods /var/lib/etcd/member /usr/bin /usr/local/sbin /opt/cni/bin /var/cache/apt/archives /var/lib/dpkg/info /var/log/pods /tmp /run /etc /boot; do
  at=$path
  # A missing folder will be created on the file system of its nearest existing parent.
  while [ -n "$at" ] && ! [ -e "$at" ]; do
    if [ -L "$at" ]; then echo "$path|$at|broken|$(readlink "$at")"; fi
    at=${at%/*}
  done
  set -- "$@" "${at:-/}"; asked="$asked $path"
done
df -BM --output=fstype,size,avail,itotal,iavail,target "$@" | awk -v asked="$asked" '
  BEGIN { split(asked, path, " ") }
  FILENAME != "-" { gsub(/\\040/, " ", $2); options[$2] = $4; next }
  n++ {
    mount = $0; sub(/^ *[^ ]+ +[^ ]+ +[^ ]+ +[^ ]+ +[^ ]+ +/, "", mount)
    print path[n - 1] "|" mount "|" options[mount] "|" $1 "|" $2 + 0 "|" $3 + 0 "|" $4 + 0 "|" $5 + 0
  }' /proc/mounts -
}

probe_api() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get --raw /readyz
}

probe_overview() {
[ "$(probe api)" = ok ] || return 0
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes,daemonsets,deployments,namespaces,certificatesigningrequests -A -o jsonpath='{range .items[?(@.kind=="Node")]}node|{.metadata.name}|{.status.addresses[?(@.type=="InternalIP")].address}|{.status.nodeInfo.kubeletVersion}|{.status.conditions[?(@.type=="Ready")].status}|{.spec.taints[?(@.key=="node-role.kubernetes.io/control-plane")].effect}|{.metadata.labels}|{.status.conditions[?(@.type=="Ready")].message}{"\n"}{end}{range .items[?(@.kind=="DaemonSet")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Deployment")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Namespace")]}namespace|{.metadata.name}|{.metadata.deletionTimestamp}|{.metadata.uid}{"\n"}{end}{range .items[?(@.kind=="CertificateSigningRequest")]}request|{.spec.signerName}|{.spec.username}|{.status.conditions[*].type}{"\n"}{end}'
}

probe_namespaces() {
probe overview | sed -n 's/^namespace|//p'
}

probe_packages() {
dpkg-query -W -f '${Package} ${Version} ${db:Status-Want} ${db:Status-Status}\n' cri-o cri-tools kubeadm kubectl kubelet kubernetes-cni nftables 2>/dev/null
}

probe_host_rules() {
translated() {
  "$1" 2>/dev/null | iptables-restore-translate -f /dev/stdin 2>/dev/null |
    sed -n -e 's/^add chain \(ip [^ ]*\) \([^ ]*\) { \(type.*\) }$/table \1 {\n\tchain \2 {\n\t\t\3\n\t}\n}/p' \
      -e 's/^[a-z]* rule \(ip [^ ]*\) \([^ ]*\) \(.*\)$/table \1 {\n\tchain \2 {\n\t\t\3\n\t}\n}/p'
}
if command -v nft >/dev/null 2>&1; then
  tables=$(nft list flowtables 2>/dev/null | sed -n -e 's/^table \(ip [^ ]*\) {.*/\1/p' -e 's/^table \(inet [^ ]*\) {.*/\1/p')
  skip=none
  # In iptables mode, kube-proxy has no table of its own: all Services are in the nat table.
  case $tables in *kube-proxy*) ;; *) if pgrep -x kube-proxy >/dev/null; then skip='ip nat'; fi ;; esac
  printf '%s\n' "$tables" | grep -vxF -e 'ip kube-proxy' -e 'ip calico' -e 'inet kube-network-policies' -e 'inet landfall' -e 'inet landfall-metrics' -e "$skip" |
    while read -r family table; do nft -s list table "$family" "$table" 2>/dev/null; done
else translated iptables-save; fi
if [ -s /proc/net/ip_tables_names ]; then translated iptables-legacy-save; fi
}

# ── 1 preflight/root: Check for root access
# Only root can install packages, change kernel settings and manage services.
read_1() {
if [ "$(id -u)" = 0 ]; then echo root; else echo "not root but $(id -un)"; fi
}
want_1=root

# ── 2 preflight/system: Check the operating system
# Package names, paths and defaults differ between distributions and releases. On one that was never tested, a step can report success without any effect.
read_2() {
. /etc/os-release
case "$ID $VERSION_ID $(dpkg --print-architecture 2>/dev/null)" in
  'debian 12 amd64' | 'debian 12 arm64' | 'debian 13 amd64' | 'debian 13 arm64' | \
    'ubuntu 22.04 amd64' | 'ubuntu 22.04 arm64' | 'ubuntu 24.04 amd64' | 'ubuntu 24.04 arm64' | \
    'ubuntu 26.04 amd64' | 'ubuntu 26.04 arm64') echo supported ;;
  *) echo "$ID $VERSION_ID ($(uname -m)) is not supported" ;;
esac
}
want_2=supported

# ── 3 preflight/tools: Check for standard programs
# The steps call programs that every ordinary server has. When a minimal image lacks one, a later step fails with an unrelated error.
read_3() {
missing=
for tool in apt-get awk base64 dpkg-query find ip modprobe sha256sum ss sysctl systemctl; do command -v "$tool" >/dev/null 2>&1 || missing="$missing $tool"; done
if [ -x /usr/lib/apt/apt-helper ] || command -v curl >/dev/null 2>&1; then :; else missing="$missing curl"; fi
if [ -n "$missing" ]; then echo "missing:$missing"; else echo 'all there'; fi
}
want_3='all there'

# ── 4 preflight/systemd: Check for systemd
# kubelet and the container runtime run as systemd units, and systemd manages the cgroups of containers.
read_4() {
if [ -d /run/systemd/system ]; then echo systemd; else echo "not systemd but $(cat /proc/1/comm)"; fi
}
want_4=systemd

# ── 5 preflight/cgroup: Check for cgroup v2
# The kernel enforces the memory and CPU limits of pods through cgroups. kubelet 1.35 and later does not start on cgroup v1.
read_5() {
if [ "$(stat -fc %T /sys/fs/cgroup 2>/dev/null)" = cgroup2fs ]; then echo 'cgroup v2'
elif grep -q '^cgroup-v1' /etc/landfall-lab 2>/dev/null; then echo 'cgroup v1, allowed on a lab host'
else echo 'cgroup v1'; fi
}
want_5='cgroup v2'

# ── 6 preflight/kernel: Check the kernel version
# kube-proxy writes the rules of Services with nftables features that Linux has since 5.13. On an older kernel Services do not work.
read_6() {
uname -r | awk -F '[.-]' '{ if ($1 > 5 || ($1 == 5 && $2 >= 13)) print "5.13 or newer"; else print $0 " is older than 5.13" }'
}
want_6='5.13 or newer'

# ── 7 preflight/mainline-kernel: Check for mainline kernels
# The mainline kernels from kernel.ubuntu.com are made for tests. They are not signed and get no security updates. They are built for the libraries of another release, so they often install only after the package database was edited. Landfall does not continue on such a kernel.
read_7() {
found=$({ uname -r | sed 's/^/linux-image-/'; dpkg-query -W -f '${db:Status-Status} ${Package}\n' 'linux-*' 2>/dev/null | sed -n 's/^[uih][a-z-]*ed //p'; } |
  grep -e '^linux-[a-z-]*-[0-9][0-9.]*-[0-9]\{6\}\(rc[0-9]*\)\{0,1\}\(-[a-z0-9]*\)\{0,1\}$' | sort -u | paste -sd ' ')
if [ -n "$found" ]; then echo "mainline: $found"; else echo 'no mainline kernel'; fi
}
want_7='no mainline kernel'

# ── 8 preflight/clock: Check the year of the clock
# Certificates are valid from the moment they are created. When the clock of a host is wrong, other hosts reject its certificates.
read_8() {
y=$(date -u +%Y); if [ "$y" -ge 2026 ] && [ "$y" -le 2045 ]; then echo plausible; else date -u +%FT%TZ; fi
}
want_8=plausible

# ── 9 preflight/cpus: Check the number of CPUs
# kubeadm refuses a control plane with one CPU, because etcd and the API server slow each other down. Plan four CPUs for a node that also runs workloads.
read_9() {
n=$(nproc); if [ "$n" -ge 2 ]; then echo 'two or more'; else echo "$n CPU"; fi
}
want_9='two or more'

# ── 10 preflight/memory: Check the memory
# A control plane uses about 1 GiB when idle, and kubeadm refuses hosts with less than 1700 MiB. Plan 8 GiB for a single node that also runs workloads, and 4 GiB for each of several.
read_10() {
awk '/^MemTotal:/ { m = int($2 / 1024); if (m >= 1700) print "enough"; else print m " MiB" }' /proc/meminfo
}
want_10=enough

# ── 11 preflight/swap: Check memory for the data in swap
# Landfall turns swap off later, and its data moves back into memory. If memory is too small for it, the kernel kills programs.
read_11() {
awk '$3 ~ /^[0-9]+$/ && $4 ~ /^[0-9]+$/ { used += $4 } $1 == "MemAvailable:" { free = $2 }
  END { if (used > 0 && used * 1.1 > free) printf "%d MiB in swap, but only %d MiB of memory free\n", used / 1024, free / 1024; else print "enough" }' /proc/swaps /proc/meminfo
}
want_11=enough

# ── 12 preflight/disk: Check free disk space
# Images, packages, logs and etcd may each be on a file system of their own. If one of them is full, the installation fails, or later the node. kubelet removes images when less than 15 % of a disk is free. It removes pods when less than 10 % is free, or less than 5 % of the inodes.
read_12() {
member=
if [ -e /etc/kubernetes/landfall/initialised ]; then member=yes; fi
probe volumes | awk -F '|' -v told='/var/lib/containers/storage/overlay|images|920|4000||much;/var/tmp|images while they are pulled|256|100||;/var/lib/kubelet/pods|pods|32|500|true|much;/var/lib/etcd/member|etcd|128|50||much;/usr/bin|programs|384|500|true|;/usr/local/sbin|scripts|1|10|true|;/opt/cni/bin|network plugins|96|50|true|little;/var/cache/apt/archives|packages|128|100||;/var/lib/dpkg/info|package scripts|8|200|true|;/var/log/pods|logs|32|100||;/tmp|temporary files|8|50||;/run|run-time files|8|500||little;/etc|settings|4|200||little;/boot|kernels|40|10||' -v member="$member" '
  BEGIN {
    n = split(told, lines, ";")
    for (i = 1; i <= n; i++) {
      split(lines[i], p, "|")
      holds[p[1]] = p[2]; room[p[1]] = p[3]; inodes[p[1]] = p[4]; runs[p[1]] = p[5]; goesOn[p[1]] = p[6]
    }
  }
  $3 == "broken" { next }
!($2 in size) { order[++k] = $2 }
{
  size[$2] = $5; free[$2] = $6; all[$2] = $7; left[$2] = $8
  need[$2] += room[$1]; many[$2] += inodes[$1]
  if (goesOn[$1] != "") used[$2] = 1
  if (goesOn[$1] == "much") data[$2] = 1
  if ($1 == "/var/lib/dpkg/info") base = $2
  if (room[$1] >= 40) what[$2] = what[$2] (what[$2] == "" ? "" : ", ") holds[$1]
}
END {
  for (i = 1; i <= k; i++) {
    m = order[i]; least = m in data ? 15 : 0; rare = m in data ? 5 : 0
    if (member != "") {
      if (!(m in used)) continue
      need[m] = m == base ? 2048 : m in data ? 64 : 4; many[m] = 10
      if (m != base && m in data) least = 5
    }
    share = size[m] ? int(100 * free[m] / size[m]) : 0
    if (free[m] < need[m] || share < least) {
      bad = 1
      print m ": " free[m] " MiB free of " size[m] " (" share " %), needed: " (free[m] < need[m] ? need[m] " MiB" : least " %") (what[m] == "" ? "" : " for " what[m])
    }
    if (all[m] && (left[m] < many[m] || 100 * left[m] / all[m] < rare)) {
      bad = 1
      print m ": " left[m] " inodes free of " all[m] ", needed: " (left[m] < many[m] ? many[m] : rare " %")
    }
  }
  if (!bad) print NR ? "enough" : "df printed nothing"
}'
}
want_12=enough

# ── 13 preflight/mounts: Check the mount options
# Hardening guides mount file systems with noexec or read-only. If the network plugins in /opt/cni/bin cannot start, no pod gets an address. If /usr is read-only, packages are only partly installed.
read_13() {
member=
if [ -e /etc/kubernetes/landfall/initialised ]; then member=yes; fi
probe volumes | awk -F '|' -v told='/var/lib/containers/storage/overlay|images|920|4000||much;/var/tmp|images while they are pulled|256|100||;/var/lib/kubelet/pods|pods|32|500|true|much;/var/lib/etcd/member|etcd|128|50||much;/usr/bin|programs|384|500|true|;/usr/local/sbin|scripts|1|10|true|;/opt/cni/bin|network plugins|96|50|true|little;/var/cache/apt/archives|packages|128|100||;/var/lib/dpkg/info|package scripts|8|200|true|;/var/log/pods|logs|32|100||;/tmp|temporary files|8|50||;/run|run-time files|8|500||little;/etc|settings|4|200||little;/boot|kernels|40|10||' -v member="$member" '
  BEGIN {
    n = split(told, lines, ";")
    for (i = 1; i <= n; i++) {
      split(lines[i], p, "|")
      holds[p[1]] = p[2]; room[p[1]] = p[3]; inodes[p[1]] = p[4]; runs[p[1]] = p[5]; goesOn[p[1]] = p[6]
    }
  }
  $3 == "broken" { other[$2 " is a link to " $4 ", which does not exist"] = 1; next }
member != "" && goesOn[$1] == "" { next }
("," $3 ",") ~ /,ro,/ { seen($2 " is mounted read-only: nothing can be written to ", $1); next }
("," $3 ",") ~ /,noexec,/ && runs[$1] != "" { seen($2 " is mounted noexec: no program can start from ", $1) }
holds[$1] == "images" && member == "" && $4 ~ /^(nfs.*|cifs|smb3|vfat|exfat|ntfs.*|fuse.*|overlay|9p)$/ {
  other[$2 " has the type " $4 ", which cannot store images"] = 1
}
function seen(how, path) { if (!(how in paths)) order[++k] = how; paths[how] = paths[how] (paths[how] == "" ? "" : ", ") path }
END {
  for (i = 1; i <= k; i++) { print order[i] paths[order[i]]; bad = 1 }
  for (one in other) { print one; bad = 1 }
  if (!bad) print NR ? "all usable" : "df printed nothing"
}'
}
want_13='all usable'

# ── 14 preflight/etcd-disk: Check the disk speed for etcd
# etcd confirms a change only when it is on the disk, and so every request to the cluster waits for the disk. 99 of 100 small writes should take less than 10 ms: NVMe or a good SSD does that. On a slower disk requests time out, and etcd elects a new leader again and again.
read_14() {
measure() { # FOLDER: small synchronous writes, as etcd writes its log
  file=$(mktemp "$1/.landfall.XXXXXX") || return 0
  case $(uname -m) in x86_64) clock=228 ;; *) clock=113 ;; esac
  perl -e '
    use Fcntl;
    my ($file, $clock, $limit, $quiet) = @ARGV;
    sysopen(my $out, $file, O_WRONLY | O_DSYNC) or die "$file: $!\n";
    unlink $file;
    sub now { my $t = "\0" x 16; syscall(0 + $clock, 1, $t); my ($s, $n) = unpack "qq", $t; return 1e3 * $s + $n / 1e6 }
    my ($begun, @took) = (now());
    while (@took < 200 && now() - $begun < 1000) {
      my $from = now();
      syswrite($out, "\0" x 2300) or die "$!\n";
      push @took, now() - $from;
    }
    @took = sort { $a <=> $b } @took;
    my ($most, $half) = ($took[@took * 0.99 - 0.5], $took[@took / 2]);
    if ($most <= $limit) { print "$quiet\n" }
    else { printf "1 in 100 writes takes %.0f ms or longer, half of them %.1f ms; etcd asks for 10 ms\n", $most, $half }
  ' "$file" "$clock" 10 'no sign of a slow disk'
  rm -f "$file"
}
at=/var/lib/etcd
if [ -d "$at/member" ]; then
  timeout 5 bash -c 'exec 3<>/dev/tcp/127.0.0.1/2381 && printf "GET /metrics HTTP/1.0\r\n\r\n" >&3 && cat <&3' 2>/dev/null | awk -v limit=0.512 -v quiet='no sign of a slow disk' '
    index($0, "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"" limit "\"}") == 1 { within = $2 }
    $1 == "etcd_disk_wal_fsync_duration_seconds_count" { all = $2 }
    END { if (all >= 1000 && within < 0.99 * all) print "1 in 100 of etcd\047s writes took longer than " limit " s"; else print quiet }'
else
  while ! [ -d "$at" ]; do at=$(dirname "$at"); done
  said=$(measure "$at")
  # One slow second can be chance.
  if [ "$said" != 'no sign of a slow disk' ]; then said=$(measure "$at"); fi
  # A disk that cannot be written at all is full or read-only: other steps report that.
  [ -n "$said" ] || said='no sign of a slow disk'
  echo "$said"
fi
}
want_14='no sign of a slow disk'

# ── 15 preflight/address: Check the address of the node
# The other nodes, etcd and the certificate of the API server use 10.0.0.11 for this node. The host must have this address itself: programs cannot listen on an address that a router translates (NAT).
read_15() {
ip -o -4 address show scope global | awk -v wanted=10.0.0.11 '
  { split($4, a, "/"); all = all " " a[1]; if (a[1] == wanted) found = 1 }
  END { print found ? "on this host" : "not on this host, which has" all }'
}
want_15='on this host'

# ── 16 preflight/networks: Check for overlapping networks
# Pods get addresses from 10.244.0.0/16, and Services from 10.96.0.0/16. Pods cannot reach other machines whose addresses are in these networks.
read_16() {
ip -4 -o route show table main | awk -v pods=10.244.0.0/16 -v services=10.96.0.0/16 '
  function start(cidr, p) { split(cidr, c, "/"); split(c[1], o, "."); return int((((o[1] * 256 + o[2]) * 256 + o[3]) * 256 + o[4]) / 2 ^ (32 - p)) }
  function prefix(cidr) { split(cidr, c, "/"); return c[2] == "" ? 32 : c[2] + 0 }
  function overlaps(a, b, p) { p = prefix(a) < prefix(b) ? prefix(a) : prefix(b); return start(a, p) == start(b, p) }
  $1 !~ /^[0-9]/ { next }
  / dev (cni0|flannel[.0-9]*|cali[^ ]*|vxlan[.]calico|tunl0|veth[^ ]*|lxc[^ ]*|cilium[^ ]*)( |$)/ { next }
  overlaps($1, pods) { print "route " $1 " overlaps the pod network " pods; bad = 1 }
  overlaps($1, services) { print "route " $1 " overlaps the Service network " services; bad = 1 }
  END { if (!bad) print "no overlap" }'
}
want_16='no overlap'

# ── 17 preflight/ports: Check the ports of Kubernetes
# Each component of Kubernetes listens on a port of its own. When another program uses that port, the component restarts again and again.
read_17() {
ss -Hltnp | awk -v wanted='10250=kubelet 10248=kubelet 10249=kube-proxy 10256=kube-proxy 6443=kube-apiserver 10257=kube-controller 10259=kube-scheduler 2379=etcd 2380=etcd 2381=etcd' '
  BEGIN { n = split(wanted, list, " "); for (i = 1; i <= n; i++) { split(list[i], pair, "="); owner[pair[1]] = pair[2] } }
  { port = $4; sub(/.*:/, "", port) }
  port in owner {
    who = $0; if (sub(/.*users:\(\("/, "", who)) sub(/".*/, "", who); else who = "an unknown program"
    if (index(who, owner[port]) == 1) own[port] = 1; else other[port] = who
  }
  END {
    for (i = 1; i <= n; i++) { split(list[i], pair, "="); port = pair[1]; if (port in other && !(port in own)) { print "port " port ": " other[port]; bad = 1 } }
    if (!bad) print "free, or used by Kubernetes"
  }'
}
want_17='free, or used by Kubernetes'

# ── 18 preflight/default-route: Check the default route
# The addresses of Services are in no network of the host. Without a default route, connections to them fail with "network is unreachable". The network plugin also uses this route to find the network card. On a host without internet access, a default route that leads nowhere is enough.
read_18() {
if ip -4 route show default | grep -q .; then echo present
else ip -o -4 address show scope global | awk 'NR == 1 { print "none; the host has " $4 " on " $2; seen = 1 } END { if (!seen) print "none" }'; fi
}
want_18=present

# ── 19 preflight/kubelet-flags: Check the flags in /etc/default/kubelet
# kubelet gets all flags in this file and does not start if its version does not support one of them. kubeadm then waits four minutes for kubelet and fails.
read_19() {
{ grep -v '^ *#' /etc/default/kubelet 2>/dev/null || :; } | grep -oE -e '--(allow-privileged|cadvisor-port|cni-bin-dir|cni-cache-dir|cni-conf-dir|container-runtime|docker-endpoint|dynamic-config-dir|experimental-bootstrap-kubeconfig|image-pull-progress-deadline|network-plugin|network-plugin-mtu|non-masquerade-cidr|register-schedulable|require-kubeconfig)([= "'\'']|$)' | sed 's/[^a-z-].*//; s/$/ was removed from kubelet/' | sort -u | grep . || echo 'none that was removed'
}
want_19='none that was removed'

# ── 20 preflight/identity: Check for duplicate host identifiers
# Machines copied from one image often have the same machine-id. Copied virtual machines can also share the product_uuid or the MAC address. Such hosts may get the same address from DHCP or receive each other's packets, and storage and monitoring treat them as one machine.
read_20() {
device=$(ip -o -4 address show | awk -v own=10.0.0.11 '{ split($4, a, "/"); if (a[1] == own) { print $2; exit } }')
marks=$(
  echo "machine-id $(cat /etc/machine-id)"
  echo "product_uuid $(tr A-F a-f </sys/class/dmi/id/product_uuid)"
  echo "MAC $(ip -o link show dev "$device" | sed -n 's,.* link/ether \([^ ]*\) .*,\1,p')"
  echo "hostname $(hostname)"
) 2>/dev/null
said=$(
  printf '%s\n' "$marks" | grep -qE '^machine-id [0-9a-f]{32}$' || echo 'no machine-id'
  for shared in ; do
    if printf '%s\n' "$marks" | grep -qxF -- "${shared#* }"; then echo "${shared#* } is also used by ${shared%% *}"; fi
  done
)
echo "${said:-unique}"
}
want_20=unique

# ── 21 preflight/mtu: Compare the MTU of the hosts
# The network plugin sets the packet size of pods from the MTU of the network card. When one host sends larger packets than another accepts, the large ones are lost: logins work, but downloads hang.
read_21() {
device=$(ip -o -4 address show | awk -v own=10.0.0.11 '{ split($4, a, "/"); if (a[1] == own) { print $2; exit } }')
mtu=$(ip -o link show dev "$device" | sed 's/.* mtu \([0-9]*\) .*/\1/')
said=
for other in ; do
  if [ "${other% *}" != "$mtu" ]; then said="$device has MTU $mtu, ${other#* } has ${other% *}"; fi
done
if [ -n "$device" ] && [ "$mtu" -lt 1280 ]; then said="$device has MTU $mtu"; fi
echo "${said:-the same, and large enough}"
}
want_21='the same, and large enough'

# ── 22 preflight/other-cluster: Check for another cluster
# kubeadm would take the keys and data of an earlier cluster for those of the new one. Landfall never removes files that it did not create.
read_22() {
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null)
found=
for path in /etc/kubernetes/admin.conf /etc/kubernetes/kubelet.conf /etc/kubernetes/pki/ca.crt \
  /etc/kubernetes/manifests/*.yaml /var/lib/etcd/member /var/lib/kubelet/config.yaml; do
  [ -e "$path" ] && found="$found $path"
done
for link in cni0 flannel.1 vxlan.calico cilium_host kube-ipvs0 nodelocaldns; do
  [ -z "$owner" ] && ip link show dev "$link" >/dev/null 2>&1 && found="$found $link"
done
if [ -z "$owner" ]; then
  # A new ext4 file system contains lost+found.
  for path in /var/lib/rancher/k3s /var/lib/rancher/rke2 /etc/k0s /var/snap/k8s /var/snap/kubelet /etc/systemd/system/kubelet.service /etc/systemd/system/crio.service /usr/local/sbin/kubeadm /usr/local/bin/kubeadm /usr/local/sbin/kubelet /usr/local/bin/kubelet /usr/local/sbin/k3s /usr/local/bin/k3s $(find /var/lib/etcd/ -mindepth 1 -maxdepth 1 ! -name lost+found ! -name member 2>/dev/null); do
    [ -e "$path" ] && found="$found $path"
  done
  found="$found$(find /etc/cni/net.d -maxdepth 1 '(' -name '*.conf' -o -name '*.conflist' -o -name '*.json' ')' '!' -name 10-flannel.conflist '!' -name 100-crio-bridge.conf '!' -name 100-crio-bridge.conflist '!' -name 10-crio-bridge.conf '!' -name 10-crio-bridge.conflist '!' -name 200-loopback.conf '!' -name 200-loopback.conflist '!' -name 87-podman-bridge.conflist 2>/dev/null | sed 's/^/ /' | tr -d '\n')"
fi
for path in /etc/rancher/k3s /etc/rancher/rke2 /var/snap/microk8s /var/lib/k0s; do
  [ -e "$path" ] && owner='' && found="$found $path"
done
if [ "$owner" = harbour ] || [ -z "$owner$found" ]; then echo none
elif [ -n "$owner" ]; then echo "the cluster $owner"
else echo "a cluster Landfall did not create:$found"; fi
}
want_22=none

# ── 23 preflight/version: Check the version of the cluster
# A cluster can be upgraded by one minor version at a time, and cannot go back: older API servers cannot read what a newer one has stored.
read_23() {
has=$(sed -n 's/^ *image: .*[/]kube-apiserver:v//p' /etc/kubernetes/manifests/kube-apiserver.yaml 2>/dev/null)
minor() { echo "$1" | cut -d . -f 2; }
if ! [ -e /etc/kubernetes/landfall/initialised ] || [ -z "$has" ]; then echo 'can be reached, or no cluster yet'
elif [ "$(printf '%s\n' "$has" 1.36.3 | sort -V | tail -n 1)" != 1.36.3 ]; then echo "newer: the cluster runs $has"
elif [ $(($(minor 1.36.3) - $(minor "$has"))) -gt 1 ]; then echo "too old: the cluster runs $has"
else echo 'can be reached, or no cluster yet'; fi
}
want_23='can be reached, or no cluster yet'

# ── 24 preflight/other-runtime: Check for another container runtime
# kubeadm stops when it finds two container runtimes. Each also has its own containers, images and networks, which the other one does not see.
read_24() {
found=
for socket in /run/containerd/containerd.sock /run/docker.sock /run/cri-dockerd.sock; do
  [ -S "$socket" ] && found="$found $socket"
done
:
if [ -n "$found" ]; then echo "listening:$found"; else echo none; fi
}
want_24=none

# ── 25 preflight/same-data: Check that etcd has its data
# When etcd finds no data, for example because its disk is not mounted, it starts a new, empty cluster. The API server is ready, but all objects are missing. So each control plane keeps a note of which cluster it belongs to.
read_25() {
if [ -e /etc/kubernetes/landfall/initialised ] && [ -e /etc/kubernetes/manifests/etcd.yaml ] && ! ls /var/lib/etcd/member/wal/*.wal >/dev/null 2>&1; then echo 'the data of etcd are missing'
else
  known=$(cat /etc/kubernetes/landfall/kube-system-uid 2>/dev/null) || :
uid=$(probe namespaces | sed -n 's/^kube-system|[^|]*|//p')
if [ -n "$known" ] && [ -z "$uid" ] && [ "$(probe api)" = ok ]; then uid=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --kubeconfig=/etc/kubernetes/controller-manager.conf get namespace kube-system -o 'jsonpath={.metadata.uid}' 2>/dev/null) || uid=; fi
if [ -n "$known" ] && [ -n "$uid" ] && [ "$uid" != "$known" ]; then echo 'etcd has started a new, empty cluster'": the UID of kube-system is $uid, and was $known"
else echo 'the data of this cluster, or none yet'; fi
fi
}
want_25='the data of this cluster, or none yet'

# ── 26 preflight/apt-sources: Check the package sources of apt
# apt reads all of its sources together. One that conflicts with another, or a repository that no longer exists, stops every installation on the host. Once the packages are installed, this is not checked.
read_26() {
have=$(probe packages | awk '$1 == "nftables" { next } { print $1, $2, $4 }')
want='cri-o 1.36.1-1.1 installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed'
if [ "$have" != "$want" ]; then
  at=$tmp/apt
  mkdir -p "$at/sources"
for file in /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
  if [ -e "$file" ]; then cp "$file" "$at/sources/"; fi
done
set -- /etc/apt/sources.list.d/kubernetes.list 'deb [signed-by=/etc/apt/keyrings/kubernetes.asc] https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /
' /etc/apt/sources.list.d/cri-o.list 'deb [signed-by=/etc/apt/keyrings/cri-o.asc] https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/ /
'
while [ $# -gt 0 ]; do printf '%s' "$2" >"$at/sources/${1##*/}"; shift 2; done
uris=$(apt-get update --print-uris -o Dir::Etc::SourceParts="$at/sources" 2>"$at/said") || :
set -- /etc/apt/sources.list.d/kubernetes.list /etc/apt/sources.list.d/cri-o.list
for path; do rm "$at/sources/${path##*/}"; done
sed -n "s#$at/sources#/etc/apt/sources.list.d#g; s/^E: //p" "$at/said" | sort -u | while read -r said; do
  case $said in
    'The list of sources could not be read.') ;;
    'Conflicting values '*)
      for url in https://pkgs.k8s.io/core:/stable:/v1.36/deb https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb; do
        for file in $(cd "$at/sources"; grep -lsF -e "$url" -- /etc/apt/sources.list *); do
          echo "${file#/etc/apt/}: $url is already configured, with another key or option" | sed 's#^#/etc/apt/sources.list.d/#; s#sources.list.d/sources.list:#sources.list:#'
        done
      done | grep . || echo "$said" ;;
    *) echo "$said" ;;
  esac
done
  mkdir -p "$at/others" "$at/lists/partial"
for file in /etc/apt/sources.list "$at"/sources/*; do
  if grep -hE '^[^#]*(https?|ftp)://' "$file" 2>/dev/null | grep -qvE '://([a-z0-9.-]+[.])?(debian[.]org|ubuntu[.]com)/'; then
    case $file in */sources.list) cp "$file" "$at/others/sources.list.list" ;; *) cp "$file" "$at/others/" ;; esac
  fi
done
if [ -n "$(ls "$at/others")" ]; then
  apt-config dump | grep -v '^APT::Update::' >"$at/apt.conf"
  echo 'Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null";' >>"$at/apt.conf"
  APT_CONFIG="$at/apt.conf" timeout 20 apt-get -q update  -o APT::Sandbox::User=root -o Dir::Etc::SourceList=/dev/null \
    -o Dir::Etc::SourceParts="$at/others" -o Dir::State::Lists="$at/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= \
    -o Acquire::IndexTargets::deb::Packages::DefaultEnabled=false -o Acquire::Languages=none \
    -o Acquire::Retries=0 -o Acquire::http::Timeout=5 -o Acquire::https::Timeout=5 2>&1 >/dev/null |
    sed -n "s/^E: //p" | while read -r said; do
      url=$(printf '%s\n' "$said" | sed -n "s#^[^']*'\([a-z]*://[^ ']*[^ '/]\).*#\1#p")
      file=$(cd "$at/others"; grep -lsF -e "${url:-nowhere}" -- * | head -n 1)
      case $file in
        '') ;;
        sources.list.list) echo "/etc/apt/sources.list: $said" ;;
        *) echo "/etc/apt/sources.list.d/$file: $said" ;;
      esac
    done
fi
  for release in $(printf '%s\n' "$uris" | sed -n "s#^'.*/dists/\([a-z]*\)[-a-z]*/InRelease' .*#\1#p" | sort -u | grep -x -e trixie -e forky -e testing -e sid -e unstable); do
  if grep -rqs -e "$release" -e 'Pin: release' /etc/apt/preferences /etc/apt/preferences.d || apt-config dump | grep -q '^APT::Default-Release "..*"'; then continue; fi
  file=$(grep -rlsE "^[^#]*(debian|ubuntu).* $release|^Suites:.* $release" /etc/apt/sources.list /etc/apt/sources.list.d | head -n 1)
  if [ -n "$file" ]; then echo "$file: has packages of $release, but this host runs "bookworm; fi
done
  pins=$(grep -rlsE '^Pin-Priority: *-' /etc/apt/preferences /etc/apt/preferences.d | paste -sd ' ')
if [ -n "$pins" ]; then
  apt-cache policy nftables conntrack iptables | awk -v pins="$pins" '
    /^[a-z]/ { name = $1; sub(/:$/, "", name) }
    $1 == "Installed:" { missing = $2 == "(none)" }
    $1 == "Candidate:" && $2 == "(none)" && missing { print pins ": blocks the package " name }'
fi
  rm -rf "$at"
fi | grep . || echo 'ok, or not needed'
}
want_26='ok, or not needed'

# ── 27 preflight/resolver: Check the name servers for pods
# CoreDNS forwards to the name servers in the host's resolv.conf. It does not start if there is none. If one is a loopback address, CoreDNS sends requests to itself, detects the loop and stops. Then pods cannot resolve names.
read_27() {
file=$(sed -n 's/^resolvConf: *//p' /var/lib/kubelet/config.yaml 2>/dev/null | tr -d '"')
if [ -n "$file" ]; then :
elif systemctl is-active -q systemd-resolved; then file=/run/systemd/resolve/resolv.conf
else file=/etc/resolv.conf; fi
if ! [ -e "$file" ]; then echo "$file does not exist"
else
  said=$(awk -v file="$file" '
    $1 == "nameserver" && ++n <= 3 {
      if ($2 ~ /^(127[.]|0[.]0[.]0[.]0$|::1$)/) { print "nameserver " $2 " in " file; bad = 1 }
      else if ($2 !~ /:/) four = 1
    }
    END { if (!bad && !four) print (n ? "only IPv6 name servers in " : "no name server in ") file }' "$file")
  case $said in
    'no name server '* | 'only IPv6 '*)
      if [ -e /etc/kubernetes/landfall/initialised ] && ! timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap coredns -o 'jsonpath={.data.Corefile}' 2>/dev/null |
        grep -q '^[^#]*forward .*/etc/resolv.conf'; then said=; fi ;;
  esac
  echo "${said:-name servers that pods can use}"
fi
}
want_27='name servers that pods can use'

# ── 28 preflight/reachable: Check access to the package repositories
# The host downloads its packages itself. A firewall or proxy that blocks them is found here, before anything is changed. Once the packages are installed, this is not checked.
read_28() {
have=$(probe packages | awk '$1 == "nftables" { next } { print $1, $2, $4 }')
want='cri-o 1.36.1-1.1 installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed'
if [ "$have" = "$want" ]; then set --
else set -- https://pkgs.k8s.io/core:/stable:/v1.36/deb/InRelease https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/InRelease; fi
answer='never, a file is wanted'
at=$(mktemp -d)
n=100
for url; do
  n=$((n + 1))
  (
    said=$(timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file "$url" "$at/$n.got" 2>&1) || echo "$said" | grep -q "$answer" ||
      echo "$said" | grep '^E: Failed' || echo "E: Failed to fetch $url"
  ) >"$at/$n.said" 2>/dev/null &
done
wait
cat "$at"/*.said 2>/dev/null | grep . || echo 'reached, or not needed'
rm -rf "$at"
}
want_28='reached, or not needed'

# ── 29 preflight/registries: Check access to the image registries
# Each node pulls its own images. A registry that refuses this host is found here, before anything is changed. Once the cluster exists, this is checked only before an upgrade.
read_29() {
if [ -e /etc/kubernetes/landfall/initialised ]; then set --; else set -- https://registry.k8s.io/v2/ https://ghcr.io/v2/; fi
answer='401  *Unauthorized'
at=$(mktemp -d)
n=100
for url; do
  n=$((n + 1))
  (
    said=$(timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file "$url" "$at/$n.got" 2>&1) || echo "$said" | grep -q "$answer" ||
      echo "$said" | grep '^E: Failed' || echo "E: Failed to fetch $url"
  ) >"$at/$n.said" 2>/dev/null &
done
wait
cat "$at"/*.said 2>/dev/null | grep . || echo 'reached, or not needed'
rm -rf "$at"
}
want_29='reached, or not needed'

# ── 30 preflight/network-plugin: Check that the network plugin is unchanged
# The current plugin has given every pod its address and every node its routes. If another one were installed over it, pods would lose their connections node by node.
read_30() {
has=
if [ -e /etc/kubernetes/landfall/initialised ]; then
  for pair in 10-calico.conflist=calico 05-cilium.conflist=cilium; do
    if [ -e /etc/cni/net.d/"${pair%%=*}" ]; then has="$has ${pair#*=}"; fi
  done
fi
if [ -n "$has" ]; then echo "the cluster has$has"; else echo 'no other plugin'; fi
}
want_30='no other plugin'

# ── 31 preflight/pod-mtu: Check that packets of 1500 bytes fit
# Pods send packets of 1450 bytes, and encapsulation makes them 1500. A device with a smaller MTU drops them silently: connections open, but hang when they transfer more than a few bytes.
read_31() {
device=$(ip -o -4 address show | awk -v wanted=10.0.0.11 '{ split($4, a, "/"); if (a[1] == wanted) { print $2; exit } }')
mtu=$(ip -o link show dev "$device" 2>/dev/null | sed -n 's/.* mtu \([0-9]*\) .*/\1/p')
if [ -z "$device" ] || [ "${mtu:-0}" -ge 1500 ]; then echo 'carries 1500 bytes'; else echo "$device carries ${mtu:-0} bytes"; fi
}
want_31='carries 1500 bytes'

# ── 32 preflight/firewall: Check the host's own firewall rules
# Traffic of the cluster passes every table of the firewall, not only the tables of the cluster. If one rule rejects it, pods cannot reach DNS or the API server, and their errors name neither the rule nor the host.
read_32() {
found=$(probe host_rules | perl -e 'use strict;
my (%tables, $table, $chain, $set, $rule);
while (my $line = <STDIN>) {
  chomp $line;
  if ($line =~ /^table (\S+ \S+) \{/) { $table = $tables{$1} ||= { name => $1 } }
  elsif ($line =~ /^\t(\w+) (\S+) \{/) {
    ($chain, $set, $rule) = (undef, undef, "");
    if ($1 eq "chain") { $chain = $table->{chains}{$2} ||= { name => $2, rules => [] } } else { $set = $2 }
  }
  elsif ($line =~ /^\t\}/) { ($chain, $set) = () }
  elsif (defined $set) { $table->{sets}{$set} .= $line }
  elsif ($chain && $line =~ /^\s+type \w+ hook (\w+) .*?;(?: policy (\w+);)?/) { @$chain{"hook", "policy"} = ($1, $2 || "accept") }
  elsif ($chain && $line =~ /\S/) {
    $line =~ s/^\s+//;
    $rule .= $rule eq "" ? $line : " $line";
    # A long list continues in the next line.
    (my $bare = $rule) =~ s/"[^"]*"//g;
    if ($bare =~ tr/{// == $bare =~ tr/}//) { push @{ $chain->{rules} }, $rule; $rule = "" }
  }
}

sub number { my @part = split /\./, shift; return (($part[0] * 256 + $part[1]) * 256 + $part[2]) * 256 + $part[3] }

my %ports = (ssh => 22, domain => 53, http => 80, https => 443);

# Whether a value matches a word, range, network or list in a rule.
sub is {
  my ($value, $named) = @_;
  if ($named =~ /^\{(.*)\}$/) {
    for my $one (split /,/, $1) { return 1 if $one =~ /(\S+)/ && is($value, $1) }
    return 0;
  }
  $named =~ tr/"//d;
  $named = $ports{$named} if exists $ports{$named};
  return index($value, $1) == 0 if $named =~ /^(.*)\*$/;
  my ($first, $last) = $named =~ /^([\d.]+)-([\d.]+)$/ ? ($1, $2) : ($named, $named);
  return $value eq $named if $value !~ /^[\d.]+$/ || $first !~ /^[\d.]+(\/\d+)?$/;
  return $value >= $first && $value <= $last if $value !~ /\./;
  if ($first =~ /^(.*)\/(\d+)$/) { my $size = 2 ** (32 - $2); return int(number($value) / $size) == int(number($1) / $size) }
  return number($value) >= number($first) && number($value) <= number($last);
}

my $operand = qr/(!= |== )?(\{[^}]*\}|\@\S+|"[^"]*"|\S+)/;

# Returns the verdict of a chain for a packet, with the chain and the rule. Returns nothing if no rule decides.
sub follow {
  my ($table, $name, $packet, $depth) = @_;
  my $chain = $table->{chains}{$name};
  return if !$chain || $depth > 20;
  RULE: for my $rule (@{ $chain->{rules} }) {
    my ($rest, $maybe) = ($rule, 0);
    while ($rest =~ s/^\s*(?=\S)//) {
      my ($value, $not, $named);
      if ($rest =~ s/^counter( packets \d+ bytes \d+)?(?=\s|$)// || $rest =~ s/^(comment|log prefix) "[^"]*"//) { next }
      elsif ($rest =~ s/^(?:meta )?(iif|oif)(?:name)? $operand//) { ($value, $not, $named) = ($packet->{$1}, $2, $3) }
      elsif ($rest =~ s/^ip (saddr|daddr|protocol) $operand//) { ($value, $not, $named) = ($packet->{$1}, $2, $3) }
      elsif ($rest =~ s/^meta l4proto $operand//) { ($value, $not, $named) = ($packet->{protocol}, $1, $2) }
      elsif ($rest =~ s/^meta nfproto $operand//) { ($value, $not, $named) = ("ipv4", $1, $2) }
      elsif ($rest =~ /^(tcp|udp|icmp|icmpv6|icmpx|ip6|sctp|dccp|arp) / && $1 ne $packet->{protocol}) { next RULE }
      elsif ($rest =~ s/^(?:tcp|udp|th) (sport|dport) $operand//) { ($value, $not, $named) = ($packet->{$1}, $2, $3) }
      elsif ($rest =~ s/^ct state vmap \{([^}]*)\}//) { next RULE if $1 !~ /\bnew : ([^,]*)/; $rest = $1 }
      elsif ($rest =~ s/^ct state (!= )?(?:\{([^}]*)\}|([\w,]+))//) { ($value, $not, $named) = ("new", $1, "{" . ($2 || $3) . "}") }
      elsif ($rest =~ s/^ct status dnat//) { next RULE }
      elsif ($rest =~ s/^fib daddr type $operand//) { ($value, $not, $named) = ($packet->{hook} eq "input" ? "local" : "unicast", $1, $2) }
      elsif ($rest =~ /^(jump|goto) (\S+)/) {
        my ($way, @said) = ($1, follow($table, $2, $packet, $depth + 1));
        return @said if @said && (!$maybe || $said[0] eq "accept");
        return if $way eq "goto" && !$maybe;
        next RULE;
      }
      elsif ($rest =~ /^(accept|drop|reject|dnat|redirect|return|queue)\b/) {
        next RULE if $maybe && $1 ne "accept";
        return if $1 eq "return";
        return ($1 eq "queue" ? "accept" : $1, $name, $rule);
      }
      else { $rest =~ s/^(\{[^}]*\}|"[^"]*"|\S+)//; $maybe = 1; next }
      next if !defined $named;
      if ($named =~ /^\@(.*)/) { $named = ($table->{sets}{$1} || "") =~ /elements = (\{.*?\})/ ? $1 : "{}" }
      next RULE if is($value, $named) == ($not eq "!= " ? 1 : 0);
    }
  }
  return;
}

for my $asked (@ARGV) {
  my ($what, %packet) = ((split /\|/, $asked)[0], sport => 40000);
  @packet{"hook", "iif", "oif", "saddr", "daddr", "protocol", "dport", "beyond"} = (split /\|/, $asked)[1 .. 8];
  BLOCKED: for my $table (map { $tables{$_} } sort keys %tables) {
    next if $table->{name} !~ /^(ip|inet) /;
    my $owner = $table->{name} =~ /firewalld/ ? "firewalld" : (grep { /^ufw-/ } keys %{ $table->{chains} }) ? "ufw" : $table->{name} =~ /^ip (filter|nat|mangle|raw)$/ ? "iptables" : "nftables";
    for my $chain (map { $table->{chains}{$_} } sort keys %{ $table->{chains} }) {
      next if ($chain->{hook} || "") ne $packet{hook};
      my ($verdict, $at, $by) = follow($table, $chain->{name}, \%packet, 0);
      if (!$verdict && $chain->{policy} ne "accept" && "$table->{name} $chain->{name}" ne $packet{beyond}) { ($verdict, $at, $by) = ("drop", $chain->{name}, "policy drop") }
      next if !$verdict || $verdict eq "accept";
      $by =~ s/counter( packets \d+ bytes \d+)? //; $by =~ s/\s+/ /g;
      my %words = (dnat => "redirects", redirect => "redirects", reject => "rejects", drop => "drops");
      print "$owner $words{$verdict} $what: table $table->{name}, chain $at, $by\n";
      last BLOCKED;
    }
  }
}' -- 'pods to the API server (tcp 6443)|input|cni0||10.244.0.5|10.0.0.11|tcp|6443|' 'traffic between pods|forward|cni0|cni0|10.244.0.5|10.244.0.6|tcp|50000|ip filter FORWARD' 'requests of pods to the API server|prerouting|cni0||10.244.0.5|10.96.0.1|tcp|443|' 'DNS requests of pods|prerouting|cni0||10.244.0.5|10.96.0.10|udp|53|' | grep -v ', chain KUBE-')
if [ -z "$found" ]; then echo 'nothing is blocked'
else
  printf '%s\n' "$found"
  for unit in netfilter-persistent nftables ufw firewalld iptables; do
  systemctl -q is-enabled "$unit" 2>/dev/null || continue
  case $unit in
    netfilter-persistent) echo 'loaded at boot from /etc/iptables/rules.v4 (netfilter-persistent.service)' ;;
    nftables) echo 'loaded at boot from /etc/nftables.conf (nftables.service)' ;;
    *) echo "loaded at boot by $unit.service" ;;
  esac
done
grep -lsE '(^|[^a-z])(iptables|iptables-restore|nft)( |$)' /etc/rc.local /etc/network/interfaces /etc/network/interfaces.d/* /etc/network/if-*.d/* \
  /etc/networkd-dispatcher/*/* /etc/systemd/system/*.service /etc/cron.d/* /var/spool/cron/crontabs/* | grep -v landfall | sed 's/^/loaded at boot from /'
fi
}
want_32='nothing is blocked'

# ── 33 preflight/ssh-port: Check that port 22322 is free
# sshd is configured to use this port. If another program uses it, sshd only logs an error and does not listen there.
read_33() {
by=$(ss -Hltnp 'sport = :22322' | grep -v -e '"sshd"' -e '"systemd"' | sed 's/.*users:(("\([^"]*\)".*/\1/' | head -n 1); if [ -n "$by" ]; then echo "used by $by"; else echo 'free, or used by sshd'; fi
}
want_33='free, or used by sshd'

# ── 34 preflight/ssh-port-lines: Check that only Landfall sets the port of sshd
# sshd listens on every port that any of its files names. If another file names the old port, Landfall cannot close it.
read_34() {
grep -EHin '^[[:space:]]*(Port[[:space:]=]|ListenAddress[[:space:]=].*[^:]:[0-9]+[[:space:]]*$)' /etc/ssh/sshd_config /etc/ssh/sshd_config.d/*.conf 2>/dev/null | grep -vF /etc/ssh/sshd_config.d/00-landfall-port.conf || echo none
}
want_34=none

main() {
LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l NEEDRESTART_SUSPEND=1
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
KUBECONFIG=/etc/kubernetes/admin.conf
export LC_ALL DEBIAN_FRONTEND NEEDRESTART_MODE NEEDRESTART_SUSPEND PATH KUBECONFIG
umask 022
cd /
tmp=$(mktemp -d /run/landfall.XXXXXX 2>/dev/null || mktemp -d) || exit 1
trap 'rm -rf "$tmp"' EXIT
trap 'exit 143' HUP INT TERM
mkdir "$tmp/slots" "$tmp/probes"
given=/run/landfall/runs/RUN/preflight/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/preflight/stop; stop=${stop:-$tmp/stop}
say landfall 1 34
step 1 check 0
step 2 check 0
step 3 check 0
step 4 check 0
step 5 check 0
step 6 check 0
step 7 check 0
step 8 check 0
step 9 check 0
step 10 check 0
step 11 check 0
step 12 check 0
step 13 check 0
step 14 check 0
step 15 check 0
step 16 check 0
step 17 check 0
step 18 check 0
step 19 check 0
step 20 check 0
step 21 check 0
step 22 check 0
step 23 check 0
step 24 check 0
step 25 check 0
step 26 check 0
step 27 check 0
step 28 check 0
step 29 check 0
step 30 check 0
step 31 check 0
step 32 check 0
step 33 check 0
step 34 check 0
say end
}
main
