/**
 * Histograms of message sizes by topic and type. They also give the number of messages, so no separate
 * counter is needed.
 *
 * As in RocketMQ, a half, delayed or timed message is counted in the system topic in which it waits. A
 * delayed message is counted again when it arrives in its own topic.
 */

import { findAwaited, isDerivedTopic, isSystemTopic } from '../../protocol/mod.ts';
import { HistogramSeries } from '../../runtime/metrics/mod.ts';
import type { BrokerMeter } from '../metrics.ts';
import type { Arrival } from './send-counts.ts';

type Sizes = Pick<BrokerMeter, 'rocketmq_message_size'>;

/** A series that is not exported, for retries and dead letters. RocketMQ does not show their sizes. */
const hidden = new HistogramSeries([]);

const types: Readonly<Record<Arrival, string>> = {
  plain: 'normal',
  sharded: 'fifo',
  delayed: 'delay',
};

export function sizesOf(
  metrics: Sizes,
  topic: { readonly name: string },
  arrival: Arrival,
): HistogramSeries {
  if (isDerivedTopic(topic.name)) return hidden;
  return metrics.rocketmq_message_size.labelled(labelsOf(topic.name, arrival));
}

export function forgetSizes(metrics: Sizes, topic: string): void {
  for (const arrival of ['plain', 'sharded', 'delayed'] as const) {
    metrics.rocketmq_message_size.forget(labelsOf(topic, arrival));
  }
}

function labelsOf(topic: string, arrival: Arrival) {
  const awaited = findAwaited(topic);
  const type = (arrival === 'plain' && awaited) || types[arrival];
  return {
    topic,
    message_type: awaited === 'transaction' ? awaited : type,
    is_system: String(isSystemTopic(topic)),
  };
}
