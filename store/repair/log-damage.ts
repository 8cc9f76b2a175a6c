/** Finds where the log's files are damaged. What cannot be read counts as damaged too. */
import { viewOf } from '../../protocol/mod.ts';
import { PAGE_BYTES, type Segments } from '../files/segments.ts';
import { requireDiskError } from '../files/store-error.ts';
import { BLANK_BYTES, isBlankAt, sizeAt } from '../log/entry-layout.ts';
import { LogScan, type ScannedRecord } from '../log/log-scan.ts';
import { findFirstPlace, findLastPlace } from '../log/record-search.ts';

export class LogDamage {
  readonly #segments: Segments;
  #scan: LogScan | undefined;

  constructor(segments: Segments) {
    this.#segments = segments;
  }

  /**
   * Checks the records that overlap [from, end). Returns the start of the first damaged record, or else
   * the end of the last record. `from` need not be the start of a record.
   */
  findIntactEnd(from: number, end: number): number {
    let at = this.findEnd(from) ?? this.findBefore(from)?.end ?? this.#segments.startFor(from);
    while (at < end) {
      const next = this.findEnd(at);
      if (next === undefined) break;
      at = next;
    }
    return at;
  }

  /** The start of the intact blank record that covers the page at `offset`, or begins in it. */
  findBlank(offset: number): number | undefined {
    const file = this.#segments.startFor(offset);
    let at: number | undefined = this.findBefore(offset)?.end ?? file;
    while (at !== undefined && at < offset + PAGE_BYTES) {
      const next = this.findEnd(at);
      if (next === file + this.#segments.fileBytes) return at;
      at = next;
    }
    return undefined;
  }

  /** The end of the intact record, entry or blank at `offset`. */
  findEnd(offset: number): number | undefined {
    const record = this.#findIntact(offset);
    if (record !== undefined) return record.end;
    const view = viewOf(this.#segments.salvage(offset, BLANK_BYTES));
    const end = this.#segments.startFor(offset) + this.#segments.fileBytes;
    return isBlankAt(view, 0) && offset + sizeAt(view, 0) === end ? end : undefined;
  }

  /** The last intact record that begins before `offset` in its file. Valid until the next call. */
  findBefore(offset: number): ScannedRecord | undefined {
    const place = findLastPlace(this.#segments, offset, this.#isIntact);
    return place === undefined ? undefined : this.#findIntact(place);
  }

  /** The first intact record that begins after `offset`. Valid until the next call. */
  findAfter(offset: number, end: number): ScannedRecord | undefined {
    const place = findFirstPlace(this.#segments, offset + 1, end, this.#isIntact);
    return place === undefined ? undefined : this.#findIntact(place);
  }

  readonly #isIntact = (offset: number): boolean => this.#findIntact(offset) !== undefined;

  #findIntact(offset: number): ScannedRecord | undefined {
    try {
      const record = (this.#scan ??= new LogScan(this.#segments)).find(offset);
      return record?.isSuspect === false ? record : undefined;
    } catch (error) {
      requireDiskError(error);
      return undefined;
    }
  }
}
