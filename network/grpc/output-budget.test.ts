import { expect, test } from 'vitest';
import type { Clock } from '../../runtime/mod.ts';
import { OutputBudget } from './output-budget.ts';

test.each([150_000, 1_000_000, 4_000_000])(
  'responses of %i bytes that nobody reads leave room for one of half that size',
  (bytes) => {
    const budget = new OutputBudget({} as Clock, 64 * 1024 * 1024);
    while (budget.makeRoom(bytes)) budget.freeBytes -= bytes;
    expect(budget.makeRoom(bytes / 2)).toBe(true);
  },
);
