/** The spans and metrics of servers, as a collector gets them. */

import { equal } from 'node:assert/strict';
import { expect, test } from 'vitest';
import { applyResend, connect, previewResend } from '../admin/mod.ts';
import { brokerRequests, encodeBatch, formatProperty } from '../protocol/mod.ts';
import { encodeRejection } from './opentelemetry/otlp.ts';
import type { GrpcClient } from './simulation/clients/grpc-client.ts';
import { SimulatedCollector, traceParentOf } from './simulation/clusters/collector.ts';
import type { ProxiedCluster } from './simulation/clusters/proxied-cluster.ts';
import {
  ack,
  GROUP,
  message,
  pull,
  receive,
  send,
  TOPIC,
  withProxiedCluster,
} from './simulation/clusters/proxied-cluster.ts';
import { SimulatedCluster } from './simulation/clusters/simulated-cluster.ts';
import { usedHeapBytes } from './used-memory.ts';

const BROKER = 'broker-0:10911';
const parent = (number: number) => formatProperty('traceparent', traceParentOf(number));

class World {
  readonly cluster: ProxiedCluster;
  readonly client: GrpcClient;
  readonly collector: SimulatedCollector;

  constructor(cluster: ProxiedCluster, client: GrpcClient) {
    this.cluster = cluster;
    this.client = client;
    this.collector = new SimulatedCollector(cluster.simulation.host('collector'));
  }

  static run(settings: string[], body: (world: World) => Promise<void>, ofBroker: string[] = []) {
    const shared = ['tracingTarget=http://collector:4317', ...settings];
    const options = {
      proxySettings: [...shared, 'httpEnabled=true'],
      // Spans that wait for one sync of the disk end in no fixed order.
      brokerSettings: [...shared, 'flushDiskType=ASYNC_FLUSH', ...ofBroker],
    };
    return withProxiedCluster(options, (cluster, client) => body(new World(cluster, client)));
  }

  /** The spans of a trace so far. All are children of the sender's span. */
  async spansOf(number: number) {
    await this.cluster.sleep(1500);
    const [, traceId, spanId] = traceParentOf(number).split('-');
    const spans = this.collector.spans.filter((span) => span.traceId === traceId);
    for (const { parentId } of spans) equal(parentId, spanId);
    return spans;
  }

  async namesOf(number: number, service = 'gantry-broker'): Promise<string[]> {
    const spans = await this.spansOf(number);
    return spans.filter((span) => span.service === service).map(({ name }) => name);
  }

  call(name: keyof typeof brokerRequests, given: object, body: Buffer | string = '') {
    const fields = Object.fromEntries(Object.entries(given).map(([key, it]) => [key, String(it)]));
    const request = { code: brokerRequests[name].code, fields, body: Buffer.from(body) };
    return this.cluster.remoting.call(BROKER, request);
  }

  send(properties: string, more: object = {}, body: Buffer | string = 'body') {
    const usual = { a: 'senders', b: TOPIC.name, c: 'TBW102', d: 1, e: 0, f: 0, g: 0, h: 0 };
    const name = 'm' in more ? 'SEND_BATCH_MESSAGE' : 'SEND_MESSAGE_V2';
    return this.call(name, { ...usual, i: properties, ...more }, body);
  }

  /** Returns the log offset of the first message. */
  async pull(topic: string, queueOffset = 0): Promise<number> {
    const place = { consumerGroup: GROUP.name, topic, queueId: 0, queueOffset, maxMsgNums: 32 };
    const terms = { sysFlag: 6, subscription: '*', subVersion: 0, commitOffset: 0 };
    const answer = await this.call('PULL_MESSAGE', {
      ...place,
      ...terms,
      suspendTimeoutMillis: 2500,
    });
    return Number(answer.body.readBigInt64BE(28));
  }

  countsOfProxy(): Record<string, unknown> {
    const samples = this.cluster.metric('gantry_proxy_spans_total');
    return Object.fromEntries(samples.map(({ outcome, value }) => [outcome, value]));
  }
}

