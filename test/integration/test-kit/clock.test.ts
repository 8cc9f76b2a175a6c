/** The clock of a test cluster, with real clients. The tests share a cluster whose clock is far ahead. */
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import * as grpc from 'rocketmq-client-nodejs';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import {
  Admin,
  Consumer,
  LiteConsumer,
  PopConsumer,
  Producer,
  Reader,
  TransactionProducer,
} from '../../../client/mod.ts';
import type { TestCluster } from '../../../testing/mod.ts';
import { byLevel } from '../../levels/level.ts';
import { bodiesOf, log, startTestCluster } from './built-kit.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

let cluster: TestCluster;
let nameServers: string;
let producer: Producer;

beforeAll(async () => {
  cluster = await startTestCluster({
    topics: {
      pulled: {},
      slow: {},
      quick: {},
      popped: {},
      http: {},
      worked: {},
      places: {},
      mixed: { messageType: 'Delay' },
      faked: { messageType: 'Delay' },
      later: { messageType: 'Delay' },
      locked: { messageType: 'FIFO' },
      keyed: { messageType: 'FIFO' },
      paid: { messageType: 'Transaction' },
      brief: { retentionHours: 1 },
    },
  });
  ({ nameServers } = cluster);
  producer = Producer.start({ nameServers });
  await cluster.advance('50h');
});

afterEach(() => void vi.useRealTimers());

afterAll(async () => {
  await producer.close();
  await cluster.close();
});

const visibleIn = async (topic: string) => bodiesOf(await cluster.messages(topic));

async function post(path: string, body = '') {
  const response = await fetch(`${cluster.httpUrl}/v1/topics/${path}`, { method: 'POST', body });
  expect(response.status).toBe(200);
  return (await response.json()) as { messages: { body: string; receiptHandle: string }[] };
}

const receive = async (topic: string, group: string) =>
  (await post(`${topic}/groups/${group}/receive?waitMs=0&invisibleMs=${HOUR}`)).messages.map(
    ({ body }) => body,
  );

function failing(topic: string, pauseMs = 0) {
  const attempts: number[] = [];
  const onMessage = async ({ reconsumeTimes }: { reconsumeTimes: number }) => {
    if (pauseMs > 0) await sleep(pauseMs);
    attempts.push(reconsumeTimes);
    throw new Error('refused');
  };
  const options = { nameServers, log, group: topic, subscriptions: { [topic]: '*' }, onMessage };
  return { attempts, options };
}

test('one call passes all 16 retries, each at its time', async () => {
  const { attempts, options } = failing('pulled');
  await using _consumer = await Consumer.start(options);
  await producer.send({ topic: 'pulled', body: 'bad' });
  // The 16 pauses add up to 4 h 45 min 40 s.
  await cluster.advance('4h43m');
  expect(attempts).toEqual(Array.from({ length: 16 }, (_, index) => index));
  expect(await cluster.deadLetters('pulled')).toEqual([]);
  await cluster.advance('2m40s');
  expect(attempts).toHaveLength(17);
  expect(bodiesOf(await cluster.deadLetters('pulled'))).toEqual(['bad']);
});

test('the clock waits for a handler that is still running', async () => {
  const { attempts, options } = failing('slow', 200);
  await using _consumer = await Consumer.start(options);
  await producer.send({ topic: 'slow', body: 'bad' });
  await cluster.advance('40s');
  expect(attempts).toEqual([0, 1, 2]);
});

test('each handler of a backlog gets its own time', async () => {
  await using own = await startTestCluster({
    topics: { steps: { messageType: 'FIFO' } },
    handlerWaitMs: 1500,
  });
  const client = { nameServers: own.nameServers, log };
  await using sender = Producer.start(client);
  const steps = Array.from({ length: 40 }, (_, step) => String(step));
  for (const body of steps) await sender.send({ topic: 'steps', messageGroup: 'a', body });
  const got: string[] = [];
  await using _consumer = await Consumer.start({
    ...client,
    group: 'steps',
    startFrom: 'first',
    subscriptions: { steps: '*' },
    onMessage: ({ body }) => sleep(60).then(() => void got.push(body.toString())),
  });
  await own.advance(0);
  expect(got).toEqual(steps);
});

