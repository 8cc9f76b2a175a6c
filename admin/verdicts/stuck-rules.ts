/**
 * Rules about queues that make no progress. A queue counts as stuck only if the first check and the
 * recheck (`recheck.ts`) saw the same first unfinished message. The age of that message alone proves
 * nothing, because in a backlog every message is old.
 */
import { type MemberState, type PopQueueState, showQueue } from '../../client/mod.ts';
import { HANG_MS, isPaused } from '../groups/members.ts';
import {
  BEHIND_MS,
  filterOf,
  findSubscription,
  findUptimeMs,
  type Holder,
  heldBy,
  isBehind,
  type ObservedQueue,
} from './observations.ts';
import type { VerdictKind } from './texts.ts';
import {
  byWait,
  type Cause,
  type Evidence,
  lagFacts,
  mergeCauses,
  placeOf,
  sumOf,
} from './verdict.ts';

/** A message counts as overtaken only if at least this many later messages are finished. */
const OVERTAKEN_MIN = 3;
const ATTEMPTS_MIN = 3;
/** A rate covers one minute and is updated every ten seconds, so it may include events this old. */
const RATE_SPAN_MS = 70_000;

/** A queue whose only member reported the same first unfinished message in both checks. */
interface HeldQueue {
  readonly queue: ObservedQueue;
  readonly holder: Holder;
  readonly later: Holder;
  readonly state: MemberState;
}

interface PoppedQueue {
  readonly queue: ObservedQueue;
  readonly pop: PopQueueState;
  readonly oldest: NonNullable<PopQueueState['oldest']>;
}

/** A queue stands still if its owner has paused it. A popped queue does if all members have. */
export function findPausedMembers({ holdersOf, members, open }: Evidence): Cause[] {
  const popping = members.filter(({ state }) => state?.mode === 'pop');
  const causes = open.filter(isBehind).flatMap((queue): Cause[] => {
    const owners = new Set(holdersOf(queue).map(({ clientId }) => clientId));
    const readers = owners.size > 0 ? members.filter((it) => owners.has(it.clientId)) : popping;
    const ids = readers.map(({ clientId }) => clientId);
    const [member] = ids;
    if (member === undefined || !readers.every(({ state }) => isPaused(state, queue))) return [];
    return [{ kind: 'memberPaused', facts: { member }, queues: [queue], members: ids }];
  });
  return mergeCauses(causes).map((it) => ({
    ...it,
    facts: { ...lagFacts(it.queues), ...it.facts },
  }));
}

export function findBlockedOrder(evidence: Evidence): Cause[] {
  const pulled = heldQueues(evidence).filter(isFailingInOrder);
  const popped = poppedQueues(evidence).filter(
    ({ pop, oldest }) =>
      pop.isOrdered &&
      (oldest.attempts >= ATTEMPTS_MIN ||
        (pop.isLocked && evidence.timestamp - oldest.popTimestamp >= HANG_MS)),
  );
  return mergeCauses([
    ...pulled.map((held) => heldCause('orderBlocked', held)),
    ...popped.map((one) => poppedCause('orderLocked', one, evidence)),
  ]);
}

/** Finds queues in which the brokers hold the group back, because the keys of the topic have moved. */
export function findOrderWaits({ brokers, open }: Evidence): Cause[] {
  const waits = new Map(
    brokers.flatMap(({ brokerName, orderWaits = [] }) =>
      orderWaits.map((wait) => [showQueue({ ...wait, brokerName }), wait] as const),
    ),
  );
  const causes = open.toSorted(byWait).flatMap((queue): Cause[] => {
    const wait = waits.get(showQueue(queue));
    if (wait === undefined || !isBehind(queue) || queue.pullOffset < wait.offset) return [];
    const { brokerName, offset, queueId } = wait.awaited;
    if (offset === undefined) {
      return [{ kind: 'orderAwaitsBroker', facts: { brokers: brokerName }, queues: [queue] }];
    }
    const source = { topic: queue.topic, brokerName, queueId };
    const facts = { offset, otherQueue: showQueue(source) };
    const messages = [placeOf(source, offset)];
    return [{ kind: 'orderAwaitsMessage', facts, queues: [queue], messages }];
  });
  return mergeCauses(causes).map((cause) => ({
    ...cause,
    facts: { ...lagFacts(cause.queues), ...cause.facts },
    messages: cause.messages?.slice(0, 1) ?? [],
  }));
}

