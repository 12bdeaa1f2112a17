# ── preflight/mtu: Compare the MTU of the hosts
# The network plugin sets the packet size of pods from the MTU of the network card. When one host sends larger packets than another accepts, the large ones are lost: logins work, but downloads hang.
read_1() {
device=$(ip -o -4 address show | awk -v own=10.0.0.11 '{ split($4, a, "/"); if (a[1] == own) { print $2; exit } }')
mtu=$(ip -o link show dev "$device" | sed 's/.* mtu \([0-9]*\) .*/\1/')
said=
for other in '1500 worker-0'; do
  if [ "${other% *}" != "$mtu" ]; then said="$device has MTU $mtu, ${other#* } has ${other% *}"; fi
done
if [ -n "$device" ] && [ "$mtu" -lt 1280 ]; then said="$device has MTU $mtu"; fi
echo "${said:-the same, and large enough}"
}
want_1='the same, and large enough'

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
}' -- 'pods to the API server (tcp 6443)|input|cni0||10.244.0.5|10.0.0.11|tcp|6443|' 'other nodes to the API server (tcp 6443)|input|eth0||10.0.0.21|10.0.0.11|tcp|6443|' 'traffic between the pods of two nodes (udp 8472)|input|eth0||10.0.0.21|10.0.0.11|udp|8472|' 'traffic between pods|forward|cni0|cni0|10.244.0.5|10.244.0.6|tcp|50000|ip filter FORWARD' 'requests of pods to the API server|prerouting|cni0||10.244.0.5|10.96.0.1|tcp|443|' 'DNS requests of pods|prerouting|cni0||10.244.0.5|10.96.0.10|udp|53|' | grep -v ', chain KUBE-')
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

# ── preflight/pairs: Test the connections to other nodes
# When the network blocks a port or drops large packets, a join hangs, pods have no DNS, or two hosts take the virtual IP. No program needs to listen yet: a refused connection shows that the host is reachable. A control plane tests all other nodes, a worker the control planes and a few others.
read_1() {
{ ask=$(cat <<'END'
name=$1 at=$2 kind=$3 what=$4 is=untold
case $kind in
  tcp)
    said=$(timeout 3 bash -c ': </dev/tcp/$0/$1' "$at" "$what" 2>&1)
    case $?,$said in 0,*) is=open ;; *refused*) is=refused ;; 124,*) is=silent ;; *) is=unreachable ;; esac ;;
  udp)
    knock() { timeout 3 bash -c 'exec 3<>/dev/udp/$0/$1; printf x >&3; read -r -t 1 -u 3' "$at" "$1" 2>&1; }
    case $(knock "$what") in
      *refused*) is=refused ;;
      *'No route'* | *nreachable*) is=unreachable ;;
      *) case $(knock 9) in *refused*) is=silent ;; esac ;;
    esac ;;
  size)
    if ping -n -q -c 2 -i 0.2 -W 1 -M do -s $((what - 28)) "$at" >/dev/null 2>&1; then is=passes
    elif ping -n -q -c 2 -i 0.2 -W 1 "$at" >/dev/null 2>&1; then is=lost; fi ;;
esac
echo "$name $kind $what $is"
END
)
{ xargs -r -P 50 -L 1 sh -c "$ask" pair <<'END'
worker-0 10.0.0.21 tcp 10250
worker-0 10.0.0.21 udp 8472
worker-0 10.0.0.21 size 1500
worker-1 10.0.0.22 tcp 10250
worker-1 10.0.0.22 udp 8472
worker-1 10.0.0.22 size 1500
END
} | sort
} | awk '$4 ~ /^(silent|unreachable|lost)$/ || ($2 == "rtt" && $4 + 0 > 50) || ($2 == "clock" && $4 ~ /^-?[0-9]+$/ && ($4 > 1000 || -$4 > 1000))' | grep . || echo 'all reached'
}
want_1='all reached'

