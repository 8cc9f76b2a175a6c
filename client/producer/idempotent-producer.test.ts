/** Tests to which broker group an idempotent producer retries a message. */

import { expect, test } from 'vitest';
import { parseProperties } from '../../protocol/mod.ts';
import { storedOn, type TopicT, withTopic } from '../../test/fakes/client/topic-t.ts';

function world(body: (it: TopicT) => Promise<void>): Promise<void> {
  return withTopic({ brokers: 2, queues: 2, producer: { idempotent: true } }, body);
}

const propertiesOf = (properties: Buffer | string): Record<string, string> =>
  Object.fromEntries(parseProperties(properties));

test('a message asks to be stored once', () =>
  world(async ({ brokers, producer, sendsTo }) => {
    await producer.send({ topic: 'T', body: 'x', messageId: 'mine' });
    const [request] = brokers.flatMap((broker) => sendsTo(broker));
    expect(propertiesOf(request?.fields['i'] ?? '')).toMatchObject({
      UNIQ_KEY: 'mine',
      __IDEMPOTENT: 'true',
    });
  }));

test('a message that a broker may have does not go to another one', () =>
  world(async ({ brokers, producer, sendsTo }) => {
    const [silent, other] = brokers;
    silent.host.pause(60_000);
    const sends = Array.from({ length: 4 }, () => producer.send({ topic: 'T', body: 'x' }));
    const outcomes = await Promise.allSettled(sends);
    const failed = outcomes.filter(({ status }) => status === 'rejected').length;
    expect(failed).toBeGreaterThan(0);
    expect(sendsTo(other)).toHaveLength(4 - failed);
    // No repeat leaves before the broker answers a probe.
    expect(sendsTo(silent)).toHaveLength(failed);
  }));

test('a message that no broker can have goes on to the next one', () =>
  world(async ({ cluster, brokers, producer, sendsTo }) => {
    const [gone, there] = brokers;
    await producer.queues('T');
    await cluster.killUnnoticed(gone);
    for (let count = 0; count < 4; count++) await producer.send({ topic: 'T', body: 'x' });
    expect(sendsTo(there)).toHaveLength(4);
  }));

test('messages with the same id of the application go to the same broker, others to all', () =>
  world(async ({ brokers, producer }) => {
    for (let count = 0; count < 40; count++) {
      await producer.send({ topic: 'T', body: 'x', messageId: `id ${count % 20}` });
    }
    const ids = brokers.map((broker) => {
      const messages = storedOn(broker);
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
