import { expect, test } from 'vitest';
import { HALF_TOPIC } from '../../../protocol/mod.ts';
import type { ConsumeQueue, QueueEntries } from '../../../store/mod.ts';
import { WaitingMessages, type WaitingParts } from './waiting-messages.ts';

const RECORDS = 1000;

/** How many records a count reads between its own pauses, in each of which the queue grows. */
function readsOf(isShared: boolean, growth: number): number[] {
  const reads: number[] = [];
  let read = 0;
  const entries = (_: number, count: number, run: QueueEntries): void => {
    Object.assign(run, { count, logOffset: () => -1, isMessage: () => false });
    read += count;
  };
  const queue = { topic: { name: HALF_TOPIC }, minOffset: 0, maxOffset: RECORDS, entries };
  const endOfTurn = (): void => {
    reads.push(read);
    read = 0;
    queue.maxOffset += growth;
  };
  const waiting = new WaitingMessages({
    runtime: { clock: { endOfTurn } },
    config: {},
    accounts: { ownership: 1 },
    shares: { isShared },
    halves: { readEnd: Infinity },
    store: { minOffset: 0, observe() {}, coldReader: { loadsRange: () => false } },
  } as unknown as WaitingParts);
  for (const step of waiting.findIn(queue as unknown as ConsumeQueue)) {
    if (typeof step !== 'number') step(() => undefined);
  }
  return [...reads, read];
}

test.each([0, 3, 30])('beside tenants, short steps outrun %i new records a turn', (growth) => {
  const reads = readsOf(true, growth);
  expect(reads.reduce((sum, one) => sum + one)).toBe(RECORDS);
  expect(Math.max(...reads)).toBeLessThanOrEqual(4 + 2 * growth);
  expect(reads.length * growth).toBeLessThan(RECORDS);
});

test('without several active tenants, it adds no pause', () => {
  expect(readsOf(false, 0)).toEqual([RECORDS]);
});
