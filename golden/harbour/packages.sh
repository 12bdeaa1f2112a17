#!/bin/sh
# harbour · cp-0 · Install packages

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

probe_served_kubernetes_key() {
last=0 said='' file="$tmp/"served_kubernetes_key.new
mkdir -p "$tmp/"served_kubernetes_key
for url in https://pkgs.k8s.io/core:/stable:/v1.36/deb/Release.key https://pkgs.k8s.io/core:/stable:/v1.37/deb/Release.key; do
  if ! timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file "$url" "$file" >"$file.log" 2>&1; then cat "$file.log" >&2
  else
    set -- $(probe_signing_keys "$file")
    end=$3; [ "$end" != 0 ] || end=4294967296
    case ' AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ' in *" $2 "* | *" $4 "*)
        mv "$file" "$tmp/"served_kubernetes_key/"$end"
        [ "$end" -le "$last" ] || last=$end said="accepted $2 $3" ;;
      *) said=${said:-other $2}; break ;;
    esac
  fi
  [ "$last" -lt $(($(date +%s) + 31 * 86400)) ] || break
done
echo "$said"
}

probe_signing_keys() {
[ $# -gt 0 ] || set -- /etc/apt/keyrings/kubernetes.asc /etc/apt/keyrings/cri-o.asc /etc/apt/keyrings/docker.asc
for path; do
  [ -e "$path" ] || continue
  key=
  if [ "$(grep -o -e '-----BEGIN' "$path" | wc -l)" = 1 ]; then
    key=$(sed -e '1,/^$/d' -e '/^[=-]/,$d' "$path" | base64 -d 2>/dev/null | od -An -v -tu1 | awk '
function num(at, n,   v) { v = 0; while (n-- > 0) v = v * 256 + b[at++]; return v }
function hex(at, n,   s) { s = ""; while (n-- > 0) s = s sprintf("%02X", b[at++]); return s }
# The fingerprint is the SHA-1 of 0x99, two bytes of length, and the packet of the primary key.
function fingerprint(at, n,   bytes, command, line) {
  bytes = sprintf("\\0231\\0%03o\\0%03o", int(n / 256), n % 256)
  while (n-- > 0) bytes = bytes sprintf("\\0%03o", b[at++])
  command = "printf %b '\''" bytes "'\'' | sha1sum"; command | getline line; close(command)
  return toupper(substr(line, 1, 40))
}
# Subpackets of a signature: 2 when it was made, 9 how long the key lasts, 27 what the key is for, 16 and 33 who signed.
function subpackets(at, n,   end, len, type) {
  for (end = at + n; at < end; at += len) {
    len = b[at++]
    if (len == 255) { len = num(at, 4); at += 4 } else if (len >= 192) len = (len - 192) * 256 + b[at++] + 192
    type = b[at] % 128
    if (type == 2) made = num(at + 1, 4)
    if (type == 9) life = num(at + 1, 4)
    if (type == 27) signs = int(b[at + 1] / 2) % 2
    if (type == 16) issuer = hex(at + 1, 8)
    if (type == 33) issuer = hex(at + len - 8, 8)
  }
}
{ for (i = 1; i <= NF; i++) b[++size] = $i }
END {
  for (at = 1; at <= size; at = body + len) {
    head = b[at++]
    if (head >= 192) {
      tag = head - 192; len = b[at++]
      if (len == 255) { len = num(at, 4); at += 4 } else if (len >= 192) len = (len - 192) * 256 + b[at++] + 192
      if (len >= 8384) exit
    } else { tag = int(head / 4) - 32; n = 2 ^ (head % 4); len = num(at, n); at += n }
    body = at
    if (body + len - 1 > size || (key == "" && tag != 6) || (tag != 2 && tag != 6 && tag != 13 && tag != 14 && tag != 17)) exit
    if (tag == 6) { one = fingerprint(body, len); if (b[body] != 4 || (key != "" && one != key)) exit; key = one }
    if (tag == 6 || tag == 14) { nth = tag == 6 ? 0 : nth + 1; born[nth] = num(body + 1, 4) }
    if (tag != 2 || b[body] != 4) continue
    kind = b[body + 1]; hashed = num(body + 4, 2); made = life = signs = 0; issuer = ""
    subpackets(body + 6, hashed); subpackets(body + 8 + hashed, num(body + 6 + hashed, 2))
    # Only the latest self-signature counts: types 16 to 19 and 31 on the primary key, 24 on a subkey.
    if (issuer != substr(key, 25) || made < latest[nth] || (nth == 0 ? (kind < 16 || kind > 19) && kind != 31 : kind != 24)) continue
    latest[nth] = made; ends[nth] = life == 0 ? 0 : born[nth] + life; signing[nth] = signs
  }
  if (key == "") exit
  # If subkeys sign, the one that expires last counts.
  for (i = 1; i <= nth; i++) if (signing[i]) { end = ends[i] == 0 ? 2 ^ 32 : ends[i]; if (end > longest) longest = end }
  until = ends[0] + 0
  if (longest > 0 && longest < 2 ^ 32 && (until == 0 || longest < until)) until = longest
  print key, until
}')
  fi
  echo "$path ${key:-none 0} $(sha256sum <"$path" | cut -c 1-64)"
done
}

probe_served_crio_key() {
last=0 said='' file="$tmp/"served_crio_key.new
mkdir -p "$tmp/"served_crio_key
for url in https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/Release.key https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.37/deb/Release.key; do
  if ! timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file "$url" "$file" >"$file.log" 2>&1; then cat "$file.log" >&2
  else
    set -- $(probe_signing_keys "$file")
    end=$3; [ "$end" != 0 ] || end=4294967296
    case ' BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB ' in *" $2 "* | *" $4 "*)
        mv "$file" "$tmp/"served_crio_key/"$end"
        [ "$end" -le "$last" ] || last=$end said="accepted $2 $3" ;;
      *) said=${said:-other $2}; break ;;
    esac
  fi
  [ "$last" -lt $(($(date +%s) + 31 * 86400)) ] || break
done
echo "$said"
}

