import { withField } from '../../config/edit/edit.ts';
import { Problem } from '../../model/problem.ts';
import { settingsOf } from '../../model/settings.ts';
import type { Action } from '../arguments/command.ts';
import { applyEachVersion } from '../change/versions.ts';
import { editCluster, writeCluster } from '../files/node-file.ts';
import { load } from '../files/source.ts';
import { requireCanAsk } from '../terminal/ask.ts';

/** The flags of secrets rotate. */
export interface RotateFlags {
  readonly yes: boolean;
  readonly olderFile: boolean;
  readonly patience?: number;
}

/** Raises the number of the key in cluster.yaml, and applies it. */
export const secretsRotate: Action<RotateFlags> = async (context, flags) => {
  const old = await load(context, flags);
  const { cluster, held } = old;
  const { encryption, keyVersion } = settingsOf({ cluster, lock: held ?? {} }, 'secrets');
  if (held === undefined || encryption === 'none') {
    throw new Problem({
      code: 'secrets/no-key',
      summary: `${cluster.name} has no key to replace`,
      ...(held === undefined
        ? { why: 'there is no landfall.lock, so the cluster may not exist yet', try: 'landfall apply' }
        : {
            why: 'its Secrets are not encrypted',
            try: 'set secrets.encryption: secretbox in cluster.yaml, then run landfall apply',
          }),
      exit: 2,
    });
  }
  if (!flags.yes) requireCanAsk(context, flags, 'run the same command with --yes');
  const byHand = `set secrets.keyVersion: ${keyVersion + 1} in it by hand, then run landfall apply`;
  const next = editCluster(old, (text) => withField(text, 'secrets', 'keyVersion', keyVersion + 1), byHand);
  return applyEachVersion(
    context,
    { ...flags, only: [], node: [], prove: false, noProof: false },
    next.loaded,
    { choice: {} },
    { basis: cluster, writeFile: () => writeCluster(context, flags, old, next, byHand) },
  );
};
