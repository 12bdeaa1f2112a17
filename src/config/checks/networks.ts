import { type Cidr, contains, networkOf, overlap, parseCidr, specialUse } from '../../model/network.ts';
import { Problem } from '../../model/problem.ts';
import { type NetworkKey, proposeNetwork } from './free-network.ts';
import { type Draft, isWritten, nodeAddresses, nodePaths, nodeTitle, textAt } from './draft.ts';
import { keyProblem, lineOf, valueProblem } from '../form/page.ts';
import { NETWORK_DEFAULTS } from '../schema/network-defaults.ts';
import type { Path } from '../text/tree.ts';

/** The pod network or the Service network, as written in the file or by default. */
export interface OwnNetwork {
  readonly title: string;
  readonly key: NetworkKey;
  readonly path: Path;
  readonly cidr: Cidr;
  readonly written: boolean;
}

/** The pod network and the Service network, if their format is valid. */
export function ownNetworks(draft: Draft): readonly OwnNetwork[] {
  return (['pods', 'services'] as const).flatMap((key) => {
    const path: Path = ['network', key];
    const line = lineOf(draft.page, path);
    const text = line === undefined ? NETWORK_DEFAULTS[key] : textAt(draft, path);
    const cidr = text === undefined ? 'no network' : parseCidr(text);
    if (typeof cidr === 'string') return [];
    return [
      {
        title: key === 'pods' ? 'the pod network' : 'the Service network',
        key,
        path,
        cidr,
        written: line !== undefined,
      },
    ];
  });
}

/** Checks the pod network and the Service network: each one alone, against each other, and against the nodes. */
export function checkNetworks(draft: Draft): readonly Problem[] {
  const networks = ownNetworks(draft);
  return [
    ...(['pods', 'services'] as const).flatMap((key) => checkFirstAddress(draft, key)),
    ...networks.flatMap((network) => checkSize(draft, network)),
    ...networks.filter(({ written }) => written).flatMap((network) => checkReserved(draft, network)),
    ...checkOverlap(draft, networks),
    ...networks.flatMap((network) => checkNodes(draft, network)),
  ];
}

/** `10.244.0.0/16 (line 9)`, or `(the default)`. */
export function withLine(draft: Draft, path: Path, text: string): string {
  const line = lineOf(draft.page, path);
  return `${text} (${line === undefined ? 'the default' : `line ${line}`})`;
}

/** The line with a free network to use instead. It contains no node and does not overlap the other network. */
export function freeNetwork(draft: Draft, key: NetworkKey): string {
  const seen = [
    ...ownNetworks(draft)
      .filter((network) => network.key !== key)
      .map(({ cidr, title }) => ({ network: cidr, what: title })),
    ...nodeAddresses(draft).map(({ address }) => ({ network: networkOf(address, 32), what: 'a node' })),
  ];
  const free = proposeNetwork(key, seen, key === 'pods' ? narrowestPods(draft) : undefined);
  return `${key}: ${free?.network.text ?? 'a network that nothing else uses'}`;
}

/** The prefix length of the smallest pod network that has a /24 for each node. */
function narrowestPods(draft: Draft): number {
  return 24 - Math.ceil(Math.log2(Math.max(1, nodePaths(draft).length)));
}

function checkFirstAddress(draft: Draft, key: NetworkKey): readonly Problem[] {
  const path: Path = ['network', key];
  const text = textAt(draft, path);
  if (text === undefined || parseCidr(text) !== 'host bits') return [];
  const [address = '', prefix] = text.split('/');
  const network = networkOf(address, Number(prefix)).text;
  const parts = {
    code: 'network/host-bits',
    summary: `network.${key} does not begin with the first address of its network`,
    why: `the address is inside ${network}, and a network is written with its first address`,
    try: `${key}: ${network}`,
  };
  return [valueProblem(draft.page, path, parts)];
}

/** Whether each node needs its /24 of the pod network. Calico ignores it, and another plugin might too. */
function usesNodeNetworks(draft: Draft): boolean {
  return !['calico', 'none'].includes(textAt(draft, ['network', 'plugin']) ?? '');
}

