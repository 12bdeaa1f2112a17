import { createHash } from 'node:crypto';
import type { Loaded } from '../../config/load.ts';
import { readLogins } from '../../config/logins.ts';
import { alertSecretsText } from '../../config/secret.ts';
import { ALERT_SECRETS, ALERT_SECRETS_DIGEST } from '../../model/monitoring.ts';
import type { Slot } from '../../model/slot.ts';
import type { Site } from '../../run/survey.ts';
import { CONTAINER_RUNTIMES } from '../../steps/runtime/runtimes.ts';

/** The slots with a text and with its SHA-256. The text is read once, when it is first needed. */
function slots(text: Slot, digest: Slot, read: () => string): readonly (readonly [Slot, () => string])[] {
  let known: string | undefined;
  const once = (): string => (known ??= read());
  return [
    [text, once],
    [digest, () => createHash('sha256').update(once()).digest('hex')],
  ];
}

/** The secrets of a cluster.yaml. */
export function secretsOf(loaded: Loaded): Exclude<Site['secret'], undefined> {
  const secrets = new Map([
    ...Object.values(CONTAINER_RUNTIMES).flatMap(({ logins: { text, digest, format } }) =>
      slots(text.slot, digest, () => format(readLogins(loaded, process.env))),
    ),
    ...slots(ALERT_SECRETS, ALERT_SECRETS_DIGEST, () => alertSecretsText(loaded, process.env)),
  ]);
  return (slot) => secrets.get(slot)?.();
}
