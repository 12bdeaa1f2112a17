#!/bin/sh
# harbour · cp-0 · Install the network plugin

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

probe_kube_proxy() {
probe kept_in_cluster | sed -e '1,/^proxied$/d' -e '/^configured$/,$d'
}

probe_overview() {
[ "$(probe api)" = ok ] || return 0
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes,daemonsets,deployments,namespaces,certificatesigningrequests -A -o jsonpath='{range .items[?(@.kind=="Node")]}node|{.metadata.name}|{.status.addresses[?(@.type=="InternalIP")].address}|{.status.nodeInfo.kubeletVersion}|{.status.conditions[?(@.type=="Ready")].status}|{.spec.taints[?(@.key=="node-role.kubernetes.io/control-plane")].effect}|{.metadata.labels}|{.status.conditions[?(@.type=="Ready")].message}{"\n"}{end}{range .items[?(@.kind=="DaemonSet")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Deployment")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Namespace")]}namespace|{.metadata.name}|{.metadata.deletionTimestamp}|{.metadata.uid}{"\n"}{end}{range .items[?(@.kind=="CertificateSigningRequest")]}request|{.spec.signerName}|{.spec.username}|{.status.conditions[*].type}{"\n"}{end}'
}

probe_rollouts() {
probe overview | sed -n 's/^rollout|//p'
}

probe_served_certificate() {
if ! [ -e /var/lib/kubelet/pki/kubelet-server-current.pem ]; then echo 'none yet'
elif said=$(openssl verify -CAfile /etc/kubernetes/pki/ca.crt -purpose sslserver -verify_hostname cp-0 -verify_ip 10.0.0.11 /var/lib/kubelet/pki/kubelet-server-current.pem 2>&1); then echo 'signed by the cluster'
else printf '%s\n' "$said" | sed -n 's/^error [0-9]* at 0 depth lookup: *//p' | grep . || echo 'it cannot be read'; fi
}

probe_runtime_conditions() {
timeout 10 crictl info -o go-template --template '{{range .status.conditions}}{{.type}} {{.status}}{{"\n"}}{{end}}'
}

