import { expect, test } from 'vitest';
import { retentionFactsOf } from '../../../admin/mod.ts';
import { exampleFacts } from './fixtures/observed.ts';
import { reconciled } from './fixtures/replicated.ts';

const BLOCKED = { retentionBlockedBy: 'group billing on topic orders' };

function withStatus(status: Record<string, string>) {
  const facts = exampleFacts({ retention: retentionFactsOf(new Map(Object.entries(status))) });
  return reconciled([{ members: [{ facts }, {}, {}] }]);
}

test('a disk that fills up names who keeps it, before any send is refused', () => {
  const set = withStatus({ ...BLOCKED, diskFillRatio: '0.81' });
  expect(set.condition('Ready')?.status).toBe('True');
  expect(set.condition('DiskFilling')?.message).toBe(
    'the disk of it-0 is nearly full, and its oldest messages stay for group billing on topic orders',
  );
});

test.each([
  ['has room', { ...BLOCKED, diskFillRatio: '0.8' }],
  ['is large', { ...BLOCKED, diskFillRatio: '0.85', diskRefuseRatio: '0.98' }],
  ['frees itself', { diskFillRatio: '0.85' }],
])('a disk that %s needs no action', (_, status) => {
  expect(withStatus(status).condition('DiskFilling')).toBeUndefined();
});

test('messages that were removed unread are named, and a long list is cut', () => {
  const entries = Array.from({ length: 20 }, (_, at) => {
    return { group: `g${at}`, topic: 'orders', cause: 'expired', count: 90, lastMs: 1 };
  });
  const removed = withStatus({ removedUnread: JSON.stringify({ entries }) });
  const message = removed.condition('MessagesRemoved')?.message;
  expect(message).toContain('it-0 removed 90 messages of group g0 in topic orders because their');
  expect(message).not.toContain('g5');
  expect(withStatus({}).condition('MessagesRemoved')).toBeUndefined();
});
