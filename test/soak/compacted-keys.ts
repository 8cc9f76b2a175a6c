/**
 * Reads a compacted topic again and again. The first keys get only one message, so the log soon has
 * none of theirs.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Reader } from '../../client/mod.ts';
import { type Clients, DELIVERY_MS_MAX } from './clients.ts';
import { nameIn, numberIn } from './message.ts';

const KEYS = 20;

export class CompactedKeys {
  /** Tells a reader when it may stop. */
  readonly #newest = new Map<string, number>();

  keyOf(number: number): string {
    return number < KEYS ? `idle-${number}` : `busy-${number % KEYS}`;
  }

  acknowledge(number: number): void {
    this.#newest.set(this.keyOf(number), number);
  }

  /** Reads the topic from its start. Rejects if a fault keeps the reader from starting. */
  async audit({ direct, write }: Clients, topic: string): Promise<void> {
    const askedMs = Date.now();
    const missing = new Map(this.#newest);
    const read = new Map<string, string>();
    await using _reader = await Reader.start({
      ...direct,
      topic,
      startFrom: 'first',
      onMessage: (message) => {
        const key = this.keyOf(numberIn(message));
        if (numberIn(message) < (missing.get(key) ?? Infinity)) return;
        missing.delete(key);
        read.set(key, nameIn(message));
      },
    });
    const deadline = Date.now() + DELIVERY_MS_MAX;
    while (missing.size > 0 && Date.now() < deadline) await sleep(200);
    write({ type: 'reread', topic, askedMs, ids: [...read.values()] });
  }
}