# ── 1 settings/coredns: Set where CoreDNS runs
# By default, all pods of CoreDNS may run on one node, and a drain may stop them together. No pod can resolve names until they are back.
read_1() {
probe configured | awk -F '|' -v key=kubernetes.io/hostname '$1 == "dns" {
  print "replicas: " $2; print "on different nodes: " (index($3, key) ? "yes" : "no"); print "disruption budget: " ($4 == "" ? "no" : "yes")
}' | grep -E '^(on different nodes|disruption budget)' || echo 'the API server does not answer'
}
want_1='on different nodes: yes
disruption budget: yes'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system patch deployment coredns --type=merge -p '{"spec":{"template":{"spec":{"topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"DoNotSchedule","nodeTaintsPolicy":"Honor","labelSelector":{"matchLabels":{"k8s-app":"kube-dns"}},"matchLabelKeys":["pod-template-hash"]}]}}}}'
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system apply --server-side --field-manager=landfall --force-conflicts -f - <<'END'
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: landfall-coredns
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      k8s-app: kube-dns
END
}

# ── 2 settings/kube-proxy: Apply the settings of kube-proxy
# kube-proxy reads its configuration only when it starts. Its pods restart one at a time, while their rules keep Services working. If the first one fails, it gets the old configuration back.
read_2() {
at=$(mktemp -d "${tmp:-/run}/kube-proxy.XXXXXX")
probe configured | sed -e 1,2d -e '/^$/d' >"$at/old"
timeout 20 kubeadm init phase addon kube-proxy --print-manifest --config /etc/kubernetes/landfall/kubeadm.yaml |
  awk '!/^    / { inside = /^  config.conf:/; next } inside && NF { print substr($0, 5) }' >"$at/new"
if ! [ -s "$at/old" ]; then echo 'the API server does not answer'
else diff "$at/old" "$at/new" | sed -n -e 's/^< */has /p' -e 's/^> */lacks /p' | grep . || echo matches; fi
rm -rf "$at"
}
want_2=matches
make_2() {
at=$(mktemp -d "${tmp:-/run}/kube-proxy.XXXXXX")
probe configured | sed -e 1,2d -e '/^$/d' >"$at/old"
timeout 20 kubeadm init phase addon kube-proxy --print-manifest --config /etc/kubernetes/landfall/kubeadm.yaml |
  awk '!/^    / { inside = /^  config.conf:/; next } inside && NF { print substr($0, 5) }' >"$at/new"
[ -s "$at/old" ] && [ -s "$at/new" ] || exit 1
# roll FILE TIME: fails when no further pod has been replaced for about a minute and a half.
roll() {
  now=$2
  { printf 'metadata: {annotations: {%s: %s}}\ndata:\n  config.conf: |-\n' landfall/kubeconfig-written "$now"; sed 's/^/    /' "$1"; } >"$at/patch"
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system patch configmap kube-proxy --patch-file "$at/patch" || return
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system patch daemonset kube-proxy -p "$(printf '{"spec":{"minReadySeconds":10,"template":{"metadata":{"annotations":{"landfall/kubeconfig-written":%s}}}}}' "$now")" || return
  tries=0 replaced=
  while [ "$tries" -lt 40 ]; do
    sleep 2
    set -- $(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get daemonset kube-proxy -o 'jsonpath={.metadata.generation} {.status.observedGeneration} {.status.desiredNumberScheduled} {.status.updatedNumberScheduled} {.status.numberAvailable}') - 0 0 0 0
    if [ "$1 $3 $3" = "$2 $4 $5" ]; then return; fi
    if [ "$4" = "$replaced" ]; then tries=$((tries + 1)); else tries=0 replaced=$4; fi
  done
  return 1
}
before=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap kube-proxy -o 'jsonpath={.metadata.annotations.landfall/kubeconfig-written}' | sed 's/.*/"&"/')
if roll "$at/new" "$(date -u '+"%FT%T.%NZ"')"; then exit; fi
newest=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get pods -l k8s-app=kube-proxy --sort-by=.metadata.creationTimestamp -o name | tail -n 1)
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system logs "$newest" --tail 2 || :
roll "$at/old" "${before:-null}" >/dev/null || :
echo 'kube-proxy does not work with the new settings'
exit 1
}

# ── 3 endpoint/kube-proxy: Set the API server for kube-proxy
# kube-proxy gets Services and their pods from the API server in its own kubeconfig, which it reads only when it starts. With an old endpoint, it gets no changes once that endpoint is gone. Services then lead to pods that no longer exist.
read_3() {
said=$(probe kube_proxy)
if [ -z "$said" ]; then echo 'the API server does not answer'
else
  printf '%s\n' "$said" | sed -n 's/^ *server: //p' | grep . || echo 'no address'
  printf '%s\n' "$said" | awk -F '|' '$1 == "written" && $2 != $3 { print "its pods have not restarted yet" }'
fi
}
want_3=https://api.harbour.internal:6443
make_3() {
said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap kube-proxy -o 'jsonpath={.data.kubeconfig\.conf}')
if [ -z "$said" ]; then echo 'the cluster has no kubeconfig for kube-proxy'; exit 1; fi
if ! printf '%s\n' "$said" | grep -qE '^ *server: https://api\.harbour\.internal:6443$'; then
  at=$(mktemp -d)
  printf '%s\n' "$said" | sed 's#^\( *server: \).*#\1https://api.harbour.internal:6443#' >"$at/kubeconfig.conf"
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system create configmap kube-proxy --from-file="$at/kubeconfig.conf" --dry-run=client -o yaml |
    timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system annotate --local -f - landfall/kubeconfig-written="$(date -u +%FT%T.%NZ)" -o yaml |
    timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system apply --server-side --force-conflicts --field-manager=landfall -f -
  rm -rf "$at"
fi
written=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap kube-proxy -o 'jsonpath={.metadata.annotations.landfall/kubeconfig-written}')
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system patch daemonset kube-proxy -p "$(printf '{"spec":{"template":{"metadata":{"annotations":{"landfall/kubeconfig-written":"%s"}}}}}' "$written")"
}