probe_packages() {
dpkg-query -W -f '${Package} ${Version} ${db:Status-Want} ${db:Status-Status}\n' cri-o cri-tools kubeadm kubectl kubelet kubernetes-cni nftables 2>/dev/null
}

# ── 1 packages/kubernetes-key: Trust the key of the Kubernetes repository
# apt accepts this repository only if this key has signed it. landfall.lock records the fingerprint of the key, and Landfall refuses any other key. When upstream renews the key, hosts get the new file. With the old file, apt would reject the repository once the key has expired.
read_1() {
if [ -e /etc/apt/keyrings/kubernetes.asc ]; then
  stat -c '%04a %U:%G' /etc/apt/keyrings/kubernetes.asc
  set -- $(probe signing_keys | grep -F '/etc/apt/keyrings/kubernetes.asc ')
  case ' AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ' in *" $2 "* | *" $4 "*)
      echo AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA
      if [ "$3" != 0 ] && [ "$3" -lt $(($(date +%s) + 31 * 86400)) ]; then
        end=$3; set -- $(probe served_kubernetes_key)
        if [ "${1-}" = accepted ] && { [ "$3" = 0 ] || [ "$3" -gt "$end" ]; }; then echo "expires on $(date -u -d "@""$end" +%F), upstream has renewed it"; fi
      fi ;;
    *) echo "another key: $2" ;;
  esac
else echo absent; fi
}
want_1='0644 root:root
AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'
make_1() {
set -- $(probe served_kubernetes_key)
case "${1-}" in
  accepted) ;;
  other) echo "the key fetched has the fingerprint $2, landfall.lock has "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA; exit 1 ;;
  *) exit 1 ;;
esac
if [ "$3" != 0 ] && [ "$3" -le "$(date +%s)" ] && ! [ -x /usr/bin/sqv ]; then echo "the signing key expired on $(date -u -d "@""$3" +%F), and upstream serves no renewed one"; exit 1; fi
mkdir -p /etc/apt/keyrings
cd "$tmp/"served_kubernetes_key
set -- $(probe signing_keys | grep -F '/etc/apt/keyrings/kubernetes.asc ')
if [ $# = 4 ]; then
  case ' AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA ' in *" $2 "* | *" $4 "*) [ "$3" != 0 ] || set -- "$1" "$2" 4294967296; cp /etc/apt/keyrings/kubernetes.asc "$3" ;;
  esac
fi
set -- $(ls -r)
if [ $# = 1 ]; then cp "$1" /etc/apt/keyrings/.kubernetes.asc.landfall
else
  {
    echo '-----BEGIN PGP PUBLIC KEY BLOCK-----'; echo
    for copy; do sed -e '1,/^$/d' -e '/^[=-]/,$d' "$copy" | base64 -d; done | base64
    echo '-----END PGP PUBLIC KEY BLOCK-----'
  } >/etc/apt/keyrings/.kubernetes.asc.landfall
fi
cd /
chmod 0644 /etc/apt/keyrings/.kubernetes.asc.landfall
sync /etc/apt/keyrings/.kubernetes.asc.landfall
mv -fT /etc/apt/keyrings/.kubernetes.asc.landfall /etc/apt/keyrings/kubernetes.asc
}

