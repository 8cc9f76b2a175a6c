/**
 * Verifies what readers get from the log's files, and replaces damaged records with copies from other
 * brokers. Readers wait meanwhile. One repair runs at a time.
 *
 * If no broker has a copy, a record with an intact body is used as it is. Other damaged records are
 * lost. Unreadable records do not count as lost, because the error may be temporary. Readers get that
 * error, as on a broker without replicas.
 */
import { RECORD, RECORD_BYTES_MIN, SEAL_BYTES, viewOf } from '../../protocol/mod.ts';
import { BoundedMap, type Clock, type Log } from '../../runtime/mod.ts';
import { PAGE_BYTES } from '../files/segments.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { ColdLog } from '../log/cold-log.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { BLANK_BYTES, headerBytesAt, sizeAt } from '../log/entry-layout.ts';
import { LOST_BYTE } from '../log/leftovers.ts';
import type { MemoryLimit } from '../log/log-prefetcher.ts';
import { BLANK, ScannedRecord } from '../log/log-scan.ts';
import { isRecordAt } from '../log/record-layout.ts';
import { RecordReader } from '../log/record-reader.ts';
import type { TruncationArchive } from '../log/truncation-archive.ts';
import { LogDamage } from './log-damage.ts';
import { encodePadding, isPadding } from './padding.ts';

/** Maximum wait for a repair. It is longer than the time that a repair waits for an absent broker. */
export const REPAIR_MS_MAX = 90_000;
/** Maximum number of failed repairs to remember. A forgotten part is tried again when it is read. */
const FAILURES_MAX = 1000;
/** Fetched copies are written once they add up to this many bytes. */
const RUN_BYTES = 1024 * 1024;
/** If a copy differs in at most this many bytes, it is the same record. Other records differ more. */
const CHANGED_BYTES_MAX = 2;

export interface WantedRecord {
  readonly offset: number;
  /** Checks a copy. The copy of a blank record has only the size and the magic number. */
  isValid(copy: Buffer): boolean;
  /** Whether the damaged bytes are still recognizable as the record in `copy`. */
  resembles(copy: Buffer): boolean;
  /** Intact records around the damage. A broker's copy is trusted if its log has these records too. */
  findWitnesses(copy: Buffer): { readonly offset: number; readonly bytes: Buffer }[];
}

/**
 * Resolves with a valid copy of a damaged record, if one is found. The other broker's log must equal
 * this log around the damage. The result is `nowhere` only if all other logs end before the damage.
 */
export type RecordSource = (wanted: WantedRecord) => Promise<Buffer | 'nowhere' | undefined>;

export interface LogRepairParts {
  readonly logger: Log;
  readonly log: CommitLog;
  readonly coldLog: ColdLog;
  readonly clock: Clock;
  readonly dispatch: { readonly lastTimestamp: number };
  readonly truncationArchive: TruncationArchive;
  readonly options: { readonly readLimits: MemoryLimit; readonly startsAsReplica: boolean };
}

export class LogRepair {
  readonly #parts: LogRepairParts;
  readonly #damage: LogDamage;
  readonly #reader: RecordReader;
  /** The parts that could not be repaired, as a map from start to end. */
  readonly #failures = new BoundedMap<number, number>(FAILURES_MAX);
  readonly #record = new ScannedRecord();
  /** Records before this offset are always verified: they predate this process, or may be damaged. */
  #suspectEnd: number;
  /** The offset at which the log was cut during the running repair. New records may follow it. */
  #cutAt = Number.POSITIVE_INFINITY;
  /** Whether the result of the last request for a copy was `nowhere`. */
  #isNowhere = false;
  /** Undefined before the broker has joined its group, and after the store has closed. */
  source: RecordSource | undefined;
  isRunning = false;
  /** The log offset that a replica has asked for last. */
  neededAt = -1;
  readonly counts = { found: 0, repairedBytes: 0 };

