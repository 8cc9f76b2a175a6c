/** A lost object costs nothing while the disk has its file. Later it hides only its own messages, until it is back. */
import { expect, test } from 'vitest';
import { TIERED, TierWorld } from '../../../test/s3/tier-world.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { ENCRYPTING, idOf, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';

const KEPT = [...TIERED, 'tierRetentionHours=2160', 'fileReservedTime=6'];
/** The steps in which each topic gets messages. A step fills a file, and the loss comes before step 4. */
const STEPS = {
  busy: [0, 1, 2, 3, 4, 5],
  first: [0],
  middle: [1],
  last: [3],
  around: [0, 5],
  endsInLast: [0, 3],
  beginsInLast: [3, 4],
};

async function fillFiles(world: TierWorld, host: Host, steps: readonly number[]): Promise<void> {
  for (const step of steps) {
    for (const [topic, own] of Object.entries(STEPS)) {
      if (own.includes(step)) await world.fill(host, 2, topic, 100);
    }
    await world.fill(host, 7, 'busy');
  }
  await world.simulation.run(3000);
}

async function emptyDisk(world: TierWorld, host: Host): Promise<void> {
  await world.wait(host, 7);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
}

/** The messages that a pull at their offset does not get. Such a pull must stay where it is. */
async function listHidden(world: TierWorld, host: Host): Promise<string[]> {
  const hidden = [];
  for (const [topic, sent] of world.sent) {
    for (const [offset, body] of sent.entries()) {
      const { bodies, next } = await world.pull(host, offset, { topic, maxMsgNums: 1 });
      if (bodies.length === 0) hidden.push(body);
      const expected = bodies.length === 0 ? [[], offset] : [[body], offset + 1];
      expect([topic, bodies, next]).toEqual([topic, ...expected]);
    }
  }
  return hidden;
}

const LOSSES = [0, 1, -1].flatMap((file) =>
  Object.entries({ records: 0, directory: 1 }).map(([object, pack]) => ({ file, object, pack })),
);

async function loseObject(isOnDisk: boolean, { file, pack }: (typeof LOSSES)[number]) {
  const { host, world } = await TierWorld.alone(KEPT);
  await fillFiles(world, host, [0, 1, 2, 3]);
  if (!isOnDisk) await emptyDisk(world, host);
  const { objects } = world.bucket;
  const keys = world.packs().filter((one) => one.endsWith(`/${pack}`));
  const key = keys.at(file) ?? '';
  const object = objects.get(key);
  if (object === undefined) throw new Error(`No file ${file} in ${keys.join()}`);
  const ownMessages = String(objects.get(key.replace(/\d+$/, '0'))?.bytes).match(/message \d+/g);
  objects.delete(key);
  await world.restart(host, KEPT);
  await fillFiles(world, host, [4, 5]);
  await world.simulation.run(15_000);
  await world.wait(host, 1);
  await emptyDisk(world, host);
  return { host, ownMessages, restore: () => objects.set(key, object), world };
}

test.each(LOSSES)('the $object of file $file: the disk replaces the object', async (loss) => {
  const { host, world } = await loseObject(true, loss);
  expect(await world.readAll(host)).toEqual(world.sent);
  const starts = world.packs().map((key) => key.replace(/_\d+_[\da-f]+/, ''));
  expect(starts).toEqual([...new Set(starts)]);
});

test.each(LOSSES)('the $object of file $file: readers wait for the object', async (loss) => {
  const { host, ownMessages, restore, world } = await loseObject(false, loss);
  expect((await listHidden(world, host)).toSorted()).toEqual(ownMessages?.toSorted());
  restore();
  await world.wait(host, 2);
  expect(await world.readAll(host)).toEqual(world.sent);
});

type Objects = TierWorld['bucket']['objects'];
const DAMAGE = {
  lost: (objects: Objects, key: string) => objects.delete(key),
  cut: (objects: Objects, key: string) =>
    objects.set(key, { bytes: Buffer.alloc(9), writtenMs: 0 }),
};