test('the clock does not wait for the next commit of a consumer that has finished', async () => {
  let count = 0;
  await using _consumer = await Consumer.start({
    nameServers,
    group: 'quick',
    subscriptions: { quick: '*' },
    onMessage: () => sleep(20).then(() => void count++),
  });
  for (let minutes = 1; minutes <= 6; minutes++) {
    await producer.send({ topic: 'quick', body: 'good', delayMs: minutes * MINUTE });
  }
  const startMs = performance.now();
  await cluster.advance('6m');
  // It commits every five seconds.
  expect([count, performance.now() - startMs < 15_000]).toEqual([6, true]);
});

test('a POP consumer gets its retries, and then the message is a dead letter', async () => {
  const { attempts, options } = failing('popped', 50);
  await using _consumer = await PopConsumer.start({
    ...options,
    retriesMax: 2,
    retryDelayMs: HOUR,
  });
  await producer.send({ topic: 'popped', body: 'bad' });
  await cluster.advance('59m');
  expect(attempts).toEqual([0]);
  await cluster.advance('61m');
  expect(attempts).toEqual([0, 1, 2]);
  expect(bodiesOf(await cluster.deadLetters('popped'))).toEqual(['bad']);
});

test('the invisible time of an HTTP consumer passes', async () => {
  await post('http/messages', 'work');
  expect(await receive('http', 'web')).toEqual(['work']);
  await cluster.advance('59m');
  expect(await receive('http', 'web')).toEqual([]);
  await cluster.advance('1m');
  expect(await receive('http', 'web')).toEqual(['work']);
});

test('the clock waits for a worker that receives by HTTP, and is in the middle of a message', async () => {
  const polled = post('worked/groups/worker/receive?invisibleMs=30000');
  // The poll must be at the broker before the send.
  await sleep(500);
  await cluster.advance(0);
  await post('worked/messages', 'job');
  const receiptHandles = (await polled).messages.map(({ receiptHandle }) => receiptHandle);
  const advanced = cluster.advance('1m');
  await sleep(500);
  await post('worked/groups/worker/ack', JSON.stringify({ receiptHandles }));
  await advanced;
  expect([receiptHandles.length, await receive('worked', 'worker')]).toEqual([1, []]);
});

test('a long poll outlives the skip, and gets the ordered message whose lock has ended', async () => {
  await post('keyed/messages?messageGroup=a', 'first');
  expect(await receive('keyed', 'ordered')).toEqual(['first']);
  await cluster.advance('30m');
  const polled = post('keyed/groups/ordered/receive?waitMs=20000');
  await cluster.advance('29m');
  expect(await Promise.race([polled, sleep(0, 'waiting')])).toBe('waiting');
  const advanced = cluster.advance('1m');
  const { messages } = await polled;
  expect(messages).toMatchObject([{ body: 'first' }]);
  const receiptHandles = messages.map(({ receiptHandle }) => receiptHandle);
  await post('keyed/groups/ordered/ack', JSON.stringify({ receiptHandles }));
  await advanced;
});

test('a handler that never ends holds the clock only for a while, and its message comes again', async () => {
  await using own = await startTestCluster({
    topics: { chats: { messageType: 'Lite' } },
    groups: { gateways: { lite: { topic: 'chats' } } },
    handlerWaitMs: 100,
  });
  const client = { nameServers: own.nameServers, log };
  let attempts = 0;
  const ended = Promise.withResolvers<void>();
  await using sender = Producer.start(client);
  await using consumer = await LiteConsumer.start({
    ...client,
    group: 'gateways',
    topic: 'chats',
    invisibleMs: HOUR,
    onMessage: () => (++attempts === 1 ? ended.promise : undefined),
  });
  await consumer.subscribe('chat-7');
  await sender.send({ topic: 'chats', liteTopic: 'chat-7', body: 'hello' });
  await expect.poll(() => attempts).toBe(1);
  await own.advance('61m');
  ended.resolve();
  await expect.poll(() => attempts).toBe(2);
});

