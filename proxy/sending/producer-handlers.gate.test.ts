import { deflateSync } from 'node:zlib';
import { expect, test } from 'vitest';
import {
  codeOf,
  deliveries,
  message,
  receive,
  type SentMessage,
  send,
  TOPIC,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import {
  CLIENT_TYPE,
  ENCODING,
  MESSAGE_TYPE,
  RESOLUTION,
  TRANSACTION_SOURCE,
} from '../api/messages.ts';

const bad = (system: SentMessage['systemProperties']): SentMessage => message('bad', system);
const withProperties = (...pairs: [string, string][]): SentMessage => ({
  ...bad({}),
  userProperties: pairs.map(([key, value]) => ({ key, value })),
});
const half = (id: string): SentMessage => message(id, { messageType: MESSAGE_TYPE.TRANSACTION });

const LARGE_FILES = ['mappedFileSizeCommitLog=16777216', 'maxMessageSize=4194304'];

const refused: readonly (readonly [string, ...SentMessage[]])[] = [
  ['MESSAGE_CORRUPTED'],
  ['MESSAGE_CORRUPTED', message('good'), { ...bad({}), topic: { name: 'other' } }],
  ['MESSAGE_CORRUPTED', message('good'), half('bad')],
  ['ILLEGAL_TOPIC', { ...bad({}), topic: { name: 'a b' } }],
  ['ILLEGAL_TOPIC', { ...bad({}), topic: { name: 'rmq_sys_wheel_timer' } }],
  ['TOPIC_NOT_FOUND', { ...bad({}), topic: { name: 'unknown' } }],
  ['MESSAGE_BODY_EMPTY', message('good'), { ...bad({}), body: undefined }],
  ['MESSAGE_BODY_TOO_LARGE', { ...bad({}), body: Buffer.alloc(20_001) }],
  [
    'MESSAGE_PROPERTIES_TOO_LARGE',
    withProperties(...Array<[string, string]>(129).fill(['a', 'b'])),
  ],
  ['MESSAGE_PROPERTIES_TOO_LARGE', withProperties(['a', 'é'.repeat(8192)])],
  ['MESSAGE_PROPERTIES_TOO_LARGE', bad({ traceContext: 'x'.repeat(40_000) })],
  ['ILLEGAL_MESSAGE_PROPERTY_KEY', withProperties(['POP_CK', 'x'])],
  ['ILLEGAL_MESSAGE_PROPERTY_KEY', withProperties(['a', 'b\u0002DELAY\u00013'])],
  ['BAD_REQUEST', bad({ bornHost: 'b\u0002DELAY\u00013' })],
  ['ILLEGAL_MESSAGE_TAG', bad({ tag: 'a|b' })],
  ['ILLEGAL_MESSAGE_TAG', bad({ tag: ' ' })],
  ['ILLEGAL_MESSAGE_KEY', bad({ keys: ['a', '\n'] })],
  ['ILLEGAL_MESSAGE_ID', bad({ messageId: '' })],
  ['ILLEGAL_MESSAGE_GROUP', bad({ messageGroup: 'é'.repeat(32) })],
  ['ILLEGAL_DELIVERY_TIME', bad({ deliveryTimestamp: 1e14 })],
  ['MESSAGE_PROPERTY_CONFLICT_WITH_TYPE', bad({ messageType: 5 })],
  [
    'BAD_REQUEST',
    bad({ messageType: MESSAGE_TYPE.TRANSACTION, orphanedTransactionRecoveryDuration: 3_601_000 }),
  ],
];

test('a bad message gets its code, and nothing of its request is stored', () =>
  withProxiedCluster({ proxySettings: ['maxMessageSize=20000'] }, async (_, client) => {
    const codes = [];
    for (const [, ...messages] of refused) codes.push(codeOf(await send(client, ...messages)));
    expect(codes).toEqual(refused.map(([code]) => code));
    await send(client, { ...message('largest'), body: Buffer.alloc(20_000) });
    expect(deliveries(await receive(client))).toEqual(['largest#1']);
  }));

test('a topic takes only its type of message, and a changed type applies at once', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const ordered = message('a', { messageGroup: 'g' });
    await cluster.putTopic(TOPIC.name, 'NORMAL');
    expect(codeOf(await send(client, ordered))).toBe('MESSAGE_PROPERTY_CONFLICT_WITH_TYPE');
    await cluster.putTopic(TOPIC.name, 'FIFO');
    expect(codeOf(await send(client, ordered))).toBe('OK');
  }));

