#!/bin/sh
# harbour · cp-0 · Write the files of the API server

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

# ── 1 settings/no-trial: Take back an interrupted change of flags
# Landfall keeps the old manifest until a component works with its new flags. If the host fails in between, the component may never start with them, and no later step could use the API server.
read_1() {
ls /var/lib/landfall/working-manifests/*.yaml 2>/dev/null || echo none
}
want_1=none
make_1() {
mv -f /var/lib/landfall/working-manifests/*.yaml /etc/kubernetes/manifests
}

# ── 2 settings/audit-policy: Write the audit policy
# Without an audit log, you cannot find out who deleted an object or read a Secret. The policy leaves out health checks, heartbeats and routine reads of controllers, which would fill the log within hours.
read_2() {
{ stat -c '%04a %U:%G' /etc/kubernetes/landfall/apiserver/audit-e2dd9aac.yaml && cat /etc/kubernetes/landfall/apiserver/audit-e2dd9aac.yaml; } 2>/dev/null || echo absent
}
want_2='0600 root:root
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages:
  - RequestReceived
omitManagedFields: true
rules:
  - level: None
    nonResourceURLs:
      - /healthz*
      - /livez*
      - /readyz*
      - /version
      - /metrics
      - /api*
      - /openapi*
  - level: None
    users:
      - system:apiserver
      - system:kube-controller-manager
      - system:kube-scheduler
    verbs:
      - get
      - list
      - watch
  - level: Metadata
    resources:
      - group: ""
        resources:
          - secrets
          - pods/exec
          - pods/attach
          - pods/portforward
          - nodes/proxy
  - level: None
    userGroups:
      - system:nodes
      - system:serviceaccounts
    verbs:
      - get
      - list
      - watch
  - level: None
    userGroups:
      - system:nodes
    resources:
      - group: ""
        resources:
          - nodes/status
          - pods/status
  - level: None
    verbs:
      - get
      - create
      - update
      - patch
    resources:
      - group: ""
        resources:
          - events
      - group: events.k8s.io
      - group: coordination.k8s.io
      - group: authentication.k8s.io
        resources:
          - tokenreviews
      - group: authorization.k8s.io
        resources:
          - subjectaccessreviews
  - level: Request
    verbs:
      - create
      - update
      - patch
    resources:
      - group: rbac.authorization.k8s.io
  - level: Metadata'
make_2() {
mkdir -p /etc/kubernetes/landfall/apiserver
umask 077
cat >/etc/kubernetes/landfall/apiserver/.audit-e2dd9aac.yaml.landfall <<'END'
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages:
  - RequestReceived
omitManagedFields: true
rules:
  - level: None
    nonResourceURLs:
      - /healthz*
      - /livez*
      - /readyz*
      - /version
      - /metrics
      - /api*
      - /openapi*
  - level: None
    users:
      - system:apiserver
      - system:kube-controller-manager
      - system:kube-scheduler
    verbs:
      - get
      - list
      - watch
  - level: Metadata
    resources:
      - group: ""
        resources:
          - secrets
          - pods/exec
          - pods/attach
          - pods/portforward
          - nodes/proxy
  - level: None
    userGroups:
      - system:nodes
      - system:serviceaccounts
    verbs:
      - get
      - list
      - watch
  - level: None
    userGroups:
      - system:nodes
    resources:
      - group: ""
        resources:
          - nodes/status
          - pods/status
  - level: None
    verbs:
      - get
      - create
      - update
      - patch
    resources:
      - group: ""
        resources:
          - events
      - group: events.k8s.io
      - group: coordination.k8s.io
      - group: authentication.k8s.io
        resources:
          - tokenreviews
      - group: authorization.k8s.io
        resources:
          - subjectaccessreviews
  - level: Request
    verbs:
      - create
      - update
      - patch
    resources:
      - group: rbac.authorization.k8s.io
  - level: Metadata
END
chmod 0600 /etc/kubernetes/landfall/apiserver/.audit-e2dd9aac.yaml.landfall
chown root:root /etc/kubernetes/landfall/apiserver/.audit-e2dd9aac.yaml.landfall
sync /etc/kubernetes/landfall/apiserver/.audit-e2dd9aac.yaml.landfall
mv -fT /etc/kubernetes/landfall/apiserver/.audit-e2dd9aac.yaml.landfall /etc/kubernetes/landfall/apiserver/audit-e2dd9aac.yaml
}

# ── 3 settings/existing-namespaces: Let existing namespaces keep privileged pods
# The default for Pod Security applies to all namespaces without a label. Without this step, a running workload that needs the host would get no new pod after its next restart.
read_3() {
if [ -e /etc/kubernetes/manifests/kube-apiserver.yaml ] && ! grep -q -e --admission-control-config-file= /etc/kubernetes/manifests/kube-apiserver.yaml; then
  [ "$(probe api)" = ok ] && timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get namespaces -l '!pod-security.kubernetes.io/enforce' -o name || echo 'the API server does not answer'
fi | grep . || echo 'none to label'
}
want_3='none to label'
again_3='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_3() {
timeout 600 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl label namespaces -l '!pod-security.kubernetes.io/enforce' pod-security.kubernetes.io/enforce=privileged
}

# ── 4 settings/pod-security: Write the default for Pod Security
# By default, a pod in any namespace can be privileged or mount the disk of its host. The right to create a pod then gives root access to the nodes. A label on a namespace overrides this default.
read_4() {
{ stat -c '%04a %U:%G' /etc/kubernetes/landfall/apiserver/admission-3b8aa738.yaml && cat /etc/kubernetes/landfall/apiserver/admission-3b8aa738.yaml; } 2>/dev/null || echo absent
}
want_4='0600 root:root
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults:
        enforce: baseline
        warn: baseline
      exemptions:
        namespaces:
          - kube-system
          - longhorn-system
          - metallb-system
          - openebs
          - rook-ceph'
make_4() {
mkdir -p /etc/kubernetes/landfall/apiserver
umask 077
cat >/etc/kubernetes/landfall/apiserver/.admission-3b8aa738.yaml.landfall <<'END'
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults:
        enforce: baseline
        warn: baseline
      exemptions:
        namespaces:
          - kube-system
          - longhorn-system
          - metallb-system
          - openebs
          - rook-ceph
END
chmod 0600 /etc/kubernetes/landfall/apiserver/.admission-3b8aa738.yaml.landfall
chown root:root /etc/kubernetes/landfall/apiserver/.admission-3b8aa738.yaml.landfall
sync /etc/kubernetes/landfall/apiserver/.admission-3b8aa738.yaml.landfall
mv -fT /etc/kubernetes/landfall/apiserver/.admission-3b8aa738.yaml.landfall /etc/kubernetes/landfall/apiserver/admission-3b8aa738.yaml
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
given=/run/landfall/runs/RUN/api-files/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/api-files/stop; stop=${stop:-$tmp/stop}
say landfall 1 4
step 1 make 0
step 2 make 0
step 3 make 30
step 4 make 0
say end
}
main
