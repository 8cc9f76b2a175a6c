/** The log as replicas see it: its bytes, and where its records begin. */

import type { FileRange } from '../runtime/mod.ts';
import { EntryHeaders } from './appending/appender.ts';
import { requireDiskError } from './files/store-error.ts';
import { BLANK_BYTES, ENTRY_HEADER_BYTES, type EntryPosition } from './log/entry-layout.ts';
import { LogScan, type ScannedRecord } from './log/log-scan.ts';
import { type LogOffset, logOffset } from './log/offsets.ts';
import { RecordReader } from './log/record-reader.ts';
import { findTerms, type Terms } from './log/terms.ts';
import { ZeroCopyBytes } from './log/zero-copy.ts';
import type { StoreParts } from './opening.ts';
import type { ConsumeQueue } from './queues/consume-queue.ts';
import type { RecordSource } from './repair/log-repair.ts';

export type DamageCounts = Readonly<
  Record<'found' | 'lostBytes' | 'passes' | 'repairedBytes' | 'scannedBytes', number>
>;

export class RawLog {
  readonly #parts: StoreParts;
  readonly #records: RecordReader;
  /** Log offset of the last record, if a scan was needed to find it. */
  #scannedRecord = -1;

  constructor(parts: StoreParts) {
    this.#parts = parts;
    this.#records = new RecordReader(parts.log);
    if (parts.log.segments.hasCopies) this.#protect();
    else if (parts.options.sealsRecords) this.#sealRecords();
  }

  /**
   * Lends the raw log from `offset` on: `bytes` bytes, or fewer at the end of the written log. Give
   * them back once they are sent. If this throws `DiskError`, the repair of the bytes has begun.
   */
  lend(offset: number, bytes: number): ZeroCopyBytes {
    const lent = new ZeroCopyBytes();
    try {
      this.#parts.log.lend(offset, bytes, lent);
    } catch (error) {
      lent.giveBack();
      throw error;
    }
    return lent;
  }

  /** Returns false if `lend` can go on at once. Otherwise loads the bytes, and then calls `done`. */
  loads(offset: number, bytes: number, done: () => void): boolean {
    const { cold, log } = this.#parts;
    if (log.isInTail(offset)) return false;
    const end = Math.min(offset + bytes, log.writtenEnd);
    const ranges: FileRange[] = [];
    for (let at = offset; at < end; at = log.segments.startFor(at) + log.segments.fileBytes) {
      ranges.push(log.segments.rangeAt(at, end - at));
    }
    return cold.loads(ranges, done);
  }

  /** Notes that another broker copies this log. New records are then sealed, verified and repaired. */
  noteCopies(): void {
    if (!this.#parts.log.segments.hasCopies) this.#protect();
  }

  #protect(): void {
    this.#parts.log.segments.hasCopies = true;
    this.#parts.repair.patrol.start();
    this.#sealRecords();
  }

