/** Counts the undecided transactions by topic, for the metrics and the broker's status. */
import type { Clock } from '../../../runtime/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { HalfMessage } from './half-messages.ts';
import type { Transactions } from './transactions.ts';

type Shown = Pick<Transactions, 'shown'>;

interface Undecided {
  open: number;
  givenUp: number;
  oldestOpenMs: number;
}

export function observeTransactions(
  metrics: BrokerMeter,
  clock: Clock,
  transactions: Transactions,
): void {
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
