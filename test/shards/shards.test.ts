import { expect, test } from 'vitest';
import { targets } from '../fuzz/targets.ts';
import { progressOf, type Result } from './results.ts';
import { listShards } from './shards.ts';

test('no shard is empty, and only the soak is planned for more than an hour', () => {
  const shards = listShards();
  expect(shards.filter(({ items }) => items.length === 0)).toEqual([]);
  expect(shards.filter(({ minutes }) => minutes > 60).map(({ name }) => name)).toEqual(['soak']);
});

test.each([
  ['broker/pop/new.test.ts', ['broker']],
  ['broker/pop/planted-defects.test.ts', ['planted-defects']],
  ['test/chaos/chaos.gate.test.ts', ['chaos-1', 'chaos-2', 'chaos-3']],
  ['test/new-folder/new.test.ts', ['architecture']],
  ['new-component/new.test.ts', ['units']],
])('%s runs in %j', (file, names) => {
  const shards = listShards([file]).filter(({ items }) => items.includes(file));
  expect(shards.map(({ name }) => name)).toEqual(names);
});

test('each fuzz target is in one shard', () => {
  const commands = listShards([]).flatMap(({ row, items }) => (row === 'fuzz' ? items : []));
  expect(commands.map((command) => command.split(' ').at(-1))).toEqual(Object.keys(targets));
});

test('a second run takes what has not passed, and an earlier failure stays visible', () => {
  const shard = { name: 'one', items: ['a', 'b', 'c'] };
  const facts = { commit: '', seed: 1, endedAt: '', seconds: 1, shard: 'one' };
  const result = (item: string, isPassed: boolean): Result => ({ ...facts, item, isPassed });
  const first = [result('a', true), result('b', false), { ...result('c', true), shard: 'other' }];
  expect(progressOf(shard, first)).toMatchObject({ open: ['b', 'c'], outcome: 'FAILED' });
  const second = [...first, result('b', true), result('c', true)];
  expect(progressOf(shard, second)).toMatchObject({ open: [], outcome: 'passed', failures: 1 });
});
