import { missingDefaults, NEW_DEFAULTS, settingsOf, type SettingSources } from '../model/settings.ts';
import type { Look } from './look.ts';
import { wrap } from './width.ts';
import { listed } from './words.ts';

/** A setting of a cluster beside that of a new cluster. */
export interface ComparedSetting {
  readonly field: string;
  readonly value: unknown;
  readonly newDefault: string | number | boolean;
  /** Whether `landfall defaults --adopt` writes it. */
  readonly missing: boolean;
  readonly gain: string;
  readonly caution?: string;
}

/** The settings in which new clusters differ from older ones. */
export function comparedSettings(sources: SettingSources): readonly ComparedSetting[] {
  const missing = missingDefaults(sources);
  return NEW_DEFAULTS.filter(
    ({ section }) => section !== 'network' || sources.cluster.network.plugin === 'flannel',
  ).map((one) => {
    const { section, field, value: newDefault, since: _, ...words } = one;
    const value: unknown = Reflect.get(settingsOf(sources, section), field);
    return { field: `${section}.${field}`, value, newDefault, missing: missing.includes(one), ...words };
  });
}

/** The output of `landfall defaults`. */
export function settingsText(settings: readonly ComparedSetting[], look: Look): string {
  const lines = settings.flatMap(({ field, value, newDefault, missing, gain, caution }) => {
    const head = `${field}: ${String(value)}${missing ? ` → ${newDefault}` : ''}`.padEnd(46);
    if (!missing)
      return [value === newDefault ? `✓ ${head}${gain}` : `  ${head}your choice; default: ${newDefault}`];
    const notes = caution === undefined ? [] : wrap(`note: ${caution}`, look.columns - 6);
    return [`~ ${look.paint.strong(head)}${gain}`, ...notes.map((line) => `      ${line}`)];
  });
  return look.spell(`${lines.join('\n')}\n`);
}

/** The line of a plan about what a new cluster would have; undefined if nothing is missing. */
export function missingDefaultsText(sources: SettingSources, program: string): string | undefined {
  const gains = missingDefaults(sources).map(({ gain }) => gain);
  if (gains.length === 0) return undefined;
  const named = gains.length > 3 ? [...gains.slice(0, 2), `${gains.length - 2} more settings`] : gains;
  return `A new cluster would have ${listed(named)}:   ${program} defaults --adopt`;
}
