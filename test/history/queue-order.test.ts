import { expect, test } from 'vitest';
import { check } from './checker.ts';
import type { Happening, Subscribed } from './events.ts';

const at = (offset: number) => ({ brokerGroup: 'a', queueId: 0, offset });
const stored = (id: string, offset: number, client = 'shop'): Happening[] => [
  { type: 'send', id, client, topic: 'orders', keepsOrder: true },
  { type: 'acknowledged', id, place: at(offset) },
];
const got = (id: string, offset: number): Happening => ({
  type: 'delivered',
  id,
  group: 'billing',
  place: at(offset),
});
const reading = (offsets: Subscribed['offsets']): Happening => ({
  type: 'subscribed',
  group: 'billing',
  member: 'one',
  topic: 'orders',
  from: 'first',
  offsets,
});
const two = (offset: number): Happening[] => [...stored('x', 0), ...stored('y', offset)];

test.each<[string, string[], Happening[]]>([
  ['a later message at a lower offset', ['offsets fall'], [...stored('x', 1), ...stored('y', 0)]],
  ['the same by two clients', [], [...stored('x', 1), ...stored('y', 0, 'other')]],
  ['a step back', ['jumped'], [reading('rising'), ...two(1), got('y', 1), got('x', 0)]],
  ['a repeat', [], [reading('rising'), ...two(1), got('x', 0), got('y', 1), got('x', 0)]],
  ['a gap that is allowed', [], [reading('rising'), ...two(2), got('x', 0), got('y', 2)]],
  ['a gap', ['jumped'], [reading('without gaps'), ...two(2), got('x', 0), got('y', 2)]],
  ['no gap', [], [reading('without gaps'), ...two(1), got('x', 0), got('y', 1)]],
  ['only a copy comes', ['passed over'], [reading('rising'), ...stored('x', 0), got('x', 1)]],
  ['a copy comes too', [], [reading('rising'), ...stored('x', 0), got('x', 0), got('x', 1)]],
])('%s breaks the rules %j', (_, rules, happenings) => {
  const events = happenings.map((happening, atMs) => ({ ...happening, atMs }));
  expect(check(events).map(({ rule }) => rule)).toEqual(rules);
});
