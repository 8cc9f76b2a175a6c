/** Tests to which broker group an idempotent producer retries a message. */
import { expect, test } from 'vitest';
import { parseProperties } from '../../protocol/mod.ts';
import { simulated } from '../../simulation/mod.ts';
import { FakeCluster } from '../../test/fakes/cluster.ts';
import { Producer } from './producer.ts';

interface World {
  readonly cluster: FakeCluster;
  readonly producer: Producer;
}

/** Two broker groups with the topic `T`, and an idempotent producer. */
function world(body: (world: World) => Promise<void>): Promise<void> {
  return simulated(1, async (runtime) => {
    await using cluster = await FakeCluster.start(runtime, 2);
    cluster.topics.set('T', 2);
    await using producer = Producer.start(runtime, {
      nameServers: cluster.nameServers,
      idempotent: true,
    });
    await body({ cluster, producer });
  });
}

const propertiesOf = (properties: Buffer): Record<string, string> =>
  Object.fromEntries(parseProperties(properties));

test('a message asks to be stored once', () =>
  world(async ({ cluster, producer }) => {
    await producer.send({ topic: 'T', body: 'x', messageId: 'mine' });
    const [message] = cluster.messages('T');
    expect(propertiesOf(message?.properties ?? Buffer.alloc(0))).toMatchObject({
      UNIQ_KEY: 'mine',
      __IDEMPOTENT: 'true',
    });
  }));

test('a message that a broker may have does not go to another one', () =>
  world(async ({ cluster, producer }) => {
    const [silent, other] = cluster.brokers;
    if (silent !== undefined) silent.isSilent = true;
    const sends = Array.from({ length: 4 }, () => producer.send({ topic: 'T', body: 'x' }));
    const outcomes = await Promise.allSettled(sends);
    const failed = outcomes.filter(({ status }) => status === 'rejected').length;
    expect(failed).toBeGreaterThan(0);
    expect(other?.sends).toHaveLength(4 - failed);
    // Each is tried three times there.
    expect(silent?.sends).toHaveLength(3 * failed);
  }));

test('a message that no broker can have goes on to the next one', () =>
  world(async ({ cluster, producer }) => {
    const [gone, there] = cluster.brokers;
    await producer.queues('T');
    if (gone !== undefined) await cluster.stopBroker(gone);
    for (let count = 0; count < 4; count++) await producer.send({ topic: 'T', body: 'x' });
    expect(there?.sends).toHaveLength(4);
  }));

test('messages with the same id of the application go to the same broker, others to all', () =>
  world(async ({ cluster, producer }) => {
    for (let count = 0; count < 40; count++) {
      await producer.send({ topic: 'T', body: 'x', messageId: `id ${count % 20}` });
    }
    const ids = cluster.brokers.map(({ queues }) => {
      const messages = [...queues.values()].flat();
      return new Set(messages.map(({ properties }) => propertiesOf(properties)['UNIQ_KEY']));
    });
    expect(ids.map(({ size }) => size > 0)).toEqual([true, true]);
    expect(ids.reduce((sum, { size }) => sum + size, 0)).toBe(20);
  }));

test.each(['', 'a\u0001b', 'x'.repeat(256)])(
  'the id %j is refused before anything is sent',
  (messageId) =>
    world(async ({ producer }) => {
      await expect(producer.send({ topic: 'T', body: 'x', messageId })).rejects.toThrow(
        /Cannot send to "T": messageId .* must have 1 to 255 characters/,
      );
    }),
);
