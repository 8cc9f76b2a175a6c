/** Tests requests and replies against real brokers. */
import { expect, test } from 'vitest';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { Consumer } from '../mod.ts';
import { Producer } from './producer.ts';

const topic = 'orders';

test('each request gets its own reply, also the first one and those after a failover', () =>
  withClientWorld([], async ({ asAdmin, failOver, runtime }) => {
    await using consumer: Consumer = await Consumer.start(runtime, {
      ...asAdmin,
      group: 'g',
      subscriptions: { [topic]: '*' },
      startFrom: 'first',
      onMessage: (request) =>
        consumer.reply(request, { body: `re: ${request.body.toString()}`, properties: { a: 'b' } }),
    });
    await using producer = Producer.start(runtime, asAdmin);
    const ask = async (body: string) => {
      const reply = await producer.request({ topic, body }, { timeoutMs: 9000 });
      return `${reply.body.toString()} ${reply.properties.get('a')}`;
    };
    expect(await Promise.all(['1', '2'].map(ask))).toEqual(['re: 1 b', 're: 2 b']);
    await failOver();
    expect(await ask('3')).toBe('re: 3 b');
  }));

test('a request ends at its timeout, its signal or the close; a reply needs a waiting sender', () =>
  withClientWorld([], async ({ asAdmin, cluster, runtime }) => {
    const producer = Producer.start(runtime, asAdmin);
    await producer.send({ topic, body: 'plain' });
    const ask = (signal?: AbortSignal) => producer.request({ topic, body: '?' }, { signal });
    await expect(ask()).rejects.toMatchObject({ code: 'TimedOut' });
    const stop = new AbortController();
    runtime.clock.after(100, () => stop.abort(new Error('enough')));
    await expect(ask(stop.signal)).rejects.toThrow('enough');
    runtime.clock.after(100, () => void producer.close());
    await expect(ask()).rejects.toThrow('the producer is closed');
    await cluster.sleep(1000);
    const options = { group: 'g', subscriptions: { [topic]: '*' }, startFrom: 'first' } as const;
    await using consumer = await Consumer.start(runtime, { ...asAdmin, ...options });
    const refusals = ['it is no request', 'not found'];
    for await (const message of consumer) {
      await expect(consumer.reply(message, { body: '!' })).rejects.toThrow(refusals.shift());
      if (refusals.length === 0) break;
    }
  }));
