/**
 * The topics whose last answer to a consumer was large. While unsent answers fill its memory, the
 * proxy does not fetch more of them. Consumers that read their answers ask again.
 */

import { Failure } from '../../protocol/mod.ts';
import type { SharedLimits } from '../../remoting/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';

const LARGE_BYTES = 1_048_576;
const TOPICS_MAX = 1000;
const RETRY_MS = 10;

export class LargeTopics {
  readonly #toBrokers: SharedLimits;
  readonly #names = new Set<string>();
  #waiting = 0;

  constructor(toBrokers: SharedLimits) {
    this.#toBrokers = toBrokers;
  }

  /** While fetched messages wait for memory, further large answers should stay with the brokers. */
  get hasWaiting(): boolean {
    return this.#waiting > 0;
  }

  /** A short wait of fetched messages, after which the caller looks for memory again. */
  async wait(clock: Clock): Promise<void> {
    this.#waiting++;
    await sleep(clock, RETRY_MS);
    this.#waiting--;
  }

  noteAnswer(topic: string, { length }: Buffer): void {
    if (length > LARGE_BYTES && this.#names.size < TOPICS_MAX) this.#names.add(topic);
    else if (length > 0 && length <= LARGE_BYTES) this.#names.delete(topic);
  }

  /** Throws a `Failure` if there is no memory for a large answer. `client` tells that for its side. */
  requireRoom(topic: string, client: { readonly isCrowded: boolean }): void {
    if (!this.#names.has(topic) || !(client.isCrowded || this.#toBrokers.budget.hasQueue)) return;
    throw new Failure(
      'FlowControl',
      'Cannot fetch large messages now: unsent answers fill the memory of the proxy, ask again',
    );
  }
}