test('remoting: one trace through a delay, a retry, a dead letter and its resend', () =>
  World.run([], async (world) => {
    await world.send(`${parent(1)}DELAY\u00011\u0002UNIQ_KEY\u0001M1\u0002KEYS\u0001private`);
    const back = { group: GROUP.name, delayLevel: 1, maxReconsumeTimes: 1 };
    await world.call('CONSUMER_SEND_MSG_BACK', { ...back, offset: await world.pull('orders') });
    const offset = await world.pull('%RETRY%billing');
    await world.call('CONSUMER_SEND_MSG_BACK', { ...back, offset });
    const spans = await world.spansOf(1);
    expect(spans.map(({ name }) => name)).toEqual([
      'store orders',
      'release orders',
      'deliver orders',
      'retry %RETRY%billing',
      'release %RETRY%billing',
      'deliver %RETRY%billing',
      'dead letter %DLQ%billing',
    ]);
    expect(spans[0]?.attributes).toEqual({
      'messaging.system': 'rocketmq',
      'messaging.operation.name': 'store',
      'messaging.destination.name': 'orders',
      'messaging.message.id': 'M1',
      'gantry.held_for': 'delay',
      'gantry.retries': 0,
    });
    expect(spans[1]?.attributes['gantry.release.late_ms']).toBeLessThan(200);
    expect(spans[5]?.attributes).toMatchObject({
      'messaging.consumer.group.name': 'billing',
      'messaging.destination.partition.id': '0',
      'gantry.queue_offset': 0,
      'gantry.retries': 1,
    });
    expect(spans[6]?.attributes['messaging.consumer.group.name']).toBe('billing');
    await using connection = connect(world.cluster.runtime, { nameServers: ['names0:9876'] });
    const preview = await previewResend(connection, GROUP.name, {});
    for await (const { outcome } of applyResend(connection, preview)) expect(outcome).toBe('sent');
    expect((await world.namesOf(1)).at(-1)).toBe('store orders');
  }));

test('gRPC: one trace through a delivery time, a retry and a dead letter', () =>
  World.run([], async (world) => {
    const { client, cluster } = world;
    await cluster.putGroup({ retryMaxTimes: 1 });
    await receive(client);
    const deliveryTimestamp = cluster.runtime.clock.wallMs() + 3000;
    await send(client, message('M1', { traceContext: traceParentOf(1), deliveryTimestamp }));
    const attempts: unknown[] = [];
    for (let count = 0; count < 3; count++) {
      const [received] = await receive(client, { longPollingTimeout: 20_000 });
      attempts.push(received?.systemProperties.deliveryAttempt);
    }
    expect(attempts).toEqual([1, 2, undefined]);
    const again = ['retry %RETRY%billing_orders', 'deliver %RETRY%billing_orders'];
    expect((await world.namesOf(1)).toSorted()).toEqual(
      [
        'store orders',
        'release orders',
        'deliver orders',
        ...again,
        ...again,
        'dead letter %DLQ%billing',
      ].toSorted(),
    );
    expect(await world.namesOf(1, 'gantry-proxy')).toEqual([
      'proxy send orders',
      'proxy receive orders',
      'proxy receive orders',
    ]);
  }));

test('HTTP: a trace passes in both directions, whichever way a client names its context', () =>
  World.run([], async (world) => {
    const api = await world.cluster.connectHttp();
    await api.call('send', { headers: { traceparent: traceParentOf(1) }, body: 'body' });
    await send(world.client, message('M', { traceContext: traceParentOf(2) }));
    await world.cluster.sleep(100);
    const response = await api.call('receive', { query: { max: 2 } });
    const { messages } = response.json<{ messages: { properties: { traceparent?: string } }[] }>();
    const parents = new Set(messages.map(({ properties }) => properties.traceparent));
    expect(parents).toEqual(new Set([1, 2].map((number) => traceParentOf(number))));
    for (const number of [1, 2]) {
      expect(await world.namesOf(number)).toEqual(['store orders', 'deliver orders']);
      const ofProxy = await world.namesOf(number, 'gantry-proxy');
      expect(ofProxy).toEqual(['proxy send orders', 'proxy receive orders']);
    }
  }));

test('a transaction shows its checks and its decision', () =>
  World.run(
    [],
    async (world) => {
      const heartbeat = { clientID: 'a', producerDataSet: [{ groupName: 'senders' }] };
      await world.call('HEART_BEAT', {}, JSON.stringify(heartbeat));
      for (const [number, commitOrRollback] of [8, 12, 0].entries()) {
        const half = `TRAN_MSG\u0001true\u0002PGROUP\u0001senders\u0002${parent(number + 1)}`;
        const { fields } = await world.send(half, {
          f: 4,
          g: world.cluster.runtime.clock.wallMs(),
        });
        if (commitOrRollback === 0) break;
        await world.cluster.sleep(100);
        await world.call('END_TRANSACTION', {
          producerGroup: 'senders',
          tranStateTableOffset: fields['queueOffset'],
          commitLogOffset: Number.parseInt(fields['msgId']?.slice(-16) ?? '', 16),
          commitOrRollback,
        });
      }
      await world.pull('orders');
      await world.cluster.sleep(11_500);
      await world.call('UPDATE_BROKER_CONFIG', {}, 'transactionCheckMax=0');
      await world.cluster.sleep(20_000);
      expect(await world.namesOf(1)).toEqual(['store orders', 'commit orders', 'deliver orders']);
      expect(await world.namesOf(2)).toEqual(['store orders', 'rollback orders']);
      expect(await world.namesOf(3)).toEqual(['store orders', 'check orders', 'give up orders']);
    },
    ['transactionCheckInterval=5000'],
  ));

