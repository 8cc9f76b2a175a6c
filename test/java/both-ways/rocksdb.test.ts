/** Gantry refuses what RocketMQ keeps in RocksDB, and the ways out that it names work. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startBroker } from '../../processes/gantry.ts';
import { startNewerBroker } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { COMMIT, createTopic, pull, send, sendHalf } from '../pending.ts';
import { settingsOf } from '../stores.ts';

const QUERY_MESSAGE = 12;
const EXPORT_ROCKSDB_CONFIG_TO_JSON = 355;
const SWITCH_TIMER_ENGINE = 5001;
const POLLING = { timeout: 60_000, interval: 200 };

const inRocksDb = {
  storeType: 'defaultRocksDB',
  useSeparateStorePathForRocksdbCQ: true,
  useSingleRocksDBForAllConfigs: true,
  timerRocksDBEnable: true,
  timerStopEnqueue: true,
  transRocksDBEnable: true,
  transWriteOriginTransHalfEnable: false,
  indexRocksDBEnable: true,
  indexFileWriteEnable: false,
};

/** What a refusal names, and the folders that it says to remove. */
const steps = [
  ['timed messages in RocksDB', ['rocksdbstore', 'index']],
  ['configuration in RocksDB', ['config/metadata']],
  ['consume queues in RocksDB', ['consumequeue_rocksdb', 'consumequeue']],
] as const;

test('a store with all parts in RocksDB opens when the refusals are followed', async () => {
  using scratch = new Scratch();
  const options = settingsOf('pending');
  const place = { address: '127.0.156.1:10911', folder: scratch.path, options };
  await using java = await startNewerBroker({ ...place, options: { ...options, ...inRocksDb } });
  using before = await Wire.connect(java.address);
  await createTopic(before, 'Orders');
  await send(before, 'Orders', { KEYS: 'first' });
  await sendHalf(before, 'Orders', COMMIT);
  await send(before, 'Orders', { TIMER_DELAY_SEC: 5 });
  await expect.poll(() => pull(before, 'Orders'), POLLING).toHaveLength(3);
  await before.success({ code: SWITCH_TIMER_ENGINE, fields: { E_T: 'F' } });
  const configType = 'topics;subscriptionGroups;consumerOffsets';
  await before.success({ code: EXPORT_ROCKSDB_CONFIG_TO_JSON, fields: { configType } });
  await java.process.stop('SIGTERM');

  for (const [part, folders] of steps) {
    await expect(startBroker(place)).rejects.toThrow(`it has ${part}`);
    for (const name of folders) {
      rmSync(`${java.storeFolder}/${name}`, { recursive: true, force: true });
    }
  }
  await using ours = await startBroker(place);
  using after = await Wire.connect(ours.address);
  const fields = {
    topic: 'Orders',
    key: 'first',
    maxNum: 1,
    beginTimestamp: 0,
    endTimestamp: 2 ** 50,
  };
  await expect
    .poll(() => after.call({ code: QUERY_MESSAGE, fields }), POLLING)
    .toMatchObject({ code: 0 });
  await send(after, 'Orders', { TIMER_DELAY_SEC: 1, KEYS: 'last' });
  const isLast = ({ properties }: { properties: Buffer }) => properties.includes('last');
  await expect.poll(async () => (await pull(after, 'Orders')).findIndex(isLast), POLLING).toBe(3);
});
