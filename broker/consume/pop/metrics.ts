/** The metrics of POP. */
import { counter, gauge, histogram } from '../../../runtime/metrics/mod.ts';

const popped = ['topic', 'consumer_group'] as const;

export const popMetrics = {
  gantry_held_pops: gauge('Pops and notifications that wait for messages.'),
  rocketmq_pop_checkpoint_buffer_size: gauge('Pops whose messages are not all acknowledged.'),
  rocketmq_pop_offset_buffer_size: gauge('Offsets of POP groups that are not committed yet.'),
  rocketmq_pop_buffer_scan_time_consume_milliseconds: histogram(
    'Time to write one round of revive notes and offsets.',
    [1, 10, 100, 1000, 2000, 3000],
  ),
  rocketmq_pop_revive_in_message_total: counter(
    'Checkpoints and acknowledgements written for the revive topic. Pops that are acknowledged at once need none.',
    [...popped, 'revive_message_type', 'put_status'],
  ),
  rocketmq_pop_revive_out_message_total: counter(
    'Checkpoints and acknowledgements read to take over from a Java broker.',
    [...popped, 'queue_id', 'revive_message_type'],
  ),
  rocketmq_pop_revive_retry_messages_total: counter(
    'Unacknowledged messages copied to a retry topic.',
    [...popped, 'put_status'],
  ),
  rocketmq_pop_revive_lag_milliseconds: gauge(
    'Number of unfinished notes in a revive queue, despite the name.',
    ['queue_id'],
  ),
  rocketmq_pop_revive_latency_milliseconds: gauge(
    'How late unacknowledged messages are copied to their retry topic.',
    ['queue_id'],
  ),
};
