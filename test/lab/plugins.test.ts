import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { lockText } from '../../src/config/lock/text.ts';
import { labDown } from '../../src/lab/down.ts';
import type { Lab } from '../../src/lab/spec.ts';
import type { Lock } from '../../src/model/lock.ts';
import { calicoFile, PLUGINS } from '../../src/model/plugin-release.ts';
import type { Plan } from '../../src/plan/plan.ts';
import { pluginClues } from '../../src/steps/network/clues.ts';
import { clusterYaml, type Desk, desk, events, landfall, onHost, put, well, wellOnHost } from './harness.ts';
import { preparedDisk, preparedLab } from './prepared.ts';
import { depotWithPlugins, type OwnDepot } from './upstream-files.ts';

/*
 * A control plane without a network plugin, and what Landfall applies for Calico and Cilium. The definitions are upstream's, and a real API
 * server checks every field. The programs of both plugins are not available here, so none of their pods runs.
 */

const NAME = 'test-plugins';
const CONTROL_PLANE = ['preflight', 'prepare', 'kernel', 'packages', 'runtime', 'control-plane'];
const CALICO = [
  'network/one-plugin',
  'network/calico-crds-file',
  'network/calico-operator-file',
  'network/calico-crds',
  'network/calico-operator',
  'network/calico',
];
const CILIUM = [
  'network/one-plugin',
  'network/helm',
  'network/cilium-chart',
  'network/cilium-values',
  'network/cilium',
];

let lab: Lab;
let place: Desk;
let depot: OwnDepot;
const own = process.env['LANDFALL_DEPOT'];

const only = (steps: readonly string[]): readonly string[] => steps.flatMap((step) => ['--only', step]);
const kube = (words: string): Promise<string> =>
  wellOnHost(lab, 'cp-0', `kubectl --kubeconfig=/etc/kubernetes/admin.conf ${words}`);
const apply = (steps: readonly string[]) =>
  landfall(place, 'apply', '--yes', '--json', '--no-proof', ...only(steps));

/** Writes cluster.yaml with this network, and a landfall.lock with the checksums of the files in the depot. */
async function wish(network: Readonly<Record<string, string | number>>): Promise<void> {
  const lines = Object.entries(network).map(([key, value]) => `  ${key}: ${value}\n`);
  put(place, 'cluster.yaml', clusterYaml(lab, `network:\n${lines.join('')}`));
  rmSync(join(place.dir, 'landfall.lock'), { force: true });
  const { lock } = JSON.parse((await well(place, 'plan', '--json', ...only(['preflight']))).stdout) as {
    lock: Lock;
  };
  // The depot has the files of the oldest release of Calico.
  const release = { ...lock.network, ...(network['plugin'] === 'calico' && PLUGINS.calico.releases[0]) };
  const files = Object.fromEntries(
    Object.entries(release.files).map(([url, sum]) => [url, depot.sums[url] ?? sum]),
  );
  put(place, 'landfall.lock', lockText({ ...lock, network: { ...release, files } }));
}

async function made(steps: readonly string[]): Promise<readonly string[]> {
  const ended = await apply(steps);
  expect([ended.status, ended.stderr]).toEqual([0, '']);
  return events(ended).flatMap((e) => (e.is === 'step' && e.state === 'made' ? [e.step] : []));
}

async function reading(step: string): Promise<string> {
  const plan = JSON.parse((await well(place, 'plan', '--json', ...only([step]))).stdout) as Plan;
  return plan.hosts[0]?.findings[0]?.reading ?? '';
}

beforeAll(async () => {
  await preparedDisk(); // Before LANDFALL_DEPOT changes: it needs the shared depot.
  depot = depotWithPlugins();
  process.env['LANDFALL_DEPOT'] = depot.folder;
  place = desk();
  lab = await preparedLab(NAME);
  await wish({ plugin: 'calico' });
  await made(CONTROL_PLANE);
});

afterAll(async () => {
  await labDown(NAME, () => undefined);
  if (own === undefined) delete process.env['LANDFALL_DEPOT'];
  else process.env['LANDFALL_DEPOT'] = own;
  rmSync(depot.folder, { recursive: true, force: true });
});

describe('a node without a network plugin', () => {
  it('plan explains why the node is not ready', async () => {
    const words = await reading('network/nodes-ready');
    const clue = pluginClues('calico').find(({ match }) =>
      words.split('\n').some((line) => match.test(line)),
    );
    expect([words, clue?.diagnosis]).toEqual([expect.stringContaining('cp-0: '), 'H37']);
  });
});

