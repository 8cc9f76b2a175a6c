import { beforeEach, describe, expect, test } from 'vitest';
import { type DecodedRecord, messagesIn } from '../../protocol/mod.ts';
import { layOut } from '../../test/stores/archive.ts';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';

/** A store of the Java broker with two topics with batches, and others. */
let driven: DrivenStore;

beforeEach(() => {
  driven = new DrivenStore({
    folder: `${FOLDER}/store`,
    commitLogFileBytes: 1_048_576,
    consumeQueueFileBytes: 20_000,
    batchQueueFileBytes: 46_000,
    indexSlots: 1000,
    indexEntries: 4000,
  });
  layOut(driven.runtime.disk, 'pending', FOLDER);
});

/** The bytes of all queues with batches. */
const batchQueues = (): ReadonlyMap<string, Buffer> => driven.files('store/batchconsumequeue');

/** The Java broker does not start if a topic has a queue of the wrong kind. */
function requireKinds(): void {
  const others = driven.runtime.disk.list(`${FOLDER}/store/consumequeue`).map(({ name }) => name);
  expect(others).toContain('Waiting');
  expect(others).toEqual(expect.not.arrayContaining(['Batches', 'BatchesToCome']));
}

describe('queues with batches of the Java broker', () => {
  test('are served, and a stay here does not change them', async () => {
    const before = batchQueues();
    expect(before.size).toBe(2);
    const store = await driven.open();
    driven.put({ topic: 'Waiting' });
    expect(store.queuesOf('Batches').map(({ maxOffset }) => maxOffset)).toEqual([8]);
    expect(driven.servedOf('Batches', 0).flatMap(messagesIn).map(shown)).toEqual([
      '0 message 0',
      '1 message 1',
      '2 message 2',
      '3 message 3',
      '4 message 4',
      '5 message 0',
      '6 message 1',
      '7 message 2',
    ]);
    expect(driven.servedOf('BatchesToCome', 0).map(shown)).toEqual(['0 for BatchesToCome']);
    await driven.close();
    expect(batchQueues()).toEqual(before);
  });

  test('are made from the log byte by byte as the Java broker makes them', async () => {
    const before = batchQueues();
    await driven.remove('store/batchconsumequeue');
    await driven.remove('store/consumequeue');
    await driven.open();
    await driven.close();
    expect(batchQueues()).toEqual(before);
    requireKinds();
  });

  test('are complete after a crash of the Java broker that lost their end', async () => {
    const before = batchQueues();
    driven.write('store/abort', Buffer.from('4711'));
    for (const path of before.keys()) driven.write(path, Buffer.alloc(46), 46);
    await driven.open();
    await driven.close();
    expect(batchQueues()).toEqual(before);
  });
});

const shown = ({ queueOffset, body }: DecodedRecord): string => `${queueOffset} ${body.toString()}`;

test('folders that an earlier version created for a topic with batches are removed', async () => {
  const before = batchQueues();
  driven.runtime.disk.makeFolder(`${FOLDER}/store/consumequeue/Batches/0`);
  driven.write(`store/consumequeue/Batches/0/${'0'.repeat(20)}`, Buffer.alloc(20_000));
  await driven.open();
  await driven.close();
  expect(batchQueues()).toEqual(before);
  requireKinds();
});

test('a removed topic with batches leaves no queues and can be created again as another', async () => {
  const store = await driven.open();
  expect(store.hasBatches('Batches')).toBe(true);
  store.removeTopic('Batches');
  expect([...batchQueues().keys()].filter((path) => path.includes('Batches/'))).toEqual([]);
  driven.put({ topic: 'Batches' });
  expect(driven.output.queueOffset).toBe(0);
  expect(store.hasBatches('Batches')).toBe(false);
});

test('a topic that turns out to have batches gets its queues from the log', async () => {
  const store = await driven.open();
  driven.put({ topic: 'late', body: 'a' }, { topic: 'late', body: 'b' });
  store.useBatches('late');
  driven.put({ topic: 'late', body: 'c' });
  await driven.pass(1000);
  expect(driven.servedOf('late', 0).map(shown)).toEqual(['0 a', '1 b', '2 c']);
  await driven.close();
  expect(batchQueues().has(`store/batchconsumequeue/late/0/${'0'.repeat(20)}`)).toBe(true);
  requireKinds();
});
