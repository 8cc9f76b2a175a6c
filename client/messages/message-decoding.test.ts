import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  encodeBatch,
  encodeRecord,
  offsetMessageId,
  parseIp,
  parseProperties,
  type StoredMessage,
  SYS_FLAG,
  WHOLE_BATCH,
} from '../../protocol/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { decodeMessages, inspectMessages, withPlainBody } from './message-decoding.ts';

/** Few values, so that neighbours are often the same and often differ in one detail. */
const host = fc.record({
  address: fc.constantFrom('10.0.0.1', '10.0.0.2', 'a00:1::1').map(parseIp),
  port: fc.constantFrom(10_911, 10_912),
});
const word = fc.constantFrom('KEYS', 'TAGS', 'UNIQ_KEY', 'a', 'b', 'a b', ' ', '绿', '');
const property = fc.tuple(word, fc.constantFrom('\u0001', ''), word).map((all) => all.join(''));
const stored: fc.Arbitrary<StoredMessage> = fc.record({
  queueId: fc.nat(),
  flag: fc.integer(),
  queueOffset: fc.maxSafeNat(),
  logOffset: fc.oneof(fc.maxSafeNat(), fc.integer({ min: 2 ** 32 - 9, max: 2 ** 32 + 9 })),
  sysFlag: fc.constant(0),
  bornTimestamp: fc.nat(),
  bornHost: host,
  storeTimestamp: fc.nat(),
  storeHost: host,
  reconsumeTimes: fc.nat(),
  preparedTransactionOffset: fc.constant(0),
  body: fc.string().map((text) => Buffer.from(text)),
  topic: fc.constantFrom('T', 'U', 'TT'),
  properties: fc.array(property).map((all) => Buffer.from(all.join('\u0002'))),
});
const [example] = (await fc.sample(stored, { seed: 1, numRuns: 1 })) as [StoredMessage];

test('a message is the same whatever comes before it, and has the values of its record', async () => {
  await fc.assert(
    fc.property(fc.array(stored), (all) => {
      const records = all.map(encodeRecord);
      const cut = encodeRecord(example).subarray(0, -1);
      const together = decodeMessages(Buffer.concat([...records, cut]), 'a');
      expect(together).toEqual(records.flatMap((record) => decodeMessages(record, 'a')));
      for (const [at, { body, flag, topic, logOffset, storeHost, ...rest }] of all.entries()) {
        const properties = parseProperties(rest.properties);
        const id = offsetMessageId(storeHost, logOffset);
        const keys = properties.get('KEYS')?.match(/[^ ]+/g) ?? [];
        expect(together[at]?.properties).toEqual(properties);
        expect(together[at]).toMatchObject({ body, flag, topic, keys, offsetMessageId: id });
      }
    }),
  );
});

test('the messages of a batch have their own content and consecutive offsets', () => {
  const items = ['x', '绿'].map((text, flag) => {
    return { flag, body: Buffer.from(text), properties: `TAGS\u0001${text}\u0002` };
  });
  const batch = { ...example, queueOffset: 7, sysFlag: WHOLE_BATCH, body: encodeBatch(items) };
  expect(decodeMessages(Buffer.concat([example, batch].map(encodeRecord)), 'a')).toMatchObject([
    { body: example.body },
    { queueOffset: 7, flag: 0, tags: 'x', body: Buffer.from('x') },
    { queueOffset: 8, flag: 1, tags: '绿', body: Buffer.from('绿') },
  ]);
});

test('a body that cannot be decompressed gets `bodyError`', async () => {
  const body = Buffer.from('not compressed');
  const record = encodeRecord({ ...example, sysFlag: SYS_FLAG.compressed, body });
  const plain = decodeMessages(record, 'a').map((one) => withPlainBody(nodeRuntime(), one));
  expect(await Promise.all(plain)).toMatchObject([{ body, bodyError: 'incorrect header check' }]);
  expect(inspectMessages(record, 'a')).toMatchObject([
    { body, bodyError: 'incorrect header check' },
  ]);
});
