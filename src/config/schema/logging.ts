import * as z from 'zod';
import { DEFAULT_RETENTION } from '../../model/retention.ts';

/** The section `platform.logging`. */
export const logging = z.strictObject({
  keep: z
    .string()
    .regex(/^[1-9]\d{0,3}d$/)
    .exactOptional()
    .meta({
      description: 'Older data is deleted.',
      byDefault: `\`${DEFAULT_RETENTION.keep}\``,
      wanted: 'a number of days',
      format: 'a whole number and d: 14d',
      examples: ['30d'],
    }),
  size: z
    .string()
    .regex(/^[1-9]\d{0,4}Gi$/)
    .exactOptional()
    .meta({
      description: 'The size of the volume. When four fifths are full, the oldest data is deleted early.',
      byDefault: `\`${DEFAULT_RETENTION.size}\``,
      wanted: 'a size',
      format: 'a whole number and Gi: 10Gi',
      examples: ['50Gi'],
    }),
});
