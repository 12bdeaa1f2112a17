# ── preflight/mtu: Compare the MTU of the hosts
# The network plugin sets the packet size of pods from the MTU of the network card. When one host sends larger packets than another accepts, the large ones are lost: logins work, but downloads hang.
read_1() {
device=$(ip -o -4 address show | awk -v own=10.0.0.11 '{ split($4, a, "/"); if (a[1] == own) { print $2; exit } }')
mtu=$(ip -o link show dev "$device" | sed 's/.* mtu \([0-9]*\) .*/\1/')
said=
for other in '1500 cp-1'; do
  if [ "${other% *}" != "$mtu" ]; then said="$device has MTU $mtu, ${other#* } has ${other% *}"; fi
done
if [ -n "$device" ] && [ "$mtu" -lt 1280 ]; then said="$device has MTU $mtu"; fi
echo "${said:-the same, and large enough}"
}
want_1='the same, and large enough'

# ── preflight/virtual-address: Check that 10.0.0.10 can be used
# Machines find the virtual address with a request to their whole network segment. Hosts in another segment do not receive it. If two machines answer, each gets some of the connections. So all control planes must share the network of the address, and no other machine may have it.
read_1() {
if ! ip link show dev eth0 >/dev/null 2>&1; then echo 'there is no device eth0'
else
  said=$(ip -4 -o addr show dev eth0 | awk -v own=10.0.0.10 -v device=eth0 '
    function number(text, o) { split(text, o, "."); return ((o[1] * 256 + o[2]) * 256 + o[3]) * 256 + o[4] }
    { split($4, a, "/"); if (a[1] == own || a[2] > 30) next
      all = all " " $4; size = 2 ^ (32 - a[2]); first = int(number(a[1]) / size) * size; at = number(own) - first
      if (at < 0 || at >= size) next
      found = at == 0 ? "the first address of " $4 : at == size - 1 ? "the last address of " $4 : "fit" }
    END { print found == "" ? "in no network of " device ", which has" all : found }')
  if [ "$said" = fit ]; then
    if ip -4 -o addr show to 10.0.0.10/32 | grep -q .; then
      for other in ; do said="this host has it, and so does $other"; done
    else
      timeout 1 bash -c ': </dev/tcp/$0/6443' 10.0.0.10 2>/dev/null || :
mac=$(ip -4 neigh show 10.0.0.10 dev eth0 2>/dev/null | sed -n 's/.*lladdr \([^ ]*\).*/\1/p')
      ours='  '
      case " $ours " in '  ' | *" $mac "*) ;; *) [ -z "$mac" ] || said="another machine has it: $mac" ;; esac
    fi
  fi
  if [ "$said" = fit ]; then echo 'in the network of the host, and no other machine has it'; else echo "$said"; fi
fi
}
want_1='in the network of the host, and no other machine has it'

# ── preflight/keepalived: Check that keepalived is not in use
# keepalived has only one configuration file. If you already use keepalived on this host, Landfall would have to replace that file, or add 10.0.0.10 to it.
read_1() {
brought() { dpkg-query -W -f '${Conffiles}\n' 2>/dev/null | grep -qF -- ' /etc/keepalived/keepalived.conf '"$(md5sum </etc/keepalived/keepalived.conf | cut -c 1-32)"; }
if [ -s /etc/keepalived/keepalived.conf ] && ! [ -e /etc/kubernetes/landfall/cluster ] && ! head -n 1 /etc/keepalived/keepalived.conf | grep -q '^# Written by Landfall' && ! brought; then echo 'used for something else'; else echo free; fi
}
want_1=free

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
}' -- 'pods to the API server (tcp 6443)|input|cni0||10.244.0.5|10.0.0.11|tcp|6443|' 'other nodes to the API server (tcp 6443)|input|eth0||10.0.0.12|10.0.0.11|tcp|6443|' 'other control planes to etcd (tcp 2380)|input|eth0||10.0.0.12|10.0.0.11|tcp|2380|' 'the API server to kubelet (tcp 10250)|input|eth0||10.0.0.12|10.0.0.11|tcp|10250|' 'traffic between the pods of two nodes (udp 8472)|input|eth0||10.0.0.12|10.0.0.11|udp|8472|' 'traffic between pods|forward|cni0|cni0|10.244.0.5|10.244.0.6|tcp|50000|ip filter FORWARD' 'requests of pods to the API server|prerouting|cni0||10.244.0.5|10.96.0.1|tcp|443|' 'DNS requests of pods|prerouting|cni0||10.244.0.5|10.96.0.10|udp|53|' | grep -v ', chain KUBE-')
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
  vrrp)
    knock() { perl -MSocket -e 'socket(S, PF_INET, SOCK_RAW, $ARGV[1]) && setsockopt(S, 0, 11, pack("i", 1)) && connect(S, sockaddr_in(0, inet_aton($ARGV[0]))) or exit 2; send(S, "landfall", 0); $r = ""; vec($r, fileno(S), 1) = 1; select($r, undef, undef, 1.5); exit(!defined(recv(S, $b, 64, 64)) && $! == 92 ? 0 : 1)' "$at" "$1" 2>/dev/null; }
    if knock 112; then is=passes; elif knock 253; then is=silent; fi ;;
  rtt)
    ms=$(ping -n -q -c 3 -i 0.2 -W 1 "$at" 2>/dev/null | sed -n 's,^rtt [^=]*= \([0-9.]*\)/.*,\1,p')
    is=${ms:-untold} ;;
esac
echo "$name $kind $what $is"
END
)
{ xargs -r -P 50 -L 1 sh -c "$ask" pair <<'END'
cp-1 10.0.0.12 tcp 6443
cp-1 10.0.0.12 tcp 2379
cp-1 10.0.0.12 tcp 2380
cp-1 10.0.0.12 tcp 10250
cp-1 10.0.0.12 udp 8472
cp-1 10.0.0.12 vrrp 112
cp-1 10.0.0.12 size 1500
cp-1 10.0.0.12 rtt 0
cp-2 10.0.0.13 tcp 6443
cp-2 10.0.0.13 tcp 2379
cp-2 10.0.0.13 tcp 2380
cp-2 10.0.0.13 tcp 10250
cp-2 10.0.0.13 udp 8472
cp-2 10.0.0.13 vrrp 112
cp-2 10.0.0.13 size 1500
cp-2 10.0.0.13 rtt 0
worker-0 10.0.0.21 tcp 10250
worker-0 10.0.0.21 udp 8472
worker-0 10.0.0.21 size 1500
END
} | sort
} | awk '$4 ~ /^(silent|unreachable|lost)$/ || ($2 == "rtt" && $4 + 0 > 50) || ($2 == "clock" && $4 ~ /^-?[0-9]+$/ && ($4 > 1000 || -$4 > 1000))' | grep . || echo 'all reached'
}
want_1='all reached'

# ── prepare/endpoint-name: Add the endpoint name to /etc/hosts
# kubelet and kubectl reach the API server by the name api.harbour.internal. Because kubeconfigs contain this name and no address, you can later add control planes or a load balancer without creating them again. A line that gives api.harbour.internal another address becomes a comment, and reset restores it.
read_1() {
awk -v name=api.harbour.internal '{ sub(/#.*/, "") } { for (i = 2; i <= NF; i++) if ($i == name && !seen[$1]++) { print $1, name; found = 1 } }
  END { if (!found) print "absent" }' /etc/hosts 2>/dev/null || echo absent
}
want_1='10.0.0.10 api.harbour.internal'
make_1() {
[ -e /etc/hosts ] || : >/etc/hosts
cp -p /etc/hosts /etc/.hosts.landfall
awk -v kept='# kept by Landfall' -v aside='# endpoint set aside by Landfall' '
    function ends(text) { return substr($0, length($0) - length(text) + 1) == text }
    ends(kept) { next }
    ends(aside) { $0 = substr($0, 3, length($0) - length(aside) - 3) }
    { print }' /etc/hosts | awk -v wanted='api.harbour.internal 10.0.0.10' -v kept='# kept by Landfall' -v aside='# endpoint set aside by Landfall' -v host=0 '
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

# ── names/hosts: Add the node names to /etc/hosts
# Nodes must resolve their own name and those of the others, also without DNS. Otherwise kubeadm warns that the hostname could not be reached. cp-0 must have its address in the cluster, not 127.0.1.1, which installers write, and not that of a replaced machine. A line with another address becomes a comment, and reset restores it.
read_1() {
{ cat /etc/hosts 2>/dev/null || :; } | awk -v wanted='cp-0 10.0.0.11|cp-1 10.0.0.12|cp-2 10.0.0.13|worker-0 10.0.0.21' '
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
cp-1 10.0.0.12
cp-2 10.0.0.13
worker-0 10.0.0.21'
make_1() {
[ -e /etc/hosts ] || : >/etc/hosts
cp -p /etc/hosts /etc/.hosts.landfall
awk -v kept='# node kept by Landfall' -v aside='# set aside by Landfall' '
    function ends(text) { return substr($0, length($0) - length(text) + 1) == text }
    ends(kept) { next }
    ends(aside) { $0 = substr($0, 3, length($0) - length(aside) - 3) }
    { print }' /etc/hosts | awk -v wanted='cp-0 10.0.0.11|cp-1 10.0.0.12|cp-2 10.0.0.13|worker-0 10.0.0.21' -v kept='# node kept by Landfall' -v aside='# set aside by Landfall' -v host=1 '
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

# ── endpoint/keepalived: Install keepalived
# The virtual address must work before the cluster exists, and while etcd or the API server has failed. keepalived does not need the cluster. The hosts send each other a message twice a second. If the host with the address stops sending, another host takes the address.
read_1() {
case $(dpkg-query -W -f '${db:Status-Status}' keepalived 2>/dev/null) in installed) echo installed ;; *) echo 'not installed' ;; esac
}
want_1=installed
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
cat "$said" ) || echo 'some repositories cannot be used; packages are installed from the others'
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages keepalived 2>"$said"; do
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

# ── endpoint/curl: Install curl
# keepalived uses curl to check over TLS whether the API server is ready. Not every server has curl installed.
read_1() {
case $(dpkg-query -W -f '${db:Status-Status}' curl 2>/dev/null) in installed) echo installed ;; *) echo 'not installed' ;; esac
}
want_1=installed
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
cat "$said" ) || echo 'some repositories cannot be used; packages are installed from the others'
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages curl 2>"$said"; do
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

# ── endpoint/api-ready: Create the API server health check
# The virtual address must be on a host whose API server is ready, not just running. keepalived therefore checks the API server on its own host, including its certificate. No answer within two seconds means not ready.
read_1() {
{ stat -c '%04a %U:%G' /etc/keepalived/landfall-api-ready && cat /etc/keepalived/landfall-api-ready; } 2>/dev/null || echo absent
}
want_1='0755 root:root
#!/bin/sh
# Written by Landfall: whether this host'\''s own API server is ready. keepalived asks it every second.
exec curl -fs -o /dev/null -m 2 --noproxy '\''*'\'' --cacert /etc/kubernetes/pki/ca.crt https://10.0.0.11:6443/readyz'
make_1() {
mkdir -p /etc/keepalived
umask 077
cat >/etc/keepalived/.landfall-api-ready.landfall <<'END'
#!/bin/sh
# Written by Landfall: whether this host's own API server is ready. keepalived asks it every second.
exec curl -fs -o /dev/null -m 2 --noproxy '*' --cacert /etc/kubernetes/pki/ca.crt https://10.0.0.11:6443/readyz
END
chmod 0755 /etc/keepalived/.landfall-api-ready.landfall
chown root:root /etc/keepalived/.landfall-api-ready.landfall
sync /etc/keepalived/.landfall-api-ready.landfall
mv -fT /etc/keepalived/.landfall-api-ready.landfall /etc/keepalived/landfall-api-ready
}

# ── endpoint/settings: Configure keepalived for 10.0.0.10
# All hosts follow one rule: a host whose API server is ready takes precedence over one whose API server is not. Otherwise the address stays where it is. The hosts send messages directly to each other, because many networks do not forward multicast. There is no password: it would be sent as plain text, and keepalived accepts messages only from these hosts.
read_1() {
{ { stat -c '%04a %U:%G' /etc/keepalived/keepalived.conf && cat /etc/keepalived/keepalived.conf; } 2>/dev/null || echo absent; } |
  if [ -e /etc/kubernetes/landfall/initialised ]; then sed '/^# A host that is yet to join does not bid at all/,/^$/d; /^    member$/d'; else cat; fi
}
want_1='0644 root:root
# Written by Landfall: who holds 10.0.0.10, the endpoint of harbour.
global_defs {
  router_id cp-0
  vrrp_version 3
  enable_script_security
  script_user nobody nogroup
}

# A host whose API server is ready bids 100, any other 40. Until it has shown itself ready it counts as not.
vrrp_script api_server {
  script /etc/keepalived/landfall-api-ready
  interval 1
  timeout 3
  fall 2
  rise 2
  weight 60
  init_fail
}

