import { existsSync } from 'node:fs';
import { dirname, isAbsolute, relative, resolve } from 'node:path';
import { pathFrom } from '../../config/text/file.ts';
import { readCluster } from '../../config/load.ts';
import { asText } from '../../config/text/text.ts';
import { initialText, suggestName } from '../../config/edit/write.ts';
import { createFile, replaceFile } from '../../files/replace.ts';
import type { Cluster, NetworkPlugin, Node } from '../../model/cluster.ts';
import { Problem } from '../../model/problem.ts';
import { documentText } from '../../report/json.ts';
import { wrap } from '../../report/width.ts';
import type { Action } from '../arguments/command.ts';
import type { Context, StopSignal } from '../base/context.ts';
import type { GlobalFlags } from '../base/flags.ts';
import { parseHost } from '../arguments/host.ts';
import {
  askVirtualAddress,
  checkOthers,
  controlPlaneFirst,
  needsVirtualAddress,
  otherNodes,
  problemOf,
  withOtherNodes,
} from '../interview/other-hosts.ts';
import { terminalIO } from '../interview/partner.ts';
import { interview, type InterviewResult, type KnownValues } from '../interview/interview.ts';
import { commandPrefix, folder, pathOf } from '../base/folder.ts';
import { lookOf } from '../terminal/look.ts';
import { clusterFile } from '../files/source.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';
import { storageProposal } from '../interview/storage.ts';

/** The flags of init. */
export interface InitFlags {
  readonly name?: string;
  readonly address?: string;
  readonly node?: string;
  readonly user?: string;
  readonly sshConfig?: string;
  readonly kubernetes?: string;
  readonly plugin?: NetworkPlugin;
  readonly virtualIp?: string;
  readonly lab?: string;
  readonly offline: boolean;
  readonly yes: boolean;
  readonly force: boolean;
}

type Flags = InitFlags & GlobalFlags;

/** The values from the command line. */
interface FromCommandLine {
  readonly given: KnownValues;
  /** The virtual address that a lab reserves for its control planes. */
  readonly shared?: string;
  /** The path of the ssh_config. */
  readonly config?: string;
}

/** The hosts of a lab: those that are named, or all. The nodes get the names of the hosts. */
async function ofLab(given: KnownValues, lab: string, wanted: readonly string[]): Promise<FromCommandLine> {
  const { requireHost, requireLab } = await import('../../lab/lab.ts');
  const { subnet } = await import('../../lab/spec.ts');
  const found = await requireLab(lab);
  const names = wanted.length > 0 ? wanted : found.hosts.map(({ name }) => name);
  const hosts = names.map((word) => requireHost(found, word)).map(({ name }) => ({ name, address: name }));
  return { given: { ...given, lab, hosts }, shared: subnet(found.network).shared, config: found.sshConfig };
}

/** A path for cluster.yaml: relative if it is below the folder of that file. */
function pathInFile(context: Context, flags: Flags, file: string, config: string): string {
  if (config.startsWith('~/')) return config;
  const whole = pathOf(context, flags, config);
  const short = relative(
    file === '-' ? folder(context, flags) : dirname(pathOf(context, flags, file)),
    whole,
  );
  return short.startsWith('..') || isAbsolute(short) ? whole : `./${short}`;
}

async function fromCommandLine(
  context: Context,
  flags: Flags,
  file: string,
  words: readonly string[],
): Promise<FromCommandLine> {
  const { name, node, user, kubernetes, plugin, lab } = flags;
  const sshConfig =
    flags.sshConfig === undefined ? undefined : pathInFile(context, flags, file, flags.sshConfig);
  const given: KnownValues = {
    file: file === '-' ? 'the new cluster.yaml' : `the new ${file}`,
    today: new Date(context.process.now()).toISOString().slice(0, 10),
    suggested: suggestName(folder(context, flags)),
    hosts: [...words, ...(flags.address === undefined ? [] : [flags.address])].map(parseHost),
    ...(name === undefined ? {} : { name }),
    ...(node === undefined ? {} : { node }),
    ...(user === undefined ? {} : { user }),
    ...(kubernetes === undefined ? {} : { kubernetes }),
    ...(plugin === undefined ? {} : { plugin }),
    ...(sshConfig === undefined ? {} : { sshConfig }),
  };
  if (lab !== undefined) return ofLab(given, lab, [...words, ...(node === undefined ? [] : [node])]);
  return {
    given,
    ...(sshConfig === undefined
      ? {}
      : { config: pathFrom(resolve(folder(context, flags), file), sshConfig) }),
  };
}

/** On a signal, prints that nothing was written, and exits. Returns a function that ends this. */
function exitOnSignal(context: Context, file: string): () => void {
  const { process } = context;
  const said = file === '-' ? 'Nothing was written' : `${file} was not written`;
  const codes: Readonly<Record<StopSignal, number>> = { SIGINT: 130, SIGTERM: 143, SIGHUP: 143 };
  const undo = (Object.keys(codes) as StopSignal[]).map((signal) =>
    process.onSignal(signal, () => {
      process.stderr.write(`\n${said}.\n`);
      process.exit(codes[signal]);
    }),
  );
  return () => {
    for (const call of undo) call();
  };
}

/** `cp-0 (10.0.0.11)`, or only the name if the address is the same. */
function nodeText({ name, address }: Node): string {
  return name === address ? name : `${name} (${address})`;
}

