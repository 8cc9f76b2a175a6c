import { expect, test } from 'vitest';
import { WireWriter } from '../protocol/mod.ts';
import {
  codeOf,
  message,
  RECEIVE,
  receive,
  send,
  TOPIC,
  withProxiedCluster,
} from '../test/simulation/clusters/proxied-cluster.ts';
import { type CallName, calls } from './api/calls.ts';
import { RESOLUTION } from './api/messages.ts';
import type { MessageCodec } from './api/protobuf.ts';

test('gRPC works on the remoting port too, and needs a client id', () =>
  withProxiedCluster({}, async (cluster) => {
    expect(codeOf(await send(await cluster.connect('one', 0, 8080), message('a')))).toBe('OK');
    expect(codeOf(await send(await cluster.connect(''), message('a')))).toBe('CLIENT_ID_REQUIRED');
  }));

test.each([
  ['off', 0, 0],
  ['errors', 0, 10],
  ['all', 1, 30],
])(
  'accessLog=%s logs %d of 1 good calls and %d of 30 bad ones; all are counted',
  (mode, good, bad) =>
    withProxiedCluster({ proxySettings: [`accessLog=${mode}`] }, async (cluster, client) => {
      await send(client, message('a'));
      await Promise.all(
        Array.from({ length: 30 }, () => client.call('SendMessage', Buffer.from('{"json":1}'))),
      );
      const { sentences } = cluster.simulation.history;
      expect(['Call served', 'Call failed'].map((one) => sentences.get(one) ?? 0)).toEqual([
        good,
        bad,
      ]);
      expect(cluster.metric('gantry_proxy_calls_total')).toEqual([
        { method: 'SendMessage', code: 'OK', value: 1 },
        { method: 'SendMessage', code: 'BAD_REQUEST', value: 30 },
      ]);
    }),
);

test('a client that ends its telemetry stream still gets its settings', () =>
  withProxiedCluster({}, async (_, client) => {
    const stream = client.open('Telemetry', {
      settings: { subscription: { group: RECEIVE.group } },
    });
    stream.end();
    expect((await stream.ended).map(codeOf)).toEqual(['OK']);
  }));

test('an empty receive waits its whole time', () =>
  withProxiedCluster({}, async ({ simulation }, client) => {
    const startMs = simulation.nowMs;
    await client.open('ReceiveMessage', { ...RECEIVE, longPollingTimeout: 6000 }).ended;
    expect(simulation.nowMs - startMs).toBeGreaterThanOrEqual(6000);
    expect(simulation.nowMs - startMs).toBeLessThan(6050);
  }));

test.each([
  [1, 'invisibleTime is too small'],
  [1e10, 'invisibleTime is too large'],
])('an invisible time of %d ms is refused with the words "%s"', (invisibleDuration, words) =>
  withProxiedCluster({}, async (_, client) => {
    const { status } = await client.call('ReceiveMessage', { ...RECEIVE, invisibleDuration });
    expect(status.message).toContain(words);
  }),
);

test('a stopping proxy finishes sends, and ends long polls and streams', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const poll = client.open('ReceiveMessage', {
      ...RECEIVE,
      filterExpression: { expression: 'none' },
      longPollingTimeout: 20_000,
    });
    const stream = client.open('Telemetry', { settings: { publishing: { topics: [TOPIC] } } });
    await send(client, message('a'));
    await cluster.sleep(100);
    cluster.brokers[0]?.pause(2000);
    const slow = send(client, message('b'));
    await cluster.sleep(100);
    const startMs = cluster.simulation.nowMs;
    await cluster.proxy.close();
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(4000);
    expect([await slow, ...(await poll.ended), ...(await stream.ended)].map(codeOf)).toEqual([
      'OK',
      'MESSAGE_NOT_FOUND',
      'OK',
    ]);
    await expect(cluster.connect('late')).rejects.toMatchObject({ code: 'Refused' });
  }));

test('a stopping proxy waits until a slow client has read its messages', () =>
  withProxiedCluster(
    { brokerSettings: ['mappedFileSizeCommitLog=8388608', 'maxMessageSize=4194304'] },
    async (cluster, client) => {
      const slow = await cluster.connect('slow');
      const received = receive(slow);
      await cluster.sleep(500);
      slow.setReading(false);
      await send(client, { ...message('large'), body: Buffer.alloc(500_000) });
      await cluster.sleep(100);
      const startMs = cluster.simulation.nowMs;
      cluster.runtime.clock.after(8000, () => slow.setReading(true));
      await cluster.proxy.close();
      expect(cluster.simulation.nowMs - startMs).toBeGreaterThanOrEqual(8000);
      expect(await received).toHaveLength(1);
    },
  ));

test('a proxy is ready once it has reached a name server', () =>
  withProxiedCluster({}, async (cluster) => {
    cluster.server('names0').kill();
    cluster.server('proxy0').kill();
    cluster.server('proxy0').restart();
    await cluster.sleep(2000);
    expect(cluster.proxy.ready()).toBe(false);
    cluster.server('names0').restart();
    await cluster.sleep(2000);
    expect(cluster.proxy.ready()).toBe(true);
  }));

test.each([1, 2, 3])(
  'every damaged request, and every request of another call, gets a status (seed %d)',
  (seed) =>
    withProxiedCluster({ seed }, async (cluster, client) => {
      const { prng } = cluster.simulation;
      const deliveryTimestamp = cluster.runtime.clock.wallMs() + 9000;
      const messages = [
        message('a', { tag: 't', keys: ['k'], bornTimestamp: 1e12, deliveryTimestamp }),
      ];
      await send(client, message('b'));
      const delivered = {
        ...(await receive(client, { invisibleDuration: 600_000 }))[0]?.systemProperties,
      };
      // The fields of all requests: each codec takes those that it knows.
      const valid = {
        ...RECEIVE,
        ...(await send(client, ...messages)).entries[0],
        receiptHandle: delivered.receiptHandle,
        topic: TOPIC,
        messages,
        entries: [delivered],
        transactionId: '0:0:broker-0',
        resolution: RESOLUTION.COMMIT,
        endpoints: { addresses: [{ host: 'h', port: 1 }] },
      };
      const names = (Object.keys(calls) as CallName[]).filter((name) => name !== 'Telemetry');
      const anyName = () => names[prng.below(names.length)] as CallName;
      const writer = new WireWriter();
      const answers = Array.from({ length: 1500 }, () => {
        const name = anyName();
        (calls[prng.below(5) === 0 ? anyName() : name].request as MessageCodec<object>).encode(
          writer,
          valid,
        );
        const bytes = Buffer.from(writer.buffer.subarray(0, writer.at));
        bytes[prng.below(bytes.length)] =
          prng.below(2) === 0 ? 0x30 + prng.below(10) : prng.below(256);
        return client.call(name, bytes);
      });
      const codes = new Set((await Promise.all(answers)).map(codeOf));
      expect(codes).not.toContain('0');
      expect(codes.size).toBeGreaterThan(10);
      expect(codeOf(await send(client, message('c')))).toBe('OK');
    }),
);