export function findHeldOffsets(evidence: Evidence): Cause[] {
  const overtaken = heldQueues(evidence).filter(({ queue, holder, later, state }) => {
    const held = Math.max(heldBy(holder), heldBy(later));
    return !state.isOrdered && isOvertaken(evidence, queue, holder.firstOffset, held);
  });
  return mergeCauses(overtaken.map((held) => heldCause('messageHoldsOffset', held)));
}

/** Finds members that are stalled in all queues. A single stalled queue may just lack a thread. */
export function findHangingMembers(evidence: Evidence): Cause[] {
  const { members, timestamp } = evidence;
  const held = heldQueues(evidence).filter(({ queue }) => (queue.lagMs ?? 0) >= HANG_MS);
  const causes = members.flatMap(({ clientId, state }): Cause[] => {
    const busy = state?.queues.filter((queue) => heldBy(queue) > 0) ?? [];
    const own = held.filter(({ holder }) => holder.clientId === clientId);
    const times = [...busy, ...own.map(({ later }) => later)].map((it) => it.lastConsumeTimestamp);
    const idleMs = timestamp - Math.max(...times);
    if (own[0] === undefined || idleMs <= HANG_MS) return [];
    const [cause] = mergeCauses(own.map((one) => heldCause('memberHangs', one)));
    const facts = { ...cause?.facts, idleMs, unfinished: sumOf(busy, heldBy) };
    return cause === undefined ? [] : [{ ...cause, facts }];
  });
  return mergeCauses(causes);
}

export function findIdleMembers(evidence: Evidence): Cause[] {
  const { holdersOf, members, open } = evidence;
  const queues = open.filter(
    (queue) =>
      (queue.lagMs ?? 0) >= HANG_MS &&
      queue.lag > 0 &&
      queue.pullOffset < queue.brokerOffset &&
      queue.recheck?.pullOffset === queue.pullOffset &&
      queue.pop?.isLocked !== true &&
      holdersOf(queue).every((holder) => heldBy(holder) === 0),
  );
  if (queues.length === 0 || !hasFetchedNothing(evidence)) return [];
  const clientIds = members.map(({ clientId }) => clientId);
  const popped = poppedQueues(evidence).map((one) => poppedCause('popMembersHang', one, evidence));
  const [hang] = mergeCauses(popped);
  if (hang === undefined) {
    return [{ kind: 'membersIdle', facts: lagFacts(queues), queues, members: clientIds }];
  }
  const facts = { ...hang.facts, inFlight: sumOf(open, ({ pop }) => pop?.inFlight ?? 0) };
  return [
    { ...hang, facts, queues: [...new Set([...hang.queues, ...queues])], members: clientIds },
  ];
}

/** Blames an unacknowledged message for a queue's lag, but only if the queue has no other backlog. */
export function findUnacknowledged(evidence: Evidence): Cause[] {
  const left = poppedQueues(evidence).filter(({ queue, pop, oldest }) => {
    if (pop.isOrdered || queue.brokerOffset - queue.pullOffset > pop.inFlight) return false;
    const isLong = evidence.timestamp - oldest.popTimestamp >= BEHIND_MS;
    return isLong || isOvertaken(evidence, queue, oldest.queueOffset, pop.inFlight);
  });
  return mergeCauses(left.map((one) => poppedCause('messageUnacknowledged', one, evidence)));
}

function heldQueues({ holdersOf, members, open, timestamp }: Evidence): HeldQueue[] {
  const settled = members.filter((it) => (findUptimeMs(it, timestamp) ?? BEHIND_MS) >= BEHIND_MS);
  const states = new Map(settled.map(({ clientId, state }) => [clientId, state]));
  return open
    .filter(isBehind)
    .toSorted(byWait)
    .flatMap((queue) => {
      const [holder, second] = holdersOf(queue);
      if (holder === undefined || second !== undefined) return [];
      const later = queue.recheck?.holders.find(({ clientId }) => clientId === holder.clientId);
      const state = states.get(holder.clientId);
      if (!state || later?.firstOffset !== holder.firstOffset) return [];
      return heldBy(holder) > 0 && heldBy(later) > 0 ? [{ queue, holder, later, state }] : [];
    });
}

