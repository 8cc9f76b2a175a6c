import { expect, test } from 'vitest';
import type { Clock } from '../../runtime/mod.ts';
import type { FilterKind } from './filters/filter-turns.ts';
import { HeldMemory } from './held-memory.ts';
import { HeldPull, LongPolling, type PolledQueue, TURN_PULLS_MAX } from './long-polling.ts';

class Pull extends HeldPull {
  connection = { closed: false, remote: { host: '127.0.0.1', port: 1 } };
  readonly heldBytes = 1;
  filter: FilterKind = 'none';
  finds = false;
  readonly told: string[] = [];

  attempt(): boolean {
    if (this.finds) this.told.push('messages');
    return this.finds;
  }

  giveUp(): void {
    this.told.push('nothing');
  }

  onReleased(): void {}
}

/** A clock with timers that run when the test moves the time. */
function polling(heldMax = 10) {
  let now = 1000;
  const ends: (() => void)[] = [];
  const timers = new Map<() => void, number>();
  const clock = {
    monotonicMs: () => now,
    endOfTurn: (run: () => void) => void ends.push(run),
    after: (delayMs: number, run: () => void) => {
      timers.set(run, now + delayMs);
      return { cancel: () => timers.delete(run) };
    },
  } as unknown as Clock;
  const heldMemory = new HeldMemory(1e6, () => undefined);
  const pass = (ms: number): void => {
    for (const end = now + ms; now < end;) {
      now = Math.min(end, now + 100);
      for (const [run, atMs] of timers) if (atMs <= now && timers.delete(run)) run();
    }
  };
  return {
    polls: new LongPolling({ clock, heldMemory }, heldMax, () => undefined),
    pass,
    timers,
    ends,
    after: (ms: number) => now + ms,
  };
}

const queue = (): PolledQueue => ({ waiters: undefined });

test('an arrival answers the pulls of its queue that match, once', () => {
  const { polls, after } = polling();
  const grown = queue();
  const wanting = new Pull(grown, after(5000));
  wanting.finds = true;
  const picky = new Pull(grown, after(5000));
  const elsewhere = new Pull(queue(), after(5000));
  for (const pull of [wanting, picky, elsewhere]) expect(polls.hold(pull)).toBe(true);
  polls.onArrival(grown);
  polls.onArrival(grown);
  expect(wanting.told).toEqual(['messages']);
  expect(picky.told).toEqual([]);
  expect(elsewhere.told).toEqual([]);
  expect(polls.held.count).toBe(2);
});

test('a pull without messages is answered when its time is up, not earlier, and once', () => {
  const { polls, pass, after } = polling();
  const pull = new Pull(queue(), after(5000));
  polls.hold(pull);
  pass(4900);
  expect(pull.told).toEqual([]);
  pass(200);
  expect(pull.told).toEqual(['nothing']);
  pass(120_000);
  expect(pull.told).toEqual(['nothing']);
  expect(polls.held.count).toBe(0);
});

test('a long wait ends at its deadline', () => {
  const { polls, pass, after } = polling();
  const pull = new Pull(queue(), after(130_000));
  polls.hold(pull);
  pass(129_900);
  expect(pull.told).toEqual([]);
  pass(200);
  expect(pull.told).toEqual(['nothing']);
});

test('no more pulls are held than allowed', () => {
  const { polls, after } = polling(1);
  expect(polls.hold(new Pull(queue(), after(5000)))).toBe(true);
  expect(polls.hold(new Pull(queue(), after(5000)))).toBe(false);
});

test('only the pulls of a client that has left are given up, and it can add none', () => {
  const { polls, pass, after } = polling();
  const grown = queue();
  const [gone, staying] = [new Pull(grown, after(1000)), new Pull(grown, after(5000))];
  for (const pull of [gone, staying]) polls.hold(pull);
  gone.connection.closed = true;
  polls.held.giveUpOn(gone.connection);
  expect([polls.hold(gone), polls.held.count]).toEqual([false, 1]);
  gone.finds = true;
  polls.onArrival(grown);
  pass(1100);
  expect([gone.told, staying.told]).toEqual([['nothing'], []]);
});

