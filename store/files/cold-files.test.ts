import { expect, test } from 'vitest';
import type { FileRange } from '../../runtime/mod.ts';
import { ColdFiles, LOADING } from './cold-files.ts';

function coldFiles() {
  const loads: { count: number; done: () => void }[] = [];
  const load = ({ length }: readonly FileRange[], done: () => void): void => {
    loads.push({ count: length, done });
  };
  const cold = new ColdFiles({ monotonicMs: () => 0 }, { load });
  let blocked = 0;
  return {
    cold,
    /** Returns `position`. */
    read: (position: number): number => {
      if (cold.isTrying) cold.require([{ path: `file ${position}`, position, bytes: 1 }]);
      else blocked++;
      return position;
    },
    /** Ends all loads; returns how many ranges each had, and how many reads have blocked. */
    finish: () => {
      for (const { done } of loads) done();
      return { loads: loads.map(({ count }) => count), blocked };
    },
  };
}

test('a read of loaded data has its result at once', async () => {
  const { cold, finish, read } = coldFiles();
  const first = cold.whenLoaded(() => read(1) + read(2));
  expect(finish()).toEqual({ loads: [1, 1], blocked: 0 });
  expect(await first).toBe(3);
  expect(cold.whenLoaded(() => read(1) + read(2))).toBe(3);
});

test('the data of several items is loaded together, and once', async () => {
  const { cold, finish, read } = coldFiles();
  const all = cold.whenLoaded(() => cold.readEach([1, 2, 2, 3], (at) => read(10 * read(at))));
  expect(finish()).toEqual({ loads: [3, 3], blocked: 0 });
  expect(await all).toEqual([10, 20, 20, 30]);
});

test('a reader has one load at a time, which brings the data ahead too', () => {
  const { cold, finish, read } = coldFiles();
  const found: unknown[] = [];
  const ifLoaded = cold.openReader(() => found.push(ifLoaded(() => read(1) + read(2))));
  for (const position of [1, 3]) {
    const first = () => read(position);
    found.push(ifLoaded(first, () => read(2)));
  }
  expect(finish()).toEqual({ loads: [2], blocked: 0 });
  expect(found).toEqual([LOADING, LOADING, 3]);
});

test('an error after a load rejects the result', async () => {
  const { cold, finish, read } = coldFiles();
  const failing = cold.whenLoaded(() => {
    throw new Error(`found ${read(1)}`);
  });
  finish();
  await expect(failing).rejects.toThrow('found 1');
});

test('many callers do not make each other load the same data again', () => {
  const { cold, finish, read } = coldFiles();
  for (let at = 1; at <= 5000; at++) void cold.whenLoaded(() => read(at) + read(-at));
  const { blocked, loads } = finish();
  expect([blocked, loads.reduce((sum, count) => sum + count)]).toEqual([0, 10_000]);
});

test('a read that needs new data in each attempt blocks in the end', async () => {
  const { cold, finish, read } = coldFiles();
  let position = 0;
  const endless = cold.whenLoaded(() => read(++position));
  expect(finish().blocked).toBe(1);
  expect(await endless).toBe(position);
});
