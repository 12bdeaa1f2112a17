import type { Cluster, Node } from '../../model/cluster.ts';
import type { Facts } from '../../model/facts.ts';
import { clusterAddress } from '../../model/member.ts';
import { Problem } from '../../model/problem.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from './phase.ts';
import type { Probe } from './step.ts';

/**
 * The address at which other nodes reach a node: the one in cluster.yaml, else the source address of the host's default route.
 * @throws Problem `node/no-address` when neither is known.
 */
export function nodeAddress(node: Node, facts: Facts | undefined): string {
  const address = clusterAddress(node, facts);
  if (address !== undefined) return address;
  throw new Problem({
    code: 'node/no-address',
    host: node.name,
    summary: `${node.name} has no default route`,
    why: 'Landfall takes the address of a node from its default route. Without that route, the network plugin does not start either, and no Service can be reached',
    try: `on ${node.name}: ip route add default via GATEWAY or, without a gateway, ip route add default dev DEVICE; add the same route to the network configuration of the host`,
    exit: 2,
  });
}

/** Where steps run, as the first part of their ids: on the first control plane, or on one that joins. */
export type StepGroup = 'control-plane' | 'join';

/**
 * The port of the node's own API server. Where Landfall manages the name of the endpoint, the name leads directly to the node, so both have
 * the same port. With an external load balancer, the port of the endpoint is the port of the balancer.
 */
export function apiPort(cluster: Cluster): number {
  const { kept, port, virtual } = cluster.endpoint;
  return kept && virtual?.balance !== true ? port : 6443;
}

/**
 * `kubectl` on a node, with short timeouts: five seconds for each request, and `limit` seconds in all. On a control plane it uses the API
 * server of that node, so it works while a load balancer or a name does not. A worker has no API server, and only the credentials of its
 * kubelet.
 */
export function kubectl(
  { cluster, node, facts }: Pick<Scene, 'cluster' | 'node' | 'facts'>,
  limit = 30,
): Shell {
  if (node.role === 'worker') {
    return sh`timeout ${limit} kubectl --kubeconfig=/etc/kubernetes/kubelet.conf --request-timeout=5s --cache-dir=/run/landfall-kubectl`;
  }
  const server = `https://${nodeAddress(node, facts)}:${apiPort(cluster)}`;
  return sh`timeout ${limit} kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=${server} --request-timeout=5s --cache-dir=/run/landfall-kubectl`;
}

/**
 * Prints `ok` when the API server is ready. All other queries need this probe, so that a script waits only once for an API server that
 * hangs.
 */
export function apiProbe(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>): Probe {
  return { name: 'api', run: sh`${kubectl(scene)} get --raw /readyz` };
}

/** What `read` prints when the API server did not answer. */
export const API_NOT_ANSWERING = 'the API server does not answer';

/** A probe that queries the API server, but only when it is ready. */
export function apiQuery(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>, name: string, run: Shell): Probe {
  return { name, run, needs: { probe: apiProbe(scene), said: 'ok' } };
}

/** The nodes whose hosts answer. Checks of all nodes are limited to these. */
export function answeringNodes({ cluster, away = [] }: Pick<Scene, 'cluster' | 'away'>): readonly Node[] {
  return cluster.nodes.filter(({ name }) => !away.includes(name));
}

/** Removes the lines of nodes whose hosts do not answer from the output of {@link nodesProbe}. */
export function withoutAwayNodes({ away = [] }: Pick<Scene, 'away'>): Shell {
  return away.length === 0 ? sh`` : sh` | grep -v ${`^\\(${away.join('\\|')}\\)|`}`;
}

/** The minor version, `1.36` of `1.36.3`, as used in the addresses of the package repositories. */
export function minorOf(version: string): string {
  return version.split('.').slice(0, 2).join('.');
}

/** Whether the host belongs to a lab that allows this exception; see /etc/landfall-lab. */
export function labAllows(facts: Facts, concession: string): boolean {
  return facts.lab?.some((line) => line === concession || line.startsWith(`${concession}:`)) ?? false;
}

/** A query for objects of some kinds. When several queries are combined into one, each line begins with the `word` of its query. */
interface ObjectQuery {
  readonly word: 'node' | 'rollout' | 'namespace' | 'request';
  readonly kinds: readonly string[];
  /** jsonpath of each field. In the output, the fields are separated by `|`. */
  readonly fields: readonly string[];
}

