/** A change holds on every broker group, or its command says where it does not hold yet. */
import { expect, test, vi } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Consumer, newGroupConfig } from '../../client/mod.ts';
import { siteReport } from '../../protocol/bodies/mod.ts';
import { addressesOf } from '../cluster/running-cluster.ts';
import { MEETING_MS, ONE_QUEUE, OneCluster } from './world.ts';

const missing = (...names: string[]) => ({ code: 'GroupsMissing', names });
const PLAIN = { ...ONE_QUEUE, perm: 6, order: false, attributes: {} };

test.each(['single', 'controllers', 'dledger'] as const)(
  'a %s group that was down has made all changes before it is in a route again',
  (replication) =>
    OneCluster.run({ groups: [{ name: 'a' }, { name: 'b', replication }] }, async (it) => {
      const { connection, cluster } = it;
      await admin.createTopic(connection, 'erased', ONE_QUEUE);
      await admin.createTopic(connection, 'grown', { ...ONE_QUEUE, retentionHours: 5 });
      await admin.createGroup(connection, 'billing');
      await it.send('b', 'erased', 'secret');
      await it.kill('b');
      const changes = [
        () => it.deleteTopic('erased'),
        () => admin.updateTopic(connection, 'grown', { readQueues: 3, retentionHours: 0 }),
        () =>
          admin.createTopic(connection, 'later', {
            ...ONE_QUEUE,
            messageType: 'FIFO',
            allowReorder: true,
          }),
        () => admin.updateGroup(connection, 'billing', { retries: 3 }),
        () => admin.createGroup(connection, 'audit', { order: true }),
      ];
      for (const change of changes) await expect(change()).rejects.toMatchObject(missing('b'));
      cluster.start();
      for (let look = 0; look < 300; look++) {
        expect(await it.routeOf('erased')).toEqual([]);
        await it.sleep(100);
      }
      expect(await it.topicAt('b', 'erased')).toBeUndefined();
      for (const topic of ['grown', 'later']) {
        expect(await it.topicAt('b', topic)).toEqual(await it.topicAt('a', topic));
      }
      expect(await it.groupAt('b', 'billing')).toMatchObject({ retryMaxTimes: 3 });
      expect(await it.groupAt('b', 'audit')).toMatchObject({ consumeMessageOrderly: true });
    }),
);

test('a topic that was deleted and made again comes back empty', () =>
  OneCluster.run('ab', async (it) => {
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await it.send('b', 'orders', 'old');
    await it.kill('b');
    await expect(it.deleteTopic('orders')).rejects.toMatchObject(missing('b'));
    await expect(it.deleteTopic('orders')).rejects.toMatchObject({ code: 'GroupsAbsent' });
    const again = admin.createTopic(it.connection, 'orders', { readQueues: 2, writeQueues: 2 });
    await expect(again).rejects.toMatchObject(missing('b'));
    await it.start('b');
    expect(await it.topicAt('b', 'orders')).toMatchObject({ writeQueues: 2 });
    expect(await it.countMessages('b', 'orders')).toBe(0);
    expect(await it.routeOf('orders')).toEqual(['a', 'b']);
  }));

test('a topic that was made again counts in the lag of its readers, until they are deleted', () =>
  OneCluster.run('a', async (it) => {
    const { connection } = it;
    const lagOf = async (group: string) => (await admin.diagnoseGroup(connection, group)).lag;
    await admin.createTopic(connection, 'orders', ONE_QUEUE);
    await it.send('a', 'orders', 'old');
    for (const group of ['billing', 'other']) await admin.createGroup(connection, group, {});
    const reset = { group: 'billing', topic: 'orders', to: 'last' } as const;
    await admin.applyOffsetReset(connection, await admin.previewOffsetReset(connection, reset));
    await it.deleteTopic('orders');
    await admin.createTopic(connection, 'orders', ONE_QUEUE);
    await it.send('a', 'orders', 'new', 'newer');
    await it.kill('a');
    await it.start('a');
    expect([await lagOf('billing'), await lagOf('other')]).toEqual([2, 0]);
    await it.deleteGroup('billing');
    await admin.createGroup(connection, 'billing', {});
    expect(await lagOf('billing')).toBe(0);
  }));

