/**
 * Judges a history by the guarantees, one row for each rule. It imports nothing of the product, so a
 * simulated run, real processes and Kubernetes are judged alike.
 */
import { hinderedMs, longestCalmMs } from './calm.ts';
import { findCostlyGiveUps, findRefusals, findUnflushed, findUnpaused } from './client-rules.ts';
import { findLostKeys } from './compacted-keys.ts';
import type { Event, EventOf } from './events.ts';
import {
  about,
  type Debt,
  type Finding,
  History,
  type Message,
  placesOf,
  type Subscription,
  wants,
} from './history.ts';
import { findMisplaced, findSkipped } from './listings.ts';
import { findFallingOffsets, findJumps, findPassedOver } from './queue-order.ts';

export interface Violation extends Finding {
  readonly rule: Rule;
}

/** How far the clocks of two processes may differ. */
const SKEW_MS = 5;
/** A group is stuck if a message has waited for this long. Clients' own timers are shorter. */
export const STUCK_MS = 100_000;

const rules = {
  /** Each acknowledged message reaches each group that wants it. */
  *lost(history) {
    for (const debt of findOpenDebts(history)) yield findingOf(debt, 'never came');
  },

  /** Without a fault, it comes within the time that the subscription names. */
  *late(history) {
    for (const debt of history.debts) {
      const { group, withinMs } = debt.subscription.first;
      if (withinMs === undefined || debt.attempt === undefined) continue;
      if (debt.message.acknowledged.isPending) continue;
      const wait = { group, fromMs: debt.dueMs, untilMs: debt.attempt.atMs };
      if (wait.untilMs - wait.fromMs <= withinMs) continue;
      const waitedMs = longestCalmMs(history, wait) - hinderedMs(history, wait);
      if (waitedMs > withinMs) yield findingOf(debt, `waited ${Math.round(waitedMs)} ms`);
    }
  },

  *early({ messages }) {
    for (const message of messages.values()) {
      const earlyMs = (message.send.dueMs ?? 0) - (message.deliveries[0]?.atMs ?? Infinity);
      if (earlyMs > SKEW_MS) yield about(message, `came ${earlyMs} ms early`);
    }
  },

  /** A message comes after those of its key that were acknowledged before it was sent. */
  *disordered(history) {
    const keyed = history.debts.filter(
      (it) => it.subscription.first.isOrdered && it.message.send.key !== undefined && it.delivery,
    );
    for (const ofGroup of Map.groupBy(keyed, (debt) => debt.subscription).values()) {
      for (const debts of Map.groupBy(ofGroup, (debt) => debt.message.send.key).values()) {
        yield* findOvertaken(history, debts);
      }
    }
  },

  /** The messages of one sender have rising offsets in a queue. */
  'offsets fall': findFallingOffsets,

  /** A group gets a queue in the order of its offsets. */
  jumped: findJumps,

  /** Such a group gets a message from the place that its sender was told, and not only a copy. */
  'passed over': findPassedOver,

  /** A message is stored once, where that is promised. */
  *twice(history) {
    for (const message of history.messages.values()) {
      const places = message.send.isOnce ? placesOf(message) : [];
      if (places.length < 2 || history.mayBeGone(message)) continue;
      yield about(message, `is at ${places.join(' and ')}`);
    }
  },

  /** A send that was started before `flush` or `close` has its result when that resolves. */
  unflushed: findUnflushed,

  /** A calm cluster takes each send, where that is promised: also in a burst, a stall or a close. */
  refused: findRefusals,

  /** No handler begins while its member is paused. */
  unpaused: findUnpaused,

  /** In a calm cluster, only the failure of a handler costs a retry. */
  'retry spent': findCostlyGiveUps,

  /** A place never gets another message. */
  *replaced(history) {
    const holders = new Map<string, Message>();
    for (const message of history.messages.values()) {
      for (const place of placesOf(message)) {
        const key = `${message.send.topic} ${place}`;
        const holder = holders.get(key);
        holders.set(key, message);
        if (holder === undefined || history.mayBeGone(holder)) continue;
        const text = `${key} had ${holder.send.id} and ${message.send.id}`;
        yield { text, messages: [holder, message] };
      }
    }
  },

  /** A queue has each message where an answer, a delivery or an earlier reader has seen it. */
  misplaced: findMisplaced,

  /** A group that begins at the start gets all that is in a queue, acknowledged or not. */
  skipped: findSkipped,

  /** Nothing comes that nobody sent, that was called not stored, or that no member wants. */
  *unwanted({ messages, strays, subscriptions }) {
    for (const { id, group } of strays) yield { text: `${group} got unsent ${id}`, messages: [] };
    for (const message of messages.values()) {
      const { deliveries, refused, send } = message;
      if (deliveries.length > 0 && refused?.isNotStored) {
        yield about(message, `came, but was not stored: ${refused.reason}`);
      }
      for (const { group } of deliveries) {
        const members = subscriptions.flatMap((it) => (it.first.group === group ? it.members : []));
        const isWanted = members.some((it) => it.topic === send.topic && wants(it, send));
        if (!isWanted) yield about(message, `came to ${group}, which does not want it`);
      }
    }
  },

  *'stranger served'({ messages }) {
    for (const message of messages.values()) {
      const isServed = message.acknowledged !== undefined || message.deliveries.length > 0;
      if (message.send.isForbidden && isServed) yield about(message, 'was stored');
    }
  },

  /** A compacted topic has the newest acknowledged message of each key, or a later one. */
  'key lost': findLostKeys,

  /** A group that begins at the end gets nothing that was stored before. */
  *'too old'(history) {
    for (const subscription of history.subscriptions) {
      const { from, askedMs, recentMs = 0 } = subscription.first;
      if (from !== 'last' || askedMs === undefined) continue;
      for (const message of listDelivered(history, subscription)) {
        if (message.acknowledged?.isPending) continue;
        // A delayed message can reach its queue late. Only a delivery shows that it is there.
        const seen = message.send.dueMs ? message.deliveries[0] : message.acknowledged;
        const storedMs = seen?.atMs ?? Infinity;
        if (storedMs < askedMs - recentMs) {
          yield { ...about(message, 'is older than its group'), subscription };
        }
      }
    }
  },

  /** A group that begins after a deletion gets none of the deleted messages. */
  *undeleted(history) {
    for (const subscription of history.subscriptions) {
      const { topic, atMs, askedMs = atMs } = subscription.first;
      const deletion = history
        .deletionsOf('topic', topic)
        .findLast((it) => it.isDone && it.atMs < askedMs);
      if (deletion === undefined) continue;
      for (const message of listDelivered(history, subscription)) {
        if ((message.acknowledged?.atMs ?? Infinity) >= deletion.askedMs) continue;
        yield { ...about(message, 'came after its topic was deleted'), subscription };
      }
    }
  },

  /** A change that reported success holds everywhere, until the next one is asked for. */
  *'change missed'(history) {
    for (const answer of history.all('seen')) {
      const change = findChange(history, answer);
      if (!change?.isDone || change.atMs > answer.askedMs || change.state === answer.state) {
        continue;
      }
      const { kind, name, where, state } = answer;
      const text = `${kind} ${name} is "${state}" at ${where}, not "${change.state}"`;
      yield { text, messages: [], answer };
    }
  },

  *'lag too low'(history) {
    for (const answer of history.all('reported')) {
      const waiting = listWaiting(history, answer, 0).filter(({ message }) => !message.send.dueMs);
      if (answer.lag === undefined || answer.lag >= waiting.length) continue;
      yield reportOf(answer, waiting, `has lag ${answer.lag}, but ${waiting.length} wait`);
    }
  },

  *'healthy but stuck'(history) {
    for (const answer of history.all('reported')) {
      const waiting = answer.isHealthy ? listWaiting(history, answer, STUCK_MS) : [];
      if (waiting.length > 0) {
        yield reportOf(answer, waiting, `is healthy, but ${waiting.length} wait`);
      }
    }
  },
} as const satisfies Record<string, (history: History) => Iterable<Finding>>;

