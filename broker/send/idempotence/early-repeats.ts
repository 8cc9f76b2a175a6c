/**
 * The keys of repeats that arrived before their first try. That try has no mark, and may still be on
 * its way on an older connection. While there is no such key, first tries cost nothing.
 *
 * Bound: `KEYS_MAX`; the oldest key is then forgotten. All go when the newest is older than the window.
 */
import { BoundedMap } from '../../../runtime/mod.ts';

const KEYS_MAX = 65_536;

export class EarlyRepeats {
  readonly #hashes = new BoundedMap<number, true>(KEYS_MAX);
  #untilMs = 0;

  get isEmpty(): boolean {
    return this.#hashes.size === 0;
  }

  add(keyHash: number, untilMs: number): void {
    this.#hashes.renew(keyHash, true);
    this.#untilMs = untilMs;
  }

  has(keyHash: number, nowMs: number): boolean {
    if (nowMs > this.#untilMs) this.#hashes.clear();
    return this.#hashes.has(keyHash);
  }
}
