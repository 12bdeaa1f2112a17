# ── preflight/disk: Check free disk space
# Images, packages, logs and etcd may each be on a file system of their own. If one of them is full, the installation fails, or later the node. kubelet removes images when less than 15 % of a disk is free. It removes pods when less than 10 % is free, or less than 5 % of the inodes.
read_1() {
member=
if [ -e /etc/kubernetes/landfall/initialised ]; then member=yes; fi
probe volumes | awk -F '|' -v told='/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs|images|1176|4000||much;/var/lib/kubelet/pods|pods|32|500|true|much;/var/lib/etcd/member|etcd|128|50||much;/usr/bin|programs|384|500|true|;/usr/local/sbin|scripts|1|10|true|;/opt/cni/bin|network plugins|96|50|true|little;/var/cache/apt/archives|packages|128|100||;/var/lib/dpkg/info|package scripts|8|200|true|;/var/log/pods|logs|32|100||;/tmp|temporary files|8|50||;/run|run-time files|8|500||little;/etc|settings|4|200||little;/boot|kernels|40|10||' -v member="$member" '
  BEGIN {
    n = split(told, lines, ";")
    for (i = 1; i <= n; i++) {
      split(lines[i], p, "|")
      holds[p[1]] = p[2]; room[p[1]] = p[3]; inodes[p[1]] = p[4]; runs[p[1]] = p[5]; goesOn[p[1]] = p[6]
    }
  }
  $3 == "broken" { next }
!($2 in size) { order[++k] = $2 }
{
  size[$2] = $5; free[$2] = $6; all[$2] = $7; left[$2] = $8
  need[$2] += room[$1]; many[$2] += inodes[$1]
  if (goesOn[$1] != "") used[$2] = 1
  if (goesOn[$1] == "much") data[$2] = 1
  if ($1 == "/var/lib/dpkg/info") base = $2
  if (room[$1] >= 40) what[$2] = what[$2] (what[$2] == "" ? "" : ", ") holds[$1]
}
END {
  for (i = 1; i <= k; i++) {
    m = order[i]; least = m in data ? 15 : 0; rare = m in data ? 5 : 0
    if (member != "") {
      if (!(m in used)) continue
      need[m] = m == base ? 2048 : m in data ? 64 : 4; many[m] = 10
      if (m != base && m in data) least = 5
    }
    share = size[m] ? int(100 * free[m] / size[m]) : 0
    if (free[m] < need[m] || share < least) {
      bad = 1
      print m ": " free[m] " MiB free of " size[m] " (" share " %), needed: " (free[m] < need[m] ? need[m] " MiB" : least " %") (what[m] == "" ? "" : " for " what[m])
    }
    if (all[m] && (left[m] < many[m] || 100 * left[m] / all[m] < rare)) {
      bad = 1
      print m ": " left[m] " inodes free of " all[m] ", needed: " (left[m] < many[m] ? many[m] : rare " %")
    }
  }
  if (!bad) print NR ? "enough" : "df printed nothing"
}'
}
want_1=enough

# ── preflight/mounts: Check the mount options
# Hardening guides mount file systems with noexec or read-only. If the network plugins in /opt/cni/bin cannot start, no pod gets an address. If /usr is read-only, packages are only partly installed.
read_1() {
member=
if [ -e /etc/kubernetes/landfall/initialised ]; then member=yes; fi
probe volumes | awk -F '|' -v told='/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs|images|1176|4000||much;/var/lib/kubelet/pods|pods|32|500|true|much;/var/lib/etcd/member|etcd|128|50||much;/usr/bin|programs|384|500|true|;/usr/local/sbin|scripts|1|10|true|;/opt/cni/bin|network plugins|96|50|true|little;/var/cache/apt/archives|packages|128|100||;/var/lib/dpkg/info|package scripts|8|200|true|;/var/log/pods|logs|32|100||;/tmp|temporary files|8|50||;/run|run-time files|8|500||little;/etc|settings|4|200||little;/boot|kernels|40|10||' -v member="$member" '
  BEGIN {
    n = split(told, lines, ";")
    for (i = 1; i <= n; i++) {
      split(lines[i], p, "|")
      holds[p[1]] = p[2]; room[p[1]] = p[3]; inodes[p[1]] = p[4]; runs[p[1]] = p[5]; goesOn[p[1]] = p[6]
    }
  }
  $3 == "broken" { other[$2 " is a link to " $4 ", which does not exist"] = 1; next }
member != "" && goesOn[$1] == "" { next }
("," $3 ",") ~ /,ro,/ { seen($2 " is mounted read-only: nothing can be written to ", $1); next }
("," $3 ",") ~ /,noexec,/ && runs[$1] != "" { seen($2 " is mounted noexec: no program can start from ", $1) }
holds[$1] == "images" && member == "" && $4 ~ /^(nfs.*|cifs|smb3|vfat|exfat|ntfs.*|fuse.*|overlay|9p)$/ {
  other[$2 " has the type " $4 ", which cannot store images"] = 1
}
function seen(how, path) { if (!(how in paths)) order[++k] = how; paths[how] = paths[how] (paths[how] == "" ? "" : ", ") path }
END {
  for (i = 1; i <= k; i++) { print order[i] paths[order[i]]; bad = 1 }
  for (one in other) { print one; bad = 1 }
  if (!bad) print NR ? "all usable" : "df printed nothing"
}'
}
want_1='all usable'

