import { expect, test } from 'vitest';
import type { ServerConnection } from '../../network/remoting/mod.ts';
import { Turns } from '../../test/fakes/turns.ts';
import { QueueLocks } from '../tables/groups/queue-locks.ts';
import { type ClientParts, watchClients } from './client-handlers.ts';
import { Consumers, type Joining } from './consumers.ts';
import { MemberMemory } from './member-memory.ts';
import { Producers } from './producers.ts';

const queuesOf = (count: number) =>
  Array.from({ length: count }, (_, queueId) => ({ topic: 'orders', brokerName: 'a', queueId }));

test('the search for silent clients visits a few in each turn, and finds all', async () => {
  const turns = new Turns();
  const [consumers, producers] = [
    new Consumers(() => undefined),
    new Producers(undefined as never),
  ];
  const closed = new Set<number>();
  for (let at = 0; at < 3000; at++) {
    const connection = { close: () => void closed.add(at) } as unknown as ServerConnection;
    const member = {
      clientId: `c${at}`,
      connection,
      language: 0,
      version: 0,
      get seenMs() {
        turns.work++;
        return at % 3 === 0 ? 0 : 5000;
      },
    };
    if (at % 2 === 0) producers.join('producers', member);
    else consumers.join({ group: `g${at}` } as Joining, member);
  }
  turns.nowMs = 5000;
  const every = (_periodMs: number, run: () => void) => run();
  const config = { channelExpiredTimeout: 1000 };
  const locks = new QueueLocks(turns.clock);
  const memory = new MemberMemory({ bytesMax: 1, consumers, producers, noteRefusal() {} });
  const parts = { clock: { ...turns.clock, every }, config, consumers, producers, memory, locks };
  const visits = await turns.count(() => watchClients(parts as unknown as ClientParts));
  expect(Math.max(...visits)).toBeLessThanOrEqual(200);
  expect(closed).toEqual(new Set(Array.from({ length: 1000 }, (_, at) => 3 * at)));
});

test('many locks are checked over several turns, and one that is taken meanwhile stays', async () => {
  const turns = new Turns();
  const locks = new QueueLocks(turns.clock);
  const queues = queuesOf(10_000);
  locks.lock('g', queues, 'a');
  turns.nowMs = 61_000;
  let isTaken = false;
  const { length } = await turns.count(
    () => locks.dropExpired(),
    () => {
      if (isTaken) return;
      isTaken = true;
      locks.unlock('g', queues, 'a');
      locks.lock('g', queuesOf(1), 'b');
    },
  );
  expect(length).toBeGreaterThan(1);
  expect(locks.lock('g', queuesOf(1), 'c')).toEqual([]);
});
