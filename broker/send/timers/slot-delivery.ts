/**
 * Delivers the slots in order, each message as soon as it is due. Records its progress, so that
 * delivery can resume after a failure.
 */

import { assert, type Clock } from '../../../runtime/mod.ts';
import type { LogStore } from '../../../store/mod.ts';
import { COPIES_PER_TURN } from '../../storing/store-message.ts';
import type { Delivery } from './delivery.ts';
import { OpenSlot, type OpenSlotParts } from './open-slot.ts';
import type { TimerCounts } from './timer-counts.ts';
import type { Arrival, TimerIndex } from './timer-index.ts';
import type { PlacedUnit, TimerLog } from './timer-log.ts';
import type { TimerProgress } from './timer-progress.ts';
import type { TimerWheel } from './timer-wheel.ts';

export interface SlotDeliveryParts {
  readonly clock: Clock;
  readonly store: LogStore;
  readonly wheel: TimerWheel;
  readonly timerLog: TimerLog;
  readonly index: TimerIndex;
  readonly moved: OpenSlotParts['moved'];
  readonly progress: TimerProgress;
  readonly timerCounts: TimerCounts;
  readonly delivery: Delivery;
  readonly precisionMs: number;
  readonly onDamage: (reason: string) => void;
  /** Whether damage or a loss was found. If so, `begin` is called before the next `deliver`. */
  readonly isInterrupted: () => boolean;
}

/** Limits for one step: about a millisecond of work, so that other requests hardly wait. */
const UNITS_AT_ONCE = 2048;
const SLOTS_AT_ONCE = 4096;
const RETRY_MS = 100;
const CONFIRM_MS = 5;

export class SlotDelivery {
  readonly #parts: SlotDeliveryParts;
  readonly slotParts: OpenSlotParts;
  readonly #slot: OpenSlot;
  /** The timed messages before this log offset must be on the wheel before delivery continues. */
  #neededEnd: number | undefined;
  #mustCatchUp = true;
  /** The last time at which all due messages had been delivered. */
  #deliveredMs = 0;
  #lacksRoom = false;
  /** Delivery waits until the wheel has the moved messages before this log offset. */
  movedEnd = 0;
  /** The log offset after the copy that was delivered last. */
  copiedEnd = 0;

  constructor(parts: SlotDeliveryParts) {
    this.#parts = parts;
    const { delivery, moved, precisionMs, timerLog, wheel } = parts;
    this.slotParts = { wheel, timerLog, precisionMs, moved, recalledBy: delivery.recalledBy };
    this.#slot = new OpenSlot(this.slotParts);
  }

  /** Whether arriving messages must wait, because the open slot has too many. */
  get isFull(): boolean {
    return this.#slot.isFull && !this.#lacksRoom && this.movedEnd === 0;
  }

  /** Whether the first due message waits for room on the disk. */
  get isStalled(): boolean {
    return this.#lacksRoom && !this.#isRefilling;
  }

  listUndelivered(units: readonly PlacedUnit[]): PlacedUnit[] {
    return this.#slot.listUndelivered(units);
  }

