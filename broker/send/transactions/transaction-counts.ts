/** Counts how transactions end, by the topic of their message. */
import type { BrokerMeter } from '../../metrics.ts';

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
