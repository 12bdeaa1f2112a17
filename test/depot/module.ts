import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Problem } from '../../src/model/problem.ts';
import { exec, execText } from './exec.ts';
import { writeAll } from './put.ts';

/**
 * A Go module that only pins other modules: what is built, and from which versions.
 * Its `go.mod` and `go.sum` are in `modules/NAME/`. `npx tsx test/depot/pin.ts NAME` writes them.
 */
export interface GoModule {
  /** Folder under `modules/`. */
  readonly name: string;
  /** Go version of the `go` line. */
  readonly go: string;
  /** Module path → version. */
  readonly require: Readonly<Record<string, string>>;
  /** A module whose go.mod replaces modules with its own staging folders. Here the published modules replace them. */
  readonly staging?: { readonly of: string; readonly version: string };
  /** A module whose `go.sum` and `godebug` lines are copied. */
  readonly like?: string;
  /** More lines for `go.mod`. */
  readonly directives?: readonly string[];
  /** Packages to build. Everything that they import is pinned. */
  readonly packages: readonly string[];
  /** Source files of other modules that this module's own `main` needs. */
  readonly sources?: readonly Source[];
  /** Source files of this module: path → text. */
  readonly files?: Readonly<Record<string, string>>;
  /** The module's own path. Below the path of another module, it may import the internal packages of that module. */
  readonly path?: string;
}

/** Files of a published module. They are copied into this module, because they cannot be built in place. */
export interface Source {
  /** `path@version` of the module. */
  readonly module: string;
  /** Its checksum in the format of `go.sum`, `h1:…`. */
  readonly sum: string;
  /** Folder in that module. Its `.go` files are copied, without tests. */
  readonly folder: string;
  /** Target folder in this module. */
  readonly into: string;
  /** Lines that contain one of these texts are removed. */
  readonly without: readonly string[];
  /** Texts that are replaced, each with its replacement. */
  readonly instead?: Readonly<Record<string, string>>;
}

/** The environment of every `go` command here. The flags are the same everywhere, so that all builds share one cache. */
export const goEnv = { GOFLAGS: '-buildvcs=false -mod=mod', GOTOOLCHAIN: 'local', GOWORK: 'off' } as const;

/** The folder of the pinned modules. */
export const modulesFolder = join(dirname(fileURLToPath(import.meta.url)), 'modules');

/**
 * Downloads a module if necessary, and returns its folder.
 *
 * @param sum the expected checksum, `h1:…`; without it, Go uses its checksum database
 */
export async function moduleFolder(module: string, sum?: string): Promise<string> {
  const env = sum === undefined ? goEnv : { ...goEnv, GONOSUMDB: '*' };
  const said = JSON.parse(await execText(['go', 'mod', 'download', '-json', module], { env, cwd: '/' }));
  if (sum !== undefined && said.Sum !== sum)
    throw new Problem({ code: 'depot/sum', summary: `${module} has checksum ${said.Sum}, not ${sum}` });
  return said.Dir;
}

/** Like {@link moduleFolder}, for a module that one of our modules pins. The checksum comes from the `go.sum` there. */
export async function pinnedFolder(pinnedBy: string, module: string): Promise<string> {
  const lines = (await readFile(join(modulesFolder, pinnedBy, 'go.sum'), 'utf8')).split('\n');
  const sum = lines.find((line) => line.startsWith(`${module.replace('@', ' ')} h1:`))?.split(' ')[2];
  if (sum === undefined) throw new Error(`modules/${pinnedBy} does not pin ${module}`);
  return moduleFolder(module, sum);
}

/** Copies a module's own source files into a folder. */
export async function putSources(module: GoModule, folder: string): Promise<void> {
  await writeAll(folder, module.files ?? {});
  for (const source of module.sources ?? []) {
    const from = join(await moduleFolder(source.module, source.sum), source.folder);
    const into = join(folder, source.into);
    await mkdir(into, { recursive: true });
    const names = (await execText(['ls', from])).split('\n');
    for (const name of names.filter((n) => n.endsWith('.go') && !n.endsWith('_test.go'))) {
      const lines = (await readFile(join(from, name), 'utf8')).split('\n');
      const kept = lines.filter((line) => !source.without.some((text) => line.includes(text)));
      const text = Object.entries(source.instead ?? {}).reduce(
        (whole, [old, replacement]) => whole.replaceAll(old, replacement),
        kept.join('\n'),
      );
      await writeFile(join(into, name), text);
    }
  }
}

/** Copies a pinned module into a folder, ready to build. */
export async function putModule(module: GoModule, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await cp(join(modulesFolder, module.name), folder, { recursive: true });
  await putSources(module, folder);
}

/** Writes a new `go.mod` and `go.sum` for a module: its requirements, its replacements, and what `go mod tidy` adds. */
export async function pin(module: GoModule, folder: string, scratch: string): Promise<void> {
  await putSources(module, scratch);
  const go = (argv: readonly string[]): Promise<string> =>
    execText(['go', ...argv], { cwd: scratch, env: goEnv });
  const lines = [
    `module ${module.path ?? `landfall.invalid/depot/${module.name}`}`,
    '',
    `go ${module.go}`,
    '',
  ];
  if (module.like !== undefined) {
    const like = await moduleFolder(module.like);
    await cp(join(like, 'go.sum'), join(scratch, 'go.sum'));
    await exec(['chmod', 'u+w', join(scratch, 'go.sum')]);
    const debug = JSON.parse(await go(['mod', 'edit', '-json', join(like, 'go.mod')])).Godebug ?? [];
    for (const one of debug) lines.push(`godebug ${one.Key}=${one.Value}`, '');
  }
  for (const [path, version] of Object.entries(module.require)) lines.push(`require ${path} ${version}`);
  lines.push(...(module.directives ?? []));
  if (module.staging !== undefined) {
    const { of, version } = module.staging;
    const file = join(await moduleFolder(`${of}@${module.require[of]}`), 'go.mod');
    const replace = JSON.parse(await go(['mod', 'edit', '-json', file])).Replace ?? [];
    for (const one of replace) lines.push(`replace ${one.Old.Path} => ${one.Old.Path} ${version}`);
  }
  await writeFile(join(scratch, 'go.mod'), `${lines.join('\n')}\n`);
  const imports = module.packages.filter((name) => !name.startsWith('./')).map((name) => `\t_ "${name}"`);
  if (imports.length > 0)
    await writeFile(
      join(scratch, 'tools.go'),
      `//go:build tools\n\npackage tools\n\nimport (\n${imports.join('\n')}\n)\n`,
    );
  await go(['mod', 'tidy']);
  await mkdir(folder, { recursive: true });
  for (const name of ['go.mod', 'go.sum']) await cp(join(scratch, name), join(folder, name));
}
