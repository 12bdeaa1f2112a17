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
  found="$found$(find /etc/cni/net.d -maxdepth 1 '(' -name '*.conf' -o -name '*.conflist' -o -name '*.json' ')' '!' -name 10-calico.conflist '!' -name 100-crio-bridge.conf '!' -name 100-crio-bridge.conflist '!' -name 10-crio-bridge.conf '!' -name 10-crio-bridge.conflist '!' -name 200-loopback.conf '!' -name 200-loopback.conflist '!' -name 87-podman-bridge.conflist 2>/dev/null | sed 's/^/ /' | tr -d '\n')"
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
  for pair in 10-flannel.conflist=flannel 05-cilium.conflist=cilium; do
    if [ -e /etc/cni/net.d/"${pair%%=*}" ]; then has="$has ${pair#*=}"; fi
  done
fi
if [ -n "$has" ]; then echo "the cluster has$has"; else echo 'no other plugin'; fi
}
want_1='no other plugin'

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
}' -- 'pods to the API server (tcp 6443)|input|cali0||10.244.0.5|10.0.0.11|tcp|6443|' 'traffic between pods|forward|cali0|cali0|10.244.0.5|10.244.0.6|tcp|50000|' 'requests of pods to the API server|prerouting|cni0||10.244.0.5|10.96.0.1|tcp|443|' 'DNS requests of pods|prerouting|cni0||10.244.0.5|10.96.0.10|udp|53|' | grep -v ', chain KUBE-')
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
found=$({ ls /etc/cni/net.d/100-crio-bridge.conf /etc/cni/net.d/100-crio-bridge.conflist /etc/cni/net.d/10-crio-bridge.conf /etc/cni/net.d/10-crio-bridge.conflist /etc/cni/net.d/200-loopback.conf /etc/cni/net.d/200-loopback.conflist /etc/cni/net.d/87-podman-bridge.conflist 2>/dev/null; find /etc/cni/net.d -maxdepth 1 '(' -name '*.conf' -o -name '*.conflist' -o -name '*.json' ')' '!' -name 10-calico.conflist '!' -name 100-crio-bridge.conf '!' -name 100-crio-bridge.conflist '!' -name 10-crio-bridge.conf '!' -name 10-crio-bridge.conflist '!' -name 200-loopback.conf '!' -name 200-loopback.conflist '!' -name 87-podman-bridge.conflist 2>/dev/null; } | sort -u)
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
wanted=$({ probe kubeadm_images; printf '%s\n' quay.io/tigera/operator:v1.44.0 quay.io/calico/node:v3.33.0 quay.io/calico/calico:v3.33.0 quay.io/calico/third-party-cni-plugins:v3.33.0; } | tr '\n' ' ')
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
wanted=$({ probe kubeadm_images; printf '%s\n' quay.io/tigera/operator:v1.44.0 quay.io/calico/node:v3.33.0 quay.io/calico/calico:v3.33.0 quay.io/calico/third-party-cni-plugins:v3.33.0; } | tr '\n' ' ')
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
for image in $({ probe kubeadm_images; printf '%s\n' quay.io/tigera/operator:v1.44.0 quay.io/calico/node:v3.33.0 quay.io/calico/calico:v3.33.0 quay.io/calico/third-party-cni-plugins:v3.33.0; }); do
  case " $(echo $images) " in *" $image "*) crictl pull "$image" || failed=yes ;; esac
done
sync -f /var/lib/containers/storage
[ "$was" = inactive ] || systemctl start kubelet
[ -z "$failed" ]
}

