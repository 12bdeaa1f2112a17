import { PAGES } from '../../addons/pages.ts';
import { receiversOf } from '../../model/monitoring.ts';
import { Problem, Problems } from '../../model/problem.ts';
import { documentText } from '../../report/json.ts';
import { listed } from '../../report/words.ts';
import { DELIVERY_SECONDS, testAlerts } from '../../run/alert-test.ts';
import { openCluster } from '../../run/in-cluster.ts';
import type { Action } from '../arguments/command.ts';
import { load } from '../files/source.ts';
import { requireSection } from '../hosts/section.ts';
import { withSite } from '../hosts/site.ts';
import { withStatusLine } from '../terminal/talk.ts';

/** Sends a test alert to all receivers. */
export const alertsTest: Action<object> = async (context, flags) => {
  const loaded = await load(context, flags);
  const { cluster } = loaded;
  requireSection(cluster, PAGES.alerts);
  const receivers = receiversOf(cluster.platform?.monitoring?.alerts);
  if (receivers.length === 0)
    throw new Problem({
      code: 'alerts/no-receiver',
      summary: `${cluster.name} has no receiver for alerts`,
      where: loaded.place(['platform', 'monitoring']),
      try: 'add alerts: { webhook: URL } to this section, then run landfall apply',
      exit: 2,
    });
  const deliveries = await withSite(loaded, (site) =>
    withStatusLine(context, flags, `waiting up to ${DELIVERY_SECONDS} s for ${listed(receivers)}`, async () =>
      testAlerts(await openCluster(site), receivers),
    ),
  );
  const { stdout } = context.process;
  const failures = deliveries.filter((one) => 'error' in one);
  if (flags.json) {
    stdout.write(documentText({ format: '1.0', cluster: cluster.name, deliveries }));
    return failures.length === 0 ? 0 : 1;
  }
  for (const one of deliveries)
    if ('seconds' in one && !flags.quiet)
      stdout.write(`Delivered to ${one.receiver} after ${one.seconds} s.\n`);
  if (failures.length === 0) return 0;
  throw new Problems(
    failures.map(
      ({ receiver, error }) =>
        new Problem({
          code: 'alerts/not-delivered',
          summary: `the test alert was not delivered to ${receiver}`,
          saw: error,
          why: 'pods cannot reach the receiver, it refuses the request, or Alertmanager does not have this setting yet',
          try: `check platform.monitoring.alerts.${receiver} in cluster.yaml; after landfall apply, a change takes up to two minutes`,
        }),
    ),
  );
};
