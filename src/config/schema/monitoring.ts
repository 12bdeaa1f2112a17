import * as z from 'zod';
import { DEFAULT_RETENTION } from '../../model/monitoring.ts';
import { PATH } from './format.ts';
import { section } from './section.ts';

const SECRET = 'a section with `file` or `variable`';

const secret = section(() => ({
  variable: z
    .string()
    .regex(/^[A-Za-z_]\w{0,99}$/)
    .exactOptional()
    .meta({
      description: 'An environment variable with the secret.',
      byDefault: 'none',
      wanted: 'the name of a variable',
      format: 'letters, digits and underscores, without $',
      examples: ['ALERT_SECRET'],
    }),
  file: z
    .string()
    .regex(PATH)
    .exactOptional()
    .meta({
      description: 'Instead of that: a file with only the secret. The path is relative to cluster.yaml.',
      byDefault: 'none',
      wanted: 'a path',
      format: 'no quotation marks, $, % or backslashes',
      examples: ['~/.secrets/alerts'],
    }),
}));

const AS_SECRET = { wanted: SECRET, examples: [{ variable: 'ALERT_SECRET' }] };

const url = z.union([secret, z.string().regex(/^https?:\/\/[\w.:-]{1,260}([/?][\w./~%+=&?:,-]{0,1000})?$/)]);
const AS_URL = {
  byDefault: 'none',
  wanted: `a URL without a password, or ${SECRET}`,
  examples: ['https://hooks.example.com/alerts'],
};

const address = z.string().regex(/^[\w.%+'-]{1,64}@[A-Za-z0-9.-]{3,253}$/);
const AS_ADDRESS = {
  wanted: 'an e-mail address',
  format: 'a name, @ and a domain',
  examples: ['ops@example.com'],
};

const email = section(() => ({
  to: address.meta({ description: 'The recipient.', ...AS_ADDRESS }),
  from: address.meta({ description: 'The sender.', ...AS_ADDRESS }),
  server: z
    .string()
    .regex(/^[\w.-]{1,253}:\d{1,5}$/)
    .meta({
      description: 'The SMTP server. It must support TLS.',
      wanted: 'a host and a port',
      format: 'a host name, a colon and a port',
      examples: ['smtp.example.com:587'],
    }),
  user: z
    .string()
    .regex(/^[!-~]{1,254}$/)
    .exactOptional()
    .meta({
      description: 'The name for the login.',
      byDefault: 'the sender',
      wanted: 'a user name',
      format: 'no spaces',
      examples: ['alerts'],
    }),
  password: secret.exactOptional().meta({
    description: 'A reference to the password for the login, which is secret.',
    byDefault: 'no login',
    ...AS_SECRET,
  }),
}));

const telegram = section(() => ({
  chat: z
    .int()
    .meta({ description: 'The ID of the chat.', wanted: 'a whole number', examples: [-1001234567890] }),
  token: secret.meta({ description: 'A reference to the token of the bot, which is secret.', ...AS_SECRET }),
}));

const alerts = section(() => ({
  webhook: url.exactOptional().meta({
    description:
      "Gets each alert in Alertmanager's JSON. If the URL has a token, refer to a file or a variable.",
    ...AS_URL,
  }),
  slack: secret.exactOptional().meta({
    description: 'A reference to the URL of an incoming webhook of Slack, which is secret.',
    byDefault: 'none',
    ...AS_SECRET,
  }),
  pagerduty: secret.exactOptional().meta({
    description: 'A reference to the integration key for the Events API v2 of PagerDuty, which is secret.',
    byDefault: 'none',
    ...AS_SECRET,
  }),
  telegram: telegram
    .exactOptional()
    .meta({ description: 'A bot sends alerts to a chat.', byDefault: 'none' }),
  email: email.exactOptional().meta({ description: 'Sends alerts by e-mail.', byDefault: 'none' }),
  heartbeat: url.exactOptional().meta({
    description: 'A dead-man switch: a service outside the cluster that expects a request every two minutes.',
    why: 'A cluster that is down cannot send an alert.',
    ...AS_URL,
  }),
}));

const retention = {
  keep: z
    .string()
    .regex(/^[1-9]\d{0,3}d$/)
    .exactOptional()
    .meta({
      description: 'Older data is deleted.',
      byDefault: `\`${DEFAULT_RETENTION.keep}\``,
      wanted: 'a number of days',
      format: 'a whole number and d: 14d',
      examples: ['30d'],
    }),
  size: z
    .string()
    .regex(/^[1-9]\d{0,4}Gi$/)
    .exactOptional()
    .meta({
      description: 'The size of the volume. When four fifths are full, the oldest data is deleted early.',
      byDefault: `\`${DEFAULT_RETENTION.size}\``,
      wanted: 'a size',
      format: 'a whole number and Gi: 10Gi',
      examples: ['50Gi'],
    }),
};

/** The section `platform.monitoring`. */
export const monitoring = section(() => ({
  alerts: alerts
    .exactOptional()
    .meta({ description: 'Where alerts go. Each receiver gets all of them.', byDefault: 'nowhere' }),
  ...retention,
}));

/** The section `platform.logging`. */
export const logging = z.strictObject(retention);
