/**
 * The state of POP and its background work. A replica fills the state from the journal. The work starts
 * when the broker becomes master, and ends when it loses that role or its log loses records. The next
 * session reads the state from the log again.
 */
import {
  afterDue,
  continueSoon,
  DiskError,
  ITEMS_PER_SLICE,
  runAtOnce,
  SlicedJob,
  type Slices,
  type Timer,
  visitInSlices,
} from '../../../runtime/mod.ts';
import type { Answers } from '../../storing/journal/log-tables.ts';
import { Export } from './export.ts';
import {
  areNotesInRepair,
  hasForeignNotes,
  importLocks,
  importNotes,
  importPositions,
} from './import.ts';
import { Journal } from './journal.ts';
import type { PopParts } from './parts.ts';
import type { Polls } from './polls.ts';
import { Revive } from './revive.ts';
import { type GroupQueue, PopState } from './state.ts';

const EXPORT_MS = 200;
/** The polling interval for changes that raise no event: the wall clock, and offsets from pulls. */
const CHECK_MS = 1000;
/** Delay before the next attempt if a message cannot be copied now. */
const RETRY_MS = 20;

/** Yields `pause` after a slice, and `wait` if it cannot go on at once. */
export type Steps = Generator<'wait' | 'pause' | void>;

export interface ServedSession {
  readonly state: PopState;
  readonly journal: Pick<Journal, 'hasUnsaved' | 'keepMessage'>;
  readonly answers: Pick<Answers, 'whenSafe'>;
}

export class Session implements ServedSession {
  readonly state: PopState = new PopState();
  readonly journal: Journal;
  readonly answers: Answers;
  readonly #parts: PopParts;
  readonly #export: Export;
  readonly #revive: Revive;
  readonly #following: SlicedJob;
  readonly #shortening: SlicedJob;
  readonly #exporting: SlicedJob;
  /** The change counter of the committed offsets when the last complete check of them began. */
  #followedChanges = -1;
  #checkTimer: Timer | undefined;
  #exportTimer: Timer | undefined;
  #reviveTimer: Timer | undefined;
  #reviveMs = Number.POSITIVE_INFINITY;
  #hasFailed = false;
  #isStopped = false;

