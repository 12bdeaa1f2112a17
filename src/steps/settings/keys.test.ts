import { readFileSync, statSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { freshRoot } from '../../../test/steps/root.ts';
import { HARBOUR, inRoot, read, runPiece, scene, standIn, step } from '../../../test/steps/scene.ts';
import { sh } from '../../shell/sh.ts';
import { ENCRYPTION_FILE } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { recoverChecks } from '../recover/checks.ts';
import { keyCopySteps, keySteps } from './keys.ts';

const root = freshRoot('');
const MANIFEST = 'etc/kubernetes/manifests/kube-apiserver.yaml';
const nodes = [0, 1, 2].map((n) => ({
  name: `cp-${n}`,
  role: 'control-plane' as const,
  address: `10.0.0.1${n}`,
  internalAddress: `10.0.0.1${n}`,
  workloads: true,
}));
const three = (keyVersion = 1) => scene({ ...HARBOUR, nodes, secrets: { keyVersion } });
const file = () => root.path() + ENCRYPTION_FILE;
const providers = () =>
  parse(readFileSync(file(), 'utf8')).resources[0].providers as {
    secretbox?: { keys: [{ name: string; secret: string }] };
  }[];
const order = () => providers().map(({ secretbox }) => secretbox?.keys[0].name.slice(0, 2) ?? 'none');

function make(one: Step) {
  root.put('var/lib/landfall/there', '');
  return runPiece(inRoot(root.path(), one), 'make', standIn(root.path(), 'sleep', ':'));
}
const create = (version = 1) => make(step('secrets/key', three(version)));

describe('the key for Secrets', () => {
  it('has 32 bytes, is readable only by root, is not printed, and is active at once in a new cluster', () => {
    expect(create()).toEqual({ status: 0, stdout: '', stderr: '' });
    expect(order()).toEqual(['v1', 'none']);
    expect(atob(providers()[0]?.secretbox?.keys[0].secret ?? '')).toHaveLength(32);
    expect(statSync(file()).mode & 0o777).toBe(0o600);
  });

  it('is not active at first in a running cluster, and earlier keys stay', () => {
    root.put(MANIFEST, '');
    create();
    const before = providers();
    create();
    create(2);
    expect(order()).toEqual(['none', 'v1', 'v2']);
    expect(providers().slice(0, 2)).toEqual(before);
  });

  it('is not created again when its file was lost', () => {
    root.put(MANIFEST, '    - --encryption-provider-config=file\n');
    expect(create()).toMatchObject({ status: 1, stdout: expect.stringContaining('their file is missing') });
  });

  it('comes from a member that has it, also when the first control plane has lost it', () => {
    const at = three();
    const member = { ...at.facts, member: true as const };
    const hosts = {
      'cp-0': member,
      'cp-1': { ...at.facts, encryptionKeys: ['v2-b', 'v1-b', 'identity'] },
      'cp-2': { ...member, encryptionKeys: ['v1-a', 'identity'] },
    };
    expect(nodes.map((node) => keySteps({ ...at, hosts, node }).length)).toEqual([0, 0, 1]);
  });

  it('is not replaced by the keys of another host while this host writes with it', () => {
    create();
    root.put(MANIFEST, '');
    const [copy] = keyCopySteps({ ...three(), node: nodes[1] as (typeof nodes)[0] }) as [Step];
    const given = sh`
      slot() { echo '      - identity: {}'; }
      ${copy.make ?? ''}`;
    expect(make({ ...copy, make: given }).stdout).toMatch(/^this host encrypts with v1-/);
    expect(order()).toEqual(['v1', 'none']);
  });

  it('becomes active only when every API server has loaded it (kubectl is a stand-in)', () => {
    root.put(MANIFEST, '');
    create();
    const loaded = `echo "apiserver_encryption_config_controller_last_config_info $(sha256sum ${file()})"`;
    standIn(root.path(), 'kubectl', `case $* in *10.0.0.12*) ;; *) ${loaded} ;; esac`);
    expect(make(step('secrets/active', three())).stdout).toContain(
      'the API server of cp-2 has not loaded the keys',
    );
    expect(order()).toEqual(['none', 'v1']);
    standIn(root.path(), 'kubectl', loaded);
    expect(make(step('secrets/active', three())).status).toBe(0);
    expect(order()).toEqual(['v1', 'none']);
  });

  it('must be on the host before a snapshot with it is restored', () => {
    create();
    const own = providers()[0]?.secretbox?.keys[0].name;
    root.put('var/etcd.db', `\0k8s:enc:secretbox:v1:${own}:\0k8s:enc:secretbox:v1:v7-0123abcd:\0`);
    const check = recoverChecks('/var/etcd.db').find(({ id }) => id === 'recover/keys') as Step;
    expect(read(inRoot(root.path(), check))).toBe('missing: v7-0123abcd');
  });
});