# ── preflight/other-runtime: Check for another container runtime
# kubeadm stops when it finds two container runtimes. Each also has its own containers, images and networks, which the other one does not see.
read_1() {
found=
for socket in /run/crio/crio.sock /run/docker.sock /run/cri-dockerd.sock; do
  [ -S "$socket" ] && found="$found $socket"
done
if [ -S /run/containerd/containerd.sock ] &&
  { ! [ -e /var/lib/landfall/before/packages ] || grep -qx -e containerd -e 'containerd[.]io' /var/lib/landfall/before/packages; }; then
  found="$found "/run/containerd/containerd.sock
fi
if [ -n "$found" ]; then echo "listening:$found"; else echo none; fi
}
want_1=none

# ── preflight/apt-sources: Check the package sources of apt
# apt reads all of its sources together. One that conflicts with another, or a repository that no longer exists, stops every installation on the host. Once the packages are installed, this is not checked.
read_1() {
have=$(probe packages | awk '$1 == "nftables" { next } { print $1, $2, $4 }')
want='containerd.io 2.3.5-1~debian.12~bookworm installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed'
if [ "$have" != "$want" ]; then
  at=$tmp/apt
  mkdir -p "$at/sources"
for file in /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
  if [ -e "$file" ]; then cp "$file" "$at/sources/"; fi
done
set -- /etc/apt/sources.list.d/kubernetes.list 'deb [signed-by=/etc/apt/keyrings/kubernetes.asc] https://pkgs.k8s.io/core:/stable:/v1.36/deb/ /
' /etc/apt/sources.list.d/docker.list 'deb [signed-by=/etc/apt/keyrings/docker.asc] https://download.docker.com/linux/debian bookworm stable
'
while [ $# -gt 0 ]; do printf '%s' "$2" >"$at/sources/${1##*/}"; shift 2; done
uris=$(apt-get update --print-uris -o Dir::Etc::SourceParts="$at/sources" 2>"$at/said") || :
set -- /etc/apt/sources.list.d/kubernetes.list /etc/apt/sources.list.d/docker.list
for path; do rm "$at/sources/${path##*/}"; done
sed -n "s#$at/sources#/etc/apt/sources.list.d#g; s/^E: //p" "$at/said" | sort -u | while read -r said; do
  case $said in
    'The list of sources could not be read.') ;;
    'Conflicting values '*)
      for url in https://pkgs.k8s.io/core:/stable:/v1.36/deb https://download.docker.com/linux/debian; do
        for file in $(cd "$at/sources"; grep -lsF -e "$url" -- /etc/apt/sources.list *); do
          echo "${file#/etc/apt/}: $url is already configured, with another key or option" | sed 's#^#/etc/apt/sources.list.d/#; s#sources.list.d/sources.list:#sources.list:#'
        done
      done | grep . || echo "$said" ;;
    *) echo "$said" ;;
  esac
done
  mkdir -p "$at/others" "$at/lists/partial"
for file in /etc/apt/sources.list "$at"/sources/*; do
  if grep -hE '^[^#]*(https?|ftp)://' "$file" 2>/dev/null | grep -qvE '://([a-z0-9.-]+[.])?(debian[.]org|ubuntu[.]com)/'; then
    case $file in */sources.list) cp "$file" "$at/others/sources.list.list" ;; *) cp "$file" "$at/others/" ;; esac
  fi
done
if [ -n "$(ls "$at/others")" ]; then
  apt-config dump | grep -v '^APT::Update::' >"$at/apt.conf"
  echo 'Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null";' >>"$at/apt.conf"
  APT_CONFIG="$at/apt.conf" timeout 20 apt-get -q update  -o APT::Sandbox::User=root -o Dir::Etc::SourceList=/dev/null \
    -o Dir::Etc::SourceParts="$at/others" -o Dir::State::Lists="$at/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= \
    -o Acquire::IndexTargets::deb::Packages::DefaultEnabled=false -o Acquire::Languages=none \
    -o Acquire::Retries=0 -o Acquire::http::Timeout=5 -o Acquire::https::Timeout=5 2>&1 >/dev/null |
    sed -n "s/^E: //p" | while read -r said; do
      url=$(printf '%s\n' "$said" | sed -n "s#^[^']*'\([a-z]*://[^ ']*[^ '/]\).*#\1#p")
      file=$(cd "$at/others"; grep -lsF -e "${url:-nowhere}" -- * | head -n 1)
      case $file in
        '') ;;
        sources.list.list) echo "/etc/apt/sources.list: $said" ;;
        *) echo "/etc/apt/sources.list.d/$file: $said" ;;
      esac
    done
fi
  for release in $(printf '%s\n' "$uris" | sed -n "s#^'.*/dists/\([a-z]*\)[-a-z]*/InRelease' .*#\1#p" | sort -u | grep -x -e trixie -e forky -e testing -e sid -e unstable); do
  if grep -rqs -e "$release" -e 'Pin: release' /etc/apt/preferences /etc/apt/preferences.d || apt-config dump | grep -q '^APT::Default-Release "..*"'; then continue; fi
  file=$(grep -rlsE "^[^#]*(debian|ubuntu).* $release|^Suites:.* $release" /etc/apt/sources.list /etc/apt/sources.list.d | head -n 1)
  if [ -n "$file" ]; then echo "$file: has packages of $release, but this host runs "bookworm; fi
