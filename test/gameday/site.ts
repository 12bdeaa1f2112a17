import { breakLab } from '../../src/lab/break.ts';
import { labDown } from '../../src/lab/down.ts';
import type { Lab } from '../../src/lab/spec.ts';
import type { Finding, Plan } from '../../src/plan/plan.ts';
import {
  type Desk,
  desk,
  type Ended,
  freshLab,
  landfall,
  onHost,
  put,
  said,
  well,
  wellOnHost,
} from '../lab/harness.ts';
import { eventually } from '../lab/live.ts';

/** The hosts of a game day: a cluster of five nodes, and one more host that joins and leaves. */
export const PLANES = ['cp-0', 'cp-1', 'cp-2'] as const;
export const WORKERS = ['worker-0', 'worker-1'] as const;
export const SPARE = 'worker-2';
const HOSTS = [...PLANES, ...WORKERS, SPARE] as const;

/** A real cluster of three control planes and their workers in a lab. */
export interface Site {
  readonly lab: Lab;
  readonly place: Desk;
  readonly workers: readonly string[];
  /** The virtual address of the API server. */
  readonly address: string;
  readonly addressOf: (host: string) => string;
  /** Runs kubectl on the first control plane that answers. */
  readonly kube: (words: string) => Promise<string>;
}

/** Other nodes than those of a game day, or another `landfall` that creates the cluster. */
interface Variant extends Pick<Desk, 'main'> {
  readonly nodes?: readonly string[];
  /** The hosts of the lab, if there are more than the nodes. */
  readonly hosts?: readonly string[];
  /** Flags for the apply that creates the cluster. */
  readonly flags?: readonly string[];
}

/**
 * Creates the lab and the cluster. Removes the lab if this fails.
 * @param name of both.
 * @param more lines for cluster.yaml.
 */
export async function makeSite(
  name: string,
  more = '',
  kubernetes = '1.36',
  variant: Variant = {},
): Promise<Site> {
  try {
    return await made(name, more, kubernetes, variant);
  } catch (e) {
    await labDown(name, () => undefined).catch(() => undefined);
    throw e;
  }
}

async function made(
  name: string,
  more: string,
  kubernetes: string,
  { nodes, hosts = nodes ?? HOSTS, flags = [], ...creator }: Variant,
): Promise<Site> {
  const lab = await freshLab(name, hosts);
  const members = nodes ?? [...PLANES, ...WORKERS];
  const workers = members.filter((host) => host.startsWith('worker'));
  const place = desk();
  const addressOf = (host: string): string => lab.hosts.find((one) => one.name === host)?.address ?? '';
  const address = addressOf('cp-0').replace(/\.\d+$/, '.200');
  const node = (host: string): string =>
    `  - { name: ${host}, role: ${host.startsWith('cp') ? 'control-plane' : 'worker'}, address: ${addressOf(host)} }\n`;
  put(
    place,
    'cluster.yaml',
    `apiVersion: landfall/v1\nkind: Cluster\nname: ${name}\nkubernetes: "${kubernetes}"\nlab: ${name}\nendpoint: { virtualIP: ${address} }\n${more}nodes:\n${members.map(node).join('')}`,
  );
  await well({ ...place, ...creator }, 'apply', '--yes', ...flags);
  return { lab, place, workers, address, addressOf, kube: (words) => kubectl(lab, words) };
}

/** Removes the lab with the cluster. */
export async function clearSite({ lab }: Site): Promise<void> {
  await labDown(lab.name, () => undefined);
}

async function kubectl(lab: Lab, words: string): Promise<string> {
  for (const host of PLANES) {
    const ask = `timeout 20 kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`;
    const ended = await onHost(lab, host, ask).catch(() => undefined);
    if (ended?.status === 0) return ended.stdout;
  }
  throw new Error(`no control plane answers: kubectl ${words}`);
}

/** Returns the steps that are not ok in a plan, as `HOST STEP`. */
export async function open({ place }: Site): Promise<readonly string[]> {
  const ended = await landfall(place, 'plan', '--json');
  if (ended.status !== 0) return [`plan ended with ${said(ended)}`];
  const kinds: readonly Finding['forecast'][] = ['make', 'unknown', 'wrong'];
  return (JSON.parse(ended.stdout) as Plan).hosts.flatMap(({ host, findings }) =>
    findings.filter((f) => kinds.includes(f.forecast)).map((f) => `${host} ${f.step}`),
  );
}

/**
 * Ends all faults, then runs `landfall apply` until it ends well, which means an empty plan. Returns the number of applies. @throws after three of
 * them.
 */
export async function mended(site: Site): Promise<number> {
  await breakLab(site.lab.name, { is: 'heal' });
  let ended: Ended | undefined;
  for (let tries = 1; tries <= 3; tries++) {
    ended = await landfall(site.place, 'apply', '--yes', '--no-proof');
    if (ended.status === 0) return tries;
  }
  throw new Error(`three applies after a fault do not end it\n${ended && said(ended)}\n${await open(site)}`);
}

const ETCD = '/etc/kubernetes/pki/etcd';
const MEMBERS = `crictl exec $(crictl ps -q --state Running --label io.kubernetes.container.name=etcd | head -n 1) etcdctl --endpoints=https://127.0.0.1:2379 --cacert=${ETCD}/ca.crt --cert=${ETCD}/healthcheck-client.crt --key=${ETCD}/healthcheck-client.key member list | awk -F ', ' '$6 == "false" { print $3 }' | sort`;

/** Returns the names of etcd's voting members, from the first control plane that answers. */
export async function voters({ lab }: Site): Promise<readonly string[]> {
  return eventually(
    'a control plane that knows the members of etcd',
    async () => {
      for (const host of PLANES) {
        const { stdout } = await onHost(lab, host, MEMBERS).catch(() => ({ stdout: '' }));
        if (stdout !== '') return stdout.trim().split('\n');
      }
      return undefined;
    },
    180_000,
  );
}

/** Runs a script on a host, as an administrator would do by hand. */
export const byHand = ({ lab }: Site, host: string, script: string): Promise<string> =>
  wellOnHost(lab, host, script);
