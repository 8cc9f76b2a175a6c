/** Keys waiting for the index, collected so that many are added at once. */

/**
 * Number of keys to collect. It is exceeded only while writes to the disk fail, and then appends
 * stop too.
 */
export const BUFFERED_KEYS_MAX = 512;

export class KeyBuffer {
  count = 0;
  hashes: Int32Array = new Int32Array(BUFFERED_KEYS_MAX);
  /** Log offsets of the messages that have the keys. */
  offsets: Float64Array = new Float64Array(BUFFERED_KEYS_MAX);
  times: Float64Array = new Float64Array(BUFFERED_KEYS_MAX);

  add(hash: number, offset: number, time: number): void {
    if (this.count === this.hashes.length) this.#grow();
    const place = this.count++;
    this.hashes[place] = hash;
    this.offsets[place] = offset;
    this.times[place] = time;
  }

  /** Drops the first `count` keys. */
  drop(count: number): void {
    this.hashes.copyWithin(0, count, this.count);
    this.offsets.copyWithin(0, count, this.count);
    this.times.copyWithin(0, count, this.count);
    this.count -= count;
  }

  #grow(): void {
    const length = this.count * 2;
    const { hashes, offsets, times } = this;
    this.hashes = new Int32Array(length);
    this.offsets = new Float64Array(length);
    this.times = new Float64Array(length);
    this.hashes.set(hashes);
    this.offsets.set(offsets);
    this.times.set(times);
  }
}