done
  pins=$(grep -rlsE '^Pin-Priority: *-' /etc/apt/preferences /etc/apt/preferences.d | paste -sd ' ')
if [ -n "$pins" ]; then
  apt-cache policy nftables conntrack iptables | awk -v pins="$pins" '
    /^[a-z]/ { name = $1; sub(/:$/, "", name) }
    $1 == "Installed:" { missing = $2 == "(none)" }
    $1 == "Candidate:" && $2 == "(none)" && missing { print pins ": blocks the package " name }'
fi
  rm -rf "$at"
fi | grep . || echo 'ok, or not needed'
}
want_1='ok, or not needed'

# ── preflight/reachable: Check access to the package repositories
# The host downloads its packages itself. A firewall or proxy that blocks them is found here, before anything is changed. Once the packages are installed, this is not checked.
read_1() {
have=$(probe packages | awk '$1 == "nftables" { next } { print $1, $2, $4 }')
want='containerd.io 2.3.5-1~debian.12~bookworm installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed'
if [ "$have" = "$want" ]; then set --
else set -- https://pkgs.k8s.io/core:/stable:/v1.36/deb/InRelease https://download.docker.com/linux/debian/dists/bookworm/InRelease; fi
answer='never, a file is wanted'
at=$(mktemp -d)
n=100
for url; do
  n=$((n + 1))
  (
    said=$(timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file "$url" "$at/$n.got" 2>&1) || echo "$said" | grep -q "$answer" ||
      echo "$said" | grep '^E: Failed' || echo "E: Failed to fetch $url"
  ) >"$at/$n.said" 2>/dev/null &
done
wait
cat "$at"/*.said 2>/dev/null | grep . || echo 'reached, or not needed'
rm -rf "$at"
}
want_1='reached, or not needed'

# ── packages/docker-key: Trust the key of the Docker repository
# apt accepts this repository only if this key has signed it. landfall.lock records the fingerprint of the key, and Landfall refuses any other key. When upstream renews the key, hosts get the new file. With the old file, apt would reject the repository once the key has expired.
read_1() {
if [ -e /etc/apt/keyrings/docker.asc ]; then
  stat -c '%04a %U:%G' /etc/apt/keyrings/docker.asc
  set -- $(probe signing_keys | grep -F '/etc/apt/keyrings/docker.asc ')
  case ' DDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDD ' in *" $2 "* | *" $4 "*)
      echo DDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDD
      if [ "$3" != 0 ] && [ "$3" -lt $(($(date +%s) + 31 * 86400)) ]; then
        end=$3; set -- $(probe served_docker_key)
        if [ "${1-}" = accepted ] && { [ "$3" = 0 ] || [ "$3" -gt "$end" ]; }; then echo "expires on $(date -u -d "@""$end" +%F), upstream has renewed it"; fi
      fi ;;
    *) echo "another key: $2" ;;
  esac
else echo absent; fi
}
want_1='0644 root:root
DDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDD'
make_1() {
set -- $(probe served_docker_key)
case "${1-}" in
  accepted) ;;
  other) echo "the key fetched has the fingerprint $2, landfall.lock has "DDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDD; exit 1 ;;
  *) exit 1 ;;
esac
if [ "$3" != 0 ] && [ "$3" -le "$(date +%s)" ] && ! [ -x /usr/bin/sqv ]; then echo "the signing key expired on $(date -u -d "@""$3" +%F), and upstream serves no renewed one"; exit 1; fi
mkdir -p /etc/apt/keyrings
cd "$tmp/"served_docker_key
set -- $(probe signing_keys | grep -F '/etc/apt/keyrings/docker.asc ')
if [ $# = 4 ]; then
  case ' DDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDDD ' in *" $2 "* | *" $4 "*) [ "$3" != 0 ] || set -- "$1" "$2" 4294967296; cp /etc/apt/keyrings/docker.asc "$3" ;;
  esac
fi
set -- $(ls -r)
if [ $# = 1 ]; then cp "$1" /etc/apt/keyrings/.docker.asc.landfall
else
  {
    echo '-----BEGIN PGP PUBLIC KEY BLOCK-----'; echo
    for copy; do sed -e '1,/^$/d' -e '/^[=-]/,$d' "$copy" | base64 -d; done | base64
    echo '-----END PGP PUBLIC KEY BLOCK-----'
  } >/etc/apt/keyrings/.docker.asc.landfall
fi
cd /
chmod 0644 /etc/apt/keyrings/.docker.asc.landfall
sync /etc/apt/keyrings/.docker.asc.landfall
mv -fT /etc/apt/keyrings/.docker.asc.landfall /etc/apt/keyrings/docker.asc
}

# ── packages/docker-list: Add the Docker repository to apt
# The containerd of the distribution is often a 1.x version, and kubelet 1.38 and later do not start with it. The containerd project publishes no packages, but Docker does for each release of the distribution. Nothing else from Docker is installed.
read_1() {
{ stat -c '%04a %U:%G' /etc/apt/sources.list.d/docker.list && cat /etc/apt/sources.list.d/docker.list; } 2>/dev/null || echo absent
}
want_1='0644 root:root
deb [signed-by=/etc/apt/keyrings/docker.asc] https://download.docker.com/linux/debian bookworm stable'
make_1() {
mkdir -p /etc/apt/sources.list.d
umask 077
cat >/etc/apt/sources.list.d/.docker.list.landfall <<'END'
deb [signed-by=/etc/apt/keyrings/docker.asc] https://download.docker.com/linux/debian bookworm stable
END
chmod 0644 /etc/apt/sources.list.d/.docker.list.landfall
chown root:root /etc/apt/sources.list.d/.docker.list.landfall
sync /etc/apt/sources.list.d/.docker.list.landfall
mv -fT /etc/apt/sources.list.d/.docker.list.landfall /etc/apt/sources.list.d/docker.list
}

# ── packages/known: Update the package index
# apt installs from the index it fetched last. It does not find newer versions or new repositories until the index is updated.
read_1() {
have=$(probe packages | awk '$1 == "nftables" { next } { print $1, $2, $4 }')
want='containerd.io 2.3.5-1~debian.12~bookworm installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed'
if [ "$have" = "$want" ]; then echo known
else
  seen=$(apt-cache madison containerd.io cri-tools kubeadm kubectl kubelet kubernetes-cni 2>/dev/null | awk -F ' *[|] *' '{ gsub(/ /, "", $1); print $1 " " $2 }')
  missing=$(printf '%s\n' "$want" | while read -r name version _; do
    printf '%s\n' "$seen" | grep -qxF "$name $version" || echo "not known: $name $version"
  done)
  echo "$missing" | sed 's/^$/known/'
fi
}
want_1=known
make_1() {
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
  rm -f /etc/apt/sources.list.d/.docker.list.landfall
if [ -e /var/lib/landfall/before/etc/apt/sources.list.d/docker.list ]; then
  cp -a /var/lib/landfall/before/etc/apt/sources.list.d/docker.list /etc/apt/sources.list.d/.docker.list.landfall
  sync /etc/apt/sources.list.d/.docker.list.landfall
mv -fT /etc/apt/sources.list.d/.docker.list.landfall /etc/apt/sources.list.d/docker.list
else
  rm -f /etc/apt/sources.list.d/docker.list
fi
  exit 1
}
}

# ── packages/installed: Install the packages at exact versions
# kubelet must not be newer than the API server, and all nodes should run the same versions. landfall.lock records the exact versions, so a node that is added later gets the same packages. nft is installed too: it shows the rules that kube-proxy writes.
read_1() {
probe packages | awk '$1 == "nftables" { print $1, $4; next } { print $1, $2, $4 }'
}
want_1='containerd.io 2.3.5-1~debian.12~bookworm installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed
nftables installed'
make_1() {
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages 'containerd.io=2.3.5-1~debian.12~bookworm' cri-tools=1.36.0-1.1 kubeadm=1.36.3-1.1 kubectl=1.36.3-1.1 kubelet=1.36.3-1.1 kubernetes-cni=1.9.0-1.1 nftables 2>"$said"; do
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

# ── packages/hold: Hold the Kubernetes packages
# Without a hold, an ordinary upgrade of the host’s packages could make kubelet newer than the API server, or restart the container runtime under running pods.
read_1() {
probe packages | awk '$3 == "hold" { print $1 }'
}
want_1='containerd.io
cri-tools
kubeadm
kubectl
kubelet
kubernetes-cni'
make_1() {
apt-mark hold containerd.io cri-tools kubeadm kubectl kubelet kubernetes-cni
}

# ── packages/whole: Replace damaged programs
# Some host images configure dpkg not to wait for the disk. After a power cut, a program that was just installed can then be empty or truncated. dpkg still lists its package as installed, but kubelet or the container runtime does not start. Landfall reinstalls the package.
read_1() {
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
cut_short /var/lib/dpkg/info/containerd.io.list /var/lib/dpkg/info/cri-tools.list /var/lib/dpkg/info/kubeadm.list /var/lib/dpkg/info/kubectl.list /var/lib/dpkg/info/kubelet.list /var/lib/dpkg/info/kubernetes-cni.list | grep . || echo 'undamaged, or not installed yet'
}
want_1='undamaged, or not installed yet'
make_1() {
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
packages=$(cut_short /var/lib/dpkg/info/containerd.io.list /var/lib/dpkg/info/cri-tools.list /var/lib/dpkg/info/kubeadm.list /var/lib/dpkg/info/kubectl.list /var/lib/dpkg/info/kubelet.list /var/lib/dpkg/info/kubernetes-cni.list | cut -d ' ' -f 1 | xargs -r dpkg -S | sed 's/:.*//' | sort -u)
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

# ── runtime/packaged-units: Use the systemd units of the packages
# systemd prefers files in /etc/systemd/system to those of the packages. Old kubeadm packages left such a file for kubelet. With it, kubelet gets flags that no longer exist, or does not read its configuration, and stops after each start.
read_1() {
{ for unit in kubelet containerd; do
  if [ "$(readlink /etc/systemd/system/"$unit.service")" = /dev/null ]; then echo /etc/systemd/system/"$unit.service"; fi
done
for file in /etc/systemd/system/kubelet.service /etc/systemd/system/kubelet.service.d/*.conf; do
  # Without this variable, kubelet does not get the flags that kubeadm has set for the node.
  if grep -qs '^ExecStart=.' "$file" && ! grep -q KUBELET_KUBEADM_ARGS "$file"; then echo "$file"; fi
done; } | grep . || echo 'nothing hides them'
}
want_1='nothing hides them'
make_1() {
{ for unit in kubelet containerd; do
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

# ── runtime/containerd-config: Configure containerd for kubelet
# The configuration file of the package disables the part of containerd that kubelet uses. Landfall replaces it. systemd manages the cgroups, as in kubelet; otherwise pods are killed and memory limits do not hold. The pause image is the one of kubeadm; otherwise a second one is pulled, and one of the two is deleted as unused. Mirrors are read from /etc/containerd/certs.d.
read_1() {
asked=$(probe kubeadm_images | grep '/pause:')
{ stat -c '%04a %U:%G' /etc/containerd/config.toml && sed "s#${asked:-nothing is asked for}#"'the pause image of kubeadm'# /etc/containerd/config.toml; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: containerd as kubelet expects it. What is to be otherwise goes into /etc/containerd/conf.d.
version = 3
imports = ["/etc/containerd/conf.d/*.toml"]

[plugins."io.containerd.cri.v1.images".pinned_images]
sandbox = "the pause image of kubeadm"

[plugins."io.containerd.cri.v1.images".registry]
config_path = "/etc/containerd/certs.d"

[plugins."io.containerd.cri.v1.runtime".cni]
bin_dirs = ["/opt/cni/bin"]
conf_dir = "/etc/cni/net.d"

[plugins."io.containerd.cri.v1.runtime".containerd]
default_runtime_name = "runc"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
SystemdCgroup = true'
make_1() {
asked=$(probe kubeadm_images | grep '/pause:') || { echo 'kubeadm does not report its pause image'; exit 1; }
mkdir -p /etc/containerd
umask 077
sed s#'the pause image of kubeadm'#"$asked"# >/etc/containerd/.config.toml.landfall <<'END'
# Written by Landfall: containerd as kubelet expects it. What is to be otherwise goes into /etc/containerd/conf.d.
version = 3
imports = ["/etc/containerd/conf.d/*.toml"]

[plugins."io.containerd.cri.v1.images".pinned_images]
sandbox = "the pause image of kubeadm"

[plugins."io.containerd.cri.v1.images".registry]
config_path = "/etc/containerd/certs.d"

[plugins."io.containerd.cri.v1.runtime".cni]
bin_dirs = ["/opt/cni/bin"]
conf_dir = "/etc/cni/net.d"

[plugins."io.containerd.cri.v1.runtime".containerd]
default_runtime_name = "runc"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
SystemdCgroup = true
END
chmod 0644 /etc/containerd/.config.toml.landfall
chown root:root /etc/containerd/.config.toml.landfall
sync /etc/containerd/.config.toml.landfall
mv -fT /etc/containerd/.config.toml.landfall /etc/containerd/config.toml
}

# ── runtime/containerd-last-word: Check that no file overrides containerd settings
# containerd reads the files in /etc/containerd/conf.d after the one of Landfall, and the last value applies. A file that a tool for GPUs or sandboxes left there can change the cgroup manager or the pause image without a warning.
read_1() {
asked=$(probe kubeadm_images | grep '/pause:')
if ! dump=$(containerd config dump 2>&1); then printf '%s\n' "$dump" | tail -n 2
else printf '%s\n' "$dump" | tr '"' "'" | awk -v asked="$asked" -v certs=/etc/containerd/certs.d -v q="'" '
  { line = $0; sub(/^[ \t]+/, "", line); value = line; sub(/^[^=]*= */, "", value); plain = value; gsub(q, "", plain) }
  line ~ /^\[/ { table = line; next }
  line ~ /^disabled_plugins *=/ && value ~ /cri/ { print "disabled: " value; bad = 1 }
  line ~ /^SystemdCgroup *=/ && table ~ /runtimes[.]runc[.]options\]/ { cgroup = value }
  line ~ /^sandbox(_image)? *=/ && table ~ /(pinned_images|[.]cri.)\]/ { pause = plain }
  line ~ /^config_path *=/ && table ~ /cri[^]]*registry\]/ { path = plain }
  END {
    if (cgroup != "true") { print "SystemdCgroup = " (cgroup == "" ? "not set" : cgroup); bad = 1 }
    if (pause != asked) { print "the pause image is " pause; bad = 1 }
    if (path != certs) { print "mirrors are read from " path; bad = 1 }
    if (!bad) print "not overridden"
  }'; fi
}
want_1='not overridden'

