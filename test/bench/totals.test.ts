import { expect, test } from 'vitest';
import { Ledger } from './totals.ts';

const LOAD = { sent: 10, answered: 10, accepted: 7, refused: { 2: 1, 12: 2 } };

test.each([
  [106, ['accepted 107 in all, stored 106']],
  [107, []],
  [109, []],
  [110, ['accepted 107 in all, stored 110']],
])('only unconfirmed messages may be stored beyond the accepted: %i', async (stored, expected) => {
  const ledger = new Ledger(100);
  ledger.add(LOAD);
  expect(await ledger.check(() => Promise.resolve(stored), 0)).toEqual(expected);
});

test('a request without an answer is reported, once', async () => {
  const ledger = new Ledger(0);
  const countStored = () => Promise.resolve(7);
  ledger.add({ ...LOAD, answered: 9 });
  expect(await ledger.check(countStored, 0)).toEqual(['sent 10, answered 9']);
  expect(await ledger.check(countStored, 0)).toEqual([]);
});
