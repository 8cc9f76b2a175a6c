import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { HandlerPool } from './handler-pool.ts';
import { Pauses } from './pauses.ts';

const topic = 'T';
const { signal } = new AbortController();

function poolOf<T extends { readonly topic: string }>(concurrency: number) {
  const pauses = new Pauses([topic]);
  const { clock } = nodeRuntime();
  const parts = { clock, concurrency, pauses, prepare: () => undefined, countIdle: () => 0 };
  const pool = new HandlerPool<T>(parts);
  const run = (messages: T[], handle: (message: T) => Promise<void> | undefined) =>
    pool.run({ messages, signal, handle });
  return { run };
}

const named = (...names: string[]) => names.map((name) => ({ topic, name }));

/** For each message, the number of microtasks that its handler takes; 0: it returns no promise. */
const pulls = fc.array(fc.array(fc.nat({ max: 5 })), { maxLength: 5 });

async function wait(microtasks: number): Promise<void> {
  for (let left = microtasks; left > 0; left--) await Promise.resolve();
}

test('handlers start in order, never too many, and a pull ends after its last handler', () =>
  fc.assert(
    fc.property(pulls, fc.integer({ min: 1, max: 4 }), async (durations, concurrency) => {
      const pool = poolOf<{ topic: string; duration: number }>(concurrency);
      const all = durations.map((pull) => pull.map((duration) => ({ topic, duration })));
      const started: object[] = [];
      const running = new Set<object>();
      await Promise.all(
        all.map(async (messages) => {
          await pool.run(messages, (message) => {
            started.push(message);
            expect(running.size).toBeLessThan(concurrency);
            if (message.duration === 0) return undefined;
            running.add(message);
            return wait(message.duration).then(() => void running.delete(message));
          });
          expect(messages.filter((one) => running.has(one) || !started.includes(one))).toEqual([]);
        }),
      );
      expect(started.map((one) => all.flat().indexOf(one as never))).toEqual([
        ...all.flat().keys(),
      ]);
    }),
  ));

test('a slow handler leaves the other places to later pulls', async () => {
  const pool = poolOf<{ topic: string; name: string }>(2);
  const slow = Promise.withResolvers<void>();
  const first = pool.run(named('slow'), () => slow.promise);
  const handled: string[] = [];
  await pool.run(named('a', 'b'), ({ name }) => wait(1).then(() => void handled.push(name)));
  expect(handled).toEqual(['a', 'b']);
  slow.resolve();
  await first;
});

test.each([
  ['rejects', () => Promise.reject(new Error('no'))],
  [
    'throws',
    () => {
      throw new Error('no');
    },
  ],
])('a handler that %s fails its pull and frees its place', async (_, handle) => {
  const pool = poolOf(1);
  await expect(pool.run(named('a'), handle)).rejects.toThrow('no');
  await expect(pool.run(named('b'), () => undefined)).resolves.toBeUndefined();
});
