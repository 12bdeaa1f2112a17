import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { deliveries, lastError, printDeliveryErrors, testAlert } from '../addons/monitoring/delivery.ts';
import { PAGES } from '../addons/pages.ts';
import type { Receiver } from '../model/monitoring.ts';
import type { OpenCluster } from './in-cluster.ts';
import { openPage } from './page.ts';

/** The second Alertmanager waits 15 seconds for the first one, and a request may then hang. */
export const DELIVERY_SECONDS = 90;

/** What became of a test alert for one receiver. */
export type Delivery = { readonly receiver: Receiver } & (
  | { readonly seconds: number }
  | { readonly error: string }
);

/** Gives Alertmanager a test alert, and waits until each receiver has accepted or refused it. */
export async function testAlerts(
  cluster: OpenCluster,
  receivers: readonly Receiver[],
): Promise<readonly Delivery[]> {
  const { ask } = await openPage(cluster, PAGES.alerts);
  const read = (): Promise<string> => ask({ path: '/metrics' });
  const before = await read();
  const begun = Date.now();
  await ask(testAlert(cluster.scene.cluster.name, randomUUID().slice(0, 8)));
  const ended = new Map<Receiver, number | 'failed'>();
  for (let seconds = 0; ended.size < receivers.length && seconds < DELIVERY_SECONDS; ) {
    await pause(1000);
    const metrics = await read();
    seconds = Math.round((Date.now() - begun) / 1000);
    for (const receiver of receivers.filter((one) => !ended.has(one))) {
      const [then, now] = [deliveries(before, receiver), deliveries(metrics, receiver)];
      if (now.accepted > then.accepted) ended.set(receiver, seconds);
      else if (now.failed > then.failed) ended.set(receiver, 'failed');
    }
  }
  const errors = await cluster.output(printDeliveryErrors(cluster.scene), 'the log of Alertmanager');
  return receivers.map((receiver) => {
    const seconds = ended.get(receiver);
    if (typeof seconds === 'number') return { receiver, seconds };
    return { receiver, error: lastError(errors, receiver) ?? `no answer within ${DELIVERY_SECONDS} s` };
  });
}
