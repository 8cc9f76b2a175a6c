/**
 * Removes expired data: first the oldest files of the log, then the parts of queues and index that
 * point to them.
 *
 * A file has expired when its last message is older than the retention time. This is judged by the
 * store time of the next file's first message. (RocketMQ uses the file's modification time, which
 * changes when the store is copied.) The file being written is never removed.
 *
 * A file stays while a hold needs it (`holds.ts`). If the disk fills up, the oldest file is proposed
 * for removal before it has expired, one file in each pass.
 *
 * A pass only proposes what to remove. The store does not know who has read a file, so its owner
 * decides (`reviewRemoval`).
 *
 * If the disk refuses a removal, this is logged and counted, and the next pass tries again. Other
 * queues and new messages are not affected.
 */
import {
  type Clock,
  changeState,
  DiskError,
  type DiskSpace,
  type FileRange,
  type Log,
  SampledWarning,
  type Timer,
} from '../../runtime/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import { StoreError } from '../files/store-error.ts';
import type { MessageIndex } from '../index/message-index.ts';
import type { CommitLog } from '../log/commit-log.ts';
import type { ExpiryClock } from '../log/expiry-clock.ts';
import type { TruncationArchive } from '../log/truncation-archive.ts';
import type { Extents } from '../queues/extents.ts';
import type { QueuePlace, Queues } from '../queues/queues.ts';
import type { DiskGuard } from './disk-guard.ts';
import { Holds, type RetentionHold } from './holds.ts';
import type { LogStart } from './log-start.ts';

const HOUR_MS = 3_600_000;
/** Number of queues to update in one turn of the event loop. */
const SLICE_QUEUES = 8;
const SLICE_DELAY_MS = 1;
const FILES_MAX = 10;
const ENDS_MAX = 32;
const EARLY =
  'The disk fills up: the oldest file of the log is removed before its retention time has ended. To keep messages for that time, enlarge the disk';

type Step = QueuePlace | FileRange[];

export interface RetentionOptions {
  readonly reservedHours: number;
  /** Hours of the day, in local time, at which expired files are removed. */
  readonly deleteHours: readonly number[];
  readonly mayCleanForcibly: boolean;
}

/** How much of the log's beginning could be removed. */
export interface RemovalProposal {
  /** The files before this offset have expired, and no hold needs them. */
  readonly expiredEnd: number;
  /** The files before this offset should be removed because the disk is filling up; otherwise 0. */
  readonly forcedEnd: number;
  /** Whether the file before `forcedEnd` has not expired. */
  readonly isEarly: boolean;
  /** Set if the disk is above `cleanRatio`, or if an administrator has asked for this pass. */
  readonly urge: 'disk' | 'request' | undefined;
}

/** The state of the oldest file of the log. */
export interface OldestFile {
  readonly end: number;
  readonly hasExpired: boolean;
  /** The holds that keep the file even on a full disk. */
  readonly holds: readonly RetentionHold[];
}

export interface Outlook {
  /** When the log before `end` expires, oldest first. The time is negative if it has expired. */
  readonly expiries: readonly { readonly end: number; readonly inMs: number }[];
  readonly fileBytes: number;
  readonly retentionMs: number;
  /** The log from this offset on has a longer retention time. */
  readonly unexpiredFrom: number;
  /** The log from this offset on is needed by a hold that cannot move on. */
  readonly stuckFrom: number;
  readonly needsRoom: boolean;
}

/** Who keeps the oldest file of the log, even on a full disk. */
export interface Blocker {
  /** `group`, `topic`, `retention time`, or the name of a hold. */
  readonly holder: string;
  readonly group?: string;
  readonly topic?: string;
  /** The same in words, for operators. */
  readonly text: string;
  /** The words for senders, who may have no right to know the names. */
  readonly textForSenders: string;
}

const NOTHING: RemovalProposal = { expiredEnd: 0, forcedEnd: 0, isEarly: false, urge: undefined };

export interface RetentionParts {
  readonly repair: { readonly log: { storeTimeOf(offset: number): number | undefined } };
  readonly expiry: ExpiryClock;
  readonly logStart: LogStart;
  readonly clock: Clock;
  readonly logger: Log;
  readonly log: CommitLog;
  readonly queues: Queues;
  readonly cold: ColdFiles;
  readonly index: MessageIndex | undefined;
  readonly extents: Extents;
  readonly guard: DiskGuard;
  readonly compaction: { readonly neededFrom: number };
  readonly truncationArchive: TruncationArchive;
  readonly lostFiles: { heldFrom(): number };
  /** The log from this offset on must always stay, because dispatch or recovery needs it. */
  readonly keepFrom: () => number;
  readonly policy: RemovalPolicy | undefined;
  /** Called after files were removed. */
  readonly onRemoved: () => void;
}

