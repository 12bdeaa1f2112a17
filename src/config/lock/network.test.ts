import { describe, expect, it } from 'vitest';
import { FACTS } from '../../../test/report/sample.ts';
import { HARBOUR, harbourWith } from '../../../test/steps/scene.ts';
import type { Cluster, Node } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import type { NetworkLock } from '../../model/lock.ts';
import { PLUGINS } from '../../model/plugin-release.ts';
import { SUPPORTED_MINORS } from '../../model/version.ts';
import { lockedFor, parseLock } from './lock.ts';
import { lockedNetwork, resolveNetwork } from './network.ts';
import { asText } from '../text/text.ts';

const facts = { 'cp-0': FACTS };

function resolved(
  cluster: Cluster,
  of: Readonly<Record<string, Facts>> = facts,
  held?: NetworkLock,
): NetworkLock {
  const found = resolveNetwork(cluster, of, held);
  if ('field' in found) throw new Error(found.summary);
  return found;
}

describe('choosing the network', () => {
  it('chooses nothing without a plugin, and otherwise the release of the plugin', () => {
    expect(resolved(harbourWith({ plugin: 'none' }))).toEqual({ plugin: 'none', files: {}, images: [] });
    for (const plugin of ['flannel', 'calico', 'cilium'] as const) {
      const { encapsulations, releases } = PLUGINS[plugin];
      const { version, files, images } = releases.at(-1) ?? releases[0];
      const lock = resolved(harbourWith({ plugin }));
      expect(lock).toMatchObject({ plugin, version, files, images, mtu: 1450 });
      expect(encapsulations).toContain(lock.encapsulation);
    }
  });
  it('records the checksum of every downloaded file, over https and from one release', () => {
    for (const { version, files } of Object.values(PLUGINS).flatMap(({ releases }) => releases)) {
      for (const [url, sum] of Object.entries(files)) {
        expect(url).toMatch(/^https:\/\//);
        expect(url.includes('helm-v') || url.includes(version)).toBe(true);
        expect(sum).toMatch(/^[0-9a-f]{64}$/);
      }
    }
  });
  it('chooses a release of Calico that supports the Kubernetes minor version', () => {
    const versions = SUPPORTED_MINORS.map(
      (minor) => resolved({ ...harbourWith({ plugin: 'calico' }), kubernetes: `1.${minor}` }).version,
    );
    expect(versions).toEqual(['3.32.1', '3.33.0', '3.33.0']);
  });
  it('uses the network device with the address that the other nodes use', () => {
    const node: Node = {
      name: 'cp-0',
      role: 'control-plane',
      address: 'gate',
      internalAddress: '10.9.0.1',
      workloads: true,
    };
    const two = {
      'cp-0': {
        ...FACTS,
        addresses: [...FACTS.addresses, { device: 'bond0', address: '10.9.0.1', prefix: 24 }],
        links: [...FACTS.links, { device: 'bond0', mac: '', mtu: 9000 }],
      },
    };
    expect(resolved({ ...HARBOUR, nodes: [node] }, two)).toMatchObject({ mtu: 8950 });
    expect(resolved(HARBOUR, two)).toMatchObject({ mtu: 1450 });
  });
  it('uses the settings in cluster.yaml, and rejects those that cannot work', () => {
    expect(resolved(harbourWith({ encapsulation: 'none', mtu: 1400 }))).toMatchObject({
      encapsulation: 'none',
      mtu: 1400,
    });
    expect(resolveNetwork(harbourWith({ mtu: 1500 }), facts, undefined)).toMatchObject({ field: 'mtu' });
  });
});

describe('the network in a lock', () => {
  const calico = harbourWith({ plugin: 'calico' });
  const held = { ...resolved(calico), version: '3.30.0', encapsulation: 'vxlan', mtu: 1400 } as const;

  it('is kept while it matches cluster.yaml, even if there is something newer', () => {
    expect(lockedNetwork(calico, held)).toBe(held);
    expect(lockedNetwork(harbourWith({ plugin: 'calico', mtu: 1400 }), held)).toBe(held);
    expect(lockedNetwork(harbourWith({ plugin: 'calico', mtu: 1350 }), held)).toBeUndefined();
    expect(lockedNetwork(HARBOUR, held)).toBeUndefined();
    expect(lockedNetwork(calico, undefined)).toBeUndefined();
    expect(lockedNetwork(calico, { plugin: 'calico', files: {}, images: [] })).toBeUndefined();
  });
  it('changes only the settings that differ, and keeps the release and the encapsulation', () => {
    expect(resolved(harbourWith({ plugin: 'calico', mtu: 1350 }), facts, held)).toEqual({
      ...held,
      mtu: 1350,
    });
    expect(
      resolved(harbourWith({ plugin: 'calico', encapsulation: 'cross-subnet' }), facts, held),
    ).toMatchObject({
      version: '3.30.0',
      encapsulation: 'cross-subnet',
    });
  });
  it('is found again from the files on the hosts when the lock was lost', () => {
    const [{ version, files }] = PLUGINS.calico.releases;
    expect(resolved(calico, { 'cp-0': { ...FACTS, pluginFiles: Object.values(files) } })).toMatchObject({
      version,
      files,
    });
  });
  it('is replaced with another plugin', () =>
    expect(resolved(HARBOUR, facts, held)).toEqual(resolved(HARBOUR)));

  it('changes with the Kubernetes minor version only if the release does not support it', () => {
    const old = {
      ...resolved({ ...calico, kubernetes: '1.35' }),
      encapsulation: 'vxlan',
      mtu: 1400,
    } as const;
    const newer = { ...calico, kubernetes: '1.37.2' };
    expect(lockedNetwork({ ...calico, kubernetes: '1.35' }, old)).toBe(old);
    expect(lockedNetwork(newer, old)).toBeUndefined();
    expect(resolved(newer, facts, old)).toMatchObject({
      version: '3.33.0',
      encapsulation: 'vxlan',
      images: expect.arrayContaining(['quay.io/calico/calico:v3.33.0']) as unknown,
    });
    expect(lockedNetwork(newer, held)).toBe(held);
  });
});

/** From the first version of Landfall that installed Calico. */
const FIRST_CALICO = `# What the words of cluster.yaml resolved to, written by landfall: package versions, the sums of the
# repositories' signing keys, the network plugin, image digests. Keep it in git beside cluster.yaml: with it, the
# same file makes the same cluster next year and on a colleague's machine. It is not for editing; git restores it.
apiVersion: "landfall/v1"
kind: "Lock"
kubernetes: "1.36.3"
packages:
  kubeadm: "1.36.3-1.1"
  kubelet: "1.36.3-1.1"
  kubectl: "1.36.3-1.1"
  cri-tools: "1.36.0-1.1"
  kubernetes-cni: "1.9.0-1.1"
  cri-o: "1.36.1-1.1"
keys:
  kubernetes: "${'a'.repeat(64)}"
  crio: "${'b'.repeat(64)}"
network:
  plugin: "calico"
  version: "3.32.1"
  encapsulation: "cross-subnet"
  mtu: 1450
  files:
    https://raw.githubusercontent.com/projectcalico/calico/v3.32.1/manifests/tigera-operator.yaml: "f18e073794207d372606bc3ea6f8fd73972f86d6828f4ba666dfe0d4aa8ab07f"
    https://raw.githubusercontent.com/projectcalico/calico/v3.32.1/manifests/v1_crd_projectcalico_org.yaml: "192f8b2d934ef24b62e86b7e1a6e1762d1c8af26a916f78057bc13fa5ed60f71"
  images:
    - "quay.io/tigera/operator:v1.42.3"
    - "quay.io/calico/node:v3.32.1"
    - "quay.io/calico/cni:v3.32.1"
    - "quay.io/calico/typha:v3.32.1"
    - "quay.io/calico/kube-controllers:v3.32.1"
    - "quay.io/calico/apiserver:v3.32.1"
images: {}
`;

describe('a lock that an earlier version wrote for Calico', () => {
  const { lock } = parseLock(asText('landfall.lock', FIRST_CALICO));
  const calico = harbourWith({ plugin: 'calico' });

  it('keeps its release and the checksums of its files', () => {
    const manifests = 'https://raw.githubusercontent.com/projectcalico/calico/v3.32.1/manifests';
    const network = lockedFor(calico, lock)?.network;
    expect(network).toEqual(lock.network);
    expect([network?.version, network?.files]).toEqual([
      '3.32.1',
      {
        [`${manifests}/tigera-operator.yaml`]:
          'f18e073794207d372606bc3ea6f8fd73972f86d6828f4ba666dfe0d4aa8ab07f',
        [`${manifests}/v1_crd_projectcalico_org.yaml`]:
          '192f8b2d934ef24b62e86b7e1a6e1762d1c8af26a916f78057bc13fa5ed60f71',
      },
    ]);
    expect(resolved(calico, facts, lock.network)).toEqual(lock.network);
  });
});