# ── network/one-plugin: Check for other network plugins
# Two plugins give pods different addresses and routes. Which one a pod gets depends on the order of two files in /etc/cni/net.d.
read_1() {
probe rollouts | awk -F '|' -v known='kube-flannel/DaemonSet/kube-flannel-ds=flannel;kube-system/DaemonSet/cilium=cilium;kube-system/DaemonSet/calico-node=calico, from a manifest;kube-system/DaemonSet/canal=canal;kube-system/DaemonSet/kube-flannel-ds=flannel, from an old manifest;kube-system/DaemonSet/kube-router=kube-router;kube-system/DaemonSet/weave-net=weave' '
  BEGIN { n = split(known, list, ";"); for (i = 1; i <= n; i++) { split(list[i], pair, "="); title[pair[1]] = pair[2] } }
  $1 in title { print "the cluster has " title[$1]; other = 1 }
  { seen = 1 }
  END { if (!seen) print "the API server does not answer"; else if (!other) print "no other plugin" }'
}
want_1='no other plugin'

# ── network/calico-crds-file: Download the CRDs of Calico 3.33.0
# Calico stores its settings in the cluster, as its own resource types. This file from the Calico release defines them. Its checksum must match landfall.lock, so that every apply installs the same file.
read_1() {
{ sha256sum </var/lib/landfall/upstream/calico-crds.yaml | cut -c 1-64; } 2>/dev/null | grep . || echo absent
}
want_1=5306c2c6d9fd6762d804f9da51c049b8269c33498a364c5df0eed555aba026bd
make_1() {
mkdir -p /var/lib/landfall/upstream
rm -f /var/lib/landfall/upstream/.calico-crds.yaml.landfall
timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file https://raw.githubusercontent.com/projectcalico/calico/v3.33.0/manifests/v3_projectcalico_org.yaml /var/lib/landfall/upstream/.calico-crds.yaml.landfall
got=$({ sha256sum </var/lib/landfall/upstream/.calico-crds.yaml.landfall | cut -c 1-64; } 2>/dev/null | grep . || echo absent)
if [ "$got" != 5306c2c6d9fd6762d804f9da51c049b8269c33498a364c5df0eed555aba026bd ]; then
  rm -f /var/lib/landfall/upstream/.calico-crds.yaml.landfall
  echo "the downloaded file has the checksum $got"; exit 1
fi
sync /var/lib/landfall/upstream/.calico-crds.yaml.landfall
mv -fT /var/lib/landfall/upstream/.calico-crds.yaml.landfall /var/lib/landfall/upstream/calico-crds.yaml
}

# ── network/calico-operator-file: Download the operator of Calico 3.33.0
# The operator is a program in the cluster that installs and upgrades Calico. Its manifest gives it wide permissions, so read the manifest before you apply it.
read_1() {
{ sha256sum </var/lib/landfall/upstream/tigera-operator.yaml | cut -c 1-64; } 2>/dev/null | grep . || echo absent
}
want_1=aef423b36aef8cf86567f92bbe5eea4b4ca105a6fc7dbf43de599c6fa70388ba
make_1() {
mkdir -p /var/lib/landfall/upstream
rm -f /var/lib/landfall/upstream/.tigera-operator.yaml.landfall
timeout 60 /usr/lib/apt/apt-helper -q -o APT::Sandbox::User=root -o Acquire::Retries=1 -o Acquire::https::Timeout=15 download-file https://raw.githubusercontent.com/projectcalico/calico/v3.33.0/manifests/tigera-operator.yaml /var/lib/landfall/upstream/.tigera-operator.yaml.landfall
got=$({ sha256sum </var/lib/landfall/upstream/.tigera-operator.yaml.landfall | cut -c 1-64; } 2>/dev/null | grep . || echo absent)
if [ "$got" != aef423b36aef8cf86567f92bbe5eea4b4ca105a6fc7dbf43de599c6fa70388ba ]; then
  rm -f /var/lib/landfall/upstream/.tigera-operator.yaml.landfall
  echo "the downloaded file has the checksum $got"; exit 1
fi
sync /var/lib/landfall/upstream/.tigera-operator.yaml.landfall
mv -fT /var/lib/landfall/upstream/.tigera-operator.yaml.landfall /var/lib/landfall/upstream/tigera-operator.yaml
}

