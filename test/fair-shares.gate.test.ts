/** The rules of fair shares in a simulated cluster, where each request counts as a few microseconds. */

import { expect, test } from 'vitest';
import { brokerRequests, type Credentials } from '../protocol/mod.ts';
import { printPage } from '../runtime/metrics/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';

type Send = (bytes: number) => Promise<boolean>;
type Way = (cluster: ClosedCluster, who: Credentials) => Send | Promise<Send>;

const ALL = ['Allow All Topic:NAME*', 'Allow All Group:NAME*'];

async function addTenants(cluster: ClosedCluster) {
  const add = async (name: string): Promise<Credentials> => {
    await using users = cluster.users;
    await users.putTenant(cluster.master, name, { prefixes: [name] });
    const who = await cluster.addUser(name, ...ALL.map((rule) => rule.replace('NAME', name)));
    await users.updateUser(cluster.master, name, { tenant: name });
    expect((await cluster.send(who, name)).code).toBe(0);
    return who;
  };
  const tenants = { quiet: await add('quiet'), loud: await add('loud') };
  await cluster.sleep(1000);
  return tenants;
}

function sendOf(topic: string, bytes: number, properties = '') {
  const fields = { a: topic, b: topic, c: 'TBW102', d: '1', e: '0', f: '0', g: '1', h: '0' };
  const { code } = brokerRequests.SEND_MESSAGE_V2;
  return { code, fields: { ...fields, i: properties, n: 'group' }, body: Buffer.alloc(bytes) };
}

const byRemoting =
  (address?: string): Way =>
  (cluster, who) =>
  async (bytes) =>
    (await cluster.call(who, sendOf(who.accessKey, bytes), address)).code === 0;

const byGrpc: Way = async (cluster, who) => {
  const client = await cluster.grpcClient(who, 8081, who.accessKey);
  return async (bytes) => {
    const message = { topic: { name: who.accessKey }, systemProperties: { messageId: 'id' } };
    const messages = [{ ...message, body: Buffer.alloc(bytes) }];
    return (await client.call('SendMessage', { messages })).status.message === 'OK';
  };
};

/** A connection has one open request, so each takes a free one. */
const byHttp: Way = async (cluster, who) => {
  const free = await Promise.all(Array.from({ length: 100 }, () => cluster.httpClient(who)));
  return async (bytes) => {
    const client = free.pop();
    const response = await client?.call('send', {
      topic: who.accessKey,
      body: Buffer.alloc(bytes),
    });
    if (client !== undefined) free.push(client);
    return response?.status === 200;
  };
};

/** How many of `count` calls are still open when another has ended, which began after the first. */
async function overtaken(
  count: number,
  flood: () => Promise<unknown>,
  other: () => Promise<unknown>,
) {
  let open = count;
  const calls = Array.from({ length: count }, () => flood().then(() => open--));
  await Promise.race(calls);
  await other();
  const left = open;
  await Promise.all(calls);
  return left;
}

test.each([75, 0])('on a slow disk, only fair shares let a send pass a flood: %i %%', (percent) =>
  withClosedCluster(
    { brokers: ['flushDiskType=SYNC_FLUSH', `fairSharePercent=${percent}`] },
    async (cluster) => {
      const { loud, quiet } = await addTenants(cluster);
      for (const host of cluster.brokerHosts) host.diskFaults.bytesPerSecond = 4e6;
      for (const way of [byRemoting(), byRemoting('proxy0:8080'), byGrpc, byHttp]) {
        const [flood, other] = [await way(cluster, loud), await way(cluster, quiet)];
        const results = [await flood(1), await other(1)];
        const left = await overtaken(
          100,
          async () => results.push(await flood(15_000)),
          async () => results.push(await other(1)),
        );
        expect([left > 50, results.includes(false)]).toEqual([percent > 0, false]);
      }
    },
  ),
);

test('a slowed connection keeps its order, and an administrator of the cluster is not slowed', () =>
  withClosedCluster({ brokers: ['flushDiskType=SYNC_FLUSH'] }, async (cluster) => {
    const { loud, quiet } = await addTenants(cluster);
    for (const host of cluster.brokerHosts) host.diskFaults.bytesPerSecond = 4e6;
    const sends = Array.from({ length: 300 }, (_, n) => sendOf('loud', 1 + ((n * n * 37) % 6000)));
    const answers = await Promise.all(sends.map((one) => cluster.call(loud, one)));
    expect(answers.map(({ fields }) => Number(fields['queueOffset']))).toEqual(
      sends.map((_, n) => n + 1),
    );
    const flood = () => cluster.call(ADMIN, sendOf('loud', 15_000));
    expect(await overtaken(100, flood, () => cluster.send(quiet, 'quiet'))).toBeLessThan(50);
  }));

