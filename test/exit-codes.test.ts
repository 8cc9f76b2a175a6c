/** The exit codes of pods have the meaning that the operator gives them. */
import { expect, test } from 'vitest';
import { DAMAGED_EXIT, WRONG_IDENTITY } from '../operator/mod.ts';
import { exitCodes } from '../runtime/command/mod.ts';

test('the operator knows what a broker ends with whose store belongs to another one', () => {
  expect(exitCodes.WrongIdentity.code).toBe(WRONG_IDENTITY);
});

test('the operator knows what a check ends with whose backup is damaged', () => {
  expect(exitCodes.CorruptStore.code).toBe(DAMAGED_EXIT);
});
