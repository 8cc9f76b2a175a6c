/**
 * The compacted files of one queue, kept consistent with the queue's messages in the log. Invariants:
 * - The files contain only messages that were flushed in the log.
 * - `copiedEnd` is at most the end of the queue.
 * - `copiedEnd` is at least the offset of the first message in the log, unless `lacksKeys` is set.
 * - At most one job changes the files. Any other change cancels that job first.
 */
import { assert, DiskError, type Log } from '../../runtime/mod.ts';
import { StoreError } from '../files/store-error.ts';
import { RecordReader } from '../log/record-reader.ts';
import { type ConsumeQueue, firstFrom, searchQueue } from '../queues/consume-queue.ts';
import type { Extents } from '../queues/extents.ts';
import type { DiskGuard } from '../retention/disk-guard.ts';
import { FilePairs, type PairsParts } from './file-pairs.ts';
import { KeptRecord } from './kept-record.ts';
import type { LogSource } from './log-source.ts';
import type { MovedKeys } from './moved-keys.ts';
import { type PairSizes, PairWriter } from './pair-writer.ts';
import { NEW_STATE, QueueFolders, type QueueState, removeCompacted } from './queue-folders.ts';
import { endOf, offsetOf, rewrite, type TombstoneReaders } from './rewrite.ts';
import { salvage } from './salvage.ts';
import { type Job, runNow, type Work, whenLoaded } from './work.ts';

/** Share of the disk that new compacted files must leave free for the log. */
const FREE_RATIO_MIN = 0.02;

export interface QueueParts extends PairsParts {
  readonly root: string;
  readonly logger: Log;
  readonly extents: Extents;
  readonly guard: DiskGuard;
  readonly source: LogSource;
  readonly sizes: PairSizes;
  readonly tableBytesMax: number;
  readonly onLack: () => void;
  readonly findReaders: (queue: ConsumeQueue) => TombstoneReaders;
  readonly findMovedKeys: (topic: string) => MovedKeys | undefined;
}

export type WriteRecords = (records: readonly Buffer[]) => Work;
/** Writes the records of new files, and returns their state. */
type Fill = (write: WriteRecords) => Work<QueueState>;

export class CompactedQueue {
  readonly queue: ConsumeQueue;
  job: Job | undefined;
  /** Whether other brokers were asked for the queue's missing messages, but could not supply them. */
  isLackAccepted = false;
  readonly #parts: QueueParts;
  readonly #path: string;
  readonly #folders: QueueFolders;
  readonly #pairs: FilePairs;
  #state = NEW_STATE;
  /** `torn` means that a change was interrupted, so the files must be loaded again. */
  #knowledge: 'none' | 'torn' | 'loaded';
  /** The log's start offset when the queue's `minOffset` was last known to be exact. */
  #logMin = -1;

  constructor(parts: QueueParts, queue: ConsumeQueue, wasCrash: boolean) {
    this.#parts = parts;
    this.queue = queue;
    this.#path = `${queue.topic.name}/${queue.queueId}`;
    this.#folders = new QueueFolders(parts, parts.root, this.#path);
    this.#pairs = new FilePairs(parts, this.#folders.live);
    this.#knowledge = wasCrash ? 'torn' : 'none';
  }

