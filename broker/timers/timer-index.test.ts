import { expect, test } from 'vitest';
import { TimerIndex, type TimerIndexParts } from './timer-index.ts';

test('a start keeps the messages of its queue on the wheel, also beyond the confirm offset', () => {
  // The wheel has the messages at 100 and 200. Only the first is in the queue.
  const units = [100, 200].map((logOffset) => ({ logOffset, slotMs: logOffset, flags: 0 }));
  const queue = { minOffset: 0, maxOffset: 1, logOffsetOf: () => 100, isDamaged: () => false };
  const removed: number[] = [];
  const index = new TimerIndex({
    store: { confirmOffset: 0, topic: () => ({ queue: () => queue }) },
    timerLog: {
      start: 0,
      end: units.length,
      before: (end: number) => end - 1,
      read: (position: number) => units[position],
      cut: () => undefined,
    },
    wheel: { rollBack: (slotMs: number) => removed.push(slotMs) },
    timerCounts: { rollBack: () => undefined },
    isSaving: () => false,
    forgetFrom: () => undefined,
  } as unknown as TimerIndexParts);
  index.next = units.length;
  Array.from(index.removeLost());
  expect({ removed, next: index.next }).toEqual({ removed: [200], next: 1 });
});

test.each([
  { maxOffset: 200, needed: Number.POSITIVE_INFINITY },
  { maxOffset: 201, needed: 5000 },
])('messages that the queue no longer has keep no log: %j', ({ maxOffset, needed }) => {
  const logOffsetOf = (offset: number) => (offset < 200 ? -1 : 5000);
  const queue = { minOffset: 200, maxOffset, logOffsetOf, isDamaged: () => false };
  const index = new TimerIndex({
    store: { confirmOffset: 0, topic: () => ({ queue: () => queue }) },
    timerLog: { start: 0, end: 0, parts: () => [] },
    delivered: () => ({ readMs: 0, untilMs: 0 }),
  } as unknown as TimerIndexParts);
  expect(index.neededFrom()).toBe(needed);
});
