import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Backup, StoredPart } from './catalog.ts';
import { choose } from './choice.ts';
import { findExpired, findSpan, windowsOf } from './coverage.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const ORIGIN = { cluster: 'shop', id: 'one', group: 'main-0', head: '', sum: '', addedBytes: 0 };

const step = fc.record({
  hours: fc.integer({ min: 1, max: 40 }),
  added: fc.integer({ min: 1, max: 4 }),
  expired: fc.nat(4),
  loss: fc.constantFrom(...Array<string>(8).fill('none'), 'gap', 'volume'),
});

/** Backups of a log whose parts have one byte each. */
const histories = fc.array(step, { minLength: 1, maxLength: 25, size: 'max' }).map((steps) => {
  const [backups, parts]: [Backup[], StoredPart[]] = [[], []];
  let [timeMs, start, end] = [0, 0, 0];
  for (const { hours, added, expired, loss } of steps) {
    const followsMs = loss === 'none' ? timeMs : 0;
    timeMs += hours * HOUR_MS;
    if (loss === 'none') start = Math.max(start, Math.min(start + expired, end - 1));
    else start = end = loss === 'gap' ? end + 3 : 0;
    for (const last = end + added; end < last; end++) {
      parts.push({ start: end, end: end + 1, previous: '', sum: '', bytes: 1, writtenMs: timeMs });
    }
    backups.push({ ...ORIGIN, timeMs, followsMs, start, end });
  }
  const times = Array.from({ length: (2 * timeMs) / HOUR_MS + 2 }, (_, at) => (at * HOUR_MS) / 2);
  return { backups, parts, times, lastMs: timeMs };
});

test('the windows are exactly the times that can be restored', async () => {
  await fc.assert(
    fc.property(histories, ({ backups, times }) => {
      const windows = windowsOf(backups);
      expect(times.filter((timeMs) => findSpan(backups, timeMs))).toEqual(
        times.filter((ms) => windows.some(({ fromMs, untilMs }) => fromMs <= ms && ms <= untilMs)),
      );
    }),
  );
});

test('retention keeps the last backup, its days, and all parts of what it keeps', async () => {
  await fc.assert(
    fc.property(histories, fc.integer({ min: 1, max: 5 }), (history, days) => {
      const { backups, parts, times, lastMs } = history;
      const expired = findExpired(backups, parts, days);
      const kept = backups.filter((backup) => !expired.backups.includes(backup));
      const spansOf = (some: readonly Backup[]) =>
        times.filter((ms) => ms >= lastMs - days * DAY_MS).map((ms) => findSpan(some, ms));
      expect(kept.at(-1)).toBe(backups.at(-1));
      expect(spansOf(kept)).toEqual(spansOf(backups));
      const spans = times.flatMap((timeMs) => findSpan(kept, timeMs) ?? []);
      const isNeeded = ({ start }: StoredPart): boolean =>
        spans.some(({ base, top }) => base.start <= start && start < top.end);
      expect(expired.parts.filter(isNeeded)).toEqual([]);
      // And it does remove the rest.
      expect(kept.filter(({ timeMs }) => timeMs <= lastMs - days * DAY_MS)[1]).toBeUndefined();
      const left = parts.filter((part) => !expired.parts.includes(part) && !isNeeded(part));
      expect(left.filter(({ writtenMs }) => writtenMs <= lastMs - DAY_MS)).toEqual([]);
    }),
  );
});

test('parts that another broker may be writing stay for a day', () => {
  const backup = { ...ORIGIN, timeMs: 9 * DAY_MS, followsMs: 0, start: 0, end: 5 };
  const part = { start: 5, end: 6, previous: '', sum: '', bytes: 1, writtenMs: 8.5 * DAY_MS };
  const old = { ...part, writtenMs: 7 * DAY_MS };
  expect(findExpired([backup], [part, old], 1).parts).toEqual([old]);
  const ahead = { ...backup, timeMs: 20 * DAY_MS };
  expect(findExpired([ahead], [part, old], 1, (ageMs) => 9 * DAY_MS - ageMs).parts).toEqual([old]);
  expect(findExpired([], [part, old], 1).parts).toEqual([]);
});

test('a restore must name every group that the set had at that time', () => {
  const of = (group: string, ...times: number[]): Backup[] =>
    times.map((timeMs) => ({ ...ORIGIN, group, timeMs, followsMs: timeMs - 10, start: 0, end: 1 }));
  const all = [
    ...of('main-0', 10, 20, 30, 40),
    ...of('main-1', 11, 21, 31, 41),
    ...of('main-2', 12),
    ...of('main-3', 39),
    ...of('other-0', 30, 40),
  ];
  const wish = { cluster: 'shop', id: '', group: 'main-0', until: new Date(35).toISOString() };
  expect(() => choose(all, { ...wish, setGroups: ['main-0'] })).toThrow(/set are 0, 1$/);
  const { otherGroups, top } = choose(all, { ...wish, setGroups: ['main-0', 'main-1'] });
  expect([top.timeMs, otherGroups]).toEqual([40, ['main-2', 'other-0']]);
});

test('first backups of the same moment by two brokers are no sign of a lost disk', () => {
  const first = { ...ORIGIN, timeMs: HOUR_MS, followsMs: 0, start: 0, end: 5 };
  const wish = { ...ORIGIN, until: '', setGroups: [] };
  expect(choose([first, { ...first, end: 6 }], wish).untilMs).toBe(HOUR_MS);
});
