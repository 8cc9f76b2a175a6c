import { expect, test } from 'vitest';
import { BacklogAge } from './network.ts';

test('the age of a backlog grows with each turn that accepts, and ends with one that does not', () => {
  let nowMs = 0;
  const atEnd: (() => void)[] = [];
  const backlog = new BacklogAge({ now: () => nowMs, endOfTurn: (run) => void atEnd.push(run) });
  const ages = [true, true, true, false, true, true, false, false].map((accepts) => {
    nowMs += 100;
    const age = accepts ? backlog.noteAccepted() : 'none';
    for (const run of atEnd.splice(0)) run();
    return age;
  });
  expect(ages).toEqual([0, 100, 200, 'none', 0, 100, 'none', 'none']);
  expect(atEnd).toEqual([]);
});