# ── runtime/crictl: Configure crictl for containerd
# crictl shows the containers of a node even when the API server does not answer. Without this setting, it tries one socket after another and is slow to fail.
read_1() {
sed -n 's/^runtime-endpoint: *//p' /etc/crictl.yaml 2>/dev/null | tr -d '"' | grep . || echo 'not set'
}
want_1=unix:///run/containerd/containerd.sock
make_1() {
mkdir -p /etc
{ grep -v -e '^runtime-endpoint:' /etc/crictl.yaml 2>/dev/null || :; printf '%s\n' 'runtime-endpoint: unix:///run/containerd/containerd.sock'; } >/etc/.crictl.yaml.landfall
sync /etc/.crictl.yaml.landfall
mv -fT /etc/.crictl.yaml.landfall /etc/crictl.yaml
}

# ── runtime/containerd: Start and enable containerd
# The package starts containerd with a configuration for Docker, which kubelet cannot use. containerd has to restart to read changed configuration files. Containers keep running meanwhile.
read_1() {
state=$(systemctl show -p ActiveState,UnitFileState containerd | sort)
echo "$state"
started=$(systemctl show -p ExecMainStartTimestamp --value --timestamp=us+utc containerd)
newer=$({ find /etc/containerd/config.toml /etc/containerd/conf.d /etc/systemd/system/containerd.service.d -type f -newermt "$started"; find /usr/bin/containerd -newerct "$started"; } 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "started before $newer was written"; else echo 'started after its files were written'; fi
case $state in *ActiveState=active*) [ -S /run/containerd/containerd.sock ] || echo 'its socket /run/containerd/containerd.sock is gone' ;; esac
}
want_1='ActiveState=active
UnitFileState=enabled
started after its files were written'
make_1() {
systemctl enable containerd
systemctl restart containerd
}

