/** What a tenant causes later, or outside of its topics, takes nothing from the others. */

import { expect, test } from 'vitest';
import { ADMIN } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { countAccepted, LimitedTenant } from './teams/limited-tenant.ts';
import { BROKER_SETTINGS } from './teams/team.ts';

const topic = 'alpha-main';
const storeOf = (cluster: ClosedCluster) => cluster.masterBroker.store;

const withTenants = (
  { brokers = [], ...more }: { brokers?: string[]; diskBytes?: number },
  run: (cluster: ClosedCluster, alpha: LimitedTenant, beta: LimitedTenant) => Promise<void>,
) =>
  withClosedCluster({ ...more, brokers: [...BROKER_SETTINGS, ...brokers] }, async (cluster) =>
    run(
      cluster,
      await new LimitedTenant(cluster).create(),
      await new LimitedTenant(cluster, 'beta').create(),
    ),
  );

async function grantToBeta(cluster: ClosedCluster, name: string): Promise<void> {
  await using users = cluster.users;
  await users.putGrant(cluster.master, { tenant: 'beta', topic: name, actions: ['Pub'] });
}

test.each(['timers', 'deleted topics', 'data without an owner'])(
  'a disk that fills with %s loses no message',
  (way) =>
    withTenants({ diskBytes: 12e6 }, async (cluster, alpha, beta) => {
      await beta.send();
      const old = new LimitedTenant(cluster, 'old');
      old.user = ADMIN;
      old.text = alpha.text = 'x'.repeat(30_000);
      if (way === 'data without an owner') for (let n = 0; n < 180; n++) await old.send();
      const properties = way === 'timers' ? { TIMER_DELAY_MS: 15_000 } : {};
      await countAccepted('on the disk', async (index) => {
        await alpha.send({ properties });
        await cluster.sleep(30);
        if (way === 'deleted topics' && index % 50 === 49) {
          await alpha.require('DELETE_TOPIC_IN_BROKER');
        }
      });
      await cluster.sleep(30_000);
      expect(storeOf(cluster).minOffset).toBe(0);
      expect(storeOf(cluster).writtenEnd).toBeGreaterThan(5e6);
    }),
);

test('a group brings only the topics that a broker would create for it', () =>
  withTenants({}, async (_, alpha, beta) => {
    await alpha.limit({ topics: 1, queues: 1, groups: 1 });
    await alpha.send();
    await beta.send();
    await alpha.require('HEART_BEAT', { group: 'alpha' });
    const ofPop = `%RETRY%alpha_${topic}`;
    for (const name of ['%RETRY%alpha', '%DLQ%alpha', ofPop]) await alpha.setTopic(name);
    for (const name of [`%DLQ%alpha_${topic}`, `%RETRY%alpha_${ofPop}`, '%RETRY%alpha_beta-main']) {
      await expect(alpha.setTopic(name)).rejects.toThrow('its limit groups is 1');
    }
  }));

test('timers that were delivered around a failover, or recalled, do not count', () =>
  withTenants({}, async (cluster, alpha, beta) => {
    const far = { properties: { TIMER_DELAY_MS: 86_400_000 } };
    await beta.send(far);
    const { recallHandle = '' } = (await beta.send(far)).fields;
    await beta.require('RECALL_MESSAGE', { header: { recallHandle } });
    for (let n = 0; n < 50; n++) {
      await alpha.send({ properties: { TIMER_DELAY_MS: 12_000 + n * 200 } });
    }
    expect((await alpha.use()).timers).toBe(50);
    await cluster.sleep(15_000);
    cluster.masterHost.crash();
    await cluster.sleep(20_000);
    expect([(await alpha.use()).timers, (await beta.use()).timers]).toEqual([0, 1]);
  }));

test('only the first recall of a waiting message frees a timer, also after a failover', () =>
  withTenants({}, async (cluster, alpha) => {
    const dueMs = cluster.plain.clock.wallMs() + 3_600_000;
    const send = (UNIQ_KEY: string, more = {}) =>
      alpha.send({ properties: { TIMER_DELIVER_MS: dueMs, UNIQ_KEY, ...more } });
    for (const key of ['a', 'b', 'c']) await send(key);
    for (const key of ['a', 'a', 'unknown']) await send(key, { TIMER_DEL_UNIQKEY: key });
    await send('b', { TIMER_DEL_UNIQKEY: 'a' });
    await send('c', { TIMER_DEL_UNIQKEY: 'c', TIMER_DELIVER_MS: dueMs + 5000 });
    expect((await alpha.use()).timers).toBe(2);
    cluster.masterHost.crash();
    await cluster.sleep(15_000);
    expect((await alpha.use()).timers).toBe(2);
  }));

