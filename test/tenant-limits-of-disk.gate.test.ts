/**
 * A greedy tenant mixes the ways to store messages on a small disk, while brokers fail. A tenant that
 * stores little is never refused, and nobody loses a message.
 */
import { expect, test, vi } from 'vitest';
import { decodeRecords, HALF_TOPIC, popRetryTopic } from '../protocol/mod.ts';
import { byLevel, firstSeed } from './levels/level.ts';
import { Simulation } from './simulation/mod.ts';
import { REFUSAL, WAYS, World } from './teams/small-disks.ts';
import { Application } from './teams/team.ts';

const NAMES = Object.keys(WAYS);
/** With this seed, a burst of keys still waits for the index when the next sends arrive. */
const SEED_OF_WAITING_KEYS = 249_276_980;
const SEEDS = [
  SEED_OF_WAITING_KEYS,
  ...Array.from({ length: byLevel({ quick: 1, gate: 1, search: 32 }) }, (_, n) => firstSeed + n),
];

test.each(SEEDS)('a greedy tenant takes nothing from a quiet one: seed %i', (seed) =>
  World.run([], async (world) => {
    const { cluster, greedy, quiet } = world;
    const { random } = new Simulation(seed).host('dice').boot();
    await world.fillWithoutTenant(
      [0, 0.4, 0.83][(seed + Math.floor(seed / NAMES.length)) % 3] as number,
    );
    for (let round = 0; round < 14; round++) {
      // Each seed has a way that it prefers.
      const name = NAMES[
        random.below(2) ? seed % NAMES.length : random.below(NAMES.length)
      ] as string;
      try {
        for (let n = 0; n < 80; n++) await WAYS[name]?.(world, round * 80 + n);
      } catch (error) {
        if (!String(error).includes(REFUSAL)) throw error;
      }
      await cluster.sleep(random.below(2500));
      if (round % 6 === 3) await world.restart(random.below(2) ? [cluster.masterHost] : undefined);
      await quiet.send();
    }
    await world.fill();
    await cluster.sleep(20_000);
    await quiet.send();
    expect(cluster.brokers.map(({ store }) => store.minOffset)).toEqual([0, 0]);
    expect(world.countIn('alpha-main')).toBeGreaterThanOrEqual(world.promised);
    await greedy.require('PULL_MESSAGE');
    expect((await world.pop('alpha-last')).remark).toBe('FOUND');
    // Bytes that nobody counts end in refusals, not in loss.
    await world.fillWithoutTenant(0.87);
    await cluster.sleep(5000);
    // A full master may refuse the last sends, or hand over.
    await world.fillWithoutTenant(0.93).catch(() => undefined);
    await cluster.sleep(5000);
    const stores = cluster.brokers.map(({ store }) => store);
    expect(stores.some(({ isFull }) => isFull)).toBe(true);
    expect(stores.map(({ minOffset }) => minOffset)).toEqual([0, 0]);
  }),
);

test('retries of POP wait for room, let those of others pass, and come when messages expire', () =>
  World.run([], async (world) => {
    const { cluster, quiet } = world;
    await world.fill();
    let popped = 0;
    while (popped < 100) popped += [...decodeRecords((await world.pop('alpha-a')).body)].length;
    await quiet.require('POP_MESSAGE', { header: { invisibleTime: 2000 } });
    await cluster.sleep(5000);
    expect(world.countIn(popRetryTopic('beta-main-group', 'beta-main'))).toBe(1);
    await world.restart([cluster.masterHost]);
    const retries = popRetryTopic('alpha-a', 'alpha-main');
    const { writtenEnd } = world.store;
    await cluster.sleep(15_000);
    expect(world.countIn(retries)).toBeLessThan(popped);
    expect(world.store.writtenEnd - writtenEnd).toBeLessThan(3000);
    const { retention } = world.store;
    retention.options = { ...retention.options, reservedHours: 20 / 3600 };
    await cluster.sleep(15_000);
    expect(world.countIn(retries)).toBe(popped);
  }));

