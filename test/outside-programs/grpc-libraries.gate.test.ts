/** What the gRPC libraries for C++ and C# do in their own way, or cannot do without. */

import { createHmac, hash } from 'node:crypto';
import { deflateSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { ADMIN } from '../cluster/spec.ts';
import { signedMetadata, withClosedCluster } from '../fakes/closed-cluster.ts';
import {
  ack,
  codeOf,
  deliveries,
  GROUP,
  message,
  receive,
  send,
  TOPIC,
  withProxiedCluster,
} from '../simulation/clusters/proxied-cluster.ts';
import { RemotingProgram } from './remoting-program.ts';

const CLIENT_TYPE = { PRODUCER: 1, PUSH_CONSUMER: 2 };
const ENCODING = { IDENTITY: 1, GZIP: 2 };
const MESSAGE_TYPE = { TRANSACTION: 4 };
const ENDPOINTS = { scheme: 1, addresses: [{ host: 'proxy0', port: 8081 }] };
const PRODUCER = { clientType: CLIENT_TYPE.PRODUCER, publishing: { topics: [TOPIC] } };

test('both sign in capitals: C++ with a region after the user, C# with the user alone', () =>
  withClosedCluster({}, async (cluster) => {
    const client = await cluster.grpcClient(undefined);
    const time = signedMetadata(cluster.plain, ADMIN)['x-mq-date-time'] ?? '';
    const beat = async (credential: string, password: string): Promise<string> => {
      const signature = createHmac('sha1', password).update(time).digest('hex').toUpperCase();
      client.metadata = {
        'x-mq-namespace': '',
        'x-mq-date-time': time,
        authorization: `MQv2-HMAC-SHA1 Credential=${credential}, SignedHeaders=x-mq-date-time, Signature=${signature}`,
      };
      return codeOf(await client.call('Heartbeat', { clientType: CLIENT_TYPE.PRODUCER }));
    };
    const credentials = [`${ADMIN.accessKey}/cn-hangzhou/RocketMQ`, ADMIN.accessKey];
    for (const one of credentials) expect(await beat(one, ADMIN.secretKey)).toBe('OK');
    for (const one of credentials) expect(await beat(one, 'wrong')).toBe('UNAUTHORIZED');
  }));

describe('C++', () => {
  test('a push consumer names an invisible time and no wait, and its messages are renewed', () =>
    withProxiedCluster({}, async (cluster, client) => {
      const subscription = { group: GROUP, subscriptions: [{ topic: TOPIC }] };
      const beat = { clientType: CLIENT_TYPE.PUSH_CONSUMER, group: GROUP };
      client.open('Telemetry', { settings: { ...beat, subscription } });
      const asPush = { autoRenew: true, invisibleDuration: 30_000, longPollingTimeout: undefined };
      const waiting = receive(client, { ...asPush, attemptId: 'first' });
      await cluster.sleep(10_000);
      await send(client, message('a'));
      const messages = await waiting;
      expect(deliveries(messages)).toEqual(['a#1']);
      for (let count = 0; count < 5; count++) {
        await client.call('Heartbeat', beat);
        expect(await receive(client, { ...asPush, attemptId: `next-${count}` })).toEqual([]);
      }
      expect(await ack(client, messages)).toBe('OK');
    }));

  test('the delivery attempt of a delayed message, which holds a part of its time, is ignored', () =>
    withProxiedCluster({}, async (cluster, client) => {
      const deliveryTimestamp = cluster.runtime.clock.wallMs() + 3000;
      await send(client, message('a', { deliveryTimestamp, deliveryAttempt: 1_234_567_890 }));
      expect(deliveries(await receive(client))).toEqual(['a#1']);
    }));

  test('a body in zlib that is labelled gzip arrives plain, with its MD5 in capitals', () =>
    withProxiedCluster({}, async (_, client) => {
      const body = Buffer.alloc(10_000, 'x');
      const labelled = message('a', { bodyEncoding: ENCODING.GZIP });
      await send(client, { ...labelled, body: deflateSync(body) });
      const bodyDigest = { checksum: hash('md5', body).toUpperCase() };
      expect(await receive(client)).toMatchObject([
        { body, systemProperties: { bodyEncoding: ENCODING.IDENTITY, bodyDigest } },
      ]);
    }));
});

describe('C#', () => {
  test('a route has no unspecified type or permission, for which the library throws', () =>
    withProxiedCluster({}, async (cluster, client) => {
      await cluster.putTopic('untyped', 'UNSPECIFIED');
      for (const topic of [TOPIC, { name: 'untyped' }]) {
        const { messageQueues } = await client.call('QueryRoute', { topic, endpoints: ENDPOINTS });
        expect(messageQueues.length).toBeGreaterThan(0);
        for (const { acceptMessageTypes, broker, permission } of messageQueues) {
          expect([permission, ...acceptMessageTypes]).not.toContain(0);
          expect(broker.endpoints).toEqual(ENDPOINTS);
        }
      }
    }));

  test('a producer gets an exponential back-off with both times, even if they are 0', () => {
    const proxySettings = ['Initial', 'Max'].map((it) => `grpcClientProducerBackoff${it}Millis=0`);
    return withProxiedCluster({ proxySettings }, async (cluster, client) => {
      const { responses } = client.open('Telemetry', { settings: PRODUCER });
      await cluster.sleep(500);
      const backoff = responses[0]?.settings?.backoffPolicy.exponentialBackoff;
      expect(backoff).toMatchObject({ initial: 0, max: 0 });
    });
  });

  test('each message has a time of birth that a DateTime can hold', () =>
    withProxiedCluster({}, async (cluster, client) => {
      const producer = new RemotingProgram(cluster, 479);
      for (const g of [0, '1800000000000000000']) await producer.send('orders', 'a', {}, { g });
      const times = (await receive(client)).map((one) => one.systemProperties.bornTimestamp);
      expect(times).toHaveLength(2);
      expect(times[0]).toBe(0);
      expect(times[1]).toBeLessThan(Date.UTC(10_000, 0));
    }));

  test('a telemetry stream with the longest timeout stays open for checks of transactions', () =>
    withProxiedCluster({}, async (cluster, client) => {
      client.metadata = { 'grpc-timeout': '99999999S' };
      const { responses } = client.open('Telemetry', { settings: PRODUCER });
      client.metadata = {};
      await send(client, message('a', { messageType: MESSAGE_TYPE.TRANSACTION }));
      await cluster.sleep(70_000);
      expect(
        responses[1]?.recoverOrphanedTransactionCommand?.message.systemProperties,
      ).toMatchObject({ messageId: 'a', bodyDigest: { checksum: hash('md5', 'a').toUpperCase() } });
    }));

  test('a push consumer works without a telemetry stream, which it never opens again', () =>
    withProxiedCluster({}, async (_, client) => {
      const beat = { clientType: CLIENT_TYPE.PUSH_CONSUMER, group: GROUP };
      expect(codeOf(await client.call('Heartbeat', beat))).toBe('OK');
      await send(client, message('a'));
      const messages = await receive(client, { autoRenew: true, invisibleDuration: undefined });
      expect(deliveries(messages)).toEqual(['a#1']);
      expect(await ack(client, messages)).toBe('OK');
    }));
});
