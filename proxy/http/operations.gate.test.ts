import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ApiClient, ApiRequest } from '../../test/simulation/clients/api-client.ts';
import type { ProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import {
  message,
  type ProxiedOptions,
  receive as receiveByGrpc,
  send,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import { receive as receiveRow } from './receives.ts';

type Received = ReturnType<typeof receiveRow.response.read>['messages'][number];

const PARENT = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
const EVENT = { specversion: '1.0', id: '7', source: '/shop', type: 'paid' };
const IN_HEADERS = Object.fromEntries(
  Object.entries(EVENT).map(([name, value]) => [`ce-${name}`, value]),
);
const STRUCTURED = { 'content-type': 'application/cloudevents+json; charset=utf-8' };

function run(options: ProxiedOptions, body: (it: ProxiedCluster, api: ApiClient) => Promise<void>) {
  return withProxiedCluster({ proxySettings: ['httpEnabled=true'], ...options }, async (cluster) =>
    body(cluster, await cluster.connectHttp()),
  );
}

/** Also checks that the response has only what its description names. */
async function receive(
  api: ApiClient,
  query: object = {},
  more: ApiRequest = {},
): Promise<Received[]> {
  const all = { max: 32, waitMs: 200, invisibleMs: 10_000, ...query };
  const response = await api.call('receive', { query: all, ...more });
  expect(response.outcome).toBe('200');
  receiveRow.response.read(response.json(), '');
  return response.json<{ messages: Received[] }>().messages;
}

async function ack(api: ApiClient, messages: readonly Pick<Received, 'receiptHandle'>[]) {
  const receiptHandles = messages.map(({ receiptHandle }) => receiptHandle);
  return (await api.call('acknowledge', { body: { receiptHandles } })).outcome;
}

const deliveries = (messages: readonly Received[]): string[] =>
  messages.map(({ body, deliveryAttempt }) => `${body}#${deliveryAttempt}`).sort();

test('all fields of a message reach HTTP and gRPC consumers', () =>
  run({}, async (cluster, api) => {
    const properties = { 'Städte & "mehr"': 'Köln=1+1', ['__proto__']: 'x' };
    const query = { tag: 'paid', keys: ['a', 'b'], properties, priority: 3 };
    const headers = { traceparent: PARENT, tracestate: 'a=1' };
    const sent = await api.call('send', { query, headers, body: 'hi' });
    const { messageId } = sent.json<{ messageId: string }>();
    const expected = { ...query, properties: { ...properties, ...headers }, messageId, body: 'hi' };
    expect(await receive(api)).toMatchObject([expected]);
    const [byGrpc] = await receiveByGrpc(await cluster.connect('c'), { group: { name: 'other' } });
    expect(byGrpc?.systemProperties).toMatchObject({ messageId, tag: 'paid', keys: ['a', 'b'] });
    expect(byGrpc?.userProperties).toContainEqual({ key: 'traceparent', value: PARENT });
  }));

test('empty properties reach HTTP and gRPC consumers, also at a retry, and a nameless one is refused', () =>
  run({}, async (cluster, api) => {
    const query = { properties: { note: '', 'a b': '', full: 'x' } };
    await api.call('send', { query, headers: { ...IN_HEADERS, 'ce-reason': '' }, body: 'hi' });
    const expected = [{ properties: { ...query.properties, CE_reason: '' } }];
    expect(await receive(api)).toMatchObject(expected);
    expect(await receive(api, { waitMs: 20_000 })).toMatchObject(expected);
    const [byGrpc] = await receiveByGrpc(await cluster.connect('c'), { group: { name: 'other' } });
    expect(byGrpc?.userProperties).toContainEqual({ key: 'note', value: '' });
    const nameless = await api.call('send', { query: { properties: { '': 'x' } }, body: 'hi' });
    expect(nameless.outcome).toBe('400 ILLEGAL_MESSAGE_PROPERTY_KEY');
  }));

test('any bytes survive, alone and in a batch', () =>
  run({}, async (_, api) => {
    const texts = ['\uFEFFä\n"\\', '\0'].map((text) => Buffer.from(text));
    const samples = await fc.sample(fc.uint8Array({ minLength: 1 }), { seed: 1, numRuns: 8 });
    const bodies = [...texts, ...samples.map((one) => Buffer.from(one)), Buffer.alloc(9000, 0xff)];
    const inBase64 = bodies.map((body) => body.toString('base64'));
    for (const body of bodies) await api.call('send', { body });
    await api.call('sendBatch', {
      body: { messages: inBase64.map((bodyBase64) => ({ bodyBase64 })) },
    });
    const expected = [...inBase64, ...inBase64].sort();
    const mixed = await receive(api);
    const asBase64 = ({ body = '', bodyBase64 }: Received) =>
      bodyBase64 ?? Buffer.from(body).toString('base64');
    expect(mixed.map(asBase64).sort()).toEqual(expected);
    expect(mixed.map(({ body }) => body)).toContain('\uFEFFä\n"\\');
    const uniform = await receive(api, { base64: true }, { group: 'other' });
    expect(uniform.map(({ bodyBase64 = '' }) => bodyBase64).sort()).toEqual(expected);
  }));

test('a trace context in the headers yields to that of a message, and is ignored if it is malformed', () =>
  run({}, async (_, api) => {
    const messages = [{ body: 'a' }, { body: 'b', properties: { traceparent: 'own' } }];
    await api.call('sendBatch', { headers: { traceparent: PARENT }, body: { messages } });
    await api.call('send', { headers: { traceparent: 'x', tracestate: 'a=1' }, body: 'c' });
    const seen = (await receive(api)).map(({ body, properties }) => [body, properties]);
    expect(Object.fromEntries(seen)).toEqual({
      a: { traceparent: PARENT },
      b: { traceparent: 'own' },
      c: {},
    });
  }));

test('both modes of a CloudEvent give the same properties, and keep the bytes', () =>
  run({}, async (_, api) => {
    const whole = `{"data":12345678901234567890,"subject":"ä 5%",${JSON.stringify(EVENT).slice(1)}`;
    const headers = { ...IN_HEADERS, 'ce-subject': '%C3%A4 5%', 'content-type': 'text/plain' };
    await api.call('send', { query: { tag: 'binary' }, headers, body: 'data' });
    await api.call('send', { query: { tag: 'structured' }, headers: STRUCTURED, body: whole });
    await api.call('send', { query: { tag: 'empty' }, headers: IN_HEADERS });
    const common = { CE_specversion: '1.0', CE_id: '7', CE_source: '/shop', CE_type: 'paid' };
    const of = (type: string) => ({ ...common, CE_subject: 'ä 5%', CE_contenttype: type });
    const seen = (await receive(api)).map((one) => [
      one.tag,
      [one.body ?? one.bodyBase64, one.properties],
    ]);
    expect(Object.fromEntries(seen)).toEqual({
      binary: ['data', of('text/plain')],
      structured: [whole, of(STRUCTURED['content-type'])],
      empty: ['AA==', common],
    });
  }));

test('a sender that takes each body for a reply event gets none, and others get the id', () =>
  run({}, async (_, api) => {
    const sendWith = (prefer: string) =>
      api.call('send', { headers: { ...IN_HEADERS, prefer }, body: 'a' });
    for (const prefer of ['reply', 'wait=5, Reply']) {
      const { status, body, headers } = await sendWith(prefer);
      expect([status, body.length, headers['content-type']]).toEqual([202, 0, undefined]);
    }
    expect((await sendWith('no-reply')).json()).toHaveProperty('messageId');
    expect(await receive(api)).toHaveLength(3);
  }));

test('a long poll ends with a delayed message, or else after its time', () =>
  run({}, async ({ runtime: { clock } }, api) => {
    const secondsOf = async (waitMs: number) => {
      const startMs = clock.wallMs();
      const { length } = await receive(api, { waitMs, invisibleMs: 600_000 });
      return [length, Math.round((clock.wallMs() - startMs) / 1000)];
    };
    expect([await secondsOf(0), await secondsOf(2000), await secondsOf(1e6)]).toEqual([
      [0, 0],
      [0, 2],
      [0, 20],
    ]);
    for (const queryOf of [
      () => ({ delayMs: 5000 }),
      () => ({ deliveryTimeMs: clock.wallMs() + 5000 }),
    ]) {
      await api.call('send', { query: queryOf(), body: 'late' });
      const [count, seconds] = await secondsOf(9000);
      expect([count, Math.abs((seconds ?? 0) - 5) <= 1]).toEqual([1, true]);
    }
  }));

test('a message comes again unless it is acknowledged or extended, and ends as a dead letter', () =>
  run({}, async (cluster, api) => {
    await cluster.putGroup({ retryMaxTimes: 1 });
    const messages = ['done', 'slow', 'bad'].map((body) => ({ body }));
    await api.call('sendBatch', { body: { messages } });
    const first = await receive(api);
    const named = (name: string) => first.filter(({ body }) => body === name);
    const other = await cluster.connectHttp(1);
    expect(await ack(other, named('done'))).toBe('200');
    const body = { receiptHandle: named('slow')[0]?.receiptHandle, invisibleMs: 45_000 };
    const extended = (await other.call('extend', { body })).json<Received>();
    expect(deliveries(await receive(api, { waitMs: 20_000 }))).toEqual(['bad#2']);
    expect(await receive(api, { waitMs: 20_000 })).toEqual([]);
    expect(await ack(api, [extended, { receiptHandle: 'wrong' }])).toBe('207');
    await cluster.sleep(30_000);
    expect(await receive(api)).toEqual([]);
    const dead = await receive(api, {}, { topic: '%DLQ%billing', group: 'other' });
    expect(dead).toMatchObject([{ body: 'bad' }]);
  }));

test('a FIFO group gets the next message of a message group only after the one before', () =>
  run({}, async (cluster, api) => {
    await cluster.putGroup({ consumeMessageOrderly: true });
    const messages = ['1', '2', '3'].map((body) => ({ body, messageGroup: 'one' }));
    await api.call('sendBatch', { body: { messages } });
    for (const { body } of messages) {
      const next = await receive(api, { max: 1 });
      expect([next, await receive(api)]).toMatchObject([[{ body, messageGroup: 'one' }], []]);
      await ack(api, next);
    }
  }));

test('filters by tag and by SQL92 apply', () =>
  run({ brokerSettings: ['enablePropertyFilter=true'] }, async (_, api) => {
    const messages = ['a', 'b', 'c'].map((tag) => ({ body: tag, tag, properties: { n: tag } }));
    await api.call('sendBatch', { body: { messages } });
    expect(deliveries(await receive(api, { tags: 'a||c' }))).toEqual(['a#1', 'c#1']);
    expect(deliveries(await receive(api, { sql: "n = 'b'" }, { group: 'other' }))).toEqual(['b#1']);
  }));

test('a receive finds a message on any broker group, also while another is down', () =>
  run({ brokers: 3 }, async (cluster, api) => {
    const other = await cluster.connectHttp();
    for (let count = 0; count < 12; count++) {
      if (count === 6) {
        cluster.brokers[0]?.kill();
        // A send that leaves before the proxy has noticed would wait for that group.
        await cluster.sleep(100);
      }
      const query = { messageId: `m${count}` };
      if (count % 2 === 0) await other.call('send', { query, body: 'a' });
      else void cluster.sleep(1500).then(() => other.call('send', { query, body: 'a' }));
      const messages = await receive(api, { waitMs: count % 2 === 0 ? 0 : 4000 });
      expect([messages, await ack(api, messages)]).toMatchObject([[query], '200']);
    }
    for (const broker of cluster.brokers.slice(1)) broker.kill();
    const { outcome, headers } = await api.call('receive');
    expect([outcome, headers['retry-after']]).toEqual(['503 INTERNAL_SERVER_ERROR', '1']);
  }));

test.each([0, 1])(
  'a long poll whose client hangs up, beside %i others, costs no attempt',
  (others) =>
    run({}, async (cluster, api) => {
      if (others > 0) void (await cluster.connectHttp()).call('receive', { group: 'other' });
      const leaving = await cluster.connectHttp();
      void leaving.call('receive');
      await cluster.sleep(1000);
      leaving.close();
      await cluster.sleep(1000);
      await api.call('send', { body: 'a' });
      await cluster.sleep(1000);
      expect(deliveries(await receive(api, { waitMs: 5000 }))).toEqual(['a#1']);
    }),
);

test('the name of a consumer is its client id', () =>
  run({ proxySettings: ['httpEnabled=true', 'accessLog=all'] }, async ({ simulation }, api) => {
    const lines: string[] = [];
    const add = simulation.history.add.bind(simulation.history);
    simulation.history.add = (line) => (lines.push(line), add(line));
    await receive(api, { consumer: 'by-query' });
    await receive(api, {}, { headers: { 'x-mq-client-id': 'by-header' } });
    await receive(api);
    const ids = lines.flatMap((line) => /http\.receive.*client\W+([a-z@-]+)/.exec(line)?.[1] ?? []);
    expect(ids).toEqual(['by-query', 'by-header', 'http@']);
  }));

test('a stopping proxy ends long polls without messages, and finishes sends', () =>
  run({}, async (cluster, api) => {
    const sender = await cluster.connectHttp();
    await send(await cluster.connect('c'), message('a'));
    await sender.call('send', { body: 'a' });
    const poll = receive(api, { tags: 'none', waitMs: 20_000 });
    await cluster.sleep(100);
    const startMs = cluster.simulation.nowMs;
    const closing = cluster.proxy.close();
    expect([(await sender.call('send', { body: 'b' })).outcome, await poll]).toEqual(['200', []]);
    await closing;
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(2000);
  }));

test('a mistake gets its status, its code and what would be right', () =>
  run({}, async (cluster, api) => {
    await cluster.putTopic('plain', 'NORMAL');
    const batch = (...messages: unknown[]) => ({ body: { messages } });
    const one = (query: object) => ({ query, body: 'a' });
    const mistakes: [Parameters<ApiClient['call']>[0], ApiRequest, string, string][] = [
      ['send', { topic: 'none', body: 'a' }, '404 TOPIC_NOT_FOUND', 'create it first'],
      ['send', { topic: 'a/b', body: 'a' }, '400 ILLEGAL_TOPIC', 'a/b'],
      ['send', {}, '400 MESSAGE_BODY_EMPTY', 'cannot be empty'],
      ['send', one({ tga: 'a' }), '400 BAD_REQUEST', '"tga": expected tag, keys'],
      ['send', one({ tag: ['a', 'b'] }), '400 BAD_REQUEST', 'is a list of 2'],
      ['send', one({ delayMs: '5s' }), '400 BAD_REQUEST', 'delayMs: expected a whole number'],
      ['send', one({ delayMs: 1, deliveryTimeMs: 1 }), '400 BAD_REQUEST', 'not both'],
      ['send', one({ properties: 'a' }), '400 BAD_REQUEST', 'properties[NAME]=VALUE'],
      ['send', one({ properties: { TAGS: 'a' } }), '400 ILLEGAL_MESSAGE_PROPERTY_KEY', 'TAGS'],
      [
        'send',
        { ...one({ delayMs: 9 }), topic: 'plain' },
        '400 MESSAGE_PROPERTY_CONFLICT_WITH_TYPE',
        'DELAY',
      ],
      ['send', { headers: { 'ce-id': '1' } }, '400 BAD_REQUEST', 'specversion'],
      [
        'send',
        { headers: STRUCTURED, body: { ...EVENT, id: '' } },
        '400 BAD_REQUEST',
        'attribute id',
      ],
      [
        'send',
        { headers: { 'content-encoding': 'gzip' } },
        '415 UNSUPPORTED_MEDIA_TYPE',
        'Encoding',
      ],
      ['sendBatch', { body: '{"secret' }, '400 BAD_REQUEST', 'malformed at position 8'],
      ['sendBatch', { body: '['.repeat(300_000) }, '400 BAD_REQUEST', 'at most 200000 values'],
      ['sendBatch', batch(), '400 BAD_REQUEST', 'a list of 1 to 4096'],
      ['sendBatch', batch({ body: {} }), '400 BAD_REQUEST', 'messages[0].body: expected a text'],
      ['sendBatch', batch({ bodyBase64: 'a!' }), '400 BAD_REQUEST', 'expected Base64'],
      ['sendBatch', batch({ body: 'a', bodyBase64: 'YQ==' }), '400 BAD_REQUEST', 'not both'],
      ['receive', { query: { invisibleMs: 1 } }, '400 ILLEGAL_INVISIBLE_TIME', 'expected 10000'],
      ['receive', { query: { base64: 1 } }, '400 BAD_REQUEST', 'true or false'],
      ['receive', { query: { tags: 'a', sql: 'b' } }, '400 BAD_REQUEST', 'not both'],
      ['acknowledge', { body: { receiptHandles: ['a'] } }, '400 INVALID_RECEIPT_HANDLE', '"a"'],
      ['extend', { body: { receiptHandle: 'a' } }, '400 BAD_REQUEST', 'is missing'],
    ];
    for (const [name, request, outcome, words] of mistakes) {
      const response = await api.call(name, request);
      expect([response.outcome, response.json().message]).toEqual([
        outcome,
        expect.stringContaining(words),
      ]);
    }
    expect(await receive(api)).toEqual([]);
  }));