test.each(['SimpleCQ', 'BatchCQ'])('each message of a batch in a %s has its own trace', (type) =>
  World.run(['tracingExportsKeys=true'], async (world) => {
    const attributes = { 'queue.type': type };
    await world.cluster.admin.putTopic({ topic: 'many', cluster: 'DefaultCluster', attributes });
    const items = [parent(1), '', `${parent(2)}KEYS\u0001a b`].map((properties) => {
      return { flag: 0, body: Buffer.from('body'), properties };
    });
    await world.send('UNIQ_KEY\u0001B', { b: 'many', m: true }, encodeBatch(items));
    await world.pull('many');
    expect(await world.namesOf(1)).toEqual(['store many', 'deliver many']);
    const keys = { 'messaging.rocketmq.message.keys': ['a', 'b'] };
    expect(await world.spansOf(2)).toMatchObject([
      { attributes: { 'gantry.queue_offset': 2, ...keys } },
      { name: 'deliver many' },
    ]);
    expect(world.collector.spans).toHaveLength(4);
  }),
);

test('pulls by gRPC and from light queues are deliveries too', () =>
  World.run(
    [],
    async (world) => {
      await world.send(`${parent(1)}INNER_MULTI_DISPATCH\u0001%LMQ%room`);
      await world.pull('%LMQ%room');
      const messageQueue = { topic: TOPIC, broker: { name: 'broker-0' } };
      await pull(world.client, { messageQueue });
      expect(await world.namesOf(1)).toEqual(['store orders', 'deliver orders', 'deliver orders']);
      expect(await world.namesOf(1, 'gantry-proxy')).toEqual(['proxy receive orders']);
    },
    ['enableLmq=true'],
  ));

test('a controller exports its metrics too', async () => {
  const all = ['metricsExporterType=OTLP_GRPC', 'metricsGrpcExporterTarget=http://collector:4317'];
  const cluster = new SimulatedCluster({
    groups: [],
    nameServers: 0,
    controllers: 1,
    settings: { all },
  });
  const collector = new SimulatedCollector(cluster.simulation.host('collector'));
  cluster.start();
  await cluster.simulation.run(65_000);
  expect(collector.metrics.flat()).toContainEqual(
    expect.objectContaining({
      service: 'gantry-controller',
      name: 'gantry_controller_leader',
      value: 1,
    }),
  );
});

test('brokers and proxies export their metrics, with the counts of spans', () =>
  World.run(
    ['metricsExporterType=OTLP_GRPC', 'metricsGrpcExporterTarget=http://collector:4317'],
    async ({ client, cluster, collector }) => {
      await send(client, message('M', { traceContext: traceParentOf(1) }));
      await cluster.sleep(60_000);
      const counted = collector.metrics
        .flat()
        .filter(({ name, value }) => /spans|messages_in/.test(name) && value > 0);
      expect(counted.map(({ name }) => name).toSorted()).toEqual([
        'gantry_proxy_spans_total',
        'gantry_spans_total',
        'rocketmq_messages_in_total',
      ]);
    },
  ));

test('a refused send has a span with the code, and without the property that the answer quotes', () =>
  World.run(
    [],
    async (world) => {
      const names = ['DELAY', 'TIMER_DELAY_MS', 'INNER_NUM'];
      for (const name of names) {
        const { remark } = await world.send(parent(1) + formatProperty(name, 'private'));
        expect(remark).toContain('private');
      }
      const body = Buffer.alloc(5000);
      await send(world.client, { ...message('M', { traceContext: traceParentOf(2) }), body });
      const spans = [...(await world.spansOf(1)), ...(await world.spansOf(2))];
      expect(spans.length).toBe(names.length + 2);
      for (const { error } of spans) expect(error).toMatch(/^[A-Z_]+$/);
      expect(JSON.stringify(spans)).not.toContain('private');
    },
    ['maxMessageSize=4096'],
  ));

