import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { debianBase, folder, layerOf, link, program, text } from '../base.ts';
import { debianIndex, debianPart } from '../debian.ts';
import { exec } from '../exec.ts';
import { imageCode, putImage } from '../image.ts';
import type { Layer } from '../oci.ts';
import type { Recipe } from '../recipe.ts';
import { entriesOf, unpack } from '../rootfs.ts';
import { LOCAL_PATH, localPath, ROOK, rook } from './programs.ts';

const CEPH_PACKAGES =
  '?essential ceph-mon ceph-mgr ceph-osd ceph-mds ceph-volume ceph-fuse libsqlite3-mod-ceph python3-packaging lvm2 gdisk udev mount procps mawk';

/** Rook names the users of upstream's images by their numbers. */
const USERS = Object.entries({ root: 0, disk: 6, ceph: 167, rook: 2016 });

const OWN_FILES = [
  text('etc/passwd', USERS.map(([name, id]) => `${name}:x:${id}:${id}::/tmp:/bin/sh\n`).join('')),
  text('etc/group', USERS.map(([name, id]) => `${name}:x:${id}:\n`).join('')),
  link('usr/bin/awk', 'mawk'),
  link('var/run', '../run'),
  link('var/lock', '../run/lock'),
  folder('run/ceph', 0o777),
  folder('run/lock', 0o1777),
  // A stand-in: Rook stops if it cannot print the version of the device mapper, which not every kernel has.
  text('usr/sbin/dmsetup', '#!/bin/sh\necho "No devices found"\n', 0o755),
  // A stand-in: Debian has no exporter, and Rook starts one on each node.
  text('usr/bin/ceph-exporter', '#!/bin/sh\nexec sleep infinity\n', 0o755),
  // A stand-in: the interpreters of ceph-mgr cannot load Debian's bcrypt. Only the dashboard calls it.
  text('usr/lib/python3/dist-packages/bcrypt/__init__.py', ''),
];

async function cephLayer(pool: string, tree: string): Promise<Layer> {
  await mkdir(tree);
  await unpack(pool, await debianIndex(pool), tree);
  // Otherwise each call of `ceph` compiles its modules again.
  const compile = 'python3 -m compileall -qq -x bcrypt --invalidation-mode unchecked-hash /usr/lib/python3*';
  await exec(['chroot', tree, 'sh', '-c', `ldconfig; ${compile} || :`]);
  const entries = (await entriesOf(tree)).filter(({ path }) => !OWN_FILES.some((own) => own.path === path));
  return layerOf([...entries, ...OWN_FILES]);
}

/** Returns the recipe for the images of Ceph, Rook and local-path-provisioner, with the names that their charts use. */
export function storageImages(debian: Recipe): Recipe {
  const packages = debianPart('debian-trixie-ceph', 'Ceph packages', 'trixie', [CEPH_PACKAGES]);
  const [operator, provisioner] = [rook(), localPath()];
  return {
    id: 'images-storage',
    title: 'images for storage',
    inputs: { code: imageCode('storage/images.ts') },
    needs: [debian, packages, operator, provisioner],
    seconds: 70,
    tools: [],
    async build({ out, scratch, of }) {
      const ceph = await cephLayer(of(packages), join(scratch, 'ceph'));
      await putImage(out, {
        name: 'quay.io/ceph/ceph:v20.2.4',
        layers: [ceph],
        config: {},
        from: 'Ceph 18.2 of Debian 13',
      });
      await putImage(out, {
        name: 'docker.io/rook/ceph:v1.20.6',
        layers: [ceph, layerOf([await program('usr/local/bin/rook', join(of(operator), 'rook'))])],
        config: { Entrypoint: ['/usr/local/bin/rook'], User: '2016', Env: ['ROOK_CSI_DISABLE_DRIVER=true'] },
        from: `Rook ${ROOK.version}`,
      });
      const base = await debianBase(of(debian), scratch);
      const name = 'local-path-provisioner';
      await putImage(out, {
        name: `docker.io/rancher/${name}:v${LOCAL_PATH.version}`,
        layers: [base, layerOf([await program(`usr/bin/${name}`, join(of(provisioner), name))])],
        config: { Cmd: [name] },
        from: provisioner.title,
      });
    },
  };
}
