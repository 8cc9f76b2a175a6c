import { expect, test } from 'vitest';
import { byLevel } from '../../test/levels/level.ts';
import { DrivenStore, FOLDER } from '../../test/stores/driven-store.ts';

const FIRST_FILE = `orders/0/${'0'.repeat(20)}`;
const SCAN = { hasCopies: true, scanBytesPerSecond: 2 ** 32 };

function putTagged(driven: DrivenStore, topic: string, tags: readonly string[], queueId = 0): void {
  for (const TAGS of tags) driven.put({ topic, queueId, properties: { TAGS } });
}

async function scan(driven: DrivenStore): Promise<void> {
  driven.store.rawLog.repairFrom(() => Promise.resolve(undefined));
  await driven.pass(500);
}

/** The bytes of log offset, size and hash. */
const places = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 16, 17, 18, 19];
const bits = byLevel({ quick: [0], gate: [0, 7], release: [0, 1, 2, 3, 4, 5, 6, 7] });

test.each([
  ['consumequeue', 20],
  ['batchconsumequeue', 46],
])('the scan repairs a changed bit in %s that nobody reads', async (folder, entryBytes) => {
  const driven = new DrivenStore(SCAN);
  await driven.open();
  if (folder === 'batchconsumequeue') driven.store.useBatches('orders');
  putTagged(driven, 'orders', ['a', 'b', 'c']);
  await driven.close();
  const path = `${FOLDER}/${folder}/${FIRST_FILE}`;
  const read = (): string => driven.host.readFile(path).toString('hex', 0, 3 * entryBytes);
  const before = read();
  for (const [at, bit] of places.flatMap((place) => bits.map((one) => [place, one] as const))) {
    driven.host.flipBit(path, (at % 3) * entryBytes + at, bit);
    await driven.open();
    await scan(driven);
    await driven.close();
    expect(read(), `byte ${at}, bit ${bit}`).toBe(before);
  }
});

test('deleted topics, other delay levels and addresses of RocketMQ are no damage', async () => {
  const driven = new DrivenStore({ ...SCAN, delayLevelsMs: [1000] });
  await driven.open();
  for (const topic of ['orders', 'deleted']) {
    for (const queueId of [0, 1]) putTagged(driven, topic, ['a', 'b', 'c', 'd'], queueId);
    driven.store.removeTopicDurably(topic);
  }
  putTagged(driven, 'orders', ['e', 'a negative hash', 'größer']);
  driven.put({ topic: 'SCHEDULE_TOPIC_XXXX', properties: { DELAY: '1' } });
  await driven.close();
  driven.write(`consumequeue/${FIRST_FILE}`, Buffer.from('8000000000000010', 'hex'), 12);
  const store = await driven.open({ delayLevelsMs: [5000] });
  await scan(driven);
  expect(driven.simulation.history.lines.join()).not.toContain('queue is damaged');
  expect(['orders', 'deleted'].map((topic) => store.queuesOf(topic).length)).toEqual([1, 0]);
});
