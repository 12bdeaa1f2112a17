#!/bin/sh
# harbour · cp-0 · Enable the metrics API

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

probe_overview() {
[ "$(probe api)" = ok ] || return 0
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes,daemonsets,deployments,namespaces,certificatesigningrequests -A -o jsonpath='{range .items[?(@.kind=="Node")]}node|{.metadata.name}|{.status.addresses[?(@.type=="InternalIP")].address}|{.status.nodeInfo.kubeletVersion}|{.status.conditions[?(@.type=="Ready")].status}|{.spec.taints[?(@.key=="node-role.kubernetes.io/control-plane")].effect}|{.metadata.labels}|{.status.conditions[?(@.type=="Ready")].message}{"\n"}{end}{range .items[?(@.kind=="DaemonSet")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Deployment")]}rollout|{.metadata.namespace}/{.kind}/{.metadata.name}|{.metadata.generation}|{.status.observedGeneration}|{.status.desiredNumberScheduled}{.status.replicas}|{.status.updatedNumberScheduled}{.status.updatedReplicas}|{.status.numberReady}{.status.readyReplicas}{"\n"}{end}{range .items[?(@.kind=="Namespace")]}namespace|{.metadata.name}|{.metadata.deletionTimestamp}|{.metadata.uid}{"\n"}{end}{range .items[?(@.kind=="CertificateSigningRequest")]}request|{.spec.signerName}|{.spec.username}|{.status.conditions[*].type}{"\n"}{end}'
}

probe_rollouts() {
probe overview | sed -n 's/^rollout|//p'
}

probe_hindrances() {
[ "$(probe api)" = ok ] || return 0
found=$({
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes -o jsonpath='{range .items[*]}{.metadata.name}:{range .spec.taints[*]} {.key}{end}{"\n"}{end}' | paste -sd ';'
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get events -A --field-selector type=Warning --sort-by=.lastTimestamp -o 'jsonpath={range .items[*]}{.involvedObject.namespace}/{.involvedObject.name}|{.message}{"\n"}{end}'
  echo 'the pods'
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get pods -A -o 'jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.labels.app}{.metadata.labels.k8s-app}|{.metadata.namespace}/{.metadata.name}|{.status.conditions[?(@.type=="Ready")].status}|{.status.conditions[?(@.type=="PodScheduled")].message}{range .status.initContainerStatuses[*]}{.state.waiting.reason} {.state.waiting.message} {end}{range .status.containerStatuses[*]}{.state.waiting.reason} {.state.waiting.message} {end}|{range .status.initContainerStatuses[?(@.ready==false)]}{.name}={.state.terminated.exitCode}{.lastState.terminated.exitCode} {end}{range .status.containerStatuses[?(@.ready==false)]}{.name}={.state.terminated.exitCode}{.lastState.terminated.exitCode} {end}{"\n"}{end}'
} | awk -F '|' '
  NR == 1 { taints = $0; next }
  $0 == "the pods" { pods = 1; next }
  !pods { if (NF > 1) last[$1] = substr($0, length($1) + 2); next }
  NF > 3 && $3 != "True" {
    words = $4; gsub(/ +/, " ", words); sub(/^ /, "", words); sub(/ $/, "", words)
    # A reason without a message, such as ContainerCreating, does not help.
    if (words ~ /^[A-Za-z ]*$/) words = last[$2]
    if (words ~ /untolerated taint[(]s[)]/) words = words " (taints of " taints ")"
    if (words != "") print $1 "|" substr(words, 1, 600)
    n = split($5, containers, " ")
    for (i = 1; i <= n; i++) if ($2 ~ /^(kube-system|kube-flannel|calico-system|tigera-operator|metallb-system|cert-manager|traefik)[/]/ && split(containers[i], part, "=") && part[2] != "") print "ended|" $1 "|" $2 "|" part[1]
  }')
printf '%s\n' "$found" | sed -n 's/^ended|//p' | head -n 4 | while IFS='|' read -r app pod container; do
  { timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl logs -n "${pod%%/*}" "${pod#*/}" -c "$container" --tail 40 --previous 2>/dev/null || timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl logs -n "${pod%%/*}" "${pod#*/}" -c "$container" --tail 40 2>/dev/null; } </dev/null |
    awk -v head='log of '"$container"': ' '
    { last = $0 }
    tolower($0) ~ /error|fatal|panic|fail|cannot|unable|denied|unknown|refused|not defined/ { before = said; said = $0 }
    END { if (before != "") print head before; if (said != "") print head said; else if (last != "") print head last }' | cut -c 1-900 | sed "s#^#$app|#"
done
printf '%s\n' "$found" | grep -v '^ended|' | sort -u
}

probe_metrics_server() {
[ "$(probe api)" = ok ] || return 0
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get apiservice/v1beta1.metrics.k8s.io secret/metrics-server-tls --ignore-not-found -o 'go-template={{range .items}}{{.kind}}|{{with .metadata.labels}}{{index . "app.kubernetes.io/managed-by"}}{{end}}|{{with .data}}{{index . "tls.crt"}}{{end}}{{with .spec}}{{.caBundle}}{{end}}{{"\n"}}{{end}}' && echo answered
}

# ── 1 metrics-server/ready: Wait for the first metrics
# While a registered API does not answer, no namespace can be deleted. So metrics-server must run before it is registered.
read_1() {
case $(probe metrics_server) in
  *'APIService|landfall|'*answered) is_done=yes ;;
  *'APIService|'*answered) is_done=yes ;;
  *answered) is_done=no ;;
  *) is_done= ;;
