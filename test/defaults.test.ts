import { describe, expect, it } from 'vitest';
import { command, field, type Pointer, problem, step } from '../src/steps/defaults/answer.ts';
import { DEFAULTS as all, SUBJECTS } from '../src/steps/defaults/defaults.ts';
import type { Default } from '../src/steps/defaults/item.ts';
import { missing } from './defaults/missing.ts';
import { defaultsPage } from './defaults/page.ts';
import { kept } from './report/golden.ts';

const pointers = ({ answer }: Default): readonly Pointer[] =>
  answer.parts.filter((part) => typeof part !== 'string');

describe('docs/defaults.md', () => {
  it('lists each default once', () => {
    const numbers = Array.from({ length: 80 }, (_, i) => i + 1);
    expect(all.map(({ id }) => id)).toEqual(numbers.map((n) => `C${String(n).padStart(2, '0')}`));
  });

  it.each(all)('names only existing steps and fields for $id', async (one) => {
    const found = await Promise.all(pointers(one).map(missing));
    expect(found.filter((what) => what !== undefined)).toEqual([]);
    const kinds = pointers(one).map(({ is }) => is);
    if (one.answer.standing === 'done') expect(kinds).toContain('step');
  });

  it('is up to date', () => {
    const text = defaultsPage(SUBJECTS);
    expect(text).toBe(kept(new URL('../docs/defaults.md', import.meta.url), text));
  });

  it.each([
    [step('kernel/gone'), 'there is no step kernel/gone'],
    [step('kernel/ip-forward', 'rm -rf /'), 'kernel/ip-forward does not contain rm -rf /'],
    [field('host.gone'), 'cluster.yaml has no field host.gone'],
    [problem('gone/gone'), 'no error has the code gone/gone'],
    [command('gone'), 'landfall gone is refused'],
    [command('explain gone'), 'there is nothing called gone to explain'],
  ])('reports a target that does not exist: %j', async (pointer, why) => {
    expect(await missing(pointer)).toContain(why);
  });
});
