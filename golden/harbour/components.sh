#!/bin/sh
# harbour · cp-0 · Configure the control plane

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

# ── 1 settings/kube-apiserver: Set the flags of the API server
# A change in cluster.yaml has no effect until the API server restarts with it. This happens on one control plane at a time. If it does not work with the new flags, it gets the old ones back and the run stops.
read_1() {
{ sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' /etc/kubernetes/manifests/kube-apiserver.yaml; printf -- '--%s\n' admission-control-config-file audit-log-maxage audit-log-maxbackup audit-log-maxsize audit-log-path audit-policy-file default-not-ready-toleration-seconds default-unreachable-toleration-seconds encryption-provider-config encryption-provider-config-automatic-reload profiling; echo manifest; cat /etc/kubernetes/manifests/kube-apiserver.yaml; } 2>/dev/null | awk '
    function show(name) {
      if (sub(/^\047/, "", flag)) { sub(/\047$/, "", flag); gsub(/\047\047/, "\047", flag) }
      gsub(/[$][$]/, "$", flag); name = flag; sub(/=.*/, "", name)
      if (flag != "" && name in ours) print flag
      flag = ""
    }
    !begun { ours[$0] = 1; begun = $0 == "manifest"; next }
    flag != "" && sub(/^      /, " ") { flag = flag $0; next }
    { show() }
    /^    - .?--/ { flag = substr($0, 7) }
    END { show() }' | sort -t = -k 1,1 | grep . || echo 'only the flags of kubeadm'
}
want_1='--admission-control-config-file=/etc/kubernetes/landfall/apiserver/admission-3b8aa738.yaml
--audit-log-maxage=30
--audit-log-maxbackup=10
--audit-log-maxsize=100
--audit-log-path=/var/log/kubernetes-audit/audit.log
--audit-policy-file=/etc/kubernetes/landfall/apiserver/audit-e2dd9aac.yaml
--default-not-ready-toleration-seconds=60
--default-unreachable-toleration-seconds=60
--encryption-provider-config=/etc/kubernetes/landfall/apiserver/encryption.yaml
--encryption-provider-config-automatic-reload=true
--profiling=false'
make_1() {
at=$(mktemp -d "${tmp:-/run}/manifest.XXXXXX")
new=$at/kube-apiserver.yaml
KUBEADM_INIT_DRYRUN_DIR=$at kubeadm init phase control-plane apiserver --dry-run --config /etc/kubernetes/landfall/kubeadm.yaml >/dev/null
flags() { sed -n 's/^ *- .\?--/--/p' "$1"; }
flags "$new" >"$at/kept"
{ sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' /etc/kubernetes/manifests/kube-apiserver.yaml; sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' "$new"; echo --kubelet-certificate-authority; } >"$at/ours"
if flags /etc/kubernetes/manifests/kube-apiserver.yaml | grep -vxFf "$at/kept" | cut -d = -f 1 | grep -vxFf "$at/ours" | sed 's/$/ was set by hand/' | grep .; then exit 1; fi
umask 077
# run MANIFEST: succeeds when a new container has been well for five seconds, and fails when one exits twice.
run() {
  old=$(crictl ps -a -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-apiserver; echo none)
  cat "$1" >/etc/kubernetes/manifests/.kube-apiserver.yaml.landfall
sync /etc/kubernetes/manifests/.kube-apiserver.yaml.landfall
mv -fT /etc/kubernetes/manifests/.kube-apiserver.yaml.landfall /etc/kubernetes/manifests/kube-apiserver.yaml
  tries=0 well=0
  while [ "$well" -lt 5 ]; do
    sleep 1
    tries=$((tries + 1))
    if crictl ps -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-apiserver | grep -qvxF "$old" && timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get --raw /readyz >/dev/null 2>&1; then well=$((well + 1)); else well=0; fi
    crictl ps -a -q --state exited --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-apiserver | grep -vxF "$old" >>"$at/exited" || :
    if [ "$tries" -ge 180 ] || [ "$(sort -u "$at/exited" | wc -l)" -ge 2 ]; then return 1; fi
  done
}
if cmp -s "$new" /etc/kubernetes/manifests/kube-apiserver.yaml; then exit; fi
mkdir -p /var/lib/landfall/working-manifests
cat /etc/kubernetes/manifests/kube-apiserver.yaml >/var/lib/landfall/working-manifests/.kube-apiserver.yaml.landfall
sync /var/lib/landfall/working-manifests/.kube-apiserver.yaml.landfall
mv -fT /var/lib/landfall/working-manifests/.kube-apiserver.yaml.landfall /var/lib/landfall/working-manifests/kube-apiserver.yaml
:
if run "$new"; then rm /var/lib/landfall/working-manifests/kube-apiserver.yaml; exit; fi
crictl ps -a -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-apiserver | head -n 1 | xargs -r crictl logs --tail 3 2>&1 | cut -c 1-900
rm "$at/exited"
run /var/lib/landfall/working-manifests/kube-apiserver.yaml || echo 'it does not work with the old flags either'
rm /var/lib/landfall/working-manifests/kube-apiserver.yaml
echo 'kube-apiserver does not work with the new flags'
exit 1
}

# ── 2 settings/kube-controller-manager: Set the flags of the controller manager
# A change in cluster.yaml has no effect until the controller manager restarts with it. This happens on one control plane at a time. If it does not work with the new flags, it gets the old ones back and the run stops.
read_2() {
{ sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' /etc/kubernetes/manifests/kube-controller-manager.yaml; printf -- '--%s\n' bind-address profiling; echo manifest; cat /etc/kubernetes/manifests/kube-controller-manager.yaml; } 2>/dev/null | awk '
    function show(name) {
      if (sub(/^\047/, "", flag)) { sub(/\047$/, "", flag); gsub(/\047\047/, "\047", flag) }
      gsub(/[$][$]/, "$", flag); name = flag; sub(/=.*/, "", name)
      if (flag != "" && name in ours) print flag
      flag = ""
    }
    !begun { ours[$0] = 1; begun = $0 == "manifest"; next }
    flag != "" && sub(/^      /, " ") { flag = flag $0; next }
    { show() }
    /^    - .?--/ { flag = substr($0, 7) }
    END { show() }' | sort -t = -k 1,1 | grep . || echo 'only the flags of kubeadm'
}
want_2='--bind-address=0.0.0.0
--profiling=false'
make_2() {
at=$(mktemp -d "${tmp:-/run}/manifest.XXXXXX")
new=$at/kube-controller-manager.yaml
KUBEADM_INIT_DRYRUN_DIR=$at kubeadm init phase control-plane controller-manager --dry-run --config /etc/kubernetes/landfall/kubeadm.yaml >/dev/null
flags() { sed -n 's/^ *- .\?--/--/p' "$1"; }
flags "$new" >"$at/kept"
{ sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' /etc/kubernetes/manifests/kube-controller-manager.yaml; sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' "$new"; echo --kubelet-certificate-authority; } >"$at/ours"
if flags /etc/kubernetes/manifests/kube-controller-manager.yaml | grep -vxFf "$at/kept" | cut -d = -f 1 | grep -vxFf "$at/ours" | sed 's/$/ was set by hand/' | grep .; then exit 1; fi
umask 077
# run MANIFEST: succeeds when a new container has been well for five seconds, and fails when one exits twice.
run() {
  old=$(crictl ps -a -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-controller-manager; echo none)
  cat "$1" >/etc/kubernetes/manifests/.kube-controller-manager.yaml.landfall
sync /etc/kubernetes/manifests/.kube-controller-manager.yaml.landfall
mv -fT /etc/kubernetes/manifests/.kube-controller-manager.yaml.landfall /etc/kubernetes/manifests/kube-controller-manager.yaml
  tries=0 well=0
  while [ "$well" -lt 5 ]; do
    sleep 1
    tries=$((tries + 1))
    if crictl ps -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-controller-manager | grep -qvxF "$old" && timeout 10 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://127.0.0.1:10257 --insecure-skip-tls-verify get --raw /healthz >/dev/null 2>&1; then well=$((well + 1)); else well=0; fi
    crictl ps -a -q --state exited --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-controller-manager | grep -vxF "$old" >>"$at/exited" || :
    if [ "$tries" -ge 180 ] || [ "$(sort -u "$at/exited" | wc -l)" -ge 2 ]; then return 1; fi
  done
}
if cmp -s "$new" /etc/kubernetes/manifests/kube-controller-manager.yaml; then exit; fi
mkdir -p /var/lib/landfall/working-manifests
cat /etc/kubernetes/manifests/kube-controller-manager.yaml >/var/lib/landfall/working-manifests/.kube-controller-manager.yaml.landfall
sync /var/lib/landfall/working-manifests/.kube-controller-manager.yaml.landfall
mv -fT /var/lib/landfall/working-manifests/.kube-controller-manager.yaml.landfall /var/lib/landfall/working-manifests/kube-controller-manager.yaml
:
if run "$new"; then rm /var/lib/landfall/working-manifests/kube-controller-manager.yaml; exit; fi
crictl ps -a -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-controller-manager | head -n 1 | xargs -r crictl logs --tail 3 2>&1 | cut -c 1-900
rm "$at/exited"
run /var/lib/landfall/working-manifests/kube-controller-manager.yaml || echo 'it does not work with the old flags either'
rm /var/lib/landfall/working-manifests/kube-controller-manager.yaml
echo 'kube-controller-manager does not work with the new flags'
exit 1
}

# ── 3 settings/kube-scheduler: Set the flags of the scheduler
# A change in cluster.yaml has no effect until the scheduler restarts with it. This happens on one control plane at a time. If it does not work with the new flags, it gets the old ones back and the run stops.
read_3() {
{ sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' /etc/kubernetes/manifests/kube-scheduler.yaml; printf -- '--%s\n' bind-address profiling; echo manifest; cat /etc/kubernetes/manifests/kube-scheduler.yaml; } 2>/dev/null | awk '
    function show(name) {
      if (sub(/^\047/, "", flag)) { sub(/\047$/, "", flag); gsub(/\047\047/, "\047", flag) }
      gsub(/[$][$]/, "$", flag); name = flag; sub(/=.*/, "", name)
      if (flag != "" && name in ours) print flag
      flag = ""
    }
    !begun { ours[$0] = 1; begun = $0 == "manifest"; next }
    flag != "" && sub(/^      /, " ") { flag = flag $0; next }
    { show() }
    /^    - .?--/ { flag = substr($0, 7) }
    END { show() }' | sort -t = -k 1,1 | grep . || echo 'only the flags of kubeadm'
}
want_3='--bind-address=0.0.0.0
--profiling=false'
make_3() {
at=$(mktemp -d "${tmp:-/run}/manifest.XXXXXX")
new=$at/kube-scheduler.yaml
KUBEADM_INIT_DRYRUN_DIR=$at kubeadm init phase control-plane scheduler --dry-run --config /etc/kubernetes/landfall/kubeadm.yaml >/dev/null
flags() { sed -n 's/^ *- .\?--/--/p' "$1"; }
flags "$new" >"$at/kept"
{ sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' /etc/kubernetes/manifests/kube-scheduler.yaml; sed -n '/name: LANDFALL_FLAGS$/{n;s/^[^,]*//;s/,/\n--/gp}' "$new"; echo --kubelet-certificate-authority; } >"$at/ours"
if flags /etc/kubernetes/manifests/kube-scheduler.yaml | grep -vxFf "$at/kept" | cut -d = -f 1 | grep -vxFf "$at/ours" | sed 's/$/ was set by hand/' | grep .; then exit 1; fi
umask 077
# run MANIFEST: succeeds when a new container has been well for five seconds, and fails when one exits twice.
run() {
  old=$(crictl ps -a -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-scheduler; echo none)
  cat "$1" >/etc/kubernetes/manifests/.kube-scheduler.yaml.landfall
sync /etc/kubernetes/manifests/.kube-scheduler.yaml.landfall
mv -fT /etc/kubernetes/manifests/.kube-scheduler.yaml.landfall /etc/kubernetes/manifests/kube-scheduler.yaml
  tries=0 well=0
  while [ "$well" -lt 5 ]; do
    sleep 1
    tries=$((tries + 1))
    if crictl ps -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-scheduler | grep -qvxF "$old" && timeout 10 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://127.0.0.1:10259 --insecure-skip-tls-verify get --raw /healthz >/dev/null 2>&1; then well=$((well + 1)); else well=0; fi
    crictl ps -a -q --state exited --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-scheduler | grep -vxF "$old" >>"$at/exited" || :
    if [ "$tries" -ge 180 ] || [ "$(sort -u "$at/exited" | wc -l)" -ge 2 ]; then return 1; fi
  done
}
if cmp -s "$new" /etc/kubernetes/manifests/kube-scheduler.yaml; then exit; fi
mkdir -p /var/lib/landfall/working-manifests
cat /etc/kubernetes/manifests/kube-scheduler.yaml >/var/lib/landfall/working-manifests/.kube-scheduler.yaml.landfall
sync /var/lib/landfall/working-manifests/.kube-scheduler.yaml.landfall
mv -fT /var/lib/landfall/working-manifests/.kube-scheduler.yaml.landfall /var/lib/landfall/working-manifests/kube-scheduler.yaml
:
if run "$new"; then rm /var/lib/landfall/working-manifests/kube-scheduler.yaml; exit; fi
crictl ps -a -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-scheduler | head -n 1 | xargs -r crictl logs --tail 3 2>&1 | cut -c 1-900
rm "$at/exited"
run /var/lib/landfall/working-manifests/kube-scheduler.yaml || echo 'it does not work with the old flags either'
rm /var/lib/landfall/working-manifests/kube-scheduler.yaml
echo 'kube-scheduler does not work with the new flags'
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
given=/run/landfall/runs/RUN/components/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/components/stop; stop=${stop:-$tmp/stop}
say landfall 1 3
step 1 make 0
step 2 make 0
step 3 make 0
say end
}
main
