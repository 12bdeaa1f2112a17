import { awayLines } from './away.ts';
import { expiringKeyLines } from './expiring-keys.ts';
import { findingsLines } from './finding.ts';
import type { FirewallMode } from '../model/firewall.ts';
import type { ConnectionResult } from '../model/pair.ts';
import type { BlockedSource } from '../model/stranger.ts';
import type { Absence, Finding, HostPlan, Plan } from '../plan/plan.ts';
import type { Entry } from '../model/applied.ts';
import type { StorageStatus } from '../model/storage.ts';
import { storageLines } from './storage.ts';
import type { Look } from './look.ts';
import { entryText } from './others.ts';
import { hostLine, tally } from './plan.ts';
import { connectionLines } from './pairs.ts';
import { blockedLines } from './strangers.ts';
import { upgradeLines, type UpgradeOutlook } from './upgrade.ts';
import { count, moment, span } from './words.ts';
import { pad, width } from './width.ts';

/** A run from the history. */
export interface LastRun {
  readonly run: string;
  readonly command: string;
  readonly at: string;
  /** Absent if the run was interrupted or is still running. */
  readonly exit?: number;
  readonly made?: number;
  /** Milliseconds. */
  readonly ms?: number;
}

/** What the status shows besides the results of the checks. */
export interface StatusOptions {
  /** The phases with their titles, in order. */
  readonly phases: readonly { readonly id: string; readonly title: string }[];
  readonly members: string;
  readonly last?: LastRun;
  /** The mode of the hosts' firewall and the packets it has blocked or logged; absent without a firewall. */
  readonly firewall?: { readonly mode: FirewallMode; readonly strangers: readonly BlockedSource[] };
  /** The results of the connection tests between nodes, and the control planes; absent when no test ran. */
  readonly pairs?: { readonly answers: readonly ConnectionResult[]; readonly planes: readonly string[] };
  readonly storage?: readonly StorageStatus[];
  readonly full?: boolean;
  readonly program?: string;
  readonly upgrade?: UpgradeOutlook;
}

function phaseLine(title: string, findings: readonly Finding[], column: number, look: Look): string {
  const { paint, signs } = look;
  const t = tally(findings);
  const name = pad(title, column);
  if (t.right === t.all) return `  ${paint.right(signs.right)} ${name}   ${t.all} ok`;
  const parts = [
    `${t.right} of ${t.all} ok`,
    ...(t.make === 0 ? [] : [paint.differs(`${t.make} to change`)]),
    ...(t.wrong === 0 ? [] : [paint.wrong(`${t.wrong} blocking`)]),
    ...(t.unknown === 0 ? [] : [`${t.unknown} known after apply`]),
  ];
  const sign =
    t.wrong > 0
      ? paint.wrong(signs.wrong)
      : t.make > 0
        ? paint.differs(signs.differs)
        : paint.unknown(signs.unknown);
  return `  ${sign} ${name}   ${parts.join(', ')}`;
}

function hostBlock(host: HostPlan, look: Look, options: StatusOptions): string {
  const titles = options.phases.filter((p) => host.findings.some((f) => f.phase === p.id));
  const column = Math.max(...titles.map((p) => width(p.title)), 0);
  const lines = titles.flatMap((phase) => {
    const findings = host.findings.filter((f) => f.phase === phase.id);
    return [
      phaseLine(phase.title, findings, column, look),
      ...findingsLines(findings, look, options.full ?? false).map((line) => `    ${line}`),
    ];
  });
  return [hostLine([host], look), ...lines].join('\n');
}

/** `20261123-091200-ab12, apply, 23 Nov 09:12: succeeded with 31 changes in 1 min 12 s`. */
export function lastRunText(last: LastRun, look: Look): string {
  const when = moment(last.at, look.offset, look.now);
  const time = last.ms === undefined ? '' : ` in ${span(last.ms)}`;
  const changes = last.made === undefined || last.made === 0 ? 'no changes' : count(last.made, 'change');
  const end =
    last.exit === undefined
      ? 'interrupted or still running'
      : `${last.exit === 0 ? 'succeeded' : `failed with exit code ${last.exit}`}, ${changes}${time}`;
  return `${last.run}, ${last.command}, ${when}: ${end}`;
}

