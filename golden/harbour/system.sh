#!/bin/sh
# harbour · cp-0 · Update the operating system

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

probe_reboot_due() {
if [ -e /run/reboot-required ]; then
  echo "asked for by $(sort -u /run/reboot-required.pkgs 2>/dev/null | paste -sd ' ' | grep . || echo 'a package')"
fi
running=$(uname -r)
flavour=$(echo "$running" | sed 's/^[0-9][0-9.]*\(+[a-z0-9]*\)\{0,1\}\(-[0-9][0-9]*\)\{0,1\}-//')
newest=$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' 'linux-image-[0-9]*' 'linux-image-unsigned-[0-9]*' 2>/dev/null |
  sed -n 's/^installed linux-image-\(unsigned-\)\{0,1\}//p' |
  awk -v end="-$flavour" 'substr($1, length($1) - length(end) + 1) == end && $1 ~ /^[0-9][0-9.]*([+][a-z0-9]*)?(-[0-9]+)?-/ {
    rest = $1; sub(/^[0-9][0-9.]*([+][a-z0-9]*)?(-[0-9]+)?/, "", rest); if (rest == end) print }' |
  sort -V | tail -n 1)
if [ -n "$newest" ]; then
  if [ "${newest% *}" != "$running" ]; then echo "$running runs, ${newest% *} is installed"
  else
    built=$(uname -v | sed -n 's/.* Debian \([^ ]*\) .*/\1/p')
    if [ -n "$built" ] && [ "$built" != "${newest#* }" ]; then echo "$running $built runs, ${newest#* } is installed"; fi
  fi
elif command -v needrestart >/dev/null 2>&1; then
  case $(needrestart -b -k 2>/dev/null | sed -n 's/^NEEDRESTART-KSTA: //p') in [23]) echo 'needrestart says that another kernel is installed' ;; esac
fi
}