# ── 2 packages/kubernetes-list: Add the Kubernetes repository to apt
# The Kubernetes packages of the distribution are old or missing. Each minor version has its own repository, so a package upgrade does not change the minor version.
read_2() {
{ stat -c '%04a %U:%G' /etc/apt/sources.list.d/kubernetes.list && cat /etc/apt/sources.list.d/kubernetes.list; } 2>/dev/null || echo absent
}
want_2='0644 root:root
deb [signed-by=/etc/apt/keyrings/kubernetes.asc] https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /'
make_2() {
mkdir -p /etc/apt/sources.list.d
umask 077
cat >/etc/apt/sources.list.d/.kubernetes.list.landfall <<'END'
deb [signed-by=/etc/apt/keyrings/kubernetes.asc] https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /
END
chmod 0644 /etc/apt/sources.list.d/.kubernetes.list.landfall
chown root:root /etc/apt/sources.list.d/.kubernetes.list.landfall
sync /etc/apt/sources.list.d/.kubernetes.list.landfall
mv -fT /etc/apt/sources.list.d/.kubernetes.list.landfall /etc/apt/sources.list.d/kubernetes.list
}

# ── 3 packages/crio-key: Trust the key of the CRI-O repository
# apt accepts this repository only if this key has signed it. landfall.lock records the fingerprint of the key, and Landfall refuses any other key. When upstream renews the key, hosts get the new file. With the old file, apt would reject the repository once the key has expired.
read_3() {
if [ -e /etc/apt/keyrings/cri-o.asc ]; then
  stat -c '%04a %U:%G' /etc/apt/keyrings/cri-o.asc
  set -- $(probe signing_keys | grep -F '/etc/apt/keyrings/cri-o.asc ')
  case ' BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB ' in *" $2 "* | *" $4 "*)
      echo BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB
      if [ "$3" != 0 ] && [ "$3" -lt $(($(date +%s) + 31 * 86400)) ]; then
        end=$3; set -- $(probe served_crio_key)
        if [ "${1-}" = accepted ] && { [ "$3" = 0 ] || [ "$3" -gt "$end" ]; }; then echo "expires on $(date -u -d "@""$end" +%F), upstream has renewed it"; fi
      fi ;;
    *) echo "another key: $2" ;;
  esac
else echo absent; fi
}
want_3='0644 root:root
BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB'
make_3() {
set -- $(probe served_crio_key)
case "${1-}" in
  accepted) ;;
  other) echo "the key fetched has the fingerprint $2, landfall.lock has "BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB; exit 1 ;;
  *) exit 1 ;;
esac
if [ "$3" != 0 ] && [ "$3" -le "$(date +%s)" ] && ! [ -x /usr/bin/sqv ]; then echo "the signing key expired on $(date -u -d "@""$3" +%F), and upstream serves no renewed one"; exit 1; fi
mkdir -p /etc/apt/keyrings
cd "$tmp/"served_crio_key
set -- $(probe signing_keys | grep -F '/etc/apt/keyrings/cri-o.asc ')
if [ $# = 4 ]; then
  case ' BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB ' in *" $2 "* | *" $4 "*) [ "$3" != 0 ] || set -- "$1" "$2" 4294967296; cp /etc/apt/keyrings/cri-o.asc "$3" ;;
  esac
fi
set -- $(ls -r)
if [ $# = 1 ]; then cp "$1" /etc/apt/keyrings/.cri-o.asc.landfall
else
  {
    echo '-----BEGIN PGP PUBLIC KEY BLOCK-----'; echo
    for copy; do sed -e '1,/^$/d' -e '/^[=-]/,$d' "$copy" | base64 -d; done | base64
    echo '-----END PGP PUBLIC KEY BLOCK-----'
  } >/etc/apt/keyrings/.cri-o.asc.landfall
fi
cd /
chmod 0644 /etc/apt/keyrings/.cri-o.asc.landfall
sync /etc/apt/keyrings/.cri-o.asc.landfall
mv -fT /etc/apt/keyrings/.cri-o.asc.landfall /etc/apt/keyrings/cri-o.asc
}