# ── names/hosts: Add the node names to /etc/hosts
# Nodes must resolve their own name and those of the others, also without DNS. Otherwise kubeadm warns that the hostname could not be reached. cp-0 must have its address in the cluster, not 127.0.1.1, which installers write, and not that of a replaced machine. A line with another address becomes a comment, and reset restores it.
read_1() {
{ cat /etc/hosts 2>/dev/null || :; } | awk -v wanted='cp-0 10.0.0.11|worker-0 10.0.0.21|worker-1 10.0.0.22' '
  BEGIN { n = split(wanted, pairs, "|"); for (i = 1; i <= n; i++) { split(pairs[i], p, " "); order[i] = p[1]; address[p[1]] = p[2] } }
  { sub(/#.*/, "") }
  { for (i = 2; i <= NF; i++) if ($i in address && index(found[$i] " ", " " $1 " ") == 0) found[$i] = found[$i] " " $1 }
  END {
    for (i = 1; i <= n; i++) {
      to = found[order[i]]
      print order[i] (to == " " address[order[i]] ? to : to == "" ? " is missing" : " resolves to" to)
    }
  }'
}
want_1='cp-0 10.0.0.11
worker-0 10.0.0.21
worker-1 10.0.0.22'
make_1() {
[ -e /etc/hosts ] || : >/etc/hosts
cp -p /etc/hosts /etc/.hosts.landfall
awk -v kept='# node kept by Landfall' -v aside='# set aside by Landfall' '
    function ends(text) { return substr($0, length($0) - length(text) + 1) == text }
    ends(kept) { next }
    ends(aside) { $0 = substr($0, 3, length($0) - length(aside) - 3) }
    { print }' /etc/hosts | awk -v wanted='cp-0 10.0.0.11|worker-0 10.0.0.21|worker-1 10.0.0.22' -v kept='# node kept by Landfall' -v aside='# set aside by Landfall' -v host=1 '
  BEGIN { n = split(wanted, pairs, "|"); for (i = 1; i <= n; i++) { split(pairs[i], p, " "); order[i] = p[1]; address[p[1]] = p[2] } }
  {
    lines[NR] = $0
    # A name that another step has given an address does not come back with its old one.
    if (/ kept by Landfall$/) { sub(/#.*/, ""); for (i = 2; i <= NF; i++) owned[$i] = $1 }
  }
  function examine(line,   i, wrong, rest, short, mark) {
    $0 = line; sub(/#.*/, ""); wrong = ""
    for (i = 2; i <= NF; i++) if ($i in address) { if ($1 == address[$i]) there[$i] = 1; else wrong = $i }
    if (wrong == "") { print line; return }
    # The step for the nodes writes its own lines again, so they only lose the name.
    mark = !host && line ~ / node kept by Landfall$/ ? substr(line, index(line, "#")) : ""
    if (mark == "") print "# " line " " aside
    rest = ""
    for (i = 2; i <= NF; i++) {
      short = $i; sub(/[.].*/, "", short)
      if ($i in address) { if ($1 == address[$i]) rest = rest " " $i }
      else if ($i ~ /^(localhost|ip6-)/) rest = rest " " $i
      else if ($i in owned && owned[$i] != $1) continue
      else if (short in address) others[short] = others[short] $i " "
      else if (host && $1 ~ /^(127[.]|::1$)/) others[wrong] = others[wrong] $i " "
      else rest = rest " " $i
    }
    if (rest != "") print $1 rest " " (mark == "" ? kept : mark)
  }
  END {
    for (k = 1; k <= NR; k++) examine(lines[k])
    for (i = 1; i <= n; i++) if (!(order[i] in there) || others[order[i]] != "") print address[order[i]] " " others[order[i]] order[i] " " kept
  }' >/etc/.hosts.landfall
sync /etc/.hosts.landfall
mv -fT /etc/.hosts.landfall /etc/hosts
}

# ── login/answers: Log in through port 22322
# A firewall, a forwarded port or a line in sshd_config may block the new access. Only a login from this machine shows that. Without this test, closing the old access could lock you out.
read_1() {
seen() {
  said=$(ssh -o BatchMode=yes -o ControlPath=none -o ConnectTimeout=10 -p 22322 -- "$2" 'exec sh -s' 2>&1 <<'END'
port=${SSH_CONNECTION##* }
note=$(find /run/landfall-ssh/proven -mmin -5 -exec cat {} + 2>/dev/null)
if [ "$note" = "$(id -un) $port" ]; then noted='recorded on the host'; else noted='not recorded on the host recently'; fi
echo "landfall: login succeeded through port $port, $noted"
END
) || :
  echo "$1: $(printf '%s\n' "$said" | sed -n 's/^landfall: //p' | grep . || printf '%s\n' "$said" | tail -n 1)"
}
seen cp-0 10.0.0.11
seen worker-0 10.0.0.21
seen worker-1 10.0.0.22
}
want_1='cp-0: login succeeded through port 22322, recorded on the host
worker-0: login succeeded through port 22322, recorded on the host
worker-1: login succeeded through port 22322, recorded on the host'
make_1() {
knock() {
  ssh -o BatchMode=yes -o ControlPath=none -o ConnectTimeout=10 -p 22322 -- "$2" 'exec sh -c '\''who=$(id -un); if [ "$(id -u)" = 0 ]; then exec sh -s -- "$who" "$SSH_CONNECTION"; else exec sudo -n sh -s -- "$who" "$SSH_CONNECTION"; fi'\''' <<'END'
umask 022
mkdir -p /run/landfall-ssh
echo "$1 ${2##* }" >/run/landfall-ssh/proven.$$
mv /run/landfall-ssh/proven.$$ /run/landfall-ssh/proven
echo 'landfall: noted'
END
}
knock cp-0 10.0.0.11
knock worker-0 10.0.0.21
knock worker-1 10.0.0.22
}

# ── settings/metrics-guard: Close the metrics ports to other networks
# Monitoring needs the metrics of etcd, kube-proxy, the controller manager and the scheduler. The first two answer without a login. Without this rule, every machine that reaches the host could read them.
read_1() {
if ! nft list chain inet landfall-metrics input 2>/dev/null | grep -q drop; then echo open
elif ! [ -e /etc/systemd/system/multi-user.target.wants/landfall-metrics.service ]; then echo 'open after a reboot'
elif printf '%s\n' 10.0.0.11 10.0.0.21 10.0.0.22 | grep -qvxF "$(grep '# nodes$' /etc/kubernetes/landfall/metrics.nft | tr -s ', ' '\n')"; then echo 'closed to a node'
elif [ "$(grep -v '# nodes$' /etc/kubernetes/landfall/metrics.nft)" = 'table inet landfall-metrics
delete table inet landfall-metrics
table inet landfall-metrics {
  chain input {
    type filter hook input priority filter; policy accept;
    iif "lo" accept
    ip saddr { 10.244.0.0/16 } accept
    tcp dport { 2381, 10249, 10257, 10259 } ct direction original drop
  }
}' ]
then echo 'open only to pods, nodes and metrics.from'
else echo 'open to other addresses'; fi
}
want_1='open only to pods, nodes and metrics.from'
make_1() {
cat >/etc/kubernetes/landfall/.metrics.nft.landfall <<'END'
table inet landfall-metrics
delete table inet landfall-metrics
table inet landfall-metrics {
  chain input {
    type filter hook input priority filter; policy accept;
    iif "lo" accept
    ip saddr { 10.0.0.11, 10.0.0.21, 10.0.0.22 } accept # nodes
    ip saddr { 10.244.0.0/16 } accept
    tcp dport { 2381, 10249, 10257, 10259 } ct direction original drop
  }
}
END
nft -f /etc/kubernetes/landfall/.metrics.nft.landfall
sync /etc/kubernetes/landfall/.metrics.nft.landfall
mv -fT /etc/kubernetes/landfall/.metrics.nft.landfall /etc/kubernetes/landfall/metrics.nft
cat >/etc/systemd/system/.landfall-metrics.service.landfall <<'END'
[Unit]
Description=Landfall: who may read the metrics of this host
# nftables.service empties all tables when it starts.
After=nftables.service
PartOf=nftables.service
Before=kubelet.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/nft -f /etc/kubernetes/landfall/metrics.nft
[Install]
WantedBy=multi-user.target
END
sync /etc/systemd/system/.landfall-metrics.service.landfall
mv -fT /etc/systemd/system/.landfall-metrics.service.landfall /etc/systemd/system/landfall-metrics.service
systemctl -q enable --now landfall-metrics.service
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
  criSocket: unix:///var/run/crio/crio.sock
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

# ── join/ticket: Create a token for each joining host
# Without a token a host cannot join. Each host gets its own, which expires after 30 minutes and is deleted right after the join. A control plane also gets the key that decrypts the shared keys of the control planes.
read_1() {
waiting=$(
  gave join-worker-0 || echo worker-0
gave join-worker-1 || echo worker-1
)
echo "${waiting:-no host is waiting}"
}
want_1='no host is waiting'
make_1() {
mint() {
  said=$(kubeadm token create --kubeconfig /etc/kubernetes/admin.conf --ttl 30m --description 'landfall: one join' --print-join-command) || return
  printf '%s\n' "$said" | sed -n 's/.*--token \([^ ]*\) .*--discovery-token-ca-cert-hash \([^ ]*\).*/\1 \2/p' | grep .
}
if gave join-worker-0; then :; else ticket=$(mint); give join-worker-0 "$ticket"; fi
if gave join-worker-1; then :; else ticket=$(mint); give join-worker-1 "$ticket"; fi
}

# ── join/member: Join the cluster
# kubeadm checks that the API server belongs to the right cluster: the hash of its CA must match. Then kubelet uses the token to get its own certificate. Without it, the host cannot run pods of the cluster. The next run completes an interrupted join.
read_1() {
open=; begun=
for path in /etc/kubernetes/pki/ca.crt /etc/kubernetes/kubelet.conf /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env; do
  if [ -s "$path" ]; then begun=yes; else open="$open $path"; fi
done
if [ -e /etc/kubernetes/pki/ca.crt ] && ! grep -q -e '^-----END' /etc/kubernetes/pki/ca.crt; then open="$open /etc/kubernetes/pki/ca.crt"; fi
if [ -e /etc/kubernetes/bootstrap-kubelet.conf ]; then begun=yes; fi
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null)
if [ -z "$begun" ]; then echo 'not joined'
elif [ "$owner" != harbour ]; then echo 'not ours: Landfall did not begin this'
elif [ -n "$open" ]; then echo "half joined, missing:$open"
elif [ -e /etc/kubernetes/bootstrap-kubelet.conf ] || [ -e /run/landfall/join.yaml ] || ! [ -e /etc/kubernetes/landfall/initialised ]; then echo 'half joined: not completed'
else echo joined; fi
}
want_1=joined
make_1() {
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null) || :
if [ "$owner" != harbour ]; then
  echo 'this host is not marked as one of the cluster; nothing is touched'; exit 1
fi
open=; begun=
for path in /etc/kubernetes/pki/ca.crt /etc/kubernetes/kubelet.conf /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env; do
  if [ -s "$path" ]; then begun=yes; else open="$open $path"; fi
done
if [ -e /etc/kubernetes/pki/ca.crt ] && ! grep -q -e '^-----END' /etc/kubernetes/pki/ca.crt; then open="$open /etc/kubernetes/pki/ca.crt"; fi
if [ -e /etc/kubernetes/bootstrap-kubelet.conf ]; then begun=yes; fi
# kubelet.conf exists as soon as kubelet has its certificate. Then no token is needed.
if [ -n "$open" ]; then
  met=
  if [ -n "$begun" ]; then met=--ignore-preflight-errors=Port-10250,DirAvailable--etc-kubernetes-manifests,FileAvailable--etc-kubernetes-kubelet.conf,FileAvailable--etc-kubernetes-bootstrap-kubelet.conf,FileAvailable--etc-kubernetes-pki-ca.crt; fi
  # kubeadm would keep a truncated certificate.
  if ! grep -q -e '^-----END' /etc/kubernetes/pki/ca.crt 2>/dev/null; then rm -f /etc/kubernetes/pki/ca.crt; fi
  ticket=$(slot join-worker-0)
if [ -z "$ticket" ]; then echo 'no token was minted for this host in this run'; exit 1; fi
set -- $ticket
(
  umask 077
  mkdir -p /run/landfall
  rm -f /run/landfall/join.yaml
  cat >/run/landfall/join.yaml <<'END'
apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
nodeRegistration:
  name: worker-0
  criSocket: unix:///var/run/crio/crio.sock
  taints: []
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.21
END
  printf 'discovery:
  bootstrapToken:
    apiServerEndpoint: "api.harbour.internal:6443"
    token: "%s"
    caCertHashes: ["%s"]
' "$1" "$2" >>/run/landfall/join.yaml
)
status=0
kubeadm join --config /run/landfall/join.yaml $met || status=$?
rm -f /run/landfall/join.yaml
if [ "$status" -ne 0 ]; then
  # kubeadm only reports a timeout. These logs contain the reason.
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
fi
fi
rm -f /etc/kubernetes/bootstrap-kubelet.conf /run/landfall/join.yaml
find /etc/kubernetes -type f -exec sync {} +
if [ -d /var/lib/kubelet ]; then find /var/lib/kubelet -maxdepth 1 '(' -name '*.yaml' -o -name '*.env' ')' -exec sync {} +; fi
date -u +%FT%TZ >/etc/kubernetes/landfall/.initialised.landfall
sync /etc/kubernetes/landfall/.initialised.landfall
mv -fT /etc/kubernetes/landfall/.initialised.landfall /etc/kubernetes/landfall/initialised
}

# ── join/kubelet: Run kubelet with its current settings
# kubelet starts all pods of the node, and restarts them when they fail. Running pods continue without it. So you notice only later: a new pod does not start, or the node becomes NotReady.
read_1() {
state=$(systemctl show -p ActiveState kubelet)
since=$(systemctl show -p ActiveEnterTimestampMonotonic --value kubelet)
echo "$state"
started=$(systemctl show -p ExecMainStartTimestamp --value --timestamp=us+utc kubelet)
newer=$({ find /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env /etc/default/kubelet /etc/systemd/system/kubelet.service.d /usr/lib/systemd/system/kubelet.service.d -type f -newermt "$started"; find /usr/bin/kubelet -newerct "$started"; } 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "started before $newer was written"; else echo 'started after its files were written'; fi
if [ "$state" != ActiveState=active ]; then journalctl -u kubelet -n 40 -o cat --no-pager 2>/dev/null | grep -i -e error -e failed -e unknown | tail -n 2
elif [ $(($(cut -d . -f 1 /proc/uptime) - ${since:-0} / 1000000)) -lt 3 ] && ! curl -fs -m 1 -o /dev/null http://127.0.0.1:10248/healthz; then echo 'started just now'; fi
}
want_1='ActiveState=active
started after its files were written'
make_1() {
if systemctl -q is-active kubelet && { started=$(systemctl show -p ExecMainStartTimestamp --value --timestamp=us+utc kubelet)
newer=$({ find /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env /etc/default/kubelet /etc/systemd/system/kubelet.service.d /usr/lib/systemd/system/kubelet.service.d -type f -newermt "$started"; find /usr/bin/kubelet -newerct "$started"; } 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "started before $newer was written"; else echo 'started after its files were written'; fi; } | grep -qx 'started after its files were written'; then exit; fi
systemctl daemon-reload
systemctl restart kubelet
}

# ── join/node: Register the node
# kubelet registers its node only when it starts. A node that was deleted from the cluster comes back when kubelet restarts. Until then, no pods run on this host.
read_1() {
said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl get node worker-0 -o jsonpath='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.status.nodeInfo.kubeletVersion}' 2>&1) || said=$(printf '%s\n' "$said" | tail -n 1); printf '%s\n' "$said"
}
want_1='worker-0 10.0.0.21 v1.36.3'
make_1() {
said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl get node worker-0 -o jsonpath='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.status.nodeInfo.kubeletVersion}' 2>&1) || case $said in
  # A restart of kubelet does not help against other errors.
  *'not found'*)
    systemctl restart kubelet
    tries=0
until timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl get node worker-0 -o jsonpath='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.status.nodeInfo.kubeletVersion}' >/dev/null 2>&1 || [ "$tries" -ge 60 ]; do tries=$((tries + 1)); sleep 0.5; done
crictl pods --name '^kube-flannel-ds-' --state ready -q | while read -r id; do crictl --timeout 60s stopp "$id" >/dev/null; done ;;
esac
}

# ── endpoint/answers: Check that api.harbour.internal:6443 answers
# If kubelet switches to an endpoint that it cannot reach, the node becomes NotReady within a minute. So each host first tests the new endpoint, including its name and certificate.
read_1() {
path=/etc/kubernetes/kubelet.conf
server=https://api.harbour.internal:6443
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
if [ -z "$said" ] || [ "$said" = "$server" ]; then echo 'it answers, or this host does not have to switch to it'
else
  said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="$server" get --raw /readyz 2>&1)
  if [ "$said" = ok ]; then echo 'it answers, or this host does not have to switch to it'; else printf '%s\n' "$said" | tail -n 1; fi
fi
}
want_1='it answers, or this host does not have to switch to it'

# ── endpoint/kubelet: Set the API server for kubelet
# The kubelet of a worker uses the endpoint. If it still uses an old one, the node becomes NotReady when that one is gone. kubelet reads its kubeconfig only when it starts. Pods keep running during the restart.
read_1() {
path=/etc/kubernetes/kubelet.conf
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
if [ -n "$said" ]; then echo "$said"; else echo https://api.harbour.internal:6443; fi
if [ -e /run/landfall/unread/kubelet ]; then echo 'kubelet has not read it'; fi
}
want_1=https://api.harbour.internal:6443
make_1() {
path=/etc/kubernetes/kubelet.conf
server=https://api.harbour.internal:6443
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
if [ "$said" != "$server" ]; then
  if [ "$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="$server" get --raw /readyz)" != ok ]; then
  echo "$server does not answer from here, so nothing is changed"; exit 1
fi
  mkdir -p /run/landfall/unread
  : >/run/landfall/unread/kubelet
  cp -p "$path" "$path.landfall"
sed "s#^\( *server: \).*#\1$server#" "$path" >"$path.landfall"
sync "$path.landfall"
mv -fT "$path.landfall" "$path"
fi
systemctl restart kubelet
# The next node is changed only when this kubelet is healthy.
tries=0
until curl -fs -m 1 -o /dev/null http://127.0.0.1:10248/healthz; do
  tries=$((tries + 1))
  if [ "$tries" -ge 30 ]; then echo 'kubelet is not healthy 30 seconds after its start'; exit 1; fi
  sleep 1
done
rm -f /run/landfall/unread/kubelet
}

# ── join/serving-settings: Let kubelet request a signed certificate
# By default kubelet signs its certificate itself. Clients cannot verify such a certificate, and it is never renewed.
read_1() {
if grep -qx 'serverTLSBootstrap: true' /var/lib/kubelet/config.yaml 2>/dev/null; then echo 'requests a certificate'; else echo 'signs its own certificate'; fi
}
want_1='requests a certificate'
make_1() {
kubeadm upgrade node phase kubelet-config
rm -rf /etc/kubernetes/tmp/kubeadm-kubelet-config*
sync -f /var/lib/kubelet
systemctl restart kubelet
}

# ── join/serving-asked: Check that kubelet requests a certificate
# A control plane approves the request if it matches cluster.yaml. Until then, kubectl logs fails for all pods on this node.
read_1() {
if [ "$(probe served_certificate)" = 'signed by the cluster' ] || timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl get csr -o jsonpath='{range .items[*]}{.spec.signerName}|{.spec.username}|{.status.conditions[*].type}{"\n"}{end}' | grep -qxF 'kubernetes.io/kubelet-serving|system:node:worker-0|'; then echo requested
else echo 'kubelet has not requested one'; fi
}
want_1=requested

# ── join/no-tokens: Delete the join tokens
# Anyone with a join token can add a machine to the cluster, and that machine receives pods with their secrets. This also deletes tokens that an interrupted run has left behind.
read_1() {
case $(probe join_tokens) in
  *answered) probe join_tokens | awk -v ours=bGFuZGZhbGw6IG9uZSBqb2lu '$2 != "" && index(" " ours " ", " " $2 " ") { print $1 }' | grep . || echo none ;;
  *) echo 'the API server does not answer' ;;
esac
}
want_1=none
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
for secret in $(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get secrets --field-selector type=bootstrap.kubernetes.io/token -o jsonpath='{range .items[*]}{.metadata.name} {.data.description}{"\n"}{end}' | awk -v ours=bGFuZGZhbGw6IG9uZSBqb2lu '$2 != "" && index(" " ours " ", " " $2 " ") { print $1 }'); do timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete secret "$secret" --ignore-not-found; done
}

# ── network/pod-routes: Keep routes to pods on other nodes
# flannel writes a route for each other node when it first hears of it, and never again. A restart of systemd-networkd or a deleted flannel.1 removes them. Without them, pods on this node do not reach pods on the others, while every pod is shown as Running.
read_1() {
# Prints the nodes whose pods have no route.
missing() {
  { bridge fdb show dev flannel.1 2>/dev/null | sed 's/^/fdb /'
    printf '%s\n' 'neigh show dev flannel.1' 'route show root 10.244.0.0/16' | ip -4 -force -batch - 2>/dev/null
  } | awk -v peers='' '
    $1 == "fdb" { for (i = 3; i < NF; i++) if ($i == "dst") mac[$(i + 1)] = $2; next }
    $2 == "lladdr" { at[$3] = $1; next }
    $2 == "via" { route[$3] = 1 }
    END {
      n = split(peers, list, " ")
      for (i = 1; i <= n; i++) { split(list[i], peer, "="); if (!(peer[2] in route) && !(at[mac[peer[2]]] in route)) print peer[1] }
    }' | paste -sd ' '
}
left=$(missing)
if [ -n "$left" ]; then
  # flannel has just started and is about to write them. Another step checks that it runs.
  age=$(ps -o etimes= -C flanneld | sort -n | head -n 1)
  if [ "${age:-0}" -lt 30 ]; then left=; fi
fi
if [ -z "$left" ]; then echo complete; else echo "no route to the pods of $left"; fi
}
want_1=complete
make_1() {
# Prints the nodes whose pods have no route.
missing() {
  { bridge fdb show dev flannel.1 2>/dev/null | sed 's/^/fdb /'
    printf '%s\n' 'neigh show dev flannel.1' 'route show root 10.244.0.0/16' | ip -4 -force -batch - 2>/dev/null
  } | awk -v peers='' '
    $1 == "fdb" { for (i = 3; i < NF; i++) if ($i == "dst") mac[$(i + 1)] = $2; next }
    $2 == "lladdr" { at[$3] = $1; next }
    $2 == "via" { route[$3] = 1 }
    END {
      n = split(peers, list, " ")
      for (i = 1; i <= n; i++) { split(list[i], peer, "="); if (!(peer[2] in route) && !(at[mac[peer[2]]] in route)) print peer[1] }
    }' | paste -sd ' '
}
# kubelet restarts flannel at once, and flannel then writes all routes.
crictl pods --name '^kube-flannel-ds-' --state ready -q | while read -r id; do crictl --timeout 60s stopp "$id" >/dev/null; done
tries=0
while left=$(missing); [ -n "$left" ]; do
  tries=$((tries + 1))
  if [ "$tries" -gt 150 ]; then echo "flannel was started again, and there is still no route to the pods of $left"; exit 1; fi
  sleep 0.4
done
}

# ── serving/address: Label nodes with their addresses
# Landfall checks the certificate requests of kubelets against this label. It has the address from cluster.yaml, and no kubelet can set it. So no node can get a certificate for the address of another.
read_1() {
if [ -z "$(probe nodes)" ]; then
  echo 'the API server lists no nodes'
else
  probe nodes | awk -F '|' -v wanted='worker-0|"node-restriction.kubernetes.io/landfall-address":"10.0.0.21" worker-1|"node-restriction.kubernetes.io/landfall-address":"10.0.0.22"' '
  BEGIN { n = split(wanted, pairs, " "); for (i = 1; i <= n; i++) { split(pairs[i], p, "|"); mark[p[1]] = p[2] } }
  ($1 in mark) && !index($6, mark[$1]) { print $1 }' | grep . || echo 'all labeled'
fi
}
want_1='all labeled'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
open=" $(probe nodes | awk -F '|' -v wanted='worker-0|"node-restriction.kubernetes.io/landfall-address":"10.0.0.21" worker-1|"node-restriction.kubernetes.io/landfall-address":"10.0.0.22"' '
  BEGIN { n = split(wanted, pairs, " "); for (i = 1; i <= n; i++) { split(pairs[i], p, "|"); mark[p[1]] = p[2] } }
  ($1 in mark) && !index($6, mark[$1]) { print $1 }' | paste -sd ' ' -) "
case $open in *' worker-0 '*) timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl label node worker-0 node-restriction.kubernetes.io/landfall-address=10.0.0.21 --overwrite ;; esac
case $open in *' worker-1 '*) timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl label node worker-1 node-restriction.kubernetes.io/landfall-address=10.0.0.22 --overwrite ;; esac
}