esac
if [ "$is_done" = yes ]; then echo 'all ready'
elif [ -z "$is_done" ]; then echo 'the API server does not answer'
else
  said=$(probe rollouts | awk -F '|' -v what=kube-system/Deployment/metrics-server '
  $1 != what { next }
  { seen = 1; if ($2 == $3 && $4 + 0 > 0 && $5 + 0 == $4 && $6 + 0 == $4) print "all ready"; else print $6 + 0 " of " $4 + 0 " ready" }
  END { if (!seen) print "not there" }')
echo "$said"
case $said in *' of '*) probe hindrances | sed -n 's#^kube-system/metrics-server|##p' ;; esac
fi
}
want_1='all ready'

# ── 2 metrics-server/registered: Register the metrics API
# kubectl top and autoscalers ask the API server. An APIService tells it to pass these requests on to metrics-server.
read_2() {
case $(probe metrics_server) in
  *'APIService|landfall|'*answered) is_done=no ;;
  *'APIService|'*answered) is_done=yes ;;
  *answered) is_done=no ;;
  *) is_done= ;;
esac
if [ "$is_done" = yes ]; then echo registered
elif [ -z "$is_done" ]; then echo 'the API server does not answer'
else
  if probe metrics_server | grep -qxF "APIService|landfall|$(probe metrics_server | sed -n 's/^Secret|landfall|//p')"; then echo registered; else echo 'missing, or with another certificate'; fi
fi
}
want_2=registered
again_2='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_2() {
printf '{"apiVersion":"apiregistration.k8s.io/v1","kind":"APIService","metadata":{"name":"v1beta1.metrics.k8s.io","labels":{"k8s-app":"metrics-server","app.kubernetes.io/managed-by":"landfall"}},"spec":{"group":"metrics.k8s.io","version":"v1beta1","service":{"name":"metrics-server","namespace":"kube-system"},"caBundle":"%s","groupPriorityMinimum":100,"versionPriority":100}}' "$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get secret metrics-server-tls -o 'jsonpath={.data.tls\.crt}')" | timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl apply --server-side --field-manager=landfall --force-conflicts -f -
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
given=/run/landfall/runs/RUN/metrics-api/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/metrics-api/stop; stop=${stop:-$tmp/stop}
say landfall 1 2
step 1 check 240
step 2 make 30
say end
}
main
