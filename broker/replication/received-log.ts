/**
 * Cuts the log that a master sends into whole records and stores them. Bytes are copied once, into
 * the store; only a record that is cut in two is put together first. Of the blank at the end of
 * a file, which can be almost as large as the file, only the first bytes are kept.
 */
import { viewOf } from '../../protocol/mod.ts';
import { BLANK_BYTES, isBlankAt, type MessageStore, StoreError, sizeAt } from '../../store/mod.ts';

/** Larger than any record. */
const REST_BYTES_MAX = 32 * 1024 * 1024;

export type StoredLog = Pick<
  MessageStore,
  'appendBlank' | 'appendedEnd' | 'appendRecords' | 'beginAt'
>;

export class ReceivedLog {
  readonly #store: StoredLog;
  /** The beginning of a record whose end has not come. */
  #rest: Buffer = Buffer.alloc(0);
  #restBytes = 0;
  /** Bytes of a blank that have come and are not in `#rest`. */
  #droppedBytes = 0;

  constructor(store: StoredLog) {
    this.#store = store;
  }

  /** Takes `bytes[start, end)`, which the master has at `logOffset`. Throws a `StoreError`. */
  take(logOffset: number, bytes: Buffer, start: number, end: number): void {
    const store = this.#store;
    if (store.appendedEnd === 0 && this.#restBytes === 0) store.beginAt(logOffset);
    const expected = store.appendedEnd + this.#restBytes + this.#droppedBytes;
    if (logOffset !== expected) {
      throw new StoreError('Unreadable', `it sends the log from ${logOffset}, not ${expected}`);
    }
    let at = start;
    while (this.#restBytes > 0 && at < end) at = this.#complete(bytes, at, end);
    if (at < end) this.#keep(bytes, store.appendRecords(bytes, at, end), end);
  }

  /** Offers the store what it has not taken yet. Returns whether it takes any. Throws a `StoreError`. */
  storeRest(): boolean {
    if (this.#restBytes === 0) return false;
    const taken = this.#droppedBytes > 0 ? this.#storeBlank() : this.#storeRecords();
    this.#rest.copyWithin(0, taken, this.#restBytes);
    this.#restBytes -= taken;
    return taken > 0;
  }

  #storeRecords(): number {
    return this.#store.appendRecords(this.#rest, 0, this.#restBytes);
  }

  /** Returns how many bytes of `#rest` the store has taken. */
  #storeBlank(): number {
    const view = viewOf(this.#rest);
    const keptBytes = sizeAt(view, 0) - this.#droppedBytes;
    if (keptBytes > this.#restBytes || !this.#store.appendBlank(view)) return 0;
    this.#droppedBytes = 0;
    return keptBytes;
  }

  /** Adds the missing bytes to the incomplete record; returns their end in `bytes`. */
  #complete(bytes: Buffer, start: number, end: number): number {
    const view = viewOf(this.#rest);
    const hasSize = this.#restBytes >= BLANK_BYTES;
    const size = hasSize ? sizeAt(view, 0) : BLANK_BYTES;
    const missing = size - this.#restBytes - this.#droppedBytes;
    // If nothing is missing, a busy store has refused a complete record.
    const stop = missing > 0 ? Math.min(end, start + missing) : end;
    if (missing > 0 && hasSize && isBlankAt(view, 0)) this.#droppedBytes += stop - start;
    else this.#keep(bytes, start, stop);
    this.storeRest();
    return stop;
  }

  #keep(bytes: Buffer, start: number, end: number): void {
    const needed = this.#restBytes + end - start;
    if (needed > REST_BYTES_MAX) {
      throw new StoreError('Unreadable', 'the store takes no more: its disk may be full');
    }
    if (needed > this.#rest.length) {
      const grown = Buffer.allocUnsafeSlow(Math.max(2 * this.#rest.length, needed));
      this.#rest.copy(grown, 0, 0, this.#restBytes);
      this.#rest = grown;
    }
    bytes.copy(this.#rest, this.#restBytes, start, end);
    this.#restBytes = needed;
  }
}
