/** A copy of a store is taken while a broker serves, and another broker starts on it. */
import { expect, test } from 'vitest';
import { decodeRecords, responseCodes } from '../../../protocol/mod.ts';
import { type Disk, type Runtime, sleep } from '../../../runtime/mod.ts';
import {
  BROKER_AT,
  type BrokerWorld,
  pullHeader,
  STORE,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { LiteClient, Simulation } from '../../../test/simulation/mod.ts';
import { seeds } from '../../../test/simulation/seeds.ts';
import {
  COMPACTING,
  put,
  readKeys,
  rollLog,
  setTopic,
} from '../../../test/stores/compacted-world.ts';
import { backUp } from './back-up.ts';
import { restore } from './restore.ts';
import { tarHeader } from './tar.ts';

const SMALL_FILES = ['mappedFileSizeCommitLog=65536', 'mappedFileSizeConsumeQueue=200'];
const QUEUE = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };

/** Sends messages and commits offsets until it is told to stop. */
class Load {
  /** Bodies by queue offset, as far as the broker has acknowledged them. */
  readonly acknowledged: string[] = [];
  committed = 0;
  isOver = false;

  async run({ ask, runtime }: BrokerWorld): Promise<void> {
    while (!this.isOver) {
      const body = `${this.acknowledged.length}`.padEnd(1000 + runtime.random.below(4000));
      const { code } = await ask('SEND_MESSAGE', sendHeader(), Buffer.from(body));
      if (code !== 0) throw new Error(`A message was refused with ${code}`);
      this.acknowledged.push(body);
      this.committed = this.acknowledged.length;
      await ask('UPDATE_CONSUMER_OFFSET', { ...QUEUE, commitOffset: this.committed });
      await sleep(runtime.clock, runtime.random.below(200));
    }
  }
}

async function* inSteps(runtime: Runtime, disk: Disk, maxMs: number): AsyncGenerator<Buffer> {
  for (const chunk of backUp(disk, STORE)) {
    yield Buffer.from(chunk);
    await sleep(runtime.clock, runtime.random.below(maxMs));
  }
}

async function collect(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  const all: Buffer[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

async function* pieces(archive: Buffer, bytes: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < archive.length; at += bytes) yield archive.subarray(at, at + bytes);
}

/** What a consumer gets from the broker, from the first message on. */
async function consumeAll({ ask, runtime }: BrokerWorld): Promise<string[]> {
  const bodies: string[] = [];
  for (let waits = 0; waits < 20;) {
    const answer = await ask('PULL_MESSAGE', pullHeader({ queueOffset: bodies.length }));
    if (answer.code === responseCodes.SUCCESS) {
      bodies.push(
        ...Array.from(decodeRecords(Buffer.from(answer.body)), ({ body }) => body.toString()),
      );
    } else {
      waits++;
      await sleep(runtime.clock, 100);
    }
  }
  return bodies;
}

test.each(seeds({ quick: 3, gate: 10, search: 200 }))(
  'a copy under load has all that was acknowledged before, seed %i',
  async (seed) => {
    const load = new Load();
    const copied = await withBroker(
      SMALL_FILES,
      async (world) => {
        const { runtime } = world;
        const running = load.run(world);
        await sleep(runtime.clock, runtime.random.below(20_000));
        const before = load.acknowledged.length;
        const archive = await collect(inSteps(runtime, runtime.disk, 500));
        const after = load.acknowledged.length;
        load.isOver = true;
        await running;
        return { archive, before, after };
      },
      seed,
    );
    const { archive, before, after } = copied;
    expect(after).toBeGreaterThan(before);
    await withBroker(
      SMALL_FILES,
      async (world) => {
        const bodies = await consumeAll(world);
        expect(bodies.length).toBeGreaterThanOrEqual(before);
        expect(bodies).toEqual(load.acknowledged.slice(0, bodies.length));
        const { fields } = await world.ask('QUERY_CONSUMER_OFFSET', QUEUE);
        expect(Number(fields['offset'] ?? 0)).toBeLessThanOrEqual(bodies.length);
        const sent = await world.ask('SEND_MESSAGE', sendHeader(), Buffer.from('next'));
        expect(sent.fields['queueOffset']).toBe(String(bodies.length));
      },
      seed,
      (disk) => restore(disk, STORE, pieces(archive, 1000)),
    );
  },
);

const ALL_HOURS = Array.from({ length: 24 }, (_, hour) => hour).join(';');

test('a queue whose messages have all expired continues with its offsets', async () => {
  const settings = [...SMALL_FILES, 'fileReservedTime=1', `deleteWhen=${ALL_HOURS}`];
  const archive = await withBroker(settings, async ({ ask, broker, runtime }) => {
    const body = Buffer.alloc(30_000, 'x');
    await ask('SEND_MESSAGE', sendHeader({ topic: 'rare' }), body);
    for (let count = 0; count < 5; count++) await ask('SEND_MESSAGE', sendHeader(), body);
    await sleep(runtime.clock, 2 * 3_600_000);
    expect(broker.store.minOffset).toBeGreaterThan(0);
    return await collect(inSteps(runtime, runtime.disk, 1));
  });
  await withBroker(
    settings,
    async ({ ask }) => {
      const { fields } = await ask('SEND_MESSAGE', sendHeader({ topic: 'rare' }), Buffer.from('x'));
      expect(fields['queueOffset']).toBe('1');
    },
    1,
    (disk) => restore(disk, STORE, pieces(archive, 10_000)),
  );
});

const filledArchive = (): Promise<Buffer> =>
  withBroker(SMALL_FILES, async ({ ask, runtime }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('a message'));
    return await collect(inSteps(runtime, runtime.disk, 1));
  });