function poppedQueues({ open }: Evidence): PoppedQueue[] {
  return open
    .filter(isBehind)
    .toSorted(byWait)
    .flatMap((queue) => {
      const pop = queue.recheck?.pop;
      if (pop?.oldest === undefined) return [];
      const isSame = pop.oldest.queueOffset === queue.pop?.oldest?.queueOffset;
      return isSame ? [{ queue, pop, oldest: pop.oldest }] : [];
    });
}

/**
 * Whether a member that consumes in order keeps failing on one message. Our client says so. Java's gives
 * two signs: it updates `lastConsumeTimestamp` at each attempt, and it pauses after each failure.
 */
function isFailingInOrder({ queue, holder, later, state }: HeldQueue): boolean {
  if (later.failures !== undefined) return true;
  if (state.software !== undefined) return false;
  const work = state.work.find(({ topic }) => topic === queue.topic);
  if (!state.isOrdered || work === undefined || work.failedPerSecond === 0) return false;
  const wasTakenAgain = later.lastConsumeTimestamp > holder.lastConsumeTimestamp;
  const rests = holder.inOrderedHandler === 0 || later.inOrderedHandler === 0;
  return wasTakenAgain || rests || work.consumedPerSecond === 0;
}

/** Whether the members have finished many of the messages after the one at `offset`. */
function isOvertaken(
  { canary, members }: Evidence,
  { pullOffset, recheck, topic }: ObservedQueue,
  offset: number,
  unfinished: number,
): boolean {
  // With a canary, some later messages were skipped because they were meant for the other version.
  // Their number is unknown, so the finished messages cannot be counted.
  if (canary !== undefined) return false;
  const delivered = isFiltered(members, topic) ? (recheck?.matching ?? 0) : pullOffset - offset;
  return delivered - unfinished >= Math.max(OVERTAKEN_MIN, unfinished);
}

export function isFiltered(members: Evidence['members'], topic: string): boolean {
  const subscriptions = members.flatMap((member) => findSubscription(member, topic) ?? []);
  return subscriptions.some((subscription) => filterOf(subscription) !== '*');
}

/** True if the group certainly fetched nothing. False if a member is too new for rates to tell. */
function hasFetchedNothing({ brokers, gaps, members, timestamp }: Evidence): boolean {
  const isQuiet = brokers.every(
    ({ recentPops, topics }) => !recentPops && topics.every((it) => it.outPerSecond === 0),
  );
  const isPopKnown = brokers.every(({ recentPops }) => recentPops !== null);
  const isProven = members.every((member) =>
    member.state?.protocol === 'grpc' ||
    (member.state?.mode === 'pop' && member.state.software !== undefined)
      ? isPopKnown
      : (findUptimeMs(member, timestamp) ?? 0) >= RATE_SPAN_MS,
  );
  return members.length > 0 && gaps.length === 0 && isQuiet && isProven;
}

function heldCause(kind: VerdictKind, { queue, holder }: HeldQueue): Cause {
  const { clientId: member, firstOffset } = holder;
  return {
    kind,
    facts: { ...lagFacts([queue]), member, offset: String(firstOffset) },
    queues: [queue],
    members: [member],
    messages: [placeOf(queue, firstOffset)],
  };
}

function poppedCause(kind: VerdictKind, { queue, oldest }: PoppedQueue, seen: Evidence): Cause {
  const { attempts, queueOffset, visibleTimestamp } = oldest;
  const nextTryMs = Math.max(0, visibleTimestamp - seen.timestamp);
  const message = { queue: showQueue(queue), offset: String(queueOffset), attempts, nextTryMs };
  return {
    kind,
    facts: { ...lagFacts([queue]), ...message },
    queues: [queue],
    messages: [placeOf(queue, queueOffset)],
  };
}
