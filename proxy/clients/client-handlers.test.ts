import { expect, test } from 'vitest';
import {
  consumeResult,
  consumerConnection,
  consumerRunningInfo,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import {
  codeOf,
  GROUP,
  message,
  send,
  TOPIC,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import { CLIENT_TYPE } from '../api/messages.ts';

const BROKER = 'broker-0:10911';
const consumerGroup = GROUP.name;
const settings = {
  clientType: CLIENT_TYPE.PUSH_CONSUMER,
  subscription: {
    group: GROUP,
    subscriptions: [{ topic: TOPIC, expression: { expression: 'a' } }],
  },
  userAgent: { language: 4, version: '5.1.2' },
};

test('a consumer gets the order and the retries of its group', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const exponentialRetryPolicy = { initial: 1500, max: 9000, multiplier: 3 };
    await cluster.putGroup({
      consumeMessageOrderly: true,
      retryMaxTimes: 4,
      groupRetryPolicy: { type: 'EXPONENTIAL', exponentialRetryPolicy },
    });
    expect(codeOf(await client.call('Heartbeat', {}))).toBe('UNRECOGNIZED_CLIENT_TYPE');
    expect(codeOf(await client.call('Heartbeat', settings))).toBe('OK');
    const { responses } = client.open('Telemetry', { settings });
    await cluster.sleep(500);
    expect(responses[0]?.settings).toMatchObject({
      backoffPolicy: { maxAttempts: 5, exponentialBackoff: exponentialRetryPolicy },
      subscription: {
        ...settings.subscription,
        fifo: true,
        receiveBatchSize: 32,
        longPollingTimeout: 20_000,
      },
    });
    expect(codeOf(await client.call('Heartbeat', {}))).toBe('OK');
    expect(cluster.metric('gantry_proxy_clients')).toEqual([
      { protocol: 'grpc', type: 'push_consumer', language: 'go', version: '5.1.2', value: 1 },
    ]);
  }));

test('bad settings end the stream, and so does a group that cannot be read', () =>
  withProxiedCluster({}, async (cluster, client) => {
    expect(codeOf(await client.call('Telemetry', { settings: {} }))).toBe(
      'UNRECOGNIZED_CLIENT_TYPE',
    );
    expect(codeOf(await client.call('Telemetry', { settings: { subscription: {} } }))).toBe(
      'ILLEGAL_CONSUMER_GROUP',
    );
    await send(client, message('a'));
    cluster.brokers[0]?.kill();
    expect(codeOf(await client.call('Telemetry', { settings }))).toBe('INTERNAL_SERVER_ERROR');
    expect(cluster.metric('gantry_proxy_clients')).toEqual([]);
  }));

test('brokers and every proxy know the members on all proxies', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const members = async (address: string) => {
      const { body } = await cluster.remoting.request(
        address,
        brokerRequests.GET_CONSUMER_CONNECTION_LIST,
        { header: { consumerGroup } },
      );
      return consumerConnection
        .decode(body)
        .connectionSet.map(
          ({ clientId, language, version }) => `${clientId} ${language} ${version}`,
        )
        .sort();
    };
    client.open('Telemetry', { settings });
    (await cluster.connect('other', 1)).open('Telemetry', { settings });
    await cluster.sleep(500);
    for (const address of [BROKER, 'proxy0:8080', 'proxy1:8080']) {
      expect(await members(address)).toEqual(['client GO 437', 'other GO 437']);
    }
    client.close();
    await cluster.sleep(500);
    expect(await members(BROKER)).toEqual(['other GO 437']);
  }));

test('a silent client is forgotten', () =>
  withProxiedCluster({ proxySettings: ['channelExpiredTimeout=5000'] }, async (cluster, client) => {
    await client.open('Telemetry', { settings }).ended;
    expect(cluster.simulation.nowMs).toBeLessThan(10_000);
    expect(codeOf(await client.call('Heartbeat', {}))).toBe('UNRECOGNIZED_CLIENT_TYPE');
  }));

