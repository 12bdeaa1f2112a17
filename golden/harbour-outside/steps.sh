# ── preflight/apt-sources: Check the package sources of apt
# apt reads all of its sources together. One that conflicts with another, or a repository that no longer exists, stops every installation on the host. Once the packages are installed, this is not checked.
read_1() {
have=$(probe packages | awk '$1 == "nftables" { next } { print $1, $2, $4 }')
want='cri-o 1.36.1-1.1 installed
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
' /etc/apt/sources.list.d/cri-o.list 'deb [signed-by=/etc/apt/keyrings/cri-o.asc] https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/ /
'
while [ $# -gt 0 ]; do printf '%s' "$2" >"$at/sources/${1##*/}"; shift 2; done
uris=$(apt-get update --print-uris -o Dir::Etc::SourceParts="$at/sources" 2>"$at/said") || :
set -- /etc/apt/sources.list.d/kubernetes.list /etc/apt/sources.list.d/cri-o.list
for path; do rm "$at/sources/${path##*/}"; done
sed -n "s#$at/sources#/etc/apt/sources.list.d#g; s/^E: //p" "$at/said" | sort -u | while read -r said; do
  case $said in
    'The list of sources could not be read.') ;;
    'Conflicting values '*)
      for url in https://pkgs.k8s.io/core:/stable:/v1.36/deb https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb; do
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
cat /etc/ssl/certs/ca-certificates.crt >"$at"/authorities 2>/dev/null
printf '%s' 'the certificate
' >>"$at"/authorities
if [ -n "$(ls "$at/others")" ]; then
  apt-config dump | grep -v '^APT::Update::' >"$at/apt.conf"
  echo 'Dir::Etc::Parts "/dev/null"; Dir::Etc::Main "/dev/null";' >>"$at/apt.conf"
  APT_CONFIG="$at/apt.conf" timeout 20 apt-get -q update -o Acquire::http::Proxy=http://proxy.example.com:3128 -o Acquire::http::Proxy::mirror.example.com=DIRECT -o Acquire::https::Proxy=http://proxy.example.com:3128 -o Acquire::https::Proxy::mirror.example.com=DIRECT -o Acquire::https::CAInfo="$at"/authorities -o APT::Sandbox::User=root -o Dir::Etc::SourceList=/dev/null \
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
want='cri-o 1.36.1-1.1 installed
cri-tools 1.36.0-1.1 installed
kubeadm 1.36.3-1.1 installed
kubectl 1.36.3-1.1 installed
kubelet 1.36.3-1.1 installed
kubernetes-cni 1.9.0-1.1 installed'
if [ "$have" = "$want" ]; then set --
else set -- https://pkgs.k8s.io/core:/stable:/v1.36/deb/InRelease https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/InRelease; fi
answer='never, a file is wanted'
at=$(mktemp -d)
cat /etc/ssl/certs/ca-certificates.crt >"$at"/authorities 2>/dev/null
printf '%s' 'the certificate
' >>"$at"/authorities
n=100
for url; do
  n=$((n + 1))
  (
    said=$(timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 -o Acquire::http::Proxy=http://proxy.example.com:3128 -o Acquire::http::Proxy::mirror.example.com=DIRECT -o Acquire::https::Proxy=http://proxy.example.com:3128 -o Acquire::https::Proxy::mirror.example.com=DIRECT -o Acquire::https::CAInfo="$at"/authorities download-file "$url" "$at/$n.got" 2>&1) || echo "$said" | grep -q "$answer" ||
      echo "$said" | grep '^E: Failed' || echo "E: Failed to fetch $url"
  ) >"$at/$n.said" 2>/dev/null &
done
wait
cat "$at"/*.said 2>/dev/null | grep . || echo 'reached, or not needed'
rm -rf "$at"
}
want_1='reached, or not needed'

# ── preflight/registries: Check access to the image registries
# Each node pulls its own images. A registry that refuses this host is found here, before anything is changed. Once the cluster exists, this is checked only before an upgrade.
read_1() {
if [ -e /etc/kubernetes/landfall/initialised ]; then set --; else set -- https://mirror.example.com/v2/ https://ghcr.io/v2/; fi
answer='401  *Unauthorized'
at=$(mktemp -d)
cat /etc/ssl/certs/ca-certificates.crt >"$at"/authorities 2>/dev/null
printf '%s' 'the certificate
' >>"$at"/authorities
n=100
for url; do
  n=$((n + 1))
  (
    said=$(timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 -o Acquire::http::Proxy=http://proxy.example.com:3128 -o Acquire::http::Proxy::mirror.example.com=DIRECT -o Acquire::https::Proxy=http://proxy.example.com:3128 -o Acquire::https::Proxy::mirror.example.com=DIRECT -o Acquire::https::CAInfo="$at"/authorities download-file "$url" "$at/$n.got" 2>&1) || echo "$said" | grep -q "$answer" ||
      echo "$said" | grep '^E: Failed' || echo "E: Failed to fetch $url"
  ) >"$at/$n.said" 2>/dev/null &
done
wait
cat "$at"/*.said 2>/dev/null | grep . || echo 'reached, or not needed'
rm -rf "$at"
}
want_1='reached, or not needed'

# ── preflight/endpoint: Check that api.example.com:6443 leads to this cluster
# Before a cluster switches to another endpoint, every node must reach the cluster through it. Its name must be in your DNS, and your load balancer must know the API servers. Otherwise some nodes switch and others cannot.
read_1() {
said=$(sed -n 's/^ *server: //p' /etc/kubernetes/admin.conf 2>/dev/null)
if [ -z "$said" ] || [ "$said" = https://api.example.com:6443 ]; then echo 'it leads to this cluster, or this host does not have to switch to it'
elif ! timeout 10 getent ahosts api.example.com >/dev/null; then echo 'api.example.com does not resolve'
else
  said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server=https://api.example.com:6443 --tls-server-name=kubernetes get --raw /readyz 2>&1)
  if [ "$said" = ok ]; then echo 'it leads to this cluster, or this host does not have to switch to it'; else printf '%s\n' "$said" | tail -n 1; fi
fi
}
want_1='it leads to this cluster, or this host does not have to switch to it'

# ── trust/authorities: Install your CA certificates
# Your registry, mirror or proxy may have a certificate from your own CA. Without that CA on the host, connections fail with "certificate signed by unknown authority". CAs that you remove from cluster.yaml are removed here too.
read_1() {
for path in /usr/local/share/ca-certificates/landfall/*; do
  if [ -e "$path" ]; then echo "${path##*/} $(stat -c '%04a %U:%G' "$path") $(sha256sum <"$path" | cut -c 1-64)"; fi