vrrp_instance endpoint {
  state BACKUP
  interface eth0
  virtual_router_id 10
  priority 40
  advert_int 0.5
  unicast_src_ip 10.0.0.11
  unicast_peer {
    10.0.0.12
    10.0.0.13
  }
  virtual_ipaddress {
    10.0.0.10/32 dev eth0
  }
  track_script {
    api_server
  }
}'
make_1() {
mkdir -p /etc/keepalived
umask 077
cat >/etc/keepalived/.keepalived.conf.landfall <<'END'
# Written by Landfall: who holds 10.0.0.10, the endpoint of harbour.
global_defs {
  router_id cp-0
  vrrp_version 3
  enable_script_security
  script_user nobody nogroup
}

# A host whose API server is ready bids 100, any other 40. Until it has shown itself ready it counts as not.
vrrp_script api_server {
  script /etc/keepalived/landfall-api-ready
  interval 1
  timeout 3
  fall 2
  rise 2
  weight 60
  init_fail
}

vrrp_instance endpoint {
  state BACKUP
  interface eth0
  virtual_router_id 10
  priority 40
  advert_int 0.5
  unicast_src_ip 10.0.0.11
  unicast_peer {
    10.0.0.12
    10.0.0.13
  }
  virtual_ipaddress {
    10.0.0.10/32 dev eth0
  }
  track_script {
    api_server
  }
}
END
chmod 0644 /etc/keepalived/.keepalived.conf.landfall
chown root:root /etc/keepalived/.keepalived.conf.landfall
sync /etc/keepalived/.keepalived.conf.landfall
mv -fT /etc/keepalived/.keepalived.conf.landfall /etc/keepalived/keepalived.conf
}

# ── endpoint/restart: Restart keepalived after a crash
# If keepalived is killed, for example because memory runs out, the address can stay on this host while another host takes it too. After a restart, keepalived first removes an address that the host should not have.
read_1() {
{ stat -c '%04a %U:%G' /etc/systemd/system/keepalived.service.d/landfall.conf && cat /etc/systemd/system/keepalived.service.d/landfall.conf; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: keepalived is started again whenever it ends unasked.
[Unit]
StartLimitIntervalSec=0
[Service]
Restart=always
RestartSec=1
TimeoutStopSec=5'
make_1() {
mkdir -p /etc/systemd/system/keepalived.service.d
umask 077
cat >/etc/systemd/system/keepalived.service.d/.landfall.conf.landfall <<'END'
# Written by Landfall: keepalived is started again whenever it ends unasked.
[Unit]
StartLimitIntervalSec=0
[Service]
Restart=always
RestartSec=1
TimeoutStopSec=5
END
chmod 0644 /etc/systemd/system/keepalived.service.d/.landfall.conf.landfall
chown root:root /etc/systemd/system/keepalived.service.d/.landfall.conf.landfall
sync /etc/systemd/system/keepalived.service.d/.landfall.conf.landfall
mv -fT /etc/systemd/system/keepalived.service.d/.landfall.conf.landfall /etc/systemd/system/keepalived.service.d/landfall.conf
}

# ── endpoint/running: Start and enable keepalived
# A host without keepalived never takes over the virtual address. You would notice this only when another host fails. keepalived starts at boot and does not need Kubernetes.
read_1() {
systemctl show -p ActiveState,UnitFileState keepalived | sort
told=$(systemctl show -p StateChangeTimestamp --value --timestamp=us+utc keepalived)
newer=$(find /etc/keepalived /etc/default/keepalived /etc/systemd/system/keepalived.service.d/landfall.conf -type f -newermt "$told" 2>/dev/null | sort | head -n 1)
if [ -n "$newer" ]; then echo "has not read $newer since it was written"; else echo 'started after its files were written'; fi
}
want_1='ActiveState=active
UnitFileState=enabled
started after its files were written'
make_1() {
mkdir -p /var/lib/landfall
if ! cut -d ' ' -f 1 /var/lib/landfall/units 2>/dev/null | grep -qxF -e keepalived.service; then
  printf '%s %s %s\n' keepalived.service "$(systemctl show -p UnitFileState --value keepalived.service | sed 's/^$/none/')" "$(systemctl show -p ActiveState --value keepalived.service)" >>/var/lib/landfall/units
  sync /var/lib/landfall/units
fi
systemctl -q unmask keepalived
systemctl enable keepalived
systemctl reload-or-restart keepalived
}

# ── firewall/nftables: Install nftables
# Landfall loads its firewall rules with nft, which is in this package. The service of the package stays disabled, because it deletes all tables when it starts.
read_1() {
case $(dpkg-query -W -f '${db:Status-Status}' nftables 2>/dev/null) in installed) echo installed ;; *) echo 'not installed' ;; esac
}
want_1=installed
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
cat "$said" ) || echo 'some repositories cannot be used; packages are installed from the others'
tries=0 said="${tmp:-/run}/said"
until apt-get -q -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold install --no-install-recommends -o APT::Keep-Downloaded-Packages=false --allow-downgrades --allow-change-held-packages nftables 2>"$said"; do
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

# ── firewall/rules: Load the firewall rules
# Without a firewall, every machine that reaches this host can connect to etcd, kubelet and all other services on it. The rules are in a table of their own and apply only to traffic to the host itself, so the rules of kube-proxy and the network plugin stay unchanged. If no login succeeds within 3 minutes, the host restores the old rules.
read_1() {
file=/run/landfall-firewall/rules.nft
[ -e "$file" ] || file=/etc/landfall/firewall.nft
cat "$file" 2>/dev/null || echo 'no rules'
has=$(nft -s list table inet landfall 2>/dev/null | awk '
  /^\tset seen/ { seen = 1 } /^\t}/ { seen = 0 }
  seen && /elements = / { skip = 1 }
  !skip { print }
  skip && / }$/ { skip = 0 }')
if [ -z "$has" ]; then echo 'not loaded in the kernel'
elif ! [ -e "$file" ]; then echo 'the kernel has rules that Landfall did not load'
else
  should=$(unshare -n sh -c 'nft -f "$0" && nft -s list table inet landfall' "$file" | awk '
  /^\tset seen/ { seen = 1 } /^\t}/ { seen = 0 }
  seen && /elements = / { skip = 1 }
  !skip { print }
  skip && / }$/ { skip = 0 }')
  if [ "$has" = "$should" ]; then echo 'loaded in the kernel'
  else
    echo 'the rules in the kernel differ:'
    at=$(mktemp)
    printf '%s\n' "$has" >"$at"
    printf '%s\n' "$should" | diff - "$at" | sed -n -e 's/^<[[:space:]]*/- /p' -e 's/^>[[:space:]]*/+ /p' | head -n 20
    rm -f "$at"
  fi
fi
}
want_1='# Written by Landfall: who may reach this host (firewall: enforce in cluster.yaml).
table inet landfall
delete table inet landfall
table inet landfall {
	set nodes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13, 10.0.0.21 }
	}
	set planes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13 }
	}
	set seen4 {
		type ipv4_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	set seen6 {
		type ipv6_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	chain input {
		type filter hook input priority filter; policy accept;
		ct state established,related accept
		iif "lo" accept
		meta l4proto { icmp, ipv6-icmp } accept comment "errors, sizes of packets, neighbours, pings"
		udp sport 67 udp dport 68 accept comment "DHCP"
		udp sport 547 udp dport 546 accept comment "DHCPv6"
		ip saddr { 192.0.2.0/24 } tcp dport { 22, 22322 } accept comment "sshd"
		ip saddr @nodes tcp dport 9100 accept comment "allowed in cluster.yaml"
		ip saddr @nodes tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr 10.244.0.0/16 tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr { 192.0.2.0/24 } tcp dport 6443 accept comment "API server"
		ip saddr @nodes tcp dport 6443 accept comment "API server, from nodes"
		ip saddr @planes tcp dport 2379-2380 accept comment "etcd, from control planes"
		tcp dport 2379-2381 goto rest
		ip saddr @planes meta l4proto 112 accept comment "VRRP, between control planes"
		meta l4proto 112 goto rest
		ip saddr 10.244.0.0/16 accept comment "pods"
		ip saddr @nodes tcp dport 10250 accept comment "kubelet, from nodes"
		ip saddr @nodes udp dport 8472 accept comment "packets of pods, flannel, from nodes"
		meta l4proto { tcp, udp } th dport 30000-32767 accept comment "NodePorts"
		jump rest
	}
	chain rest {
		meta pkttype { broadcast, multicast } drop
		meta l4proto { tcp, udp } update @seen4 { ip saddr . meta l4proto . th dport counter }
		meta l4proto { tcp, udp } update @seen6 { ip6 saddr . meta l4proto . th dport counter }
		counter drop
	}
}
loaded in the kernel'
make_1() {
( umask 022; mkdir -p /run/landfall-firewall )
exec 9>>/run/landfall-firewall/lock
flock 9
# Other rules may still be on trial. Restore the old ones before their timer is stopped.
if [ -e /run/landfall-firewall/armed ]; then sh /run/landfall-firewall/back; fi
rm -f /run/landfall-firewall/proven
cat >/run/landfall-firewall/back <<'END'
[ -e /run/landfall-firewall/armed ] || exit 0
if [ -e /etc/landfall/firewall.nft ] && nft -f /etc/landfall/firewall.nft; then :; else
  if nft list table inet landfall >/dev/null 2>&1; then nft delete table inet landfall; fi
fi
rm -f /run/landfall-firewall/armed /run/landfall-firewall/rules.nft /run/landfall-firewall/proven
END
: >/run/landfall-firewall/armed
systemctl stop landfall-firewall-back.timer 2>/dev/null || :
systemd-run --quiet --collect --unit=landfall-firewall-back --description='Landfall: take the new firewall rules back' \
  --on-active=180 --timer-property=AccuracySec=1s flock /run/landfall-firewall/lock /bin/sh /run/landfall-firewall/back
cat >/run/landfall-firewall/rules.nft.new <<'END'
# Written by Landfall: who may reach this host (firewall: enforce in cluster.yaml).
table inet landfall
delete table inet landfall
table inet landfall {
	set nodes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13, 10.0.0.21 }
	}
	set planes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13 }
	}
	set seen4 {
		type ipv4_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	set seen6 {
		type ipv6_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	chain input {
		type filter hook input priority filter; policy accept;
		ct state established,related accept
		iif "lo" accept
		meta l4proto { icmp, ipv6-icmp } accept comment "errors, sizes of packets, neighbours, pings"
		udp sport 67 udp dport 68 accept comment "DHCP"
		udp sport 547 udp dport 546 accept comment "DHCPv6"
		ip saddr { 192.0.2.0/24 } tcp dport { 22, 22322 } accept comment "sshd"
		ip saddr @nodes tcp dport 9100 accept comment "allowed in cluster.yaml"
		ip saddr @nodes tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr 10.244.0.0/16 tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr { 192.0.2.0/24 } tcp dport 6443 accept comment "API server"
		ip saddr @nodes tcp dport 6443 accept comment "API server, from nodes"
		ip saddr @planes tcp dport 2379-2380 accept comment "etcd, from control planes"
		tcp dport 2379-2381 goto rest
		ip saddr @planes meta l4proto 112 accept comment "VRRP, between control planes"
		meta l4proto 112 goto rest
		ip saddr 10.244.0.0/16 accept comment "pods"
		ip saddr @nodes tcp dport 10250 accept comment "kubelet, from nodes"
		ip saddr @nodes udp dport 8472 accept comment "packets of pods, flannel, from nodes"
		meta l4proto { tcp, udp } th dport 30000-32767 accept comment "NodePorts"
		jump rest
	}
	chain rest {
		meta pkttype { broadcast, multicast } drop
		meta l4proto { tcp, udp } update @seen4 { ip saddr . meta l4proto . th dport counter }
		meta l4proto { tcp, udp } update @seen6 { ip6 saddr . meta l4proto . th dport counter }
		counter drop
	}
}
END
mv -T /run/landfall-firewall/rules.nft.new /run/landfall-firewall/rules.nft
nft -f /run/landfall-firewall/rules.nft || { sh /run/landfall-firewall/back; systemctl stop landfall-firewall-back.timer 2>/dev/null || :; exit 1; }
}

