/**
 * Remembers the topics whose last answer to a consumer was large. While unsent answers fill the proxy's
 * memory, the proxy refuses to fetch from these topics. A refused consumer asks again.
 */

import type { SharedLimits } from '../../network/remoting/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';

const LARGE_BYTES = 1_048_576;
/** RocketMQ's default limit for a message. */
const TYPICAL_BYTES = 4 * LARGE_BYTES;
const WAITING_BYTES_MAX = 32 * LARGE_BYTES;
const TOPICS_MAX = 1000;
const RETRY_MS = 10;

export class LargeTopics {
  readonly #toBrokers: SharedLimits;
  readonly #names = new Set<string>();
  /** Counts of the fetched answers that wait for memory, indexed by `Math.clz32` of their size. */
  readonly #waitingSizes = new Uint32Array(33);
  readonly #waitingTopics = new Map<string, number>();
  #waitingBytes = 0;

  constructor(toBrokers: SharedLimits) {
    this.#toBrokers = toBrokers;
  }

  /**
   * Whether an answer of size `bytes` may be fetched. False if an answer of about that size or less
   * already waits for memory in one of `topics`. If more than `WAITING_BYTES_MAX` bytes are waiting,
   * the check covers all topics.
   */
  mayFetch(bytes: number, topics: Iterable<string>): boolean {
    if (this.#waitingSizes.subarray(Math.clz32(bytes)).every((count) => count === 0)) return true;
    if (this.#waitingBytes > WAITING_BYTES_MAX) return false;
    return !Iterator.from(topics).some((topic) => this.#waitingTopics.has(topic));
  }

  /** Sleeps briefly, and counts the bytes as waiting meanwhile. The caller then checks memory again. */
  async wait(clock: Clock, topic: string, bytes: number): Promise<void> {
    this.#countWaiting(topic, bytes, 1);
    await sleep(clock, RETRY_MS);
    this.#countWaiting(topic, bytes, -1);
  }

  noteAnswer(topic: string, { length }: Buffer): void {
    if (length > LARGE_BYTES && this.#names.size < TOPICS_MAX) this.#names.add(topic);
    else if (length > 0 && length <= LARGE_BYTES) this.#names.delete(topic);
  }

  /** Throws a `Failure` if a large answer would not fit. `hasRoomFor` checks the client's connection. */
  requireRoom(topic: string, hasRoomFor: (bytes: number) => boolean): void {
    if (!this.#names.has(topic)) return;
    if (hasRoomFor(TYPICAL_BYTES) && !this.#toBrokers.budget.hasQueue) return;
    throw new Failure(
      'FlowControl',
      'Cannot fetch large messages now: unsent answers fill the memory of the proxy, ask again',
    );
  }

  #countWaiting(topic: string, bytes: number, change: 1 | -1): void {
    const at = Math.clz32(bytes);
    this.#waitingSizes[at] = (this.#waitingSizes[at] ?? 0) + change;
    this.#waitingBytes += change * bytes;
    const count = (this.#waitingTopics.get(topic) ?? 0) + change;
    if (count === 0) this.#waitingTopics.delete(topic);
    else this.#waitingTopics.set(topic, count);
  }
}
