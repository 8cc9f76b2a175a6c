/** The faults that a test cluster offers, and the mistakes that it refuses. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import {
  Admin,
  Consumer,
  PopConsumer,
  Producer,
  TransactionProducer,
} from '../../../client/mod.ts';
import type { TestClusterOptions } from '../../../testing/mod.ts';
import { bodiesOf, log, startTestCluster } from './built-kit.ts';

test('a killed broker refuses, and comes back with its port, its messages and its time', async () => {
  await using cluster = await startTestCluster({ topics: ['orders'] });
  const { nameServers } = cluster;
  await using producer = Producer.start({ nameServers, log });
  await using admin = Admin.start({ nameServers });
  const address = (await admin.brokers())[0]?.address ?? '';
  const got = new Set<string>();
  await using _consumer = await Consumer.start({
    nameServers,
    log,
    group: 'billing',
    subscriptions: { orders: '*' },
    onMessage: ({ body }) => void got.add(body.toString()),
  });
  await cluster.advance('5h');
  await producer.send({ topic: 'orders', body: 'before' });
  await producer.send({ topic: 'orders', body: 'meanwhile', delayMs: 3_600_000 });
  await producer.send({ topic: 'orders', body: 'last', delayLevel: 18 });

  await cluster.killBroker();
  await expect(admin.runtimeInfo(address)).rejects.toMatchObject({ code: 'Refused' });
  await expect(cluster.messages('orders')).rejects.toThrow('it is killed');
  await cluster.advance('1h');
  await cluster.startBroker();

  await expect(cluster.startBroker()).rejects.toThrow('it is running');
  expect(await admin.brokers()).toMatchObject([{ address }]);
  await producer.send({ topic: 'orders', body: 'after' });
  const sent = await fetch(`${cluster.httpUrl}/v1/topics/orders/messages`, {
    method: 'POST',
    body: 'by HTTP',
  });
  expect(sent.status).toBe(200);
  await cluster.advance('1h');
  const all = ['before', 'meanwhile', 'after', 'by HTTP', 'last'];
  expect(bodiesOf(await cluster.messages('orders'))).toEqual(all);
  await expect.poll(() => got).toEqual(new Set(all));
});

test('after a crash, the clock waits for the clients, and an answer is still to be lost', async () => {
  await using cluster = await startTestCluster({
    topics: { orders: {}, other: {}, paid: { messageType: 'Transaction' } },
  });
  const client = { nameServers: cluster.nameServers, log };
  const failing = (group: string) => ({
    ...client,
    group,
    subscriptions: { orders: '*' },
    retriesMax: 2,
    onMessage: () => Promise.reject(new Error('refused')),
  });
  await using producer = Producer.start({ ...client, triesMax: 1 });
  await using _pulling = await Consumer.start(failing('pulling'));
  await using _popping = await PopConsumer.start(failing('popping'));
  await using transactions = await TransactionProducer.start({
    ...client,
    group: 'shop',
    topics: ['paid'],
    checker: () => 'commit',
  });
  await transactions.send({ topic: 'paid', body: 'open' }, () => 'unknown');
  await cluster.loseAnswer({ topic: 'other' });

  await cluster.killBroker();
  await cluster.startBroker();

  await producer.send({ topic: 'orders', body: 'bad' });
  await cluster.advance('1m');
  expect(bodiesOf(await cluster.deadLetters('pulling'))).toEqual(['bad']);
  expect(bodiesOf(await cluster.deadLetters('popping'))).toEqual(['bad']);
  expect(bodiesOf(await cluster.messages('paid'))).toEqual(['open']);
  const lost = producer.send({ topic: 'other', body: 'lost' });
  await expect(lost).rejects.toMatchObject({ name: 'UnconfirmedSend' });
});

test('a send whose answer is lost is stored, and its sender does not know', async () => {
  await using cluster = await startTestCluster({ topics: ['orders', 'other'] });
  const { nameServers } = cluster;
  await using producer = Producer.start({ nameServers, log, triesMax: 1, idempotent: false });
  await cluster.loseAnswer({ topic: 'orders' });
  await producer.send({ topic: 'other', body: 'answered' });
  const lost = producer.send({ topic: 'orders', body: 'lost' });
  await expect(lost).rejects.toMatchObject({ name: 'UnconfirmedSend' });
  await producer.send({ topic: 'orders', body: 'x'.repeat(100_000) });
  expect(bodiesOf(await cluster.messages('orders'))).toEqual(['lost', 'x'.repeat(100_000)]);

  await using repeating = Producer.start({ nameServers, log, idempotent: false });
  await cluster.loseAnswer();
  await repeating.send({ topic: 'other', body: 'once' });
  expect(bodiesOf(await cluster.messages('other'))).toEqual(['answered', 'once']);
});

test("a real cluster's manifests fit, and wrong calls are refused", async () => {
  const file = fileURLToPath(new URL('../../../examples/topics.yaml', import.meta.url));
  await using cluster = await startTestCluster({
    manifests: [file],
    topics: { closed: { permission: 'None' } },
    groups: ['named'],
  });
  expect(await cluster.messages('prices')).toEqual([]);
  expect(await cluster.deadLetters('workers')).toEqual([]);
  await expect(cluster.messages('price')).rejects.toThrow('Cannot find topic "price"');
  await expect(cluster.loseAnswer({ topic: 'price' })).rejects.toThrow('Cannot find topic');
  for (const slip of ['prices', { topics: 'prices' }]) {
    await expect(cluster.loseAnswer(slip as object)).rejects.toThrow('expected { topic }');
  }
  expect(await cluster.deadLetters('named')).toEqual([]);
  await expect(cluster.deadLetters('worker')).rejects.toThrow('no group "worker"');
  for (const wrong of [-1, Number.NaN, Date.now(), '10', '1d', '']) {
    await expect(cluster.advance(wrong)).rejects.toThrow('Cannot advance by');
  }
  await cluster.close();
  await expect(cluster.advance(1)).rejects.toThrow('the test cluster is closed');
});

test.each([
  [{ topic: ['a'] }, 'there is no option "topic"'],
  [{ topics: 'orders' }, "topics is 'orders', expected a list of names"],
  [{ topics: new Set(['a']) }, 'topics is Set'],
  [{ topics: { a: 'FIFO' } }, "topics.a is 'FIFO', expected an object"],
  [{ groups: null }, 'groups is null'],
  [{ topics: { a: { messageType: 'Fifo' } } }, /topics\.a.*messageType.*FIFO/],
  [{ broker: { listenPort: 10_911 } }, 'listenPort of its broker cannot be changed'],
  [{ broker: { enablePropertyFiltr: true } }, 'enablePropertyFiltr'],
])('the options %j are refused', async (options, message) => {
  await expect(startTestCluster(options as TestClusterOptions)).rejects.toThrow(message);
});
