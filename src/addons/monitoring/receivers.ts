import {
  ALERT_SECRETS,
  ALERT_SECRETS_DIGEST,
  type Alerts,
  alertSecrets,
  type SecretSource,
} from '../../model/monitoring.ts';
import type { UpstreamFields } from '../../model/settings.ts';
import { sh } from '../../shell/sh.ts';
import { API_RETRY } from '../../steps/base/api-retry.ts';
import { API_CLUES } from '../../steps/base/clues.ts';
import { API_NOT_ANSWERING, kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { SERVER_SIDE } from '../../steps/kinds/manifest.ts';
import { installId } from '../../steps/releases/release.ts';
import { PAGES } from '../pages.ts';

/** The Secret with a key for each receiver that has a secret. */
export const RECEIVERS_SECRET = 'alert-receivers';

/** The alert that always fires, for the dead-man switch. */
export const HEARTBEAT = 'Heartbeat';

/** The alert of `landfall alerts test`. It has a receiver of its own, so that Alertmanager counts its deliveries separately. */
export const TEST = { alert: 'LandfallTest', receiver: 'test' } as const;

const secretFile = (name: keyof Alerts): string => `/etc/alertmanager/secrets/${RECEIVERS_SECRET}/${name}`;

const urlField = (url: string | SecretSource, name: keyof Alerts): UpstreamFields =>
  typeof url === 'string' ? { url } : { url_file: secretFile(name) };

/** By default, a message in Slack has only a title. */
const SLACK_TEXT =
  '{{ range .Alerts }}{{ .Annotations.summary }}\n{{ end }}{{ .CommonAnnotations.why }}\n{{ (index .Alerts 0).Annotations.try }}';

function receiverConfigs(alerts: Alerts, sendsResolved: boolean): UpstreamFields {
  const { webhook, slack, pagerduty, telegram, email } = alerts;
  const one = (fields: UpstreamFields): readonly UpstreamFields[] => [
    { ...fields, send_resolved: sendsResolved },
  ];
  return {
    ...(webhook && { webhook_configs: one(urlField(webhook, 'webhook')) }),
    ...(slack && { slack_configs: one({ api_url_file: secretFile('slack'), text: SLACK_TEXT }) }),
    ...(pagerduty && {
      pagerduty_configs: one({
        routing_key_file: secretFile('pagerduty'),
        severity: '{{ .CommonLabels.severity }}',
      }),
    }),
    ...(telegram && {
      telegram_configs: one({ bot_token_file: secretFile('telegram'), chat_id: telegram.chat }),
    }),
    ...(email && {
      email_configs: one({
        to: email.to,
        from: email.from,
        smarthost: email.server,
        ...(email.password && {
          auth_username: email.user ?? email.from,
          auth_password_file: secretFile('email'),
        }),
      }),
    }),
  };
}

/** The configuration of Alertmanager. @param http settings for all its HTTP requests. */
export function alertmanagerConfig(alerts: Alerts, http: UpstreamFields): UpstreamFields {
  return {
    global: { http_config: http },
    inhibit_rules: [],
    route: {
      receiver: 'operators',
      group_by: ['cluster', 'alertname'],
      group_wait: '30s',
      group_interval: '5m',
      repeat_interval: '12h',
      routes: [
        {
          receiver: 'heartbeat',
          matchers: [`alertname = ${HEARTBEAT}`],
          group_wait: '0s',
          group_interval: '1m',
          repeat_interval: '1m',
        },
        {
          receiver: TEST.receiver,
          matchers: [`alertname = ${TEST.alert}`],
          group_by: ['...'],
          group_wait: '0s',
          group_interval: '1m',
        },
      ],
    },
    receivers: [
      { name: 'operators', ...receiverConfigs(alerts, true) },
      { name: TEST.receiver, ...receiverConfigs(alerts, false) },
      {
        name: 'heartbeat',
        ...(alerts.heartbeat && {
          webhook_configs: [{ ...urlField(alerts.heartbeat, 'heartbeat'), send_resolved: false }],
        }),
      },
    ],
  };
}

/** The Secret of the receivers has the values from the operator's machine. Only their checksum is compared. */
export function receiverSecretSteps(scene: Scene, release: string): readonly Step[] {
  const names = alertSecrets(scene.cluster.platform?.monitoring?.alerts).map(([name]) => name);
  if (names.length === 0) return [];
  const kube = sh`${kubectl(scene)} -n ${PAGES.alerts.namespace}`;
  const secret = `{"apiVersion":"v1","kind":"Secret","metadata":{"name":"${RECEIVERS_SECRET}"},"data":%s}`;
  const want = `secrets for ${names.join(', ')}`;
  return [
    {
      id: 'monitoring/receivers',
      title: 'Store the secrets of the receivers',
      why: 'Alertmanager needs them to deliver alerts. They go from this machine into a Secret, and appear in no plan and no history.',
      see: ['https://prometheus.io/docs/alerting/latest/configuration/'],
      after: ['control-plane/api-ready', installId(release)],
      secrets: [
        { slot: ALERT_SECRETS, is: 'a JSON object with the secret of each receiver, in base64' },
        { slot: ALERT_SECRETS_DIGEST, is: 'the SHA-256 of that object' },
      ],
      read: sh`
        if ! data=$(${kube} get secret ${RECEIVERS_SECRET} --ignore-not-found -o jsonpath='{.data}'); then echo ${API_NOT_ANSWERING}
        elif [ "$(printf %s "$data" | sha256sum | cut -c 1-64)" = "$(slot ${ALERT_SECRETS_DIGEST})" ]; then echo ${want}
        else echo 'other secrets, or none'; fi`,
      want,
      make: sh`printf ${secret} "$(slot ${ALERT_SECRETS})" | ${kube} apply ${SERVER_SIDE} -f -`,
      ...API_RETRY,
      clues: API_CLUES,
    },
  ];
}
