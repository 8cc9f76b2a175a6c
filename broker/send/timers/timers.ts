/**
 * Messages with a delivery time. They wait in the timer topic. Each is put on the timer wheel when it
 * is stored, and delivered when its slot is open and its time has come.
 *
 * All work is done in small steps, so that other messages never wait long. As long as there are no
 * timed messages, no work is done and no files exist.
 *
 * A slave reads the timer topic too, and learns from its master what is delivered. So it can continue
 * at once when it becomes master.
 */

import { TIMER_TOPIC } from '../../../protocol/mod.ts';
import type { HistogramSeries } from '../../../runtime/metrics/mod.ts';
import {
  afterDue,
  continueSoon,
  DiskError,
  type Runtime,
  sleep,
  type Timer,
} from '../../../runtime/mod.ts';
import type { QueueStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { TakenEscapes } from '../../storing/escapes.ts';
import type { Intake } from '../../storing/intake.ts';
import type { DeletedTopics } from '../../tables/topics/deleted-topics.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import { Delivery } from './delivery.ts';
import { DueWalk } from './due-walk.ts';
import { MovedTimers } from './moved-timers.ts';
import { SlotDelivery } from './slot-delivery.ts';
import {
  decodeCheckpoint,
  encodeCheckpoint,
  type SafelyDelivered,
  type SavedTimers,
  TimerCheck,
} from './timer-check.ts';
import { STORAGE, type TimerCounts } from './timer-counts.ts';
import { type Arrival, TimerIndex } from './timer-index.ts';
import { TimerLog } from './timer-log.ts';
import { TimerMover } from './timer-mover.ts';
import { TimerPrecision } from './timer-precision.ts';
import { TimerProgress } from './timer-progress.ts';
import { TimerSave } from './timer-save.ts';
import { TimerWheel } from './timer-wheel.ts';

export interface TimersParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: QueueStore;
  readonly topics: Topics;
  readonly deletedTopics: DeletedTopics;
  readonly intake: Intake;
  readonly timerCounts: TimerCounts;
  readonly escaped: TakenEscapes;
  readonly metrics: Pick<BrokerMeter, 'rocketmq_delay_message_latency_seconds'>;
}

export interface TimerFacts {
  /** Number of timer topic messages that are not on the wheel yet, and the age of the oldest. */
  readonly notOnWheel: number;
  readonly notOnWheelMs: number;
  readonly lateMs: number;
}

/** The messages whose delivery is not settled yet. */
export interface WaitingMessages {
  /** Log offsets of the messages for `topic` that are on the wheel, in parts. */
  onWheel(topic: string): Iterable<readonly number[]>;
  /** All messages from this offset of the timer topic on are waiting. */
  readonly queueOffset: number;
  /** Messages before `queueOffset` are delivered if they were due before this time. */
  readonly deliveredMs: number;
}

/** Messages to put on the wheel in one turn of the event loop. */
const ARRIVALS_AT_ONCE = 1024;
const RETRY_MS = 100;
/** How often a new master checks whether its log is safe up to the adopted progress. */
const SETTLE_MS = 5;
const CLEAN_MS = 30_000;
/** How long a stop waits for the disk. */
const CLOSE_MS = 1000;
const CLOSE_POLL_MS = 2;

export class Timers {
  readonly #parts: TimersParts;
  readonly #precisionMs: number;
  readonly #wheel: TimerWheel;
  readonly #timerLog: TimerLog;
  readonly #check: TimerCheck;
  readonly #precision: TimerPrecision;
  readonly #saved: SavedTimers | undefined;
  readonly #progress: TimerProgress;
  readonly #index: TimerIndex;
  readonly #save: TimerSave;
  readonly #mover: TimerMover;
  readonly #delivery: SlotDelivery;
  readonly #delaysOf: (topic: string) => HistogramSeries;
  readonly #deliveryListeners: (() => void)[] = [];
  /** Work that comes before everything else, such as opening the files. */
  #preparation: Generator<void> | undefined;
  #isOpen = false;
  /** False until a slave has its master's progress. Until then, delivered messages would seem late. */
  #knowsProgress: boolean;
  #isMaster = false;
  #isClosed = false;
  #closesAsMaster = false;
  #damage: string | undefined;
  #timer: Timer | undefined;
  #isSoon = false;
  #cleanedMs = 0;
  #hasFailed = false;

