#!/bin/sh
# harbour · cp-0 · Configure etcd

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

probe_api() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get --raw /readyz
}

probe_kept_in_cluster() {
[ "$(probe api)" = ok ] || return 0
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get --ignore-not-found ConfigMap/kubeadm-config ConfigMap/kubelet-config ConfigMap/coredns ConfigMap/kube-proxy ClusterRoleBinding/kubeadm:cluster-admins Deployment/coredns Service/kube-dns DaemonSet/kube-proxy ConfigMap/landfall-encryption PodDisruptionBudget/landfall-coredns ConfigMap/landfall-applied -o jsonpath='{range .items[*]}{.kind}/{.metadata.name}{"\n"}{end}answered{"\n"}{.items[?(@.metadata.name=="kubeadm-config")].data.ClusterConfiguration}{"\n"}{.items[?(@.metadata.name=="kubelet-config")].data.kubelet}{"\n"}proxied{"\n"}{.items[?(@.metadata.name=="kube-proxy")].data.kubeconfig\.conf}{"\n"}written|{.items[?(@.metadata.name=="kube-proxy")].metadata.annotations.landfall/kubeconfig-written}|{.items[?(@.metadata.name=="kube-proxy")].spec.template.metadata.annotations.landfall/kubeconfig-written}{"\n"}configured{"\n"}key|{.items[?(@.metadata.name=="landfall-encryption")].data.key}{"\n"}dns|{.items[?(@.metadata.name=="coredns")].spec.replicas}|{.items[?(@.metadata.name=="coredns")].spec.template.spec.topologySpreadConstraints[*].topologyKey}|{.items[?(@.metadata.name=="landfall-coredns")].spec.maxUnavailable}{"\n"}{.items[?(@.metadata.name=="kube-proxy")].data.config\.conf}{"\n"}recorded{"\n"}{.items[?(@.metadata.name=="landfall-applied")].data.history}{"\n"}spec{"\n"}{.items[?(@.metadata.name=="landfall-applied")].data.cluster\.yaml}'
}

probe_configured() {
probe kept_in_cluster | sed -e '1,/^configured$/d' -e '/^recorded$/,$d'
}

probe_overview() {
[ "$(probe api)" = ok ] || return 0
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes,daemonsets,deployments,namespaces,certificatesigningrequests -A -o jsonpath='{range .items[?(@.kind=="Node")]}node|{.metadata.name}|{.status.addresses[?(@.type=="InternalIP")].address}|{.status.nodeInfo.kubeletVersion}|{.status.conditions[?(@.type=="Ready")].status}|{.spec.taints[?(@.key=="node-role.kubernetes.io/control-plane")].effect}|{.metadata.labels}|{.status.conditions[?(@.type=="Ready")].message}{"\n"}{end}{range .items[?(@.kind=="DaemonSet")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Deployment")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Namespace")]}namespace|{.metadata.name}|{.metadata.deletionTimestamp}|{.metadata.uid}{"\n"}{end}{range .items[?(@.kind=="CertificateSigningRequest")]}request|{.spec.signerName}|{.spec.username}|{.status.conditions[*].type}{"\n"}{end}'
}

probe_namespaces() {
probe overview | sed -n 's/^namespace|//p'
}

# ── 1 secrets/purged: Remove old versions of Secrets from etcd
# The database file keeps old versions until their space is used again. So new snapshots would still contain Secrets in plain text, or with the old key. etcd pauses while it writes the file again.
read_1() {
if [ -z "$(probe configured | sed -n '1s/^key|//p')" ]; then echo 'no key is recorded in the cluster'
elif grep -qsxF "$(probe configured | sed -n '1s/^key|//p')" /var/lib/landfall/secrets-purged; then echo removed
else echo 'not removed'; fi
}
want_1=removed
make_1() {
ask() { timeout 315 crictl exec "$(
      timeout 20 crictl ps -q --state Running --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.pod.name=etcd-cp-0 | head -n 1
    )" etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key --command-timeout=300s "$@"; }
revision=$(ask endpoint status -w fields | sed -n 's/^"Revision" : //p')
said=$(ask compaction --physical "$revision" 2>&1) || case $said in *'has been compacted'*) ;; *) echo "$said"; exit 1 ;; esac
ask defrag
probe configured | sed -n '1s/^key|//p' >/var/lib/landfall/secrets-purged
}

