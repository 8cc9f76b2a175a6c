import { expect, test } from 'vitest';
import { compress, decodeRecord, encodeRecord, parseIp } from '../../protocol/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { filterOf } from './checks.ts';
import { ENCODING, FILTER_TYPE } from './messages.ts';
import { findPlainBody, toApiMessage } from './stored-message.ts';
import { formatTransactionId, parseTransactionId } from './transaction-id.ts';

const delivery = { topic: { name: 't' }, attempt: 1 };

function recordOf(stored: { body: Buffer; sysFlag: number }) {
  const host = { address: parseIp('10.0.0.1'), port: 10_911 };
  const numbers = {
    queueId: 0,
    flag: 0,
    queueOffset: 0,
    logOffset: 255,
    storeTimestamp: 1,
    reconsumeTimes: 0,
    preparedTransactionOffset: 0,
  };
  const record = encodeRecord({
    ...numbers,
    ...stored,
    bornTimestamp: -1,
    bornHost: host,
    storeHost: host,
    topic: 't',
    properties: Buffer.alloc(0),
  });
  return decodeRecord(record);
}

test('a message without properties gets its id and its host from the record', () => {
  const record = recordOf({ body: Buffer.from('x'), sysFlag: 0 });
  expect(toApiMessage(record, new Map(), delivery).systemProperties).toMatchObject({
    messageId: '0A00000100002A9F00000000000000FF',
    bornHost: '10.0.0.1',
    bornTimestamp: 0,
    storeHost: '10.0.0.1:10911',
  });
});

test.each([
  ['is damaged', { body: Buffer.from('not zlib'), sysFlag: 1 }, 1000],
  ['would be too large', compress(Buffer.alloc(1001)), 1000],
  ['has no room left', compress(Buffer.alloc(1)), -5],
])('a compressed body that %s is delivered as it is stored', (_, stored, roomBytes) =>
  simulated(1, async (runtime) => {
    const record = recordOf(stored);
    const plain = await findPlainBody(runtime, record, roomBytes);
    expect(toApiMessage(record, new Map(), { ...delivery, plain })).toMatchObject({
      body: stored.body,
      systemProperties: { bodyEncoding: ENCODING.GZIP },
    });
  }),
);

test.each([
  ['', []],
  [' * ', []],
  [' a b || c ||', ['a b', 'c']],
])('the tag filter %j has the tags %j', (expression, tags) => {
  expect(filterOf({ type: FILTER_TYPE.TAG, expression }).tags).toEqual(tags);
});

test('a transaction id keeps large offsets and any broker name', () => {
  const half = { brokerName: '1:a', queueOffset: 0, logOffset: Number.MAX_SAFE_INTEGER };
  expect(parseTransactionId(formatTransactionId(half))).toEqual(half);
});
