/** Priorities, compaction, retention, searches and deletions by command, on two real brokers. */

import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Admin, Producer } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import {
  createGroup,
  createTopic,
  deleteGroup,
  deleteTopic,
  updateGroup,
  updateTopic,
} from '../../test/fakes/operation-commands.ts';
import { BROKER_B, NAME_SERVER as nameServers } from '../../test/simulation/clusters/specs.ts';
import { queryMessages } from './messages/search.ts';
import { describeTopic } from './topics.ts';

const HOUR_MS = 3_600_000;

test('a topic shows the type and retention with which it was made or changed', () =>
  withAdminWorld(1, async (it) => {
    const described = async (topic: string) => {
      const terminal = it.terminal();
      await sleep(it.runtime.clock, 1000);
      await describeTopic(terminal, topic);
      return terminal.printed.join();
    };
    await createTopic(it.terminal(), 'jobs', { type: 'PRIORITY', queues: 4, retentionHours: 6 });
    expect(await described('jobs')).toMatch(/broker-b +PRIORITY 0-3 .* 6 h/);
    await updateTopic(it.terminal(), 'jobs', { retentionHours: 0 });
    expect(await described('jobs')).toMatch(/as the broker +message.type=PRIORITY$/);
    await createTopic(it.terminal(), 'prices', { compacted: true, retentionHours: 0 });
    expect(await described('prices')).toContain('newest of each key');
    await expect(updateTopic(it.terminal(), 'prices', { retentionHours: 1 })).rejects.toThrow(
      'cannot be combined with retention.hours',
    );
  }));

test('the attributes of a group are set and removed, also where a broker lacks the group', () =>
  withAdminWorld(1, async (it) => {
    const options = { priorityFactor: 90, liteParent: 'chats', exclusive: false, wildcard: true };
    await createGroup(it.terminal(), 'g', options);
    await using connection = admin.connect(it.runtime, { nameServers: [nameServers] });
    expect(await admin.readGroupSettings(connection, 'g')).toMatchObject([options, options]);
    await connection.direct.deleteGroup(BROKER_B, 'g');
    const terminal = it.terminal();
    const attribute = { 'priority.factor': '' };
    await updateGroup(terminal, 'g', { wildcard: false, exclusive: true, attribute });
    const attributes = { 'lite.bind.topic': 'chats', 'lite.sub.model': 'Exclusive' };
    const settings = await admin.readGroupSettings(connection, 'g');
    expect(settings.map((one) => one.attributes)).toEqual([attributes, attributes]);
    expect(terminal.printed.join()).toMatch(/1 +lite.bind.topic=chats lite.sub.model=Exclusive$/);
  }));

test('several topics or groups are deleted together, and none if a name is wrong', () =>
  withAdminWorld(1, async (it) => {
    await using client = Admin.start(it.runtime, { nameServers });
    for (const name of ['a', 'b', 'c', 'd']) {
      await it.createTopic(name);
      await client.putGroup({ group: name, retryMaxTimes: 3 });
    }
    await client.putGroup({ group: 'a', attributes: { 'priority.factor': '5' } });
    expect(await client.findGroupConfig(BROKER_B, 'a')).toMatchObject({
      retryMaxTimes: 3,
      attributes: new Map([['priority.factor', '5']]),
    });
    await sleep(it.runtime.clock, 1000);
    const left = async () => {
      const topics = (await client.topics()).filter((name) => name.length === 1);
      const groups = await Promise.all(
        ['a', 'b', 'c', 'd'].map((name) => client.findGroupConfig(BROKER_B, name)),
      );
      return [topics.join(''), groups.map((group) => group?.groupName).join('')];
    };
    await expect(deleteTopic(it.terminal(), ['a', 'x'], {})).rejects.toThrow('"x"');
    await expect(deleteGroup(it.terminal(), ['a', 'x'], {})).rejects.toThrow('"x"');
    expect(await left()).toEqual(['abcd', 'abcd']);
    expect(await it.json((to) => deleteTopic(to, ['a', 'b'], {}))).toHaveLength(2);
    await deleteGroup(it.terminal(), ['a', 'c'], {});
    expect(await left()).toEqual(['cd', 'bd']);
    await client.deleteTopics(['c', 'd']);
    await client.deleteGroups(['b', 'd']);
    expect(await left()).toEqual(['', '']);
  }));

test.each([{ key: 'k' }, { tag: 'red' }])('a query for %j finds all hits with --all', (sought) =>
  withAdminWorld(1, async (it) => {
    await it.createTopic('T');
    await using producer = Producer.start(it.runtime, { nameServers });
    for (let n = 0; n < 100; n++) {
      await producer.send({ topic: 'T', body: `${n}`, ...(n >= 10 && { keys: 'k', tags: 'red' }) });
    }
    const [first, all] = [it.terminal('json'), it.terminal('json')];
    await queryMessages(first, { topic: 'T', ...sought });
    expect(first.json()).toHaveLength(64);
    expect(first.noted.join()).toContain('--all');
    await queryMessages(all, { topic: 'T', ...sought, all: true });
    expect([all.printed.length, new Set(all.printed).size]).toEqual([90, 90]);
    await expect(queryMessages(all, { topic: 'T' })).rejects.toThrow('--key or --tag');
  }),
);

test('the messages of a compacted topic are listed across its holes, in both directions', () =>
  withAdminWorld(
    1,
    async (it) => {
      await using connection = admin.connect(it.runtime, { nameServers: [nameServers] });
      await createTopic(it.terminal(), 'T', { compacted: true, queues: 1 });
      await it.send('T', ['a', ...Array<string>(200).fill('b'), ...Array<string>(200).fill('c')]);
      await sleep(it.runtime.clock, HOUR_MS / 3);
      const listed = async (range: { from?: 'first'; count: number }) =>
        (await admin.listMessages(connection, { topic: 'T', ...range })).messages.map(
          ({ queueOffset }) => queueOffset,
        );
      expect(await listed({ count: 2 })).toEqual([200, 400]);
      expect(await listed({ from: 'first', count: 2 })).toEqual([0, 200]);
      const masters = await admin.lookUpMasters(connection);
      const queues = await connection.admin.topicStatus('T');
      const scanned = async (isForwards: boolean) => {
        const scan = { queues, isForwards, positions: new Map(), count: 9 };
        return (await admin.scanMessages(masters, scan, (one) => one.queueOffset)).messages;
      };
      expect(await scanned(true)).toEqual([0, 200, 400]);
      expect(await scanned(false)).toEqual([400, 200, 0]);
    },
    1,
  ));
