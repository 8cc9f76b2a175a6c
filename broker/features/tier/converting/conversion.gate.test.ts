import { expect, test } from 'vitest';
import { CONVERTED, ConversionWorld } from '../../../../test/s3/conversion-world.ts';
import { STORE } from '../../../../test/simulation/clusters/servers.ts';
import { type Host, Prng } from '../../../../test/simulation/mod.ts';
import { seeds } from '../../../../test/simulation/seeds.ts';
import { ENCRYPTING } from '../../../../test/stores/keys.ts';
import { pathOf, TIER, writeFile } from '../../../../test/stores/tiered-by-rocketmq.ts';

const HOUR_MS = 3_600_000;
const CATALOG = `${STORE}/config/gantry-tier.json`;

async function expectWhole(world: ConversionWorld, host?: Host): Promise<void> {
  const [served, taken] = await world.compare(host);
  expect(served).toEqual(taken);
}

/** Each folder in the bucket is that of a file in the catalog. */
function expectNoLeak({ bucket, host }: ConversionWorld): void {
  const catalog = host.readFile(CATALOG).toString();
  expect(bucket.keys().filter((key) => !catalog.includes(key.replace(/\d+$/, '')))).toEqual([]);
}

async function offsetsOf(world: ConversionWorld, queue: string): Promise<number[]> {
  return (await world.recordsOf(queue)).map(({ queueOffset }) => queueOffset);
}

const range = (first: number, end: number) =>
  Array.from({ length: end - first }, (_, index) => first + index);

test('every kind of queue is read whole, also after the uploads have gone on', async () => {
  const world = new ConversionWorld();
  const { host, rocketmq } = world;
  rocketmq.attributes.set('batches', { 'queue.type': 'BatchCQ' });
  world.produce(['early/0', '%RETRY%readers/0', '%DLQ%readers/0'], 3);
  for (let round = 0; round < 14; round++) {
    world.produce(['orders/0', 'orders/1'], 1);
    rocketmq.add('batches/0', world.nowMs, 100, 3);
  }
  rocketmq.queue('orders/0').crashAt = 4;
  // The last message is in the log, and its entry is not in the tier.
  Object.assign(rocketmq.queue('orders/1'), { crashAt: 13, tieredEnd: 13 });
  await world.stopRocketmq();
  const filesOfTier = () => host.filesIn(TIER).map((path) => [path, host.readFile(path).join()]);
  const before = filesOfTier();
  await expect(world.startGantry()).rejects.toThrow('`gantry migrate tiered-store`');

  const topics = await world.convert({ settings: [ENCRYPTING] });
  expect(topics).toContainEqual({ topic: 'early', messages: 3, bytes: 15_315, expired: 0 });
  expect([world.told, filesOfTier()]).toEqual([[], before]);
  expect(world.storedText).not.toContain('message at');
  await world.startGantry([ENCRYPTING]);
  await expectWhole(world);
  const logOffsets = [];
  for (const queue of rocketmq.queues.keys()) {
    logOffsets.push(...(await world.recordsOf(queue)).map(({ logOffset }) => logOffset));
  }
  expect(new Set(logOffsets).size).toBe(logOffsets.length);
  for (const { body, logOffset: offset } of await world.recordsOf('orders/0')) {
    const viewed = await world.call(host, 'VIEW_MESSAGE_BY_ID', { offset });
    expect(viewed.body.includes(body)).toBe(true);
  }
  for (let left = 20; left > 0; left--) await world.send(host, 'new', { bytes: 9000 });
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  const [served, taken] = await world.compare();
  expect(served.get('orders/0')?.splice(14)).toHaveLength(20);
  expect(served).toEqual(taken);
});

test.each(seeds({ quick: 1, gate: 3, search: 200 }))(
  'runs that are killed, with more messages for RocketMQ in between, leak and lose nothing: seed %i',
  async (seed) => {
    const [world, prng] = [new ConversionWorld(seed), new Prng(seed)];
    const { bucket, host, simulation } = world;
    const queues = ['orders/0', 'orders/1', 'prices/0'];
    world.produce(queues, 15, HOUR_MS / 2);
    await world.stopRocketmq();
    for (let run = 0; run < 4; run++) {
      const writes = bucket.writes.length + 1 + prng.below(3);
      void world.beginConversion();
      await simulation.run(1000, () => bucket.writes.length >= writes);
      await simulation.run(prng.below(2));
      if (prng.chance(1, 2)) host.crash();
      else host.kill();
      if (prng.chance(1, 2)) continue;
      const replaced = prng.pick([...queues, 'none']);
      for (const queue of queues) {
        if (queue.split('/')[0] === replaced.split('/')[0]) world.rocketmq.queues.delete(queue);
      }
      world.produce(queues, 5 + prng.below(15));
      await world.stopRocketmq();
    }
    await world.convert();
    const { length } = bucket.writes;
    expect([await world.convert(), bucket.writes.length]).toEqual([[], length]);
    expectNoLeak(world);
    expect(host.filesIn(STORE).filter((path) => /conversion|\.tmp$/.test(path))).toEqual([]);
    await world.startGantry();
    await expectWhole(world);
  },
);

test('a store does not open after a failed run, or if RocketMQ has removed more of its log since', async () => {
  const world = new ConversionWorld();
  world.produce(['orders/0'], 30);
  await world.stopRocketmq();
  world.bucket.refuses = (verb) => verb === 'write' && world.bucket.writes.length === 3;
  await expect(world.convert()).rejects.toThrow('Cannot convert the tiered store of /data/store');
  await expect(world.startGantry()).rejects.toThrow('tiered store');
  world.bucket.refuses = () => false;
  expect(await world.convert()).toMatchObject([{ messages: 12 }]);
  expectNoLeak(world);
  world.produce(['orders/0'], 12);
  await world.stopRocketmq();
  await expect(world.startGantry()).rejects.toThrow('tiered store');
  expect(await world.convert()).toMatchObject([{ messages: 12 }]);
  await world.startGantry();
  await expectWhole(world);
});

