#!/bin/sh
# harbour · cp-0 · Start the container runtime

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

probe_kubeadm_images() {
kubeadm config images list --kubernetes-version v1.36.3 2>/dev/null
}

probe_runtime_conditions() {
timeout 10 crictl info -o go-template --template '{{range .status.conditions}}{{.type}} {{.status}}{{"\n"}}{{end}}'
}

# ── 1 runtime/packaged-units: Use the systemd units of the packages
# systemd prefers files in /etc/systemd/system to those of the packages. Old kubeadm packages left such a file for kubelet. With it, kubelet gets flags that no longer exist, or does not read its configuration, and stops after each start.
read_1() {
{ for unit in kubelet crio; do
  if [ "$(readlink /etc/systemd/system/"$unit.service")" = /dev/null ]; then echo /etc/systemd/system/"$unit.service"; fi
done
for file in /etc/systemd/system/kubelet.service /etc/systemd/system/kubelet.service.d/*.conf; do
  # Without this variable, kubelet does not get the flags that kubeadm has set for the node.
  if grep -qs '^ExecStart=.' "$file" && ! grep -q KUBELET_KUBEADM_ARGS "$file"; then echo "$file"; fi
done; } | grep . || echo 'nothing hides them'
}
want_1='nothing hides them'
make_1() {
{ for unit in kubelet crio; do
  if [ "$(readlink /etc/systemd/system/"$unit.service")" = /dev/null ]; then echo /etc/systemd/system/"$unit.service"; fi
done
for file in /etc/systemd/system/kubelet.service /etc/systemd/system/kubelet.service.d/*.conf; do
  # Without this variable, kubelet does not get the flags that kubeadm has set for the node.
  if grep -qs '^ExecStart=.' "$file" && ! grep -q KUBELET_KUBEADM_ARGS "$file"; then echo "$file"; fi
done; } | while read -r file; do
  mkdir -p /var/lib/landfall/hiding-units"$(dirname "$file")"
  mv -fT "$file" /var/lib/landfall/hiding-units"$file"
  echo "$file was moved to "/var/lib/landfall/hiding-units
done
systemctl daemon-reload
systemctl try-restart kubelet 2>/dev/null || :
}

# ── 2 runtime/no-stray-networks: Remove leftover network configurations
# The runtime uses the first file in /etc/cni/net.d, even if another program left it there. The node then becomes Ready before the network plugin runs, and pods get addresses that other nodes cannot reach.
read_2() {
found=$({ ls /etc/cni/net.d/100-crio-bridge.conf /etc/cni/net.d/100-crio-bridge.conflist /etc/cni/net.d/10-crio-bridge.conf /etc/cni/net.d/10-crio-bridge.conflist /etc/cni/net.d/200-loopback.conf /etc/cni/net.d/200-loopback.conflist /etc/cni/net.d/87-podman-bridge.conflist 2>/dev/null; find /etc/cni/net.d -maxdepth 1 '(' -name '*.conf' -o -name '*.conflist' -o -name '*.json' ')' '!' -name 10-flannel.conflist '!' -name 100-crio-bridge.conf '!' -name 100-crio-bridge.conflist '!' -name 10-crio-bridge.conf '!' -name 10-crio-bridge.conflist '!' -name 200-loopback.conf '!' -name 200-loopback.conflist '!' -name 87-podman-bridge.conflist 2>/dev/null; } | sort -u)
echo "$found" | sed 's/^$/none/'
}
want_2=none
make_2() {
rm -f /etc/cni/net.d/100-crio-bridge.conf /etc/cni/net.d/100-crio-bridge.conflist /etc/cni/net.d/10-crio-bridge.conf /etc/cni/net.d/10-crio-bridge.conflist /etc/cni/net.d/200-loopback.conf /etc/cni/net.d/200-loopback.conflist /etc/cni/net.d/87-podman-bridge.conflist
}

# ── 3 runtime/programs: Remove CRI-O settings for missing programs
# An old CRI-O package left a file that names a runc which no longer exists. CRI-O does not start with this file. The current package configures its own programs.
read_3() {
gone=$(sed -n 's/^[[:space:]]*runtime_path *= *"\([^"]*\)".*/\1/p' /etc/crio/crio.conf /etc/crio/crio.conf.d/*.conf 2>/dev/null |
  sort -u | while read -r path; do [ -e "$path" ] || echo "$path is not there"; done)
echo "$gone" | sed 's/^$/all there/'
}
want_3='all there'
make_3() {
rm -f /etc/crio/crio.conf.d/01-crio-runc.conf
}

