import { describe, expect, test } from 'vitest';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';
import { findUnsupportedParts } from './unsupported-parts.ts';

const AS_ROCKETMQ_LEAVES_IT = Buffer.alloc(4096);

async function storeWith(files: readonly string[], text = ''): Promise<DrivenStore> {
  const driven = new DrivenStore();
  await driven.open();
  driven.put();
  await driven.close();
  for (const path of files) {
    driven.runtime.disk.makeFolder(`${FOLDER}/${path.slice(0, path.lastIndexOf('/'))}`);
    driven.write(path, Buffer.from(text));
  }
  return driven;
}

describe('a part that this version cannot use is refused by name, and the store is not changed', () => {
  test.each([
    ['consumequeue/CURRENT', 'consume queues in RocksDB'],
    ['consumequeue_rocksdb/CURRENT', 'consume queues in RocksDB'],
    ['consumequeue/RMQ_SYS_ROCKSDB_TRANS_HALF_TOPIC/0/0', 'transactions in RocksDB'],
    ['rocksdbstore/000013.sst', 'transactions in RocksDB', '\x02\x16\x04\x05nametrans'],
    ['rocksdbstore/000014.sst', 'timed messages in RocksDB', '\x01\x16\x04\x05nametimer'],
    ['rocksdbstore/000013.sst', 'a message index in RocksDB', '\x00\x16\x04\x07namedefault'],
    ['config/metadata/CURRENT', 'configuration in RocksDB'],
    ['config/rdb/CURRENT', 'configuration in RocksDB'],
    ['config/topics/CURRENT', 'configuration in RocksDB'],
    ['config/consumerOffsets/CURRENT', 'configuration in RocksDB'],
    ['kvStore/CURRENT', 'popped messages in RocksDB'],
    ['dledger-n0/data/00000000000000000000', 'a DLedger commit log'],
  ])('%s: %s', async (path, name, end = '') => {
    const driven = await storeWith([path], end && end.padStart(50_000));
    driven.write('checkpoint', AS_ROCKETMQ_LEAVES_IT);
    const before = driven.files('.');
    await expect(driven.open()).rejects.toMatchObject({
      code: 'NotSupported',
      message: expect.stringContaining(`Cannot open ${FOLDER}: it has ${name} (${FOLDER}/`),
    });
    expect(driven.files('.')).toEqual(before);
  });

  test('except in stores that an earlier version already used', async () => {
    const driven = await storeWith(['kvStore/CURRENT', 'dledger-n0/data/0']);
    await expect(driven.open()).resolves.toBeDefined();
  });

  test.each([
    [['config/topicQueueMapping.json'], '{"topicQueueMappingInfoMap":{}}'],
    [['config/lmqConsumerOffset.json', 'config/consumerOffset.json'], '{}'],
  ])('%s with %s is accepted', async (paths, text) => {
    const driven = await storeWith(paths, text);
    await expect(driven.open()).resolves.toBeDefined();
  });
});

test('the empty RocksDB of every store of RocketMQ 5.5 is accepted', async () => {
  const files = ['CURRENT', 'MANIFEST-000005', 'OPTIONS-000011', '000004.log'];
  const driven = await storeWith(
    files.map((name) => `rocksdbstore/${name}`),
    'nametimer',
  );
  driven.write('checkpoint', AS_ROCKETMQ_LEAVES_IT);
  await expect(driven.open()).resolves.toBeDefined();
});

test.each([
  ['{\n\t\t"broker-a/Waiting/0":{}}', false, 1],
  ['{\n\t\t"broker-a/Waiting/0":{}}', true, 0],
  ['{}', false, 0],
])(
  'tiered storage counts if it has files and the log has lost some: %j',
  async (table, isWhole, parts) => {
    const text = `{"commitLogFileSegmentTable":${table},"consumeQueueFileSegmentTable":{}}`;
    const { runtime } = await storeWith(['config/tieredStoreMetadata.json'], text);
    const first = `${FOLDER}/commitlog/${'0'.repeat(20)}`;
    if (!isWhole) runtime.disk.rename(first, `${first.slice(0, -4)}8192`);
    expect(findUnsupportedParts(runtime.disk, { folder: FOLDER })).toHaveLength(parts);
  },
);

test('tiered storage does not count if the whole log is in another folder', async () => {
  const text = '{"commitLogFileSegmentTable":{"broker-a/Waiting/0":{}}}';
  const { disk } = (await storeWith(['config/tieredStoreMetadata.json'], text)).runtime;
  const commitLogFolder = `${FOLDER}/elsewhere`;
  disk.rename(`${FOLDER}/commitlog`, commitLogFolder);
  expect(findUnsupportedParts(disk, { folder: FOLDER, commitLogFolder })).toEqual([]);
});

test('a store is accepted after a crash of RocketMQ', async () => {
  const driven = await storeWith([]);
  driven.write('abort', Buffer.from('4711'));
  await expect(driven.open()).resolves.toBeDefined();
});