  constructor(parts: PopParts, answers: Answers, polls: Pick<Polls, 'wakeGroup'>) {
    this.answers = answers;
    this.#parts = parts;
    this.journal = new Journal(parts, this.state);
    this.#export = new Export(parts, this.state, this.journal);
    this.#revive = new Revive(
      parts,
      this.state,
      () => this.#reviveSoon(),
      ({ group, topic }) => polls.wakeGroup(topic, group),
    );
    this.#following = new SlicedJob(parts.clock);
    this.#shortening = new SlicedJob(parts.clock);
    this.#exporting = new SlicedJob(parts.clock);
  }

  /** Adds state from other tables to the journal's state. `committed` has offsets by `topic@group`. */
  *complete(
    committed: ReadonlyMap<string, ReadonlyMap<number, number>>,
    mayBeForeign: boolean,
  ): Steps {
    const parts = this.#parts;
    const { timers } = parts;
    const { journal, state } = this;
    while (areNotesInRepair(parts)) yield 'wait';
    if (mayBeForeign || journal.notesEnd < 0 || (yield* hasForeignNotes(parts, journal.notesEnd))) {
      let waiting = timers?.findWaiting();
      for (; waiting === undefined; waiting = timers?.findWaiting()) yield 'wait';
      yield* importNotes(parts, state, waiting);
      yield* importPositions(parts, state);
      yield* importLocks(parts, state);
      yield* visitInSlices(state.queues(), (queue) => journal.keepInflight(queue));
      yield* journal.writeImported();
    }
    yield* visitInSlices(state.queues(), (queue) => {
      queue.committed = committed.get(`${queue.topic}@${queue.group}`)?.get(queue.queueId);
      this.#dropIfDeleted(queue);
    });
  }

  start(): void {
    this.#checkTimer = this.#parts.clock.every(CHECK_MS, () => {
      this.#following.start(this.#whileSafe(this.#followOffsets()));
      this.#arm();
    });
    this.#arm();
  }

  write(): boolean {
    const isStored = this.journal.write();
    this.#arm();
    return isStored;
  }

  /** Call it until it returns true when the broker stops. The whole state is then exported. */
  finish(): boolean {
    this.#stopTimers();
    runAtOnce(this.#followOffsets());
    this.#attempt(() => runAtOnce(this.#export.run()));
    return this.#export.isSettled;
  }

  close(): void {
    this.#stopTimers();
    this.journal.close();
  }

  /** Rewrites the journal soon, even if nobody pops. */
  shortenSoon(end: number): void {
    this.journal.hurry(end);
    this.#arm();
  }

  #stopTimers(): void {
    this.#isStopped = true;
    for (const timer of [this.#checkTimer, this.#exportTimer, this.#reviveTimer]) timer?.cancel();
    for (const job of [this.#following, this.#shortening, this.#exporting]) job.cancel();
  }

  /** Drops the state of a deleted topic. The journal may have missed the deletion, as on a full disk. */
  #dropIfDeleted(queue: GroupQueue): void {
    const end = this.#parts.topics.find(queue.topic)?.stored.queue(queue.queueId).maxOffset ?? 0;
    if ((queue.unreadFrom ?? 0) > end) this.state.restart(queue, queue.committed);
  }

  *#followOffsets(): Slices {
    const { offsets } = this.#parts;
    const { count } = offsets.changes;
    if (count === this.#followedChanges) return;
    let visited = 0;
    for (const [key, queues] of this.state.byReader) {
      const committed = offsets.toBody().offsetTable.get(key);
      for (const queue of queues.values()) this.state.follow(queue, committed?.get(queue.queueId));
      visited += queues.size;
      if (visited < ITEMS_PER_SLICE) continue;
      visited = 0;
      yield 'pause';
    }
    this.#followedChanges = count;
  }

  #arm(): void {
    if (this.#isStopped) return;
    const { clock } = this.#parts;
    this.#exportTimer ??= clock.after(EXPORT_MS, this.#onExport);
    const { firstDue } = this.state;
    if (firstDue === undefined || firstDue.dueMs >= this.#reviveMs) return;
    this.#reviveMs = firstDue.dueMs;
    this.#reviveTimer?.cancel();
    const waitMs = this.#reviveMs - clock.wallMs();
    this.#reviveTimer =
      waitMs > 0 ? afterDue(clock, waitMs, this.#onRevive) : continueSoon(clock, this.#onRevive);
  }

  #reviveSoon(): void {
    if (this.#isStopped) return;
    this.#reviveTimer?.cancel();
    this.#reviveTimer = continueSoon(this.#parts.clock, this.#onRevive);
  }

  readonly #onExport = (): void => {
    this.#exportTimer = undefined;
    if (this.#parts.admission.whyUnsafe !== undefined) return;
    this.#shortening.start(this.#whileSafe(this.journal.shorten()));
    this.#exporting.start(this.#exportOnce());
  };

  *#exportOnce(): Slices {
    const { clock, metrics } = this.#parts;
    let workMs = 0;
    let sliceStartMs = clock.monotonicMs();
    for (const pause of this.#whileSafe(this.#export.run())) {
      workMs += clock.monotonicMs() - sliceStartMs;
      yield pause;
      sliceStartMs = clock.monotonicMs();
    }
    metrics.rocketmq_pop_buffer_scan_time_consume_milliseconds
      .labelled()
      .observe(workMs + clock.monotonicMs() - sliceStartMs);
    if (this.#export.hasWork) this.#arm();
  }

  readonly #onRevive = (): void => {
    const { admission, clock } = this.#parts;
    if (admission.whyUnsafe === undefined && this.#attempt(() => this.#revive.run()) === true) {
      this.#reviveMs = Number.POSITIVE_INFINITY;
      this.#arm();
    } else if (!this.#isStopped) this.#reviveTimer = afterDue(clock, RETRY_MS, this.#onRevive);
  };

  /**
   * Runs `slices`, but abandons them if the disk fails or the log must not grow. The log must not grow
   * during a hand-over, for example, while replicas catch up. A timer restarts the work later.
   */
  *#whileSafe(slices: Slices): Slices {
    const { admission, schedule } = this.#parts;
    while (admission.whyUnsafe === undefined && this.#attempt(() => slices.next().done) === false) {
      // Write after each slice, so that the journal does not get all changes in one turn.
      if (this.journal.hasUnsaved) schedule();
      yield 'pause';
    }
  }

  #attempt<T>(action: () => T): T | undefined {
    try {
      return action();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!this.#hasFailed) {
        this.#parts.log.warn('Cannot read popped messages; trying again', { error });
      }
      this.#hasFailed = true;
      return undefined;
    }
  }
}
