import { expect, test } from 'vitest';
import { assert, changeState, FatalError, InternalErrors } from './containment.ts';
import { DiskError } from './disk.ts';

test('a bug is counted each time, and logged once for each work, whatever its text', () => {
  const logged: unknown[] = [];
  const errors = new InternalErrors({ error: (_sentence, facts) => logged.push(facts?.['work']) });
  for (const [index, work] of ['pull', 'pull', 'send'].entries()) {
    errors.attempt(work, () => assert(false, `input ${index}`));
  }
  expect([errors.count, logged]).toEqual([3, ['pull', 'send']]);
});

test('failed assertions in different places are logged separately', () => {
  let lines = 0;
  const errors = new InternalErrors({ error: () => lines++ });
  errors.attempt('pull', () => assert(false, 'one'));
  errors.attempt('pull', () => assert(false, 'another'));
  expect(lines).toBe(2);
});

test('a bug in a change of state is not contained, and an expected error stays what it is', () => {
  const errors = new InternalErrors(console);
  const change = (error: Error) => () =>
    changeState(() => {
      throw error;
    });
  expect(() => errors.attempt('send', change(new RangeError('deep')))).toThrow(FatalError);
  expect(change(new DiskError('NoSpace', 'full'))).toThrow(DiskError);
  expect(errors.count).toBe(0);
});
