/**
 * The slot that is being delivered; its length is `timerPrecisionMs`. Its units are read from the
 * newest to the oldest, so a recall is read before the message that it recalls.
 *
 * Bound: it holds `MESSAGES_MAX` messages. If a slot has more, the rest is read when these are
 * delivered.
 */
import { PROPERTY, type PropertyLookup, recallKey } from '../../../protocol/mod.ts';
import { DueMessages } from './due-messages.ts';
import { FLAG, type PlacedUnit, type TimerLog, type Unit } from './timer-log.ts';
import type { TimerWheel } from './timer-wheel.ts';

const MESSAGES_MAX = 262_144;
const NONE = -1;

export interface OpenSlotParts {
  readonly wheel: TimerWheel;
  readonly timerLog: TimerLog;
  readonly precisionMs: number;
  /** The messages before `end` wait as copies now. */
  readonly moved: { readonly end: number };
  /** The key that the record at `logOffset` recalls; false while that record is being repaired. */
  readonly recalledBy: (logOffset: number) => string | undefined | false;
}

export class OpenSlot {
  readonly #parts: OpenSlotParts;
  readonly due: DueMessages = new DueMessages(MESSAGES_MAX);
  readonly #recalled = new Set<string>();
  /** Position of the next unit to read in the timer log. */
  #unread = NONE;
  #untilMs = 0;
  startMs = 0;

  constructor(parts: OpenSlotParts) {
    this.#parts = parts;
  }

  get endMs(): number {
    return this.startMs + this.#parts.precisionMs;
  }

  /** Whether all messages that the slot has so far are delivered. */
  get isEmpty(): boolean {
    return this.#unread === NONE && this.due.count === 0;
  }

  get isFull(): boolean {
    return this.due.isFull;
  }

  /** Opens a slot. Its messages that are due up to `untilMs` are already delivered. */
  open(startMs: number, untilMs = 0): void {
    this.startMs = startMs;
    this.#untilMs = untilMs;
    this.due.clear();
    this.#recalled.clear();
    this.#unread = this.#linkTo(this.#parts.wheel.lastOf(startMs));
  }

  /** The units of moved messages are removed with their log files, before their slot opens. */
  #linkTo(position: number): number {
    const { moved, timerLog } = this.#parts;
    return moved.end > 0 && position < timerLog.start ? NONE : position;
  }

  /** Reads up to `count` more units. Returns false if the timer log is damaged. */
  read(count: number): boolean {
    const { timerLog } = this.#parts;
    for (let left = count; left > 0 && this.#unread !== NONE && !this.due.isFull; left--) {
      const position = this.#unread;
      const unit = timerLog.read(position);
      if (unit === undefined || unit.slotMs !== this.startMs || unit.previous >= position) {
        return false;
      }
      if (!this.#take(unit)) break;
      this.#unread = this.#linkTo(unit.previous);
    }
    return true;
  }

  /** Returns false if the unit must be read again. */
  #take({ flags, logOffset, beforeEndMs }: Unit): boolean {
    if (logOffset < this.#parts.moved.end) return true;
    if ((flags & (FLAG.recalls | FLAG.rolls)) === FLAG.recalls) {
      const key = this.#parts.recalledBy(logOffset);
      if (key === false) return false;
      this.recall(key);
    } else if (this.endMs - beforeEndMs > this.#untilMs) {
      this.due.add(this.endMs - beforeEndMs, logOffset);
    }
    return true;
  }

  /**
   * Leaves out the delivered messages of this slot. The progress is only a time, so it counts them as
   * waiting while another message of the same time waits. A recall counts until the slot is over.
   */
  listUndelivered(units: readonly PlacedUnit[]): PlacedUnit[] {
    const waiting = this.due.findBetween(
      units[0]?.[1].logOffset ?? 0,
      units.at(-1)?.[1].logOffset ?? 0,
    );
    return units.filter(
      ([position, { flags, logOffset, slotMs }]) =>
        slotMs > this.startMs ||
        position <= this.#unread ||
        (flags & FLAG.recalls) !== 0 ||
        waiting.has(logOffset),
    );
  }

  /** The time up to which all messages are delivered. Call this after delivering up to `nowMs`. */
  deliveredUntil(nowMs: number): number {
    return Math.min(this.#unread === NONE ? nowMs : this.#untilMs, this.due.firstMs - 1);
  }

  /** Whether units are left to read before the first message can be delivered. */
  get isReading(): boolean {
    return this.#unread !== NONE && !this.due.isFull;
  }

  recall(key: string | undefined): void {
    if (key !== undefined) this.#recalled.add(key);
  }

  isRecalled(topic: string, properties: PropertyLookup): boolean {
    if (this.#recalled.size === 0) return false;
    const uniqueKey = properties.get(PROPERTY.UNIQUE_KEY);
    return uniqueKey !== undefined && this.#recalled.has(recallKey(topic, uniqueKey));
  }
}
