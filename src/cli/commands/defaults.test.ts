import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { folder, landfall } from '../../../test/cli/fake.ts';
import { LOCK } from '../../../test/report/sample.ts';
import { lockText } from '../../config/lock/text.ts';

const FILE = `apiVersion: landfall/v1
kind: Cluster
name: harbour # by the sea
kubernetes: "1.36"
kubelet:
    seccomp: false
audit: { days: 7 }
# Our hosts.
nodes:
  - { name: cp-0, role: control-plane, address: 10.0.0.11 }
`;

function olderCluster(text = FILE) {
  const keys = { kubernetes: '0'.repeat(40), crio: '0'.repeat(40) };
  const { dir, remove } = folder({ 'cluster.yaml': text, 'landfall.lock': lockText({ ...LOCK, keys }) });
  onTestFinished(remove);
  return {
    run: (...words: string[]) => landfall(words, { cwd: dir }),
    text: () => readFileSync(join(dir, 'cluster.yaml'), 'utf8'),
  };
}

it('defaults compares the settings, and changes nothing', async () => {
  const { run, text } = olderCluster();
  const shown = await run('defaults');
  expect(shown.err()).toContain('To write 13 settings');
  expect(shown.out()).toMatch(/kubelet.seccomp: false +your choice/);
  expect(text()).toBe(FILE);
});

it.each([
  ['YAML', FILE],
  ['a file from Windows', `\uFEFF${FILE.replaceAll('\n', '\r\n')}`],
  ['JSON', JSON.stringify(parse(FILE), null, 2)],
])('defaults --adopt adds the missing fields to %s, and keeps all others', async (_, before) => {
  const { run, text } = olderCluster(before);
  expect((await run('defaults', '--adopt')).err()).toContain('Wrote 13 settings');
  expect(parse(text())).toMatchObject({
    kubelet: { seccomp: false, podPids: 4096 },
    audit: { days: 7, enabled: true },
  });
  expect(text().match(/#.*\s+\w+/g)).toEqual(before.match(/#.*\s+\w+/g));
  expect((await run('defaults', '--adopt')).err()).toContain('Nothing to adopt');
});

it('secrets rotate refuses a cluster without encryption', async () => {
  const ended = await olderCluster().run('secrets', 'rotate', '--yes');
  expect([ended.code(), ended.err()]).toEqual([2, expect.stringContaining('secrets/no-key')]);
});

it('explain gives the symptom of a default, and the steps that prevent it', async () => {
  const { run } = olderCluster();
  expect((await run('explain', 'c19')).out()).toMatch(/^C19: .*Every snapshot.*explain secrets\/key/s);
  expect((await run('explain', 'secrets/key')).code()).toBe(0);
  expect((await run('explain', 'C81')).code()).toBe(2);
});
