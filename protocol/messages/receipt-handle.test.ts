import { expect, test } from 'vitest';
import { decodeAckBits, encodeAckBits } from '../bodies/mod.ts';
import { formatPopHandle, parsePopHandle, realTopicOf, retryFlagOf } from './receipt-handle.ts';

const text = '100 1700000000000 60000 3 1 broker-a 2 101';

test.each([text, `${text} 4096`, `${text} -1`])('"%s" has the fields of RocketMQ', (given) => {
  const handle = parsePopHandle(given);
  expect(handle).toEqual({
    startOffset: 100,
    popMs: 1_700_000_000_000,
    invisibleMs: 60_000,
    reviveQueueId: 3,
    retry: 1,
    brokerName: 'broker-a',
    queueId: 2,
    offset: 101,
  });
  expect(formatPopHandle(handle)).toBe(text);
});

test.each(['', '1 2 3 4 0 b 5', '1 2 3 4 3 b 5 6', '1 2 3 4 0 b 5 6x'])(
  '"%s" is refused',
  (given) => {
    expect(() => parsePopHandle(given)).toThrow('expected the eight fields');
  },
);

test('the retry flag names the real topic', () => {
  const topics = ([0, 1, 2] as const).map((retry) => realTopicOf('t', 'g', retry));
  expect(topics).toEqual(['t', '%RETRY%g_t', '%RETRY%g+t']);
  expect(topics.map(retryFlagOf)).toEqual([0, 1, 2]);
});

test('the bits of a batch acknowledgement are those of Java', () => {
  expect(encodeAckBits(100, [100, 102, 109])).toBe('BQI=');
  expect([92, 100, 101, 102, 109, 500].filter(decodeAckBits(100, 'BQI='))).toEqual([100, 102, 109]);
});
