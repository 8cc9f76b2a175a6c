/**
 * Counts stored messages and their sizes.
 *
 * The sizes are histograms by topic and type. They also give the number of messages, so the metrics
 * need no separate counter.
 *
 * As in RocketMQ, a half, delayed or timed message is counted in the system topic in which it waits. A
 * delayed message is counted again when it arrives in its own topic.
 */

import { findAwaited, isDerivedTopic, isSystemTopic } from '../../protocol/mod.ts';
import { HistogramSeries } from '../../runtime/metrics/mod.ts';
import type { BrokerMeter } from '../metrics.ts';
import type { Topic } from '../tables/topics/topic.ts';

export type Arrival = 'plain' | 'sharded' | 'delayed';

/** Counts stored messages, for metrics and admin tools. Each message costs only a few additions. */
export class SendCounts {
  messages = 0;
  bytes = 0;
  refused = 0;
  delayedMessages = 0;
  delayedBytes = 0;
  readonly #sizesOf: (topic: Topic, arrival: Arrival) => HistogramSeries;

  /** `sizesOf` creates a topic's histogram when its first message of a kind arrives. */
  constructor(sizesOf: (topic: Topic, arrival: Arrival) => HistogramSeries) {
    this.#sizesOf = sizesOf;
  }

  stored(topic: Topic, bytes: number): void {
    this.messages++;
    this.bytes += bytes;
    topic.messagesIn++;
    topic.bytesIn += bytes;
  }

  /** Called after `stored` if a client sent the message, and not the broker itself. */
  sent(topic: Topic, bytes: number, isSharded: boolean): void {
    this.#sizes(topic, isSharded).observe(bytes);
  }

  /** Called after `stored` when a delayed message is delivered. */
  delivered(topic: Topic, bytes: number): void {
    this.delayedMessages++;
    this.delayedBytes += bytes;
    topic.delayedSizes ??= this.#sizesOf(topic, 'delayed');
    topic.delayedSizes.observe(bytes);
  }

  /** Undoes `stored` and `sent`. */
  rolledBack(topic: Topic, bytes: number, isSharded: boolean): void {
    this.messages--;
    this.bytes -= bytes;
    topic.messagesIn--;
    topic.bytesIn -= bytes;
    this.#sizes(topic, isSharded).observeMany(bytes, -1);
  }

  /** Called after `stored` and `sent` for a record that holds several messages. */
  storedMore(topic: Topic, bytes: number, messages: number): void {
    this.messages += messages - 1;
    topic.messagesIn += messages - 1;
    const sizes = this.#sizes(topic, false);
    sizes.observeMany(bytes, -1);
    sizes.observeMany(bytes / messages, messages);
  }

  #sizes(topic: Topic, isSharded: boolean): HistogramSeries {
    if (isSharded) return (topic.shardedSizes ??= this.#sizesOf(topic, 'sharded'));
    return (topic.sizes ??= this.#sizesOf(topic, 'plain'));
  }
}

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
