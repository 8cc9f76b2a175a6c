import { expect, test } from 'vitest';
import { check } from './checker.ts';
import type { Happening } from './events.ts';

const placeAt = (offset: number) => ({ brokerGroup: 'a', queueId: 0, offset });
const sent = (id: string): Happening => ({ type: 'send', id, client: 'shop', topic: 'orders' });
const stored = (id: string, offset: number): Happening[] => [
  sent(id),
  { type: 'acknowledged', id, place: placeAt(offset) },
];
const got = (id: string, offset: number): Happening => {
  return { type: 'delivered', id, group: 'billing', place: placeAt(offset) };
};
const listed = (...ids: string[]): Happening => {
  return { type: 'listed', topic: 'orders', place: placeAt(0), askedMs: 0, ids };
};
const CUT: Happening = { type: 'disturbed', what: 'power cut', askedMs: 0, losesFromMs: 0 };
const READER: Happening = {
  type: 'subscribed',
  group: 'billing',
  member: 'one',
  topic: 'orders',
  from: 'first',
};

test.each<[string, Happening[], string[]]>([
  ['all is in its place', [READER, ...stored('a', 0), got('a', 0), listed('a'), listed('a')], []],
  ['an acknowledged message is gone', [...stored('a', 0), listed()], ['misplaced']],
  ['a delivered one is gone', [READER, sent('a'), got('a', 0), listed()], ['misplaced']],
  ['it has moved', [sent('b'), ...stored('a', 0), listed('b', 'a')], ['misplaced']],
  ['a message is damaged', [sent('a'), listed('damaged')], ['misplaced']],
  ['a cut has taken the end', [...stored('a', 0), ...stored('b', 1), CUT, listed('a')], []],
  ['a cut has taken more', [...stored('a', 0), sent('b'), CUT, listed('b')], ['misplaced']],
  ['a cut has taken a listed one', [sent('a'), listed('a'), CUT, listed()], ['misplaced']],
  ['a group lacks one without an answer', [READER, sent('a'), listed('a')], ['skipped']],
])('a queue is read to its end, and %s', (_, happenings, rules) => {
  const events = happenings.map((it, atMs) => ({ ...it, askedMs: atMs, atMs }));
  expect(check(events).map(({ rule }) => rule)).toEqual(rules);
});
