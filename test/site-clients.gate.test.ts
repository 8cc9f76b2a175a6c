/** Clients go on through changes of the primary, whichever site's name servers or proxies they use. */

import { expect, test } from 'vitest';
import { applyPromotion, previewPromotion, switchOver } from '../admin/mod.ts';
import { Consumer, Producer } from '../client/mod.ts';
import { subscriptionGroupConfig } from '../protocol/bodies/mod.ts';
import { sleep } from '../runtime/mod.ts';
import { serversOf } from './cluster/running-cluster.ts';
import { ADMIN } from './cluster/spec.ts';
import { signedMetadata } from './fakes/closed-cluster.ts';
import type { SitePair } from './fakes/site-pair.ts';
import { type PairOptions, startSites } from './fakes/site-pair.ts';
import { GrpcClient } from './simulation/clients/grpc-client.ts';
import * as grpc from './simulation/clusters/proxied-cluster.ts';

const topic = grpc.TOPIC.name;

async function runPair(
  options: PairOptions,
  body: (pair: SitePair, wait: (ms: number) => Promise<void>) => Promise<void>,
): Promise<void> {
  const pair = await startSites(options);
  const wait = (ms: number) => sleep(pair.runtime.clock, ms);
  pair.addProxy('east');
  pair.addProxy('west');
  const created = pair.connect('east').admin.putTopic({
    topic,
    cluster: 'DefaultCluster',
    attributes: { 'message.type': 'MIXED' },
  });
  await pair.simulation.settle(created.then(() => wait(1000)).then(() => body(pair, wait)));
}

test('no send fails in a switchover, and consumers get all in order, also after a promotion', () =>
  runPair({}, async (pair, wait) => {
    const entries = ['names0:9876', 'west-names0:9876', 'east-proxy:8080', 'west-proxy:8080'];
    const producers = entries.map((nameServers) => Producer.start(pair.asAdmin, { nameServers }));
    const received = entries.map((): string[] => []);
    for (const [at, nameServers] of entries.entries()) {
      await Consumer.start(pair.asAdmin, {
        nameServers,
        group: `group-${at}`,
        subscriptions: { [topic]: '*' },
        startFrom: 'first',
        onMessage: ({ body }) => void received[at]?.push(body.toString()),
      });
    }
    const stored: string[] = [];
    const queue = { topic, brokerName: 'a', queueId: 0 };
    const sendSome = async (round: string): Promise<void> => {
      const sending = producers.map(async (producer, at) => {
        for (let count = 0; count < 5; count++, await wait(50)) {
          const body = `${round} ${at} ${count}`;
          stored[(await producer.send({ topic, body }, { queue })).queueOffset] = body;
        }
      });
      await Promise.all(sending);
      await wait(1500);
      expect(received).toEqual(entries.map(() => stored));
    };
    await sendSome('before');
    await Promise.all([sendSome('switchover'), switchOver(pair.connect('west'))]);
    pair.server('west-a').kill();
    const east = pair.connect('east');
    await applyPromotion(east, await previewPromotion(east));
    await wait(21_000);
    await sendSome('promoted');
  }));

test.each(['east', 'west'])(
  'a gRPC client of the %s keeps its receipts, its order and its transaction',
  (site) =>
    runPair({ isClosed: true }, async (pair) => {
      const group = { groupName: grpc.GROUP.name, consumeMessageOrderly: true };
      const body = subscriptionGroupConfig.encode({
        ...subscriptionGroupConfig.fallback(),
        ...group,
      });
      await pair.clientOf('east-a').ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, body.toString());
      const client = await GrpcClient.connect(
        pair.runtime,
        { host: `${site}-proxy`, port: 8081 },
        'c',
      );
      client.metadata = signedMetadata(pair.runtime, ADMIN);
      const inOrder = (id: string) => grpc.send(client, grpc.message(id, { messageGroup: 'one' }));
      await inOrder('first');
      const held = await grpc.receive(client, { invisibleDuration: 60_000 });
      expect(grpc.deliveries(held)).toEqual(['first#1']);
      const { entries } = await grpc.send(client, grpc.message('half', { messageType: 4 }));
      await switchOver(pair.connect('west'));
      expect(grpc.codeOf(await inOrder('second'))).toBe('OK');
      expect(await grpc.receive(client)).toEqual([]);
      await switchOver(pair.connect('east'));
      expect(await grpc.ack(client, held)).toBe('OK');
      const next = await grpc.receive(client);
      expect(grpc.deliveries(next)).toEqual(['second#1']);
      await grpc.ack(client, next);
      await sleep(pair.runtime.clock, 1000);
      await switchOver(pair.connect('west'));
      const ending = { ...entries[0], topic: grpc.TOPIC, resolution: 1 };
      expect(grpc.codeOf(await client.call('EndTransaction', ending))).toBe('OK');
      expect(grpc.deliveries(await grpc.receive(client))).toEqual(['half#1']);
    }),
);

test('groups that are at different sites share their users, and a standby takes none', () =>
  runPair({ isClosed: true, groups: ['a', 'b'] }, async (pair, wait) => {
    const { direct } = pair.connect('east');
    await direct.site.stepDown('east-b:10911', 0);
    await wait(1500);
    const create = (at: string) =>
      direct.createUser(`${at}:10911`, at, { password: 'long-password' });
    await expect(create('east-b')).rejects.toThrow('this site is a standby');
    await create('east-a');
    await create('west-b');
    await wait(3000);
    for (const { name: broker } of serversOf(pair, 'broker')) {
      const answer = await pair.clientOf(broker).ask('AUTH_LIST_USER', {});
      expect(new Set(String(answer?.body).match(/\w+st-\w/g))).toEqual(
        new Set(['east-a', 'west-b']),
      );
    }
  }));
