import { expect, it } from 'vitest';
import type { Problems } from '../../model/problem.ts';
import { readCluster } from '../load.ts';
import { clusterFile } from '../schema/cluster.ts';
import { fieldsOf } from '../schema/fields.ts';
import { asText } from '../text/text.ts';
import { RESERVED } from './reserved-settings.ts';

const HEAD =
  'apiVersion: landfall/v1\nkind: Cluster\nname: a\nkubernetes: "1.36"\nnodes:\n- name: cp-0\n  role: control-plane\n  address: 10.0.0.11\n';

function problemsOf(lines: string): readonly string[] {
  try {
    readCluster(asText('cluster.yaml', `${HEAD}${lines}\n`));
    return [];
  } catch (error) {
    return (error as Problems).problems.map((one) => `${one.code}: ${one.summary}; ${one.try}`);
  }
}

it.each([
  'apiServer: { args: { oidc-username-prefix: "oidc:", goaway-chance: 0.001, authorization-mode: "Node,RBAC,Webhook" } }',
  'kubelet: { podPids: -1, config: { featureGates: { One: true }, allowedUnsafeSysctls: [net.*] } }',
  'kubeProxy: { config: { mode: nftables } }',
])('accepts %s', (lines) => expect(problemsOf(lines)).toEqual([]));

it.each([
  ['apiServer: { args: { audit-log-maxage: 3 } }', /has-field.*set audit.days/],
  ['apiServer: { args: { authorization-mode: AlwaysAllow } }', /breaks.*to this value/],
  ['apiServer: { args: { etcd-prefix: /other } }', /breaks/],
  ['apiServer: { args: { --v: 2 } }', /config\/key.*write v$/],
  ['apiServer: { args: { v: [1, 2] } }', /config\/type/],
  ['apiServer: { anonymous: health, args: { oidc-client-id: one } }', /breaks/],
  ['scheduler: { args: { leader-elect: false } }', /breaks/],
  ['  kubelet: { config: { staticPodPath: /a } }', /breaks: nodes\[0\]/],
  ['kubelet: { podPids: 10 }', /less than 256/],
  ['kubeProxy: { config: { mode: ipvs } }', /breaks/],
  ['metrics: { from: [10.0.0.7/24] }', /settings\/network/],
  ['network: { plugin: calico, policies: ignore }', /no-effect/],
  ['secrets: { encryption: secretbx }', /encryption: secretbox/],
])('refuses %s', (lines, problem) => expect(problemsOf(lines)).toEqual([expect.stringMatching(problem)]));

it('points only to fields that exist', () => {
  const named = Object.values(RESERVED).flatMap((rules) =>
    rules.flatMap((rule) => ('field' in rule ? [rule.field] : [])),
  );
  expect(fieldsOf(clusterFile).map(({ name }) => name)).toEqual(expect.arrayContaining(named));
});
