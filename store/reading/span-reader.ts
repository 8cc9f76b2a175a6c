/**
 * Fetches the ranges of the log that `QueueReader` has selected, which contain the messages of a
 * queue.
 *
 * Data from files is checked, because the queue's entry or the log itself may be damaged: records
 * must follow each other without a gap, contain their own log offset and belong to the queue.
 * Checksums are verified only if another broker could replace the records.
 */

import { RECORD, RECORD_BYTES_MIN, readViewLong, ViewCache, viewOf } from '../../protocol/mod.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { isRecordAt } from '../log/record-layout.ts';
import { ZeroCopyBytes } from '../log/zero-copy.ts';
import type { QueueRead } from './queue-reader.ts';

/** Finds damaged records and requests their repair. See `repair/log-repair.ts`. */
export interface RecordCheck {
  shouldVerifyPull(offset: number): boolean;
  verify(records: Buffer, offset: number, topic?: Buffer): boolean;
  findRecord(offset: number, memory?: Buffer): Buffer | undefined;
  check(offset: number, bytes?: number): boolean;
}

export class SpanReader {
  readonly #log: CommitLog;
  readonly #repair: RecordCheck;
  readonly #views = new ViewCache();

  constructor(log: CommitLog, repair: RecordCheck) {
    this.#log = log;
    this.#repair = repair;
  }

  /** Copies the spans to `into` at `to`; returns false if they do not match the queue. */
  copy(read: QueueRead, into: Buffer, to: number): boolean {
    try {
      return this.#copy(read, into, to);
    } catch (error) {
      this.#requireRepair(error, read);
      return false;
    }
  }

  #copy(read: QueueRead, into: Buffer, to: number): boolean {
    const { spans, starts, lengths } = read;
    let at = to;
    if (read.records !== undefined) for (const piece of read.records) at += piece.copy(into, at);
    for (let span = 0; span < spans; span++) {
      const start = starts[span] as number;
      const end = at + (lengths[span] as number);
      if (read.isCold && this.#log.copy(into.subarray(at, end), start) < end - at) return false;
      const isFromFiles = read.isCold || this.#log.copyRun(start, end - at, into, at);
      if (isFromFiles && !areRecords(read, this.#views.of(into), at, end, start)) return false;
      const mustVerify = this.#repair.shouldVerifyPull(start);
      if (mustVerify && !this.#repair.verify(into.subarray(at, end), start, read.topic)) {
        return false;
      }
      at = end;
    }
    return true;
  }

  /** The bytes of the spans; undefined if they do not match the queue. */
  lend(read: QueueRead): ZeroCopyBytes | undefined {
    const lent = new ZeroCopyBytes();
    try {
      const isWhole =
        read.transfer === 'lendCopy' || read.records !== undefined
          ? this.#copy(read, lent.addRoom(read.bytes, this.#log.buffers), 0)
          : this.#lendEach(read, lent);
      if (isWhole) return lent;
    } catch (error) {
      this.#requireRepair(error, read);
    }
    lent.giveBack();
    return undefined;
  }

  #lendEach(read: QueueRead, lent: ZeroCopyBytes): boolean {
    const { spans, starts, lengths } = read;
    for (let span = 0; span < spans; span++) {
      this.#log.lend(starts[span] as number, lengths[span] as number, lent);
    }
    const mustCheck = lent.isFromFiles || this.#repair.shouldVerifyPull(starts[0] as number);
    return !mustCheck || isIntact(read, lent, this.#repair);
  }

  /** Rethrows a read error, unless one of the spans is being repaired. */
  #requireRepair(error: unknown, { lengths, spans, starts }: QueueRead): void {
    requireDiskError(error);
    const waits = (start: number, span: number): boolean =>
      this.#repair.check(start, lengths[span]);
    if (!starts.slice(0, spans).some(waits)) throw error;
  }
}

function isIntact(read: QueueRead, { buffers }: ZeroCopyBytes, repair: RecordCheck): boolean {
  let index = 0;
  for (let span = 0; span < read.spans; span++) {
    let from = read.starts[span] as number;
    const end = from + (read.lengths[span] as number);
    while (from < end) {
      const buffer = buffers[index++];
      if (buffer === undefined) return false;
      if (!areRecords(read, viewOf(buffer), 0, buffer.length, from)) return false;
      if (repair.shouldVerifyPull(from) && !repair.verify(buffer, from, read.topic)) return false;
      from += buffer.length;
    }
  }
  return true;
}

/** Whether `view[from, end)`, read from the log at `logOffset`, has messages selected by `read`. */
function areRecords(
  { queueId, firstOffset, nextOffset }: QueueRead,
  view: DataView,
  from: number,
  end: number,
  logOffset: number,
): boolean {
  let at = from;
  while (at + RECORD_BYTES_MIN <= end) {
    const size = view.getInt32(at);
    const queueOffset = readViewLong(view, at + RECORD.queueOffset);
    const isRecord =
      isRecordAt(view, at, logOffset + at - from) &&
      view.getInt32(at + RECORD.queueId) === queueId &&
      queueOffset >= firstOffset &&
      queueOffset < nextOffset;
    if (!isRecord) return false;
    at += size;
  }
  return at === end;
}