test('missing and damaged messages are refused, or named and left out', async () => {
  const world = new ConversionWorld();
  const { host, rocketmq } = world;
  world.produce(['late/0', 'damaged/0', 'cleaned/0', 'expired/0', 'TBW102/0'], 12);
  world.produce(['filler/0'], 13);
  rocketmq.queue('late/0').tieredEnd = 9;
  rocketmq.queue('expired/0').expiredSegments = 1;
  const disk = await world.stopRocketmq();
  const size = rocketmq.queue('damaged/0').messages[0]?.record.length ?? 0;
  host.flipBit(pathOf('damaged/0', 'COMMIT_LOG', 0), size + 200);
  for (const path of [
    pathOf('damaged/0', 'COMMIT_LOG', 5 * size),
    `${STORE}/consumequeue/cleaned`,
  ]) {
    await world.simulation.settle(disk.remove(path));
  }
  await expect(world.convert()).rejects.toThrow(/9 to 11 of queue 0 of late.*--accept-losses/);
  expect(world.bucket.keys()).toEqual([]);
  await world.convert({ acceptsLosses: true });
  expect(world.told).toEqual([
    'Lost: the offsets 9 to 11 of queue 0 of late left the log before RocketMQ had tiered them.',
    'Lost: the offsets 0 to 11 of queue 0 of cleaned are in the tier, but the local queue is missing or ends before them.',
    'Left out: TBW102 is a deleted, compacted or system topic.',
    'Lost: the offsets 1 to 1 of queue 0 of damaged are damaged or missing in the tier.',
    'Lost: the offsets 5 to 9 of queue 0 of damaged are damaged or missing in the tier.',
  ]);
  await world.startGantry();
  expect(await offsetsOf(world, 'late/0')).toEqual(range(0, 9));
  expect(await offsetsOf(world, 'damaged/0')).toEqual([0, 2, 3, 4, 10, 11]);
  expect(await offsetsOf(world, 'expired/0')).toEqual(range(5, 12));
});

test.each([
  ['abort', '4711', [], 'its broker runs, or has crashed'],
  ['kvStore/CURRENT', '', [], 'it has popped messages in RocksDB'],
  ['config/tieredStoreMetadata.json', '{"commit', [], 'is damaged'],
  ['', '', ['tierEndpoint='], 'Expected tierEndpoint'],
  ['', '', ['brokerName=other'], 'the values that RocketMQ had'],
  ['', '', ['storePathCommitLog=/data/other'], 'it has no log'],
  ['', '', ['tierRetentionHours=99'], /reserve.time=100 of orders.*tierRetentionHours=100 /],
  ['', '', ['tieredStoreFileReservedTime=500'], 'Set tierRetentionHours=500 '],
  ['', '', ['tieredStoreDeleteFileEnable=false'], 'Set tierRetentionHours=876000 '],
])('nothing is uploaded with the file "%s" (%s) and %j', async (path, text, settings, refusal) => {
  const world = new ConversionWorld();
  world.rocketmq.attributes.set('orders', { 'reserve.time': '100' });
  world.produce(['orders/0'], 13);
  const disk = await world.stopRocketmq();
  if (path !== '') writeFile(disk, `${STORE}/${path}`, text);
  const wish = { settings: ['tierRetentionHours=100', ...settings] };
  await expect(world.convert(wish)).rejects.toThrow(refusal);
  expect(world.bucket.keys()).toEqual([]);
});

test('a damaged record ends a run that does not accept losses', async () => {
  const world = new ConversionWorld();
  world.produce(['orders/0'], 13);
  await world.stopRocketmq();
  world.host.flipBit(pathOf('orders/0', 'CONSUME_QUEUE', 0), 27);
  await expect(world.convert()).rejects.toThrow('offsets 1 to 1 of queue 0 of orders are damaged');
});

test('the files follow the store times, and messages beyond the retention time are counted', async () => {
  const world = new ConversionWorld();
  world.produce(['orders/0', 'prices/0'], 25, 3.5 * HOUR_MS);
  await world.stopRocketmq();
  expect(await world.convert()).toMatchObject([{ expired: 4 }, { expired: 4 }]);
  const { files } = JSON.parse(world.host.readFile(CATALOG).toString());
  const times = files.slice(0, -1).flatMap((it: never) => [it['firstMs'], it['lastMs']]);
  expect([times.length, times]).toEqual([8, times.toSorted()]);
});

test('replicas get the catalog from the master, or as a copy; only one store is converted', async () => {
  const world = new ConversionWorld(1, true);
  world.produce(['orders/0'], 30);
  const other = world.newHost();
  for (const host of [world.host, other]) await world.stopRocketmq(host);
  await world.convert();
  await expect(world.convert({ host: other })).rejects.toThrow('copy its config/gantry-tier.json');
  writeFile(other.boot().disk, CATALOG, world.host.readFile(CATALOG));
  await world.startGantry([], other);
  await expectWhole(world, other);
  other.kill();

  world.host.kill();
  world.groupSettings = CONVERTED;
  await world.begin();
  const replica = world.replicas()[0] as Host;
  await world.handOverTo(replica);
  await world.heal();
  await expectWhole(world, replica);
});