test.each(['true', 'false'])('with tracingExportsKeys=%s, open spans hold no long texts', (flag) =>
  World.run(
    [`tracingExportsKeys=${flag}`],
    async (world) => {
      const sendLong = (number: number) => {
        const long = `${number}`.padEnd(30_000, '.');
        return world.send(parent(number) + formatProperty('KEYS', long));
      };
      await sendLong(1);
      const hour = { syncUsMin: 3.6e9, syncUsMax: 3.6e9 };
      Object.assign(world.cluster.brokers[0]?.diskFaults ?? {}, hour);
      const before = usedHeapBytes();
      for (let number = 2; number < 400; number++) {
        sendLong(number).catch(() => undefined);
        await world.cluster.sleep(1);
      }
      expect(usedHeapBytes() - before).toBeLessThan(400 * 15_000);
    },
    ['flushDiskType=SYNC_FLUSH'],
  ),
);

test('a store span lasts until the answer, and says if the message is not safe in time', () =>
  World.run(
    [],
    async (world) => {
      await world.send('');
      for (const [number, syncMs] of [200, 2000].entries()) {
        Object.assign(world.cluster.brokers[0]?.diskFaults ?? {}, {
          syncUsMin: syncMs * 1000,
          syncUsMax: syncMs * 1000,
        });
        await world.send(parent(number + 1));
      }
      const [[slow], [late]] = [await world.spansOf(1), await world.spansOf(2)];
      expect((slow?.endMs ?? 0) - (slow?.startMs ?? 0)).toBeGreaterThanOrEqual(200);
      expect([slow?.error, late?.error]).toEqual([undefined, 'stored, but not safe in time']);
    },
    ['flushDiskType=SYNC_FLUSH', 'syncFlushTimeout=1000'],
  ));

test('only valid, sampled contexts get spans, though the properties look alike', () =>
  World.run([], async (world) => {
    const texts = [
      ...Array.from({ length: 40 }, (_, at) => traceParentOf(at + 1, at % 10 === 9 ? '03' : '02')),
      traceParentOf(0),
      traceParentOf(50).replace('00', 'ff'),
      traceParentOf(51).replace('33', 'zz'),
      `${traceParentOf(52)}-more`,
      '01',
    ];
    for (const text of texts) await world.send(formatProperty('traceparent', text));
    const other = formatProperty('TRACE_CONTEXT', traceParentOf(61));
    for (const both of [other + parent(60), parent(60) + other]) await world.send(both);
    await world.cluster.sleep(1500);
    const parents = world.collector.spans.map(({ parentId }) => Number.parseInt(parentId, 16));
    expect(parents).toEqual([10, 20, 30, 40, 60, 60]);
  }));

test('proxy and broker choose the same share of the traces', () =>
  World.run(['tracingRatio=0.25'], async (world) => {
    const contexts = Array.from({ length: 16 }, (_, at) => traceParentOf(at * 2 ** 52 + 2 ** 40));
    await send(world.client, ...contexts.map((traceContext) => message('M', { traceContext })));
    await world.cluster.sleep(1500);
    const digits = world.collector.spans.map(({ traceId }) => traceId.charAt(18));
    expect(digits.toSorted().join('')).toBe('ccddeeff');
  }));

test('arriving messages leave half of the limit to their deliveries, and the rest is counted', () =>
  World.run(['tracingSpansPerSecond=10'], async (world) => {
    await receive(world.client);
    const contexts = Array.from({ length: 20 }, (_, at) => traceParentOf(at + 1));
    await send(world.client, ...contexts.map((traceContext) => message('M', { traceContext })));
    expect(await ack(world.client, await receive(world.client))).toBe('OK');
    await world.cluster.sleep(1500);
    const named = Map.groupBy(world.collector.spans, ({ name }) => name);
    expect([named.get('store orders')?.length, named.get('deliver orders')?.length]).toEqual([
      5, 5,
    ]);
    expect(world.countsOfProxy()).toMatchObject({ exported: 10, over_limit: 30 });
  }));

test('a collector that is frozen, absent or refusing costs spans, and no time of a send', () =>
  World.run([], async (world) => {
    const { client, cluster, collector } = world;
    const sendTraced = async (number: number): Promise<void> => {
      const startMs = cluster.simulation.nowMs;
      await send(client, message('M', { traceContext: traceParentOf(number) }));
      expect(cluster.simulation.nowMs - startMs).toBeLessThan(100);
      await cluster.sleep(12_000);
    };
    await sendTraced(1);
    collector.host.pause(11_500);
    await sendTraced(2);
    collector.host.kill();
    await sendTraced(3);
    collector.host.restart();
    await sendTraced(4);
    collector.answer = (call) => {
      const rejection = encodeRejection(1, 'too old');
      call.write(rejection, 0, rejection.length);
      call.end();
      return false;
    };
    await sendTraced(5);
    expect(world.countsOfProxy()).toMatchObject({ exported: 2, failed: 3 });
    expect(await world.namesOf(4)).toEqual(['store orders']);
  }));
