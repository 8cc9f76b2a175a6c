/**
 * Remembers the newest records that have spans, by log offset, so that a delivery finds their trace
 * contexts without reading their properties.
 *
 * It holds up to `RECORDS_MAX` records of about 400 bytes each; then the older half is forgotten.
 */
import type { TracedMessage } from '../../network/telemetry/mod.ts';

/** At the default span rate limit, this is enough for at least half a minute. */
const RECORDS_MAX = 32_768;

/** If a batch is stored as one record, its messages have the same log offset. */
export interface TracedRecord extends TracedMessage {
  readonly logOffset: number;
  readonly queueOffset: number;
  readonly storedMs: number;
  readonly retries: number;
}

export class TracedRecords {
  readonly #records: TracedRecord[] = [];

  get isEmpty(): boolean {
    return this.#records.length === 0;
  }

  add(record: TracedRecord): void {
    this.forgetFrom(record.logOffset + 1);
    if (this.#records.push(record) > RECORDS_MAX) this.#records.splice(0, RECORDS_MAX / 2);
  }

  /** Forgets the records from `logOffset` on, because other records will get these offsets. */
  forgetFrom(logOffset: number): void {
    this.#records.length = this.indexFrom(logOffset);
  }

  indexFrom(logOffset: number): number {
    const records = this.#records;
    let low = 0;
    let high = records.length;
    if ((records[high - 1]?.logOffset ?? -1) < logOffset) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((records[middle] as TracedRecord).logOffset < logOffset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  findBefore(index: number, logEnd: number): TracedRecord | undefined {
    const record = index < this.#records.length ? this.#records[index] : undefined;
    return record !== undefined && record.logOffset < logEnd ? record : undefined;
  }
}
