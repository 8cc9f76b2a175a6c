/** Searches in pages and deletions of lists, through the client, in a cluster with access rules. */

import { expect, test } from 'vitest';
import { DirectAdmin, type MessagePage, MessageSearch, Producer } from '../client/mod.ts';
import { responseCodes } from '../protocol/mod.ts';
import { ADMIN } from './cluster/spec.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

const LIMITS = { connectTimeoutMs: 3000, callTimeoutMs: 30_000, connectionsMax: 4 };
const QUERY_MESSAGE = 12;

test('pages by key and by tag have each message of each broker group once', () =>
  withClosedCluster({}, async (cluster) => {
    await cluster.startGroup('other');
    await cluster.send(ADMIN, 'parcels');
    await cluster.send(ADMIN, 'parcels', 'other:10911');
    await cluster.sleep(2000);
    const nameServers = NAME_SERVER;
    await using producer = Producer.start(cluster.runtimeOf(ADMIN), { nameServers, group: 'shop' });
    for (let n = 0; n < 45; n++) {
      const tags = n % 5 === 0 ? 'red' : 'green';
      await producer.send({
        topic: 'parcels',
        body: `${n}`,
        tags,
        keys: [n % 3 ? 'other' : 'a@b'],
      });
    }
    const reader = await cluster.addUser('reader', 'Allow Sub Topic:parcels');
    await using search = MessageSearch.start(cluster.runtimeOf(ADMIN), { nameServers });
    for (const [by, key, step] of [
      ['key', 'a@b', 3],
      ['tag', 'red', 5],
    ] as const) {
      const pages: MessagePage[] = [];
      do {
        const after = pages.at(-1)?.next;
        pages.push(await search.findPage({ topic: 'parcels', by, key, messagesMax: 3, after }));
      } while (pages.at(-1)?.next !== undefined);
      const found = pages.flatMap(({ messages }) => messages);
      expect(pages.length).toBeGreaterThan(2);
      expect(new Set(found.map(({ brokerName }) => brokerName)).size).toBe(2);
      expect(found.map(({ body }) => Number(body)).sort((a, b) => a - b)).toEqual(
        Array.from({ length: 45 / step }, (_, n) => n * step),
      );
    }

    const ask = (more: Record<string, string>) => {
      const times = { beginTimestamp: '0', endTimestamp: '9223372036854775807' };
      const fields = { topic: 'parcels', key: 'green', maxNum: '9', indexType: 'T', ...times };
      return cluster.call(reader, { code: QUERY_MESSAGE, fields: { ...fields, ...more } });
    };
    const { INVALID_PARAMETER, NO_PERMISSION, QUERY_NOT_FOUND, SUCCESS } = responseCodes;
    const nowMs = cluster.plain.clock.wallMs();
    const answers = [
      await ask({}),
      await ask({ topic: 'orders' }),
      await ask({ indexType: 'X' }),
      await ask({ lastKey: 'x' }),
      // Of another broker's message, only the hour counts.
      await ask({ lastKey: `${nowMs - (nowMs % 3_600_000)}@parcels@T@green@ID@1` }),
      await ask({ lastKey: '3600000@parcels@T@green@ID@1' }),
    ];
    expect(answers.map(({ code }) => code)).toEqual([
      SUCCESS,
      NO_PERMISSION,
      INVALID_PARAMETER,
      INVALID_PARAMETER,
      SUCCESS,
      QUERY_NOT_FOUND,
    ]);
  }));

test('a list is deleted on all replicas, and only if all its names may be', () =>
  withClosedCluster({}, async (cluster) => {
    const names = Array.from({ length: 70 }, (_, n) => `old${n}`);
    for (const name of names) await cluster.send(ADMIN, name);
    await using admin = DirectAdmin.start(cluster.runtimeOf(ADMIN), LIMITS);
    const { master } = cluster;
    for (const groupName of ['old0', 'old69']) {
      await cluster.call(ADMIN, { code: 200, body: Buffer.from(JSON.stringify({ groupName })) });
    }
    const left = async (code: number): Promise<number[]> => {
      await cluster.sleep(1000);
      const asked = ['a', 'b'].map((host) => cluster.call(ADMIN, { code }, `${host}:10911`));
      return (await Promise.all(asked)).map(
        ({ body }) => body.toString().match(/"old\d+":/g)?.length ?? 0,
      );
    };
    const [TOPICS, GROUPS] = [21, 201];
    const user = await cluster.addUser(
      'user',
      'Allow Delete Topic:old*',
      'Allow Delete Group:old*',
    );
    await using limited = DirectAdmin.start(cluster.runtimeOf(user), LIMITS);
    await expect(limited.deleteTopics(master, [...names, 'orders'], {})).rejects.toThrow(
      'Topic:orders',
    );
    await expect(limited.deleteGroups(master, [...names, 'billing'], {})).rejects.toThrow(
      'Group:billing',
    );
    await expect(admin.deleteTopics(master, [...names, 'TBW102'], {})).rejects.toThrow(
      'system topic',
    );
    await expect(admin.deleteGroups(master, [...names, ' '], {})).rejects.toThrow('is blank');
    await expect(admin.deleteTopics(master, [], {})).rejects.toThrow('the list is empty');
    expect([await left(TOPICS), await left(GROUPS)]).toEqual([
      [70, 70],
      [2, 2],
    ]);

    await limited.deleteTopics(master, names, {});
    await limited.deleteGroups(master, names, {});
    expect([await left(TOPICS), await left(GROUPS)]).toEqual([
      [0, 0],
      [0, 0],
    ]);
  }));
