/** Every deprecated name of the package does what its replacement does. */

import { expect, expectTypeOf, test } from 'vitest';
import { brokerRequests } from '../protocol/mod.ts';
import { dispatcher, RemotingServer } from '../remoting/mod.ts';
import { simulated } from '../simulation/mod.ts';
import { withTopic } from '../test/fakes/client/topic-t.ts';
import * as client from './mod.ts';

test('earlier names of exports are the same function and the same types', () => {
  expect(client.byTls).toBe(client.withTls);
  expect(client.BrokerInspector).toBe(client.DirectAdmin);
  expect(client.UserAdmin).toBe(client.DirectAdmin);
  expectTypeOf<client.BegunRecord>().toEqualTypeOf<client.ConsumeStartedRecord>();
  expectTypeOf<client.HeldQueue>().toEqualTypeOf<client.AssignedQueue>();
  expectTypeOf<client.Stretch>().toEqualTypeOf<client.OffsetRange>();
  expectTypeOf<client.TopicWish>().toEqualTypeOf<client.TopicUpdate>();
  expectTypeOf<client.TopicWork>().toEqualTypeOf<client.TopicConsumeStats>();
});

test.each(['onError', 'onTrouble'] as const)('failed pulls are passed to %s', (option) =>
  withTopic({}, async ({ runtime, nameServers, brokers, pass }) => {
    const seen = new Set<string>();
    const common = { nameServers: nameServers, onMessage: () => undefined };
    await using _reader = await client.Reader.start(runtime, {
      ...common,
      topic: 'T',
      [option]: () => seen.add('reader'),
    });
    await using _consumer = await client.Consumer.start(runtime, {
      ...common,
      group: 'G',
      subscriptions: { T: '*' },
      [option]: () => seen.add('consumer'),
    });
    for (const broker of brokers) await broker.stop();
    await pass(5000);
    expect([...seen].toSorted()).toEqual(['consumer', 'reader']);
  }),
);

test.each(['resumeTransactionCheck', 'askProducerAgain'] as const)(
  '%s makes the broker check a half message again',
  (method) =>
    simulated(2, async (runtime) => {
      const headers: unknown[] = [];
      const table = dispatcher(runtime, brokerRequests, {
        RESUME_CHECK_HALF_MESSAGE: ({ header }) => {
          headers.push(header);
          return {};
        },
      });
      const address = { host: '127.0.0.1', port: 10_911 };
      await using _broker = await RemotingServer.listen(
        runtime,
        { address },
        { dispatcher: table },
      );
      const limits = { connectTimeoutMs: 1000, callTimeoutMs: 2000, connectionsMax: 1 };
      await using inspector = client.BrokerInspector.start(runtime, limits);
      await inspector[method]('127.0.0.1:10911', 'T', 'ID');
      expect(headers).toMatchObject([{ topic: 'T', msgId: 'ID' }]);
    }),
);
