/**
 * A compacted topic has the newest acknowledged message of each key, or a later one. The first keys get
 * only one message, so the log soon has none of theirs.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Reader } from '../../client/mod.ts';
import type { Clients } from './clients.ts';
import { DELIVERY_MS_MAX } from './ledger.ts';
import { numberIn } from './message.ts';

const KEYS = 20;

export class CompactedKeys {
  readonly #newest = new Map<string, number>();

  keyOf(number: number): string {
    return number < KEYS ? `idle-${number}` : `busy-${number % KEYS}`;
  }

  acknowledge(number: number): void {
    this.#newest.set(this.keyOf(number), number);
  }

  /** Reads the topic from its start. Rejects if a fault keeps the reader from starting. */
  async audit({ direct, ledger }: Clients, topic: string): Promise<void> {
    const missing = new Map(this.#newest);
    await using _reader = await Reader.start({
      ...direct,
      topic,
      startFrom: 'first',
      onMessage: (message) => {
        const key = this.keyOf(numberIn(message));
        if (numberIn(message) >= (missing.get(key) ?? 0)) missing.delete(key);
      },
    });
    const deadline = Date.now() + DELIVERY_MS_MAX;
    while (missing.size > 0 && Date.now() < deadline) await sleep(200);
    for (const [key, number] of missing) ledger.report('lost', `${topic}:${number} of ${key}`);
  }
}
