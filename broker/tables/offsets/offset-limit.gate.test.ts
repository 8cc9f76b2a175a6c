import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';

const POP = { queueId: -1, maxMsgNums: 1, invisibleTime: 30_000, pollTime: 0, initMode: 0 };

type Read = (world: BrokerWorld, topic: string, group: string) => ReturnType<BrokerWorld['ask']>;

const reads: [name: string, topicsMax: number, read: Read][] = [
  [
    'pulls',
    128,
    ({ ask }, topic, consumerGroup) =>
      ask('PULL_MESSAGE', pullHeader({ topic, consumerGroup, queueId: 0 })),
  ],
  [
    'pops',
    31,
    ({ ask }, topic, consumerGroup) => ask('POP_MESSAGE', { ...POP, topic, consumerGroup }),
  ],
];

test.each(reads)('a group that %s ever more topics leaves room for others', (_, topicsMax, read) =>
  withBroker(
    ['autoCreateTopicEnable=true', 'topicsMax=1000'],
    async (world) => {
      const remarkOf = async (topic: string, group: string) => {
        await world.ask('SEND_MESSAGE', sendHeader({ topic, queueId: 0 }), Buffer.from('x'));
        await sleep(world.runtime.clock, 300);
        return (await read(world, topic, group)).remark;
      };
      expect(await remarkOf('orders', 'good')).toBe('FOUND');
      let count = 0;
      while (count < 600 && (await remarkOf(`job-${count}`, 'careless')) === 'FOUND') count++;
      expect(count).toBe(topicsMax);
      expect(await remarkOf('refunds', 'careless')).toContain('cannot begin to consume');
      expect(await remarkOf('job-0', 'careless')).toBe('FOUND');
      expect(await remarkOf('refunds', 'good')).toBe('FOUND');
      expect(await remarkOf('refunds', 'new')).toContain('Cannot create consumer group new');
      const commit = { consumerGroup: 'careless', topic: 'refunds', queueId: 0, commitOffset: 1 };
      expect((await world.ask('UPDATE_CONSUMER_OFFSET', commit)).remark).toContain('cannot begin');

      await world.ask('UPDATE_BROKER_CONFIG', {}, Buffer.from('consumerGroupsMax=1000'));
      for (const group of ['new', 'careless']) {
        expect(await remarkOf('refunds', group)).toBe('FOUND');
      }
    },
    1,
    (disk) => void Object.assign(disk, { memoryBytes: 512 * 2048 }),
  ),
);

test('while the heap is nearly full, nothing new is created and the rest goes on', () => {
  let heap = 0;
  return withBroker(
    ['autoCreateTopicEnable=true'],
    async ({ ask, runtime }) => {
      const send = (topic: string) => ask('SEND_MESSAGE', sendHeader({ topic }), Buffer.from('x'));
      const pull = (topic: string, consumerGroup: string) =>
        ask('PULL_MESSAGE', pullHeader({ topic, consumerGroup }));
      const refused = async (...answers: ReturnType<typeof ask>[]) =>
        (await Promise.all(answers)).map(({ remark }) => remark?.includes('nearly full') === true);
      const tryAll = () =>
        refused(send('a'), pull('a', 'g'), send('new'), pull('a', 'new'), pull('b', 'g'));
      await Promise.all([send('a'), send('b')]);
      await pull('a', 'g');
      heap = 0.81;
      expect(await tryAll()).toEqual([false, false, true, true, true]);
      heap = 0.6;
      expect(await tryAll()).toEqual([false, false, true, true, true]);
      await sleep(runtime.clock, 10_000);
      expect(await tryAll()).not.toContain(true);
    },
    1,
    (disk) => void Object.assign(disk, { measureHeap: () => heap }),
  );
});

test('topics with many queues reach their limit sooner', () =>
  withBroker(
    ['autoCreateTopicEnable=true'],
    async ({ ask }) => {
      const create = async (topic: string, count = 1000) =>
        (await ask('UPDATE_AND_CREATE_TOPIC', topicOf(topic, '', count))).remark;
      expect(await create('first')).toBeUndefined();
      const sent = await ask('SEND_MESSAGE', sendHeader({ topic: 'new' }), Buffer.from('x'));
      expect(sent.remark).toContain('this broker has memory for 1800');
      expect(await create('second', 100)).toBeUndefined();
      expect(await create('third')).toContain('this broker has memory for 2400');
      expect(await create('second')).toContain('this broker has memory for 2400');
      expect(await create('first', 1)).toBeUndefined();
      expect(await create('second')).toBeUndefined();
    },
    1,
    (disk) => void Object.assign(disk, { memoryBytes: 2400 * 4096 }),
  ));