# ── 2 etcd/settings: Set etcd's size limit, timeouts and metrics
# By default etcd refuses writes when its database has 2 GB, and the cluster becomes read-only. With timeouts that do not suit the network, the members elect new leaders again and again. etcd must restart to change them: one control plane at a time, and only while all members are healthy.
read_2() {
if pid=$(pgrep -xo etcd); then
  tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n 's/^--\(election-timeout\|heartbeat-interval\|listen-metrics-urls\|quota-backend-bytes\)=/\1: /p' | sort
  [ "$(probe api)" = ok ] || echo 'the API server is not ready'
else echo 'etcd does not run'; fi
}
want_2='election-timeout: 1000
heartbeat-interval: 100
listen-metrics-urls: http://0.0.0.0:2381
quota-backend-bytes: 8589934592'
make_2() {
awk -v words='--election-timeout=1000 --heartbeat-interval=100 --listen-metrics-urls=http://0.0.0.0:2381 --quota-backend-bytes=8589934592' -v ours='^    - --(election-timeout|heartbeat-interval|listen-metrics-urls|quota-backend-bytes)=' '
  $0 ~ ours { next }
  { print }
  $0 == "    - etcd" { n = split(words, word, " "); for (i = 1; i <= n; i++) print "    - " word[i]; told = 1 }
  END { exit !told }' /etc/kubernetes/manifests/etcd.yaml >/etc/kubernetes/manifests/.etcd.yaml.landfall
if cmp -s /etc/kubernetes/manifests/.etcd.yaml.landfall /etc/kubernetes/manifests/etcd.yaml; then
  rm -f /etc/kubernetes/manifests/.etcd.yaml.landfall
else
  etcd=$(crictl ps -q --state Running --label io.kubernetes.container.name=etcd | head -n 1)
if [ -z "$etcd" ]; then echo 'etcd does not run'; exit 1; fi
tries=0
until timeout 20 crictl exec "$etcd" etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key endpoint health --cluster >/dev/null 2>&1; do
  tries=$((tries + 1))
  if [ "$tries" -ge 30 ]; then echo 'another member of etcd is not healthy, so this one is not restarted'; exit 1; fi
  sleep 2
done
  :
  chmod 0600 /etc/kubernetes/manifests/.etcd.yaml.landfall
  sync /etc/kubernetes/manifests/.etcd.yaml.landfall
mv -fT /etc/kubernetes/manifests/.etcd.yaml.landfall /etc/kubernetes/manifests/etcd.yaml
  # kubelet reports the end of the old etcd to its API server before it starts the new one. Without etcd that API server hangs, and would delay this by half a minute.
  crictl ps -q --state Running --label io.kubernetes.container.name=kube-apiserver | xargs -r crictl stop --timeout 2 >/dev/null || :
fi
}

# ── 3 etcd/identity: Record the identity of the cluster
# The UID of the namespace kube-system identifies the data of a cluster. It is created once, and a snapshot restores it. With this note Landfall detects an etcd that has lost its data.
read_3() {
uid=$(probe namespaces | sed -n 's/^kube-system|[^|]*|//p')
if [ -z "$uid" ]; then echo 'the API server does not answer'
elif [ "$uid" = "$(cat /etc/kubernetes/landfall/kube-system-uid 2>/dev/null)" ]; then echo noted
else echo 'not noted'; fi
}
want_3=noted
again_3='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_3() {
anew=
known=$(cat /etc/kubernetes/landfall/kube-system-uid 2>/dev/null) || :
uid=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --kubeconfig=/etc/kubernetes/controller-manager.conf get namespace kube-system -o 'jsonpath={.metadata.uid}' 2>/dev/null) || uid=
if [ -n "$known" ] && [ -n "$uid" ] && [ "$uid" != "$known" ]; then anew=yes; fi
if [ -n "$anew" ]; then echo 'etcd has started a new, empty cluster: nothing is changed in it'; exit 1; fi
uid=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get namespace kube-system -o 'jsonpath={.metadata.uid}')
mkdir -p /etc/kubernetes/landfall
echo "$uid" >/etc/kubernetes/landfall/.kube-system-uid.landfall
sync /etc/kubernetes/landfall/.kube-system-uid.landfall
mv -fT /etc/kubernetes/landfall/.kube-system-uid.landfall /etc/kubernetes/landfall/kube-system-uid
}

