/**
 * Manages the folder `gantry-light`: at startup, when the first light queue appears, when the log is
 * cut, and when the store stops. A store that never had a light queue has no such folder.
 *
 * The folder's content is derived from the log. It is rebuilt from the whole log at startup if it is
 * damaged, or if RocketMQ wrote the store last.
 */
import { feedsLightQueues, LIGHT_JOURNAL_TOPIC, PropertyScan } from '../../protocol/mod.ts';
import {
  type BackgroundDisk,
  type Disk,
  DiskError,
  FatalError,
  makeDurableFolder,
  type Runtime,
  readText,
} from '../../runtime/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import { Segments, type SegmentsDeps } from '../files/segments.ts';
import { LogScan, logDamage } from '../log/log-scan.ts';
import { LightCheckpoint, TABLE_FILE } from './light-checkpoint.ts';
import { ENTRIES_FILE_BYTES, LightEntries } from './light-entries.ts';
import type { LightFeed } from './light-feed.ts';
import type { LightQueue } from './light-queue.ts';
import { LightState } from './light-state.ts';
import { LightTable } from './light-table.ts';
import { NO_NUMBER } from './name-index.ts';
import { RocketmqFiles } from './rocketmq-files.ts';
import { readTable } from './table-file.ts';

export interface LightFilesParts {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'log'>;
  readonly options: {
    readonly folder: string;
    readonly checkpointIntervalMs: number;
    readonly consumeQueueFileBytes: number;
    readonly hasLightQueues: boolean;
    readonly readLimits: { readonly memoryBytes: number };
  };
  readonly deps: SegmentsDeps;
  readonly segments: Segments;
  /** The store's checkpoint. `point` is undefined if RocketMQ wrote the checkpoint last. */
  readonly checkpoint: { readonly point: { readonly logOffset: number } | undefined };
  readonly background: BackgroundDisk;
  readonly cold: ColdFiles;
  readonly onFailure: (error: DiskError) => void;
}

export interface OpenLog {
  readonly writtenEnd: number;
  readonly flushedEnd: number;
  syncNow(): void;
}

export class LightFiles {
  readonly state: LightState;
  /** Whether the store has the folder, or is about to get it. */
  isUsed = false;
  readonly gaps: LightGaps;
  readonly #parts: LightFilesParts;
  readonly #folder: string;
  readonly #checkpoint: LightCheckpoint;
  readonly #rocketmq: RocketmqFiles;
  readonly #foreignQueues: readonly string[];
  #isRebuilding = false;
  #log: OpenLog | undefined;

