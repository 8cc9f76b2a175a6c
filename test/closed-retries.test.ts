/** Retries and dead letters stay with their group, and go back only to where they came from. */
import { describe, expect, test } from 'vitest';
import * as admin from '../admin/mod.ts';
import {
  decodeRecord,
  decodeRecords,
  parseOffsetMessageId,
  responseCodes,
} from '../protocol/mod.ts';
import { ADMIN, ClosedCluster, NAME_SERVER } from './fakes/closed-cluster.ts';
import type { Decisions } from './teams/places.ts';
import { Application } from './teams/team.ts';

const { NO_PERMISSION } = responseCodes;
const SHARED = '%RETRY%a_b_c';

/** A user with one group and one topic. Its messages have the group's name as their body. */
async function join(cluster: ClosedCluster, group: string, topic: string): Promise<Application> {
  const user = await cluster.addUser(group, `Allow All Group:${group}`, `Allow All Topic:${topic}`);
  const application = new Application(cluster, user, 'plain');
  Object.assign(application.own, { group, topic, queue: topic });
  application.body = group;
  await application.require('UPDATE_AND_CREATE_TOPIC');
  return application;
}

async function send(application: Application, properties: Decisions = {}): Promise<void> {
  const { fields } = await application.require('SEND_MESSAGE_V2', { properties });
  application.own.logOffset = parseOffsetMessageId(fields['msgId'] ?? '').logOffset;
}

async function failPop(
  cluster: ClosedCluster,
  application: Application,
  properties?: Decisions,
): Promise<void> {
  await send(application, properties);
  await application.require('POP_MESSAGE', {
    header: { invisibleTime: 0, pollTime: 500, maxMsgNums: 32 },
  });
  await cluster.sleep(1000);
}

async function read(application: Application, topic?: string): Promise<string> {
  const header = { maxMsgNums: 32, ...(topic && { topic }) };
  const { body, code } = await application.ask(topic ? 'PULL_MESSAGE' : 'POP_MESSAGE', { header });
  return code === NO_PERMISSION
    ? 'refused'
    : Array.from(decodeRecords(body), (one) => String(one.body)).join();
}

const sendBack = (application: Application) =>
  application.ask('CONSUMER_SEND_MSG_BACK', { header: { delayLevel: 1 } });

describe('groups that fit the same name of a retry topic', () => {
  test('the first POP group keeps the name, also on a new master, until its topic is deleted', () =>
    ClosedCluster.run({}, async (cluster) => {
      const [first, second] = [await join(cluster, 'a', 'b_c'), await join(cluster, 'a_b', 'c')];
      await failPop(cluster, first);
      cluster.masterHost.crash();
      await cluster.sleep(15_000);
      await failPop(cluster, second);
      const late = await join(cluster, 'a_b_c', 'd');
      await send(late);
      expect((await sendBack(late)).remark).toContain('has the retries of a POP group');
      expect([
        await read(first, SHARED),
        await read(second, SHARED),
        await read(late, SHARED),
      ]).toEqual(['a', 'refused', 'refused']);
      expect([await read(first), await read(second)]).toEqual(['a', 'a_b']);

      await first.require('DELETE_TOPIC_IN_BROKER', { header: { topic: SHARED } });
      await failPop(cluster, first);
      await sendBack(late);
      await cluster.sleep(2000);
      expect([await read(first), await read(late, SHARED)]).toEqual(['a', 'a_b_c']);
    }));

  test('the name is kept for a pulling group that has a user; in a shared topic, pops skip its retries', () =>
    ClosedCluster.run({}, async (cluster) => {
      const [popping, pulling] = [
        await join(cluster, 'a', 'b_c'),
        await join(cluster, 'a_b_c', 'd'),
      ];
      await failPop(cluster, popping);
      await send(pulling);
      await sendBack(pulling);
      await cluster.sleep(2000);
      const claim = { header: { consumerGroup: 'a', topic: SHARED } };
      expect((await popping.ask('UPDATE_CONSUMER_OFFSET', claim)).code).toBe(NO_PERMISSION);
      expect([
        await read(popping, SHARED),
        await read(popping),
        await read(pulling, SHARED),
      ]).toEqual(['refused', 'a', 'a_b_c']);

      // As an earlier version has left it.
      const earlier = new Application(cluster, ADMIN, 'plain');
      await earlier.require('UPDATE_CONSUMER_OFFSET', claim);
      await earlier.require('SEND_MESSAGE', {
        header: { topic: SHARED },
        properties: { '1ST_POP_TIME': 1 },
      });
      expect(await read(popping)).toBe(earlier.body);
    }));
});

async function resendAll(cluster: ClosedCluster): Promise<string[]> {
  await cluster.sleep(1000);
  await using connection = admin.connect(cluster.runtimeOf(ADMIN), { nameServers: [NAME_SERVER] });
  const results: string[] = [];
  for await (const result of admin.applyResend(
    connection,
    await admin.previewResend(connection, 'g', {}),
  )) {
    results.push(result.outcome === 'refused' ? result.reason : `sent to ${result.topic}`);
  }
  return results;
}

/** What a Java consumer does when it cannot hand a message back. */
const sendItself = (application: Application, RETRY_TOPIC: string, UNIQ_KEY: string) =>
  application.require('SEND_MESSAGE_V2', {
    header: { topic: '%RETRY%g', reconsumeTimes: 99 },
    properties: { RETRY_TOPIC, UNIQ_KEY },
  });

test('a dead letter goes to its real topic, whatever its producer or its consumer has named', () =>
  ClosedCluster.run({}, async (cluster) => {
    const shop = await join(cluster, 'g', 'orders');
    await cluster.send(ADMIN, 'payments');
    await failPop(cluster, shop, {
      RETRY_TOPIC: 'payments',
      DLQ_ORIGIN_TOPIC: 'payments',
      UNIQ_KEY: 'A',
    });
    await shop.require('CONSUMER_SEND_MSG_BACK');
    shop.own.logOffset = decodeRecord((await shop.require('POP_MESSAGE')).body).logOffset;
    await shop.require('CONSUMER_SEND_MSG_BACK');
    await sendItself(shop, 'orders', 'A');
    await sendItself(shop, 'payments', 'A');
    shop.body = 'changed';
    await sendItself(shop, 'orders', 'A');
    expect(await resendAll(cluster)).toEqual([
      ...Array<string>(3).fill('sent to orders'),
      '"payments" does not have its original, and a client wrote the letter',
      '"orders" does not have its original, and a client wrote the letter',
    ]);
  }));

test('an unmarked letter without an original, as from an earlier version, is sent unless facts speak against it', () =>
  ClosedCluster.run({ brokers: ['authorizationEnabled=false'] }, async (cluster) => {
    const shop = await join(cluster, 'g', 'orders');
    await send(shop, { UNIQ_KEY: 'A' });
    for (const topic of ['payments', 'bills']) await cluster.send(ADMIN, topic);
    for (const topic of ['orders', 'bills']) await read(shop, topic);
    await sendItself(shop, 'payments', 'A');
    await sendItself(shop, 'bills', 'A');
    await sendItself(shop, 'bills', 'expired');
    expect(await resendAll(cluster)).toEqual([
      '"payments" does not have its original, and group "g" does not consume that topic',
      '"bills" does not have its original, and "orders" has it',
      'sent to bills',
    ]);
  }));
