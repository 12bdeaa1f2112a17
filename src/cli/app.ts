import {
  type Application,
  ArgumentScannerError,
  buildApplication,
  buildRouteMap,
  formatMessageForArgumentScannerError,
  type RouteMap,
  run as runStricli,
  type StricliIntegration,
  text_en,
  UnexpectedPositionalError,
} from '@stricli/core';
import { clusterFlag } from './arguments/cluster-name.ts';
import { command } from './arguments/command.ts';
import * as commands from './definitions/cluster.ts';
import * as disks from './definitions/disks.ts';
import * as lab from './definitions/lab.ts';
import * as monitoring from './definitions/monitoring.ts';
import * as platform from './definitions/platform.ts';
import * as settings from './definitions/settings.ts';
import * as node from './definitions/node.ts';
import { recover } from './definitions/recover.ts';
import * as runs from './definitions/runs.ts';
import type { CliProcess, Context } from './base/context.ts';
import { normalizeArguments } from './base/flags.ts';
import { helpText, kebab } from './help.ts';
import { lookOf } from './terminal/look.ts';
import { ownVersion } from '../files/own-version.ts';

const complete = command<object>({
  brief: 'Print completions for a command line',
  examples: [
    ['complete plan --o', '--out'],
    ['complete explain kernel/', 'all steps of this group'],
  ],
  flags: {},
  rest: { placeholder: 'WORD', brief: 'The words typed so far' },
  load: async () => (await import('./complete.ts')).complete,
});

/** The tree of all commands. */
export const COMMANDS = buildRouteMap<string, Context>({
  routes: {
    init: commands.init,
    validate: commands.validate,
    plan: commands.plan,
    apply: commands.apply,
    upgrade: commands.upgrade,
    patch: commands.patch,
    status: commands.status,
    explain: commands.explain,
    runbook: commands.runbook,
    kubeconfig: commands.kubeconfig,
    reset: commands.reset,
    node: buildRouteMap<string, Context>({
      routes: { add: node.nodeAdd, remove: node.nodeRemove, replace: node.nodeReplace },
      docs: { brief: 'Change the nodes of the cluster: add, remove, replace' },
    }),
    recover,
    expose: platform.expose,
    platform: buildRouteMap<string, Context>({
      routes: { export: platform.platformExport, purge: platform.platformPurge },
      docs: { brief: 'Manage add-ons: export, purge' },
    }),
    disks: buildRouteMap<string, Context>({
      routes: { list: disks.disksList, wipe: disks.disksWipe },
      defaultCommand: 'list',
      docs: { brief: 'Manage the disks for storage: list, wipe' },
    }),
    logs: monitoring.logs,
    open: monitoring.open,
    alerts: buildRouteMap<string, Context>({
      routes: { test: monitoring.alertsTest },
      docs: { brief: 'Manage alerts: test' },
    }),
    defaults: settings.defaults,
    secrets: buildRouteMap<string, Context>({
      routes: { rotate: settings.secretsRotate },
      docs: { brief: 'Manage the key that encrypts Secrets: rotate' },
    }),
    hosts: buildRouteMap<string, Context>({
      routes: { trust: commands.hostsTrust },
      docs: { brief: 'Manage SSH host keys: trust' },
    }),
    runs: buildRouteMap<string, Context>({
      routes: { list: runs.runsList, show: runs.runsShow, report: runs.runsReport },
      defaultCommand: 'list',
      docs: { brief: 'Show earlier runs: list, show, report' },
    }),
    lab: buildRouteMap<string, Context>({
      routes: {
        up: lab.labUp,
        down: lab.labDown,
        status: lab.labStatus,
        ssh: lab.labSsh,
        break: lab.labBreak,
        logs: lab.labLogs,
      },
      docs: { brief: 'Test hosts on this machine: up, down, status, ssh, break, logs' },
    }),
    completion: commands.completion,
    complete,
  },
  docs: {
    brief: 'Create and run Kubernetes clusters on bare metal, with kubeadm over SSH. Every step is explained',
    hideRoute: { complete: true },
  },
});

function usageError(summary: string, hint: string): string {
  return `error[usage]: ${summary}\n  try    ${hint}`;
}

/** The command line that the user typed. */
interface Call {
  readonly words: readonly string[];
  readonly cwd: string;
}

/**
 * The same command line, with the missing flag in front of a file or folder: `landfall validate -f cluster.yaml`. Undefined if the
 * word is not a cluster file or its folder.
 */
function withMissingFlag(
  words: readonly string[],
  stray: string,
  cwd: string,
  command?: string,
): string | undefined {
  const flag = clusterFlag(stray, cwd);
  if (flag === undefined) return undefined;
  const corrected = words.map((word) => (word === stray ? flag : word));
  return ['landfall', ...(command === undefined ? [] : [command]), ...corrected].join(' ');
}