# ── 4 etcd/upkeep: Install the etcd maintenance script
# Without snapshots, the cluster is lost when the data of etcd are lost. Without defragmentation, the space of deleted objects stays in the database file, which grows until it reaches its size limit.
read_4() {
{ stat -c '%04a %U:%G' /usr/local/lib/landfall/etcd-upkeep && cat /usr/local/lib/landfall/etcd-upkeep; } 2>/dev/null || echo absent
}
want_4='0755 root:root
#!/bin/sh
# Written by Landfall: what etcd on cp-0 needs from time to time. landfall-etcd.timer starts it; so may you.
set -eu
umask 077
export LC_ALL=C
own=cp-0
etcd=$(crictl ps -q --state Running --label io.kubernetes.container.name=etcd | head -n 1)
if [ -z "$etcd" ]; then echo '\''etcd does not run here'\''; exit 1; fi
ask() {
  timeout 300 crictl exec "$etcd" etcdctl --command-timeout=240s --endpoints=https://127.0.0.1:2379 \
    --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key "$@"
}

# All that the container of etcd sees of the host'\''s disk is its own folder.
new=/var/lib/etcd/landfall-snapshot.db
rm -f "$new" "$new.part"
ask snapshot save "$new" >/dev/null
# Behind the database etcd sends the sum of what it has sent.
sum=$(head -c -32 "$new" | sha256sum | cut -c 1-64)
if [ "$sum" != "$(tail -c 32 "$new" | od -An -tx1 -v | tr -d '\'' \n'\'')" ]; then
  echo '\''the snapshot on the disk is not what etcd has sent'\''; exit 1
fi
at=/var/backups/landfall/etcd
mkdir -p "$at"
chmod 0700 "$at"
name=$(date -u +%Y-%m-%dT%H%M%SZ).db
cp "$new" "$at/.new"
sync "$at/.new"
mv "$at/.new" "$at/$name"
rm -f "$new"
echo "$at/$name: $(stat -c %s "$at/$name") bytes, sum right"

# The 24 newest stay, and the last one of each of 7 days before them.
find "$at" -maxdepth 1 -name '\''[0-9]*.db'\'' -printf '\''%f\n'\'' | sort -r | awk -v keep=24 -v days=7 '\''
  { day = substr($0, 1, 10) }
  NR <= keep { seen[day] = 1; next }
  !(day in seen) && others < days { seen[day] = 1; others++; next }
  { print }'\'' | while read -r old; do rm -f "$at/$old"; done

# The Secrets in a snapshot cannot be read without these keys.
cp /etc/kubernetes/landfall/apiserver/encryption.yaml "$at/$name.keys"
sync "$at/$name.keys"
for keys in "$at"/*.db.keys; do [ -e "${keys%.keys}" ] || rm -f "$keys"; done

status=$(ask endpoint status -w fields)
value() { printf '\''%s\n'\'' "$status" | sed -n "s/^\"$1\" : *//p" | head -n 1; }
size=$(value DBSize)
used=$(value DBSizeInUse)
# Written anew only where most of it is room that nobody uses.
if [ "$((size - used))" -gt 104857600 ] && [ "$((size - used))" -gt "$used" ]; then
  # Meanwhile this member takes no part; so all others must.
  ask endpoint health --cluster >/dev/null
  other=$(ask member list | awk -F '\'', '\'' -v own="$own" '\''$2 == "started" && $3 != own && $6 == "false" { print $1; exit }'\'')
  if [ -n "$other" ] && [ "$(value MemberID)" = "$(value Leader)" ]; then ask move-leader "$other"; fi
  ask defrag
  status=$(ask endpoint status -w fields)
  echo "the database took $size bytes and takes $(value DBSize)"