function checkSize(draft: Draft, { key, path, cidr, written }: OwnNetwork): readonly Problem[] {
  const nodes = Math.max(1, nodePaths(draft).length);
  const [widest, narrowest] = key === 'pods' ? [8, narrowestPods(draft)] : [12, 28];
  if (cidr.prefix >= widest && cidr.prefix <= narrowest) return [];
  if (!written && !usesNodeNetworks(draft)) return [];
  const wide = cidr.prefix < widest;
  const why = {
    pods: wide
      ? 'each node gets a /24, and Kubernetes can manage at most 65,536 of them'
      : `each node gets a /24, and there ${nodes === 1 ? 'is 1 node' : `are ${nodes} nodes`}`,
    services: wide
      ? 'the API server can manage at most about a million Service addresses'
      : 'the API server and DNS need two of the addresses, and the network cannot be made larger later',
  };
  const parts = {
    code: 'network/size',
    summary: written
      ? `network.${key} is too ${wide ? 'large' : 'small'}: it must be a /${widest} to a /${narrowest}`
      : `the default pod network, ${cidr.text}, has no room for ${nodes} nodes`,
    why: why[key],
    try: written ? freeNetwork(draft, key) : inNetworkSection(draft, freeNetwork(draft, key)),
  };
  return [written ? valueProblem(draft.page, path, parts) : keyProblem(draft.page, ['nodes'], parts)];
}

/** The line for the section `network`, or the whole section if the file has none. */
function inNetworkSection(draft: Draft, line: string): string {
  return isWritten(draft, ['network']) ? `${line}   in the section network` : `network: { ${line} }`;
}

function checkReserved(draft: Draft, { key, path, cidr }: OwnNetwork): readonly Problem[] {
  const reserved = ['127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3', '0.0.0.0/8']
    .map(parseCidr)
    .find((range) => typeof range !== 'string' && cidr.prefix >= 4 && overlap(range, cidr));
  if (reserved === undefined || typeof reserved === 'string') return [];
  const parts = {
    code: 'network/reserved',
    summary: `network.${key} is in ${reserved.text}, which hosts do not route`,
    why: `these are ${specialUse(reserved.text.split('/')[0] ?? '') ?? 'reserved'} addresses`,
    try: freeNetwork(draft, key),
  };
  return [valueProblem(draft.page, path, parts)];
}

function checkOverlap(draft: Draft, networks: readonly OwnNetwork[]): readonly Problem[] {
  const [pods, services] = networks;
  if (pods === undefined || services === undefined || !overlap(pods.cidr, services.cidr)) return [];
  const line = ({ path }: OwnNetwork) => lineOf(draft.page, path) ?? 0;
  const [at, other] = line(pods) > line(services) ? [pods, services] : [services, pods];
  const parts = {
    code: 'network/overlap',
    summary: `${at.title} overlaps ${other.title}`,
    why: 'the same address could belong to a pod and to a Service',
    try: freeNetwork(draft, at.key),
  };
  return [
    valueProblem(draft.page, at.path, parts, `overlaps ${withLine(draft, other.path, other.cidr.text)}`),
  ];
}

/** Up to this number of nodes, each one is reported separately. */
const MOST_REPORTED = 3;

function checkNodes(draft: Draft, network: OwnNetwork): readonly Problem[] {
  const found = nodesInside(draft, network);
  const [first] = found;
  const summary = `${network.title} contains the addresses of ${found.length} nodes`;
  return first === undefined || found.length <= MOST_REPORTED ? found : [new Problem({ ...first, summary })];
}

function nodesInside(draft: Draft, network: OwnNetwork): readonly Problem[] {
  const reported = new Set<string>();
  return nodeAddresses(draft).flatMap(({ node, path, address }) => {
    const id = `${node.at(-1)} ${address}`;
    if (!contains(network.cidr, address) || reported.has(id)) return [];
    reported.add(id);
    const parts = {
      code: 'network/overlap',
      summary: `${network.title} contains the address of ${nodeTitle(draft, node)}`,
      why: 'the nodes would send packets for this address into the cluster, where they are lost',
      try: network.written
        ? freeNetwork(draft, network.key)
        : inNetworkSection(draft, freeNetwork(draft, network.key)),
    };
    return network.written
      ? [valueProblem(draft.page, network.path, parts, `contains ${withLine(draft, path, address)}`)]
      : [valueProblem(draft.page, path, parts, `in ${withLine(draft, network.path, network.cidr.text)}`)];
  });
}
