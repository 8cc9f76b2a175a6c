/** Clusters that share a folder by mistake never remove each other's objects. */
import { expect, test } from 'vitest';
import { controllerRequests } from '../../../../protocol/mod.ts';
import { replaceFile } from '../../../../runtime/mod.ts';
import { replace } from '../../../../test/planted-defects.ts';
import { TIERED, TierWorld } from '../../../../test/s3/tier-world.ts';
import { STORE } from '../../../../test/simulation/clusters/servers.ts';
import { ASYNC, GROUP } from '../../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../../test/simulation/mod.ts';
import { offsetName } from '../../backup/catalog.ts';
import { LogAttempts } from './attempts.ts';

const LONG = [...TIERED, 'tierRetentionHours=2160'];
const DISCARDING = [...TIERED, 'tierRetentionHours=0'];
const DAY_MS = 86_400_000;

async function withHistory() {
  const { host, world } = await TierWorld.alone(LONG);
  await world.fill(host, 20);
  await world.shorten(host);
  return { host, world };
}

/** Copies the store of a broker, which restarts for that. */
async function copyStore(world: TierWorld, host: Host): Promise<Host> {
  await world.simulation.settle(world.aloneOn(host).close());
  const copy = world.newHost();
  copy.replaceDisk(host.snapshot());
  await world.restart(host, LONG);
  return copy;
}

async function sendOthers(world: TierWorld, host: Host): Promise<void> {
  for (let count = 0; count < 30; count++) await world.send(host, 'other', { bytes: 9000 });
}

function writtenBy({ bucket }: TierWorld, { name }: Host): string[] {
  return bucket.writes.flatMap(({ by, key }) => (by === name && /\/\d+$/.test(key) ? key : []));
}

async function failureOf(world: TierWorld, host: Host): Promise<string | undefined> {
  return (await world.infoOf(host)).get('tierFailure');
}

test('a cluster with a copy of the options uploads nothing once it has met the first one', async () => {
  const { host, world } = await withHistory();
  const second = await world.startAlone(LONG);
  await sendOthers(world, second);
  await world.simulation.run(70_000);
  expect(await failureOf(world, second)).toMatch(/messages of another log.*tierId of its own/);
  await world.deleteTopic(host, 'orders');
  await world.wait(host, 1);
  expect([world.packs(), await failureOf(world, host)]).toEqual([[], undefined]);
  await world.restart(second, [...LONG, 'tierId=two']);
  expect(await world.shorten(second)).toBeLessThanOrEqual(2);
  expect(await world.bodiesOf(second)).toHaveLength(30);
});

test('a copy of a store leaves the folder to the original, also while that restarts', async () => {
  const { host, world } = await withHistory();
  const copy = await world.startAlone(LONG, await copyStore(world, host));
  const packs = world.packs();
  await world.call(copy, 'DELETE_TOPIC_IN_BROKER', { topic: 'orders' });
  await sendOthers(world, copy);
  await world.simulation.run(70_000);
  await world.restart(host, LONG);
  await world.simulation.run(70_000);
  expect(world.packs()).toEqual(expect.arrayContaining(packs));
  expect(writtenBy(world, copy)).toEqual([]);
  expect(await failureOf(world, copy)).toMatch(/another cluster.*uploads and removes nothing/);
  expect(await failureOf(world, host)).toMatch(/another cluster|two clusters/);
  await world.fill(host, 20);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  expect(await world.readAll(host)).toEqual(world.sent);
});

test('a copy that has met the original removes nothing while the original is away', async () => {
  const { host, world } = await withHistory();
  const copy = await world.startAlone(DISCARDING, await copyStore(world, host));
  await world.simulation.run(70_000);
  host.kill();
  const packs = [...new Set(writtenBy(world, host))].sort();
  await world.restart(copy, DISCARDING);
  await world.wait(copy, 24);
  expect(world.packs()).toEqual(packs);
  expect(await failureOf(world, copy)).toMatch(/two clusters have used/);
});

/** Ways in which a second cluster gets the catalog of the first. */
const COPIES: Record<string, (copy: Host) => void> = {
  'a store': () => undefined,
  'a store without a record of its place': forgetPlace,
};

function forgetPlace(host: Host): void {
  replaceFile(host.boot().disk, `${STORE}/config/gantry-tier-place`, '');
  host.kill();
}

test.each(Object.entries(COPIES))(
  'a copy of %s removes nothing for a week while the original is stopped',
  async (_, change) => {
    const { host, world } = await withHistory();
    const copy = await copyStore(world, host);
    host.kill();
    change(copy);
    const packs = world.packs();
    await world.startAlone(DISCARDING, copy);
    await world.wait(copy, 24);
    await world.restart(copy, DISCARDING);
    await world.wait(copy, 5 * 24);
    expect(world.packs()).toEqual(packs);
    expect(await failureOf(world, copy)).toMatch(/may be a copy/);
    await world.wait(copy, 2 * 24);
    expect(world.packs()).toEqual([]);
  },
);

