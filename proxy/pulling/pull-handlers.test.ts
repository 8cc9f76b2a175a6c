/** What a gRPC consumer that keeps its own offsets can rely on. */
import { expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import { StaticTopic } from '../../test/fakes/static-topic.ts';
import { GrpcClient, type RequestOf } from '../../test/simulation/clients/grpc-client.ts';
import type { ProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import {
  codeOf,
  GROUP,
  message,
  pull,
  receive,
  send,
  TOPIC,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import { CLIENT_TYPE, FILTER_TYPE, OFFSET_POLICY } from '../api/messages.ts';

const messageQueue = { topic: TOPIC, id: 1, broker: { name: 'broker-0' } };
const queue = { topic: TOPIC.name, brokerName: 'broker-0', queueId: 1 };
const own = { group: GROUP, messageQueue };
const endpoints = { addresses: [{ host: 'proxy' }] };

/** `STATUS body@offset … next offset`. */
async function pulled(client: GrpcClient, request: RequestOf<'PullMessage'> = {}): Promise<string> {
  const { code, messages, nextOffset } = await pull(client, { messageQueue, ...request });
  const shown = messages.map(
    ({ body, systemProperties }) =>
      `${body.toString().slice(0, 9)}@${systemProperties.queueOffset}`,
  );
  return [code, ...shown, nextOffset].join(' ').trim();
}

/** Each letter is a message, and its tag. */
async function sendLetters(cluster: ProxiedCluster, letters: string): Promise<void> {
  const producer = cluster.producer();
  for (const body of letters) {
    await producer.send(
      { topic: TOPIC.name, body, tags: body, properties: { letter: body } },
      { queue },
    );
  }
}

test('a pull reads from its offset, says where to go on, and commits nothing', () =>
  withProxiedCluster({}, async (cluster, client) => {
    expect(await pulled(client)).toBe('MESSAGE_NOT_FOUND 0');
    await sendLetters(cluster, 'abc');
    expect(await pulled(client, { batchSize: 2 })).toBe('OK a@0 b@1 2');
    expect(await pulled(client, { offset: 1 })).toBe('OK b@1 c@2 3');
    expect(await pulled(client, { offset: 3 })).toBe('MESSAGE_NOT_FOUND 3');
    expect(await pulled(client, { offset: 9 })).toBe('ILLEGAL_OFFSET 3');
    expect(codeOf(await client.call('GetOffset', own))).toBe('OFFSET_NOT_FOUND');
  }));

test.each([
  { type: FILTER_TYPE.TAG, expression: 'x || y' },
  { type: FILTER_TYPE.SQL, expression: "letter = 'y'" },
])(
  'a pull waits for a message that matches $expression, and passes the others',
  (filterExpression) =>
    withProxiedCluster(
      { brokerSettings: ['enablePropertyFilter=true'] },
      async (cluster, client) => {
        const waiting = { filterExpression, longPollingTimeout: 8000 };
        await sendLetters(cluster, 'a');
        const answer = pulled(client, waiting);
        await cluster.sleep(1000);
        await sendLetters(cluster, 'by');
        const startMs = cluster.simulation.nowMs;
        expect(await answer).toBe('OK y@2 3');
        expect(cluster.simulation.nowMs - startMs).toBeLessThan(500);
        await sendLetters(cluster, 'c');
        expect(await pulled(client, { ...waiting, offset: 3 })).toBe('MESSAGE_NOT_FOUND 4');
        expect(Math.floor((cluster.simulation.nowMs - startMs) / 1000)).toBe(8);
      },
    ),
);

test('a long poll ends before the deadline of its call', () =>
  withProxiedCluster({}, async (_, client) => {
    const request = { ...own, batchSize: 1, longPollingTimeout: 20_000 };
    expect(codeOf(await client.call('PullMessage', request))).toBe('MESSAGE_NOT_FOUND');
  }));

test('a batch that is stored as one record is read message by message', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const topic = { name: 'batches' };
    await cluster.admin.putTopic({ topic: topic.name, attributes: { 'queue.type': 'BatchCQ' } });
    await cluster.sleep(500);
    const inBatches = { messageQueue: { ...messageQueue, topic } };
    expect(await client.call('QueryOffset', inBatches)).toMatchObject({ offset: 0 });
    const batch = Array.from('abcab', (body) => ({ topic: topic.name, body, tags: body }));
    await cluster.producer().sendBatch(batch, { queue: { ...queue, topic: topic.name } });
    expect(await pulled(client, { ...inBatches, offset: 1, batchSize: 2 })).toBe('OK b@1 c@2 3');
    expect(await pulled(client, { ...inBatches, filterExpression: { expression: 'a' } })).toBe(
      'OK a@0 a@3 5',
    );
    const { status } = await client.call('ReceiveMessage', {
      ...inBatches,
      group: GROUP,
      batchSize: 1,
      invisibleDuration: 10_000,
    });
    expect(status.message).toContain(
      'can only be pulled; use a pull consumer, or the gRPC call PullMessage',
    );
  }));

test('an answer ends early when its bodies are large', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const producer = cluster.producer();
    for (const letter of 'abc') {
      await producer.send({ topic: TOPIC.name, body: letter.repeat(600_000) }, { queue });
    }
    expect(await pulled(client)).toBe('OK aaaaaaaaa@0 bbbbbbbbb@1 2');
  }));

