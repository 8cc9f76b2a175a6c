/** Tests ordered and broadcasting consumers against real brokers. */
import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { type ClientWorld, withClientWorld } from '../../test/fakes/client-world.ts';
import { Producer } from '../producer/producer.ts';
import { Consumer, type ConsumerOptions } from './consumer.ts';

const range = (count: number): number[] => Array.from({ length: count }, (_item, at) => at);

function consume(world: ClientWorld, options: Partial<ConsumerOptions>, runtime = world.runtime) {
  const fixed = { group: 'g', subscriptions: { orders: '*' }, startFrom: 'first' } as const;
  return Consumer.start(runtime, { ...world.asAdmin, ...fixed, ordered: true, ...options });
}

async function send({ asAdmin, runtime }: ClientWorld, bodies: readonly (number | string)[]) {
  await using producer = Producer.start(runtime, { ...asAdmin, sendTimeoutMs: 20_000 });
  for (const body of bodies) await producer.send({ topic: 'orders', body: String(body) });
}

test('a key stays in order and with one handler while members change and the master fails', () =>
  withClientWorld([], async (world) => {
    const { asAdmin, cluster, runtime } = world;
    await world.createTopic('four', { readQueues: 4, writeQueues: 4 });
    await using producer = Producer.start(runtime, asAdmin);
    const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
    for (const number of range(60)) {
      for (const key of keys) {
        const queue = await producer.queueFor('four', key);
        await producer.send({ topic: 'four', body: `${number}`, keys: key }, { queue });
      }
    }
    const next = new Map(keys.map((key) => [key, 0]));
    const [busy, workers, problems] = [new Set<number>(), new Set<string>(), [] as string[]];
    let repeats = 0;
    const join = (name: string) =>
      consume(world, {
        subscriptions: { four: '*' },
        onMessage: async ({ body, keys: [key = ''], queueId }) => {
          const [number, expected] = [Number(body), next.get(key) ?? 0];
          if (busy.has(queueId) || number > expected) problems.push(`${key} ${number}`);
          if (number < expected) repeats++;
          busy.add(queueId);
          await cluster.sleep(200);
          busy.delete(queueId);
          workers.add(name);
          next.set(key, Math.max(expected, number + 1));
        },
      });
    const first = await join('first');
    await cluster.sleep(1000);
    await using _second = await join('second');
    await cluster.sleep(3000);
    expect(workers.size).toBe(2);
    await first.close();
    await cluster.sleep(3000);
    expect(repeats).toBe(0);
    await using _third = await join('third');
    await world.failOver();
    // Less than a broker keeps a lock that nobody releases.
    await cluster.sleep(45_000);
    expect(problems).toEqual([]);
    expect([...next.values()]).toEqual(keys.map(() => 60));
  }));

test('a failed message is retried in place, and then becomes a dead letter', () =>
  withClientWorld([], async (world) => {
    await send(world, ['late', 'never', 'good']);
    const seen: string[] = [];
    await using _consumer = await consume(world, {
      retriesMax: 2,
      onMessage: ({ body, reconsumeTimes }) => {
        const text = `${body.toString()} ${reconsumeTimes}`;
        seen.push(text);
        if (text === 'late 0' || text.startsWith('never')) throw new Error('not now');
      },
    });
    await world.cluster.sleep(6000);
    expect(seen).toEqual(['late 0', 'late 1', 'never 0', 'never 1', 'never 2', 'good 0']);
    expect(await world.deadLetters('g')).toEqual(['never']);
  }));

test('a member that is cut off stops before another one gets its lock', () =>
  withClientWorld([], async (world) => {
    const { cluster } = world;
    const { clock } = world.runtime;
    await send(world, range(3));
    const events: string[] = [];
    const cutOff = await consume(
      world,
      {
        instanceName: 'z',
        onMessage: async ({ body }, signal) => {
          events.push(`first ${body.toString()}`);
          await sleep(clock, 600_000, signal).catch(() => events.push('stopped'));
        },
      },
      cluster.simulation.host('island').boot(),
    );
    await cluster.sleep(45_000);
    expect(events).toEqual(['first 0']);
    for (const { name } of cluster.brokerHosts) {
      cluster.simulation.network.partition('island', name);
    }
    await using _other = await consume(world, {
      instanceName: 'a',
      onMessage: ({ body }) => void events.push(`second ${body.toString()}`),
    });
    await cluster.sleep(65_000);
    expect(events).toEqual(['first 0', 'stopped', 'second 0', 'second 1', 'second 2']);
    await cutOff.close();
  }));

test('each broadcasting member gets all, and goes on from its own offsets after a failover', () =>
  withClientWorld([], async (world) => {
    const offsets = new Map<string, number>();
    const [kept, other]: [number[], number[]] = [[], []];
    const join = (seen: number[], options: Partial<ConsumerOptions>) =>
      consume(world, {
        ...options,
        assignment: 'all',
        onMessage: ({ body }) => void seen.push(Number(body)),
      });
    const store = { get: async (key: string) => offsets.get(key), set: offsets.set.bind(offsets) };
    await send(world, [0, 1]);
    await using _other = await join(other, {});
    const before = await join(kept, { offsets: store });
    await world.cluster.sleep(1000);
    await before.close();
    expect([...offsets]).toEqual([['orders@group:0', 2]]);
    await world.failOver();
    await send(world, [2, 3]);
    await using _after = await join(kept, { offsets: store });
    await world.cluster.sleep(5000);
    expect([kept, other]).toEqual([range(4), range(4)]);
    await expect(consume(world, { offsets })).rejects.toThrow('needs assignment "all"');
  }));