# ── 4 endpoint/in-pods: Update the endpoint address in pods
# A pod in the host network gets a copy of /etc/hosts when it starts, and keeps it. If the address of the endpoint changes later, the pod still uses the old one. It loses the API server when the machine with that address is gone.
read_4() {
for program in kube-proxy; do
  for pod in /var/lib/kubelet/pods/*/containers/"$program"; do
    awk -v name=api.harbour.internal -v to=10.0.0.11 -v program="$program" '
      { sub(/#.*/, "") }
      { for (i = 2; i <= NF; i++) if ($i == name && $1 != to) print program " still uses " $1 }' "${pod%/containers/*}/etc-hosts" 2>/dev/null
  done
done | sort -u | grep . || echo 'the same as on the host'
}
want_4='the same as on the host'
make_4() {
for program in kube-proxy; do
  for id in $(crictl ps -q --name "^$program\$"); do crictl stop --timeout 10 "$id" >/dev/null || :; done
done
}

# ── 5 network/one-plugin: Check for other network plugins
# Two plugins give pods different addresses and routes. Which one a pod gets depends on the order of two files in /etc/cni/net.d.
read_5() {
probe rollouts | awk -F '|' -v known='calico-system/DaemonSet/calico-node=calico;kube-system/DaemonSet/cilium=cilium;kube-system/DaemonSet/calico-node=calico, from a manifest;kube-system/DaemonSet/canal=canal;kube-system/DaemonSet/kube-flannel-ds=flannel, from an old manifest;kube-system/DaemonSet/kube-router=kube-router;kube-system/DaemonSet/weave-net=weave' '
  BEGIN { n = split(known, list, ";"); for (i = 1; i <= n; i++) { split(list[i], pair, "="); title[pair[1]] = pair[2] } }
  $1 in title { print "the cluster has " title[$1]; other = 1 }
  { seen = 1 }
  END { if (!seen) print "the API server does not answer"; else if (!other) print "no other plugin" }'
}
want_5='no other plugin'

