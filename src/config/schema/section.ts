import * as z from 'zod';

/**
 * Like `z.strictObject`, for a section that most files leave out. Its fields are created at their first use, so that a file without
 * the section loads faster.
 */
export function section<Fields extends z.core.$ZodLooseShape>(
  create: () => Fields,
): z.ZodObject<z.core.util.Writeable<Fields>, z.core.$strict> {
  let fields: Fields | undefined;
  return new z.ZodObject({
    type: 'object',
    catchall: z.never(),
    get shape() {
      fields ??= create();
      return fields;
    },
  }) as z.ZodObject<z.core.util.Writeable<Fields>, z.core.$strict>;
}