export interface RemovalPolicy {
  /** Called in each pass. If it is absent, everything that is proposed is removed. */
  readonly reviewRemoval?: (proposal: RemovalProposal) => void;
}

export class Retention {
  readonly #parts: RetentionParts;
  readonly #holds = new Holds();
  /** The hold that keeps the oldest file although the file has expired. */
  #keptFor: RetentionHold | undefined;
  options: RetentionOptions;
  /** The owner of the store sets it. */
  blocker: Blocker | undefined;
  /** Number of files that were removed before they had expired, since the store was opened. */
  earlyRemovals = 0;
  readonly #early: SampledWarning;
  #isStopped = false;
  #isCorrecting = false;
  /** Whether the current pass over the queues had a failure. If so, the pass is repeated. */
  #hasFailed = false;
  #timer: Timer | undefined;
  #failures = 0;
  /** The start of the log that queues and index were last updated for. */
  #corrected: number;

  constructor(parts: RetentionParts, options: RetentionOptions) {
    this.#parts = parts;
    this.options = options;
    this.#early = new SampledWarning({ clock: parts.clock, log: parts.logger }, EARLY);
    this.#corrected = parts.log.minOffset;
  }

  get failures(): number {
    return this.#failures;
  }

  get isShared(): boolean {
    return this.#parts.guard.isShared();
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  addHold(hold: RetentionHold): void {
    this.#holds.add(hold);
  }

  /** Makes one pass. If an administrator has requested it, expired files are removed at any hour. */
  run(isRequested = false): void {
    const { guard, log } = this.#parts;
    const isAbove = guard.needsRoom;
    // The disk's figures still include the files that are being deleted, so wait for new figures.
    const isUrgent = isAbove && !log.segments.remover.isBusy;
    const urge = isRequested ? 'request' : isUrgent ? 'disk' : undefined;
    const isTime = isRequested || isAbove || this.#isHour();
    const proposal = (isTime ? this.#attempt(() => this.#propose(urge)) : undefined) ?? NOTHING;
    const { expiredEnd, forcedEnd } = proposal;
    const review = this.#parts.policy?.reviewRemoval;
    if (review === undefined) this.removeBefore(Math.max(expiredEnd, forcedEnd), forcedEnd > 0);
    else review(proposal);
  }

  /** Undefined if the log has only the file that is being written, or after a disk error. */
  findOldest(): OldestFile | undefined {
    const { log } = this.#parts;
    const [, end = Number.POSITIVE_INFINITY] = log.segments.starts;
    if (this.#isStopped || end >= log.writtenEnd) return undefined;
    return this.#attempt(() => ({
      end,
      hasExpired: this.#hasExpired(end) && end <= this.#holds.findUnexpiredStart(),
      holds: this.#holds.listFirm(end),
    }));
  }

  /** What keeps the log from now on. It reads the store times of at most `ENDS_MAX` files. */
  lookAhead(): Outlook {
    const { guard, log, repair } = this.#parts;
    const { cutoffMs } = this;
    const ends = log.segments.starts.slice(1).filter((end) => end < log.writtenEnd);
    const step = Math.ceil(ends.length / ENDS_MAX);
    const expiries = ends
      .filter((_, index) => index % step === 0)
      .flatMap((end) => {
        const finishedMs = repair.log.storeTimeOf(end);
        return finishedMs === undefined ? [] : [{ end, inMs: finishedMs - cutoffMs }];
      });
    return {
      expiries,
      fileBytes: log.segments.fileBytes,
      retentionMs: this.options.reservedHours * HOUR_MS,
      unexpiredFrom: this.#holds.findUnexpiredStart(),
      stuckFrom: this.#holds.findStuckStart(),
      needsRoom: guard.needsRoom,
    };
  }

  /** Asks the holds of the oldest file to move on. Without a file, that request ends. */
  release(file: OldestFile | undefined): void {
    const { end = 0, holds = [] } = file ?? {};
    this.#parts.guard.freed = file && { end, awaitsCopies: holds.some((it) => it.endsByItself) };
    for (const hold of holds) this.#attempt(() => hold.release?.(end));
  }

