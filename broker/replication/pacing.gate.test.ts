/** The batches of replicas in simulated groups, where every packet takes the same time. */
import { expect, test } from 'vitest';
import { DledgerWorld } from '../../test/fakes/dledger-world.ts';
import { Group } from '../../test/fakes/group-world.ts';
import { ASYNC } from '../../test/simulation/life/cluster.ts';
import type { Host } from '../../test/simulation/mod.ts';
import { REPLICA_PACE, STEADY_MS } from './pacing.ts';

type World = DledgerWorld | Group;
const SENDS = STEADY_MS;
const { checkMs: CHECK_MS, periodMs: SURPLUS_PERIOD_MS } = REPLICA_PACE;

const endOf = (world: World, host: Host) => world.brokerOn(host)?.store.writtenEnd;

/** Sends one message each millisecond. The replica with fewer batches is the first. */
async function load(world: World, packetMs = 0.1) {
  const { master, simulation } = world;
  const [delayUsMin, delayUsMax] = [packetMs * 1000, packetMs * 1000];
  Object.assign(simulation.network.faults, {
    delayUsMin,
    delayUsMax,
    cutPercent: 0,
    lendPercent: 0,
  });
  const replicas = world.replicas().map((host) => ({ host, ends: new Set<unknown>() }));
  const waits: Promise<number>[] = [];
  for (let count = 0; count < SENDS; count++) {
    const startMs = simulation.nowMs;
    const sent =
      world instanceof Group
        ? world.sendSoon('orders')
        : world.clientOf(master).send('orders', 'x');
    waits.push(sent.then(() => simulation.nowMs - startMs));
    await simulation.run(1);
    for (const { ends, host } of replicas) ends.add(endOf(world, host));
  }
  replicas.sort((one, other) => one.ends.size - other.ends.size);
  return {
    batches: replicas.map(({ ends }) => ends.size),
    waitsMs: await simulation.settle(Promise.all(waits)),
  };
}

async function majorityGroup(): Promise<DledgerWorld> {
  const world = await DledgerWorld.of(3);
  await world.send('creates the topic');
  await load(world);
  return world;
}

test('a replica that no sender needs gets few batches, and the last one without further sends', async () => {
  const world = await majorityGroup();
  const { batches, waitsMs } = await load(world);
  expect(batches[0]).toBeLessThan(SENDS / 2);
  expect(Math.max(...waitsMs)).toBeLessThan(1);
  await world.send('last');
  await world.simulation.run(SURPLUS_PERIOD_MS + 2 * CHECK_MS);
  expect(new Set(world.roles.map((host) => endOf(world, host))).size).toBe(1);
});

test('after a pause, every replica gets every message at once', async () => {
  const world = await majorityGroup();
  await world.simulation.run(500);
  expect((await load(world)).batches).toEqual([SENDS, SENDS]);
});

test('whichever replica stops, and whenever, a sender loses at most two checks', async () => {
  const world = await majorityGroup();
  for (let atMs = 0; atMs < SURPLUS_PERIOD_MS; atMs += 4) {
    for (const host of world.replicas()) {
      await world.simulation.run(500);
      await load(world);
      world.simulation.after(SURPLUS_PERIOD_MS + atMs, () => host.pause(30));
      const { waitsMs } = await load(world);
      expect(Math.max(...waitsMs)).toBeLessThan(2 * CHECK_MS + 1);
    }
  }
});

test('over long links no batch waits for the report of the one before', async () => {
  const { waitsMs } = await load(await majorityGroup(), 5);
  expect(Math.max(...waitsMs)).toBeLessThan(4 * 5 + 1);
});

test('if senders wait for no replica, each gets every message at once', async () => {
  const group = await Group.ofThree();
  await group.changeDurability(ASYNC);
  await group.send('orders');
  await load(group);
  expect((await load(group)).batches).toEqual([SENDS, SENDS]);
});

test('with controllers, a replica gets back in sync under steady load, and one is surplus', async () => {
  const group = await Group.ofThree();
  const [, away] = group.roles;
  const inSync = () => group.state?.syncStateSet.length;
  await group.stop(away);
  await group.simulation.run(5000, () => inSync() === 2);
  expect(inSync()).toBe(2);
  group.start(away);
  for (let round = 0; round < 40 && inSync() !== 3; round++) await load(group);
  expect(inSync()).toBe(3);
  await load(group);
  expect((await load(group)).batches[0]).toBeLessThan(SENDS / 2);
});
