/** Tests that a slow handler holds back only what must wait for it. */

import { expect, test } from 'vitest';
import { resetOffsets } from '../../protocol/bodies/mod.ts';
import { clientRequests, ONEWAY_FLAG } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { type TopicT, withMessages } from '../../test/fakes/client/topic-t.ts';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { Admin, PopConsumer, Producer } from '../mod.ts';

const subscriptions = { orders: '*' };

test('a member follows its group while a queue that it has lost is still busy', () =>
  withMessages('a', async ({ pass, setQueues, consume }) => {
    await setQueues(1, 'U');
    const both = { subscriptions: { T: '*', U: '*' } };
    const work = Promise.withResolvers<void>();
    const onMessage = () => work.promise;
    const slow = await consume({ ...both, instanceName: 'z', graceMs: 60_000, onMessage });
    const assigned = () =>
      slow.assigned.map(({ topic }) => topic).filter((it) => it in both.subscriptions);
    await pass(1000);
    const other = await consume({ ...both, instanceName: 'a', onMessage: () => undefined });
    await pass(25_000);
    expect(assigned()).toEqual([]);
    await other.close();
    await pass(25_000);
    expect(assigned()).toEqual(['U']);
    work.resolve();
    await pass(1000);
    expect(assigned()).toEqual(['U', 'T']);
    await slow.close();
  }));

/** The first message hangs at its first delivery, and `count` others follow it. */
async function overtake({ consume, pass, producer }: TopicT, count: number) {
  const seen = { retries: [] as number[], others: 0 };
  const start = () =>
    consume({
      retriesMax: 0,
      onMessage: ({ body, reconsumeTimes }) => {
        if (body.toString() !== 's') return void seen.others++;
        return seen.retries.push(reconsumeTimes) === 1 ? new Promise(() => undefined) : undefined;
      },
    });
  const first = await start();
  for (let left = count; left > 0; left -= 500) {
    await producer.sendBatch(Array.from({ length: 500 }, () => ({ topic: 'T', body: 'x' })));
  }
  await pass(60_000);
  expect(seen).toEqual({ retries: [0], others: count });
  return { first, seen, start };
}

test.each([
  { count: 9500, committed: 0, retries: [0] },
  { count: 10_000, committed: 10_001, retries: [0, 0] },
])('after 15 minutes, the offset passes a message that very many have passed: %j', (row) =>
  withMessages('s', async (world) => {
    const { seen } = await overtake(world, row.count);
    await world.pass(13 * 60_000);
    expect(await world.committed()).toEqual([0]);
    await world.pass(2 * 60_000);
    expect([await world.committed(), seen.retries]).toEqual([[row.committed], row.retries]);
  }),
);

test.each([
  { retryQueues: 1, others: 500 },
  { retryQueues: 0, others: 1000 },
])('a close repeats what has passed a hanging message only if it must: %j', (row) =>
  withMessages('s', async (world) => {
    const { first, seen, start } = await overtake(world, 500);
    await world.admin.putGroup({ group: 'g', retryQueueNums: row.retryQueues });
    await first.close();
    await start();
    await world.pass(5000);
    expect(seen).toEqual({ retries: [0, 0], others: row.others });
  }),
);

test('a member that can get rid of no message stops pulling', () =>
  withMessages('', async ({ consume, pass, producer }) => {
    for (let batch = 0; batch < 6; batch++) {
      await producer.sendBatch(Array.from({ length: 500 }, () => ({ topic: 'T', body: 'x' })));
    }
    let begun = 0;
    const work = Promise.withResolvers<void>();
    await consume({ concurrency: Infinity, onMessage: () => (begun++, work.promise) });
    await pass(10_000);
    expect(begun).toBe(2048);
    work.resolve();
    await pass(1000);
    expect(begun).toBe(3000);
  }));

test.each([false, true])(
  "a reset in RocketMQ's old way skips a hanging message (ordered: %s)",
  (ordered) =>
    withMessages('sab', async ({ brokers, committed, consume, pass, runtime, tap }) => {
      let seen = '';
      await consume({
        ordered,
        concurrency: 1,
        onMessage: ({ body }, signal) => {
          seen += body.toString();
          return seen === 's' ? sleep(runtime.clock, 600_000, signal) : undefined;
        },
      });
      await pass(1000);
      const { code, request } = clientRequests.RESET_CONSUMER_CLIENT_OFFSET;
      const offsetTable = new Map([[{ topic: 'T', brokerName: 'broker-a', queueId: 0 }, 2]]);
      const [pull] = tap.sentTo(brokers[0], ['PULL_MESSAGE']);
      pull?.tell({
        ...pull,
        code,
        flag: ONEWAY_FLAG,
        fields: request.encode({ group: 'g', topic: 'T', timestamp: 0 }),
        body: resetOffsets.encode({ offsetTable }, 'legacy'),
      });
      await pass(6000);
      expect([seen, await committed()]).toEqual(['sb', [3]]);
    }),
);

test('pops go on when a broker group is back in the route, while a handler still runs', () =>
  withClientWorld([], async ({ asAdmin, cluster, createTopic, runtime }) => {
    await using producer = Producer.start(runtime, asAdmin);
    await producer.send({ topic: 'orders', body: 'slow' });
    const seen: string[] = [];
    await using _consumer = await PopConsumer.start(runtime, {
      ...asAdmin,
      group: 'g',
      subscriptions,
      startFrom: 'first',
      routePollMs: 1000,
      onMessage: async ({ body }, signal) => {
        if (seen.push(body.toString()) === 1) await sleep(runtime.clock, 600_000, signal);
      },
    });
    await cluster.sleep(500);
    await using admin = Admin.start(runtime, asAdmin);
    const topic = { topic: 'orders', broker: cluster.master, readQueues: 1, writeQueues: 1 };
    await admin.putTopic({ ...topic, perm: 2 });
    await cluster.sleep(20_000);
    await createTopic('orders');
    await producer.send({ topic: 'orders', body: 'next' });
    await cluster.sleep(8000);
    expect(seen).toEqual(['slow', 'next']);
  }));

test.each([
  { ordered: true, isLoop: false },
  { ordered: false, isLoop: false },
  { ordered: false, isLoop: true },
])('without autoRenew, messages that wait for their turn stay invisible: %o', (kind) =>
  withClientWorld([], async ({ asAdmin, cluster, runtime }) => {
    await using producer = Producer.start(runtime, asAdmin);
    for (const body of 'abc') await producer.send({ topic: 'orders', body });
    const seen: string[] = [];
    const onMessage = async (message: Parameters<PopConsumer['ack']>[0]) => {
      seen.push(`${message.body.toString()} ${message.reconsumeTimes}`);
      await consumer.extend(message, 5000);
      await cluster.sleep(3000);
    };
    const consumer: PopConsumer = await PopConsumer.start(runtime, {
      ...asAdmin,
      group: 'g',
      subscriptions,
      startFrom: 'first',
      ordered: kind.ordered,
      autoRenew: false,
      invisibleMs: 2000,
      batchMessages: 3,
      ...(!kind.isLoop && { concurrency: 1, onMessage }),
    });
    const loop = async () => {
      if (kind.isLoop) for await (const message of consumer) await onMessage(message);
    };
    await Promise.all([loop(), cluster.sleep(12_000).then(() => consumer.close())]);
    expect(seen).toEqual(['a 0', 'b 0', 'c 0']);
  }),
);
