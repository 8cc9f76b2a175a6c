/**
 * Fetches the ranges of the log that `QueueReader` has selected, which contain the messages of a
 * queue.
 *
 * Data from files is checked, because the queue's entry or the log itself may be damaged: records
 * must follow each other without a gap, contain their own log offset and belong to the queue.
 * Bodies are checked only if a disk may have changed them and another broker could replace them.
 */

import { RECORD, RECORD_BYTES_MIN, readViewLong, ViewCache, viewOf } from '../../protocol/mod.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { isRecordAt } from '../log/record-layout.ts';
import { ZeroCopyBytes } from '../log/zero-copy.ts';
import type { QueueRead } from './queue-reader.ts';

/** Finds damaged bodies and has them repaired. */
export interface BodyCheck {
  shouldVerify(offset: number): boolean;
  /** Returns false if one of the `records`, which were read at `offset`, waits for its repair. */
  verify(records: Buffer, offset: number): boolean;
}

export class SpanReader {
  readonly #log: CommitLog;
  readonly #bodies: BodyCheck;
  readonly #views = new ViewCache();

  constructor(log: CommitLog, bodies: BodyCheck) {
    this.#log = log;
    this.#bodies = bodies;
  }

  /** Copies the spans to `into` at `to`; returns false if they do not match the queue. */
  copy(read: QueueRead, into: Buffer, to: number): boolean {
    const { spans, starts, lengths } = read;
    read.records?.copy(into, to);
    let at = to;
    for (let span = 0; span < spans; span++) {
      const start = starts[span] as number;
      const end = at + (lengths[span] as number);
      const isFromFiles = this.#log.copyRun(start, end - at, into, at);
      if (isFromFiles && !areRecords(read, this.#views.of(into), at, end, start)) return false;
      const mustVerify = this.#bodies.shouldVerify(start);
      if (mustVerify && !this.#bodies.verify(into.subarray(at, end), start)) return false;
      at = end;
    }
    return true;
  }

  /** The bytes of the spans; undefined if they do not match the queue. */
  lend(read: QueueRead): ZeroCopyBytes | undefined {
    const { spans, starts, lengths } = read;
    const lent = new ZeroCopyBytes();
    if (read.records !== undefined) {
      lent.buffers.push(read.records);
      return lent;
    }
    for (let span = 0; span < spans; span++) {
      this.#log.lend(starts[span] as number, lengths[span] as number, lent);
    }
    const mustCheck = lent.isFromFiles || this.#bodies.shouldVerify(starts[0] as number);
    if (!mustCheck || isIntact(read, lent, this.#bodies)) return lent;
    lent.giveBack();
    return undefined;
  }
}

function isIntact(read: QueueRead, { buffers }: ZeroCopyBytes, bodies: BodyCheck): boolean {
  let index = 0;
  for (let span = 0; span < read.spans; span++) {
    let from = read.starts[span] as number;
    const end = from + (read.lengths[span] as number);
    while (from < end) {
      const buffer = buffers[index++];
      if (buffer === undefined) return false;
      if (!areRecords(read, viewOf(buffer), 0, buffer.length, from)) return false;
      if (bodies.shouldVerify(from) && !bodies.verify(buffer, from)) return false;
      from += buffer.length;
    }
  }
  return true;
}

/**
 * Whether `view[from, end)`, read from the log at `logOffset`, contains messages selected by
 * `read`.
 */
// oxlint-disable-next-line eslint/max-params -- positions are passed on, not kept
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