# ── 4 packages/crio-list: Add the CRI-O repository to apt
# The CRI-O packages of the distribution are old or missing. Each minor version has its own repository, so a package upgrade does not change the minor version.
read_4() {
{ stat -c '%04a %U:%G' /etc/apt/sources.list.d/cri-o.list && cat /etc/apt/sources.list.d/cri-o.list; } 2>/dev/null || echo absent
}
want_4='0644 root:root
deb [signed-by=/etc/apt/keyrings/cri-o.asc] https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/ /'
make_4() {
mkdir -p /etc/apt/sources.list.d
umask 077
cat >/etc/apt/sources.list.d/.cri-o.list.landfall <<'END'
deb [signed-by=/etc/apt/keyrings/cri-o.asc] https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/ /
END
chmod 0644 /etc/apt/sources.list.d/.cri-o.list.landfall
chown root:root /etc/apt/sources.list.d/.cri-o.list.landfall
sync /etc/apt/sources.list.d/.cri-o.list.landfall
mv -fT /etc/apt/sources.list.d/.cri-o.list.landfall /etc/apt/sources.list.d/cri-o.list
}

# ── 5 packages/known: Update the package index
# apt installs from the index it fetched last. It does not find newer versions or new repositories until the index is updated.
read_5() {
have=$(probe packages | awk '$1 == "nftables" { next } { print $1, $2, $4 }')
want='cri-o 1.36.1-1.1 installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed'
if [ "$have" = "$want" ]; then echo known
else
  seen=$(apt-cache madison cri-o cri-tools kubeadm kubectl kubelet kubernetes-cni 2>/dev/null | awk -F ' *[|] *' '{ gsub(/ /, "", $1); print $1 " " $2 }')
  missing=$(printf '%s\n' "$want" | while read -r name version _; do
    printf '%s\n' "$seen" | grep -qxF "$name $version" || echo "not known: $name $version"
  done)
  echo "$missing" | sed 's/^$/known/'
fi
}
want_5=known
make_5() {
( tries=0 said="${tmp:-/run}/said"
until apt-get -q update -o Acquire::Retries=3 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said" ) || {
  rm -f /etc/apt/sources.list.d/.kubernetes.list.landfall
if [ -e /var/lib/landfall/before/etc/apt/sources.list.d/kubernetes.list ]; then
  cp -a /var/lib/landfall/before/etc/apt/sources.list.d/kubernetes.list /etc/apt/sources.list.d/.kubernetes.list.landfall
  sync /etc/apt/sources.list.d/.kubernetes.list.landfall
mv -fT /etc/apt/sources.list.d/.kubernetes.list.landfall /etc/apt/sources.list.d/kubernetes.list
else
  rm -f /etc/apt/sources.list.d/kubernetes.list
fi
  rm -f /etc/apt/sources.list.d/.cri-o.list.landfall
if [ -e /var/lib/landfall/before/etc/apt/sources.list.d/cri-o.list ]; then
  cp -a /var/lib/landfall/before/etc/apt/sources.list.d/cri-o.list /etc/apt/sources.list.d/.cri-o.list.landfall
  sync /etc/apt/sources.list.d/.cri-o.list.landfall
mv -fT /etc/apt/sources.list.d/.cri-o.list.landfall /etc/apt/sources.list.d/cri-o.list
else
  rm -f /etc/apt/sources.list.d/cri-o.list
fi
  exit 1
}
}