done | grep . || echo none
}
want_1='corporate-root-1a2b3c4d.crt 0644 root:root cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc'
make_1() {
rm -rf /usr/local/share/ca-certificates/landfall.new
mkdir -p /usr/local/share/ca-certificates/landfall.new
:
printf '%s' 'the certificate
' >/usr/local/share/ca-certificates/landfall.new/corporate-root-1a2b3c4d.crt
find /usr/local/share/ca-certificates/landfall.new -type f -exec sync {} +
rm -rf /usr/local/share/ca-certificates/landfall
mv -T /usr/local/share/ca-certificates/landfall.new /usr/local/share/ca-certificates/landfall
}

# ── trust/known: Update the list of trusted CAs
# Programs read one list with all trusted CAs, not the single files. Until the list is updated, a new CA is not trusted, and a removed one still is.
read_1() {
certs() { awk '/-BEGIN CERT/ { one = ""; next } /-END CERT/ { print one; next } { one = one $0 }' "$@" 2>/dev/null; }
all=$(certs /etc/ssl/certs/ca-certificates.crt)
{
  for path in /usr/local/share/ca-certificates/landfall/*.crt; do
    [ -e "$path" ] || continue
    printf '%s\n' "$all" | grep -qxF -e "$(certs "$path")" || echo "${path##*/} is not in the list"
  done
  find /etc/ssl/certs -xtype l -lname '/usr/local/share/ca-certificates/landfall/*' -printf '%l was removed but is still trusted\n'
} | grep . || echo 'up to date'
}
want_1='up to date'
make_1() {
update-ca-certificates --fresh >/dev/null
}

# ── proxy/apt: Configure the proxy for apt
# If the hosts reach the internet only through a proxy, apt cannot download packages without this setting. Proxy variables of a login shell do not apply to automatic updates.
read_1() {
{ stat -c '%04a %U:%G' /etc/apt/apt.conf.d/zz-landfall-proxy && cat /etc/apt/apt.conf.d/zz-landfall-proxy; } 2>/dev/null || echo absent
}
want_1='0644 root:root
// Written by Landfall: how apt reaches the outside.
Acquire::http::Proxy "http://proxy.example.com:3128";
Acquire::http::Proxy::mirror.example.com "DIRECT";
Acquire::https::Proxy "http://proxy.example.com:3128";
Acquire::https::Proxy::mirror.example.com "DIRECT";'
make_1() {
mkdir -p /etc/apt/apt.conf.d
umask 077
cat >/etc/apt/apt.conf.d/.zz-landfall-proxy.landfall <<'END'
// Written by Landfall: how apt reaches the outside.
Acquire::http::Proxy "http://proxy.example.com:3128";
Acquire::http::Proxy::mirror.example.com "DIRECT";
Acquire::https::Proxy "http://proxy.example.com:3128";
Acquire::https::Proxy::mirror.example.com "DIRECT";
END
chmod 0644 /etc/apt/apt.conf.d/.zz-landfall-proxy.landfall
chown root:root /etc/apt/apt.conf.d/.zz-landfall-proxy.landfall
sync /etc/apt/apt.conf.d/.zz-landfall-proxy.landfall
mv -fT /etc/apt/apt.conf.d/.zz-landfall-proxy.landfall /etc/apt/apt.conf.d/zz-landfall-proxy
}