test('a group that was cut off keeps only the messages that it took for the next topic of that name', () =>
  OneCluster.run('ab', async (it) => {
    const { cluster, connection } = it;
    await admin.createTopic(connection, 'orders', ONE_QUEUE);
    await it.send('b', 'orders', 'deleted', 'deleted too');
    cluster.cut('a0', 'b0');
    const clusterWide = { clusterChange: 'readQueueNums,writeQueueNums' };
    await connection.direct.deleteTopic(it.addressOf('a'), 'orders', { clusterWide });
    await connection.direct.putTopic(it.addressOf('a'), {
      ...PLAIN,
      topic: 'orders',
      clusterWide: { ...clusterWide, clusterPlace: '*' },
    });
    await it.sleep(100);
    await it.send('b', 'orders', 'acknowledged');
    await cluster.heal();
    await it.sleep(30_000);
    expect(await it.countMessages('b', 'orders')).toBe(1);
  }));

test('a change passes through a third group, and a forgotten group is not waited for', () =>
  OneCluster.run('abcd', async (it) => {
    const { connection } = it;
    await admin.createTopic(connection, 'orders', ONE_QUEUE);
    await it.kill('c', 'd');
    await expect(it.deleteTopic('orders')).rejects.toMatchObject(missing('c', 'd'));
    await it.kill('a');
    await it.start('c');
    expect(await it.topicAt('c', 'orders')).toBeUndefined();
    await it.start('a');
    await admin.forgetBrokerGroup(await admin.lookUpMasters(connection), 'd');
    await admin.createTopic(connection, 'stock', ONE_QUEUE);
  }));

test("what RocketMQ's requests do on one group stays there, and no other change undoes it", () =>
  OneCluster.run('abc', async (it) => {
    const { direct } = it.connection;
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await direct.putTopic(it.addressOf('a'), { ...PLAIN, topic: 'only-a' });
    await direct.putTopic(it.addressOf('b'), { ...PLAIN, topic: 'orders', readQueues: 4 });
    await direct.deleteTopic(it.addressOf('c'), 'orders');
    await admin.updateTopic(it.connection, 'orders', { perm: 4 });
    await it.kill('a', 'b', 'c');
    await it.cluster.heal();
    await it.sleep(70_000);
    expect(await it.topicAt('a', 'orders')).toMatchObject({ perm: 4, readQueues: 1 });
    expect(await it.topicAt('b', 'orders')).toMatchObject({ perm: 4, readQueues: 4 });
    expect(await it.topicAt('c', 'orders')).toBeUndefined();
    expect(await it.routeOf('only-a')).toEqual(['a']);
  }));

test('an added group takes the consumer groups, and the topics that may spread', () =>
  OneCluster.run('ab', async (it) => {
    const { connection } = it;
    await admin.createTopic(connection, 'orders', { ...ONE_QUEUE, retentionHours: 5 });
    await admin.createTopic(connection, 'ordered', { messageType: 'FIFO' });
    await admin.createTopic(connection, 'compacted', { compacted: true });
    await admin.createTopic(connection, 'only-a', { broker: 'a' });
    await admin.createTopic(connection, 'gone', ONE_QUEUE);
    for (const group of 'ab') {
      await connection.direct.putTopic(it.addressOf(group), { ...PLAIN, topic: 'by-mqadmin' });
      await connection.direct.deleteTopic(it.addressOf(group), 'gone');
    }
    await admin.createGroup(connection, 'billing', { order: true, retries: 4 });
    await it.sleep(1000);
    await it.add('c');
    const all = ['orders', 'ordered', 'compacted', 'only-a', 'gone', 'by-mqadmin'];
    const found = await Promise.all(all.map((topic) => it.topicAt('c', topic)));
    expect(found.flatMap((config) => config?.topic ?? [])).toEqual(['orders', 'by-mqadmin']);
    expect(found[0]).toEqual(await it.topicAt('a', 'orders'));
    expect(await it.groupAt('c', 'billing')).toEqual(await it.groupAt('a', 'billing'));
    expect(await it.routeOf('orders')).toEqual(['a', 'b', 'c']);
  }));

