import { expect, test } from 'vitest';
import type { Clock } from '../../../runtime/mod.ts';
import { QueueLocks } from './queue-locks.ts';

const queue = (queueId: number) => ({ topic: 'orders', brokerName: 'broker-a', queueId });

function locksAt(): { locks: QueueLocks; pass: (ms: number) => void } {
  let now = 0;
  const clock = { monotonicMs: () => now } as Clock;
  return {
    locks: new QueueLocks(clock),
    pass: (ms) => {
      now += ms;
    },
  };
}

test('a queue has one owner at a time', () => {
  const { locks } = locksAt();
  expect(locks.lock('g', [queue(0), queue(1)], 'a')).toEqual([queue(0), queue(1)]);
  expect(locks.lock('g', [queue(1), queue(2)], 'b')).toEqual([queue(2)]);
  expect(locks.lock('other group', [queue(1)], 'b')).toEqual([queue(1)]);
});

test('a queue requested twice is returned once', () => {
  const { locks } = locksAt();
  expect(locks.lock('g', [queue(0), queue(0), queue(1)], 'a')).toEqual([queue(0), queue(1)]);
});

test('a renewed lock is never given to another client', () => {
  const { locks, pass } = locksAt();
  locks.lock('g', [queue(0)], 'a');
  pass(59_000);
  locks.lock('g', [queue(0)], 'a');
  pass(59_000);
  expect(locks.lock('g', [queue(0)], 'b')).toEqual([]);
});

test('a lock that is not renewed is free after a minute', () => {
  const { locks, pass } = locksAt();
  locks.lock('g', [queue(0)], 'a');
  pass(60_001);
  expect(locks.holds('g')).toBe(false);
  expect(locks.lock('g', [queue(0)], 'b')).toEqual([queue(0)]);
});

test('only the owner can unlock', () => {
  const { locks } = locksAt();
  locks.lock('g', [queue(0)], 'a');
  locks.unlock('g', [queue(0)], 'b');
  expect(locks.holds('g')).toBe(true);
  locks.unlock('g', [queue(0)], 'a');
  expect(locks.holds('g')).toBe(false);
});

test('a full table renews its locks, and grants new ones when others have ended', async () => {
  const { locks, pass } = locksAt();
  const queues = [queue(0), queue(1), queue(2)];
  expect(locks.lock('g', queues, 'a', { sizeMax: 2, version: 'stable' })).toEqual([
    queue(0),
    queue(1),
  ]);
  expect(locks.lock('g', queues.toReversed(), 'a', { sizeMax: 2, version: 'stable' })).toEqual([
    queue(1),
    queue(0),
  ]);
  locks.unlock('g', [queue(0)], 'a');
  expect(locks.lock('h', queues, 'b', { sizeMax: 2, version: 'stable' })).toEqual([queue(0)]);
  const [key = ''] = locks.keys();
  locks.setEntry(key, 'c');
  expect(locks.size).toBe(2);
  locks.setEntry(key, undefined);
  pass(61_000);
  await locks.dropExpired();
  expect(locks.size).toBe(0);
});

test('the renewal of an expired lock is a change that replicas must copy', () => {
  const { locks, pass } = locksAt();
  const urgencies: boolean[] = [];
  locks.changes.listeners.push((_, isUrgent) => void urgencies.push(isUrgent));
  for (const ms of [0, 59_000, 61_000]) {
    pass(ms);
    locks.lock('g', [queue(0)], 'a');
  }
  expect(urgencies).toEqual([true, true]);
});

test('a replica ignores an unlock, because its master does not learn of it', () => {
  const { locks } = locksAt();
  locks.lock('g', [queue(0)], 'a');
  locks.pause();
  locks.unlock('g', [queue(0)], 'a');
  locks.resume();
  expect(locks.lock('g', [queue(0)], 'b')).toEqual([]);
});
