import { expect, test, vi } from 'vitest';
import { ConnectionLimit } from './connection-limit.ts';
import { DueSteps, DueWork, Lanes } from './due-work.ts';
import { Shares } from './shares.ts';

test('the host with the most connections gives up its quietest one', () => {
  const limit = new ConnectionLimit(3);
  const of = (host: string, quietSweeps = 0) => ({ remote: { host, port: 1 }, quietSweeps });
  const [quiet, own, other, again] = [of('a', 5), of('a'), of('b'), of('b')];
  for (const connection of [of('a'), quiet, of('a')]) limit.admit(connection);
  expect(limit.admit(own)).toEqual([own]);
  expect(limit.admit(other)).toEqual([quiet]);
  expect(limit.admit(again)).toEqual([again]);
});

test('above the bound the largest share must go; among equal ones, that of the newcomer', () => {
  const shares = new Shares<string>(100);
  shares.set('greedy', 70);
  shares.set('old', 25);
  expect(shares.findOffender('old')).toBeUndefined();
  shares.set('new', 20);
  expect(shares.findOffender('new')).toBe('greedy');
  shares.add('greedy', -35);
  shares.set('other', 25);
  expect(shares.findOffender('new')).toBe('new');
  shares.set('new', 0);
  expect(shares.findOffender('old')).toBeUndefined();
});

test('a refusal looks at few of many owners', () => {
  const shares = new Shares<number>(10_000);
  for (let owner = 1; owner <= 10_000; owner++) shares.set(owner, 1);
  shares.set(0, 5);
  const looks = vi.spyOn(shares, 'bytesOf');
  expect(shares.findOffender(1)).toBe(0);
  expect(looks.mock.calls.length).toSatisfy((count: number) => count > 0 && count < 200);
});

test('lanes take turns, and each gives its items in their order, once', () => {
  const lanes = new Lanes<string, number>();
  for (const item of [1, 2, 1, 3]) lanes.add('crowded', item);
  lanes.add('quiet', 4);
  lanes.add('gone', 5);
  lanes.delete('gone', 5);
  const taken: number[] = [];
  while (!lanes.isEmpty) taken.push(lanes.take(lanes.next));
  expect(taken).toEqual([1, 4, 2, 3]);
});

test('a connection with TLS takes the place of several plain ones, from its handshake on', () => {
  const limit = new ConnectionLimit(100, 10);
  const of = (host: string) => ({ remote: { host, port: 1 }, quietSweeps: 0 });
  const connect = (host: string, hasTls: boolean) => {
    const connection = of(host);
    limit.add(connection);
    limit.add(connection, hasTls);
    return limit.admit(connection).map(({ remote }) => remote.host);
  };
  expect(Array.from({ length: 5 }, () => connect('tls', true)).flat()).toEqual([]);
  expect(Array.from({ length: 51 }, () => connect('plain', false)).flat()).toEqual(['plain']);
  expect(connect('new', true)).toEqual(Array.from({ length: 10 }, () => 'plain'));
  expect(limit.text).toBe('at most 100 connections, or 10 with TLS');
  const silent = Array.from({ length: 100 }, () => limit.add(of('silent'), true));
  expect(100 - silent.flat().length).toBeLessThanOrEqual(33);
});

test('work that has used its share of a turn goes on in the next ones, each item once and lane by lane', () => {
  let nowMs = 0;
  const ends: (() => void)[] = [];
  const done: number[] = [];
  const clock = { monotonicMs: () => nowMs, endOfTurn: (run: () => void) => void ends.push(run) };
  const work = new DueWork(clock, (item: number) => {
    nowMs += 10;
    done.push(item);
  });
  for (const item of [1, 2, 3, 4, 3, 5, 6]) work.add(item, 'crowded');
  work.add(7, 'quiet');
  work.delete(5, 'crowded');
  const turns = [done.splice(0)];
  for (let end = ends.shift(); end !== undefined; end = ends.shift()) {
    end();
    turns.push(done.splice(0));
  }
  expect(turns).toEqual([[1, 2], [3, 7], [4, 6], []]);
});

test('steps that only begin something are counted, and those that wait get their result or error', async () => {
  const ends: (() => void)[] = [];
  const steps = new DueSteps({ monotonicMs: () => 0, endOfTurn: (run) => void ends.push(run) }, 10);
  expect([steps.run('a', () => 1), steps.run('a', () => 2)]).toEqual([1, 2]);
  const waiting = [steps.run('a', () => 3), steps.run('a', () => JSON.parse('{') as number)];
  ends.shift()?.();
  expect(await Promise.allSettled(waiting.map((one) => Promise.resolve(one)))).toMatchObject([
    { value: 3 },
    { status: 'rejected' },
  ]);
});

test('a quiet lane does not wait for a round of many crowded ones', () => {
  const ends: (() => void)[] = [];
  const done: string[] = [];
  const clock = { monotonicMs: () => 0, endOfTurn: (run: () => void) => void ends.push(run) };
  const work = new DueWork(clock, (item: string) => void done.push(item), 1);
  for (let item = 0; item < 1000; item++) work.add(`crowded ${item}`, item % 100);
  while (done.length < 300) ends.shift()?.();
  work.add('quiet', 'quiet');
  while (ends.length > 0) ends.shift()?.();
  expect([done.indexOf('quiet') < 302, done.length]).toEqual([true, 1001]);
});
