/** How much a store keeps: `14d`, `10Gi`. */
export interface Retention {
  readonly keep?: string;
  readonly size?: string;
}

export const DEFAULT_RETENTION = { keep: '14d', size: '10Gi' } as const;

/** MiB that a store may fill: the rest of its volume is for merging files. */
export const usableMebibytes = (size: string): number => Math.floor(Number.parseInt(size, 10) * 1024 * 0.8);
