import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Problem } from '../../../src/model/problem.ts';
import { exec } from '../exec.ts';
import { goRecipe } from '../go.ts';
import type { GoModule } from '../module.ts';
import { put } from '../put.ts';
import { type Recipe, sha256 } from '../recipe.ts';

export const METALLB = { path: 'go.universe.tf/metallb', version: '0.16.2' } as const;
export const CERT_MANAGER = { path: 'github.com/cert-manager/cert-manager', version: '1.21.3' } as const;
export const GATEWAY_API = { path: 'sigs.k8s.io/gateway-api', version: '1.6.3' } as const;
const PEBBLE = { path: 'github.com/letsencrypt/pebble/v2', version: '2.10.3' } as const;

const PROGRAMS = {
  'metallb-controller': `${METALLB.path}/controller`,
  'metallb-speaker': `${METALLB.path}/speaker`,
  'cert-manager': './certmanager',
  pebble: `${PEBBLE.path}/cmd/pebble`,
};

/** One module for all controllers. With a module each, client-go would be compiled once for each of them. */
export const addonsModule: GoModule = {
  name: 'addons',
  path: `${CERT_MANAGER.path}/landfall`,
  go: '1.26.0',
  require: Object.fromEntries(
    [METALLB, CERT_MANAGER, GATEWAY_API, PEBBLE].map(({ path, version }) => [path, `v${version}`]),
  ),
  packages: Object.values(PROGRAMS),
  files: { 'certmanager/main.go': readFileSync(new URL('cert-manager.go', import.meta.url), 'utf8') },
};

/** Returns the recipe for the controllers of the add-ons, and for the ACME server of the tests. */
export function controllers(): Recipe {
  return goRecipe({
    title: 'MetalLB, cert-manager and pebble',
    module: addonsModule,
    programs: PROGRAMS,
    seconds: 240,
    packages: 1800,
  });
}

/** Programs that conda-forge has built, with their checksums. Traefik cannot be built from published Go modules. */
export const PREBUILT = {
  traefik: {
    name: 'traefik',
    version: '3.7.1',
    sum: 'd7c2a9516e14603c86653449dbca21a8cdad7169c6a434d2178be9d36f81f158',
  },
  helm: {
    name: 'kubernetes-helm',
    version: '4.2.0',
    sum: '8101057a541c4e16ef20c83f0f4422ee36b4675219a3284125c28af66bec03ba',
  },
} as const;

/** The recipe for Traefik and Helm. It needs micromamba. */
export const prebuilt: Recipe = {
  id: 'traefik-and-helm',
  title: 'Traefik and Helm',
  inputs: { programs: JSON.stringify(PREBUILT) },
  needs: [],
  seconds: 20,
  tools: [],
  async build({ out, scratch }) {
    const prefix = join(scratch, 'packages');
    const packages = Object.values(PREBUILT).map(({ name, version }) => `${name}==${version}`);
    await exec(['micromamba', 'create', '-qy', '-p', prefix, '-c', 'conda-forge', '--no-deps', ...packages]);
    for (const [program, { sum }] of Object.entries(PREBUILT)) {
      const file = join(prefix, 'bin', program);
      const found = sha256(await readFile(file));
      if (found !== sum)
        throw new Problem({ code: 'depot/sum', summary: `${program} has checksum ${found}, not ${sum}` });
      await put(file, join(out, program));
    }
  },
};
