/** Where the operator keeps a secret. cluster.yaml has only this reference. */
export interface SecretSource {
  readonly file?: string;
  readonly variable?: string;
}

/** The section `platform.monitoring.alerts`. */
export interface Alerts {
  readonly webhook?: string | SecretSource;
  readonly slack?: SecretSource;
  readonly pagerduty?: SecretSource;
  readonly telegram?: { readonly chat: number; readonly token: SecretSource };
  readonly email?: {
    readonly to: string;
    readonly from: string;
    readonly server: string;
    readonly user?: string;
    readonly password?: SecretSource;
  };
  /** Gets a request every minute, and raises its own alarm when they stop. */
  readonly heartbeat?: string | SecretSource;
}

/** How much a store keeps: `14d`, `10Gi`. */
export interface Retention {
  readonly keep?: string;
  readonly size?: string;
}

/** The section `platform.monitoring`. */
export interface Monitoring extends Retention {
  readonly alerts?: Alerts;
}

export const DEFAULT_RETENTION = { keep: '14d', size: '10Gi' } as const;

/** MiB that a store may fill: the rest of its volume is for merging files. */
export const usableMebibytes = (size: string): number => Math.floor(Number.parseInt(size, 10) * 1024 * 0.8);

/** The kinds of receivers, by their names in cluster.yaml and in the metrics of Alertmanager. */
export const RECEIVERS = ['webhook', 'slack', 'pagerduty', 'telegram', 'email'] as const;

export type Receiver = (typeof RECEIVERS)[number];

/** The receivers that cluster.yaml has. */
export const receiversOf = (alerts: Alerts = {}): readonly Receiver[] =>
  RECEIVERS.filter((name) => alerts[name] !== undefined);

/** The secrets that the section refers to, by the name of their receiver, in alphabetical order. */
export function alertSecrets(
  alerts: Alerts = {},
): readonly (readonly [name: keyof Alerts, source: SecretSource])[] {
  const { email, heartbeat, pagerduty, slack, telegram, webhook } = alerts;
  const all = { email: email?.password, heartbeat, pagerduty, slack, telegram: telegram?.token, webhook };
  return Object.entries(all).flatMap(([name, source]) =>
    typeof source === 'object' ? [[name as keyof Alerts, source] as const] : [],
  );
}

/** The slot with the secrets of the receivers, as the `data` of a Secret in JSON. */
export const ALERT_SECRETS = 'alert-secrets';

/** The slot with the SHA-256 of {@link ALERT_SECRETS}. */
export const ALERT_SECRETS_DIGEST = 'alert-secrets-digest';

export const NODE_EXPORTER_PORT = 9100;
