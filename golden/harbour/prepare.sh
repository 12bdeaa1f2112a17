#!/bin/sh
# harbour · cp-0 · Prepare the hosts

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

probe_sysctl_files() {
/lib/systemd/systemd-sysctl --cat-config 2>/dev/null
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

# ── 1 prepare/endpoint-name: Add the endpoint name to /etc/hosts
# kubelet and kubectl reach the API server by the name api.harbour.internal. Because kubeconfigs contain this name and no address, you can later add control planes or a load balancer without creating them again. A line that gives api.harbour.internal another address becomes a comment, and reset restores it.
read_1() {
awk -v name=api.harbour.internal '{ sub(/#.*/, "") } { for (i = 2; i <= NF; i++) if ($i == name && !seen[$1]++) { print $1, name; found = 1 } }
  END { if (!found) print "absent" }' /etc/hosts 2>/dev/null || echo absent
}
want_1='10.0.0.11 api.harbour.internal'
make_1() {
[ -e /etc/hosts ] || : >/etc/hosts
cp -p /etc/hosts /etc/.hosts.landfall
awk -v kept='# kept by Landfall' -v aside='# endpoint set aside by Landfall' '
    function ends(text) { return substr($0, length($0) - length(text) + 1) == text }
    ends(kept) { next }
    ends(aside) { $0 = substr($0, 3, length($0) - length(aside) - 3) }
    { print }' /etc/hosts | awk -v wanted='api.harbour.internal 10.0.0.11' -v kept='# kept by Landfall' -v aside='# endpoint set aside by Landfall' -v host=0 '
  BEGIN { n = split(wanted, pairs, "|"); for (i = 1; i <= n; i++) { split(pairs[i], p, " "); order[i] = p[1]; address[p[1]] = p[2] } }
  {
    lines[NR] = $0
    # A name that another step has given an address does not come back with its old one.
    if (/ kept by Landfall$/) { sub(/#.*/, ""); for (i = 2; i <= NF; i++) owned[$i] = $1 }
  }
  function examine(line,   i, wrong, rest, short, mark) {
    $0 = line; sub(/#.*/, ""); wrong = ""
    for (i = 2; i <= NF; i++) if ($i in address) { if ($1 == address[$i]) there[$i] = 1; else wrong = $i }
    if (wrong == "") { print line; return }
    # The step for the nodes writes its own lines again, so they only lose the name.
    mark = !host && line ~ / node kept by Landfall$/ ? substr(line, index(line, "#")) : ""
    if (mark == "") print "# " line " " aside
    rest = ""
    for (i = 2; i <= NF; i++) {
      short = $i; sub(/[.].*/, "", short)
      if ($i in address) { if ($1 == address[$i]) rest = rest " " $i }
      else if ($i ~ /^(localhost|ip6-)/) rest = rest " " $i
      else if ($i in owned && owned[$i] != $1) continue
      else if (short in address) others[short] = others[short] $i " "
      else if (host && $1 ~ /^(127[.]|::1$)/) others[wrong] = others[wrong] $i " "
      else rest = rest " " $i
    }
    if (rest != "") print $1 rest " " (mark == "" ? kept : mark)
  }
  END {
    for (k = 1; k <= NR; k++) examine(lines[k])
    for (i = 1; i <= n; i++) if (!(order[i] in there) || others[order[i]] != "") print address[order[i]] " " others[order[i]] order[i] " " kept
  }' >/etc/.hosts.landfall
sync /etc/.hosts.landfall
mv -fT /etc/.hosts.landfall /etc/hosts
}

# ── 2 time/installed: Install chrony
# Without time synchronization, the clock drifts by seconds a day, and certificates and tokens are rejected. chrony follows several servers and reports how accurate the clock is. systemd-timesyncd has been seen to stop without an error. Two such programs disturb each other, so chrony replaces any other.
read_2() {
{
  dpkg-query -W -f '${Package} ${db:Status-Status}\n' chrony ntp ntpsec openntpd systemd-timesyncd 2>/dev/null | sed -n 's/ installed$//p'
} | grep . || echo none
}
want_2=chrony
make_2() {
mkdir -p /var/lib/landfall
if [ ! -e /var/lib/landfall/time-service ]; then dpkg-query -W -f '${Package} ${db:Status-Status}\n' chrony ntp ntpsec openntpd systemd-timesyncd 2>/dev/null | sed -n 's/ installed$//p' >/var/lib/landfall/time-service; fi
if ! apt-cache madison chrony 2>/dev/null | grep -q .; then ( tries=0 said="${tmp:-/run}/said"
until apt-get -q update -o Acquire::Retries=3 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ) || echo 'some repositories cannot be used; packages are installed from the others'; fi
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages chrony 2>"$said"; do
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

# ── 3 time/sources: Use the time servers of the distribution
# cluster.yaml sets no time servers, so chrony uses those of the distribution on the internet. Servers from an earlier cluster.yaml are removed.
read_3() {
if [ -e /etc/chrony/sources.d/landfall.sources ] || grep -qs '^#landfall# ' /etc/chrony/chrony.conf /etc/chrony/conf.d/*.conf /etc/chrony/sources.d/*.sources; then echo 'changed by Landfall'; else echo 'as the host has it'; fi
}
want_3='as the host has it'
make_3() {
for path in /etc/chrony/chrony.conf /etc/chrony/conf.d/*.conf /etc/chrony/sources.d/*.sources; do
  if [ -e "$path" ] && [ "$path" != /etc/chrony/sources.d/landfall.sources ]; then
    if grep -qs '^#landfall# ' "$path"; then
  cp -p "$path" "$path.landfall"
sed 's/^#landfall# //' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
if [ -d /etc/chrony/sources.d ]; then rm -f /etc/chrony/sources.d/.landfall.sources.landfall
if [ -e /var/lib/landfall/before/etc/chrony/sources.d/landfall.sources ]; then
  cp -a /var/lib/landfall/before/etc/chrony/sources.d/landfall.sources /etc/chrony/sources.d/.landfall.sources.landfall
  sync /etc/chrony/sources.d/.landfall.sources.landfall
mv -fT /etc/chrony/sources.d/.landfall.sources.landfall /etc/chrony/sources.d/landfall.sources
else
  rm -f /etc/chrony/sources.d/landfall.sources
fi; fi
if systemctl -q is-active chrony; then systemctl restart chrony; fi
}

# ── 4 time/running: Start chrony now and at boot
# While chrony does not run, the clock drifts. Landfall also restarts chrony after a change of its time servers.
read_4() {
state=$(systemctl show -p ActiveState,UnitFileState chrony | sort)
echo "$state"
started=$(systemctl show -p ExecMainStartTimestamp --value --timestamp=us+utc chrony)
newer=$({ find /etc/chrony /etc/default/chrony -type f -newermt "$started"; find /usr/sbin/chronyd -newerct "$started"; } 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "started before $newer was written"; else echo 'started after its files were written'; fi
case $state in *ActiveState=active*) [ -S /run/chrony/chronyd.sock ] || echo 'its socket /run/chrony/chronyd.sock is gone' ;; esac
}
want_4='ActiveState=active
UnitFileState=enabled
started after its files were written'
make_4() {
mkdir -p /var/lib/landfall
if ! cut -d ' ' -f 1 /var/lib/landfall/units 2>/dev/null | grep -qxF -e chrony.service; then
  printf '%s %s %s\n' chrony.service "$(systemctl show -p UnitFileState --value chrony.service | sed 's/^$/none/')" "$(systemctl show -p ActiveState --value chrony.service)" >>/var/lib/landfall/units
  sync /var/lib/landfall/units
fi
systemctl -q unmask chrony
systemctl enable chrony
systemctl restart chrony
}

# ── 5 names/cloud-init: Stop cloud-init from changing host names
# On a cloud image, cloud-init can write the hostname and /etc/hosts again at every boot. The names that Landfall sets would then be lost after a reboot.
read_5() {
if [ ! -e /etc/cloud/cloud.cfg ] || [ -e /etc/cloud/cloud-init.disabled ]; then echo 'changes no names'
else
  set --
  for path in /etc/cloud/cloud.cfg /etc/cloud/cloud.cfg.d/*.cfg /var/lib/cloud/instance/vendor-cloud-config.txt /var/lib/cloud/instance/cloud-config.txt; do if [ -e "$path" ]; then set -- "$@" "$path"; fi; done
  awk -v hostname=1 -v hosts=1 '
    /^(preserve_hostname|manage_etc_hosts):/ {
      key = $1; value = tolower($2); gsub(/["\047,]/, "", value); last[key] = value; from[key] = FILENAME
    }
    END {
      if (hostname && last["preserve_hostname:"] !~ /^(true|yes|on|1)$/) { print "sets the hostname at each boot" source("preserve_hostname:"); bad = 1 }
      if (hosts && last["manage_etc_hosts:"] !~ /^(|false|no|off|0)$/) { print "writes /etc/hosts at each boot" source("manage_etc_hosts:"); bad = 1 }
      if (!bad) print "changes no names"
    }
    function source(key) { return from[key] == "" ? "" : ", set in " from[key] }' "$@"
fi
}
want_5='changes no names'
make_5() {
mkdir -p /etc/cloud/cloud.cfg.d
printf '%s\n' '# Written by Landfall.' 'preserve_hostname: true' 'manage_etc_hosts: false' >/etc/cloud/cloud.cfg.d/.99-zz-landfall.cfg.landfall
sync /etc/cloud/cloud.cfg.d/.99-zz-landfall.cfg.landfall
mv -fT /etc/cloud/cloud.cfg.d/.99-zz-landfall.cfg.landfall /etc/cloud/cloud.cfg.d/99-zz-landfall.cfg
}

# ── 6 names/hosts: Add the node names to /etc/hosts
# Nodes must resolve their own name and those of the others, also without DNS. Otherwise kubeadm warns that the hostname could not be reached. cp-0 must have its address in the cluster, not 127.0.1.1, which installers write, and not that of a replaced machine. A line with another address becomes a comment, and reset restores it.
read_6() {
{ cat /etc/hosts 2>/dev/null || :; } | awk -v wanted='cp-0 10.0.0.11' '
  BEGIN { n = split(wanted, pairs, "|"); for (i = 1; i <= n; i++) { split(pairs[i], p, " "); order[i] = p[1]; address[p[1]] = p[2] } }
  { sub(/#.*/, "") }
  { for (i = 2; i <= NF; i++) if ($i in address && index(found[$i] " ", " " $1 " ") == 0) found[$i] = found[$i] " " $1 }
  END {
    for (i = 1; i <= n; i++) {
      to = found[order[i]]
      print order[i] (to == " " address[order[i]] ? to : to == "" ? " is missing" : " resolves to" to)
    }
  }'
}
want_6='cp-0 10.0.0.11'
make_6() {
[ -e /etc/hosts ] || : >/etc/hosts
cp -p /etc/hosts /etc/.hosts.landfall
awk -v kept='# node kept by Landfall' -v aside='# set aside by Landfall' '
    function ends(text) { return substr($0, length($0) - length(text) + 1) == text }
    ends(kept) { next }
    ends(aside) { $0 = substr($0, 3, length($0) - length(aside) - 3) }
    { print }' /etc/hosts | awk -v wanted='cp-0 10.0.0.11' -v kept='# node kept by Landfall' -v aside='# set aside by Landfall' -v host=1 '
  BEGIN { n = split(wanted, pairs, "|"); for (i = 1; i <= n; i++) { split(pairs[i], p, " "); order[i] = p[1]; address[p[1]] = p[2] } }
  {
    lines[NR] = $0
    # A name that another step has given an address does not come back with its old one.
    if (/ kept by Landfall$/) { sub(/#.*/, ""); for (i = 2; i <= NF; i++) owned[$i] = $1 }
  }
  function examine(line,   i, wrong, rest, short, mark) {
    $0 = line; sub(/#.*/, ""); wrong = ""
    for (i = 2; i <= NF; i++) if ($i in address) { if ($1 == address[$i]) there[$i] = 1; else wrong = $i }
    if (wrong == "") { print line; return }
    # The step for the nodes writes its own lines again, so they only lose the name.
    mark = !host && line ~ / node kept by Landfall$/ ? substr(line, index(line, "#")) : ""
    if (mark == "") print "# " line " " aside
    rest = ""
    for (i = 2; i <= NF; i++) {
      short = $i; sub(/[.].*/, "", short)
      if ($i in address) { if ($1 == address[$i]) rest = rest " " $i }
      else if ($i ~ /^(localhost|ip6-)/) rest = rest " " $i
      else if ($i in owned && owned[$i] != $1) continue
      else if (short in address) others[short] = others[short] $i " "
      else if (host && $1 ~ /^(127[.]|::1$)/) others[wrong] = others[wrong] $i " "
      else rest = rest " " $i
    }
    if (rest != "") print $1 rest " " (mark == "" ? kept : mark)
  }
  END {
    for (k = 1; k <= NR; k++) examine(lines[k])
    for (i = 1; i <= n; i++) if (!(order[i] in there) || others[order[i]] != "") print address[order[i]] " " others[order[i]] order[i] " " kept
  }' >/etc/.hosts.landfall
sync /etc/.hosts.landfall
mv -fT /etc/.hosts.landfall /etc/hosts
}

# ── 7 names/hostname: Set the hostname to cp-0
# The node is called cp-0 in the cluster, but logs, metrics and the prompt show the hostname. If the two differ, you can work on the wrong machine. A domain after the name is allowed.
read_7() {
now=$(hostname); echo "now: ${now%%.*}"
boot=$(sed -n -e 's/^[ \t]*//' -e '/^[^#]/{p;q;}' /etc/hostname 2>/dev/null); echo "at boot: ${boot%%.*}"
}
want_7='now: cp-0
at boot: cp-0'
make_7() {
printf '%s\n' cp-0 >/etc/.hostname.landfall
sync /etc/.hostname.landfall
mv -fT /etc/.hostname.landfall /etc/hostname
hostname cp-0
}

# ── 8 swap/off: Disable swap
# kubelet does not start while swap is on. With swap, memory limits of pods do not hold.
read_8() {
awk 'NR > 1 { print "on: " $1; on = 1 } END { if (!on) print "off" }' /proc/swaps
}
want_8=off
make_8() {
mkdir -p /var/lib/landfall
awk 'NR > 1 { print $1 }' /proc/swaps >>/var/lib/landfall/swap
swapoff -a
}

# ── 9 swap/fstab: Disable swap in /etc/fstab
# A swap line in /etc/fstab turns swap on again at the next boot, and kubelet does not start. The line becomes a comment, and reset restores it.
read_9() {
{ cat /etc/fstab 2>/dev/null || :; } | awk '$1 !~ /^#/ && $3 == "swap" && $4 !~ /(^|,)noauto(,|$)/ { print "swap on " $1; on = 1 } END { if (!on) print "no swap" }'
}
want_9='no swap'
make_9() {
path=/etc/fstab
cp -p "$path" "$path.landfall"
awk -v aside='#landfall# ' '$1 !~ /^#/ && $3 == "swap" && $4 !~ /(^|,)noauto(,|$)/ { print aside $0; next } { print }' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
systemctl daemon-reload
}

# ── 10 swap/units: Disable units that turn swap on
# Swap does not only come from /etc/fstab. systemd finds swap partitions by their type, zram uses compressed memory as swap, and some systems have a service that creates a swap file. Each turns swap on again at the next boot.
read_10() {
systemctl list-unit-files '*.swap' dphys-swapfile.service zramswap.service zram-config.service swapspace.service --state=enabled,enabled-runtime,generated,linked --no-legend --plain 2>/dev/null | while read -r unit _; do
  # swap/fstab checks the units from /etc/fstab.
  case $unit in *.swap) [ "$(systemctl show -p SourcePath --value "$unit")" != /etc/fstab ] || continue ;; esac
  printf '%s\n' "$unit"
done | sort -u | grep . || echo none
}
want_10=none
make_10() {
systemctl daemon-reload
systemctl list-unit-files '*.swap' dphys-swapfile.service zramswap.service zram-config.service swapspace.service --state=enabled,enabled-runtime,generated,linked --no-legend --plain 2>/dev/null | while read -r unit state _; do
  mkdir -p /var/lib/landfall
if ! cut -d ' ' -f 1 /var/lib/landfall/units 2>/dev/null | grep -qxF -e "$unit"; then
  printf '%s %s %s\n' "$unit" "$(systemctl show -p UnitFileState --value "$unit" | sed 's/^$/none/')" "$(systemctl show -p ActiveState --value "$unit")" >>/var/lib/landfall/units
  sync /var/lib/landfall/units
fi
  case $state in
    generated) systemctl mask --now "$unit" ;;
    *) systemctl disable --now "$unit" ;;
  esac
done
}

# ── 11 ipv6/left: Leave IPv6 unchanged
# The cluster uses IPv4 and works with or without IPv6 on the host. If an earlier cluster.yaml turned IPv6 off, Landfall turns it on again. If a kernel argument had turned it off, IPv6 returns after the next reboot.
read_11() {
if grep -qs '^net\.ipv6\.conf\.[a-z]*\.disable_ipv6 =' /etc/sysctl.d/99-zz-landfall.conf || [ -e /etc/default/grub.d/99-zz-landfall.cfg ] || grep -qs -e '^#landfall# ' /etc/netplan/*.yaml || [ -e /etc/cloud/cloud.cfg.d/99-zz-landfall-network.cfg ] || ls /etc/systemd/network/*.network.d/landfall.conf >/dev/null 2>&1; then echo 'changed by Landfall'; else echo 'as the host has it'; fi
}
want_11='as the host has it'
make_11() {
if [ -e /etc/sysctl.d/99-zz-landfall.conf ]; then
  grep -v -e '^net\.ipv6\.conf\.[a-z]*\.disable_ipv6 =' /etc/sysctl.d/99-zz-landfall.conf >/etc/sysctl.d/.99-zz-landfall.conf.landfall || :
  if [ -s /etc/sysctl.d/.99-zz-landfall.conf.landfall ]; then sync /etc/sysctl.d/.99-zz-landfall.conf.landfall
mv -fT /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf; else rm -f /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf; fi
fi
if [ -e /etc/default/grub.d/99-zz-landfall.cfg ]; then
  rm -f /etc/default/grub.d/.99-zz-landfall.cfg.landfall
if [ -e /var/lib/landfall/before/etc/default/grub.d/99-zz-landfall.cfg ]; then
  cp -a /var/lib/landfall/before/etc/default/grub.d/99-zz-landfall.cfg /etc/default/grub.d/.99-zz-landfall.cfg.landfall
  sync /etc/default/grub.d/.99-zz-landfall.cfg.landfall
mv -fT /etc/default/grub.d/.99-zz-landfall.cfg.landfall /etc/default/grub.d/99-zz-landfall.cfg
else
  rm -f /etc/default/grub.d/99-zz-landfall.cfg
fi
  if command -v update-grub >/dev/null 2>&1; then update-grub; fi
fi
for path in /etc/netplan/*.yaml; do
  if grep -q -e '^#landfall# ' "$path" 2>/dev/null; then
    cp -p "$path" "$path.landfall"
sed -e '/ # shortened by Landfall$/d' -e 's/^#landfall# //' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
  fi
done
if [ -d /etc/cloud/cloud.cfg.d ]; then rm -f /etc/cloud/cloud.cfg.d/.99-zz-landfall-network.cfg.landfall
if [ -e /var/lib/landfall/before/etc/cloud/cloud.cfg.d/99-zz-landfall-network.cfg ]; then
  cp -a /var/lib/landfall/before/etc/cloud/cloud.cfg.d/99-zz-landfall-network.cfg /etc/cloud/cloud.cfg.d/.99-zz-landfall-network.cfg.landfall
  sync /etc/cloud/cloud.cfg.d/.99-zz-landfall-network.cfg.landfall
mv -fT /etc/cloud/cloud.cfg.d/.99-zz-landfall-network.cfg.landfall /etc/cloud/cloud.cfg.d/99-zz-landfall-network.cfg
else
  rm -f /etc/cloud/cloud.cfg.d/99-zz-landfall-network.cfg
fi; fi
for path in /etc/systemd/network/*.network.d/landfall.conf; do
  if [ -e "$path" ]; then rm -f "$path"; rmdir "$(dirname "$path")" 2>/dev/null || :; fi
done
if systemctl -q is-active systemd-networkd; then networkctl reload || :; fi
for key in net.ipv6.conf.all.disable_ipv6 net.ipv6.conf.default.disable_ipv6; do
  old=$(sed -n "s/^$key = //p" /var/lib/landfall/before/sysctls 2>/dev/null) || :
  if [ -n "$old" ]; then sysctl -q -e -w "$key=$old" || :; fi
done
}

# ── 12 journal/limits: Limit the journal to 1G
# The journal shares the disk with images and etcd. By default it grows to a tenth of the disk, up to 4 GB. When less than a tenth of the disk is free, kubelet evicts pods.
read_12() {
systemd-analyze cat-config systemd/journald.conf 2>/dev/null | awk -v keys=SystemMaxUse -v own=/etc/systemd/journald.conf.d/99-zz-landfall.conf '
  /^# \// { file = substr($0, 3) }
  /^[A-Za-z]+=/ { at = index($0, "="); key = substr($0, 1, at - 1); last[key] = substr($0, at + 1); from[key] = file }
  END { n = split(keys, list, " "); for (i = 1; i <= n; i++) { k = list[i]; print k "=" (k in last ? last[k] (from[k] == own ? "" : ", set in " from[k]) : " not set") } }'
started=$(systemctl show -p ExecMainStartTimestamp --value --timestamp=us+utc systemd-journald.service)
newer=$({ find /etc/systemd/journald.conf.d/99-zz-landfall.conf -type f -newermt "$started"; find /lib/systemd/systemd-journald -newerct "$started"; } 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "started before $newer was written"; else echo 'started after its files were written'; fi
}
want_12='SystemMaxUse=1G
started after its files were written'
make_12() {
mkdir -p /etc/systemd/journald.conf.d
printf '%s\n' '# Written by Landfall.' '[Journal]' SystemMaxUse=1G >/etc/systemd/journald.conf.d/.99-zz-landfall.conf.landfall
sync /etc/systemd/journald.conf.d/.99-zz-landfall.conf.landfall
mv -fT /etc/systemd/journald.conf.d/.99-zz-landfall.conf.landfall /etc/systemd/journald.conf.d/99-zz-landfall.conf
for path in /etc/systemd/journald.conf.d/*.conf; do
  if [ -e "$path" ] && [ "$path" \> /etc/systemd/journald.conf.d/99-zz-landfall.conf ]; then
    if grep -qsE '^(SystemMaxUse)=' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^(SystemMaxUse)=%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
systemctl restart systemd-journald.service
}

# ── 13 journal/logrotate: Rotate the log files in /var/log
# The package manager and some services write log files in /var/log. logrotate compresses and removes old ones once a day. While its timer is off, the files grow until the disk is full.
read_13() {
if [ -x /usr/sbin/logrotate ]; then echo installed; else echo 'not installed'; fi
systemctl show -p ActiveState,UnitFileState logrotate.timer | sort
}
want_13='installed
ActiveState=active
UnitFileState=enabled'
make_13() {
if [ ! -x /usr/sbin/logrotate ]; then
  if ! apt-cache madison logrotate 2>/dev/null | grep -q .; then ( tries=0 said="${tmp:-/run}/said"
until apt-get -q update -o Acquire::Retries=3 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ) || echo 'some repositories cannot be used; packages are installed from the others'; fi
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages logrotate 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said"
sync -f /etc
fi
mkdir -p /var/lib/landfall
if ! cut -d ' ' -f 1 /var/lib/landfall/units 2>/dev/null | grep -qxF -e logrotate.timer; then
  printf '%s %s %s\n' logrotate.timer "$(systemctl show -p UnitFileState --value logrotate.timer | sed 's/^$/none/')" "$(systemctl show -p ActiveState --value logrotate.timer)" >>/var/lib/landfall/units
  sync /var/lib/landfall/units
fi
systemctl -q unmask logrotate.timer
systemctl enable --now logrotate.timer
}

# ── 14 kernel/overlay: Load the overlay module
# An image consists of read-only layers, and each container adds a writable layer on top. The overlay file system combines these layers. Without it, the container runtime copies whole images or does not start containers.
read_14() {
if [ -d /sys/module/overlay ] || grep -q /overlay.ko "/lib/modules/$(uname -r)/modules.builtin"; then echo loaded
else echo 'not loaded'; fi 2>/dev/null
if ! cat /etc/modules-load.d/*.conf /usr/lib/modules-load.d/*.conf 2>/dev/null | grep -qx overlay; then echo 'at boot: not loaded'
else grep -nsE '^[[:blank:]]*(blacklist|install)[[:blank:]]+overlay([[:blank:]]|$)' /dev/null /etc/modprobe.d/*.conf | sed 's/^/at boot: blocked by /' | grep . || echo 'at boot: loaded'; fi
}
want_14='loaded
at boot: loaded'
make_14() {
mkdir -p /etc/modules-load.d
{ grep -v -e '^overlay$' /etc/modules-load.d/landfall.conf 2>/dev/null || :; printf '%s\n' overlay; } >/etc/modules-load.d/.landfall.conf.landfall
sync /etc/modules-load.d/.landfall.conf.landfall
mv -fT /etc/modules-load.d/.landfall.conf.landfall /etc/modules-load.d/landfall.conf
for path in /etc/modprobe.d/*.conf; do
  if grep -qsE '^[[:blank:]]*(blacklist|install)[[:blank:]]+overlay([[:blank:]]|$)' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]]*(blacklist|install)[[:blank:]]+overlay([[:blank:]]|$)%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
done
modprobe -- overlay
}

# ── 15 kernel/br-netfilter: Load the br_netfilter module
# Pods on one node talk over a bridge. Services are firewall rules, and without this module these rules do not apply to packets on a bridge. A pod then cannot reach a Service whose pod runs on the same node.
read_15() {
if [ -d /sys/module/br_netfilter ] || grep -q /br_netfilter.ko "/lib/modules/$(uname -r)/modules.builtin"; then echo loaded
else echo 'not loaded'; fi 2>/dev/null
if ! cat /etc/modules-load.d/*.conf /usr/lib/modules-load.d/*.conf 2>/dev/null | grep -qx br_netfilter; then echo 'at boot: not loaded'
else grep -nsE '^[[:blank:]]*(blacklist|install)[[:blank:]]+br[-_]netfilter([[:blank:]]|$)' /dev/null /etc/modprobe.d/*.conf | sed 's/^/at boot: blocked by /' | grep . || echo 'at boot: loaded'; fi
}
want_15='loaded
at boot: loaded'
make_15() {
mkdir -p /etc/modules-load.d
{ grep -v -e '^br_netfilter$' /etc/modules-load.d/landfall.conf 2>/dev/null || :; printf '%s\n' br_netfilter; } >/etc/modules-load.d/.landfall.conf.landfall
sync /etc/modules-load.d/.landfall.conf.landfall
mv -fT /etc/modules-load.d/.landfall.conf.landfall /etc/modules-load.d/landfall.conf
for path in /etc/modprobe.d/*.conf; do
  if grep -qsE '^[[:blank:]]*(blacklist|install)[[:blank:]]+br[-_]netfilter([[:blank:]]|$)' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]]*(blacklist|install)[[:blank:]]+br[-_]netfilter([[:blank:]]|$)%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
done
modprobe -- br_netfilter
}

# ── 16 kernel/bridge-iptables: Apply firewall rules to bridged IPv4 packets
# The br_netfilter module applies firewall rules to IPv4 packets on a bridge only while this setting is 1. With 0, a pod cannot reach a Service whose pod runs on the same node.
read_16() {
sysctl -n net.bridge.bridge-nf-call-iptables 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=net.bridge.bridge-nf-call-iptables -v value=1 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
}
want_16='1
at boot: 1'
make_16() {
if [ -d /var/lib/landfall/before ] && ! grep -qs -e '^net\.bridge\.bridge-nf-call-iptables =' /var/lib/landfall/before/sysctls; then
  sysctl -e net.bridge.bridge-nf-call-iptables >>/var/lib/landfall/before/sysctls 2>/dev/null || :
  sync /var/lib/landfall/before/sysctls
fi
mkdir -p /etc/sysctl.d
{ grep -v -e '^net\.bridge\.bridge-nf-call-iptables =' /etc/sysctl.d/99-zz-landfall.conf 2>/dev/null || :; printf '%s\n' 'net.bridge.bridge-nf-call-iptables = 1'; } >/etc/sysctl.d/.99-zz-landfall.conf.landfall
sync /etc/sysctl.d/.99-zz-landfall.conf.landfall
mv -fT /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf
for path in /etc/sysctl.d/*.conf; do
  if [ -e "$path" ] && [ "$path" \> /etc/sysctl.d/99-zz-landfall.conf ]; then
    if grep -qsE '^[[:blank:]-]*net[./]bridge[./]bridge-nf-call-iptables[[:blank:]]*=' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]-]*net[./]bridge[./]bridge-nf-call-iptables[[:blank:]]*=%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
sysctl -q -w net.bridge.bridge-nf-call-iptables=1
}

# ── 17 kernel/bridge-ip6tables: Apply firewall rules to bridged IPv6 packets
# IPv6 has its own setting. It is on by default once the module is loaded, but a hardened image may turn it off. Then only some traffic fails, and the cause is hard to find.
read_17() {
sysctl -n net.bridge.bridge-nf-call-ip6tables 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=net.bridge.bridge-nf-call-ip6tables -v value=1 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
}
want_17='1
at boot: 1'
make_17() {
if [ -d /var/lib/landfall/before ] && ! grep -qs -e '^net\.bridge\.bridge-nf-call-ip6tables =' /var/lib/landfall/before/sysctls; then
  sysctl -e net.bridge.bridge-nf-call-ip6tables >>/var/lib/landfall/before/sysctls 2>/dev/null || :
  sync /var/lib/landfall/before/sysctls
fi
mkdir -p /etc/sysctl.d
{ grep -v -e '^net\.bridge\.bridge-nf-call-ip6tables =' /etc/sysctl.d/99-zz-landfall.conf 2>/dev/null || :; printf '%s\n' 'net.bridge.bridge-nf-call-ip6tables = 1'; } >/etc/sysctl.d/.99-zz-landfall.conf.landfall
sync /etc/sysctl.d/.99-zz-landfall.conf.landfall
mv -fT /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf
for path in /etc/sysctl.d/*.conf; do
  if [ -e "$path" ] && [ "$path" \> /etc/sysctl.d/99-zz-landfall.conf ]; then
    if grep -qsE '^[[:blank:]-]*net[./]bridge[./]bridge-nf-call-ip6tables[[:blank:]]*=' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]-]*net[./]bridge[./]bridge-nf-call-ip6tables[[:blank:]]*=%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
sysctl -q -w net.bridge.bridge-nf-call-ip6tables=1
}

# ── 18 kernel/ip-forward: Enable IP forwarding
# A packet for a pod arrives on one interface and leaves on another. Without forwarding, the kernel drops it, and kubeadm stops with an error. A firewall or a cloud image may turn forwarding off again at boot, so Landfall also sets it for the next boot.
read_18() {
sysctl -n net.ipv4.ip_forward 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=net.ipv4.ip_forward -v value=1 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
}
want_18='1
at boot: 1'
make_18() {
if [ -d /var/lib/landfall/before ] && ! grep -qs -e '^net\.ipv4\.ip_forward =' /var/lib/landfall/before/sysctls; then
  sysctl -e net.ipv4.ip_forward >>/var/lib/landfall/before/sysctls 2>/dev/null || :
  sync /var/lib/landfall/before/sysctls
fi
mkdir -p /etc/sysctl.d
{ grep -v -e '^net\.ipv4\.ip_forward =' /etc/sysctl.d/99-zz-landfall.conf 2>/dev/null || :; printf '%s\n' 'net.ipv4.ip_forward = 1'; } >/etc/sysctl.d/.99-zz-landfall.conf.landfall
sync /etc/sysctl.d/.99-zz-landfall.conf.landfall
mv -fT /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf
for path in /etc/sysctl.d/*.conf; do
  if [ -e "$path" ] && [ "$path" \> /etc/sysctl.d/99-zz-landfall.conf ]; then
    if grep -qsE '^[[:blank:]-]*net[./]ipv4[./]ip_forward[[:blank:]]*=' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]-]*net[./]ipv4[./]ip_forward[[:blank:]]*=%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
sysctl -q -w net.ipv4.ip_forward=1
}

# ── 19 kernel/inotify-instances: Raise the limit of inotify instances
# kubelet, log shippers and many programs in containers watch files with inotify. The kernel allows 128 instances for each user, and all containers of root share them. When they are used up, `kubectl logs -f` and new containers fail with "too many open files".
read_19() {
{
  sysctl -n fs.inotify.max_user_instances 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=fs.inotify.max_user_instances -v value=8192 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
} | awk -v least=8192 '
  /^[0-9]+$/ && $1 + 0 >= least { print least; next }
  /^at boot: [0-9]+(, says .*)?$/ && $3 + 0 >= least { print "at boot: " least; next }
  { print }'
}
want_19='8192
at boot: 8192'
make_19() {
if [ -d /var/lib/landfall/before ] && ! grep -qs -e '^fs\.inotify\.max_user_instances =' /var/lib/landfall/before/sysctls; then
  sysctl -e fs.inotify.max_user_instances >>/var/lib/landfall/before/sysctls 2>/dev/null || :
  sync /var/lib/landfall/before/sysctls
fi
kept=$(
  {
  sysctl -n fs.inotify.max_user_instances 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=fs.inotify.max_user_instances -v value=8192 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
} | awk -v least=8192 '
  /^[0-9]+$/ && $1 + 0 >= least { print least; next }
  /^at boot: [0-9]+(, says .*)?$/ && $3 + 0 >= least { print "at boot: " least; next }
  { print }'
)
if [ "$(printf '%s\n' "$kept" | tail -n 1)" != 'at boot: 8192' ]; then
  mkdir -p /etc/sysctl.d
{ grep -v -e '^fs\.inotify\.max_user_instances =' /etc/sysctl.d/99-zz-landfall.conf 2>/dev/null || :; printf '%s\n' 'fs.inotify.max_user_instances = 8192'; } >/etc/sysctl.d/.99-zz-landfall.conf.landfall
sync /etc/sysctl.d/.99-zz-landfall.conf.landfall
mv -fT /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf
for path in /etc/sysctl.d/*.conf; do
  if [ -e "$path" ] && [ "$path" \> /etc/sysctl.d/99-zz-landfall.conf ]; then
    if grep -qsE '^[[:blank:]-]*fs[./]inotify[./]max_user_instances[[:blank:]]*=' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]-]*fs[./]inotify[./]max_user_instances[[:blank:]]*=%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
fi
[ "$(sysctl -n fs.inotify.max_user_instances)" -ge 8192 ] || sysctl -q -w fs.inotify.max_user_instances=8192
}

# ── 20 kernel/inotify-watches: Raise the limit of inotify watches
# A log shipper watches every log file of the node, and a file server whole folders. The default limit depends on the memory and is low on small machines. When it is reached, programs report "no space left on device" although the disk has space.
read_20() {
{
  sysctl -n fs.inotify.max_user_watches 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=fs.inotify.max_user_watches -v value=1048576 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
} | awk -v least=1048576 '
  /^[0-9]+$/ && $1 + 0 >= least { print least; next }
  /^at boot: [0-9]+(, says .*)?$/ && $3 + 0 >= least { print "at boot: " least; next }
  { print }'
}
want_20='1048576
at boot: 1048576'
make_20() {
if [ -d /var/lib/landfall/before ] && ! grep -qs -e '^fs\.inotify\.max_user_watches =' /var/lib/landfall/before/sysctls; then
  sysctl -e fs.inotify.max_user_watches >>/var/lib/landfall/before/sysctls 2>/dev/null || :
  sync /var/lib/landfall/before/sysctls
fi
kept=$(
  {
  sysctl -n fs.inotify.max_user_watches 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=fs.inotify.max_user_watches -v value=1048576 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
} | awk -v least=1048576 '
  /^[0-9]+$/ && $1 + 0 >= least { print least; next }
  /^at boot: [0-9]+(, says .*)?$/ && $3 + 0 >= least { print "at boot: " least; next }
  { print }'
)
if [ "$(printf '%s\n' "$kept" | tail -n 1)" != 'at boot: 1048576' ]; then
  mkdir -p /etc/sysctl.d
{ grep -v -e '^fs\.inotify\.max_user_watches =' /etc/sysctl.d/99-zz-landfall.conf 2>/dev/null || :; printf '%s\n' 'fs.inotify.max_user_watches = 1048576'; } >/etc/sysctl.d/.99-zz-landfall.conf.landfall
sync /etc/sysctl.d/.99-zz-landfall.conf.landfall
mv -fT /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf
for path in /etc/sysctl.d/*.conf; do
  if [ -e "$path" ] && [ "$path" \> /etc/sysctl.d/99-zz-landfall.conf ]; then
    if grep -qsE '^[[:blank:]-]*fs[./]inotify[./]max_user_watches[[:blank:]]*=' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]-]*fs[./]inotify[./]max_user_watches[[:blank:]]*=%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
fi
[ "$(sysctl -n fs.inotify.max_user_watches)" -ge 1048576 ] || sysctl -q -w fs.inotify.max_user_watches=1048576
}

# ── 21 kernel/map-count: Raise the limit of memory maps
# Search engines and databases map each of their files into memory. Some do not start with the default limit of the kernel, and only a privileged pod could raise it.
read_21() {
{
  sysctl -n vm.max_map_count 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=vm.max_map_count -v value=262144 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
} | awk -v least=262144 '
  /^[0-9]+$/ && $1 + 0 >= least { print least; next }
  /^at boot: [0-9]+(, says .*)?$/ && $3 + 0 >= least { print "at boot: " least; next }
  { print }'
}
want_21='262144
at boot: 262144'
make_21() {
if [ -d /var/lib/landfall/before ] && ! grep -qs -e '^vm\.max_map_count =' /var/lib/landfall/before/sysctls; then
  sysctl -e vm.max_map_count >>/var/lib/landfall/before/sysctls 2>/dev/null || :
  sync /var/lib/landfall/before/sysctls
fi
kept=$(
  {
  sysctl -n vm.max_map_count 2>/dev/null || echo unknown
probe sysctl_files | awk -v key=vm.max_map_count -v value=262144 '
  /^# \// { file = substr($0, 3) }
  { line = $0; sub(/^[ \t-]+/, "", line); at = index(line, "="); name = substr(line, 1, at - 1) }
  at > 1 { gsub(/[ \t]/, "", name); gsub("/", ".", name) }
  at > 1 && name == key { last = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", last); from = file }
  END { print "at boot: " (last == "" ? "not set" : last) (last == "" || last == value || from == "" ? "" : ", says " from) }'
} | awk -v least=262144 '
  /^[0-9]+$/ && $1 + 0 >= least { print least; next }
  /^at boot: [0-9]+(, says .*)?$/ && $3 + 0 >= least { print "at boot: " least; next }
  { print }'
)
if [ "$(printf '%s\n' "$kept" | tail -n 1)" != 'at boot: 262144' ]; then
  mkdir -p /etc/sysctl.d
{ grep -v -e '^vm\.max_map_count =' /etc/sysctl.d/99-zz-landfall.conf 2>/dev/null || :; printf '%s\n' 'vm.max_map_count = 262144'; } >/etc/sysctl.d/.99-zz-landfall.conf.landfall
sync /etc/sysctl.d/.99-zz-landfall.conf.landfall
mv -fT /etc/sysctl.d/.99-zz-landfall.conf.landfall /etc/sysctl.d/99-zz-landfall.conf
for path in /etc/sysctl.d/*.conf; do
  if [ -e "$path" ] && [ "$path" \> /etc/sysctl.d/99-zz-landfall.conf ]; then
    if grep -qsE '^[[:blank:]-]*vm[./]max_map_count[[:blank:]]*=' "$path"; then
  cp -p "$path" "$path.landfall"
sed -E 's%^[[:blank:]-]*vm[./]max_map_count[[:blank:]]*=%#landfall# &%' "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
  fi
done
fi
[ "$(sysctl -n vm.max_map_count)" -ge 262144 ] || sysctl -q -w vm.max_map_count=262144
}

# ── 22 kernel/forwarding: Enable forwarding on each network device
# Each network device has its own forwarding setting. IPv4Forwarding=no in a file of systemd-networkd turns it off, although net.ipv4.ip_forward is still 1. Packets that arrive on this device then do not reach any pod.
read_22() {
off=
for device in eth0 cni0 flannel.1; do
  at=/proc/sys/net/ipv4/conf/$device/forwarding
  is=
  # dash reads one byte at a time, and the kernel returns only the first: read sets the value but fails.
  if [ -e "$at" ]; then read -r is <"$at" || :; fi
  if [ "$is" = 0 ]; then off="$off $device"; fi
done
if [ -z "$off" ]; then echo on; else echo "off for$off"; fi
}
want_22=on
make_22() {
for device in eth0 cni0 flannel.1; do
  at=/proc/sys/net/ipv4/conf/$device/forwarding
  if [ -e "$at" ] && [ "$(cat "$at")" = 0 ]; then
    mkdir -p /var/lib/landfall
    echo "$device" >>/var/lib/landfall/forwarding
    echo 1 >"$at"
  fi
done
}

# ── 23 prepare/old-rules: Remove Service rules of an earlier cluster
# iptables rules of an earlier kube-proxy send requests for 10.96.0.1 and for DNS to addresses that no longer exist. Files such as /etc/iptables/rules.v4 bring them back at each boot. Without this step, pods on this host may reach neither the API server nor DNS.
read_23() {
found=$(
  probe host_rules | awk '
    /^table / { isNat = $2 " " $3 == "ip nat" }
    /^\tchain KUBE-SERVICES / { if (isNat) there = 1 }
    /dnat to / { if (isNat && match($0, /dnat to [0-9.:]+/) && chain ~ /^KUBE-SEP-/) to = to " " substr($0, RSTART + 8, RLENGTH - 8) }
    /^\tchain / { chain = $2 }
    END { if (there) print "table ip nat sends requests for Services " (to == "" ? "nowhere" : "to" to) }'
  grep -lsIF -e KUBE-SERVICES /etc/iptables* /etc/iptables/* /etc/nftables* /etc/nftables/* /etc/network/* /etc/network/if-*.d/* /etc/rc.local /etc/systemd/system/*.service | sort -u | sed 's/^/loaded at boot from /'
)
echo "${found:-none}"
}
want_23=none
make_23() {
grep -lsIF -e KUBE-SERVICES /etc/iptables* /etc/iptables/* /etc/nftables* /etc/nftables/* /etc/network/* /etc/network/if-*.d/* /etc/rc.local /etc/systemd/system/*.service | sort -u | while read -r path; do
  # Lines can be removed safely only from the output of iptables-save, not from a script.
  if ! grep -q '^\*nat' "$path"; then echo "$path is a script: remove the lines with KUBE- from it"; continue; fi
  mkdir -p /var/lib/landfall/boot-rules"${path%/*}"
  [ -e /var/lib/landfall/boot-rules"$path" ] || cp -a "$path" /var/lib/landfall/boot-rules"$path"
  grep -v -e KUBE- -e FLANNEL- -e CNI- -e flanneld -e cali- -e cali: /var/lib/landfall/boot-rules"$path" >"$path"
done
if command -v nft >/dev/null 2>&1; then
  for family in ip ip6; do for table in nat filter mangle; do
    nft -a list table "$family" "$table" 2>/dev/null | awk -v at="$family $table" -v own='KUBE-(FIREWALL|IPTABLES-HINT|KUBELET-CANARY)' '
      /^\tchain / { chain = $2; isOld = chain ~ /^KUBE-/ && chain !~ own; if (isOld) old[++n] = chain; next }
      !isOld && match($0, /(jump|goto) KUBE-[^ ]*/) && substr($0, RSTART, RLENGTH) !~ own { print "delete rule " at " " chain " handle " $NF }
      END { for (i = 1; i <= n; i++) print "flush chain " at " " old[i]; for (i = 1; i <= n; i++) print "delete chain " at " " old[i] }'
  done; done | nft -f -
fi
if [ -s /proc/net/ip_tables_names ] && command -v iptables-legacy-save >/dev/null 2>&1; then
  iptables-legacy-save | grep -v KUBE- | iptables-legacy-restore
fi
}

# ── 24 devices/network-manager: Keep NetworkManager off the pod network
# NetworkManager configures every new network device, also those that the network plugin creates for pods. It requests an address there by DHCP and changes routes, and pods lose their network.
read_24() {
if systemctl -q is-active NetworkManager && [ "$(cat /etc/NetworkManager/conf.d/99-landfall.conf 2>/dev/null)" != '# Written by Landfall.
[keyfile]
unmanaged-devices+=interface-name:cali*;interface-name:tunl*;interface-name:vxlan.calico;interface-name:vxlan-v6.calico;interface-name:wireguard.cali;interface-name:wg-v6.cali;interface-name:flannel*;interface-name:cni*;interface-name:veth*;interface-name:cilium_*;interface-name:lxc*' ]; then echo 'NetworkManager configures devices of pods'
else echo 'pod network is ignored'; fi
}
want_24='pod network is ignored'
make_24() {
mkdir -p /etc/NetworkManager/conf.d
umask 077
cat >/etc/NetworkManager/conf.d/.99-landfall.conf.landfall <<'END'
# Written by Landfall.
[keyfile]
unmanaged-devices+=interface-name:cali*;interface-name:tunl*;interface-name:vxlan.calico;interface-name:vxlan-v6.calico;interface-name:wireguard.cali;interface-name:wg-v6.cali;interface-name:flannel*;interface-name:cni*;interface-name:veth*;interface-name:cilium_*;interface-name:lxc*
END
chmod 0644 /etc/NetworkManager/conf.d/.99-landfall.conf.landfall
chown root:root /etc/NetworkManager/conf.d/.99-landfall.conf.landfall
sync /etc/NetworkManager/conf.d/.99-landfall.conf.landfall
mv -fT /etc/NetworkManager/conf.d/.99-landfall.conf.landfall /etc/NetworkManager/conf.d/99-landfall.conf
systemctl reload NetworkManager
}

# ── 25 devices/networkd: Keep systemd-networkd off pod network routes
# When a network device is configured again, for example by netplan apply, systemd-networkd removes routes and routing rules that it did not create. Those of Cilium are among them, and pods lose their network. On a host that is already a node, systemd-networkd is not restarted, and the file takes effect at the next boot.
read_25() {
if systemctl -q is-active systemd-networkd && [ "$(cat /etc/systemd/networkd.conf.d/99-zz-landfall.conf 2>/dev/null)" != '# Written by Landfall.
[Network]
ManageForeignRoutes=no
ManageForeignRoutingPolicyRules=no' ]; then echo 'systemd-networkd removes routes of the pod network'
else echo 'pod network is ignored'; fi
}
want_25='pod network is ignored'
make_25() {
mkdir -p /etc/systemd/networkd.conf.d
umask 077
cat >/etc/systemd/networkd.conf.d/.99-zz-landfall.conf.landfall <<'END'
# Written by Landfall.
[Network]
ManageForeignRoutes=no
ManageForeignRoutingPolicyRules=no
END
chmod 0644 /etc/systemd/networkd.conf.d/.99-zz-landfall.conf.landfall
chown root:root /etc/systemd/networkd.conf.d/.99-zz-landfall.conf.landfall
sync /etc/systemd/networkd.conf.d/.99-zz-landfall.conf.landfall
mv -fT /etc/systemd/networkd.conf.d/.99-zz-landfall.conf.landfall /etc/systemd/networkd.conf.d/99-zz-landfall.conf
if ! [ -s /etc/kubernetes/kubelet.conf ]; then systemctl restart systemd-networkd; fi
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
given=/run/landfall/runs/RUN/prepare/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/prepare/stop; stop=${stop:-$tmp/stop}
say landfall 1 25
step 1 make 0
step 2 make 0
step 3 make 0
step 4 make 10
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
step 15 make 0
step 16 make 0
step 17 make 0
step 18 make 0
step 19 make 0
step 20 make 0
step 21 make 0
step 22 make 0
step 23 make 0
step 24 make 0
step 25 make 0
say end
}
main
