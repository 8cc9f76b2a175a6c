/** A consumer that suspends a message gets it again without having used up an attempt. */
import { expect, test } from 'vitest';
import { type Three, withPop } from '../../../test/fakes/pop-world.ts';

test.each([false, true])('only the last change of a delivery decides (ordered: %s)', (order) =>
  withPop([], async ({ popClient, send }) => {
    await send('a');
    const retries = [];
    for (const changes of [
      [true],
      [true, true],
      [false],
      [true],
      [true, false],
      [false, true],
      [],
    ]) {
      let [message] = (await popClient.pop({ order, pollTime: 30_000 })) as Three;
      retries.push(message.retries);
      for (const suspend of changes) message = await popClient.change(message, 500, suspend);
    }
    expect(retries).toEqual([0, 0, 0, 1, 1, 2, 2]);
  }),
);

test.each([
  [false, { a: 1, b: 0, c: 1 }],
  [true, { a: 1, b: 0, c: 0 }],
])(
  'a suspension survives a restart, and spares what it holds back (ordered: %s)',
  (order, retries) =>
    withPop([], async ({ popClient, restart, send, wait }) => {
      await send('abc');
      const [, b] = (await popClient.pop({ order })) as Three;
      await popClient.change(b, 5000, true);
      await restart();
      await wait(11_000);
      const again = await popClient.pop({ order });
      expect(Object.fromEntries(again.map((one) => [one.text, one.retries]))).toEqual(retries);
    }),
);