# ── 6 network/flannel: Install flannel 0.28.10
# flannel gives each node a subnet of the pod network and connects the pods of all nodes. Pod traffic between nodes is sent wrapped in UDP (VXLAN), in packets of at most 1450 bytes. Without a network plugin no node becomes Ready.
read_6() {
said=
if [ "$(probe api)" = ok ]; then
  said=$(KUBECTL_EXTERNAL_DIFF='diff -N -U1' timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl diff --server-side --field-manager=landfall --force-conflicts -f - <<'END'
apiVersion: v1
kind: Namespace
metadata:
  name: kube-flannel
  labels:
    k8s-app: flannel
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: flannel
  labels:
    k8s-app: flannel
rules:
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - nodes/status
    verbs:
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: flannel
  labels:
    k8s-app: flannel
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: flannel
subjects:
  - kind: ServiceAccount
    name: flannel
    namespace: kube-flannel
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: flannel
  namespace: kube-flannel
  labels:
    k8s-app: flannel
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kube-flannel-cfg
  namespace: kube-flannel
  labels:
    k8s-app: flannel
    tier: node
    app: flannel
data:
  cni-conf.json: |
    {
      "name": "cbr0",
      "cniVersion": "1.0.0",
      "plugins": [
        {
          "type": "flannel",
          "delegate": {
            "hairpinMode": true,
            "isDefaultGateway": true
          }
        },
        {
          "type": "portmap",
          "capabilities": {
            "portMappings": true
          }
        }
      ]
    }
  net-conf.json: |
    {
      "Network": "10.244.0.0/16",
      "EnableNFTables": false,
      "Backend": {
        "Type": "vxlan",
        "MTU": 1500
      }
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-flannel-ds
  namespace: kube-flannel
  labels:
    k8s-app: flannel
    tier: node
    app: flannel
spec:
  selector:
    matchLabels:
      app: flannel
  template:
    metadata:
      labels:
        tier: node
        app: flannel
    spec:
      nodeSelector:
        kubernetes.io/os: linux
      hostNetwork: true
      priorityClassName: system-node-critical
      tolerations:
        - operator: Exists
          effect: NoSchedule
      serviceAccountName: flannel
      initContainers:
        - name: install-cni-plugin
          image: ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3
          command:
            - cp
          args:
            - -f
            - /flannel
            - /opt/cni/bin/flannel
          volumeMounts:
            - name: cni-plugin
              mountPath: /opt/cni/bin
        - name: install-cni
          image: ghcr.io/flannel-io/flannel:v0.28.10
          command:
            - /opt/bin/install-conf
          args:
            - /etc/kube-flannel/cni-conf.json
            - /etc/cni/net.d/10-flannel.conflist
          volumeMounts:
            - name: cni
              mountPath: /etc/cni/net.d
            - name: flannel-cfg
              mountPath: /etc/kube-flannel/
      containers:
        - name: kube-flannel
          image: ghcr.io/flannel-io/flannel:v0.28.10
          command:
            - /opt/bin/flanneld
          args:
            - --ip-masq
            - --kube-subnet-mgr
            - --healthz-port=8081
            - --iface=$(NODE_ADDRESS)
          ports:
            - name: healthz
              containerPort: 8081
              protocol: TCP
          livenessProbe:
            httpGet:
              path: /healthz
              port: healthz
            initialDelaySeconds: 10
            periodSeconds: 30
          readinessProbe:
            httpGet:
              path: /readyz
              port: healthz
            periodSeconds: 2
          resources:
            requests:
              cpu: 100m
              memory: 50Mi
          securityContext:
            privileged: false
            capabilities:
              add:
                - NET_ADMIN
                - NET_RAW
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: NODE_ADDRESS
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: EVENT_QUEUE_DEPTH
              value: "5000"
            - name: CONT_WHEN_CACHE_NOT_READY
              value: "false"
          volumeMounts:
            - name: run
              mountPath: /run/flannel
            - name: flannel-cfg
              mountPath: /etc/kube-flannel/
            - name: xtables-lock
              mountPath: /run/xtables.lock
      volumes:
        - name: run
          hostPath:
            path: /run/flannel
        - name: cni-plugin
          hostPath:
            path: /opt/cni/bin
        - name: cni
          hostPath:
            path: /etc/cni/net.d
        - name: flannel-cfg
          configMap:
            name: kube-flannel-cfg
        - name: xtables-lock
          hostPath:
            path: /run/xtables.lock
            type: FileOrCreate
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kube-network-policies
  namespace: kube-flannel
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: landfall:kube-network-policies
rules:
  - apiGroups:
      - ""
    resources:
      - pods
      - namespaces
    verbs:
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: landfall:kube-network-policies
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: landfall:kube-network-policies
subjects:
  - kind: ServiceAccount
    name: kube-network-policies
    namespace: kube-flannel
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-network-policies
  namespace: kube-flannel
spec:
  selector:
    matchLabels:
      app: kube-network-policies
  template:
    metadata:
      labels:
        app: kube-network-policies
    spec:
      nodeSelector:
        kubernetes.io/os: linux
      hostNetwork: true
      priorityClassName: system-node-critical
      tolerations:
        - operator: Exists
      serviceAccountName: kube-network-policies
      containers:
        - name: kube-network-policies
          image: registry.k8s.io/networking/kube-network-policies:v0.8.0
          command:
            - /bin/netpol
          args:
            - --hostname-override=$(NODE_NAME)
            - --nfqueue-id=98
            - --disable-nri
            - --metrics-bind-address=127.0.0.1:9080
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          resources:
            requests:
              cpu: 50m
              memory: 50Mi
          securityContext:
            capabilities:
              add:
                - NET_ADMIN
END
  echo "status $?")
fi
case $said in
  'status 0') echo 'matches' ;;
  *'status 1') printf '%s\n' "$said" | grep -v -e '^diff ' -e '^--- ' -e '^+++ ' -e '^@@' -e '^status 1$' ;;
  *) echo 'missing, or the API server does not answer' ;;
esac
}
want_6=matches
again_6='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_6() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl apply --server-side --field-manager=landfall --force-conflicts -f - <<'END'
apiVersion: v1
kind: Namespace
metadata:
  name: kube-flannel
  labels:
    k8s-app: flannel
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: flannel
  labels:
    k8s-app: flannel
rules:
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - get
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - nodes/status
    verbs:
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: flannel
  labels:
    k8s-app: flannel
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: flannel
subjects:
  - kind: ServiceAccount
    name: flannel
    namespace: kube-flannel
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: flannel
  namespace: kube-flannel
  labels:
    k8s-app: flannel
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kube-flannel-cfg
  namespace: kube-flannel
  labels:
    k8s-app: flannel
    tier: node
    app: flannel
