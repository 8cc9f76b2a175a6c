import { expect, test } from 'vitest';
import { DELIVERY_MS_MAX, Ledger } from './ledger.ts';

const NONE = { lost: 0, skipped: 0, unwanted: 0, early: 0 };
const newLedger = (): Ledger => new Ledger(() => undefined);

test('only an acknowledged message that does not come is lost, and none stays in memory', () => {
  const ledger = newLedger();
  for (const name of ['missing', 'refused', 'fast', 'usual']) ledger.expect(name, 0);
  ledger.forget('refused');
  ledger.deliver('fast', 1);
  for (const name of ['missing', 'fast', 'usual']) ledger.acknowledge('plain', name);
  ledger.deliver('usual', 2);
  ledger.reportOverdue(DELIVERY_MS_MAX - 1);
  expect(ledger.found).toEqual(NONE);
  ledger.reportOverdue(DELIVERY_MS_MAX);
  expect(ledger.found).toEqual({ ...NONE, lost: 1 });
  expect(ledger.awaitedCount).toBe(0);
});

test('a message that comes before it is due is early', () => {
  const ledger = newLedger();
  ledger.expect('timed', 1000);
  ledger.deliver('timed', 900);
  expect(ledger.found).toEqual({ ...NONE, early: 1 });
});

test.each([
  [[0, 1, 0, 1, 2], 0],
  [[0, 2], 1],
  [[1], 1],
])('the positions %o have %d skips', (positions, skipped) => {
  const ledger = newLedger();
  for (const position of positions) ledger.reach('queue', position);
  expect(ledger.found).toEqual({ ...NONE, skipped });
});
