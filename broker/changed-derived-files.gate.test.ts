/** One disk of three changes a bit in the files of timers, light queues or compacted topics. */
import process from 'node:process';
import { assert, beforeAll, expect, test } from 'vitest';
import { decodeRecords, PROPERTY, parseProperties, TIMER_TOPIC } from '../protocol/mod.ts';
import { FatalError } from '../runtime/mod.ts';
import { Group } from '../test/fakes/group-world.ts';
import { byLevel, firstSeed } from '../test/levels/level.ts';
import { STORE } from '../test/simulation/clusters/servers.ts';
import { type ModeName, replicatedModes } from '../test/simulation/life/modes.ts';
import type { Host } from '../test/simulation/mod.ts';

const COUNT = 6;
const BODIES = Array.from({ length: COUNT }, (_, index) => 'x'.repeat(index + 1));
const ALL = { keys: BODIES.map((x) => `${x}k${x.length}`), light: BODIES, timed: BODIES };
const DELAY_MS = 600_000;
const FIRST = '0'.repeat(20);
const MOMENTS = ['running', 'stopped', 'killed'] as const;
const KEYS = `compaction/compactionLog/prices/0/${FIRST}`;
const FILES = [
  'timerwheel',
  'timerlog/',
  'config/timercheck',
  'gantry-timer',
  'gantry-light/table',
  'gantry-light/entries/',
  'compaction/compactionLog/',
  'compaction/compactionCq/',
  'compaction/gantry/',
];

type Moment = (typeof MOMENTS)[number];
type Place = readonly [path: string, at: number, bit: number];

/** A damaged entry of a light queue ends the process. */
const mayDieOf = (error: unknown): boolean =>
  error instanceof FatalError && error.message.includes('builds the light queues');

// A rejection ends a real process too. A simulated one lives until it reads the entry again.
beforeAll(() => {
  const onRejection = (error: unknown): void => {
    if (!mayDieOf(error)) throw error;
  };
  process.on('unhandledRejection', onRejection);
  return () => void process.off('unhandledRejection', onRejection);
});

class World extends Group {
  firstDueMs = 0;
  readonly clock = this.simulation.host('watch').boot().clock;

  override addHost(name: string): Host {
    return this.simulation.host(name, { mayDieOf });
  }

  /** Only the compacted files have the keys. The size of a body is the number of its message. */
  async fill(): Promise<void> {
    this.settings.push('enableLmq=true', 'mappedFileSizeTimerLog=260');
    this.settings.push('compactionMappedFileSize=2300', 'compactionCqMappedFileSize=276');
    this.settings.push('compactionScheduleInternal=2000');
    this.grow(3);
    await this.heal();
    const queues = { readQueueNums: 1, writeQueueNums: 1, perm: 6, order: false };
    const kind = { topicFilterType: 'SINGLE_TAG', attributes: '+cleanup.policy=COMPACTION' };
    const topic = { topic: 'prices', defaultTopic: 'TBW102', ...queues, ...kind };
    assert.equal(await this.codeOf('UPDATE_AND_CREATE_TOPIC', topic), 0);
    for (let n = 1; n <= COUNT; n++) await this.send('prices', n, `KEYS\u0001k${n}\u0002`);
    await this.forget();
    this.firstDueMs = this.clock.wallMs() + DELAY_MS;
    for (let n = 1; n <= COUNT; n++) {
      await this.send('orders', n, `${PROPERTY.INNER_MULTI_DISPATCH}\u0001%LMQ%a\u0002`);
      const dueMs = this.firstDueMs + 400 * (n - 1);
      await this.send('timed', n, `${PROPERTY.TIMER_DELIVER_MS}\u0001${dueMs}\u0002`);
    }
    await this.simulation.run(1500);
  }

  /** After a start, nothing of the files is in memory. */
  async change(host: Host, moment: Moment, choose: () => Place): Promise<Place> {
    await this.stop(host);
    if (moment !== 'stopped') await this.heal();
    if (moment === 'killed') host.kill();
    const place = choose();
    host.flipBit(...place);
    await this.lead(host);
    return place;
  }

  async lead(host: Host): Promise<void> {
    await this.heal();
    if (this.master !== host) await this.handOverTo(host);
  }

  /** Pulls one message at a time, so that each offset is searched for. */
  async read(host: Host, topic: string): Promise<string[]> {
    const terms = { maxMsgNums: 1, sysFlag: 4, commitOffset: 0, suspendTimeoutMillis: 0 };
    const filter = { subscription: '*', expressionType: 'TAG', subVersion: 0 };
    const pull = { consumerGroup: 'billing', topic, queueId: 0, ...terms, ...filter };
    const found = new Set<string>();
    for (let [queueOffset, waits] = [0, 0]; found.size < COUNT && waits < 20;) {
      if (this.brokerOn(host)?.role.isMaster !== true) await this.lead(host);
      const answer = await this.answerOf('PULL_MESSAGE', { ...pull, queueOffset }, undefined, host);
      for (const text of describeAll(answer?.body)) found.add(text);
      queueOffset = Number(answer?.fields['nextBeginOffset'] ?? queueOffset);
      if (answer?.code !== 0 && ++waits > 0) await this.simulation.run(500);
    }
    return [...found];
  }
}

function describeAll(records: Buffer = Buffer.alloc(0)): string[] {
  return Array.from(decodeRecords(records), (record) => {
    const properties = parseProperties(record.properties);
    const isEarly = record.storeTimestamp < Number(properties.get(PROPERTY.TIMER_DELIVER_MS));
    return `${record.body.toString()}${properties.get('KEYS') ?? ''}${isEarly ? ' early' : ''}`;
  });
}