  constructor(parts: LogRepairParts) {
    this.#parts = parts;
    this.#suspectEnd = parts.log.writtenEnd;
    this.#reader = new RecordReader(parts.log, parts.coldLog);
    this.#damage = new LogDamage(parts.log.segments);
  }

  /** Whether a `request` would begin its repair at once. */
  get isReady(): boolean {
    return !this.isRunning && (this.source !== undefined || !this.#parts.log.segments.hasCopies);
  }

  /** Number of bytes of the log that are known to be damaged, and of which no broker had a copy. */
  get lostBytes(): number {
    const { minOffset } = this.#parts.log;
    const add = (sum: number, [from, end]: [number, number]): number =>
      sum + Math.max(0, end - Math.max(from, minOffset));
    return [...this.#failures].reduce(add, 0);
  }

  /** The first damaged part that overlaps [from, end). It ends at the next intact record. */
  findDamage(from: number, end: number): { from: number; end: number } | undefined {
    const { segments } = this.#parts.log;
    const at = this.#damage.findIntactEnd(from, end);
    if (at >= end) return undefined;
    const fileEnd = segments.startFor(at) + segments.fileBytes;
    return { from: at, end: this.#damage.findAfter(at, fileEnd)?.start ?? fileEnd };
  }

  /** Returns true if these bytes wait for a repair, and starts it. False if they are intact or lost. */
  request(offset: number, bytes = 1): boolean {
    const end = this.#clip(offset, bytes);
    const at = this.findSettledEnd(offset, end);
    if (at < end) this.#begin(at);
    return at < end;
  }

  /** Like `request`, but also tries again to repair lost bytes, without making the caller wait. */
  check(offset: number, bytes = 1): boolean {
    if (this.request(offset, bytes)) return true;
    const clipped = this.#clip(offset, bytes);
    if (clipped > offset) this.#clearBlanks(offset, clipped);
    for (const [from, end] of this.#failures) {
      // Start at the record that the replica needs. The replica may already have accepted earlier
      // records that are only lightly damaged.
      const start = offset === this.neededAt ? Math.max(from, offset) : from;
      if (from < offset + bytes && offset < end) this.#begin(start);
    }
    return false;
  }

  /** Where the first repairable damage in [from, end) starts; if there is none, where a record ends. */
  findSettledEnd(from: number, end: number): number {
    let at = from;
    while (at < end) {
      if (this.#findFailureEnd(at) === undefined) at = this.#damage.findIntactEnd(at, end);
      const next = at < end ? this.#findFailureEnd(at) : undefined;
      if (next === undefined) break;
      at = next;
    }
    return at;
  }

  beginsDamage(offset: number): boolean {
    return (
      this.#clip(offset, 1) > offset && this.#damage.findIntactEnd(offset, offset + 1) === offset
    );
  }

  suspect(end: number): void {
    this.#suspectEnd = Math.max(this.#suspectEnd, end);
  }

  forgetFrom(offset: number): void {
    this.#cutAt = Math.min(this.#cutAt, offset);
    for (const [from, end] of this.#failures) if (end > offset) this.#failures.delete(from);
  }

  /** Whether to verify the record: it comes from the disk, and another broker may have a copy. */
  shouldVerify(offset: number): boolean {
    const { log } = this.#parts;
    return log.segments.hasCopies && (offset < log.tailStart || offset < this.#suspectEnd);
  }

  /**
   * Like `shouldVerify`, but false for records that this process wrote so recently that they should
   * still be in the page cache. Verifying them would double the cost of the pull.
   */
  shouldVerifyPull(offset: number): boolean {
    const { log, options } = this.#parts;
    if (!this.shouldVerify(offset)) return false;
    return offset < this.#suspectEnd || offset < log.writtenEnd - options.readLimits.memoryBytes;
  }

  /** Like `RecordReader.find`, but returns only a usable record. If there is none, call `request`. */
  findRecord(offset: number, memory?: Buffer): Buffer | undefined {
    try {
      const record = this.#reader.find(offset, memory);
      if (record === undefined || !this.shouldVerify(offset)) return record;
      return this.verify(record.subarray(0, record.readInt32BE(0)), offset) ? record : undefined;
    } catch (error) {
      this.requireRepair(error, offset);
      return undefined;
    }
  }

  /** A record's store time. A record under repair gets the newest time, so that it does not expire. */
  readonly storeTimeOf = (offset: number): number | undefined => {
    const timeMs = this.#reader.storeTimeOf(offset);
    const isSuspect =
      timeMs === undefined ? this.shouldVerify(offset) : this.shouldVerifyPull(offset);
    return isSuspect && this.request(offset) ? this.#parts.dispatch.lastTimestamp : timeMs;
  };

  /**
   * Whether the `records` that were read at `offset` may be used. If not, call `request`. If an intact
   * record does not belong to `topic`, the queue entry is damaged.
   */
  verify(records: Buffer, offset: number, topic?: Buffer): boolean {
    const view = viewOf(records);
    const record = this.#record;
    for (let at = 0; at < records.length; at += record.size) {
      const isWhole = record.read(records, view, at, records.length) > 0;
      if (isWhole && !record.isSuspect) {
        if (topic === undefined || record.hasTopic(topic)) continue;
        return false;
      }
      if (this.request(offset + at)) return false;
      const isLost = this.#findFailureEnd(offset + at) !== undefined;
      // The file is intact, so the damage may be in a cached block.
      if (!isLost) this.#parts.log.dropCaches();
      if (!isLost || !isWhole) return false;
    }
    return true;
  }

  /** Call it after a failed read of a record. Throws `error` unless the record is being repaired. */
  requireRepair(error: unknown, offset: number): void {
    requireDiskError(error);
    if (!this.check(offset)) throw error;
  }

  /** The end of this range, limited to the part of the log that can be repaired. */
  #clip(offset: number, bytes: number): number {
    const { minOffset, segments, writtenEnd } = this.#parts.log;
    const isInside = segments.hasCopies && Number.isSafeInteger(offset) && offset >= minOffset;
    return isInside ? Math.min(offset + bytes, writtenEnd) : offset;
  }

  /** Clears unreadable pages after the header of a blank record. They hold no data and need no copy. */
  #clearBlanks(from: number, end: number): void {
    const { log, logger } = this.#parts;
    const { segments } = log;
    // Go a little beyond `end`, because a scan reads more than the header.
    for (let at = from, next = at; at < end + RECORD_BYTES_MIN; at = next) {
      const page = at - ((at % segments.fileBytes) % PAGE_BYTES);
      next = page + segments.rangeAt(page, PAGE_BYTES).bytes;
      const isInFullFile = this.#isInLog(segments.startFor(at), segments.fileBytes);
      if (!isInFullFile || segments.tryRead(Buffer.alloc(next - page), page)) continue;
      const start = Math.max(page, (this.#damage.findBlank(page) ?? next) + BLANK_BYTES);
      try {
        if (start < next) log.rewrite(Buffer.alloc(next - start), start);
      } catch (error) {
        logger.warn('Cannot repair the commit log', { offset: at, error: requireDiskError(error) });
      }
    }
  }

  #findFailureEnd(offset: number): number | undefined {
    for (const [from, end] of this.#failures) if (from <= offset && offset < end) return end;
    return undefined;
  }

  /** Forgets a failed repair from `offset` on, after a fix. Later damage is found again when read. */
  #endFailureAt(offset: number): void {
    this.#failures.delete(offset);
    for (const [from, end] of this.#failures) {
      if (from < offset && offset < end) this.#failures.set(from, offset);
    }
  }

  #begin(from: number): void {
    if (this.source === undefined || this.isRunning) return;
    this.isRunning = true;
    this.suspect(this.#parts.log.tailStart);
    this.#cutAt = Number.POSITIVE_INFINITY;
    void this.#run(from).then(() => (this.isRunning = false));
  }

  async #run(from: number): Promise<void> {
    const { logger } = this.#parts;
    if (this.#findFailureEnd(from) === undefined) {
      this.counts.found++;
      logger.warn('The commit log is damaged: asking the other brokers', { from });
    }
    let end = from;
    try {
      end = await this.#copyRun(from);
      if (end > from) await this.#restoreSealBefore(from);
      else if (from === this.neededAt && this.#pad(from)) return;
    } catch (error) {
      logger.warn('Cannot repair the commit log', { offset: from, error: requireDiskError(error) });
    }
    if (!this.#isInLog(from, 1)) return;
    if (this.#isDamaged(from)) {
      this.#noteFailure(from);
      return;
    }
    this.#endFailureAt(from);
    this.counts.repairedBytes += end - from;
    logger.warn('The commit log was damaged: copied from another broker', { from, end });
  }

  /**
   * Replaces the damaged records from `from` on, and returns their end. It writes them together,
   * because the system cannot write to a part of an unreadable page.
   */
  async #copyRun(from: number): Promise<number> {
    const { log } = this.#parts;
    const fileEnd = log.segments.startFor(from) + log.segments.fileBytes;
    let copies: Buffer[] = [];
    let written = from;
    let end = from;
    while (end < fileEnd && this.#isDamaged(end)) {
      const copy = await this.#fetch(end);
      if (copy === undefined) break;
      copies.push(copy);
      end += sizeAt(viewOf(copy), 0);
      if (end - written < RUN_BYTES || end === fileEnd) continue;
      const all = Buffer.concat(copies);
      const bytes = end - (end % PAGE_BYTES) - written;
      log.rewrite(all.subarray(0, bytes), written);
      copies = [all.subarray(bytes)];
      written += bytes;
    }
    if (end === from || !this.#isInLog(written, end - written)) return written;
    const rest = Buffer.concat(copies);
    // No data follows a blank record or the end of the log, so the rest of the page can be zeroed.
    const isLast = end === fileEnd || end === log.writtenEnd;
    const pageEnd = Math.min(fileEnd, Math.ceil((written + rest.length) / PAGE_BYTES) * PAGE_BYTES);
    log.rewrite(isLast ? Buffer.concat([rest], pageEnd - written) : rest, written);
    return end;
  }

  /**
   * Replaces lost records with padding. Returns false if padding is not possible, or if another broker
   * may have the records.
   */
  #pad(from: number): boolean {
    const { clock, log, logger, options, truncationArchive } = this.#parts;
    const isLost = (this.#isNowhere || !options.startsAsReplica) && this.#isDamaged(from);
    const padding = isLost && encodePadding(log, from);
    if (!padding) return false;
    const end = from + padding.length;
    const savedAs = truncationArchive.save(log.segments, from, end, clock.wallMs());
    log.rewrite(padding, from);
    this.#endFailureAt(from);
    logger.error('The commit log is damaged: messages are lost', { from, end, savedAs });
    return true;
  }

  /** Repairs the record before the damage, which looks intact if its whole seal was destroyed. */
  async #restoreSealBefore(offset: number): Promise<void> {
    const before = this.#isInLog(offset, 1) ? this.#damage.findBefore(offset) : undefined;
    if (before === undefined || before.isSealed) return;
    const { logOffset, size } = before;
    const copy = await this.#fetch(logOffset);
    if (copy?.length !== size || !this.#isValid(copy, logOffset)) return;
    if (this.#record.isSealed) this.#parts.log.rewrite(copy, logOffset);
  }

  async #fetch(offset: number): Promise<Buffer | undefined> {
    const copy = await this.source?.({
      offset,
      isValid: (bytes) => this.#isValid(bytes, offset),
      resembles: (bytes) => this.#resembles(bytes, offset),
      findWitnesses: (bytes) => this.#findWitnesses(bytes, offset),
    });
    this.#isNowhere = copy === 'nowhere';
    return Buffer.isBuffer(copy) && this.#isInLog(offset, copy.length) ? copy : undefined;
  }

  /**
   * Chooses the records that another broker's log must also have before its copy is trusted. The record
   * after the damage is sufficient, but it may be missing, or too new for the other brokers. The record
   * before the damage is enough too, unless the copy would overwrite what looks like another record.
   */
  #findWitnesses(copy: Buffer, offset: number) {
    const { minOffset, segments, writtenEnd } = this.#parts.log;
    const witness = (record: ScannedRecord | undefined) => {
      if (record === undefined) return [];
      const { isSealed, logOffset, propertiesEnd, propertiesStart, size } = record;
      // Leave out the properties of a record without a seal, because the damage may have begun in them.
      const sureBytes = isSealed ? size : size - (propertiesEnd - propertiesStart);
      return [{ offset: logOffset, bytes: segments.salvage(logOffset, sureBytes) }];
    };
    const after = witness(this.#damage.findAfter(offset, writtenEnd));
    const head = segments.salvage(offset, RECORD_BYTES_MIN);
    const isOther =
      isRecordAt(viewOf(head), 0, offset) &&
      head.some((byte, at) => byte !== 0 && byte !== LOST_BYTE && byte !== copy[at]);
    if (isOther || offset + sizeAt(viewOf(copy), 0) > (after[0]?.offset ?? writtenEnd)) {
      return after;
    }
    const fileBefore = Math.max(minOffset, segments.startFor(offset) - 1);
    const before = this.#damage.findBefore(offset) ?? this.#damage.findBefore(fileBefore);
    return [...after, ...witness(before)];
  }

  /** Compares what identifies a record: its seal, and its first fields (checksum and times). */
  #resembles(copy: Buffer, offset: number): boolean {
    const own = this.#parts.log.segments.salvage(offset, copy.length);
    const view = viewOf(copy);
    const isSame = (from: number, end?: number): boolean =>
      own.subarray(from, end).equals(copy.subarray(from, end));
    const isSealed = this.#record.read(copy, view, 0, copy.length) > 0 && this.#record.isSealed;
    return (
      (isSealed && isSame(-SEAL_BYTES)) ||
      isSame(0, headerBytesAt(view, 0) + RECORD.storeHost) ||
      copy.filter((byte, at) => byte !== own[at]).length <= CHANGED_BYTES_MAX
    );
  }

  #noteFailure(from: number): void {
    const { log, logger } = this.#parts;
    if (this.#findFailureEnd(from) !== undefined) return;
    const end = this.#damage.findAfter(from, log.writtenEnd)?.logOffset ?? log.writtenEnd;
    this.#failures.set(from, end);
    const file = log.segments.pathOf(log.segments.startFor(from));
    logger.error('The commit log is damaged, and cannot be repaired', { file, from, end });
  }

  #isDamaged(offset: number): boolean {
    return this.#isInLog(offset, 1) && this.#damage.findEnd(offset) === undefined;
  }

  #isValid(bytes: Buffer, offset: number): boolean {
    if (!this.#isInLog(offset, bytes.length)) return false;
    const record = this.#record;
    const view = viewOf(bytes);
    const size = record.read(bytes, view, 0, bytes.length);
    const { fileBytes } = this.#parts.log.segments;
    const left = fileBytes - (offset % fileBytes);
    if (size === BLANK) return sizeAt(view, 0) === left;
    const fits = size > 0 && size === bytes.length && size < left;
    if (!fits || record.start !== offset || record.isSuspect) return false;
    // Accept another broker's padding only if it covers no record that is intact here.
    const isOthersPadding = isPadding(bytes.subarray(record.headerBytes));
    return !isOthersPadding || this.#damage.findAfter(offset, offset + size) === undefined;
  }

  #isInLog(offset: number, bytes: number): boolean {
    const { minOffset, writtenEnd } = this.#parts.log;
    const end = Math.min(writtenEnd, this.#cutAt);
    return this.source !== undefined && offset >= minOffset && offset + bytes <= end;
  }
}
