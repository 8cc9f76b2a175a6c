/** Commands that inspect or change a cluster, run against two simulated brokers. */

import { describe, expect, test } from 'vitest';
import { consumeStats, kvTable } from '../../protocol/bodies/mod.ts';
import type { ClusterSpec } from '../../test/cluster/spec.ts';
import { type TopicT, withTopic } from '../../test/fakes/client/topic-t.ts';
import { FakeInvocation } from '../../test/fakes/invocation.ts';
import { createTopic, deleteTopic } from '../../test/fakes/operation-commands.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import type { OutputForm } from '../output.ts';
import { changeConfig, listCluster, showBrokers, showConfig } from './brokers.ts';
import { showProgress } from './groups.ts';
import { queryMessages, viewMessage } from './messages/search.ts';
import { showTime } from './times.ts';
import { listTopics, showRoute, showTopic } from './topics.ts';

interface World extends TopicT {
  readonly table: FakeInvocation;
  readonly json: FakeInvocation;
}

/** A cluster of two brokers. The topic `T` has two queues on each broker and eight messages. */
function world(body: (world: World) => Promise<void>): Promise<void> {
  const settings = ['brokerClusterName=c', 'regionId=x=y'];
  return withTopic({ brokers: 2, queues: 2, settings }, async (it) => {
    await it.send(8);
    const invocation = (form: OutputForm) => new FakeInvocation(it.runtime, it.nameServers, form);
    await body({ ...it, table: invocation('table'), json: invocation('json') });
  });
}

describe('brokers', () => {
  test('are listed, those that do not answer with the reason', () =>
    world(async ({ tap, cluster, brokers, table, json }) => {
      await cluster.killUnnoticed(brokers[0]);
      const ofJava = kvTable.encode({ table: new Map([['brokerVersionDesc', 'V4_9_8']]) });
      tap.answer(brokers[1], ['GET_BROKER_RUNTIME_INFO'], () => ({ code: 0, body: ofJava }));
      await listCluster(table);

      expect(table.printed).toHaveLength(3);
      expect(table.printed[1]).toMatch(/^c +broker-a +0 +10\.0\.0\.3:10911 +- .*10911/);
      expect(table.printed[2]).toMatch(/^c +broker-b .* V4_9_8 +- +- +- +ready$/);
      await listCluster(json);
      expect(json.json()).toMatchObject([
        { brokerName: 'broker-a', version: null },
        { brokerName: 'broker-b', version: 'V4_9_8', state: 'ready' },
      ]);
    }));

  test('show the settings that were named, and refuse names that none has', () =>
    world(async ({ table, json }) => {
      await showConfig(table, ['regionId'], { broker: 'broker-b' });
      expect(table.printed.at(-1)).toBe('broker-b:0  regionId  x=y');
      await showConfig(json, [], {});
      expect(json.json()).toMatchObject([
        { brokerName: 'broker-a', config: { brokerName: 'broker-a', regionId: 'x=y' } },
        { brokerName: 'broker-b' },
      ]);
      const unknown = showConfig(table, ['regionId', 'pth'], {});
      await expect(unknown).rejects.toMatchObject({
        exit: 'NotFound',
        message: expect.stringContaining('a setting pth:') as string,
      });
    }));

  test('change settings only where it was said', () =>
    world(async ({ tap, brokers, table }) => {
      await expect(changeConfig(table, { a: '1' }, {})).rejects.toMatchObject({ exit: 'Usage' });
      const nobody = changeConfig(table, { a: '1' }, { broker: 'nobody' });
      await expect(nobody).rejects.toThrow('brokers are broker-a, broker-b');
      const nowhere = changeConfig(table, { a: '1' }, { cluster: 'd' });
      await expect(nowhere).rejects.toThrow('clusters are c');
      // Java brokers answer with success, also if they change nothing.
      tap.answer(brokers[1], ['UPDATE_BROKER_CONFIG'], () => ({ code: 0 }));
      const changes = { brokerName: 'broker-b', regionId: 'x', gone: '1' };
      await changeConfig(table, changes, { broker: brokers[1].routedAddress });
      const told = brokers.map((broker) =>
        tap.sentTo(broker, ['UPDATE_BROKER_CONFIG']).map(({ body }) => body.toString()),
      );
      expect(told).toEqual([[], ['brokerName=broker-b\nregionId=x\ngone=1\n']]);
      expect(table.printed).toEqual([
        'broker-b:0 has brokerName=broker-b now',
        'broker-b:0 has regionId=x=y, where "x" was asked for',
        'broker-b:0 has no gone: nothing changed',
      ]);
    }));
});

