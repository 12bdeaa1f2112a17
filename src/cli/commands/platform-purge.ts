import { releasesOf } from '../../addons/catalog.ts';
import { NAME } from '../../config/schema/format.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type ExitCode, Problem } from '../../model/problem.ts';
import { printable } from '../../report/width.ts';
import { openCluster } from '../../run/in-cluster.ts';
import { NO_DIFF } from '../../steps/base/step.ts';
import { purgePhase, purgeStep } from '../../steps/releases/purge.ts';
import type { Action } from '../arguments/command.ts';
import { executeRun } from '../change/execute-run.ts';
import { load } from '../files/source.ts';
import { withSite } from '../hosts/site.ts';
import { ask, requireCanAsk } from '../terminal/ask.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';
import { ROOK_FOLDER } from '../../model/storage.ts';
import { keptDataText } from '../../report/storage.ts';
import { cephPurgePhases } from '../../steps/storage/removal.ts';

/** The flags of platform purge. */
export interface PurgeFlags {
  /** The name again, as confirmation. */
  readonly yes?: string;
}

function checkName(cluster: Cluster, name: string, confirmation: string = name): void {
  if (!NAME.test(name) || confirmation !== name)
    throw new Problem({
      code: 'purge/name',
      summary:
        confirmation === name
          ? `${name} is not the name of an add-on or a chart`
          : `--yes names ${confirmation}, not ${name}`,
      why: 'the name is required so that you do not delete the wrong data',
      try: 'check the name',
      exit: 2,
    });
  if (name === 'rook-ceph-cluster' || name === 'ceph-csi-drivers')
    throw new Problem({
      code: 'purge/name',
      summary: `${name} cannot be purged alone`,
      why: 'its objects are in the namespace of rook-ceph, and are deleted with it',
      try: 'landfall platform purge rook-ceph',
      exit: 2,
    });
  if (releasesOf(cluster, cluster).some((release) => release.name === name))
    throw new Problem({
      code: 'purge/wanted',
      summary: `cluster.yaml still installs ${name}`,
      why: 'purge deletes only what is left after a removal',
      try: 'remove it from the section platform, and run landfall apply',
      exit: 5,
    });
}

/** Deletes what apply has left of a removed add-on. */
export const platformPurge: Action<PurgeFlags> = async (context, flags, [name = '']) => {
  const loaded = await load(context, flags);
  checkName(loaded.cluster, name, flags.yes);
  if (flags.yes === undefined) requireCanAsk(context, flags, `landfall platform purge ${name} --yes ${name}`);
  return withSite(loaded, async (site): Promise<ExitCode> => {
    const cluster = await withStatusLine(context, flags, 'checking the cluster', () => openCluster(site));
    const left = await cluster.read(purgeStep(cluster.scene, name, ''));
    const { hosts } = cluster.scene;
    const isCeph =
      name === 'rook-ceph' &&
      Object.values(hosts).some(({ storage }) => storage?.some(({ path }) => path === ROOK_FOLDER));
    if (left === NO_DIFF && !isCeph) {
      printMessage(context, flags, `Nothing is left of ${name}.`);
      return 0;
    }
    if (flags.yes === undefined || !flags.quiet)
      context.process.stderr.write(
        `This deletes these objects, and all data in them:\n\n${printable(left)}\n\n`,
      );
    if ((flags.yes ?? (await ask(context, flags, `Type ${name} to continue: `))) !== name) {
      printMessage(context, flags, 'Nothing was changed.');
      return 2;
    }
    return executeRun(context, flags, {
      command: 'platform purge',
      loaded,
      partial: true,
      run: (options) => cluster.run(options, isCeph ? cephPurgePhases(left) : [purgePhase(name, left)]),
      farewell: () => (isCeph ? `Deleted ${name}.\n${keptDataText(hosts)}` : `Nothing is left of ${name}.\n`),
    });
  });
};
