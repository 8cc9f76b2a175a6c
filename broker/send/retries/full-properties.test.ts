/** A message with the largest properties passes through every later stage. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { subscriptionGroupConfig } from '../../../protocol/bodies/mod.ts';
import {
  type DecodedRecord,
  decodeRecords,
  encodeBatch,
  formatProperties,
  PROPERTY,
  parseProperties,
} from '../../../protocol/mod.ts';
import { pullHeader, sendHeader } from '../../../test/fakes/broker-world.ts';
import { type PopWorld, withPop } from '../../../test/fakes/pop-world.ts';
import { byLevel } from '../../../test/levels/level.ts';
import { storeUnchecked } from '../../../test/stores/unchecked-message.ts';

const [SENT_MAX, STORED_MAX] = [30_720, 32_767];
const GROUP = 'g'.repeat(240);
const SETTINGS = [
  'messageDelayLevel=1s 1s 1s 1s 1s 1s 1s 1s',
  `regionId=${'r'.repeat(127)}`,
  `brokerClusterName=${'c'.repeat(63)}`,
];
const body = Buffer.from('body');

/** Properties of exactly `bytes` bytes: those of `first`, and fillers of at most `eachBytes`. */
function filled(bytes: number, eachBytes: number, first: Record<string, string> = {}): string {
  let text = formatProperties(new Map(Object.entries({ TAGS: 'red', ...first })));
  for (let index = 10_000; text.length < bytes; index++) {
    const leftBytes = bytes - text.length;
    const size = leftBytes < eachBytes + 9 ? leftBytes : eachBytes;
    text += `p${index}\u0001${'x'.repeat(size - 8)}\u0002`;
  }
  return text;
}

async function newest({ ask, wait }: PopWorld, topic: string): Promise<DecodedRecord> {
  await wait(3000);
  const records = [];
  for (;;) {
    const header = pullHeader({ topic, queueOffset: records.length });
    const answer = await ask('PULL_MESSAGE', header);
    if (answer.code !== 0) break;
    records.push(...decodeRecords(answer.body));
  }
  expect(records).not.toEqual([]);
  return records.at(-1) as DecodedRecord;
}

async function handBack(world: PopWorld, { logOffset }: DecodedRecord, delayLevel: number) {
  const header = { offset: logOffset, group: GROUP, delayLevel };
  expect((await world.ask('CONSUMER_SEND_MSG_BACK', header)).remark).toBeUndefined();
  return newest(world, `${delayLevel < 0 ? '%DLQ%' : '%RETRY%'}${GROUP}`);
}

const stages = {
  retry: (world: PopWorld, record: DecodedRecord) => handBack(world, record, 0),
  deadLetter: (world: PopWorld, record: DecodedRecord) => handBack(world, record, -1),
  /** As the ordered consumer of Java does it. */
  ownCopy: async (world: PopWorld, record: DecodedRecord) => {
    const all = parseProperties(record.properties).set('DELAY', '1').set('RETRY_TOPIC', 'orders');
    for (const name of ['MIN_OFFSET', 'MAX_OFFSET', 'CONSUME_START_TIME', 'RECONSUME_TIME']) {
      all.set(name, '1700000000000');
    }
    const topic = `%RETRY%${GROUP}`;
    const header = sendHeader({ topic, properties: formatProperties(all), reconsumeTimes: 1 });
    expect((await world.ask('SEND_MESSAGE', header, body)).remark).toBeUndefined();
    return newest(world, topic);
  },
};

const journeys = fc.record({
  eachBytes: fc.constantFrom(9, 400, 20_000, 40_000),
  first: fc.constantFrom<Record<string, string>>({}, { DELAY: '1' }, { TIMER_DELAY_SEC: '1' }),
  path: fc.array(fc.constantFrom(...Object.values(stages)), { minLength: 2, maxLength: 4 }),
});
const numRuns = byLevel({ quick: 3, gate: 15, search: 100 });

test('an accepted message keeps all its properties in every stage', async () => {
  const check = fc.property(journeys, ({ eachBytes, first, path }) =>
    withPop(SETTINGS, async (world) => {
      const properties = `${filled(SENT_MAX, eachBytes, first)}UNIQ_KEY\u0001${'A'.repeat(56)}\u0002`;
      await world.send([String(body)], { properties });
      const ownOf = (all: string | Buffer) =>
        [...parseProperties(all)].filter(([name]) => /^(?:p\d|TAGS|GANTRY_DROPPED)/.test(name));
      let record = await newest(world, 'orders');
      for (const stage of path) {
        const before = record.logOffset;
        record = await stage(world, record);
        expect(record.logOffset).toBeGreaterThan(before);
        expect(String(ownOf(record.properties))).toBe(String(ownOf(properties)));
      }
    }),
  );
  await fc.assert(check, { numRuns });
});

test('a stored message without room passes every stage, and names what it has lost', async () => {
  const check = fc.property(journeys, ({ eachBytes, path }) =>
    withPop(SETTINGS, async (world) => {
      const properties = filled(STORED_MAX, eachBytes, { __SHARDINGKEY: 'one' });
      storeUnchecked(world, properties, String(body));
      let record = await newest(world, 'orders');
      for (const stage of path) {
        const before = record.logOffset;
        record = await stage(world, record);
        const kept = Object.fromEntries(parseProperties(record.properties));
        expect(record.logOffset).toBeGreaterThan(before);
        expect([record.body, kept['TAGS'], kept['__SHARDINGKEY']]).toEqual([body, 'red', 'one']);
        expect(kept['GANTRY_DROPPED']).toMatch(/^p\d/);
      }
    }),
  );
  await fc.assert(check, { numRuns });
});

test('every kind of send has the same limit, and the ids that a resend adds do not count', () =>
  withPop([], async ({ ask }) => {
    const ids = `UNIQ_KEY\u0001${'A'.repeat(56)}\u0002WAIT\u0001true\u0002__IDEMPOTENT\u0001true\u0002`;
    for (const [bytes, code] of [
      [SENT_MAX, 0],
      [SENT_MAX + 1, 13],
    ] as const) {
      const properties = filled(bytes, 400);
      const batch = encodeBatch([{ flag: 0, body, properties: Buffer.from(properties) }]);
      const answers = [
        await ask('SEND_MESSAGE', sendHeader({ properties }), body),
        await ask('SEND_MESSAGE_V2', sendHeader({ properties }), body),
        await ask('SEND_MESSAGE_V2', sendHeader({ properties: properties + ids }), body),
        await ask('SEND_BATCH_MESSAGE', sendHeader({ batch: true }), batch),
      ];
      expect(answers.map((answer) => answer.code)).toEqual([code, code, code, code]);
    }
  }));

test.each([
  'GANTRY_OVERSIZED',
  ...Object.values(PROPERTY).filter((one) => one.startsWith('GANTRY')),
])('the property %s does not lift the limit', (name) =>
  withPop([], async ({ ask }) => {
    const properties = filled(SENT_MAX + 512, 400, { [name]: 'true' });
    expect((await ask('SEND_MESSAGE', sendHeader({ properties }), body)).code).toBe(13);
  }),
);

test('no group is created whose name leaves no room for its retry topic', () =>
  withPop([], async ({ ask }) => {
    const create = (groupName: string) => {
      const config = { ...subscriptionGroupConfig.fallback(), groupName };
      return ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, subscriptionGroupConfig.encode(config));
    };
    expect((await create('g'.repeat(248))).code).toBe(0);
    expect((await create('g'.repeat(249))).remark).toContain('at most 248 are allowed');
  }));
