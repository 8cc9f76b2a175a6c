/**
 * The topics whose last answer to a consumer was large. While unsent answers fill its memory, the
 * proxy does not fetch more of them. Consumers that read their answers ask again.
 */

import { Failure } from '../../protocol/mod.ts';
import type { SharedLimits } from '../../remoting/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';

const LARGE_BYTES = 1_048_576;
/** RocketMQ's default limit for a message. */
const TYPICAL_BYTES = 4 * LARGE_BYTES;
const TOPICS_MAX = 1000;
const RETRY_MS = 10;

export class LargeTopics {
  readonly #toBrokers: SharedLimits;
  readonly #names = new Set<string>();
  /** The numbers of fetched answers that wait for memory, by the leading zeros of their sizes. */
  readonly #waiting = new Uint32Array(33);

  constructor(toBrokers: SharedLimits) {
    this.#toBrokers = toBrokers;
  }

  /** While fetched answers wait for memory, those that are about as large or larger stay with the brokers. */
  mayFetch(bytes: number): boolean {
    return this.#waiting.subarray(Math.clz32(bytes)).every((count) => count === 0);
  }

  /** A short wait of fetched messages, after which the caller looks for memory again. */
  async wait(clock: Clock, bytes: number): Promise<void> {
    const [waiting, at] = [this.#waiting, Math.clz32(bytes)];
    waiting[at] = (waiting[at] ?? 0) + 1;
    await sleep(clock, RETRY_MS);
    waiting[at] = (waiting[at] ?? 0) - 1;
  }

  noteAnswer(topic: string, { length }: Buffer): void {
    if (length > LARGE_BYTES && this.#names.size < TOPICS_MAX) this.#names.add(topic);
    else if (length > 0 && length <= LARGE_BYTES) this.#names.delete(topic);
  }

  /** Throws a `Failure` if there is no memory for a large answer. `hasRoomFor` is the client's side. */
  requireRoom(topic: string, hasRoomFor: (bytes: number) => boolean): void {
    if (!this.#names.has(topic)) return;
    if (hasRoomFor(TYPICAL_BYTES) && !this.#toBrokers.budget.hasQueue) return;
    throw new Failure(
      'FlowControl',
      'Cannot fetch large messages now: unsent answers fill the memory of the proxy, ask again',
    );
  }
}
