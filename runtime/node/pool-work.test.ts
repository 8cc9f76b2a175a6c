import { existsSync, symlinkSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { Scratch } from '../../test/processes/scratch.ts';
import { PoolWrites } from './pool-work.ts';

const TURNS = [...Array(8).keys()];

/** Stops a write after `turns` steps of the pool; returns how often `stop` has slept. */
async function stopAfter(turns: number, path: string): Promise<number> {
  const write = { path, fileBytes: 100, position: 0, bytes: Buffer.alloc(20) };
  const ended = Promise.withResolvers<number>();
  const writes = new PoolWrites([write], ended.resolve);
  for (let turn = 0; turn < turns; turn++) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
    await nextTurn();
  }
  using sleeps = vi.spyOn(Atomics, 'wait');
  writes.stop();
  const existed = existsSync(path);
  await ended.promise;
  expect(existsSync(path)).toBe(existed);
  return sleeps.mock.calls.length;
}

test('a stop waits only for the name that is being created, at any depth', async () => {
  using scratch = new Scratch();
  for (const turns of TURNS) {
    expect(await stopAfter(turns, `${scratch.path}/${turns}/topic/0/file`)).toBeLessThan(5000);
  }
});

test('a stop does not wait for a name that cannot be created', async () => {
  using scratch = new Scratch();
  symlinkSync(`${scratch.path}/nowhere`, `${scratch.path}/topic`);
  for (const turns of TURNS) {
    expect(await stopAfter(turns, `${scratch.path}/topic/0/file`)).toBeLessThan(100);
  }
});
