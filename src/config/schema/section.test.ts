import { expect, test, vi } from 'vitest';
import * as z from 'zod';
import { section } from './section.ts';

test('a section creates its fields once, and only for a file that has it', () => {
  const create = vi.fn(() => ({ port: z.int() }));
  const file = z.strictObject({ web: section(create).optional().meta({ description: 'A server.' }) });
  expect(file.parse({})).toEqual({});
  expect(create).not.toHaveBeenCalled();
  expect(file.parse({ web: { port: 80 } })).toEqual({ web: { port: 80 } });
  expect(file.safeParse({ web: { port: 80, prot: 1 } }).error?.issues).toMatchObject([
    { code: 'unrecognized_keys', path: ['web'], keys: ['prot'] },
  ]);
  expect(create).toHaveBeenCalledTimes(1);
});
