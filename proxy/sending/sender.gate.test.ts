/** What the proxy does and says when the fate of a send is unknown. */
import { expect, test } from 'vitest';
import type { GrpcClient } from '../../test/simulation/clients/grpc-client.ts';
import type { ProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import {
  codeOf,
  message,
  send,
  TOPIC,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import type { Host } from '../../test/simulation/host.ts';

const ids = Array.from({ length: 32 }, (_, index) => `payment-${index}!`);
const SLOW_DISK = { syncUsMin: 600_000, syncUsMax: 600_000 };

function logOf(host: Host): Buffer {
  const files = host.filesIn('/').filter((path) => path.includes('/commitlog/'));
  return Buffer.concat(files.map((path) => host.readFile(path)));
}

/** The ids of the messages that are in the logs of several brokers. */
function storedTwice(brokers: readonly Host[]): string[] {
  const logs = brokers.map(logOf);
  return ids.filter((id) => logs.every((log) => log.includes(id)));
}

async function sendAll(client: GrpcClient, more: object = {}): Promise<Set<string>> {
  const responses = await Promise.all(ids.map((id) => send(client, { ...message(id), ...more })));
  return new Set(responses.map(codeOf));
}

async function makeIdempotent(cluster: ProxiedCluster): Promise<void> {
  const attributes = { 'message.idempotent': 'true' };
  await cluster.admin.putTopic({ topic: TOPIC.name, cluster: 'DefaultCluster', attributes });
  await cluster.sleep(30_000);
}

test.each(['topic', 'message'])(
  'with an idempotent %s, no repeat goes to another group after a broker died with the message',
  (who) =>
    withProxiedCluster(
      { brokers: 2, brokerSettings: ['flushDiskType=SYNC_FLUSH'] },
      async (cluster, client) => {
        const dying = cluster.brokers[1] as Host;
        if (who === 'topic') await makeIdempotent(cluster);
        const userProperties = who === 'message' ? [{ key: '__IDEMPOTENT', value: 'true' }] : [];
        Object.assign(dying.diskFaults, SLOW_DISK);
        const sending = sendAll(client, { userProperties });
        await cluster.sleep(200);
        dying.kill();
        expect(await sending).toEqual(new Set(['OK', 'INTERNAL_SERVER_ERROR']));
        // Now the client repeats them.
        await sendAll(client, { userProperties });
        expect(storedTwice(cluster.brokers)).toEqual([]);
        Object.assign(dying.diskFaults, { syncUsMin: 100, syncUsMax: 100 });
        dying.restart();
        await cluster.sleep(2000);
        expect(await sendAll(client, { userProperties })).toEqual(new Set(['OK']));
      },
    ),
);

test.each(['stays away', 'comes back'])(
  'the proxy stores an ordinary message once, if the broker that died with it %s',
  (end) =>
    withProxiedCluster(
      { brokers: 2, brokerSettings: ['flushDiskType=SYNC_FLUSH'] },
      async (cluster, client) => {
        const dying = cluster.brokers[1] as Host;
        Object.assign(dying.diskFaults, SLOW_DISK);
        const sending = sendAll(client);
        await cluster.sleep(200);
        dying.kill();
        Object.assign(dying.diskFaults, { syncUsMin: 100, syncUsMax: 100 });
        if (end === 'comes back') dying.restart();
        const failures = end === 'comes back' ? [] : ['INTERNAL_SERVER_ERROR'];
        expect(await sending).toEqual(new Set(['OK', ...failures]));
        const logs = Buffer.concat(cluster.brokers.map(logOf)).toString('latin1');
        // Each id is in its record twice: as the key and as the body.
        expect(new Set(ids.map((id) => logs.split(id).length - 1))).toEqual(new Set([2]));
      },
    ),
);

test.each([
  ['brokers', 'names0:9876'],
  ['a proxy', 'proxy0:8080'],
])(
  'an idempotent topic also keeps the repeats of our ordinary producer in one group, with %s',
  (_, at) =>
    withProxiedCluster(
      { brokers: 2, brokerSettings: ['flushDiskType=SYNC_FLUSH'] },
      async (cluster) => {
        const dying = cluster.brokers[1] as Host;
        await makeIdempotent(cluster);
        await using producer = cluster.producer(at);
        Object.assign(dying.diskFaults, SLOW_DISK);
        const sending = Promise.allSettled(
          ids.map((body) => producer.send({ topic: TOPIC.name, body })),
        );
        await cluster.sleep(200);
        dying.kill();
        Object.assign(dying.diskFaults, { syncUsMin: 100, syncUsMax: 100 });
        dying.restart();
        expect(new Set((await sending).map(({ status }) => status))).toEqual(
          new Set(['fulfilled']),
        );
        expect(storedTwice(cluster.brokers)).toEqual([]);
      },
    ),
);

test('a repeat of an idempotent message reaches the same group through another proxy', () =>
  withProxiedCluster({ brokers: 2 }, async (cluster, client) => {
    await makeIdempotent(cluster);
    await sendAll(client);
    const other = await cluster.connect('other', 1);
    for (const id of ids.toSorted()) expect(codeOf(await send(other, message(id)))).toBe('OK');
    expect(storedTwice(cluster.brokers)).toEqual([]);
  }));

test('gRPC, HTTP and remoting clients learn whether a failed send may be stored', () =>
  withProxiedCluster(
    {
      brokerSettings: ['flushDiskType=SYNC_FLUSH', 'syncFlushTimeout=100'],
      proxySettings: ['httpEnabled=true'],
    },
    async (cluster, client) => {
      const broker = cluster.brokers[0] as Host;
      const api = await cluster.connectHttp();
      await using producer = cluster.producer('proxy0:8080');
      const sendInAllWays = async () => [
        (await send(client, message('a'))).status.message.split('; ').at(-1),
        (await api.call('send', { body: 'b' })).json<{ fate?: string }>().fate,
        await producer
          .send({ topic: TOPIC.name, body: 'c' })
          .catch((error: Error) => error.name === 'UnconfirmedSend'),
      ];
      Object.assign(broker.diskFaults, SLOW_DISK);
      expect(await sendInAllWays()).toEqual(['the message may be stored', 'unknown', true]);
      broker.kill();
      await cluster.sleep(100);
      expect(await sendInAllWays()).toEqual(['the message is not stored', 'notStored', false]);
    },
  ));