  get lateMs(): number {
    const { due, endMs } = this.#slot;
    return this.#isIdle
      ? 0
      : Math.max(0, this.#parts.clock.wallMs() - Math.min(due.firstMs, endMs));
  }

  /** Starts delivery at the recorded progress. */
  begin(): void {
    const { readMs, untilMs } = this.#parts.progress.now;
    this.#slot.open(readMs, untilMs);
    this.#deliveredMs = untilMs;
    this.#mustCatchUp = true;
    this.#lacksRoom = false;
    this.movedEnd = Math.min(this.movedEnd, this.#parts.store.appendedEnd);
    this.#neededEnd = undefined;
  }

  /** Called for each message that was put on the wheel. */
  arrive({ timed: { dueMs, outMs, recalls }, logOffset, slotMs }: Arrival): void {
    const slot = this.#slot;
    assert(slotMs >= slot.startMs, 'no message in a slot that is delivered');
    if (slotMs > slot.startMs) return;
    const isEarlier = slotMs < outMs;
    if (recalls !== undefined && !isEarlier) slot.recall(recalls);
    else if (isEarlier) slot.due.add(slot.endMs, logOffset);
    else if (!this.#isRefilling || dueMs > this.#parts.progress.now.untilMs) {
      slot.due.add(dueMs, logOffset);
    }
  }

  /** Delivers some of the due messages. Returns the time until more are due. */
  deliver(): number {
    const { clock, onDamage, store } = this.#parts;
    const nowMs = clock.wallMs();
    const slot = this.#slot;
    const isOver = slot.isEmpty && nowMs >= slot.endMs;
    if (!this.#mayDeliver(isOver)) return CONFIRM_MS;
    if (isOver) this.#openNext(nowMs);
    if (!slot.read(UNITS_AT_ONCE)) {
      onDamage('the timer log is damaged');
      return 0;
    }
    if (slot.isReading) return 0;
    const logEndMax = store.appendedEnd + COPIES_PER_TURN.bytes;
    for (let count = 0; slot.due.firstMs <= nowMs; count++) {
      if (count >= this.#parts.delivery.copiesOfTurn || store.appendedEnd >= logEndMax) return 0;
      if (!this.#deliverFirst()) return RETRY_MS;
      if (this.#parts.isInterrupted()) return 0;
    }
    this.#deliveredMs = nowMs;
    this.#lacksRoom = false;
    return this.#untilNext(nowMs);
  }

  /** Records the progress. `queueOffset` does not advance while a late message is still waiting. */
  noteProgress(): void {
    const { index, progress, store } = this.#parts;
    if (this.#isRefilling) return;
    const { due, startMs } = this.#slot;
    const queueOffset = due.firstMs <= startMs ? progress.now.queueOffset : index.next;
    const untilMs = this.#slot.deliveredUntil(this.#deliveredMs);
    const lateEnd = index.next;
    progress.move({ readMs: startMs, untilMs, queueOffset, lateEnd, logEnd: store.appendedEnd });
    progress.settle(store, true);
  }

  /** Called at shutdown. Records progress in whole slots, as RocketMQ may use the store next. */
  finish(): void {
    const { progress } = this.#parts;
    this.noteProgress();
    if (this.#isRefilling || !this.#slot.isEmpty) return;
    // Reset `untilMs`, because no message of the next slot has been delivered yet.
    progress.move({ ...progress.now, readMs: this.#slot.endMs, untilMs: 0 });
  }

  /** Whether the wheel is still being refilled with messages that the progress already covers. */
  get #isRefilling(): boolean {
    const { index, progress } = this.#parts;
    const { lateEnd, queueOffset } = progress.now;
    return index.next < Math.min(Math.max(queueOffset, lateEnd), index.queue.maxOffset);
  }

  get #isIdle(): boolean {
    return this.#slot.isEmpty && this.#parts.wheel.newestMs <= this.#slot.startMs;
  }

  #mayDeliver(isOver: boolean): boolean {
    const { index, store } = this.#parts;
    if (this.movedEnd > 0 && (store.confirmOffset < this.movedEnd || !index.has(this.movedEnd))) {
      return false;
    }
    this.movedEnd = 0;
    // A full slot accepts no more messages, so it must not wait for the wheel to catch up.
    const mustCatchUp = isOver || (this.#mustCatchUp && !this.#slot.isFull);
    if (mustCatchUp && !this.#hasCaughtUp()) return false;
    this.#mustCatchUp = false;
    return true;
  }

  /** Returns false if the message cannot be stored now. */
  #deliverFirst(): boolean {
    const { delivery, moved, onDamage, store } = this.#parts;
    const { due } = this.#slot;
    const { firstMs, firstOffset } = due;
    // Remove the message before the append, which may detect a lost log tail and restart delivery.
    due.removeFirst();
    if (firstOffset < moved.end) return true;
    const outcome = delivery.deliver(firstOffset, this.#slot);
    this.#lacksRoom = outcome === 'later' && !store.takesCopy();
    if (outcome === 'damaged') onDamage('the timer log does not fit to the log');
    if (outcome === 'later') due.add(firstMs, firstOffset);
    else this.copiedEnd = store.appendedEnd;
    return outcome !== 'later';
  }

  #untilNext(nowMs: number): number {
    const { index, store, timerCounts, wheel } = this.#parts;
    const { due, endMs, isEmpty, startMs } = this.#slot;
    if (!this.#isIdle) return Math.max(0, (isEmpty ? endMs : due.firstMs) - nowMs);
    if (index.has(store.confirmOffset)) timerCounts.clear();
    // Wake up when the last used slot ends, and record it as delivered. RocketMQ counts whole slots.
    return wheel.newestMs === startMs ? Math.max(0, endMs - nowMs) : Number.POSITIVE_INFINITY;
  }

  /**
   * Whether the wheel has everything that was stored when this wait began. A recall that was
   * acknowledged before a slot starts must be on the wheel before that slot opens.
   */
  #hasCaughtUp(): boolean {
    const { index, store } = this.#parts;
    this.#neededEnd ??= store.appendedEnd;
    if (store.confirmOffset < this.#neededEnd || !index.has(this.#neededEnd)) return false;
    this.#neededEnd = undefined;
    return true;
  }

  /** Opens the next slot that has begun and has messages; if there is none, the current slot. */
  #openNext(nowMs: number): void {
    const { precisionMs, wheel } = this.#parts;
    const currentMs = nowMs - (nowMs % precisionMs);
    let startMs = wheel.newestMs < this.#slot.endMs ? currentMs : this.#slot.endMs;
    for (let count = 0; startMs < currentMs && wheel.lastOf(startMs) < 0; count++) {
      if (count === SLOTS_AT_ONCE) break;
      startMs += precisionMs;
    }
    this.#slot.open(startMs);
  }
}
