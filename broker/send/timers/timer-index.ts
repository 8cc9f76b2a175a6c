/**
 * The timer wheel and the timer log together record where each message of the timer topic waits.
 * Masters and slaves both build them by reading that topic in order.
 *
 * Invariant: every message below `next` is in a slot, unless it was delivered before `add` saw it. If
 * the files are damaged, they are rebuilt from the topic.
 */

import { type DecodedRecord, javaHash, TIMER_TOPIC } from '../../../protocol/mod.ts';
import { DiskError, type InternalErrors, type Log } from '../../../runtime/mod.ts';
import type { ConsumeQueue, QueueStore } from '../../../store/mod.ts';
import { MessageReader } from '../../storing/message-reader.ts';
import type { MovedTimers } from './moved-timers.ts';
import { readOrPostpone, slotOf, type TimedMessage } from './timed-message.ts';
import type { Delivered, SavedTimers } from './timer-check.ts';
import type { TimerCounts } from './timer-counts.ts';
import { FLAG, type PlacedUnit, type TimerLog, type Unit } from './timer-log.ts';
import { UNIT_BYTES } from './timer-sums.ts';
import type { TimerWheel } from './timer-wheel.ts';

export interface TimerIndexParts {
  readonly log: Log;
  readonly internalErrors: InternalErrors;
  readonly store: QueueStore;
  readonly wheel: TimerWheel;
  readonly timerLog: TimerLog;
  readonly moved: MovedTimers;
  readonly precisionMs: number;
  readonly timerCounts: TimerCounts;
  readonly delivered: () => Delivered;
  /** Whether the files are being saved. Units must not be replaced during a save. */
  readonly isSaving: () => boolean;
  /** Called before units from `logEnd` on are replaced. */
  readonly forgetFrom: (logEnd: number, next: number) => void;
}

export interface Arrival {
  readonly timed: TimedMessage;
  readonly slotMs: number;
  readonly logOffset: number;
}

interface Ends {
  readonly log: number;
  readonly queue: number;
}

const REMOVED_AT_ONCE = 1024;
/** Number of timer log parts that one call searches for the oldest message. */
const SEARCHED_AT_ONCE = 8;

export class TimerIndex {
  readonly #parts: TimerIndexParts;
  readonly #reader: MessageReader;
  /** After a loss: where the commit log and the timer topic now end. Cleared by `removeLost`. */
  #lostFrom: Ends | undefined;
  /** Offset in the timer topic of the next message to put on the wheel. */
  next = 0;
  /** Position in the timer log before which no message waits. */
  #oldest = 0;
  /** Log offset of the last message on the wheel. */
  lastOffset = -1;

  constructor(parts: TimerIndexParts) {
    this.#parts = parts;
    this.#reader = new MessageReader(parts.store);
    // Remove the units of messages that a crash took from the log. Keep the units of unconfirmed
    // messages that are still in the queue, because `follow` does not read them again.
    const { queue } = this;
    const last = queue.maxOffset > queue.minOffset ? queue.logOffsetOf(queue.maxOffset - 1) : -1;
    const end = queue.isDamaged(queue.maxOffset - 1) ? parts.store.writtenEnd : last + 1;
    this.noteLoss(Math.max(parts.store.confirmOffset, end));
  }

  get queue(): ConsumeQueue {
    return this.#parts.store.topic(TIMER_TOPIC).queue(0);
  }