# ── runtime/mirrors: Pull images through the mirrors
# Each node pulls its own images. A mirror helps when a registry is slow, limits the number of downloads or blocks this network. Image names stay the same.
read_1() {
{ stat -c '%04a %U:%G' /etc/containers/registries.conf.d/99-landfall.conf && cat /etc/containers/registries.conf.d/99-landfall.conf; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: where images are pulled from.

[[registry]]
prefix = "registry.k8s.io"
location = "registry.k8s.io"

[[registry.mirror]]
location = "mirror.example.com/k8s"'
make_1() {
mkdir -p /etc/containers/registries.conf.d
umask 077
cat >/etc/containers/registries.conf.d/.99-landfall.conf.landfall <<'END'
# Written by Landfall: where images are pulled from.

[[registry]]
prefix = "registry.k8s.io"
location = "registry.k8s.io"

[[registry.mirror]]
location = "mirror.example.com/k8s"
END
chmod 0644 /etc/containers/registries.conf.d/.99-landfall.conf.landfall
chown root:root /etc/containers/registries.conf.d/.99-landfall.conf.landfall
sync /etc/containers/registries.conf.d/.99-landfall.conf.landfall
mv -fT /etc/containers/registries.conf.d/.99-landfall.conf.landfall /etc/containers/registries.conf.d/99-landfall.conf
}

# ── runtime/mirrors-last-word: Check that no file overrides the mirrors
# If two files configure the same registry, CRI-O uses only the one whose name sorts last. It ignores the mirrors in the other file without a warning.
read_1() {
after=
for path in /etc/containers/registries.conf.d/*.conf; do
  if [ "$path" = /etc/containers/registries.conf.d/99-landfall.conf ]; then after=yes
  elif [ -n "$after" ] && tr -d ' \t' <"$path" | grep -qxF -e 'prefix="registry.k8s.io"' -e 'location="registry.k8s.io"'; then echo "$path"; fi
done 2>/dev/null | grep . || echo none
}
want_1=none

# ── runtime/logins: Set the registry logins
# Private registries refuse a pull without a login. CRI-O reads the passwords from this file at each pull, and only root can read it. Landfall never shows the passwords, only whether the file contains the ones you gave.
read_1() {
if [ -e /etc/kubernetes/landfall/registry-logins.json ]; then
  stat -c '%04a %U:%G' /etc/kubernetes/landfall/registry-logins.json
  if [ "$(sha256sum </etc/kubernetes/landfall/registry-logins.json | cut -c 1-64)" = "$(slot registry-logins-digest)" ]; then printf '%s\n' 'puller at mirror.example.com'
  else echo 'the logins or passwords differ'; fi
else echo absent; fi
}
want_1='0600 root:root
puller at mirror.example.com'
make_1() {
mkdir -p /etc/kubernetes/landfall
umask 077
printf '%s\n' "$(slot registry-logins)" >/etc/kubernetes/landfall/.registry-logins.json.landfall
chmod 0600 /etc/kubernetes/landfall/.registry-logins.json.landfall
chown root:root /etc/kubernetes/landfall/.registry-logins.json.landfall
sync /etc/kubernetes/landfall/.registry-logins.json.landfall
mv -fT /etc/kubernetes/landfall/.registry-logins.json.landfall /etc/kubernetes/landfall/registry-logins.json
}

# ── runtime/logins-named: Configure the login file for CRI-O
# Without this setting, CRI-O ignores the login file, and private registries refuse its pulls. kubeadm and kubelet pull images through CRI-O, so the setting applies to the control plane and to every pod.
read_1() {
{ stat -c '%04a %U:%G' /etc/crio/crio.conf.d/30-landfall-logins.conf && cat /etc/crio/crio.conf.d/30-landfall-logins.conf; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: where the logins of registries are.
[crio.image]
global_auth_file = "/etc/kubernetes/landfall/registry-logins.json"
pause_image_auth_file = "/etc/kubernetes/landfall/registry-logins.json"'
make_1() {
mkdir -p /etc/crio/crio.conf.d
umask 077
cat >/etc/crio/crio.conf.d/.30-landfall-logins.conf.landfall <<'END'
# Written by Landfall: where the logins of registries are.
[crio.image]
global_auth_file = "/etc/kubernetes/landfall/registry-logins.json"
pause_image_auth_file = "/etc/kubernetes/landfall/registry-logins.json"
END
chmod 0644 /etc/crio/crio.conf.d/.30-landfall-logins.conf.landfall
chown root:root /etc/crio/crio.conf.d/.30-landfall-logins.conf.landfall
sync /etc/crio/crio.conf.d/.30-landfall-logins.conf.landfall
mv -fT /etc/crio/crio.conf.d/.30-landfall-logins.conf.landfall /etc/crio/crio.conf.d/30-landfall-logins.conf
}

# ── proxy/runtime: Configure the proxy for CRI-O
# The container runtime pulls the images of the node. Without this setting, pulls fail on hosts that need a proxy. Nodes, pods and Services are excepted, as the proxy cannot reach them.
read_1() {
{ stat -c '%04a %U:%G' /etc/systemd/system/crio.service.d/landfall-proxy.conf && cat /etc/systemd/system/crio.service.d/landfall-proxy.conf; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: the way to the outside.
[Service]
Environment="HTTP_PROXY=http://proxy.example.com:3128"
Environment="HTTPS_PROXY=http://proxy.example.com:3128"
Environment="NO_PROXY=localhost,127.0.0.0/8,10.244.0.0/16,10.96.0.0/16,.svc,.cluster.local,api.example.com,cp-0,10.0.0.11,mirror.example.com"'
make_1() {
mkdir -p /etc/systemd/system/crio.service.d
umask 077
cat >/etc/systemd/system/crio.service.d/.landfall-proxy.conf.landfall <<'END'
# Written by Landfall: the way to the outside.
[Service]
Environment="HTTP_PROXY=http://proxy.example.com:3128"
Environment="HTTPS_PROXY=http://proxy.example.com:3128"
Environment="NO_PROXY=localhost,127.0.0.0/8,10.244.0.0/16,10.96.0.0/16,.svc,.cluster.local,api.example.com,cp-0,10.0.0.11,mirror.example.com"
END
chmod 0644 /etc/systemd/system/crio.service.d/.landfall-proxy.conf.landfall
chown root:root /etc/systemd/system/crio.service.d/.landfall-proxy.conf.landfall
sync /etc/systemd/system/crio.service.d/.landfall-proxy.conf.landfall
mv -fT /etc/systemd/system/crio.service.d/.landfall-proxy.conf.landfall /etc/systemd/system/crio.service.d/landfall-proxy.conf
}

# ── proxy/kubelet: Configure the proxy for kubelet
# kubelet can download static pods, and its plugins fetch credentials for cloud registries. Both need the proxy. kubelet reaches the API server directly.
read_1() {
{ stat -c '%04a %U:%G' /etc/systemd/system/kubelet.service.d/landfall-proxy.conf && cat /etc/systemd/system/kubelet.service.d/landfall-proxy.conf; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: the way to the outside.
[Service]
Environment="HTTP_PROXY=http://proxy.example.com:3128"
Environment="HTTPS_PROXY=http://proxy.example.com:3128"
Environment="NO_PROXY=localhost,127.0.0.0/8,10.244.0.0/16,10.96.0.0/16,.svc,.cluster.local,api.example.com,cp-0,10.0.0.11,mirror.example.com"'
make_1() {
mkdir -p /etc/systemd/system/kubelet.service.d
umask 077
cat >/etc/systemd/system/kubelet.service.d/.landfall-proxy.conf.landfall <<'END'
# Written by Landfall: the way to the outside.
[Service]
Environment="HTTP_PROXY=http://proxy.example.com:3128"
Environment="HTTPS_PROXY=http://proxy.example.com:3128"
Environment="NO_PROXY=localhost,127.0.0.0/8,10.244.0.0/16,10.96.0.0/16,.svc,.cluster.local,api.example.com,cp-0,10.0.0.11,mirror.example.com"
END
chmod 0644 /etc/systemd/system/kubelet.service.d/.landfall-proxy.conf.landfall
chown root:root /etc/systemd/system/kubelet.service.d/.landfall-proxy.conf.landfall
sync /etc/systemd/system/kubelet.service.d/.landfall-proxy.conf.landfall
mv -fT /etc/systemd/system/kubelet.service.d/.landfall-proxy.conf.landfall /etc/systemd/system/kubelet.service.d/landfall-proxy.conf
}

# ── proxy/not-in-pods: Check the control plane for proxy settings
# kubeadm copies proxy variables from its environment into the pods of the control plane. The API server would then call webhooks and fetch pod logs through the proxy, which cannot reach them.
read_1() {
grep -iHoE 'name: *[a-z]+_proxy' /etc/kubernetes/manifests/*.yaml 2>/dev/null | sed 's#.*/##; s/: *name: */ /' | grep . || echo none
}
want_1=none

# ── runtime/crio: Start and enable CRI-O
# The package installs CRI-O but does not start or enable it. Without this, no container starts on the node after a reboot. CRI-O also has to restart to read changed configuration files.
read_1() {
state=$(systemctl show -p ActiveState,UnitFileState crio | sort)
echo "$state"
started=$(systemctl show -p ExecMainStartTimestamp --value --timestamp=us+utc crio)
newer=$({ find /etc/crio /etc/containers /etc/systemd/system/crio.service.d /usr/local/share/ca-certificates/landfall -type f -newermt "$started"; find /usr/bin/crio -newerct "$started"; } 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "started before $newer was written"; else echo 'started after its files were written'; fi
case $state in *ActiveState=active*) [ -S /var/run/crio/crio.sock ] || echo 'its socket /var/run/crio/crio.sock is gone' ;; esac
}
want_1='ActiveState=active
UnitFileState=enabled
started after its files were written'
make_1() {
systemctl enable crio
systemctl restart crio
}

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
  criSocket: unix:///var/run/crio/crio.sock
  taints: []
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.11
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: harbour
kubernetesVersion: v1.36.3
controlPlaneEndpoint: api.example.com:6443
networking:
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/16
  dnsDomain: cluster.local
certificateValidityPeriod: 8760h0m0s
caCertificateValidityPeriod: 87600h0m0s
apiServer:
  certSANs:
    - api.example.com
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
  criSocket: unix:///var/run/crio/crio.sock
  taints: []
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.11
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: harbour
kubernetesVersion: v1.36.3
controlPlaneEndpoint: api.example.com:6443
networking:
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/16
  dnsDomain: cluster.local
certificateValidityPeriod: 8760h0m0s
caCertificateValidityPeriod: 87600h0m0s
apiServer:
  certSANs:
    - api.example.com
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

# ── control-plane/init: Initialize the cluster
# kubeadm creates the keys and certificates, starts etcd and the control plane as static pods, and stores in the cluster what joining nodes need. If it is interrupted, the next run reuses what is complete and creates the rest.
read_1() {
part() { # NAME FILE...: complete, incomplete or absent
  name=$1; shift; there=0
  for path; do if [ -s "$path" ]; then there=$((there + 1)); fi; done
  if [ "$there" -eq 0 ]; then open="$open $name"; return; fi
  begun=yes
  if [ "$there" -lt $# ]; then open="$open $name"; fi
}
open=; begun=
cd /etc/kubernetes 2>/dev/null || cd /
for pair in ca apiserver apiserver-kubelet-client front-proxy-ca front-proxy-client etcd/ca etcd/server etcd/peer etcd/healthcheck-client apiserver-etcd-client; do set -- "$@" "pki/$pair.crt" "pki/$pair.key"; done
part certificates "$@" pki/sa.key pki/sa.pub
part kubeconfigs admin.conf kubelet.conf controller-manager.conf scheduler.conf
part manifests manifests/etcd.yaml manifests/kube-apiserver.yaml manifests/kube-controller-manager.yaml manifests/kube-scheduler.yaml
part kubelet /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null)
if [ -z "$begun" ]; then echo 'no cluster'
elif [ "$owner" != harbour ]; then echo 'not ours: Landfall did not begin this'
elif [ -n "$open" ]; then echo "incomplete, missing:$open"
else
  anew=
  found=" $(probe cluster_objects 2>/dev/null | tr '\n' ' ')"
  case $found in
    *'answered ')
      for name in ConfigMap/kubeadm-config ConfigMap/kubelet-config ConfigMap/coredns ConfigMap/kube-proxy ClusterRoleBinding/kubeadm:cluster-admins Deployment/coredns Service/kube-dns DaemonSet/kube-proxy; do case $found in *" $name "*) ;; *) open="$open $name" ;; esac; done ;;
    *)
      # A ready API server that returns nothing may belong to a new, empty cluster, where admin.conf has no rights.
      if [ "$(probe api)" = ok ]; then
        anew=
