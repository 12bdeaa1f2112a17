import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { freshRoot } from '../../../test/steps/root.ts';
import { HARBOUR, inRoot, olderScene, read, runPiece, standIn, step } from '../../../test/steps/scene.ts';
import type { Args } from '../../model/settings.ts';

const root = freshRoot('');
const MANIFEST = 'etc/kubernetes/manifests/kube-scheduler.yaml';
const scheduler = (args: Args = {}) =>
  inRoot(root.path(), step('settings/kube-scheduler', olderScene({ ...HARBOUR, scheduler: { args } })));
const manifest = (flags: readonly string[], ours = ''): string =>
  `  - command:\n    - kube-scheduler\n${flags.map((flag) => `    - ${flag}\n`).join('')}${ours && `    env:\n    - name: LANDFALL_FLAGS\n      value: 0123abcd,${ours}\n`}    image: one\n`;

describe('the flags of a component', () => {
  it('do not include those that were added by hand', () => {
    root.put(MANIFEST, manifest(['--v=2']));
    expect(read(scheduler())).toBe(scheduler().want);
  });

  it('include those that were removed from cluster.yaml', () => {
    root.put(MANIFEST, manifest(['--v=2', '--other=1'], 'v'));
    expect(read(scheduler())).toBe('--v=2');
  });

  it('are read as the program gets them, however kubeadm has written them', () => {
    root.put(MANIFEST, manifest(["'--a=it''s: $$(X)'", '--a-b=one\n      two', "'--c=oidc:'"], 'a,a-b,c'));
    const one = scheduler({ a: "it's: $(X)", 'a-b': 'one two', c: 'oidc:' });
    expect(read(one)).toBe(one.want);
  });
});

describe('a change of flags (kubeadm and crictl are stand-ins)', () => {
  function change(flags: readonly string[]): string {
    const path = root.put(MANIFEST, manifest(flags));
    const rendered = root.put('new.yaml', manifest(['--leader-elect=true', '--v=2'], 'v'));
    standIn(root.path(), 'kubeadm', `cp ${rendered} "$KUBEADM_INIT_DRYRUN_DIR/kube-scheduler.yaml"`);
    // Each call lists another container that has exited.
    standIn(root.path(), 'crictl', 'case $* in *exited*) echo $$ ;; esac');
    const { status, stdout } = runPiece(scheduler({ v: 2 }), 'make', standIn(root.path(), 'sleep', ':'));
    expect([status, readFileSync(path, 'utf8')]).toEqual([1, manifest(flags)]);
    return stdout;
  }

  it('is refused if it would drop what was set by hand', () => {
    expect(change(['--leader-elect=false', '--config=own', '--v=1'])).toBe(
      '--leader-elect was set by hand\n--config was set by hand\n',
    );
  });

  it('is taken back if the component keeps exiting', () => {
    expect(change(['--leader-elect=true'])).toContain('does not work with the new flags');
  });
});
