import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { TimerIndex, type TimerIndexParts } from './timer-index.ts';

const NOT_MOVED = { flushedEnd: 0, forgetFrom: () => false };

/** The message with the queue offset `n` has the log offset `100 * (n + 1)`. */
function indexWith(counts: { readonly queued: number; readonly onWheel: number }) {
  const logOffsetOf = (offset: number): number => 100 * (offset + 1);
  const queue = { minOffset: 0, maxOffset: counts.queued, logOffsetOf, isDamaged: () => false };
  const units: { readonly logOffset: number }[] = [];
  const index = new TimerIndex({
    store: { confirmOffset: 0, topic: () => ({ queue: () => queue }) },
    timerLog: {
      start: 0,
      get end() {
        return units.length;
      },
      before: (end: number) => end - 1,
      read: (position: number) => units[position],
      cut: (end: number) => units.splice(end),
    },
    wheel: { rollBack: () => undefined },
    timerCounts: { rollBack: () => undefined },
    moved: NOT_MOVED,
    isSaving: () => false,
    forgetFrom: () => undefined,
  } as unknown as TimerIndexParts);
  const followUpTo = (end: number): void => {
    while (index.next < end) units.push({ logOffset: logOffsetOf(index.next++) });
  };
  followUpTo(counts.onWheel);
  return { followUpTo, index, queue, waiting: () => units.map(({ logOffset }) => logOffset) };
}

test('a start keeps the messages of its queue on the wheel, also beyond the confirm offset', () => {
  const { index, waiting } = indexWith({ queued: 1, onWheel: 2 });
  Array.from(index.removeLost());
  expect([waiting(), index.next]).toEqual([[100], 1]);
});

test('after a loss each message waits once, even if the queue lagged behind the log', async () => {
  const count = fc.nat(4);
  const counts = fc.record({ queued: count, unconfirmed: count, later: count, unread: count });
  await fc.assert(
    fc.property(counts, ({ later, queued, unconfirmed, unread }) => {
      const { followUpTo, index, queue, waiting } = indexWith({ queued, onWheel: queued });
      Array.from(index.removeLost());
      index.noteLoss(queue.logOffsetOf(queued + unconfirmed));
      queue.maxOffset += unconfirmed + later;
      followUpTo(queue.maxOffset - unread);
      Array.from(index.removeLost());
      followUpTo(queue.maxOffset);
      const all = Array.from({ length: queue.maxOffset }, (_, at) => queue.logOffsetOf(at));
      expect(waiting()).toEqual(all);
    }),
  );
});

test.each([
  { maxOffset: 200, needed: Number.POSITIVE_INFINITY },
  { maxOffset: 201, needed: 5000 },
])('messages that the queue no longer has keep no log: %j', ({ maxOffset, needed }) => {
  const logOffsetOf = (offset: number) => (offset < 200 ? -1 : 5000);
  const queue = { minOffset: 200, maxOffset, logOffsetOf, isDamaged: () => false };
  const index = new TimerIndex({
    store: { confirmOffset: 0, minOffset: 0, topic: () => ({ queue: () => queue }) },
    moved: NOT_MOVED,
    timerLog: { start: 0, end: 0, parts: () => [] },
    delivered: () => ({ readMs: 0, untilMs: 0 }),
  } as unknown as TimerIndexParts);
  expect(index.neededFrom()).toBe(needed);
});
