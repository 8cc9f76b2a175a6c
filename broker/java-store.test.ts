import { describe, expect, test } from 'vitest';
import { topicConfigTable } from '../protocol/bodies/mod.ts';
import { decodeRecords, messagesIn, parseProperties, TIMER_TOPIC } from '../protocol/mod.ts';
import { type Disk, sleep } from '../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  STORE,
  sendHeader,
  withBroker,
} from '../test/fakes/broker-world.ts';
import { popClientOf } from '../test/fakes/pop-world.ts';
import { layOut } from '../test/stores/archive.ts';

/** A store written by the Java broker; the fixture's README describes its content. */
const prepare = (disk: Disk): void => layOut(disk, 'pending', '/data');
const settings = [
  'maxHashSlotNum=1000',
  'maxIndexNum=4000',
  'mapperFileSizeBatchConsumeQueue=46000',
];

const withStore = <T>(of: readonly string[], body: (world: BrokerWorld) => Promise<T>) =>
  withBroker(of, body, 1, prepare);

test.each([[[]], [['leavePendingMessages=true']]])(
  'popped messages come again at their time, without the acknowledged one %j',
  async (more) => {
    await withStore([...settings, ...more], async (world) => {
      const { ask, runtime, wallClock } = world;
      const popClient = popClientOf(world, {
        consumerGroup: 'poppers',
        topic: 'Popped',
        pollTime: 5000,
      });
      const { body } = await ask('PULL_MESSAGE', pullHeader({ topic: 'Popped' }));
      const [first, ...unacked] = decodeRecords(body);
      wallClock.offsetMs += (first?.storeTimestamp ?? 0) + 590_000 - runtime.clock.wallMs();
      expect(await popClient.pop()).toEqual([]);
      await world.restart();
      await sleep(runtime.clock, 10_000);
      const again = await popClient.pop();
      expect(again.map(({ properties }) => properties.get('UNIQ_KEY'))).toEqual(
        unacked.map(({ properties }) => parseProperties(properties).get('UNIQ_KEY')),
      );
      expect(again).toHaveLength(2);
    });
  },
);

test('timed messages are delivered at their time, without the one that was taken back', async () => {
  await withStore(settings, async ({ runtime, ask, wallClock }) => {
    const waiting = pullHeader({ topic: 'Waiting' });
    const delivered = async () => {
      const { body } = await ask('PULL_MESSAGE', waiting);
      const all = [...decodeRecords(body)].map(({ properties }) => parseProperties(properties));
      return all.filter((properties) => properties.has('TIMER_OUT_MS'));
    };
    const timers = await ask('PULL_MESSAGE', pullHeader({ topic: TIMER_TOPIC }));
    const times = [...decodeRecords(timers.body)]
      .map(({ properties }) => parseProperties(properties))
      .filter((properties) => properties.get('REAL_TOPIC') === 'Waiting')
      .map((properties) => Number(properties.get('TIMER_OUT_MS')))
      .sort((a, b) => a - b);
    // One was delivered by RocketMQ; one was taken back, which is a message too.
    expect(times).toHaveLength(5);
    const before = (await delivered()).length;
    const counts: number[] = [];
    for (const timeMs of times) {
      wallClock.offsetMs += timeMs + 1100 - runtime.clock.wallMs();
      await sleep(runtime.clock, 1500);
      counts.push((await delivered()).length - before);
    }
    expect(counts).toEqual([0, 1, 1, 1, 2]);
  });
});

describe('a topic with batches', () => {
  const queue = { topic: 'Batches', queueId: 0 };

  test('keeps its type if topics.json is lost, because RocketMQ would not start otherwise', async () => {
    const loseTopics = (disk: Disk): void => {
      prepare(disk);
      for (const name of ['topics.json', 'topics.json.bak']) {
        disk.rename(`${STORE}/config/${name}`, `${STORE}/config/lost-${name}`);
      }
    };
    const lost = async ({ ask }: BrokerWorld): Promise<void> => {
      const { body } = await ask('GET_ALL_TOPIC_CONFIG', {});
      const { topicConfigTable: topics } = topicConfigTable.decode(body);
      expect(topics.get('Batches')).toMatchObject({
        readQueueNums: 1,
        attributes: new Map([['queue.type', 'BatchCQ']]),
      });
      expect(topics.get('Waiting')?.attributes.size).toBe(0);
    };
    await withBroker(settings, lost, 1, loseTopics);
  });

  test('is served, and takes more messages', async () => {
    await withStore(settings, async ({ ask }) => {
      const { fields } = await ask('SEND_MESSAGE', sendHeader(queue), Buffer.from('a'));
      expect(fields).toMatchObject({ queueOffset: '8' });
      const { body } = await ask('PULL_MESSAGE', pullHeader(queue));
      const offsets = [...decodeRecords(body)].flatMap(messagesIn).map((m) => m.queueOffset);
      expect(offsets).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
    });
  });
});
