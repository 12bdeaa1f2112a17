import { join } from 'node:path';
import { debianBase, layerOf, link, program, staticBase } from '../base.ts';
import { imageCode, putImage } from '../image.ts';
import type { Recipe } from '../recipe.ts';
import { CERT_MANAGER, METALLB, PREBUILT, prebuilt } from './programs.ts';

const CERT_MANAGER_PARTS = ['controller', 'webhook', 'cainjector', 'acmesolver'];

/** Returns the recipe for the images of MetalLB, cert-manager and Traefik, with the names that their charts use. */
export function addonImages(debian: Recipe, controllers: Recipe): Recipe {
  return {
    id: 'images-addons',
    title: 'images of the add-ons',
    inputs: { code: imageCode('addons/images.ts') },
    needs: [debian, controllers, prebuilt],
    seconds: 20,
    tools: [],
    async build({ out, scratch, of }) {
      const base = await staticBase(of(debian), scratch);
      for (const part of ['controller', 'speaker'])
        await putImage(out, {
          name: `quay.io/metallb/${part}:v${METALLB.version}`,
          layers: [base, layerOf([await program(part, join(of(controllers), `metallb-${part}`))])],
          config: { Entrypoint: [`/${part}`] },
          from: `MetalLB ${METALLB.version}`,
        });
      const certManager = layerOf([
        await program('cert-manager', join(of(controllers), 'cert-manager')),
        ...CERT_MANAGER_PARTS.map((part) => link(part, 'cert-manager')),
      ]);
      for (const part of CERT_MANAGER_PARTS)
        await putImage(out, {
          name: `quay.io/jetstack/cert-manager-${part}:v${CERT_MANAGER.version}`,
          layers: [base, certManager],
          config: { Entrypoint: [`/${part}`], User: '1000' },
          from: `cert-manager ${CERT_MANAGER.version}, with a main package of the depot`,
        });
      await putImage(out, {
        name: 'docker.io/library/traefik:v3.7.11',
        layers: [
          await debianBase(of(debian), scratch),
          layerOf([await program('traefik', join(of(prebuilt), 'traefik'))]),
        ],
        config: { Entrypoint: ['/traefik'], Env: ['HOME=/'] },
        from: `Traefik ${PREBUILT.traefik.version}`,
      });
    },
  };
}
