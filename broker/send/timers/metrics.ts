/** The metrics of timed messages. */
import { counter, gauge, histogram } from '../../../runtime/metrics/mod.ts';

const storage = ['storage_type', 'storage_medium'] as const;
const timed = [...storage, 'topic'] as const;

export const timerMetrics = {
  rocketmq_timer_enqueue_lag: gauge(
    'Messages with a delivery time that are not yet on the timer wheel.',
    storage,
  ),
  rocketmq_timer_enqueue_latency_milliseconds: gauge(
    'Age of the oldest message that is not yet on the timer wheel.',
    storage,
  ),
  rocketmq_timer_dequeue_lag: gauge('Messages that wait for their delivery time.', storage),
  rocketmq_timer_dequeue_latency_milliseconds: gauge(
    'How late messages with a delivery time are delivered now.',
    storage,
  ),
  rocketmq_timing_messages: gauge('Messages that wait for their delivery time, by topic.', timed),
  rocketmq_timer_enqueue_total: counter('Messages put on the timer wheel.', timed),
  rocketmq_timer_dequeue_total: counter('Messages taken from the timer wheel.', timed),
  rocketmq_timer_message_snapshot: gauge(
    'Messages that are due within this number of seconds, but not within the next smaller one.',
    [...storage, 'timer_bound_s'],
  ),
  rocketmq_delay_message_latency_seconds: histogram(
    'Requested delays.',
    [60, 600, 3600, 43_200, 86_400, 259_200],
    timed,
  ),
};
