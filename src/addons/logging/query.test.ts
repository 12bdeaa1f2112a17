import fc from 'fast-check';
import { expect, it } from 'vitest';
import { describeLine, logQuery, parseLogs } from './query.ts';

const withoutStrings = (query: string): string => query.replaceAll(/"([^"\\]|\\.)*"/g, '""');

it('keeps all text of the user inside strings', () => {
  const queryFor = (text: string) => logQuery({ since: '1h', text, node: text, namespace: text, pod: text });
  const nasty = fc.string({
    unit: fc.constantFrom('"', '\\', '|', ')', ' OR ', '*', '\n', '`', "'", 'a'),
    minLength: 1,
  });
  fc.assert(
    fc.property(nasty, (text) => withoutStrings(queryFor(text)) === withoutStrings(queryFor('a'))),
    { seed: 22 },
  );
});

it('searches for the text itself, not for a pattern', () => {
  expect(logQuery({ since: '5m', text: 'a.b (c)' })).toBe(String.raw`_time:5m *:~"(?i)a\\.b \\(c\\)"`);
});

it('orders lines by time, whatever their precision, and leaves out one that was cut off', () => {
  const times = ['2026-01-01T00:00:01.5Z', '2026-01-01T00:00:01Z', '2026-01-01T00:00:01.25Z'];
  const body = `${times.map((_time) => `${JSON.stringify({ _time })}\n`).join('')}{"_ti`;
  expect(parseLogs(body).map(({ _time }) => _time)).toEqual([times[1], times[2], times[0]]);
});

it('shows the fields of a structured line after its message', () => {
  const line = {
    _msg: 'sync failed',
    _time: '2026-01-01T00:00:00Z',
    err: 'connection refused',
    'kubernetes.pod_node_name': 'worker-0',
    'kubernetes.pod_namespace': 'shop',
    'kubernetes.pod_name': 'cart-1',
    'kubernetes.container_name': 'audit',
  };
  expect(describeLine(line)).toEqual(['worker-0', 'shop/cart-1', 'sync failed err="connection refused"']);
});