# ── runtime/answers: Check that containerd answers
# kubelet and kubeadm use the runtime through its socket. Its systemd unit can be active while the runtime does not answer. Until the network plugin is installed, the runtime reports its network as not ready. That is expected.
read_1() {
probe runtime_conditions | grep '^RuntimeReady ' || echo 'no answer'
}
want_1='RuntimeReady true'

# ── control-plane/kubeadm-config: Write the kubeadm configuration
# kubeadm chooses every value that its configuration does not set: the newest version on the internet, the address of the default route, networks that may already be in use. This file sets them, and later upgrades use it again.
read_1() {
{ stat -c '%04a %U:%G' /etc/kubernetes/landfall/kubeadm.yaml && cat /etc/kubernetes/landfall/kubeadm.yaml; } 2>/dev/null || echo absent
}
want_1='0600 root:root
# Written by Landfall: what kubeadm is told about harbour.
# defaults: 3
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
bootstrapTokens:
  - ttl: 15m0s
localAPIEndpoint:
  advertiseAddress: 10.0.0.11
  bindPort: 6443
nodeRegistration:
  name: cp-0
  criSocket: unix:///run/containerd/containerd.sock
  taints: []
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.11
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: harbour
kubernetesVersion: v1.36.3
controlPlaneEndpoint: api.harbour.internal:6443
networking:
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/16
  dnsDomain: cluster.local
