/** What a history says about counts and pauses. */
import type { History } from './history.ts';

export interface Figures {
  readonly acknowledged: number;
  readonly refused: number;
  /** Deliveries of a message to a group that had it already. */
  readonly duplicates: number;
  /** The longest wait for the answer to a send. */
  readonly longestSendMs: number;
  /** The longest time until a group got a message that it could have had. */
  readonly longestDeliveryMs: number;
}

export interface GroupFigures {
  readonly acknowledged: number;
  /** Between two of its acknowledgements, or after its last one. */
  readonly longestPauseMs: number;
}

export function figuresOf(history: History): Figures {
  const messages = [...history.messages.values()];
  const done = history.all('delivered').filter(({ hasFailed }) => !hasFailed);
  const firsts = new Set(done.map(({ id, group }) => `${group} ${id}`));
  return {
    acknowledged: history.all('acknowledged').length,
    refused: history.all('refused').length,
    duplicates: done.length - firsts.size,
    longestSendMs: longest(
      messages.map((it) => (it.acknowledged ?? it.refused ?? it.send).atMs - it.send.atMs),
    ),
    longestDeliveryMs: longest(history.debts.map((it) => (it.delivery?.atMs ?? 0) - it.dueMs)),
  };
}

/** By the broker groups that have acknowledged messages. The clients have sent until `endMs`. */
export function groupFiguresOf(history: History, endMs: number): Record<string, GroupFigures> {
  const groups = Map.groupBy(history.all('acknowledged'), ({ place }) => place?.brokerGroup ?? '');
  const figures = Array.from(groups, ([name, all]) => {
    const pauseMs = longestPauseMs([...all, { atMs: endMs }]);
    return [name, { acknowledged: all.length, longestPauseMs: pauseMs }] as const;
  });
  return Object.fromEntries(figures);
}

/** The longest time between two of the events that overlaps with the given time. */
export function longestPauseMs(
  events: readonly { readonly atMs: number }[],
  fromMs = -Infinity,
  untilMs = Infinity,
): number {
  return longest(
    events.map(({ atMs }, index) => {
      const beforeMs = events[index - 1]?.atMs ?? atMs;
      return atMs > fromMs && beforeMs < untilMs ? atMs - beforeMs : 0;
    }),
  );
}

/** The longest time in which one queue delivered nothing, that overlaps with the given time. */
export function longestQueuePauseMs(history: History, fromMs?: number, untilMs?: number): number {
  const queues = Map.groupBy(history.all('delivered'), ({ group, place }) =>
    [group, place?.brokerGroup, place?.queueId].join(),
  );
  return longest(Array.from(queues.values(), (all) => longestPauseMs(all, fromMs, untilMs)));
}

function longest(durationsMs: readonly number[]): number {
  return durationsMs.reduce((most, one) => Math.max(most, one), 0);
}
