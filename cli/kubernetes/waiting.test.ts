import { expect, test } from 'vitest';
import { CommandError } from '../../runtime/command/mod.ts';
import { printedBy } from '../../test/fakes/output.ts';
import type { WorkProgress } from '../kubectl/mod.ts';
import { waitUntilDone } from './waiting.ts';

/** Looks that find these, one after another. */
function looks(...found: readonly (WorkProgress | Error)[]): () => Promise<WorkProgress> {
  const left = [...found];
  return () => {
    const next = (left.length > 1 ? left.shift() : left[0]) ?? new Error('Nothing is left');
    return next instanceof Error ? Promise.reject(next) : Promise.resolve(next);
  };
}

const busy: WorkProgress = { isDone: false, text: '1 of 2' };
const done: WorkProgress = { isDone: true, text: '2 of 2' };

test('news are printed once, until it is done', async () => {
  const { errors } = await printedBy(() => waitUntilDone(looks(busy, busy, done), {}, 0));
  expect(errors).toBe('1 of 2\n2 of 2\n');
});

test('an API server that is away for a moment does not end the wait; any other error does', async () => {
  const away = new CommandError('Unreachable', 'no answer');
  const { errors } = await printedBy(() => waitUntilDone(looks(busy, away, done), {}, 0));
  expect(errors).toBe('1 of 2\nno answer\nTrying again\n2 of 2\n');
  const gone = new CommandError('NotFound', 'gone');
  await printedBy(() => expect(waitUntilDone(looks(busy, gone), {}, 0)).rejects.toBe(gone));
});

test('a time that is over ends the wait with an exit code of its own', async () => {
  await printedBy(() =>
    expect(waitUntilDone(looks(busy), { timeout: 1 }, 1)).rejects.toMatchObject({
      exit: 'NotReady',
    }),
  );
});