# ── 4 runtime/state-folder: Create the state folder of CRI-O
# CRI-O saves there how it was stopped. At its next start, this tells it whether to clean up containers. Old packages did not create the folder, and CRI-O reports missing files.
read_4() {
if [ -d /var/lib/crio ]; then echo there; else echo absent; fi
}
want_4=there
make_4() {
mkdir -p /var/lib/crio
}

# ── 5 runtime/pause-image: Set the pause image for CRI-O
# Each pod has a pause container, which keeps its network. The default images of CRI-O and kubeadm can differ. Then a second image is pulled, which fails without internet access, and one of the two is deleted as unused.
read_5() {
asked=$(probe kubeadm_images | grep '/pause:')
has=$(sed -n 's/^pause_image = "\(.*\)"$/\1/p' /etc/crio/crio.conf.d/20-landfall.conf 2>/dev/null)
if [ -z "$asked" ]; then echo 'kubeadm does not report its pause image'
elif [ "$has" = "$asked" ]; then echo 'the pause image of kubeadm'
else echo "kubeadm uses $asked, the file sets $has"; fi
}
want_5='the pause image of kubeadm'
make_5() {
asked=$(probe kubeadm_images | grep '/pause:')
mkdir -p /etc/crio/crio.conf.d
printf '# Written by Landfall: the image kubeadm expects.\n[crio.image]\npause_image = "%s"\n' "$asked" >/etc/crio/crio.conf.d/.20-landfall.conf.landfall
sync /etc/crio/crio.conf.d/.20-landfall.conf.landfall
mv -fT /etc/crio/crio.conf.d/.20-landfall.conf.landfall /etc/crio/crio.conf.d/20-landfall.conf
}

# ── 6 runtime/crictl: Configure crictl for CRI-O
# crictl shows the containers of a node even when the API server does not answer. Without this setting, it tries one socket after another and is slow to fail.
read_6() {
sed -n 's/^runtime-endpoint: *//p' /etc/crictl.yaml 2>/dev/null | tr -d '"' | grep . || echo 'not set'
}
want_6=unix:///var/run/crio/crio.sock
make_6() {
mkdir -p /etc
{ grep -v -e '^runtime-endpoint:' /etc/crictl.yaml 2>/dev/null || :; printf '%s\n' 'runtime-endpoint: unix:///var/run/crio/crio.sock'; } >/etc/.crictl.yaml.landfall
sync /etc/.crictl.yaml.landfall
mv -fT /etc/.crictl.yaml.landfall /etc/crictl.yaml
}

# ── 7 runtime/crio: Start and enable CRI-O
# The package installs CRI-O but does not start or enable it. Without this, no container starts on the node after a reboot. CRI-O also has to restart to read changed configuration files.
read_7() {
state=$(systemctl show -p ActiveState,UnitFileState crio | sort)
echo "$state"
started=$(systemctl show -p ExecMainStartTimestamp --value --timestamp=us+utc crio)
newer=$({ find /etc/crio /etc/containers /etc/systemd/system/crio.service.d -type f -newermt "$started"; find /usr/bin/crio -newerct "$started"; } 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "started before $newer was written"; else echo 'started after its files were written'; fi
case $state in *ActiveState=active*) [ -S /var/run/crio/crio.sock ] || echo 'its socket /var/run/crio/crio.sock is gone' ;; esac
}
want_7='ActiveState=active
UnitFileState=enabled
started after its files were written'
make_7() {
systemctl enable crio
systemctl restart crio
}