test.each(
  LOSSES.flatMap((loss) => Object.entries(DAMAGE).map(([how, harm]) => ({ ...loss, how, harm }))),
)(
  'the $object of file $file is $how: the disk keeps the file for as long as its upload fails',
  async ({ file, harm, pack }) => {
    const { host, world } = await TierWorld.alone(KEPT);
    const { bucket } = world;
    await fillFiles(world, host, [0, 1, 2, 3]);
    const keys = bucket.keys().filter((one) => one.endsWith(`/${pack}`));
    harm(bucket.objects, keys.at(file) ?? '');
    bucket.refuses = (verb) => verb === 'write';
    await world.wait(host, 1);
    bucket.refuses = () => true;
    await world.restart(host, KEPT);
    await world.wait(host, 7);
    await world.shorten(host);
    bucket.refuses = () => false;
    await emptyDisk(world, host);
    expect(await world.readAll(host)).toEqual(world.sent);
  },
);

test('replicas keep an incomplete file too, and the next master uploads it', async () => {
  const world = new TierWorld();
  const { bucket } = world;
  world.groupSettings = KEPT;
  await world.begin();
  const first = world.master;
  await fillFiles(world, first, [0, 1, 2]);
  bucket.objects.delete(bucket.keys()[0] ?? '');
  bucket.refuses = (verb) => verb === 'write';
  for (const hours of [1, 7]) {
    await world.skip(hours * 3_600_000);
    await world.heal();
    await world.simulation.run(6000);
  }
  for (const host of world.brokers) await world.shorten(host);
  await world.handOverTo(world.replicas()[0] as Host);
  await world.heal();
  bucket.refuses = () => false;
  expect(await world.shorten(world.master)).toBeLessThanOrEqual(2);
  expect(await world.readAll(world.master)).toEqual(world.sent);
});

test.each([0, 3, 5, 10, 13])(
  'a damaged entry %i of a tiered message makes no reader skip',
  async (entry) => {
    const { host, world } = await TierWorld.alone();
    await world.fill(host, 20);
    await world.shorten(host);
    await world.simulation.settle(world.aloneOn(host).close());
    host.flipBit(`${STORE}/consumequeue/orders/0/${'0'.repeat(20)}`, 20 * entry, 7);
    await world.restart(host, TIERED);
    for (const [offset, body] of [...(world.sent.get('orders') ?? []).entries()].reverse()) {
      const waiting = { sysFlag: 6, suspendTimeoutMillis: 1000 };
      expect((await world.pull(host, offset, waiting)).bodies[0]).toBe(body);
    }
  },
);

test('a changed page hides only the messages of its run', async () => {
  const { host, world } = await TierWorld.alone(['mappedFileSizeCommitLog=1572864']);
  await world.fill(host, 60, 'orders', 30_000);
  await world.shorten(host);
  const { bytes = Buffer.alloc(0) } = world.bucket.objects.get(world.packs()[0] ?? '') ?? {};
  bytes.write('changed', bytes.indexOf('message 35'));
  let next = 0;
  for (let round = 0; round < 40; round++) {
    ({ next } = await world.pull(host, next));
    await world.simulation.run(200);
  }
  // A run has eight of these messages.
  expect(next).toBe(32);
});

test('a file stays on the disk while the bucket does not give back what it takes', async () => {
  const { host, world } = await TierWorld.alone();
  world.bucket.faultOf = () => 'hidden';
  await world.fill(host, 20);
  await world.shorten(host);
  expect(await world.readAll(host)).toEqual(world.sent);
  expect(world.packs().length).toBeLessThanOrEqual(2);
});

