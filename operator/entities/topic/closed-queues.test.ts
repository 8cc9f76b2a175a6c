import { expect, test } from 'vitest';
import type { TopicContents } from '../../admin/mod.ts';
import { unreadOf } from './closed-queues.ts';

const parent = (unread: Record<string, number>, unclaimed: number, received = 5) => ({
  topic: 'chats',
  kind: 'user' as const,
  isLiteParent: true,
  queues: [{ queueId: 1, offsetMin: 0, offsetMax: 5, consumerOffsets: new Map<string, number>() }],
  light: { received, unclaimed, unread: new Map(Object.entries(unread)) },
});

const unreadAtA = (contents: TopicContents, fromQueue = 0) =>
  unreadOf('a', fromQueue, new Map([['a', contents]]));

test('a parent leaves a broker only when its lite topics are read, but may lose queues before', () => {
  const audited = parent({ gateways: 2 }, 1);
  audited.queues[0]?.consumerOffsets.set('audit', 5);
  expect(unreadAtA(audited)).toEqual([
    'gateways has 2 messages to read in lite topics of a',
    'nobody has read 1 messages in lite topics of a',
  ]);
  expect(unreadAtA(parent({ gateways: 2 }, 0))).toHaveLength(1);
  expect(unreadAtA(parent({}, 0))).toEqual([]);
  expect(unreadAtA(parent({}, 0, 4))).toHaveLength(1);
  expect(unreadAtA(parent({ gateways: 2 }, 0), 1)).toEqual([]);
});

test('a group that reads a lite topic on another broker needs its messages here too', () => {
  const readBy = (group: string) => {
    const contents = parent({}, 0);
    const queues = new Map([['a', { messages: 5, readers: [group] }]]);
    return { ...contents, light: { ...contents.light, queues } };
  };
  const all = new Map(Object.entries({ a: readBy('online'), b: readBy('nightly') }));
  expect(unreadOf('a', 0, all)).toEqual(['nightly has 5 messages to read in lite topics of a']);
});
