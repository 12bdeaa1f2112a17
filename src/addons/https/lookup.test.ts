import { expect, it } from 'vitest';
import { findExposure } from './lookup.ts';

const ROWS = `Gateway|traefik|public|7||||
Service|a|one||||8080|
Service|a|two||||9090 80|metrics http
Service|b|two||||1 2|x y
HTTPRoute|a|ours.example||ours.example|landfall||
HTTPRoute|a|theirs.example||theirs.example|||
Ingress|b|old||x.example old.example|||`;

it.each([
  [{ service: 'one' }, 8080],
  [{ service: 'two', namespace: 'a' }, 80],
  [{ service: 'two', namespace: 'a', port: 'metrics' }, 9090],
])('completes %j', (request, port) => {
  expect(findExposure(ROWS, { host: 'ours.example', ...request })).toMatchObject({
    exposure: { namespace: 'a', port },
    gatewayUid: '7',
  });
});

it.each([
  [{ service: 'none' }, 'there is no Service none'],
  [{ service: 'two' }, 'several namespaces'],
  [{ service: 'two', namespace: 'b' }, 'has 2 ports'],
  [{ service: 'one', port: '80' }, 'has no port 80'],
  [{ service: 'one', host: 'theirs.example' }, 'HTTPRoute a/theirs.example already uses'],
  [{ service: 'one', host: 'old.example' }, 'Ingress b/old already uses'],
])('refuses %j', (request, text) => {
  expect(() => findExposure(ROWS, { host: 'new.example', ...request })).toThrow(text);
});