test('a committed offset is that of the group on the broker, until an operator resets it', () =>
  withProxiedCluster({}, async (cluster, client) => {
    await sendLetters(cluster, 'abc');
    expect(codeOf(await client.call('UpdateOffset', { ...own, offset: 2 }))).toBe('OK');
    expect(await (await cluster.connect('other', 1)).call('GetOffset', own)).toMatchObject({
      offset: 2,
    });
    await cluster.remoting.request('broker-0:10911', brokerRequests.INVOKE_BROKER_TO_RESET_OFFSET, {
      header: {
        topic: TOPIC.name,
        group: GROUP.name,
        timestamp: 0,
        isForce: true,
        queueId: 1,
        offset: 1,
      },
    });
    expect(codeOf(await client.call('UpdateOffset', { ...own, offset: 3 }))).toBe('ILLEGAL_OFFSET');
    expect(await pulled(client, { offset: 3 })).toBe('ILLEGAL_OFFSET 1');
    expect(await pulled(client, { offset: 1 })).toBe('OK b@1 c@2 3');
    expect(codeOf(await client.call('UpdateOffset', { ...own, offset: 3 }))).toBe('OK');
  }));

test('the beginning, the end and a time are found', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const find = async (queryOffsetPolicy: number, timestamp?: number) =>
      (await client.call('QueryOffset', { messageQueue, queryOffsetPolicy, timestamp })).offset;
    await sendLetters(cluster, 'ab');
    await cluster.sleep(1000);
    const between = cluster.runtime.clock.wallMs();
    await sendLetters(cluster, 'c');
    expect(await find(OFFSET_POLICY.BEGINNING)).toBe(0);
    expect(await find(OFFSET_POLICY.TIMESTAMP, between)).toBe(2);
    expect(await find(OFFSET_POLICY.END)).toBe(3);
  }));

