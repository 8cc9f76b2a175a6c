/** Counts of delivered and returned messages per topic and group, for metrics and operators. */

import type { Address } from '../../runtime/mod.ts';
import type { QueueRead } from '../../store/mod.ts';
import type { MessageSpans } from '../storing/message-spans.ts';

/** Maximum number of topic and group pairs. Further pairs count only in the broker's totals. */
const PAIRS_MAX = 100_000;

export interface Delivered {
  readonly topic: string;
  readonly group: string;
  messages: number;
  bytes: number;
  sentBack: number;
}

export class DeliveryCounts {
  messages = 0;
  bytes = 0;
  /** `found` counts the pulls that returned messages, `missed` those that returned none. */
  found = 0;
  missed = 0;
  /** The time of the slowest pull, without its wait for messages. */
  slowestMs = 0;
  readonly #pairs = new Map<string, Map<string, Delivered>>();
  #pairCount = 0;
  readonly spans: MessageSpans | undefined;

  constructor(spans?: MessageSpans) {
    this.spans = spans;
  }

  pulled(
    topic: string,
    group: string,
    { messages, bytes }: Pick<QueueRead, 'messages' | 'bytes'>,
  ): void {
    if (messages === 0) {
      this.missed++;
      return;
    }
    this.found++;
    this.messages += messages;
    this.bytes += bytes;
    const pair = this.#pairs.get(topic)?.get(group) ?? this.#add(topic, group);
    if (pair === undefined) return;
    pair.messages += messages;
    pair.bytes += bytes;
  }

  pulledFromLog(topic: string, group: string, read: QueueRead, client: Address): void {
    this.pulled(topic, group, read);
    this.spans?.pulled(read, group, client);
  }

  took(durationMs: number): void {
    if (durationMs > this.slowestMs) this.slowestMs = durationMs;
  }

  returned(topic: string, group: string): void {
    const pair = this.#pairs.get(topic)?.get(group) ?? this.#add(topic, group);
    if (pair !== undefined) pair.sentBack++;
  }

  *all(): Generator<Delivered> {
    for (const groups of this.#pairs.values()) yield* groups.values();
  }

  find(topic: string, group: string): Delivered | undefined {
    return this.#pairs.get(topic)?.get(group);
  }

  groupsOf(topic: string): Iterable<string> {
    return this.#pairs.get(topic)?.keys() ?? [];
  }

  forgetTopic(topic: string): void {
    this.#pairCount -= this.#pairs.get(topic)?.size ?? 0;
    this.#pairs.delete(topic);
  }

  forgetGroup(group: string): void {
    for (const groups of this.#pairs.values()) if (groups.delete(group)) this.#pairCount--;
  }

  #add(topic: string, group: string): Delivered | undefined {
    if (this.#pairCount >= PAIRS_MAX) return undefined;
    this.#pairCount++;
    const groups = this.#pairs.get(topic) ?? new Map<string, Delivered>();
    const pair: Delivered = { topic, group, messages: 0, bytes: 0, sentBack: 0 };
    groups.set(group, pair);
    this.#pairs.set(topic, groups);
    return pair;
  }
}
