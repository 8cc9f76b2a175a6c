/**
 * The messages that are appended but not yet confirmed, in log order. The ring has all data that queues
 * and index need, so dispatch never reads the log. It uses typed arrays, not an object per message.
 *
 * When the ring is full, appends get the status `busy` until replicas or the disk catch up. But a new
 * master must append to the metadata journal before it can confirm anything. So two reserves are kept
 * for journal records: one for a master that loses its replicas, and one for the time after a restart.
 */
import { assert } from '../../runtime/mod.ts';

const ENTRIES_MIN = 1024;
/** Messages usually have two keys: the unique key and one from the application. */
const KEYS_MIN = 2048;
/** Means "no queue". Prepared messages of transactions are indexed, but are not in a queue. */
export const NO_QUEUE = -1;

export class PendingRing {
  readonly #entriesMax: number;
  readonly #reserve: number;
  /** Counters that never wrap. The array index is `count & #mask`. */
  #head = 0;
  #tail = 0;
  #mask = ENTRIES_MIN - 1;
  #queues = new Int32Array(ENTRIES_MIN);
  #ends = new Float64Array(ENTRIES_MIN);
  #sizes = new Int32Array(ENTRIES_MIN);
  #tags = new Float64Array(ENTRIES_MIN);
  #times = new Float64Array(ENTRIES_MIN);
  #keyCounts = new Int32Array(ENTRIES_MIN);
  #keys = new Int32Array(KEYS_MIN);
  #keyMask = KEYS_MIN - 1;
  #keyHead = 0;
  #keyTail = 0;

  constructor(entriesMax: number) {
    this.#entriesMax = entriesMax;
    this.#reserve = entriesMax >> 4;
  }

  get length(): number {
    return this.#tail - this.#head;
  }

  /** Number of messages ever added and not undone. `takenCount` of them have left the ring. */
  get addedCount(): number {
    return this.#tail;
  }

  get takenCount(): number {
    return this.#head;
  }

  /** The room left for records of the metadata journal, or for records copied from another broker. */
  get room(): number {
    return this.#entriesMax - this.length;
  }

  get isFull(): boolean {
    return this.room <= 0;
  }

  /** The room left for all other records. */
  get roomForMessages(): number {
    return this.room - 2 * this.#reserve;
  }

  /** For recovery: whether the ring is so full that its oldest message must have been confirmed. */
  get hasConfirmed(): boolean {
    return this.room <= this.#reserve;
  }