  #sealRecords(): void {
    this.#parts.writer.sealedBytesMax = this.#parts.log.segments.fileBytes - BLANK_BYTES;
  }

  /** The damage found since the store was opened. */
  get damageCounts(): DamageCounts {
    const { log, patrol } = this.#parts.repair;
    return { ...log.counts, ...patrol.counts, lostBytes: log.lostBytes };
  }

  /** From now on, damaged records are replaced with the copies that `source` finds. */
  repairFrom(source: RecordSource): void {
    const { light, log, repair } = this.#parts;
    repair.log.source = source;
    if (log.segments.hasCopies) light.repairWith((offset) => repair.log.request(offset));
  }

  /** Begins a repair if these bytes are damaged. Returns whether to wait for it. */
  check(offset: number, bytes = 1): boolean {
    return this.#parts.repair.log.check(offset, bytes);
  }

  /** Like `check`, but does not retry the repair of bytes that already count as lost. */
  request(offset: number, bytes: number): boolean {
    return this.#parts.repair.log.request(offset, bytes);
  }

  findDamage(from: number, end: number): { from: number; end: number } | undefined {
    return this.#parts.repair.log.findDamage(from, end);
  }

  /** The store time of the record, or of the DLedger entry, that begins at `offset`. */
  storeTimeAt(offset: number): number | undefined {
    return this.#parts.repair.log.storeTimeOf(offset);
  }

  /** Like `check`, for the next record that a replica needs. Padding may replace a lost record. */
  prepareCopy(offset: number): boolean {
    this.#parts.repair.log.neededAt = offset;
    return this.check(offset);
  }

  /** Whether the newest record waits for its repair, so that its content cannot be trusted. */
  get endsInDamage(): boolean {
    const { dispatch, log, repair } = this.#parts;
    const last = dispatch.pending.newestStart ?? dispatch.lastRecord;
    // After a cut, the last known record may not be the last record in the log.
    const from = this.#isLastRecord(last) ? last - ENTRY_HEADER_BYTES : log.writtenEnd - 1;
    const start = Math.max(from, log.minOffset);
    return repair.log.request(start, log.writtenEnd - start);
  }

  findFirstStoreTime(): number | undefined {
    return this.#records.storeTimeOf(this.#parts.log.minOffset);
  }

  /** Like the store's `findRecord`, but also finds padding. It is used to compare two logs. */
  findRecord(offset: number): Buffer | undefined {
    return this.#parts.repair.log.findRecord(offset);
  }

  /** The copy that a `RecordSource` gives for `offset`; undefined if no record begins there. */
  copyForRepair(offset: number): Buffer | undefined {
    if (!this.#records.isBoundary(offset)) return undefined;
    const isBlank = this.#records.isBlank(offset);
    const end = isBlank ? offset + BLANK_BYTES : this.recordEnd(this.skipHeader(offset));
    const copy = Buffer.alloc(end - offset);
    return copy.length > 0 && this.#parts.log.copy(copy, offset) === copy.length ? copy : undefined;
  }

  skipHeader(offset: number): number {
    return this.#records.skipHeader(offset);
  }

  get fileStarts(): readonly number[] {
    return this.#parts.log.segments.starts;
  }

  pathOf(fileStart: number): string {
    return this.#parts.log.segments.pathOf(fileStart);
  }

  /** The log offsets of all records in the file that contains `offset`. It reads the whole file. */
  recordStarts(offset: number): number[] {
    const { segments, writtenEnd } = this.#parts.log;
    const file = segments.startFor(offset);
    const starts: number[] = [];
    const until = Math.min(file + segments.fileBytes, writtenEnd);
    const visit = (record: { readonly logOffset: number }): unknown =>
      starts.push(record.logOffset);
    new LogScan(segments).run(Math.max(file, segments.start), visit, { until, validEnd: until });
    return starts;
  }

  /** The log offsets of the queue's pending messages, and whether a repair may bring more. */
  pendingRecords(queue: ConsumeQueue): { starts: number[]; awaitsRepair: boolean } {
    const { dispatch, log, recovered, repair } = this.#parts;
    const name = Buffer.from(queue.topic.name);
    const count = queue.nextOffset - queue.maxOffset;
    const found = { starts: [] as number[], awaitsRepair: false };
    const add = (record: ScannedRecord): void => {
      const isOfTopic = name.compare(record.buffer, record.topicStart, record.topicEnd) === 0;
      const isIts = isOfTopic && record.queueId === queue.queueId;
      if (isIts && record.queueOffset >= queue.maxOffset) found.starts.push(record.logOffset);
    };
    const request = (offset: number): boolean => {
      const isAwaited = repair.log.request(offset);
      found.awaitsRepair ||= isAwaited;
      return isAwaited;
    };
    const end = log.writtenEnd;
    const options = { until: end, validEnd: end, rejectsChanged: request, onDamage: request };
    // If records are missing, search again from the first damage that dispatch skipped at startup.
    for (const from of [dispatch.end, Math.min(dispatch.end, recovered.skipped[0]?.from ?? end)]) {
      if (found.starts.length >= count) break;
      found.starts = [];
      new LogScan(log.segments).run(Math.max(from, log.minOffset), add, options);
    }
    found.awaitsRepair &&= found.starts.length < count;
    return found;
  }

  recordEnd(offset: number): LogOffset {
    try {
      return logOffset(offset + (this.#records.find(offset)?.length ?? 0));
    } catch (error) {
      if (!this.#parts.log.segments.hasCopies) throw error;
      requireDiskError(error);
      return logOffset(offset);
    }
  }

  /** Returns `offset` if the log can be cut there: at its end, or where a record or damage begins. */
  boundaryAt(offset: number): LogOffset | undefined {
    const isIntact = this.#records.isBoundary(offset);
    return isIntact || this.#parts.repair.log.beginsDamage(offset) ? logOffset(offset) : undefined;
  }

  /** Where the newest record begins; undefined if there is none. */
  lastRecord(): number | undefined {
    const { dispatch, log } = this.#parts;
    const known = [dispatch.pending.newestStart ?? dispatch.lastRecord, this.#scannedRecord];
    const last = known.find((offset) => this.#isLastRecord(offset));
    if (last !== undefined || log.segments.isEmpty) return last;
    this.#scannedRecord = this.recordStarts(log.writtenEnd - 1).at(-1) ?? -1;
    return this.#scannedRecord < 0 ? undefined : this.#scannedRecord;
  }

  #isLastRecord(offset: number): boolean {
    const { segments, writtenEnd } = this.#parts.log;
    const end = this.recordEnd(offset);
    if (end === offset) return false;
    const fileEnd = segments.startFor(end) + segments.fileBytes;
    if (fileEnd !== writtenEnd) return end === writtenEnd;
    return this.#records.isBlank(end);
  }

  /** Index and term of the newest record, written or not; undefined if it has no header. */
  lastEntry(): EntryPosition | undefined {
    const { dispatch, log } = this.#parts;
    const { newestStart = -1 } = dispatch.pending;
    const record = newestStart >= log.writtenEnd ? newestStart : this.lastRecord();
    if (record === undefined) return undefined;
    return this.#records.findEntry(record - ENTRY_HEADER_BYTES);
  }

  /** Whether the last file that has records begins with an entry of a DLedger log. */
  get endsWithEntries(): boolean {
    const { segments, writtenEnd } = this.#parts.log;
    const file = segments.startFor(writtenEnd - 1);
    return this.skipHeader(file) > file;
  }

  /** Finds where each term begins. This reads whole files. */
  findTerms(): Terms {
    const { segments, writtenEnd } = this.#parts.log;
    return findTerms(segments, writtenEnd);
  }

  /**
   * Begins a Raft term, and returns its start offset. Later appends become entries of this term. If the
   * log ends with plain records, a blank record is added first: as in RocketMQ, entries need a new
   * file.
   */
  beginTerm(term: number): number {
    const { appender, copier, log } = this.#parts;
    copier.register();
    const isInsideFile = log.appendedEnd % log.segments.fileBytes !== 0;
    if (this.lastEntry() === undefined && isInsideFile) log.roll();
    appender.useHeaders(new EntryHeaders(term, () => this.lastEntry()));
    return log.appendedEnd;
  }

  /** Tells RocketMQ that the whole DLedger log is committed and dispatched. */
  async saveCommitted(): Promise<void> {
    const { dledger } = this.#parts;
    const last = dledger && this.lastEntry();
    if (last !== undefined) await dledger?.saveCommitted(last.index);
  }

  get lostFiles(): StoreParts['lostFiles'] {
    return this.#parts.lostFiles;
  }

  /** Copies the log from `offset` on to a durable file and returns its path. Throws `DiskError`. */
  saveTail(offset: number): string {
    const { truncationArchive, log, runtime } = this.#parts;
    return truncationArchive.save(log.segments, offset, log.writtenEnd, runtime.clock.wallMs());
  }
}
