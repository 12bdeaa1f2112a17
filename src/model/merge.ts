import type { UpstreamFields } from './settings.ts';

const isMap = (value: unknown): value is UpstreamFields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Merges configurations as kubelet does: maps key by key, and for all other values the last one applies. */
export function mergeFields(...layers: readonly UpstreamFields[]): UpstreamFields {
  const merged = new Map<string, unknown>();
  for (const [key, value] of layers.flatMap((layer) => Object.entries(layer))) {
    const before = merged.get(key);
    merged.set(key, isMap(before) && isMap(value) ? mergeFields(before, value) : value);
  }
  return Object.fromEntries(merged);
}
