import type { Loaded } from '../../config/load.ts';
import { withDefaults } from '../../config/lock/defaults.ts';
import { lockedFor } from '../../config/lock/lock.ts';
import { pathFrom } from '../../config/text/file.ts';
import type { Cluster, Node } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import type { Lock } from '../../model/lock.ts';
import { Problem } from '../../model/problem.ts';
import { withFingerprints } from '../../model/signing-key.ts';
import { isToUpgrade } from '../../model/upgrade.ts';
import type { Outside } from '../../run/kubeconfig.ts';
import type { Site } from '../../run/survey.ts';
import type { Host } from '../../ssh/host.ts';
import { localHost } from '../../ssh/local.ts';
import { resolveRoute } from '../../ssh/resolve.ts';
import type { Target } from '../../ssh/target.ts';
import { connection, sshFunction } from './connection.ts';

/** How to reach the hosts of a lab. */
interface LabAccess {
  readonly config: string;
  /** The network namespace for commands of the operator. */
  readonly namespace: string;
  /** The port on 127.0.0.1 that is forwarded to a port of a lab host, if there is one. */
  readonly forwardedPort: (address: string, port: number) => Promise<number | undefined>;
}

async function labAccess(cluster: Cluster): Promise<LabAccess | undefined> {
  if (cluster.lab === undefined) return undefined;
  const { requireLab } = await import('../../lab/lab.ts');
  const lab = await requireLab(cluster.lab);
  return {
    config: lab.sshConfig,
    namespace: lab.operatorNamespace,
    forwardedPort: async (address, port) =>
      (await import('../../lab/forward.ts')).forwardedPort(lab, address, port),
  };
}

/** How to reach a node. */
export function targetOf(node: Node, loaded: Pick<Loaded, 'cluster' | 'file'>, labConfig?: string): Target {
  const { ssh } = loaded.cluster;
  const from = (path: string): string => pathFrom(loaded.file, path);
  const config = ssh.config === undefined ? labConfig : from(ssh.config);
  return {
    name: node.name,
    address: node.address,
    ...(ssh.user === undefined ? {} : { user: ssh.user }),
    ...(ssh.port === undefined ? {} : { port: ssh.port }),
    ...(config === undefined ? {} : { config }),
    ...(ssh.identityFile === undefined ? {} : { identityFile: from(ssh.identityFile) }),
    ...(node.hostKey === undefined ? {} : { hostKey: node.hostKey }),
  };
}

/** How to reach all nodes, in their order. */
export async function targets(loaded: Pick<Loaded, 'cluster' | 'file'>): Promise<readonly Target[]> {
  const access = await labAccess(loaded.cluster);
  return loaded.cluster.nodes.map((node) => targetOf(node, loaded, access?.config));
}

/**
 * The address of a node's API server from outside the cluster. For a lab host, this is a forwarded port of this machine. Otherwise it is
 * the virtual address if there is one, or the address that ssh connects to. Behind a jump host it is the internalAddress, if set.
 * @throws Problem `lab/forward` if nothing listens on the forwarded port.
 */
export async function outsideAddress(loaded: Loaded, node: Node): Promise<Outside> {
  const { cluster } = loaded;
  const access = await labAccess(cluster);
  const { hostname, jumps, proxyCommand } = await resolveRoute(targetOf(node, loaded, access?.config));
  const { apiPort } = await import('../../steps/base/node.ts');
  const port = await access?.forwardedPort(hostname, apiPort(cluster));
  if (port !== undefined) return { address: '127.0.0.1', port };
  if (cluster.endpoint.virtual !== undefined) return { address: cluster.endpoint.virtual.address };
  const isDirect = jumps.length === 0 && proxyCommand === undefined;
  return { address: isDirect ? hostname : (node.internalAddress ?? hostname) };
}

/**
 * The present lock, if an upgrade to its version has not reached all nodes. That upgrade is completed before the next one begins.
 */
function unfinishedLock({ cluster, held }: Loaded, facts: Readonly<Record<string, Facts>>): Lock | undefined {
  if (held === undefined || !Object.values(facts).some((host) => isToUpgrade(host, held))) return undefined;
  return lockedFor({ ...cluster, kubernetes: held.kubernetes }, held);
}

/**
 * Connects to the hosts of a cluster, runs `work`, and always closes the connections. It connects at once, so check everything that
 * needs no host before.
 * @throws Problem `lab/none` if cluster.yaml names a lab that does not exist, and all errors of `work`.
 */
export async function withSite<T>(loaded: Loaded, work: (site: Site) => Promise<T>): Promise<T> {
  const { cluster, source, held } = loaded;
  const lock = loaded.isRenewed === true ? undefined : loaded.lock;
  const access = await labAccess(cluster);
  const all = cluster.nodes.map((node) => targetOf(node, loaded, access?.config));
  const hosts = new Map<string, Host>(all.map((target) => [target.name, connection(target, cluster)]));
  // Connecting takes longest, so it starts before the steps are loaded.
  for (const host of hosts.values()) host.open?.();
  const [{ PHASES }, { resolve }, { resolveNetwork }, { secretsOf }, { knownFacts: memoryOf }] =
    await Promise.all([
      import('../../steps/phases.ts'),
      import('../../config/lock/resolve.ts'),
      import('../../config/lock/network.ts'),
      import('./secrets.ts'),
      import('../../run/memory.ts'),
    ]);
  const memory = memoryOf(cluster.name, process.env);
  const operator = localHost({
    ...(access === undefined ? {} : { namespace: access.namespace }),
    before: () => sshFunction(all),
  });
  const site: Site = {
    cluster,
    source,
    ...(lock === undefined ? {} : { lock }),
    hosts,
    operator,
    phases: PHASES,
    memory,
    secret: secretsOf(loaded),
    resolve: (cluster, facts, known) => {
      const files = Object.values(facts).flatMap(({ signingKeys = {} }) => Object.values(signingKeys));
      // A saved plan keeps the lock that the user reviewed.
      if (known !== undefined)
        return known === lock ? withDefaults(withFingerprints(known, files), held, facts) : known;
      const unfinished = unfinishedLock(loaded, facts);
      if (unfinished !== undefined) return withFingerprints(unfinished, files);
      const { available = {}, keys = {} } = Object.values(facts)[0] ?? {};
      const packages = resolve(
        cluster,
        available,
        keys,
        held && withFingerprints(held, files),
        loaded.isRenewed,
      );
      if (packages instanceof Problem) throw packages;
      const network = resolveNetwork(cluster, facts, held?.network);
      const addons = {
        ...(held?.addons && { addons: held.addons }),
        ...(held?.cephSize && { cephSize: held.cephSize }),
      };
      if (!('field' in network)) return withDefaults({ ...packages, network, ...addons }, held, facts);
      const { field, ...said } = network;
      throw new Problem({
        code: `network/${field}`,
        exit: 2,
        ...said,
        where: loaded.place(['network', field]),
      });
    },
  };
  try {
    return await work(site);
  } finally {
    await Promise.all([...hosts.values(), operator].map((host) => host.close()));
  }
}