test('an answer that closes the connection ends its other pulls once', () => {
  const { polls, after } = polling();
  const grown = queue();
  const [first, second] = [new Pull(grown, after(1000)), new Pull(grown, after(1000))];
  Object.assign(second, { connection: first.connection, finds: true });
  first.attempt = () => {
    polls.held.giveUpOn(first.connection);
    return true;
  };
  for (const pull of [first, second]) polls.hold(pull);
  polls.onArrival(grown);
  expect([second.told, polls.held.count, grown.waiters]).toEqual([['nothing'], 0, undefined]);
});

test('a timer runs only while pulls wait, and those with near deadlines share it', () => {
  const { polls, pass, timers, after } = polling();
  expect(timers.size).toBe(0);
  for (const waitMs of [950, 1000]) polls.hold(new Pull(queue(), after(waitMs)));
  expect(timers.size).toBe(1);
  pass(1200);
  expect(timers.size).toBe(0);
});

test('a stop answers all pulls', () => {
  const { polls, timers, after } = polling();
  const pulls = [1, 2, 3].map((seconds) => new Pull(queue(), after(1000 * seconds)));
  for (const pull of pulls) polls.hold(pull);
  polls.giveUpAll();
  expect(pulls.map(({ told }) => told)).toEqual([['nothing'], ['nothing'], ['nothing']]);
  expect(timers.size).toBe(0);
});

test('a pull that arrives during the stop is not held', () => {
  const { polls, after } = polling();
  polls.giveUpAll();
  expect(polls.hold(new Pull(queue(), after(5000)))).toBe(false);
  expect(polls.held.count).toBe(0);
});

test('pulls of one queue that expire in any order leave the others waiting', () => {
  const { polls, pass, after } = polling(100_000);
  const shared = queue();
  const pulls = Array.from({ length: 100_000 }, (_, at) => {
    return new Pull(shared, after(at % 3 === 1 ? 5000 : 1000));
  });
  for (const pull of pulls) polls.hold(pull);
  polls.onArrival(shared);
  pass(1200);
  for (const pull of pulls) pull.finds = true;
  polls.onArrival(shared);
  const wrong = pulls.filter(
    ({ told }, at) => told.join() !== (at % 3 === 1 ? 'messages' : 'nothing'),
  );
  expect([wrong.length, polls.held.count]).toEqual([0, 0]);
});

test('pulls with slow filters take several turns, and delay no pull with another kind of filter', () => {
  const { polls, pass, ends, after } = polling();
  const queue: PolledQueue = { waiters: undefined };
  const slow = Array.from({ length: 3 }, () => new Pull(queue, after(10_000)));
  for (const pull of slow) {
    pull.filter = 'properties';
    pull.attempt = () => {
      pass(30);
      return pull.told.push('messages') > 0;
    };
  }
  const byTag = Object.assign(new Pull(queue, after(10_000)), { filter: 'tags', finds: true });
  for (const pull of [...slow, byTag]) polls.hold(pull);
  polls.onArrival(queue);
  expect([...slow, byTag].map(({ told }) => told.length)).toEqual([1, 0, 0, 1]);
  while (ends.length > 0) ends.shift()?.();
  expect([slow.map(({ told }) => told.length), polls.held.count]).toEqual([[1, 1, 1], 0]);
});

test('a bounded number of pulls wait for the end of a turn, which they request', () => {
  let isScheduled = false;
  const polls = new LongPolling({} as never, 0, () => (isScheduled = true));
  const pulls = Array.from({ length: TURN_PULLS_MAX + 1 }, () => new Pull(queue(), 0));
  const held = pulls.filter((pull) => polls.holdForTurn(pull));
  expect([held.length, isScheduled]).toEqual([TURN_PULLS_MAX, true]);
  polls.endTurn();
  polls.endTurn();
  expect(pulls.filter(({ told }) => told.length === 1)).toEqual(held);
});
