import { expect, test } from 'vitest';
import { brokerRequests, type Command, NO_BODY } from '../protocol/mod.ts';
import { needsOf } from './needs.ts';

function needs(name: keyof typeof brokerRequests, request: object, popsOld: boolean): string {
  const context = { clusterName: 'c', topicAt: () => undefined, popsOldRetryTopics: () => popsOld };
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