test("a gRPC client's delivery time counts from its own clock, and its handles expire", async () => {
  const logger = { ...log, debug: () => undefined };
  const options = { endpoints: cluster.endpoints, namespace: '', logger };
  const sender = new grpc.Producer(options);
  const consumer = new grpc.SimpleConsumer({
    ...options,
    consumerGroup: 'simple',
    subscriptions: new Map([['later', '*']]),
    awaitDuration: 5000,
  });
  await Promise.all([sender.startup(), consumer.startup()]);
  await using running = new AsyncDisposableStack();
  running.defer(async () => void (await Promise.all([sender.shutdown(), consumer.shutdown()])));
  const deliveryTimestamp = new Date(Date.now() + 30 * MINUTE);
  await sender.send({ topic: 'later', body: Buffer.from('gRPC'), deliveryTimestamp });
  await post(`later/messages?deliveryTimeMs=${Date.now() + 40 * MINUTE}`, 'HTTP time');
  await post(`later/messages?delayMs=${50 * MINUTE}`, 'HTTP delay');
  await cluster.advance('29m');
  expect(await visibleIn('later')).toEqual([]);
  await cluster.advance('1m');
  const [message] = await consumer.receive(1, MINUTE);
  expect(message?.body.toString()).toBe('gRPC');

  await cluster.advance('9m');
  await expect(consumer.ack(message as grpc.MessageView)).rejects.toThrow(/expired/);
  expect(await visibleIn('later')).toEqual(['gRPC']);
  await cluster.advance('10m');
  expect(await visibleIn('later')).toEqual(['gRPC', 'HTTP time']);
  await cluster.advance('1m');
  expect(await visibleIn('later')).toEqual(['gRPC', 'HTTP time', 'HTTP delay']);
});

test('the clock waits for a gRPC consumer that has started, and does not receive yet', async () => {
  await using own = await startTestCluster({
    topics: ['pushed'],
    groups: { pushed: { retry: { maxTimes: 2 } } },
    // The consumer's shutdown waits for its long poll.
    proxy: {
      grpcClientConsumerMinLongPollingTimeoutMillis: 1000,
      grpcClientConsumerMaxLongPollingTimeoutMillis: 1000,
    },
  });
  await using sender = Producer.start({ nameServers: own.nameServers });
  const attempts: unknown[] = [];
  const consumer = new grpc.PushConsumer({
    endpoints: own.endpoints,
    namespace: '',
    logger: { ...log, debug: () => undefined },
    consumerGroup: 'pushed',
    subscriptions: new Map([['pushed', '*']]),
    messageListener: {
      consume: ({ deliveryAttempt }) => {
        attempts.push(deliveryAttempt);
        return Promise.resolve(grpc.ConsumeResult.FAILURE);
      },
    },
  });
  await consumer.startup();
  await using running = new AsyncDisposableStack();
  running.defer(() => consumer.shutdown());
  await sender.send({ topic: 'pushed', body: 'bad' });
  await own.advance('1h');
  expect(attempts).toEqual([1, 2, 3]);
  expect(bodiesOf(await own.deadLetters('pushed'))).toEqual(['bad']);
});

test('an open transaction is checked', async () => {
  const answers = ['unknown', 'commit'] as const;
  let checks = 0;
  await using transactions = await TransactionProducer.start({
    nameServers,
    group: 'shop',
    topics: ['paid'],
    checker: async () => {
      await sleep(50);
      return answers[checks++] ?? 'rollback';
    },
  });
  await transactions.send({ topic: 'paid', body: 'order' }, () => 'unknown');
  expect(await visibleIn('paid')).toEqual([]);
  await cluster.advance('2m');
  expect([checks, await visibleIn('paid')]).toEqual([2, ['order']]);
});