# ── 6 packages/installed: Install the packages at exact versions
# kubelet must not be newer than the API server, and all nodes should run the same versions. landfall.lock records the exact versions, so a node that is added later gets the same packages. nft is installed too: it shows the rules that kube-proxy writes.
read_6() {
probe packages | awk '$1 == "nftables" { print $1, $4; next } { print $1, $2, $4 }'
}
want_6='cri-o 1.36.1-1.1 installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed
nftables installed'
make_6() {
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages cri-o=1.36.1-1.1 cri-tools=1.36.0-1.1 kubeadm=1.36.3-1.1 kubectl=1.36.3-1.1 kubelet=1.36.3-1.1 kubernetes-cni=1.9.0-1.1 nftables 2>"$said"; do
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

# ── 7 packages/hold: Hold the Kubernetes packages
# Without a hold, an ordinary upgrade of the host’s packages could make kubelet newer than the API server, or restart the container runtime under running pods.
read_7() {
probe packages | awk '$3 == "hold" { print $1 }'
}
want_7='cri-o
cri-tools
kubeadm
kubectl
kubelet
kubernetes-cni'
make_7() {
apt-mark hold cri-o cri-tools kubeadm kubectl kubelet kubernetes-cni
}

# ── 8 packages/whole: Replace damaged programs
# Some host images configure dpkg not to wait for the disk. After a power cut, a program that was just installed can then be empty or truncated. dpkg still lists its package as installed, but kubelet or the container runtime does not start. Landfall reinstalls the package.
read_8() {
cut_short() {
  files=$(sed -n '\#/s*bin/.\|/libexec/.*/.#p' "$@" 2>/dev/null | sort -u)
[ -n "$files" ] || return 0
sizes=$(find $files -maxdepth 0 -type f -printf '%s %p\n' 2>/dev/null)
printf '%s\n' "$sizes" | sed -n 's/^0 \(.*\)/\1 is empty/p'
long=$(printf '%s\n' "$sizes" | awk '$1 >= 1024')
[ -n "$long" ] || return 0
{ printf '%s\n' "$long"; head -qc 1024 $(printf '%s\n' "$long" | cut -d ' ' -f 2) | od -An -v -tu1 -w1024; } | awk '
  function number(at, n,   v) { v = 0; while (n-- > 0) v = v * 256 + $(at + n + 1); return v }
  NF == 2 { size[++files] = $1; path[files] = $2; next }
  { one++ }
  $1 == 127 && $2 == 69 && $3 == 76 && $4 == 70 && $5 == 2 && $6 == 1 {
    parts = number(56, 2); end = 0
    for (i = 0; i < parts && number(32, 8) + (i + 1) * 56 <= 1024; i++) {
      at = number(32, 8) + i * 56; last = number(at + 8, 8) + number(at + 32, 8); if (last > end) end = last
    }
    if (end > size[one]) print path[one] " has " size[one] " of " end " bytes"
  }'
}
cut_short /var/lib/dpkg/info/cri-o.list /var/lib/dpkg/info/cri-tools.list /var/lib/dpkg/info/kubeadm.list /var/lib/dpkg/info/kubectl.list /var/lib/dpkg/info/kubelet.list /var/lib/dpkg/info/kubernetes-cni.list | grep . || echo 'undamaged, or not installed yet'
}
want_8='undamaged, or not installed yet'
make_8() {
cut_short() {
  files=$(sed -n '\#/s*bin/.\|/libexec/.*/.#p' "$@" 2>/dev/null | sort -u)
[ -n "$files" ] || return 0
sizes=$(find $files -maxdepth 0 -type f -printf '%s %p\n' 2>/dev/null)
printf '%s\n' "$sizes" | sed -n 's/^0 \(.*\)/\1 is empty/p'
long=$(printf '%s\n' "$sizes" | awk '$1 >= 1024')
[ -n "$long" ] || return 0
{ printf '%s\n' "$long"; head -qc 1024 $(printf '%s\n' "$long" | cut -d ' ' -f 2) | od -An -v -tu1 -w1024; } | awk '
  function number(at, n,   v) { v = 0; while (n-- > 0) v = v * 256 + $(at + n + 1); return v }
  NF == 2 { size[++files] = $1; path[files] = $2; next }
  { one++ }
  $1 == 127 && $2 == 69 && $3 == 76 && $4 == 70 && $5 == 2 && $6 == 1 {
    parts = number(56, 2); end = 0
    for (i = 0; i < parts && number(32, 8) + (i + 1) * 56 <= 1024; i++) {
      at = number(32, 8) + i * 56; last = number(at + 8, 8) + number(at + 32, 8); if (last > end) end = last
    }
    if (end > size[one]) print path[one] " has " size[one] " of " end " bytes"
  }'
}
packages=$(cut_short /var/lib/dpkg/info/cri-o.list /var/lib/dpkg/info/cri-tools.list /var/lib/dpkg/info/kubeadm.list /var/lib/dpkg/info/kubectl.list /var/lib/dpkg/info/kubelet.list /var/lib/dpkg/info/kubernetes-cni.list | cut -d ' ' -f 1 | xargs -r dpkg -S | sed 's/:.*//' | sort -u)
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --reinstall --allow-change-held-packages -o APT::Keep-Downloaded-Packages=false $packages 2>"$said"; do
  if [ "$tries" -ge 120 ] || ! grep -q -e 'Could not get lock' -e 'locked by another process' "$said"; then
    cat "$said"; exit 1
  fi
  who=$(sed -n '/is held by process/{s/^E: Could not get lock \([^ ]*\)\. It is held by process \([0-9]* ([^)]*)\).*/waiting for process \2, which holds \1/p;q};/locked by another process with pid/{s/.*with pid \([0-9]*\).*/waiting for process \1, which holds the lock of dpkg/p;q}' "$said")
  echo "${who:-waiting for another program that installs packages}"
  tries=$((tries + 1)); sleep 1
done
cat "$said"
sync -f /usr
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
given=/run/landfall/runs/RUN/packages/given; given=${given:-$tmp/given}
stop=/run/landfall/runs/RUN/packages/stop; stop=${stop:-$tmp/stop}
say landfall 1 8
step 1 make 0
step 2 make 0
step 3 make 0
step 4 make 0
step 5 make 0
step 6 make 0
step 7 make 0
step 8 make 0
say end
}
main
