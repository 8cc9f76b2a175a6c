/**
 * Watches disk usage. Above one level, files are removed early. Above a second level, messages are
 * refused; the remaining space is a reserve for the records that consumers need to make progress.
 * Messages are also refused after a failed write, until there is space again.
 *
 * The broker's own copies of messages must never take the room that freeing the oldest file needs. So
 * the last part of the reserve, as large as a file, is only for copies of that file's messages. The file
 * then goes, which gives that room back for the next file.
 *
 * A level is a share of the disk, but the free space that it asks for is limited in bytes: see `fillOf`.
 *
 * Log, queues and index may be on different disks. The fullest disk counts, because each message uses
 * space on all three. A log with several folders has room if one folder has room and the current file
 * can grow. If just the current file's disk is full, messages are refused, but no files are removed.
 * Removal might not help, because the oldest files may all be on other disks.
 */

import { countedBytes, type DiskLevels, fillOf } from '../../protocol/mod.ts';
import type { Disk, DiskError, DiskSpace, Log } from '../../runtime/mod.ts';
import type { LogFolders } from '../files/log-folders.ts';
import type { StoreFolders } from '../files/store-files.ts';

/** Above this used share of the disk, the reserve is used up too. */
const RESERVE_END_RATIO = 0.98;
/** The moves of one file may pass the reserve's end, because the file goes next. */
const MOVES_END_RATIO = 0.995;
/** Retries stop here, because each group may retry the same messages, and must still acknowledge. */
const RETRIES_END_RATIO = 0.94;
/** Room for journals and queues while the oldest file is copied. */
const FREEING_MARGIN = 0.015;
/**
 * How far the space for tenants stays below a level of `DiskLevels`. For the log, the margin below
 * `refuseRatio` is larger, to cover the tenants' minimums.
 */
const MARGIN = { usual: 0.03, logToRefusals: 0.08 };

export interface StoreDisk extends DiskSpace {
  readonly folder: string;
  /** Used share of the disk, rounded up to a whole percent as RocketMQ does. */
  readonly usedRatio: number;
  /** The ratio that is compared with the levels. It is lower than `usedRatio` on a large disk. */
  readonly fillRatio: number;
}

/** The disk of each part of the store, and the fullest of them. */
export type StoreDisks = Readonly<Record<keyof StoreFolders | 'fullest', StoreDisk>>;

/** What decides whether a full disk has room for a record that the broker itself writes. */
export interface Copy {
  /** The log offset of the message that the copy replaces; infinite if there is none. */
  readonly originalOffset: number;
  /**
   * `move`: the one copy that ends the wait of its original, such as a delivery. `retry`: other groups
   * may need a copy of the same original. `note`: a small record of progress, without an original.
   */
  readonly purpose: 'move' | 'retry' | 'note';
}

interface Input extends Copy {
  readonly isCopy: boolean;
  readonly topic?: { readonly usesReserve: boolean } | undefined;
}

/** The oldest file, while the disk needs its room. */
export interface FreedFile {
  readonly end: number;
  /** Whether messages wait in it that only a copy or a delivery can take out. */
  readonly awaitsCopies: boolean;
}

interface GuardedLog {
  readonly appendedEnd: number;
  readonly writtenEnd: number;
  readonly segments: { readonly fileBytes: number; readonly starts: readonly number[] };
}

export interface DiskPolicy {
  /** While it is true, no unexpired message is removed, and no compaction fills the disk. */
  readonly sharesDisk?: () => boolean;
}

export class DiskGuard {
  readonly #disk: Disk;
  readonly #log: Log;
  readonly #folders: StoreFolders;
  readonly #spread: LogFolders | undefined;
  levels: DiskLevels;
  #isFull = false;
  #hasFailed = false;
  #ratio = 0;
  #cleaningRatio = 0;
  readonly #policy: DiskPolicy;
  /** It is set once the log is open. */
  log: GuardedLog | undefined;
  freed: FreedFile | undefined;
  /** The fullest disk and the end of the log at the last check. */
  #checked = { countedBytes: 1, freeBytes: 1, appendedEnd: 0 };

