/**
 * Remembers an input, and recognizes similar inputs later by comparing a word at a time. Successive
 * messages of one client differ only in the letters and digits of a few values. So the field positions
 * of the remembered input are valid for the new input too, and it need not be parsed.
 *
 * Storing an input costs as much as parsing it. So a template is stored only after two inputs of the
 * same length in a row. If a template never matched, no new one is stored for a while.
 */

const WORD_BYTES = 4;
const PAIR_BYTES = 8;
/** Four plain bytes (see `isPlain`). Used as a stand-in for bytes that need no check. */
const FILLER = 0x4141_4141;
/** The number of inputs to skip before storing again, after a template that never matched. */
const PAUSE = 16;

export class ByteTemplate {
  readonly #words: Int32Array;
  /** The stored bytes as doubles, so that 8 bytes are compared in one step. A NaN never matches. */
  readonly #pairs: Float64Array;
  /** For each word, a mask of the bytes that must be equal. */
  readonly #fixed: Int32Array;
  #length = 0;
  #lastLength = 0;
  #wasUseful = false;
  #pause = 0;

  /** `bytesMax` is the capacity, and must be a multiple of eight. */
  constructor(bytesMax: number) {
    this.#words = new Int32Array(bytesMax / WORD_BYTES);
    this.#pairs = new Float64Array(bytesMax / PAIR_BYTES);
    this.#fixed = new Int32Array(bytesMax / WORD_BYTES);
  }

  /** Whether [start, end) equals the stored bytes. Positions marked `free` may have any plain byte. */
  matches(view: DataView, start: number, end: number): boolean {
    const length = this.#length;
    if (end - start !== length || length === 0) return false;
    const pairs = this.#pairs;
    const count = length >>> 3;
    let other = sameUpTo(pairs, view, start, 0, count);
    while (other < count) {
      const at = start + PAIR_BYTES * other;
      if (!this.#mayBe(view.getInt32(at), 2 * other)) return false;
      if (!this.#mayBe(view.getInt32(at + WORD_BYTES), 2 * other + 1)) return false;
      other = sameUpTo(pairs, view, start, other + 1, count);
    }
    for (let index = 2 * count; WORD_BYTES * index < length; index++) {
      const at = Math.min(start + WORD_BYTES * index, end - WORD_BYTES);
      if (!this.#mayBe(view.getInt32(at), index)) return false;
    }
    this.#wasUseful = true;
    return true;
  }

  forget(): void {
    if (this.#length > 0 && !this.#wasUseful) this.#pause = PAUSE;
    this.#length = 0;
  }

  /** Whether to store an input of length `bytes` that did not match and has just been parsed. */
  shouldStore(bytes: number): boolean {
    this.forget();
    const isAlike = bytes === this.#lastLength;
    this.#lastLength = bytes;
    if (this.#pause > 0) {
      this.#pause--;
      return false;
    }
    return isAlike && bytes >= WORD_BYTES && bytes <= WORD_BYTES * this.#words.length;
  }

  /** Stores [start, end). At positions where `free` is 1, a later input may have any plain byte. */
  take(view: DataView, start: number, end: number, free: Uint8Array): void {
    const length = end - start;
    this.#length = length;
    this.#wasUseful = false;
    for (let index = 0; WORD_BYTES * index < length; index++) {
      // The last word ends at the last byte, so it may overlap the word before it.
      const at = Math.min(WORD_BYTES * index, length - WORD_BYTES);
      let fixed = 0;
      for (let byte = at; byte < at + WORD_BYTES; byte++) {
        fixed = (fixed << 8) | (free[byte] === 1 ? 0 : 0xff);
      }
      this.#words[index] = view.getInt32(start + at);
      this.#fixed[index] = fixed;
    }
    for (let index = 0; index < length >>> 3; index++) {
      // Stores NaN instead of 0, because 0 would equal -0, whose bytes differ.
      this.#pairs[index] = view.getFloat64(start + PAIR_BYTES * index, true) || Number.NaN;
    }
  }

  #mayBe(word: number, index: number): boolean {
    const fixed = this.#fixed[index] as number;
    if (((word ^ (this.#words[index] as number)) & fixed) !== 0) return false;
    return arePlain((word & ~fixed) | (FILLER & fixed));
  }
}

/** The index of the first differing double from `first` on, or `count`. Keep calls out of the loop. */
function sameUpTo(
  pairs: Float64Array,
  view: DataView,
  start: number,
  first: number,
  count: number,
): number {
  let index = first;
  for (let at = start + PAIR_BYTES * first; index < count; index++, at += PAIR_BYTES) {
    if (view.getFloat64(at, true) !== pairs[index]) break;
  }
  return index;
}

const AFTER_QUOTES = 0x23;
const PLAIN_RANGE = 0x80 - AFTER_QUOTES;
const BACKSLASH = 0x5c;

/** A plain byte lies between # and DEL and is not a backslash. Nearly all JSON bytes are plain. */
export function isPlain(byte: number): boolean {
  return (byte - AFTER_QUOTES) >>> 0 < PLAIN_RANGE && byte !== BACKSLASH;
}

/** Skips whole words that have only plain bytes, up to `end`. Returns the position after them. */
export function skipPlainWords(view: DataView, start: number, end: number): number {
  let at = start;
  while (at + WORD_BYTES <= end && arePlain(view.getInt32(at, true))) at += WORD_BYTES;
  return at;
}

/** Whether all four bytes are plain. The arithmetic sets the high bit of a byte that is not plain. */
function arePlain(word: number): boolean {
  const toBackslash = word ^ 0x5c5c_5c5c;
  const low = (word - 0x2323_2323) & ~word;
  const backslash = (toBackslash - 0x0101_0101) & ~toBackslash;
  return ((word | low | backslash) & 0x8080_8080) === 0;
}