test('a copy of a store of Gantry 0.3 removes nothing before the retention has ended', async () => {
  const { host, world } = await TierWorld.alone(LONG);
  {
    using _ = useOldNames();
    await world.fill(host, 20);
    await world.shorten(host);
  }
  const copy = await copyStore(world, host);
  host.kill();
  removeMarks(world);
  forgetPlace(copy);
  const packs = world.packs();
  await world.startAlone(LONG, copy);
  await world.deleteTopic(copy, 'orders');
  for (const hours of [1, 80 * 24]) await world.wait(copy, hours);
  expect([world.packs(), await failureOf(world, copy)]).toEqual([packs, undefined]);
  await world.wait(copy, 11 * 24);
  expect(world.packs()).toEqual([]);
});

test('a new replica removes for a week nothing that was uploaded before it came', async () => {
  const world = new TierWorld();
  world.durability = ASYNC;
  world.groupSettings = LONG;
  world.grow(1);
  await world.heal();
  const first = world.master;
  await world.fill(first, 20);
  await world.shorten(first);
  world.grow(2);
  await world.heal();
  const [packs, replica] = [world.packs(), world.replicas()[0] as Host];
  await world.stop(first);
  await world.require('a master', () => world.brokerOn(replica)?.role.isMaster === true);
  await world.deleteTopic(replica, 'orders');
  await world.simulation.run(90_000);
  expect([world.packs(), await failureOf(world, replica)]).toEqual([packs, undefined]);
  await world.skip(8 * DAY_MS);
  await world.require('an empty folder', () => world.packs().length === 0);
});

test('a store that gets a new address every few days uploads and removes without an alarm', async () => {
  let { host, world } = await withHistory();
  const move = async (): Promise<void> => {
    await world.simulation.settle(world.aloneOn(host).close());
    const next = world.newHost();
    next.replaceDisk(host.snapshot());
    host.kill();
    host = await world.startAlone(LONG, next);
  };
  await move();
  await world.simulation.run(20_000);
  await world.fill(host, 20);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  await world.deleteTopic(host, 'orders');
  await world.wait(host, 1);
  for (let count = 0; count < 3; count++) {
    await move();
    await world.wait(host, 3 * 24);
    expect(await failureOf(world, host)).toBeUndefined();
  }
  expect(world.packs()).toEqual([]);
});

test('a copy that starts first gives the folder back to the original', async () => {
  const { host, world } = await withHistory();
  const copy = await copyStore(world, host);
  host.kill();
  await world.startAlone(LONG, copy);
  await world.simulation.run(60_000);
  await world.restart(host, LONG);
  await world.simulation.run(60_000);
  await world.fill(host, 20);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  expect(await failureOf(world, copy)).toMatch(/uploads and removes nothing/);
});

test.each(['the same', 'another'])(
  'a new log at %s address goes on while the first is silent, and each removes only its own objects',
  async (address) => {
    const { host, world } = await withHistory();
    await world.simulation.settle(world.aloneOn(host).close());
    const [packs, store] = [world.packs(), host.snapshot()];
    host.kill();
    const next = address === 'another' ? world.newHost() : host;
    next.replaceDisk(world.newHost().snapshot());
    world.sent.clear();
    await world.restart(next, LONG);
    await world.fill(next, 40);
    await world.simulation.run(20_000);
    expect(await world.shorten(next)).toBeLessThanOrEqual(2);
    await world.fill(next, 30, 'kept');
    await world.shorten(next);
    await world.deleteTopic(next, 'orders');
    await world.wait(next, 1);
    expect(await failureOf(world, next)).toBeUndefined();
    expect(world.packs()).toEqual(expect.arrayContaining(packs));
    const others = world.packs().filter((key) => !packs.includes(key));
    expect(writtenBy(world, next).filter((key) => !world.bucket.objects.has(key))).not.toEqual([]);
    next.kill();
    host.replaceDisk(store);
    await world.restart(host, LONG);
    await world.deleteTopic(host, 'orders');
    await world.wait(host, 1);
    expect([world.packs(), await failureOf(world, host)]).toEqual([others, undefined]);
  },
);

test('the original removes its objects again a week after the copy has gone', async () => {
  const { host, world } = await withHistory();
  const copy = await world.startAlone(LONG, await copyStore(world, host));
  await world.simulation.run(70_000);
  copy.kill();
  await world.deleteTopic(host, 'orders');
  await world.simulation.run(60_000);
  for (const hours of [7 * 24, 1]) await world.wait(host, hours);
  expect([world.packs(), await failureOf(world, host)]).toEqual([[], undefined]);
});