# ── network/calico-crds: Install the CRDs of Calico
# The API server rejects objects of types that it does not know. These definitions need server-side apply: they are too long for the annotation that kubectl apply otherwise adds.
read_1() {
if [ "$(probe api)" = ok ] && timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get -f /var/lib/landfall/upstream/calico-crds.yaml -o name >/dev/null; then echo installed
else echo 'missing, or the API server does not answer'; fi
}
want_1=installed
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl apply --server-side --field-manager=landfall --force-conflicts -f /var/lib/landfall/upstream/calico-crds.yaml
}

# ── network/calico-operator: Install the operator of Calico
# The operator installs the pod network. It uses the network of its node, so it can start before there is a pod network.
read_1() {
said=
if [ "$(probe api)" = ok ]; then
  said=$(KUBECTL_EXTERNAL_DIFF='diff -N -q' timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl diff --server-side --field-manager=landfall --force-conflicts -f /var/lib/landfall/upstream/tigera-operator.yaml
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
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl apply --server-side --field-manager=landfall --force-conflicts -f /var/lib/landfall/upstream/tigera-operator.yaml
}

# ── network/calico: Configure Calico
# Calico gives each node blocks of 10.244.0.0/16 for its pods, connects the pods of all nodes, and enforces NetworkPolicy. Pod traffic between nodes is sent directly within a subnet, and wrapped in UDP (VXLAN) between subnets, in packets of at most 1450 bytes. Without a network plugin no node becomes Ready.
read_1() {
said=
if [ "$(probe api)" = ok ]; then
  said=$(KUBECTL_EXTERNAL_DIFF='diff -N -U1' timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl diff --server-side --field-manager=landfall --force-conflicts -f - <<'END'
apiVersion: operator.tigera.io/v1
kind: Installation
metadata:
  name: default
spec:
  variant: Calico
  controlPlaneReplicas: 1
  kubeletVolumePluginPath: None
  flexVolumePath: None
  calicoNetwork:
    bgp: Disabled
    linuxDataplane: Nftables
    mtu: 1450
    hostPorts: Enabled
    nodeAddressAutodetectionV4:
      kubernetes: NodeInternalIP
    ipPools:
      - name: default-ipv4-ippool
        cidr: 10.244.0.0/16
        blockSize: 26
        encapsulation: VXLANCrossSubnet
        natOutgoing: Enabled
        nodeSelector: all()
        allowedUses:
          - Workload
          - Tunnel
        assignmentMode: Automatic
        disableBGPExport: false
        disableNewAllocations: false
---
apiVersion: operator.tigera.io/v1
kind: APIServer
metadata:
  name: default
spec: {}
END
  echo "status $?")
fi
case $said in
  'status 0') echo 'matches' ;;
  *'status 1') printf '%s\n' "$said" | grep -v -e '^diff ' -e '^--- ' -e '^+++ ' -e '^@@' -e '^status 1$' ;;
  *) echo 'missing, or the API server does not answer' ;;
esac
}
want_1=matches
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl wait --for=condition=Established --timeout=25s crd/installations.operator.tigera.io crd/apiservers.operator.tigera.io
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl apply --server-side --field-manager=landfall --force-conflicts -f - <<'END'
apiVersion: operator.tigera.io/v1
kind: Installation
metadata:
  name: default
spec:
  variant: Calico
  controlPlaneReplicas: 1
  kubeletVolumePluginPath: None
  flexVolumePath: None
  calicoNetwork:
    bgp: Disabled
    linuxDataplane: Nftables
    mtu: 1450
    hostPorts: Enabled
    nodeAddressAutodetectionV4:
      kubernetes: NodeInternalIP
    ipPools:
      - name: default-ipv4-ippool
        cidr: 10.244.0.0/16
        blockSize: 26
        encapsulation: VXLANCrossSubnet
        natOutgoing: Enabled
        nodeSelector: all()
        allowedUses:
          - Workload
          - Tunnel
        assignmentMode: Automatic
        disableBGPExport: false
        disableNewAllocations: false
