/** Tests what holds when `start` has resolved, for all that pull. */

import { describe, expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import { CLIENTS } from '../../test/cluster/running-cluster.ts';
import { type TopicT, withMessages } from '../../test/fakes/client/topic-t.ts';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { Consumer, Producer, Reader, type ReceivedMessage } from '../mod.ts';
import { StartPlace } from './start-place.ts';

type Start = (
  world: TopicT,
  onMessage: (message: ReceivedMessage) => void,
) => Promise<AsyncDisposable>;

const kinds: Record<string, Start> = {
  shared: ({ ageQueues, consume }, onMessage) => {
    ageQueues();
    return consume({ startFrom: 'last', onMessage });
  },
  broadcasting: ({ consume }, onMessage) =>
    consume({ startFrom: 'last', assignment: 'all', onMessage }),
  reader: ({ nameServers, runtime }, onMessage) =>
    Reader.start(runtime, { nameServers, topic: 'T', onMessage }),
};

async function send({ nameServers, runtime }: TopicT, topic: string, body: string) {
  await using producer = Producer.start(runtime, { nameServers });
  await producer.send({ topic, body });
}

describe.each(Object.entries(kinds))('%s: `last` gives all that is stored', (_name, start) => {
  test('right after the start', () =>
    withMessages(['old'], async (world) => {
      const seen: number[] = [];
      await using _client = await start(world, ({ queueOffset }) => seen.push(queueOffset));
      // Whatever the client asks from now on reaches the broker only after the next message.
      const { cluster } = world;
      cluster.cut(CLIENTS, 'broker-a0');
      await send({ ...world, runtime: cluster.bootClient('other') }, 'T', 'new');
      await cluster.heal();
      await world.pass(1000);
      expect(seen).toEqual([1]);
    }));

  test('by a broker that was down at the start', () =>
    withMessages(['old'], async (world) => {
      const { cluster, pass } = world;
      const seen: string[] = [];
      world.brokers[0].host.crash();
      await pass(1000);
      await using _client = await start(world, ({ body }) => seen.push(body.toString()));
      await pass(100);
      await cluster.heal();
      await send(world, 'T', 'new');
      await pass(25_000);
      expect(seen).toEqual(['new']);
    }));

  test('in a queue that was missing from the route at the start, and nothing older', () =>
    withMessages(['old'], async (world) => {
      const { hideQueues, pass, setQueues } = world;
      const seen: string[] = [];
      await hideQueues();
      await pass(1000);
      await using _client = await start(world, ({ body }) => seen.push(body.toString()));
      await setQueues(1);
      await send(world, 'T', 'new');
      await pass(60_000);
      expect(seen).toEqual(['new']);
    }));
});

test('the end of a queue does not count if it is learned after the start', async () => {
  const [endAtStart, laterEnd] = [3, 5];
  const request = (_address: string, row: unknown) =>
    Promise.resolve({
      header: { offset: row === brokerRequests.GET_MAX_OFFSET ? laterEnd : endAtStart },
    });
  const session = { remoting: { request }, runtime: { clock: { wallMs: () => 0 } } };
  const place = new StartPlace(session as never, 'last');
  const offset = place.offsetIn({ topic: 'T', brokerName: 'a', queueId: 0 }, 'broker');
  place.settle();
  expect(await offset).toBe(endAtStart);
});

test('a broadcasting member gets the first messages of a topic that is created later', () =>
  withMessages([], async (world) => {
    const seen: string[] = [];
    await using _consumer = await world.consume({
      subscriptions: { later: '*' },
      startFrom: 'last',
      assignment: 'all',
      onMessage: ({ body }) => void seen.push(body.toString()),
    });
    await world.setQueues(1, 'later');
    await send(world, 'later', 'first');
    await world.pass(25_000);
    expect(seen).toEqual(['first']);
  }));

test('no handler runs before the application has its consumer', () =>
  withMessages('a', async ({ pass, setQueues, consume, handedBack }) => {
    const topics = ['T', ...'abcdefgh'.split('')];
    for (const topic of topics) await setQueues(1, topic);
    const ids: string[] = [];
    await using consumer: Consumer = await consume({
      subscriptions: Object.fromEntries(topics.map((topic) => [topic, '*'])),
      onMessage: () => void ids.push(consumer.clientId),
    });
    await pass(1000);
    expect([ids.length, handedBack()]).toEqual([1, []]);
  }));

test('a member that cannot consume until somebody acts says so, also without onError', () =>
  withClientWorld([], async ({ asAdmin, cluster, runtime, warnings }) => {
    await using users = cluster.users;
    await users.createUser(cluster.master, 'guest', { password: 'guest-password' });
    const credentials = { accessKey: 'guest', secretKey: 'guest-password' };
    const offsets = { get: () => '7' as never, set: () => undefined };
    for (const more of [{ credentials }, { assignment: 'all', offsets } as const]) {
      const options = { ...asAdmin, group: 'g', subscriptions: { orders: '*' }, ...more };
      await using _consumer = await Consumer.start(runtime, options);
      await cluster.sleep(500);
      expect(warnings.splice(0)).toEqual(['A consumer gets no messages until this is corrected']);
    }
  }));