const OTHER_KEY = () => `${keyLine(2)}\nlost ${idOf(keyLine(1))}`;
/** Each makes all objects unreadable, and returns what undoes that. */
const WHOLE_LOSSES = {
  'are deleted': ({ bucket }: TierWorld, keys: readonly string[]) => {
    const objects = [...bucket.objects];
    for (const key of keys) bucket.objects.delete(key);
    return () => objects.forEach(([key, object]) => bucket.objects.set(key, object));
  },
  'have lost their key': ({ simulation }: TierWorld) => {
    simulation.mounted.set(KEY_PATH, OTHER_KEY);
    return () => simulation.mounted.set(KEY_PATH, () => `${keyLine(2)}\n${keyLine(1)}`);
  },
  'are denied': ({ bucket }: TierWorld, keys: readonly string[]) => {
    bucket.refuses = (verb, key) => verb === 'findPart' && keys.includes(key);
    return () => (bucket.refuses = () => false);
  },
};

test.each(Object.entries(WHOLE_LOSSES))(
  'uploads go on if all old objects %s, and the old messages can come back',
  async (how, lose) => {
    const settings = [...TIERED, 'tierRetentionHours=2160', ENCRYPTING];
    const { host, world } = await TierWorld.alone(settings);
    await world.fill(host, 2, 'idle');
    await world.fill(host, 50);
    await world.shorten(host);
    const undo = lose(world, world.packs());
    await world.restart(host, settings);
    await world.fill(host, 30);
    await world.simulation.run(how === 'are denied' ? 620_000 : 20_000);
    expect(await world.shorten(host)).toBeLessThanOrEqual(2);
    expect(await world.pull(host, 0)).toEqual({ bodies: [], next: 0 });
    expect(await world.pull(host, 0, { topic: 'idle' })).toEqual({ bodies: [], next: 0 });
    expect((await world.pull(host, 55)).bodies[0]).toBe(world.sent.get('orders')?.[55]);
    undo();
    await world.restart(host, settings);
    expect(await world.readAll(host)).toEqual(world.sent);
  },
);

test('old messages come back with their key, also if the last lost file has no tiered message', async () => {
  const settings = [...KEPT, ENCRYPTING];
  const { host, world } = await TierWorld.alone(settings);
  await world.fill(host, 2, 'idle');
  for (let count = 0; count < 24; count++) {
    await world.send(host, 'of a system topic', { topic: 'BenchmarkTest', bytes: 9000 });
  }
  await emptyDisk(world, host);
  const undo = WHOLE_LOSSES['have lost their key'](world);
  await world.restart(host, settings);
  await world.fill(host, 30);
  await world.wait(host, 1);
  await emptyDisk(world, host);
  undo();
  await world.restart(host, settings);
  expect(await world.readAll(host)).toEqual(world.sent);
});

test('a lost key costs nothing while the disk has the files', async () => {
  const { host, world } = await TierWorld.alone([...KEPT, ENCRYPTING]);
  await fillFiles(world, host, [0, 1, 2]);
  world.simulation.mounted.set(KEY_PATH, OTHER_KEY);
  await world.restart(host, [...KEPT, ENCRYPTING]);
  await world.simulation.run(15_000);
  await emptyDisk(world, host);
  expect(await world.readAll(host)).toEqual(world.sent);
});

test('a cleaning keeps a file that is uploaded again while it lists the bucket', async () => {
  const { host, world } = await TierWorld.alone(KEPT);
  const { bucket } = world;
  await fillFiles(world, host, [0, 1]);
  bucket.objects.delete(bucket.keys()[0] ?? '');
  let isCleaning = false;
  bucket.refuses = (verb) => verb === 'write' && !isCleaning;
  bucket.faultOf = (key) => {
    const isListing = key.endsWith('/group/');
    isCleaning ||= isListing;
    bucket.requestMs = isListing ? 10_000 : 1;
    return undefined;
  };
  await world.simulation.run(75_000);
  bucket.refuses = (verb) => verb === 'write';
  await emptyDisk(world, host);
  expect(await world.readAll(host)).toEqual(world.sent);
});