data:
  cni-conf.json: |
    {
      "name": "cbr0",
      "cniVersion": "1.0.0",
      "plugins": [
        {
          "type": "flannel",
          "delegate": {
            "hairpinMode": true,
            "isDefaultGateway": true
          }
        },
        {
          "type": "portmap",
          "capabilities": {
            "portMappings": true
          }
        }
      ]
    }
  net-conf.json: |
    {
      "Network": "10.244.0.0/16",
      "EnableNFTables": false,
      "Backend": {
        "Type": "vxlan",
        "MTU": 1500
      }
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-flannel-ds
  namespace: kube-flannel
  labels:
    k8s-app: flannel
    tier: node
    app: flannel
spec:
  selector:
    matchLabels:
      app: flannel
  template:
    metadata:
      labels:
        tier: node
        app: flannel
    spec:
      nodeSelector:
        kubernetes.io/os: linux
      hostNetwork: true
      priorityClassName: system-node-critical
      tolerations:
        - operator: Exists
          effect: NoSchedule
      serviceAccountName: flannel
      initContainers:
        - name: install-cni-plugin
          image: ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3
          command:
            - cp
          args:
            - -f
            - /flannel
            - /opt/cni/bin/flannel
          volumeMounts:
            - name: cni-plugin
              mountPath: /opt/cni/bin
        - name: install-cni
          image: ghcr.io/flannel-io/flannel:v0.28.10
          command:
            - /opt/bin/install-conf
          args:
            - /etc/kube-flannel/cni-conf.json
            - /etc/cni/net.d/10-flannel.conflist
          volumeMounts:
            - name: cni
              mountPath: /etc/cni/net.d
            - name: flannel-cfg
              mountPath: /etc/kube-flannel/
      containers:
        - name: kube-flannel
          image: ghcr.io/flannel-io/flannel:v0.28.10
          command:
            - /opt/bin/flanneld
          args:
            - --ip-masq
            - --kube-subnet-mgr
            - --healthz-port=8081
            - --iface=$(NODE_ADDRESS)
          ports:
            - name: healthz
              containerPort: 8081
              protocol: TCP
          livenessProbe:
            httpGet:
              path: /healthz
              port: healthz
            initialDelaySeconds: 10
            periodSeconds: 30
          readinessProbe:
            httpGet:
              path: /readyz
              port: healthz
            periodSeconds: 2
          resources:
            requests:
              cpu: 100m
              memory: 50Mi
          securityContext:
            privileged: false
            capabilities:
              add:
                - NET_ADMIN
                - NET_RAW
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: NODE_ADDRESS
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: EVENT_QUEUE_DEPTH
              value: "5000"
            - name: CONT_WHEN_CACHE_NOT_READY
              value: "false"
          volumeMounts:
            - name: run
              mountPath: /run/flannel
            - name: flannel-cfg
              mountPath: /etc/kube-flannel/
            - name: xtables-lock
              mountPath: /run/xtables.lock
      volumes:
        - name: run
          hostPath:
            path: /run/flannel
        - name: cni-plugin
          hostPath:
            path: /opt/cni/bin
        - name: cni
          hostPath:
            path: /etc/cni/net.d
        - name: flannel-cfg
          configMap:
            name: kube-flannel-cfg
        - name: xtables-lock
          hostPath:
            path: /run/xtables.lock
            type: FileOrCreate
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kube-network-policies
  namespace: kube-flannel
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: landfall:kube-network-policies
rules:
  - apiGroups:
      - ""
    resources:
      - pods
      - namespaces
    verbs:
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: landfall:kube-network-policies
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: landfall:kube-network-policies
subjects:
  - kind: ServiceAccount
    name: kube-network-policies
    namespace: kube-flannel
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-network-policies
  namespace: kube-flannel
spec:
  selector:
    matchLabels:
      app: kube-network-policies
  template:
    metadata:
      labels:
        app: kube-network-policies
    spec:
      nodeSelector:
        kubernetes.io/os: linux
      hostNetwork: true
      priorityClassName: system-node-critical
      tolerations:
        - operator: Exists
      serviceAccountName: kube-network-policies
      containers:
        - name: kube-network-policies
          image: registry.k8s.io/networking/kube-network-policies:v0.8.0
          command:
            - /bin/netpol
          args:
            - --hostname-override=$(NODE_NAME)
            - --nfqueue-id=98
            - --disable-nri
            - --metrics-bind-address=127.0.0.1:9080
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          resources:
            requests:
              cpu: 50m
              memory: 50Mi
          securityContext:
            capabilities:
              add:
                - NET_ADMIN
END
}

