import { expect, test } from 'vitest';
import { Append } from '../../store/mod.ts';
import type { Topic } from '../tables/topics/topic.ts';
import { COPIES_PER_TURN, copiesOfTurn, fillAppend } from './store-message.ts';

test('no field of an append keeps the value of the message before', () => {
  const input = new Append();
  const stale = Symbol('stale');
  for (const name of Object.keys(input)) Reflect.set(input, name, stale);
  fillAppend(input, {
    topic: {} as Topic,
    queueId: 0,
    properties: Buffer.alloc(0),
    flag: 0,
    sysFlag: 0,
    bornTimestamp: 0,
    bornHost: { address: Buffer.alloc(4), port: 0 },
    reconsumeTimes: 0,
    preparedTransactionOffset: 0,
    body: Buffer.alloc(0),
  });
  expect(Object.entries(input).filter(([, value]) => value === stale)).toEqual([]);
});

test('a turn copies few due messages while connections wait to be accepted, but never none', () => {
  expect(copiesOfTurn({ isShared: false, mustTurnBeShort: false })).toBe(COPIES_PER_TURN.messages);
  expect(copiesOfTurn({ isShared: false, mustTurnBeShort: true })).toSatisfy(
    (count: number) => count > 0 && count < 10,
  );
});
