# ── preflight/other-cluster: Check for another cluster
# kubeadm would take the keys and data of an earlier cluster for those of the new one. Landfall never removes files that it did not create.
read_1() {
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null)
found=
for path in /etc/kubernetes/admin.conf /etc/kubernetes/kubelet.conf /etc/kubernetes/pki/ca.crt \
  /etc/kubernetes/manifests/*.yaml /var/lib/etcd/member /var/lib/kubelet/config.yaml; do
  [ -e "$path" ] && found="$found $path"
done
for link in cni0 flannel.1 vxlan.calico cilium_host kube-ipvs0 nodelocaldns; do
  [ -z "$owner" ] && ip link show dev "$link" >/dev/null 2>&1 && found="$found $link"
done
if [ -z "$owner" ]; then
  # A new ext4 file system contains lost+found.
  for path in /var/lib/rancher/k3s /var/lib/rancher/rke2 /etc/k0s /var/snap/k8s /var/snap/kubelet /etc/systemd/system/kubelet.service /etc/systemd/system/crio.service /usr/local/sbin/kubeadm /usr/local/bin/kubeadm /usr/local/sbin/kubelet /usr/local/bin/kubelet /usr/local/sbin/k3s /usr/local/bin/k3s $(find /var/lib/etcd/ -mindepth 1 -maxdepth 1 ! -name lost+found ! -name member 2>/dev/null); do
    [ -e "$path" ] && found="$found $path"
  done
  found="$found$(find /etc/cni/net.d -maxdepth 1 '(' -name '*.conf' -o -name '*.conflist' -o -name '*.json' ')' '!' -name 05-cilium.conflist '!' -name 100-crio-bridge.conf '!' -name 100-crio-bridge.conflist '!' -name 10-crio-bridge.conf '!' -name 10-crio-bridge.conflist '!' -name 200-loopback.conf '!' -name 200-loopback.conflist '!' -name 87-podman-bridge.conflist 2>/dev/null | sed 's/^/ /' | tr -d '\n')"
fi
for path in /etc/rancher/k3s /etc/rancher/rke2 /var/snap/microk8s /var/lib/k0s; do
  [ -e "$path" ] && owner='' && found="$found $path"
done
if [ "$owner" = harbour ] || [ -z "$owner$found" ]; then echo none
elif [ -n "$owner" ]; then echo "the cluster $owner"
else echo "a cluster Landfall did not create:$found"; fi
}
want_1=none

# ── preflight/registries: Check access to the image registries
# Each node pulls its own images. A registry that refuses this host is found here, before anything is changed. Once the cluster exists, this is checked only before an upgrade.
read_1() {
if [ -e /etc/kubernetes/landfall/initialised ]; then set --; else set -- https://registry.k8s.io/v2/ https://quay.io/v2/; fi
answer='401  *Unauthorized'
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

# ── preflight/network-plugin: Check that the network plugin is unchanged
# The current plugin has given every pod its address and every node its routes. If another one were installed over it, pods would lose their connections node by node.
read_1() {
has=
if [ -e /etc/kubernetes/landfall/initialised ]; then
  for pair in 10-flannel.conflist=flannel 10-calico.conflist=calico; do
    if [ -e /etc/cni/net.d/"${pair%%=*}" ]; then has="$has ${pair#*=}"; fi
  done
fi
if [ -n "$has" ]; then echo "the cluster has$has"; else echo 'no other plugin'; fi
}
want_1='no other plugin'

# ── preflight/pod-mtu: Check that packets of 9000 bytes fit
# Pods send packets of 8950 bytes, and encapsulation makes them 9000. A device with a smaller MTU drops them silently: connections open, but hang when they transfer more than a few bytes.
read_1() {
device=$(ip -o -4 address show | awk -v wanted=10.0.0.11 '{ split($4, a, "/"); if (a[1] == wanted) { print $2; exit } }')
mtu=$(ip -o link show dev "$device" 2>/dev/null | sed -n 's/.* mtu \([0-9]*\) .*/\1/p')
if [ -z "$device" ] || [ "${mtu:-0}" -ge 9000 ]; then echo 'carries 9000 bytes'; else echo "$device carries ${mtu:-0} bytes"; fi
}
want_1='carries 9000 bytes'

