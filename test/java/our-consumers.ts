/** The features of our consumers, for `our-client.test.ts`. They run together, each in its own topic. */
import { expect } from 'vitest';
import {
  type Admin,
  type ClientOptions,
  Consumer,
  type ConsumerOptions,
  LiteConsumer,
  PopConsumer,
  type PopConsumerOptions,
  Producer,
  Reader,
  type ReceivedMessage,
  type TopicRequest,
} from '../../client/mod.ts';
import { keptTracing } from '../fakes/client/tracing.ts';
import type { Running } from '../processes/running.ts';

interface World {
  /** Of the broker. */
  readonly address: string;
  readonly admin: Admin;
  readonly common: ClientOptions;
  readonly producer: Producer;
  /** Starts `OurPartner.java`. */
  readonly startPartner: () => Running;
}

const POLLING = { timeout: 120_000, interval: 200 };
const quiet = { info() {}, warn() {}, error() {}, with: () => quiet };

const textOf = ({ body }: Pick<ReceivedMessage, 'body'>): string => body.toString();

export const features = [
  withJavaClient,
  (world: World) => retriesInOrder(world, 'in-place', Consumer),
  (world: World) => retriesInOrder(world, 'ordered-pop', PopConsumer),
  broadcasts,
  popsInALoop,
];

/** Creates the topic with these messages; returns the options of a group with the same name. */
async function prepare(
  { address, admin, common, producer }: World,
  topic: string,
  bodies: readonly string[] = [],
  more: Partial<TopicRequest> = {},
) {
  await admin.putTopic({ topic, broker: address, readQueues: 1, writeQueues: 1, ...more });
  await expect.poll(() => admin.findRoute(topic), POLLING).toBeDefined();
  for (const body of bodies) await producer.send({ topic, body });
  const subscriptions = { [topic]: '*' };
  return { ...common, log: quiet, group: topic, subscriptions, startFrom: 'first' } as const;
}

async function expectDeadLetter({ admin, common }: World, group: string, body: string) {
  const topic = `%DLQ%${group}`;
  await expect.poll(() => admin.findRoute(topic), POLLING).toBeDefined();
  await using reader = await Reader.start({ ...common, topic, startFrom: 'first' });
  const { value } = await reader.messages({ signal: AbortSignal.timeout(POLLING.timeout) }).next();
  expect(value && textOf(value)).toBe(body);
}

/** Java's orderly consumer waits for our locks and goes on at our offsets. Requests go both ways. */
async function withJavaClient(world: World): Promise<void> {
  const { producer } = world;
  const options = await prepare(world, 'ordered', [], { readQueues: 2, writeQueues: 2 });
  await prepare(world, 'to-java');
  await using replier: Consumer = await Consumer.start({
    ...(await prepare(world, 'to-node')),
    onMessage: (request) => replier.reply(request, { body: `node: ${textOf(request)}` }),
  });
  const sendRound = async (round: number) => {
    for (const queue of await producer.queues('ordered')) {
      await producer.send({ topic: 'ordered', body: `${queue.queueId}-${round}` }, { queue });
    }
  };
  await sendRound(0);
  const [ours, mayEnd] = [[] as string[], Promise.withResolvers<void>()];
  const onMessage = (message: ReceivedMessage) => {
    ours.push(textOf(message));
    return mayEnd.promise;
  };
  await using consumer = await Consumer.start({ ...options, ordered: true, onMessage });
  using _unblock = { [Symbol.dispose]: mayEnd.resolve };
  await expect.poll(() => ours.length, POLLING).toBe(2);

  await using java = world.startPartner();
  await java.seen(/^reply node: hello$/m, POLLING.timeout);
  const reply = await producer.request({ topic: 'to-java', body: 'hi' }, { timeoutMs: 120_000 });
  expect(textOf(reply)).toBe('java: hi');
  const assigned = () => consumer.assigned.filter(({ topic }) => topic === 'ordered');
  await expect.poll(assigned, POLLING).toHaveLength(1);
  const javas = () =>
    Array.from(java.output.matchAll(/^consumed (\S+)$/gm), ([, body = '']) => body);
  expect(javas()).toEqual([]);

  mayEnd.resolve();
  await sendRound(1);
  await expect.poll(() => [ours.length, javas().length], POLLING).toEqual([3, 1]);
  await consumer.close();
  await sendRound(2);
  await expect.poll(() => javas().length, POLLING).toBe(3);
  expect([...ours, ...javas()].toSorted().join(' ')).toBe('0-0 0-1 0-2 1-0 1-1 1-2');
}

