import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatProperties, PROPERTY, parseProperties } from '../../protocol/mod.ts';
import { translateTimes } from './client-times.ts';

const REAL_MS = Date.UTC(2027, 0);
const skips = [
  { atMs: REAL_MS - 5000, skippedMs: 60_000 },
  { atMs: REAL_MS - 1000, skippedMs: 90_000 },
];
const times = { realMs: REAL_MS, skippedMs: 90_000, skips };

function send(bornMs: number, name: string, value: number) {
  const fields = { g: String(bornMs), i: formatProperties(new Map([[name, String(value)]])) };
  const { g, i } = { ...fields, ...translateTimes('SEND_MESSAGE_V2', fields, times) };
  return { bornMs: Number(g), value: Number(parseProperties(i).get(name)) };
}

test("whatever the sender's clock shows, its delay is never longer, and at most a second shorter", async () => {
  const clocks = fc.oneof(
    fc.integer({ min: -2000, max: 2000 }),
    fc.integer(),
    fc.constant(-REAL_MS),
  );
  await fc.assert(
    fc.property(clocks, fc.integer({ min: 1 }), (aheadMs, delayMs) => {
      const bornMs = REAL_MS + aheadMs;
      const sent = send(bornMs, PROPERTY.TIMER_DELIVER_MS, bornMs + delayMs);
      const earlyMs = REAL_MS + times.skippedMs + delayMs - sent.value;
      expect([earlyMs >= 0, earlyMs <= 1000, sent.bornMs]).toEqual([true, true, bornMs]);
    }),
  );
});

test('before any skip, a sender with the real time is left alone', () => {
  const fields = {
    g: String(REAL_MS - 20),
    i: `${PROPERTY.TIMER_DELIVER_MS}\u0001${REAL_MS}\u0002`,
  };
  const none = { realMs: REAL_MS, skippedMs: 0, skips: [] };
  expect(translateTimes('SEND_MESSAGE_V2', fields, none)).toEqual({});
});

test("a transaction with an immunity time is born at the broker's time", () => {
  expect(send(REAL_MS, PROPERTY.CHECK_IMMUNITY_TIME_SECONDS, 10).bornMs).toBe(REAL_MS + 90_000);
});

test.each([
  [0, undefined],
  [REAL_MS - 6000, undefined],
  [REAL_MS - 2000, String(REAL_MS + 58_000)],
  [REAL_MS, String(REAL_MS + 90_000)],
  [REAL_MS + 70_000, undefined],
])('the place at %i moves by what had been skipped until then', (timeMs, timestamp) => {
  const fields = { timestamp: String(timeMs) };
  expect(translateTimes('SEARCH_OFFSET_BY_TIMESTAMP', fields, times)).toEqual({ timestamp });
});
