import { expect, test } from 'vitest';
import { SlotDelivery, type SlotDeliveryParts } from './slot-delivery.ts';
import { TimerProgress } from './timer-progress.ts';

test('a master that stops while it is behind skips nothing of the next slot', () => {
  // Two messages in two slots, due at 1100 and 2100. Both are late: it is 2500.
  const units = [1000, 2000].map((slotMs) => {
    return { slotMs, beforeEndMs: 900, logOffset: slotMs, previous: -1, flags: 0 };
  });
  const progress = new TimerProgress({ readMs: 1000, untilMs: 0, lateEnd: 0, queueOffset: 2 });
  const store = { appendedEnd: 100, confirmOffset: 100, flushedEnd: 100 };
  const delivered: number[] = [];
  const slots = new SlotDelivery({
    clock: { wallMs: () => 2500 },
    store,
    wheel: { newestMs: 2000, lastOf: (slotMs: number) => slotMs / 1000 - 1 },
    timerLog: { read: (position: number) => units[position] },
    index: { next: 2, queue: { maxOffset: 2 }, has: () => true },
    progress,
    moved: { end: 0 },
    timerCounts: { clear: () => undefined },
    delivery: { deliver: (logOffset: number) => delivered.push(logOffset) && 'delivered' },
    precisionMs: 1000,
    isInterrupted: () => false,
  } as unknown as SlotDeliveryParts);
  slots.begin();
  slots.deliver();
  slots.finish();
  slots.begin();
  slots.deliver();
  expect(delivered).toEqual([1000, 2000]);
});
