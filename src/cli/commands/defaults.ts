import { withField } from '../../config/edit/edit.ts';
import { missingDefaults, NEWEST_DEFAULTS, type SettingSources } from '../../model/settings.ts';
import { comparedSettings, settingsText } from '../../report/settings.ts';
import { documentText } from '../../report/json.ts';
import { count } from '../../report/words.ts';
import type { Action } from '../arguments/command.ts';
import { commandPrefix } from '../base/folder.ts';
import { editCluster, writeCluster } from '../files/node-file.ts';
import { load } from '../files/source.ts';
import { lookOf } from '../terminal/look.ts';
import { printMessage } from '../terminal/talk.ts';

/** The flags of defaults. */
export interface DefaultsFlags {
  readonly adopt: boolean;
}

/** Compares the settings with those of a new cluster, and writes the missing ones into cluster.yaml if asked. */
export const defaults: Action<DefaultsFlags> = async (context, flags) => {
  const loaded = await load(context, flags);
  const { cluster, held, file } = loaded;
  // Without a lock, the cluster may be new or old. Fields that are written apply to both.
  const sources: SettingSources = {
    cluster,
    lock: held ?? (flags.adopt ? {} : { defaults: NEWEST_DEFAULTS }),
  };
  const missing = missingDefaults(sources);
  const isAdopted = flags.adopt && missing.length > 0;
  if (isAdopted) {
    const byHand = 'add the fields yourself; landfall defaults lists them';
    const withAll = (text: string): string =>
      missing.reduce((edited, { section, field, value }) => withField(edited, section, field, value), text);
    if (!(await writeCluster(context, flags, loaded, editCluster(loaded, withAll, byHand), byHand))) return 1;
  }
  const { stdout } = context.process;
  const settings = comparedSettings(sources);
  stdout.write(
    flags.json
      ? documentText({ cluster: cluster.name, adopted: isAdopted, settings })
      : settingsText(settings, lookOf(context, stdout, flags)),
  );
  const [program, amount] = [commandPrefix(flags), count(missing.length, 'setting')];
  const say = (text: string): void => printMessage(context, flags, text);
  if (isAdopted) say(`Wrote ${amount} into ${file}. No host was changed. Next:   ${program} plan`);
  else if (missing.length > 0) say(`To write ${amount} into ${file}:   ${program} defaults --adopt`);
  else
    say(
      held === undefined
        ? 'There is no landfall.lock, so these are the settings of a new cluster.'
        : 'Nothing to adopt.',
    );
  return 0;
};
