/** Nothing that a test has started outlives it, even if the test fails. */
import { existsSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { mark } from '../processes/leftovers.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

let left: { readonly process: Running; readonly folder: string };

test('a test that ran out of time', () => {
  left = { process: new Running(['sleep', '600']), folder: new Scratch().path };
  expect(left.process.exit).toBeUndefined();
});

test('has left neither process nor folder to the next', async () => {
  expect(await left.process.exited).toEqual({ code: null, signal: 'SIGKILL' });
  expect(existsSync(left.folder)).toBe(false);
});

const shared = new Scratch();

afterAll(() => {
  shared[Symbol.dispose]();
});

test('what was there before a test stays', () => {
  mark()();
  expect(existsSync(shared.path)).toBe(true);
});