# ── 8 runtime/answers: Check that CRI-O answers
# kubelet and kubeadm use the runtime through its socket. Its systemd unit can be active while the runtime does not answer. Until the network plugin is installed, the runtime reports its network as not ready. That is expected.
read_8() {
probe runtime_conditions | grep '^RuntimeReady ' || echo 'no answer'
}
want_8='RuntimeReady true'
after_8='7 6'

# ── 9 runtime/kubelet-enabled: Start kubelet at every boot
# Without this, the pods of the node, the control plane among them, do not come back after a reboot. Until kubeadm has configured the node, kubelet stops and starts again every ten seconds. That is expected.
read_9() {
systemctl is-enabled kubelet 2>/dev/null | grep . || echo 'not there'
}
want_9=enabled
make_9() {
systemctl enable kubelet
}

# ── 10 runtime/whole-images: Replace damaged images
# After a power cut, an image that was pulled just before can have empty or truncated files. The runtime treats it as complete, and its containers crash without a line in their log. Landfall removes the image and pulls it again.
read_10() {
damaged() {
  cd /var/lib/containers/storage 2>/dev/null || return 0
wanted=$({ probe kubeadm_images; printf '%s\n' ghcr.io/flannel-io/flannel:v0.28.10 ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3; } | tr '\n' ' ')
chains=$(cat overlay-layers/layers.json overlay-images/images.json 2>/dev/null | sed 's/{"id":"/\n&/g' | awk -v wanted="$wanted" '
  function text(key, at) { at = index($0, "\"" key "\":\""); return at ? substr($0, at + length(key) + 4, 64) : "" }
  BEGIN { n = split(wanted, w, " "); for (i = 1; i <= n; i++) want[w[i]] = 1 }
  /^{"id":"/ && !/"layer":"/ { parent[text("id")] = text("parent") }
  /^{"id":"/ && /"layer":"/ {
    if (!match($0, /"names":\[[^]]*\]/)) next
    names = substr($0, RSTART + 9, RLENGTH - 10); gsub(/"/, "", names); m = split(names, name, ",")
    label = name[1]
    for (i = 1; i <= m; i++) if (name[i] in want) label = name[i]
    top[label] = text("layer")
  }
  END { for (one in top) for (layer = top[one]; layer != ""; layer = parent[layer]) print (one in want ? "ours" : "other"), one, layer }')
set --
for layer in $(printf '%s\n' "$chains" | sed -n 's/^ours .* //p' | sort -u); do
  # Some layers keep their files under other names. These cannot be compared.
  if [ -e "overlay-layers/$layer.tar-split.gz" ] && [ -d "overlay/$layer/diff" ] && ! [ -e "overlay/$layer/composefs-data" ]; then set -- "$@" "$layer"; fi
done
[ "$#" -gt 0 ] || return 0
# One call of gzip unpacks all lists. A mark separates them.
printf '\nlayer\n' | gzip >"$tmp/mark.gz"
{
  printf '%s\n' "$chains" | sed 's/^[a-z]*/image/'
  printf 'layer %s\n' "$@"
  gzip -dc $(printf "$tmp/mark.gz overlay-layers/%s.tar-split.gz " "$@") 2>"$tmp/lists" |
    sed -n -e 's/^layer$/next -/p' -e 's/^{"type":1,"name":"\([^"\\]*\)","size":\([0-9]*\),.*/file \2 \1/p'
  sed -n 's/^gzip: overlay-layers.\([0-9a-f]*\)[.].*/damaged \1/p' "$tmp/lists"
  find $(printf 'overlay/%s/diff ' "$@") -type f -printf 'there %s %p\n'
} | awk '
  { rest = substr($0, length($1) + length($2) + 3) }
  $1 == "image" { users[$3] = users[$3] " " $2 }
  $1 == "layer" { order[++layers] = $2 }
  $1 == "next" { layer = order[++at] }
  $1 == "damaged" { said[$2] = "the list of its files is damaged" }
  $1 == "file" { sub(/^([.]?\/)+/, "", rest); size["overlay/" layer "/diff/" rest] = $2; of["overlay/" layer "/diff/" rest] = layer }
  $1 == "there" { has[rest] = $2 }
  END {
    for (path in size) if (has[path] + 0 < size[path]) { name = path; sub(/^overlay\/[^\/]*\/diff/, "", name); said[of[path]] = name " has " has[path] + 0 " of " size[path] " bytes" }
    for (layer in said) { n = split(users[layer], user, " "); for (i = 1; i <= n; i++) print user[i] ": " said[layer] }
  }' | sort
}
said=$(damaged)
if [ -n "$said" ]; then printf '%s\n' "$said"; else echo 'complete, or not pulled yet'; fi
}
want_10='complete, or not pulled yet'
make_10() {
damaged() {
  cd /var/lib/containers/storage 2>/dev/null || return 0
wanted=$({ probe kubeadm_images; printf '%s\n' ghcr.io/flannel-io/flannel:v0.28.10 ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3; } | tr '\n' ' ')
chains=$(cat overlay-layers/layers.json overlay-images/images.json 2>/dev/null | sed 's/{"id":"/\n&/g' | awk -v wanted="$wanted" '
  function text(key, at) { at = index($0, "\"" key "\":\""); return at ? substr($0, at + length(key) + 4, 64) : "" }
  BEGIN { n = split(wanted, w, " "); for (i = 1; i <= n; i++) want[w[i]] = 1 }
  /^{"id":"/ && !/"layer":"/ { parent[text("id")] = text("parent") }
  /^{"id":"/ && /"layer":"/ {
    if (!match($0, /"names":\[[^]]*\]/)) next
    names = substr($0, RSTART + 9, RLENGTH - 10); gsub(/"/, "", names); m = split(names, name, ",")
    label = name[1]
    for (i = 1; i <= m; i++) if (name[i] in want) label = name[i]
    top[label] = text("layer")
  }
  END { for (one in top) for (layer = top[one]; layer != ""; layer = parent[layer]) print (one in want ? "ours" : "other"), one, layer }')
set --
for layer in $(printf '%s\n' "$chains" | sed -n 's/^ours .* //p' | sort -u); do
  # Some layers keep their files under other names. These cannot be compared.
  if [ -e "overlay-layers/$layer.tar-split.gz" ] && [ -d "overlay/$layer/diff" ] && ! [ -e "overlay/$layer/composefs-data" ]; then set -- "$@" "$layer"; fi
done
[ "$#" -gt 0 ] || return 0
# One call of gzip unpacks all lists. A mark separates them.
printf '\nlayer\n' | gzip >"$tmp/mark.gz"
{
  printf '%s\n' "$chains" | sed 's/^[a-z]*/image/'
  printf 'layer %s\n' "$@"
  gzip -dc $(printf "$tmp/mark.gz overlay-layers/%s.tar-split.gz " "$@") 2>"$tmp/lists" |
    sed -n -e 's/^layer$/next -/p' -e 's/^{"type":1,"name":"\([^"\\]*\)","size":\([0-9]*\),.*/file \2 \1/p'
  sed -n 's/^gzip: overlay-layers.\([0-9a-f]*\)[.].*/damaged \1/p' "$tmp/lists"
  find $(printf 'overlay/%s/diff ' "$@") -type f -printf 'there %s %p\n'
} | awk '
  { rest = substr($0, length($1) + length($2) + 3) }
  $1 == "image" { users[$3] = users[$3] " " $2 }
  $1 == "layer" { order[++layers] = $2 }
  $1 == "next" { layer = order[++at] }
  $1 == "damaged" { said[$2] = "the list of its files is damaged" }
  $1 == "file" { sub(/^([.]?\/)+/, "", rest); size["overlay/" layer "/diff/" rest] = $2; of["overlay/" layer "/diff/" rest] = layer }
  $1 == "there" { has[rest] = $2 }
  END {
    for (path in size) if (has[path] + 0 < size[path]) { name = path; sub(/^overlay\/[^\/]*\/diff/, "", name); said[of[path]] = name " has " has[path] + 0 " of " size[path] " bytes" }
    for (layer in said) { n = split(users[layer], user, " "); for (i = 1; i <= n; i++) print user[i] ": " said[layer] }
  }' | sort
}
images=$(damaged | sed 's/: .*//' | sort -u)
was=$(systemctl is-active kubelet || :)
systemctl stop kubelet
for image in $images; do
  for id in $(crictl ps -a -q --image "$image"); do crictl rm -f "$id" || :; done
  crictl rmi "$image"
done
failed=
for image in $({ probe kubeadm_images; printf '%s\n' ghcr.io/flannel-io/flannel:v0.28.10 ghcr.io/flannel-io/flannel-cni-plugin:v1.9.1-flannel3; }); do
  case " $(echo $images) " in *" $image "*) crictl pull "$image" || failed=yes ;; esac
done
sync -f /var/lib/containers/storage
[ "$was" = inactive ] || systemctl start kubelet
[ -z "$failed" ]
}

# ── 11 runtime/free-addresses: Free the addresses of deleted pods
# A node has 253 addresses for pods, and one file for each that is in use. An earlier cluster or a power cut can leave such files behind. When all addresses are taken, new pods stay in ContainerCreating: "no IP addresses available in range set".
read_11() {
n=$({ taken=$(find /var/lib/cni/networks/cbr0 -type f -name '[0-9]*' 2>/dev/null)
if [ "$(printf '%s\n' "$taken" | wc -l)" -gt 150 ]; then
  if pods=$(timeout 20 crictl pods -q 2>/dev/null) || ! [ -e /var/lib/kubelet/config.yaml ]; then
    printf '%s\n' "$taken" | xargs awk -v pods="$pods" '
      BEGIN { n = split(pods, list, "\n"); for (i = 1; i <= n; i++) lives[list[i]] = 1 }
      FNR == 1 { sub(/\r$/, ""); if (!($0 in lives)) print FILENAME }'
  fi
fi; } | wc -l)
if [ "$n" -gt 0 ]; then echo "$n addresses are taken by pods that do not exist"; else echo enough; fi
}
want_11=enough
make_11() {
if [ -e /etc/kubernetes/landfall/initialised ]; then { taken=$(find /var/lib/cni/networks/cbr0 -type f -name '[0-9]*' 2>/dev/null)
if [ "$(printf '%s\n' "$taken" | wc -l)" -gt 150 ]; then
  if pods=$(timeout 20 crictl pods -q 2>/dev/null) || ! [ -e /var/lib/kubelet/config.yaml ]; then
    printf '%s\n' "$taken" | xargs awk -v pods="$pods" '
      BEGIN { n = split(pods, list, "\n"); for (i = 1; i <= n; i++) lives[list[i]] = 1 }
      FNR == 1 { sub(/\r$/, ""); if (!($0 in lives)) print FILENAME }'
  fi
fi; } | xargs -r rm -f
else
  mkdir -p /var/lib/landfall/pod-addresses
  { taken=$(find /var/lib/cni/networks/cbr0 -type f -name '[0-9]*' 2>/dev/null)
if [ "$(printf '%s\n' "$taken" | wc -l)" -gt 150 ]; then
  if pods=$(timeout 20 crictl pods -q 2>/dev/null) || ! [ -e /var/lib/kubelet/config.yaml ]; then
    printf '%s\n' "$taken" | xargs awk -v pods="$pods" '
      BEGIN { n = split(pods, list, "\n"); for (i = 1; i <= n; i++) lives[list[i]] = 1 }
      FNR == 1 { sub(/\r$/, ""); if (!($0 in lives)) print FILENAME }'
  fi
fi; } | xargs -r mv -f -t /var/lib/landfall/pod-addresses
fi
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
given=/run/landfall/runs/RUN/runtime/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/runtime/stop; stop=${stop:-$tmp/stop}
say landfall 1 11
step 1 make 0
step 2 make 0
step 3 make 0
step 4 make 0
step 5 make 0
step 6 make 0
step 7 make 30
step 8 check 30
step 9 make 0
step 10 make 0
step 11 make 0
say end
}
main
