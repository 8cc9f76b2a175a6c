import { expect, test } from 'vitest';
import { Turns } from '../../../test/fakes/turns.ts';
import { LargeBodies } from './large-bodies.ts';

const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

/** Bodies whose parts count as work. `done` has those that are finished. */
function countedBodies() {
  const turns = new Turns();
  const bodies = new LargeBodies(turns.clock, () => undefined);
  const done: Buffer[] = [];
  function* partsOf(count: number): Generator<Buffer> {
    for (const number of numbers(count)) {
      turns.work++;
      yield Buffer.of(number);
    }
  }
  const ask = (parts: number): void => void bodies.join(partsOf(parts)).then((it) => done.push(it));
  return { turns, done, ask };
}

test('many large bodies take more turns, not longer ones', async () => {
  const { turns, done, ask } = countedBodies();
  const [, ...later] = await turns.count(() => numbers(10).map(() => ask(100)));
  expect(Math.max(...later)).toBe(2);
  expect(done).toEqual(numbers(10).map(() => Buffer.from(numbers(100))));
});

test('a body of one part does not wait for a large one', async () => {
  const { turns, done, ask } = countedBodies();
  await turns.count(() => [ask(100), ask(1)]);
  expect(done.map(({ length }) => length)).toEqual([1, 100]);
});

test('a body of ten mebibytes is ready in two seconds, even if each turn takes 30 ms', async () => {
  const { turns, done, ask } = countedBodies();
  await turns.count(
    () => ask(320),
    () => {
      turns.nowMs += 30;
    },
  );
  expect(done).toHaveLength(1);
  expect(turns.nowMs).toBeLessThan(2000);
});

test('at most 64 bodies wait, and a further one is refused unless it is small', async () => {
  const { turns, done, ask } = countedBodies();
  await turns.count(() => {
    for (const _ of numbers(64)) ask(10);
    expect(() => ask(10)).toThrow('64 large ones wait');
    ask(1);
  });
  expect(done).toHaveLength(65);
});