test('a batch has one result for each message, and keeps the order of a message group', () =>
  withProxiedCluster({ brokers: 2 }, async (_, client) => {
    const { entries } = await send(
      client,
      ...['a', 'b', 'c'].map((id) => message(id, { messageGroup: 'g' })),
    );
    expect(entries.map(({ messageId, offset }) => `${messageId}${offset}`)).toEqual([
      'a0',
      'b1',
      'c2',
    ]);
  }));

test.each([
  [RESOLUTION.COMMIT, ['a#1']],
  [RESOLUTION.ROLLBACK, []],
])('another proxy can end a transaction with resolution %d', (resolution, expected) =>
  withProxiedCluster({}, async (cluster, client) => {
    const { entries } = await send(client, half('a'));
    expect(await receive(client)).toEqual([]);
    const other = await cluster.connect('client', 1);
    const end = { ...entries[0], topic: TOPIC, resolution };
    expect(codeOf(await other.call('EndTransaction', { ...end, transactionId: 'a' }))).toBe(
      'INVALID_TRANSACTION_ID',
    );
    expect(codeOf(await other.call('EndTransaction', end))).toBe('OK');
    expect(deliveries(await receive(client))).toEqual(expected);
  }),
);

test('a producer on another proxy is asked about the transaction of one that died', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const settings = { clientType: CLIENT_TYPE.PRODUCER, publishing: { topics: [TOPIC] } };
    client.open('Telemetry', { settings });
    await send(client, half('a'));
    client.close();
    const other = await cluster.connect('other', 1);
    const { responses } = other.open('Telemetry', { settings });
    await cluster.sleep(45_000);
    const check = responses[1]?.recoverOrphanedTransactionCommand;
    expect(check?.message).toMatchObject({ topic: TOPIC, systemProperties: { messageId: 'a' } });
    await other.call('EndTransaction', {
      ...check,
      topic: TOPIC,
      resolution: RESOLUTION.COMMIT,
      source: TRANSACTION_SOURCE.SERVER_CHECK,
    });
    expect(deliveries(await receive(other))).toEqual(['a#1']);
  }));

test('a producer that returns is asked at once, and its late commit delivers or fails', () =>
  withProxiedCluster({ brokerSettings: ['transactionCheckMax=1'] }, async (cluster, client) => {
    const [slow, undone] = [await send(client, half('slow')), await send(client, half('undone'))];
    client.close();
    await cluster.sleep(600_000);
    const other = await cluster.connect('other', 1);
    const settings = { clientType: CLIENT_TYPE.PRODUCER, publishing: { topics: [TOPIC] } };
    const { responses } = other.open('Telemetry', { settings });
    const checks = () => responses.flatMap((one) => one.recoverOrphanedTransactionCommand ?? []);
    await cluster.sleep(1000);
    expect(checks()).toHaveLength(2);
    for (const { message: one, transactionId } of checks()) {
      const { messageId } = one.systemProperties;
      const unknown = { messageId, transactionId, source: TRANSACTION_SOURCE.SERVER_CHECK };
      await other.call('EndTransaction', { ...unknown, topic: TOPIC });
    }
    // The answer "unknown" has used up the checks.
    await cluster.sleep(90_000);
    expect(checks()).toHaveLength(2);
    const end = async ({ entries }: typeof slow, resolution: number) =>
      codeOf(await other.call('EndTransaction', { ...entries[0], topic: TOPIC, resolution }));
    expect(await end(undone, RESOLUTION.ROLLBACK)).toBe('OK');
    expect(await end(undone, RESOLUTION.COMMIT)).toBe('BAD_REQUEST');
    expect(await end(slow, RESOLUTION.COMMIT)).toBe('OK');
    expect(deliveries(await receive(other))).toEqual(['slow#1']);
  }));

