/**
 * The lock of an ordered pop on its queue, in the format of `consumerOrderInfo.json`. The group gets
 * nothing more from the queue until each popped message is acknowledged or visible again.
 */
import type { OrderInfo } from '../../../protocol/bodies/mod.ts';
import { bitsOf, offsetsIn, POP_MESSAGES_MAX } from './message-bits.ts';

const NO_COUNTS: ReadonlyMap<number, number> = new Map();

export interface OrderedPop {
  readonly attemptId: string | undefined;
  readonly popMs: number;
  readonly invisibleMs: number;
}

/**
 * The lock after `offsets` were popped. The delivery count of each message in the former lock is
 * increased, unless the message was suspended.
 */
export function lockAfterPop(
  former: OrderInfo | undefined,
  offsets: readonly number[],
  { attemptId, popMs, invisibleMs }: OrderedPop,
): OrderInfo {
  const [first = 0] = offsets;
  const counts = former === undefined ? NO_COUNTS : countsAfter(former, offsets, attemptId);
  const o = offsets.map((offset, index) => (index === 0 ? offset : offset - first));
  return { a: attemptId, cm: 0, i: invisibleMs, l: popMs, o, oc: counts, popTime: popMs };
}

function countsAfter(former: OrderInfo, offsets: readonly number[], attemptId: string | undefined) {
  const counts = new Map<number, number>();
  const delivered = isSameAttempt(former, attemptId)
    ? []
    : offsetsIn(offsetsOf(former), ~(former.sp ?? 0));
  for (const offset of offsets) {
    const count = (former.oc?.get(offset) ?? 0) + (delivered.includes(offset) ? 1 : 0);
    if (count > 0) counts.set(offset, count);
  }
  return counts;
}

export function lockAfterAck(lock: OrderInfo, isAcked: (offset: number) => boolean): OrderInfo {
  return { ...lock, cm: (lock.cm | bitsOf(offsetsOf(lock), isAcked)) >>> 0 };
}

/** Sets a new visible time. With `isSuspended`, this and later messages do not count as retried. */
export function lockAfterChange(
  lock: OrderInfo,
  offset: number,
  visibleMs: number,
  isSuspended = false,
): OrderInfo {
  const bits = bitsOf(offsetsOf(lock), (at) => (isSuspended ? at >= offset : at === offset));
  const sp = (isSuspended ? (lock.sp ?? 0) | bits : (lock.sp ?? 0) & ~bits) >>> 0;
  return { ...lock, ot: new Map(lock.ot).set(offset, visibleMs), sp: sp === 0 ? undefined : sp };
}

/** Whether a consumer repeats a pop whose answer it missed. It then gets the same messages again. */
export function isSameAttempt(lock: OrderInfo | undefined, attemptId: string | undefined): boolean {
  return attemptId !== undefined && lock?.a === attemptId;
}

export function lockedUntilMs(lock: OrderInfo): number {
  return Math.max(
    0,
    ...unackedOf(lock).map((offset) => lock.ot?.get(offset) ?? lock.popTime + lock.i),
  );
}

export function offsetsOf({ o }: OrderInfo): number[] {
  const [first = 0] = o;
  // Limit the count, because a damaged file may have more offsets than one pop can take.
  return o
    .slice(0, POP_MESSAGES_MAX)
    .map((distance, index) => (index === 0 ? first : first + distance));
}

export function unackedOf(lock: OrderInfo): number[] {
  return offsetsIn(offsetsOf(lock), ~lock.cm);
}
