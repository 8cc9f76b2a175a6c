/** Wrong options, lost objects and long failures cost no more than they must. */
import { expect, test } from 'vitest';
import { controllerRequests, formatProperty, uniqueKeys } from '../../../protocol/mod.ts';
import { replace } from '../../../test/planted-defects.ts';
import { BACKED_UP } from '../../../test/s3/backup-world.ts';
import { bodiesIn, TIERED, TierWorld } from '../../../test/s3/tier-world.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { ASYNC, GROUP } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { TierCatalog } from './catalog.ts';

const LONG = [...TIERED, 'tierRetentionHours=2160'];
const HOUR_MS = 3_600_000;

/** Options with which a broker runs for an hour, and which of its old messages it may then lack. */
test.each([
  { wrong: [], keepsUploaded: true },
  { wrong: [...LONG, 'tierId=other'], keepsUploaded: true },
  { wrong: [...LONG, 'tierRetentionHours=0'], keepsUploaded: false },
])(
  'after an hour with $wrong, all that was not given up is served for months',
  async ({ keepsUploaded, wrong }) => {
    const usual = [...LONG, ...BACKED_UP];
    const { host, world } = await TierWorld.alone(usual);
    await world.backUp(host);
    await world.fill(host, 20);
    if (keepsUploaded) await world.shorten(host);
    world.age(host, 100 * HOUR_MS);
    await world.restart(host, [...BACKED_UP, ...wrong, 'fileReservedTime=1000']);
    await world.wait(host, 1);
    await world.restart(host, usual);
    await world.fill(host, 10);
    await world.shorten(host);
    await world.wait(host, 2);
    expect(await world.readAll(host)).toEqual(world.sent);
  },
);

/** Starts the broker, and kills it when it has truncated its log but has not saved its catalog. */
async function killAtCut(world: TierWorld, host: Host): Promise<void> {
  let isCut = false;
  using _ = replace(TierCatalog.prototype, 'onLost', () => () => {
    isCut = true;
  });
  world.start(host);
  await world.require('a truncated log', () => isCut);
  host.kill();
}

const returns = [TIERED, ['fileReservedTime=0']].flatMap((options) =>
  ['runs on', 'stops', 'is killed', 'is killed at the cut'].map((event) => ({ event, options })),
);

test.each(returns)(
  'a former master keeps its uploads if it returns with $options after a forced election, and $event',
  async ({ event, options }) => {
    const world = new TierWorld();
    world.durability = ASYNC;
    world.groupSettings = TIERED;
    world.grow(2);
    await world.heal();
    const [former, other] = [world.master, world.replicas()[0] as Host];
    // Only the former master learns of the uploads, and removes the files from its disk.
    world.bucket.refuses = () => true;
    await world.fill(former, 24);
    await world.simulation.run(3000);
    await world.stop(other);
    world.bucket.refuses = () => false;
    await world.simulation.run(20_000);
    await world.shorten(former);
    await world.stop(former);
    world.bucket.refuses = (verb) => verb === 'write';
    world.start(other);
    await world.simulation.run(8000);
    const fields = { brokerName: GROUP, masterEpoch: String(world.state?.masterEpoch) };
    const { code } = controllerRequests.CONTROLLER_FORCE_ELECTION;
    await world.simulation.settle(world.ask(world.leader as Host, { code, fields }));

    world.groupSettings = options;
    if (event === 'is killed at the cut') await killAtCut(world, former);
    await world.heal();
    await world.simulation.run(15_000);
    if (event === 'stops') await world.stop(former);
    if (event === 'is killed') former.kill();
    await world.heal();
    await world.handOverTo(former);
    await world.simulation.run(15_000);
    for (const host of [other, former]) {
      await world.stop(host);
      await world.simulation.run(10_000);
    }
    world.groupSettings = TIERED;
    world.start(former);
    await world.require('a master', () => world.brokerOn(former)?.role.isMaster === true);
    await world.infoOf(former).catch(() => undefined);
    expect(await world.readAll(former)).toEqual(world.sent);
  },
);

test('a broker with a bucket and without a retention time does not start', async () => {
  const started = new TierWorld().startAlone(['tierEndpoint=s3', 'tierId=one']);
  await expect(started).rejects.toThrow(/tierRetentionHours is not set/);
});

