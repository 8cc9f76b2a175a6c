/**
 * Finds the timed messages that become due, for a slave that acts as master. It only reads the wheel,
 * so the progress of the master stays as it is. The wheel must not change during a walk.
 */

import { isSystemTopic } from '../../../protocol/mod.ts';
import { type InternalErrors } from '../../../runtime/mod.ts';
import type { RecordStore } from '../../../store/mod.ts';
import { MessageReader } from '../../storing/message-reader.ts';
import { OpenSlot, type OpenSlotParts } from './open-slot.ts';
import { readTimed, slotOf, type TimedMessage } from './timed-message.ts';

/** About a millisecond of work. */
const UNITS_AT_ONCE = 2048;

/**
 * Whether an acting master may pass the message to another group. It may not pass on a message that
 * must be rolled again, or a POP record, which would be useless to another group.
 */
export function mayEscape(timed: TimedMessage): boolean {
  return slotOf(timed) === timed.outMs && !isSystemTopic(timed.topic);
}

export class DueWalk {
  readonly #slot: OpenSlot;
  readonly #reader: MessageReader;
  readonly #internalErrors: InternalErrors;
  readonly #precisionMs: number;
  /** All messages that are due up to this time have been found. */
  untilMs: number;

  constructor(
    parts: OpenSlotParts,
    store: RecordStore,
    fromMs: number,
    internalErrors: InternalErrors,
  ) {
    this.#internalErrors = internalErrors;
    this.#slot = new OpenSlot(parts);
    this.#reader = new MessageReader(store);
    this.#precisionMs = parts.precisionMs;
    this.untilMs = fromMs;
    this.#slot.open(fromMs - (fromMs % parts.precisionMs), fromMs);
  }

  next(nowMs: number, countMax: number): number[] {
    const slot = this.#slot;
    const found: number[] = [];
    for (let left = UNITS_AT_ONCE; left > 0 && found.length < countMax; left--) {
      if (!slot.read(UNITS_AT_ONCE) || slot.isReading) break;
      if (slot.due.firstMs <= nowMs) {
        const { firstOffset } = slot.due;
        slot.due.removeFirst();
        if (this.#isToDeliver(firstOffset)) found.push(firstOffset);
        continue;
      }
      this.untilMs = Math.max(this.untilMs, Math.min(slot.deliveredUntil(nowMs), slot.endMs));
      if (!slot.isEmpty || nowMs < slot.endMs) break;
      slot.open(slot.endMs, this.untilMs);
    }
    return found;
  }

  #isToDeliver(logOffset: number): boolean {
    const { properties } = this.#reader;
    const record = this.#reader.find(logOffset);
    const timed =
      record &&
      this.#internalErrors.attempt('a timed message', () =>
        readTimed(record, properties, this.#precisionMs),
      );
    // Include an unreadable message, or it would count as delivered. The master may have a good copy.
    if (timed === undefined) return true;
    const isRecalled =
      timed.recalls !== undefined || this.#slot.isRecalled(timed.topic, properties);
    return !isRecalled && mayEscape(timed);
  }
}
