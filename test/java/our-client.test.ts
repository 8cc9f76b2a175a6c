/** The features of our client, and the survey of a cluster, against the Java servers. */
import { expect, test } from 'vitest';
import { Admin, Consumer, DirectAdmin, Producer, TransactionProducer } from '../../client/mod.ts';
import { byLevel } from '../levels/level.ts';
import { peer, startJavaBroker, startJavaNameServer } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { surveyOf } from '../processes/survey.ts';
import { features, liteFeature } from './our-consumers.ts';
import { JARS, RELEASES, type Release } from './releases.ts';

const nameServers = '127.0.83.2:9876';
const address = '127.0.83.1:10911';
const topic = 'orders';
const LIMITS = { connectTimeoutMs: 20_000, callTimeoutMs: 20_000, connectionsMax: 1 };
const POLLING = { timeout: 60_000, interval: 200 };

test('the Java broker delivers what is committed or checked, and matches the filter', async () => {
  using scratch = new Scratch();
  await using _names = await startJavaNameServer(nameServers, `${scratch.path}/names`);
  await using _broker = await startJavaBroker({
    address,
    folder: `${scratch.path}/broker`,
    nameServer: nameServers,
    options: {
      enablePropertyFilter: true,
      maxMessageSize: 16_384,
      transactionTimeOut: 3000,
      transactionCheckInterval: 1000,
    },
  });
  const common = { nameServers, requestTimeoutMs: 20_000 };
  await using admin = Admin.start(common);
  await admin.putTopic({ topic, broker: address, readQueues: 1, writeQueues: 1 });
  const options = { ...common, group: 'shop', topics: [topic], sendTimeoutMs: 20_000 };
  await using earlier = await TransactionProducer.start({
    ...options,
    checker: async () => 'unknown',
  });
  await expect.poll(() => admin.findRoute(topic), POLLING).toBeDefined();
  const sends = [
    ['small', '5', 'commit'],
    ['committed', '500', 'commit'],
    ['undone', '500', 'rollback'],
    ['checked', '500', 'unknown'],
  ] as const;
  for (const [body, amount, decision] of sends) {
    const result = await earlier.send({ topic, body, properties: { amount } }, () => decision);
    expect(result).toMatchObject({ isConfirmed: decision !== 'unknown', error: undefined });
  }
  await earlier.close();
  // A slow broker checks again, and would store the message once for each commit.
  const undecided = new Set(['checked']);
  await using _later = await TransactionProducer.start({
    ...options,
    checker: ({ body }) => (undecided.delete(body.toString()) ? 'commit' : 'unknown'),
  });

  const bodies = new Set<string>();
  const consume = (sql: string) =>
    Consumer.start({
      ...common,
      group: 'billing',
      subscriptions: { [topic]: { sql } },
      startFrom: 'first',
      onMessage: ({ body }) => void bodies.add(body.toString()),
    });
  await expect(consume('amount >')).rejects.toThrow('Cannot subscribe to "orders"');
  await using _consumer = await consume('amount > 100');
  await expect.poll(() => [...bodies], POLLING).toEqual(['committed', 'checked']);
  await expectSurvey();
  await expectBursts(admin);
});

const releases = byLevel<readonly Release[]>({
  quick: ['5.5.1'],
  gate: ['5.5.1'],
  release: RELEASES,
});

test.each(releases)('every kind of consumer works with the broker of %s', async (release) => {
  using scratch = new Scratch();
  await using _names = await startJavaNameServer(nameServers, `${scratch.path}/names`);
  const options = { enableLmq: true, enableMultiDispatch: true };
  const place = { address, folder: `${scratch.path}/broker`, nameServer: nameServers, options };
  await using _broker = await startJavaBroker(place, undefined, JARS[release]);
  const common = { nameServers, requestTimeoutMs: 20_000, routePollMs: 1000 };
  await using admin = Admin.start(common);
  await using producer = Producer.start({ ...common, sendTimeoutMs: 20_000 });
  const startPartner = () =>
    peer(['client', `${import.meta.dirname}/OurPartner.java`], {
      folder: `${scratch.path}/partner`,
      nameServer: nameServers,
    });
  const world = { address, admin, common, producer, startPartner };
  const all = release === '5.5.1' ? [...features, liteFeature] : features;
  const results = await Promise.allSettled(all.map((feature) => feature(world)));
  expect(results.filter(({ status }) => status === 'rejected')).toEqual([]);
});

/** Sends that share a request get their own results, also where the broker refuses their batch. */
async function expectBursts(admin: Admin): Promise<void> {
  const burst = 'burst';
  await admin.putTopic({ topic: burst, broker: address, readQueues: 1, writeQueues: 1 });
  await expect.poll(() => admin.findRoute(burst), POLLING).toBeDefined();
  await using producer = Producer.start({ nameServers, sendTimeoutMs: 20_000 });
  await producer.queues(burst);
  const sendAll = (bodyBytes: number) =>
    Promise.all(
      Array.from({ length: 20 }, async (_, at) => {
        const keys = [`${bodyBytes}-${at}`];
        const sent = await producer.send({ topic: burst, keys, body: 'x'.repeat(bodyBytes) });
        const { messageId, offsetMessageId, queueOffset } = sent;
        return { keys, messageId, offsetMessageId, queueOffset };
      }),
    );
  const sent = [...(await sendAll(10)), ...(await sendAll(3000))];
  await using inspector = DirectAdmin.start(LIMITS);
  const queue = { topic: burst, brokerName: 'broker-a', queueId: 0 };
  await expect
    .poll(() => inspector.readMessages(address, queue, { from: 0, to: 100 }), POLLING)
    .toMatchObject(sent.toSorted((left, right) => left.queueOffset - right.queueOffset));
}

/** `billing` has consumed the three stored messages; `audit` is put before the first. */
async function expectSurvey(): Promise<void> {
  await using direct = DirectAdmin.start(LIMITS);
  await direct.beginAt(address, { group: 'audit', topic, queueId: 0 }, { offset: 0 });
  const { topology, tables, kinds } = await surveyOf(nameServers);
  const stored = (await direct.findTopicStatus(address, topic, {}))?.[0]?.offsetMax;
  expect(stored).toBe(3);
  const master = { address, state: 'ready', isInSync: true, retentionMs: 72 * 3_600_000 };
  expect(topology.brokerGroups).toMatchObject([
    { mode: 'single', implementation: 'java', replicas: [master] },
  ]);
  const row = tables.topics.find((one) => one.topic === topic);
  expect(row).toMatchObject({ kind: 'normal', queues: 1, messages: stored, inPerSecond: null });
  expect(tables.groups).toMatchObject([
    { group: 'audit', topics: [topic], members: 0, lag: stored, deadLetters: 0 },
    { group: 'billing', members: 1 },
  ]);
  expect(tables.groups[0]?.lagMs).toSatisfy((ms: number) => ms > 0 && ms < 600_000);
  expect(kinds).toEqual(['groupIdle']);
}
