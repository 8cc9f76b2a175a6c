/** Messages that have left the log are found by other means than their queue. */
import { expect, test } from 'vitest';
import {
  decodeRecords,
  encodeLastKey,
  formatProperty,
  responseCodes,
} from '../../../protocol/mod.ts';
import { bodiesIn, PLACE, TierWorld } from '../../../test/s3/tier-world.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const ALWAYS = { topic: 'orders', beginTimestamp: 0, endTimestamp: 2 ** 50, maxNum: 32 };
const ROOM = '%LMQ%room';

/** Every third message is red, and each has two keys. */
async function withHistory(count = 24) {
  const { host, world } = await TierWorld.alone(['enableLmq=true']);
  const send = async (number: number, topic = 'orders'): Promise<void> => {
    const named = {
      KEYS: `all order${number}`,
      UNIQ_KEY: `id${number}`,
      TAGS: number % 3 === 0 ? 'red' : 'blue',
      INNER_MULTI_DISPATCH: number % 2 === 0 ? ROOM : `%LMQ%other${number}`,
    };
    const properties = Object.entries(named).map(([name, value]) => formatProperty(name, value));
    await world.send(host, `m${number}`, { topic, bytes: 9000, properties: properties.join('') });
    await world.simulation.run(5);
  };
  for (let number = 0; number < count; number++) await send(number);
  const pull = { ...PLACE, sysFlag: 4, subscription: '*', subVersion: 0, commitOffset: 0 };
  const all = { ...pull, maxMsgNums: 32, suspendTimeoutMillis: 0, queueOffset: 0 };
  const records = [...decodeRecords((await world.call(host, 'PULL_MESSAGE', all)).body)];
  await world.shorten(host);
  const search = async (fields: object) =>
    bodiesIn((await world.call(host, 'QUERY_MESSAGE', { ...ALWAYS, ...fields })).body);
  const view = (offset: number) => world.call(host, 'VIEW_MESSAGE_BY_ID', { offset });
  return { host, records, search, send, view, world };
}

const names = (...numbers: number[]): string[] => numbers.map((number) => `m${number}`);
const upTo = (length: number, step = 1): number[] => Array.from({ length }, (_, at) => at * step);

test('each message is found by its id and its keys, in the tier and in the log', async () => {
  const { records, search, view } = await withHistory();
  for (const [number, { logOffset }] of records.entries()) {
    expect(bodiesIn((await view(logOffset)).body)).toEqual(names(number));
    expect((await view(logOffset + 1)).remark).toContain('can not find');
    expect(await search({ key: `order${number}` })).toEqual(names(number));
    expect(await search({ key: `id${number}`, _UNIQUE_KEY_QUERY: true })).toEqual(names(number));
  }
  expect(await search({ key: 'all' })).toEqual(names(...upTo(24)));
  expect(await search({ key: 'all', topic: 'prices' })).toEqual([]);
  expect(await search({ key: 'red' })).toEqual([]);
});

test('a search by tag keeps to its time range, and goes on page by page', async () => {
  const { records, search } = await withHistory();
  const [beginTimestamp, endTimestamp] = [3, 9].map((number) => records[number]?.storeTimestamp);
  const red = { key: 'red', indexType: 'T' };
  expect(await search({ ...red, beginTimestamp, endTimestamp })).toEqual(names(9, 6, 3));
  const found: string[] = [];
  for (let lastKey = '', page = ['']; page.length > 0; found.push(...page)) {
    page = await search({ ...red, maxNum: 3, lastKey });
    const last = records[Number(page.at(-1)?.slice(1))];
    if (last === undefined) continue;
    lastKey = encodeLastKey(
      { ...red, topic: 'orders' },
      { ...last, messageId: `id${last.queueOffset}` },
    );
  }
  expect(found).toEqual(names(...upTo(8, 3).reverse()));
});

