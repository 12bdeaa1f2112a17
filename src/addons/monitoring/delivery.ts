import type { Receiver } from '../../model/monitoring.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import { PAGES, type PageRequest } from '../pages.ts';
import { TEST } from './receivers.ts';

/** Creates a test alert. Alertmanager ends it after five minutes. @param id makes it differ from earlier ones, which would not be sent again. */
export function testAlert(cluster: string, id: string): PageRequest {
  const alert = {
    labels: { alertname: TEST.alert, severity: 'info', cluster, id },
    annotations: {
      summary: `This is a test of the alerts of ${cluster}`,
      why: 'An operator has run landfall alerts test.',
      try: 'no action is needed',
    },
  };
  return { path: '/api/v2/alerts', body: JSON.stringify([alert]) };
}

/** How often Alertmanager has sent a test alert to a receiver, from its metrics. */
export function deliveries(
  metrics: string,
  receiver: Receiver,
): { readonly accepted: number; readonly failed: number } {
  const sum = (name: string): number =>
    metrics
      .split('\n')
      .filter(
        (line) =>
          line.startsWith(`${name}{`) &&
          line.includes(`integration="${receiver}"`) &&
          line.includes(`receiver_name="${TEST.receiver}"`),
      )
      .reduce((total, line) => total + Number(line.split(' ').at(-1)), 0);
  const failed = sum('alertmanager_notification_requests_failed_total');
  return { accepted: sum('alertmanager_notification_requests_total') - failed, failed };
}

/** Prints the errors of the receivers in the last two minutes, as `KIND TEXT`. */
export function printDeliveryErrors(scene: Scene): Shell {
  return sh`
    ${kubectl(scene)} -n ${PAGES.alerts.namespace} logs -l app.kubernetes.io/name=alertmanager -c alertmanager --since=2m --tail=200 |
      sed -n ${String.raw`s/.*\(receiver=${TEST.receiver} integration=\|err="${TEST.receiver}\/\)\([a-z]*\)\[0\]/\2 /p`} | sed 's/ .* err=/ /'`;
}

/** The last error of a receiver in the output of {@link printDeliveryErrors}. URLs lose their paths: that of Telegram has the token. */
export function lastError(errors: string, receiver: Receiver): string | undefined {
  return errors
    .split('\n')
    .findLast((line) => line.startsWith(`${receiver} `))
    ?.replace(/^\w+[ :]+"?|"$/g, '')
    .replaceAll('\\"', '"')
    .replaceAll(/(https?:\/\/[^\s"/?]+)[^\s"]*/g, '$1');
}
