/** Tests that a slow handler holds back only what must wait for it. */

import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { withMessages } from '../../test/fakes/client/topic-t.ts';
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
