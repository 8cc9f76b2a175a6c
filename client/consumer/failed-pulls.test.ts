import { expect, test } from 'vitest';
import { withTopic } from '../../test/fakes/client/topic-t.ts';
import { Consumer, Reader } from '../mod.ts';

test('failed pulls are passed to onError', () =>
  withTopic({}, async ({ runtime, nameServers, brokers, pass }) => {
    const seen = new Set<string>();
    const common = { nameServers, onMessage: () => undefined };
    await using _reader = await Reader.start(runtime, {
      ...common,
      topic: 'T',
      onError: () => seen.add('reader'),
    });
    await using _consumer = await Consumer.start(runtime, {
      ...common,
      group: 'G',
      subscriptions: { T: '*' },
      onError: () => seen.add('consumer'),
    });
    for (const broker of brokers) await broker.stop();
    await pass(5000);
    expect([...seen].toSorted()).toEqual(['consumer', 'reader']);
  }));