fi'
make_4() {
mkdir -p /usr/local/lib/landfall
umask 077
cat >/usr/local/lib/landfall/.etcd-upkeep.landfall <<'END'
#!/bin/sh
# Written by Landfall: what etcd on cp-0 needs from time to time. landfall-etcd.timer starts it; so may you.
set -eu
umask 077
export LC_ALL=C
own=cp-0
etcd=$(crictl ps -q --state Running --label io.kubernetes.container.name=etcd | head -n 1)
if [ -z "$etcd" ]; then echo 'etcd does not run here'; exit 1; fi
ask() {
  timeout 300 crictl exec "$etcd" etcdctl --command-timeout=240s --endpoints=https://127.0.0.1:2379 \
    --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key "$@"
}

# All that the container of etcd sees of the host's disk is its own folder.
new=/var/lib/etcd/landfall-snapshot.db
rm -f "$new" "$new.part"
ask snapshot save "$new" >/dev/null
# Behind the database etcd sends the sum of what it has sent.
sum=$(head -c -32 "$new" | sha256sum | cut -c 1-64)
if [ "$sum" != "$(tail -c 32 "$new" | od -An -tx1 -v | tr -d ' \n')" ]; then
  echo 'the snapshot on the disk is not what etcd has sent'; exit 1
fi
at=/var/backups/landfall/etcd
mkdir -p "$at"
chmod 0700 "$at"
name=$(date -u +%Y-%m-%dT%H%M%SZ).db
cp "$new" "$at/.new"
sync "$at/.new"
mv "$at/.new" "$at/$name"
rm -f "$new"
echo "$at/$name: $(stat -c %s "$at/$name") bytes, sum right"

# The 24 newest stay, and the last one of each of 7 days before them.
find "$at" -maxdepth 1 -name '[0-9]*.db' -printf '%f\n' | sort -r | awk -v keep=24 -v days=7 '
  { day = substr($0, 1, 10) }
  NR <= keep { seen[day] = 1; next }
  !(day in seen) && others < days { seen[day] = 1; others++; next }
  { print }' | while read -r old; do rm -f "$at/$old"; done

# The Secrets in a snapshot cannot be read without these keys.
cp /etc/kubernetes/landfall/apiserver/encryption.yaml "$at/$name.keys"
sync "$at/$name.keys"
for keys in "$at"/*.db.keys; do [ -e "${keys%.keys}" ] || rm -f "$keys"; done

status=$(ask endpoint status -w fields)
value() { printf '%s\n' "$status" | sed -n "s/^\"$1\" : *//p" | head -n 1; }
size=$(value DBSize)
used=$(value DBSizeInUse)
# Written anew only where most of it is room that nobody uses.
if [ "$((size - used))" -gt 104857600 ] && [ "$((size - used))" -gt "$used" ]; then
  # Meanwhile this member takes no part; so all others must.
  ask endpoint health --cluster >/dev/null
  other=$(ask member list | awk -F ', ' -v own="$own" '$2 == "started" && $3 != own && $6 == "false" { print $1; exit }')
  if [ -n "$other" ] && [ "$(value MemberID)" = "$(value Leader)" ]; then ask move-leader "$other"; fi
  ask defrag
  status=$(ask endpoint status -w fields)
  echo "the database took $size bytes and takes $(value DBSize)"
fi
END
chmod 0755 /usr/local/lib/landfall/.etcd-upkeep.landfall
chown root:root /usr/local/lib/landfall/.etcd-upkeep.landfall
sync /usr/local/lib/landfall/.etcd-upkeep.landfall
mv -fT /usr/local/lib/landfall/.etcd-upkeep.landfall /usr/local/lib/landfall/etcd-upkeep
}

# ── 5 etcd/upkeep-service: Create the etcd maintenance service
# As a systemd service, the maintenance has its own log in the journal, never runs twice at the same time, and leaves disk and CPU to other programs first.
read_5() {
{ stat -c '%04a %U:%G' /etc/systemd/system/landfall-etcd.service && cat /etc/systemd/system/landfall-etcd.service; } 2>/dev/null || echo absent
}
want_5='0644 root:root
# Written by Landfall.
[Unit]
Description=Write etcd down and give back the room it does not use