known=$(cat /etc/kubernetes/landfall/kube-system-uid 2>/dev/null) || :
uid=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --kubeconfig=/etc/kubernetes/controller-manager.conf get namespace kube-system -o 'jsonpath={.metadata.uid}' 2>/dev/null) || uid=
if [ -n "$known" ] && [ -n "$uid" ] && [ "$uid" != "$known" ]; then anew=yes; fi
      fi
      [ -e /etc/kubernetes/landfall/initialised ] || open=' objects in the cluster' ;;
  esac
  if [ -n "$anew" ]; then echo 'etcd has started a new, empty cluster'
  elif [ -n "$open" ]; then echo "incomplete, missing:$open"; else echo initialized; fi
fi
}
want_1=initialized
make_1() {
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null)
if [ "$owner" != harbour ]; then
  echo 'this host is not marked as one of the cluster; nothing is touched'; exit 1
fi
anew=
known=$(cat /etc/kubernetes/landfall/kube-system-uid 2>/dev/null) || :
uid=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --kubeconfig=/etc/kubernetes/controller-manager.conf get namespace kube-system -o 'jsonpath={.metadata.uid}' 2>/dev/null) || uid=
if [ -n "$known" ] && [ -n "$uid" ] && [ "$uid" != "$known" ]; then anew=yes; fi
if [ -n "$anew" ]; then echo 'etcd has started a new, empty cluster: nothing is changed in it'; exit 1; fi
met=
if [ -n "$(ls /etc/kubernetes/manifests 2>/dev/null)" ] || [ -e /var/lib/kubelet/config.yaml ]; then
  # An earlier run has left files and processes: kubeadm must not refuse them.
  met=--ignore-preflight-errors=Port-6443,Port-10250,Port-10257,Port-10259,Port-2379,Port-2380,DirAvailable--var-lib-etcd,FileAvailable--etc-kubernetes-manifests-etcd.yaml,FileAvailable--etc-kubernetes-manifests-kube-apiserver.yaml,FileAvailable--etc-kubernetes-manifests-kube-controller-manager.yaml,FileAvailable--etc-kubernetes-manifests-kube-scheduler.yaml
