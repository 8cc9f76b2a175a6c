/** An entry of the catalog frees no file: each broker must first find the objects in its own bucket. */
import { expect, test } from 'vitest';
import { startSites } from '../../../test/fakes/site-pair.ts';
import {
  fill,
  hasOneLogFile,
  readNames,
  TIERED_SITE,
  waitUntilTiered,
} from '../../../test/fakes/tiered-sites.ts';
import { BACKED_UP } from '../../../test/s3/backup-world.ts';
import { MemoryBucket } from '../../../test/s3/memory-bucket.ts';
import { TIERED, TierWorld } from '../../../test/s3/tier-world.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const KEPT = [...TIERED, 'tierRetentionHours=2160', 'fileReservedTime=6'];

async function uploaded(settings: readonly string[] = []) {
  const { host, world } = await TierWorld.alone([...KEPT, ...settings]);
  await world.fill(host, 30);
  await world.simulation.run(10_000);
  expect(Number((await world.infoOf(host)).get('tierFiles'))).toBeGreaterThan(2);
  return { host, world };
}

test('a restored broker uploads the borrowed files whose objects are missing', async () => {
  const { host, world } = await uploaded(BACKED_UP);
  await world.backUp(host);
  host.kill();
  for (const key of world.bucket.keys('/tier/')) world.bucket.objects.delete(key);
  const settings = [...world.restoring(), ...KEPT, 'tierId=two', 'fileReservedTime=0'];
  const restored = await world.startAlone(settings);
  await world.simulation.run(60_000);
  expect(await world.shorten(restored)).toBeLessThanOrEqual(2);
  expect(await world.readAll(restored)).toEqual(world.sent);
  const info = await world.infoOf(restored);
  expect([info.get('tierBorrowedFiles'), info.get('tierFailure')]).toEqual(['0', undefined]);
});

test.each(['restarts', 'runs on'])(
  'a broker that %s keeps its files while the bucket is gone, and then fills the new bucket',
  async (how) => {
    const { host, world } = await uploaded();
    world.bucket.objects.clear();
    world.bucket.refuses = () => true;
    if (how === 'restarts') await world.restart(host, KEPT);
    await world.wait(host, 7);
    await world.shorten(host);
    const { store } = world.aloneOn(host);
    expect(store.minOffset).toBe(0);
    expect(store.retention.findOldest()?.holds.map(({ name }) => name)).toEqual(['tiered storage']);
    world.bucket.refuses = () => false;
    await world.simulation.run(60_000);
    expect(await world.shorten(host)).toBeLessThanOrEqual(2);
    expect(await world.readAll(host)).toEqual(world.sent);
  },
);

test('objects that are lost between two hourly checks are uploaded again', async () => {
  const { host, world } = await uploaded();
  for (const key of world.packs()) world.bucket.objects.delete(key);
  await world.simulation.run(60_000);
  world.age(host, 7 * 3_600_000);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  expect(await world.readAll(host)).toEqual(world.sent);
});

test('of the files that have not expired, only the oldest costs requests', async () => {
  const { world } = await uploaded();
  const listed: string[] = [];
  world.bucket.faultOf = (key) => void (key.includes('/owners/') || listed.push(key));
  await world.simulation.run(40_000);
  expect(listed).toEqual([world.packs()[0]?.replace(/\d+$/, '')]);
});

test('a disk that fills up has its files checked before they expire', async () => {
  const world = new TierWorld();
  for (const controller of world.controllers) controller.kill();
  const host = world.simulation.host('small', { diskBytes: 8 * 1024 * 1024 });
  await world.startAlone([...KEPT, 'diskSpaceCleanForciblyRatio=30'], host);
  const { store } = world.aloneOn(host);
  await world.fill(host, 400);
  const ratio = () => store.disks.fullest.fillRatio;
  expect([ratio() > 0.45, store.isFull]).toEqual([true, false]);
  await world.simulation.run(60_000);
  expect(ratio()).toBeLessThanOrEqual(0.3);
  expect(await world.readAll(host)).toEqual(world.sent);
});

test('a new master does not show that a read failed while it was a replica', async () => {
  const world = new TierWorld();
  world.groupSettings = [...TIERED, 'slaveReadEnable=true'];
  await world.begin();
  const replica = world.replicas()[0] as Host;
  await world.fill(world.master, 20);
  await world.shorten(world.master);
  expect(await world.shorten(replica)).toBeLessThanOrEqual(2);
  world.bucket.refuses = (verb) => verb === 'findPart';
  await world.pull(replica, 0);
  await world.simulation.run(500);
  expect((await world.infoOf(replica)).get('tierFailure')).toContain('is away');
  world.bucket.refuses = () => false;
  await world.handOverTo(replica);
  await world.heal();
  expect((await world.infoOf(replica)).get('tierFailure')).toBeUndefined();
});

/** The standby has a bucket of its own, which nothing fills. */
async function withTwoBuckets() {
  const pair = await startSites({ east: TIERED_SITE, west: TIERED_SITE });
  const [east, west] = [pair.bucket.openedBy.bind(pair.bucket), new MemoryBucket()];
  pair.bucket.openedBy = (by, ...rest) =>
    by.startsWith('west') ? west.openedBy(by, ...rest) : east(by, ...rest);
  pair.startBroker('west', 'a');
  await pair.simulation.run(4000);
  const sent = await fill(pair, 'east-a', 'order', 40);
  await waitUntilTiered(pair, 'east-a');
  await pair.simulation.run(10_000);
  expect(pair.server('west-a').running.broker?.store.minOffset).toBe(0);
  return { pair, sent, west };
}

test('a standby keeps its files until the objects have reached its own bucket', async () => {
  const { pair, west } = await withTwoBuckets();
  expect(west.writes).toEqual([]);
  for (const [key, object] of pair.bucket.objects) west.objects.set(key, object);
  await waitUntilTiered(pair, 'west-a');
});

test('a standby that takes over uploads the files that its bucket lacks', async () => {
  const { pair, sent } = await withTwoBuckets();
  await pair.switchTo('west');
  await pair.simulation.run(120_000, () => hasOneLogFile(pair.server('west-a').running.broker));
  await waitUntilTiered(pair, 'west-a');
  expect(await readNames(pair, 'west-a')).toEqual(sent);
});