certificateValidityPeriod: 8760h0m0s
caCertificateValidityPeriod: 87600h0m0s
apiServer:
  certSANs:
    - api.harbour.internal
    - 10.0.0.11
    - localhost
    - 127.0.0.1
  extraArgs:
    - name: kubelet-certificate-authority
      value: /etc/kubernetes/pki/ca.crt
    - name: shutdown-watch-termination-grace-period
      value: 10s
    - name: admission-control-config-file
      value: /etc/kubernetes/landfall/apiserver/admission-3b8aa738.yaml
    - name: audit-log-maxage
      value: "30"
    - name: audit-log-maxbackup
      value: "10"
    - name: audit-log-maxsize
      value: "100"
    - name: audit-log-path
      value: /var/log/kubernetes-audit/audit.log
    - name: audit-policy-file
      value: /etc/kubernetes/landfall/apiserver/audit-e2dd9aac.yaml
    - name: default-not-ready-toleration-seconds
      value: "60"
    - name: default-unreachable-toleration-seconds
      value: "60"
    - name: encryption-provider-config
      value: /etc/kubernetes/landfall/apiserver/encryption.yaml
    - name: encryption-provider-config-automatic-reload
      value: "true"
    - name: profiling
      value: "false"
  extraEnvs:
    - name: LANDFALL_FLAGS
      value: 42fcc4c1,admission-control-config-file,audit-log-maxage,audit-log-maxbackup,audit-log-maxsize,audit-log-path,audit-policy-file,default-not-ready-toleration-seconds,default-unreachable-toleration-seconds,encryption-provider-config,encryption-provider-config-automatic-reload,profiling
  extraVolumes:
    - name: landfall
      hostPath: /etc/kubernetes/landfall/apiserver
      readOnly: true
      mountPath: /etc/kubernetes/landfall/apiserver
      pathType: DirectoryOrCreate
    - name: audit
      hostPath: /var/log/kubernetes-audit
      readOnly: false
      mountPath: /var/log/kubernetes-audit
      pathType: DirectoryOrCreate
controllerManager:
  extraArgs:
    - name: bind-address
      value: 0.0.0.0
    - name: profiling
      value: "false"
  extraEnvs:
    - name: LANDFALL_FLAGS
      value: 4edcded2,bind-address,profiling
scheduler:
  extraArgs:
    - name: bind-address
      value: 0.0.0.0
    - name: profiling
      value: "false"
  extraEnvs:
    - name: LANDFALL_FLAGS
      value: 4edcded2,bind-address,profiling
etcd:
  local:
    dataDir: /var/lib/etcd
    extraArgs:
      - name: election-timeout
        value: "1000"
      - name: heartbeat-interval
        value: "100"
      - name: listen-metrics-urls
        value: http://0.0.0.0:2381
      - name: quota-backend-bytes
        value: "8589934592"
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
serverTLSBootstrap: true
containerLogMaxSize: 50Mi
containerLogMaxFiles: 5
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
conntrack:
  maxPerCore: 32768
  min: 131072