fi
fresh=
if [ "$(ls -A /var/lib/etcd 2>/dev/null)" = lost+found ]; then fresh=--ignore-preflight-errors=DirAvailable--var-lib-etcd; fi
# kubeadm would copy proxy variables into the pods of the control plane.
unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY no_proxy NO_PROXY all_proxy ALL_PROXY ftp_proxy FTP_PROXY
kubeadm init --config /etc/kubernetes/landfall/kubeadm.yaml --skip-token-print --skip-certificate-key-print --skip-phases=show-join-command $met $fresh || {
  status=$?
  # kubeadm reports only that it has waited without success; the reason is in these logs.
  if [ -e /etc/kubernetes/manifests/kube-apiserver.yaml ]; then
  for part in etcd kube-apiserver; do
    recent=
    if [ -n "$(timeout 10 crictl ps -q --state running --name "^$part\$")" ]; then recent='--since 6m'; fi
    ended=$(timeout 10 crictl ps -a -q --state exited --name "^$part\$" | head -n 1)
    if [ -n "$ended" ]; then timeout 10 crictl logs --tail 40 $recent "$ended" 2>&1 | awk -v head='log of '"$part"': ' '
    { last = $0 }
    tolower($0) ~ /error|fatal|panic|fail|cannot|unable|denied|unknown|refused|not defined/ { before = said; said = $0 }
    END { if (before != "") print head before; if (said != "") print head said; else if (last != "") print head last }' | cut -c 1-900; fi
  done
  systemctl -q is-active kubelet || journalctl -u kubelet -n 40 -o cat --no-pager 2>/dev/null | grep -i -e error -e failed -e unknown | tail -n 2 | sed 's/^/log of kubelet: /'
fi
  journalctl -u kubelet -n 40 -o cat --no-pager 2>/dev/null | grep -i -e error -e failed -e unknown | tail -n 2
  exit "$status"
}
# kubeadm does not sync these files. A power cut would lose them, while etcd already has data.
find /etc/kubernetes -type f -exec sync {} +
date -u +%FT%TZ >/etc/kubernetes/landfall/.initialised.landfall
sync /etc/kubernetes/landfall/.initialised.landfall
mv -fT /etc/kubernetes/landfall/.initialised.landfall /etc/kubernetes/landfall/initialised
}