test('an ordered consumer keeps its connection, its membership and its locks', async () => {
  const got: string[] = [];
  const errors: unknown[] = [];
  await using _consumer = await Consumer.start({
    nameServers,
    group: 'locked',
    subscriptions: { locked: '*' },
    onMessage: ({ body }) => void got.push(body.toString()),
    onError: (error) => void errors.push(error),
  });
  await using admin = Admin.start({ nameServers });
  for (const body of ['before', 'after']) {
    await producer.send({ topic: 'locked', messageGroup: 'a', body });
    await cluster.advance('24h');
  }
  expect([got, errors]).toEqual([['before', 'after'], []]);
  expect(await admin.findRoute('locked')).toBeDefined();
});

test("a start at a time of the client's clock finds the messages that were sent since then", async () => {
  await producer.send({ topic: 'places', body: 'old' });
  await cluster.advance('1h');
  const startFrom = new Date();
  await producer.send({ topic: 'places', body: 'new' });
  await cluster.advance('1h');
  const got: string[] = [];
  const onMessage = ({ body }: { body: Buffer }) => void got.push(body.toString());
  const common = { nameServers, startFrom, onMessage };
  await using _reader = await Reader.start({ ...common, topic: 'places' });
  await using _consumer = await Consumer.start({
    ...common,
    group: 'since',
    subscriptions: { places: '*' },
  });
  await expect.poll(() => got.length).toBeGreaterThanOrEqual(2);
  await cluster.advance(0);
  expect(got).toEqual(['new', 'new']);
});

test('messages age by the skipped time', async () => {
  await producer.send({ topic: 'brief', body: 'news' });
  await cluster.advance('59m');
  expect(await visibleIn('brief')).toEqual(['news']);
  await cluster.advance('2m');
  await expect.poll(() => visibleIn('brief')).toEqual([]);
});

test.each([1970, 2101])('clients work with fake timers, and a date in %i', async (year) => {
  vi.useFakeTimers({ now: Date.UTC(year, 0) });
  const body = String(year);
  const got: string[] = [];
  await using sender = Producer.start({ nameServers });
  await using _consumer = await PopConsumer.start({
    nameServers,
    group: 'faked',
    startFrom: 'first',
    subscriptions: { faked: '*' },
    onMessage: (message) => void got.push(message.body.toString()),
  });
  await sender.send({ topic: 'faked', body, deliverAt: Date.now() + HOUR });
  vi.advanceTimersByTime(59 * MINUTE);
  await cluster.advance('59m');
  expect(got).toEqual([]);
  await cluster.advance('1m');
  expect(got).toEqual([body]);
});

/** The minutes of some delay levels. */
const LEVELS = new Map([5, 6, 7, 9, 14].map((level) => [level - 4, level]));

test('after any sends and skips, exactly the due messages are visible, in the order of their times', async () => {
  const kinds = fc.constantFrom('delayMs', 'deliverAt', 'delayLevel', 'advance');
  const steps = fc.array(fc.tuple(kinds, fc.constantFrom(...LEVELS.keys())), {
    minLength: 8,
    maxLength: 20,
  });
  const dueOf = new Map<string, number>();
  let now = 0;
  const property = fc.asyncProperty(steps, async (all) => {
    for (const [kind, minutes] of [...all, ['advance', 10] as const]) {
      if (kind !== 'advance') {
        const body = String(dueOf.size);
        dueOf.set(body, now + minutes);
        const delayMs = minutes * MINUTE;
        const delay = { delayMs, deliverAt: Date.now() + delayMs, delayLevel: LEVELS.get(minutes) };
        await producer.send({ topic: 'mixed', body, [kind]: delay[kind] });
        continue;
      }
      await cluster.advance(minutes * MINUTE);
      now += minutes;
      const due = [...dueOf.values()].filter((time) => time <= now).toSorted((a, b) => a - b);
      expect((await visibleIn('mixed')).map((body) => dueOf.get(body))).toEqual(due);
    }
  });
  await fc.assert(property, {
    numRuns: byLevel({ quick: 4, gate: 4, search: 50 }),
    endOnFailure: true,
  });
});
