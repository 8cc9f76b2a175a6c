/** Quotas of users and topics, on every way to a broker. */

import { describe, expect, test } from 'vitest';
import { Admin, Consumer } from '../client/mod.ts';
import { RemotingClient } from '../network/remoting/mod.ts';
import type { Quota } from '../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Credentials,
  encodeBatch,
  encodeHandle,
  responseCodes,
} from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import { pullHeader } from './fakes/broker-world.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { codeOf, message, receive, send } from './simulation/clusters/proxied-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

const { SUCCESS, FLOW_CONTROL } = responseCodes;
const SEND = { a: 'shop', b: 'orders', c: 'TBW102', d: '1', e: '0', f: '0', g: '1', h: '0' };
const BODY = Buffer.alloc(100, 'x');
const ITEM = { flag: 0, body: BODY, properties: Buffer.alloc(0) };
const SECONDS = 2;

/** Makes one request, and returns the number of messages that it has moved. */
type Way = (cluster: ClosedCluster, user: Credentials) => Promise<() => Promise<number>>;

const remoting =
  (request: Parameters<ClosedCluster['call']>[1], messages: number, address?: string): Way =>
  (cluster, user) =>
    Promise.resolve(async () => {
      const { code, remark } = await cluster.call(user, request, address);
      if (code === SUCCESS) return messages;
      expect([code, remark]).toEqual([FLOW_CONTROL, expect.stringContaining('has used its quota')]);
      return 0;
    });

const single = { code: 310, fields: SEND, body: BODY };
const sends: Readonly<Record<string, Way>> = {
  'the fast path': remoting(single, 1),
  'the ordinary path': remoting({ ...single, fields: { ...SEND, l: '3' } }, 1),
  batches: remoting({ code: 320, fields: SEND, body: encodeBatch([ITEM, ITEM, ITEM]) }, 3),
  "the proxy's remoting": remoting(single, 1, 'proxy0:8080'),
  async gRPC(cluster, user) {
    const client = await cluster.grpcClient(user);
    return async () => {
      const code = codeOf(await send(client, { ...message('id'), body: BODY }));
      expect(['OK', 'TOO_MANY_REQUESTS']).toContain(code);
      return Number(code === 'OK');
    };
  },
  async HTTP(cluster, user) {
    const client = await cluster.httpClient(user);
    return async () => {
      const { outcome } = await client.call('send', { body: BODY });
      expect(['200', '429 TOO_MANY_REQUESTS']).toContain(outcome);
      return Number(outcome === '200');
    };
  },
};

const { PULL_MESSAGE, PEEK_MESSAGE } = brokerRequests;
const asked = { consumerGroup: 'billing', topic: 'orders', queueId: 0, maxMsgNums: 2 };
const pull = { code: PULL_MESSAGE.code, fields: PULL_MESSAGE.request.encode(pullHeader(asked)) };
const receives: Readonly<Record<string, Way>> = {
  pulls: remoting(pull, 2),
  peeks: remoting({ code: PEEK_MESSAGE.code, fields: PEEK_MESSAGE.request.encode(asked) }, 2),
  "the proxy's remoting": remoting(pull, 2, 'proxy0:8080'),
  async gRPC(cluster, user) {
    const client = await cluster.grpcClient(user);
    return async () => (await receive(client, { batchSize: 2 })).length;
  },
  async HTTP(cluster, user) {
    const client = await cluster.httpClient(user);
    return async () => {
      const response = await client.call('receive', { query: { max: 2, waitMs: 5000 } });
      return response.json<{ messages?: unknown[] }>().messages?.length ?? 0;
    };
  },
};

async function fill(cluster: ClosedCluster): Promise<void> {
  const body = encodeBatch(Array.from({ length: 100 }, () => ITEM));
  for (let batches = 0; batches < 5; batches++) {
    expect((await cluster.call(ADMIN, { code: 320, fields: SEND, body })).code).toBe(SUCCESS);
  }
}

async function setQuota(cluster: ClosedCluster, of: string, quota: Quota): Promise<void> {
  await using admin = Admin.start(cluster.runtimeOf(ADMIN), { nameServers: NAME_SERVER });
  const limits = Object.entries(of === 'topic' ? quota : {});
  const attributes = Object.fromEntries(limits.map(([name, max]) => [`quota.${name}`, `${max}`]));
  await admin.putTopic({ topic: 'orders', readQueues: 1, writeQueues: 1, attributes });
  if (of === 'user') await cluster.users.updateUser(cluster.master, 'shop', { quota });
}

/** The messages of a client that asks every 10 ms. */
async function movedBy(cluster: ClosedCluster, request: () => Promise<number>): Promise<number> {
  const { clock } = cluster.plain;
  let moved = 0;
  for (const endMs = clock.monotonicMs() + SECONDS * 1000; clock.monotonicMs() < endMs;) {
    moved += await request();
    await cluster.sleep(10);
  }
  return moved;
}

/** Ten a second, the credit of one second, and what the last request may overdraw. */
function expectLimited(moved: number): void {
  expect(moved).toBeGreaterThanOrEqual(10 * SECONDS);
  expect(moved).toBeLessThanOrEqual(10 * (SECONDS + 1) + 3);
}