test.each([[LONG], [DISCARDING]])(
  'an outdated copy removes nothing, however long the original is away: %j',
  async (settings) => {
    const { host, world } = await withHistory();
    const copy = await copyStore(world, host);
    await world.fill(host, 20);
    await world.shorten(host);
    host.kill();
    await world.startAlone(settings, copy);
    await world.call(copy, 'DELETE_TOPIC_IN_BROKER', { topic: 'orders' });
    await sendOthers(world, copy);
    for (const hours of [1, 30 * 24]) await world.wait(copy, hours);
    expect(await failureOf(world, copy)).toMatch(/another copy of this log/);
    await world.restart(host, LONG);
    expect(await world.readAll(host)).toEqual(world.sent);
  },
);

function useOldNames(): Disposable {
  return replace(
    LogAttempts.prototype,
    'name',
    () => (start, epoch, random) =>
      `${offsetName(start)}_${epoch}_${random.bytes(8).toString('hex')}`,
  );
}

function removeMarks({ bucket }: TierWorld): void {
  for (const key of bucket.keys('/owners/')) bucket.objects.delete(key);
}

test('an unfinished first upload of Gantry 0.3 admits only the log that it copies', async () => {
  const { host, world } = await TierWorld.alone(LONG);
  {
    using _ = useOldNames();
    world.bucket.refuses = (verb, key) => verb === 'write' && key.endsWith('/1');
    await world.fill(host, 20);
    await world.simulation.run(3000);
    host.kill();
  }
  world.bucket.refuses = () => false;
  removeMarks(world);
  const second = await world.startAlone(LONG);
  await sendOthers(world, second);
  await world.simulation.run(10_000);
  expect(await failureOf(world, second)).toMatch(/messages of another log/);
  await world.restart(host, LONG);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
});

test('a folder with the names of Gantry 0.3 is adopted, and its objects expire', async () => {
  const { host, world } = await TierWorld.alone(LONG);
  {
    using _ = useOldNames();
    await world.fill(host, 20);
    await world.shorten(host);
  }
  removeMarks(world);
  await world.restart(host, LONG);
  await world.fill(host, 20);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  expect(await world.readAll(host)).toEqual(world.sent);
  await world.deleteTopic(host, 'orders');
  await world.wait(host, 1);
  expect(world.packs()).toEqual([]);
});

/** Starts a former master, and resends the tail that it keeps. */
async function resendFrom(world: TierWorld, host: Host): Promise<void> {
  world.start(host);
  const lost = () => world.brokerOn(host)?.site?.lost;
  await world.require('a follower', () => world.state?.syncStateSet.length === 2);
  await world.require('a counted tail', () => lost()?.messageCount === 24);
  await world.infoOf(host).catch(() => undefined);
  const { end = 0, epoch = 0, from = 0 } = lost()?.list()[0] ?? {};
  for (let offset = from; offset < end;) {
    const page = { epoch, from, end, offset, recalls: false };
    const { fields, remark } = await world.call(host, 'RESEND_LOST_MESSAGES', page);
    expect(remark ?? '').toBe('');
    offset = Number(fields['next']);
  }
}

test.each([2, 20])(
  'a master that was elected by force after %i messages never removes the lost tail, which can be resent',
  async (shared) => {
    const world = new TierWorld();
    world.durability = ASYNC;
    world.groupSettings = TIERED;
    world.grow(2);
    await world.heal();
    const [former, other] = [world.master, world.replicas()[0] as Host];
    await world.fill(former, shared);
    await world.simulation.run(3000);
    await world.stop(other);
    const common = world.packs();
    await world.fill(former, 24);
    await world.simulation.run(25_000);
    await world.shorten(former);
    await world.stop(former);
    const lost = world.packs().filter((key) => !common.includes(key));
    expect(lost.length).toBeGreaterThan(3);
    world.start(other);
    await world.simulation.run(8000);
    const fields = { brokerName: GROUP, masterEpoch: String(world.state?.masterEpoch) };
    const { code } = controllerRequests.CONTROLLER_FORCE_ELECTION;
    await world.simulation.settle(world.ask(world.leader as Host, { code, fields }));
    await world.require('a master', () => world.brokerOn(other)?.role.isMaster === true);
    await world.infoOf(other).catch(() => undefined);
    await sendOthers(world, other);
    expect(await world.shorten(other)).toBeLessThanOrEqual(2);
    await world.simulation.run(40_000);
    await resendFrom(world, former);
    expect((await world.bodiesOf(other)).filter((it) => it !== 'other')).toEqual(
      world.sent.get('orders'),
    );
    await world.simulation.run(5000);
    await world.deleteTopic(other, 'orders');
    await world.skip(8 * DAY_MS);
    await world.simulation.run(120_000, () => world.packs().length <= lost.length);
    expect(world.packs()).toEqual(lost);
  },
);
