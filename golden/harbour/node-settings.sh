#!/bin/sh
# harbour · cp-0 · Protect the nodes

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

# ── 1 settings/metrics-guard: Close the metrics ports to other networks
# Monitoring needs the metrics of etcd, kube-proxy, the controller manager and the scheduler. The first two answer without a login. Without this rule, every machine that reaches the host could read them.
read_1() {
if ! nft list chain inet landfall-metrics input 2>/dev/null | grep -q drop; then echo open
elif ! [ -e /etc/systemd/system/multi-user.target.wants/landfall-metrics.service ]; then echo 'open after a reboot'
elif printf '%s\n' 10.0.0.11 | grep -qvxF "$(grep '# nodes$' /etc/kubernetes/landfall/metrics.nft | tr -s ', ' '\n')"; then echo 'closed to a node'
elif [ "$(grep -v '# nodes$' /etc/kubernetes/landfall/metrics.nft)" = 'table inet landfall-metrics
delete table inet landfall-metrics
table inet landfall-metrics {
  chain input {
    type filter hook input priority filter; policy accept;
    iif "lo" accept
    ip saddr { 10.244.0.0/16 } accept
    tcp dport { 2381, 10249, 10257, 10259 } ct direction original drop
  }
}' ]
then echo 'open only to pods, nodes and metrics.from'
else echo 'open to other addresses'; fi
}
want_1='open only to pods, nodes and metrics.from'
make_1() {
cat >/etc/kubernetes/landfall/.metrics.nft.landfall <<'END'
table inet landfall-metrics
delete table inet landfall-metrics
table inet landfall-metrics {
  chain input {
    type filter hook input priority filter; policy accept;
    iif "lo" accept
    ip saddr { 10.0.0.11 } accept # nodes
    ip saddr { 10.244.0.0/16 } accept
    tcp dport { 2381, 10249, 10257, 10259 } ct direction original drop
  }
}
END
nft -f /etc/kubernetes/landfall/.metrics.nft.landfall
sync /etc/kubernetes/landfall/.metrics.nft.landfall
mv -fT /etc/kubernetes/landfall/.metrics.nft.landfall /etc/kubernetes/landfall/metrics.nft
cat >/etc/systemd/system/.landfall-metrics.service.landfall <<'END'
[Unit]
Description=Landfall: who may read the metrics of this host
# nftables.service empties all tables when it starts.
After=nftables.service
PartOf=nftables.service
Before=kubelet.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/nft -f /etc/kubernetes/landfall/metrics.nft
[Install]
WantedBy=multi-user.target
END
sync /etc/systemd/system/.landfall-metrics.service.landfall
mv -fT /etc/systemd/system/.landfall-metrics.service.landfall /etc/systemd/system/landfall-metrics.service
systemctl -q enable --now landfall-metrics.service
}

# ── 2 settings/kubelet: Apply the settings of kubelet
# By default, pods can take all memory and processes of a host, run without seccomp, and are killed at a shutdown. kubelet restarts for a change, one node at a time, while its pods keep running. If it fails with the new settings, it gets the old ones back and the run stops.
read_2() {
cat /etc/kubernetes/landfall/kubelet/50-landfall.conf /etc/systemd/system/kubelet.service.d/landfall-settings.conf /etc/systemd/logind.conf.d/zz-landfall.conf /etc/sysctl.d/99-zz-landfall-kubelet.conf 2>/dev/null | grep '' || echo 'only the settings of kubeadm'
}
want_2='apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerLogMaxSize: 50Mi
containerLogMaxFiles: 5
systemReserved:
  cpu: 100m
  memory: 384Mi
  pid: "1000"
kubeReserved:
  cpu: 100m
  memory: 384Mi
  pid: "1000"
evictionHard:
  memory.available: 228Mi
  nodefs.available: 10%
  nodefs.inodesFree: 5%
  imagefs.available: 15%
  imagefs.inodesFree: 5%
podPidsLimit: 4096
seccompDefault: true
shutdownGracePeriod: 30s
shutdownGracePeriodCriticalPods: 10s
[Service]
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml --config-dir=/etc/kubernetes/landfall/kubelet"
[Login]
InhibitDelayMaxSec=30'
make_2() {
old=$(mktemp -d "${tmp:-/run}/kubelet.XXXXXX")
for file in /etc/kubernetes/landfall/kubelet/50-landfall.conf /etc/systemd/system/kubelet.service.d/landfall-settings.conf /etc/systemd/logind.conf.d/zz-landfall.conf /etc/sysctl.d/99-zz-landfall-kubelet.conf; do if [ -e "$file" ]; then cp -p "$file" "$old"; fi; done
install -D -m 0600 /dev/stdin /etc/kubernetes/landfall/kubelet/.50-landfall.conf.landfall <<'END'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerLogMaxSize: 50Mi
containerLogMaxFiles: 5
systemReserved:
  cpu: 100m
  memory: 384Mi
  pid: "1000"
kubeReserved:
  cpu: 100m
  memory: 384Mi
  pid: "1000"
evictionHard:
  memory.available: 228Mi
  nodefs.available: 10%
  nodefs.inodesFree: 5%
  imagefs.available: 15%
  imagefs.inodesFree: 5%
podPidsLimit: 4096
seccompDefault: true
shutdownGracePeriod: 30s
shutdownGracePeriodCriticalPods: 10s
END
sync /etc/kubernetes/landfall/kubelet/.50-landfall.conf.landfall
mv -fT /etc/kubernetes/landfall/kubelet/.50-landfall.conf.landfall /etc/kubernetes/landfall/kubelet/50-landfall.conf
install -D -m 0644 /dev/stdin /etc/systemd/system/kubelet.service.d/.landfall-settings.conf.landfall <<'END'
[Service]
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml --config-dir=/etc/kubernetes/landfall/kubelet"
END
sync /etc/systemd/system/kubelet.service.d/.landfall-settings.conf.landfall
mv -fT /etc/systemd/system/kubelet.service.d/.landfall-settings.conf.landfall /etc/systemd/system/kubelet.service.d/landfall-settings.conf
install -D -m 0644 /dev/stdin /etc/systemd/logind.conf.d/.zz-landfall.conf.landfall <<'END'
[Login]
InhibitDelayMaxSec=30
END
sync /etc/systemd/logind.conf.d/.zz-landfall.conf.landfall
mv -fT /etc/systemd/logind.conf.d/.zz-landfall.conf.landfall /etc/systemd/logind.conf.d/zz-landfall.conf
rm -f /etc/sysctl.d/99-zz-landfall-kubelet.conf
if [ -e /etc/sysctl.d/99-zz-landfall-kubelet.conf ]; then sysctl -q -p /etc/sysctl.d/99-zz-landfall-kubelet.conf; fi
systemctl daemon-reload
systemctl kill --kill-who=main -s HUP systemd-logind 2>/dev/null || :
# A kubelet that does not run reads the files when a later step starts it.
if ! [ -s /etc/kubernetes/kubelet.conf ] || ! systemctl -q is-active kubelet; then exit 0; fi
before=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get node cp-0 -o 'jsonpath={.status.conditions[?(@.status=="True")].type}' 2>/dev/null) || :
systemctl restart kubelet
pid=$(systemctl show -p MainPID --value kubelet)
# kubelet reports its node every ten seconds.
tries=0
while [ "$tries" -lt 90 ] && [ -d "/proc/$pid" ]; do
  if [ "$tries" -ge 12 ] && { [ "$before" != Ready ] || [ "$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get node cp-0 -o 'jsonpath={.status.conditions[?(@.status=="True")].type}' 2>/dev/null)" = Ready ]; }; then exit 0; fi
  tries=$((tries + 1))
  sleep 1
done
if [ -d "/proc/$pid" ]; then echo "conditions of the node: $(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get node cp-0 -o 'jsonpath={.status.conditions[?(@.status=="True")].type}' 2>/dev/null)"; else journalctl -u kubelet -n 40 -o cat --no-pager 2>/dev/null | grep -i -e error -e failed -e unknown | tail -n 2; fi
for file in /etc/kubernetes/landfall/kubelet/50-landfall.conf /etc/systemd/system/kubelet.service.d/landfall-settings.conf /etc/systemd/logind.conf.d/zz-landfall.conf /etc/sysctl.d/99-zz-landfall-kubelet.conf; do
  if [ -e "$old/${file##*/}" ]; then cp -p "$old/${file##*/}" "$file"; else rm -f "$file"; fi
done
systemctl daemon-reload
systemctl kill --kill-who=main -s HUP systemd-logind 2>/dev/null || :
systemctl restart kubelet
echo 'kubelet does not work with the new settings'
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
given=/run/landfall/runs/RUN/node-settings/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/node-settings/stop; stop=${stop:-$tmp/stop}
say landfall 1 2
step 1 make 0
step 2 make 0
say end
}
main
