import type { Applied } from '../model/applied.ts';
import type { Cluster, Node } from '../model/cluster.ts';
import {
  type Concern,
  forecastCeph,
  forecastDrain,
  type BlockingConcern,
  podsToMove,
  type Pod,
} from '../model/drain.ts';
import { withLeadFirst } from '../model/lead.ts';
import { clusterAddress } from '../model/member.ts';
import { Problem } from '../model/problem.ts';
import { type Removal, removal } from '../model/quorum.ts';
import { appliedOf } from '../plan/applied.ts';
import { planWork, clusterNode, type Work } from '../plan/work.ts';
import { compile } from '../shell/compile.ts';
import { parseRecords, type ScriptRecord } from '../shell/parse.ts';
import type { Host } from '../ssh/host.ts';
import type { Facts } from '../model/facts.ts';
import { leavePhases } from '../steps/members/leave-phases.ts';
import { leaveScript, parseLeave, type LeaveReading } from '../steps/members/leave-reading.ts';
import type { Phase, Scene } from '../steps/base/phase.ts';
import { recordSteps } from '../steps/control-plane/record-applied.ts';
import type { Step } from '../steps/base/step.ts';
import { runCheckScript } from './heard.ts';
import {
  startRun,
  byPhase,
  runPhases,
  endRun,
  canContinue,
  type Outcome,
  collectProblems,
} from './progress.ts';
import { undoWork, checkOwnership, ownershipChecks } from './reset.ts';
import { plainScript } from './script.ts';
import { hostOf, readAvailableFacts, type Site, withoutHosts } from './survey.ts';
import { withLocks } from './locks.ts';
import type { RunOptions } from './options.ts';

/** The node to remove, and how. */
export interface RemovalRequest {
  readonly node: Node;
  /** The cluster without the node; when it is replaced, all other nodes. */
  readonly rest: Cluster;
  /** What the drain may delete or interrupt. */
  readonly despite: readonly BlockingConcern[];
  /** Seconds the drain may take. */
  readonly limit: number;
  /** What to record in the cluster as applied at the end; absent when an apply follows. */
  readonly record?: Cluster;
}

/** The state of the host: it has joined the cluster, it has not (or not any more), or it does not answer. */
export type HostState = 'member' | 'stranger' | 'away';

/** Everything Landfall checks before it removes a node. */
export interface LeavePlan extends RemovalRequest {
  /** The control plane where kubectl and etcdctl run. */
  readonly seat: Node;
  /** The facts of the remaining hosts. */
  readonly facts: Readonly<Record<string, Facts>>;
  readonly state: HostState;
  /** Whether the host has the address that the cluster knows for this node. */
  readonly same: boolean;
  /** Why the host does not answer; absent when it does. */
  readonly silence?: Problem;
  /** Why other hosts do not answer. */
  readonly away: readonly Problem[];
  readonly reading: LeaveReading;
  /** The configuration that the cluster has recorded as applied. */
  readonly applied?: Applied;
  /** The pods that the drain moves. */
  readonly pods: readonly Pod[];
  readonly concerns: readonly Concern[];
  /** The disks and folders on its host whose data stays there. */
  readonly storage: NonNullable<Facts['storage']>;
  /** The state of etcd without this node; absent for a worker. */
  readonly removal?: Removal;
  /** The steps on the control plane, then on the host, then on the control plane again. */
  readonly before: readonly Work[];
  readonly undos: readonly Work[];
  readonly after: readonly Work[];
  /** Checks that must hold on the host before anything there is undone. */
  readonly guards: readonly Work[];
}

/**
 * Checks what happens if a node is removed. Changes nothing.
 * @throws Problem `leave/no-seat` (exit 4) when no other control plane answers, `leave/silent` (exit 5) when the cluster does not,
 * `reset/not-ours` when the host belongs to another cluster, and Problems when no version fits.
 */