# ── firewall/answers: Log in again under the new rules
# The rules never block a connection that is already open. Only a new login from this machine shows whether you can still reach the hosts. From each host, Landfall then tests whether it reaches the other nodes.
read_1() {
note='' as='exec sh -s'
# ADDRESS COMMAND: sends standard input to the first port that accepts the login.
inside() {
  words=$(cat)
  for way in '' '-p 22322'; do
    status=0
    printf '%s\n' "$words" | ssh -o BatchMode=yes -o ControlPath=none -o ConnectTimeout=10 $way -- "$1" "$2" 2>&1 || status=$?
    [ "$status" -eq 255 ] || return "$status"
  done
  return 255
}
look_there() {
  printf "note='%s'; set --" "$note"; printf " '%s'" "$@"; echo
  cat <<'END'
unreached=$(
  for target; do
    [ -n "$target" ] || continue
    (
      said=$(timeout 5 bash -c ': </dev/tcp/$0/$1' ${target% *} ${target#* } 2>&1)
      case $?,$said in 0,* | *refused*) ;; *) echo "$target" | tr ' ' : ;; esac
    ) &
  done
  wait
)
unreached=$(printf '%s\n' "$unreached" | sort | tr '\n' ' ')
case $unreached in *[0-9]*) note= ;; esac
if [ -n "$note" ]; then ( umask 022; mkdir -p /run/landfall-firewall; : >/run/landfall-firewall/proven ); fi
if [ -n "$(find /run/landfall-firewall/proven -mmin -5 2>/dev/null)" ]; then noted='recorded on the host'; else noted='not recorded on the host recently'; fi
case $unreached in *[0-9]*) noted="${unreached}not reachable from there" ;; esac
echo "landfall: login succeeded, $noted"
END
}
# NAME ADDRESS TARGET...
seen() {
  name=$1 at=$2; shift 2
  said=$(look_there "$@" | inside "$at" "$as") || :
  echo "$name: $(printf '%s\n' "$said" | sed -n 's/^landfall: //p' | grep . || printf '%s\n' "$said" | tail -n 1)"
}
seen cp-0 10.0.0.11 '10.0.0.12 6443' '10.0.0.12 2379' '10.0.0.12 2380' '10.0.0.13 6443' '10.0.0.13 2379' '10.0.0.13 2380'
seen cp-1 10.0.0.12 '10.0.0.11 6443' '10.0.0.11 2379' '10.0.0.11 2380' '10.0.0.13 6443' '10.0.0.13 2379' '10.0.0.13 2380'
seen cp-2 10.0.0.13 '10.0.0.11 6443' '10.0.0.11 2379' '10.0.0.11 2380' '10.0.0.12 6443' '10.0.0.12 2379' '10.0.0.12 2380'
seen worker-0 10.0.0.21 '10.0.0.11 6443' '10.0.0.12 6443' '10.0.0.13 6443'
}
want_1='cp-0: login succeeded, recorded on the host
cp-1: login succeeded, recorded on the host
cp-2: login succeeded, recorded on the host
worker-0: login succeeded, recorded on the host'
make_1() {
note=yes as='exec sh -c '\''who=$(id -un); if [ "$(id -u)" = 0 ]; then exec sh -s -- "$who" "$SSH_CONNECTION"; else exec sudo -n sh -s -- "$who" "$SSH_CONNECTION"; fi'\'''
# ADDRESS COMMAND: sends standard input to the first port that accepts the login.
inside() {
  words=$(cat)
  for way in '' '-p 22322'; do
    status=0
    printf '%s\n' "$words" | ssh -o BatchMode=yes -o ControlPath=none -o ConnectTimeout=10 $way -- "$1" "$2" 2>&1 || status=$?
    [ "$status" -eq 255 ] || return "$status"
  done
  return 255
}
look_there() {
  printf "note='%s'; set --" "$note"; printf " '%s'" "$@"; echo
  cat <<'END'
unreached=$(
  for target; do
    [ -n "$target" ] || continue
    (
      said=$(timeout 5 bash -c ': </dev/tcp/$0/$1' ${target% *} ${target#* } 2>&1)
      case $?,$said in 0,* | *refused*) ;; *) echo "$target" | tr ' ' : ;; esac
    ) &
  done
  wait
)
unreached=$(printf '%s\n' "$unreached" | sort | tr '\n' ' ')
case $unreached in *[0-9]*) note= ;; esac
if [ -n "$note" ]; then ( umask 022; mkdir -p /run/landfall-firewall; : >/run/landfall-firewall/proven ); fi
if [ -n "$(find /run/landfall-firewall/proven -mmin -5 2>/dev/null)" ]; then noted='recorded on the host'; else noted='not recorded on the host recently'; fi
case $unreached in *[0-9]*) noted="${unreached}not reachable from there" ;; esac
echo "landfall: login succeeded, $noted"
END
}
# NAME ADDRESS TARGET...
seen() {
  name=$1 at=$2; shift 2
  said=$(look_there "$@" | inside "$at" "$as") || :
  echo "$name: $(printf '%s\n' "$said" | sed -n 's/^landfall: //p' | grep . || printf '%s\n' "$said" | tail -n 1)"
}
seen cp-0 10.0.0.11 '10.0.0.12 6443' '10.0.0.12 2379' '10.0.0.12 2380' '10.0.0.13 6443' '10.0.0.13 2379' '10.0.0.13 2380'
seen cp-1 10.0.0.12 '10.0.0.11 6443' '10.0.0.11 2379' '10.0.0.11 2380' '10.0.0.13 6443' '10.0.0.13 2379' '10.0.0.13 2380'
seen cp-2 10.0.0.13 '10.0.0.11 6443' '10.0.0.11 2379' '10.0.0.11 2380' '10.0.0.12 6443' '10.0.0.12 2379' '10.0.0.12 2380'
seen worker-0 10.0.0.21 '10.0.0.11 6443' '10.0.0.12 6443' '10.0.0.13 6443'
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
seen cp-1 10.0.0.12
seen cp-2 10.0.0.13
seen worker-0 10.0.0.21
}
want_1='cp-0: login succeeded through port 22322, recorded on the host
cp-1: login succeeded through port 22322, recorded on the host
cp-2: login succeeded through port 22322, recorded on the host
worker-0: login succeeded through port 22322, recorded on the host'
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
knock cp-1 10.0.0.12
knock cp-2 10.0.0.13
knock worker-0 10.0.0.21
}

# ── firewall/unit: Create the systemd unit of the firewall
# Without this unit, the host has no firewall after a reboot. The unit loads the rules before the network starts. If the rules lock you out, run systemctl stop landfall-firewall on the console of the host.
read_1() {
{ stat -c '%04a %U:%G' /etc/systemd/system/landfall-firewall.service && cat /etc/systemd/system/landfall-firewall.service; } 2>/dev/null || echo absent
}
want_1='0644 root:root
# Written by Landfall: loads the rules of the host'\''s firewall (firewall in cluster.yaml).
[Unit]
Description=Landfall: the firewall of this host
DefaultDependencies=no
Wants=network-pre.target
Before=network-pre.target
# Where nftables.service is used it empties all tables first.
After=nftables.service local-fs.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/nft -f /etc/landfall/firewall.nft
ExecStop=-/usr/sbin/nft delete table inet landfall
[Install]
WantedBy=sysinit.target'
make_1() {
mkdir -p /etc/systemd/system
umask 077
cat >/etc/systemd/system/.landfall-firewall.service.landfall <<'END'
# Written by Landfall: loads the rules of the host's firewall (firewall in cluster.yaml).
[Unit]
Description=Landfall: the firewall of this host
DefaultDependencies=no
Wants=network-pre.target
Before=network-pre.target
# Where nftables.service is used it empties all tables first.
After=nftables.service local-fs.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/nft -f /etc/landfall/firewall.nft
ExecStop=-/usr/sbin/nft delete table inet landfall
[Install]
WantedBy=sysinit.target
END
chmod 0644 /etc/systemd/system/.landfall-firewall.service.landfall
chown root:root /etc/systemd/system/.landfall-firewall.service.landfall
sync /etc/systemd/system/.landfall-firewall.service.landfall
mv -fT /etc/systemd/system/.landfall-firewall.service.landfall /etc/systemd/system/landfall-firewall.service
}

# ── firewall/settled: Keep the new rules
# The new rules are on trial until a login has succeeded and the nodes reach each other. This step saves them for the next boot and stops the timer that would restore the old rules. Without it, the host returns to the old rules, or to none.
read_1() {
if cmp -s /etc/landfall/firewall.nft - <<'END'
# Written by Landfall: who may reach this host (firewall: enforce in cluster.yaml).
table inet landfall
delete table inet landfall
table inet landfall {
	set nodes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13, 10.0.0.21 }
	}
	set planes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13 }
	}
	set seen4 {
		type ipv4_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	set seen6 {
		type ipv6_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	chain input {
		type filter hook input priority filter; policy accept;
		ct state established,related accept
		iif "lo" accept
		meta l4proto { icmp, ipv6-icmp } accept comment "errors, sizes of packets, neighbours, pings"
		udp sport 67 udp dport 68 accept comment "DHCP"
		udp sport 547 udp dport 546 accept comment "DHCPv6"
		ip saddr { 192.0.2.0/24 } tcp dport { 22, 22322 } accept comment "sshd"
		ip saddr @nodes tcp dport 9100 accept comment "allowed in cluster.yaml"
		ip saddr @nodes tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr 10.244.0.0/16 tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr { 192.0.2.0/24 } tcp dport 6443 accept comment "API server"
		ip saddr @nodes tcp dport 6443 accept comment "API server, from nodes"
		ip saddr @planes tcp dport 2379-2380 accept comment "etcd, from control planes"
		tcp dport 2379-2381 goto rest
		ip saddr @planes meta l4proto 112 accept comment "VRRP, between control planes"
		meta l4proto 112 goto rest
		ip saddr 10.244.0.0/16 accept comment "pods"
		ip saddr @nodes tcp dport 10250 accept comment "kubelet, from nodes"
		ip saddr @nodes udp dport 8472 accept comment "packets of pods, flannel, from nodes"
		meta l4proto { tcp, udp } th dport 30000-32767 accept comment "NodePorts"
		jump rest
	}
	chain rest {
		meta pkttype { broadcast, multicast } drop
		meta l4proto { tcp, udp } update @seen4 { ip saddr . meta l4proto . th dport counter }
		meta l4proto { tcp, udp } update @seen6 { ip6 saddr . meta l4proto . th dport counter }
		counter drop
	}
}
END
then echo 'at boot: the new rules'; elif [ -e /etc/landfall/firewall.nft ]; then echo 'at boot: other rules'; else echo 'at boot: no rules'; fi
systemctl show -p ActiveState,UnitFileState landfall-firewall.service | sort
if [ -e /run/landfall-firewall/armed ]; then echo 'on trial: the old rules return unless a login succeeds'; else echo confirmed; fi
}
want_1='at boot: the new rules
ActiveState=active
UnitFileState=enabled
confirmed'
make_1() {
( umask 022; mkdir -p /run/landfall-firewall )
exec 9>>/run/landfall-firewall/lock
flock 9
if [ -e /run/landfall-firewall/armed ]; then
  if [ -z "$(find /run/landfall-firewall/proven -mmin -10 2>/dev/null)" ]; then
  echo 'no recent login under the new rules is recorded, so they are not kept'; exit 1
fi
  mkdir -p /etc/landfall
  cp /run/landfall-firewall/rules.nft /etc/landfall/.firewall.nft.landfall
  chmod 0644 /etc/landfall/.firewall.nft.landfall
  sync /etc/landfall/.firewall.nft.landfall
mv -fT /etc/landfall/.firewall.nft.landfall /etc/landfall/firewall.nft
  rm -f /run/landfall-firewall/armed /run/landfall-firewall/rules.nft
  systemctl stop landfall-firewall-back.timer 2>/dev/null || :
fi
if ! cmp -s /etc/landfall/firewall.nft - <<'END'
# Written by Landfall: who may reach this host (firewall: enforce in cluster.yaml).
table inet landfall
delete table inet landfall
table inet landfall {
	set nodes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13, 10.0.0.21 }
	}
	set planes {
		type ipv4_addr
		elements = { 10.0.0.11, 10.0.0.12, 10.0.0.13 }
	}
	set seen4 {
		type ipv4_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	set seen6 {
		type ipv6_addr . inet_proto . inet_service
		size 4096
		flags dynamic,timeout
		timeout 1d
	}
	chain input {
		type filter hook input priority filter; policy accept;
		ct state established,related accept
		iif "lo" accept
		meta l4proto { icmp, ipv6-icmp } accept comment "errors, sizes of packets, neighbours, pings"
		udp sport 67 udp dport 68 accept comment "DHCP"
		udp sport 547 udp dport 546 accept comment "DHCPv6"
		ip saddr { 192.0.2.0/24 } tcp dport { 22, 22322 } accept comment "sshd"
		ip saddr @nodes tcp dport 9100 accept comment "allowed in cluster.yaml"
		ip saddr @nodes tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr 10.244.0.0/16 tcp dport { 2381, 10249, 10257, 10259 } accept comment "metrics"
		ip saddr { 192.0.2.0/24 } tcp dport 6443 accept comment "API server"
		ip saddr @nodes tcp dport 6443 accept comment "API server, from nodes"
		ip saddr @planes tcp dport 2379-2380 accept comment "etcd, from control planes"
		tcp dport 2379-2381 goto rest
		ip saddr @planes meta l4proto 112 accept comment "VRRP, between control planes"
		meta l4proto 112 goto rest
		ip saddr 10.244.0.0/16 accept comment "pods"
		ip saddr @nodes tcp dport 10250 accept comment "kubelet, from nodes"
		ip saddr @nodes udp dport 8472 accept comment "packets of pods, flannel, from nodes"
		meta l4proto { tcp, udp } th dport 30000-32767 accept comment "NodePorts"
		jump rest
	}
	chain rest {
		meta pkttype { broadcast, multicast } drop
		meta l4proto { tcp, udp } update @seen4 { ip saddr . meta l4proto . th dport counter }
		meta l4proto { tcp, udp } update @seen6 { ip6 saddr . meta l4proto . th dport counter }
		counter drop
	}
}
END
then echo 'the host has restored the old rules'; if [ -e /etc/landfall/firewall.nft ] && nft -f /etc/landfall/firewall.nft; then :; else
  if nft list table inet landfall >/dev/null 2>&1; then nft delete table inet landfall; fi
fi; exit 1; fi
systemctl -q enable --now landfall-firewall.service
}