# ── 1 prepare/note: Record the original state of the host
# landfall reset restores the packages, files and settings that are recorded here. Landfall records them once, before its first change. Without this record, reset cannot tell which packages and folders it may remove.
read_1() {
if [ -d /var/lib/landfall/before ]; then echo noted; else echo 'not noted'; fi
}
want_1=noted
make_1() {
rm -rf /var/lib/landfall/.before
mkdir -p /var/lib/landfall
chmod 0700 /var/lib/landfall
mkdir /var/lib/landfall/.before
if [ -e /etc/kubernetes/landfall/cluster ] || [ -e /etc/kubernetes/landfall/kubeadm.yaml ]; then
  echo 'the record of the original state is lost, and the host is already changed: reset will not remove packages and folders'
else
  for path in /etc/hosts /etc/hostname /etc/fstab /etc/cloud/cloud.cfg.d/99-zz-landfall.cfg /etc/cloud/cloud.cfg.d/99-zz-landfall-network.cfg /etc/default/grub.d/99-zz-landfall.cfg /etc/chrony/chrony.conf /etc/chrony/sources.d/landfall.sources /etc/systemd/journald.conf.d/99-zz-landfall.conf /etc/bash.bashrc /usr/local/share/bash-completion/completions/kubectl /usr/local/share/bash-completion/completions/kubeadm /usr/local/share/bash-completion/completions/crictl /etc/ssh/sshd_config.d/00-landfall-port.conf /etc/ssh/sshd_config.d/00-landfall-root.conf /etc/ssh/sshd_config.d/00-landfall-passwords.conf /etc/systemd/system/ssh.socket.d/zz-landfall-port.conf /etc/modules-load.d/landfall.conf /etc/sysctl.d/99-zz-landfall.conf /etc/crictl.yaml /etc/kubernetes/landfall/cluster /etc/kubernetes/landfall/kubeadm.yaml /etc/kubernetes/landfall/cilium-values.yaml /etc/kubernetes/landfall/kube-system-uid /etc/kubernetes/landfall/initialised /etc/systemd/system/apt-.service.d/landfall.conf /etc/apt/apt.conf.d/zz-landfall /etc/needrestart/conf.d/zz-landfall.conf /etc/apt/sources.list.d/landfall-backports.list /etc/apt/keyrings/kubernetes.asc /etc/apt/sources.list.d/kubernetes.list /etc/apt/keyrings/cri-o.asc /etc/apt/sources.list.d/cri-o.list /etc/apt/keyrings/docker.asc /etc/apt/sources.list.d/docker.list /etc/crio/crio.conf.d/20-landfall.conf /etc/containerd/config.toml /etc/sysctl.d/99-zzz-override_cilium.conf; do
    # Files that Landfall has written already are not part of the original state.
    if [ -e "$path" ] && ! head -n 1 "$path" | grep -q '^[#/]* Written by Landfall'; then
      mkdir -p /var/lib/landfall/.before"$(dirname "$path")"
      cp -a "$path" /var/lib/landfall/.before"$path"
    fi
  done
  for path in /etc/cni /etc/containerd /etc/containers /etc/crio /etc/kubernetes /opt/cni /opt/containerd /root/.kube /run/calico /run/cilium /run/containerd /run/containers /run/crio /run/crun /run/flannel /run/landfall-kubectl /run/nodeagent /run/nri /run/runc /run/xtables.lock /usr/libexec/crio /usr/libexec/kubernetes /var/lib/calico /var/lib/cilium /var/lib/cni /var/lib/containerd /var/lib/containers /var/lib/crio /var/lib/etcd /var/lib/kubelet /var/log/calico /var/log/containers /var/log/crio /var/log/pods /var/run/kubernetes; do if [ -e "$path" ]; then echo "$path"; fi; done >/var/lib/landfall/.before/folders
  for path in /etc/cni /etc/containerd /etc/containers /etc/crio /etc/kubernetes /opt/cni /opt/containerd /root/.kube /run/calico /run/cilium /run/containerd /run/containers /run/crio /run/crun /run/flannel /run/landfall-kubectl /run/nodeagent /run/nri /run/runc /run/xtables.lock /usr/libexec/crio /usr/libexec/kubernetes /var/lib/calico /var/lib/cilium /var/lib/cni /var/lib/containerd /var/lib/containers /var/lib/crio /var/lib/etcd /var/lib/kubelet /var/log/calico /var/log/containers /var/log/crio /var/log/pods /var/run/kubernetes; do if [ -L "$path" ]; then echo "$path $(readlink "$path")"; fi; done >/var/lib/landfall/.before/links
  for path in /etc/cni /etc/containerd /etc/containers /etc/crio /etc/kubernetes /opt/cni /opt/containerd /root/.kube /run/calico /run/cilium /run/containerd /run/containers /run/crio /run/crun /run/flannel /run/landfall-kubectl /run/nodeagent /run/nri /run/runc /run/xtables.lock /usr/libexec/crio /usr/libexec/kubernetes /var/lib/calico /var/lib/cilium /var/lib/cni /var/lib/containerd /var/lib/containers /var/lib/crio /var/lib/etcd /var/lib/kubelet /var/log/calico /var/log/containers /var/log/crio /var/log/pods /var/run/kubernetes; do
    if [ -d "$path" ] && [ -z "$(find "$path/" -mindepth 1 -maxdepth 1 ! -name lost+found)" ]; then echo "$path"; fi
  done >/var/lib/landfall/.before/empty
  dpkg-query -W -f '${Package}\n' | sort -u >/var/lib/landfall/.before/packages
  cut -d ' ' -f 1 /proc/modules 2>/dev/null | sort >/var/lib/landfall/.before/modules
  hostname >/var/lib/landfall/.before/hostname
  sysctl -e net.ipv4.ip_forward net.bridge.bridge-nf-call-iptables net.bridge.bridge-nf-call-ip6tables net.ipv6.conf.all.disable_ipv6 net.ipv6.conf.default.disable_ipv6 fs.inotify.max_user_instances fs.inotify.max_user_watches vm.max_map_count vm.overcommit_memory vm.panic_on_oom kernel.panic kernel.panic_on_oops kernel.keys.root_maxkeys kernel.keys.root_maxbytes net.netfilter.nf_conntrack_max net.netfilter.nf_conntrack_tcp_timeout_close_wait net.netfilter.nf_conntrack_tcp_timeout_established net.netfilter.nf_conntrack_acct net.core.bpf_jit_enable net.ipv4.conf.all.rp_filter net.ipv4.fib_multipath_use_neigh kernel.timer_migration >/var/lib/landfall/.before/sysctls 2>/dev/null || :
  # If a power cut emptied these files, reset would remove packages and folders that were there before.
  find /var/lib/landfall/.before -exec sync {} +
fi
mv -T /var/lib/landfall/.before /var/lib/landfall/before
}

