import { expect, test } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { PROPERTY, TIMER_TOPIC } from '../../protocol/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { type Connection, connect } from '../connection.ts';
import { readDelayQueues } from './delay-queues.ts';
import { listDelayed } from './delayed-messages.ts';

const NOW_MS = 1_000_000;
const master = { cluster: 'c', brokerName: 'a', brokerId: 0, address: 'a:10911' };

/** Reads a broker whose timer topic has messages with these due times. */
function read(dueTimes: readonly number[], info: Record<string, string> = {}) {
  const queue = { topic: TIMER_TOPIC, queueId: 0, offsetMin: 0, offsetMax: dueTimes.length };
  const records = dueTimes.map((dueMs, queueOffset) => ({
    queueOffset,
    messageId: String(queueOffset),
    properties: new Map([[PROPERTY.TIMER_OUT_MS, String(dueMs)]]),
  }));
  const connection = {
    admin: { runtimeInfo: () => new Map(Object.entries(info)), brokerConfig: () => new Map() },
    direct: {
      findTopicStatus: (_: string, topic: string) => (topic === TIMER_TOPIC ? [queue] : []),
    },
    inspector: {
      messages: (_: string, __: unknown, { from, to }: { from: number; to: number }) =>
        records.slice(from, to),
    },
  } as unknown as Connection;
  return readDelayQueues({ connection, master, query: { count: 1 }, nowMs: NOW_MS });
}

const times = (count: number, dueMs: number): number[] =>
  Array.from({ length: count }, () => dueMs);

test('a waiting message is found behind any number of delivered ones', async () => {
  const found = await read([...times(50_001, NOW_MS - 1), NOW_MS + 1]);
  expect(found).toMatchObject([{ messages: 1, isCut: false }]);
});

test('only so many waiting messages are held in memory', async () => {
  expect(await read(times(50_001, NOW_MS + 1))).toMatchObject([{ messages: 50_000, isCut: true }]);
});

test('a message that is due still waits while the timer is behind', async () => {
  const due = [NOW_MS - 9000, NOW_MS - 3000, NOW_MS - 2000];
  expect(await read(due)).toEqual([]);
  expect(await read(due, { timerReadBehind: '5' })).toMatchObject([{ messages: 2 }]);
  expect(await read(due, { timerOffsetBehind: '1' })).toMatchObject([{ messages: 1 }]);
});

test('a search of a delay level finds its topic behind others, or says that it has stopped', () =>
  withAdminWorld(
    1,
    async (it) => {
      await using connection = connect(it.runtime, { nameServers: [NAME_SERVER] });
      await using producer = Producer.start(it.runtime, { nameServers: NAME_SERVER });
      for (const topic of ['many', 'one']) await it.createTopic(topic);
      for (const topic of ['many', 'many', 'one']) {
        await producer.send({ topic, body: 'b', delayLevel: 16 });
      }
      const list = (levelReadsMax?: number) =>
        listDelayed(connection, { topic: 'one', count: 5, levelReadsMax });
      expect(await list()).toMatchObject({ messages: [{ topic: 'one' }], isCut: false });
      expect(await list(2)).toMatchObject({ messages: [], isCut: true });
    },
    1,
  ));