/** The status of a cluster: one line for each phase of each host, with the differences below it. */
export function statusText(plan: Plan, look: Look, options: StatusOptions): string {
  const { paint, signs } = look;
  const program = options.program ?? 'landfall';
  const all = tally(plan.hosts.flatMap((host) => host.findings));
  const open = all.all - all.right;
  const dot = ` ${signs.dot} `;
  const silent = plan.away?.length ?? 0;
  const right = silent === 0 ? paint.right('matches cluster.yaml') : 'the others match cluster.yaml';
  const stand = [
    ...(silent === 0 ? [] : [paint.wrong(`${count(silent, 'host')} cannot be reached`)]),
    open === 0
      ? right
      : paint.differs(`${count(open, 'check')} ${open === 1 ? 'differs' : 'differ'} from cluster.yaml`),
    ...(options.storage?.some(({ healthy }) => !healthy) === true
      ? [paint.wrong('storage is not healthy')]
      : []),
  ].join(dot);
  const head = [
    paint.strong(plan.cluster),
    `Kubernetes ${plan.lock.kubernetes}`,
    options.members,
    `checked in ${span(plan.ms)}`,
    stand,
  ].join(dot);
  const applied = plan.applied === undefined ? [] : [`Last applied: ${entryText(plan.applied.last, look)}`];
  const last = options.last === undefined ? [] : [`Last run: ${lastRunText(options.last, look)}`];
  const next =
    open === 0
      ? [`Test the cluster: ${paint.command(`${program} status --prove`)}`]
      : [
          `Show the changes: ${paint.command(`${program} plan`)}        Apply them: ${paint.command(`${program} apply`)}`,
        ];
  const blocks = plan.hosts.map((host) => hostBlock(host, look, options));
  const away = awayLines(plan, look);
  if (away.length > 0) blocks.push(away.join('\n'));
  if (options.storage !== undefined) blocks.push(storageLines(options.storage, look).join('\n'));
  if (options.firewall !== undefined)
    blocks.push(blockedLines(options.firewall.strangers, options.firewall.mode, look).join('\n'));
  if (options.pairs !== undefined)
    blocks.push(connectionLines(options.pairs.answers, options.pairs.planes, look).join('\n'));
  return look.spell(
    `${[head, ...blocks, [...applied, ...last, ...upgradeLines(plan, look, options.upgrade), ...expiringKeyLines(plan, look), ...next].join('\n')].join('\n\n')}\n`,
  );
}

/** A cluster's status for programs. */
export interface StatusDocument {
  readonly format: '1.0';
  readonly cluster: string;
  readonly kubernetes: string;
  /** UTC, ISO 8601. */
  readonly at: string;
  /** Whether every check is ok. */
  readonly asWanted: boolean;
  readonly hosts: readonly {
    readonly host: string;
    readonly address: string;
    readonly os: string;
    readonly asWanted: boolean;
    readonly right: number;
    readonly all: number;
    /** The findings that are not ok. */
    readonly differs: readonly Finding[];
  }[];
  /** Hosts that Landfall could not reach; absent if it reached all. */
  readonly away?: readonly Absence[];
  /** The last applied cluster.yaml and its author; absent if the cluster has no record. */
  readonly applied?: Entry;
  readonly lastRun?: LastRun;
  /** Packets that the firewall blocked, or would block, within a day; absent without a firewall. */
  readonly strangers?: readonly BlockedSource[];
  /** The results of the connection tests between nodes; absent when no test ran. */
  readonly pairs?: readonly ConnectionResult[];
  /** Absent without the section `platform.storage`. */
  readonly storage?: readonly StorageStatus[];
  /** The test results, if tests were requested. */
  readonly proof?: readonly { readonly title: string; readonly holds: boolean; readonly seen: string }[];
}

/** The status of a cluster for `--json`. */
export function statusDocument(
  plan: Plan,
  more: Pick<StatusDocument, 'lastRun' | 'strangers' | 'pairs' | 'storage' | 'proof'> = {},
): StatusDocument {
  const hosts = plan.hosts.map((host) => {
    const differs = host.findings.filter((f) => f.forecast !== 'right');
    return {
      host: host.host,
      address: host.address,
      os: host.facts.osName,
      asWanted: differs.length === 0,
      right: host.findings.length - differs.length,
      all: host.findings.length,
      differs,
    };
  });
  return {
    format: '1.0',
    cluster: plan.cluster,
    kubernetes: plan.lock.kubernetes,
    at: plan.at,
    asWanted: plan.away === undefined && hosts.every((host) => host.asWanted),
    hosts,
    ...(plan.away === undefined ? {} : { away: plan.away }),
    ...(plan.applied === undefined ? {} : { applied: plan.applied.last }),
    ...(more.lastRun === undefined ? {} : { lastRun: more.lastRun }),
    ...(more.strangers === undefined ? {} : { strangers: more.strangers }),
    ...(more.pairs === undefined ? {} : { pairs: more.pairs }),
    ...(more.storage === undefined ? {} : { storage: more.storage }),
    ...(more.proof === undefined ? {} : { proof: more.proof }),
  };
}