function report(
  context: Context,
  flags: Flags,
  file: string,
  cluster: Cluster,
  outcome: InterviewResult,
): void {
  const { stdout } = context.process;
  const { checked, initial } = outcome;
  const { pods, services } = cluster.network;
  if (flags.json) {
    const unread =
      checked.is === 'unread'
        ? { unread: { code: checked.problem.code, summary: checked.problem.summary } }
        : {};
    stdout.write(documentText({ format: '1.0', file, cluster: cluster.name, pods, services, ...unread }));
    return;
  }
  if (flags.quiet) return;
  const look = lookOf(context, stdout, flags);
  const nodes = cluster.nodes.map(nodeText).join(', ');
  const networks = (['pods', 'services'] as const).flatMap((key) => {
    const head = `  ${key.padEnd(10)}${cluster.network[key].padEnd(18)}`;
    const why = wrap((initial.remarks?.[key] ?? []).join(' '), look.columns - head.length);
    return why.map((line, i) => `${i === 0 ? head : ' '.repeat(head.length)}${line}`.trimEnd());
  });
  const isUnknown =
    cluster.nodes.length > 1 ||
    checked.is === 'unasked' ||
    (checked.is === 'unread' && checked.problem.code.startsWith('ssh/host-key'));
  const next = [
    ...(isUnknown && cluster.lab === undefined ? [['Trust the host keys:', 'hosts trust']] : []),
    ['Show the changes:', 'plan'],
    ['Apply them:', 'apply'],
  ].map(
    ([what = '', word = '']) => `${what.padEnd(22)}${look.paint.command(`${commandPrefix(flags)} ${word}`)}`,
  );
  const lines = [
    `Wrote ${file}: ${cluster.name}, Kubernetes ${cluster.kubernetes} with ${cluster.network.plugin === 'none' ? 'no network plugin' : cluster.network.plugin} on ${nodes}.`,
    ...(cluster.nodes.length === 1 ? ['The only node also runs workloads.'] : []),
    ...(checked.is === 'read' ? networks : []),
    '',
    ...next,
  ];
  stdout.write(look.spell(`${lines.join('\n')}\n`));
}

/** Creates a valid cluster.yaml with comments, from flags, answers and the facts of the host. */
export const init: Action<InitFlags> = async (context, flags, words) => {
  const file = clusterFile(context, flags);
  if (file !== '-' && existsSync(file) && !flags.force) {
    throw new Problem({
      code: 'init/exists',
      summary: `${file} already exists`,
      why: 'a new file would replace its settings',
      try: 'landfall validate   checks it; landfall init --force   replaces it',
      exit: 2,
    });
  }
  const stray = words.find((word) => /\.ya?ml$/i.test(word));
  if (stray !== undefined) {
    throw new Problem({
      code: 'init/host',
      summary: `${stray} looks like a file, but init expects hosts`,
      try: `landfall init -f ${stray}   creates this file`,
      exit: 2,
    });
  }
  const { given: all, shared, config } = await fromCommandLine(context, flags, file, words);
  const [first, ...rest] = controlPlaneFirst(all.hosts);
  const given: KnownValues = { ...all, hosts: first === undefined ? [] : [first] };
  const io = terminalIO(context, flags, {
    offline: flags.offline,
    ...(flags.user === undefined ? {} : { user: flags.user }),
    ...(config === undefined ? {} : { config }),
  });
  if (first === undefined && !io.asks) {
    throw new Problem({
      code: 'init/address',
      summary: 'the address of the host is missing',
      try: 'landfall init ADDRESS   or, for a lab: landfall init --lab lab',
      exit: 2,
    });
  }
  const virtualIp = flags.virtualIp ?? shared;
  if (first !== undefined) checkOthers(given, first, rest, { virtualIp, asks: io.asks });
  const done = exitOnSignal(context, file);
  try {
    const { name, kubernetes, plugin } = given;
    const isAllGiven = [name, kubernetes, plugin, first, given.node ?? first?.name].every(Boolean);
    const isAsking = io.asks && !isAllGiven;
    if (isAsking)
      printMessage(
        context,
        flags,
        'Press Enter to accept the default in brackets, or Ctrl-C to exit without changes.',
      );
    const outcome = await interview(given, io);
    const others = otherNodes(outcome.initial.nodes[0]?.name ?? '', rest);
    const alone = initialText(outcome.initial);
    const virtual = needsVirtualAddress(others)
      ? (virtualIp ??
        (await askVirtualAddress(io, (ip) => problemOf(given, withOtherNodes(alone, others, ip)))))
      : undefined;
    const withNodes = withOtherNodes(alone, others, virtual);
    const { cluster } = readCluster(asText(given.file, withNodes));
    const disks = (): Promise<string> => storageProposal({ cluster, file: pathOf(context, flags, file) });
    const text =
      withNodes +
      (outcome.checked.is === 'read' ? await withStatusLine(context, flags, 'reading the disks', disks) : '');
    if (file === '-') context.process.stdout.write(text);
    else if (flags.force) replaceFile(file, text);
    else createFile(file, text);
    if (isAsking) printMessage(context, flags, '');
    if (file !== '-') report(context, flags, file, cluster, outcome);
    return 0;
  } finally {
    done();
  }
};
