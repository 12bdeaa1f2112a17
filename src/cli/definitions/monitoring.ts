import { command } from '../arguments/command.ts';
import { booleanFlag, countFlag, parseCount, textFlag } from '../base/flags.ts';
import type { LogsFlags } from '../commands/logs.ts';
import type { OpenFlags } from '../commands/open.ts';

/* The commands for monitoring and logging, in the form that cluster.ts describes. */

const MOST_LINES = 10_000;

function parseDuration(input: string): string {
  if (!/^([1-9]\d{0,3}[smhdw]){1,3}$/.test(input))
    throw new Error('must be a duration such as 30m, 12h or 7d');
  return input;
}

function parseLimit(input: string): number {
  if (parseCount(input) > MOST_LINES) throw new Error(`must be at most ${MOST_LINES}`);
  return Number(input);
}

export const logs = command<LogsFlags>({
  brief: 'Search the logs of pods, nodes and the control plane',
  more: 'Prints the newest lines that match, also of pods that no longer exist. It needs platform.logging.',
  examples: [
    ["logs --since 1h --node worker-1 'connection refused'", 'everything on one node'],
    ['logs -n shop --pod cart', 'the lines and events of all pods cart…'],
    ['logs --source audit --json secrets', 'all fields, one line each'],
  ],
  flags: {
    since: {
      kind: 'parsed',
      parse: parseDuration,
      optional: true,
      brief: 'How far back to search (default: 1h)',
      placeholder: 'TIME',
    },
    node: textFlag('Only lines of this node', 'NAME'),
    namespace: textFlag('Only lines of this namespace', 'NAME'),
    pod: textFlag('Only lines of pods whose names begin with this', 'NAME'),
    source: {
      kind: 'enum',
      values: ['pods', 'control-plane', 'kubelet', 'runtime', 'audit', 'events'],
      optional: true,
      brief: 'Only lines from this source',
    },
    limit: {
      kind: 'parsed',
      parse: parseLimit,
      optional: true,
      brief: `How many lines, up to ${MOST_LINES} (default: 200)`,
      placeholder: 'COUNT',
    },
  },
  aliases: { n: 'namespace' },
  args: [
    { placeholder: 'TEXT', brief: 'Text that a line must contain, in upper or lower case', optional: true },
  ],
  ends: { 0: 'the search has ended, with or without lines', 1: 'the log store does not answer' },
  load: async () => (await import('../commands/logs.ts')).logs,
});

export const open = command<OpenFlags>({
  brief: 'Open dashboards, alerts or logs in the browser',
  more: 'Forwards a port of this machine through a control plane, until you press Ctrl-C. Its sshd must allow TCP forwarding.',
  examples: [
    ['open monitoring', 'the dashboards of Grafana'],
    ['open logs --password', 'print the password of the page'],
  ],
  flags: {
    port: countFlag('Port on this machine (default: a free one)', 'PORT'),
    password: booleanFlag('Only print the password'),
  },
  args: [
    {
      placeholder: 'PAGE',
      brief: 'monitoring, alerts, prometheus or logs',
      propose: async () => Object.keys((await import('../../addons/pages.ts')).PAGES),
    },
  ],
  ends: { 1: 'the page has no ready pod' },
  load: async () => (await import('../commands/open.ts')).open,
});

export const alertsTest = command<object>({
  brief: 'Send a test alert, and wait until each receiver has accepted it',
  examples: [
    ['alerts test', 'after you have changed a receiver'],
    ['alerts test --json', 'for scripts'],
  ],
  flags: {},
  ends: { 1: 'a receiver has not accepted the alert' },
  load: async () => (await import('../commands/alerts-test.ts')).alertsTest,
});
