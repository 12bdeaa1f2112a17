import * as z from 'zod';
import { FIRST_DEFAULTS, NEW_DEFAULTS, type Settings } from '../../model/settings.ts';

/** The default of a setting in words, from the values that the steps use. */
export function defaultOf<Name extends keyof Settings>(name: Name, key: keyof Settings[Name]): string {
  const shown = (value: unknown): string => {
    const items = typeof value === 'object' && value !== null ? Object.values(value) : [value];
    return items.map((item) => `\`${String(item)}\``).join(', ') || 'none';
  };
  const first = shown(FIRST_DEFAULTS[name][key]);
  const newer = NEW_DEFAULTS.find(({ section, field }) => section === name && field === key);
  return newer === undefined
    ? first
    : `${shown(newer.value)}; in older clusters ${first} (see \`landfall defaults\`)`;
}

/** A whole number with limits, which may be left out. */
export function wholeNumber(min: number, max: number, notes: z.GlobalMeta): z.ZodOptional<z.ZodInt> {
  return z
    .int()
    .min(min)
    .max(max)
    .optional()
    .meta({ wanted: `a whole number from ${min} to ${max}`, ...notes });
}

/** Fields of a configuration file of Kubernetes. The component itself checks their values. */
export const upstreamFields = z.record(z.string().regex(/^[a-z][A-Za-z0-9]{0,99}$/), z.unknown());