# ── secrets/key: Create the key for Secrets
# By default, Secrets are in etcd and in each of its snapshots as plain text. The API server encrypts them with this key. Earlier keys stay in the file, so that older snapshots can be restored.
read_1() {
if ! sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' /etc/kubernetes/landfall/apiserver/encryption.yaml 2>/dev/null | grep -q "^"v1-; then echo 'not created'
elif gave encryption-keys; then echo created
else echo 'another control plane needs it'; fi
}
want_1=created
make_1() {
if ! sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' /etc/kubernetes/landfall/apiserver/encryption.yaml 2>/dev/null | grep -q "^"v1-; then
  active=$(sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' /etc/kubernetes/landfall/apiserver/encryption.yaml 2>/dev/null | head -n 1)
  if [ -z "$active" ] && grep -qs -e --encryption-provider-config= /etc/kubernetes/manifests/kube-apiserver.yaml; then
    echo 'the API server has had keys, but their file is missing'; exit 1
  fi
  keys=$(grep -s '^      - ' /etc/kubernetes/landfall/apiserver/encryption.yaml || echo '      - identity: {}'; printf '      - secretbox: {keys: [{name: v%s-%s, secret: "%s"}]}\n' 1 "$(od -An -N4 -tx1 /dev/urandom | tr -d ' ')" "$(head -c 32 /dev/urandom | base64)")
  if [ -e /etc/kubernetes/manifests/kube-apiserver.yaml ] || [ -d /var/lib/etcd/member ]; then active=${active:-identity}
  else active=v1-; printf '%s\n' "$keys" | sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' | grep "^$active" >/var/lib/landfall/secrets-purged; fi
  key_file() {
  cat <<'END'
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
END
  printf '%s\n' "$keys" | grep -F -e " $1"
  printf '%s\n' "$keys" | grep -vF -e " $1" | sort
}
umask 077
mkdir -p /etc/kubernetes/landfall/apiserver
key_file "$active" >/etc/kubernetes/landfall/apiserver/.encryption.yaml.landfall
sync /etc/kubernetes/landfall/apiserver/.encryption.yaml.landfall
mv -fT /etc/kubernetes/landfall/apiserver/.encryption.yaml.landfall /etc/kubernetes/landfall/apiserver/encryption.yaml
sync /etc/kubernetes/landfall/apiserver
fi
give encryption-keys "$(grep -s '^      - ' /etc/kubernetes/landfall/apiserver/encryption.yaml)"
}

# ── settings/metrics-guard: Close the metrics ports to other networks
# Monitoring needs the metrics of etcd, kube-proxy, the controller manager and the scheduler. The first two answer without a login. Without this rule, every machine that reaches the host could read them.
read_1() {
if ! nft list chain inet landfall-metrics input 2>/dev/null | grep -q drop; then echo open
elif ! [ -e /etc/systemd/system/multi-user.target.wants/landfall-metrics.service ]; then echo 'open after a reboot'
elif printf '%s\n' 10.0.0.11 10.0.0.12 10.0.0.13 10.0.0.21 | grep -qvxF "$(grep '# nodes$' /etc/kubernetes/landfall/metrics.nft | tr -s ', ' '\n')"; then echo 'closed to a node'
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
    ip saddr { 10.0.0.11, 10.0.0.12, 10.0.0.13, 10.0.0.21 } accept # nodes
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

# ── endpoint/held: Check that a host has 10.0.0.10
# kubeadm writes the endpoint into every file it creates, and immediately connects to the API server through it. So a host must have the address before kubeadm starts.
read_1() {
if ip -4 -o addr show to 10.0.0.10/32 | grep -q .; then echo 'a host has it'
else
  timeout 1 bash -c ': </dev/tcp/$0/6443' 10.0.0.10 2>/dev/null || :
mac=$(ip -4 neigh show 10.0.0.10 dev eth0 2>/dev/null | sed -n 's/.*lladdr \([^ ]*\).*/\1/p')
  if [ -n "$mac" ]; then echo 'a host has it'; else echo 'no host has it'; fi
fi
}
want_1='a host has it'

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
    - 10.0.0.10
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
    - 10.0.0.10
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

# ── control-plane/api-names: Add missing names to the API server's certificate
# Clients reject an API server whose certificate does not contain the name or address they connect to. A name that was added later, or a new address of this node, needs a new certificate. The CA stays the same.
read_1() {
there=,$(openssl x509 -in /etc/kubernetes/pki/apiserver.crt -noout -ext subjectAltName 2>/dev/null | tail -n 1 | tr -d ' '),
for name in api.harbour.internal 10.0.0.10 10.0.0.11 localhost 127.0.0.1; do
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

# ── control-plane/kept-settings: Update kubeadm's configuration in the cluster
# Joining nodes and upgrades use the configuration that kubeadm stores in the cluster, not cluster.yaml. Without this step, they would not get your later changes.
read_1() {
probe kubeadm_settings | awk -v wanted='certificateValidityPeriod: 8760h0m0s|- api.harbour.internal|- 10.0.0.10|- localhost|- 127.0.0.1|- name: kubelet-certificate-authority|- name: shutdown-watch-termination-grace-period|- name: election-timeout|value: 1000|- name: heartbeat-interval|value: 100|- name: listen-metrics-urls|value: http://0.0.0.0:2381|- name: quota-backend-bytes|value: 8589934592|serverTLSBootstrap: true' -v records=apiServer:42fcc4c1,admission-control-config-file,audit-log-maxage,audit-log-maxbackup,audit-log-maxsize,audit-log-path,audit-policy-file,default-not-ready-toleration-seconds,default-unreachable-toleration-seconds,encryption-provider-config,encryption-provider-config-automatic-reload,profilingcontrollerManager:4edcded2,bind-address,profilingscheduler:4edcded2,bind-address,profiling -v variable=LANDFALL_FLAGS '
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

# ── join/no-stale-members: Remove stale members from etcd
# An interrupted join leaves its host in the list of etcd members. That member cannot vote, but it can count towards the majority, and keep other control planes from joining.
read_1() {
said=$(probe etcd_members)
case $said in
  *healthy:*)
    {
      printf '%s\n' "$said" | awk -F ', ' -v peers='https://10.0.0.12:2380 https://10.0.0.13:2380 ' -v kept='' '
  $4 != "" && index(peers, $4 " ") && !($6 == "false" && index(kept, $4 " ")) {
    id[$4] = $1; if ($2 == "started" && $6 == "false") voter[$5] = $4
  }
  / is healthy: / { split($0, p, " is healthy: "); if (p[1] in voter) delete id[voter[p[1]]] }
  END { for (peer in id) print id[peer], "of", peer }' | sort
    } | grep . || echo none ;;
  *) echo 'etcd does not answer' ;;
esac
}
want_1=none
make_1() {
for id in $(
        probe etcd_members | awk -F ', ' -v peers='https://10.0.0.12:2380 https://10.0.0.13:2380 ' -v kept='' '
  $4 != "" && index(peers, $4 " ") && !($6 == "false" && index(kept, $4 " ")) {
    id[$4] = $1; if ($2 == "started" && $6 == "false") voter[$5] = $4
  }
  / is healthy: / { split($0, p, " is healthy: "); if (p[1] in voter) delete id[voter[p[1]]] }
  END { for (peer in id) print id[peer], "of", peer }' | sort | cut -d ' ' -f 1
      ); do timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system exec etcd-cp-0 -- etcdctl --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key --endpoints=https://127.0.0.1:2379 member remove "$id"; done
}

# ── join/quorum: Check that all etcd members are healthy
# etcd works only while more than half of its members are healthy. A new member counts even if it never starts. So no control plane joins while another member is down.
read_1() {
probe etcd_members | awk -F ', ' '$2 == "started" && $6 == "false" { voters++; name[$5] = $3 }
$2 == "unstarted" && $6 == "false" { voters++; bad = bad " " $4 }
/ is healthy: / { well++ }
/ is unhealthy: / { split($0, p, " is unhealthy: "); bad = bad " " (p[1] in name ? name[p[1]] : p[1]) }
  END { if (!voters) print "etcd does not answer"; else if (bad != "" || well < voters) print "not healthy:" bad; else print "all healthy" }'
}
want_1='all healthy'

# ── join/ticket: Create a token for each joining host
# Without a token a host cannot join. Each host gets its own, which expires after 30 minutes and is deleted right after the join. A control plane also gets the key that decrypts the shared keys of the control planes.
read_1() {
waiting=$(
  gave join-cp-1 || echo cp-1
gave join-cp-2 || echo cp-2
gave join-worker-0 || echo worker-0
)
echo "${waiting:-no host is waiting}"
}
want_1='no host is waiting'
make_1() {
mint() {
  said=$(kubeadm token create --kubeconfig /etc/kubernetes/admin.conf --ttl 30m --description 'landfall: one join' --print-join-command) || return
  printf '%s\n' "$said" | sed -n 's/.*--token \([^ ]*\) .*--discovery-token-ca-cert-hash \([^ ]*\).*/\1 \2/p' | grep .
}
key=
seal() {
  said=$(kubeadm init phase upload-certs --upload-certs --config /etc/kubernetes/landfall/kubeadm.yaml) || return
  printf '%s\n' "$said" | grep -xE '[0-9a-f]{64}'
}
if gave join-cp-1; then :; else [ -n "$key" ] || key=$(seal); ticket=$(mint); give join-cp-1 "$ticket $key"; fi
if gave join-cp-2; then :; else [ -n "$key" ] || key=$(seal); ticket=$(mint); give join-cp-2 "$ticket $key"; fi
if gave join-worker-0; then :; else ticket=$(mint); give join-worker-0 "$ticket"; fi
}

# ── endpoint/held: Check that a host has 10.0.0.10
# kubeadm writes the endpoint into every file it creates, and immediately connects to the API server through it. So a host must have the address before kubeadm starts.
read_1() {
if ip -4 -o addr show to 10.0.0.10/32 | grep -q .; then echo 'a host has it'
else
  timeout 1 bash -c ': </dev/tcp/$0/6443' 10.0.0.10 2>/dev/null || :
mac=$(ip -4 neigh show 10.0.0.10 dev eth0 2>/dev/null | sed -n 's/.*lladdr \([^ ]*\).*/\1/p')
  if [ -n "$mac" ]; then echo 'a host has it'; else echo 'no host has it'; fi
fi
}
want_1='a host has it'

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
  advertiseAddress: 10.0.0.12
  bindPort: 6443
nodeRegistration:
  name: cp-1
  criSocket: unix:///var/run/crio/crio.sock
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.12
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
    - 10.0.0.10
    - 10.0.0.12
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
  advertiseAddress: 10.0.0.12
  bindPort: 6443
nodeRegistration:
  name: cp-1
  criSocket: unix:///var/run/crio/crio.sock
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.12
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
    - 10.0.0.10
    - 10.0.0.12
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

# ── join/standing: Check whether this host votes in etcd
# An interrupted join may already have given this host a vote. If Landfall undid it, etcd would still count that vote. With two voters it would lose its majority, and the cluster would stop.
read_1() {
case $(probe standing) in votes | 'no vote') echo known ;; *) echo 'etcd does not say' ;; esac
}
want_1=known

# ── join/member: Join the control plane
# kubeadm downloads the keys that all control planes share, adds the host to etcd, and starts the same components as on the first control plane. Landfall undoes an interrupted join and starts again. If etcd has already given the host a vote, it completes the join instead.
read_1() {
open=; begun=
for path in /etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/ca.key /etc/kubernetes/pki/apiserver.crt /etc/kubernetes/pki/apiserver.key /etc/kubernetes/pki/apiserver-kubelet-client.crt /etc/kubernetes/pki/apiserver-kubelet-client.key /etc/kubernetes/pki/front-proxy-ca.crt /etc/kubernetes/pki/front-proxy-ca.key /etc/kubernetes/pki/front-proxy-client.crt /etc/kubernetes/pki/front-proxy-client.key /etc/kubernetes/pki/etcd/ca.crt /etc/kubernetes/pki/etcd/ca.key /etc/kubernetes/pki/etcd/server.crt /etc/kubernetes/pki/etcd/server.key /etc/kubernetes/pki/etcd/peer.crt /etc/kubernetes/pki/etcd/peer.key /etc/kubernetes/pki/etcd/healthcheck-client.crt /etc/kubernetes/pki/etcd/healthcheck-client.key /etc/kubernetes/pki/apiserver-etcd-client.crt /etc/kubernetes/pki/apiserver-etcd-client.key /etc/kubernetes/pki/sa.key /etc/kubernetes/pki/sa.pub /etc/kubernetes/admin.conf /etc/kubernetes/kubelet.conf /etc/kubernetes/controller-manager.conf /etc/kubernetes/scheduler.conf /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/manifests/kube-apiserver.yaml /etc/kubernetes/manifests/kube-controller-manager.yaml /etc/kubernetes/manifests/kube-scheduler.yaml /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env; do
  if [ -s "$path" ]; then begun=yes; else open="$open $path"; fi
done
if [ -d /var/lib/etcd/member ] || [ -e /etc/kubernetes/bootstrap-kubelet.conf ]; then begun=yes; fi
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null)
if [ -z "$begun" ]; then echo 'not joined'
elif [ "$owner" != harbour ]; then echo 'not ours: Landfall did not begin this'
elif ! [ -e /etc/kubernetes/landfall/initialised ]; then echo 'half joined'
elif [ -n "$open" ]; then echo "a member that lacks:$open"
elif [ -e /etc/kubernetes/bootstrap-kubelet.conf ] || [ -e /run/landfall/join.yaml ]; then echo 'half joined: not completed'
else echo joined; fi
}
want_1=joined
make_1() {
owner=$(cat /etc/kubernetes/landfall/cluster 2>/dev/null || sed -n 's/^clusterName: //p' /etc/kubernetes/landfall/kubeadm.yaml 2>/dev/null) || :
if [ "$owner" != harbour ]; then
  echo 'this host is not marked as one of the cluster; nothing is touched'; exit 1
fi
open=; begun=
for path in /etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/ca.key /etc/kubernetes/pki/apiserver.crt /etc/kubernetes/pki/apiserver.key /etc/kubernetes/pki/apiserver-kubelet-client.crt /etc/kubernetes/pki/apiserver-kubelet-client.key /etc/kubernetes/pki/front-proxy-ca.crt /etc/kubernetes/pki/front-proxy-ca.key /etc/kubernetes/pki/front-proxy-client.crt /etc/kubernetes/pki/front-proxy-client.key /etc/kubernetes/pki/etcd/ca.crt /etc/kubernetes/pki/etcd/ca.key /etc/kubernetes/pki/etcd/server.crt /etc/kubernetes/pki/etcd/server.key /etc/kubernetes/pki/etcd/peer.crt /etc/kubernetes/pki/etcd/peer.key /etc/kubernetes/pki/etcd/healthcheck-client.crt /etc/kubernetes/pki/etcd/healthcheck-client.key /etc/kubernetes/pki/apiserver-etcd-client.crt /etc/kubernetes/pki/apiserver-etcd-client.key /etc/kubernetes/pki/sa.key /etc/kubernetes/pki/sa.pub /etc/kubernetes/admin.conf /etc/kubernetes/kubelet.conf /etc/kubernetes/controller-manager.conf /etc/kubernetes/scheduler.conf /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/manifests/kube-apiserver.yaml /etc/kubernetes/manifests/kube-controller-manager.yaml /etc/kubernetes/manifests/kube-scheduler.yaml /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env; do
  if [ -s "$path" ]; then begun=yes; else open="$open $path"; fi
done
if [ -d /var/lib/etcd/member ] || [ -e /etc/kubernetes/bootstrap-kubelet.conf ]; then begun=yes; fi
if [ -e /etc/kubernetes/landfall/initialised ]; then
  if [ -n "$open" ]; then echo "a member that lacks:$open"; exit 1; fi
else
  if [ -z "$(slot join-cp-1)" ]; then echo 'no token was minted for this host in this run'; exit 1; fi
standing=$(probe standing)
case $standing in
  votes)
    for path in $open; do
      case $path in
        /etc/kubernetes/kubelet.conf | /var/lib/kubelet/*) ;;
        *) echo "a voter that lacks:$open"; exit 1 ;;
      esac
    done ;;
  'no vote')
    if [ -n "$begun" ]; then (
      begun=
if [ -e /etc/kubernetes/kubelet.conf ] || [ -d /etc/kubernetes/pki ] || [ -d /var/lib/etcd/member ]; then begun=yes; fi
lost=$(ls -d /var/lib/etcd/lost+found /var/lib/kubelet/lost+found 2>/dev/null) || :
if [ -n "$begun" ]; then
  if kubeadm version >/dev/null 2>&1; then
    systemctl start crio 2>/dev/null || :
    config=/etc/kubernetes/admin.conf
    config=/nonexistent
    kubeadm reset --force --cri-socket unix:///var/run/crio/crio.sock --cleanup-tmp-dir --kubeconfig "$config" || echo 'kubeadm reset has failed: Landfall removes the rest'
  else echo 'kubeadm is not installed: Landfall removes what kubeadm reset would remove'; fi
  systemctl stop kubelet 2>/dev/null || :
fi
if [ -S /var/run/crio/crio.sock ] && timeout 120 crictl --runtime-endpoint unix:///var/run/crio/crio.sock --timeout 60s rmp --force --all >/dev/null 2>&1; then
  systemctl stop kubepods.slice 2>/dev/null || :
else
  systemctl stop crio 2>/dev/null || :
  systemctl stop kubepods.slice 2>/dev/null || :
  for pin in /run/netns/* /run/ipcns/* /run/utsns/* /run/userns/* /run/pidns/*; do
  case ${pin##*/} in
    ????????-????-????-????-????????????) umount -l "$pin" 2>/dev/null || :; rm -f "$pin" ;;
  esac