# ── 7 control-plane/serving: Approve kubelet's certificate
# For kubectl logs and kubectl exec, the API server connects to kubelet on the node. Only a certificate signed by the CA of the cluster proves that it has reached the right node.
read_7() {
probe served_certificate
}
want_7='signed by the cluster'
make_7() {
now() {
  if ! [ -e /var/lib/kubelet/pki/kubelet-server-current.pem ]; then echo 'none yet'
elif said=$(openssl verify -CAfile /etc/kubernetes/pki/ca.crt -purpose sslserver -verify_hostname cp-0 -verify_ip 10.0.0.11 /var/lib/kubelet/pki/kubelet-server-current.pem 2>&1); then echo 'signed by the cluster'
else printf '%s\n' "$said" | sed -n 's/^error [0-9]* at 0 depth lookup: *//p' | grep . || echo 'it cannot be read'; fi
}
tries=0
until /usr/local/sbin/landfall-approve list 2>/dev/null | grep -qxF cp-0 || [ "$(now)" = 'signed by the cluster' ] || [ "$tries" -ge 60 ]; do
  tries=$((tries + 1)); sleep 1
done
/usr/local/sbin/landfall-approve
}

# ── 8 network/conflist: Use the configuration of the network plugin
# The runtime uses the first file in /etc/cni/net.d. If that is not the one of flannel, pods get addresses outside the pod network, and pods on different nodes cannot reach each other.
read_8() {
first=$(ls /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json 2>/dev/null | sort | head -n 1)
if [ "$first" != /etc/cni/net.d/10-flannel.conflist ]; then echo "${first:-none}"
elif cmp -s - /etc/cni/net.d/10-flannel.conflist <<'END'
{
  "name": "cbr0",
  "cniVersion": "1.0.0",
  "plugins": [
    {
      "type": "flannel",
      "delegate": {
        "hairpinMode": true,
        "isDefaultGateway": true
      }
    },
    {
      "type": "portmap",
      "capabilities": {
        "portMappings": true
      }
    }
  ]
}
END
then echo '/etc/cni/net.d/10-flannel.conflist, as flannel wrote it'
else echo '/etc/cni/net.d/10-flannel.conflist, changed since flannel wrote it'; fi
}
want_8='/etc/cni/net.d/10-flannel.conflist, as flannel wrote it'
make_8() {
case $(ls /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json 2>/dev/null | sort | head -n 1) in '' | /etc/cni/net.d/10-flannel.conflist) ;; *) exit 1 ;; esac
ready() {
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-flannel get pods -l app=flannel --field-selector spec.nodeName=cp-0 \
    -o 'jsonpath={range .items[?(@.status.containerStatuses[0].ready==true)]}{.metadata.name} {end}'
}
# When many nodes join at once, the API server may answer late. A request that timed out counts as twelve tries.
seek() { pods=$(ready) || { pods=; tries=$((tries + 12)); }; }
# Just after a restart of the runtime, a pod that has already written the file is not ready, like one that has yet to write it.
tries=0; seek
while [ -z "$pods" ] && [ "$tries" -lt 150 ] && ! [ -e /etc/cni/net.d/10-flannel.conflist ]; do tries=$((tries + 1)); sleep 0.4; seek; done
if [ -n "$pods" ]; then timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-flannel delete pod $pods --wait=false
else
  echo 'the pod that writes the file is starting'
  # kubelet tries a pod that started too early again only after 10 to 15 seconds, but starts a new pod at once.
  tries=0
  while [ -e /etc/cni/net.d/10-flannel.conflist ] && ! [ -e /run/flannel/subnet.env ] && [ "$tries" -lt 100 ]; do tries=$((tries + 1)); sleep 0.2; done
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete pod -l k8s-app=kube-dns --field-selector status.phase=Pending --wait=false
fi
}

