/** What our producer promises, and what it cannot promise, with the Java broker. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Admin, Producer, UnconfirmedSend } from '../../client/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { runMqadmin, startJavaBroker, startJavaNameServer } from '../processes/java.ts';
import { LosingRelay } from '../processes/losing-relay.ts';
import { Scratch } from '../processes/scratch.ts';

const nameServers = '127.0.84.2:9876';
const address = '127.0.84.1:10911';
const POLLING = { timeout: 60_000, interval: 200 };
const patient = { nameServers, requestTimeoutMs: 20_000, sendTimeoutMs: 30_000 };

const open = new AsyncDisposableStack();
let admin: Admin;
let folder: string;

beforeAll(async () => {
  folder = open.use(new Scratch()).path;
  open.use(await startJavaNameServer(nameServers, `${folder}/names`));
  // By default, a cold broker refuses sends that have waited for 200 ms.
  const options = { brokerFastFailureEnable: false };
  const place = { address, folder: `${folder}/broker`, nameServer: nameServers, options };
  open.use(await startJavaBroker(place));
  admin = open.use(Admin.start(patient));
}, 300_000);

afterAll(() => open.disposeAsync());

async function create(topic: string): Promise<string> {
  await admin.putTopic({ topic, broker: address, readQueues: 1, writeQueues: 1 });
  await expect.poll(() => admin.findRoute(topic), POLLING).toBeDefined();
  return topic;
}

const countIn = async (topic: string) => (await admin.topicStatus(topic))[0]?.offsetMax;

test('a burst waits for room, and close waits for the burst', async () => {
  const topic = await create('burst');
  const producer = Producer.start(patient);
  const sends = Array.from({ length: 30_000 }, (_, at) => producer.send({ topic, body: `${at}` }));
  const all = Promise.all(sends);
  await producer.close();
  expect(new Set((await all).map(({ queueOffset }) => queueOffset)).size).toBe(30_000);
  await expect.poll(() => countIn(topic), POLLING).toBe(30_000);
});

test('an answer that arrives while the event loop is blocked counts', async () => {
  const topic = await create('blocked');
  await using producer = Producer.start({ ...patient, triesMax: 1 });
  await producer.send({ topic, body: 'first' });
  const sending = producer.send({ topic, body: 'second' }, { timeoutMs: 4000 });
  for (let turn = 0; turn < 2; turn++) await new Promise(setImmediate);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000);
  expect(await sending).toMatchObject({ queueOffset: 1 });
});

test("Java's client reads each compression", async () => {
  const topic = await create('packed');
  const codecs = ['zlib', 'zstd', 'none'] as const;
  const textOf = (name: string): string =>
    Array.from({ length: 9000 }, (_, at) => `${name}${at % 700}-`).join('');
  for (const compression of codecs) {
    await using producer = Producer.start({ ...patient, compression });
    await producer.send({ topic, body: textOf(compression) });
  }
  await expect.poll(() => countIn(topic), POLLING).toBe(codecs.length);
  const output = await runMqadmin(['printMsg', '-t', topic], { folder, nameServer: nameServers });
  expect(codecs.filter((name) => output.includes(textOf(name)))).toEqual(codecs);
});

test('the broker stores a repeat again; with triesMax 1 the send is unconfirmed instead', async () => {
  const relayed = '127.0.84.3';
  await using relay = await LosingRelay.start(`${relayed}:10911`, address);
  const { network, ...rest } = nodeRuntime();
  const viaRelay: typeof network = {
    ...network,
    dial: (to, ...more) =>
      network.dial(to.port === 10_911 ? { ...to, host: relayed } : to, ...more),
  };
  /** Returns the number of stored copies and of unconfirmed sends. */
  const sendSix = async (triesMax: number) => {
    const topic = await create(`tries-${triesMax}`);
    const options = { ...patient, sendTimeoutMs: 8000, triesMax };
    await using producer = Producer.start({ ...rest, network: viaRelay }, options);
    const lostBefore = relay.lost;
    const outcomes: unknown[] = [];
    for (const body of 'abcdef') {
      outcomes.push(await producer.send({ topic, body }).catch((error: unknown) => error));
    }
    const unconfirmed = outcomes.filter((one) => one instanceof UnconfirmedSend).length;
    return { topic, lost: relay.lost - lostBefore, unconfirmed };
  };
  const once = await sendSix(1);
  expect(once).toMatchObject({ lost: 2, unconfirmed: 2 });
  await expect.poll(() => countIn(once.topic), POLLING).toBe(6);
  const repeated = await sendSix(3);
  expect(repeated).toMatchObject({ lost: 2, unconfirmed: 0 });
  await expect.poll(() => countIn(repeated.topic), POLLING).toBe(8);
});
