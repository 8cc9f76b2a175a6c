import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  type Command,
  encodeCommand,
  HeaderScan,
  NO_BODY,
  type Serialization,
  type WireFields,
} from '../../../protocol/mod.ts';
import { BROKER_AT, pullHeader, sendHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import { runsOf } from '../../../test/levels/level.ts';
import { KnownTerms, PullTerms } from './pull-terms.ts';

const { PULL_MESSAGE, LITE_PULL_MESSAGE } = brokerRequests;
const COMMIT = 1;
const SUBSCRIPTION = 4;

interface Asked {
  readonly isLite: boolean;
  readonly serialization: Serialization;
  readonly fields: WireFields;
}

const header = fc.record({
  topic: fc.constantFrom('orders', 'orders', 'orders', 'nowhere'),
  consumerGroup: fc.constantFrom('one', 'two'),
  queueId: fc.integer({ min: -1, max: 4 }),
  queueOffset: fc.integer({ min: -1, max: 12 }),
  maxMsgNums: fc.constantFrom(0, 1, 3, 32),
  sysFlag: fc.constantFrom(SUBSCRIPTION, SUBSCRIPTION, SUBSCRIPTION | COMMIT, 0),
  commitOffset: fc.integer({ min: -1, max: 5 }),
  subscription: fc.constantFrom('*', 'a', 'a || b', '', '||', undefined),
  subVersion: fc.constantFrom(0, 1, 1_700_000_000_000_000_000n),
  expressionType: fc.constantFrom('TAG', undefined, 'SQL92'),
  maxMsgBytes: fc.constantFrom(undefined, 0, 200, 100_000),
});
const asked: fc.Arbitrary<Asked> = fc.record({
  isLite: fc.boolean(),
  serialization: fc.constantFrom('JSON', 'ROCKETMQ'),
  fields: fc
    .tuple(header, fc.constantFrom({}, { bname: 'b' }, { maxMsgNums: 'many' }))
    .map(([fields, odd]) => ({ ...PULL_MESSAGE.request.encode(pullHeader(fields)), ...odd })),
});

/** Returns the answers to all pulls. `isSlow` adds a field that only the slow path reads. */
async function answers(all: readonly Asked[], isSlow: boolean) {
  return withBroker([], async (world) => {
    for (let index = 0; index < 24; index++) {
      const properties = `TAGS\u0001${'abc'[index % 3]}\u0002`;
      const sent = sendHeader({ queueId: index % 4, properties });
      await world.ask('SEND_MESSAGE', sent, Buffer.from(`${index}`));
    }
    await using client = new RemotingClient(world.runtime);
    const got: Command[] = [];
    for (const { isLite, serialization, fields } of all) {
      const { code } = isLite ? LITE_PULL_MESSAGE : PULL_MESSAGE;
      const sent = isSlow ? { ...fields, requestSource: '0' } : fields;
      const answer = await client.call(BROKER_AT, { code, serialization, fields: sent });
      got.push({ ...answer, opaque: 0 });
    }
    const offsets = [];
    for (const consumerGroup of ['one', 'two']) {
      const queue = { consumerGroup, topic: 'orders', queueId: 0 };
      offsets.push((await world.ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']);
    }
    return { got, offsets };
  });
}

test('the fast path gives the same answers as the slow one', async () => {
  await fc.assert(
    fc.property(fc.array(asked, { minLength: 1, maxLength: 15 }), async (all) => {
      expect(await answers(all, false)).toEqual(await answers(all, true));
    }),
    { numRuns: runsOf(40) },
  );
});

test('the terms of a pull are recognised by their bytes, independently of its numbers', () => {
  const known = new KnownTerms();
  const parts = {} as ConstructorParameters<typeof PullTerms>[0];
  const queue = { isPhysical: false, topic: 'orders' };
  const stated = { isLite: false, group: 'one', version: 0, filter: undefined };
  const terms = new PullTerms(parts, { ...stated, ...queue });
  const fieldsOf = (changes: Parameters<typeof pullHeader>[0]): WireFields =>
    PULL_MESSAGE.request.encode(pullHeader({ consumerGroup: 'one', sysFlag: 0, ...changes }));
  const find = (fields: WireFields, serialization: Serialization): PullTerms | undefined => {
    const command = { code: 11, language: 0, version: 0, opaque: 0, flag: 0, body: NO_BODY };
    const frame = encodeCommand({ ...command, fields, serialization });
    const scan = new HeaderScan();
    expect(scan.scan(frame, 0, frame.length)).toBe(true);
    return known.find(scan, frame, false);
  };
  expect(known.of(fieldsOf({}), terms)).toBe(terms);
  for (const serialization of ['JSON', 'ROCKETMQ'] as const) {
    expect(find(fieldsOf({ queueId: 3, queueOffset: 9, maxMsgNums: 1 }), serialization)).toBe(
      terms,
    );
    expect(find(fieldsOf({ consumerGroup: 'two' }), serialization)).toBeUndefined();
    expect(find(fieldsOf({ subVersion: 1 }), serialization)).toBeUndefined();
    expect(find(fieldsOf({ sysFlag: SUBSCRIPTION }), serialization)).toBeUndefined();
  }
});

test('terms with long filters are forgotten after a few MiB', () => {
  const known = new KnownTerms();
  const subscription = 'x'.repeat(1024 * 1024);
  const remember = (version: number): boolean => {
    const stated = { isLite: false, isPhysical: false, group: 'g', topic: 't', version };
    const made = new PullTerms({} as never, { ...stated, filter: undefined });
    return known.of({ subscription, subVersion: String(version) }, made) === made;
  };
  expect([1, 1, 2, 3, 4, 5, 1].map(remember)).toEqual([true, false, true, true, true, true, true]);
});