# ── control-plane/api-names: Add missing names to the API server's certificate
# Clients reject an API server whose certificate does not contain the name or address they connect to. A name that was added later, or a new address of this node, needs a new certificate. The CA stays the same.
read_1() {
there=,$(openssl x509 -in /etc/kubernetes/pki/apiserver.crt -noout -ext subjectAltName 2>/dev/null | tail -n 1 | tr -d ' '),
for name in api.example.com 10.0.0.11 localhost 127.0.0.1; do
  case $there in
    *",DNS:$name,"* | *",IPAddress:$name,"*) ;;
    *) echo "missing: $name" ;;
  esac
done | grep . || echo 'all names present'
}
want_1='all names present'
make_1() {
rm -rf /run/landfall/apiserver
( umask 077; mkdir -p /run/landfall/apiserver )
ln -s /etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/ca.key /run/landfall/apiserver/
sed 's#^kind: ClusterConfiguration$#&\ncertificatesDir: /run/landfall/apiserver#' /etc/kubernetes/landfall/kubeadm.yaml >/run/landfall/apiserver/kubeadm.yaml
# While clients use another endpoint, its name stays in the certificate.
now=$(sed -n 's#^ *server: https://\(.*\):[0-9]*$#\1#p' /etc/kubernetes/admin.conf 2>/dev/null) || now=
if [ -n "$now" ] && ! grep -qxF -e "    - $now" -e "    - \"$now\"" /run/landfall/apiserver/kubeadm.yaml; then sed -i "s#^  certSANs:\$#&\n    - \"$now\"#" /run/landfall/apiserver/kubeadm.yaml; fi
kubeadm init phase certs apiserver --config /run/landfall/apiserver/kubeadm.yaml
for end in key crt; do
  cp -p /run/landfall/apiserver/apiserver."$end" /etc/kubernetes/pki/.apiserver."$end".landfall
  sync /etc/kubernetes/pki/.apiserver."$end".landfall
done
for end in key crt; do mv -fT /etc/kubernetes/pki/.apiserver."$end".landfall /etc/kubernetes/pki/apiserver."$end"; done
rm -rf /run/landfall/apiserver
}

# ── endpoint/kept: Save the endpoint for kubeadm
# kubeadm writes the endpoint that is saved in the cluster into every new kubeconfig, also on nodes that join. If none is saved, it uses the address of one control plane. When that machine fails, all these nodes lose the API server.
read_1() {
said=$(probe kubeadm_settings)
if [ -z "$said" ]; then echo 'the API server does not answer'
else printf '%s\n' "$said" | tr -d '"' | sed -n 's/^ *controlPlaneEndpoint: *//p' | grep . || echo none; fi
}
want_1=api.example.com:6443
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
kubeadm init phase upload-config kubeadm --config /etc/kubernetes/landfall/kubeadm.yaml
}

