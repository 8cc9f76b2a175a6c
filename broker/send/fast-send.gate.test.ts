import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  decodeRecords,
  encodeBatch,
  formatProperties,
  HALF_TOPIC,
  type Int64,
  int64Of,
  PROPERTY,
  SCHEDULE_TOPIC,
  type Serialization,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import {
  BROKER_AT,
  type BrokerWorld,
  sendHeader,
  withBroker,
} from '../../test/fakes/broker-world.ts';
import { runsOf } from '../../test/levels/level.ts';
import { pullOf, topicOf } from '../../test/simulation/life/group-client.ts';

const { SEND_BATCH_MESSAGE, SEND_MESSAGE_V2, PULL_MESSAGE } = brokerRequests;

const CLIENT_KEY = '7F0000010BD418B4AAC2128F3C5A0000';
const QUEUES = [
  ...[0, 1, 2, 3].map((queueId) => ['orders', queueId] as const),
  [SCHEDULE_TOPIC, 4],
  [SCHEDULE_TOPIC, 17],
  [TIMER_TOPIC, 0],
  [HALF_TOPIC, 0],
] as const;

interface Frame {
  readonly serialization: Serialization;
  readonly queueId: number;
  readonly sysFlag: number;
  readonly flag: number;
  readonly reconsumeTimes: number;
  readonly bornTimestamp: Int64;
  readonly isOneway: boolean;
  readonly properties: string;
  readonly body: Buffer;
  readonly batch?: boolean;
}

/** Names with and without a meaning for the broker; values with characters that JSON escapes. */
const propertyName = fc.oneof(
  fc.constantFrom(
    'TAGS',
    'KEYS',
    'UNIQ_KEY',
    'WAIT',
    '__SHARDINGKEY',
    'CLUSTER',
    'MSG_REGION',
    'a',
    'n',
    'größe',
  ),
  fc.constantFrom('DELAY', 'TRAN_MSG', 'TIMER_DELAY_MS', 'POP_CK', 'INNER_NUM', PROPERTY.PRIORITY),
);
const propertyValue = fc.oneof(
  fc.constantFrom('', '0', 'true', 'false', 'TagA', 'k1 k2', CLIENT_KEY),
  fc.string({ unit: fc.constantFrom('a', '"', '\\', '/', '\n', 'ü', '绿', '😀'), maxLength: 80 }),
);
/** Far enough ahead that nothing is delivered during a test. */
const waiting: [string, string][] = [
  ['DELAY', '5'],
  ['DELAY', '99'],
  ['TIMER_DELIVER_MS', '2000000000000'],
  ['TRAN_MSG', 'true'],
];
const prioritised: [string, string] = [PROPERTY.PRIORITY, '1'];
const property = fc.oneof(
  { arbitrary: fc.tuple(propertyName, propertyValue), weight: 4 },
  fc.constantFrom(...waiting, prioritised, ['REAL_TOPIC', 'other'] as [string, string]),
);
const properties = fc
  .tuple(fc.array(property, { maxLength: 6 }), fc.boolean())
  .map(([items, isClosed]) => {
    const text = formatProperties(new Map(items));
    return isClosed ? text : text.slice(0, -1);
  });

const frames: fc.Arbitrary<Frame> = fc.record({
  serialization: fc.constantFrom('JSON', 'ROCKETMQ'),
  queueId: fc.integer({ min: 0, max: 4 }),
  sysFlag: fc.constantFrom(0, 0, 0, 1, 2, 0x301, 0x10, 4, 8, 12, 0x40, 0x80),
  flag: fc.integer(),
  reconsumeTimes: fc.nat(),
  bornTimestamp: fc.oneof(
    fc.maxSafeInteger(),
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(int64Of),
  ),
  isOneway: fc.boolean(),
  properties,
  body: fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes)),
});

const items = fc.array(
  fc.record({
    flag: fc.integer(),
    body: fc.string({ minLength: 1 }).map((text) => Buffer.from(text)),
    properties: fc.oneof({ arbitrary: usualProperties(), weight: 12 }, properties),
  }),
  { maxLength: 5 },
);
const batches: fc.Arbitrary<Frame> = fc
  .tuple(frames, fc.oneof({ arbitrary: usualProperties(), weight: 3 }, properties), items)
  .map(([frame, shared, all]) => ({
    ...frame,
    batch: true,
    properties: shared,
    body: frame.flag % 10 === 0 ? frame.body : encodeBatch(all),
  }));

function usualProperties(): fc.Arbitrary<string> {
  const name = fc.constantFrom('UNIQ_KEY', 'KEYS', 'WAIT', PROPERTY.IDEMPOTENT);
  return fc
    .array(fc.tuple(name, propertyValue), { maxLength: 3 })
    .map((all) => formatProperties(new Map(all)));
}

/**
 * Sends `frame` unchanged, or with an extra field that only makes the fast path leave it to the
 * slow one. Returns the answer without the values that always differ.
 */