  /** Describes damage that a read has found. If there is damage, call `startAnew`. */
  get damage(): string | undefined {
    if (this.#parts.wheel.isDamaged) return 'the timer wheel is damaged';
    return this.#parts.timerLog.isDamaged ? 'the timer log is damaged' : undefined;
  }

  /** Whether all messages before `logOffset` are on the wheel. */
  has(logOffset: number): boolean {
    const { queue } = this;
    return this.next >= queue.maxOffset || queue.logOffsetOf(this.next) >= logOffset;
  }

  /** Log offset of the oldest waiting message; a lower bound while the search is unfinished. */
  neededFrom(): number {
    const { moved, store, timerLog } = this.#parts;
    const start = Math.max(moved.flushedEnd, store.minOffset);
    let parts = 0;
    this.#oldest = Math.min(Math.max(this.#oldest, timerLog.start), timerLog.end);
    for (const part of timerLog.parts(timerLog.writtenEnd, this.#oldest)) {
      for (const [position, unit] of part) {
        if (unit.logOffset >= start && this.#isWaiting(unit)) return unit.logOffset;
        this.#oldest = position;
      }
      if (++parts === SEARCHED_AT_ONCE) return part.at(-1)?.[1].logOffset ?? 0;
    }
    if (timerLog.isDamaged) return 0;
    const { queue } = this;
    // A replica that has copied its log anew may lack the messages at `next`.
    const next = Math.max(this.next, queue.minOffset);
    return next < queue.maxOffset ? queue.logOffsetOf(next) : Number.POSITIVE_INFINITY;
  }

  /** Yields, in parts, the oldest messages without a copy that the progress counts as waiting. */
  *listOldest(): Generator<PlacedUnit[]> {
    const { moved, store, timerLog } = this.#parts;
    const start = Math.max(moved.end, store.minOffset);
    this.neededFrom();
    for (const part of timerLog.parts(timerLog.writtenEnd, this.#oldest)) {
      yield part.filter(([, unit]) => unit.logOffset >= start && this.#isWaiting(unit));
    }
  }

  /** Yields the log offsets of a topic's messages in slots from `fromMs` on, up to the position `end`. */
  *listFor(topic: string, fromMs: number, end: number): Generator<number[]> {
    const { timerLog } = this.#parts;
    const hash = javaHash(topic);
    for (const part of timerLog.parts(end)) {
      if (timerLog.isDamaged) throw new DiskError('Other', 'The timer log is damaged');
      yield part
        .filter(([, { slotMs, topicHash }]) => topicHash === hash && slotMs >= fromMs)
        .map(([, { logOffset }]) => logOffset);
    }
  }

  #isWaiting({ beforeEndMs, slotMs }: Unit): boolean {
    const { delivered, precisionMs } = this.#parts;
    const { readMs, untilMs } = delivered();
    return slotMs === readMs ? slotMs + precisionMs - beforeEndMs > untilMs : slotMs > readMs;
  }

  /** Notes that the commit log is lost from offset `log` on. Call `removeLost` before delivery. */
  noteLoss(log: number): void {
    if (this.#parts.moved.forgetFrom(this.queue.nextOffset)) this.#oldest = 0;
    const { log: logEnd = log, queue = this.queue.maxOffset } = this.#lostFrom ?? {};
    this.#lostFrom = {
      log: Math.min(log, logEnd),
      queue: Math.min(queue, this.queue.maxOffset),
    };
  }

  /** Opens the files, and yields between slices of the work. */
  *open(saved: SavedTimers | undefined): Generator<void> {
    const { log, timerLog, wheel } = this.#parts;
    const { ours, logEnd = 0 } = saved ?? {};
    if (saved === undefined || !timerLog.reaches(ours === undefined ? timerLog.start : logEnd)) {
      yield* this.startAnew(
        saved === undefined ? undefined : 'files of the timer log are missing or have another size',
      );
      return;
    }
    if (ours === undefined) {
      timerLog.forgetSums();
      yield* this.#replay(Number.POSITIVE_INFINITY);
      this.#readNext(saved.queueOffset);
      return;
    }
    timerLog.cut(logEnd);
    this.next = ours.next;
    yield* wheel.load();
    if (wheel.sum === ours.sum) return;
    log.info('Filling the timer wheel from its log', { bytes: logEnd - timerLog.start });
    yield* this.#replay(logEnd);
  }

  /** Clears the index, so that `follow` reads the whole topic again. `reason` names the damage. */
  *startAnew(reason?: string): Generator<void> {
    const { forgetFrom, isSaving, log, timerCounts, timerLog, wheel } = this.#parts;
    if (reason !== undefined) log.warn('Rebuilding the timers from the log', { reason });
    while (isSaving()) yield;
    forgetFrom(0, 0);
    timerLog.clear();
    wheel.clear();
    timerCounts.clear();
    this.#oldest = 0;
    this.next = 0;
  }

  *removeLost(): Generator<void> {
    if (this.#lostFrom === undefined) return;
    const { log, queue } = this.#lostFrom;
    // The queue may have lagged behind the log at the loss, and `follow` may have continued since.
    if (queue < this.queue.maxOffset) yield* this.rollBack(queue);
    this.next = Math.min(this.next, queue);
    yield* this.#removeFrom(log);
    this.#lostFrom = undefined;
  }

  /** Removes the messages from `queueOffset` on; `follow` reads them again. */
  *rollBack(queueOffset: number): Generator<void> {
    const { queue } = this;
    const first = Math.max(queueOffset, queue.minOffset);
    if (first >= this.next) return;
    const logOffset = queue.logOffsetOf(first);
    // If the log offset is unknown, all units are removed, so all messages must be read again.
    this.next = logOffset < 0 ? 0 : first;
    yield* this.#removeFrom(logOffset);
  }

  /** Removes the units of messages from `logOffset` on, the newest first. */
  *#removeFrom(logOffset: number): Generator<void> {
    const { forgetFrom, isSaving, timerCounts, timerLog, wheel } = this.#parts;
    let end = timerLog.end;
    for (let count = 1; end > timerLog.start; count++) {
      const position = timerLog.before(end);
      const unit = timerLog.read(position);
      if (unit === undefined) {
        yield* this.startAnew('the timer log is damaged');
        return;
      }
      if (unit.logOffset < logOffset) break;
      wheel.rollBack(unit.slotMs, unit.previous, changeOf(unit.flags));
      timerCounts.rollBack(unit.topicHash, changeOf(unit.flags));
      end = position;
      if (count % REMOVED_AT_ONCE === 0) yield;
    }
    if (end === timerLog.end) return;
    while (isSaving()) yield;
    forgetFrom(end, this.next);
    timerLog.cut(end);
  }

  /**
   * Puts up to `count` new messages on the wheel. Returns false if the next one cannot be read now.
   * Throws `DiskError` if there is no space for the timer log.
   */
  follow(count: number, arrived: (message: Arrival) => void): boolean {
    const { store } = this.#parts;
    const { queue } = this;
    this.next = Math.max(this.next, queue.minOffset);
    for (let left = count; left > 0 && this.next < queue.maxOffset; left--) {
      const record = this.#reader.at(queue, this.next);
      // Stop at a damaged queue entry. An intact entry without a record is a lost message: skip it.
      if (record === undefined && !store.isIntact(queue, this.next)) return false;
      if (record !== undefined && !this.#follow(record, arrived)) return false;
      this.next++;
    }
    return true;
  }

  #follow(record: DecodedRecord, arrived: (message: Arrival) => void): boolean {
    const { internalErrors, log, moved, precisionMs, store } = this.#parts;
    const { logOffset, size } = record;
    const timed = readOrPostpone(record, this.#reader.properties, precisionMs, internalErrors);
    if (timed === undefined) {
      log.warn('Skipped a message without a delivery time in the timer topic', { logOffset });
      return true;
    }
    if (!this.#hasSlot(timed)) return false;
    // A moved message is counted already, unless its original is gone and the wheel was built anew.
    const isCounted = moved.follow(record) >= store.minOffset;
    const slotMs = this.#add(isCounted ? { ...timed, isRepeated: true } : timed, logOffset, size);
    this.lastOffset = Math.max(this.lastOffset, logOffset);
    if (slotMs !== undefined) arrived({ timed, slotMs, logOffset });
    return true;
  }

  /** False if the message's slot may still hold messages from the wheel's previous rotation. */
  #hasSlot(timed: TimedMessage): boolean {
    const { delivered, wheel } = this.#parts;
    return slotOf(timed) - delivered().readMs < wheel.spanMs;
  }

  /** Returns the slot, or undefined if the message was delivered already. */
  #add(timed: TimedMessage, logOffset: number, size: number): number | undefined {
    const { delivered, precisionMs, timerCounts, timerLog, wheel } = this.#parts;
    const { queueOffset, readMs } = delivered();
    const firstMs = slotOf(timed);
    if (firstMs < readMs && this.next < queueOffset) return undefined;
    // Use the first undelivered slot if the message's own slot has already been delivered.
    const slotMs = Math.max(firstMs, readMs);
    const flags =
      FLAG.always |
      (slotMs < timed.outMs ? FLAG.rolls : 0) |
      (timed.recalls === undefined ? 0 : FLAG.recalls) |
      (timed.isRepeated ? FLAG.repeats : 0);
    const position = timerLog.append({
      previous: wheel.lastOf(slotMs),
      flags,
      storedMs: firstMs < readMs ? slotMs : timed.storedMs,
      slotMs,
      logOffset,
      size,
      topicHash: javaHash(timed.topic),
      beforeEndMs: slotMs < timed.outMs ? 0 : slotMs + precisionMs - timed.dueMs,
    });
    wheel.add(slotMs, position, changeOf(flags));
    if (!timed.isRepeated) timerCounts.arrive(timed.topic, changeOf(flags));
    return slotMs;
  }

  /** Fills the wheel from the timer log up to `end`, or to the last valid unit. */
  *#replay(end: number): Generator<void> {
    const { timerLog, wheel } = this.#parts;
    const { readMs } = this.#parts.delivered();
    wheel.clear();
    let done = timerLog.start;
    for (const part of timerLog.parts(end)) {
      for (const [position, unit] of part) {
        if (unit.slotMs >= readMs) {
          if (wheel.lastOf(unit.slotMs) !== unit.previous) {
            yield* this.startAnew('the timer log has gaps');
            return;
          }
          wheel.add(unit.slotMs, position, changeOf(unit.flags));
        }
        done = position + UNIT_BYTES;
      }
      yield;
    }
    if (done < end && Number.isFinite(end)) yield* this.startAnew('the timer log is damaged');
    else timerLog.cut(done);
  }

  /** Derives `next` from the last unit, because RocketMQ does not save `next`. */
  #readNext(fallback: number): void {
    const { timerLog } = this.#parts;
    const last: Unit | undefined = timerLog.read(timerLog.before(timerLog.end));
    const record = last && this.#reader.find(last.logOffset);
    this.next = record === undefined ? fallback : record.queueOffset + 1;
  }
}

function changeOf(flags: number): number {
  if ((flags & FLAG.repeats) !== 0) return 0;
  return (flags & FLAG.recalls) === 0 ? 1 : -1;
}
