/**
 * The newest queue offset of each key, in a table of fixed size. A key is identified by 128 bits of its
 * SHA-256, so its length does not matter, and no sender can make two keys collide.
 */
import { hash } from 'node:crypto';

const WORDS = 4;
const SLOT_BYTES = 4 * WORDS + 8;
const FILL_MAX = 0.8;

export class NewestOffsets {
  readonly #hashes: Int32Array;
  /** For each slot, the offset plus one; 0 in a free slot. */
  readonly #ends: Float64Array;
  readonly #sought = new Int32Array(WORDS);
  readonly #soughtBytes = Buffer.from(this.#sought.buffer);
  #room: number;

  constructor(keys: number, bytesMax: number) {
    const slots = Math.min(Math.ceil(keys / FILL_MAX) + 2, Math.floor(bytesMax / SLOT_BYTES));
    this.#hashes = new Int32Array(slots * WORDS);
    this.#ends = new Float64Array(slots);
    this.#room = Math.floor(slots * FILL_MAX);
  }

  /** Returns false, and changes nothing, if the key is new and the table is full. */
  note(key: string, offset: number): boolean {
    const slot = this.#slotOf(key);
    if (this.#ends[slot] === 0) {
      if (this.#room === 0) return false;
      this.#room--;
      this.#hashes.set(this.#sought, slot * WORDS);
    }
    this.#ends[slot] = offset + 1;
    return true;
  }

  /** The newest offset of `key`, or -1 if the key is unknown. */
  of(key: string): number {
    return (this.#ends[this.#slotOf(key)] as number) - 1;
  }

  #slotOf(key: string): number {
    const sought = this.#sought;
    // Reuse one buffer. A new buffer for each key would cost several times as much as the hash.
    this.#soughtBytes.write(hash('sha256', key, 'binary'), 'binary');
    const slots = this.#ends.length;
    let slot = ((sought[0] as number) >>> 0) % slots;
    const isSame = (word: number, index: number): boolean =>
      word === this.#hashes[slot * WORDS + index];
    while (this.#ends[slot] !== 0 && !sought.every(isSame)) slot = (slot + 1) % slots;
    return slot;
  }
}
