/** The metrics of timers, with RocketMQ's names. */
import type { BrokerMeter } from '../../metrics.ts';
import { STORAGE, type TimerCounts } from './timer-counts.ts';
import type { Timers } from './timers.ts';

/** Histogram bounds in seconds from now. Each bucket counts what is due after the previous bound. */
const BOUNDS_SECONDS = [5, 60, 300, 900, 3600, 14_400, 28_800, 86_400];

export function observeTimers(metrics: BrokerMeter, timers: Timers, counts: TimerCounts): void {
  const one = (value: () => number) => () => [{ labels: STORAGE, value: value() }];
  const byTopic =
    (value: (count: { waiting: number; arrived: number; delivered: number }) => number) => () =>
      [...counts.all()].map(([topic, count]) => ({
        labels: { ...STORAGE, topic },
        value: value(count),
      }));
  metrics.rocketmq_timer_enqueue_lag.observe(one(() => timers.facts().notOnWheel));
  metrics.rocketmq_timer_enqueue_latency_milliseconds.observe(
    one(() => timers.facts().notOnWheelMs),
  );
  metrics.rocketmq_timer_dequeue_lag.observe(one(() => counts.waiting));
  metrics.rocketmq_timer_dequeue_latency_milliseconds.observe(one(() => timers.facts().lateMs));
  metrics.rocketmq_timing_messages.observe(byTopic(({ waiting }) => Math.max(0, waiting)));
  metrics.rocketmq_timer_enqueue_total.observe(byTopic(({ arrived }) => arrived));
  metrics.rocketmq_timer_dequeue_total.observe(byTopic(({ delivered }) => delivered));
  metrics.rocketmq_timer_message_snapshot.observe(() =>
    timers.waitingWithin(BOUNDS_SECONDS).map((value, index) => ({
      labels: { ...STORAGE, timer_bound_s: String(BOUNDS_SECONDS[index]) },
      value,
    })),
  );
}
