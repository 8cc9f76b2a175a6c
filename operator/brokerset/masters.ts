/**
 * Planned changes of master: before its pod is replaced, and to spread masters over nodes. Pure.
 */
import { BROKER_PORT, parseDurationMs, requireBytes } from '../../manifest/mod.ts';
import { formatAddress } from '../../runtime/mod.ts';
import { type Stall, timeText } from '../kube/mod.ts';
import type { HeldGate } from '../workload/gates.ts';
import type { RollPlan } from '../workload/rolling-update/plan.ts';
import { isServing } from '../workload/unit.ts';
import type { Observed, ObservedBroker, ObservedGroup } from './observed.ts';

/** The master lets another broker take its place. */
export interface HandOver {
  readonly kind: 'HandOver';
  readonly group: string;
  readonly address: string;
  /** The id of the next master; by default any broker in sync. */
  readonly to?: number;
  readonly message: string;
}

/** Returns undefined if the broker's pod cannot be reached. */
export function handOverOf({ group, pod }: ObservedBroker, why: string): HandOver | undefined {
  if (pod?.ip === undefined) return undefined;
  const address = formatAddress({ host: pod.ip, port: BROKER_PORT });
  return { kind: 'HandOver', group, address, message: `${pod.name} hands over: ${why}` };
}

function masterOf({ brokers }: ObservedGroup): ObservedBroker | undefined {
  return brokers.find(({ membership }) => membership?.isLeader === true);
}

export function servingMasterOf(group: ObservedGroup): ObservedBroker | undefined {
  const master = masterOf(group);
  return master !== undefined && isServing(master) ? master : undefined;
}

function replicasInSync({ brokers }: ObservedGroup): ObservedBroker[] {
  return brokers.filter(({ membership }) => membership?.isInSync === true && !membership.isLeader);
}

/** Senders wait while the successor copies what it lacks. */
function isCaughtUp(
  { facts }: ObservedBroker,
  group: ObservedGroup,
  { brokerSet: { spec } }: Observed,
): boolean {
  if (facts === undefined || group.facts === undefined) return false;
  return group.facts.offsetMax - facts.offsetMax <= requireBytes(spec.update.handover.maxLagBytes);
}

/** If `broker` is a master, the gates that its pod waits for before it is replaced. */
export function successorGates(
  broker: ObservedBroker,
  group: ObservedGroup,
  observed: Observed,
): HeldGate[] {
  const { enabled, maxLagBytes } = observed.brokerSet.spec.update.handover;
  const replicas = replicasInSync(group);
  if (!enabled || broker !== masterOf(group) || replicas.length === 0) return [];
  if (replicas.some((one) => isCaughtUp(one, group, observed))) return [];
  const message = `no replica of ${group.name} is within ${maxLagBytes} of its master`;
  return [{ gate: 'SuccessorCaughtUp', message }];
}

export interface RollHandOver {
  readonly group: string;
  readonly sinceMs: number;
  /** Takes the place of the deletion of the pod; absent while no replica has caught up. */
  readonly action: HandOver | undefined;
  readonly stall: Stall | undefined;
}

/** Present if the next step of the rolling update is a hand-over. */
export function planRollHandOver(roll: RollPlan, observed: Observed): RollHandOver | undefined {
  const { enabled, timeout } = observed.brokerSet.spec.update.handover;
  const group = observed.groups.find((one) => roll.next && masterOf(one)?.name === roll.next);
  const master = group && masterOf(group);
  if (group === undefined || master === undefined) return undefined;
  if (!isHandOverDue(roll, enabled) || replicasInSync(group).length === 0) return undefined;
  const since = group.was?.handOverSince;
  const sinceMs = since === undefined ? observed.nowMs : Date.parse(since);
  const isLate = since !== undefined && observed.nowMs - sinceMs >= parseDurationMs(timeout);
  const message = `${master.name} has not handed over since ${timeText(sinceMs)}; the events say why. To replace its pod anyway, set update.handover.enabled to false`;
  return {
    group: group.name,
    sinceMs,
    action: roll.action && handOverOf(master, 'its pod is to be replaced'),
    stall: isLate ? { reason: 'HandOverFailed', message } : undefined,
  };
}

/** The volume of a master is never deleted, because with `Async` its replicas may lack messages. */
function isHandOverDue({ action, gates }: RollPlan, isEnabled: boolean): boolean {
  if (action === undefined) return gates.length === 1 && gates[0]?.gate === 'SuccessorCaughtUp';
  return action.reason === 'Outdated' && (isEnabled || action.claim !== undefined);
}

/** A group moves at most once in this many times `update.settle`, even if its master has moved back. */
const REST_IN_SETTLES = 10;

/**
 * One hand-over that brings a master into the preferred zone, or from a node with many masters to one
 * with at least two fewer. Each such step improves the set, so the steps end.
 */
export function planBalance(observed: Observed): HandOver | undefined {
  const { balance, preferredZone } = observed.brokerSet.spec.masters;
  const groups = observed.groups.filter(({ isWanted }) => isWanted);
  const nodes = groups.map((group) => masterOf(group)?.pod?.node);
  const loadOf = ({ pod }: ObservedBroker) => nodes.filter((node) => node === pod?.node).length;
  const rankOf = ({ zone }: ObservedBroker) => Number(zone !== undefined && zone === preferredZone);
  for (const group of groups.filter((one) => isAtRest(one, observed))) {
    const master = masterOf(group);
    const [best] = replicasInSync(group)
      .filter((one) => hasRoom(one, observed) && isCaughtUp(one, group, observed))
      .toSorted((one, other) => rankOf(other) - rankOf(one) || loadOf(one) - loadOf(other));
    if (master === undefined || best?.replica === undefined) continue;
    const gain = rankOf(best) - rankOf(master);
    const isFairer = balance && gain === 0 && loadOf(master) - loadOf(best) >= 2;
    if (gain <= 0 && !isFairer) continue;
    const why = isFairer ? 'runs on a node with fewer masters' : 'runs in the preferred zone';
    const handOver = handOverOf(master, `${best.name} ${why}`);
    return handOver && { ...handOver, to: best.replica.id };
  }
  return undefined;
}

/** A replica never reports that it is writable, so the use of its disk decides. */
function hasRoom({ facts }: ObservedBroker, { brokerSet: { spec } }: Observed): boolean {
  return 100 * (facts?.diskUsed ?? 0) < spec.diskWatermarks.forceCleanAt;
}

function isAtRest({ brokers, was }: ObservedGroup, { brokerSet, nowMs }: Observed): boolean {
  const settleMs = parseDurationMs(brokerSet.spec.update.settle);
  const movedMs = was?.balancedAt === undefined ? -Infinity : Date.parse(was.balancedAt);
  const isSettled = (broker: ObservedBroker): boolean =>
    isServing(broker) &&
    broker.membership?.isInSync === true &&
    nowMs - (broker.pod?.readinessSinceMs ?? nowMs) >= settleMs;
  return nowMs - movedMs >= REST_IN_SETTLES * settleMs && brokers.every(isSettled);
}