  /** Loads the state if needed. This getter, and every member that uses it, may throw `DiskError`. */
  get state(): QueueState {
    if (this.#knowledge !== 'loaded') this.#load();
    // The messages of a deleted topic need no copy.
    const { firstOffset: copiedEnd } = this.queue;
    if (this.#state.copiedEnd < copiedEnd) this.#state = { ...this.#state, copiedEnd };
    return this.#state;
  }

  /** Whether reads of messages that have left the log must wait for a copy from another broker. */
  get awaitsCopy(): boolean {
    return this.state.lacksKeys && !this.isLackAccepted && this.#parts.log.segments.hasCopies;
  }

  get moved(): MovedKeys | undefined {
    return this.#parts.findMovedKeys(this.queue.topic.name);
  }

  get bytes(): number {
    return this.#pairs.all.reduce((sum, { usedBytes }) => sum + usedBytes, 0);
  }

  /** The first queue offset still in the log. The result may be too low if an entry is damaged. */
  get logStart(): number {
    const { queue } = this;
    const { minOffset } = this.#parts.log;
    if (this.#logMin === minOffset) return queue.minOffset;
    queue.correctMin(minOffset);
    if (this.#isInLog(queue.minOffset)) this.#logMin = minOffset;
    return queue.minOffset;
  }

  /** Like `logStart`, but never too low. The files must keep all records before this offset. */
  get #sureLogStart(): number {
    const { logStart, queue } = this;
    if (this.#isInLog(logStart)) return logStart;
    return searchQueue(logStart, queue.maxOffset, (offset) => !this.#isInLog(offset));
  }

  #isInLog(offset: number): boolean {
    const { queue } = this;
    const { minOffset } = this.#parts.log;
    return minOffset === 0 || offset >= queue.maxOffset || queue.logOffsetOf(offset) >= minOffset;
  }

  /** The log offset of the first message that is not in the files; infinite if there is none. */
  get neededFrom(): number {
    const { queue, state } = this;
    const first = Math.max(state.isDamaged ? 0 : state.copiedEnd, this.logStart);
    return first < queue.maxOffset ? queue.logOffsetOf(first) : Number.POSITIVE_INFINITY;
  }

  /** Whether a move has ended whose old messages are all in the files, and may still take room there. */
  get #needsSweep(): boolean {
    const { moved, queue, state } = this;
    if (moved === undefined || moved.version <= (state.sweptVersion ?? 0)) return false;
    const end = moved.endOf(queue.queueId);
    return this.#pairs.end > 0 && end > queue.firstOffset && end <= state.copiedEnd;
  }

  /** Whether to compact: after a move, if a third of the bytes are new, or if new ones have left the log. */
  get isDue(): boolean {
    const { cleanEnd, isDamaged } = this.state;
    if (isDamaged) return false;
    if (this.#needsSweep) return true;
    if (cleanEnd >= this.#pairs.end) return false;
    const dirtyBytes = this.#attempt(() => this.#pairs.measureFrom(cleanEnd).bytes) ?? 0;
    return dirtyBytes > 0 && (3 * dirtyBytes >= this.bytes || cleanEnd < this.logStart);
  }

  /** Reads some records from `from` on. Returns none at the end, and undefined if files are damaged. */
  read(from: number, recordsMax?: number): Buffer[] | undefined {
    if (this.state.isDamaged) return undefined;
    return this.#attempt(() => this.#pairs.read(from, recordsMax));
  }

  /** Makes files and queue consistent at startup: after a crash, a restore or a run of RocketMQ. */
  open(hasRocketmqCrashed: boolean): void {
    if (hasRocketmqCrashed) this.#save({ isDamaged: true });
    const { queue } = this;
    const isUnknown = queue.nextOffset === 0 && this.#parts.log.minOffset > 0;
    if (isUnknown && this.state.isDamaged) runNow(this.#parts.files.disk, this.repair(Infinity));
    const { state } = this;
    const isAhead = state.copiedEnd > queue.nextOffset && this.#hasLeftLog;
    // If the log has no message of this queue, take the queue's end from the files.
    if (isAhead && this.#parts.log.minOffset > 0) this.restartAt(state.copiedEnd);
    else this.followCut();
    if (!this.#matchesLog()) this.remove();
  }

  /** Cuts the files to match the queue. Call it after cutting the queue and before cutting the log. */
  followCut(): void {
    this.job?.cancel();
    const { copiedEnd, reliedEnd } = this.state;
    const end = this.queue.nextOffset;
    if (copiedEnd <= end) return;
    if (reliedEnd > end) this.#copyAgain('messages that had replaced others were cut off the log');
    else this.#cutTo(end);
  }

  remove(): void {
    this.job?.cancel();
    this.#knowledge = 'none';
    removeCompacted(this.#parts, this.#parts.root, this.#path);
  }

  /** Copies new messages from the log to the files, as far as the log is on disk. */
  *copy(): Work {
    const { queue } = this;
    const { files, log, sizes, source } = this.#parts;
    if (this.state.isDamaged) return;
    const logStart = yield* whenLoaded(() => this.logStart);
    if (this.#state.copiedEnd < logStart) {
      this.#noteLack('they had left the log before they were copied', { copiedEnd: logStart });
    }
    let next = this.#state.copiedEnd;
    const end = yield* whenLoaded(() => firstFrom(queue, next, log.flushedEnd));
    if (next >= end) return;
    const writer = new PairWriter(files, this.#pairs, sizes);
    let isWhole = false;
    try {
      while (next < end) {
        const fetched = yield* source.fetch(queue, next, end);
        if (fetched === undefined) break;
        yield* writer.add(fetched.records);
        next = fetched.next;
      }
      yield* writer.commit();
      isWhole = true;
    } finally {
      if (!isWhole) this.#knowledge = 'torn';
    }
    if (next > Math.max(writer.end, this.#state.copiedEnd)) this.#save({ copiedEnd: next });
    else this.#state = { ...this.#state, copiedEnd: next };
  }

  /** Compacts the files. This takes several passes if the keys do not fit into the table. */
  *compact(): Work {
    const { findReaders, guard, tableBytesMax } = this.#parts;
    const freeRatio = guard.isShared() ? 1 - guard.nearlyFullRatio : FREE_RATIO_MIN;
    const pairs = this.#pairs;
    try {
      while (!this.state.isDamaged && (this.#state.cleanEnd < pairs.end || this.#needsSweep)) {
        const { logStart, moved, state } = this;
        const sweptVersion = this.#needsSweep ? moved?.version : state.sweptVersion;
        const sweeps = (sweptVersion ?? 0) >= (moved?.version ?? 0);
        const readers = findReaders(this.queue);
        const plan = { pairs, logStart, readers, needsRoom: guard.needsRoom, tableBytesMax };
        yield* this.#replace(freeRatio, function* (write) {
          const cleanEnd = yield* rewrite({ ...state, ...plan, moved, sweeps, write });
          const reliedEnd = Math.max(state.reliedEnd, cleanEnd);
          return { ...state, cleanEnd, reliedEnd, sweptVersion };
        });
        readers.onRemoved();
      }
    } catch (error) {
      this.#noteDamage(error);
    }
  }

  /** Rebuilds damaged files. From `logStart` on, the messages are copied from the log again. */
  *repair(logStart: number = this.#sureLogStart): Work {
    const parts = this.#parts;
    const { queue, state } = this;
    const folders = this.#folders.live;
    const knownEnd = this.#pairs.end;
    let isLoss = false as boolean;
    const isExpired = (record: Buffer): boolean => offsetOf(record) < logStart;
    yield* this.#replace(FREE_RATIO_MIN, function* (write) {
      let foundEnd = 0;
      const lostFrom = yield* salvage(parts, folders, (records) => {
        if (records.length > 0) foundEnd = endOf(records);
        return write(records.filter(isExpired));
      });
      isLoss = Math.min(lostFrom, foundEnd < knownEnd ? foundEnd : Infinity) < logStart;
      const copiedEnd = Math.min(Math.max(state.copiedEnd, foundEnd), logStart);
      const lacksKeys = logStart > queue.firstOffset && (state.lacksKeys || isLoss);
      const reliedEnd = Math.min(Math.max(state.reliedEnd, foundEnd), queue.nextOffset);
      return { ...NEW_STATE, copiedEnd, lacksKeys, reliedEnd };
    });
    parts.logger.info('Rebuilt the files of a compacted queue', this.#facts);
    if (isLoss) this.#noteLack('their records are damaged', {});
  }

  /** Replaces the files with the records that `fill` writes, which are from another broker. */
  *receive(fill: Fill, requireWanted: () => void): Work {
    yield* this.#replace(FREE_RATIO_MIN, fill, requireWanted);
    const { copiedEnd } = this.state;
    if (copiedEnd > this.queue.nextOffset) this.restartAt(copiedEnd);
  }

  /** Sets the next offset of a queue with no message in the log. If `end` is 0, removes its files. */
  restartAt(end: number): void {
    const { queue } = this;
    assert(this.#hasLeftLog, 'no message in the log of a queue that jumps');
    this.#parts.extents.note(queue);
    queue.clear(end);
    this.#parts.extents.restart(queue);
  }

  /** Whether the log has no message of this queue. After a power cut, `logStart` may be too low. */
  get #hasLeftLog(): boolean {
    const { lastRecord, maxOffset, nextOffset } = this.queue;
    if (this.logStart === nextOffset) return true;
    return maxOffset === nextOffset && lastRecord < this.#parts.log.minOffset;
  }

  *#replace(freeRatio: number, fill: Fill, requireWanted?: () => void): Work {
    const { files, root, sizes } = this.#parts;
    const folders = this.#folders;
    if (this.#knowledge !== 'loaded') this.#load();
    folders.beginNext();
    const writer = new PairWriter(files, new FilePairs(this.#parts, folders.next), sizes);
    try {
      const state = yield* fill((records) => {
        const { freeBytes, totalBytes } = files.disk.space(root);
        if (freeBytes >= totalBytes * freeRatio) return writer.add(records);
        throw new DiskError('NoSpace', `Cannot write ${folders.next.records}: the disk is full`);
      });
      yield* writer.commit();
      requireWanted?.();
      this.#knowledge = 'none';
      folders.useNext(state);
    } finally {
      folders.settle();
    }
  }

  #load(): void {
    this.#folders.settle();
    const saved = this.#folders.readState();
    let isDamaged = saved.isDamaged ?? false;
    try {
      if (!isDamaged) {
        this.#pairs.load(this.#knowledge === 'torn', (at) => at >= this.#sureLogStart);
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      isDamaged = true;
    }
    const { end } = this.#pairs;
    const state = { ...NEW_STATE, reliedEnd: end, ...saved };
    // Compaction never removes the last record. So if the files are empty although the state has a
    // clean part, someone has removed them by hand.
    const isGone = !isDamaged && end === 0 && state.cleanEnd > 0;
    const copiedEnd = Math.max(state.copiedEnd, end);
    this.#state = isGone ? NEW_STATE : { ...state, copiedEnd, isDamaged };
    this.#knowledge = 'loaded';
  }

  /** Whether the files match the log. They do not if they are from an earlier topic with this name. */
  #matchesLog(): boolean {
    const { end } = this.#pairs;
    if (end <= this.logStart || end > this.queue.maxOffset) return true;
    const [last] = this.read(end - 1, 1) ?? [];
    const timeMs = new RecordReader(this.#parts.log).storeTimeOf(this.queue.logOffsetOf(end - 1));
    if (last === undefined || timeMs === undefined) return true;
    return new KeptRecord().read(last).view.storeTimestamp === timeMs;
  }

  /** Truncates the files to copy from the log again. Messages that were compacted away stay lost. */
  #copyAgain(reason: string): void {
    const logStart = this.#sureLogStart;
    if (logStart > this.queue.firstOffset) this.#noteLack(reason, {});
    this.#cutTo(logStart);
  }

  #cutTo(end: number): void {
    const { cleanEnd, copiedEnd, isDamaged, reliedEnd } = this.state;
    // Save the state first: if a crash leaves the files too long, the next start cuts them again.
    this.#save({ copiedEnd: Math.min(copiedEnd, end), cleanEnd: Math.min(cleanEnd, end) });
    if (!isDamaged) this.#attempt(() => this.#pairs.cutTo(end));
    const rest = this.#pairs.end === 0 ? { cleanEnd: 0 } : {};
    const relied = Math.min(reliedEnd, this.queue.nextOffset);
    this.#save({ ...rest, reliedEnd: relied, sweptVersion: undefined });
  }

  #noteLack(reason: string, changes: Partial<QueueState>): void {
    this.isLackAccepted = false;
    this.#save({ ...changes, lacksKeys: true });
    this.#parts.logger.error('A compacted queue lacks old messages', { ...this.#facts, reason });
    this.#parts.onLack();
  }

  #save(changes: Partial<QueueState>): void {
    const state = { ...this.state, ...changes };
    this.#folders.saveState(state);
    this.#state = state;
  }

  #attempt<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      this.#noteDamage(error);
      return undefined;
    }
  }

  #noteDamage(error: unknown): void {
    if (!(error instanceof StoreError)) throw error;
    this.#parts.logger.warn('The files of a compacted queue are damaged', { error });
    this.#state = { ...this.#state, isDamaged: true };
  }

  get #facts() {
    return { topic: this.queue.topic.name, queueId: this.queue.queueId };
  }
}