describe('topics', () => {
  test("are listed without the cluster's own, unless all are asked for", () =>
    world(async ({ setQueues, table, json }) => {
      for (const topic of ['%RETRY%g', '%DLQ%g']) await setQueues(1, topic);
      await listTopics(table, {});
      expect(table.printed).toEqual(['TOPIC  KIND', 'T      normal']);
      await listTopics(json, { all: true });
      const kinds = json.json() as readonly { topic: string; kind: string }[];
      expect(Object.fromEntries(kinds.map(({ topic, kind }) => [topic, kind]))).toMatchObject({
        '%DLQ%g': 'dead letter',
        '%RETRY%g': 'retry',
        T: 'normal',
        TBW102: 'system',
        'broker-a': 'system',
        c: 'system',
        c_REPLY_TOPIC: 'system',
        rmq_sys_REVIVE_LOG_c: 'system',
      });
    }));

  test('show where they are and what they hold', () =>
    world(async ({ table, json }) => {
      await showRoute(table, 'T');
      expect(table.printed[1]).toMatch(/^c +broker-a +0=10\.0\.0\.3:10911 +2 +2 +rw$/);
      await showTopic(json, 'T');
      expect(json.json()).toHaveLength(4);
      expect(json.json()).toMatchObject([
        { brokerName: 'broker-a', queueId: 0, messages: 2 },
        {},
        {},
        {},
      ]);
      for (const show of [showRoute, showTopic]) {
        await expect(show(table, 'X')).rejects.toMatchObject({ name: 'TopicNotFound' });
        await expect(show(table, 'a b')).rejects.toMatchObject({ name: 'InvalidParameter' });
      }
    }));

  test('are made where they are not yet', () =>
    world(async ({ tap, brokers, table }) => {
      const attribute = { 'message.type': 'FIFO' };
      await createTopic(table, 'N', { queues: 3, perm: 'r', attribute });
      expect(table.printed.slice(1)).toEqual([
        'N      c        broker-a  3     3      r     no',
        'N      c        broker-b  3     3      r     no',
      ]);
      for (const broker of brokers) {
        expect(tap.sentTo(broker, ['UPDATE_AND_CREATE_TOPIC']).at(-1)?.fields).toMatchObject({
          topic: 'N',
          readQueueNums: '3',
          perm: '4',
          attributes: '+message.type=FIFO',
        });
      }
      const removing = createTopic(table, 'M', { attribute: { 'reserve.time': '' } });
      await expect(removing).rejects.toThrow('"reserve.time" cannot be removed at creation');
      const again = createTopic(table, 'T', { broker: 'broker-a' });
      await expect(again).rejects.toThrow(
        'Topic "T" is there already, on broker-a: change it with `gantry admin topic update T`',
      );
    }));

  test('are deleted where they are', () =>
    world(async ({ admin, table }) => {
      await deleteTopic(table, 'T', {});
      expect(await admin.findRoute('T')).toBeUndefined();
      expect(table.printed).toEqual([
        'T is deleted with its messages, from 10.0.0.3:10911, 10.0.0.4:10911',
      ]);
      const again = deleteTopic(table, 'T', {});
      await expect(again).rejects.toMatchObject({ name: 'TopicNotFound' });
    }));
});

describe('groups', () => {
  test('show every queue; a group that never consumed is not there', () =>
    world(async ({ tap, brokers, direct, stored, table, json }) => {
      const nobody = showProgress(table, 'nobody', {});
      await expect(nobody).rejects.toMatchObject({ exit: 'NotFound' });
      await direct.beginAt(
        brokers[0].address,
        { group: 'g', topic: 'T', queueId: 0 },
        { offset: 1 },
      );
      const { body } = await direct
        .at(brokers[0].address)
        .send('GET_CONSUME_STATS', 'ask', { consumerGroup: 'g' });
      // A real rate needs a minute of steady reading.
      const busy = consumeStats.encode({ ...consumeStats.decode(body), consumeTps: 3 });
      tap.answer(brokers[0], ['GET_CONSUME_STATS'], () => ({ code: 0, body: busy }));
      await showProgress(json, 'g', {});
      expect(json.json()).toMatchObject({ group: 'g', lag: 3, tps: 3 });
      await showProgress(table, 'g', { topic: 'T' });
      expect(table.printed[1]).toMatch(/^T +broker-a:0 +2 +1 +1 +/);
      expect(table.printed[1]?.endsWith(showTime(stored()[0]?.storeTimestamp ?? 0))).toBe(true);
      expect(table.printed.at(-1)).toBe('g is 7 messages behind, and receives 3.0/s');
    }));
});

describe('messages', () => {
  test('are looked for where they can be', () =>
    world(async ({ table }) => {
      const id = '7F000001989A54224F007E6A1ADD0001';
      await expect(viewMessage(table, id, {})).rejects.toMatchObject({
        exit: 'NotFound',
        message: `There is no message with id ${id}; one that a producer made needs --topic too`,
      });
      const nowhere = queryMessages(table, { topic: 'X', key: 'k' });
      await expect(nowhere).rejects.toMatchObject({ name: 'TopicNotFound' });
    }));
});

const PAIR: ClusterSpec = {
  ...singleBrokers(0),
  groups: [{ name: 'a', replication: 'configured', brokers: 2 }],
};

test('`broker status` fails if only slaves are left, and `cluster list` shows them', () =>
  SimulatedCluster.run(PAIR, async (cluster) => {
    await cluster.server('a0').stop();
    const invocation = new FakeInvocation(cluster.runtime, NAME_SERVER);
    await expect(showBrokers(invocation, {})).rejects.toMatchObject({
      exit: 'NotFound',
      message: expect.stringContaining('No master is there now') as string,
    });
    await expect(listCluster(invocation)).resolves.toBeUndefined();
  }));