---
apiVersion: operator.tigera.io/v1
kind: APIServer
metadata:
  name: default
spec: {}
END
}

# ── network/conflist: Use the configuration of the network plugin
# The runtime uses the first file in /etc/cni/net.d. If that is not the one of Calico, pods get addresses outside the pod network, and pods on different nodes cannot reach each other.
read_1() {
first=$(ls /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json 2>/dev/null | sort | head -n 1)
if [ "$first" != /etc/cni/net.d/10-calico.conflist ]; then echo "${first:-none}"
elif grep -q '"type": *"calico' /etc/cni/net.d/10-calico.conflist
then echo '/etc/cni/net.d/10-calico.conflist, as Calico wrote it'
else echo '/etc/cni/net.d/10-calico.conflist, changed since Calico wrote it'; fi
}
want_1='/etc/cni/net.d/10-calico.conflist, as Calico wrote it'
make_1() {
case $(ls /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json 2>/dev/null | sort | head -n 1) in '' | /etc/cni/net.d/10-calico.conflist) ;; *) exit 1 ;; esac
ready() {
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n calico-system get pods -l k8s-app=calico-node --field-selector spec.nodeName=cp-0 \
    -o 'jsonpath={range .items[?(@.status.containerStatuses[0].ready==true)]}{.metadata.name} {end}'
}
# When many nodes join at once, the API server may answer late. A request that timed out counts as twelve tries.
seek() { pods=$(ready) || { pods=; tries=$((tries + 12)); }; }
# Just after a restart of the runtime, a pod that has already written the file is not ready, like one that has yet to write it.
tries=0; seek
while [ -z "$pods" ] && [ "$tries" -lt 150 ] && ! [ -e /etc/cni/net.d/10-calico.conflist ]; do tries=$((tries + 1)); sleep 0.4; seek; done
if [ -n "$pods" ]; then timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n calico-system delete pod $pods --wait=false
else
  echo 'the pod that writes the file is starting'
  # kubelet tries a pod that started too early again only after 10 to 15 seconds, but starts a new pod at once.
  tries=0
  while [ -e /etc/cni/net.d/10-calico.conflist ] && ! [ -e /var/lib/calico/nodename ] && [ "$tries" -lt 100 ]; do tries=$((tries + 1)); sleep 0.2; done
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete pod -l k8s-app=kube-dns --field-selector status.phase=Pending --wait=false
fi
}

# ── network/calico-runs: Run the network plugin on every node
# The network plugin runs as a pod on each node, and installs its program and its configuration there. A node without it stays NotReady.
read_1() {
said=$(probe rollouts | awk -F '|' -v what=calico-system/DaemonSet/calico-node '
  $1 != what { next }
  { seen = 1; if ($2 == $3 && $4 + 0 > 0 && $5 + 0 == $4 && $6 + 0 == $4) print "all ready"; else print $6 + 0 " of " $4 + 0 " ready" }
  END { if (!seen) print "not there" }')
echo "$said"
case $said in *' of '*) probe hindrances | sed -n 's#^calico-system/calico-node|##p' ;; esac
}
want_1='all ready'

# ── network/calico-available: Check the health of Calico
# A running pod does not prove that the network works. The operator reports which parts of Calico are available, which are degraded, and why.
read_1() {
probe calico_statuses | awk -F '|' '
  $1 == "calico" { seen = 1 }
  $2 != "True" || $3 == "True" { print $1 ": " ($4 == "" ? "not available yet" : $4); bad = 1 }
  END { if (!seen) print "no status from the operator yet"; else if (!bad) print "all available" }'
}
want_1='all available'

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
  plugin: calico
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
  kubeProxy: keep
  plugin: calico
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