test('a tiered message is retried, or becomes a dead letter; without the bucket that fails', async () => {
  const { host, records, search, world } = await withHistory();
  const sendBack = (number: number, delayLevel: number) => {
    const offset = records[number]?.logOffset ?? 0;
    return world.call(host, 'CONSUMER_SEND_MSG_BACK', { group: 'readers', offset, delayLevel });
  };
  world.bucket.refuses = () => true;
  expect((await sendBack(0, 1)).code).toBe(responseCodes.SYSTEM_BUSY);
  const failed = await world.call(host, 'QUERY_MESSAGE', { ...ALWAYS, key: 'order0' });
  expect(failed.code).toBe(responseCodes.SYSTEM_BUSY);
  world.bucket.refuses = () => false;
  expect([(await sendBack(0, 1)).code, (await sendBack(1, -1)).code]).toEqual([0, 0]);
  await world.simulation.run(2000);
  expect(await world.bodiesOf(host, '%RETRY%readers')).toEqual(names(0));
  await world.fill(host, 8, 'filler');
  await world.shorten(host);
  expect(await search({ topic: '%DLQ%readers', key: 'order1' })).toEqual(names(1));
});

test('a new topic finds nothing of a deleted one, before and after its own upload', async () => {
  const { host, records, search, send, view, world } = await withHistory(12);
  await world.fill(host, 20, 'kept');
  await world.deleteTopic(host, 'orders');
  for (let number = 50; number < 53; number++) await send(number);
  for (let round = 0; round < 2; round++) {
    expect(await search({ key: 'all' })).toEqual(names(50, 51, 52));
    expect((await view(records[0]?.logOffset ?? 0)).remark).toContain('can not find');
    await world.fill(host, 8, 'kept');
    await world.shorten(host);
  }
});

async function readRoom(world: TierWorld, host: Host, more = {}): Promise<string[]> {
  const found: string[] = [];
  for (let offset = 0; ;) {
    const { bodies, next } = await world.pull(host, offset, { topic: ROOM, ...more });
    found.push(...bodies);
    if (next <= offset) return found;
    offset = next;
  }
}

test('a light queue is read, filtered and searched by time in the tier', async () => {
  const { host, records, world } = await withHistory();
  world.bucket.refuses = () => true;
  expect(await world.pull(host, 0, { topic: ROOM })).toEqual({ bodies: [], next: 0 });
  world.bucket.refuses = () => false;
  await world.simulation.run(1000);
  expect(await readRoom(world, host)).toEqual(names(...upTo(12, 2)));
  expect(await readRoom(world, host, { subscription: 'red' })).toEqual(names(0, 6, 12, 18));
  const place = { topic: ROOM, queueId: 0 };
  for (const [number, { storeTimestamp: timestamp }] of records.entries()) {
    const { fields } = await world.call(host, 'SEARCH_OFFSET_BY_TIMESTAMP', {
      ...place,
      timestamp,
    });
    expect(Number(fields['offset'])).toBe(Math.ceil(number / 2));
  }
  const { fields } = await world.call(host, 'GET_EARLIEST_MSG_STORETIME', place);
  expect(Number(fields['timestamp'])).toBe(records[0]?.storeTimestamp);
  await world.wait(host, 11);
  expect(await readRoom(world, host)).not.toContain('m0');
});

test('the store keeps nothing for the names of light queues that are pulled', async () => {
  const { host, world } = await withHistory(12);
  const { topicNames } = world.aloneOn(host).store;
  const before = [...topicNames];
  for (const topic of [ROOM, '%LMQ%unknown']) await world.pull(host, 0, { topic });
  expect([...topicNames]).toEqual(before);
});

test('a new light queue has no message of a deleted one', async () => {
  const { host, send, world } = await withHistory(12);
  await world.deleteTopic(host, ROOM);
  for (const number of [50, 52]) await send(number);
  await world.fill(host, 8, 'filler');
  await world.shorten(host);
  expect(await readRoom(world, host)).toEqual(names(50, 52));
});