done
rm -f /run/crio/version
fi
if [ -n "$begun" ]; then
  # The folder may be a symbolic link to a larger disk: /proc/mounts lists the real paths.
kubelet=$(readlink -f /var/lib/kubelet || echo /var/lib/kubelet)
mounts() { cut -d ' ' -f 2 /proc/mounts | grep "^$kubelet/" | sort -r; }
mounts | while read -r mount; do umount "$mount" 2>/dev/null || umount -l "$mount" || :; done
left=$(mounts)
if [ -n "$left" ]; then printf '%s\n' "$left" 'still mounted: the files of kubelet and etcd were not removed'; exit 1; fi
for path in /etc/kubernetes/manifests /etc/kubernetes/pki /etc/kubernetes/tmp /var/lib/etcd /var/lib/kubelet; do
  if [ -d "$path" ]; then find "$path/" -xdev -mindepth 1 -delete; fi
done
rm -f /etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf /etc/kubernetes/kubelet.conf /etc/kubernetes/controller-manager.conf /etc/kubernetes/scheduler.conf /etc/kubernetes/bootstrap-kubelet.conf /etc/cni/net.d/10-flannel.conflist /run/flannel/subnet.env
  for path in $lost; do if ! [ -e "$path" ]; then mkdir -m 0700 "$path"; fi; done
fi
for at in /sys/fs/bpf/cilium /sys/fs/bpf/calico /sys/fs/bpf/tc/globals/cilium_* /sys/fs/bpf/tc/globals/cali_*; do
  if [ -e "$at" ]; then rm -rf "$at"; fi
done
if command -v tc >/dev/null 2>&1; then
  ip -o link show | awk '{ sub(/[:@].*/, "", $2); print $2 }' | while read -r link; do
    for way in ingress egress; do
      tc filter show dev "$link" "$way" 2>/dev/null | grep -o -e 'pref [0-9]* bpf.*cil_' -e 'pref [0-9]* bpf.*calico_' | cut -d ' ' -f 2 | sort -u |
        while read -r pref; do tc filter delete dev "$link" "$way" pref "$pref"; done
    done
  done
fi
for mount in /run/cilium/cgroupv2 /run/calico/cgroup; do
  if grep -q " $mount " /proc/mounts; then umount "$mount" || umount -l "$mount"; fi
done
ip -o link show | awk '{ sub(/[:@].*/, "", $2); print $2 }' |
  grep -E '^(cni0|flannel\.1|vxlan\.calico|vxlan-v6\.calico|wireguard\.cali|wg-v6\.cali|cali[0-9a-f]{11}|cilium_[a-z0-9]+|lxc[0-9a-f]{12}|lxc_health|tunl0)$' | while read -r link; do
  if [ "$link" = tunl0 ]; then ip addr flush dev tunl0 && ip link set tunl0 down
  # Deleting one end of a veth pair also deletes the other.
  else ip link delete "$link" 2>/dev/null || ! ip link show "$link" >/dev/null 2>&1; fi
done
ip -4 route show root 10.244.0.0/16 2>/dev/null | awk '{ print $1 ~ /^[0-9]/ ? $1 : $1 " " $2 }' | while read -r route; do
  ip -4 route delete $route 2>/dev/null || :
done
for family in -4 -6; do
  if ip $family rule show 2>/dev/null | grep -q '^100:.*lookup local'; then
    ip $family rule show | grep -q '^0:.*lookup local' || ip $family rule add pref 0 lookup local
    ip $family rule delete pref 100 lookup local
  fi
  for table in 2004 2005; do
    while ip $family rule show 2>/dev/null | grep -q "lookup $table"; do ip $family rule delete lookup "$table" || break; done
    ip $family route flush table "$table" 2>/dev/null || :
  done
done
if command -v nft >/dev/null 2>&1; then
  nft delete table arp calico-arp 2>/dev/null || :
  nft delete table inet kube-network-policies 2>/dev/null || :
  for family in ip ip6; do
    for table in kube-proxy calico; do nft delete table "$family" "$table" 2>/dev/null || :; done
    case $family in ip) tool=iptables-nft ;; *) tool=ip6tables-nft ;; esac
    command -v "$tool-save" >/dev/null 2>&1 || continue
    for table in filter nat mangle raw; do
      nft list table "$family" "$table" >/dev/null 2>&1 || continue
      kept=$("$tool-save" -t "$table" 2>/dev/null | grep -v -e KUBE- -e FLANNEL- -e CNI- -e flanneld -e cali- -e cali: -e CILIUM_) || :
      if printf '%s\n' "$kept" | grep -q -e '^-A' -e '^:[A-Z]* DROP'; then printf '%s\n' "$kept" | "$tool-restore"
      else nft delete table "$family" "$table"; fi
    done
  done
fi
if command -v ipset >/dev/null 2>&1; then
  ipset list -n 2>/dev/null | grep -e '^cali[46]0' -e '^cilium_' | while read -r set; do ipset destroy "$set" 2>/dev/null || :; done
fi
rm -rf /var/lib/landfall/recovery
rm -f /etc/kubernetes/landfall/initialised /etc/kubernetes/landfall/kube-system-uid /etc/kubernetes/landfall/recovered
    ) || echo 'the earlier join could not be undone completely'; fi ;;
  *) echo 'etcd does not say whether this host votes; nothing is touched'; exit 1 ;;
esac
ticket=$(slot join-cp-1)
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
  name: cp-1
  criSocket: unix:///var/run/crio/crio.sock
  kubeletExtraArgs:
    - name: node-ip
      value: 10.0.0.12
END
  printf 'discovery:
  bootstrapToken:
    apiServerEndpoint: "api.harbour.internal:6443"
    token: "%s"
    caCertHashes: ["%s"]
controlPlane:
  localAPIEndpoint:
    advertiseAddress: "10.0.0.12"
    bindPort: 6443
  certificateKey: "%s"
' "$1" "$2" "$3" >>/run/landfall/join.yaml
)
status=0
if [ "$standing" = votes ]; then
  skip=--skip-phases=preflight,control-plane-prepare,check-etcd,etcd-join
if [ -z "$open" ]; then skip=$skip,kubelet-start; fi
kubeadm join --config /run/landfall/join.yaml "$skip" || status=$?
else
  fresh=
if [ "$(ls -A /var/lib/etcd 2>/dev/null)" = lost+found ]; then fresh=--ignore-preflight-errors=DirAvailable--var-lib-etcd; fi
kubeadm join --config /run/landfall/join.yaml --skip-phases=etcd-join,kubelet-wait-bootstrap,control-plane-join,wait-control-plane $fresh || status=$?
if [ "$status" -eq 0 ]; then
  find /etc/kubernetes -type f -exec sync {} +
if [ -d /var/lib/kubelet ]; then find /var/lib/kubelet -maxdepth 1 '(' -name '*.yaml' -o -name '*.env' ')' -exec sync {} +; fi
  mkdir -p /var/lib/etcd
  chmod 0700 /var/lib/etcd
  chattr +D /var/lib/etcd 2>/dev/null || :
  chattr +S /etc/kubernetes/manifests 2>/dev/null || :
  kubeadm join --config /run/landfall/join.yaml --skip-phases=preflight,control-plane-prepare,check-etcd,kubelet-start || status=$?
  chattr -R -S /etc/kubernetes/manifests 2>/dev/null || :
fi
fi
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

# ── join/certificates: Renew certificates that expire soon
# All certificates of a control plane expire at the same time, and then the control plane stops. So they are renewed long before, by the same CAs. The control plane restarts to load them, one node at a time.
read_1() {
if [ -e /etc/kubernetes/landfall/renewing ]; then echo 'renewed, but not yet loaded by all programs'
else probe certificate_ends | awk -v days=90 -v authorities=0 '
      /"name":/ { split($0, p, "\""); name = p[4] }
      /"residualTime":/ { gsub(/[^0-9-]/, ""); left[name] = int($0 / 86400); seen = 1 }
      /"missing": true/ { gone[name] = 1 } END {
        if (!seen) { print "kubeadm does not say"; exit 1 }
        for (name in left) {
          if ((name ~ /^(ca|etcd-ca|front-proxy-ca)$/) != authorities) continue
          if (name in gone) { if (name != "super-admin.conf") print name ": missing" }
          else if (left[name] < days) print name ": ends within " days " days"
        }
      }' | sort | grep . || echo 'none ends within 90 days'; fi
}
want_1='none ends within 90 days'
make_1() {
: >/etc/kubernetes/landfall/renewing
sync /etc/kubernetes/landfall/renewing
kubeadm certs renew all --config /etc/kubernetes/landfall/kubeadm.yaml
find /etc/kubernetes -type f -exec sync {} +
for part in etcd kube-apiserver kube-controller-manager kube-scheduler; do
  for id in $(crictl ps -q --name "^$part\$"); do crictl stop --timeout 30 "$id" >/dev/null || :; done
done
rm -f /etc/kubernetes/landfall/renewing
}

# ── join/api-names: Add missing names to the API server's certificate
# Clients reject an API server whose certificate does not contain the name or address they connect to. A name that was added later, or a new address of this node, needs a new certificate. The CA stays the same.
read_1() {
there=,$(openssl x509 -in /etc/kubernetes/pki/apiserver.crt -noout -ext subjectAltName 2>/dev/null | tail -n 1 | tr -d ' '),
for name in api.harbour.internal 10.0.0.10 10.0.0.12 localhost 127.0.0.1; do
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

# ── join/kubelet: Run kubelet with its current settings
# kubelet starts all pods of the node, those of the control plane included, and restarts them when they fail. Running pods continue without it. So you notice only later: a new pod does not start, or the node becomes NotReady.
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

# ── join/api-ready: Wait for the API server
# All later steps need the API server. It is ready when it has started completely and reaches etcd. Before that it already accepts connections, but requests fail.
read_1() {
probe api | grep . || {
  echo 'not ready'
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
}
}
want_1=ok

# ── join/node: Register the node
# kubelet registers its node only when it starts. A node that was deleted from the cluster comes back when kubelet restarts. Until then, no pods run on this host.
read_1() {
said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get node cp-1 -o jsonpath='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.status.nodeInfo.kubeletVersion}' 2>&1) || said=$(printf '%s\n' "$said" | tail -n 1); printf '%s\n' "$said"
}
want_1='cp-1 10.0.0.12 v1.36.3'
make_1() {
said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get node cp-1 -o jsonpath='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.status.nodeInfo.kubeletVersion}' 2>&1) || case $said in
  # A restart of kubelet does not help against other errors.
  *'not found'*)
    systemctl restart kubelet
    tries=0
until timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get node cp-1 -o jsonpath='{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address} {.status.nodeInfo.kubeletVersion}' >/dev/null 2>&1 || [ "$tries" -ge 60 ]; do tries=$((tries + 1)); sleep 0.5; done
crictl pods --name '^kube-flannel-ds-' --state ready -q | while read -r id; do crictl --timeout 60s stopp "$id" >/dev/null; done ;;
esac
}

