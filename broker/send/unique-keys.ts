/**
 * Creates unique keys for messages that have none. The next key is encoded in advance and passed with
 * every append, because the append has no time to create a key.
 */
import { type UniqueKeys as Generator, uniqueKeys } from '../../protocol/mod.ts';
import type { Clock, Random } from '../../runtime/mod.ts';

export const UNIQUE_KEY_BYTES = 32;

export class UniqueKeys {
  readonly next: Buffer = Buffer.alloc(UNIQUE_KEY_BYTES);
  readonly #generator: Generator;

  constructor(runtime: { readonly clock: Clock; readonly random: Random }, address4: Buffer) {
    this.#generator = uniqueKeys(runtime, address4);
    this.next.write(this.#generator.next());
  }

  /** Prepares a new key if the last message used `next`. The message's key is `buffer[start, end)`. */
  takeIfUsed(buffer: Buffer, start: number, end: number): void {
    if (end - start !== UNIQUE_KEY_BYTES) return;
    // Compare from the end, because two keys usually differ in the counter there.
    for (let at = UNIQUE_KEY_BYTES - 1; at >= 0; at--) {
      if (buffer[start + at] !== this.next[at]) return;
    }
    this.next.write(this.#generator.next());
  }
}
