import { describe, expect, it } from 'vitest';
import { harbour, problemsOf } from '../../../test/config/harbour.ts';
import { fieldsOf } from '../schema/fields.ts';
import { clusterFile } from '../schema/cluster.ts';
import { namesSecret } from './secrets.ts';

/** All problems of a text, as people and programs see them. */
const all = (text: string): string => JSON.stringify(problemsOf(text).map((one) => ({ ...one })));

describe('a secret in cluster.yaml is never printed', () => {
  const login = (fields: string): string =>
    `registries: { logins: [{ at: r.example.com, user: u, ${fields} }] }`;
  it.each([
    ['after its key', login('password: hunter2')],
    ['after a misspelled key', login('pasword: hunter2')],
    ['with another mistake in the same line', login('password: hunter2 }], mirors: [{')],
    ['without a space after the colon', login('password:hunter2')],
    ['without a comma before the next key', login('password: hunter2 role: x')],
    ['cut by a comma', 'ssh: { password: abc,hunter2 }'],
    ['without a colon', 'password hunter2'],
    ['in quotes that are not closed', 'ssh:\n  password: "hunter2\n  more'],
    ['in a list', 'tokens:\n  - hunter2: x'],
    ['as an alias', 'secret: *hunter2'],
    ['in an address', 'registries: { mirrors: [{ of: x, at: "https://u:hunter2@r.example.com" }] }'],
    ['in the address of a proxy', 'proxy: { https: "http://u:hunter2@proxy:3128" }'],
    ['in place of the variable it is in', login('passwordVariable: "hunter2!"')],
    ['and again in another place', 'token: hunter2\nendpoint: { address: hunter2 hunter2 }'],
    ['in place of a reference', 'platform: { monitoring: { alerts: { pagerduty: hunter2 } } }'],
    [
      'as the URL for Slack',
      'platform: { monitoring: { alerts: { slack: "https://example.com/hunter2" } } }',
    ],
    ['in a key block', 'ssh:\n  key: "-----BEGIN PRIVATE KEY-----\n  hunter2\n  -----END PRIVATE KEY-----"'],
    ['above a line that is indented too far', 'ssh:\n  passwd: hunter2\n   user: ops'],
  ])('%s', (_, lines) => {
    const text = all(`${harbour}${lines}\n`);
    expect(text).toContain('"code"');
    expect(text).not.toContain('hunter2');
  });

  it('and not even its length is shown after the place of the problem', () => {
    const [problem] = problemsOf(`${harbour}ssh: { pasword: hunter2 }\n`);
    expect(problem?.where?.text).toBe('ssh: { pasword: ••• }');
  });
});

describe('keys of secrets', () => {
  it.each(['password', 'pasword', 'passwrod', 'PASSWD', 'api_key', 'apiKey', 'toekn', 'client-secret'])(
    '%s is one of them',
    (key) => expect(namesSecret(key)).toBe(true),
  );
  it('no field of cluster.yaml is one, except those that hold settings or references', () => {
    const names = fieldsOf(clusterFile).map(({ name }) => name);
    expect(names.filter((name) => namesSecret(name.split('.').at(-1) ?? ''))).toEqual([
      'secrets',
      'platform.monitoring.alerts.telegram.token',
      'platform.monitoring.alerts.email.password',
      'host.ssh.passwords',
    ]);
  });
});
