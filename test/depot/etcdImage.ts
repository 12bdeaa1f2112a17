import { join } from 'node:path';
import { GO_SETTINGS } from '../../src/lab/concession.ts';
import { layerOf, program, staticBase } from './base.ts';
import { imageCode, putImage } from './image.ts';
import type { Layer } from './oci.ts';
import type { Recipe } from './recipe.ts';

/** Adds an image with etcd, etcdctl and etcdutl. @param bin the folder with these programs. */
export async function putEtcd(
  out: string,
  name: string,
  base: Layer,
  bin: string,
  version: string,
): Promise<void> {
  const names = ['etcd', 'etcdctl', 'etcdutl'];
  const programs = names.map((file) => program(`usr/local/bin/${file}`, join(bin, file)));
  const layers = [base, layerOf(await Promise.all(programs))];
  const config = {
    Cmd: ['etcd'],
    User: '0',
    Env: GO_SETTINGS,
    ExposedPorts: { '2379/tcp': {}, '2380/tcp': {} },
  };
  await putImage(out, { name, layers, config, from: `etcd ${version}` });
}

/** Returns the recipe for an etcd image that no kubeadm requests. */
export function etcdImage(
  tag: string,
  version: string,
  parts: { readonly debian: Recipe; readonly etcd: Recipe },
): Recipe {
  return {
    id: `images-etcd-${tag}`,
    title: `image of etcd ${tag}`,
    inputs: { settings: GO_SETTINGS.join(), code: imageCode('etcdImage.ts'), tag, version },
    needs: [parts.debian, parts.etcd],
    seconds: 3,
    tools: [],
    async build({ out, scratch, of }) {
      const base = await staticBase(of(parts.debian), scratch);
      await putEtcd(out, `registry.k8s.io/etcd:${tag}`, base, of(parts.etcd), version);
    },
  };
}
