/**
 * Compacted topics (docs/adr/0036-compacted-topics.md). Their messages are stored like all others. They
 * are also copied from the log into per-queue files, which keep only the newest message per key.
 *
 * Two jobs run at a time: one copies, and one rewrites files. A store without compacted topics has no
 * timer and no files for compaction.
 */

import {
  type BackgroundDisk,
  type Runtime,
  SampledWarning,
  type Timer,
} from '../../runtime/mod.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import { FileRemover } from '../files/file-remover.ts';
import type { OpenFiles } from '../files/open-files.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { CommitLog } from '../log/commit-log.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import type { Extents } from '../queues/extents.ts';
import { topicFolder } from '../queues/queue-kinds.ts';
import type { Queues } from '../queues/queues.ts';
import type { Repairs } from '../repair/repairs.ts';
import type { DiskGuard } from '../retention/disk-guard.ts';
import type { RetentionHold } from '../retention/holds.ts';
import { CompactedPatrol } from './compacted-patrol.ts';
import type { CompactedQueue, QueueParts } from './compacted-queue.ts';
import { filesEndOf, readAll } from './compacted-read.ts';
import { CompactedTopic, compactedOf } from './compacted-topic.ts';
import { type Fetched, LogSource } from './log-source.ts';
import { type PairSizes, pairSizesOf } from './pair-writer.ts';
import { listCompacted, removeCompacted } from './queue-folders.ts';
import type { TombstoneReaders } from './rewrite.ts';
import { Job, type JobParts, runNow, type Work } from './work.ts';

const TICK_MS = 1000;
/** After another broker or a backup has read the files, nothing is removed for this long. */
const LENT_MS = 20_000;
const NO_READERS: TombstoneReaders = {
  firstUnread: Infinity,
  noteLeftOut: () => undefined,
  onRemoved: () => undefined,
};

type StoreRuntime = Pick<Runtime, 'clock' | 'disk' | 'log'>;

export interface CompactionOptions {
  readonly folder: string;
  readonly scanBytesPerSecond: number;
  readonly compaction: PairSizes & { readonly intervalMs: number; readonly tableBytesMax: number };
}

export interface CompactionParts {
  readonly files: OpenFiles;
  readonly background: BackgroundDisk;
  readonly cold: ColdFiles;
  readonly log: CommitLog;
  readonly queues: Queues;
  readonly extents: Extents;
  readonly guard: DiskGuard;
  readonly repair: Repairs;
  readonly wasCrash: boolean;
  readonly wasOurs: boolean;
  readonly wasTheirCrash: boolean;
}

export interface CompactionFacts {
  readonly topic: string;
  readonly bytes: number;
  /** Number of messages that are not yet copied from the log. */
  readonly uncopied: number;
  /** Number of queues that lack old messages or wait for a repair. */
  readonly incompleteQueues: number;
}

/** The queues that wait for one kind of job, and the running job. */
interface Lane {
  readonly waiting: Set<CompactedQueue>;
  readonly workOf: (compacted: CompactedQueue) => Work;
  job?: Job | undefined;
}

export interface CompactionPolicy {
  /** Called before each pass over a queue. */
  readonly findTombstoneReaders?: QueueParts['findReaders'];
  /** Called for each read of a compacted topic. */
  readonly findMovedKeys?: QueueParts['findMovedKeys'];
}