# ── serving/granted: Approve the kubelet certificates of workers
# A worker cannot approve its own request. Landfall approves it only if it contains exactly the name and the address that the worker has in cluster.yaml.
read_1() {
if [ -z "$(probe nodes)" ]; then
  echo 'the API server lists no nodes'
else
  if probe requests | grep -qxF -e 'kubernetes.io/kubelet-serving|system:node:worker-0|' -e 'kubernetes.io/kubelet-serving|system:node:worker-1|'; then /usr/local/sbin/landfall-approve list | sort -u | grep . || echo 'no open requests'
else echo 'no open requests'; fi
fi
}
want_1='no open requests'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
/usr/local/sbin/landfall-approve
}

# ── serving/signed: Check kubelet's certificate
# For kubectl logs and kubectl exec, the API server connects to kubelet on the node. Only a certificate signed by the CA of the cluster proves that it has reached the right node.
read_1() {
probe served_certificate
}
want_1='signed by the cluster'

# ── join/conflist: Use the configuration of the network plugin
# The runtime uses the first file in /etc/cni/net.d. If that is not the one of flannel, pods get addresses outside the pod network, and pods on different nodes cannot reach each other.
read_1() {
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
want_1='/etc/cni/net.d/10-flannel.conflist, as flannel wrote it'
make_1() {
case $(ls /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist /etc/cni/net.d/*.json 2>/dev/null | sort | head -n 1) in '' | /etc/cni/net.d/10-flannel.conflist) ;; *) exit 1 ;; esac
ready() {
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-flannel get pods -l app=flannel --field-selector spec.nodeName=worker-0 \
    -o 'jsonpath={range .items[?(@.status.containerStatuses[0].ready==true)]}{.metadata.name} {end}'
}
# When many nodes join at once, the API server may answer late. A request that timed out counts as twelve tries.
seek() { pods=$(ready) || { pods=; tries=$((tries + 12)); }; }
# Just after a restart of the runtime, a pod that has already written the file is not ready, like one that has yet to write it.
tries=0; seek
while [ -z "$pods" ] && [ "$tries" -lt 150 ] && ! [ -e /etc/cni/net.d/10-flannel.conflist ]; do tries=$((tries + 1)); sleep 0.4; seek; done
if [ -n "$pods" ]; then timeout 30 kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-flannel delete pod $pods --wait=false
else
  echo 'the pod that writes the file is starting'
  # kubelet tries a pod that started too early again only after 10 to 15 seconds, but starts a new pod at once.
  tries=0
  while [ -e /etc/cni/net.d/10-flannel.conflist ] && ! [ -e /run/flannel/subnet.env ] && [ "$tries" -lt 100 ]; do tries=$((tries + 1)); sleep 0.2; done
  :
fi
}

# ── join/network: Load the network plugin into CRI-O
# CRI-O loads the configuration of the plugin only when it changes. If the programs of the plugin cannot start at that moment, the node stays NotReady, even after the cause is gone.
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
  if [ "$tries" -gt 10 ]; then systemctl restart crio; break; fi
  sleep 0.5
done
}

# ── join/bridge: Connect the pods to the bridge
# Pods reach the network through the bridge cni0, which flannel creates only with the first pod. If the bridge is deleted, stopped or gets another address, the pods keep running, but nothing can reach them.
read_1() {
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
want_1='all connected'
make_1() {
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

# ── join/pod-routes: Keep routes to pods on other nodes
# flannel writes a route for each other node when it first hears of it, and never again. A restart of systemd-networkd or a deleted flannel.1 removes them. Without them, pods on this node do not reach pods on the others, while every pod is shown as Running.
read_1() {
# Prints the nodes whose pods have no route.
missing() {
  { bridge fdb show dev flannel.1 2>/dev/null | sed 's/^/fdb /'
    printf '%s\n' 'neigh show dev flannel.1' 'route show root 10.244.0.0/16' | ip -4 -force -batch - 2>/dev/null
  } | awk -v peers='' '
    $1 == "fdb" { for (i = 3; i < NF; i++) if ($i == "dst") mac[$(i + 1)] = $2; next }
    $2 == "lladdr" { at[$3] = $1; next }
    $2 == "via" { route[$3] = 1 }
    END {
      n = split(peers, list, " ")
      for (i = 1; i <= n; i++) { split(list[i], peer, "="); if (!(peer[2] in route) && !(at[mac[peer[2]]] in route)) print peer[1] }
    }' | paste -sd ' '
}
left=$(missing)
if [ -n "$left" ]; then
  # flannel has just started and is about to write them. Another step checks that it runs.
  age=$(ps -o etimes= -C flanneld | sort -n | head -n 1)
  if [ "${age:-0}" -lt 30 ]; then left=; fi
fi
if [ -z "$left" ]; then echo complete; else echo "no route to the pods of $left"; fi
}
want_1=complete
make_1() {
# Prints the nodes whose pods have no route.
missing() {
  { bridge fdb show dev flannel.1 2>/dev/null | sed 's/^/fdb /'
    printf '%s\n' 'neigh show dev flannel.1' 'route show root 10.244.0.0/16' | ip -4 -force -batch - 2>/dev/null
  } | awk -v peers='' '
    $1 == "fdb" { for (i = 3; i < NF; i++) if ($i == "dst") mac[$(i + 1)] = $2; next }
    $2 == "lladdr" { at[$3] = $1; next }
    $2 == "via" { route[$3] = 1 }
    END {
      n = split(peers, list, " ")
      for (i = 1; i <= n; i++) { split(list[i], peer, "="); if (!(peer[2] in route) && !(at[mac[peer[2]]] in route)) print peer[1] }
    }' | paste -sd ' '
}
# kubelet restarts flannel at once, and flannel then writes all routes.
crictl pods --name '^kube-flannel-ds-' --state ready -q | while read -r id; do crictl --timeout 60s stopp "$id" >/dev/null; done
tries=0
while left=$(missing); [ -n "$left" ]; do
  tries=$((tries + 1))
  if [ "$tries" -gt 150 ]; then echo "flannel was started again, and there is still no route to the pods of $left"; exit 1; fi
  sleep 0.4
done
}

# ── join/service-rules: Restore the rules of kube-proxy
# The address of a Service exists only in the rules that kube-proxy writes on each node. "nft flush ruleset", or a firewall script that uses it, deletes these rules, and kube-proxy restores them only after an hour. Until then no Service answers on this node, DNS and 10.96.0.1 included.
read_1() {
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
want_1=written
make_1() {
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

# ── workloads/taint: Keep workloads off the control plane
# A pod that uses too much memory or CPU could slow down or stop the API server and etcd. The taint keeps pods away that do not tolerate it.
read_1() {
probe nodes | awk -F '|' -v names=cp-0 'index(" " names " ", " " $1 " ") { print $1 ": " ($5 == "" ? "open" : $5) }' | sort
}
want_1='cp-0: NoSchedule'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl taint node cp-0 node-role.kubernetes.io/control-plane:NoSchedule --overwrite
}

# ── network/nodes-ready: Wait until every node is Ready
# A node is Ready when its runtime and its network work. The scheduler places no pods on a node that is not Ready.
read_1() {
probe nodes | awk -F '|' -v names='cp-0 worker-0 worker-1' '
  { seen[$1] = 1; if ($4 != "True") { print $1 ": " $7; bad = 1 } }
  END { if (!NR) { print "no nodes found"; exit }
    n = split(names, list, " "); for (i = 1; i <= n; i++) if (!(list[i] in seen)) { print list[i] ": not in the cluster"; bad = 1 }
    if (!bad) print "all ready" }'
}
want_1='all ready'

# ── network/dns-spread: Spread CoreDNS over several nodes
# Both pods of CoreDNS started on the first node, when there was no other. If that node fails, no pod can resolve names. Kubernetes never moves a running pod, so Landfall deletes one, and its replacement starts on another node.
read_1() {
probe dns_places | awk -F '|' -v passing='node[.]kubernetes[.]io/(not-ready|unreachable)|node[.]cilium[.]io/agent-not-ready' '
  $1 == "node" {
    taints = $3; gsub("node-role[.]kubernetes[.]io/control-plane", "", taints)
    if (taints !~ /[^ ]/) now++
    else { gsub(passing, "", taints); if ($4 == "True" && taints !~ /[^ ]/) soon++ } }
  $1 == "pod" && $3 == "" { pods++; ready += $4 == "True"; if ($2 != "" && !($2 in seen)) { seen[$2] = 1; places++; last = $2 } }
  $1 == "answered" { whole = 1 }
  END {
    if (!whole) print "the API server does not answer"
    else if (ready < pods) print ready + 0 " of " pods " ready"
    else if (pods > 1 && now + soon > 1 && places < 2) print "all on " last
    else print "spread as far as it can be"
  }'
}
want_1='spread as far as it can be'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
# The new pod must find another node at once, or it starts on the same one.
tries=0
while timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes -o jsonpath='{range .items[*]}node|{.metadata.name}|{.spec.taints[*].key}|{.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}' | awk -F '|' -v passing='node[.]kubernetes[.]io/(not-ready|unreachable)|node[.]cilium[.]io/agent-not-ready' '
  $1 == "node" {
    taints = $3; gsub("node-role[.]kubernetes[.]io/control-plane", "", taints)
    if (taints !~ /[^ ]/) now++
    else { gsub(passing, "", taints); if ($4 == "True" && taints !~ /[^ ]/) soon++ } }
  END { exit !(now < 2 && soon) }'
do
  tries=$((tries + 1))
  if [ "$tries" -gt 60 ]; then echo 'the new node is Ready, but its taints still keep pods away' >&2; exit 1; fi
  sleep 1
done
one=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get pods -l k8s-app=kube-dns --field-selector status.phase=Running -o 'jsonpath={.items[0].metadata.name}')
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete pod "$one" --wait=false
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
runtime: cri-o
nodes:
  - name: cp-0
    role: control-plane
    address: 10.0.0.11
    workloads: false
  - name: worker-0
    role: worker
    address: 10.0.0.21
    workloads: true
  - name: worker-1
    role: worker
    address: 10.0.0.22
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
runtime: cri-o
nodes:
  - name: cp-0
    role: control-plane
    address: 10.0.0.11
    workloads: false
  - name: worker-0
    role: worker
    address: 10.0.0.21
    workloads: true
  - name: worker-1
    role: worker
    address: 10.0.0.22
    workloads: true
END
digest=$(sha256sum <"$at/cluster.yaml")
before=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get configmap landfall-applied --ignore-not-found -o jsonpath='{.data.history}')
printf '%s\n' "${digest%% *} $(date -u +%FT%TZ) $(slot signature)" "$before" | sed '/^$/d' | head -n 30 >"$at/history"
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system create configmap landfall-applied --from-file="$at" --dry-run=client -o yaml >"$at.yaml"
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system apply --server-side --force-conflicts --field-manager=landfall -f "$at.yaml"
rm -r "$at" "$at.yaml"
}

# ── proof/node-to-pod: Reach the pod from the control plane
# Webhooks and the health checks of load balancers also go from a node to a pod on another node. If this fails, the routes, the tunnel between the nodes, or packet forwarding are wrong.
read_1() {
{ if command -v curl >/dev/null 2>&1; then curl -sS -i -m 5 "http://""$(probe proof_things | awk -F '|' -v kind=Pod -v name=web -v field=3 '$1 == kind && $2 == name { print $field }')"":"80"/" 2>&1
else timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET / HTTP/1.0\r\n\r\n" >&3 && cat <&3' "$(probe proof_things | awk -F '|' -v kind=Pod -v name=web -v field=3 '$1 == kind && $2 == name { print $field }')" 80 2>&1; fi; } | tr -d '\r' | awk '
  NR == 1 { first = $0; if ($1 ~ /^HTTP/) first = $2 " " $3 }
  /Welcome to nginx!/ { first = first ", Welcome to nginx!" ; exit }
  END { print first == "" ? "no answer" : first }'
}
want_1='200 OK, Welcome to nginx!'

# ── proof/top: Read the load of every node
# metrics-server is ready even if it reaches only one kubelet. Autoscalers would then ignore the pods on other nodes.
read_1() {
loads=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl top nodes --no-headers | awk '$2 ~ /^[0-9]/ { print $1 }')
printf '%s\n' cp-0 worker-0 worker-1 | grep -vxF -e "$loads" | sed 's/^/no metrics of /' | grep . || echo 'metrics of all nodes'
}
want_1='metrics of all nodes'

# ── proof/from-outside: Reach the NodePort of every node from this machine
# Users take this path: over the network to a node, through its firewall and the rules of the Service, to the pod and back. It can fail although everything works inside the cluster.
read_1() {
bad=
for node in 10.0.0.11 10.0.0.21 10.0.0.22; do
  said=$({ if command -v curl >/dev/null 2>&1; then curl -sS -i -m 5 "http://""$node"":""$(slot proof-node-port)""/" 2>&1
else timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET / HTTP/1.0\r\n\r\n" >&3 && cat <&3' "$node" "$(slot proof-node-port)" 2>&1; fi; } | tr -d '\r' | awk '
  NR == 1 { first = $0; if ($1 ~ /^HTTP/) first = $2 " " $3 }
  /Welcome to nginx!/ { first = first ", Welcome to nginx!" ; exit }
  END { print first == "" ? "no answer" : first }')
  if [ "$said" != '200 OK, Welcome to nginx!' ]; then echo "$node: $said"; bad=1; fi
done
[ -n "$bad" ] || echo '200 OK, Welcome to nginx!'
}
want_1='200 OK, Welcome to nginx!'