test('a group that is added while the others are down, and gets a topic, takes theirs later', () =>
  OneCluster.run('a', async (it) => {
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await it.kill('a');
    await it.add('b');
    await admin.createTopic(it.connection, 'later', ONE_QUEUE);
    await it.start('a');
    await it.sleep(MEETING_MS);
    expect(await it.routeOf('orders')).toEqual(['a', 'b']);
    expect(await it.routeOf('later')).toEqual(['b']);
  }));

test('a group that is added while the others are down takes the settings of consumer groups that it has met first', () =>
  OneCluster.run('a', async (it) => {
    const { connection } = it;
    const { nameServers, runtime } = it.access;
    const names = ['used', 'changed', 'unused'];
    for (const name of names) await admin.createGroup(connection, name, { retries: 3 });
    await admin.createTopic(connection, 'orders', ONE_QUEUE);
    await it.kill('a');
    await it.add('b');
    await admin.createTopic(connection, 'later', ONE_QUEUE);
    const options = { nameServers, group: 'used', subscriptions: { later: '*' } };
    await using _consumer = await Consumer.start(runtime, options);
    await it.sleep(1000);
    const changed = { ...newGroupConfig('changed'), retryMaxTimes: 7 };
    await connection.direct.putGroups(it.addressOf('b'), [changed]);
    expect(await it.groupAt('b', 'used')).toEqual(newGroupConfig('used'));
    await it.start('a');
    await it.sleep(MEETING_MS);
    const found = await Promise.all(names.map((name) => it.groupAt('b', name)));
    expect(found.map((group) => group?.retryMaxTimes)).toEqual([3, 7, 3]);
  }));

test('the first group of another broker set takes no topics', () =>
  OneCluster.run({ groups: [{ name: 'main-0' }] }, async (it) => {
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await it.sleep(1000);
    await it.add('hot-0');
    await it.add('main-1');
    expect(await it.routeOf('orders')).toEqual(['main-0', 'main-1']);
  }));

test('an added group waits for a group of its own set, and takes nothing from a closed one', () =>
  OneCluster.run({ groups: [{ name: 'main-0' }, { name: 'hot-0' }] }, async (it) => {
    const { direct } = it.connection;
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await admin.createGroup(it.connection, 'billing', { order: true });
    await direct.putGroups(it.addressOf('main-0'), [newGroupConfig('stale')]);
    await direct.updateBrokerConfig(it.addressOf('main-0'), { brokerPermission: '0' });
    await it.add('main-1');
    expect(await it.groupAt('main-1', 'billing')).toBeDefined();
    expect(await it.groupAt('main-1', 'stale')).toBeUndefined();
    expect(await it.topicAt('main-1', 'orders')).toBeUndefined();
    await direct.updateBrokerConfig(it.addressOf('main-0'), { brokerPermission: '6' });
    await it.sleep(MEETING_MS);
    expect(await it.topicAt('main-1', 'orders')).toBeDefined();
  }));

test('when two clusters of one name meet, the deletions of one delete nothing in the other', () => {
  const groups = Array.from('abxy', (name) => ({
    name,
    settings: [`namesrvAddr=names${'ab'.includes(name) ? 0 : 1}:9876`],
  }));
  return OneCluster.run({ groups, nameServers: 2 }, async (it) => {
    const { runtime, nameServers } = it.access;
    const [ours, theirs] = nameServers.map((one) => admin.connect(runtime, { nameServers: [one] }));
    for (const [connection, deleted] of [
      [ours, 'stock'],
      [theirs, 'orders'],
    ] as const) {
      if (connection === undefined) throw new Error('Cannot find two name servers');
      for (const topic of ['orders', 'stock']) {
        await admin.createTopic(connection, topic, ONE_QUEUE);
      }
      await it.sleep(1000);
      await connection.admin.deleteTopic(deleted);
    }
    for (const name of ['x0', 'y0']) it.cluster.server(name).restart(['namesrvAddr=names0:9876']);
    await it.sleep(60_000);
    for (const group of 'ab') expect(await it.topicAt(group, 'orders')).toBeDefined();
    for (const group of 'xy') expect(await it.topicAt(group, 'stock')).toBeDefined();
  });
});