  constructor(parts: TimersParts) {
    const { config, runtime, store, timerCounts } = parts;
    const { clock, disk, internalErrors, log } = runtime;
    const { storePathRootDir: folder, timerPrecisionMs: precisionMs } = config;
    this.#parts = parts;
    this.#precisionMs = precisionMs;
    const delays = parts.metrics.rocketmq_delay_message_latency_seconds;
    this.#delaysOf = delays.lookupBy((topic) => ({ ...STORAGE, topic }));
    this.#wheel = new TimerWheel(disk, `${folder}/timerwheel`, precisionMs);
    this.#timerLog = new TimerLog(runtime, folder, config.mappedFileSizeTimerLog);
    this.#check = new TimerCheck(disk, folder);
    this.#precision = new TimerPrecision(disk, folder, precisionMs);
    const saved = this.#check.load();
    const queueEnd = (): number => store.topic(TIMER_TOPIC).queue(0).nextOffset;
    this.#saved = saved && this.#precision.fit(saved, this.#timerLog, queueEnd());
    if (this.#precision.hasChanged) this.#damage = 'timerPrecisionMs has changed';
    this.#knowsProgress = (this.#saved?.queueOffset ?? 0) > 0;
    const none = { readMs: this.#slotAt(clock.wallMs()), untilMs: 0, queueOffset: 0, lateEnd: 0 };
    this.#progress = new TimerProgress(this.#saved ?? none);
    const wheel = this.#wheel;
    const timerLog = this.#timerLog;
    const moved = new MovedTimers(disk, store, folder);
    this.#index = new TimerIndex({
      internalErrors,
      log,
      store,
      wheel,
      timerLog,
      moved,
      precisionMs,
      timerCounts,
      delivered: () => this.#progress.now,
      isSaving: () => this.#save.isSaving,
      forgetFrom: (logEnd, next) => this.#save.forgetFrom(logEnd, next),
    });
    this.#save = new TimerSave(
      {
        wheel,
        timerLog,
        moved,
        clock,
        log,
        check: this.#check,
        progress: this.#progress,
        intervalMs: () => config.timerFlushIntervalMs,
        isBehind: ({ logEnd, readMs }) =>
          this.#isMaster && (logEnd < this.#delivery.copiedEnd || wheel.lastOf(readMs) >= 0),
        next: () => this.#nextToSave(),
      },
      this.#saved?.counter ?? 0,
    );
    this.#delivery = new SlotDelivery({
      clock,
      store,
      wheel,
      timerLog,
      moved,
      precisionMs,
      timerCounts,
      index: this.#index,
      progress: this.#progress,
      delivery: new Delivery(parts, () => this.#arm(0)),
      isInterrupted: () => this.#isPreparing,
      onDamage: (reason) => {
        this.#damage = reason;
        this.#prepare();
      },
    });
    this.#mover = new TimerMover({
      ...parts,
      index: this.#index,
      delivery: this.#delivery,
      findOpenMs: () => this.#openMs,
    });
    store.observe({ topic: TIMER_TOPIC, onArrival: () => this.#onArrival() });
  }

  /** `run` is called in each turn that delivers messages, after `newest` has been updated. */
  onDelivered(run: () => void): void {
    this.#deliveryListeners.push(run);
  }

  open(): void {
    if (this.#saved === undefined && this.#check.exists) {
      this.#parts.runtime.log.warn(
        'timercheck is damaged: all messages in the timer topic are delivered again',
      );
    }
    this.#forgetLostMessages();
    if (this.#saved !== undefined) this.#prepare();
  }

  start(): void {
    this.#progress.forgetAdopted(this.#parts.store.writtenEnd);
    this.settleAdopted();
    this.#isMaster = true;
    this.#knowsProgress = true;
    if (this.#isUsed) this.#prepare();
  }

  stop(): void {
    if (this.#isMaster && this.#preparation === undefined && this.#isOpen) this.#delivery.finish();
    if (this.#isMaster) this.#progress.stop();
    this.#isMaster = false;
  }

  #onArrival(): void {
    if (this.#isOpen || this.#preparation !== undefined) this.#arm(0);
    else if (this.#knowsProgress) this.#prepare();
  }

  /** Called when the log has lost its messages from `from` on. */
  onLost(from: number): void {
    this.#index.noteLoss(from);
    this.#progress.forgetAdopted(from);
    this.#forgetLostMessages();
    if (from < Math.max(this.#delivery.copiedEnd, this.#index.lastOffset + 1)) this.#prepare();
  }

  /** Log offset of the oldest waiting message; infinite if there is none. Works on slaves too. */
  neededFrom(): number {
    if (!this.#isOpen) return this.#isUsed ? this.#parts.store.minOffset : Number.POSITIVE_INFINITY;
    const logOffset = this.#index.neededFrom();
    this.#repairIfDamaged();
    return logOffset;
  }

  release(end: number): void {
    void this.#mover.moveBefore(end);
  }

  checkpoint(progress: SafelyDelivered = this.#settled): Buffer {
    const { clock } = this.#parts.runtime;
    const times = { counter: this.#save.counter, savedMs: clock.wallMs() };
    return encodeCheckpoint(progress, { ...times, logEnd: this.#timerLog.end });
  }

  facts(): TimerFacts {
    const { clock } = this.#parts.runtime;
    const { next, queue } = this.#index;
    const notOnWheel = Math.max(0, queue.maxOffset - next);
    const oldestMs = notOnWheel === 0 ? undefined : this.#parts.store.storeTimeOf(queue, next);
    return {
      notOnWheel,
      notOnWheelMs: oldestMs === undefined ? 0 : Math.max(0, clock.wallMs() - oldestMs),
      lateMs: this.#isMaster ? this.#delivery.lateMs : 0,
    };
  }

  /** For each bound in `seconds`: the number of messages due between the previous bound and this one. */
  waitingWithin(seconds: readonly number[]): number[] {
    const nowMs = this.#slotAt(this.#parts.runtime.clock.wallMs());
    const endOf = (bound = 0): number => this.#slotAt(nowMs + bound * 1000);
    return seconds.map((bound, index) =>
      this.#wheel.countBetween(endOf(seconds[index - 1]), endOf(bound)),
    );
  }

  /** Undefined while the wheel is being opened or repaired. Throws `DiskError`. */
  findWaiting(): WaitingMessages | undefined {
    this.#repairIfDamaged();
    if (this.#isPreparing) return undefined;
    const { queueOffset, readMs } = this.#progress.settled;
    if (this.#isOpen) this.#timerLog.flush();
    const { end } = this.#timerLog;
    return {
      queueOffset: Math.min(queueOffset, this.#index.next),
      deliveredMs: readMs,
      onWheel: (topic) => this.#index.listFor(topic, readMs, end),
    };
  }

  adopt(checkpoint: Buffer): void {
    const theirs = decodeCheckpoint(checkpoint, this.#parts.store.writtenEnd);
    if (theirs === undefined || this.#isMaster) return;
    // Round to our slots, as a RocketMQ master's precision may differ. One slot may be redelivered.
    const readMs = this.#slotAt(theirs.readMs);
    const untilMs = readMs < theirs.readMs ? 0 : theirs.untilMs;
    this.#progress.adopt({ ...theirs, readMs, untilMs });
    this.settleAdopted();
  }

  /** Call this regularly on a slave: its log may have become safe up to the adopted checkpoint. */
  settleAdopted(): void {
    const { settled } = this.#progress;
    this.#progress.settle(this.#parts.store, false);
    if (this.#progress.settled === settled) return;
    if (this.#isOpen && !this.#knowsProgress) this.#arm(0);
    this.#knowsProgress = true;
    if (this.#isOpen) this.#save.changed();
    else if (this.#isUsed && !this.#isPreparing) this.#prepare();
  }

  /** On a slave: the time up to which the master has delivered. Undefined while the wheel is behind. */
  get deliveredMs(): number | undefined {
    const { adopted, now } = this.#progress;
    const hasAll = this.#isOpen && this.#index.next >= this.#index.queue.maxOffset;
    if (!hasAll || this.#isPreparing || adopted !== undefined) return undefined;
    return Math.max(now.readMs, now.untilMs);
  }

  /** On a slave: the messages that are due after `fromMs`. */
  walkFrom(fromMs: number): DueWalk {
    return new DueWalk(
      this.#delivery.slotParts,
      this.#parts.store,
      fromMs,
      this.#parts.runtime.internalErrors,
    );
  }

  /** The progress that corresponds to the current end of the log. */
  get newest(): SafelyDelivered {
    return this.#progress.adopted ?? this.#progress.now;
  }

  /** Whether the files have the `newest` progress. */
  get isSaved(): boolean {
    return !this.#isUsed || this.newest === this.#save.durable;
  }

  /**
   * Called when the broker begins to stop. No more messages are put on the wheel: the saved progress
   * would not include them, so RocketMQ would add them again and deliver them twice.
   */
  beginClose(): void {
    this.#closesAsMaster = this.#isMaster;
    this.stop();
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** After `beginClose`: saves everything, so that the next start delivers nothing again. */
  async close(): Promise<void> {
    const { runtime, store } = this.#parts;
    const { clock } = runtime;
    const untilMs = clock.monotonicMs() + CLOSE_MS;
    this.#progress.settle(store, false);
    // A broker that was always a slave has no progress of its own.
    const hasProgress = this.#closesAsMaster || this.#delivery.copiedEnd > 0;
    while (hasProgress && !this.#progress.isSettled && clock.monotonicMs() < untilMs) {
      await sleep(clock, CLOSE_POLL_MS);
      this.#progress.settle(store, false);
    }
    await this.#save.finish();
    this.#check.close();
    this.#wheel.close();
    await this.#timerLog.close();
  }

  get #settled(): SafelyDelivered {
    this.#progress.settle(this.#parts.store, this.#isMaster);
    return this.#progress.settled;
  }

  get #openMs(): number | undefined {
    const isReady = this.#isMaster && this.#isOpen && !this.#isPreparing;
    const { adopted, now } = this.#progress;
    return isReady && adopted === undefined && !this.#parts.escaped.isAwaited
      ? now.readMs
      : undefined;
  }

  get #isUsed(): boolean {
    return this.#isOpen || this.#check.exists || this.#index.queue.maxOffset > 0;
  }

  get #isPreparing(): boolean {
    return this.#preparation !== undefined;
  }

  /** Limits the progress, in memory and on disk, to the messages that the timer topic still has. */
  #forgetLostMessages(): void {
    const { nextOffset } = this.#index.queue;
    if (!this.#progress.forgetMessagesFrom(nextOffset)) return;
    this.#save.forgetMessagesFrom(nextOffset);
    if (nextOffset === 0) this.#knowsProgress = this.#isMaster;
  }

  #slotAt(timeMs: number): number {
    return timeMs - (timeMs % this.#precisionMs);
  }

  #nextToSave(): number | undefined {
    if (!this.#isOpen || this.#preparation !== undefined) return undefined;
    this.#progress.settle(this.#parts.store, this.#isMaster);
    return this.#index.next;
  }

  #arm(ms: number, hasDelivered = false): void {
    if (ms === Number.POSITIVE_INFINITY || this.#isSoon || this.#isClosed) return;
    this.#timer?.cancel();
    this.#isSoon = ms === 0;
    const { clock } = this.#parts.runtime;
    this.#timer =
      this.#isSoon && hasDelivered
        ? continueSoon(clock, this.#onTime)
        : afterDue(clock, ms, this.#onTime);
  }

  readonly #onTime = (): void => {
    const { copiedEnd } = this.#delivery;
    this.#isSoon = false;
    const ms = this.#attempt();
    this.#arm(ms, this.#delivery.copiedEnd !== copiedEnd);
  };

  #prepare(): void {
    this.#preparation = this.#preparations();
    this.#arm(0);
  }

  #repairIfDamaged(): void {
    if (!this.#isPreparing && this.#index.damage !== undefined) this.#prepare();
  }

  *#preparations(): Generator<void> {
    if (!this.#isOpen) yield* this.#index.open(this.#saved);
    this.#isOpen = true;
    this.#damage = this.#index.damage ?? this.#damage;
    if (this.#damage !== undefined) yield* this.#index.startAnew(this.#damage);
    this.#damage = undefined;
    this.#precision.save();
    yield* this.#index.removeLost();
    // Go back to the settled progress, and repeat the deliveries after it.
    this.#progress.goBack();
    yield* this.#index.rollBack(this.#progress.now.queueOffset);
    this.#delivery.begin();
  }

  /** Does one step of work, and returns the delay until the next step. */
  #attempt(): number {
    const { log } = this.#parts.runtime;
    try {
      const ms = this.#step();
      this.#hasFailed = false;
      return ms;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!this.#hasFailed) log.warn('Cannot write the timer files; trying again', { error });
      this.#hasFailed = true;
      if (this.#preparation !== undefined) this.#preparation = this.#preparations();
      return RETRY_MS;
    }
  }

  #step(): number {
    // A new master continues from the former master's progress. Wait until that progress is settled.
    if (this.#isMaster && this.#progress.adopted !== undefined) {
      this.settleAdopted();
      return SETTLE_MS;
    }
    this.#repairIfDamaged();
    if (this.#preparation !== undefined) {
      const { done } = this.#preparation.next();
      if (done === true) this.#preparation = undefined;
      return 0;
    }
    return this.#deliverAndFollow();
  }

  #deliverAndFollow(): number {
    const { copiedEnd } = this.#delivery;
    const waitMs = this.#isMaster ? this.#delivery.deliver() : Number.POSITIVE_INFINITY;
    if (this.#isPreparing) return 0;
    const { next } = this.#index;
    // Record the progress first, so that no new message is put in a slot earlier than the open slot.
    if (this.#isMaster) this.#delivery.noteProgress();
    const mustWait = this.#isMaster ? this.#delivery.isFull : !this.#knowsProgress;
    const canRead = mustWait || this.#index.follow(ARRIVALS_AT_ONCE, this.#arrived);
    if (this.#isMaster) this.#delivery.noteProgress();
    const hasDelivered = this.#delivery.copiedEnd !== copiedEnd;
    if (hasDelivered) this.#tellListeners();
    if (hasDelivered || this.#index.next !== next) this.#save.changed();
    this.#clean();
    if (!canRead) return RETRY_MS;
    return this.#index.next === next ? waitMs : 0;
  }

  #tellListeners(): void {
    for (const run of this.#deliveryListeners) run();
  }

  readonly #arrived = (message: Arrival): void => {
    const { dueMs, bornMs, topic } = message.timed;
    this.#delaysOf(topic).observe((dueMs - bornMs) / 1000);
    if (this.#isMaster) this.#delivery.arrive(message);
  };

  #clean(): void {
    const nowMs = this.#parts.runtime.clock.monotonicMs();
    if (nowMs - this.#cleanedMs < CLEAN_MS || this.#save.isSaving) return;
    this.#cleanedMs = nowMs;
    this.#timerLog.removeExpired(this.#parts.store.minOffset);
  }
}