describe.each(['user', 'topic'])('the quota of a %s', (of) => {
  test.each([
    ['sendMessages', sends],
    ['receiveMessages', receives],
  ])('%s holds on every way, until it is removed', (name, ways) =>
    withClosedCluster({}, async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow All *');
      await setQuota(cluster, of, {});
      await fill(cluster);
      for (const way of Object.values(ways)) {
        const request = await way(cluster, shop);
        await setQuota(cluster, of, { [name]: 10 });
        expectLimited(await movedBy(cluster, request));
        await setQuota(cluster, of, { [name]: 0 });
        expect(await movedBy(cluster, request)).toBeGreaterThan(60);
      }
    }),
  );

  test('counts bytes, holds after a failover, and does not limit what is not its own', () =>
    withClosedCluster({}, async (cluster) => {
      const shop = await cluster.addUser('shop', 'Allow All *');
      await setQuota(cluster, of, { sendBytes: 10 * BODY.length, receiveBytes: 1 });
      cluster.masterHost.crash();
      await cluster.sleep(15_000);
      expectLimited(await movedBy(cluster, await remoting(single, 1)(cluster, shop)));
      expect(await movedBy(cluster, await remoting(pull, 2)(cluster, shop))).toBe(2);
      const other =
        of === 'user'
          ? remoting(single, 1)
          : remoting({ ...single, fields: { ...SEND, b: 'bills' } }, 1);
      expect(
        await movedBy(cluster, await other(cluster, of === 'user' ? ADMIN : shop)),
      ).toBeGreaterThan(60);
    }));
});

test('a consumer above its quota gets all messages, only later', () =>
  withClosedCluster({}, async (cluster) => {
    const credentials = await cluster.addUser('shop', 'Allow All *');
    await setQuota(cluster, 'user', { receiveMessages: 50 });
    await fill(cluster);
    let received = 0;
    await using _consumer = await Consumer.start(cluster.runtimeOf(credentials), {
      nameServers: NAME_SERVER,
      group: 'billing',
      subscriptions: { orders: '*' },
      startFrom: 'first',
      onMessage: () => void received++,
    });
    await cluster.sleep(4000);
    expect(received).toBeLessThan(300);
    await cluster.sleep(8000);
    expect(received).toBe(500);
  }));

test('a user has at most its quota of connections to each server, and a stranger uses none', () =>
  withClosedCluster({}, async (cluster) => {
    const shop = await cluster.addUser('shop', 'Allow All *');
    await setQuota(cluster, 'user', { connections: 2 });
    const runtime = cluster.runtimeOf(shop);
    for (const address of [cluster.master, 'proxy0:8080']) {
      await cluster.send({ ...shop, secretKey: 'wrong' }, 'orders', address);
      const clients = Array.from({ length: 3 }, () => new RemotingClient(runtime));
      const codes: number[] = [];
      const ask = async (client?: RemotingClient) =>
        codes.push((await client?.call(address, single, { timeoutMs: 5000 }))?.code ?? -1);
      for (const client of [...clients, clients[0]]) await ask(client);
      await clients[0]?.close();
      await cluster.sleep(200);
      await ask(clients[2]);
      expect(codes).toEqual([SUCCESS, SUCCESS, FLOW_CONTROL, SUCCESS, SUCCESS]);
      await clients[1]?.close();
      await cluster.sleep(200);
    }
    const [first, second] = [await cluster.grpcClient(shop), await cluster.grpcClient(shop)];
    const codes = [
      codeOf(await send(first, message('a'))),
      codeOf(await send(second, message('b'))),
    ];
    first.close();
    await cluster.sleep(200);
    codes.push(codeOf(await send(second, message('c'))));
    expect(codes).toEqual(['OK', 'TOO_MANY_REQUESTS', 'OK']);
  }));

test('a client that opens a connection for each request stays within its quota of connections', () =>
  withClosedCluster({}, async (cluster) => {
    const shop = await cluster.addUser('shop', 'Allow All *');
    await setQuota(cluster, 'user', { connections: 2 });
    const outcomes = new Set<string>();
    for (let count = 0; count < 12; count++) {
      const api = await cluster.httpClient(shop);
      outcomes.add((await api.call('send', { body: 'a' })).outcome);
      api.close();
    }
    expect([...outcomes]).toEqual(['200']);
  }));

test('a refused message uses no quota', () =>
  withClosedCluster({}, async (cluster) => {
    await setQuota(cluster, 'topic', { sendBytes: 1000 });
    const large = await cluster.call(ADMIN, { ...single, body: Buffer.alloc(50_000) });
    const reply = await cluster.call(ADMIN, { ...single, code: 325, body: Buffer.alloc(50_000) });
    const small = await cluster.call(ADMIN, single);
    expect([large, reply, small].map(({ code }) => code === SUCCESS)).toEqual([false, false, true]);
  }));

test('a recall counts as a send', () =>
  withClosedCluster({ brokers: ['recallMessageEnable=true'] }, async (cluster) => {
    const shop = await cluster.addUser('shop', 'Allow All *');
    await setQuota(cluster, 'user', { sendMessages: 1 });
    const timeMs = cluster.plain.clock.wallMs() + 60_000;
    const codes: number[] = [];
    for (const uniqueKey of ['A', 'B']) {
      const recallHandle = encodeHandle({
        topic: 'orders',
        brokerName: 'group',
        timeMs,
        uniqueKey,
      });
      codes.push(
        (await cluster.call(shop, { code: 370, fields: { topic: 'orders', recallHandle } })).code,
      );
    }
    expect(codes).toEqual([SUCCESS, FLOW_CONTROL]);
  }));

test('a wrong quota is refused with what would be right', () =>
  withClosedCluster({}, async (cluster) => {
    await cluster.addUser('shop');
    await expect(setQuota(cluster, 'user', { sendBytes: -1 })).rejects.toThrow('0 for no limit');
    await expect(setQuota(cluster, 'topic', { sendBytes: 0.5 })).rejects.toThrow('a whole number');
  }));
