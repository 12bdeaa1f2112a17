import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { StorageStatus } from '../../../src/model/storage.ts';
import { desk, freshLab, landfall, put, wellOnHost } from '../harness.ts';
import { setPlatform } from '../https/thread.ts';
import { eventually } from '../live.ts';
import type { WebCluster } from '../upgrading.ts';

/** Hosts with two empty disks each, and their cluster.yaml. */
export type Site = WebCluster;

export const MINUTES = 60_000;

const beside = (name: string): string => readFileSync(new URL(name, import.meta.url), 'utf8');

/** The stable path of a lab disk, by its serial number: `worker-0-1`. */
export const byId = (serial: string): string => `/dev/disk/by-id/lab-${serial}`;

/** Creates the hosts, but no cluster. */
export async function storageSite(name: string, hosts: readonly string[]): Promise<Site> {
  const lab = await freshLab(name, hosts, { dataDisks: 2 });
  const place = desk();
  const nodes = lab.hosts.map(
    (host, i) =>
      `  - { name: ${host.name}, role: ${i === 0 ? 'control-plane' : 'worker'}, address: ${host.address}, workloads: true }\n`,
  );
  const more =
    'host: { reboot: when-needed }\nfirewall: { mode: enforce }\nupgrade: { mayInterrupt: [default/diary] }';
  put(
    place,
    'cluster.yaml',
    `apiVersion: landfall/v1\nkind: Cluster\nname: ${name}\nkubernetes: "1.36"\nlab: ${name}\n${more}\nnodes:\n${nodes.join('')}`,
  );
  return {
    lab,
    place,
    kube: (words) => wellOnHost(lab, 'cp-0', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`),
  };
}

/** Gives Ceph one disk on each of these nodes, with the stand-in for its CSI drivers. */
export function setCeph({ place }: Site, serials: Readonly<Record<string, string>>): void {
  put(place, 'stand-in.yaml', beside('stand-in.yaml'));
  const provisioner = (driver: string): object => ({
    name: `stand-in-${driver}`,
    namespace: 'rook-ceph',
    repository: 'oci://ghcr.io/rancher/local-path-provisioner/charts',
    chart: 'local-path-provisioner',
    version: '0.0.37',
    values: {
      storageClass: { create: false, provisionerName: `rook-ceph.${driver}.csi.ceph.com` },
      configmap: { name: `stand-in-${driver}` },
      nodePathMap: [],
      sharedFileSystemPath: '/mnt/ceph',
      helperImage: { tag: '1.37.0' },
      health: { enabled: false },
      nodeSelector: { 'kubernetes.io/hostname': 'cp-0' },
    },
  });
  setPlatform(place, {
    storage: {
      engine: 'rook-ceph',
      disks: Object.fromEntries(Object.entries(serials).map(([node, serial]) => [node, [byId(serial)]])),
    },
    addons: {
      'rook-ceph': { values: { 'ceph-csi-operator': { controllerManager: { replicas: 0 } } } },
      // Debian's build has a relative path here.
      'rook-ceph-cluster': {
        values: {
          cephClusterSpec: {
            cephConfig: { osd: { osd_class_dir: '/usr/lib/x86_64-linux-gnu/rados-classes' } },
          },
        },
      },
    },
    charts: ['rbd', 'cephfs'].map(provisioner),
    manifests: ['stand-in.yaml'],
  });
}

/** Runs the command `ceph` in the cluster. */
export const ceph = ({ kube }: Site, words: string): Promise<string> =>
  kube(`-n rook-ceph exec deploy/rook-ceph-tools -- timeout 30 ceph ${words}`);

/** Waits until a text matches. Failures to get it count as no match. */
export function awaitText(read: () => Promise<string>, pattern: RegExp): Promise<string> {
  return eventually(
    String(pattern),
    () =>
      read().then(
        (text) => (pattern.test(text) ? text : undefined),
        () => undefined,
      ),
    6 * MINUTES,
  );
}

/** Waits until Ceph itself reports this many OSDs, three monitors, and all copies. */
export async function awaitCopies(site: Site, osds = 3): Promise<void> {
  await awaitText(() => ceph(site, 'osd stat'), new RegExp(`^${osds} osds: ${osds} up .* ${osds} in`));
  await awaitText(() => ceph(site, 'pg stat'), /^(\d+) pgs: \1 active\+clean;/);
  await awaitText(() => ceph(site, 'mon stat'), /quorum 0,1,2 /);
}

/** What `landfall status` says about the storage. */
export async function storageStatus({ place }: Site): Promise<StorageStatus | undefined> {
  const { stdout } = await landfall(place, 'status', '--json', '--only', 'clock');
  return (JSON.parse(stdout) as { storage: readonly StorageStatus[] }).storage[0];
}

/** Starts the pod of diary.yaml, and returns its first lines. */
export async function startDiary({ kube }: Site): Promise<string> {
  await kube(`apply -f - <<'END'\n${beside('diary.yaml')}\nEND`);
  return await awaitText(() => kube('logs deploy/diary'), / 10\n/);
}

/** Fails unless the volume begins with these lines. */
export async function expectDiary({ kube }: Site, lines: string): Promise<void> {
  const text = await awaitText(() => kube('exec deploy/diary -- timeout 20 cat /data/diary'), /./);
  expect(text.slice(0, lines.length)).toBe(lines);
}
