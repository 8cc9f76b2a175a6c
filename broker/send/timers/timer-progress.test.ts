import { expect, test } from 'vitest';
import { TimerProgress } from './timer-progress.ts';

test("a slave that opens its timers keeps the master's progress, unless the log loses it", () => {
  const settledAfter = (logEnd: number): number => {
    const progress = new TimerProgress({ readMs: 0, untilMs: 0, lateEnd: 0, queueOffset: 0 });
    progress.adopt({ readMs: 1000, untilMs: 0, lateEnd: 0, queueOffset: 5, logEnd: 100 });
    progress.forgetAdopted(logEnd);
    progress.goBack();
    progress.settle({ confirmOffset: 200, flushedEnd: 200 }, false);
    return progress.settled.queueOffset;
  };
  expect([settledAfter(100), settledAfter(99)]).toEqual([5, 0]);
});

test('a master that is elected again goes on after its unconfirmed copies, if it still has them', () => {
  const nextAfter = (logEnd: number): number => {
    const progress = new TimerProgress({ readMs: 0, untilMs: 0, lateEnd: 0, queueOffset: 0 });
    progress.move({ readMs: 1000, untilMs: 0, lateEnd: 0, queueOffset: 5, logEnd: 100 });
    progress.stop();
    progress.forgetAdopted(logEnd);
    return (progress.adopted ?? progress.settled).queueOffset;
  };
  expect([nextAfter(100), nextAfter(99)]).toEqual([5, 0]);
});
