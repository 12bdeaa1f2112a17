import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { program } from '../base.ts';
import { code } from '../code.ts';
import { exec } from '../exec.ts';
import { pinnedFolder } from '../module.ts';
import { put, writeAll } from '../put.ts';
import type { Recipe } from '../recipe.ts';
import { tar } from '../tar.ts';
import { addonsModule, CERT_MANAGER, GATEWAY_API, METALLB, PREBUILT, prebuilt } from './programs.ts';

const STAND_IN = ['Chart.yaml', 'templates/traefik.yaml'].map((file) => `addons/traefik/${file}`);

const source = ({ path, version }: { readonly path: string; readonly version: string }): Promise<string> =>
  pinnedFolder(addonsModule.name, `${path}@v${version}`);

/** The standard channel of the Gateway API in one file, as in its releases. */
async function gatewayDefinitions(): Promise<string> {
  const folder = join(await source(GATEWAY_API), 'config/crd/standard');
  const texts = (await readdir(folder)).toSorted().map((name) => readFile(join(folder, name), 'utf8'));
  return (await Promise.all(texts)).join('---\n');
}

/** Returns the recipe for the files that add-ons download, by host and path: Helm, chart repositories and manifests. */
export function addonDownloads(controllers: Recipe): Recipe {
  return {
    id: 'downloads-addons',
    title: 'charts of the add-ons',
    inputs: { code: code('addons/downloads.ts', ...STAND_IN) },
    needs: [controllers, prebuilt],
    seconds: 5,
    tools: [],
    async build({ out, scratch, of }) {
      const helm = join(of(prebuilt), 'helm');
      const publish = async (repository: string, chart: string, ...flags: string[]): Promise<void> => {
        const options = { env: { HOME: scratch } };
        await exec([helm, 'package', chart, '--destination', join(out, repository), ...flags], options);
        await exec([helm, 'repo', 'index', join(out, repository)], options);
      };
      const tag = `v${CERT_MANAGER.version}`;
      await publish('metallb.github.io/metallb', join(await source(METALLB), 'charts/metallb'));
      await publish(
        'charts.jetstack.io',
        join(await source(CERT_MANAGER), 'deploy/charts/cert-manager'),
        `--version=${tag}`,
        `--app-version=${tag}`,
      );
      await publish('traefik.github.io/charts', fileURLToPath(new URL('traefik', import.meta.url)));
      await put(join(of(controllers), 'pebble'), join(out, 'github.com/letsencrypt/pebble/pebble'));
      await writeAll(
        out,
        Object.fromEntries<string | Buffer>([
          [
            `get.helm.sh/helm-v${PREBUILT.helm.version}-linux-amd64.tar.gz`,
            gzipSync(tar([await program('linux-amd64/helm', helm)], 0)),
          ],
          [
            `github.com/kubernetes-sigs/gateway-api/releases/download/v${GATEWAY_API.version}/standard-install.yaml`,
            await gatewayDefinitions(),
          ],
        ]),
      );
    },
  };
}
