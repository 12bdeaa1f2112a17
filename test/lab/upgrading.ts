import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../../src/lab/spec.ts';
import type { RunEvent } from '../../src/run/event.ts';
import { type Desk, desk, freshLab, put, well, wellOnHost } from './harness.ts';
import { WEB } from './visitor.ts';

/** A cluster in a lab, with a web server of two pods. */
export interface WebCluster {
  readonly lab: Lab;
  readonly place: Desk;
  /** Runs kubectl on cp-0. */
  readonly kube: (words: string) => Promise<string>;
}

/** Creates a cluster of one control plane and workers. All its nodes run workloads. @param prepare runs before the first apply. */
export async function webCluster(
  name: string,
  workers: number,
  kubernetes: string,
  more = '',
  prepare: (made: Pick<WebCluster, 'lab' | 'place'>) => Promise<unknown> = () => Promise.resolve(),
): Promise<WebCluster> {
  const lab = await freshLab(name, ['cp-0', ...Array.from({ length: workers }, (_, i) => `worker-${i}`)]);
  const place = desk();
  const nodes = lab.hosts.map(
    (host, i) =>
      `  - { name: ${host.name}, role: ${i === 0 ? 'control-plane' : 'worker'}, address: ${host.address}, workloads: true }\n`,
  );
  put(
    place,
    'cluster.yaml',
    `apiVersion: landfall/v1\nkind: Cluster\nname: ${name}\nkubernetes: "${kubernetes}" # by the sea\nlab: ${name}\n${more}nodes:\n${nodes.join('')}`,
  );
  await prepare({ lab, place });
  await well(place, 'apply', '--yes', '--no-proof');
  const kube = (words: string): Promise<string> =>
    wellOnHost(lab, 'cp-0', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);
  await startWeb({ kube });
  return { lab, place, kube };
}

/** Starts the web server, and waits for its pods. */
export async function startWeb({ kube }: Pick<WebCluster, 'kube'>): Promise<void> {
  await kube(`apply -f - <<'END'\n${WEB.text}\nEND`);
  await kube('rollout status deployment/web --timeout=180s');
}

/** The version of each node in the order of their names, with `true` after that of a cordoned node. */
export async function nodeVersions({ kube }: Pick<WebCluster, 'kube'>): Promise<readonly string[]> {
  const path = '{range .items[*]}{.status.nodeInfo.kubeletVersion}{.spec.unschedulable} {end}';
  return (await kube(`get nodes -o 'jsonpath=${path}'`)).trim().split(' ');
}

/** The texts of cluster.yaml and landfall.lock. */
export const filesOf = ({ dir }: Desk): readonly string[] =>
  ['cluster.yaml', 'landfall.lock'].map((name) => readFileSync(join(dir, name), 'utf8'));

/** The steps that have changed something, in order, as `HOST STEP`. */
export const madeIn = (all: readonly RunEvent[]): readonly string[] =>
  all.flatMap((e) => (e.is === 'step' && e.state === 'made' ? [`${e.host} ${e.step}`] : []));

/** A stand-in for a faulty release: the kubelet of this version does not start on the host. */
export const rejectKubelet = (lab: Lab, host: string, version: string): Promise<string> =>
  wellOnHost(
    lab,
    host,
    `mkdir -p /etc/systemd/system/kubelet.service.d
printf '%s\\n' '[Service]' 'ExecStartPre=/bin/sh -c "! kubelet --version | grep -F ${version}"' >/etc/systemd/system/kubelet.service.d/50-test.conf
systemctl daemon-reload`,
  );

/** Reverts {@link rejectKubelet}. */
export const acceptKubelet = (lab: Lab, host: string): Promise<string> =>
  wellOnHost(lab, host, 'rm /etc/systemd/system/kubelet.service.d/50-test.conf; systemctl daemon-reload');
