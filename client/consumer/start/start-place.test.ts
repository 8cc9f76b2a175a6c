/** Tests what holds when `start` has resolved, for all that pull. */

import { describe, expect, test } from 'vitest';
import { brokerRequests } from '../../../protocol/mod.ts';
import { CLIENTS } from '../../../test/cluster/running-cluster.ts';
import { type TopicT, withMessages, withTopic } from '../../../test/fakes/client/topic-t.ts';
import { withClientWorld } from '../../../test/fakes/client-world.ts';
import {
  Consumer,
  type MessageQueue,
  PopConsumer,
  Producer,
  Reader,
  type ReceivedMessage,
  type StartFrom,
} from '../../mod.ts';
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

test('a saved offset that is no number is logged, also without onError', () =>
  withClientWorld([], async ({ asAdmin, cluster, runtime, warnings }) => {
    const offsets = { get: () => '7' as never, set: () => undefined };
    const options = { ...asAdmin, group: 'g', subscriptions: { orders: '*' }, offsets };
    await using _consumer = await Consumer.start(runtime, { ...options, assignment: 'all' });
    await cluster.sleep(5000);
    expect(warnings).toEqual(['A consumer gets no messages until this is corrected']);
  }));

describe('a broadcasting member', () => {
  test('must say whether a restart may skip messages', () =>
    withMessages([], async ({ nameServers, runtime }) => {
      const options = { nameServers, group: 'g', subscriptions: { T: '*' } };
      const starting = Consumer.start(runtime, { ...options, assignment: 'all' });
      await expect(starting).rejects.toThrow('a restart would skip messages');
    }));

  test('says once that its store fails, and goes on when it works', () =>
    withMessages(['one'], async ({ consume, pass }) => {
      const [codes, seen]: [unknown[], string[]] = [[], []];
      let isDown = true;
      const get = () => (isDown ? Promise.reject(new Error('The database is down')) : undefined);
      await using _consumer = await consume({
        assignment: 'all',
        offsets: { get, set: () => undefined },
        onMessage: ({ body }) => void seen.push(body.toString()),
        onError: (error) => void ('code' in error && codes.push(error.code)),
      });
      await pass(5000);
      isDown = false;
      await pass(2000);
      expect([codes, seen]).toEqual([['OffsetStoreFailed'], ['one']]);
    }));

  test('with offsets skips no queue and no topic that came while it was away', () =>
    withMessages(['old'], async (world) => {
      const { pass, producer, setQueues } = world;
      const seen: string[] = [];
      const options = {
        subscriptions: { T: '*', later: '*' },
        startFrom: 'last',
        assignment: 'all',
        offsets: new Map<string, number>(),
        onMessage: ({ body }: ReceivedMessage) => void seen.push(body.toString()),
      } as const;
      await pass(10);
      await (await world.consume(options)).close();
      await setQueues(2);
      await setQueues(1, 'later');
      const queue = { ...(await producer.queues('T'))[0], topic: 'T', queueId: 1 };
      await producer.send({ topic: 'T', body: 'new queue' }, { queue: queue as MessageQueue });
      await send(world, 'later', 'new topic');
      await pass(10);
      await using _again = await world.consume(options);
      await pass(1000);
      expect(seen.toSorted()).toEqual(['new queue', 'new topic']);
    }));
});

describe.each([
  ['Consumer', Consumer],
  ['PopConsumer', PopConsumer as unknown as typeof Consumer],
])('a new group of a %s', (_name, kind) => {
  test.each(['last', 'a time'])('begins at %s on each broker group, and in later queues', (from) =>
    withTopic({ brokers: 2, queues: 2 }, async (world) => {
      const { nameServers, pass, runtime, setQueues } = world;
      const sendToAll = async (body: string) => {
        await using producer = Producer.start(runtime, { nameServers });
        for (const queue of await producer.queues('T')) {
          await producer.send({ topic: 'T', body }, { queue });
        }
        await pass(1000);
      };
      const seen: string[] = [];
      await sendToAll('old');
      const startFrom: StartFrom = from === 'last' ? from : new Date(runtime.clock.wallMs());
      await sendToAll('since the time');
      const onMessage = ({ body }: ReceivedMessage) => void seen.push(body.toString());
      const options = { nameServers, group: 'g', subscriptions: { T: '*' }, startFrom, onMessage };
      const first = await kind.start(runtime, options);
      await sendToAll('new');
      await first.close();
      await setQueues(3);
      await sendToAll('while away');
      await using _again = await kind.start(runtime, options);
      await pass(1000);
      const counts = Object.entries(Object.groupBy(seen, String)).map(([it, all]) => [
        it,
        all?.length,
      ]);
      const sinceTime = from === 'last' ? {} : { 'since the time': 4 };
      expect(Object.fromEntries(counts)).toEqual({ ...sinceTime, new: 4, 'while away': 6 });
    }),
  );
});