test.each(['forgotten', 'still known'])(
  'a visitor that is %s brings no deletion from other name servers, and undoes none',
  (how) => {
    const at = (index: number) => [`namesrvAddr=names${index}:9876`];
    const groups = [
      ...['visitor', 'friend'].map((name) => ({ name, settings: at(1) })),
      { name: 'a', settings: at(0) },
    ];
    return OneCluster.run({ groups, nameServers: 2 }, async (it) => {
      const { runtime, nameServers } = it.access;
      await using ours = admin.connect(runtime, { nameServers: nameServers.slice(0, 1) });
      await using theirs = admin.connect(runtime, { nameServers: nameServers.slice(1) });
      const move = async (index: number) => {
        it.cluster.server('visitor0').restart(at(index));
        await it.sleep(30_000);
      };
      // The visitor's cluster is the older one.
      it.cluster.addGroup({ name: 'b', settings: at(0) });
      await it.sleep(MEETING_MS);
      for (const topic of ['orders', 'gone']) await admin.createTopic(ours, topic, ONE_QUEUE);
      await it.kill('b');
      await expect(ours.admin.deleteTopic('gone')).rejects.toThrow('missing on b');
      await move(0);
      await move(1);
      if (how === 'forgotten') await ours.direct.forgetBrokerGroup(it.addressOf('a'), 'visitor');
      await theirs.direct.putTopic(it.addressOf('visitor'), { ...PLAIN, topic: 'orders' });
      await theirs.admin.deleteTopic('orders');
      await move(0);
      await it.start('b');
      for (const group of 'ab') expect(await it.topicAt(group, 'orders')).toBeDefined();
      expect(await it.topicAt('b', 'gone')).toBeUndefined();
      expect(await ours.direct.otherGroups(it.addressOf('a'))).toEqual(['b', 'visitor']);
    });
  },
);

test('a group that had wrong or new name servers still gets the changes of its cluster', () => {
  const at = (index: number) => [`namesrvAddr=names${index}:9876`];
  const groups = Array.from('ab', (name) => ({ name, settings: at(0) }));
  return OneCluster.run({ groups, nameServers: 2 }, async (it) => {
    const { runtime, nameServers } = it.access;
    await using first = admin.connect(runtime, { nameServers: nameServers.slice(0, 1) });
    await using second = admin.connect(runtime, { nameServers: nameServers.slice(1) });
    const restart = async (name: string, settings: string[]) => {
      it.cluster.server(`${name}0`).restart(settings);
      await it.sleep(2 * MEETING_MS);
    };
    const topics = ['typo', 'moved'];
    for (const topic of topics) await admin.createTopic(first, topic, ONE_QUEUE);
    await it.kill('b');
    await expect(first.admin.deleteTopic('typo')).rejects.toThrow('missing on b');
    await restart('b', ['namesrvAddr=names0:9999']);
    await restart('b', at(0));
    expect(await it.topicAt('b', 'typo')).toBeUndefined();

    await it.kill('b');
    await restart('a', at(1));
    await expect(second.admin.deleteTopic('moved')).rejects.toThrow('missing on b');
    await restart('b', ['namesrvAddr=names0:9876;names1:9876']);
    expect(await it.topicAt('b', 'moved')).toBeUndefined();
  });
});