test('refused requests are charged to who has signed in, never to the user that they name', () =>
  withClosedCluster({}, async (cluster) => {
    const { loud, quiet } = await addTenants(cluster);
    const { registry } = cluster.masterBroker;
    const charged = async () => {
      await cluster.sleep(10);
      const page = await printPage(registry, () => Promise.resolve());
      return page.split('\n').filter((line) => line.startsWith('gantry_tenant_busy_seconds_total'));
    };
    const before = await charged();
    for (const who of [loud, { ...quiet, secretKey: 'wrong' }]) {
      for (let n = 0; n < 3; n++) expect((await cluster.send(who, 'quiet')).code).not.toBe(0);
    }
    const changed = (await charged()).filter((line) => !before.includes(line));
    expect(changed).toEqual([expect.stringContaining('tenant="loud"')]);
  }));

test('large messages keep their order among small ones, and need the present password', () =>
  withClosedCluster(
    { brokers: ['mappedFileSizeCommitLog=1048576', 'maxMessageSize=200000'] },
    async (cluster) => {
      const { loud } = await addTenants(cluster);
      const sends = [100_000, 1, 70_000, 100_000, 1].map((bytes) => sendOf('loud', bytes));
      const answers = await Promise.all(sends.map((one) => cluster.call(loud, one)));
      expect(answers.map(({ fields }) => fields['queueOffset']).join()).toBe('1,2,3,4,5');
      await using users = cluster.users;
      await users.updateUser(cluster.master, 'loud', { password: 'another-password' });
      expect((await cluster.call(loud, sendOf('loud', 100_000))).remark).toContain('signature');
    },
  ));

test('a long list of a tenant is refused before it is decoded', () =>
  withClosedCluster({}, async (cluster) => {
    const { loud } = await addTenants(cluster);
    const request = { code: brokerRequests.LOCK_BATCH_MQ.code, body: Buffer.alloc(262_145) };
    for (const address of [cluster.master, 'proxy0:8080']) {
      expect((await cluster.call(loud, request, address)).remark).toContain('a tenant may send');
    }
    expect((await cluster.call(ADMIN, request)).remark).not.toContain('a tenant may send');
  }));

test('crowded timers of a tenant move to the next seconds, and can still be recalled', () =>
  withClosedCluster(
    { brokers: ['tenantTimersPerSecond=10', 'recallMessageEnable=true'] },
    async (cluster) => {
      const { loud, quiet } = await addTenants(cluster);
      const { clock } = cluster.plain;
      const dueMs = 1000 * Math.ceil(clock.wallMs() / 1000) + 5000;
      const send = (who: Credentials, n: number) => {
        const properties = `UNIQ_KEY\u0001key${n}\u0002TIMER_DELIVER_MS\u0001${dueMs}\u0002`;
        return cluster.call(who, sendOf(who.accessKey, 1, properties));
      };
      // These are refused for their empty bodies, and take no place.
      const empty = sendOf('loud', 0, `TIMER_DELIVER_MS\u0001${dueMs}\u0002`);
      for (let n = 0; n < 3; n++) await cluster.call(loud, empty);
      const answers = await Promise.all(Array.from({ length: 25 }, (_, n) => send(loud, n)));
      await send(quiet, 99);
      const fields = { topic: 'loud', recallHandle: answers[15]?.fields['recallHandle'] ?? '' };
      await cluster.call(loud, { code: brokerRequests.RECALL_MESSAGE.code, fields });
      const { store } = cluster.masterBroker;
      const delivered: string[] = [];
      for (const afterMs of [-100, 500, 1500, 2500]) {
        await cluster.sleep(dueMs + afterMs - clock.wallMs());
        delivered.push(
          ['quiet', 'loud'].map((one) => store.topic(one).queue(0).maxOffset - 1).join(' '),
        );
      }
      expect(delivered).toEqual(['0 0', '1 10', '1 19', '1 24']);
    },
  ));

test('the tenant that fills the disk is refused before any message is removed, and others go on', () =>
  withClosedCluster(
    { diskBytes: 12e6, brokers: ['cleanResourceInterval=1000'] },
    async (cluster) => {
      const { loud, quiet } = await addTenants(cluster);
      let answer = await cluster.send(loud, 'loud');
      for (let n = 0; n < 500 && answer.code === 0; n++) {
        answer = await cluster.call(loud, sendOf('loud', 30_000));
        await cluster.sleep(100);
      }
      expect(answer.remark).toContain('Cannot store more: tenant loud has');
      expect((await cluster.call(quiet, sendOf('quiet', 30_000))).code).toBe(0);
      const { store } = cluster.masterBroker;
      expect([store.minOffset, store.writtenEnd > 7e6]).toEqual([0, true]);
    },
  ));