[Service]
Type=oneshot
ExecStart=/usr/local/lib/landfall/etcd-upkeep
Nice=10
IOSchedulingClass=idle'
make_5() {
mkdir -p /etc/systemd/system
umask 077
cat >/etc/systemd/system/.landfall-etcd.service.landfall <<'END'
# Written by Landfall.
[Unit]
Description=Write etcd down and give back the room it does not use

[Service]
Type=oneshot
ExecStart=/usr/local/lib/landfall/etcd-upkeep
Nice=10
IOSchedulingClass=idle
END
chmod 0644 /etc/systemd/system/.landfall-etcd.service.landfall
chown root:root /etc/systemd/system/.landfall-etcd.service.landfall
sync /etc/systemd/system/.landfall-etcd.service.landfall
mv -fT /etc/systemd/system/.landfall-etcd.service.landfall /etc/systemd/system/landfall-etcd.service
}

# ── 6 etcd/upkeep-times: Schedule the etcd maintenance
# A member of etcd answers slowly while it takes a snapshot or defragments its database. Each host has its own time for this, always the same, so that the members are not all slow at once.
read_6() {
{ stat -c '%04a %U:%G' /etc/systemd/system/landfall-etcd.timer && cat /etc/systemd/system/landfall-etcd.timer; } 2>/dev/null || echo absent
}
want_6='0644 root:root
# Written by Landfall.
[Unit]
Description=Keep etcd

[Timer]
OnCalendar=hourly
RandomizedDelaySec=50min
FixedRandomDelay=true
AccuracySec=1s

[Install]
WantedBy=timers.target'
make_6() {
mkdir -p /etc/systemd/system
umask 077
cat >/etc/systemd/system/.landfall-etcd.timer.landfall <<'END'
# Written by Landfall.
[Unit]
Description=Keep etcd

[Timer]
OnCalendar=hourly
RandomizedDelaySec=50min
FixedRandomDelay=true
AccuracySec=1s

[Install]
WantedBy=timers.target
END
chmod 0644 /etc/systemd/system/.landfall-etcd.timer.landfall
chown root:root /etc/systemd/system/.landfall-etcd.timer.landfall
sync /etc/systemd/system/.landfall-etcd.timer.landfall
mv -fT /etc/systemd/system/.landfall-etcd.timer.landfall /etc/systemd/system/landfall-etcd.timer
}

# ── 7 etcd/upkeep-timer: Start the etcd maintenance timer
# systemd runs a timer only after it was started, and starts it after a reboot only if it is enabled.
read_7() {
{ systemctl show -p ActiveState,UnitFileState landfall-etcd.timer; systemctl show -p NeedDaemonReload landfall-etcd.timer landfall-etcd.service; } | grep . | sort -u
}
want_7='ActiveState=active
NeedDaemonReload=no
UnitFileState=enabled'
make_7() {
systemctl enable landfall-etcd.timer
systemctl restart landfall-etcd.timer
}

# ── 8 etcd/snapshot: Have a recent etcd snapshot
# If the timer fails, you would notice it only when you need a snapshot to restore the cluster. Each snapshot is compared with the checksum that etcd sends.
read_8() {
if [ -n "$(find /var/backups/landfall/etcd -maxdepth 1 -name '[0-9]*.db' -mmin -125 2>/dev/null | head -n 1)" ]; then echo recent
else
  last=$(find /var/backups/landfall/etcd -maxdepth 1 -name '[0-9]*.db' 2>/dev/null | sort | tail -n 1)
  echo "newest snapshot: ${last:-none}"
fi
}
want_8=recent
make_8() {
systemctl start landfall-etcd.service || { journalctl -u landfall-etcd.service -n 5 -o cat --no-pager; exit 1; }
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
given=/run/landfall/runs/RUN/etcd/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/etcd/stop; stop=${stop:-$tmp/stop}
say landfall 1 8
step 1 make 30
step 2 make 240
step 3 make 30
step 4 make 0
step 5 make 0
step 6 make 0
step 7 make 0
step 8 make 0
say end
}
main
