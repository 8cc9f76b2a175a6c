/**
 * The positions of the `extFields` in a scanned header, by field index. One-letter keys, as in sends,
 * are looked up by letter, and all other keys by name. If a key occurs twice, the last one is used.
 */

/** Headers with more fields are left to `decodeCommand`. */
export const SCANNED_FIELDS_MAX = 64;

const LETTERS = 256;

export class ScannedFields {
  fieldCount = 0;
  /** Added to all stored positions. It is 0, unless the header matched a cached header. */
  origin = 0;
  /** A number that stays the same as long as headers have the same keys in the same order. */
  layout = 0;
  readonly keyStarts: Int32Array = new Int32Array(SCANNED_FIELDS_MAX);
  readonly keyEnds: Int32Array = new Int32Array(SCANNED_FIELDS_MAX);
  readonly valueStarts: Int32Array = new Int32Array(SCANNED_FIELDS_MAX);
  readonly valueEnds: Int32Array = new Int32Array(SCANNED_FIELDS_MAX);
  readonly escaped: Uint8Array = new Uint8Array(SCANNED_FIELDS_MAX);

  /**
   * Maps a one-letter key to `base` plus the field's index. Each header gets a `base` above all earlier
   * entries, so old entries need not be cleared. Only the scanners use this array.
   */
  readonly letters: Int32Array = new Int32Array(LETTERS).fill(-1);
  base = 0;
  readonly #baseMax: number;

  /** `letters` is cleared when `base` exceeds `baseMax`. Tests pass a smaller `baseMax`. */
  constructor(baseMax = 0x7fff_0000) {
    this.#baseMax = baseMax;
  }

  /** Index of the field whose key is this ASCII character; -1 if there is none. */
  field(letter: number): number {
    const index = (this.letters[letter] as number) - this.base;
    return index >= 0 ? index : -1;
  }

  /** Start of the value of the field with this one-letter key; -1 if there is none. */
  start(letter: number): number {
    const index = this.field(letter);
    return index >= 0 ? this.valueStart(index) : -1;
  }

  /** End of the value of the field with this one-letter key; -1 if there is none. */
  end(letter: number): number {
    const index = this.field(letter);
    return index >= 0 ? this.valueEnd(index) : -1;
  }

  valueStart(index: number): number {
    return this.origin + (this.valueStarts[index] as number);
  }

  valueEnd(index: number): number {
    return this.origin + (this.valueEnds[index] as number);
  }

  /** Index of the field with this ASCII key in the scanned `buffer`; -1 if there is none. */
  find(buffer: Buffer, key: string): number {
    const length = key.length;
    for (let index = this.fieldCount - 1; index >= 0; index--) {
      const start = this.keyStarts[index] as number;
      const bytes = (this.keyEnds[index] as number) - start;
      if (bytes === length && isAt(buffer, this.origin + start, key)) return index;
    }
    return -1;
  }

  /** Removes all fields. Called for a new header, and for a second `extFields` in the same header. */
  clear(): void {
    this.fieldCount = 0;
    this.origin = 0;
    this.layout++;
    this.base += SCANNED_FIELDS_MAX;
    if (this.base > this.#baseMax) {
      this.base = 0;
      this.letters.fill(-1);
    }
  }
}

export function isAt(buffer: Buffer, position: number, text: string): boolean {
  for (let index = 0; index < text.length; index++) {
    if (buffer[position + index] !== text.charCodeAt(index)) return false;
  }
  return true;
}
