import { expect, test } from 'vitest';
import { ByConnection } from './reader-checks.ts';

test('when it is full, closed connections lose their entries first, and then the largest', () => {
  const table = new ByConnection<number>(4);
  const [small, large, gone] = [{ closed: false }, { closed: false }, { closed: true }];
  const firsts = () => [small, large, gone].map((connection) => table.find(connection, 'a'));
  for (const connection of [small, large, gone]) table.set(connection, 'a', 1);
  for (const key of ['b', 'c', 'c']) table.set(large, key, 1);
  expect(firsts()).toEqual([1, 1, undefined]);
  table.set(small, 'b', 1);
  expect(firsts()).toEqual([1, undefined, undefined]);
});
