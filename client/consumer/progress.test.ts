import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Progress } from './progress.ts';

const body = Buffer.alloc(3);
const pulls = fc.array(fc.uniqueArray(fc.nat({ max: 9 }), { maxLength: 6 }), { maxLength: 6 });

test('the offset never passes what is not done, and finished pulls are forgotten', async () => {
  await fc.assert(
    fc.property(pulls, fc.nat(), fc.nat({ max: 8 }), (places, seed, finishedMin) => {
      const progress = new Progress<{ queueOffset: number; body: Buffer }>(0);
      const all = places.flatMap((inPull, index) => {
        const messages = inPull.map((at) => ({ queueOffset: 10 * index + at, body }));
        const pull = progress.begin(messages, 10 * (index + 1));
        return messages.map((message) => ({ message, pull, index }));
      });
      const open = new Set(all);
      const rank = ({ message }: (typeof all)[number]) => (message.queueOffset * 31 + seed) % 17;
      for (const one of all.toSorted((a, b) => rank(a) - rank(b))) {
        const offsets = Array.from(open, ({ message }) => message.queueOffset);
        expect([progress.offset, progress.unfinished]).toEqual([Math.min(...offsets), open.size]);
        const overtaken = [...open].filter(
          ({ index }) =>
            all.filter((it) => it.index > index && !open.has(it)).length >= finishedMin,
        );
        expect(progress.listOvertaken(finishedMin).flatMap((pull) => pull.listOpen())).toEqual(
          overtaken.map(({ message }) => message),
        );
        one.pull.done(one.message);
        open.delete(one);
      }
      expect([progress.offset, progress.heldBytes]).toEqual([10 * places.length, 0]);
    }),
  );
});

test('an unfinished message holds the offset, wherever the queue goes on', () => {
  const progress = new Progress<{ queueOffset: number; body: Buffer }>(5);
  progress.begin([{ queueOffset: 5, body }], 7);
  progress.next = 100;
  expect(progress.offset).toBe(5);
  progress.next = 2;
  expect(progress.offset).toBe(2);
});