test("a topic that RocketMQ's tools create again outlasts a deletion that comes late", () =>
  OneCluster.run('ab', async (it) => {
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await it.send('b', 'orders', 'deleted', 'deleted too');
    await it.kill('b');
    await expect(it.deleteTopic('orders')).rejects.toMatchObject(missing('b'));
    await it.kill('a');
    await it.start('b');
    await it.connection.direct.putTopic(it.addressOf('b'), { ...PLAIN, topic: 'orders' });
    await it.send('b', 'orders', 'new');
    await it.start('a');
    expect(await it.countMessages('b', 'orders')).toBe(1);
  }));

test('a newcomer from a copy of the cluster with the same name servers deletes nothing', () =>
  OneCluster.run('ab', async (it) => {
    const { cluster, connection } = it;
    await admin.createTopic(connection, 'orders', ONE_QUEUE);
    await it.send('a', 'orders', 'kept');
    await it.kill('a');
    // From here on, b stands for the copy, and is never seen again.
    await it.add('spare');
    await expect(connection.admin.deleteTopic('orders')).rejects.toThrow('missing on a');
    await cluster.removeGroup('b');
    await it.start('a');
    await it.sleep(30_000);
    await it.kill('a');
    await it.start('a');
    expect(await it.countMessages('a', 'orders')).toBe(1);
  }));

test.each([
  ['is restarted', 2 * 3_600_000],
  ['keeps running', 600_000],
] as const)(
  'a store from a copy of the cluster that takes the place of its twin deletes nothing: the other group %s',
  (how, laterMs) =>
    OneCluster.run('ab', async (it) => {
      const { cluster, connection } = it;
      for (const topic of ['orders', 'gone']) await admin.createTopic(connection, topic, ONE_QUEUE);
      await it.send('a', 'orders', 'kept');
      await it.kill('a', 'b');
      const { host } = cluster.server('b0');
      const original = host.snapshot();
      // Without a, b lives the life of the copy.
      await it.start('b');
      await expect(connection.admin.deleteTopic('orders')).rejects.toThrow('missing on a');
      await it.kill('b');
      const copy = host.snapshot();
      host.replaceDisk(original);
      await it.start('a');
      await it.start('b');
      await it.sleep(laterMs);
      await it.kill('b', ...(how === 'is restarted' ? ['a'] : []));
      host.replaceDisk(copy);
      await it.start('b');
      if (how === 'is restarted') await it.start('a');
      await it.sleep(60_000);
      expect(await it.countMessages('a', 'orders')).toBe(1);

      await it.kill('a');
      await expect(connection.admin.deleteTopic('gone')).rejects.toThrow('missing on a');
      await it.start('a');
      expect(await it.topicAt('a', 'gone')).toBeUndefined();
      expect(await it.countMessages('a', 'orders')).toBe(1);
    }),
);

test('an old deletion counts if a known group has got it late', () =>
  OneCluster.run('abc', async (it) => {
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await it.kill('a', 'b');
    await expect(it.connection.admin.deleteTopic('orders')).rejects.toThrow('missing on a');
    await it.kill('c');
    await it.start('a');
    await it.start('b');
    await it.sleep(2 * 3_600_000);
    await it.kill('a');
    await it.start('c');
    await it.kill('c');
    await it.start('a');
    expect(await it.routeOf('orders')).toEqual([]);
  }));

test('a lookup at a standby waits for a topic that was just created', () => {
  const groups = ['a', 'b'].map((name) => ({ name, replication: 'controllers' }) as const);
  return OneCluster.run({ groups, hasStandby: true }, async (it) => {
    const connect = (site: 'east' | 'west') =>
      admin.connect(it.access.runtime, {
        nameServers: addressesOf(it.cluster, 'nameserver', site),
      });
    // It asks before any copy can have arrived.
    const lookup = connect('west').admin.findRoute('orders');
    await admin.createTopic(connect('east'), 'orders', ONE_QUEUE);
    expect((await lookup)?.brokers).toHaveLength(2);
  });
});

