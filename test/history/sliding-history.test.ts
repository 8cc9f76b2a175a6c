import { expect, test } from 'vitest';
import type { Event, Happening } from './events.ts';
import { SlidingHistory, WINDOW_MS } from './sliding-history.ts';

const WITHIN_MS = 90_000;
const HOUR_MS = 3_600_000;

const at = (atMs: number, ...happenings: Happening[]): Event[] =>
  happenings.map((happening) => ({ ...happening, atMs }));
const stored = (id: string, topic = 'orders', key?: string): Happening[] => [
  { type: 'send', id, client: 'shop', topic, key },
  { type: 'acknowledged', id },
];
const got = (id: string, offset: number): Happening => ({
  type: 'delivered',
  id,
  group: 'billing',
  place: { brokerGroup: 'a', queueId: 0, offset },
});

function begin(...events: Event[]) {
  const history = new SlidingHistory();
  const member = { group: 'billing', member: 'one', topic: 'orders', from: 'first' } as const;
  const demands = { withinMs: WITHIN_MS, offsets: 'without gaps' } as const;
  history.add([...at(0, { type: 'subscribed', ...member, ...demands }), ...events]);
  const rulesAt = (nowMs: number, hasEnded = false): string[] =>
    history.judge(nowMs, hasEnded).map(({ rule }) => rule);
  return { history, rulesAt };
}

test('hours of messages and their repeats break no rule, and take bounded memory', () => {
  const { history, rulesAt } = begin();
  for (let number = 0; number < 1000; number++) {
    const nowMs = 1 + number * 10_000;
    const repeats = number >= 20 ? [got(`m${number - 20}`, number - 20)] : [];
    history.add(at(nowMs, ...stored(`m${number}`), got(`m${number}`, number), ...repeats));
    expect(rulesAt(nowMs)).toEqual([]);
  }
  expect(history.eventCount).toBeLessThan((6 * WINDOW_MS) / 10_000);
});

test('a message is lost when it is overdue, and is reported once', () => {
  const { rulesAt } = begin(...at(1, ...stored('m')));
  const times = [WITHIN_MS, WITHIN_MS + 1, WITHIN_MS + 2, HOUR_MS];
  expect(times.map((nowMs) => rulesAt(nowMs))).toEqual([[], ['lost'], [], []]);
});

test('a message is lost when the run ends without it', () => {
  expect(begin(...at(1, ...stored('m'))).rulesAt(2, true)).toEqual(['lost']);
});

test('a rolled back message is unwanted, however late it comes', () => {
  const [send] = stored('m') as [Happening];
  const { history, rulesAt } = begin(
    ...at(1, send, { type: 'refused', id: 'm', isNotStored: true }),
  );
  expect(rulesAt(HOUR_MS)).toEqual([]);
  history.add(at(HOUR_MS, got('m', 0)));
  expect(rulesAt(HOUR_MS)).toEqual(['unwanted']);
});

test.each([
  [['new'], []],
  [['old'], ['key lost']],
  [[], ['key lost']],
])('a compacted topic that has %j after an hour breaks the rules %j', (ids, rules) => {
  const sent = [...stored('old', 'prices', 'tea'), ...stored('new', 'prices', 'tea')];
  const { history, rulesAt } = begin(...at(1, ...sent));
  expect(rulesAt(HOUR_MS)).toEqual([]);
  history.add(at(HOUR_MS, { type: 'reread', topic: 'prices', askedMs: HOUR_MS, ids }));
  expect(rulesAt(HOUR_MS)).toEqual(rules);
});
