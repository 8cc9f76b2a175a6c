/** The limits of a tenant on one broker group. */

import { expect, test } from 'vitest';
import { DirectAdmin } from '../client/mod.ts';
import { lockAnswer, subscriptionGroupTable, topicConfigTable } from '../protocol/bodies/mod.ts';
import {
  brokerRequests,
  isDerivedTopic,
  parseOffsetMessageId,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
} from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { type Changes, countAccepted, LimitedTenant } from './teams/limited-tenant.ts';
import { isForTeams } from './teams/requests.ts';
import { Application, BROKER_SETTINGS, FEATURES } from './teams/team.ts';

const OPTIONS = { brokers: [...BROKER_SETTINGS, 'transactionCheckInterval=3600000'] };
const NAMES = (Object.keys(brokerRequests) as (keyof typeof brokerRequests)[]).filter(
  (name) => isForTeams(name, brokerRequests[name]) && !/DELETE|UNREGISTER|UNLOCK/.test(name),
);

const storeOf = (cluster: ClosedCluster) => cluster.masterBroker.store;

/** Read from the log, without the code under test. */
function bytesInLog(cluster: ClosedCluster, text: string): number {
  const store = storeOf(cluster);
  let bytes = 0;
  for (let at: number = store.minOffset; at < store.appendedEnd;) {
    const record = store.findRecord(at);
    if (record?.includes(text)) bytes += record.length;
    at += record?.length ?? 1;
  }
  return bytes;
}

/** What the broker has, without the code under test. */
async function holdings(cluster: ClosedCluster) {
  const read = async ({ code }: { code: number }) =>
    (await cluster.call(ADMIN, { code, fields: {} })).body;
  const topics = topicConfigTable.decode(await read(brokerRequests.GET_ALL_TOPIC_CONFIG));
  const groups = subscriptionGroupTable.decode(
    await read(brokerRequests.GET_ALL_SUBSCRIPTIONGROUP_CONFIG),
  );
  const store = storeOf(cluster);
  const isFree = (name: string) => isDerivedTopic(name) && name.endsWith('main-group');
  return {
    topics: [...topics.topicConfigTable.values()]
      .filter(({ topicName }) => topicName.includes('alpha') && !isFree(topicName))
      .map(({ topicName, writeQueueNums }) => `${topicName} ${writeQueueNums}`),
    groups: Array.from(
      groups.subscriptionGroupTable,
      ([name, one]) => `${name} ${one.retryQueueNums}`,
    ),
    forbidden: [...groups.forbiddenTable.keys()],
    light: store.light.count,
    waiting: [SCHEDULE_TOPIC, TIMER_TOPIC]
      .flatMap((name) => store.queuesOf(name))
      .reduce((sum, one) => sum + one.maxOffset, 0),
  };
}

const header = { defaultTopic: 'TBW102' };
const WAYS: readonly Changes[] = [
  { topic: 'alpha-new', queue: 'alpha-new', header },
  { topic: '%RETRY%alpha-new', header },
  { topic: '%DLQ%alpha-new', header },
  { group: 'alpha-other', header: { readable: false } },
  { properties: { DELAY: 2 } },
  { properties: { TIMER_DELAY_MS: 100_000 } },
  { properties: { __LITE_TOPIC: 'new' } },
  { properties: { INNER_MULTI_DISPATCH: '%LMQ%alpha-new' } },
  { header: { writeQueueNums: 2 }, body: { retryQueueNums: 2 } },
];

test('no request adds to a tenant at its limits, and each way adds without them', () =>
  withClosedCluster(OPTIONS, async (cluster) => {
    const alpha = await new LimitedTenant(cluster).create();
    await alpha.send({ properties: { __LITE_TOPIC: 'first' } });
    await alpha.send({ properties: { DELAY: 2 } });
    await alpha.require('HEART_BEAT');
    const tryAll = async (way: Changes) => {
      const names = NAMES.filter((name) =>
        way.properties
          ? name.startsWith('SEND')
          : way.topic || way.body || !name.includes('STATIC'),
      );
      for (const name of names) await alpha.ask(name, way);
      await cluster.sleep(100);
      return holdings(cluster);
    };
    await alpha.limit({ topics: 1, queues: 1, groups: 1, liteTopics: 1, timers: 1 });
    let before = await holdings(cluster);
    for (const way of WAYS) expect([way, await tryAll(way)]).toEqual([way, before]);
    await alpha.limit({ topics: 0, queues: 0, groups: 0, liteTopics: 0, timers: 0 });
    for (const way of WAYS) {
      const after = await tryAll(way);
      expect([way, after]).not.toEqual([way, before]);
      before = after;
    }
  }));