export type Rule = keyof typeof rules;
const ruleNames = Object.keys(rules) as Rule[];

/** Call it at the end of a run: what has not come until then is lost. */
export function check(events: readonly Event[] | History): Violation[] {
  const history = events instanceof History ? events : new History(events);
  return ruleNames.flatMap((rule) =>
    Array.from<Finding>(rules[rule](history)).map((it) => ({ ...it, rule })),
  );
}

/** For an assertion: at most `countMax` lines for each rule. */
export function describeViolations(violations: readonly Violation[], countMax = 5): string[] {
  return [...Map.groupBy(violations, ({ rule }) => rule)].flatMap(([rule, all]) =>
    all.slice(0, countMax).map(({ text }) => `${rule} (${all.length}): ${text}`),
  );
}

/** A run goes on until there are none, or until its time is over. */
export function findOpenDebts(history: History): Debt[] {
  return history.debts.filter((it) => it.delivery === undefined && !history.mayBeGone(it.message));
}

/** The last one that was asked for before the answer came. */
function findChange(history: History, seen: EventOf<'seen'>) {
  return history
    .all('changed')
    .findLast((it) => it.kind === seen.kind && it.name === seen.name && it.askedMs <= seen.atMs);
}

/** `debts` are delivered, of one key, and in the order of their sends. */
function* findOvertaken(history: History, debts: readonly Debt[]): Iterable<Finding> {
  const byAnswer = debts.toSorted(
    (one, other) => one.message.acknowledged.atMs - other.message.acknowledged.atMs,
  );
  const rankOf = (debt: Debt): number => history.rankOf(debt.delivery as Event);
  let latest: Debt | undefined;
  let next = 0;
  for (const debt of debts) {
    for (let earlier = byAnswer[next]; earlier; earlier = byAnswer[++next]) {
      if (history.rankOf(earlier.message.acknowledged) > history.rankOf(debt.message.send)) break;
      if (latest === undefined || rankOf(earlier) > rankOf(latest)) latest = earlier;
    }
    if (latest === undefined || rankOf(latest) < rankOf(debt)) continue;
    if (history.mayBeGone(latest.message)) continue;
    const finding = findingOf(debt, `came before ${latest.message.send.id}`);
    yield { ...finding, messages: [latest.message, debt.message] };
  }
}

