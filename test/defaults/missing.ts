import { readdirSync, readFileSync } from 'node:fs';
import { stepsOfAllSettings } from '../../src/cli/arguments/steps.ts';
import { clusterFile } from '../../src/config/schema/cluster.ts';
import { fieldsOf } from '../../src/config/schema/fields.ts';
import type { Step } from '../../src/steps/base/step.ts';
import { landfall } from '../cli/fake.ts';
import { objection } from '../cli/parsed.ts';
import type { Pointer } from '../../src/steps/defaults/answer.ts';

const src = new URL('../../src/', import.meta.url);
const steps = new Map<string, Step>(stepsOfAllSettings().map((listed) => [listed.step.id, listed.step]));
const fields = new Set(fieldsOf(clusterFile).map(({ name }) => name));

/** All source code of the product as one text. */
const code = readdirSync(src, { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.ts') && !path.endsWith('.test.ts'))
  .map((path) => readFileSync(new URL(path, src), 'utf8'))
  .join('\n');

/** All shell code of a step, and the output that its check expects. */
function shellOf(step: Step): string {
  const pieces = [step.read, step.make, step.undo, ...(step.probes ?? []).map(({ run }) => run)];
  return [step.want, ...pieces.map((piece) => piece?.text ?? '')].join('\n');
}

/** Reports why the target of a pointer does not exist; undefined if it exists. */
export async function missing(pointer: Pointer): Promise<string | undefined> {
  switch (pointer.is) {
    case 'step': {
      const step = steps.get(pointer.id);
      if (step === undefined) return `there is no step ${pointer.id}`;
      const { has } = pointer;
      return has === undefined || shellOf(step).includes(has)
        ? undefined
        : `${pointer.id} does not contain ${has}`;
    }
    case 'field':
      return fields.has(pointer.name) ? undefined : `cluster.yaml has no field ${pointer.name}`;
    case 'problem':
      return code.includes(`code: '${pointer.code}'`) ? undefined : `no error has the code ${pointer.code}`;
    case 'command':
      return missingCommand(pointer.words.split(' '));
  }
}

/** The command line must parse, and its step or phase must exist. */
async function missingCommand(words: readonly string[]): Promise<string | undefined> {
  const refusal = await objection(words);
  if (refusal !== '') return `landfall ${words.join(' ')} is refused: ${refusal.split('\n')[0]}`;
  const subject = words[0] === 'explain' ? words[1] : words[1 + words.findIndex((word) => word === '--only')];
  if (subject === undefined || subject === words[0]) return undefined;
  const explained = await landfall(['explain', subject], { cwd: '/nowhere' });
  return explained.code() === 0 ? undefined : `there is nothing called ${subject} to explain`;
}
