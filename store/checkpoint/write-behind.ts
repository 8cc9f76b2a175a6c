/**
 * Writes the in-memory entries of queues and index, a little at a time. From time to time it makes
 * everything durable and updates the checkpoint. There are two kinds of task:
 *
 * - A "pass" gives the `QueueWriter` all queues that have new entries, and waits until they are
 *   written.
 * - A "round" makes a checkpoint. It takes a snapshot of dispatch (`checkpoint-snapshot.ts`), runs a
 *   pass, writes the index, waits until the log is flushed up to the snapshot, and syncs every changed
 *   file and folder (`dirty-files.ts`). Only then does it save the snapshot in the checkpoint.
 *
 * A round makes some small blocking writes, so it first loads the pages that these writes change.
 *
 * Passes and rounds ignore changes made after their start; otherwise they would never end under load.
 */

import {
  assert,
  type BackgroundDisk,
  type Clock,
  DiskError,
  type FileRange,
  type Timer,
} from '../../runtime/mod.ts';
import { syncOrEnd } from '../files/fatal-sync.ts';
import type { CommitLog } from '../log/commit-log.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import { BATCH_QUEUES } from '../queues/queue-writer.ts';
import {
  type CheckpointSnapshot,
  type SnapshotParts,
  saveSnapshot,
  takeSnapshot,
} from './checkpoint-snapshot.ts';
import { DirtyFiles, type DirtyFilesParts } from './dirty-files.ts';

/** How long new entries stay in memory before they are written. */
const WRITE_DELAY_MS = 200;
/**
 * Pause between two passes or rounds, per changed queue. The pause lets each write have many entries,
 * and limits syncing (0.2 ms of CPU per file) to about a tenth of a core.
 */
const PAUSE_MS_PER_QUEUE = 2;
const SLICE_DELAY_MS = 1;
const POLL_DELAY_MS = 10;
const RETRY_DELAY_MS = 1000;
/** Size of a slice: small enough not to delay messages noticeably. */
const SLICE_QUEUES = 128;
const SLICE_MS = 1;
/** A pass pauses while this many queues wait in the writer. Queues with a full ring then go first. */
const BACKLOG_MAX = 2 * BATCH_QUEUES;
const SLICE_EXTENTS = 256;
const SLICE_INDEX_BYTES = 128 * 1024;
/** A round starts after the log has grown by this many bytes, even before the interval ends. */
const ROUND_BYTES = 256 * 1024 * 1024;
/**
 * With many changed queues, this amount per queue replaces `ROUND_BYTES`. Recovering this much log
 * takes as long as syncing one file.
 */
const ROUND_BYTES_PER_QUEUE = 64 * 1024;
/**
 * Limits for the last round, when the store stops. Syncing this many files takes a few seconds, and so
 * does recovering this many bytes of the log.
 */
const LAST_FILES_MAX = 4096;
const RECOVERED_BYTES_MAX = 1024 * 1024 * 1024;

export interface WriteBehindParts extends SnapshotParts, DirtyFilesParts {
  readonly clock: Clock;
  readonly background: BackgroundDisk;
  readonly log: CommitLog;
  readonly guard: { readonly hasRoom: boolean };
  /** `areOpen`: skipped records are not in their queues yet, so the next start must rescan them. */
  readonly repair: { readonly skipped: { readonly areOpen: boolean } };
  readonly onFailure: (error: DiskError) => void;
}

export class WriteBehind {
  readonly #parts: WriteBehindParts;
  readonly #intervalMs: number;
  readonly #dirtyFiles: DirtyFiles;
  #timer: Timer | undefined;
  #round: CheckpointSnapshot | undefined;
  #roundEndMs: number;
  #pass: ConsumeQueue[] = [];
  /** The pass has ended when the writer has finished this many requests. */
  #passCount = 0;
  #nextPassMs = 0;
  /** The round (its snapshot) for which the pages to be written have already been loaded. */
  #loaded: CheckpointSnapshot | undefined;
  #durable: number;
  /** Rounds follow each other without a pause until a synced checkpoint has this log offset. */
  #wantedEnd = 0;
  #syncedEnd: number;
  /** Checkpoint requests: the total, and the total when the current and last finished round began. */
  readonly #requests = { made: 0, begun: 0, served: 0 };
  /** Whether a round is waiting for a callback from the disk. */
  #isSyncing = false;
  #isStopped = false;

  constructor(parts: WriteBehindParts, intervalMs: number) {
    this.#parts = parts;
    this.#intervalMs = intervalMs;
    this.#dirtyFiles = new DirtyFiles(parts);
    parts.memory.writer.start(parts.onFailure);
    if (parts.index !== undefined) parts.index.mayWait = true;
    this.#roundEndMs = parts.clock.monotonicMs();
    this.#durable = parts.checkpoint.point?.logOffset ?? -1;
    this.#syncedEnd = this.#durable;
  }