# ── control-plane/kept-settings: Update kubeadm's configuration in the cluster
# Joining nodes and upgrades use the configuration that kubeadm stores in the cluster, not cluster.yaml. Without this step, they would not get your later changes.
read_1() {
probe kubeadm_settings | awk -v wanted='certificateValidityPeriod: 8760h0m0s|- api.example.com|- localhost|- 127.0.0.1|- name: kubelet-certificate-authority|- name: shutdown-watch-termination-grace-period|- name: election-timeout|value: 1000|- name: heartbeat-interval|value: 100|- name: listen-metrics-urls|value: http://0.0.0.0:2381|- name: quota-backend-bytes|value: 8589934592|serverTLSBootstrap: true' -v records=apiServer:42fcc4c1,admission-control-config-file,audit-log-maxage,audit-log-maxbackup,audit-log-maxsize,audit-log-path,audit-policy-file,default-not-ready-toleration-seconds,default-unreachable-toleration-seconds,encryption-provider-config,encryption-provider-config-automatic-reload,profilingcontrollerManager:4edcded2,bind-address,profilingscheduler:4edcded2,bind-address,profiling -v variable=LANDFALL_FLAGS '
  /^[a-z]/ { section = $1 }
  { gsub(/^ +|"/, ""); there[$0] = 1; if (last == variable) stored = stored section $2; last = $NF }
  END {
    if (stored != records) { print "other flags for the control plane"; bad = 1 }
    n = split(wanted, w, "|")
    for (i = 1; i <= n; i++) if (!(w[i] in there)) { print "missing: " w[i]; bad = 1 }
    if (!bad) print "up to date"
  }'
}
want_1='up to date'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
kubeadm init phase upload-config all --config /etc/kubernetes/landfall/kubeadm.yaml
}

# ── endpoint/answers: Check that api.example.com:6443 answers
# If kubelet switches to an endpoint that it cannot reach, the node becomes NotReady within a minute. So each host first tests the new endpoint, including its name and certificate.
read_1() {
path=/etc/kubernetes/admin.conf
server=https://api.example.com:6443
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
if [ -z "$said" ] || [ "$said" = "$server" ]; then echo 'it answers, or this host does not have to switch to it'
else
  said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="$server" get --raw /readyz 2>&1)
  if [ "$said" = ok ]; then echo 'it answers, or this host does not have to switch to it'; else printf '%s\n' "$said" | tail -n 1; fi
fi
}
want_1='it answers, or this host does not have to switch to it'

# ── endpoint/kubeconfigs: Set the API server in the kubeconfigs
# kubeadm and administrators use admin.conf, which must name the endpoint. With an old endpoint, they lose the API server when that one is gone. The controller manager and the scheduler use the API server on their own host, so they do not depend on the endpoint.
read_1() {
for pair in admin.conf=https://api.example.com:6443 super-admin.conf=https://api.example.com:6443 controller-manager.conf=https://10.0.0.11:6443 scheduler.conf=https://10.0.0.11:6443; do
  name=${pair%%=*} server=${pair#*=}
path=/etc/kubernetes/$name
mark=/run/landfall/unread/kube-${name%.conf}
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
  if [ -n "$said" ] && [ "$said" != "$server" ]; then echo "$name names $said"
  elif [ -e "$mark" ]; then echo "$name was not read again"; fi
done | grep . || echo 'all kubeconfigs name the right API server'
}
want_1='all kubeconfigs name the right API server'
make_1() {
for pair in admin.conf=https://api.example.com:6443 super-admin.conf=https://api.example.com:6443 controller-manager.conf=https://10.0.0.11:6443 scheduler.conf=https://10.0.0.11:6443; do
  name=${pair%%=*} server=${pair#*=}
path=/etc/kubernetes/$name
mark=/run/landfall/unread/kube-${name%.conf}
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
  if [ -n "$said" ] && [ "$said" != "$server" ]; then
    if [ "$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="$server" get --raw /readyz)" != ok ]; then
  echo "$server does not answer from here, so nothing is changed"; exit 1
fi
    case $name in
      *admin.conf) ;;
      *)
        mkdir -p /run/landfall/unread
        : >"$mark" ;;
    esac
    cp -p "$path" "$path.landfall"
sed "s#^\( *server: \).*#\1$server#" "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
  fi
  if [ -e "$mark" ]; then
    for id in $(crictl ps -q --name "^${mark##*/}\$"); do crictl stop --timeout 30 "$id" >/dev/null || :; done
    rm -f "$mark"
  fi
done
}

# ── endpoint/cluster-info: Publish the endpoint for joining hosts
# A joining host has only a token. The cluster-info ConfigMap, readable without login, tells it where the API server is. kubeadm writes it only once. Without this step, hosts that join after a move would use the old endpoint.
read_1() {
case $(probe cluster_info) in
  *answered) probe cluster_info | sed -n 's/^ *server: //p' | grep . || echo 'no address' ;;
  *) echo 'the API server does not answer' ;;
esac
}
want_1=https://api.example.com:6443
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-public get configmap cluster-info --ignore-not-found -o jsonpath='{.data.kubeconfig}')
at=$(mktemp -d)
if [ -n "$said" ]; then printf '%s\n' "$said" | sed 's#^\( *server: \).*#\1https://api.example.com:6443#' >"$at/kubeconfig"
else
  kubectl config --kubeconfig="$at/kubeconfig" set-cluster kubernetes --server=https://api.example.com:6443 --certificate-authority=/etc/kubernetes/pki/ca.crt --embed-certs >/dev/null
  sed -i 's/^  name: kubernetes$/  name: ""/' "$at/kubeconfig"
fi
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-public create configmap cluster-info --from-file="$at/kubeconfig" --dry-run=client -o yaml |
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-public apply --server-side --force-conflicts --field-manager=landfall -f -
rm -rf "$at"
}