test('a group of a tenant has a limited number of forbidden topics', () =>
  withTenants({}, async (_, alpha) => {
    const set = (n: number, readable = false) =>
      alpha.require('UPDATE_AND_GET_GROUP_FORBIDDEN', {
        topic: `alpha-${n}`,
        header: { readable },
      });
    expect(await countAccepted('64 forbidden topics', set)).toBe(64);
    await set(0);
    await set(1, true);
    await set(64);
  }));

const WAITS = [{ TIMER_DELAY_MS: 20_000 }, { DELAY: 2 }, { TRAN_MSG: true }];

test.each(['RMQ_SYS_TRACE_TOPIC', 'DefaultCluster_REPLY_TOPIC'])(
  'the limits of the sender hold in %s',
  (name) =>
    withTenants({ brokers: ['traceTopicEnable=true'] }, async (cluster, _, beta) => {
      await beta.limit({ storedBytes: 5000, timers: 2, liteTopics: 2 });
      await grantToBeta(cluster, name);
      for (const properties of [...WAITS, { __LITE_TOPIC: 'a' }]) {
        await expect(beta.send({ topic: name, properties })).rejects.toThrow('without an owner');
      }
      for (const accepted of [5, 0]) {
        expect(await countAccepted('storedBytes', () => beta.send({ topic: name }))).toBe(accepted);
        await cluster.sleep(2500);
      }
    }),
);

test.each(['PULL_MESSAGE', 'POP_MESSAGE'] as const)(
  'a tenant leaves places for a %s that waits',
  (name) =>
    withTenants(
      { brokers: ['heldPullsMax=20', 'maxPopPollingSize=20'] },
      async (cluster, alpha, beta) => {
        const countHeld = async (who: LimitedTenant) => {
          await who.setTopic(`${who.name}-main`);
          const bornTime = cluster.plain.clock.wallMs();
          const header = { sysFlag: 6, suspendTimeoutMillis: 2000, pollTime: 2000, bornTime };
          let held = 20;
          for (let n = 0; n < 20; n++) void who.ask(name, { header }).then(() => held--);
          await cluster.sleep(500);
          return held;
        };
        for (let round = 0; round < 2; round++) {
          expect(await countHeld(alpha)).toBeGreaterThan(10);
          expect(await countHeld(beta)).toBeGreaterThan(2);
          await cluster.sleep(3000);
        }
      },
    ),
);

test.each([{ storedBytes: 5000 }, { sendMessages: 5 }])(
  'sends that wait for a new topic keep %o',
  (limits) =>
    withTenants({}, async (_, alpha) => {
      await alpha.limit(limits);
      const sent = await Promise.allSettled(Array.from({ length: 50 }, () => alpha.send()));
      expect(sent.filter(({ status }) => status === 'fulfilled')).toHaveLength(5);
    }),
);

const LIMITS = [
  ['timers', 8],
  ['liteTopics', 8],
  ['storedBytes', 21_000],
] as const;

test.each(WAITS.flatMap((wait) => LIMITS.map(([limit, max]) => [wait, limit, max] as const)))(
  'messages of a grantee with %o count for %s from the start',
  (wait, limit, max) =>
    withTenants({}, async (cluster, alpha, beta) => {
      await alpha.limit({ [limit]: max });
      await alpha.setTopic(topic);
      await grantToBeta(cluster, topic);
      const send = async (who: LimitedTenant, key: string) => {
        await who.send({ topic, properties: { ...wait, UNIQ_KEY: key, __LITE_TOPIC: key } });
        await cluster.sleep(300);
      };
      for (let n = 0; n < 6; n++) await send(beta, `k${n}`);
      await expect(send(beta, 'more')).rejects.toThrow(`its limit ${limit}`);
      await send(alpha, 'own');
    }),
);