export class Compaction {
  /** Totals since the store was opened. */
  readonly counts = { compactions: 0, failures: 0 };
  readonly lending: RetentionHold = {
    name: 'a copy of compacted topics',
    givesWay: true,
    neededFrom: () => (this.#isLent ? 0 : Number.POSITIVE_INFINITY),
  };
  readonly #runtime: StoreRuntime;
  readonly #intervalMs: number;
  readonly #queues: Queues;
  readonly #lackListeners: (() => void)[] = [];
  readonly #lackingListeners: ((areReadersWaiting: boolean) => void)[] = [];
  readonly #parts: QueueParts & JobParts;
  readonly #failures: SampledWarning;
  readonly #patrol: CompactedPatrol;
  readonly #topics = new Map<string, CompactedTopic>();
  readonly #copying: Lane = { waiting: new Set(), workOf: (compacted) => compacted.copy() };
  readonly #rewriting: Lane = { waiting: new Set(), workOf: (one) => this.#rewrite(one) };
  readonly #reads = new Set<Job>();
  #tick: Timer | undefined;
  #dueMs = 0;
  #lentUntilMs = 0;
  #isClosed = false;

  /** Call it after recovery and before `abort` is written, so that it can detect a RocketMQ crash. */
  constructor(
    runtime: StoreRuntime,
    options: CompactionOptions & { readonly policy?: CompactionPolicy | undefined },
    parts: CompactionParts,
  ) {
    const root = `${options.folder}/compaction`;
    this.#runtime = runtime;
    this.#intervalMs = options.compaction.intervalMs;
    this.#queues = parts.queues;
    this.#failures = new SampledWarning(runtime, 'Cannot write the files of a compacted queue');
    this.#parts = {
      ...parts,
      root,
      clock: runtime.clock,
      logger: runtime.log,
      remover: new FileRemover(runtime, `${root}/gantry-removed`, root),
      source: new LogSource(parts),
      sizes: pairSizesOf(options.compaction),
      tableBytesMax: options.compaction.tableBytesMax,
      onLack: () => {
        for (const listener of this.#lackListeners) listener();
      },
      findReaders: (queue) => options.policy?.findTombstoneReaders?.(queue) ?? NO_READERS,
      findMovedKeys: (topic) => options.policy?.findMovedKeys?.(topic),
    };
    this.#patrol = new CompactedPatrol(this.#parts, options.scanBytesPerSecond);
    for (const [name, ids] of listCompacted(runtime.disk, root)) {
      // Remove the files of a deleted topic, which RocketMQ leaves behind.
      if (!parts.wasOurs && !parts.queues.names.has(name) && !hasOwnState(runtime, root, name)) {
        removeCompacted(this.#parts, root, name);
        continue;
      }
      const topic = this.use(name);
      for (const id of ids) {
        topic.queueOf(parts.queues.topic(name).queue(id), parts.wasCrash).open(parts.wasTheirCrash);
      }
    }
  }

  /** `listener` runs when a queue turns out to lack old messages. */
  onLack(listener: () => void): void {
    this.#lackListeners.push(listener);
  }

  /** `listener` runs every second for each queue that lacks messages, if the store has replicas. */
  whileLacking(listener: (areReadersWaiting: boolean) => void): void {
    this.#lackingListeners.push(listener);
  }

  get remover(): FileRemover {
    return this.#parts.remover;
  }

  has(name: string): boolean {
    return this.#topics.has(name);
  }

  get names(): string[] {
    return [...this.#topics.keys()];
  }

  get isUsed(): boolean {
    return this.#topics.size > 0;
  }

  get all(): CompactedQueue[] {
    return [...this.#topics.values()].flatMap(({ queues }) => queues);
  }

  use(name: string): CompactedTopic {
    const known = this.#topics.get(name);
    if (known !== undefined) return known;
    const { clock } = this.#runtime;
    const stored = this.#queues.topic(name);
    for (const queueId of this.#queues.storedIds(name)) stored.queue(queueId);
    const topic = new CompactedTopic(this.#parts, stored);
    stored.cleanup = topic;
    this.#topics.set(name, topic);
    if (this.#tick === undefined && !this.#isClosed) {
      this.#dueMs = clock.monotonicMs() + this.#intervalMs;
      this.#tick = clock.every(TICK_MS, () => this.#plan());
    }
    return topic;
  }

  /** Removes the compacted files of the topic, if it has any. Throws `DiskError`. */
  remove(name: string): void {
    const topic = this.#topics.get(name);
    if (topic === undefined) return;
    for (const compacted of topic.queues) {
      this.#copying.waiting.delete(compacted);
      this.#rewriting.waiting.delete(compacted);
    }
    for (const read of this.#reads) read.cancel();
    topic.close();
    removeCompacted(this.#parts, this.#parts.root, name);
    this.#topics.delete(name);
  }

  /** Cuts the files to match the queues, before the log is cut. Throws `DiskError`. */
  followCut(): void {
    for (const compacted of this.all) compacted.followCut();
  }

  /** Log offset of the first uncopied message. The log is kept from here, even on a full disk. */
  get neededFrom(): number {
    return this.all.reduce((first, { neededFrom }) => Math.min(first, neededFrom), Infinity);
  }

  /** Pauses the removal of compacted records and of log files for `LENT_MS`. */
  lend(): void {
    this.#lentUntilMs = this.#runtime.clock.monotonicMs() + LENT_MS;
    for (const { job, state } of this.all) {
      if (job === this.#rewriting.job && !state.isDamaged) job?.cancel();
    }
  }

  /** Cancels the queue's job and runs `work` instead. Resolves even if `work` is cancelled. */
  run(compacted: CompactedQueue, work: Work): Promise<void> {
    compacted.job?.cancel();
    return new Promise((resolve, reject) => {
      this.#start(compacted, work, (error) => (error === undefined ? resolve() : reject(error)));
    });
  }

  /** Reads some messages in the background, also moved ones. Undefined means: ask again later. */
  readAll(queue: ConsumeQueue, offset: number, end: number): Promise<Fetched | undefined> {
    const compacted = compactedOf(queue);
    if (compacted === undefined || this.#isClosed) return Promise.resolve(undefined);
    const { promise, reject, resolve } = Promise.withResolvers<Fetched | undefined>();
    const { source } = this.#parts;
    const work = function* (): Work {
      resolve(yield* readAll(compacted, source, offset, end));
    };
    const job: Job = new Job(this.#parts, work(), (error) => {
      this.#reads.delete(job);
      if (error === undefined) resolve(undefined);
      else reject(error);
    });
    this.#reads.add(job);
    return promise;
  }

  /** The log has all messages of the queue from this offset on. */
  filesEndOf(queue: ConsumeQueue): number {
    const compacted = compactedOf(queue);
    return compacted === undefined ? 0 : filesEndOf(compacted);
  }

  /** The queue still has the messages that have left with the moves after this `MovedKeys.version`. */
  sweptVersionOf(queue: ConsumeQueue): number {
    return compactedOf(queue)?.state.sweptVersion ?? 0;
  }

  facts(): CompactionFacts[] {
    return Array.from(this.#topics, ([topic, { queues }]) => {
      const sum = (count: (one: CompactedQueue) => number): number =>
        queues.reduce((total, one) => total + count(one), 0);
      return {
        topic,
        uncopied: sum(({ queue, state }) => Math.max(0, queue.maxOffset - state.copiedEnd)),
        bytes: sum(({ bytes }) => bytes),
        incompleteQueues: sum(({ state }) => Number(state.lacksKeys || state.isDamaged)),
      };
    });
  }

  stop(): void {
    this.#isClosed = true;
    this.#tick?.cancel();
    this.#patrol.stop();
    for (const read of this.#reads) read.cancel();
    for (const { job } of this.all) job?.cancel();
  }

  /**
   * Copies the remaining messages after `stop`: RocketMQ reads only these files. Throws `DiskError`.
   */
  finish(): void {
    for (const compacted of this.all) runNow(this.#runtime.disk, compacted.copy());
  }

  get #isLent(): boolean {
    return this.#runtime.clock.monotonicMs() < this.#lentUntilMs;
  }

  #plan(): void {
    const nowMs = this.#runtime.clock.monotonicMs();
    const isTime = nowMs >= this.#dueMs && !this.#isLent;
    if (isTime) this.#dueMs = nowMs + this.#intervalMs;
    const { all } = this;
    for (const compacted of all) {
      try {
        this.#planFor(compacted, isTime);
      } catch (error) {
        this.#noteFailure(error);
      }
    }
    this.#startNext();
    this.#patrol.tick(all);
  }

  #planFor(compacted: CompactedQueue, isTime: boolean): void {
    const { copiedEnd, isDamaged, lacksKeys } = compacted.state;
    if (isDamaged || isTime) this.#rewriting.waiting.add(compacted);
    if (copiedEnd < compacted.queue.maxOffset) this.#copying.waiting.add(compacted);
    if (lacksKeys && this.#parts.log.segments.hasCopies) {
      for (const listener of this.#lackingListeners) listener(compacted.awaitsCopy);
    }
  }

  #startNext(): void {
    if (this.#isClosed) return;
    for (const lane of [this.#rewriting, this.#copying]) {
      if (lane.job !== undefined) continue;
      const next = lane.waiting.values().find(({ job }) => job === undefined);
      if (next === undefined) continue;
      lane.waiting.delete(next);
      lane.job = this.#start(next, lane.workOf(next), (error) => {
        lane.job = undefined;
        if (error !== undefined) this.#noteFailure(error);
        // Start the next job later, because the code that cancelled this job is still changing the
        // queue.
        this.#runtime.clock.endOfTurn(() => this.#startNext());
      });
    }
  }

  #start(compacted: CompactedQueue, work: Work, onEnd: (error?: unknown) => void): Job {
    compacted.job = new Job(this.#parts, work, (error) => {
      compacted.job = undefined;
      onEnd(error);
    });
    return compacted.job;
  }

  *#rewrite(compacted: CompactedQueue): Work {
    if (compacted.state.isDamaged) yield* compacted.repair();
    else if (!this.#isLent && compacted.isDue) {
      yield* compacted.compact();
      this.counts.compactions++;
    }
  }

  #noteFailure(error: unknown): void {
    this.#failures.raise({ error: requireDiskError(error) });
    this.counts.failures++;
  }
}

function hasOwnState({ disk }: StoreRuntime, root: string, topic: string): boolean {
  return disk.exists(topicFolder(`${root}/gantry`, topic));
}