# ── 2 prepare/owner: Mark the host as part of harbour
# This file contains the name of the cluster. Without it, Landfall could change a host that belongs to another cluster, or a Kubernetes node that it did not set up.
read_2() {
{ stat -c '%04a %U:%G' /etc/kubernetes/landfall/cluster && cat /etc/kubernetes/landfall/cluster; } 2>/dev/null || echo absent
}
want_2='0644 root:root
harbour'
make_2() {
mkdir -p /etc/kubernetes/landfall
umask 077
cat >/etc/kubernetes/landfall/.cluster.landfall <<'END'
harbour
END
chmod 0644 /etc/kubernetes/landfall/.cluster.landfall
chown root:root /etc/kubernetes/landfall/.cluster.landfall
sync /etc/kubernetes/landfall/.cluster.landfall
mv -fT /etc/kubernetes/landfall/.cluster.landfall /etc/kubernetes/landfall/cluster
}

# ── 3 prepare/dpkg: Finish interrupted package installations
# A power cut during an installation leaves packages partly installed. Every later installation then fails.
read_3() {
{ dpkg --audit; find /var/lib/dpkg/updates -name '[0-9]*'; } | head -n 20 | grep . || echo 'all finished'
}
want_3='all finished'
make_3() {
( tries=0 said="${tmp:-/run}/said"
until dpkg --configure --pending --force-confdef --force-confold 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ) || echo 'trying with apt'
# Packages that were only partly unpacked must be unpacked again. In an upgrade, the repository has only the new version.
for package in $(dpkg-query -W -f '${db:Status-Abbrev}${binary:Package}=${Version}\n' | sed -n 's/^.\(H.\|.R\)//p'); do
  ( tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --reinstall --allow-change-held-packages "$package" 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ) || ( tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --reinstall --allow-change-held-packages "${package%%=*}" 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ) || :
done
if [ -n "$(dpkg --audit)" ]; then ( tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold --fix-broken install 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ); fi
}

# ── 4 updates/aside: Pause automatic apt runs during Landfall runs
# apt runs automatically twice a day and soon after a boot, and locks the package database meanwhile. Installations by Landfall would then fail. With this file, apt skips a run while Landfall works on the host.
read_4() {
{ stat -c '%04a %U:%G' /etc/systemd/system/apt-.service.d/landfall.conf && cat /etc/systemd/system/apt-.service.d/landfall.conf; } 2>/dev/null || echo absent
for unit in apt-daily.service apt-daily-upgrade.service; do
  case " $(systemctl show -p DropInPaths --value "$unit" 2>/dev/null) " in *' '/etc/systemd/system/apt-.service.d/landfall.conf' '*) ;; *) echo "$unit has not loaded this file" ;; esac
done
}
want_4='0644 root:root
# Written by Landfall: apt'\''s daily work stands aside while Landfall works on this host, and is done the next time.
[Service]
ExecCondition=/bin/sh -c '\''if [ -e /run/landfall/holder ]; then { read -r run; read -r pid; } </run/landfall/holder; ! kill -0 "$$pid" 2>/dev/null || exit 1; fi; [ ! -e /run/landfall/work ] || flock -n /run/landfall/work true'\'''
make_4() {
mkdir -p /etc/systemd/system/apt-.service.d
umask 077
cat >/etc/systemd/system/apt-.service.d/.landfall.conf.landfall <<'END'
# Written by Landfall: apt's daily work stands aside while Landfall works on this host, and is done the next time.
[Service]
ExecCondition=/bin/sh -c 'if [ -e /run/landfall/holder ]; then { read -r run; read -r pid; } </run/landfall/holder; ! kill -0 "$$pid" 2>/dev/null || exit 1; fi; [ ! -e /run/landfall/work ] || flock -n /run/landfall/work true'
END
chmod 0644 /etc/systemd/system/apt-.service.d/.landfall.conf.landfall
chown root:root /etc/systemd/system/apt-.service.d/.landfall.conf.landfall
sync /etc/systemd/system/apt-.service.d/.landfall.conf.landfall
mv -fT /etc/systemd/system/apt-.service.d/.landfall.conf.landfall /etc/systemd/system/apt-.service.d/landfall.conf
systemctl daemon-reload
}

