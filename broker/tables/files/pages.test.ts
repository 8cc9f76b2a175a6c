import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { pageOf } from './pages.ts';

test('a reader gets each entry once, even if it stops one before the total as RocketMQ does', async () => {
  await fc.assert(
    fc.property(fc.nat(30), fc.integer({ min: 1, max: 10 }), (size, count) => {
      const table = new Map(Array.from({ length: size }, (_, at) => [`key ${at}`, at]));
      const read: number[] = [];
      do read.push(...pageOf(table, read.length, count).values());
      while (read.length < size - 1);
      expect(read).toEqual([...table.values()]);
    }),
  );
});