  /** Adds a message; add its keys with `pushKey`. */
  push(queue: number, end: number, size: number): void {
    if (this.length > this.#mask) this.#grow();
    const place = this.#tail++ & this.#mask;
    this.#queues[place] = queue;
    this.#ends[place] = end;
    this.#sizes[place] = size;
    this.#keyCounts[place] = 0;
  }

  /** Adds `count` messages that share the record of the newest message. They have no keys. */
  repeat(count: number): void {
    for (let added = 0; added < count; added++) {
      const last = (this.#tail - 1) & this.#mask;
      const end = this.#ends[last] as number;
      const size = this.#sizes[last] as number;
      const tagsCode = this.#tags[last] as number;
      const time = this.#times[last] as number;
      this.push(this.#queues[last] as number, end, size);
      this.describe(tagsCode, time);
    }
  }

  describe(tagsCode: number, storeTimestamp: number): void {
    const place = (this.#tail - 1) & this.#mask;
    this.#tags[place] = tagsCode;
    this.#times[place] = storeTimestamp;
  }

  pushKey(hash: number): void {
    if (this.#keyTail - this.#keyHead > this.#keyMask) this.#growKeys();
    this.#keys[this.#keyTail++ & this.#keyMask] = hash;
    const place = (this.#tail - 1) & this.#mask;
    this.#keyCounts[place] = (this.#keyCounts[place] as number) + 1;
  }

  redirect(from: number, to: number): void {
    for (let entry = this.#head; entry < this.#tail; entry++) {
      if (this.#queues[entry & this.#mask] === from) this.#queues[entry & this.#mask] = to;
    }
  }

  /** Whether any message has the key. If `exceptNewest` is set, the newest message is ignored. */
  hasKey(hash: number, exceptNewest = false): boolean {
    const keys = this.#keys;
    const mask = this.#keyMask;
    const newest = (this.#tail - 1) & this.#mask;
    const tail = this.#keyTail - (exceptNewest ? (this.#keyCounts[newest] as number) : 0);
    for (let key = this.#keyHead; key < tail; key++) if (keys[key & mask] === hash) return true;
    return false;
  }

  /** The log offsets and queues of the messages that have the key. */
  withKey(hash: number): { readonly start: number; readonly queue: number }[] {
    const found = [];
    let key = this.#keyHead;
    for (let entry = this.#head; entry < this.#tail; entry++) {
      const place = entry & this.#mask;
      const nextKey = key + (this.#keyCounts[place] as number);
      let isFound = false;
      for (; key < nextKey; key++) isFound ||= this.#keys[key & this.#keyMask] === hash;
      const start = (this.#ends[place] as number) - (this.#sizes[place] as number);
      if (isFound) found.push({ start, queue: this.#queues[place] as number });
    }
    return found;
  }

  /** The log offsets of the messages of the queue with this reference. */
  *startsOf(reference: number): Generator<number> {
    for (let entry = this.#head; entry < this.#tail; entry++) {
      const place = entry & this.#mask;
      if (this.#queues[place] !== reference) continue;
      yield (this.#ends[place] as number) - (this.#sizes[place] as number);
    }
  }

  /** Whether a message of the queue with this reference ends after `offset`. */
  hasAfter(reference: number, offset: number): boolean {
    for (let entry = this.#tail - 1; entry >= this.#head; entry--) {
      const place = entry & this.#mask;
      if ((this.#ends[place] as number) <= offset) return false;
      if (this.#queues[place] === reference) return true;
    }
    return false;
  }

  hasStart(offset: number): boolean {
    for (let low = this.#head, high = this.#tail; low < high;) {
      const middle = Math.floor((low + high) / 2);
      const place = middle & this.#mask;
      const start = (this.#ends[place] as number) - (this.#sizes[place] as number);
      if (start === offset) return true;
      if (start < offset) low = middle + 1;
      else high = middle;
    }
    return false;
  }

  get newestStart(): number | undefined {
    const place = (this.#tail - 1) & this.#mask;
    return this.length === 0
      ? undefined
      : (this.#ends[place] as number) - (this.#sizes[place] as number);
  }

  // The fields of the oldest message:

  /** The log offset after the message; infinite if there is none. */
  get firstEnd(): number {
    if (this.#head === this.#tail) return Number.POSITIVE_INFINITY;
    return this.#ends[this.#head & this.#mask] as number;
  }

  get firstQueue(): number {
    return this.#queues[this.#head & this.#mask] as number;
  }

  get firstSize(): number {
    return this.#sizes[this.#head & this.#mask] as number;
  }

  get firstTagsCode(): number {
    return this.#tags[this.#head & this.#mask] as number;
  }

  get firstTime(): number {
    return this.#times[this.#head & this.#mask] as number;
  }

  get firstKeyCount(): number {
    return this.#keyCounts[this.#head & this.#mask] as number;
  }

  /** Removes and returns the next key of the oldest message. */
  takeKey(): number {
    return this.#keys[this.#keyHead++ & this.#keyMask] as number;
  }

  /** Drops the oldest message. Its keys must have been taken before. */
  shift(): void {
    this.#head++;
  }

  /** If the newest message ends after `offset`, drops it and returns its queue; otherwise undefined. */
  popAfter(offset: number): number | undefined {
    if (this.#head === this.#tail) return undefined;
    const place = (this.#tail - 1) & this.#mask;
    if ((this.#ends[place] as number) <= offset) return undefined;
    this.#tail--;
    this.#keyTail -= this.#keyCounts[place] as number;
    return this.#queues[place] as number;
  }

  #grow(): void {
    const size = this.#mask + 1;
    assert(size * 2 <= Math.max(this.#entriesMax * 2, ENTRIES_MIN), 'a caller that asks isFull');
    this.#queues = unrolled(this.#queues, this.#head);
    this.#ends = unrolled(this.#ends, this.#head);
    this.#sizes = unrolled(this.#sizes, this.#head);
    this.#tags = unrolled(this.#tags, this.#head);
    this.#times = unrolled(this.#times, this.#head);
    this.#keyCounts = unrolled(this.#keyCounts, this.#head);
    this.#mask = size * 2 - 1;
  }

  #growKeys(): void {
    this.#keys = unrolled(this.#keys, this.#keyHead);
    this.#keyMask = this.#keys.length - 1;
  }
}

/** Copies a full ring to an array of twice the size, each item to its index under the new mask. */
function unrolled<A extends Int32Array | Float64Array>(ring: A, head: number): A {
  const size = ring.length;
  const Kind = ring.constructor as new (length: number) => A;
  const larger = new Kind(size * 2);
  for (let count = head; count < head + size; count++) {
    larger[count & (size * 2 - 1)] = ring[count & (size - 1)] as number;
  }
  return larger;
}