metricsBindAddress: 0.0.0.0:10249'
make_1() {
mkdir -p /etc/kubernetes/landfall
umask 077
cat >/etc/kubernetes/landfall/.kubeadm.yaml.landfall <<'END'
# Written by Landfall: what kubeadm is told about harbour.
# defaults: 3
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
bootstrapTokens:
  - ttl: 15m0s
localAPIEndpoint:
  advertiseAddress: 10.0.0.11
  bindPort: 6443
nodeRegistration:
  name: cp-0
  criSocket: unix:///run/containerd/containerd.sock
  taints: []
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.11
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: harbour
kubernetesVersion: v1.36.3
controlPlaneEndpoint: api.harbour.internal:6443
networking:
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/16
  dnsDomain: cluster.local
certificateValidityPeriod: 8760h0m0s
caCertificateValidityPeriod: 87600h0m0s
apiServer:
  certSANs:
    - api.harbour.internal
    - 10.0.0.11
    - localhost
    - 127.0.0.1
  extraArgs:
    - name: kubelet-certificate-authority
      value: /etc/kubernetes/pki/ca.crt
    - name: shutdown-watch-termination-grace-period
      value: 10s
    - name: admission-control-config-file
      value: /etc/kubernetes/landfall/apiserver/admission-3b8aa738.yaml
    - name: audit-log-maxage
      value: "30"
    - name: audit-log-maxbackup
      value: "10"
    - name: audit-log-maxsize
      value: "100"
    - name: audit-log-path
      value: /var/log/kubernetes-audit/audit.log
    - name: audit-policy-file
      value: /etc/kubernetes/landfall/apiserver/audit-e2dd9aac.yaml
    - name: default-not-ready-toleration-seconds
      value: "60"
    - name: default-unreachable-toleration-seconds
      value: "60"
    - name: encryption-provider-config
      value: /etc/kubernetes/landfall/apiserver/encryption.yaml
    - name: encryption-provider-config-automatic-reload
      value: "true"
    - name: profiling
      value: "false"
  extraEnvs:
    - name: LANDFALL_FLAGS
      value: 42fcc4c1,admission-control-config-file,audit-log-maxage,audit-log-maxbackup,audit-log-maxsize,audit-log-path,audit-policy-file,default-not-ready-toleration-seconds,default-unreachable-toleration-seconds,encryption-provider-config,encryption-provider-config-automatic-reload,profiling
  extraVolumes:
    - name: landfall
      hostPath: /etc/kubernetes/landfall/apiserver
      readOnly: true
      mountPath: /etc/kubernetes/landfall/apiserver
      pathType: DirectoryOrCreate
    - name: audit
      hostPath: /var/log/kubernetes-audit
      readOnly: false
      mountPath: /var/log/kubernetes-audit
      pathType: DirectoryOrCreate
controllerManager:
  extraArgs:
    - name: bind-address
      value: 0.0.0.0
    - name: profiling
      value: "false"
  extraEnvs:
    - name: LANDFALL_FLAGS
      value: 4edcded2,bind-address,profiling
scheduler:
  extraArgs:
    - name: bind-address
      value: 0.0.0.0
    - name: profiling
      value: "false"
  extraEnvs:
    - name: LANDFALL_FLAGS
      value: 4edcded2,bind-address,profiling
etcd:
  local:
    dataDir: /var/lib/etcd
    extraArgs:
      - name: election-timeout
        value: "1000"
      - name: heartbeat-interval
        value: "100"
      - name: listen-metrics-urls
        value: http://0.0.0.0:2381
      - name: quota-backend-bytes
        value: "8589934592"
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
serverTLSBootstrap: true
containerLogMaxSize: 50Mi
containerLogMaxFiles: 5
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
conntrack:
  maxPerCore: 32768
  min: 131072
metricsBindAddress: 0.0.0.0:10249
END
chmod 0600 /etc/kubernetes/landfall/.kubeadm.yaml.landfall
chown root:root /etc/kubernetes/landfall/.kubeadm.yaml.landfall
sync /etc/kubernetes/landfall/.kubeadm.yaml.landfall
mv -fT /etc/kubernetes/landfall/.kubeadm.yaml.landfall /etc/kubernetes/landfall/kubeadm.yaml
}

# ── control-plane/images: Pull the control plane images
# If an image cannot be pulled, this step shows the reason at once. Without it, kubeadm waits four minutes for the control plane and then fails. If landfall.lock contains the digest of an image, the image must have that digest.
read_1() {
have=$(printf '\n%s\n' "$(probe runtime_images)")
needed=$(probe kubeadm_images)
line=${have%"${have#?}"}
wrong=$(
  for image in $needed; do
    case $have in *"$line$image "*) ;; *) echo "$image is missing" ;; esac
  done
  for pair in ; do
    image=${pair% *} digest=${pair#* }
    case $have in *"$line$image "*) ;; *) continue ;; esac
    has=${have#*"$line$image "}; has=${has%%"$line"*}
    case " $has " in *" $digest "*) ;; *) echo "$image $has, expected $digest" ;; esac
  done
)
if [ -z "$needed" ]; then echo 'kubeadm does not list its images'
else echo "${wrong:-all images are pulled}"; fi
}
want_1='all images are pulled'
make_1() {
pull() {
  why=
  for attempt in 1 2 3; do
    if said=$(crictl pull "$1" 2>&1); then echo "$1"; return; fi
    # The runtime can refuse crictl while another pull renames a file. That must not hide the answer of the registry.
    case $said in *'validate service connection'*) why=${why:-$said} ;; *) why=$said ;; esac
  done
  echo "$1: $why"
  return 1
}
pids=
for image in $(kubeadm config images list --kubernetes-version v1.36.3 2>/dev/null); do
  pull "$image" &
  pids="$pids $!"
