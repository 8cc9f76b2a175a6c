/** After a start with a cold disk, no way of reading makes a blocking call that needs the disk. */
import { expect, test } from 'vitest';
import { consumeQueueAnswer } from '../../protocol/bodies/mod.ts';
import { type Command, type DecodedRecord, decodeRecords } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  STORE,
  sendHeader,
  withBroker,
} from '../../test/fakes/broker-world.ts';

const MESSAGES = 300;
const BODY = Buffer.alloc(5000);
const topic = 'orders';
const always = { beginTimestamp: 0, endTimestamp: Number.MAX_SAFE_INTEGER, maxNum: 32, topic };

/** Gets a message from the middle of the queue, and returns the queue offsets that it has found. */
type Way = (world: BrokerWorld, known: DecodedRecord) => Promise<readonly number[]>;

const offsetsIn = ({ body }: Command): number[] =>
  Array.from(decodeRecords(body), ({ queueOffset }) => queueOffset);

const WAYS: Record<string, Way> = {
  'by id': ({ ask }, { logOffset }) =>
    ask('VIEW_MESSAGE_BY_ID', { offset: logOffset }).then(offsetsIn),
  'by key': ({ ask }) => ask('QUERY_MESSAGE', { ...always, key: 'k100' }).then(offsetsIn),
  'by tag': ({ ask }, { storeTimestamp: beginTimestamp }) =>
    ask('QUERY_MESSAGE', { ...always, beginTimestamp, key: 't100', indexType: 'T' }).then(
      offsetsIn,
    ),
  'entries of a queue': async ({ ask }, { logOffset }) => {
    const { body } = await ask('QUERY_CONSUME_QUEUE', { topic, queueId: 0, index: 0, count: 200 });
    const { queueData } = consumeQueueAnswer.decode(body);
    return [queueData.findIndex(({ physicOffset }) => physicOffset === logOffset)];
  },
};

async function fill({ ask, runtime }: BrokerWorld): Promise<DecodedRecord> {
  for (let number = 0; number < MESSAGES; number++) {
    const properties = `KEYS\u0001k${number}\u0002TAGS\u0001t${number}\u0002`;
    expect((await ask('SEND_MESSAGE', sendHeader({ properties }), BODY)).code).toBe(0);
    await sleep(runtime.clock, 5);
  }
  const [known] = decodeRecords((await ask('PULL_MESSAGE', pullHeader({ queueOffset: 100 }))).body);
  return known as DecodedRecord;
}

/** The broker's tables and timers have files of their own. */
const waitsOf = ({ pageCache }: BrokerWorld): string[] =>
  pageCache.waits.splice(0).filter((wait) => /^(read|find) .*(commitlog|queue|index)/.test(wait));

async function coolDown(world: BrokerWorld): Promise<void> {
  await world.restart();
  await sleep(world.runtime.clock, 6000);
  world.pageCache.evict();
  waitsOf(world);
}

test('no way of reading waits for a cold disk', async () => {
  await withBroker(['maxIndexNum=200'], async (world) => {
    const known = await fill(world);
    for (const [name, read] of Object.entries(WAYS)) {
      await coolDown(world);
      const found = await read(world, known);
      expect
        .soft({ name, found, waits: waitsOf(world) })
        .toEqual({ name, found: [100], waits: [] });
    }

    // The check can fail.
    await coolDown(world);
    world.runtime.disk.open(`${STORE}/commitlog/${'0'.repeat(20)}`, 'read').read(BODY, 500_000);
    expect(waitsOf(world)).not.toEqual([]);
  });
});
