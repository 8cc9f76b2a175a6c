import * as api from '@opentelemetry/api';
import { expect, test } from 'vitest';
import { withMessages } from '../../test/fakes/client/topic-t.ts';
import { keptTracing } from '../../test/fakes/client/tracing.ts';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { PopConsumer, Producer, TransactionProducer } from '../mod.ts';

const { CLIENT, CONSUMER, PRODUCER } = api.SpanKind;
const { ERROR } = api.SpanStatusCode;

test('one trace leads from the send through a retry to the acknowledgement', () =>
  withClientWorld([], async ({ asAdmin, cluster, runtime }) => {
    const { currentId, spans, tracing } = keptTracing();
    const common = { ...asAdmin, tracing, group: 'g' };
    await using producer = await TransactionProducer.start(runtime, {
      ...common,
      topics: ['orders'],
      checker: () => 'unknown',
    });
    await producer.send({ topic: 'orders', body: 'x' }, () => 'commit');
    const current: unknown[] = [];
    await using _consumer = await PopConsumer.start(runtime, {
      ...common,
      subscriptions: { orders: '*' },
      startFrom: 'first',
      retryDelayMs: 100,
      onMessage: async ({ reconsumeTimes }) => {
        await cluster.sleep(10);
        current.push(currentId());
        if (reconsumeTimes === 0) throw new Error('not now');
      },
    });
    await cluster.sleep(2000);
    const [send, ...rest] = spans;
    expect(spans.map(({ kind, name, status }) => [name, kind, status])).toEqual([
      ['send orders', PRODUCER, undefined],
      ['process orders', CONSUMER, ERROR],
      ['nack orders', CLIENT, undefined],
      ['process orders', CONSUMER, undefined],
      ['ack orders', CLIENT, undefined],
    ]);
    const attributes = {
      'messaging.system': 'rocketmq',
      'messaging.consumer.group.name': 'g',
      'messaging.message.id': send?.attributes['messaging.message.id'],
    };
    const child = { traceId: send?.traceId, parentId: send?.id, isEnded: true, attributes };
    expect(rest).toMatchObject([child, child, child, child]);
    expect(current).toEqual([rest[0]?.id, rest[2]?.id]);
  }));

test("a message's own context stays, a loop has spans, and a failed send is marked", () =>
  withMessages([], async ({ consume, nameServers, runtime }) => {
    const { spans, tracing } = keptTracing();
    await using producer = Producer.start(runtime, { nameServers, tracing });
    const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
    await producer.send({ topic: 'T', body: 'x', properties: { traceparent } });
    await expect(producer.send({ topic: 'T', body: '' })).rejects.toThrow('body');
    await using consumer = await consume({ tracing });
    for await (const message of consumer) {
      consumer.ack(message);
      break;
    }
    expect(spans).toMatchObject([
      { name: 'send T', isEnded: true },
      { status: ERROR, attributes: { 'error.type': 'IllegalMessage' }, isEnded: true },
      { name: 'process T', parentId: 'b'.repeat(16), isEnded: true },
    ]);
  }));

test('the module itself fits, and changes no message while no SDK is registered', () =>
  withMessages([], async ({ consume, nameServers, pass, runtime }) => {
    await using producer = Producer.start(runtime, { nameServers, tracing: api });
    await producer.send({ topic: 'T', body: 'x' });
    const seen: boolean[] = [];
    await using _consumer = await consume({
      tracing: api,
      onMessage: ({ properties }) => void seen.push(properties.has('traceparent')),
    });
    await pass(500);
    expect(seen).toEqual([false]);
  }));
