/** Tests lite consumers against real brokers. */
import { expect, test } from 'vitest';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { Admin } from '../mod.ts';
import { Producer } from '../producer/producer.ts';
import { LiteConsumer, type LiteConsumerOptions } from './lite-consumer.ts';

interface World {
  readonly sleep: (durationMs: number) => Promise<void>;
  readonly failOver: () => Promise<void>;
  readonly deadLetters: (group: string) => Promise<string[]>;
  /** Each body begins with the letter of its lite topic. */
  readonly send: (...bodies: string[]) => Promise<void>;
  readonly consume: (options?: Partial<LiteConsumerOptions>) => Promise<LiteConsumer>;
  readonly seen: string[];
  readonly warnings: string[];
}

function world(more: Record<string, string>, body: (world: World) => Promise<void>) {
  return withClientWorld([], async ({ asAdmin, cluster, createTopic, runtime, ...rest }) => {
    const topic = 'chats';
    await createTopic(topic, { attributes: { 'message.type': 'LITE' } });
    await using admin = Admin.start(runtime, asAdmin);
    await admin.putGroup({ group: 'g', attributes: { 'lite.bind.topic': topic, ...more } });
    await using producer = Producer.start(runtime, { ...asAdmin, sendTimeoutMs: 20_000 });
    const seen: string[] = [];
    await body({
      ...rest,
      seen,
      sleep: (durationMs) => cluster.sleep(durationMs),
      send: async (...bodies) => {
        for (const text of bodies) await producer.send({ topic, liteTopic: text[0], body: text });
        await cluster.sleep(1000);
      },
      consume: (options) =>
        LiteConsumer.start(runtime, {
          ...asAdmin,
          topic,
          group: 'g',
          onMessage: (message) => void seen.push(message.body.toString()),
          ...options,
        }),
    });
  });
}

test('gets what it has subscribed to, from where it asks, also after a failover', () =>
  world({}, async ({ consume, failOver, seen, send, sleep }) => {
    await send('a0', 'b0', 'b1', 'c0', 'd0', 'a1');
    await using consumer = await consume({ liteTopics: ['a'] });
    await sleep(1000);
    await consumer.subscribe('b', { startFrom: 1 });
    await consumer.subscribe('c', { startFrom: 'last' });
    await sleep(1000);
    expect(seen.splice(0)).toEqual(['a0', 'a1', 'b1']);
    await consumer.unsubscribe('a');
    await expect(consumer.subscribe('no good')).rejects.toThrow('Cannot subscribe to "no good"');
    expect(consumer.liteTopics).toEqual(['b', 'c']);
    await failOver();
    await send('a2', 'b2', 'c1');
    await sleep(3000);
    expect(seen.splice(0).toSorted()).toEqual(['b2', 'c1']);
  }));

test('a failing lite topic waits in order and holds no other back', () =>
  world({}, async ({ consume, deadLetters, seen, send, sleep }) => {
    await send('b0', 'a0', 'a1');
    await using _consumer = await consume({
      liteTopics: ['a', 'b'],
      invisibleMs: 2000,
      retriesMax: 4,
      onMessage: ({ liteTopic, queueOffset }) => {
        if (liteTopic === 'a' && queueOffset === 0) throw new Error('never');
        seen.push(`${liteTopic}${queueOffset}`);
      },
    });
    await send('b1');
    expect(seen).toEqual(['b0', 'b1']);
    await sleep(8000);
    expect(seen).toEqual(['b0', 'b1', 'a1']);
    expect(await deadLetters('g')).toEqual(['a0']);
  }));

test('in an exclusive group a new subscriber takes the lite topic, and the former is told', () =>
  world({ 'lite.sub.model': 'Exclusive' }, async ({ consume, seen, send }) => {
    const evicted: string[] = [];
    await using former = await consume({
      liteTopics: ['a', 'b'],
      onEvicted: (name) => evicted.push(name),
      onMessage: () => undefined,
    });
    await using _later = await consume({ liteTopics: ['a'] });
    await send('a0', 'b0', 'a1');
    expect([evicted, former.liteTopics, seen]).toEqual([['a'], ['b'], ['a0', 'a1']]);
  }));

test('a group that is not bound to the parent causes a warning', () =>
  world({}, async ({ consume, sleep, warnings }) => {
    await using _consumer = await consume({ group: 'unbound', liteTopics: ['a'] });
    await sleep(500);
    expect(warnings).toEqual(['A consumer gets no messages until this is corrected']);
  }));

test('a wildcard group gets all lite topics, and refuses single ones', () =>
  world({ 'lite.sub.wildcard': 'true' }, async ({ consume, seen, send }) => {
    await using consumer = await consume();
    await expect(consumer.subscribe('a')).rejects.toThrow('lite.sub.wildcard');
    await send('a0', 'b0');
    expect([consumer.liteTopics, seen]).toEqual([[], ['a0', 'b0']]);
  }));
