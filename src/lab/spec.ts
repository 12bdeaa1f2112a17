import { Problem } from '../model/problem.ts';
import { type HostKind, type HostKindSpec, kindOf, kindText } from './kind.ts';

/** One host of a running or stopped lab. */
export interface LabHost extends HostKind {
  readonly name: string;
  readonly address: string;
}

/** The requested lab. Everything has a default: one Debian 12 host `cp-0` in a lab named `lab`. */
export interface LabSpec {
  readonly name?: string;
  readonly hosts?: readonly LabHostSpec[];
  /** The kind of hosts without their own setting. */
  readonly kind?: HostKindSpec;
  /** The third octet of the lab's network 10.77.N.0/24. Default: the lowest number that no other lab uses. */
  readonly network?: number;
  /** The size of each host's disk in GiB. Its file is sparse and only takes the space of written data. */
  readonly diskGiB?: number;
  /** How many disks each requested host has besides that of its system. A running host sees new ones after a reboot. */
  readonly dataDisks?: number;
  /** More names that point to the depot, in addition to {@link DEPOT_NAMES}. */
  readonly names?: readonly string[];
  /** The disk from which new hosts are cloned, from a host that was off. Default: the golden disk for their kind. */
  readonly disk?: string;
}

/** A requested host. Without an address it gets a free one. */
export interface LabHostSpec extends HostKindSpec {
  readonly name: string;
  readonly address?: string;
}

/** An existing lab: its folder, its hosts, and how to reach them. */
export interface Lab {
  readonly name: string;
  readonly dir: string;
  readonly network: number;
  readonly hosts: readonly LabHost[];
  /** The path of its ssh_config: `ssh -F PATH cp-0` works from a normal shell. */
  readonly sshConfig: string;
  /** The path of the network namespace for tests from outside the cluster. */
  readonly operatorNamespace: string;
}

/** The default name of a lab. */
export const DEFAULT_LAB = 'lab';

/** The subnet of the lab `network`, and its addresses with a fixed purpose. */
export function subnet(network: number): {
  readonly cidr: string;
  readonly bridge: string;
  readonly operator: string;
  readonly depot: string;
  /** An address that no host gets, for a virtual IP address. */
  readonly shared: string;
  readonly host: (index: number) => string;
} {
  const at = (last: number) => `10.77.${network}.${last}`;
  return {
    cidr: at(0) + '/24',
    bridge: at(1),
    operator: at(2),
    depot: at(3),
    shared: at(10),
    host: (index) => at(11 + index),
  };
}

/** The MAC address of the host with this IPv4 address. It is fixed, so that it stays the same after a reboot. */
export function macOf(address: string): string {
  const hex = (octet: string | undefined) => Number(octet).toString(16).padStart(2, '0');
  const [, , network, last] = address.split('.');
  return `02:4c:46:00:${hex(network)}:${hex(last)}`;
}

const NAME = /^[a-z0-9]([a-z0-9-]{0,28}[a-z0-9])?$/;

/** Parts of the lab's network that are not hosts. */
const TAKEN: ReadonlySet<string> = new Set(['bridge', 'operator', 'depot', 'localhost']);

/** Rejects a name that cannot be used for a file, a namespace and a host. Throws `lab/name`. */
export function checkName(kind: 'lab' | 'host', name: string): string {
  if (NAME.test(name) && !(kind === 'host' && TAKEN.has(name))) return name;
  throw new Problem({
    code: 'lab/name',
    summary: `${JSON.stringify(name)} is not a valid name for a ${kind}`,
    why: 'it becomes the name of a folder, a network namespace and, for a host, the host name',
    try: `use at most 30 lowercase letters, digits and dashes${kind === 'host' ? `, but not ${[...TAKEN].join(', ')}` : ''}, for example ${kind === 'host' ? 'cp-0' : 'lab'}`,
    exit: 2,
  });
}

/**
 * Assigns an address (from `.11` on, if free) and a kind to each requested host. `have` are the lab's existing hosts, which keep their
 * addresses. Throws `lab/name`, `lab/address`, `lab/kind`, `lab/twice`.
 */
export function placeHosts(
  asked: readonly LabHostSpec[],
  network: number,
  have: readonly LabHost[] = [],
): readonly LabHost[] {
  const net = subnet(network);
  const taken = new Set<string>([...have.map((h) => h.address), ...asked.flatMap((h) => h.address ?? [])]);
  const seen = new Set<string>();
  let index = 0;
  const free = () => {
    while (taken.has(net.host(index))) index += 1;
    if (index > 200)
      throw new Problem({ code: 'lab/address', summary: 'the lab has no free address left', exit: 2 });
    taken.add(net.host(index));
    return net.host(index);
  };
  const placed = asked.map((host): LabHost => {
    checkName('host', host.name);
    if (seen.has(host.name))
      throw new Problem({ code: 'lab/twice', summary: `two hosts are named ${host.name}`, exit: 2 });
    seen.add(host.name);
    const known = have.find((h) => h.name === host.name);
    const kind = kindOf(host, known);
    if (known !== undefined && kindText(kind) !== kindText(known))
      throw new Problem({
        code: 'lab/kind',
        summary: `${host.name} already exists with ${kindText(known)}`,
        try: 'use another name, or remove the lab: landfall lab down',
        exit: 2,
      });
    const address = host.address ?? known?.address ?? free();
    checkAddress(address, network);
    return { name: host.name, address, ...kind };
  });
  const all = [...have.filter((h) => !seen.has(h.name)), ...placed];
  for (const host of all) {
    const twin = all.find((other) => other !== host && other.address === host.address);
    if (twin !== undefined)
      throw new Problem({
        code: 'lab/twice',
        summary: `${host.name} and ${twin.name} both have the address ${host.address}`,
        why: 'connections to this address would be refused',
        exit: 2,
      });
  }
  return placed;
}

function checkAddress(address: string, network: number): void {
  const last = /^10\.77\.(\d{1,3})\.(\d{1,3})$/.exec(address);
  if (last !== null && Number(last[1]) === network && Number(last[2]) >= 4 && Number(last[2]) <= 254) return;
  throw new Problem({
    code: 'lab/address',
    summary: `${address} is not a free address of this lab`,
    why: `this lab's network is ${subnet(network).cidr}; .1 is the bridge, .2 the operator, .3 the depot`,
    try: `use an address from ${subnet(network).host(0)} on`,
    exit: 2,
  });
}