# ── 9 network/loaded: Load the network plugin into CRI-O
# CRI-O loads the configuration of the plugin only when it changes. If the programs of the plugin cannot start at that moment, the node stays NotReady, even after the cause is gone.
read_9() {
probe runtime_conditions | grep '^NetworkReady ' || echo 'no answer'
}
want_9='NetworkReady true'
make_9() {
# A new file in the folder makes the runtime load all files again.
: >/etc/cni/net.d/.landfall
rm -f /etc/cni/net.d/.landfall
tries=0
until timeout 10 crictl info -o go-template --template '{{range .status.conditions}}{{.type}} {{.status}}{{"\n"}}{{end}}' | grep -qx 'NetworkReady true'; do
  tries=$((tries + 1))
  if [ "$tries" -gt 10 ]; then systemctl restart crio; break; fi
  sleep 0.5
done
}

# ── 10 network/bridge: Connect the pods to the bridge
# Pods reach the network through the bridge cni0, which flannel creates only with the first pod. If the bridge is deleted, stopped or gets another address, the pods keep running, but nothing can reach them.
read_10() {
found=$({
  link=$(ip -o link show dev cni0 2>/dev/null) || :
has=$(ip -o -4 address show dev cni0 2>/dev/null | awk '{ print $4; exit }')
share=$(sed -n 's/^FLANNEL_SUBNET=//p' /run/flannel/subnet.env 2>/dev/null) || :
case $link in
  '') ;;
  *,UP,* | *,UP'>'*) if [ -n "$share" ] && [ "$has" != "$share" ]; then echo "the bridge has the address ${has:-none}, flannel's is $share"; fi ;;
  *) echo 'the bridge is down' ;;
esac
  {
    alone=$(ip -o link show type veth 2>/dev/null | grep -E ': veth[0-9a-f]{8}@' | grep -v ' master cni0 ' | sed -n 's/.* link-netns \([^ ]*\).*/\1/p')
if [ -n "$alone" ]; then
  crictl pods --state ready -q | while read -r id; do
    said=$(crictl inspectp -o go-template --template '{{.status.metadata.namespace}}/{{.status.metadata.name}}{{range .info.runtimeSpec.linux.namespaces}}{{with index . "path"}} {{.}}{{end}}{{end}}' "$id") || continue
    for name in $alone; do
      case "$said " in *"/$name "*) echo "$id ${said%% *}" ;; esac
    done
  done
fi
  } | sed 's/^[^ ]* \(.*\)/\1 is not connected to the bridge/' | sort
})
echo "$found" | sed 's/^$/all connected/'
}
want_10='all connected'
make_10() {
wrong=$(
  link=$(ip -o link show dev cni0 2>/dev/null) || :
has=$(ip -o -4 address show dev cni0 2>/dev/null | awk '{ print $4; exit }')
share=$(sed -n 's/^FLANNEL_SUBNET=//p' /run/flannel/subnet.env 2>/dev/null) || :
case $link in
  '') ;;
  *,UP,* | *,UP'>'*) if [ -n "$share" ] && [ "$has" != "$share" ]; then echo "the bridge has the address ${has:-none}, flannel's is $share"; fi ;;
  *) echo 'the bridge is down' ;;
esac
)
if [ -n "$wrong" ]; then ip link delete cni0; fi
# kubelet creates a new sandbox for a stopped pod, and connects it to the bridge.
{
  alone=$(ip -o link show type veth 2>/dev/null | grep -E ': veth[0-9a-f]{8}@' | grep -v ' master cni0 ' | sed -n 's/.* link-netns \([^ ]*\).*/\1/p')
if [ -n "$alone" ]; then
  crictl pods --state ready -q | while read -r id; do
    said=$(crictl inspectp -o go-template --template '{{.status.metadata.namespace}}/{{.status.metadata.name}}{{range .info.runtimeSpec.linux.namespaces}}{{with index . "path"}} {{.}}{{end}}{{end}}' "$id") || continue
    for name in $alone; do
      case "$said " in *"/$name "*) echo "$id ${said%% *}" ;; esac
    done
  done
fi
} | while read -r id name; do
  echo "$name is restarted"
  crictl --timeout 60s stopp "$id" >/dev/null || crictl --timeout 60s stopp "$id" >/dev/null
done
}

