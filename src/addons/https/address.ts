import { isIPv4 } from '../../model/network.ts';
import type { Https } from '../../model/platform.ts';
import { sh } from '../../shell/sh.ts';
import { apiQuery, kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step, StepId } from '../../steps/base/step.ts';
import { installId } from '../../steps/releases/release.ts';
import { firstAddress } from '../metallb/pool.ts';
import { placementOf } from '../placement.ts';
import { acmeOf, GATEWAY } from './objects.ts';

/** The addresses at which Traefik answers, the best one for the operator first. */
export function gatewayAddresses(
  { cluster, hosts }: Scene,
  { publicAddresses = [] }: Https,
): readonly string[] {
  const ofNodes = placementOf(cluster)
    .nodes.toSorted((a, b) => Number(b.name in hosts) - Number(a.name in hosts))
    .flatMap(({ name, address }) => [address, hosts[name]?.defaultAddress ?? '']);
  const first = firstAddress(cluster);
  return [...new Set([...publicAddresses, ...(first === undefined ? ofNodes.filter(isIPv4) : [first])])];
}

/** Traefik has an address from MetalLB. */
export function addressSteps(scene: Scene): readonly Step[] {
  const address = firstAddress(scene.cluster);
  if (address === undefined) return [];
  const get = sh`${kubectl(scene)} -n ${GATEWAY.namespace} get services -o jsonpath='{.items[*].status.loadBalancer.ingress[*].ip}'`;
  return [
    {
      id: 'https/address',
      title: 'Check the address of Traefik',
      why: 'Traefik asks for the first address of the pool, so that DNS stays correct. MetalLB assigns none if another Service has that one.',
      see: ['https://metallb.io/usage/'],
      after: ['metallb-pool', 'traefik'].map(installId),
      probes: [apiQuery(scene, 'gateway_address', get)],
      read: sh`if probe gateway_address | grep -q .; then echo assigned; else echo 'no address'; fi`,
      want: 'assigned',
      within: 90,
      awaits: 'an address from MetalLB',
      clues: [
        {
          match: /^no address/,
          means: `Traefik has not got ${address}; another Service may have it`,
          try: 'kubectl -n traefik describe service traefik shows the reason. Put a free address first in platform.loadBalancer.addresses',
        },
      ],
    },
  ];
}

/** A name leads to Traefik, and only there. Only an ACME server needs that. */
export function dnsSteps(scene: Scene, id: StepId, https: Https, host: string): readonly Step[] {
  if (acmeOf(https) === undefined) return [];
  const addresses = gatewayAddresses(scene, https);
  const record = `${host.endsWith(`.${https.domain}`) ? `*.${https.domain}` : host} A ${addresses[0] ?? 'ADDRESS'}`;
  return [
    {
      id,
      title: `Check DNS for ${host}`,
      why: 'The ACME server issues a certificate only if the name leads to this cluster.',
      see: ['https://letsencrypt.org/docs/challenge-types/'],
      read: sh`
        timeout 20 getent ahostsv4 ${`${host}.`} | awk -v ours=${` ${addresses.join(' ')} `} '
          !index(ours, " " $1 " ") { other = $1 }
          END { print NR == 0 ? "not in DNS" : other != "" ? "leads to " other : "leads to Traefik" }'`,
      want: 'leads to Traefik',
      clues: [
        {
          match: /^not in DNS/,
          means: `DNS has no address for ${host}`,
          try: `add the record ${record}. Without public DNS, remove platform.https.email to use a CA of the cluster`,
        },
        {
          match: /^leads to (?<FOUND>\d\S+)/,
          means: `in DNS, ${host} leads to FOUND, which is not an address of Traefik`,
          try: `change the record to ${record}. If FOUND forwards ports 80 and 443 to Traefik, add it to platform.https.publicAddresses`,
        },
      ],
    },
  ];
}
