import { expect, test } from 'vitest';
import { Topic } from './topic.ts';

function topic(
  queues: Record<string, number>,
  nowMs = 0,
  previous?: Topic,
  orderTopicConf?: string,
): Topic {
  const queueDatas = Object.entries(queues).map(([brokerName, writeQueueNums]) => ({
    brokerName,
    writeQueueNums,
    readQueueNums: 8,
    perm: 6,
    topicSysFlag: 0,
  }));
  return new Topic(
    { name: 't', type: 'FIFO', nowMs, route: { queueDatas, orderTopicConf } },
    previous,
  );
}

test.each([
  ['group-a', [0, 0, 2, 7, 7]],
  ['order-1', [0, 0, 3, 3, 3]],
  ['order-2', [0, 0, 2, 2, 11]],
  ['fifo-group-001', [0, 1, 2, 2, 11]],
  ['订单', [0, 1, 1, 7, 7]],
])('message group %s has the queue that it has in RocketMQ', (group, ids) => {
  expect([1, 2, 4, 8, 16].map((a) => topic({ a }).queueOf(group)?.queueId)).toEqual(ids);
});

test('a broker that vanished keeps its message groups for ten minutes, a closed one does not', () => {
  const brokerIn = (one: Topic) => one.queueOf('order-2')?.brokerName;
  const both = topic({ b: 8, a: 8 });
  const later = topic({ a: 8 }, 599_000, topic({ a: 8 }, 0, both));
  expect([both, later, topic({ a: 8 }, 600_000, later)].map(brokerIn)).toEqual(['b', 'b', 'a']);
  expect(brokerIn(topic({ a: 8, b: 0 }, 0, both))).toBe('a');
  expect(brokerIn(topic({ a: 8 }, 0, undefined, 'a:8;b:8'))).toBe('b');
});
