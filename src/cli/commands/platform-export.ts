import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { releasesOf } from '../../addons/catalog.ts';
import { argoFiles, type Files, fluxFiles, helmFiles } from '../../addons/export.ts';
import { pathFrom } from '../../config/text/file.ts';
import { replaceFile } from '../../files/replace.ts';
import { Problem } from '../../model/problem.ts';
import { count, listed } from '../../report/words.ts';
import { quote } from '../../shell/sh.ts';
import type { Action } from '../arguments/command.ts';
import { displayPath, pathOf } from '../base/folder.ts';
import { load } from '../files/source.ts';
import { printMessage } from '../terminal/talk.ts';

/** The flags of platform export. */
export interface ExportFlags {
  readonly flux: boolean;
  readonly argo: boolean;
  readonly helm: boolean;
  readonly out?: string;
  readonly repository?: string;
}

const TOOLS = ['flux', 'argo', 'helm'] as const;

/** Stands in argo.yaml where the user has not named the Git repository. */
const NO_REPOSITORY = 'YOUR_GIT_REPOSITORY';

/** The path of a folder in its Git repository; its name if it is in none. */
function pathInGit(folder: string): string {
  for (let above = folder; above !== dirname(above); above = dirname(above))
    if (existsSync(join(above, '.git'))) return relative(above, folder) || '.';
  return basename(folder);
}

/** Writes nothing if a file exists with another content. */
function writeFiles(folder: string, files: Files): void {
  try {
    const changed = Object.keys(files).filter(
      (name) => existsSync(join(folder, name)) && readFileSync(join(folder, name), 'utf8') !== files[name],
    );
    if (changed.length > 0)
      throw new Problem({
        code: 'export/exists',
        summary: `${folder} already has other versions of ${listed(changed, 3)}`,
        why: 'you may have edited them, so nothing was written',
        try: 'delete them, or choose another folder with --out',
        exit: 2,
      });
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      replaceFile(join(folder, name), text);
    }
  } catch (error) {
    if (error instanceof Problem) throw error;
    throw new Problem({
      code: 'export/unwritable',
      summary: `${folder} cannot be written`,
      saw: (error as Error).message,
      try: 'choose another folder with --out',
    });
  }
}

/** Writes the releases of cluster.yaml for another tool. */
export const platformExport: Action<ExportFlags> = async (context, flags) => {
  const [tool, ...more] = TOOLS.filter((name) => flags[name]);
  if (tool === undefined || more.length > 0)
    throw new Problem({
      code: 'export/tool',
      summary: 'the export needs exactly one of --flux, --argo and --helm',
      try: 'landfall platform export --helm',
      exit: 2,
    });
  const { cluster, held, file } = await load(context, flags);
  const releases = releasesOf(cluster, held ?? cluster);
  if (releases.length === 0)
    throw new Problem({
      code: 'export/empty',
      summary: `${cluster.name} has nothing to export`,
      why: 'the section platform in cluster.yaml installs nothing',
      try: 'docs/https.md shows an example',
      exit: 2,
    });
  const folder = flags.out === undefined ? pathFrom(file, 'platform') : pathOf(context, flags, flags.out);
  const path = pathInGit(folder);
  const files =
    tool === 'helm'
      ? helmFiles(releases)
      : tool === 'flux'
        ? fluxFiles(releases, path)
        : argoFiles(releases, path, flags.repository ?? NO_REPOSITORY);
  writeFiles(folder, files);
  if (flags.json) context.process.stdout.write(`${JSON.stringify({ folder, files: Object.keys(files) })}\n`);
  const shown = displayPath(context, folder);
  const next = [
    `Set platform.managedBy: ${tool} in cluster.yaml, and run landfall apply.`,
    ...(files['argo.yaml']?.includes(NO_REPOSITORY) === true
      ? [`Replace ${NO_REPOSITORY} in argo.yaml.`]
      : []),
    tool === 'helm'
      ? `sh ${quote(`${shown}/install.sh`)}`
      : `Push the folder to Git, then:   kubectl apply -f ${quote(`${shown}/${tool}.yaml`)}`,
  ];
  printMessage(
    context,
    flags,
    `Wrote ${count(releases.length, 'release')} to ${shown}. To hand them over:\n${next.map((line, i) => `  ${i + 1}. ${line}`).join('\n')}`,
  );
  return 0;
};
