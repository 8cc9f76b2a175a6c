/** Retries of compacted messages that have left the log, under access rules. */

import { expect, test } from 'vitest';
import { brokerRequests, responseCodes } from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { codeOf, message, receive, send } from './simulation/clusters/proxied-cluster.ts';
import { COMPACTING } from './stores/compacted-world.ts';

test('only a reader of the topic gets a kept message again, also from the next master', () =>
  withClosedCluster({ brokers: COMPACTING }, async (cluster) => {
    const { CONSUMER_SEND_MSG_BACK, UPDATE_AND_CREATE_TOPIC } = brokerRequests;
    const [topic, group] = [{ name: 'prices' }, { name: 'billing' }];
    for (const [name, attributes] of [
      [topic.name, '+cleanup.policy=COMPACTION'],
      ['filler', ''],
    ] as const) {
      const queues = { readQueueNums: '1', writeQueueNums: '1', perm: '6', order: 'false' };
      const fields = { topic: name, defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG' };
      await cluster.call(ADMIN, {
        code: UPDATE_AND_CREATE_TOPIC.code,
        fields: { ...fields, ...queues, attributes },
      });
    }
    const rules = ['Allow Sub Group:billing', 'Allow Sub Topic:filler'];
    const reader = await cluster.addUser('reader', ...rules, 'Allow Sub Topic:prices');
    const other = await cluster.addUser('other', ...rules);
    await cluster.sleep(1000);
    const admin = await cluster.grpcClient(ADMIN);
    await send(admin, { ...message('a', { keys: ['a'] }), topic });
    const filler = { ...message('filler'), topic: { name: 'filler' }, body: Buffer.alloc(20_000) };
    for (let count = 0; count < 40; count++) await send(admin, filler);
    await cluster.sleep(15_000);

    const client = await cluster.grpcClient(reader, 8081, 'reader');
    const request = { group, messageQueue: { topic }, invisibleDuration: 20_000 };
    const [first] = await receive(client, request);
    const [, offset = ''] = / (\d+)$/.exec(first?.systemProperties.receiptHandle ?? '') ?? [];
    expect(Number(offset)).toBeGreaterThan(2 ** 51);
    await cluster.sleep(2000);
    cluster.masterHost.kill();
    await cluster.sleep(40_000);
    const [again] = await receive(client, request);
    expect(again?.body.toString()).toBe('a');

    const sendBack = async (who: typeof reader, originTopic: string) => {
      const fields = { group: group.name, offset, delayLevel: '-1', originTopic };
      return (await cluster.call(who, { code: CONSUMER_SEND_MSG_BACK.code, fields })).code;
    };
    const { NO_PERMISSION, SUCCESS, SYSTEM_ERROR } = responseCodes;
    expect(await sendBack(other, 'prices')).toBe(NO_PERMISSION);
    expect(await sendBack(other, 'filler')).toBe(SYSTEM_ERROR);
    expect(await sendBack(reader, 'prices')).toBe(SUCCESS);
    const forward = { group, topic, ...again?.systemProperties };
    const stranger = await cluster.grpcClient(other, 8081, 'other');
    expect([
      codeOf(await stranger.call('ForwardMessageToDeadLetterQueue', forward)),
      codeOf(await client.call('ForwardMessageToDeadLetterQueue', forward)),
    ]).toEqual(['UNAUTHORIZED', 'OK']);
  }));