test('a delayed message arrives at its time, unless it is recalled', () =>
  withProxiedCluster({ brokerSettings: ['recallMessageEnable=true'] }, async (cluster, client) => {
    const deliveryTimestamp = cluster.runtime.clock.wallMs() + 8000;
    const { entries } = await send(
      client,
      ...['recalled', 'kept'].map((id) => message(id, { deliveryTimestamp })),
    );
    expect(await client.call('RecallMessage', { ...entries[0], topic: TOPIC })).toMatchObject({
      messageId: 'recalled',
    });
    expect(codeOf(await client.call('RecallMessage', { topic: TOPIC, recallHandle: '?' }))).toBe(
      'BAD_REQUEST',
    );
    expect(await receive(client)).toEqual([]);
    await cluster.sleep(5000);
    expect(await receive(client)).toMatchObject([
      { systemProperties: { messageId: 'kept', deliveryTimestamp } },
    ]);
  }));

test('sends avoid a dead broker, but its message groups do not move', () =>
  withProxiedCluster({ brokers: 2 }, async (cluster, client) => {
    // This group belongs to the second broker.
    const ordered = message('a', { messageGroup: 'order-2' });
    await send(client, ordered);
    cluster.brokers[1]?.kill();
    for (let count = 0; count < 20; count++) {
      expect(codeOf(await send(client, message('b')))).toBe('OK');
    }
    await cluster.sleep(30_000);
    expect(codeOf(await send(client, ordered))).toBe('INTERNAL_SERVER_ERROR');
    const waiting = send(client, ordered);
    await cluster.sleep(500);
    cluster.brokers[1]?.restart();
    expect((await waiting).entries).toMatchObject([{ offset: 1 }]);
  }));

test('a frozen broker causes flow control and timeouts, and then sends work again', () =>
  withProxiedCluster(
    { proxySettings: ['grpcProducerThreadQueueCapacity=2'] },
    async (cluster, client) => {
      await send(client, message('first'));
      cluster.brokers[0]?.pause(10_000);
      const sends = ['a', 'b', 'c'].map(
        (id) => client.open('SendMessage', { messages: [message(id)] }, 3000).ended,
      );
      // The first two end at their deadline, without a response.
      const results = (await Promise.all(sends)).map((responses) => responses.map(codeOf));
      expect(results).toEqual([[], [], ['TOO_MANY_REQUESTS']]);
      await cluster.sleep(7000);
      expect(codeOf(await send(client, message('last')))).toBe('OK');
    },
  ));

test('a send does not create a deleted topic again', () =>
  withProxiedCluster({}, async (cluster, client) => {
    await send(client, message('a'));
    await cluster.admin.deleteTopic(TOPIC.name);
    expect(codeOf(await send(client, message('b')))).toBe('TOPIC_NOT_FOUND');
  }));

test('sends go on while the name server is away, and after it starts empty', () =>
  withProxiedCluster({}, async (cluster, client) => {
    for (let second = 0; second < 90; second++) {
      expect(codeOf(await send(client, message('a')))).toBe('OK');
      if (second === 0) cluster.server('names0').kill();
      if (second === 35) cluster.server('names0').restart();
      await cluster.sleep(1000);
    }
  }));

test('a check goes to a producer that uses transactions, not to others of a MIXED topic', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const settings = { publishing: { topics: [TOPIC] } };
    for (let count = 0; count < 30; count++) {
      (await cluster.connect(`plain-${count}`)).open('Telemetry', { settings });
    }
    const { responses } = client.open('Telemetry', { settings });
    await send(client, half('a'));
    await cluster.sleep(45_000);
    expect(responses[1]?.recoverOrphanedTransactionCommand).toBeDefined();
  }));

test('sends avoid a frozen broker after a second', () =>
  withProxiedCluster({ brokers: 2 }, async (cluster, client) => {
    const sixteen = Array<SentMessage>(16).fill(message('a'));
    await send(client, ...sixteen);
    cluster.brokers[0]?.pause(60_000);
    void send(client, ...sixteen);
    for (let count = 0; count < 20; count++) {
      await cluster.sleep(1100);
      expect(codeOf(await send(client, ...sixteen))).toBe('OK');
    }
  }));

