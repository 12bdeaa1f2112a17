import { isFirstControlPlane } from '../../model/cluster.ts';
import { networkOf, overlap } from '../../model/network.ts';
import { heredoc, lines, sh } from '../../shell/sh.ts';
import { apiQuery, kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { POOL, poolAddresses, poolRanges } from './pool.ts';

/**
 * Takes a device and ranges as pairs of numbers. Prints the addresses that a neighbor has, and those that a DHCP server offers when it is
 * asked for the first, the middle and the last one of a range. An offer leases nothing (RFC 2131, 4.3.1). perl is on every Debian and Ubuntu.
 */
const ASK_NETWORK = String.raw`use Socket;
my ($device, %ranges) = @ARGV;
sub in_pool { my $n = unpack 'N', shift; grep { $_ <= $n && $n <= $ranges{$_} } keys %ranges }
socket my $s, PF_INET, SOCK_DGRAM, 0;
setsockopt $s, SOL_SOCKET, $_, 1 for SO_REUSEADDR, SO_BROADCAST;
setsockopt $s, SOL_SOCKET, 25, "$device\0"; # SO_BINDTODEVICE
bind $s, sockaddr_in(68, INADDR_ANY);
my $left = 256;
while (my ($first, $last) = each %ranges) {
  for my $n ($first, int(($first + $last) / 2), $last) {
    my $discover = pack 'C4 N n2 x16 n N x202 N C3 C2 N C x50', 1, 1, 6, 0, $n, 0, 0x8000, 0x024c, $n, 0x63825363, 53, 1, 1, 50, 4, $n, 255;
    send $s, $discover, 0, sockaddr_in(67, INADDR_BROADCAST);
  }
  # A packet to the discard port makes the kernel ask who has the address.
  for (my $n = $first; $n <= $last && $left-- > 0; $n++) {
    socket my $one, PF_INET, SOCK_DGRAM, 0;
    send $one, '', 0, sockaddr_in(9, pack 'N', $n);
  }
}
eval {
  local $SIG{ALRM} = sub { die };
  alarm 4;
  while (my $from = recv $s, my $offer, 1500, 0) {
    my $address = substr $offer, 16, 4;
    printf "the DHCP server %s offers %s\n", inet_ntoa((sockaddr_in $from)[1]), inet_ntoa($address) if in_pool($address);
  }
};
alarm 0;
open my $neighbors, '-|', qw(ip -4 neigh show dev), $device;
/^(\S+) lladdr (\S+)/ && in_pool(inet_aton("$1")) && print "another machine has $1: $2\n" while <$neighbors>;
`;

const OTHER_ADDRESSES = 'choose other addresses for platform.loadBalancer in cluster.yaml';

/** No node, no other machine and no DHCP server uses the addresses of the pool. The network is asked only while the pool is new or changed. */
export function poolChecks(scene: Scene): readonly Step[] {
  const { cluster, node, facts, hosts } = scene;
  if (!isFirstControlPlane(cluster, node)) return [];
  const ranges = poolRanges(cluster);
  const ofNodes = Object.entries(hosts).flatMap(([name, { addresses }]) =>
    addresses
      // In IPVS mode, kube-proxy gives every node the addresses of all Services.
      .filter(
        ({ address, device }) =>
          device !== 'kube-ipvs0' && ranges.some((range) => overlap(range, networkOf(address, 32))),
      )
      .map(({ address }) => `the node ${name} has ${address}`),
  );
  const questions = facts.addresses.flatMap(({ address, prefix, device }) => {
    const network = networkOf(address, prefix);
    const ends = ranges
      .filter((range) => overlap(range, network))
      .flatMap(({ first, last }) =>
        [Math.max(first, network.first), Math.min(last, network.last)].map(String),
      );
    return ends.length === 0 || prefix === 32
      ? []
      : [
          sh`ip -4 -o address show dev ${device} | grep -qF ${` ${address}/`} && perl - ${device} ${ends} ${heredoc(ASK_NETWORK)}`,
        ];
  });
  // A node answers for the addresses that are already assigned.
  const ownMacs = Object.values(hosts).flatMap(({ addresses, links }) =>
    links
      .filter(({ device, mac }) => mac !== '' && addresses.some((one) => one.device === device))
      .flatMap(({ mac }) => ['-e', mac]),
  );
  return [
    {
      id: 'preflight/address-pool',
      title: 'Check that the address pool is free',
      why: 'If two machines have the same address, each gets some of the connections. With a DHCP server this can begin weeks later, when it gives the address to a laptop.',
      see: ['https://metallb.io/concepts/layer2/'],
      probes: [
        apiQuery(
          scene,
          'pool',
          sh`${kubectl(scene)} -n ${POOL.namespace} get ipaddresspool ${POOL.name} -o jsonpath='{.spec.addresses[*]}'`,
        ),
      ],
      read: sh`
        {
          printf '%s\n' ${ofNodes.join('\n')}
          if [ "$(probe pool 2>/dev/null)" != ${poolAddresses(cluster).join(' ')} ]; then
            ${questions.length === 0 ? sh`:` : lines(...questions)}
          fi
        } | sort -u | grep -v -e '^$' ${ownMacs} || echo free`,
      want: 'free',
      clues: [
        {
          match: /^the node (?<NODE>\S+) has (?<ADDRESS>\S+)/,
          means: 'the address pool contains ADDRESS, an address of the node NODE',
          try: OTHER_ADDRESSES,
          isForEachLine: true,
        },
        {
          match: /^the DHCP server (?<SERVER>\S+) offers /,
          means: 'the address pool overlaps the range of the DHCP server SERVER',
          try: `make the range of the DHCP server smaller, or ${OTHER_ADDRESSES}`,
          isForEachLine: true,
        },
        {
          match: /^another machine has /,
          means: 'a machine outside the cluster uses an address of the pool',
          try: OTHER_ADDRESSES,
          isForEachLine: true,
        },
      ],
    },
  ];
}