  /** Removes some files before `end`, but no held file. With `isForcible`, only firm holds count. */
  removeBefore(end: number, isForcible = false): void {
    if (this.#isStopped) return;
    changeState(() => {
      this.#attempt(() => this.#removeFiles(end, isForcible));
      this.#correctQueues();
    });
  }

  /**
   * The disk space that is available to tenants for data after `logEnd`. It includes expired files,
   * which are removed when their space is needed. Throws `DiskError`.
   */
  measureRoom(): { entries: DiskSpace; log: DiskSpace; logEnd: number } {
    const { compaction, guard, index, log } = this.#parts;
    const room = guard.measureRoom();
    const isCleaningLate = guard.measure().fullest.fillRatio > guard.nearlyFullRatio;
    const expiredBytes = isCleaningLate ? 0 : this.#findExpiredEnd() - log.minOffset;
    const uncopiedBytes = Math.max(
      0,
      log.writtenEnd - Math.max(compaction.neededFrom, log.minOffset),
    );
    const change = expiredBytes - (index?.waitingBytes ?? 0);
    return {
      entries: { ...room.entries, freeBytes: room.entries.freeBytes + change },
      log: { ...room.log, freeBytes: room.log.freeBytes + change - uncopiedBytes },
      logEnd: log.writtenEnd,
    };
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #findExpiredEnd(): number {
    const { keepFrom, log } = this.#parts;
    const { starts } = log.segments;
    let low = 0;
    let high = starts.length - 1;
    let neededFrom: number | undefined;
    // Check the first file first, because usually not even that file has expired.
    for (let next = 1; low < high; next = Math.ceil((low + high) / 2)) {
      const end = starts[next] as number;
      const hasExpired = end < log.writtenEnd && end <= keepFrom() && this.#hasExpired(end);
      if (hasExpired && end <= (neededFrom ??= this.#holds.findBoundedStart())) low = next;
      else high = next - 1;
    }
    return starts[low] ?? log.minOffset;
  }

  #propose(urge: RemovalProposal['urge']): RemovalProposal | undefined {
    const { guard, log } = this.#parts;
    const { cleanForciblyRatio, refuseRatio } = guard.levels;
    const isTight =
      urge !== undefined && guard.cleaningRatio > Math.min(cleanForciblyRatio, refuseRatio);
    const isForcible = isTight && this.options.mayCleanForcibly;
    const removed = this.#attempt(() => this.#removeArchived(isForcible)) ?? 0;
    // Archived parts of the log were removed first. If that freed space, remove no messages yet.
    if (isForcible && removed > 0) return undefined;
    const expiredEnd = this.#findEnd((next) => this.#hasExpired(next) && !this.#isKept(next));
    if (!isTight) return { expiredEnd, forcedEnd: 0, isEarly: false, urge };
    const unexpiredStart = this.#holds.findUnexpiredStart();
    const overEnd = this.#findEnd((next) => next <= unexpiredStart && this.#hasExpired(next));
    const isEarly = overEnd === log.segments.start && isForcible && !guard.isShared();
    const forcedEnd = isEarly ? this.#findEnd((next) => next === log.segments.starts[1]) : overEnd;
    return { expiredEnd, forcedEnd: forcedEnd > log.minOffset ? forcedEnd : 0, isEarly, urge };
  }

  #removeArchived(isForcible: boolean): number {
    const { truncationArchive, log, logger } = this.#parts;
    const before = isForcible ? Number.POSITIVE_INFINITY : this.cutoffMs;
    const removed = truncationArchive.removeBefore(before, log.segments.remover);
    if (removed > 0) logger.info('Removed old parts that were cut off the log', { removed });
    return removed;
  }

  #removeFiles(limit: number, isForcible: boolean): void {
    const { extents, log, logger, logStart } = this.#parts;
    if (limit <= log.minOffset) return;
    const end = this.#findEnd((next) => next <= limit && (isForcible || !this.#isKept(next)));
    if (end <= log.segments.start) return;
    if (!this.#hasExpired(end)) this.#noteEarly(end);
    let removed = 0;
    try {
      while (log.segments.start < end) {
        logStart.note(end);
        // Go on even if this write fails, because the removal may be what makes room.
        this.#attempt(() => extents.noteLogStart(log.minOffset + log.segments.fileBytes));
        log.segments.removeFirst();
        removed++;
      }
    } finally {
      if (removed > 0) {
        const facts = { files: removed, minOffset: log.minOffset, isForcible };
        logger.info('Removed the oldest files of the log', facts);
        this.#parts.onRemoved();
      }
    }
  }

  #noteEarly(end: number): void {
    const { guard, log } = this.#parts;
    if (guard.cleaningRatio <= guard.levels.cleanForciblyRatio) return;
    this.earlyRemovals += log.segments.starts.indexOf(end);
    this.#early.raise({ before: end, ratio: guard.ratio });
  }