# ── 11 network/service-rules: Restore the rules of kube-proxy
# The address of a Service exists only in the rules that kube-proxy writes on each node. "nft flush ruleset", or a firewall script that uses it, deletes these rules, and kube-proxy restores them only after an hour. Until then no Service answers on this node, DNS and 10.96.0.1 included.
read_11() {
ask_proxy() { timeout 2 bash -c 'exec 3<>/dev/tcp/127.0.0.1/10249 && printf "GET %s HTTP/1.0\r\n\r\n" "$0" >&3 && cat <&3' "$1" 2>/dev/null; }
# A connection is cheap, while nft would read the rules of all Services. So the rules are read only when it fails.
# While the only API server restarts, its Service has no endpoints, and its rule is in another place.
written() {
  if timeout 1 bash -c ': </dev/tcp/$0/443' 10.96.0.1 2>/dev/null; then return; fi
  case $(ask_proxy /proxyMode | tail -n 1) in
    iptables) { nft list chain ip nat KUBE-SERVICES; nft list chain ip filter KUBE-SERVICES; } 2>/dev/null | grep -qF 10.96.0.1 ;;
    ipvs) ip -o -4 address show dev kube-ipvs0 2>/dev/null | grep -qF ' 10.96.0.1/' ;;
    *)
      nft list chain ip kube-proxy nat-prerouting 2>/dev/null | grep -q 'jump services' &&
        { nft get element ip kube-proxy service-ips '{ 10.96.0.1 . tcp . 443 }' || nft get element ip kube-proxy no-endpoint-services '{ 10.96.0.1 . tcp . 443 }'; } >/dev/null 2>&1 ;;
  esac
}
# kube-proxy has just started and is about to write them. Another step checks that it runs.
has_written() {
  ask_proxy /metrics | grep -q '^kubeproxy_sync_proxy_rules_last_timestamp_seconds.* [1-9]' ||
    [ "$(ps -o etimes= -C kube-proxy | sort -n | head -n 1 | grep . || echo 0)" -ge 30 ]
}
if ! written && has_written; then echo 'gone: this node cannot reach 10.96.0.1'; else echo written; fi
}
want_11=written
make_11() {
ask_proxy() { timeout 2 bash -c 'exec 3<>/dev/tcp/127.0.0.1/10249 && printf "GET %s HTTP/1.0\r\n\r\n" "$0" >&3 && cat <&3' "$1" 2>/dev/null; }
# A connection is cheap, while nft would read the rules of all Services. So the rules are read only when it fails.
# While the only API server restarts, its Service has no endpoints, and its rule is in another place.
written() {
  if timeout 1 bash -c ': </dev/tcp/$0/443' 10.96.0.1 2>/dev/null; then return; fi
  case $(ask_proxy /proxyMode | tail -n 1) in
    iptables) { nft list chain ip nat KUBE-SERVICES; nft list chain ip filter KUBE-SERVICES; } 2>/dev/null | grep -qF 10.96.0.1 ;;
    ipvs) ip -o -4 address show dev kube-ipvs0 2>/dev/null | grep -qF ' 10.96.0.1/' ;;
    *)
      nft list chain ip kube-proxy nat-prerouting 2>/dev/null | grep -q 'jump services' &&
        { nft get element ip kube-proxy service-ips '{ 10.96.0.1 . tcp . 443 }' || nft get element ip kube-proxy no-endpoint-services '{ 10.96.0.1 . tcp . 443 }'; } >/dev/null 2>&1 ;;
  esac
}
# kubelet restarts kube-proxy at once, and kube-proxy then writes all rules.
crictl pods --name '^kube-proxy-' --state ready -q | while read -r id; do crictl --timeout 60s stopp "$id" >/dev/null; done
tries=0
until written; do
  tries=$((tries + 1))
  if [ "$tries" -gt 150 ]; then echo 'kube-proxy was restarted and has written no rules'; exit 1; fi
  sleep 0.4
done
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
given=/run/landfall/runs/RUN/network/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/network/stop; stop=${stop:-$tmp/stop}
say landfall 1 11
step 1 make 30
step 2 make 30
step 3 make 30
step 4 make 60
step 5 check 0
step 6 make 30
step 7 make 120
step 8 make 180
step 9 make 20
step 10 make 30
step 11 make 0
say end
}
main
