import type { Node } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import type { Kind } from '../../report/runbook-variant.ts';

/** Up to this many nodes of a kind, the steps of every node are computed. */
const MOST_SHOWN = 12;

/** A node from cluster.yaml, with the facts of its host if it has answered. */
export interface KnownNode {
  readonly node: Node;
  readonly facts: Facts | undefined;
}

/** The ids that must be unique for each host. If two hosts share one, they are clones, and their steps report it. */
function uniqueIds({ machineId, productUuid = '', links }: Facts): readonly string[] {
  return [machineId, productUuid, ...links.map(({ mac }) => mac)].filter((mark) => mark !== '');
}

/** Everything that steps depend on, without the values that differ on every host. Nodes with an equal text are of one kind. */
function kindOf({ node, facts }: KnownNode, isShared: (mark: string) => boolean): string {
  const settings = { ...node, name: '', address: '', internalAddress: '', hostKey: '' };
  if (facts === undefined) return JSON.stringify(settings);
  const host = {
    ...facts,
    hostname: '',
    bootId: '',
    machineId: '',
    productUuid: '',
    epoch: '',
    defaultAddress: '',
    memory: Math.round(facts.memory / 1024 ** 3),
    available: {},
    addresses: facts.addresses.map(({ device, prefix }) => `${device}/${prefix}`),
    links: facts.links.map(({ device, mtu }) => `${device} ${mtu}`),
    routes: facts.routes.filter(({ to }) => to === 'default'),
  };
  return JSON.stringify([settings, host, uniqueIds(facts).filter(isShared)]);
}

/**
 * Groups nodes whose steps are alike. Of a large group, only the first two nodes and the last are `shown`. This is enough to find the steps
 * that differ between nodes.
 */
export function nodeKinds(nodes: readonly KnownNode[]): readonly Kind[] {
  const times = new Map<string, number>();
  for (const mark of nodes.flatMap(({ facts }) => (facts === undefined ? [] : uniqueIds(facts))))
    times.set(mark, (times.get(mark) ?? 0) + 1);
  const kinds = new Map<string, string[]>();
  for (const known of nodes) {
    const key = kindOf(known, (mark) => (times.get(mark) ?? 0) > 1);
    const names = kinds.get(key);
    if (names === undefined) kinds.set(key, [known.node.name]);
    else names.push(known.node.name);
  }
  return [...kinds.values()].map((names) =>
    names.length <= MOST_SHOWN
      ? { shown: names, others: [] }
      : { shown: [...names.slice(0, 2), ...names.slice(-1)], others: names.slice(2, -1) },
  );
}