  constructor(parts: LightFilesParts) {
    const { cold, deps, options, runtime, segments } = parts;
    const { clock, disk } = runtime;
    const folder = `${options.folder}/gantry-light`;
    const own = { ...deps, unsyncedFolders: new Set<string>() };
    const entries = new LightEntries(new Segments(own, `${folder}/entries`, ENTRIES_FILE_BYTES));
    this.#parts = parts;
    this.#folder = folder;
    this.gaps = new LightGaps(disk, folder);
    this.state = new LightState(
      { entries, cold, logStart: () => segments.start, onDamage: (entry) => this.#giveUp(entry) },
      new LightTable(clock.wallMs() | 0),
    );
    this.#checkpoint = new LightCheckpoint({
      clock,
      folder,
      files: deps.files,
      background: parts.background,
      state: this.state,
      intervalMs: options.checkpointIntervalMs,
      flushedEnd: () => this.#log?.flushedEnd ?? 0,
      onFailure: parts.onFailure,
    });
    const fileBytes = options.consumeQueueFileBytes;
    this.#rocketmq = new RocketmqFiles({ disk, root: options.folder, fileBytes });
    this.#foreignQueues = this.#rocketmq.listQueues();
    this.#load();
  }

  /** Log offset from which the next startup must scan the log; infinite if no scan is needed. */
  get neededFrom(): number {
    return this.#checkpoint.neededFrom;
  }

  /** During recovery: adds the records before `start`, where the store's own scan begins. */
  catchUp(feed: LightFeed, start: number, isRepaired = false): void {
    const { runtime, segments } = this.#parts;
    if (!this.isUsed && !this.#isRebuilding) return;
    const onDamage = (from: number, end: number): void => {
      logDamage(runtime.log, segments, from, end);
      this.noteDamage(from, end);
    };
    const scan = new PropertyScan();
    new LogScan(segments).run(
      Math.max(this.state.end, segments.start),
      (record) => {
        const { buffer, topicEnd, topicStart } = record;
        scan.run(buffer, record.propertiesStart, record.ownPropertiesEnd);
        if (!scan.namesLightQueues && topicEnd - topicStart !== LIGHT_JOURNAL_TOPIC.length) return;
        const name = buffer.toString('utf8', topicStart, topicEnd);
        const isLightJournal = name === LIGHT_JOURNAL_TOPIC;
        feed.add({ name, isLightJournal, feedsLightQueues: feedsLightQueues(name) }, record);
        feed.advance(record.end);
      },
      {
        until: start,
        validEnd: start,
        onDamage,
        rejectsChanged: () => segments.hasCopies && !isRepaired,
      },
    );
    feed.advance(start);
  }

  noteDamage(from: number, end: number): void {
    if (end > this.state.end) this.gaps.starts.add(from);
  }

  /**
   * Call this when the repair of all gaps has ended. If the repair has brought any record back, this
   * reads the whole log again and blocks meanwhile. `feed` must have no pending changes.
   */
  closeGaps(feed: LightFeed): void {
    const { runtime, segments } = this.#parts;
    const { starts } = this.gaps;
    const scan = new LogScan(segments);
    const isRepaired = [...starts].some((at) => {
      let isDamaged = false;
      scan.run(at, () => {}, {
        until: at + 1,
        validEnd: at + 1,
        onDamage: () => (isDamaged = true),
      });
      return !isDamaged;
    });
    starts.clear();
    if (isRepaired) {
      const { end } = this.state;
      runtime.log.warn('The log is repaired: the light queues are built from it again');
      this.#checkpoint.cancelRound();
      this.#discardTable();
      this.#clearState();
      this.catchUp(feed, end, true);
      this.state.unsavedFrom = 0;
    }
    this.#unlessFull(() => {
      this.gaps.save();
      if (isRepaired) this.#saveNow();
    });
  }

  /** Call this after recovery. `removeFolder` removes a topic's folder of consume queues. */
  start(log: OpenLog, removeFolder: (name: string) => void): void {
    this.#log = log;
    this.#unlessFull(() => {
      if (this.isUsed && !this.#isRebuilding) this.gaps.save();
      this.cutTo(log.writtenEnd);
      if (this.#isRebuilding) this.#finishRebuilding();
      if (this.isUsed) this.#rocketmq.addGuard();
      for (const name of this.#foreignQueues) removeFolder(name);
    });
    if (this.isUsed) this.#checkpoint.start();
    else if (this.state.table.names.size === 0) this.gaps.starts.clear();
  }

  /**
   * Creates the folder once there is a light queue or a record of the light journal. Call it before the
   * store's checkpoint advances: if the folder is missing, startup scans only the log after the
   * checkpoint. Throws `DiskError`.
   */
  prepare(): void {
    const { checkpoint, runtime } = this.#parts;
    if (this.isUsed) return;
    if (this.state.table.names.size === 0 && this.state.journalStart === Number.POSITIVE_INFINITY) {
      // No light queue exists, so no folder is needed. Drop any unsaved changes.
      if (this.neededFrom < Number.POSITIVE_INFINITY) this.#clearState(this.state.end);
      return;
    }
    this.#rocketmq.addGuard();
    makeDurableFolder(runtime.disk, this.#folder);
    this.#checkpoint.saveEmpty(checkpoint.point?.logOffset ?? 0);
    this.isUsed = true;
    this.#checkpoint.start();
  }

  /** Call this before the log is cut. After a `DiskError`, the call can be repeated. */
  cutTo(logOffset: number): void {
    if (logOffset < this.state.end) {
      this.#checkpoint.cancelRound();
      this.state.cutTo(logOffset);
    }
    if (logOffset < (this.#checkpoint.saved?.logEnd ?? 0)) this.#saveNow();
  }

  /** Removes all queues. Throws `DiskError`, and can then be repeated. */
  clear(): void {
    this.#checkpoint.cancelRound();
    this.#clearState();
    this.gaps.starts.clear();
    if (!this.isUsed) return;
    this.#checkpoint.saveEmpty(0);
    this.gaps.save();
  }

  stop(): void {
    this.#checkpoint.stop();
  }

  /** Call it when the store stops, after the log is durable. Throws `DiskError`. */
  save(): void {
    if (this.isUsed) this.#checkpoint.finish();
  }

  /** Writes RocketMQ's files, so that its broker can open the store. Rejects with a `DiskError`. */
  async export(queues: Iterable<LightQueue>): Promise<void> {
    const unsynced = this.#rocketmq.write(queues);
    await new Promise<void>((resolve, reject) => {
      this.#parts.background.sync(unsynced, (error) => (error ? reject(error) : resolve()));
    });
    await this.#rocketmq.removeGuard();
  }

  #load(): void {
    const { checkpoint, options, runtime, segments } = this.#parts;
    const isOurs = checkpoint.point !== undefined;
    // A replica that ran a version without light queues has the journal's queue, but no light folder.
    const hasJournal = runtime.disk.exists(`${options.folder}/consumequeue/${LIGHT_JOURNAL_TOPIC}`);
    this.isUsed = hasJournal || runtime.disk.exists(this.#folder) || this.#rocketmq.hasGuard;
    this.state.entries.segments.load('derived');
    if (this.isUsed && isOurs && this.#loadTable()) {
      if (hasJournal) this.state.journalStart = 0;
      return;
    }
    this.gaps.starts.clear();
    const isForeign = this.#foreignQueues.length > 0 || (!isOurs && this.#rocketmq.hasOffsets);
    if (!this.isUsed && !isForeign) return;
    const facts = { logBytes: segments.end - segments.start };
    runtime.log.warn('The light queues are built from the whole log', facts);
    this.#discardTable();
    this.#clearState();
    this.#isRebuilding = true;
  }

  /** Returns false if the table is damaged, or does not belong to the entries and the log. */
  #loadTable(): boolean {
    const { files } = this.#parts.deps;
    const path = `${this.#folder}/${TABLE_FILE}`;
    const found = files.disk.exists(path) ? readTable(files.open(path)) : undefined;
    if (found === undefined) return false;
    const { header, pages } = found;
    this.state.entries.endAt(header.entriesEnd);
    if (!this.#hasAllEntries()) return false;
    this.state.restart(new LightTable(header.seed, pages), header.logEnd);
    this.state.renumberedEnd = header.renumberedEnd;
    this.#checkpoint.saved = header;
    return true;
  }

  #hasAllEntries(): boolean {
    const { segments } = this.#parts;
    const { entries } = this.state;
    if (entries.end === 1) return entries.start === 1;
    if (entries.segments.isEmpty || entries.start >= entries.end) return false;
    const first = entries.find(entries.start);
    const last = entries.find(entries.end - 1);
    if (first === undefined || last === undefined) return false;
    if (entries.start > 1 && first.logOffset >= segments.start) return false;
    if (last.logOffset < segments.start) return true;
    const isInLog = new LogScan(segments).find(last.logOffset)?.size === last.size;
    return isInLog || this.#isDamagedAt(last.logOffset);
  }

  /** Whether the log is damaged at `logOffset`. If so, keep the table: a replica may have a copy. */
  #isDamagedAt(logOffset: number): boolean {
    const { checkpoint, segments } = this.#parts;
    const validEnd = checkpoint.point?.logOffset ?? 0;
    if (logOffset >= validEnd) return false;
    let isDamaged = false;
    new LogScan(segments).run(segments.startFor(logOffset), () => undefined, {
      until: logOffset + 1,
      validEnd,
      onDamage: (_, end) => (isDamaged = end > logOffset),
    });
    return isDamaged;
  }

  #finishRebuilding(): void {
    const { state } = this;
    for (const name of this.#foreignQueues) {
      // If all messages of a queue have expired, read its next offset from RocketMQ's queue folder.
      const end = state.table.names.find(name) === NO_NUMBER ? this.#rocketmq.readEnd(name) : 0;
      if (end > 0) state.setEnd(name, end, 0);
    }
    if (!this.isUsed && state.table.names.size === 0) return;
    makeDurableFolder(this.#parts.runtime.disk, this.#folder);
    this.isUsed = true;
    state.unsavedFrom = 0;
    this.gaps.save();
    this.#saveNow();
  }

  /** Runs `write` and ignores a full disk. The store must keep running for reads and cleanup. */
  #unlessFull(write: () => void): void {
    try {
      write();
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'NoSpace')) throw error;
      this.#parts.onFailure(error);
    }
  }

  #saveNow(): void {
    this.#log?.syncNow();
    this.#checkpoint.saveNow();
  }

  #clearState(logEnd = 0): void {
    const { state } = this;
    state.entries.clear();
    state.restart(new LightTable(state.table.names.seed), logEnd);
    state.unsavedFrom = state.journalStart = Number.POSITIVE_INFINITY;
  }

  #discardTable(): void {
    const { files } = this.#parts.deps;
    const path = `${this.#folder}/${TABLE_FILE}`;
    if (!files.disk.exists(path)) return;
    const file = files.open(path);
    file.resize(0);
    file.syncNow();
  }

  #giveUp(entry: number): never {
    this.#checkpoint.stop();
    this.#discardTable();
    throw new FatalError(
      `Expected entry ${entry} in ${this.#folder}/entries to be intact. The next start builds the light queues from the log again`,
    );
  }
}

/**
 * The damaged parts of the log that were skipped when the light queues were built. Other brokers may
 * have these messages. The list is kept in a file, because the saved table does not show what is
 * missing.
 */
class LightGaps {
  /** The log offset at which each damaged part begins. */
  readonly starts: Set<number>;
  readonly #disk: Disk;
  readonly #folder: string;
  #saved: string;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
    this.#saved = readText(disk, `${folder}/gaps`);
    this.starts = new Set(this.#saved.match(/\d{1,15}/g)?.map(Number));
  }

  /** Call it before the table is saved. Throws `DiskError`. */
  save(): void {
    const text = [...this.starts].join('\n');
    if (text === this.#saved) return;
    const file = this.#disk.open(`${this.#folder}/gaps`, 'create');
    try {
      file.write(Buffer.from(text), 0);
      file.resize(text.length);
      file.syncNow();
    } finally {
      file.close();
    }
    this.#disk.syncFolder(this.#folder);
    this.#saved = text;
  }
}