test.each([
  ['PullMessage', { offset: -1 }, 'ILLEGAL_OFFSET'],
  ['PullMessage', { offset: 2 ** 60 }, 'ILLEGAL_OFFSET'],
  ['PullMessage', { batchSize: 0 }, 'BAD_REQUEST'],
  ['PullMessage', { longPollingTimeout: -1 }, 'ILLEGAL_POLLING_TIME'],
  ['PullMessage', { filterExpression: { expression: '||' } }, 'ILLEGAL_FILTER_EXPRESSION'],
  ['PullMessage', { group: { name: '' } }, 'ILLEGAL_CONSUMER_GROUP'],
  ['UpdateOffset', { offset: -1 }, 'ILLEGAL_OFFSET'],
  ['GetOffset', { messageQueue: { ...messageQueue, topic: { name: 'none' } } }, 'TOPIC_NOT_FOUND'],
  ['QueryOffset', { messageQueue: { ...messageQueue, id: 99 } }, 'BAD_REQUEST'],
  ['QueryOffset', { messageQueue: { ...messageQueue, id: -1 } }, 'BAD_REQUEST'],
  ['QueryOffset', { messageQueue: { topic: TOPIC } }, 'BAD_REQUEST'],
  [
    'QueryOffset',
    { messageQueue: { topic: TOPIC, broker: { name: 'gone' } } },
    'INTERNAL_SERVER_ERROR',
  ],
  ['QueryOffset', { queryOffsetPolicy: OFFSET_POLICY.TIMESTAMP }, 'BAD_REQUEST'],
  ['QueryOffset', { queryOffsetPolicy: 3 }, 'BAD_REQUEST'],
] as const)('%s with %j is refused with %s', (name, fields, code) =>
  withProxiedCluster({}, async (_, client) => {
    expect(codeOf(await client.call(name, { ...own, batchSize: 1, ...fields }))).toBe(code);
  }),
);

test('the queue of a static topic keeps its name, its messages and its offsets when it moves', async () => {
  const settings = { proxy: ['enableTopicMessageTypeCheck=false'] };
  const topic = await StaticTopic.start(['a', 'b'], { proxies: 1, settings });
  const { runtime, simulation } = topic.cluster;
  await topic.create('b', 'a');
  await simulation.run(2000);
  const client = await simulation.settle(
    GrpcClient.connect(runtime, { host: 'proxy0', port: 8081 }, 'c'),
  );
  const sendToBoth = async (id: string) => {
    for (const _ of [0, 1]) {
      expect(codeOf(await simulation.settle(send(client, message(id))))).toBe('OK');
    }
  };
  const { messageQueues } = await simulation.settle(
    client.call('QueryRoute', { topic: TOPIC, endpoints }),
  );
  expect(messageQueues).toMatchObject(
    [0, 1].map((id) => ({ id, broker: { name: '__syslo__global__' } })),
  );
  const moving = { group: GROUP, messageQueue: messageQueues[1] };
  await sendToBoth('old');
  await simulation.settle(client.call('UpdateOffset', { ...moving, offset: 1 }));
  await topic.move(1, 'b');
  await simulation.run(2000);
  await simulation.settle(
    (async () => {
      expect(await pulled(client, moving)).toBe('OK old@0 1');
      expect(await client.call('GetOffset', moving)).toMatchObject({ offset: 1 });
    })(),
  );
  await sendToBoth('new');
  await simulation.settle(
    (async () => {
      expect(await pulled(client, { ...moving, offset: 1 })).toBe('OK new@10001 10002');
      const end = { ...moving, queryOffsetPolicy: OFFSET_POLICY.END };
      expect(await client.call('QueryOffset', end)).toMatchObject({ offset: 10_002 });
      // A receive reads the physical queues of any broker, also those that a queue has left.
      const bodies: string[] = [];
      for (let count = 0; count < 10; count++) {
        const request = { ...moving, group: { name: 'popping' }, invisibleDuration: 999_000 };
        bodies.push(...(await receive(client, request)).map(({ body }) => body.toString()));
      }
      expect(bodies.sort()).toEqual(['new', 'new', 'old', 'old']);
    })(),
    100_000,
  );
  const pop = {
    consumerGroup: 'g',
    topic: TOPIC.name,
    maxMsgNums: 1,
    invisibleTime: 1,
    pollTime: 0,
    initMode: 0,
  };
  for (const fields of [{ queueId: 0 }, { queueId: -1, order: true }]) {
    expect((await topic.ask('b', 'POP_MESSAGE', { ...pop, ...fields })).remark).toContain(
      'a pop must be for all queues',
    );
  }
});

test('a pull consumer may report its settings', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const settings = { clientType: CLIENT_TYPE.PULL_CONSUMER, subscription: { group: GROUP } };
    const { responses } = client.open('Telemetry', { settings });
    await cluster.sleep(500);
    expect(codeOf(responses[0])).toBe('OK');
  }));
