/** Plans hand-overs: before a master's pod is replaced, and to spread masters over nodes. Pure. */
import { BROKER_PORT, parseDurationMs, requireBytes } from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { type Stall, timeText } from '../../kube/mod.ts';
import type { HeldGate } from '../core/gates.ts';
import type { RollPlan } from '../core/rolling-update/plan.ts';
import { isServing } from '../core/unit.ts';
import type { Observed, ObservedBroker, ObservedGroup } from './observed.ts';

export interface HandOver {
  readonly kind: 'HandOver';
  readonly group: string;
  readonly address: string;
  /** The id of the next master; by default any broker in sync. */
  readonly to?: number;
  readonly message: string;
}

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

/** Whether the broker's lag is small enough for a hand-over, in which senders wait for it. */
function isCaughtUp(
  { facts }: ObservedBroker,
  group: ObservedGroup,
  { brokerSet: { spec } }: Observed,
): boolean {
  if (facts === undefined || group.facts === undefined) return false;
  return group.facts.offsetMax - facts.offsetMax <= requireBytes(spec.update.handover.maxLagBytes);
}

/** The gates that must pass before a master's pod is replaced. Empty for other brokers. */
export function successorGates(
  broker: ObservedBroker,
  group: ObservedGroup,
  observed: Observed,
): HeldGate[] {
  const { enabled, maxLagBytes } = observed.brokerSet.spec.update.handover;
  const replicas = replicasInSync(group);
  if (!enabled || broker !== masterOf(group) || replicas.length === 0) return [];
  if (replicas.some((one) => isCaughtUp(one, group, observed))) return [];
  const silent = replicas.filter(({ facts }) => facts === undefined).map(({ name }) => name);
  if (silent.length > 0) {
    const message = `no answer to the operator from ${silent.join(', ')}`;
    return [{ gate: 'BrokersReachable', message }];
  }
  const message = `no replica of ${group.name} is within ${maxLagBytes} of its master`;
  return [{ gate: 'SuccessorCaughtUp', message }];
}

export interface RollHandOver {
  readonly group: string;
  readonly sinceMs: number;
  /** The hand-over to do instead of deleting the pod; undefined until a replica has caught up. */
  readonly action: HandOver | undefined;
  readonly stall: Stall | undefined;
}

/** Returns undefined unless the next step of the rolling update is a hand-over. */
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

/** Whether to hand over now. Deleting a volume always needs a hand-over, because replicas may lag. */
function isHandOverDue({ action, gates }: RollPlan, isEnabled: boolean): boolean {
  if (action === undefined) return gates.length === 1 && gates[0]?.gate === 'SuccessorCaughtUp';
  return action.reason === 'Outdated' && (isEnabled || action.claim !== undefined);
}

/** Minimum time between two balancing hand-overs of a group, as a multiple of `update.settle`. */
const REST_IN_SETTLES = 10;

/**
 * Plans one hand-over that moves a master into the preferred zone, or to a node that has at least two
 * masters fewer. Each hand-over improves the balance, so the process ends.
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

/** Whether the broker has the disk space to be master. `isWritable` is always false on a replica. */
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