test.each(Object.keys(FEATURES))(
  'the bytes of %s messages count, and no request stores more above the limit',
  (feature) =>
    withClosedCluster(OPTIONS, async (cluster) => {
      const alpha = await new LimitedTenant(cluster).create({ storedBytes: 1e9 });
      const application = new Application(cluster, alpha.user, feature);
      application.body = alpha.text;
      await application.start();
      const { storedBytes } = await alpha.use();
      expect(storedBytes).toBeGreaterThan(1000);
      expect(storedBytes).toBe(bytesInLog(cluster, alpha.text));
      await alpha.limit({ storedBytes: 1 });
      for (const name of NAMES) {
        const { remark = '' } = await application.ask(name);
        expect(`${name} ${remark}`).not.toMatch(/^\w*(PULL|POP|ACK_|OFFSET).*its limit/);
        expect([name, bytesInLog(cluster, alpha.text)]).toEqual([name, storedBytes]);
      }
    }),
);

test('a tenant around existing topics has their use, also after a failover and a restart', () =>
  withClosedCluster(OPTIONS, async (cluster) => {
    const alpha = new LimitedTenant(cluster);
    alpha.user = ADMIN;
    await alpha.setTopic('alpha-main', 3);
    for (const properties of [
      {},
      { DELAY: 2 },
      { TIMER_DELAY_MS: 90_000 },
      { __LITE_TOPIC: 'a' },
    ]) {
      await alpha.send({ properties });
    }
    await alpha.require('HEART_BEAT');
    await alpha.require('LOCK_BATCH_MQ');
    await alpha.create({ storedBytes: 1e9 });
    const storedBytes = bytesInLog(cluster, alpha.text);
    const use = {
      topics: 1,
      queues: 3,
      groups: 1,
      liteTopics: 1,
      locks: 1,
      timers: 2,
      users: 1,
      storedBytes,
    };
    expect(await alpha.use()).toMatchObject(use);
    for (let round = 0; round < 2; round++) {
      const former = cluster.masterHost;
      former.crash();
      await cluster.sleep(15_000);
      expect(await alpha.use()).toMatchObject(use);
      former.restart();
      await cluster.sleep(15_000);
    }
    await cluster.sleep(60_000);
    expect(await alpha.use()).toMatchObject({
      timers: 0,
      locks: 0,
      storedBytes: bytesInLog(cluster, alpha.text),
    });
  }));

test('deleting frees names but no bytes, and a group counts until its dead letters are gone', () =>
  withClosedCluster({}, async (cluster) => {
    const alpha = await new LimitedTenant(cluster).create({
      topics: 1,
      groups: 1,
      storedBytes: 5000,
    });
    expect(await countAccepted('its limit storedBytes is 5000', () => alpha.send())).toBe(5);
    await expect(alpha.setTopic('alpha-new')).rejects.toThrow(
      'Cannot set topic alpha-new: tenant alpha uses 1 topics, and its limit topics is 1',
    );
    await alpha.require('HEART_BEAT');
    await alpha.setTopic('%DLQ%alpha-main-group');
    await alpha.require('DELETE_TOPIC_IN_BROKER');
    await alpha.require('DELETE_SUBSCRIPTIONGROUP');
    expect(await alpha.use()).toMatchObject({
      topics: 0,
      queues: 0,
      groups: 1,
      storedBytes: bytesInLog(cluster, alpha.text),
    });
    await alpha.require('DELETE_TOPIC_IN_BROKER', { topic: '%DLQ%alpha-main-group' });
    await alpha.require('HEART_BEAT', { group: 'alpha-new' });
    const topicConfigList = ['alpha-1', 'alpha-2'].map((topicName) => ({ topicName }));
    const list = alpha.require('UPDATE_AND_CREATE_TOPIC_LIST', { body: { topicConfigList } });
    await expect(list).rejects.toThrow('This needs 2 more');
    await alpha.setTopic('alpha-new');
  }));

