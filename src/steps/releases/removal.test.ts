import { expect, it } from 'vitest';
import { freshRoot } from '../../../test/steps/root.ts';
import { inRoot, runPiece, scene, standIn } from '../../../test/steps/scene.ts';
import type { Step } from '../base/step.ts';
import { installStep } from './install.ts';
import { purgeStep } from './purge.ts';
import { removalStep } from './removal.ts';

const root = freshRoot('');

/** Runs `make` with a stand-in for kubectl, whose cluster has one object. Returns whether something was deleted or applied. */
function changes(step: Step, row: string, status = 0): boolean {
  const kubectl = `case $* in
    *readyz*) echo ok ;;
    *api-resources*) printf 'namespaces v1 false Namespace\\nconfigmaps v1 true ConfigMap\\n' ;;
    *'get configmaps -l'*) printf 'shop|ConfigMap|\\nanswered' ;;
    'label --local'*) echo 'v1|ConfigMap|a|b|||{}' ;;
    *' get '*) echo "$ROW"; exit ${status} ;;
    *' -f -') echo changed >&2 ;;
  esac`;
  return runPiece(inRoot(root.path(), step), 'make', standIn(root.path(), 'kubectl', kubectl), {
    ROW: row,
  }).stderr.includes('changed');
}

const OURS = 'v1|ConfigMap|a|b|shop||||landfall|';
const removal = removalStep(scene(), []);

it('deletes the objects of a removed release only', () => {
  expect([changes(removal, OURS), changes(removalStep(scene(), ['shop']), OURS)]).toEqual([true, false]);
});

it.each([
  'v1|Namespace||b|shop||||landfall|',
  'v1|Secret|a|b|shop||||landfall|',
  'v1|PersistentVolumeClaim|a|b|shop||||landfall|',
  'apiextensions.k8s.io/v1|CustomResourceDefinition||b|shop||||landfall|',
  'snapshot.storage.k8s.io/v1|VolumeSnapshot|a|b|shop||||landfall|',
  'postgresql.cnpg.io/v1|Cluster|a|b|shop||||landfall|',
  'apps/v1|StatefulSet|a|b|shop||||landfall|Delete',
  'v1|ConfigMap|a|b|shop||||landfall|keep',
  'v1|ConfigMap|a|b|shop|shop|||landfall helm|',
  'v1|ConfigMap|a|b|shop||||kubectl-create|',
])('never deletes %s', (row) => expect(changes(removal, row)).toBe(false));

it('purges only what the user has seen', () => {
  expect(
    ['- ConfigMap a/b', '- ConfigMap a/c'].map((seen) => changes(purgeStep(scene(), 'shop', seen), OURS)),
  ).toEqual([true, false]);
});

it('installs only over its own objects, and only after it has read them', () => {
  const install = installStep(scene(), {
    name: 'shop',
    title: '',
    why: '',
    namespace: 'a',
    source: { is: 'objects', text: '' },
  });
  const others = [
    '||||kubectl|',
    'other||||landfall|',
    'shop|helm|||landfall|',
    'shop||flux||landfall|',
    'shop|||argo|landfall|',
  ];
  expect(others.filter((owner) => changes(install, `v1|ConfigMap|a|b|${owner}`))).toEqual([]);
  expect([changes(install, OURS), changes(install, ''), changes(install, '', 1)]).toEqual([
    true,
    true,
    false,
  ]);
});