/** What `restore` says, and the files that it leaves. */
async function refusal(archive: Buffer, before: (disk: Disk) => void = () => undefined) {
  const simulation = new Simulation(1);
  const { disk } = simulation.host('broker').boot();
  before(disk);
  const { message } = await simulation.settle(restore(disk, STORE, pieces(archive, 700))).then(
    () => ({ message: 'restored' }),
    (error: Error) => error,
  );
  const left = [STORE, `${STORE}.restoring`].flatMap((folder) => disk.list(folder));
  return { message, left: left.map(({ name }) => name) };
}

test('there is no store until the whole backup is restored', async () => {
  const archive = await filledArchive();
  for (let bytes = 0; bytes < archive.length - 1024; bytes += 511) {
    const { message, left } = await refusal(archive.subarray(0, bytes));
    expect(message).toContain('it is incomplete');
    expect(left).toEqual([]);
  }
  expect((await refusal(archive)).message).toBe('restored');
});

test('a store is never overwritten', async () => {
  const { message, left } = await refusal(await filledArchive(), (disk) => {
    disk.makeFolder(STORE);
    disk.open(`${STORE}/mine`, 'create').close();
  });
  expect(message).toContain('it is not empty');
  expect(left).toEqual(['mine']);
});

test.each([
  ['text', Buffer.alloc(2048, 'no archive'), 'it was not made by `gantry backup`'],
  ['an empty archive', Buffer.alloc(1024), 'there is no store in it'],
  ['a path that leads elsewhere', tarHeader({ name: '../mine', bytes: 0 }), 'it was not made by'],
])('%s is not restored', async (_, archive, message) => {
  expect(await refusal(archive)).toEqual({ message: expect.stringContaining(message), left: [] });
});

test('a copy fails when a replica cuts its log meanwhile', async () => {
  const copying = withBroker(SMALL_FILES, async ({ ask, runtime: { disk } }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('a message'));
    const chunks = backUp(disk, STORE);
    chunks.next();
    disk.makeFolder(`${STORE}/gantry-cut/00000000000000000000`);
    return [...chunks];
  });
  await expect(copying).rejects.toThrow('Run the command again');
});

test('only the store of a broker is copied', () => {
  const { disk } = new Simulation(1).host('broker').boot();
  expect(() => backUp(disk, '/data').next()).toThrow('it is no store of a broker');
});

test('a store whose log has several folders is not copied in part', () =>
  withBroker([`storePathCommitLog=${STORE}/commitlog,${STORE}/more`], async ({ runtime }) => {
    expect(() => backUp(runtime.disk, STORE).next()).toThrow('its log is in several folders');
  }));

test('a copy has the keys of compacted topics that have left the log', async () => {
  const values = Array.from({ length: 30 }, (_, number) => `k${number % 20}=${number}`);
  const { archive, keys } = await withBroker(COMPACTING, async (world) => {
    await setTopic(world);
    await put(world, values);
    const topic = 'long'.padEnd(127, 'g');
    await setTopic(world, undefined, topic);
    const header = sendHeader({ topic, properties: 'KEYS\u0001a' });
    await world.ask('SEND_MESSAGE', header, Buffer.from('1'));
    await rollLog(world);
    await put(world, ['new=1']);
    const shown = [await readKeys(world), await readKeys(world, { topic })];
    return { keys: shown, archive: await collect(inSteps(world.runtime, world.runtime.disk, 1)) };
  });
  expect(keys.map(({ length }) => length)).toEqual([21, 1]);
  const check = async (world: BrokerWorld): Promise<void> => {
    const topic = 'long'.padEnd(127, 'g');
    expect([await readKeys(world), await readKeys(world, { topic })]).toEqual(keys);
  };
  await withBroker(COMPACTING, check, 1, (disk) => restore(disk, STORE, pieces(archive, 1000)));
});

test('a copy has the lite topics and their offsets, also those from before its checkpoint', async () => {
  const liteOf = ({ client }: BrokerWorld) =>
    new LiteClient((request) => client.call(BROKER_AT, request));
  const archive = await withBroker([], async (world) => {
    const lite = liteOf(world);
    await lite.putTopic();
    await lite.putGroup();
    await lite.change('PARTIAL_ADD', ['a']);
    await lite.send('a', '1');
    await lite.drain();
    await lite.send('a', '2');
    await sleep(world.runtime.clock, 30_000);
    await lite.send('a', '3');
    return collect(inSteps(world.runtime, world.runtime.disk, 1));
  });
  const check = async (world: BrokerWorld): Promise<void> => {
    const lite = liteOf(world);
    await lite.change('PARTIAL_ADD', ['a']);
    expect(await lite.drain()).toBe('23');
  };
  await withBroker([], check, 1, (disk) => restore(disk, STORE, pieces(archive, 1000)));
});