# ── preflight/firewall: Check the host's own firewall rules
# Traffic of the cluster passes every table of the firewall, not only the tables of the cluster. If one rule rejects it, pods cannot reach DNS or the API server, and their errors name neither the rule nor the host.
read_1() {
found=$(probe host_rules | perl -e 'use strict;
my (%tables, $table, $chain, $set, $rule);
while (my $line = <STDIN>) {
  chomp $line;
  if ($line =~ /^table (\S+ \S+) \{/) { $table = $tables{$1} ||= { name => $1 } }
  elsif ($line =~ /^\t(\w+) (\S+) \{/) {
    ($chain, $set, $rule) = (undef, undef, "");
    if ($1 eq "chain") { $chain = $table->{chains}{$2} ||= { name => $2, rules => [] } } else { $set = $2 }
  }
  elsif ($line =~ /^\t\}/) { ($chain, $set) = () }
  elsif (defined $set) { $table->{sets}{$set} .= $line }
  elsif ($chain && $line =~ /^\s+type \w+ hook (\w+) .*?;(?: policy (\w+);)?/) { @$chain{"hook", "policy"} = ($1, $2 || "accept") }
  elsif ($chain && $line =~ /\S/) {
    $line =~ s/^\s+//;
    $rule .= $rule eq "" ? $line : " $line";
    # A long list continues in the next line.
    (my $bare = $rule) =~ s/"[^"]*"//g;
    if ($bare =~ tr/{// == $bare =~ tr/}//) { push @{ $chain->{rules} }, $rule; $rule = "" }
  }
}

sub number { my @part = split /\./, shift; return (($part[0] * 256 + $part[1]) * 256 + $part[2]) * 256 + $part[3] }

my %ports = (ssh => 22, domain => 53, http => 80, https => 443);

# Whether a value matches a word, range, network or list in a rule.
sub is {
  my ($value, $named) = @_;
  if ($named =~ /^\{(.*)\}$/) {
    for my $one (split /,/, $1) { return 1 if $one =~ /(\S+)/ && is($value, $1) }
    return 0;
  }
  $named =~ tr/"//d;
  $named = $ports{$named} if exists $ports{$named};
  return index($value, $1) == 0 if $named =~ /^(.*)\*$/;
  my ($first, $last) = $named =~ /^([\d.]+)-([\d.]+)$/ ? ($1, $2) : ($named, $named);
  return $value eq $named if $value !~ /^[\d.]+$/ || $first !~ /^[\d.]+(\/\d+)?$/;
  return $value >= $first && $value <= $last if $value !~ /\./;
  if ($first =~ /^(.*)\/(\d+)$/) { my $size = 2 ** (32 - $2); return int(number($value) / $size) == int(number($1) / $size) }
  return number($value) >= number($first) && number($value) <= number($last);
}

my $operand = qr/(!= |== )?(\{[^}]*\}|\@\S+|"[^"]*"|\S+)/;

# Returns the verdict of a chain for a packet, with the chain and the rule. Returns nothing if no rule decides.
sub follow {
  my ($table, $name, $packet, $depth) = @_;
  my $chain = $table->{chains}{$name};
  return if !$chain || $depth > 20;
  RULE: for my $rule (@{ $chain->{rules} }) {
    my ($rest, $maybe) = ($rule, 0);
    while ($rest =~ s/^\s*(?=\S)//) {
      my ($value, $not, $named);
      if ($rest =~ s/^counter( packets \d+ bytes \d+)?(?=\s|$)// || $rest =~ s/^(comment|log prefix) "[^"]*"//) { next }
      elsif ($rest =~ s/^(?:meta )?(iif|oif)(?:name)? $operand//) { ($value, $not, $named) = ($packet->{$1}, $2, $3) }
      elsif ($rest =~ s/^ip (saddr|daddr|protocol) $operand//) { ($value, $not, $named) = ($packet->{$1}, $2, $3) }
      elsif ($rest =~ s/^meta l4proto $operand//) { ($value, $not, $named) = ($packet->{protocol}, $1, $2) }
      elsif ($rest =~ s/^meta nfproto $operand//) { ($value, $not, $named) = ("ipv4", $1, $2) }
      elsif ($rest =~ /^(tcp|udp|icmp|icmpv6|icmpx|ip6|sctp|dccp|arp) / && $1 ne $packet->{protocol}) { next RULE }
      elsif ($rest =~ s/^(?:tcp|udp|th) (sport|dport) $operand//) { ($value, $not, $named) = ($packet->{$1}, $2, $3) }
      elsif ($rest =~ s/^ct state vmap \{([^}]*)\}//) { next RULE if $1 !~ /\bnew : ([^,]*)/; $rest = $1 }
      elsif ($rest =~ s/^ct state (!= )?(?:\{([^}]*)\}|([\w,]+))//) { ($value, $not, $named) = ("new", $1, "{" . ($2 || $3) . "}") }
      elsif ($rest =~ s/^ct status dnat//) { next RULE }
      elsif ($rest =~ s/^fib daddr type $operand//) { ($value, $not, $named) = ($packet->{hook} eq "input" ? "local" : "unicast", $1, $2) }
      elsif ($rest =~ /^(jump|goto) (\S+)/) {
        my ($way, @said) = ($1, follow($table, $2, $packet, $depth + 1));
        return @said if @said && (!$maybe || $said[0] eq "accept");
        return if $way eq "goto" && !$maybe;
        next RULE;
      }
      elsif ($rest =~ /^(accept|drop|reject|dnat|redirect|return|queue)\b/) {
        next RULE if $maybe && $1 ne "accept";
        return if $1 eq "return";
        return ($1 eq "queue" ? "accept" : $1, $name, $rule);
      }
      else { $rest =~ s/^(\{[^}]*\}|"[^"]*"|\S+)//; $maybe = 1; next }
      next if !defined $named;
      if ($named =~ /^\@(.*)/) { $named = ($table->{sets}{$1} || "") =~ /elements = (\{.*?\})/ ? $1 : "{}" }
      next RULE if is($value, $named) == ($not eq "!= " ? 1 : 0);
    }
  }
  return;
}

for my $asked (@ARGV) {
  my ($what, %packet) = ((split /\|/, $asked)[0], sport => 40000);
  @packet{"hook", "iif", "oif", "saddr", "daddr", "protocol", "dport", "beyond"} = (split /\|/, $asked)[1 .. 8];
  BLOCKED: for my $table (map { $tables{$_} } sort keys %tables) {
    next if $table->{name} !~ /^(ip|inet) /;
    my $owner = $table->{name} =~ /firewalld/ ? "firewalld" : (grep { /^ufw-/ } keys %{ $table->{chains} }) ? "ufw" : $table->{name} =~ /^ip (filter|nat|mangle|raw)$/ ? "iptables" : "nftables";
    for my $chain (map { $table->{chains}{$_} } sort keys %{ $table->{chains} }) {
      next if ($chain->{hook} || "") ne $packet{hook};
      my ($verdict, $at, $by) = follow($table, $chain->{name}, \%packet, 0);
      if (!$verdict && $chain->{policy} ne "accept" && "$table->{name} $chain->{name}" ne $packet{beyond}) { ($verdict, $at, $by) = ("drop", $chain->{name}, "policy drop") }
      next if !$verdict || $verdict eq "accept";
      $by =~ s/counter( packets \d+ bytes \d+)? //; $by =~ s/\s+/ /g;
      my %words = (dnat => "redirects", redirect => "redirects", reject => "rejects", drop => "drops");
      print "$owner $words{$verdict} $what: table $table->{name}, chain $at, $by\n";
      last BLOCKED;
    }
  }
}' -- 'pods to the API server (tcp 6443)|input|lxc0||10.244.0.5|10.0.0.11|tcp|6443|' 'traffic between pods|forward|lxc0|lxc0|10.244.0.5|10.244.0.6|tcp|50000|ip filter FORWARD' 'requests of pods to the API server|prerouting|cni0||10.244.0.5|10.96.0.1|tcp|443|' 'DNS requests of pods|prerouting|cni0||10.244.0.5|10.96.0.10|udp|53|' | grep -v ', chain KUBE-')
if [ -z "$found" ]; then echo 'nothing is blocked'
else
  printf '%s\n' "$found"
  for unit in netfilter-persistent nftables ufw firewalld iptables; do
  systemctl -q is-enabled "$unit" 2>/dev/null || continue
  case $unit in
    netfilter-persistent) echo 'loaded at boot from /etc/iptables/rules.v4 (netfilter-persistent.service)' ;;
    nftables) echo 'loaded at boot from /etc/nftables.conf (nftables.service)' ;;
    *) echo "loaded at boot by $unit.service" ;;
  esac
done
grep -lsE '(^|[^a-z])(iptables|iptables-restore|nft)( |$)' /etc/rc.local /etc/network/interfaces /etc/network/interfaces.d/* /etc/network/if-*.d/* \
  /etc/networkd-dispatcher/*/* /etc/systemd/system/*.service /etc/cron.d/* /var/spool/cron/crontabs/* | grep -v landfall | sed 's/^/loaded at boot from /'
fi
}
want_1='nothing is blocked'

# ── runtime/no-stray-networks: Remove leftover network configurations
# The runtime uses the first file in /etc/cni/net.d, even if another program left it there. The node then becomes Ready before the network plugin runs, and pods get addresses that other nodes cannot reach.
read_1() {
found=$({ ls /etc/cni/net.d/100-crio-bridge.conf /etc/cni/net.d/100-crio-bridge.conflist /etc/cni/net.d/10-crio-bridge.conf /etc/cni/net.d/10-crio-bridge.conflist /etc/cni/net.d/200-loopback.conf /etc/cni/net.d/200-loopback.conflist /etc/cni/net.d/87-podman-bridge.conflist 2>/dev/null; find /etc/cni/net.d -maxdepth 1 '(' -name '*.conf' -o -name '*.conflist' -o -name '*.json' ')' '!' -name 05-cilium.conflist '!' -name 100-crio-bridge.conf '!' -name 100-crio-bridge.conflist '!' -name 10-crio-bridge.conf '!' -name 10-crio-bridge.conflist '!' -name 200-loopback.conf '!' -name 200-loopback.conflist '!' -name 87-podman-bridge.conflist 2>/dev/null; } | sort -u)
echo "$found" | sed 's/^$/none/'
}
want_1=none
make_1() {
rm -f /etc/cni/net.d/100-crio-bridge.conf /etc/cni/net.d/100-crio-bridge.conflist /etc/cni/net.d/10-crio-bridge.conf /etc/cni/net.d/10-crio-bridge.conflist /etc/cni/net.d/200-loopback.conf /etc/cni/net.d/200-loopback.conflist /etc/cni/net.d/87-podman-bridge.conflist
}

# ── runtime/whole-images: Replace damaged images
# After a power cut, an image that was pulled just before can have empty or truncated files. The runtime treats it as complete, and its containers crash without a line in their log. Landfall removes the image and pulls it again.
read_1() {
damaged() {
  cd /var/lib/containers/storage 2>/dev/null || return 0
wanted=$({ probe kubeadm_images; printf '%s\n' quay.io/cilium/cilium:v1.20.2 quay.io/cilium/operator-generic:v1.20.2 quay.io/cilium/cilium-envoy:v1.37.6-1789133542-cbec91f666af0bf742da986d43832932dbb26b82; } | tr '\n' ' ')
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
want_1='complete, or not pulled yet'
make_1() {
damaged() {
  cd /var/lib/containers/storage 2>/dev/null || return 0
wanted=$({ probe kubeadm_images; printf '%s\n' quay.io/cilium/cilium:v1.20.2 quay.io/cilium/operator-generic:v1.20.2 quay.io/cilium/cilium-envoy:v1.37.6-1789133542-cbec91f666af0bf742da986d43832932dbb26b82; } | tr '\n' ' ')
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
for image in $({ probe kubeadm_images; printf '%s\n' quay.io/cilium/cilium:v1.20.2 quay.io/cilium/operator-generic:v1.20.2 quay.io/cilium/cilium-envoy:v1.37.6-1789133542-cbec91f666af0bf742da986d43832932dbb26b82; }); do
  case " $(echo $images) " in *" $image "*) crictl pull "$image" || failed=yes ;; esac
done
sync -f /var/lib/containers/storage
[ "$was" = inactive ] || systemctl start kubelet
[ -z "$failed" ]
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
proxy:
  disabled: true
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
serverTLSBootstrap: true
containerLogMaxSize: 50Mi
containerLogMaxFiles: 5'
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
proxy:
  disabled: true
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
serverTLSBootstrap: true
containerLogMaxSize: 50Mi
containerLogMaxFiles: 5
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
for image in $(kubeadm config images list --kubernetes-version v1.36.3 2>/dev/null | grep -v /kube-proxy:); do
  pull "$image" &
  pids="$pids $!"
done
failed=
for pid in $pids; do wait "$pid" || failed=yes; done
# Without this, a power cut within the next half minute leaves images that look complete but have empty files.
sync -f /var/lib/containers/storage
[ -z "$failed" ]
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
      for name in ConfigMap/kubeadm-config ConfigMap/kubelet-config ConfigMap/coredns ClusterRoleBinding/kubeadm:cluster-admins Deployment/coredns Service/kube-dns; do case $found in *" $name "*) ;; *) open="$open $name" ;; esac; done ;;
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

# ── endpoint/in-pods: Update the endpoint address in pods
# A pod in the host network gets a copy of /etc/hosts when it starts, and keeps it. If the address of the endpoint changes later, the pod still uses the old one. It loses the API server when the machine with that address is gone.
read_1() {
for program in cilium-agent cilium-operator; do
  for pod in /var/lib/kubelet/pods/*/containers/"$program"; do
    awk -v name=api.harbour.internal -v to=10.0.0.11 -v program="$program" '
      { sub(/#.*/, "") }
      { for (i = 2; i <= NF; i++) if ($i == name && $1 != to) print program " still uses " $1 }' "${pod%/containers/*}/etc-hosts" 2>/dev/null
  done
done | sort -u | grep . || echo 'the same as on the host'
}
want_1='the same as on the host'
make_1() {
for program in cilium-agent cilium-operator; do
  for id in $(crictl ps -q --name "^$program\$"); do crictl stop --timeout 10 "$id" >/dev/null || :; done
done
}

# ── network/one-plugin: Check for other network plugins
# Two plugins give pods different addresses and routes. Which one a pod gets depends on the order of two files in /etc/cni/net.d.
read_1() {
probe rollouts | awk -F '|' -v known='kube-flannel/DaemonSet/kube-flannel-ds=flannel;calico-system/DaemonSet/calico-node=calico;kube-system/DaemonSet/calico-node=calico, from a manifest;kube-system/DaemonSet/canal=canal;kube-system/DaemonSet/kube-flannel-ds=flannel, from an old manifest;kube-system/DaemonSet/kube-router=kube-router;kube-system/DaemonSet/weave-net=weave' '
  BEGIN { n = split(known, list, ";"); for (i = 1; i <= n; i++) { split(list[i], pair, "="); title[pair[1]] = pair[2] } }
  $1 in title { print "the cluster has " title[$1]; other = 1 }
  { seen = 1 }
  END { if (!seen) print "the API server does not answer"; else if (!other) print "no other plugin" }'
}
want_1='no other plugin'

# ── network/helm: Download Helm 3.21.3
# Cilium is published as a Helm chart, not as a manifest. Helm turns the chart into a manifest on this host, and Landfall applies it. So the cluster contains no Helm release.
read_1() {
{ sha256sum </var/lib/landfall/upstream/helm.tar.gz | cut -c 1-64; } 2>/dev/null | grep . || echo absent
}
want_1=15e041a93a590dce8100f39385cd98c84a765c9e36aeeb9e2dc6ff9e4769e2e0
make_1() {
mkdir -p /var/lib/landfall/upstream
rm -f /var/lib/landfall/upstream/.helm.tar.gz.landfall
timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file https://get.helm.sh/helm-v3.21.3-linux-amd64.tar.gz /var/lib/landfall/upstream/.helm.tar.gz.landfall
got=$({ sha256sum </var/lib/landfall/upstream/.helm.tar.gz.landfall | cut -c 1-64; } 2>/dev/null | grep . || echo absent)
if [ "$got" != 15e041a93a590dce8100f39385cd98c84a765c9e36aeeb9e2dc6ff9e4769e2e0 ]; then
  rm -f /var/lib/landfall/upstream/.helm.tar.gz.landfall
  echo "the downloaded file has the checksum $got"; exit 1
fi
sync /var/lib/landfall/upstream/.helm.tar.gz.landfall
mv -fT /var/lib/landfall/upstream/.helm.tar.gz.landfall /var/lib/landfall/upstream/helm.tar.gz
}

# ── network/cilium-chart: Download the chart of Cilium 1.20.2
# The chart is a template for the manifest of Cilium. It names its images by digest, so the checksum in landfall.lock fixes all programs that will run.
read_1() {
{ sha256sum </var/lib/landfall/upstream/cilium.tgz | cut -c 1-64; } 2>/dev/null | grep . || echo absent
}
want_1=b2afd87b7f75f875f92a14559f14f59b7babbb479d968e3fd625a20bf30ec20e
make_1() {
mkdir -p /var/lib/landfall/upstream
rm -f /var/lib/landfall/upstream/.cilium.tgz.landfall
timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file https://helm.cilium.io/cilium-1.20.2.tgz /var/lib/landfall/upstream/.cilium.tgz.landfall
got=$({ sha256sum </var/lib/landfall/upstream/.cilium.tgz.landfall | cut -c 1-64; } 2>/dev/null | grep . || echo absent)
if [ "$got" != b2afd87b7f75f875f92a14559f14f59b7babbb479d968e3fd625a20bf30ec20e ]; then
  rm -f /var/lib/landfall/upstream/.cilium.tgz.landfall
  echo "the downloaded file has the checksum $got"; exit 1
fi
sync /var/lib/landfall/upstream/.cilium.tgz.landfall
mv -fT /var/lib/landfall/upstream/.cilium.tgz.landfall /var/lib/landfall/upstream/cilium.tgz
}

# ── network/cilium-values: Write the settings for Cilium
# Without these settings, the chart uses defaults or guesses that depend on the host. Pod traffic between nodes is sent wrapped in UDP (VXLAN), in packets of at most 8950 bytes.
read_1() {
{ stat -c '%04a %U:%G' /etc/kubernetes/landfall/cilium-values.yaml && cat /etc/kubernetes/landfall/cilium-values.yaml; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: what Cilium'\''s chart is told about harbour.
ipam:
  mode: kubernetes
routingMode: tunnel
tunnelProtocol: vxlan
MTU: 9000
kubeProxyReplacement: true
kubeProxyReplacementHealthzBindAddr: 0.0.0.0:10256
k8sServiceHost: api.harbour.internal
k8sServicePort: 6443
operator:
  replicas: 1
rollOutCiliumPods: true
hubble:
  listenAddress: null
  tls:
    enabled: false
  peerService:
    clusterDomain: cluster.local'
make_1() {
mkdir -p /etc/kubernetes/landfall
umask 077
cat >/etc/kubernetes/landfall/.cilium-values.yaml.landfall <<'END'
# Written by Landfall: what Cilium's chart is told about harbour.
ipam:
  mode: kubernetes
routingMode: tunnel
tunnelProtocol: vxlan
MTU: 9000
kubeProxyReplacement: true
kubeProxyReplacementHealthzBindAddr: 0.0.0.0:10256
k8sServiceHost: api.harbour.internal
k8sServicePort: 6443
operator:
  replicas: 1
rollOutCiliumPods: true
hubble:
  listenAddress: null
  tls:
    enabled: false
  peerService:
    clusterDomain: cluster.local
END
chmod 0644 /etc/kubernetes/landfall/.cilium-values.yaml.landfall
chown root:root /etc/kubernetes/landfall/.cilium-values.yaml.landfall
sync /etc/kubernetes/landfall/.cilium-values.yaml.landfall
mv -fT /etc/kubernetes/landfall/.cilium-values.yaml.landfall /etc/kubernetes/landfall/cilium-values.yaml
}

# ── network/cilium: Install Cilium 1.20.2
# Cilium connects the pods of all nodes with programs that it loads into the kernel (eBPF), and enforces NetworkPolicy there. Without a network plugin no node becomes Ready.
read_1() {
said=
if [ "$(probe api)" = ok ]; then
  said=$(probe cilium_objects | KUBECTL_EXTERNAL_DIFF='diff -N -q' timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl diff --server-side --field-manager=landfall --force-conflicts -f -
  echo "status $?")
fi
case $said in
  'status 0') echo 'matches' ;;
  *'status 1') printf '%s\n' "$said" | sed -n 's/^Files .*[/]\([^/ ]*\) differ$/\1/p' ;;
  *) echo 'missing, or the API server does not answer' ;;
esac
}
want_1=matches
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
probe cilium_objects | timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl apply --server-side --field-manager=landfall --force-conflicts -f -
}

# ── network/conflist: Use the configuration of the network plugin
# The runtime uses the first file in /etc/cni/net.d. If that is not the one of Cilium, pods get addresses outside the pod network, and pods on different nodes cannot reach each other.
read_1() {
first=$(ls /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json 2>/dev/null | sort | head -n 1)
if [ "$first" != /etc/cni/net.d/05-cilium.conflist ]; then echo "${first:-none}"
elif grep -q '"type": *"cilium' /etc/cni/net.d/05-cilium.conflist
then echo '/etc/cni/net.d/05-cilium.conflist, as Cilium wrote it'
else echo '/etc/cni/net.d/05-cilium.conflist, changed since Cilium wrote it'; fi
}
want_1='/etc/cni/net.d/05-cilium.conflist, as Cilium wrote it'
make_1() {
case $(ls /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json 2>/dev/null | sort | head -n 1) in '' | /etc/cni/net.d/05-cilium.conflist) ;; *) exit 1 ;; esac
ready() {
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get pods -l k8s-app=cilium --field-selector spec.nodeName=cp-0 \
    -o 'jsonpath={range .items[?(@.status.containerStatuses[0].ready==true)]}{.metadata.name} {end}'
}
# When many nodes join at once, the API server may answer late. A request that timed out counts as twelve tries.
seek() { pods=$(ready) || { pods=; tries=$((tries + 12)); }; }
# Just after a restart of the runtime, a pod that has already written the file is not ready, like one that has yet to write it.
tries=0; seek
while [ -z "$pods" ] && [ "$tries" -lt 150 ] && ! [ -e /etc/cni/net.d/05-cilium.conflist ]; do tries=$((tries + 1)); sleep 0.4; seek; done
if [ -n "$pods" ]; then timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete pod $pods --wait=false
else
  echo 'the pod that writes the file is starting'
  # kubelet tries a pod that started too early again only after 10 to 15 seconds, but starts a new pod at once.
  tries=0
  while [ -e /etc/cni/net.d/05-cilium.conflist ] && ! [ -e /etc/cni/net.d/05-cilium.conflist ] && [ "$tries" -lt 100 ]; do tries=$((tries + 1)); sleep 0.2; done
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete pod -l k8s-app=kube-dns --field-selector status.phase=Pending --wait=false
fi
}

# ── network/no-kube-proxy: Check that kube-proxy is not installed
# Cilium replaces kube-proxy in this cluster. If both run, each has its own rules for the same Services, and connections can fail when the rules differ.
read_1() {
probe rollouts | awk -F '|' '
  { seen = 1 } $1 == "kube-system/DaemonSet/kube-proxy" { there = 1 }
  END { if (!seen) print "the API server does not answer"; else print there ? "kube-proxy is there" : "none" }'
}
want_1=none

# ── network/cilium-runs: Run the network plugin on every node
# The network plugin runs as a pod on each node, and installs its program and its configuration there. A node without it stays NotReady.
read_1() {
said=$(probe rollouts | awk -F '|' -v what=kube-system/DaemonSet/cilium '
  $1 != what { next }
  { seen = 1; if ($2 == $3 && $4 + 0 > 0 && $5 + 0 == $4 && $6 + 0 == $4) print "all ready"; else print $6 + 0 " of " $4 + 0 " ready" }
  END { if (!seen) print "not there" }')
echo "$said"
case $said in *' of '*) probe hindrances | sed -n 's#^kube-system/cilium|##p' ;; esac
}
want_1='all ready'

# ── network/cilium-status: Check the health of Cilium
# A running pod does not prove that the network works. Cilium reports whether its programs are in the kernel, and whether it reaches the API server and every node.
read_1() {
said='the API server does not answer'
[ "$(probe api)" = ok ] && said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system exec daemonset/cilium -c cilium-agent -- cilium-dbg status --brief 2>&1)
printf '%s\n' "$said" | tail -n 5
}
want_1=OK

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
  kubeProxy: replace
  mtu: 8950
  plugin: cilium
  pods: 10.244.0.0/16
  services: 10.96.0.0/16
runtime: cri-o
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
  kubeProxy: replace
  mtu: 8950
  plugin: cilium
  pods: 10.244.0.0/16
  services: 10.96.0.0/16
runtime: cri-o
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
