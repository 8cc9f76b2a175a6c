import { expect, test } from 'vitest';
import { brokerFactsOf } from './answers.ts';

const config = new Map([
  ['brokerName', 'it-0'],
  ['brokerClusterName', 'it'],
  ['brokerId', '0'],
  ['messageDelayLevel', '1s 5m'],
]);
const state = { commitLogMinOffset: '0', commitLogMaxOffset: '9' };

test('a broker says what it still delivers by itself', () => {
  const waiting = new Map(
    Object.entries({
      ...state,
      scheduleMessageOffset_1: '4,4',
      scheduleMessageOffset_2: '4,9',
      scheduleMessageOffset_3: '0,1',
      timerCongestNum: '9',
      popTimerNotes: '7',
      popUnackedMessages: '4',
      timerOffsetBehind: '1',
      openTransactions: '6',
    }),
  );
  expect(brokerFactsOf(config, waiting)?.pending).toEqual({
    delayed: new Map([
      ['5m', 5],
      ['level 3', 1],
    ]),
    timed: 3,
    popped: 4,
    transactions: 6,
  });
});

test('one that does not count its transactions may have some', () => {
  const pending = { delayed: new Map(), timed: 0, transactions: undefined };
  expect(brokerFactsOf(config, new Map(Object.entries(state)))?.pending).toEqual(pending);
});