test('two sites know the groups of each other, and do not repeat them at rest', () => {
  const groups = ['a', 'b'].map((name) => ({ name, replication: 'controllers' }) as const);
  return OneCluster.run({ groups, hasStandby: true }, async (it) => {
    await it.sleep(MEETING_MS);
    using decoded = vi.spyOn(siteReport, 'decode');
    await it.sleep(MEETING_MS);
    const lists = decoded.mock.results.map(({ value }) => value.setup.groups.length);
    expect(new Set(lists)).toEqual(new Set([0]));
    const status = await it.connection.direct.site.findStatus(it.addressOf('a'));
    expect(status?.peer?.setup?.groups).toEqual(['a', 'b']);
  });
});

test('a change reaches a group that no tool has told within a moment', () =>
  OneCluster.run('abc', async (it) => {
    const clusterWide = { clusterChange: 'readQueueNums,writeQueueNums', clusterPlace: '*' };
    await it.sleep(30_000);
    await it.connection.direct.putTopic(it.addressOf('a'), {
      ...PLAIN,
      topic: 'orders',
      clusterWide,
    });
    await it.sleep(200);
    expect(await it.routeOf('orders')).toEqual(['a', 'b', 'c']);
  }));

test('a deletion that a frozen master reads late does not delete the next topic of that name', () =>
  OneCluster.run('ab', async (it) => {
    const { cluster, connection } = it;
    await admin.createTopic(connection, 'orders', ONE_QUEUE);
    const { direct } = connection;
    const [a, b] = [it.addressOf('a'), it.addressOf('b')];
    const late = { clusterChange: '-', clusterAskedMs: await direct.findWallMs(a) };
    cluster.server('a0').host.pause(20_000);
    await expect(direct.deleteTopic(a, 'orders', { clusterWide: late })).rejects.toThrow('answer');
    await direct.deleteTopic(b, 'orders', { clusterWide: { clusterChange: '-' } });
    const clusterWide = { clusterChange: 'writeQueueNums', clusterPlace: '*' };
    await direct.putTopic(b, { ...PLAIN, topic: 'orders', clusterWide });
    await it.send('b', 'orders', 'new');
    await it.sleep(50_000);
    expect(await it.countMessages('b', 'orders')).toBe(1);
  }));

test('a change of a consumer group reaches a broker group that has never had it', () =>
  OneCluster.run('ab', async (it) => {
    await it.kill('b');
    await it.connection.direct.putGroups(it.addressOf('a'), [newGroupConfig('billing')]);
    const change = admin.updateGroup(it.connection, 'billing', { consume: false });
    await expect(change).rejects.toMatchObject(missing('b'));
    await it.start('b');
    expect(await it.groupAt('b', 'billing')).toMatchObject({ consumeEnable: false });
  }));

test('a group that copies from an outdated one also makes the changes that the others have', () =>
  OneCluster.run('ab', async (it) => {
    await admin.createGroup(it.connection, 'billing');
    it.cluster.cut('a0', 'b0');
    const { direct } = it.connection;
    const changed = { ...newGroupConfig('billing'), retryMaxTimes: 3 };
    await direct.putGroups(it.addressOf('b'), [changed], {
      clusterWide: { clusterChange: 'retryMaxTimes' },
    });
    const other = { ...changed, retryQueueNums: 2 };
    await direct.putGroups(it.addressOf('a'), [{ ...other, retryMaxTimes: 16 }], {
      clusterWide: { clusterChange: 'retryQueueNums' },
    });
    await it.sleep(1000);
    await it.add('c');
    expect(await it.groupAt('c', 'billing')).toMatchObject({ retryMaxTimes: 3, retryQueueNums: 2 });
  }));

test('a group that has joined an outdated one takes the deletions of the others', () =>
  OneCluster.run('ab', async (it) => {
    await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
    await it.kill('b');
    await expect(it.deleteTopic('orders')).rejects.toMatchObject(missing('b'));
    await it.kill('a');
    await it.start('b');
    await it.add('c');
    expect(await it.routeOf('orders')).toEqual(['b', 'c']);
    await it.start('a');
    await it.sleep(MEETING_MS);
    expect(await it.routeOf('orders')).toEqual([]);
  }));