async function readAfter(
  seed: number,
  moment: Moment,
  choose: (host: Host, world: World) => Place,
) {
  const world = new World(seed, undefined, []);
  world.enter(
    replicatedModes[
      Math.floor(seed / (FILES.length * MOMENTS.length)) % replicatedModes.length
    ] as ModeName,
  );
  await world.fill();
  const host = world.master;
  const place = await world.change(host, moment, () => choose(host, world));
  const [keys, light] = [await world.read(host, 'prices'), await world.read(host, '%LMQ%a')];
  const jumpMs = world.firstDueMs - 1000 - world.clock.wallMs();
  for (const broker of world.brokers) broker.jumpClock(jumpMs);
  return { place, keys, light, timed: await world.read(host, 'timed') };
}

/** The bytes of all words of 8 bytes that are not zero. */
function findUsedBytes(bytes: Buffer): number[] {
  const [used, zeros] = [[] as number[], Buffer.alloc(4096)];
  for (let page = 0; page < bytes.length; page += zeros.length) {
    const part = bytes.subarray(page, page + zeros.length);
    if (part.equals(zeros)) continue;
    for (const at of part.keys()) {
      if (part.subarray(at & ~7, (at | 7) + 1).some(Boolean)) used.push(page + at);
    }
  }
  return used;
}

const length = byLevel({ quick: 1, gate: 3, search: 900 });
/** With this step, a few seeds have other files and modes, and 81 have all combinations. */
const seeds = Array.from({ length }, (_, index) => firstSeed + 32 * index);

test.each(seeds)('all messages come, intact and not early: %i', async (seed) => {
  const moment = MOMENTS[(seed + Math.floor(seed / FILES.length)) % MOMENTS.length] as Moment;
  const found = await readAfter(seed, moment, (host, { simulation: { prng } }) => {
    const prefix = `${STORE}/${FILES[seed % FILES.length]}`;
    const path = prng.pick(host.filesIn(STORE).filter((one) => one.startsWith(prefix)));
    return [path, prng.pick(findUsedBytes(host.readFile(path))), prng.below(8)];
  });
  expect(found, `${moment}: ${found.place.join()}`).toMatchObject(ALL);
});

/** The number is an index into the used bytes. */
const known: [string, Moment, string, number][] = [
  ['a key that has left the log', 'running', KEYS, 7],
  ['the log offset of a timer', 'stopped', `timerlog/${FIRST}`, 35],
  ['the time of a slot', 'running', 'timerwheel', 7],
  ['the precision of timers', 'stopped', 'gantry-timers', 18],
];

test.each(known.slice(0, byLevel({ quick: 1, gate: known.length })))(
  'a change of %s is repaired',
  async (_, moment, name, index) => {
    const found = await readAfter(1, moment, (host) => {
      const path = `${STORE}/${name}`;
      return [path, findUsedBytes(host.readFile(path))[index] as number, 0];
    });
    expect(found).toMatchObject(ALL);
  },
);

test.each(byLevel({ quick: [], gate: [1], search: [1, 2, 3] }))(
  'readers wait for a broker that may have a damaged key, and the log says when they go on: %i',
  async (seed) => {
    const world = new World(seed);
    await world.fill();
    const [master, damaged, away] = world.roles;
    await world.stop(away);
    for (const host of [master, damaged]) host.flipBit(`${STORE}/${KEYS}`, 7);
    expect(await world.read(master, 'prices')).toEqual([]);
    await world.simulation.run(60_000);
    expect(await world.read(master, 'prices')).toHaveLength(COUNT - 1);
    expect([...world.simulation.history.sentences.keys()].join()).toContain('consumers skip them');
    await world.heal();
    await world.simulation.run(60_000);
    expect(await world.read(master, 'prices')).toHaveLength(COUNT);
  },
);

test.each(replicatedModes.slice(0, byLevel({ quick: 1, gate: 3 })))(
  'a key that nobody reads outlives damage on one disk after the other: %s',
  async (mode) => {
    const world = new World(1, undefined, []);
    world.enter(mode);
    world.settings.push(`logScanBytesPerSecond=${2 ** 31}`);
    await world.fill();
    // A compaction would find the damage too.
    await world.simulation.run(3000);
    const path = `${STORE}/${KEYS}`;
    for (const host of world.roles) {
      const intact = Buffer.from(host.readFile(path));
      host.flipBit(path, 7);
      if (host !== world.roles[1]) host.failReads(path, 0, 1);
      await world.simulation.run(7000);
      expect(host.readFile(path).equals(intact)).toBe(true);
    }
    expect(await world.read(world.master, 'prices')).toEqual(ALL.keys);
  },
);

test('a changed entry of the newest timer takes no earlier timer from a replica', async () => {
  const world = new World(1);
  await world.fill();
  const [master, replica] = world.roles;
  await world.send('later', 1, `${PROPERTY.TIMER_DELIVER_MS}\u0001${world.firstDueMs}\u0002`);
  await world.simulation.run(60);
  // The replica gets no progress that includes this timer.
  master.pause(600);
  await world.simulation.run(500);
  await world.stop(replica);
  replica.flipBit(`${STORE}/consumequeue/${TIMER_TOPIC}/0/${FIRST}`, 20 * COUNT + 19);
  await world.lead(replica);
  for (const broker of world.brokers) broker.jumpClock(world.firstDueMs - world.clock.wallMs());
  expect(await world.read(replica, 'timed')).toEqual(BODIES);
});
