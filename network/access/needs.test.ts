import { expect, test } from 'vitest';
import { brokerRequests, type Command, NO_BODY } from '../../protocol/mod.ts';
import { needsOf } from './needs.ts';

function needs(name: keyof typeof brokerRequests, request: object, popsOld: boolean): string {
  const cluster = { clusterName: 'c', topicAt: () => undefined, hasLightQueues: true };
  const context = { ...cluster, popsOldRetryTopics: () => popsOld };
  const command = { fields: {}, body: NO_BODY, ...request } as Command;
  const all = needsOf(name, brokerRequests[name], command, context);
  return [...new Set(all.map((one) => `${one.type}:${one.name}`))].sort().join(' ');
}

function heartbeat(topic: string, ...groups: string[]) {
  const consumerDataSet = groups.map((groupName) => ({
    groupName,
    subscriptionDataSet: [{ topic }],
  }));
  return { body: Buffer.from(JSON.stringify({ clientID: 'c', consumerDataSet })) };
}

test.each([true, false])(
  'a consumer may subscribe to its POP retry topic (old names: %s)',
  (popsOld) => {
    const of = (...given: Parameters<typeof heartbeat>) =>
      needs('HEART_BEAT', heartbeat(...given), popsOld);
    expect(of('%RETRY%a_b_orders', 'a_b')).toBe('Group:a_b Topic:orders');
    expect(of('%RETRY%a+orders', 'a')).toBe('Group:a');
    expect(of('%RETRY%a_b', 'a', 'a_b')).toBe('Group:a Group:a_b');
    expect(of('%RETRY%a_b+orders', 'a')).toBe('Group:a Group:a_b');
    expect(of('%RETRY%b_orders', 'a')).toBe('Group:a Group:b_orders');
  },
);

test('it may pull that topic only while pops use such names', () => {
  const pull = { fields: { consumerGroup: 'a', topic: '%RETRY%a_orders' } };
  expect(needs('PULL_MESSAGE', pull, true)).toBe('Group:a Topic:orders');
  expect(needs('PULL_MESSAGE', pull, false)).toBe('Group:a Group:a_orders');
});

test('the queue of a lite topic counts as its parent, and any other light queue as itself', () => {
  const pull = (topic: string) =>
    needs('PULL_MESSAGE', { fields: { consumerGroup: 'a', topic } }, true);
  expect(pull('%LMQ%$secrets$one')).toBe('Group:a Topic:secrets');
  expect(pull('%LMQ%one')).toBe('Group:a Topic:%LMQ%one');
});

test('a sender needs the light queues that it names, unless it hands a message back', () => {
  const properties = 'INNER_MULTI_DISPATCH\u0001%LMQ%one\u0002';
  const send = (topic: string) => needs('SEND_MESSAGE', { fields: { topic, properties } }, true);
  expect(send('orders')).toBe('Topic:%LMQ%one Topic:orders');
  expect(send('%RETRY%a')).toBe('Group:a');
});

test('a message that the log does not have is handed back under the topic that the request names', () => {
  const fields = { group: 'a', offset: String(2 ** 52), originTopic: 'secrets' };
  expect(needs('CONSUMER_SEND_MSG_BACK', { fields }, true)).toBe('Group:a Topic:secrets');
});