function listDelivered({ messages }: History, { first, endMs }: Subscription): Message[] {
  const isOwn = ({ group, atMs }: EventOf<'delivered'>): boolean =>
    group === first.group && atMs >= (first.askedMs ?? first.atMs) && atMs < endMs;
  return [...messages.values()].filter(
    ({ send, deliveries }) => send.topic === first.topic && deliveries.some(isOwn),
  );
}

/**
 * What had waited for `waitedMs` when the question was asked, and still waited at the answer. A
 * transaction that needs a check is in no queue until then, so it waits for no consumer.
 */
function listWaiting(history: History, answer: EventOf<'reported'>, waitedMs: number): Debt[] {
  return history.debts.filter(
    ({ subscription, dueMs, attempt, message }) =>
      subscription.first.group === answer.group &&
      !message.acknowledged.isPending &&
      dueMs + waitedMs < answer.askedMs &&
      (attempt?.atMs ?? Infinity) > answer.atMs &&
      !history.mayBeGone(message, answer.atMs),
  );
}

function findingOf({ message, subscription }: Debt, text: string): Finding {
  return { ...about(message, `for ${subscription.first.group} ${text}`), subscription };
}

function reportOf(answer: EventOf<'reported'>, waiting: readonly Debt[], text: string): Finding {
  const messages = waiting.map(({ message }) => message);
  return {
    text: `${answer.group} ${text}`,
    messages,
    answer,
    subscription: waiting[0]?.subscription,
  };
}