  /** Log offset up to which recovery after a crash trusts the files. */
  get durableEnd(): number {
    return this.#durable;
  }

  /** Must be called after messages were dispatched. */
  onDispatched(): void {
    if (this.#timer === undefined && !this.#isSyncing && !this.#isStopped) {
      this.#arm(WRITE_DELAY_MS);
    }
  }

  /** Makes a new checkpoint at `logOffset` or later as soon as possible, also without new messages. */
  requestCheckpoint(logOffset: number): void {
    this.#wantedEnd = logOffset;
    this.#requests.made++;
    if (this.#isSyncing) return;
    this.#timer?.cancel();
    this.#arm(SLICE_DELAY_MS);
  }

  get isCheckpointRequested(): boolean {
    if (this.#requests.served < this.#requests.made) return true;
    // Cap the wanted offset, because the log may have been truncated since the request.
    return Math.max(0, this.#syncedEnd) < Math.min(this.#wantedEnd, this.#parts.log.appendedEnd);
  }

  /** Cancels the current round, because its snapshot has become invalid. */
  dropRound(): void {
    this.#round = undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.#dirtyFiles.stop();
    this.#parts.memory.writer.stop();
    if (this.#parts.index !== undefined) this.#parts.index.mayWait = false;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /**
   * Whether to call `finishNow` when the store stops. With tens of thousands of changed queues, it is
   * better not to: the call takes minutes, and recovering the queues at the next start takes a second.
   */
  get shouldFinish(): boolean {
    const { dispatch, memory, repair } = this.#parts;
    if (repair.skipped.areOpen) return false;
    const queues = this.#pass.length + memory.writer.backlog + dispatch.dirty.length;
    const files = this.#dirtyFiles.count + queues;
    const hasCheckpoint = this.#durable >= 0;
    const isShort = dispatch.end - this.#durable <= RECOVERED_BYTES_MAX;
    return files <= LAST_FILES_MAX || !hasCheckpoint || !isShort;
  }

  finishNow(): void {
    const { checkpoint, dispatch, index, log, memory } = this.#parts;
    this.#beginPass();
    while (this.#pass.length > 0) this.#handOver();
    memory.writer.finishNow();
    while (index?.writeSome(Number.POSITIVE_INFINITY) === false);
    const mark = takeSnapshot(this.#parts);
    if (mark.index !== undefined) index?.writeHeader(mark.index);
    log.syncNow();
    this.#writeExtents();
    this.#dirtyFiles.syncNow();
    this.#save({ ...mark, logOffset: dispatch.end });
    syncOrEnd(() => checkpoint.syncNow());
    this.#syncedEnd = this.#durable;
    this.#requests.served = this.#requests.made;
  }

  /**
   * Updates the number of topics in the checkpoint after a topic was removed. Otherwise a start
   * after a crash would treat its missing queues as damage.
   */
  noteTopicRemoved(): void {
    const { checkpoint, queues } = this.#parts;
    const { point } = checkpoint;
    if (point !== undefined) checkpoint.setPoint({ ...point, topics: queues.countFolders() });
  }

  #arm(delayMs: number): void {
    if (!this.#isStopped) this.#timer = this.#parts.clock.after(delayMs, this.#tick);
  }

  readonly #tick = (): void => {
    this.#timer = undefined;
    try {
      this.#step();
    } catch (error) {
      this.#retry(error);
    }
  };

  /** Tries again later. Nothing is lost: the data to write or sync is still recorded. */
  #retry(error: unknown): void {
    if (!(error instanceof DiskError)) throw error;
    this.#parts.onFailure(error);
    this.#arm(RETRY_DELAY_MS);
  }

  #step(): void {
    const { index, guard } = this.#parts;
    if (index?.catchUp() === false) {
      this.#arm(guard.hasRoom ? SLICE_DELAY_MS : RETRY_DELAY_MS);
      return;
    }
    if (!this.#isInPass && this.#round === undefined) this.#beginDueWork();
    this.#writeSlice();
    if (this.#pass.length > 0) this.#arm(SLICE_DELAY_MS);
    else if (this.#isInPass) this.#arm(POLL_DELAY_MS);
    else if (this.#round !== undefined) this.#continueRound(this.#round);
    else if (this.#hasWork) this.#arm(WRITE_DELAY_MS);
  }

  get #hasWork(): boolean {
    const { made, served } = this.#requests;
    return this.#parts.dispatch.end !== this.#durable || served < made;
  }

  #beginDueWork(): void {
    const beginsRound = this.#isRoundDue;
    if (beginsRound || this.#parts.clock.monotonicMs() >= this.#nextPassMs) this.#beginPass();
    if (!beginsRound) return;
    this.#round = takeSnapshot(this.#parts);
    this.#requests.begun = this.#requests.made;
  }

  get #isInPass(): boolean {
    return this.#pass.length > 0 || this.#parts.memory.writer.finishedCount < this.#passCount;
  }

  get #isRoundDue(): boolean {
    const { clock, dispatch, repair } = this.#parts;
    if (repair.skipped.areOpen) return false;
    const newBytes = dispatch.end - this.#durable;
    const dueBytes = Math.max(ROUND_BYTES, ROUND_BYTES_PER_QUEUE * dispatch.dirty.length);
    const dueMs = Math.max(this.#roundEndMs + this.#intervalMs, this.#nextPassMs);
    const isTime = this.isCheckpointRequested || clock.monotonicMs() >= dueMs;
    return newBytes >= dueBytes || (this.#hasWork && isTime);
  }

  #beginPass(): void {
    const { clock, dispatch } = this.#parts;
    this.#pass = this.#pass.concat(dispatch.dirty.splice(0));
    this.#nextPassMs = clock.monotonicMs() + PAUSE_MS_PER_QUEUE * this.#pass.length;
  }

  #writeSlice(): void {
    const { clock, memory } = this.#parts;
    const endMs = clock.monotonicMs() + SLICE_MS;
    for (let count = 0; count < SLICE_QUEUES && this.#pass.length > 0; count++) {
      if (memory.writer.backlog >= BACKLOG_MAX || clock.monotonicMs() > endMs) return;
      this.#handOver();
    }
  }

  #handOver(): void {
    const queue = this.#pass.at(-1) as ConsumeQueue;
    if (!queue.isRemoved) queue.writeSoon();
    queue.isDirty = false;
    this.#pass.pop();
    this.#passCount = this.#parts.memory.writer.requestedCount;
  }

  #load(ranges: readonly FileRange[], done: () => void): void {
    this.#isSyncing = true;
    this.#parts.background.load(ranges, () => {
      if (!this.#isStopped) done();
    });
  }

  #continueRound(mark: CheckpointSnapshot): void {
    const { extents, index, log } = this.#parts;
    if (!extents.recordSome(SLICE_EXTENTS)) {
      this.#arm(SLICE_DELAY_MS);
      return;
    }
    if (this.#loaded !== mark) {
      this.#loaded = mark;
      this.#load([...extents.listRanges(), ...(index?.listRanges() ?? [])], () => {
        this.#isSyncing = false;
        this.#tick();
      });
      return;
    }
    index?.writeEntries();
    if (index?.isMarkWritten === false) index.writeSome(SLICE_INDEX_BYTES);
    const isWritten = index?.isMarkWritten !== false && log.flushedEnd >= mark.logOffset;
    if (isWritten) this.#syncRound(mark);
    else this.#arm(SLICE_DELAY_MS);
  }

