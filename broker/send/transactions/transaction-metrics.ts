/** Counts the ended and the undecided transactions by topic, for the metrics and the broker's status. */

import type { Clock } from '../../../runtime/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { HalfMessage, HalfMessages } from './half-messages.ts';

export type Decision = 'commit' | 'rollback';

type Meters = Pick<
  BrokerMeter,
  | 'rocketmq_commit_messages_total'
  | 'rocketmq_rollback_messages_total'
  | 'rocketmq_finish_message_latency_milliseconds'
>;

/** `ageMs` is the time since the producer made the message. */
export type CountEnd = (decision: Decision, topic: string, ageMs: number) => void;

export function countEnds(metrics: Meters): CountEnd {
  const labelsOf = (topic: string) => ({ topic });
  const ends = {
    commit: metrics.rocketmq_commit_messages_total.lookupBy(labelsOf),
    rollback: metrics.rocketmq_rollback_messages_total.lookupBy(labelsOf),
  };
  const ages = metrics.rocketmq_finish_message_latency_milliseconds.lookupBy(labelsOf);
  return (decision, topic, ageMs) => {
    ends[decision](topic).add(1);
    // Record whole seconds, as RocketMQ does for this metric. Its buckets are made for seconds.
    if (decision === 'commit') ages(topic).observe(Math.max(0, Math.floor(ageMs / 1000)));
  };
}

interface Shown {
  readonly shown: Pick<HalfMessages, 'all' | 'openByTopic'> | undefined;
}

interface Undecided {
  open: number;
  givenUp: number;
  oldestOpenMs: number;
}

export function observeTransactions(metrics: BrokerMeter, clock: Clock, transactions: Shown): void {
  const sample = (valueOf: (undecided: Undecided) => number) => () =>
    Array.from(countUndecided(transactions, clock.wallMs()), ([topic, undecided]) => ({
      labels: { topic },
      value: valueOf(undecided),
    }));
  metrics.rocketmq_half_messages.observe(sample(({ open }) => open));
  metrics.gantry_transactions_given_up.observe(sample(({ givenUp }) => givenUp));
  metrics.gantry_transaction_oldest_open_seconds.observe(
    sample(({ oldestOpenMs }) => oldestOpenMs / 1000),
  );
}

export function sumUndecided(transactions: Shown, nowMs: number): Undecided {
  const sum = { open: 0, givenUp: 0, oldestOpenMs: 0 };
  for (const { open, givenUp, oldestOpenMs } of countUndecided(transactions, nowMs).values()) {
    sum.open += open;
    sum.givenUp += givenUp;
    sum.oldestOpenMs = Math.max(sum.oldestOpenMs, oldestOpenMs);
  }
  return sum;
}

/** Equal sends count as one transaction. It is open as long as one of them is. */
function countUndecided({ shown }: Shown, nowMs: number): Map<string, Undecided> {
  const counts = new Map<string, Undecided>();
  for (const topic of shown?.openByTopic.keys() ?? []) {
    counts.set(topic, { open: 0, givenUp: 0, oldestOpenMs: 0 });
  }
  for (const half of shown?.all() ?? []) {
    const count = counts.get(half.topic);
    if (count === undefined || half !== half.sends[0]) continue;
    const open = half.sends.find(isOpen);
    if (open === undefined) count.givenUp++;
    else {
      count.open++;
      const ageMs = nowMs - (open.state?.begunMs ?? open.storeTimestamp);
      count.oldestOpenMs = Math.max(count.oldestOpenMs, ageMs);
    }
  }
  return counts;
}

function isOpen({ state }: HalfMessage): boolean {
  return state?.givenUpMs === undefined;
}
