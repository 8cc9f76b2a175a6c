import { expect, test, vi } from 'vitest';
import { METADATA_JOURNAL_TOPIC } from '../../../protocol/mod.ts';
import { bodiesIn, PLACE, TIERED, TierWorld } from '../../../test/s3/tier-world.ts';
import { Prng } from '../../../test/simulation/core/prng.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { seeds } from '../../../test/simulation/seeds.ts';
import { ENCRYPTING, idOf, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';
import type { Broker } from '../../mod.ts';
import { MetadataJournal } from '../../storing/journal/journal.ts';

test.each(seeds({ quick: 1, gate: 4, search: 300 }))(
  'each offset keeps its message through power failures, a failing bucket and new topics of old names: seed %i',
  async (seed) => {
    const prng = new Prng(seed);
    const { host, world } = await TierWorld.alone(['flushDiskType=SYNC_FLUSH'], seed);
    const topic = () => prng.pick(['orders', 'prices', 'stock']);
    const steps = [
      () => world.fill(host, 1 + prng.below(30), topic(), prng.below(20_000)),
      () => world.fill(host, 1 + prng.below(30), topic(), prng.below(20_000)),
      () => world.shorten(host),
      () => world.deleteTopic(host, topic()),
      async () => {
        world.bucket.refuses = () => prng.chance(1, 3);
        await world.shorten(host);
        world.bucket.refuses = () => false;
        await world.simulation.run(1000);
      },
      async () => {
        await world.fill(host, 8, topic());
        const length = world.packWrites;
        await world.simulation.run(2000, () => world.packWrites > length);
        await world.simulation.run(prng.below(8));
        host.crash();
        await world.startAlone([...TIERED, 'flushDiskType=SYNC_FLUSH'], host);
        // The client finds out that its connection is gone.
        await world.infoOf(host).catch(() => undefined);
      },
    ];
    for (let step = 0; step < 14; step++) {
      await prng.pick(steps)();
      expect(await world.readAll(host)).toEqual(world.sent);
    }
    await world.fill(host, 20);
    await world.shorten(host);
    expect(await world.shorten(host)).toBeLessThanOrEqual(2);
    expect(await world.readAll(host)).toEqual(world.sent);
    await world.wait(host, 1);
    expect(await world.readAll(host)).toEqual(world.sent);
    const attempts = new Set(world.packs().map((key) => key.split('/')[4] ?? ''));
    expect(new Set([...attempts].map((name) => name.split('_')[0])).size).toBe(attempts.size);
  },
);

test('the history outlasts a failover and a new disk, and the new replica copies none of it', async () => {
  const world = new TierWorld();
  world.groupSettings = TIERED;
  await world.begin();
  const [first, replica] = [world.master, world.replicas()[0] as Host];
  await world.fill(first, 60);
  expect(await world.shorten(first)).toBeLessThanOrEqual(2);
  replica.kill();
  replica.replaceDisk();
  await world.heal();
  expect(world.brokerOn(replica)?.store.minOffset).toBeGreaterThan(400_000);
  await world.handOverTo(replica);
  await world.heal();
  expect(world.master).toBe(replica);
  expect(await world.readAll(replica)).toEqual(world.sent);
  await world.fill(replica, 30);
  expect(await world.shorten(replica)).toBeLessThanOrEqual(2);
  replica.kill();
  await world.require('another master', () => world.state?.masterId !== world.idOf(replica));
  await world.heal();
  expect(await world.readAll(world.master)).toEqual(world.sent);
});

test('a search that begins while the store tries a read without its disk may use the disk', async () => {
  const world = new TierWorld();
  world.groupSettings = TIERED;
  await world.begin();
  const [master, replica] = [world.master, world.replicas()[0] as Host];
  await world.fill(master, 30);
  for (const host of [master, replica]) await world.shorten(host);
  await world.stop(replica);
  await world.heal();
  const { store } = world.brokerOn(replica) as Broker;
  const journal = store.topic(METADATA_JOURNAL_TOPIC).queue(0);
  // The real getter reads such an entry while the replica is behind.
  using isInstalled = vi.spyOn(MetadataJournal.prototype, 'isInstalled', 'get');
  isInstalled.mockImplementation(() => journal.logOffsetOf(journal.minOffset) >= 0);
  const queue = store.topic('orders').queue(0);
  const findTime = () => store.whenLoaded(() => store.times.find(queue, 1));
  await world.simulation.run(6000);
  expect(await world.simulation.settle(Promise.resolve(findTime()))).toBe('tiered');
  await world.simulation.run(100);
  expect(findTime()).toBeTypeOf('number');
});

test('without its bucket a broker keeps its log, and readers wait', async () => {
  const { host, world } = await TierWorld.alone();
  await world.fill(host, 30);
  const files = await world.shorten(host);
  world.bucket.refuses = () => true;
  await world.fill(host, 30);
  expect(await world.shorten(host)).toBeGreaterThanOrEqual(files + 4);
  expect(await world.pull(host, 0)).toEqual({ bodies: [], next: 0 });
  world.bucket.refuses = () => false;
  const held = await world.pull(host, 0, { sysFlag: 6, suspendTimeoutMillis: 20_000 });
  expect(held.bodies[0]).toBe('message 0');
  host.kill();
  await world.startAlone(['fileReservedTime=0'], host);
  expect(await world.pull(host, 0)).toEqual({ bodies: [], next: 0 });
  expect(await world.shorten(host)).toBeGreaterThanOrEqual(files + 4);
});

test('a disk that has filled while the bucket was away takes messages again', async () => {
  const world = new TierWorld();
  for (const controller of world.controllers) controller.kill();
  const host = world.simulation.host('small', { diskBytes: 12_000_000 });
  await world.startAlone(TIERED, host);
  world.bucket.refuses = () => true;
  const fillUp = async () => {
    for (let round = 0; round < 200; round++) {
      await world.fill(host, 3, 'orders', 30_000);
      await world.call(host, 'DELETE_EXPIRED_COMMITLOG', {});
    }
  };
  await expect(fillUp()).rejects.toThrow(/refuses/);
  world.bucket.refuses = () => false;
  await world.shorten(host);
  await world.fill(host, 3);
  expect(await world.readAll(host)).toEqual(world.sent);
});

test.each([[[]], [[ENCRYPTING]]])(
  'a changed or missing object is never skipped: %j',
  async (settings) => {
    const { host, world } = await TierWorld.alone(settings);
    await world.fill(host, 20);
    await world.shorten(host);
    expect(world.storedText.includes('message 0')).toBe(settings.length === 0);
    const [key = ''] = world.packs();
    const object = world.bucket.objects.get(key) as { bytes: Buffer; writtenMs: number };
    const changed = Buffer.from(object.bytes).fill(1, 5000, 5001);
    for (const bytes of [changed, object.bytes.subarray(0, -1), undefined]) {
      if (bytes === undefined) world.bucket.objects.delete(key);
      else world.bucket.objects.set(key, { ...object, bytes });
      expect(await world.pull(host, 0)).toEqual({ bodies: [], next: 0 });
      await world.simulation.run(1000);
    }
    world.bucket.objects.set(key, object);
    expect(await world.readAll(host)).toEqual(world.sent);
  },
);

test('messages stay for the retention time of their topic, and then free their objects', async () => {
  const { host, world } = await TierWorld.alone();
  await world.setTopic(host, 'short', '+retention.hours=2');
  await world.setTopic(host, 'long', '+retention.hours=1000');
  for (const topic of ['short', 'orders', 'long']) await world.fill(host, 20, topic);
  await world.fill(host, 8, 'filler');
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  await world.wait(host, 3);
  expect(await world.bodiesOf(host, 'short')).toEqual([]);
  world.sent.delete('short');
  expect(await world.readAll(host)).toEqual(world.sent);
  expect(world.storedText).not.toContain('message 0 ');
  await world.wait(host, 8);
  expect(await world.bodiesOf(host, 'orders')).toEqual([]);
  expect(await world.bodiesOf(host, 'long')).toEqual(world.sent.get('long'));
  await world.deleteTopic(host, 'long');
  await world.wait(host, 1);
  expect(world.packs()).toEqual([]);
});

test('filters, searches by time and resets reach tiered messages', async () => {
  const { host, world } = await TierWorld.alone();
  for (let round = 0; round < 10; round++) {
    await world.fill(host, 3);
    await world.simulation.run(10);
  }
  await world.shorten(host);
  const all = await world.read(host);
  const tagged: string[] = [];
  for (let offset = 0; offset < 30;) {
    const { bodies, next } = await world.pull(host, offset, { subscription: 'tag3' });
    expect(next).toBeGreaterThan(offset);
    tagged.push(...bodies);
    offset = next;
  }
  expect(tagged).toEqual(['message 3', 'message 13', 'message 23']);
  for (const { storeMs: timestamp } of all) {
    const search = async (boundaryType: string) => {
      const asked = { ...PLACE, timestamp, boundaryType };
      return Number((await world.call(host, 'SEARCH_OFFSET_BY_TIMESTAMP', asked)).fields['offset']);
    };
    const isThen = ({ storeMs }: { storeMs: number }) => storeMs === timestamp;
    const expected = [all.findIndex(isThen), all.findLastIndex(isThen)];
    expect([await search('LOWER'), await search('UPPER')]).toEqual(expected);
  }
  const reset = {
    group: 'readers',
    topic: 'orders',
    timestamp: all[6]?.storeMs ?? 0,
    isForce: true,
  };
  await world.call(host, 'INVOKE_BROKER_TO_RESET_OFFSET', reset);
  expect((await world.pull(host, 30)).next).toBe(6);
});

test('POP delivers tiered messages, and again if they are not acknowledged', async () => {
  const { host, world } = await TierWorld.alone();
  await world.fill(host, 20);
  await world.shorten(host);
  const counts = new Map<string, number>();
  for (let round = 0; round < 40; round++) {
    const times = { invisibleTime: 5000, pollTime: 400, bornTime: world.nowMs };
    const asked = { ...PLACE, ...times, queueId: -1, maxMsgNums: 32, initMode: 0 };
    const { body } = await world.call(host, 'POP_MESSAGE', asked);
    for (const one of bodiesIn(body)) counts.set(one, (counts.get(one) ?? 0) + 1);
  }
  expect(world.sent.get('orders')?.filter((one) => (counts.get(one) ?? 0) < 2)).toEqual([]);
});

test('a restarted replica shows all keys as needed until it has the tables of a master', async () => {
  const world = new TierWorld();
  const [used, unused] = [keyLine(1), keyLine(2)];
  world.simulation.mounted.set(KEY_PATH, () => `${used}\n${unused}`);
  world.settings.push(...TIERED, ENCRYPTING);
  await world.begin();
  const replica = world.replicas()[0] as Host;
  const isNeeded = async () => {
    const info = await world.infoOf(replica);
    return ['Tier', 'Passwords'].map((data) =>
      info.get(`encryptionKeysOf${data}`)?.includes(idOf(unused)),
    );
  };
  for (const host of [...world.controllers, ...world.brokers]) host.kill();
  world.start(replica);
  await world.simulation.run(1000);
  expect(await isNeeded()).toEqual([true, true]);
  await world.heal();
  await world.simulation.run(1000);
  expect(await isNeeded()).toEqual([false, false]);
});
