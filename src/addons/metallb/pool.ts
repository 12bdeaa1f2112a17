import type { Cluster } from '../../model/cluster.ts';
import { type AddressRange, parseRange, toAddress } from '../../model/network.ts';
import { addressPool } from '../../model/platform.ts';

/** The name and the namespace of Landfall's address pool. */
export const POOL = { name: 'landfall', namespace: 'metallb-system' } as const;

/** The ranges of the pool. A network loses a first address that ends in 0 and a last one that ends in 255: most networks reserve them. */
export function poolRanges({ platform }: Cluster): readonly AddressRange[] {
  return addressPool(platform).flatMap((text) => {
    const range = parseRange(text);
    if (range === undefined || !text.includes('/') || range.first === range.last) return range ?? [];
    return {
      first: range.first + Number(range.first % 256 === 0),
      last: range.last - Number(range.last % 256 === 255),
    };
  });
}

/** The ranges of the pool, as MetalLB takes them. */
export function poolAddresses(cluster: Cluster): readonly string[] {
  return poolRanges(cluster).map(({ first, last }) => `${toAddress(first)}-${toAddress(last)}`);
}

/** The first address of the pool; undefined without a pool. */
export function firstAddress(cluster: Cluster): string | undefined {
  return poolAddresses(cluster)[0]?.split('-')[0];
}