# ── endpoint/answers: Check that api.harbour.internal:6443 answers
# If kubelet switches to an endpoint that it cannot reach, the node becomes NotReady within a minute. So each host first tests the new endpoint, including its name and certificate.
read_1() {
path=/etc/kubernetes/admin.conf
server=https://api.harbour.internal:6443
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
if [ -z "$said" ] || [ "$said" = "$server" ]; then echo 'it answers, or this host does not have to switch to it'
else
  said=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="$server" get --raw /readyz 2>&1)
  if [ "$said" = ok ]; then echo 'it answers, or this host does not have to switch to it'; else printf '%s\n' "$said" | tail -n 1; fi
fi
}
want_1='it answers, or this host does not have to switch to it'

# ── endpoint/kubelet: Set the API server for kubelet
# The kubelet of a control plane uses the API server on its own host. So it depends neither on the version of other API servers nor on a load balancer. kubelet reads its kubeconfig only when it starts. Pods keep running during the restart.
read_1() {
path=/etc/kubernetes/kubelet.conf
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
if [ -n "$said" ]; then echo "$said"; else echo https://10.0.0.12:6443; fi
if [ -e /run/landfall/unread/kubelet ]; then echo 'kubelet has not read it'; fi
}
want_1=https://10.0.0.12:6443
make_1() {
path=/etc/kubernetes/kubelet.conf
server=https://10.0.0.12:6443
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
if [ "$said" != "$server" ]; then
  if [ "$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="$server" get --raw /readyz)" != ok ]; then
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

# ── endpoint/kubeconfigs: Set the API server in the kubeconfigs
# kubeadm and administrators use admin.conf, which must name the endpoint. With an old endpoint, they lose the API server when that one is gone. The controller manager and the scheduler use the API server on their own host, so they do not depend on the endpoint.
read_1() {
for pair in admin.conf=https://api.harbour.internal:6443 super-admin.conf=https://api.harbour.internal:6443 controller-manager.conf=https://10.0.0.12:6443 scheduler.conf=https://10.0.0.12:6443; do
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
for pair in admin.conf=https://api.harbour.internal:6443 super-admin.conf=https://api.harbour.internal:6443 controller-manager.conf=https://10.0.0.12:6443 scheduler.conf=https://10.0.0.12:6443; do
  name=${pair%%=*} server=${pair#*=}
path=/etc/kubernetes/$name
mark=/run/landfall/unread/kube-${name%.conf}
said=$(sed -n 's/^ *server: //p' "$path" 2>/dev/null) || said=
  if [ -n "$said" ] && [ "$said" != "$server" ]; then
    if [ "$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="$server" get --raw /readyz)" != ok ]; then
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

# ── join/approver: Approve kubelet certificates automatically
# Kubernetes does not approve the serving certificates of kubelets, because a host with a wrong one could pose as another node. Landfall approves a request only if it comes from the node itself, and contains exactly the name and the address that the node has in cluster.yaml. All other requests are left to you.
read_1() {
{ stat -c '%04a %U:%G' /usr/local/sbin/landfall-approve && cat /usr/local/sbin/landfall-approve; } 2>/dev/null || echo absent
{ stat -c '%04a %U:%G' /etc/systemd/system/landfall-approve.service && cat /etc/systemd/system/landfall-approve.service; } 2>/dev/null || echo absent
{ stat -c '%04a %U:%G' /etc/systemd/system/landfall-approve.timer && cat /etc/systemd/system/landfall-approve.timer; } 2>/dev/null || echo absent
systemctl show -p ActiveState,UnitFileState landfall-approve.timer | sort
}
want_1='0755 root:root
#!/bin/sh
# Written by Landfall.
set -eu
LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
umask 022
cd /

# Grants the serving certificates that kubelets wait for, each for its own name and address and nothing else.
# "landfall-approve list" names the nodes whose requests it would grant, and grants none.
right() { # NODE ADDRESS USAGES REQUEST
  case $3 in
    '\''["digital signature","server auth"]'\'' | '\''["digital signature","key encipherment","server auth"]'\'') ;;
    *) echo "it is for $3"; return 1 ;;
  esac
  said=$(printf '\''%s'\'' "$4" | base64 -d | openssl req -verify -noout -subject -nameopt RFC2253 -text 2>&1) || { echo '\''it cannot be read'\''; return 1; }
  case $said in *'\''verify OK'\''*) ;; *) echo '\''it is not signed with its own key'\''; return 1 ;; esac
  subject=$(printf '\''%s\n'\'' "$said" | sed -n '\''s/^subject= *//p'\'')
  if [ "$subject" != "CN=system:node:$1,O=system:nodes" ]; then echo "it is for $subject"; return 1; fi
  names=$(printf '\''%s\n'\'' "$said" | awk '\''/X509v3 Subject Alternative Name:/ { getline; print }'\'' | tr '\'','\'' '\''\n'\'' | sed '\''s/^ *//'\'' | sort | paste -sd '\'' '\'' -)
  if [ "$names" != "DNS:$1 IP Address:$2" ]; then echo "it names $names, and cluster.yaml $1 at $2"; return 1; fi
}

seen=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes,certificatesigningrequests -o jsonpath='\''{range .items[?(@.kind=="Node")]}node|{.metadata.name}|{.metadata.labels.node-restriction\.kubernetes\.io/landfall-address}{"\n"}{end}{range .items[?(@.kind=="CertificateSigningRequest")]}request|{.metadata.name}|{.spec.signerName}|{.spec.username}|{.status.conditions[*].type}|{.spec.usages}|{.spec.request}{"\n"}{end}'\'')
printf '\''%s\n'\'' "$seen" | awk -F '\''|'\'' -v signer=kubernetes.io/kubelet-serving '\''
  $1 == "node" && $3 != "" { address["system:node:" $2] = $2 "|" $3 }
  $1 == "request" && $3 == signer && $5 == "" { print $2 "|" ($4 in address ? address[$4] : "|") "|" $4 "|" $6 "|" $7 }'\'' |
  while IFS='\''|'\'' read -r request node address who usages text; do
    if [ -z "$node" ]; then echo "$request is not granted: no node Landfall knows asks for it, but $who" >&2
    elif why=$(right "$node" "$address" "$usages" "$text"); then
      if [ "${1:-}" = list ]; then echo "$node"; else timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl certificate approve "$request"; fi
    else echo "$request of $node is not granted: $why" >&2; fi
  done
0644 root:root
# Written by Landfall.
[Unit]
Description=Grant kubelets the certificates of their own names
[Service]
Type=oneshot
ExecStart=/usr/local/sbin/landfall-approve
0644 root:root
# Written by Landfall.
[Unit]
Description=Grant kubelets the certificates of their own names
[Timer]
OnBootSec=1min
OnUnitActiveSec=5min
AccuracySec=30s
[Install]
WantedBy=timers.target
ActiveState=active
UnitFileState=enabled'
make_1() {
mkdir -p /usr/local/sbin
cat >/usr/local/sbin/.landfall-approve.landfall <<'END'
#!/bin/sh
# Written by Landfall.
set -eu
LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
umask 022
cd /

# Grants the serving certificates that kubelets wait for, each for its own name and address and nothing else.
# "landfall-approve list" names the nodes whose requests it would grant, and grants none.
right() { # NODE ADDRESS USAGES REQUEST
  case $3 in
    '["digital signature","server auth"]' | '["digital signature","key encipherment","server auth"]') ;;
    *) echo "it is for $3"; return 1 ;;
  esac
  said=$(printf '%s' "$4" | base64 -d | openssl req -verify -noout -subject -nameopt RFC2253 -text 2>&1) || { echo 'it cannot be read'; return 1; }
  case $said in *'verify OK'*) ;; *) echo 'it is not signed with its own key'; return 1 ;; esac
  subject=$(printf '%s\n' "$said" | sed -n 's/^subject= *//p')
  if [ "$subject" != "CN=system:node:$1,O=system:nodes" ]; then echo "it is for $subject"; return 1; fi
  names=$(printf '%s\n' "$said" | awk '/X509v3 Subject Alternative Name:/ { getline; print }' | tr ',' '\n' | sed 's/^ *//' | sort | paste -sd ' ' -)
  if [ "$names" != "DNS:$1 IP Address:$2" ]; then echo "it names $names, and cluster.yaml $1 at $2"; return 1; fi
}

seen=$(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes,certificatesigningrequests -o jsonpath='{range .items[?(@.kind=="Node")]}node|{.metadata.name}|{.metadata.labels.node-restriction\.kubernetes\.io/landfall-address}{"\n"}{end}{range .items[?(@.kind=="CertificateSigningRequest")]}request|{.metadata.name}|{.spec.signerName}|{.spec.username}|{.status.conditions[*].type}|{.spec.usages}|{.spec.request}{"\n"}{end}')
printf '%s\n' "$seen" | awk -F '|' -v signer=kubernetes.io/kubelet-serving '
  $1 == "node" && $3 != "" { address["system:node:" $2] = $2 "|" $3 }
  $1 == "request" && $3 == signer && $5 == "" { print $2 "|" ($4 in address ? address[$4] : "|") "|" $4 "|" $6 "|" $7 }' |
  while IFS='|' read -r request node address who usages text; do
    if [ -z "$node" ]; then echo "$request is not granted: no node Landfall knows asks for it, but $who" >&2
    elif why=$(right "$node" "$address" "$usages" "$text"); then
      if [ "${1:-}" = list ]; then echo "$node"; else timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl certificate approve "$request"; fi
    else echo "$request of $node is not granted: $why" >&2; fi
  done
END
chmod 0755 /usr/local/sbin/.landfall-approve.landfall
sync /usr/local/sbin/.landfall-approve.landfall
mv -fT /usr/local/sbin/.landfall-approve.landfall /usr/local/sbin/landfall-approve
mkdir -p /etc/systemd/system
cat >/etc/systemd/system/.landfall-approve.service.landfall <<'END'
# Written by Landfall.
[Unit]
Description=Grant kubelets the certificates of their own names
[Service]
Type=oneshot
ExecStart=/usr/local/sbin/landfall-approve
END
chmod 0644 /etc/systemd/system/.landfall-approve.service.landfall
sync /etc/systemd/system/.landfall-approve.service.landfall
mv -fT /etc/systemd/system/.landfall-approve.service.landfall /etc/systemd/system/landfall-approve.service
mkdir -p /etc/systemd/system
cat >/etc/systemd/system/.landfall-approve.timer.landfall <<'END'
# Written by Landfall.
[Unit]
Description=Grant kubelets the certificates of their own names
[Timer]
OnBootSec=1min
OnUnitActiveSec=5min
AccuracySec=30s
[Install]
WantedBy=timers.target
END
chmod 0644 /etc/systemd/system/.landfall-approve.timer.landfall
sync /etc/systemd/system/.landfall-approve.timer.landfall
mv -fT /etc/systemd/system/.landfall-approve.timer.landfall /etc/systemd/system/landfall-approve.timer
systemctl enable landfall-approve.timer
systemctl restart landfall-approve.timer
}

# ── join/serving-address: Label nodes with their addresses
# Landfall checks the certificate requests of kubelets against this label. It has the address from cluster.yaml, and no kubelet can set it. So no node can get a certificate for the address of another.
read_1() {
if [ -z "$(probe nodes)" ]; then
  echo 'the API server lists no nodes'
else
  probe nodes | awk -F '|' -v wanted='cp-1|"node-restriction.kubernetes.io/landfall-address":"10.0.0.12"' '
  BEGIN { n = split(wanted, pairs, " "); for (i = 1; i <= n; i++) { split(pairs[i], p, "|"); mark[p[1]] = p[2] } }
  ($1 in mark) && !index($6, mark[$1]) { print $1 }' | grep . || echo 'all labeled'
fi
}
want_1='all labeled'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
open=" $(probe nodes | awk -F '|' -v wanted='cp-1|"node-restriction.kubernetes.io/landfall-address":"10.0.0.12"' '
  BEGIN { n = split(wanted, pairs, " "); for (i = 1; i <= n; i++) { split(pairs[i], p, "|"); mark[p[1]] = p[2] } }
  ($1 in mark) && !index($6, mark[$1]) { print $1 }' | paste -sd ' ' -) "
case $open in *' cp-1 '*) timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl label node cp-1 node-restriction.kubernetes.io/landfall-address=10.0.0.12 --overwrite ;; esac
}

# ── join/serving: Approve kubelet's certificate
# For kubectl logs and kubectl exec, the API server connects to kubelet on the node. Only a certificate signed by the CA of the cluster proves that it has reached the right node.
read_1() {
probe served_certificate
}
want_1='signed by the cluster'
make_1() {
now() {
  if ! [ -e /var/lib/kubelet/pki/kubelet-server-current.pem ]; then echo 'none yet'
elif said=$(openssl verify -CAfile /etc/kubernetes/pki/ca.crt -purpose sslserver -verify_hostname cp-1 -verify_ip 10.0.0.12 /var/lib/kubelet/pki/kubelet-server-current.pem 2>&1); then echo 'signed by the cluster'
else printf '%s\n' "$said" | sed -n 's/^error [0-9]* at 0 depth lookup: *//p' | grep . || echo 'it cannot be read'; fi
}
tries=0
until /usr/local/sbin/landfall-approve list 2>/dev/null | grep -qxF cp-1 || [ "$(now)" = 'signed by the cluster' ] || [ "$tries" -ge 60 ]; do
  tries=$((tries + 1)); sleep 1
done
/usr/local/sbin/landfall-approve
}

