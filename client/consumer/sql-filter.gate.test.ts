/** Tests SQL92 filters against real brokers. */
import { expect, test } from 'vitest';
import { type ClientWorld, withClientWorld } from '../../test/fakes/client-world.ts';
import { Producer } from '../producer/producer.ts';
import { Consumer, type ConsumerOptions } from './consumer.ts';
import { Reader } from './reader.ts';

const ENABLED = ['enablePropertyFilter=true'];

function consume({ runtime, asAdmin }: ClientWorld, options: Partial<ConsumerOptions>) {
  const fixed = { group: 'billing', startFrom: 'first', onMessage: () => undefined } as const;
  return Consumer.start(runtime, { ...asAdmin, ...fixed, subscriptions: {}, ...options });
}

test('consumers and readers get what matches, with any tag or none, and retries too', () =>
  withClientWorld(ENABLED, async (world) => {
    const { asAdmin, cluster, runtime } = world;
    await using producer = Producer.start(runtime, asAdmin);
    const topic = 'orders';
    await producer.send({ topic, body: 'small', tags: 'A', properties: { amount: '5' } });
    await producer.send({ topic, body: 'tagged', tags: 'A', properties: { amount: '500' } });
    await producer.send({ topic, body: 'no amount' });
    await producer.send({ topic, body: 'plain', properties: { amount: '101' } });
    const filter = { sql: "amount > 100 OR note = '* || x'" };
    const [consumed, read]: [string[], string[]] = [[], []];
    await using _consumer = await consume(world, {
      subscriptions: { orders: filter },
      onMessage: ({ body, reconsumeTimes }) => {
        consumed.push(`${body.toString()} ${reconsumeTimes}`);
        if (reconsumeTimes === 0) throw new Error('not now');
      },
    });
    await using _reader = await Reader.start(runtime, {
      ...asAdmin,
      topic,
      expression: filter,
      startFrom: 'first',
      onMessage: ({ body }) => read.push(body.toString()),
    });
    await cluster.sleep(30_000);
    expect(read).toEqual(['tagged', 'plain']);
    expect(consumed.toSorted()).toEqual(['plain 0', 'plain 1', 'tagged 0', 'tagged 1']);
  }));

test.each([
  ['a wrong expression', ENABLED, 'amount >', /"orders" at .*cannot read the filter "amount >"/],
  ['a broker without the option', [], 'amount > 1', /needs enablePropertyFilter=true/],
])('%s fails the start', (_name, settings, sql, message) =>
  withClientWorld(settings, async (world) => {
    await expect(consume(world, { subscriptions: { orders: { sql } } })).rejects.toThrow(message);
    const options = { topic: 'orders', expression: { sql }, onMessage: () => undefined };
    const reading = Reader.start(world.runtime, { ...world.asAdmin, ...options });
    await expect(reading).rejects.toThrow(message);
  }),
);

test('a filter that is refused after the start is logged, but not at each try', () =>
  withClientWorld([], async (world) => {
    const errors: Error[] = [];
    await using _consumer = await consume(world, {
      subscriptions: { later: { sql: 'amount > 1' } },
      onError: (error) => errors.push(error),
    });
    await world.createTopic('later');
    await world.cluster.sleep(30_000);
    expect(errors.length).toBeGreaterThan(1);
    expect(world.warnings).toEqual([
      'No broker has the topic',
      'A broker refuses the filter, so its messages are not read',
      'A problem of the client has ended',
    ]);
  }));