# ── endpoint/kube-proxy: Set the API server for kube-proxy
# kube-proxy gets Services and their pods from the API server in its own kubeconfig, which it reads only when it starts. With an old endpoint, it gets no changes once that endpoint is gone. Services then lead to pods that no longer exist.
read_1() {
said=$(probe kube_proxy)
if [ -z "$said" ]; then echo 'the API server does not answer'
else
  printf '%s\n' "$said" | sed -n 's/^ *server: //p' | grep . || echo 'no address'
  printf '%s\n' "$said" | awk -F '|' '$1 == "written" && $2 != $3 { print "its pods have not restarted yet" }'
fi
}
want_1=https://api.example.com:6443
make_1() {
said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap kube-proxy -o 'jsonpath={.data.kubeconfig\.conf}')
if [ -z "$said" ]; then echo 'the cluster has no kubeconfig for kube-proxy'; exit 1; fi
if ! printf '%s\n' "$said" | grep -qE '^ *server: https://api\.example\.com:6443$'; then
  at=$(mktemp -d)
  printf '%s\n' "$said" | sed 's#^\( *server: \).*#\1https://api.example.com:6443#' >"$at/kubeconfig.conf"
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system create configmap kube-proxy --from-file="$at/kubeconfig.conf" --dry-run=client -o yaml |
    timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system annotate --local -f - landfall/kubeconfig-written="$(date -u +%FT%T.%NZ)" -o yaml |
    timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system apply --server-side --force-conflicts --field-manager=landfall -f -
  rm -rf "$at"
fi
written=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap kube-proxy -o 'jsonpath={.metadata.annotations.landfall/kubeconfig-written}')
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system patch daemonset kube-proxy -p "$(printf '{"spec":{"template":{"metadata":{"annotations":{"landfall/kubeconfig-written":"%s"}}}}}' "$written")"
}

# ── settings/kube-apiserver: Set the flags of the API server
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
# kubeadm would copy proxy variables into the pods of the control plane.
unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY no_proxy NO_PROXY all_proxy ALL_PROXY ftp_proxy FTP_PROXY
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

# ── settings/kube-controller-manager: Set the flags of the controller manager
# A change in cluster.yaml has no effect until the controller manager restarts with it. This happens on one control plane at a time. If it does not work with the new flags, it gets the old ones back and the run stops.
read_1() {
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
want_1='--bind-address=0.0.0.0
--profiling=false'
make_1() {
at=$(mktemp -d "${tmp:-/run}/manifest.XXXXXX")
new=$at/kube-controller-manager.yaml
# kubeadm would copy proxy variables into the pods of the control plane.
unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY no_proxy NO_PROXY all_proxy ALL_PROXY ftp_proxy FTP_PROXY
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

# ── settings/kube-scheduler: Set the flags of the scheduler
# A change in cluster.yaml has no effect until the scheduler restarts with it. This happens on one control plane at a time. If it does not work with the new flags, it gets the old ones back and the run stops.
read_1() {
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
want_1='--bind-address=0.0.0.0
--profiling=false'
make_1() {
at=$(mktemp -d "${tmp:-/run}/manifest.XXXXXX")
new=$at/kube-scheduler.yaml
# kubeadm would copy proxy variables into the pods of the control plane.
unset http_proxy HTTP_PROXY https_proxy HTTPS_PROXY no_proxy NO_PROXY all_proxy ALL_PROXY ftp_proxy FTP_PROXY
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

# ── endpoint/no-former-name: Remove the old endpoint name
# Landfall keeps the old name of the endpoint in /etc/hosts while a node uses it. Now no node does. With the line removed, a program that still uses the old name fails with a clear error.
read_1() {
sed -n -e 's/ *# kept by Landfall$//p' -e 's/ *# endpoint set aside by Landfall$//p' /etc/hosts 2>/dev/null | grep . || echo none
}
want_1=none
make_1() {
rm -f /etc/.hosts.landfall
if grep -q -e '# kept by Landfall$' -e '# endpoint set aside by Landfall$' /etc/hosts 2>/dev/null; then
  cp -p /etc/hosts /etc/.hosts.landfall
  awk -v kept='# kept by Landfall' -v aside='# endpoint set aside by Landfall' '
    function ends(text) { return substr($0, length($0) - length(text) + 1) == text }
    ends(kept) { next }
    ends(aside) { $0 = substr($0, 3, length($0) - length(aside) - 3) }
    { print }' /etc/hosts >/etc/.hosts.landfall
  sync /etc/.hosts.landfall
mv -fT /etc/.hosts.landfall /etc/hosts
fi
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
endpoint:
  address: api.example.com:6443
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
proxy:
  http: "http://proxy.example.com:3128"
  https: "http://proxy.example.com:3128"
  noProxy:
    - mirror.example.com
registries:
  logins:
    - at: mirror.example.com
      passwordFile: "~/.secrets/mirror"
      user: puller
  mirrors:
    - at: mirror.example.com/k8s
      insecure: false
      of: registry.k8s.io
runtime: cri-o
trust:
  - corporate-root-1a2b3c4d.crt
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
endpoint:
  address: api.example.com:6443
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
proxy:
  http: "http://proxy.example.com:3128"
  https: "http://proxy.example.com:3128"
  noProxy:
    - mirror.example.com
registries:
  logins:
    - at: mirror.example.com
      passwordFile: "~/.secrets/mirror"
      user: puller
  mirrors:
    - at: mirror.example.com/k8s
      insecure: false
      of: registry.k8s.io
runtime: cri-o
trust:
  - corporate-root-1a2b3c4d.crt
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