# ── join/etcd-member: Check that this etcd member votes
# A new member first copies the data of the others, and votes only after that. Until then etcd survives no more failures than before, so the next control plane waits.
read_1() {
probe etcd_members | awk -F ', ' -v own=cp-1 '$2 == "started" && $6 == "false" { voters++; name[$5] = $3 }
$2 == "unstarted" && $6 == "false" { voters++; bad = bad " " $4 }
/ is healthy: / { well++ }
/ is unhealthy: / { split($0, p, " is unhealthy: "); bad = bad " " (p[1] in name ? name[p[1]] : p[1]) }
  $2 == "started" && $3 == own { state = $6 == "true" ? own " still learns" : own " votes" }
  END {
    if (!voters) print "etcd does not answer"
    else if (bad != "" || well < voters) print "not healthy:" bad
    else print (state == "" ? own " is not a member" : state)
  }'
}
want_1='cp-1 votes'

# ── join/renewal: Renew certificates automatically
# If nobody runs landfall apply for a year, all certificates expire and the cluster stops. So each control plane checks its certificates once a day, and renews those that expire soon. While another control plane is not ready, it waits for the next day, unless less than a week is left.
read_1() {
{ stat -c '%04a %U:%G' /usr/local/sbin/landfall-renew && cat /usr/local/sbin/landfall-renew; } 2>/dev/null || echo absent
{ stat -c '%04a %U:%G' /etc/systemd/system/landfall-renew.service && cat /etc/systemd/system/landfall-renew.service; } 2>/dev/null || echo absent
{ stat -c '%04a %U:%G' /etc/systemd/system/landfall-renew.timer && cat /etc/systemd/system/landfall-renew.timer; } 2>/dev/null || echo absent
systemctl show -p ActiveState,UnitFileState landfall-renew.timer | sort
}
want_1='0755 root:root
#!/bin/sh
# Written by Landfall.
set -eu
LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
umask 022
cd /

# Renews this control plane'\''s certificates when one of them ends soon, and has everything read what is new.
soon() { timeout 20 kubeadm certs check-expiration --config /etc/kubernetes/landfall/kubeadm.yaml -o json 2>/dev/null | awk -v days="$1" -v authorities=0 '\''
      /"name":/ { split($0, p, "\""); name = p[4] }
      /"residualTime":/ { gsub(/[^0-9-]/, ""); left[name] = int($0 / 86400); seen = 1 }
      /"missing": true/ { gone[name] = 1 } END {
        if (!seen) { print "kubeadm does not say"; exit 1 }
        for (name in left) {
          if ((name ~ /^(ca|etcd-ca|front-proxy-ca)$/) != authorities) continue
          if (name in gone) { if (name != "super-admin.conf") print name ": missing" }
          else if (left[name] < days) print name ": ends within " days " days"
        }
      }'\'' | sort; }

ending=$(soon 90)
if [ ! -e /etc/kubernetes/landfall/renewing ]; then
  case $ending in
    '\'''\'') exit ;;
    '\''kubeadm does not say'\'') echo "$ending"; exit 1 ;;
  esac
fi
printf '\''%s\n'\'' "$ending"
if [ -e /run/landfall/lock ] && ! flock -n /run/landfall/lock true; then echo '\''Landfall is at work here: another day'\''; exit; fi
if [ -z "$(soon 7)" ]; then
  # What is started anew here must not be missed: not by etcd, which counts its votes.
  for other in $(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes -l node-role.kubernetes.io/control-plane -o jsonpath='\''{range .items[*]}{.status.addresses[?(@.type=="InternalIP")].address}{"\n"}{end}'\''); do
    [ "$other" = 10.0.0.12 ] || curl -fs -o /dev/null -m 5 --noproxy '\''*'\'' --cacert /etc/kubernetes/pki/ca.crt "https://$other:"6443/readyz || { echo "the control plane at $other is not ready: another day"; exit; }
  done
fi
: >/etc/kubernetes/landfall/renewing
sync /etc/kubernetes/landfall/renewing
kubeadm certs renew all --config /etc/kubernetes/landfall/kubeadm.yaml
find /etc/kubernetes -type f -exec sync {} +
for part in etcd kube-apiserver kube-controller-manager kube-scheduler; do
  for id in $(crictl ps -q --name "^$part\$"); do crictl stop --timeout 30 "$id" >/dev/null || :; done
done
rm -f /etc/kubernetes/landfall/renewing
tries=0
until curl -fs -o /dev/null -m 5 --noproxy '\''*'\'' --cacert /etc/kubernetes/pki/ca.crt https://10.0.0.12:6443/readyz; do
  tries=$((tries + 1))
  if [ "$tries" -ge 240 ]; then echo '\''renewed, and the API server is not back after four minutes'\''; exit 1; fi
  sleep 1
done
echo renewed
0644 root:root
# Written by Landfall.
[Unit]
Description=Renew the certificates of the control plane before they end
[Service]
Type=oneshot
ExecStart=/usr/local/sbin/landfall-renew
0644 root:root
# Written by Landfall.
[Unit]
Description=Renew the certificates of the control plane before they end
[Timer]
OnCalendar=*-*-* 08:30:00
RandomizedDelaySec=25min
FixedRandomDelay=true
[Install]
WantedBy=timers.target
ActiveState=active
UnitFileState=enabled'
make_1() {
mkdir -p /usr/local/sbin
cat >/usr/local/sbin/.landfall-renew.landfall <<'END'
#!/bin/sh
# Written by Landfall.
set -eu
LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
umask 022
cd /

# Renews this control plane's certificates when one of them ends soon, and has everything read what is new.
soon() { timeout 20 kubeadm certs check-expiration --config /etc/kubernetes/landfall/kubeadm.yaml -o json 2>/dev/null | awk -v days="$1" -v authorities=0 '
      /"name":/ { split($0, p, "\""); name = p[4] }
      /"residualTime":/ { gsub(/[^0-9-]/, ""); left[name] = int($0 / 86400); seen = 1 }
      /"missing": true/ { gone[name] = 1 } END {
        if (!seen) { print "kubeadm does not say"; exit 1 }
        for (name in left) {
          if ((name ~ /^(ca|etcd-ca|front-proxy-ca)$/) != authorities) continue
          if (name in gone) { if (name != "super-admin.conf") print name ": missing" }
          else if (left[name] < days) print name ": ends within " days " days"
        }
      }' | sort; }

ending=$(soon 90)
if [ ! -e /etc/kubernetes/landfall/renewing ]; then
  case $ending in
    '') exit ;;
    'kubeadm does not say') echo "$ending"; exit 1 ;;
  esac
fi
printf '%s\n' "$ending"
if [ -e /run/landfall/lock ] && ! flock -n /run/landfall/lock true; then echo 'Landfall is at work here: another day'; exit; fi
if [ -z "$(soon 7)" ]; then
  # What is started anew here must not be missed: not by etcd, which counts its votes.
  for other in $(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl get nodes -l node-role.kubernetes.io/control-plane -o jsonpath='{range .items[*]}{.status.addresses[?(@.type=="InternalIP")].address}{"\n"}{end}'); do
    [ "$other" = 10.0.0.12 ] || curl -fs -o /dev/null -m 5 --noproxy '*' --cacert /etc/kubernetes/pki/ca.crt "https://$other:"6443/readyz || { echo "the control plane at $other is not ready: another day"; exit; }
  done
fi
: >/etc/kubernetes/landfall/renewing
sync /etc/kubernetes/landfall/renewing
kubeadm certs renew all --config /etc/kubernetes/landfall/kubeadm.yaml
find /etc/kubernetes -type f -exec sync {} +
for part in etcd kube-apiserver kube-controller-manager kube-scheduler; do
  for id in $(crictl ps -q --name "^$part\$"); do crictl stop --timeout 30 "$id" >/dev/null || :; done
done
rm -f /etc/kubernetes/landfall/renewing
tries=0
until curl -fs -o /dev/null -m 5 --noproxy '*' --cacert /etc/kubernetes/pki/ca.crt https://10.0.0.12:6443/readyz; do
  tries=$((tries + 1))
  if [ "$tries" -ge 240 ]; then echo 'renewed, and the API server is not back after four minutes'; exit 1; fi
  sleep 1
done
echo renewed
END
chmod 0755 /usr/local/sbin/.landfall-renew.landfall
sync /usr/local/sbin/.landfall-renew.landfall
mv -fT /usr/local/sbin/.landfall-renew.landfall /usr/local/sbin/landfall-renew
mkdir -p /etc/systemd/system
cat >/etc/systemd/system/.landfall-renew.service.landfall <<'END'
# Written by Landfall.
[Unit]
Description=Renew the certificates of the control plane before they end
[Service]
Type=oneshot
ExecStart=/usr/local/sbin/landfall-renew
END
chmod 0644 /etc/systemd/system/.landfall-renew.service.landfall
sync /etc/systemd/system/.landfall-renew.service.landfall
mv -fT /etc/systemd/system/.landfall-renew.service.landfall /etc/systemd/system/landfall-renew.service
mkdir -p /etc/systemd/system
cat >/etc/systemd/system/.landfall-renew.timer.landfall <<'END'
# Written by Landfall.
[Unit]
Description=Renew the certificates of the control plane before they end
[Timer]
OnCalendar=*-*-* 08:30:00
RandomizedDelaySec=25min
FixedRandomDelay=true
[Install]
WantedBy=timers.target
END
chmod 0644 /etc/systemd/system/.landfall-renew.timer.landfall
sync /etc/systemd/system/.landfall-renew.timer.landfall
mv -fT /etc/systemd/system/.landfall-renew.timer.landfall /etc/systemd/system/landfall-renew.timer
systemctl enable landfall-renew.timer
systemctl restart landfall-renew.timer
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
  *answered) probe join_tokens | awk -v ours='bGFuZGZhbGw6IG9uZSBqb2lu UHJveHkgZm9yIG1hbmFnaW5nIFRUTCBmb3IgdGhlIGt1YmVhZG0tY2VydHMgc2VjcmV0' '$2 != "" && index(" " ours " ", " " $2 " ") { print $1 }' | grep . || echo none ;;
  *) echo 'the API server does not answer' ;;
esac
}
want_1=none
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
for secret in $(timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system get secrets --field-selector type=bootstrap.kubernetes.io/token -o jsonpath='{range .items[*]}{.metadata.name} {.data.description}{"\n"}{end}' | awk -v ours='bGFuZGZhbGw6IG9uZSBqb2lu UHJveHkgZm9yIG1hbmFnaW5nIFRUTCBmb3IgdGhlIGt1YmVhZG0tY2VydHMgc2VjcmV0' '$2 != "" && index(" " ours " ", " " $2 " ") { print $1 }'); do timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete secret "$secret" --ignore-not-found; done
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete secret kubeadm-certs --ignore-not-found
}

# ── endpoint/in-pods: Update the endpoint address in pods
# A pod in the host network gets a copy of /etc/hosts when it starts, and keeps it. If the address of the endpoint changes later, the pod still uses the old one. It loses the API server when the machine with that address is gone.
read_1() {
for program in kube-proxy; do
  for pod in /var/lib/kubelet/pods/*/containers/"$program"; do
    awk -v name=api.harbour.internal -v to=10.0.0.10 -v program="$program" '
      { sub(/#.*/, "") }
      { for (i = 2; i <= NF; i++) if ($i == name && $1 != to) print program " still uses " $1 }' "${pod%/containers/*}/etc-hosts" 2>/dev/null
  done
done | sort -u | grep . || echo 'the same as on the host'
}
want_1='the same as on the host'
make_1() {
for program in kube-proxy; do
  for id in $(crictl ps -q --name "^$program\$"); do crictl stop --timeout 10 "$id" >/dev/null || :; done
done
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
  probe nodes | awk -F '|' -v wanted='worker-0|"node-restriction.kubernetes.io/landfall-address":"10.0.0.21"' '
  BEGIN { n = split(wanted, pairs, " "); for (i = 1; i <= n; i++) { split(pairs[i], p, "|"); mark[p[1]] = p[2] } }
  ($1 in mark) && !index($6, mark[$1]) { print $1 }' | grep . || echo 'all labeled'
fi
}
want_1='all labeled'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
open=" $(probe nodes | awk -F '|' -v wanted='worker-0|"node-restriction.kubernetes.io/landfall-address":"10.0.0.21"' '
  BEGIN { n = split(wanted, pairs, " "); for (i = 1; i <= n; i++) { split(pairs[i], p, "|"); mark[p[1]] = p[2] } }
  ($1 in mark) && !index($6, mark[$1]) { print $1 }' | paste -sd ' ' -) "
case $open in *' worker-0 '*) timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl label node worker-0 node-restriction.kubernetes.io/landfall-address=10.0.0.21 --overwrite ;; esac
}

# ── serving/granted: Approve the kubelet certificates of workers
# A worker cannot approve its own request. Landfall approves it only if it contains exactly the name and the address that the worker has in cluster.yaml.
read_1() {
if [ -z "$(probe nodes)" ]; then
  echo 'the API server lists no nodes'
else
  if probe requests | grep -qxF -e 'kubernetes.io/kubelet-serving|system:node:worker-0|'; then /usr/local/sbin/landfall-approve list | sort -u | grep . || echo 'no open requests'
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
if [ -n "$(ip -o addr show to 10.0.0.10/32)" ]; then
  if [ -n "$(ip -o addr show to 10.0.0.10/32)" ]; then ip addr replace 10.0.0.10/32 dev lo scope host valid_lft 3 preferred_lft 0; fi
systemctl stop keepalived
  systemctl start keepalived
fi
if run "$new"; then rm /var/lib/landfall/working-manifests/kube-apiserver.yaml; exit; fi
crictl ps -a -q --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=kube-apiserver | head -n 1 | xargs -r crictl logs --tail 3 2>&1 | cut -c 1-900
rm "$at/exited"
run /var/lib/landfall/working-manifests/kube-apiserver.yaml || echo 'it does not work with the old flags either'
rm /var/lib/landfall/working-manifests/kube-apiserver.yaml
echo 'kube-apiserver does not work with the new flags'
exit 1
}

