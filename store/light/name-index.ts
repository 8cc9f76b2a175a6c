/**
 * Maps very many names to small numbers. The names are stored as bytes in pages, and the hash table is
 * one typed array. So a million names are only a thousand objects for the garbage collector.
 *
 * The number of a removed name is used again. A name has 1 to 255 bytes.
 */
import { assert } from '../../runtime/mod.ts';

export const PAGE_BITS = 10;
export const PAGE_SLOTS = 1 << PAGE_BITS;
export const SLOT_MASK = PAGE_SLOTS - 1;
export const NO_NUMBER = -1;

const NAME_BYTES_MAX = 255;
const PLACES_MIN = 64;
/** Buffer for the name being looked up. It has room for one character more than the longest name. */
const wanted = Buffer.alloc(NAME_BYTES_MAX + 4);

export class NamePage {
  starts: Int32Array = new Int32Array(PAGE_SLOTS);
  hashes: Int32Array = new Int32Array(PAGE_SLOTS);
  /** The length of each name; 0 for a free slot. */
  lengths: Uint8Array = new Uint8Array(PAGE_SLOTS);
  bytes: Buffer = Buffer.alloc(0);
  usedBytes = 0;

  beginsWith(slot: number, other: Buffer, length: number): boolean {
    if ((this.lengths[slot] as number) < length) return false;
    const { bytes } = this;
    const start = this.starts[slot] as number;
    // Compare backwards, because most names differ at their end.
    for (let at = length - 1; at >= 0; at--) if (bytes[start + at] !== other[at]) return false;
    return true;
  }

  put(slot: number, length: number, hash: number): void {
    if (this.usedBytes + length > this.bytes.length) this.#compact(length);
    for (let at = 0; at < length; at++) this.bytes[this.usedBytes + at] = wanted[at] as number;
    this.starts[slot] = this.usedBytes;
    this.lengths[slot] = length;
    this.hashes[slot] = hash;
    this.usedBytes += length;
  }

  /**
   * Drops the bytes of removed names. Leaves room to fill the free slots with names of size `length`.
   */
  #compact(length: number): void {
    const { lengths, starts } = this;
    const liveBytes = lengths.reduce((sum, bytes) => sum + bytes, 0);
    const freeSlots = lengths.reduce((count, bytes) => count + Number(bytes === 0), 0);
    const room = Math.min(freeSlots * length, 4 * liveBytes) + (liveBytes >> 4) + NAME_BYTES_MAX;
    const bytes = Buffer.allocUnsafeSlow(liveBytes + room);
    let used = 0;
    for (let slot = 0; slot < PAGE_SLOTS; slot++) {
      const start = starts[slot] as number;
      const end = start + (lengths[slot] as number);
      starts[slot] = used;
      for (let at = start; at < end; at++) bytes[used++] = this.bytes[at] as number;
    }
    this.bytes = bytes;
    this.usedBytes = used;
  }
}

export class NameIndex {
  /** The seed of the hash. Nobody can choose colliding names without knowing it. */
  readonly seed: number;
  readonly pages: NamePage[];
  size = 0;
  readonly #free: number[] = [];
  /** The hash table (open addressing), at most half full. It holds each name's number plus one. */
  #places = new Int32Array(0);
  /** The length of the name in `wanted`. */
  #length = 0;
  #hash = 0;

  /** `pages` must be from an index with the same seed. */
  constructor(seed: number, pages: NamePage[] = []) {
    this.seed = seed;
    this.pages = pages;
    for (let number = pages.length * PAGE_SLOTS - 1; number >= 0; number--) {
      if (this.has(number)) this.size++;
      else this.#free.push(number);
    }
    this.#rehash();
  }

  get nextNumber(): number {
    return this.#free.at(-1) ?? this.pages.length * PAGE_SLOTS;
  }

  has(number: number): boolean {
    return (this.pages[number >> PAGE_BITS]?.lengths[number & SLOT_MASK] ?? 0) > 0;
  }