test('tools reach a consumer through its broker', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const { remoting } = cluster;
    const stream = client.open('Telemetry', { settings });
    const sent = await cluster.producer().send({
      topic: TOPIC.name,
      body: 'try',
    });
    await cluster.sleep(500);
    const header = {
      consumerGroup,
      clientId: 'client',
      jstackEnable: true,
      msgId: sent.offsetMessageId,
      topic: TOPIC.name,
    };
    const info = remoting.request(BROKER, brokerRequests.GET_CONSUMER_RUNNING_INFO, { header });
    const consumed = remoting.request(BROKER, brokerRequests.CONSUME_MESSAGE_DIRECTLY, { header });
    await cluster.sleep(500);
    const [, print, verify] = stream.responses;
    expect(verify?.verifyMessageCommand?.message.body.toString()).toBe('try');
    stream.write({ status: { code: 60_000 }, verifyMessageResult: verify?.verifyMessageCommand });
    stream.write({
      threadStackTrace: {
        ...print?.printThreadStackTraceCommand,
        threadStackTrace: Buffer.from('main'),
      },
    });
    expect(consumerRunningInfo.decode((await info).body)).toMatchObject({
      jstack: 'main',
      subscriptionSet: [{ subString: 'a' }],
    });
    expect(consumeResult.decode((await consumed).body).consumeResult).toBe('CR_LATER');
  }));

test('a group stays ordered if the only broker that says so dies, and a topic may be missing', () =>
  withProxiedCluster({ brokers: 2 }, async (cluster, client) => {
    const isFifo = async (topic: { name: string }) => {
      const subscription = { group: GROUP, subscriptions: [{ topic }] };
      const { responses } = client.open('Telemetry', { settings: { subscription } });
      await cluster.sleep(2000);
      return responses[0]?.settings?.subscription?.fifo;
    };
    await cluster.putGroup({ consumeMessageOrderly: true }, cluster.brokers.slice(1));
    expect([await isFifo({ name: 'gone' }), await isFifo(TOPIC)]).toEqual([true, true]);
    cluster.brokers[1]?.kill();
    await cluster.sleep(50_000);
    expect(await isFifo(TOPIC)).toBe(true);
  }));

test.each([
  ['1.0.8', { initial: 1_000_000, max: 7_200_000_000, multiplier: 2 }],
  ['1.0.10', undefined],
])('the Node client %s gets the backoff %j', (version, exponentialBackoff) =>
  withProxiedCluster({}, async (cluster, client) => {
    const { responses } = client.open('Telemetry', {
      settings: { ...settings, userAgent: { language: 8, version } },
    });
    await cluster.sleep(200);
    expect(responses[0]?.settings?.backoffPolicy).toMatchObject({
      maxAttempts: 17,
      exponentialBackoff,
    });
  }),
);

test('tools see the properties of a consumer, and those beyond the limits are refused', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const report = async (clientProperties: { key: string; value: string }[]) => {
      const { responses } = client.open('Telemetry', {
        settings: { ...settings, clientProperties },
      });
      await cluster.sleep(500);
      return codeOf(responses[0]);
    };
    const many = (length: number, value: string) =>
      Array.from({ length }, (_, index) => ({ key: `k${index}`, value }));
    for (const wrong of [
      many(33, ''),
      many(1, 'x'.repeat(257)),
      many(16, 'x'.repeat(256)),
      [{ key: '1st', value: '' }],
      [{ key: 'k'.repeat(65), value: '' }],
    ]) {
      expect(await report(wrong)).toBe('INVALID_CLIENT_PROPERTIES');
    }
    expect(await report([...many(31, 'x'), { key: 'app.zone', value: 'north' }])).toBe('OK');
    const { body } = await cluster.remoting.request(
      BROKER,
      brokerRequests.GET_CONSUMER_RUNNING_INFO,
      {
        header: { consumerGroup, clientId: 'client' },
      },
    );
    expect(consumerRunningInfo.decode(body).properties.get('app.zone')).toBe('north');
  }));
