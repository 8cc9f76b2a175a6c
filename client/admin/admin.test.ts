import { describe, expect, test } from 'vitest';
import { consumeStats } from '../../protocol/bodies/mod.ts';
import { type TopicT, withTopic } from '../../test/fakes/client/topic-t.ts';

/** Two brokers. The topic has two queues on each, and eight messages. */
function world(body: (it: TopicT) => Promise<void>): Promise<void> {
  return withTopic({ brokers: 2, queues: 2 }, async (it) => {
    await it.send(8);
    await body(it);
  });
}

describe('Admin', () => {
  test('lists clusters and every broker, the dead ones with what is wrong', () =>
    world(async ({ cluster, brokers, admin }) => {
      const { clusters } = await admin.clusterInfo();
      expect(clusters).toEqual(new Map([['DefaultCluster', ['broker-a', 'broker-b']]]));
      const [first] = brokers;
      await cluster.killUnnoticed(first);
      const [dead, alive] = await admin.brokers();
      expect(dead).toMatchObject({ brokerName: 'broker-a', runtimeInfo: undefined });
      expect(dead?.error?.message).toContain(first.routedAddress);
      expect(alive).toMatchObject({
        brokerName: 'broker-b',
        brokerId: 0,
        cluster: 'DefaultCluster',
      });
      expect(alive?.runtimeInfo?.get('brokerVersionDesc')).toBe('V5_3_3');
    }));

  test('makes a topic on a cluster, or on one broker', () =>
    world(async ({ tap, brokers, admin }) => {
      const attributes = { 'message.type': 'FIFO', 'reserve.time': undefined };
      await admin.putTopic({ topic: 'N', attributes: { 'reserve.time': '3' } });
      const all = await admin.putTopic({
        topic: 'N',
        cluster: 'DefaultCluster',
        readQueues: 3,
        attributes,
      });
      expect(all).toEqual(brokers.map(({ routedAddress }) => routedAddress));
      expect(tap.sentTo(brokers[0], ['UPDATE_AND_CREATE_TOPIC']).at(-1)).toMatchObject({
        fields: {
          topic: 'N',
          readQueueNums: '3',
          writeQueueNums: '8',
          perm: '6',
          attributes: '+message.type=FIFO,-reserve.time',
        },
      });
      expect(await admin.putTopic({ topic: 'N', broker: 'broker-b' })).toEqual([
        brokers[1].routedAddress,
      ]);
      expect(await admin.putTopic({ topic: 'N', broker: 'broker-a0:10911' })).toEqual([
        'broker-a0:10911',
      ]);
      const unknown = admin.putTopic({ topic: 'N', broker: 'nobody' });
      await expect(unknown).rejects.toThrow('brokers are: broker-a, broker-b');
      const nowhere = admin.putTopic({ topic: 'N', cluster: 'd' });
      await expect(nowhere).rejects.toThrow('clusters are: DefaultCluster');
      await expect(admin.putTopic({ topic: 'a b' })).rejects.toMatchObject({
        name: 'InvalidParameter',
      });
    }));

  test('removes a topic from the brokers and from the routes', () =>
    world(async ({ brokers, admin }) => {
      expect(await admin.deleteTopic('T')).toHaveLength(2);
      for (const { address } of brokers) {
        expect(await admin.findTopicConfig(address, 'T')).toBeUndefined();
      }
      expect(await admin.findRoute('T')).toBeUndefined();
      const topics = await admin.topics();
      expect([topics.includes('T'), topics.includes('TBW102')]).toEqual([false, true]);
    }));

  test('tells how full the queues of a topic are', () =>
    world(async ({ admin }) => {
      const status = await admin.topicStatus('T');
      expect(
        status.map(({ brokerName, queueId, offsetMax }) => [brokerName, queueId, offsetMax]),
      ).toEqual([
        ['broker-a', 0, 2],
        ['broker-a', 1, 2],
        ['broker-b', 0, 2],
        ['broker-b', 1, 2],
      ]);
      await expect(admin.topicStatus('X')).rejects.toMatchObject({ name: 'TopicNotFound' });
    }));

  test('tells how far a group is, as far as brokers know it', () =>
    world(async ({ tap, brokers, admin, direct }) => {
      await direct.beginAt(
        brokers[1].address,
        { group: 'g', topic: 'T', queueId: 0 },
        { offset: 1 },
      );
      const { queues } = await admin.consumerProgress('g', 'T');
      expect(queues.filter(({ consumerOffset }) => consumerOffset > 0)).toMatchObject([
        {
          topic: 'T',
          brokerName: 'broker-b',
          queueId: 0,
          brokerOffset: 2,
          consumerOffset: 1,
          pullOffset: 1,
        },
      ]);
      expect(await admin.consumerProgress('nobody')).toEqual({ tps: 0, queues: [] });
      const body = consumeStats.encode({ consumeTps: 1.5, offsetTable: new Map() });
      for (const broker of brokers) {
        tap.answer(broker, ['GET_CONSUME_STATS'], () => ({ code: 0, body }));
      }
      expect((await admin.consumerProgress('g', 'T')).tps).toBe(3);
    }));

  test('shows settings and changes them', () =>
    world(async ({ nameServers, brokers, admin }) => {
      const [{ address }] = brokers;
      await admin.updateBrokerConfig(address, { traceOn: 'false' });
      expect(Object.fromEntries(await admin.brokerConfig(address))).toMatchObject({
        brokerName: 'broker-a',
        traceOn: 'false',
      });
      await admin.updateNameServerConfig({ orderMessageEnable: 'true' });
      const settings = (await admin.nameServerConfig()).get(nameServers) ?? [];
      expect(Object.fromEntries(settings)).toMatchObject({
        listenPort: '9876',
        orderMessageEnable: 'true',
      });
    }));

  test('escapes the settings that it sends, and takes those of an answer as they are', () =>
    world(async ({ admin, brokers: [broker], tap }) => {
      const answer = { code: 0, body: Buffer.from('path=C\\x=y\n') };
      tap.answer(broker, ['GET_BROKER_CONFIG', 'UPDATE_BROKER_CONFIG'], () => answer);
      expect(await admin.brokerConfig(broker.address)).toEqual(new Map([['path', 'C\\x=y']]));
      await admin.updateBrokerConfig(broker.address, { path: 'C\\x', other: '1' });
      expect(tap.requests.at(-1)?.body.toString()).toBe('path=C\\\\x\nother=1\n');
    }));
});
