/**
 * Recent header values of a connection, by their encoded bytes. Some clients never put the path or
 * their metadata into the HPACK table. When the cache is full, the oldest entry is replaced.
 */
import { hasBytes } from './header-names.ts';

const ENTRIES_MAX = 16;
const ENCODED_BYTES_MAX = 256;

export class LiteralCache {
  readonly #entries: { readonly encoded: Uint8Array; readonly text: string }[] = [];
  #next = 0;

  find(buffer: Buffer, start: number, end: number): string | undefined {
    for (const entry of this.#entries) {
      if (hasBytes(entry.encoded, buffer, start, end)) return entry.text;
    }
    return undefined;
  }

  add(buffer: Buffer, start: number, end: number, text: string): void {
    if (end - start > ENCODED_BYTES_MAX) return;
    this.#entries[this.#next] = { encoded: new Uint8Array(buffer.subarray(start, end)), text };
    this.#next = (this.#next + 1) % ENTRIES_MAX;
  }
}