done
failed=
for pid in $pids; do wait "$pid" || failed=yes; done
# Without this, a power cut within the next half minute leaves images that look complete but have empty files.
sync -f /var/lib/containerd
[ -z "$failed" ]
}

# ── network/loaded: Load the network plugin into containerd
# containerd loads the configuration of the plugin only when it changes. If the programs of the plugin cannot start at that moment, the node stays NotReady, even after the cause is gone.
read_1() {
probe runtime_conditions | grep '^NetworkReady ' || echo 'no answer'
}
want_1='NetworkReady true'
make_1() {
# A new file in the folder makes the runtime load all files again.
: >/etc/cni/net.d/.landfall
rm -f /etc/cni/net.d/.landfall
tries=0
until timeout 10 crictl info -o go-template --template '{{range .status.conditions}}{{.type}} {{.status}}{{"\n"}}{{end}}' | grep -qx 'NetworkReady true'; do
  tries=$((tries + 1))
  if [ "$tries" -gt 10 ]; then systemctl restart containerd; break; fi
  sleep 0.5
done
}

# ── record/applied: Record the applied configuration
# Another operator with an older cluster.yaml could undo your changes without noticing. So the cluster stores cluster.yaml as it was applied, with every default and without comments, and who applied it and when. It contains no secrets.
read_1() {
probe applied_spec
}
want_1='apiVersion: landfall/v1
kind: Cluster
name: harbour
kubernetes: "1.36"
certificates:
  approval: timer
  authorityNotice: 365
  authorityValidity: 3650
  kubelets: signed
  renewBefore: 90
  renewal: timer
  superAdmin: remove
  validity: 365
etcd:
  defragment: when-needed
  election: 1000
  heartbeat: 100
  quota: "8Gi"
  snapshots:
    days: 7
    every: hourly
    keep: 24
host:
  completion: true
  containerLogs:
    maxFiles: 5
    maxSize: "50Mi"
  hostname: node-name
  ipv6: keep
  journal:
    maxUse: "1G"
  kernel: distribution
  limits:
    inotifyInstances: 8192
    inotifyWatches: 1048576
    mapCount: 262144
  needrestart: quiet
  nodeNames: true
  purge:
    - multipath-tools
    - packagekit
    - polkitd
    - udisks2
  reboot: before-joining
  ssh:
    passwords: false
    port: 22322
    rootLogin: keys
  swap: disable
  time:
    maxOffset: 100
    servers: []
    service: chrony
  unattended: security
  upgrade: once
network:
  domain: cluster.local
  kubeProxy: keep
  plugin: flannel
  pods: 10.244.0.0/16
  services: 10.96.0.0/16
runtime: containerd
nodes:
  - name: cp-0
    role: control-plane
    address: 10.0.0.11
    workloads: true'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
at=$(mktemp -d "${tmp:-/tmp}/applied.XXXXXX")
cat >"$at/cluster.yaml" <<'END'
apiVersion: landfall/v1
kind: Cluster
name: harbour
kubernetes: "1.36"
certificates:
  approval: timer
  authorityNotice: 365
  authorityValidity: 3650
  kubelets: signed
  renewBefore: 90
  renewal: timer
  superAdmin: remove
  validity: 365
etcd:
  defragment: when-needed
  election: 1000
  heartbeat: 100
  quota: "8Gi"
  snapshots:
    days: 7
    every: hourly
    keep: 24
host:
  completion: true
  containerLogs:
    maxFiles: 5
    maxSize: "50Mi"
  hostname: node-name
  ipv6: keep
  journal:
    maxUse: "1G"
  kernel: distribution
  limits:
    inotifyInstances: 8192
    inotifyWatches: 1048576
    mapCount: 262144
  needrestart: quiet
  nodeNames: true
  purge:
    - multipath-tools
    - packagekit
    - polkitd
    - udisks2
  reboot: before-joining
  ssh:
    passwords: false
    port: 22322
    rootLogin: keys
  swap: disable
  time:
    maxOffset: 100
    servers: []
    service: chrony
  unattended: security
  upgrade: once
network:
  domain: cluster.local
  kubeProxy: keep
  plugin: flannel
  pods: 10.244.0.0/16
  services: 10.96.0.0/16
runtime: containerd
nodes:
  - name: cp-0
    role: control-plane
    address: 10.0.0.11
    workloads: true
END
digest=$(sha256sum <"$at/cluster.yaml")
before=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap landfall-applied --ignore-not-found -o jsonpath='{.data.history}')
printf '%s\n' "${digest%% *} $(date -u +%FT%TZ) $(slot signature)" "$before" | sed '/^$/d' | head -n 30 >"$at/history"
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system create configmap landfall-applied --from-file="$at" --dry-run=client -o yaml >"$at.yaml"
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system apply --server-side --force-conflicts --field-manager=landfall -f "$at.yaml"
rm -r "$at" "$at.yaml"
}