const OBJECT_QUERIES = {
  nodes: {
    word: 'node',
    kinds: ['Node'],
    fields: [
      '{.metadata.name}',
      '{.status.addresses[?(@.type=="InternalIP")].address}',
      '{.status.nodeInfo.kubeletVersion}',
      '{.status.conditions[?(@.type=="Ready")].status}',
      '{.spec.taints[?(@.key=="node-role.kubernetes.io/control-plane")].effect}',
      '{.metadata.labels}',
      '{.status.conditions[?(@.type=="Ready")].message}',
    ],
  },
  rollouts: {
    word: 'rollout',
    kinds: ['DaemonSet', 'Deployment'],
    fields: [
      '{.metadata.namespace}/{.kind}/{.metadata.name}',
      '{.metadata.generation}',
      '{.status.observedGeneration}',
      '{.status.desiredNumberScheduled}{.status.replicas}',
      '{.status.updatedNumberScheduled}{.status.updatedReplicas}',
      '{.status.numberReady}{.status.readyReplicas}',
    ],
  },
  namespaces: {
    word: 'namespace',
    kinds: ['Namespace'],
    fields: ['{.metadata.name}', '{.metadata.deletionTimestamp}', '{.metadata.uid}'],
  },
  requests: {
    word: 'request',
    kinds: ['CertificateSigningRequest'],
    fields: ['{.spec.signerName}', '{.spec.username}', '{.status.conditions[*].type}'],
  },
} as const satisfies Readonly<Record<string, ObjectQuery>>;

/** `nodes` for `Node`, as in `kubectl get`. */
const plural = (kinds: readonly string[]): string => kinds.map((kind) => `${kind.toLowerCase()}s`).join(',');

/**
 * All object queries in one call of kubectl: starting kubectl costs more than the query itself. Prints nothing when the API server does not
 * answer.
 */
function overviewProbe(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>): Probe {
  const all = Object.values<ObjectQuery>(OBJECT_QUERIES);
  const path = all
    .flatMap(({ word, kinds, fields }) =>
      kinds.map((kind) => `{range .items[?(@.kind=="${kind}")]}${[word, ...fields].join('|')}{"\\n"}{end}`),
    )
    .join('');
  const kinds = plural(all.flatMap((one) => one.kinds));
  return apiQuery(scene, 'overview', sh`${kubectl(scene)} get ${kinds} -A -o jsonpath=${path}`);
}

function objectProbe(
  scene: Pick<Scene, 'cluster' | 'node' | 'facts'>,
  name: keyof typeof OBJECT_QUERIES,
): Probe {
  const { word, kinds, fields }: ObjectQuery = OBJECT_QUERIES[name];
  const path = `{range .items[*]}${fields.join('|')}{"\\n"}{end}`;
  const what = [plural(kinds), ...(name === 'rollouts' ? ['-A'] : [])];
  return {
    ...apiQuery(scene, name, sh`${kubectl(scene)} get ${what} -o jsonpath=${path}`),
    partOf: { probe: overviewProbe(scene), filter: sh`sed -n ${`s/^${word}|//p`}` },
  };
}

/** One line per node: `name|address|version|Ready|taint of the control plane|labels|why it is not Ready`. */
export function nodesProbe(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>): Probe {
  return objectProbe(scene, 'nodes');
}

/** One line per DaemonSet and Deployment: `namespace/Kind/name|generation|observed|wanted|updated|ready`. */
export function rolloutsProbe(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>): Probe {
  return objectProbe(scene, 'rollouts');
}

/** One line per certificate signing request: `signer|requesting user|Approved, Denied or empty`. */
export function requestsProbe(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>): Probe {
  return objectProbe(scene, 'requests');
}

/** One line per namespace: `name|time at which its deletion was requested|UID`. */
export function namespacesProbe(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>): Probe {
  return objectProbe(scene, 'namespaces');
}

/**
 * Prints the taints of all nodes in one line: `cp-0: node.kubernetes.io/not-ready;worker-0:`. From 1.36 on, the scheduler reports that a
 * taint keeps a pod from a node, but not which taint.
 */
export function printTaints(scene: Pick<Scene, 'cluster' | 'node' | 'facts'>): Shell {
  const path = `{range .items[*]}{.metadata.name}:{range .spec.taints[*]} {.key}{end}{"\\n"}{end}`;
  return sh`${kubectl(scene)} get nodes -o jsonpath=${path} | paste -sd ';'`;
}