  #syncRound(mark: CheckpointSnapshot): void {
    const { index } = this.#parts;
    this.#isSyncing = true;
    if (mark.index !== undefined) index?.writeHeader(mark.index);
    this.#writeExtents();
    this.#dirtyFiles.syncLater({
      done: () => this.#load([this.#parts.checkpoint.range], () => this.#endRound(mark)),
      failed: (error) => this.#retry(error),
    });
  }

  #endRound(mark: CheckpointSnapshot): void {
    if (this.#round === mark) {
      this.#save(mark);
      this.#syncCheckpoint(mark);
    } else {
      this.#isSyncing = false;
      this.onDispatched();
    }
  }

  /**
   * Saves each queue's range of offsets (its extent). The log records in these ranges are already on
   * disk. If the disk is full, the old extents stay, and the next start sees that they are outdated.
   */
  #writeExtents(): void {
    const { extents, memory } = this.#parts;
    try {
      memory.noteWritten(extents.write());
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'NoSpace')) throw error;
    }
  }

  #syncCheckpoint(mark: CheckpointSnapshot): void {
    const { checkpoint, clock } = this.#parts;
    checkpoint.sync(() => {
      this.#isSyncing = false;
      this.#round = undefined;
      this.#roundEndMs = clock.monotonicMs();
      this.#syncedEnd = mark.logOffset;
      this.#requests.served = this.#requests.begun;
      if (!this.isCheckpointRequested) this.#wantedEnd = 0;
      if (this.#hasWork) this.onDispatched();
    });
  }

  #save(mark: CheckpointSnapshot): void {
    assert(mark.logOffset <= this.#parts.log.flushedEnd, 'a checkpoint within the flushed log');
    assert(mark.confirmOffset <= mark.logOffset, 'a confirm offset within the checkpoint');
    saveSnapshot(this.#parts, mark);
    this.#durable = mark.logOffset;
  }
}