test('bytes stop counting at their age, also in the file that is being written', () =>
  World.run([], async (world) => {
    const { cluster, greedy, store } = world;
    await greedy.limit({ storedBytes: 1000 });
    await expect(greedy.send()).rejects.toThrow('its limit storedBytes');
    vi.spyOn(store.expiry, 'cutoffMs').mockReturnValue(
      cluster.plain.clock.wallMs() + 2 * 3_600_000,
    );
    expect((await greedy.use()).storedBytes).toBe(0);
    await greedy.send();
    expect(store.minOffset).toBe(0);
  }));

test('a compaction is given up before sends are refused', () =>
  World.run(['compactionScheduleInternal=40000'], async (world) => {
    for (let n = 0; n < 50; n++) await WAYS['compacted']?.(world, n % 49);
    await world.cluster.sleep(2000);
    await world.fillWithoutTenant(0.8);
    await world.cluster.sleep(40_000);
    expect(world.store.compaction.counts.compactions).toBe(0);
    expect(world.store.compaction.counts.failures).toBeGreaterThan(0);
  }));

test('a start finds the same bytes, with and without its saved sums', () =>
  World.run([], async (world) => {
    const ways = ['deletions', 'traces', 'batches'];
    for (const way of ways) for (let n = 0; n < 20; n++) await WAYS[way]?.(world, n);
    const { storedBytes } = await world.greedy.use();
    expect(storedBytes).toBeGreaterThan(61 * 28_000);
    const walk = vi.spyOn(Object.getPrototypeOf(world.store.logWalk), 'visitSome');
    for (const isSaved of [true, false]) {
      for (const host of world.cluster.brokerHosts) {
        host.kill();
        if (!isSaved) host.flipBit('/data/store/gantry-tenant-bytes', 0, 0);
      }
      for (const host of world.cluster.brokerHosts) host.restart();
      await world.cluster.sleep(15_000);
      expect((await world.greedy.use()).storedBytes).toBe(storedBytes);
      expect(walk.mock.calls.some(([from]) => from === 0)).toBe(!isSaved);
    }
    // The saved sums count before any record is read.
    walk.mockRestore();
    const loads = vi
      .spyOn(Object.getPrototypeOf(world.store.logWalk), 'loads')
      .mockReturnValue(true);
    using _ = { [Symbol.dispose]: () => loads.mockRestore() };
    for (const host of world.cluster.brokerHosts) host.kill();
    for (const host of world.cluster.brokerHosts) host.restart();
    await world.cluster.sleep(15_000);
    expect((await world.greedy.use()).storedBytes).toBe(storedBytes);
  }));

test('a long timer reserves the copies that keep it in the log', () =>
  World.run(['timerMaxDelaySec=3000000'], async ({ cluster, greedy }) => {
    await greedy.limit({ storedBytes: 28_000 * 5.5 });
    await greedy.send({ properties: { TIMER_DELAY_MS: 30 * 86_400_000 } });
    for (let round = 0; round < 2; round++) {
      await expect(greedy.send()).rejects.toThrow('its limit storedBytes');
      await cluster.sleep(2000);
    }
  }));

test('a producer without room is still asked about its transaction', () =>
  World.run([], async (world) => {
    await world.fillWithoutTenant(0.83);
    const producer = new Application(world.cluster, world.greedy.user, 'transactional');
    producer.body = world.greedy.text;
    await producer.start();
    await world.cluster.sleep(20_000);
    expect(world.countIn(HALF_TOPIC)).toBeLessThan(6);
    expect(producer.pushed.length).toBeGreaterThan(15);
    await producer.require('END_TRANSACTION', { header: { commitOrRollback: 8 } });
    await world.cluster.sleep(100);
    expect(world.countIn(producer.own.topic)).toBe(1);
  }));

test('a full disk tells a tenant no names of others', () =>
  World.run(['diskSharesEnable=false'], async (world) => {
    await world.fillWithoutTenant(0.93).catch(() => undefined);
    await world.cluster.sleep(15_000);
    expect(world.store.retention.blocker?.text).toMatch(/^group beta-/);
    await expect(world.quiet.send()).rejects.toThrow('kept for a group that "gantry admin doctor"');
  }));
