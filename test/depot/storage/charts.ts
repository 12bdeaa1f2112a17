import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { prebuilt } from '../addons/programs.ts';
import { code } from '../code.ts';
import { exec } from '../exec.ts';
import { moduleFolder, pinnedFolder } from '../module.ts';
import { type Descriptor, writeIndex } from '../oci.ts';
import { writeAll } from '../put.ts';
import { type Recipe, sha256, type Work } from '../recipe.ts';
import { LOCAL_PATH, localPathModule, ROOK } from './programs.ts';

const ROOK_CHARTS = { version: 'v1.20.6', sum: 'h1:2+Qe/CLcZ2WrXf9Vhf21JwZQqN8cVXPQskZzHf3KLjU=' };
const CSI_CHARTS = { version: '1.0.4', sum: 'h1:AA0n6tCCv9oi6yY2UL4EJbiwLqDb76hUcDt5o1ptJf4=' };
const LVM_CHART = { version: '1.9.1', sum: 'h1:pv0R/5mgCBB7Q/O6fZ/0xE7AkT8AjI5Uzr9ujCDHMiU=' };

/** Runs Helm in a recipe that needs {@link prebuilt}. */
export const helm = ({ of, scratch }: Work, ...words: string[]): Promise<Buffer> =>
  exec([join(of(prebuilt), 'helm'), ...words], { env: { HOME: scratch } });

const pack = (work: Work, chart: string, version: string, into: string): Promise<Buffer> =>
  helm(work, 'package', chart, `--version=${version}`, `--app-version=${version}`, '--destination', into);

const COMMON = {
  inputs: { code: code('storage/charts.ts'), version: LOCAL_PATH.version },
  needs: [prebuilt],
  seconds: 5,
  tools: ['go'],
};

/** The recipe for the chart repositories of Rook, Ceph-CSI and OpenEBS, by host and path. The charts are upstream's, from their Go modules. */
export const storageCharts: Recipe = {
  ...COMMON,
  id: 'downloads-storage',
  title: 'charts of Rook, Ceph-CSI and OpenEBS',
  async build(work) {
    const { out, scratch } = work;
    const modules = [
      await moduleFolder(`${ROOK.path}@${ROOK_CHARTS.version}`, ROOK_CHARTS.sum),
      await moduleFolder(`github.com/ceph/ceph-csi-operator@v${CSI_CHARTS.version}`, CSI_CHARTS.sum),
    ];
    const [rook, csi] = modules.map((folder) => join(folder, 'deploy/charts')) as [string, string];
    const [ofRook, ofCsi] = [
      join(out, 'charts.rook.io/release'),
      join(out, 'ceph.github.io/ceph-csi-operator'),
    ];
    await pack(work, join(csi, 'ceph-csi-drivers'), CSI_CHARTS.version, ofCsi);
    await pack(work, join(csi, 'ceph-csi-operator'), CSI_CHARTS.version, join(scratch, 'rook-ceph/charts'));
    for (const chart of ['rook-ceph', 'rook-ceph-cluster']) {
      await cp(join(rook, 'library'), join(scratch, chart, 'charts/library'), { recursive: true });
      await cp(join(rook, chart), join(scratch, chart), { recursive: true });
      await pack(work, join(scratch, chart), ROOK_CHARTS.version, ofRook);
    }
    const lvm = await moduleFolder(`github.com/openebs/lvm-localpv@v${LVM_CHART.version}`, LVM_CHART.sum);
    const ofLvm = join(out, 'openebs.github.io/lvm-localpv');
    await pack(work, join(lvm, 'deploy/helm/charts'), LVM_CHART.version, ofLvm);
    for (const repository of [ofRook, ofCsi, ofLvm]) await helm(work, 'repo', 'index', repository);
  },
};

/** The recipe for upstream's chart of local-path-provisioner, in the registry. */
export const localPathChart: Recipe = {
  ...COMMON,
  id: 'chart-local-path',
  title: 'chart of local-path-provisioner',
  async build(work) {
    const [name, version] = ['local-path-provisioner', LOCAL_PATH.version];
    const source = await pinnedFolder(localPathModule.name, `${LOCAL_PATH.path}@v${version}`);
    await pack(work, join(source, 'deploy/chart', name), version, work.scratch);
    const layout = join(work.out, 'ghcr.io/rancher', name, 'charts', name);
    const blob = async (mediaType: string, data: string | Buffer): Promise<Descriptor> => {
      await writeAll(layout, { [`blobs/sha256/${sha256(data)}`]: data });
      return { mediaType, digest: `sha256:${sha256(data)}`, size: data.length };
    };
    const about = {
      apiVersion: 'v1',
      name,
      version,
      config: { Labels: { 'landfall.depot.built-from': `${name} ${version}` } },
    };
    const config = await blob('application/vnd.cncf.helm.config.v1+json', JSON.stringify(about));
    const archive = await readFile(join(work.scratch, `${name}-${version}.tgz`));
    const layers = [await blob('application/vnd.cncf.helm.chart.content.v1.tar+gzip', archive)];
    const mediaType = 'application/vnd.oci.image.manifest.v1+json';
    const manifest = await blob(mediaType, JSON.stringify({ schemaVersion: 2, mediaType, config, layers }));
    await writeIndex(layout, [
      { ...manifest, annotations: { 'org.opencontainers.image.ref.name': version } },
    ]);
  },
};
