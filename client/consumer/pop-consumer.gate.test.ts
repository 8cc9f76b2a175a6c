/** Tests POP consumers against real brokers. */
import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { type ClientWorld, withClientWorld } from '../../test/fakes/client-world.ts';
import { Producer } from '../producer/producer.ts';
import { PopConsumer, type PopConsumerOptions } from './pop-consumer.ts';

const range = (count: number): number[] => Array.from({ length: count }, (_item, at) => at);

function consume({ asAdmin, runtime }: ClientWorld, options: Partial<PopConsumerOptions>) {
  const fixed = { group: 'g', subscriptions: { orders: '*' }, startFrom: 'first' } as const;
  return PopConsumer.start(runtime, { ...asAdmin, ...fixed, invisibleMs: 2000, ...options });
}

async function send({ asAdmin, runtime }: ClientWorld, bodies: readonly (number | string)[]) {
  await using producer = Producer.start(runtime, asAdmin);
  for (const body of bodies) {
    await producer.send({ topic: 'orders', body: String(body), tags: String(body) });
  }
}

test('members share one queue, and slow messages stay invisible, also across a failover', () =>
  withClientWorld([], async (world) => {
    await send(world, range(12));
    const seen: [number[], number[]] = [[], []];
    const join = (mine: number[]) =>
      consume(world, {
        concurrency: 3,
        invisibleMs: 20_000,
        onMessage: async ({ body }) => {
          mine.push(Number(body));
          await world.cluster.sleep(25_000);
        },
      });
    await using _first = await join(seen[0]);
    await using _second = await join(seen[1]);
    await world.cluster.sleep(24_900);
    await world.failOver();
    await world.cluster.sleep(80_000);
    expect(seen.flat().toSorted((left, right) => left - right)).toEqual(range(12));
    expect(seen.map(({ length }) => length > 0)).toEqual([true, true]);
  }));

test('a failed message comes again, and then becomes a dead letter; other tags never come', () =>
  withClientWorld([], async (world) => {
    await send(world, ['Aa', 'BB', 'never']);
    const seen: string[] = [];
    await using _consumer = await consume(world, {
      subscriptions: { orders: 'Aa || never' },
      retriesMax: 2,
      retryDelayMs: 500,
      onMessage: ({ body, reconsumeTimes, topic }) => {
        seen.push(`${topic} ${body.toString()} ${reconsumeTimes}`);
        if (body.toString() === 'never' || reconsumeTimes === 0) throw new Error('not now');
      },
    });
    await world.cluster.sleep(10_000);
    const expected = ['Aa 0', 'Aa 1', 'never 0', 'never 1', 'never 2'];
    expect(seen.toSorted()).toEqual(expected.map((text) => `orders ${text}`));
    expect(await world.deadLetters('g')).toEqual(['never']);
  }));

test('without renewal a message is given up when its time ends, unless it is extended', () =>
  withClientWorld([], async (world) => {
    await send(world, ['extended', 'late']);
    const events: string[] = [];
    await using consumer = await consume(world, {
      autoRenew: false,
      onMessage: async (message, signal) => {
        const name = message.body.toString();
        if (name === 'extended') await consumer.extend(message, 6000);
        if (message.reconsumeTimes === 0) await sleep(world.runtime.clock, 4000, signal);
        events.push(`${name} ${message.reconsumeTimes}`);
      },
    });
    await world.cluster.sleep(12_000);
    expect(events).toEqual(['late 1', 'extended 0']);
  }));

test('a loop acknowledges by hand, and what it leaves comes again at once and as no retry', () =>
  withClientWorld([], async (world) => {
    await send(world, range(3));
    const first = await consume(world, { invisibleMs: 60_000 });
    for await (const message of first) {
      first.ack(message);
      await world.cluster.sleep(100);
      await expect(first.extend(message, 5000)).rejects.toThrow('does not have the message');
      break;
    }
    await first.close();
    const seen: string[] = [];
    await using _second = await consume(world, {
      onMessage: ({ body, reconsumeTimes }) => void seen.push(`${Number(body)} ${reconsumeTimes}`),
    });
    await world.cluster.sleep(3000);
    expect(seen.toSorted()).toEqual(['1 0', '2 0']);
  }));

test('an ordered group keeps the order through retries, renewals and a failover', () =>
  withClientWorld([], async (world) => {
    await send(world, range(30));
    const seen: number[] = [];
    const options: Partial<PopConsumerOptions> = {
      ordered: true,
      batchMessages: 8,
      invisibleMs: 20_000,
      retriesMax: 1,
      onMessage: async ({ body, reconsumeTimes }) => {
        const number = Number(body);
        await world.cluster.sleep(number === 1 ? 25_000 : 300);
        if (number === 5 || (number === 3 && reconsumeTimes === 0)) throw new Error('not now');
        seen.push(number);
      },
    };
    await using _first = await consume(world, options);
    await using _second = await consume(world, options);
    await world.cluster.sleep(32_000);
    await world.failOver();
    await world.cluster.sleep(30_000);
    expect(seen).toEqual(range(30).filter((number) => number !== 5));
    expect(await world.deadLetters('g')).toEqual(['5']);
  }));

test('refuses options that cannot be meant', () =>
  withClientWorld([], async (world) => {
    const wrong = [{ invisibleMs: 10 }, { batchMessages: 33 }, { concurrency: 0 }];
    for (const options of [...wrong, { retryDelayMs: Number.NaN }, { startFrom: 0 as never }]) {
      const [name] = Object.keys(options);
      await expect(consume(world, options)).rejects.toThrow(`Cannot use ${name}`);
    }
  }));