async function send(client: RemotingClient, frame: Frame, isSlow: boolean) {
  const { serialization, isOneway, body, ...fields } = frame;
  const header = sendHeader({ ...fields, ...(isSlow && { maxReconsumeTimes: 16 }) });
  const request = {
    code: (frame.batch ? SEND_BATCH_MESSAGE : SEND_MESSAGE_V2).code,
    fields: SEND_MESSAGE_V2.request.encode({ ...header, bname: 'broker-a' }),
    body,
    serialization,
  };
  if (isOneway) {
    await client.notify(BROKER_AT, request);
    return undefined;
  }
  const answer = await client.call(BROKER_AT, request);
  const { transactionId, recallHandle, ...rest } = answer.fields;
  const handle =
    recallHandle === undefined ? '' : Buffer.from(recallHandle, 'base64url').toString();
  return {
    ...answer,
    opaque: 0,
    fields: { ...rest, key: withoutOurKeys(transactionId), handle: withoutOurKeys(handle) },
  };
}

/** The keys that a broker creates depend on its clock. */
function withoutOurKeys(text: string | undefined): string | undefined {
  return text?.replaceAll(/7F000001[\dA-F]{24}/g, (key) => (key === CLIENT_KEY ? key : 'OURS'));
}

/** All stored messages, without times, ports and the keys created by the broker. */
async function stored({ client }: BrokerWorld) {
  const all = [];
  for (const [topic, queueId] of QUEUES) {
    const header = { ...pullOf(topic, 0), queueId };
    const { body } = await client.request(BROKER_AT, PULL_MESSAGE, {
      header,
      outcomes: [19, 20, 21],
    });
    for (const record of decodeRecords(body)) {
      all.push({
        ...record,
        storeTimestamp: 0,
        bornHost: record.bornHost.address.toString('hex'),
        body: record.body.toString('hex'),
        properties: withoutOurKeys(record.properties.toString()),
      });
    }
  }
  return all;
}

async function outcome(sends: readonly Frame[], isSlow: boolean) {
  return withBroker(['timerMaxDelaySec=2000000000'], async (world) => {
    await world.ask('UPDATE_AND_CREATE_TOPIC', topicOf('orders', '', 4));
    await using client = new RemotingClient(world.runtime);
    const answers = [];
    for (const frame of sends) answers.push(await send(client, frame, isSlow));
    // Nobody learns when a one-way send is stored.
    await sleep(world.runtime.clock, 1000);
    return { answers, stored: await stored(world), slow: slowSends(world) };
  });
}

/** Number of sends that went through the dispatcher, that is, took the slow path. */
function slowSends({ broker }: BrokerWorld): number {
  const families = [...broker.registry.families()];
  const family = families.find(({ name }) => name === 'gantry_slow_sends_total');
  return [...(family?.samples() ?? [])].reduce((sum, { value }) => sum + value, 0);
}

test('the fast path stores and answers exactly like the slow one', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(frames, batches), { minLength: 1, maxLength: 16 }),
      async (sends) => {
        const fast = await outcome(sends, false);
        const slow = await outcome(sends, true);
        expect(fast.answers).toEqual(slow.answers);
        expect(fast.stored).toEqual(slow.stored);
        expect(slow.slow).toBe(sends.length);
        const times = new Set(sends.map(({ bornTimestamp }) => bornTimestamp));
        expect(slow.stored.filter(({ bornTimestamp }) => !times.has(bornTimestamp))).toEqual([]);
      },
    ),
    { numRuns: runsOf(40) },
  );
});

test('plain, priority, delayed and transactional messages and batches take the fast path', async () => {
  const plain: Frame = {
    serialization: 'JSON',
    queueId: 1,
    sysFlag: 0,
    flag: 0,
    reconsumeTimes: 0,
    bornTimestamp: 1_700_000_000_000,
    isOneway: false,
    properties: 'KEYS\u0001k\u0002TAGS\u0001t\u0002WAIT\u0001true\u0002',
    body: Buffer.from('plain'),
  };
  const { stored: records, slow } = await outcome(
    [plain, { ...plain, serialization: 'ROCKETMQ' }],
    false,
  );
  expect(slow).toBe(0);
  expect(records.map(({ queueOffset }) => queueOffset)).toEqual([0, 1]);

  const batch = { ...plain, batch: true, body: encodeBatch([plain, plain]) };
  const idempotent = {
    ...batch,
    properties: formatProperties(
      new Map([
        ['UNIQ_KEY', CLIENT_KEY],
        [PROPERTY.IDEMPOTENT, 'true'],
      ]),
    ),
  };
  const twice = await outcome([batch, idempotent, idempotent], false);
  expect(twice.slow, 'only the repeated batch').toBe(1);
  expect(twice.stored).toHaveLength(4);
  expect(twice.answers[2]).toEqual(twice.answers[1]);

  const sends = [prioritised, ...waiting].map((item) => ({
    ...plain,
    properties: formatProperties(new Map([item])),
  }));
  const others = await outcome(sends, false);
  expect(others.slow).toBe(0);
  expect(others.stored.map(({ topic, queueId }) => [topic, queueId])).toEqual([
    ['orders', 1],
    ...QUEUES.slice(4),
  ]);
});
