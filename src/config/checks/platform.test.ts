import { describe, expect, it } from 'vitest';
import type { Problems } from '../../model/problem.ts';
import { specText } from '../../model/spec-text.ts';
import { ownText, readCluster } from '../load.ts';
import { asText } from '../text/text.ts';

const HEAD =
  'apiVersion: landfall/v1\nkind: Cluster\nname: a\nkubernetes: "1.36"\nnodes:\n- { name: cp-0, role: control-plane, address: 10.0.0.11 }\nplatform:\n  ';
const reading = (line: string, file = '') =>
  readCluster(asText('cluster.yaml', HEAD + line), undefined, () => file);

function problemsOf(line: string, file?: string): string {
  try {
    reading(line, file);
    return '';
  } catch (error) {
    return (error as Problems).problems
      .map((one) => `${one.summary}; ${one.try}; ${JSON.stringify(one.where)}`)
      .join('\n');
  }
}

const CHART = '{ name: a, repository: "https://a.example", version: 1.0.0 }';

it.each([
  'loadBalancer: hostNetwork',
  'loadBalancer: { addresses: [10.0.0.12-10.0.0.20, 10.0.0.240/28, 10.0.0.10] }',
  `charts: [${CHART}]`,
])('accepts %s', (line) => expect(problemsOf(line)).toBe(''));

it.each([
  ['loadBalancer: { addresses: [10.0.0.1-10.0.0.11] }', 'overlaps the address of node cp-0'],
  ['loadBalancer: { addresses: [10.244.3.0/24] }', 'overlaps network.pods'],
  ['loadBalancer: { addresses: [10.0.0.240/28, 10.0.0.250] }', 'overlaps an earlier range'],
  ['loadBalancer: { addresses: [10.0.0.250-10.0.0.240] }', 'is not a range'],
  ['loadBalancer: { addresses: [10.0.0.240-250] }', 'is not a range'],
  ['loadBalancer: { adresses: [10.0.0.240] }', 'write addresses'],
  ['loadBalancer: hostnetwork', 'loadBalancer: hostNetwork'],
  ['https: { domain: a.example }', 'needs platform.loadBalancer'],
  ['addons: { trafik: {} }', 'write traefik'],
  [`charts: [${CHART}, ${CHART}]`, 'the name a is already in use'],
  ['charts: [{ name: a, repository: "https://a.example", version: ^1.0.0 }]', 'not an exact version'],
])('refuses %s', (line, text) => expect(problemsOf(line)).toContain(text));

describe('manifests', () => {
  const LINE = 'manifests: [a.yaml]';
  const MAP = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n';

  it.each([
    `---\n# nothing\n---\n${MAP}---\n`,
    '',
    `kind: List\nitems: [{ apiVersion: v1, kind: Secret, metadata: { name: a } }]`,
  ])('accepts %j', (file) => expect(problemsOf(LINE, file)).toBe(''));

  it.each([
    ['a: [', 'not valid YAML'],
    ['replicas: 2', 'not a Kubernetes object'],
    [`${MAP}---\n${MAP}`, 'also defined in a.yaml'],
  ])('refuses %j', (file, text) => expect(problemsOf(LINE, file)).toContain(text));

  it('refuses the values of a Secret without showing them', () => {
    const said = problemsOf(
      LINE,
      '{ stringData: { a: hunter2 }, apiVersion: v1, kind: Secret, metadata: { name: a } }',
    );
    expect(said).toContain('the Secret a contains its values');
    expect(said).not.toContain('hunter2');
  });

  it('outdate a saved plan and the record when their content changes, but not when their line ends do', () => {
    const [first, other, windows] = [MAP, `${MAP}data: {}\n`, MAP.replaceAll('\n', '\r\n')].map((file) =>
      reading(LINE, file),
    );
    expect([other!.source === first!.source, windows!.source === first!.source]).toEqual([false, true]);
    expect(specText(other!.cluster)).not.toBe(specText(first!.cluster));
    expect(specText(first!.cluster)).not.toContain('ConfigMap');
    expect(ownText(first!)).toBe(HEAD + LINE);
  });
});
