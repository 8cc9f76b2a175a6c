import { expect, test } from 'vitest';
import { timerMetrics } from '../../../protocol/bodies/mod.ts';
import { TimerCounts } from './timer-counts.ts';

test('a save updates the changed counts and copies no table', () => {
  let nowMs = 1;
  const counts = new TimerCounts(() => nowMs);
  for (const topic of ['a', 'b', 'c']) counts.arrive(topic, 1);
  const { timingCount } = counts.toBody();
  nowMs = 2;
  counts.arrive('a', 1);
  counts.arrive('c', -2);
  expect(counts.toBody().timingCount).toBe(timingCount);
  nowMs = 3;
  const saved = timerMetrics.encode(counts.toBody());
  expect(JSON.parse(saved.toString())).toEqual({
    dataVersion: { counter: 5, stateVersion: 0, timestamp: 2 },
    timingCount: {
      a: { count: 2, timeStamp: 2 },
      b: { count: 1, timeStamp: 1 },
      c: { count: 0, timeStamp: 2 },
    },
  });
  const loaded = new TimerCounts(() => nowMs);
  loaded.load(timerMetrics.decode(saved));
  expect(timerMetrics.encode(loaded.toBody())).toEqual(saved);
});