  find(name: string): number {
    return (this.#places[this.#search(name)] as number) - 1;
  }

  /** Returns the name's number, whether it is new or not. */
  add(name: string): number {
    const place = this.#search(name);
    if (this.#places[place] !== 0) return (this.#places[place] as number) - 1;
    assert(this.#length > 0 && this.#length <= NAME_BYTES_MAX, 'a name of 1 to 255 bytes');
    if (this.#free.length === 0) this.#addPage();
    const number = this.#free.pop() as number;
    this.#pageOf(number).put(number & SLOT_MASK, this.#length, this.#hash);
    this.#places[place] = number + 1;
    if (2 * ++this.size > this.#places.length) this.#rehash();
    return number;
  }

  remove(number: number): void {
    assert(this.has(number), 'a name to remove');
    const places = this.#places;
    const mask = places.length - 1;
    let hole = this.#hashOf(number) & mask;
    while (places[hole] !== number + 1) hole = (hole + 1) & mask;
    // Move later names of the same probe sequence into the hole, so that searches do not stop at it.
    for (let at = (hole + 1) & mask; places[at] !== 0; at = (at + 1) & mask) {
      const home = this.#hashOf((places[at] as number) - 1) & mask;
      if (((at - home) & mask) < ((at - hole) & mask)) continue;
      places[hole] = places[at] as number;
      hole = at;
    }
    places[hole] = 0;
    this.#pageOf(number).lengths[number & SLOT_MASK] = 0;
    this.#free.push(number);
    this.size--;
  }

  nameOf(number: number): string {
    const { bytes, lengths, starts } = this.#pageOf(number);
    const start = starts[number & SLOT_MASK] as number;
    return bytes.toString('utf8', start, start + (lengths[number & SLOT_MASK] as number));
  }

  /** The numbers of the names in one page that begin with `prefix`. */
  listPage(pageNumber: number, prefix: Buffer): number[] {
    const page = this.pages[pageNumber];
    const numbers: number[] = [];
    for (let slot = 0; page !== undefined && slot < PAGE_SLOTS; slot++) {
      if (page.lengths[slot] === 0 || !page.beginsWith(slot, prefix, prefix.length)) continue;
      numbers.push(pageNumber * PAGE_SLOTS + slot);
    }
    return numbers;
  }

  /** The name's index in `#places`, or the free index where the name belongs. */
  #search(name: string): number {
    this.#encode(name);
    const length = this.#length;
    const hash = this.#hash;
    const places = this.#places;
    const mask = places.length - 1;
    let place = hash & mask;
    for (; places[place] !== 0; place = (place + 1) & mask) {
      const number = (places[place] as number) - 1;
      const page = this.#pageOf(number);
      const slot = number & SLOT_MASK;
      if (page.hashes[slot] !== hash || page.lengths[slot] !== length) continue;
      if (page.beginsWith(slot, wanted, length)) break;
    }
    return place;
  }

  #encode(name: string): void {
    const length = wanted.write(name);
    let hash = this.seed;
    for (let at = 0; at < length; at++) {
      hash = Math.imul(hash ^ (wanted[at] as number), 0x2c1b_3c6d);
      hash ^= hash >>> 15;
    }
    this.#length = length;
    this.#hash = hash;
  }

  #addPage(): void {
    const first = this.pages.length * PAGE_SLOTS;
    this.pages.push(new NamePage());
    for (let slot = PAGE_SLOTS - 1; slot >= 0; slot--) this.#free.push(first + slot);
  }

  #rehash(): void {
    let length = PLACES_MIN;
    while (length < 2 * this.size) length *= 2;
    const places = new Int32Array(length);
    for (const [pageNumber, { hashes, lengths }] of this.pages.entries()) {
      for (let slot = 0; slot < PAGE_SLOTS; slot++) {
        if (lengths[slot] === 0) continue;
        let place = (hashes[slot] as number) & (length - 1);
        while (places[place] !== 0) place = (place + 1) & (length - 1);
        places[place] = pageNumber * PAGE_SLOTS + slot + 1;
      }
    }
    this.#places = places;
  }

  #pageOf(number: number): NamePage {
    return this.pages[number >> PAGE_BITS] as NamePage;
  }

  #hashOf(number: number): number {
    return this.#pageOf(number).hashes[number & SLOT_MASK] as number;
  }
}