/** `--only` for a flag, `SHELL` for an argument. Only arguments are in capitals. */
const flagOrArgument = (name: string): string => (name === name.toUpperCase() ? name : `--${kebab(name)}`);

/** Error messages that replace those of Stricli. @param call the command line, to suggest a corrected one. */
const messagesFor = ({ words, cwd }: Call) => ({
  ...text_en,
  noCommandRegisteredForInput: ({ input, corrections }: { input: string; corrections: readonly string[] }) =>
    usageError(
      `there is no command ${JSON.stringify(input)}`,
      corrections.length === 0
        ? (withMissingFlag(words, input, cwd, 'plan') ?? 'landfall --help')
        : `did you mean ${corrections.map((c) => c.replaceAll('`', '')).join(' or ')}?`,
    ),
  exceptionWhileParsingArguments: (error: unknown) => {
    if (!(error instanceof ArgumentScannerError))
      return usageError(String(error), 'run the same command with --help');
    const said = formatMessageForArgumentScannerError(error, {
      FlagNotFoundError: (e) =>
        `there is no flag --${e.input.replace(/^-+/, '')}${e.corrections.length === 0 ? '' : `; did you mean ${e.corrections.map((c) => `--${c}`).join(' or ')}?`}`,
      AliasNotFoundError: (e) => `there is no flag -${e.input}`,
      UnsatisfiedFlagError: (e) => `--${kebab(e.externalFlagName)} needs a value`,
      UnexpectedPositionalError: (e) => `${JSON.stringify(e.input)} is an unexpected argument`,
      UnsatisfiedPositionalError: (e) => `${e.placeholder} is missing`,
      UnexpectedFlagError: (e) => `--${kebab(e.externalFlagName)} was given twice`,
      EnumValidationError: (e) =>
        `--${kebab(e.externalFlagName)} must be one of ${e.values.join(', ')}, not ${JSON.stringify(e.input)}`,
      ArgumentParseError: (e) =>
        `${flagOrArgument(e.externalFlagNameOrPlaceholder)} ${e.exception instanceof Error ? e.exception.message : String(e.exception)}, not ${JSON.stringify(e.input)}`,
    });
    const stray = error instanceof UnexpectedPositionalError ? error.input : undefined;
    const meant = stray === undefined ? undefined : withMissingFlag(words, stray, cwd);
    return usageError(said, meant ?? 'run the same command with --help');
  },
});

type Integration = StricliIntegration<Context>;

const HELP: Integration = {
  flag: {
    brief: 'Show this help',
    global: true,
    aliases: ['h'],
    complete: true,
    defaultForRouteMap: true,
    run(_app, { result }) {
      const { process } = this as Context;
      const { spell, columns } = lookOf({ process }, process.stdout, { color: 'never' });
      const width = process.stdout.isTTY === true ? columns : undefined;
      process.stdout.write(spell(helpText(result.target, result.prefix, width)));
    },
  },
};

const VERSION: Integration = {
  flag: {
    brief: 'Show the version',
    global: false,
    aliases: ['V'],
    complete: true,
    run() {
      this.process.stdout.write(`landfall ${ownVersion()}\n`);
    },
  },
};

/** Suggests names that differ in up to two letters. */
const TYPO_DISTANCE = {
  threshold: 2,
  weights: { insertion: 1, deletion: 1, substitution: 1, transposition: 1 },
};

/** All commands, in the form that Stricli runs. */
export function application(
  tree: RouteMap<Context> = COMMANDS,
  call: Call = { words: [], cwd: '.' },
): Application<Context> {
  return buildApplication<Context>(
    tree,
    {
      name: 'landfall',
      scanner: {
        caseStyle: 'allow-kebab-for-camel',
        allowArgumentEscapeSequence: true,
        distanceOptions: TYPO_DISTANCE,
      },
      documentation: { disableAnsiColor: true, caseStyle: 'convert-camel-to-kebab' },
      localization: { text: messagesFor(call) },
    },
    { help: HELP, version: VERSION },
  );
}

/**
 * Runs a command line and sets the `exitCode` of the process.
 * @param inputs the words after `landfall`.
 */
export async function runCli(inputs: readonly string[], own: CliProcess): Promise<void> {
  const words = normalizeArguments(inputs);
  await runStricli(application(COMMANDS, { words, cwd: own.cwd }), words, { process: own });
  // Stricli uses negative codes for usage errors.
  if (typeof own.exitCode === 'number' && own.exitCode < 0) own.exitCode = 2;
}
