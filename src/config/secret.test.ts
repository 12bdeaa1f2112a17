import { expect, it } from 'vitest';
import type { Problems } from '../model/problem.ts';
import { readCluster } from './load.ts';
import { alertSecretsText } from './secret.ts';
import { asText } from './text/text.ts';

const load = (alerts: object) => ({
  file: 'cluster.yaml',
  ...readCluster(
    asText(
      'cluster.yaml',
      JSON.stringify({
        apiVersion: 'landfall/v1',
        kind: 'Cluster',
        name: 'a',
        kubernetes: '1.36',
        platform: { monitoring: { alerts } },
        nodes: [{ name: 'a', role: 'control-plane', address: '10.0.0.11' }],
      }),
    ),
  ),
});

function summaries(work: () => unknown) {
  try {
    work();
    return [];
  } catch (error) {
    return (error as Problems).problems.map(({ summary }) => summary);
  }
}

const ALERTS = {
  webhook: 'https://hooks.example.com/a',
  slack: { variable: 'S' },
  pagerduty: { variable: 'P' },
};

it('writes the secrets of receivers in the order in which kubectl prints them', () => {
  expect(alertSecretsText(load(ALERTS), { S: 's\r\n', P: 'p' })).toBe('{"pagerduty":"cA==","slack":"cw=="}');
});

it('names all missing secrets at once', () => {
  expect(summaries(() => alertSecretsText(load(ALERTS), { P: '' }))).toEqual([
    'the secret for pagerduty cannot be read from $P',
    'the secret for slack cannot be read from $S',
  ]);
});

it.each([
  { slack: 'https://hooks.slack.com/services/T0' },
  { webhook: 'https://me:pw@hooks.example.com' },
  { slack: {} },
  { slack: { file: 'a', variable: 'B' } },
])('refuses all but one reference to a secret: %j', (alerts) =>
  expect(summaries(() => load(alerts))).toHaveLength(1),
);

it('shows how to write a reference', () => {
  expect(() => load({ slack: 'https://x' })).toThrow(
    expect.objectContaining({
      problems: [expect.objectContaining({ try: 'slack: { variable: ALERT_SECRET }' })],
    }),
  );
});