describe('Calico', () => {
  const operator = calicoFile(PLUGINS.calico.releases[0].version, 'tigera-operator.yaml');

  it('apply refuses a file that differs from the one in landfall.lock', async () => {
    depot.serve(operator, 'kind: Namespace\n');
    const ended = await landfall(place, 'apply', '--yes', '--no-proof', ...only(CALICO));
    expect([ended.status, ended.stderr]).toEqual([
      1,
      expect.stringContaining('not the one in landfall.lock'),
    ]);
    expect(await kube('get namespaces -o name')).not.toContain('tigera');
    expect((await onHost(lab, 'cp-0', 'ls -A /var/lib/landfall/upstream')).stdout).toBe('calico-crds.yaml\n');
  });

  it('the API server accepts its resources, and a second apply changes nothing', async () => {
    depot.restore();
    expect(await made(CALICO)).toEqual(CALICO.slice(2));
    expect(await made(CALICO)).toEqual([]);
    const { spec } = parse(await kube('get installations.operator.tigera.io default -o yaml')) as {
      spec: object;
    };
    expect(spec).toMatchObject({
      calicoNetwork: {
        bgp: 'Disabled',
        mtu: 1450,
        linuxDataplane: 'Nftables',
        ipPools: [{ encapsulation: 'VXLAN' }],
      },
    });
  });

  it("apply keeps the fields that Calico's operator adds", async () => {
    await kube(
      `patch installations.operator.tigera.io default --type=merge -p '{"spec":{"cni":{"type":"Calico"},"calicoNetwork":{"multiInterfaceMode":"None"}}}'`,
    );
    expect(await made(CALICO)).toEqual([]);
  });

  it('plan refuses an MTU that the device of the host cannot carry', async () => {
    put(place, 'cluster.yaml', clusterYaml(lab, 'network:\n  plugin: calico\n  mtu: 1500\n'));
    const ended = await landfall(place, 'plan');
    expect([ended.status, ended.stderr]).toEqual([2, expect.stringContaining('error[network/mtu]')]);
    expect(ended.stderr).toMatch(/cluster\.yaml:\d+[^]*mtu: 1500[^]*mtu: 1450/);
  });

  it.each(['cross-subnet', 'none'])('apply works with encapsulation %s', async (encapsulation) => {
    await wish({ plugin: 'calico', encapsulation, mtu: 1400 });
    expect(await made(CALICO)).toEqual(['network/calico']);
  });

  it('the API server refuses a value that Calico does not know', async () => {
    const ended = await onHost(
      lab,
      'cp-0',
      `kubectl --kubeconfig=/etc/kubernetes/admin.conf get installations.operator.tigera.io default -o yaml |
        sed 's/encapsulation: None/encapsulation: Nowhere/' | kubectl --kubeconfig=/etc/kubernetes/admin.conf replace --dry-run=server -f -`,
    );
    expect([ended.status, ended.stderr]).toEqual([
      1,
      expect.stringContaining('Unsupported value: "Nowhere"'),
    ]);
  });
});

describe('Cilium', () => {
  it('the API server accepts the resources of its chart, and a second apply changes nothing', async () => {
    await wish({ plugin: 'cilium' });
    expect(await made(CILIUM)).toEqual(CILIUM.slice(1));
    expect(await made(CILIUM)).toEqual([]);
    const { data } = parse(await kube('-n kube-system get configmap cilium-config -o yaml')) as {
      data: Readonly<Record<string, string>>;
    };
    expect(data).toMatchObject({ 'routing-mode': 'tunnel', mtu: '1500', 'kube-proxy-replacement': 'false' });
    expect(data).not.toHaveProperty('hubble-listen-address');
  });

  it('plan reports a kube-proxy that Cilium must not replace', async () => {
    await wish({ plugin: 'cilium', kubeProxy: 'replace' });
    expect(await reading('network/no-kube-proxy')).toBe('kube-proxy is there');
  });

  it('apply refuses to replace it with another plugin', async () => {
    await wish({ plugin: 'flannel' });
    const ended = await landfall(
      place,
      'apply',
      '--yes',
      '--no-proof',
      ...only(['network/one-plugin', 'network/flannel']),
    );
    expect([ended.status, ended.stderr]).toEqual([1, expect.stringContaining('the cluster has cilium')]);
    expect(await kube('get namespaces -o name')).not.toContain('flannel');
  });
});

describe('reset', () => {
  /** Creates by hand what plugins leave in the kernel, and beside each something similar that belongs to the host. */
  const PLANT = `
ip link add vxlan.calico type vxlan id 4096 dstport 4789
ip link add cali12345678901 type veth peer name planted0
ip link add cilium_host type veth peer name cilium_net
ip link add lxcbr0 type bridge
ip route add blackhole 10.244.99.0/26 proto 80
ip route add blackhole 10.77.99.0/26 proto 80
ip rule add pref 9 fwmark 0x200/0xf00 lookup 2004
ip route add local default dev lo table 2004
ip rule add pref 100 lookup local
ip rule del pref 0 lookup local
nft add table ip calico
nft add table arp calico-arp
nft add table ip hand
mkdir -p /var/lib/calico /run/cilium && echo cp-0 >/var/lib/calico/nodename`;
  const SEEN = `
ip -o link show | awk '{ sub(/[:@].*/, "", $2); print "link", $2 }' | grep -v -e ' lo$' -e ' eth0$' || :
ip route show | sed -n 's/^blackhole \\([^ ]*\\).*/route \\1/p'
ip rule show | sed 's/\\t/ /g'
ip route show table 2004 2>/dev/null || :
ls -d /var/lib/calico /run/cilium /var/lib/landfall 2>/dev/null || :`;

  it('removes what each plugin leaves in the kernel, and nothing that only looks similar', async () => {
    await wellOnHost(lab, 'cp-0', PLANT);
    await well(place, 'reset', '--cluster', NAME, '--yes');
    expect((await wellOnHost(lab, 'cp-0', SEEN)).trim().split('\n')).toEqual([
      'link lxcbr0',
      'route 10.77.99.0/26',
      '0: from all lookup local',
      '32766: from all lookup main',
      '32767: from all lookup default',
    ]);
    // reset has removed nft from the host, so read its tables from outside.
    const tables = execFileSync('nsenter', [
      `--net=/run/netns/landfall.${NAME}.host.cp-0`,
      'nft',
      'list',
      'tables',
    ]);
    expect(tables.toString()).toBe('table ip hand\n');
  });
});