test('large messages arrive whole, on their own connection unless they have a message group', () =>
  withProxiedCluster({ brokerSettings: LARGE_FILES }, async (cluster, client) => {
    const stored = new Map<string, { body: Buffer; bornHost: string }>();
    await cluster.consumer({
      nameServers: 'names0:9876',
      group: 'readers',
      subscriptions: { [TOPIC.name]: '*' },
      onMessage: (one) => void stored.set(one.body.toString('latin1', 0, 1), one),
    });
    await cluster.sleep(3000);
    const sent = [
      message('s'),
      { ...message('g', { messageGroup: 'one' }), body: Buffer.alloc(1e6, 'g') },
      { ...message('a'), body: Buffer.alloc(1e6, 'a') },
      { ...message('b'), body: Buffer.alloc(1e6, 'b') },
    ];
    await Promise.all(sent.map((one) => send(client, one)));
    await cluster.sleep(3000);
    const [small, grouped, first, second] = sent.map(({ body, systemProperties }) => {
      const one = stored.get(systemProperties?.messageId ?? '');
      expect(body && one?.body.equals(body)).toBe(true);
      return one?.bornHost;
    });
    expect([grouped === small, first === small, first === second]).toEqual([true, false, true]);
  }));

test('a producer that reads slowly is asked about each transaction', () =>
  withProxiedCluster({ brokerSettings: LARGE_FILES }, async (cluster, client) => {
    const settings = { clientType: CLIENT_TYPE.PRODUCER, publishing: { topics: [TOPIC] } };
    const { responses } = client.open('Telemetry', { settings });
    const ids = Array.from({ length: 40 }, (_, at) => `m${at}`);
    for (const id of ids) await send(client, { ...half(id), body: Buffer.alloc(1e6) });
    client.setReading(false);
    await cluster.sleep(45_000);
    client.setReading(true);
    await cluster.sleep(45_000);
    const checks = responses.flatMap((one) => one.recoverOrphanedTransactionCommand ?? []);
    const asked = checks.map(({ message: one }) => one.systemProperties.messageId);
    expect(new Set(asked)).toEqual(new Set(ids));
  }));

test('checks and receives inflate each body that is compressed with zlib', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const settings = { clientType: CLIENT_TYPE.PRODUCER, publishing: { topics: [TOPIC] } };
    const { responses } = client.open('Telemetry', { settings });
    const sizes = [600_000, 600_000, 600_000];
    const body = deflateSync(Buffer.alloc(600_000));
    for (const one of ['a', 'b', 'c'].flatMap((id) => [half(id), message(`plain-${id}`)])) {
      const systemProperties = { ...one.systemProperties, bodyEncoding: ENCODING.GZIP };
      expect(codeOf(await send(client, { ...one, systemProperties, body }))).toBe('OK');
    }
    await cluster.sleep(45_000);
    const checks = responses.flatMap((one) => one.recoverOrphanedTransactionCommand ?? []);
    expect(checks.map((one) => one.message.body.length)).toEqual(sizes);
    expect((await receive(client)).map((one) => one.body.length)).toEqual(sizes);
  }));

test('a body that would not fit into the memory of the proxy is delivered as it is stored', () =>
  withProxiedCluster({ proxyMemoryBytes: 256 * 2 ** 20 }, async (_, client) => {
    const bodies = [4 * 2 ** 20 + 1, 1000].map((bytes) => deflateSync(Buffer.alloc(bytes)));
    for (const [index, body] of bodies.entries()) {
      const one = message(`id-${index}`, { bodyEncoding: ENCODING.GZIP });
      expect(codeOf(await send(client, { ...one, body }))).toBe('OK');
    }
    const sizes = (await receive(client)).map((one) => one.body.length);
    expect(new Set(sizes)).toEqual(new Set([bodies[0]?.length, 1000]));
  }));