  /** The end of the oldest files that may be removed. `mayGo` gets each file's end, and decides. */
  #findEnd(mayGo: (next: number) => boolean): number {
    const { keepFrom, log, lostFiles } = this.#parts;
    const firmStart = this.#holds.findFirmStart();
    const limit = Math.min(keepFrom(), lostFiles.heldFrom(), log.flushedEnd, firmStart);
    let end = log.segments.start;
    for (const next of log.segments.starts.slice(1, 1 + FILES_MAX)) {
      if (next >= log.writtenEnd || !mayGo(next) || next > limit) break;
      end = next;
    }
    return end;
  }

  /** Whether all messages before `next`, the start of a file, are old enough. */
  #hasExpired(next: number): boolean {
    const finishedMs = this.#parts.repair.log.storeTimeOf(next);
    if (finishedMs === undefined) return false;
    return finishedMs <= this.cutoffMs;
  }

  /** Messages that were stored up to this time have expired. */
  get cutoffMs(): number {
    return this.#parts.expiry.cutoffMs(this.options.reservedHours * HOUR_MS);
  }

  /** Returns whether a hold keeps the file that ends at `next`, and logs the hold. */
  #isKept(next: number): boolean {
    const hold = this.#holds.findAny(next);
    if (hold !== undefined && hold !== this.#keptFor) {
      const facts = { neededBy: hold.name, before: next };
      this.#parts.logger.info('Expired messages stay, because they are still needed', facts);
    }
    this.#keptFor = hold;
    return hold !== undefined;
  }

  #isHour(): boolean {
    const hour = new Date(this.#parts.clock.wallMs()).getHours();
    return this.options.deleteHours.includes(hour);
  }

  /** Updates queues and index for the new start of the log, some queues at a time. */
  #correctQueues(): void {
    const { extents, index, log, queues } = this.#parts;
    if (this.#isCorrecting || log.minOffset === this.#corrected) return;
    const target = log.minOffset;
    queues.logMin = target;
    this.#isCorrecting = true;
    this.#hasFailed = false;
    this.#attempt(() => index?.removeExpired(target));
    this.#attempt(() => extents.noteRemoved(target, index?.fileCount ?? 0));
    this.#correctSome(queues.placesWithRanges(), target);
  }

  #correctSome(rest: Generator<Step>, target: number): void {
    const goOn = (): void => this.#correctSome(rest, target);
    for (let count = 0; count < SLICE_QUEUES; count++) {
      // `step` is also undefined if a disk error has ended the iteration.
      const step = this.#attempt(() => rest.next().value as Step | undefined);
      if (step === undefined) {
        this.#isCorrecting = false;
        if (!this.#hasFailed) this.#corrected = target;
        return;
      }
      const isWaiting = Array.isArray(step)
        ? this.#parts.cold.loads(step, goOn)
        : this.#correctsLater(step, target, goOn);
      if (isWaiting) return;
    }
    this.#timer = this.#parts.clock.after(SLICE_DELAY_MS, goOn);
  }

  /**
   * Updates a queue for the new start of the log. Returns true if its entries must be loaded first;
   * `done` is then called after the update.
   */
  #correctsLater(place: QueuePlace, target: number, done: () => void): boolean {
    const { topic, queueId } = place;
    const read = (): void => {
      if (!topic.isRemoved) topic.queue(queueId).correctMin(target);
    };
    const correct = (): void => {
      if (!topic.isRemoved) this.#attempt(() => this.#correct(place, target));
    };
    if (topic.isRemoved || this.#attempt(() => topic.queue(queueId)) === undefined) return false;
    const isWaiting = this.#parts.cold.delays(read, () => {
      correct();
      done();
    });
    if (!isWaiting) correct();
    return isWaiting;
  }

  #correct({ topic, queueId }: QueuePlace, target: number): void {
    const queue = topic.queue(queueId);
    queue.removeExpired(target);
    this.#parts.extents.noteStart(queue);
  }

  /** Returns the result of `action`, or undefined after a disk error. The next pass tries again. */
  #attempt<T>(action: () => T): T | undefined {
    try {
      return action();
    } catch (error) {
      // A queue whose files cannot be opened must not stop the others.
      if (!(error instanceof DiskError || error instanceof StoreError)) throw error;
      this.#hasFailed = true;
      this.#failures++;
      this.#parts.logger.warn('Cannot remove expired files: the next pass tries again', {
        error,
      });
      return undefined;
    }
  }
}