export async function planLeave(site: Site, wish: RemovalRequest): Promise<LeavePlan> {
  const { node, rest } = wish;
  const { facts, away } = await readAvailableFacts(site);
  const others = Object.fromEntries(Object.entries(facts).filter(([name]) => name !== node.name));
  const lead = clusterNode({ cluster: rest, facts: others });
  if (lead === undefined || others[lead.name]?.member !== true) throw noSeat(node.name, away);
  const lock = site.resolve(site.cluster, facts, site.lock);
  const scene: Scene = {
    cluster: withLeadFirst(rest, others),
    lock,
    node: lead,
    facts: others[lead.name] as Facts,
    hosts: others,
  };
  const onSeat = (phase: Phase, steps: readonly Step[]): readonly Work[] =>
    steps.length === 0 ? [] : [{ phase, host: lead.name, steps }];
  const host = hostOf(site, lead.name);
  const said = await runCheckScript(
    host,
    plainScript(leaveScript(scene, node.name)),
    `the state of the cluster without ${node.name}`,
  );
  const reading = parseLeave(said, lead.name, node.name);
  const silence = away.find(({ host }) => host === node.name);
  const state = stateOf(facts[node.name]);
  const address = clusterAddress(node, facts[node.name]);
  const isPlane = node.role === 'control-plane';
  const peer = `https://${address ?? node.name}:2380`;
  const votes = isPlane ? removal(reading.members, node.name, peer) : undefined;
  const same = isSame(facts[node.name], reading, votes);
  // An interrupted join may already have created the node, and pods may run on it.
  const isNode = state === 'member' || (same && facts[node.name]?.remains?.includes('kubelet') === true);
  const drained = isNode && reading.node?.ready === true;
  const leaving = {
    name: node.name,
    drained,
    despite: wish.despite,
    limit: wish.limit,
    ...(isPlane ? { peer } : {}),
  };
  const [leave, forget] = leavePhases(leaving);
  const asked = onSeat(forget, recordSteps({ ...scene, cluster: site.cluster }));
  const applied = appliedOf(asked, await readAgain(host, asked));
  const recorded = wish.record === undefined ? [] : recordSteps({ ...scene, cluster: wish.record });
  const own = planWork(site.phases, { cluster: site.cluster, lock, facts }, 'always').filter(
    ({ host, phase }) => host === node.name && phase.stage === 'nodes',
  );
  const guards = ownershipChecks(own);
  if (state !== 'away') await checkOwnership(site, guards);
  return {
    ...wish,
    seat: lead,
    facts: others,
    state,
    same,
    ...(silence === undefined ? {} : { silence }),
    away: away.filter((one) => one !== silence),
    reading,
    ...(applied === undefined ? {} : { applied }),
    pods: podsToMove(reading),
    concerns: [...(drained ? forecastDrain(reading) : []), ...forecastCeph(reading)],
    storage: facts[node.name]?.storage ?? [],
    ...(votes === undefined ? {} : { removal: votes }),
    before: onSeat(leave, leave.steps(scene)),
    undos: undoWork(site.cluster, site.phases, own),
    after: onSeat(forget, [...forget.steps(scene), ...recorded]),
    guards,
  };
}

/** Runs the checks of these steps again. */
async function readAgain(host: Host, works: readonly Work[]): Promise<readonly ScriptRecord[]> {
  const steps = works.flatMap((work) => work.steps);
  return parseRecords(
    await runCheckScript(host, compile(steps, { mode: 'read', title: 'what was applied' }), steps),
  );
}

function stateOf(facts: Facts | undefined): HostState {
  if (facts === undefined) return 'away';
  return facts.member === true ? 'member' : 'stranger';
}

function noSeat(name: string, away: readonly Problem[]): Problem {
  return new Problem({
    code: 'leave/no-seat',
    summary: `no control plane other than ${name} answers`,
    ...(away.length === 0 ? {} : { saw: away.map(({ summary }) => summary).join('\n') }),
    why: 'the remaining control planes remove a node from the cluster; the last control plane cannot be removed',
    try: 'start another control plane; to remove the whole cluster: landfall reset',
    exit: away.length === 0 ? 5 : 4,
  });
}

/** @throws Problem `leave/joined` (exit 5) when the host has joined since the plan was made: the plan does not drain it. */
async function checkStranger(site: Site, plan: LeavePlan): Promise<void> {
  const { node } = plan;
  const now = await planLeave(site, plan);
  if (now.state !== 'member' && isDrained(now) === isDrained(plan)) return;
  throw new Problem({
    code: 'leave/joined',
    host: node.name,
    summary: `${node.name} has joined the cluster since it was checked; nothing was undone`,
    why: 'a join that an earlier run had started continued in the background; the pods on the node must now be drained first',
    try: 'run the same command again: it checks the node again',
    exit: 5,
  });
}

/** Whether the plan moves its pods first. */
function isDrained({ before }: LeavePlan): boolean {
  return before.some(({ steps }) => steps.some(({ id }) => id === 'leave/drained'));
}

/** Whether the host has an address that the cluster knows for this node. */
function isSame(facts: Facts | undefined, { node }: LeaveReading, of: Removal | undefined): boolean {
  const known = [node?.address, ...(of?.leaving ?? []).map(({ peer }) => /\/\/(.*):/.exec(peer)?.[1])];
  return facts?.addresses.some(({ address }) => known.includes(address)) === true;
}

/**
 * Removes a node: drains it and removes its etcd member, undoes everything on its host, then deletes the node from the cluster. If this is
 * interrupted, the next run continues from there.
 * @throws Problem `run/held`, `leave/joined` or `reset/not-ours` (exit 5) before anything has changed.
 */
export async function leave(given: RunOptions, plan: LeavePlan): Promise<Outcome> {
  const gone = plan.silence === undefined ? plan.away : [...plan.away, plan.silence];
  const options = { ...given, site: withoutHosts(given.site, gone) };
  return withLocks(options, plan.facts, async (locks) => {
    if (plan.state === 'stranger') await checkStranger(options.site, plan);
    await checkOwnership(options.site, plan.guards);
    const running = startRun(options, [...plan.before, ...plan.undos, ...plan.after], locks);
    await collectProblems(running, async () => {
      await runPhases(running, byPhase(plan.before));
      if (canContinue(running)) await runPhases(running, byPhase(plan.undos), 'undo');
      if (canContinue(running)) await runPhases(running, byPhase(plan.after));
    });
    return endRun(running);
  });
}