  constructor(
    { disk, log }: { disk: Disk; log: Log },
    folders: StoreFolders,
    levels: DiskLevels,
    spread?: LogFolders,
    policy: DiskPolicy = {},
  ) {
    this.#policy = policy;
    this.#spread = spread;
    this.#disk = disk;
    this.#log = log;
    this.#folders = folders;
    this.levels = levels;
  }

  isShared(): boolean {
    return this.#policy.sharesDisk?.() === true;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /** Whether expired messages must go now, even unread ones. */
  get needsRoom(): boolean {
    const { cleanForciblyRatio, cleanRatio } = this.levels;
    return this.#isFull || this.#ratio > Math.min(cleanRatio, cleanForciblyRatio);
  }

  /** Whether records that may use the reserve can be written. */
  get hasRoom(): boolean {
    return !this.#isFull || (!this.#hasFailed && this.#ratio <= RESERVE_END_RATIO);
  }

  /** Whether there is room for this copy; without one, for any copy. */
  takesCopy(copy?: Copy): boolean {
    const { countedBytes, freeBytes, appendedEnd } = this.#checked;
    // One turn can copy much, so count the bytes since the last check too.
    const grownBytes = (this.log?.appendedEnd ?? appendedEnd) - appendedEnd;
    const ratio = 1 - (freeBytes - grownBytes) / countedBytes;
    if (this.#hasFailed) return false;
    if (copy?.purpose === 'note') return this.hasRoom;
    return ratio <= this.#copiesEndRatio || (copy !== undefined && ratio <= this.#endRatioOf(copy));
  }

  takes(input: Input): boolean {
    if (!input.isCopy && !this.#isFull) return true;
    return input.topic?.usesReserve === true ? this.hasRoom : input.isCopy && this.takesCopy(input);
  }

  /** The level for a copy that helps to free the oldest file; otherwise 0. */
  #endRatioOf({ originalOffset, purpose }: Copy): number {
    const { freed } = this;
    if (freed === undefined) {
      // The file must stay for now. Its moves still use only the room that is kept for them.
      const isOfOldest = originalOffset < (this.log?.segments.starts[1] ?? 0);
      return purpose === 'move' && isOfOldest ? RESERVE_END_RATIO - FREEING_MARGIN : 0;
    }
    if (originalOffset >= freed.end) return 0;
    if (purpose === 'move') return MOVES_END_RATIO;
    return freed.awaitsCopies ? 0 : RETRIES_END_RATIO;
  }

  /** Copies that free nothing get at most half of the reserve, and leave room for a whole file. */
  get #copiesEndRatio(): number {
    const { refuseRatio } = this.levels;
    const fileRatio = (this.log?.segments.fileBytes ?? 0) / this.#checked.countedBytes;
    const roomRatio = RESERVE_END_RATIO - fileRatio - FREEING_MARGIN;
    return Math.max(refuseRatio, Math.min((refuseRatio + RESERVE_END_RATIO) / 2, roomRatio));
  }

  /** The `fillRatio` of the fullest disk at the last check. */
  get ratio(): number {
    return this.#ratio;
  }

  /** Like `ratio`, but only for the disks on which removing messages is sure to free space. */
  get cleaningRatio(): number {
    return this.#cleaningRatio;
  }

  measure(): StoreDisks {
    const log = this.#findBlockedLog() ?? this.#measureLog();
    const queues = this.#measure(this.#folders.queues);
    const index = this.#measure(this.#folders.index);
    const fullest = [log, queues, index].reduce((a, b) => (isFuller(b, a) ? b : a));
    return { log, queues, index, fullest };
  }

  /** The used share at which the disk counts as nearly full, a little before sends are refused. */
  get nearlyFullRatio(): number {
    return this.levels.refuseRatio - MARGIN.usual;
  }

  /** The room to divide among tenants: for the log on all its disks, and for queues and index. */
  measureRoom(): Record<'entries' | 'log', DiskSpace> {
    const { index, log, queues } = this.#folders;
    const { cleanForciblyRatio, refuseRatio } = this.levels;
    const level = Math.min(cleanForciblyRatio - MARGIN.usual, refuseRatio - MARGIN.logToRefusals);
    const rooms = (this.#spread?.writable ?? [log]).map((folder) => this.#roomOf(folder, level));
    // Count folders with equal size and free space only once, because they may be on the same disk.
    const disks = [
      ...new Map(rooms.map((one) => [`${one.totalBytes} ${one.freeBytes}`, one])).values(),
    ];
    return {
      log: disks.reduce((a, b) => ({
        totalBytes: a.totalBytes + b.totalBytes,
        freeBytes: Math.max(0, a.freeBytes) + Math.max(0, b.freeBytes),
      })),
      entries: [queues, index]
        .map((folder) => this.#roomOf(folder, this.nearlyFullRatio))
        .reduce((a, b) => (b.freeBytes < a.freeBytes ? b : a)),
    };
  }

  check(): void {
    const { fullest, index, queues } = this.measure();
    const { fillRatio, folder, freeBytes, totalBytes, usedRatio } = fullest;
    this.#checked = {
      countedBytes: countedBytes(totalBytes, this.levels),
      freeBytes,
      appendedEnd: this.log?.appendedEnd ?? 0,
    };
    this.#cleaningRatio = Math.max(this.#measureLog().fillRatio, queues.fillRatio, index.fillRatio);
    this.#ratio = fillRatio;
    this.#hasFailed = false;
    const isFull = fillRatio > this.levels.refuseRatio;
    if (isFull === this.#isFull) return;
    this.#isFull = isFull;
    const facts = { folder, ratio: usedRatio, refuseRatio: this.levels.refuseRatio };
    if (isFull) this.#log.warn('Disk is full: messages are refused', facts);
    else this.#log.info('Disk has space again: messages are accepted', facts);
  }

  /** Call it when a write has failed. Messages are refused until a check finds space. */
  onFailure(error: DiskError): void {
    if (!this.#isFull) {
      this.#log.error('Cannot write to the store: messages are refused', { error });
    }
    this.#isFull = true;
    this.#hasFailed = true;
  }

  #roomOf(folder: string, level: number): DiskSpace {
    const { freeBytes, totalBytes } = this.#measure(folder);
    return {
      totalBytes,
      freeBytes: freeBytes - (1 - level) * countedBytes(totalBytes, this.levels),
    };
  }

  #measureLog(): StoreDisk {
    if (this.#spread === undefined) return this.#measure(this.#folders.log);
    const writable = this.#spread.writable.map((folder) => this.#measure(folder));
    return writable.reduce((a, b) => (isFuller(a, b) ? b : a));
  }

  /** The disk of the current log file, if that disk has no room for the rest of the file. */
  #findBlockedLog(): StoreDisk | undefined {
    const written = this.log && this.#spread?.findCurrentFile(this.log.writtenEnd);
    if (written === undefined) return undefined;
    const disk = this.#measure(written.folder);
    const isBlocked = disk.fillRatio > RESERVE_END_RATIO && disk.freeBytes < written.leftBytes;
    return isBlocked ? disk : undefined;
  }

  #measure(folder: string): StoreDisk {
    let there = folder;
    while (there !== '' && !this.#disk.exists(there)) {
      there = there.slice(0, there.lastIndexOf('/'));
    }
    const space = this.#disk.space(there || '/');
    const { totalBytes, freeBytes } = space;
    const usedRatio =
      totalBytes === 0 ? 1 : Math.ceil((100 * (totalBytes - freeBytes)) / totalBytes) / 100;
    return { folder, totalBytes, freeBytes, usedRatio, fillRatio: fillOf(space, this.levels) };
  }
}

function isFuller(one: StoreDisk, other: StoreDisk): boolean {
  return (one.fillRatio - other.fillRatio || one.usedRatio - other.usedRatio) > 0;
}