# ── endpoint/in-pods: Update the endpoint address in pods
# A pod in the host network gets a copy of /etc/hosts when it starts, and keeps it. If the address of the endpoint changes later, the pod still uses the old one. It loses the API server when the machine with that address is gone.
read_1() {
for program in kube-proxy; do
  for pod in /var/lib/kubelet/pods/*/containers/"$program"; do
    awk -v name=api.harbour.internal -v to=10.0.0.10 -v program="$program" '
      { sub(/#.*/, "") }
      { for (i = 2; i <= NF; i++) if ($i == name && $1 != to) print program " still uses " $1 }' "${pod%/containers/*}/etc-hosts" 2>/dev/null
  done
done | sort -u | grep . || echo 'the same as on the host'
}
want_1='the same as on the host'
make_1() {
for program in kube-proxy; do
  for id in $(crictl ps -q --name "^$program\$"); do crictl stop --timeout 10 "$id" >/dev/null || :; done
done
}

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
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-flannel get pods -l app=flannel --field-selector spec.nodeName=cp-1 \
    -o 'jsonpath={range .items[?(@.status.containerStatuses[0].ready==true)]}{.metadata.name} {end}'
}
# When many nodes join at once, the API server may answer late. A request that timed out counts as twelve tries.
seek() { pods=$(ready) || { pods=; tries=$((tries + 12)); }; }
# Just after a restart of the runtime, a pod that has already written the file is not ready, like one that has yet to write it.
tries=0; seek
while [ -z "$pods" ] && [ "$tries" -lt 150 ] && ! [ -e /etc/cni/net.d/10-flannel.conflist ]; do tries=$((tries + 1)); sleep 0.4; seek; done
if [ -n "$pods" ]; then timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-flannel delete pod $pods --wait=false
else
  echo 'the pod that writes the file is starting'
  # kubelet tries a pod that started too early again only after 10 to 15 seconds, but starts a new pod at once.
  tries=0
  while [ -e /etc/cni/net.d/10-flannel.conflist ] && ! [ -e /run/flannel/subnet.env ] && [ "$tries" -lt 100 ]; do tries=$((tries + 1)); sleep 0.2; done
  timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.12:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl -n kube-system delete pod -l k8s-app=kube-dns --field-selector status.phase=Pending --wait=false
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
probe nodes | awk -F '|' -v names='cp-0 cp-1 cp-2' 'index(" " names " ", " " $1 " ") { print $1 ": " ($5 == "" ? "open" : $5) }' | sort
}
want_1='cp-0: NoSchedule
cp-1: NoSchedule
cp-2: NoSchedule'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl taint node cp-0 node-role.kubernetes.io/control-plane:NoSchedule --overwrite
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl taint node cp-1 node-role.kubernetes.io/control-plane:NoSchedule --overwrite
timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl taint node cp-2 node-role.kubernetes.io/control-plane:NoSchedule --overwrite
}

# ── secrets/active: Encrypt Secrets with the key
# An API server writes Secrets with the first key in its file. The order changes only when all API servers can read with that key. Otherwise requests for Secrets would fail on some of them.
read_1() {
sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' /etc/kubernetes/landfall/apiserver/encryption.yaml 2>/dev/null | head -n 1 | sed 's/-.*//' | grep . || echo 'no key'
}
want_1=v1
make_1() {
names=$(sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' /etc/kubernetes/landfall/apiserver/encryption.yaml 2>/dev/null)
keys=$(grep -s '^      - ' /etc/kubernetes/landfall/apiserver/encryption.yaml)
key_file() {
  cat <<'END'
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
END
  printf '%s\n' "$keys" | grep -F -e " $1"
  printf '%s\n' "$keys" | grep -vF -e " $1" | sort
}
sums=$(for first in $names; do key_file "$first" | sha256sum | cut -c 1-64; done)
for server in cp-0=https://10.0.0.11:6443 cp-1=https://10.0.0.12:6443 cp-2=https://10.0.0.13:6443; do
  tries=0
  until timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="${server#*=}" get --raw /metrics 2>/dev/null | grep '^apiserver_encryption_config_controller_last_config_info' | grep -qF -e "$sums"; do
    if [ "$tries" -eq 0 ]; then echo "waiting up to a minute until the API server of ${server%%=*} reads its keys"; fi
    tries=$((tries + 1))
    if [ "$tries" -ge 50 ]; then echo "the API server of ${server%%=*} has not loaded the keys"; exit 1; fi
    sleep 3
  done
done
active=v1-
rm -f /var/lib/landfall/secrets-purged
key_file() {
  cat <<'END'
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
END
  printf '%s\n' "$keys" | grep -F -e " $1"
  printf '%s\n' "$keys" | grep -vF -e " $1" | sort
}
umask 077
mkdir -p /etc/kubernetes/landfall/apiserver
key_file "$active" >/etc/kubernetes/landfall/apiserver/.encryption.yaml.landfall
sync /etc/kubernetes/landfall/apiserver/.encryption.yaml.landfall
mv -fT /etc/kubernetes/landfall/apiserver/.encryption.yaml.landfall /etc/kubernetes/landfall/apiserver/encryption.yaml
sync /etc/kubernetes/landfall/apiserver
}

# ── secrets/rewritten: Write all Secrets again
# A Secret stays in etcd as it was last written: in plain text, or with an old key. An empty patch stores it with the present key, and does not change its content.
read_1() {
active=$(sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' /etc/kubernetes/landfall/apiserver/encryption.yaml 2>/dev/null | head -n 1)
case $(probe configured | head -n 1) in
  '') echo 'the API server does not answer' ;;
  "key|$active"*) echo 'all written with the present key' ;;
  *) echo 'some may be older than the key' ;;
esac
}
want_1='all written with the present key'
again_1='no answer in time|context deadline exceeded|Client\.Timeout|TLS handshake timeout|i/o timeout|connection reset by peer|client connection lost|when reading response body|Unable to connect to the server: .*(EOF|GOAWAY)|was refused - did you specify|\[-\][a-z0-9/-]+ failed: reason withheld|etcdserver: (request timed out|leader changed)|Error from server \((Timeout|TooManyRequests|ServiceUnavailable)\)|currently unable to handle the request'
make_1() {
active=$(sed -n -e 's/.*{name: \([^,]*\),.*/\1/p' -e 's/^ *- identity: .*/identity/p' /etc/kubernetes/landfall/apiserver/encryption.yaml 2>/dev/null | head -n 1)
keys=$(grep -s '^      - ' /etc/kubernetes/landfall/apiserver/encryption.yaml)
key_file() {
  cat <<'END'
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
END
  printf '%s\n' "$keys" | grep -F -e " $1"
  printf '%s\n' "$keys" | grep -vF -e " $1" | sort
}
sums=$(for first in $active; do key_file "$first" | sha256sum | cut -c 1-64; done)
for server in cp-0=https://10.0.0.11:6443 cp-1=https://10.0.0.12:6443 cp-2=https://10.0.0.13:6443; do
  tries=0
  until timeout 30 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --server="${server#*=}" get --raw /metrics 2>/dev/null | grep '^apiserver_encryption_config_controller_last_config_info' | grep -qF -e "$sums"; do
    if [ "$tries" -eq 0 ]; then echo "waiting up to a minute until the API server of ${server%%=*} reads its keys"; fi
    tries=$((tries + 1))
    if [ "$tries" -ge 50 ]; then echo "the API server of ${server%%=*} has not loaded the keys"; exit 1; fi
    sleep 3
  done
done
timeout 3600 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --request-timeout=60s -n kube-system delete configmap landfall-encryption --ignore-not-found
all=$(timeout 3600 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --request-timeout=60s get secrets -A --no-headers --ignore-not-found)
if [ -n "$all" ]; then
  echo "writing $(echo "$all" | wc -l) Secrets"
  said=$(echo "$all" | awk '{ printf "---\napiVersion: v1\nkind: Secret\nmetadata: {namespace: \"%s\", name: \"%s\"}\n", $1, $2 }' |
    timeout 3600 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --request-timeout=60s patch -f - --type=merge -p '{}' 2>&1 >/dev/null) || {
    # A Secret may have been deleted meanwhile.
    if printf '%s\n' "$said" | grep -v -e '(NotFound)' -e '^Warning: '; then exit 1; fi
  }
fi
# Unless the cluster has had this key from its start, etcd now has older versions. A new value tells secrets/purged.
if [ -e /etc/kubernetes/landfall/recovered ] || ! grep -qsxF "$active" /var/lib/landfall/secrets-purged; then active=$active@$(date -u +%FT%TZ); fi
timeout 3600 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=https://10.0.0.11:6443 --request-timeout=5s --cache-dir=/run/landfall-kubectl --request-timeout=60s -n kube-system create configmap landfall-encryption --from-literal=key="$active"
}

# ── etcd/settings: Set etcd's size limit, timeouts and metrics
# By default etcd refuses writes when its database has 2 GB, and the cluster becomes read-only. With timeouts that do not suit the network, the members elect new leaders again and again. etcd must restart to change them: one control plane at a time, and only while all members are healthy.
read_1() {
if pid=$(pgrep -xo etcd); then
  tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n 's/^--\(election-timeout\|heartbeat-interval\|listen-metrics-urls\|quota-backend-bytes\)=/\1: /p' | sort
  [ "$(probe api)" = ok ] || echo 'the API server is not ready'
else echo 'etcd does not run'; fi
}
want_1='election-timeout: 1000
heartbeat-interval: 100
listen-metrics-urls: http://0.0.0.0:2381
quota-backend-bytes: 8589934592'
make_1() {
awk -v words='--election-timeout=1000 --heartbeat-interval=100 --listen-metrics-urls=http://0.0.0.0:2381 --quota-backend-bytes=8589934592' -v ours='^    - --(election-timeout|heartbeat-interval|listen-metrics-urls|quota-backend-bytes)=' '
  $0 ~ ours { next }
  { print }
  $0 == "    - etcd" { n = split(words, word, " "); for (i = 1; i <= n; i++) print "    - " word[i]; told = 1 }
  END { exit !told }' /etc/kubernetes/manifests/etcd.yaml >/etc/kubernetes/manifests/.etcd.yaml.landfall
if cmp -s /etc/kubernetes/manifests/.etcd.yaml.landfall /etc/kubernetes/manifests/etcd.yaml; then
  rm -f /etc/kubernetes/manifests/.etcd.yaml.landfall
else
  etcd=$(crictl ps -q --state Running --label io.kubernetes.container.name=etcd | head -n 1)
if [ -z "$etcd" ]; then echo 'etcd does not run'; exit 1; fi
tries=0
until timeout 20 crictl exec "$etcd" etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key endpoint health --cluster >/dev/null 2>&1; do
  tries=$((tries + 1))
  if [ "$tries" -ge 30 ]; then echo 'another member of etcd is not healthy, so this one is not restarted'; exit 1; fi
  sleep 2
done
  if [ -n "$(ip -o addr show to 10.0.0.10/32)" ]; then
  if [ -n "$(ip -o addr show to 10.0.0.10/32)" ]; then ip addr replace 10.0.0.10/32 dev lo scope host valid_lft 3 preferred_lft 0; fi
systemctl stop keepalived
  systemctl start keepalived
fi
  chmod 0600 /etc/kubernetes/manifests/.etcd.yaml.landfall
  sync /etc/kubernetes/manifests/.etcd.yaml.landfall
mv -fT /etc/kubernetes/manifests/.etcd.yaml.landfall /etc/kubernetes/manifests/etcd.yaml
  # kubelet reports the end of the old etcd to its API server before it starts the new one. Without etcd that API server hangs, and would delay this by half a minute.
  crictl ps -q --state Running --label io.kubernetes.container.name=kube-apiserver | xargs -r crictl stop --timeout 2 >/dev/null || :
fi
}

# ── network/nodes-ready: Wait until every node is Ready
# A node is Ready when its runtime and its network work. The scheduler places no pods on a node that is not Ready.
read_1() {
probe nodes | awk -F '|' -v names='cp-0 cp-1 cp-2 worker-0' '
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
endpoint:
  routerId: 10
  virtualIP: 10.0.0.10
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
firewall:
  admins:
    - 192.0.2.0/24
  allow:
    - from:
        - nodes
      port: 9100
      protocol: tcp
  mode: enforce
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
  - name: cp-1
    role: control-plane
    address: 10.0.0.12
    workloads: false
  - name: cp-2
    role: control-plane
    address: 10.0.0.13
    workloads: false
  - name: worker-0
    role: worker
    address: 10.0.0.21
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
  routerId: 10
  virtualIP: 10.0.0.10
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
firewall:
  admins:
    - 192.0.2.0/24
  allow:
    - from:
        - nodes
      port: 9100
      protocol: tcp
  mode: enforce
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
  - name: cp-1
    role: control-plane
    address: 10.0.0.12
    workloads: false
  - name: cp-2
    role: control-plane
    address: 10.0.0.13
    workloads: false
  - name: worker-0
    role: worker
    address: 10.0.0.21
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
printf '%s\n' cp-0 cp-1 cp-2 worker-0 | grep -vxF -e "$loads" | sed 's/^/no metrics of /' | grep . || echo 'metrics of all nodes'
}
want_1='metrics of all nodes'

# ── proof/from-outside: Reach the NodePort of every node from this machine
# Users take this path: over the network to a node, through its firewall and the rules of the Service, to the pod and back. It can fail although everything works inside the cluster.
read_1() {
bad=
for node in 10.0.0.11 10.0.0.12 10.0.0.13 10.0.0.21; do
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