test('expired messages do not count, unless their topic is compacted', () =>
  withClosedCluster({ brokers: ['fileReservedTime=0'] }, async (cluster) => {
    const alpha = await new LimitedTenant(cluster).create();
    const beta = await new LimitedTenant(cluster, 'beta').create();
    await beta.setTopic('beta-main', 1, { attributes: { '+cleanup.policy': 'COMPACTION' } });
    await beta.send();
    await cluster.sleep(2000);
    const kept = (await beta.use()).storedBytes;
    expect(kept).toBeGreaterThan(1000);
    alpha.text = 'y'.repeat(26_000);
    for (let count = 0; count < 25; count++) await alpha.send();
    for (let round = 0; round < 4; round++) {
      storeOf(cluster).clean(true);
      await cluster.sleep(10_000);
    }
    expect(storeOf(cluster).minOffset).toBeGreaterThan(0);
    expect((await alpha.use()).storedBytes).toBe(0);
    expect((await beta.use()).storedBytes).toBe(kept);
  }));

test('consumers hand messages back up to twice a limit', () =>
  withClosedCluster(OPTIONS, async (cluster) => {
    const alpha = await new LimitedTenant(cluster).create({ timers: 3 });
    const { logOffset } = parseOffsetMessageId((await alpha.send()).fields['msgId'] ?? '');
    expect(await countAccepted('timers', () => alpha.send({ properties: { DELAY: 2 } }))).toBe(3);
    await expect(alpha.send({ properties: { DELAY: 2, TRAN_MSG: true } })).rejects.toThrow(
      'timers',
    );
    const handBack = () =>
      alpha.require('CONSUMER_SEND_MSG_BACK', { logOffset, header: { delayLevel: 2 } });
    expect(await countAccepted('timers', handBack)).toBe(3);
  }));

test('a grantee uses its own rate and locks, and leaves a quarter to the owner', () =>
  withClosedCluster(OPTIONS, async (cluster) => {
    const alpha = await new LimitedTenant(cluster).create({ liteTopics: 8, sendMessages: 3 });
    const beta = await new LimitedTenant(cluster, 'beta').create({ locks: 2 });
    const topic = 'alpha-main';
    await using users = DirectAdmin.start(cluster.runtimeOf(alpha.user), {
      connectTimeoutMs: 3000,
      callTimeoutMs: 5000,
      connectionsMax: 1,
    });
    await users.putGrant(cluster.master, { tenant: 'beta', topic, actions: ['Pub', 'Sub'] });
    await alpha.setTopic(topic, 4);
    const fill = (who: LimitedTenant) =>
      countAccepted('limit liteTopics', (index) =>
        who.send({ topic, properties: { __LITE_TOPIC: who.name + index } }),
      );
    expect([await fill(beta), await fill(alpha)]).toEqual([6, 2]);
    const mqSet = [0, 1, 2].map((queueId) => ({ topic, brokerName: 'group', queueId }));
    for (const locks of [2, 1]) {
      await beta.limit({ locks });
      const { body } = await beta.require('LOCK_BATCH_MQ', { body: { mqSet } });
      expect(lockAnswer.decode(body).lockOKMQSet).toHaveLength(2);
    }
    expect(await alpha.use()).toMatchObject({ locks: 0, liteTopics: 8 });
    expect([...(await users.tenantUse(cluster.master)).keys()]).toEqual(['alpha']);
  }));

test('connections count on each server, administrators have four more, and limits hold through a proxy', () =>
  withClosedCluster({}, async (cluster) => {
    const alpha = await new LimitedTenant(cluster).create({ connections: 1, storedBytes: 3000 });
    await alpha.send();
    await cluster.sleep(1000);
    expect(await countAccepted('storedBytes', () => alpha.send({ at: 'proxy0:8080' }))).toBe(2);
    const member = await cluster.addUser('alpha-app', 'Allow Pub,Sub,Get Topic:alpha*');
    await using users = cluster.users;
    await users.updateUser(cluster.master, 'alpha-app', { tenant: 'alpha' });
    await cluster.sleep(11_000);
    for (const address of [cluster.master, 'proxy0:8080']) {
      const request = { header: { topic: 'alpha-main', queueId: 0, bname: 'group' } };
      const connect = (user = alpha.user) =>
        new Application(cluster, user, 'main').call(
          brokerRequests.GET_MAX_OFFSET,
          request,
          address,
        );
      expect((await connect(member)).remark).toContain(
        'tenant alpha uses 1 connections, and its limit connections is 1',
      );
      for (const code of [0, 0, 0, 0, 215]) expect((await connect()).code).toBe(code);
    }
    expect(await alpha.use()).toMatchObject({ connections: 5 });
  }));
