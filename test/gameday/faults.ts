import { breakLab } from '../../src/lab/break.ts';
import { start, wellOnHost } from '../lab/harness.ts';
import { after } from '../lab/live.ts';
import { byHand, PLANES, type Site, SPARE } from './site.ts';

/** A fault of a game day. Afterwards the lab repairs everything that it can repair. */
export interface Trouble {
  readonly title: string;
  /** Causes the fault and returns a description of it. @param random returns numbers from 0 to 1. */
  readonly strike: (site: Site, random: () => number) => Promise<string>;
}

const pick = <T>(from: readonly [T, ...T[]], random: () => number): T =>
  from[Math.floor(random() * from.length)] ?? from[0];
const anyNode = ({ workers }: Site, random: () => number): string => pick([...PLANES, ...workers], random);

/** Waits while a fault lasts: 5 to 25 seconds. */
const while_ = (random: () => number): Promise<void> => after(5000 + 20_000 * random());

/** Starts Landfall and kills it after 2 to 42 seconds. Returns what happened. */
async function killed(site: Site, random: () => number, ...words: readonly string[]): Promise<string> {
  const { child, ended } = start(site.place, words);
  const ms = Math.round(2000 + 40_000 * random());
  const isOver = await Promise.race([ended.then(() => true), after(ms).then(() => false)]);
  child.kill('SIGKILL');
  await ended;
  return isOver ? `finished before ${ms} ms` : `killed after ${ms} ms`;
}

async function again(site: Site, words: readonly string[]): Promise<string> {
  for (let tries = 1; tries <= 3; tries++) {
    const { ended } = start(site.place, words);
    const { status, stdout, stderr } = await ended;
    // If the killed run had already finished its work, this run is refused: the node is gone, or exists already.
    if (status === 0 || /no node|is not in|already/.test(stderr)) return `then repeated ${tries}×`;
    if (tries === 3)
      throw new Error(`landfall ${words.join(' ')} exited with ${status}\n${stdout}\n${stderr}`);
  }
  return '';
}

/** The faults of a game day. */
export const TROUBLES: readonly [Trouble, ...Trouble[]] = [
  {
    title: 'a host loses power and comes back',
    async strike(site, random) {
      const host = anyNode(site, random);
      await breakLab(site.lab.name, { is: 'power-loss', host });
      await while_(random);
      await breakLab(site.lab.name, { is: 'start', host });
      return host;
    },
  },
  {
    title: 'the host with the virtual address loses power',
    async strike(site, random) {
      for (const host of PLANES) {
        if ((await byHand(site, host, `ip -4 -o addr show to ${site.address}/32`)) === '') continue;
        await breakLab(site.lab.name, { is: 'power-cut', host });
        await while_(random);
        return host;
      }
      return 'no host had the address';
    },
  },
  {
    title: 'a host reboots',
    async strike(site, random) {
      const host = anyNode(site, random);
      await breakLab(site.lab.name, { is: 'reboot', host });
      return host;
    },
  },
  {
    title: 'a network cable is unplugged',
    async strike(site, random) {
      const host = anyNode(site, random);
      await breakLab(site.lab.name, { is: 'link-down', host });
      await while_(random);
      return host;
    },
  },
  {
    title: 'two hosts lose their connection to the others',
    async strike(site, random) {
      const side = [pick(PLANES, random), ...site.workers.slice(-1)];
      const others = site.lab.hosts.map(({ name }) => name).filter((host) => !side.includes(host));
      for (const a of side) for (const b of others) await breakLab(site.lab.name, { is: 'partition', a, b });
      await while_(random);
      return side.join(' and ');
    },
  },
  {
    title: 'kubelet is stopped',
    async strike(site, random) {
      const host = anyNode(site, random);
      await byHand(site, host, 'systemctl stop kubelet');
      await while_(random);
      return host;
    },
  },
  {
    title: 'CRI-O is stopped',
    async strike(site, random) {
      const host = anyNode(site, random);
      await byHand(site, host, 'systemctl stop crio');
      await while_(random);
      return host;
    },
  },
  {
    title: 'etcd is killed',
    async strike(site, random) {
      const host = pick(PLANES, random);
      await byHand(site, host, 'kill -KILL $(pgrep -xo etcd)');
      return host;
    },
  },
  {
    title: 'the manifest of etcd is removed for a while',
    async strike(site, random) {
      const host = pick(PLANES, random);
      await byHand(site, host, 'mv /etc/kubernetes/manifests/etcd.yaml /root/');
      await while_(random);
      await byHand(site, host, 'mv /root/etcd.yaml /etc/kubernetes/manifests/');
      return host;
    },
  },
  {
    title: 'a disk is full',
    async strike(site, random) {
      const host = anyNode(site, random);
      await breakLab(site.lab.name, { is: 'disk-full', host });
      await while_(random);
      return host;
    },
  },
  {
    title: 'landfall is killed while it adds a worker, and again while it removes the worker',
    async strike(site, random) {
      const add = ['node', 'add', SPARE, '--address', site.addressOf(SPARE), '--yes'];
      const remove = ['node', 'remove', SPARE, '--yes', SPARE];
      const came = await killed(site, random, ...add);
      const added = await again(site, ['apply', '--yes', '--no-proof']);
      const hasCome = (await wellOnHost(site.lab, SPARE, 'ls /etc/kubernetes/kubelet.conf || :')) !== '';
      if (!hasCome) return `${came}, before any change; ${added}`;
      const went = await killed(site, random, ...remove);
      return `${came}, ${added}; ${went}, ${await again(site, remove)}`;
    },
  },
  {
    title: 'landfall is killed while it replaces a control plane',
    async strike(site, random) {
      const host = pick(PLANES, random);
      const words = ['node', 'replace', host, '--yes', host];
      return `${host}: ${await killed(site, random, ...words)}, ${await again(site, words)}`;
    },
  },
];