# ── 5 system/purged: Remove packages that nodes do not need
# Each unused service can be attacked and must be patched. multipathd also claims disks, and storage for pods then reports them as busy. Packages that are in use, or that another package needs, stay. Dependencies that only the removed packages needed are removed too.
read_5() {
found=$(dpkg-query -W -f '${db:Status-Status}\t${Section}\t${Package}\t${Pre-Depends}, ${Depends}\n' | awk -F '\t' -v list='multipath-tools packagekit polkitd udisks2' \
  -v disks="$(grep -ls '^mpath-' /sys/block/dm-*/dm/uuid)" '
  BEGIN { n = split(list, names, " "); for (i = 1; i <= n; i++) goes[names[i]] = 1 }
  $1 == "installed" { has[$3] = $4; meta[$3] = $2 ~ /metapackages$/ }
  function needs(p, d, i, m, part) {
    m = split(has[p], part, /[,|] */)
    for (i = 1; i <= m; i++) { d = part[i]; sub(/[ :(].*/, "", d); if (d in goes && d in has && !(d in stays) && d != p) return d }
    return ""
  }
  END {
    do { more = 0; for (p in has) if (meta[p] && !(p in goes) && needs(p) != "") { goes[p] = 1; more = 1 } } while (more)
    if (disks != "") stays["multipath-tools"] = 1
    do {
      more = 0
      for (p in has) if (!(p in goes) || p in stays) while ((d = needs(p)) != "") { stays[d] = 1; more = 1 }
    } while (more)
    for (p in has) if (p in goes && !(p in stays) && (!meta[p] || needs(p) != "")) print p
  }' | sort)
if [ -n "$found" ]; then echo "$found"
elif [ -e /var/lib/landfall/purged/spare ]; then echo 'dependencies of removed packages'
else echo none; fi
}
want_5=none
make_5() {
found=$(dpkg-query -W -f '${db:Status-Status}\t${Section}\t${Package}\t${Pre-Depends}, ${Depends}\n' | awk -F '\t' -v list='multipath-tools packagekit polkitd udisks2' \
  -v disks="$(grep -ls '^mpath-' /sys/block/dm-*/dm/uuid)" '
  BEGIN { n = split(list, names, " "); for (i = 1; i <= n; i++) goes[names[i]] = 1 }
  $1 == "installed" { has[$3] = $4; meta[$3] = $2 ~ /metapackages$/ }
  function needs(p, d, i, m, part) {
    m = split(has[p], part, /[,|] */)
    for (i = 1; i <= m; i++) { d = part[i]; sub(/[ :(].*/, "", d); if (d in goes && d in has && !(d in stays) && d != p) return d }
    return ""
  }
  END {
    do { more = 0; for (p in has) if (meta[p] && !(p in goes) && needs(p) != "") { goes[p] = 1; more = 1 } } while (more)
    if (disks != "") stays["multipath-tools"] = 1
    do {
      more = 0
      for (p in has) if (!(p in goes) || p in stays) while ((d = needs(p)) != "") { stays[d] = 1; more = 1 }
    } while (more)
    for (p in has) if (p in goes && !(p in stays) && (!meta[p] || needs(p) != "")) print p
  }' | sort)
mkdir -p /var/lib/landfall/purged
if ! [ -e /var/lib/landfall/purged/spare ]; then
  apt-mark showauto >/var/lib/landfall/purged/auto
  apt-get -s autoremove | sed -n 's/^Remv \([^ ]*\).*/\1/p' | sort >/var/lib/landfall/purged/.spare.landfall
  sync /var/lib/landfall/purged/.spare.landfall
mv -fT /var/lib/landfall/purged/.spare.landfall /var/lib/landfall/purged/spare
fi
# Records the packages and their configuration files, so that reset can restore them.
note() {
  printf '%s\n' "$@" >>/var/lib/landfall/purged/packages
  conffiles=$(dpkg-query -W -f '${Conffiles}\n' "$@" | awk '$1 ~ /^\// { print substr($1, 2) }')
  for path in $conffiles etc/multipath.conf etc/multipath etc/polkit-1 etc/udisks2; do
    if [ -e "/$path" ]; then tar -C / --append -f /var/lib/landfall/purged/files.tar "$path"; fi
  done
  sync /var/lib/landfall/purged/packages
}
if [ -n "$found" ]; then
  note $found
  tries=0 said="${tmp:-/run}/said"
until dpkg --purge $found 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said"
fi
rest=$(apt-get -s autoremove | sed -n 's/^Remv \([^ ]*\).*/\1/p' | sort | grep -vxFf /var/lib/landfall/purged/spare) || :
if [ -n "$rest" ]; then
  note $rest
  tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold purge $rest 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said"
fi
rm /var/lib/landfall/purged/spare
}

# ── 6 system/upgraded: Upgrade all packages once
# Server images are weeks or years old and have known security holes. The first upgrade is done before any pod runs here that a restart could disturb. Held packages are not upgraded, and edited configuration files are kept.
read_6() {
at=$(cat /var/lib/landfall/upgraded 2>/dev/null)
case $at in
  '' | *[!0-9]*) echo "not yet; packages to upgrade, by the last package index: $(apt-get -s upgrade --with-new-pkgs 2>/dev/null | sed -n 's/^Inst \([^ ]*\).* (\([^ ]*\) .*/\1 \2/p' | grep -c .)" ;;
  *) if :; then echo upgraded; else echo "last on $(date -u -d "@$at" +%F)"; fi ;;
esac
}
want_6=upgraded
make_6() {
tries=0 said="${tmp:-/run}/said"
until apt-get -q update -o Acquire::Retries=3 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said"
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold upgrade --with-new-pkgs 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said"
left=$(apt-get -s upgrade --with-new-pkgs 2>/dev/null | sed -n 's/^Inst \([^ ]*\).* (\([^ ]*\) .*/\1 \2/p')
if [ -n "$left" ]; then echo 'not upgraded:'; echo "$left"; exit 1; fi
date +%s >/var/lib/landfall/.upgraded.landfall
sync /var/lib/landfall/.upgraded.landfall
mv -fT /var/lib/landfall/.upgraded.landfall /var/lib/landfall/upgraded
}

# ── 7 updates/settings: Limit automatic updates to security updates
# Automatic updates run on all nodes in the same hour. If they replaced kubelet or the container runtime, or rebooted the hosts, the whole cluster would be down. So they skip the packages that Landfall installs, and never reboot.
read_7() {
{ stat -c '%04a %U:%G' /etc/apt/apt.conf.d/zz-landfall && cat /etc/apt/apt.conf.d/zz-landfall; } 2>/dev/null || echo absent
apt-config dump --no-empty --format %f=%v%n APT::Periodic::Enable APT::Periodic::Unattended-Upgrade \
  Unattended-Upgrade::Automatic-Reboot Unattended-Upgrade::Allowed-Origins Unattended-Upgrade::Origins-Pattern
}
want_7='0644 root:root
// Written by Landfall.
APT::Periodic::Enable "1";
APT::Periodic::Update-Package-Lists "1";
APT::Periodic::Unattended-Upgrade "1";
Unattended-Upgrade::Automatic-Reboot "false";
#clear Unattended-Upgrade::Allowed-Origins;
#clear Unattended-Upgrade::Origins-Pattern;
Unattended-Upgrade::Origins-Pattern { "origin=Debian,codename=${distro_codename}-security,label=Debian-Security"; };
Unattended-Upgrade::Package-Blacklist { "containerd.io$"; "cri-o$"; "cri-tools$"; "kubeadm$"; "kubectl$"; "kubelet$"; "kubernetes-cni$"; };
APT::Periodic::Enable=1
APT::Periodic::Unattended-Upgrade=1
Unattended-Upgrade::Automatic-Reboot=false
Unattended-Upgrade::Origins-Pattern::=origin=Debian,codename=${distro_codename}-security,label=Debian-Security'
make_7() {
mkdir -p /etc/apt/apt.conf.d
umask 077
cat >/etc/apt/apt.conf.d/.zz-landfall.landfall <<'END'
// Written by Landfall.
APT::Periodic::Enable "1";
APT::Periodic::Update-Package-Lists "1";
APT::Periodic::Unattended-Upgrade "1";
Unattended-Upgrade::Automatic-Reboot "false";
#clear Unattended-Upgrade::Allowed-Origins;
#clear Unattended-Upgrade::Origins-Pattern;
Unattended-Upgrade::Origins-Pattern { "origin=Debian,codename=${distro_codename}-security,label=Debian-Security"; };
Unattended-Upgrade::Package-Blacklist { "containerd.io$"; "cri-o$"; "cri-tools$"; "kubeadm$"; "kubectl$"; "kubelet$"; "kubernetes-cni$"; };
END
chmod 0644 /etc/apt/apt.conf.d/.zz-landfall.landfall
chown root:root /etc/apt/apt.conf.d/.zz-landfall.landfall
sync /etc/apt/apt.conf.d/.zz-landfall.landfall
mv -fT /etc/apt/apt.conf.d/.zz-landfall.landfall /etc/apt/apt.conf.d/zz-landfall
for path in /etc/apt/apt.conf.d/*; do
  if [ -e "$path" ] && [ "$path" \> /etc/apt/apt.conf.d/zz-landfall ]; then
    if grep -qsE '^[[:blank:]]*(APT::Periodic::(Enable|Unattended-Upgrade)|Unattended-Upgrade::Automatic-Reboot)[[:blank:]]' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]]*(APT::Periodic::(Enable|Unattended-Upgrade)|Unattended-Upgrade::Automatic-Reboot)[[:blank:]]%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
}

# ── 8 updates/needrestart: Stop needrestart from restarting services
# Ubuntu Server includes needrestart. After each package installation it restarts services that use old libraries: kubelet, the container runtime, the network. With this file it only lists them. Without needrestart, the file has no effect.
read_8() {
{ stat -c '%04a %U:%G' /etc/needrestart/conf.d/zz-landfall.conf && cat /etc/needrestart/conf.d/zz-landfall.conf; } 2>/dev/null || echo absent
}
want_8='0644 root:root
# Written by Landfall: tell, ask nobody, restart nothing; these never, also when asked to restart all.
$nrconf{restart} = '\''l'\'';
$nrconf{kernelhints} = -1;
$nrconf{ucodehints} = 0;
$nrconf{override_rc}->{qr(^(kubelet|crio|containerd)\b)} = 0;'
make_8() {
mkdir -p /etc/needrestart/conf.d
umask 077
cat >/etc/needrestart/conf.d/.zz-landfall.conf.landfall <<'END'
# Written by Landfall: tell, ask nobody, restart nothing; these never, also when asked to restart all.
$nrconf{restart} = 'l';
$nrconf{kernelhints} = -1;
$nrconf{ucodehints} = 0;
$nrconf{override_rc}->{qr(^(kubelet|crio|containerd)\b)} = 0;
END
chmod 0644 /etc/needrestart/conf.d/.zz-landfall.conf.landfall
chown root:root /etc/needrestart/conf.d/.zz-landfall.conf.landfall
sync /etc/needrestart/conf.d/.zz-landfall.conf.landfall
mv -fT /etc/needrestart/conf.d/.zz-landfall.conf.landfall /etc/needrestart/conf.d/zz-landfall.conf
}

# ── 9 completion/package: Install bash completion
# Names of units, pods and files are long. With completion, you type them faster and without mistakes when you look for a fault on a node.
read_9() {
case $(dpkg-query -W -f '${db:Status-Status}' bash-completion 2>/dev/null) in installed) echo installed ;; *) echo 'not installed' ;; esac
}
want_9=installed
make_9() {
( tries=0 said="${tmp:-/run}/said"
until apt-get -q update -o Acquire::Retries=3 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ) || echo 'some repositories cannot be used; packages are installed from the others'
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages bash-completion 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said"
sync -f /etc
}

# ── 10 completion/enabled: Enable completion in every shell
# Without this step, only login shells have completion. For all other shells, the lines that load it are commented out in /etc/bash.bashrc.
read_10() {
bash --norc -c 'PS1=x; . /etc/bash.bashrc; complete -p -D' 2>/dev/null </dev/null | grep -q . && echo enabled || echo 'not enabled'
}
want_10=enabled
make_10() {
mkdir -p /etc
{ grep -v -e '# kept by Landfall$' /etc/bash.bashrc 2>/dev/null || :; printf '%s\n' 'shopt -oq posix || ! [ -r /usr/share/bash-completion/bash_completion ] || . /usr/share/bash-completion/bash_completion # kept by Landfall'; } >/etc/.bash.bashrc.landfall
sync /etc/.bash.bashrc.landfall
mv -fT /etc/.bash.bashrc.landfall /etc/bash.bashrc
}

# ── 11 completion/kubectl: Enable completion for kubectl
# kubectl prints its own completion rules for bash. bash loads them when you first complete a kubectl command, so they always match the installed version.
read_11() {
{ stat -c '%04a %U:%G' /usr/local/share/bash-completion/completions/kubectl && cat /usr/local/share/bash-completion/completions/kubectl; } 2>/dev/null || echo absent
}
want_11='0644 root:root
# Written by Landfall.
. <(kubectl completion bash 2>/dev/null)'
make_11() {
mkdir -p /usr/local/share/bash-completion/completions
umask 077
cat >/usr/local/share/bash-completion/completions/.kubectl.landfall <<'END'
# Written by Landfall.
. <(kubectl completion bash 2>/dev/null)
END
chmod 0644 /usr/local/share/bash-completion/completions/.kubectl.landfall
chown root:root /usr/local/share/bash-completion/completions/.kubectl.landfall
sync /usr/local/share/bash-completion/completions/.kubectl.landfall
mv -fT /usr/local/share/bash-completion/completions/.kubectl.landfall /usr/local/share/bash-completion/completions/kubectl
}

# ── 12 completion/kubeadm: Enable completion for kubeadm
# kubeadm prints its own completion rules for bash. bash loads them when you first complete a kubeadm command, so they always match the installed version.
read_12() {
{ stat -c '%04a %U:%G' /usr/local/share/bash-completion/completions/kubeadm && cat /usr/local/share/bash-completion/completions/kubeadm; } 2>/dev/null || echo absent
}
want_12='0644 root:root
# Written by Landfall.
. <(kubeadm completion bash 2>/dev/null)'
make_12() {
mkdir -p /usr/local/share/bash-completion/completions
umask 077
cat >/usr/local/share/bash-completion/completions/.kubeadm.landfall <<'END'
# Written by Landfall.
. <(kubeadm completion bash 2>/dev/null)
END
chmod 0644 /usr/local/share/bash-completion/completions/.kubeadm.landfall
chown root:root /usr/local/share/bash-completion/completions/.kubeadm.landfall
sync /usr/local/share/bash-completion/completions/.kubeadm.landfall
mv -fT /usr/local/share/bash-completion/completions/.kubeadm.landfall /usr/local/share/bash-completion/completions/kubeadm
}

# ── 13 completion/crictl: Enable completion for crictl
# crictl prints its own completion rules for bash. bash loads them when you first complete a crictl command, so they always match the installed version.
read_13() {
{ stat -c '%04a %U:%G' /usr/local/share/bash-completion/completions/crictl && cat /usr/local/share/bash-completion/completions/crictl; } 2>/dev/null || echo absent
}
want_13='0644 root:root
# Written by Landfall.
. <(crictl completion bash 2>/dev/null)'
make_13() {
mkdir -p /usr/local/share/bash-completion/completions
umask 077
cat >/usr/local/share/bash-completion/completions/.crictl.landfall <<'END'
# Written by Landfall.
. <(crictl completion bash 2>/dev/null)
END
chmod 0644 /usr/local/share/bash-completion/completions/.crictl.landfall
chown root:root /usr/local/share/bash-completion/completions/.crictl.landfall
sync /usr/local/share/bash-completion/completions/.crictl.landfall
mv -fT /usr/local/share/bash-completion/completions/.crictl.landfall /usr/local/share/bash-completion/completions/crictl
}

# ── 14 system/rebooted: Reboot before joining if updates need it
# An updated kernel or C library closes its security holes only after a reboot. The reboot also shows now, not after a power cut, whether all settings survive one.
read_14() {
waits=$(if [ -e /etc/kubernetes/kubelet.conf ] || [ -e /etc/kubernetes/landfall/initialised ]; then :; else probe reboot_due; fi)
if [ -n "$waits" ]; then echo "$waits"; else echo 'no reboot needed, or the host is already a node'; fi
}
want_14='no reboot needed, or the host is already a node'
make_14() {
waits=$({ if [ -e /run/reboot-required ]; then
  echo "asked for by $(sort -u /run/reboot-required.pkgs 2>/dev/null | paste -sd ' ' | grep . || echo 'a package')"
fi
running=$(uname -r)
flavour=$(echo "$running" | sed 's/^[0-9][0-9.]*\(+[a-z0-9]*\)\{0,1\}\(-[0-9][0-9]*\)\{0,1\}-//')
newest=$(dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' 'linux-image-[0-9]*' 'linux-image-unsigned-[0-9]*' 2>/dev/null |
  sed -n 's/^installed linux-image-\(unsigned-\)\{0,1\}//p' |
  awk -v end="-$flavour" 'substr($1, length($1) - length(end) + 1) == end && $1 ~ /^[0-9][0-9.]*([+][a-z0-9]*)?(-[0-9]+)?-/ {
    rest = $1; sub(/^[0-9][0-9.]*([+][a-z0-9]*)?(-[0-9]+)?/, "", rest); if (rest == end) print }' |
  sort -V | tail -n 1)
if [ -n "$newest" ]; then
  if [ "${newest% *}" != "$running" ]; then echo "$running runs, ${newest% *} is installed"
  else
    built=$(uname -v | sed -n 's/.* Debian \([^ ]*\) .*/\1/p')
    if [ -n "$built" ] && [ "$built" != "${newest#* }" ]; then echo "$running $built runs, ${newest#* } is installed"; fi
  fi
elif command -v needrestart >/dev/null 2>&1; then
  case $(needrestart -b -k 2>/dev/null | sed -n 's/^NEEDRESTART-KSTA: //p') in [23]) echo 'needrestart says that another kernel is installed' ;; esac
fi
} | paste -sd ';')
now=$(date +%s); boot=$(cat /proc/sys/kernel/random/boot_id)
if { read -r at; read -r in; read -r why; } </var/lib/landfall/rebooted 2>/dev/null &&
  [ "$why" = "$waits" ] && [ "$in" != "$boot" ] && [ $((now - at)) -lt 1800 ]; then
  rm /var/lib/landfall/rebooted
  echo "rebooted a moment ago, but a reboot is still needed: $waits"
  exit 1
fi
printf '%s\n' "$now" "$boot" "$waits" >/var/lib/landfall/.rebooted.landfall
sync /var/lib/landfall/.rebooted.landfall
mv -fT /var/lib/landfall/.rebooted.landfall /var/lib/landfall/rebooted
echo "rebooting: $waits"
# At a graceful shutdown, kubelet would end the pods that have stayed for good, and delete their emptyDir data.
systemctl stop kubelet 2>/dev/null || :
systemctl reboot || { systemctl start kubelet; exit 1; }
# The shutdown ends this script. The run waits for the host and starts the phase again.
sleep 600
echo 'the host has not gone down within 10 minutes'
exit 1
}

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
given=/run/landfall/runs/RUN/system/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/system/stop; stop=${stop:-$tmp/stop}
say landfall 1 14
step 1 make 0
step 2 make 0
step 3 make 0
step 4 make 0
step 5 make 0
step 6 make 0
step 7 make 0
step 8 make 0
step 9 make 0
step 10 make 0
step 11 make 0
step 12 make 0
step 13 make 0
step 14 make 0
say end
}
main