test('a bucket that hides all objects for hours costs no message', async () => {
  const { host, world } = await TierWorld.alone(LONG);
  await world.fill(host, 20);
  await world.shorten(host);
  world.bucket.faultOf = () => 'hidden';
  await world.fill(host, 10);
  for (let hour = 0; hour < 3; hour++) await world.wait(host, 1);
  world.bucket.faultOf = () => undefined;
  await world.shorten(host);
  expect(await world.readAll(host)).toEqual(world.sent);
});

test('attempts that fail again and again leave the objects of only one', async () => {
  const { host, world } = await TierWorld.alone();
  world.bucket.refuses = (verb, key) => verb === 'write' && key.endsWith('/1');
  await world.fill(host, 8);
  await world.simulation.run(30_000);
  expect([world.packWrites > 3, world.packs().length]).toEqual([true, 1]);
});

test('a deleted topic frees its objects, also if its name is taken again', async () => {
  const { host, world } = await TierWorld.alone(LONG);
  await world.fill(host, 20);
  await world.shorten(host);
  await world.deleteTopic(host, 'orders');
  await world.send(host, 'new');
  await world.wait(host, 1);
  expect(world.storedText).not.toContain('message');
});

test('a disk that has filled while the bucket was away keeps and delivers its waiting messages', async () => {
  const world = new TierWorld();
  for (const controller of world.controllers) controller.kill();
  const host = world.simulation.host('small', { diskBytes: 12_000_000 });
  await world.startAlone([...LONG, 'messageDelayLevel=1s 2h'], host);
  await world.setTopic(host, 'later', '');
  await world.send(host, 'delayed', { topic: 'later', properties: formatProperty('DELAY', '2') });
  world.bucket.refuses = () => true;
  await expect(world.fill(host, 2000, 'orders', 30_000)).rejects.toThrow(/refuses/);
  world.bucket.refuses = () => false;
  await world.shorten(host);
  await world.wait(host, 2);
  await world.shorten(host);
  await world.fill(host, 3);
  expect(await world.bodiesOf(host, 'later')).toEqual(['delayed']);
});

test('a backup right after the removal of a file has the light queues that were only in it', async () => {
  const settings = [...LONG, 'enableLmq=true'];
  const { host, world } = await TierWorld.alone([
    ...settings,
    ...BACKED_UP,
    'backupSuspended=true',
  ]);
  await world.send(host, 'old', {
    properties: formatProperty('INNER_MULTI_DISPATCH', '%LMQ%room'),
  });
  await world.fill(host, 10, 'filler');
  await world.simulation.run(30_500);
  await world.call(host, 'DELETE_EXPIRED_COMMITLOG', {});
  await world.backUp(host);
  const restored = await world.startAlone([...world.restoring(), ...settings, 'tierId=two']);
  expect(await world.bodiesOf(restored, '%LMQ%room')).toEqual(['old']);
});

test('a search by id begins with the files of the time in that id', async () => {
  const { host, world } = await TierWorld.alone(LONG);
  const random = { below: () => 0, bytes: (count: number) => Buffer.alloc(count) };
  const key = uniqueKeys({ clock: { wallMs: () => world.nowMs }, random }, Buffer.alloc(4)).next();
  await world.send(host, 'old', { properties: formatProperty('UNIQ_KEY', key) });
  await world.fill(host, 3, 'filler', 30_000);
  world.age(host, 48 * HOUR_MS);
  await world.fill(host, 30, 'filler', 30_000);
  await world.shorten(host);
  const read = new Set<string>();
  world.bucket.faultOf = (name) => void read.add(name);
  const always = { topic: 'orders', beginTimestamp: 0, endTimestamp: 2 ** 50, maxNum: 32 };
  const { body } = await world.call(host, 'QUERY_MESSAGE', {
    ...always,
    key,
    _UNIQUE_KEY_QUERY: true,
  });
  expect([bodiesIn(body), read.size < 6]).toEqual([['old'], true]);
});

test('a start removes the records that a crashed upload has sorted', async () => {
  const { host, world } = await TierWorld.alone();
  const hasFile = () => host.filesIn(STORE).some((path) => path.endsWith('gantry-tier.tmp'));
  world.bucket.faultOf = () => 'slow';
  await world.fill(host, 8);
  await world.simulation.run(3000, () => world.packWrites > 0);
  host.kill();
  expect(hasFile()).toBe(true);
  await world.startAlone([...TIERED, 'tierRetentionHours=0'], host);
  await world.simulation.run(100);
  expect(hasFile()).toBe(false);
});
