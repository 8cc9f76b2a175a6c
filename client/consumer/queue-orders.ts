/**
 * Which queues a `Consumer` handles in order. Without the option `ordered`, each broker group decides
 * for its queues, as it does for pops. The question is a field of a request that every broker and proxy
 * knows. One that ignores the field, such as RocketMQ's, thereby says no.
 *
 * Bound: one answer for each topic and broker group that the member has read.
 */
import { brokerRequests, EXACT_NAME, isRetryTopic, responseCodes } from '../../protocol/mod.ts';
import type { MessageQueue } from '../messages/message.ts';
import type { Session } from '../session/session.ts';
import { wire } from './start/start-place.ts';

/** After this time the broker is asked again, because the group or the topic may have changed. */
const VALID_MS = 30_000;

export class QueueOrders {
  readonly #session: Session;
  readonly #group: string;
  readonly #chosen: boolean | undefined;
  readonly #answers = new Map<string, { readonly isOrdered: boolean; readonly ms: number }>();
  readonly #asking = new Map<string, Promise<boolean>>();

  constructor(session: Session, group: string, chosen: boolean | undefined) {
    this.#session = session;
    this.#group = group;
    this.#chosen = chosen;
  }

  /** Undefined if the broker must be asked. */
  find(queue: MessageQueue): boolean | undefined {
    if (this.#chosen !== undefined) return this.#chosen;
    // A message that was handed back has lost its place already.
    if (isRetryTopic(queue.topic)) return false;
    const answer = this.#answers.get(placeOf(queue));
    const nowMs = this.#session.runtime.clock.monotonicMs();
    return answer !== undefined && nowMs - answer.ms < VALID_MS ? answer.isOrdered : undefined;
  }

  /** Simultaneous calls for the queues of one topic and broker group share a request. */
  ask(queue: MessageQueue, address: string): Promise<boolean> {
    const place = placeOf(queue);
    const asking =
      this.#asking.get(place) ??
      this.#ask(queue, address).finally(() => this.#asking.delete(place));
    this.#asking.set(place, asking);
    return asking;
  }

  /** Call it when the topic is missing, because it may come back with another type. */
  forget(queue: MessageQueue): void {
    this.#answers.delete(placeOf(queue));
  }

  async #ask(queue: MessageQueue, address: string): Promise<boolean> {
    const session = this.#session;
    const consumerGroup = this.#group;
    const { header } = await session.ask(address, brokerRequests.QUERY_CONSUMER_OFFSET, {
      header: { consumerGroup, ...wire(queue), setZeroIfNotFound: false, asksOrder: true },
      fields: EXACT_NAME,
      outcomes: [responseCodes.QUERY_NOT_FOUND],
      what: `look up whether "${consumerGroup}" reads "${queue.topic}" in order`,
    });
    const isOrdered = header.isOrdered === true;
    this.#answers.set(placeOf(queue), { isOrdered, ms: session.runtime.clock.monotonicMs() });
    return isOrdered;
  }
}

function placeOf({ brokerName, topic }: MessageQueue): string {
  return `${topic}@${brokerName}`;
}
