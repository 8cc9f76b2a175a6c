/** Sends, pulls and copies to a replica make no blocking call that needs the disk, even if nothing is cached. */
import { expect, test } from 'vitest';
import { haRuntimeInfo } from '../../../protocol/bodies/mod.ts';
import { decodeRecords } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import {
  type BrokerWorld,
  brokerConfig,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { startBroker } from '../../main.ts';

const settings = ['enablePropertyFilter=true', 'mappedFileSizeConsumeQueue=2000'];
const TOPICS = ['a', 'b', 'c'];
/** For each topic. Together they need two more files of the log, and one of the index. */
const MESSAGES = 400;
const BODY = Buffer.alloc(1500);
/** Longer than the time between two checkpoints. */
const QUIET_MS = 25_000;

async function send({ ask, runtime }: BrokerWorld, topics: readonly string[]): Promise<void> {
  for (let number = 0; number < MESSAGES; number++) {
    const properties = `KEYS\u0001k${number}\u0002n\u0001${number}\u0002`;
    const sends = topics.map((topic) =>
      ask('SEND_MESSAGE', sendHeader({ topic, properties }), BODY),
    );
    for (const { code } of await Promise.all(sends)) expect(code).toBe(0);
    await sleep(runtime.clock, 5);
  }
  await sleep(runtime.clock, QUIET_MS);
}

async function pullAll({ ask }: BrokerWorld, fields: Parameters<typeof pullHeader>[0]) {
  let count = 0;
  for (let queueOffset = 0; queueOffset < MESSAGES;) {
    const answer = await ask('PULL_MESSAGE', pullHeader({ ...fields, queueOffset }));
    if (answer.code === 0) count += [...decodeRecords(answer.body)].length;
    queueOffset = Number(answer.fields['nextBeginOffset']);
  }
  return count;
}

/** The broker's tables in `config/` have rules of their own. */
const waitsOf = ({ pageCache }: BrokerWorld): string[] =>
  pageCache.waits.splice(0).filter((wait) => !wait.includes('/config'));

/** Restarts the broker with messages, on a machine that has cached nothing. */
async function coolDown(world: BrokerWorld): Promise<void> {
  await send(world, TOPICS);
  await world.restart();
  world.pageCache.evict();
  await sleep(world.runtime.clock, QUIET_MS);
  waitsOf(world);
}

test('sends to old and new queues, new files and checkpoints', async () => {
  await withBroker(settings, async (world) => {
    await coolDown(world);
    await send(world, [...TOPICS, 'new']);
    expect(waitsOf(world)).toEqual([]);
  });
});

test('pulls of a backlog, also with a filter by properties', async () => {
  await withBroker(settings, async (world) => {
    await coolDown(world);
    const filter = { expressionType: 'SQL92', subscription: 'n >= 390' };
    expect(await pullAll(world, { topic: 'b', ...filter })).toBe(10);
    expect(waitsOf(world)).toEqual([]);

    await coolDown(world);
    expect(await pullAll(world, { topic: 'c' })).toBeGreaterThanOrEqual(MESSAGES);
    expect(waitsOf(world)).toEqual([]);

    // The check can fail.
    const { store } = await world.restart();
    world.pageCache.evict();
    waitsOf(world);
    store.findRecord(0);
    expect(waitsOf(world)).not.toEqual([]);
  });
});

test('a replica that copies the whole log', async () => {
  await withBroker(settings, async (world) => {
    await coolDown(world);
    const slaveSettings = [
      'listenPort=11011',
      'storePathRootDir=/data/slave',
      'brokerRole=SLAVE',
      'brokerId=1',
      'haMasterAddress=127.0.0.1:10912',
    ];
    const slave = await startBroker(world.runtime, brokerConfig(slaveSettings));
    await sleep(world.runtime.clock, 3000);
    const reads = waitsOf(world).filter((wait) => /^read (?!\/data\/slave)/.test(wait));
    // The master checks the first record at once.
    expect(reads.length).toBeLessThanOrEqual(1);
    const status = haRuntimeInfo.decode((await world.ask('GET_BROKER_HA_STATUS', {})).body);
    expect(status.haConnectionInfo).toMatchObject([{ diff: 0 }]);
    await slave.close();
  });
});
