import { expect, test } from 'vitest';
import type { GrpcClient } from '../../test/simulation/clients/grpc-client.ts';
import type { ProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import {
  ack,
  codeOf,
  deliveries,
  GROUP,
  message,
  type ProxiedOptions,
  receive,
  send,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import { singleBroker } from '../../test/simulation/clusters/specs.ts';

const topic = { name: 'sessions' };
const [PARTIAL_ADD, LITE_SIMPLE_CONSUMER] = [0, 6];
const FROM = { messageQueue: { topic } };
/** With two broker groups, the last two are on the second. */
const NAMES = ['a', 'b', 'c', 'd', 'g', 'k'];

function withLite(
  options: ProxiedOptions & { readonly attributes?: Record<string, string> },
  body: (cluster: ProxiedCluster, client: GrpcClient) => Promise<void>,
): Promise<void> {
  return withProxiedCluster(options, async (cluster, client) => {
    await cluster.putTopic(topic.name, 'LITE');
    const attributes = { '+lite.bind.topic': topic.name, ...options.attributes };
    await cluster.putGroup({ attributes: new Map(Object.entries(attributes)) });
    await body(cluster, client);
  });
}

async function startConsumer(cluster: ProxiedCluster, id: string) {
  const client = await cluster.connect(id);
  const subscription = { group: GROUP, subscriptions: [{ topic }] };
  const settings = { clientType: LITE_SIMPLE_CONSUMER, subscription };
  const telemetry = client.open('Telemetry', { settings });
  await cluster.sleep(100);
  const subscribe = async (...liteTopicSet: string[]) =>
    codeOf(
      await client.call('SyncLiteSubscription', {
        action: PARTIAL_ADD,
        topic,
        group: GROUP,
        liteTopicSet,
      }),
    );
  const drain = async (name = 'broker-0'): Promise<string[]> => {
    const messages = await receive(client, { messageQueue: { topic, broker: { name } } });
    if (messages.length === 0) return [];
    const entries = messages.map(({ systemProperties }) => systemProperties);
    await client.call('AckMessage', { group: GROUP, topic, entries });
    return [...messages.map(({ body }) => body.toString()), ...(await drain(name))];
  };
  return { client, telemetry, subscribe, drain };
}

const sendTo = async (client: GrpcClient, liteTopic: string, id: string) =>
  codeOf(await send(client, { ...message(id, { liteTopic }), topic }));

test('lite topics are spread over the brokers, and each arrives in order', () =>
  withLite({ brokers: 2 }, async (cluster, producer) => {
    const consumer = await startConsumer(cluster, 'consumer');
    expect(await consumer.subscribe(...NAMES)).toBe('OK');
    for (const number of '123') {
      for (const name of [...NAMES, 'z']) await sendTo(producer, name, name + number);
    }
    const received = [...(await consumer.drain('broker-0')), ...(await consumer.drain('broker-1'))];
    const byName = NAMES.map((name) => received.filter((id) => id.startsWith(name)).join(''));
    expect(byName).toEqual(NAMES.map((name) => `${name}1${name}2${name}3`));
    expect(received).toHaveLength(18);
  }));

test('our producer reaches a lite consumer, and checks the name', () =>
  withLite({}, async (cluster) => {
    const consumer = await startConsumer(cluster, 'consumer');
    await consumer.subscribe('a');
    await using producer = cluster.producer();
    await producer.send({ topic: topic.name, liteTopic: 'a', body: 'm' });
    const wrong = producer.send({ topic: topic.name, liteTopic: 'a b', body: 'm' });
    await expect(wrong).rejects.toThrow('it contains " "');
    expect(await consumer.drain()).toEqual(['m']);
  }));

test('a restarted broker gets the subscription from the proxy', () =>
  withLite({}, async (cluster, producer) => {
    const consumer = await startConsumer(cluster, 'consumer');
    await consumer.subscribe('a');
    await sendTo(producer, 'a', 'first');
    await cluster.sleep(1000);
    cluster.brokers[0]?.kill();
    cluster.brokers[0]?.restart();
    await cluster.sleep(3000);
    expect(await consumer.drain()).toEqual(['first']);
  }));

test('a broker group without a master hinders only the subscriptions to its own lite topics', () =>
  withLite({ brokers: 2 }, async (cluster, producer) => {
    const role = ['brokerName=broker-1', 'brokerId=1', 'brokerRole=SLAVE'];
    cluster.startBrokers(singleBroker('slave', role));
    await cluster.sleep(15_000);
    const consumer = await startConsumer(cluster, 'consumer');
    cluster.brokers[1]?.kill();
    await cluster.sleep(40_000);
    expect(await consumer.subscribe('a')).toBe('OK');
    expect(await consumer.subscribe('g')).not.toBe('OK');
    await sendTo(producer, 'a', 'm');
    expect(await consumer.drain()).toEqual(['m']);
  }));

test('a suspended message comes again as the same attempt, and its handle serves no other topic', () =>
  withLite({}, async (cluster, producer) => {
    const { client, subscribe } = await startConsumer(cluster, 'consumer');
    await subscribe('a');
    await sendTo(producer, 'a', 'm');
    const first = await receive(client, FROM);
    expect(first[0]?.systemProperties.liteTopic).toBe('a');
    expect(await ack(client, first)).not.toBe('OK');
    const change = {
      group: GROUP,
      topic,
      ...first[0]?.systemProperties,
      invisibleDuration: 1000,
      suspend: true,
    };
    expect(codeOf(await client.call('ChangeInvisibleDuration', change))).toBe('OK');
    expect(deliveries(await receive(client, FROM))).toEqual(['m#1']);
  }));

test('an ordinary group can acknowledge such a message, also if its client names the lite topic', () =>
  withLite({}, async (cluster, client) => {
    const group = { name: 'archive' };
    await cluster.putGroup({ groupName: group.name });
    await sendTo(client, 'a', 'm');
    const entries = (await receive(client, { ...FROM, group })).map((one) => one.systemProperties);
    expect(entries).toMatchObject([{ liteTopic: 'a' }]);
    expect(codeOf(await client.call('AckMessage', { group, topic, entries }))).toBe('OK');
    await cluster.sleep(70_000);
    expect(await receive(client, { ...FROM, group })).toEqual([]);
  }));

test('a client is told when another takes its exclusive lite topic', () =>
  withLite({ attributes: { '+lite.sub.model': 'Exclusive' } }, async (cluster) => {
    const [first, second] = [
      await startConsumer(cluster, 'first'),
      await startConsumer(cluster, 'second'),
    ];
    await first.subscribe('a');
    await second.subscribe('a');
    await cluster.sleep(100);
    expect(first.telemetry.responses.at(-1)).toMatchObject({
      notifyUnsubscribeLiteCommand: { liteTopic: 'a' },
    });
  }));

test('names and quotas are checked', () =>
  withLite({ attributes: { '+lite.sub.client.quota': '2' } }, async (cluster, producer) => {
    const { subscribe } = await startConsumer(cluster, 'consumer');
    expect([
      await sendTo(producer, 'a b', 'm'),
      await sendTo(producer, 'x'.repeat(65), 'm'),
      codeOf(await send(producer, { ...message('m'), topic })),
      await subscribe('a/b'),
      await subscribe('a', 'b', 'c'),
      await subscribe('a', 'b'),
    ]).toEqual([
      'ILLEGAL_LITE_TOPIC',
      'ILLEGAL_LITE_TOPIC',
      'MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
      'ILLEGAL_LITE_TOPIC',
      'LITE_SUBSCRIPTION_QUOTA_EXCEEDED',
      'OK',
    ]);
  }));
