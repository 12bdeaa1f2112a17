import { expect, it } from 'vitest';
import { clusterFile } from '../schema/cluster.ts';
import { exampleLine } from './example.ts';
import type { Page } from './page.ts';

it('writes an example with lists and maps as YAML', () => {
  const page = { schema: clusterFile } as unknown as Page;
  expect(exampleLine(page, ['platform', 'loadBalancer'])).toMatch(
    /^loadBalancer: \{ addresses: \["?10\.0\.0\.240-10\.0\.0\.250"?\] \}$/,
  );
});
