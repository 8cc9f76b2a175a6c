import { describe, expect, test } from 'vitest';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';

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
    ['config/rdb/CURRENT', 'configuration in RocksDB'],
    ['config/topics/CURRENT', 'configuration in RocksDB'],
    ['config/consumerOffsets/CURRENT', 'configuration in RocksDB'],
    ['kvStore/CURRENT', 'popped messages in RocksDB'],
    ['config/lmqConsumerOffset.json', 'consumer offsets of light message queues'],
    ['dledger-n0/data/00000000000000000000', 'a DLedger commit log'],
  ])('%s: %s', async (path, name) => {
    const driven = await storeWith([path]);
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

describe('a part that only RocketMQ can complete from the log', () => {
  const queues = [
    [`consumequeue/%LMQ%a/0/${'0'.repeat(20)}`, 'light message queues'],
    [`compaction/compactionCq/T/0/${'0'.repeat(20)}`, 'compacted topics'],
  ] as const;

  test.each(queues)('%s: is refused after a crash of RocketMQ', async (path, name) => {
    const driven = await storeWith([path], '\0'.repeat(200));
    driven.write('abort', Buffer.from('4711'));
    await expect(driven.open()).rejects.toThrow(
      `RocketMQ did not stop cleanly, and it has ${name} (${FOLDER}/`,
    );
  });

  test.each(queues)('%s: is accepted after a crash of this broker', async (path) => {
    const driven = await storeWith([path], '\0'.repeat(200));
    await driven.open();
    driven.kill();
    await expect(driven.open()).resolves.toBeDefined();
  });
});

test('a crash of RocketMQ without such a part is accepted', async () => {
  const driven = await storeWith([]);
  driven.write('abort', Buffer.from('4711'));
  await expect(driven.open()).resolves.toBeDefined();
});