async function retriesInOrder(
  world: World,
  topic: string,
  kind: { start(options: ConsumerOptions & PopConsumerOptions): Promise<AsyncDisposable> },
) {
  const seen: string[] = [];
  await using _consumer = await kind.start({
    ...(await prepare(world, topic, ['never', 'a', 'b'])),
    ordered: true,
    batchMessages: 2,
    retriesMax: 1,
    retryDelayMs: 10,
    onMessage: (message: ReceivedMessage) => {
      seen.push(textOf(message));
      if (textOf(message) === 'never') throw new Error('not now');
    },
  });
  await expect.poll(() => seen, POLLING).toEqual(['never', 'never', 'a', 'b']);
  await expectDeadLetter(world, topic, 'never');
}

async function broadcasts(world: World): Promise<void> {
  const options = { ...(await prepare(world, 'all', ['a', 'b'])), assignment: 'all' } as const;
  const offsets = new Map([['all@broker-a:0', 1]]);
  await using fresh = await Consumer.start(options);
  await using resumed = await Consumer.start({ ...options, offsets, label: 'resumed' });
  const firsts: string[] = [];
  for (const consumer of [fresh, resumed]) {
    for await (const message of consumer) {
      firsts.push(textOf(message));
      consumer.ack(message);
      break;
    }
    await consumer.close();
  }
  expect([firsts, [...offsets.values()]]).toEqual([['a', 'b'], [2]]);
}

/** The handles are right if nothing comes again that was extended, renewed or acknowledged. */
async function popsInALoop(world: World): Promise<void> {
  const { spans, tracing } = keptTracing();
  const options = { ...(await prepare(world, 'pop')), tracing };
  await using producer = Producer.start({ ...world.common, sendTimeoutMs: 20_000, tracing });
  await producer.sendBatch(['done', 'held', 'failing'].map((body) => ({ topic: 'pop', body })));
  const invisibleMs = 10_000;
  const terms = { invisibleMs, retryDelayMs: invisibleMs + 2000, retriesMax: 1 };
  await using consumer = await PopConsumer.start({ ...options, ...terms });
  const seen: string[] = [];
  const held: ReceivedMessage[] = [];
  const signal = AbortSignal.timeout(POLLING.timeout);
  for await (const message of consumer.messages({ autoAck: false, signal })) {
    const text = textOf(message);
    seen.push(`${text} ${message.reconsumeTimes}`);
    if (text === 'failing') consumer.retry(message);
    else await consumer.extend(message, invisibleMs);
    if (text === 'done') consumer.ack(message);
    if (text === 'held') held.push(message);
    if (message.reconsumeTimes > 0) break;
  }
  for (const message of held) consumer.ack(message);
  expect(seen).toEqual(['done 0', 'held 0', 'failing 0', 'failing 1']);
  await expectDeadLetter(world, 'pop', 'failing');
  await consumer.close();
  const settled = spans.filter(({ name }) => name === 'ack pop').map(({ status }) => status);
  expect(settled).toEqual([undefined, undefined, undefined]);
  expect(new Set(spans.map(({ traceId }) => traceId)).size).toBe(1);
}

export async function liteFeature(world: World): Promise<void> {
  const topic = 'chats';
  const options = await prepare(world, topic, [], { attributes: { 'message.type': 'LITE' } });
  const attributes = { 'lite.bind.topic': topic, 'lite.sub.model': 'Exclusive' };
  await world.admin.putGroup({ group: topic, attributes });
  const send = async (...bodies: string[]) => {
    for (const body of bodies) await world.producer.send({ topic, liteTopic: body[0], body });
  };
  const [seen, evicted]: [string[], string[]] = [[], []];
  const join = (name: string, liteTopics: readonly string[]) =>
    LiteConsumer.start({
      ...options,
      topic,
      liteTopics,
      batchMessages: 1,
      onEvicted: (liteTopic) => evicted.push(`${name} ${liteTopic}`),
      onMessage: ({ liteTopic, queueOffset }) =>
        void seen.push(`${name} ${liteTopic}${queueOffset}`),
    });
  await using first = await join('first', []);
  await first.subscribe('a');
  await send('b0', 'a0', 'b1', 'a1');
  await expect.poll(() => seen, POLLING).toEqual(['first a0', 'first a1']);
  await first.subscribe('b', { startFrom: 1 });
  await expect.poll(() => seen.slice(2), POLLING).toEqual(['first b1']);
  await using _second = await join('second', ['a']);
  await expect.poll(() => evicted, POLLING).toEqual(['first a']);
  await send('a2');
  await expect.poll(() => seen.slice(3), POLLING).toEqual(['second a2']);
}
