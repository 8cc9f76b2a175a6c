import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import type { Timer } from '../../runtime/mod.ts';
import { BodyDownloads } from './api-routes.ts';

function twoDownloads() {
  const checks = new Set<() => void>();
  const downloads = new BodyDownloads({
    every(_ms, check) {
      checks.add(check);
      return { cancel: () => void checks.delete(check) } as Timer;
    },
  });
  const admit = () => {
    const reply = new PassThrough({ highWaterMark: 1 });
    downloads.admit(reply);
    return reply;
  };
  const pass = (seconds: number) => {
    for (let second = 0; second < seconds; second++) for (const check of checks) check();
  };
  return { admit, pass, checks, first: admit(), second: admit() };
}

test('a third download is refused until one of two has ended', async () => {
  const { admit, checks, first, pass } = twoDownloads();
  // An export that finds nothing to write is not stalled.
  pass(100);
  expect(admit).toThrow('Cannot download now');
  await once(first.destroy(), 'close');
  expect(checks.size).toBe(1);
  expect(admit).not.toThrow();
});

test('a download that is not read for 30 s loses its place to a new one, a slow one does not', () => {
  const { admit, pass, first: slow, second: stalled } = twoDownloads();
  for (const reply of [slow, stalled]) reply.write('part');
  pass(29);
  expect(admit).toThrow('Cannot download now');
  slow.read();
  slow.write('next');
  pass(1);
  expect(stalled.destroyed).toBe(false);
  admit();
  expect([slow.destroyed, stalled.destroyed]).toEqual([false, true]);
  expect(admit).toThrow('Cannot download now');
});
